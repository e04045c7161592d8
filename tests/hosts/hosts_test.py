"""The packages on three fresh hosts: the guide in docs/operate/install.md, boots and power cuts, upgrade, removal and purge; and the fault
drills with the real units."""
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import guide
from guide import ALL, HOSTS, is_whole, on, run, wait_until


def with_higher_version(package, folder):
    """The same package as an upgrade."""
    tree = Path(folder) / 'tree'
    subprocess.run(['dpkg-deb', '-R', package, tree], check=True)
    control = tree / 'DEBIAN' / 'control'
    control.write_text(re.sub(r'(?m)^Version: (.*)~', r'Version: \1.1~', control.read_text()))
    subprocess.run(['dpkg-deb', '--root-owner-group', '-b', tree, folder], check=True, stdout=subprocess.DEVNULL)
    shutil.rmtree(tree)


def setUpModule():
    folder = tempfile.mkdtemp(prefix='bookstored-packages-')
    unittest.addModuleCleanup(shutil.rmtree, folder)
    Packages.packages = guide.boot(folder)
    unittest.addModuleCleanup(run, HOSTS, 'down')
    guide.follow(Packages.packages, '--no-tls')    # the drills know only HTTP


class Packages(unittest.TestCase):
    """One story, in the order of the names: each test continues with what the one before has left."""
    packages = []

    def test_1_processes_are_confined(self):
        self.assertEqual('bookstored', on(2, 'ps -o user= -p $(systemctl show -p MainPID --value bookstored@order-1)'))
        self.assertEqual('root:bookstored 640', on(2, 'stat -c "%U:%G %a" /etc/bookstored/secret'))
        exposure = re.search(r'exposure level for .*: ([\d.]+)', on(2, 'systemd-analyze security bookstored@order-1'))
        print(exposure[0], flush=True)
        self.assertLessEqual(float(exposure[1]), 1.5)

    def test_2_tools_need_no_options_on_a_host(self):
        on(3, 'bookstorectl audit --wait=60 && bookstorectl member list && bookstorectl backup /root/shop && bookstorectl verify /root/shop')
        self.assertIn('shop-1:3211', on(3, 'runuser -u nobody -- bookstorectl status'))

    def test_2_units_reload_credentials(self):
        on(1, 'umask 077; echo "bob: $(cat /proc/sys/kernel/random/uuid)" | tee bob >>/etc/bookstored/admin-secret')
        restock = 'bookstorectl --endpoints=shop-1:3213 --admin-secret-file=bob restock 1 1'
        on(1, restock, status=1)
        on(1, 'systemctl reload "bookstored@*"')
        wait_until(lambda: run(HOSTS, 'run', 1, restock).returncode == 0, 'the new token is accepted')
        on(1, 'chmod o+r /etc/bookstored/admin-secret; systemctl reload bookstored@frontend-0', status=1)
        on(1, 'chmod o= /etc/bookstored/admin-secret; systemctl reload bookstored@frontend-0')

    def test_3_stopping_the_target_waits_for_the_processes(self):
        on(3, 'systemctl stop bookstored.target && ! pgrep -x bookstored')
        on(3, 'systemctl start bookstored.target')
        wait_until(is_whole, 'all replicas are up again')
        self.assertEqual('', on(3, 'journalctl -q -o cat -p err -u "bookstored@*"'))

    def test_4_the_reason_of_a_failed_start_is_an_error_in_the_journal(self):
        on(3, 'echo "colour = red" >>/etc/bookstored/bookstored.conf; systemctl restart bookstored@frontend-2', status=1)
        self.assertIn('unknown key shop.colour', on(3, 'journalctl -q -o cat -p err -u bookstored@frontend-2'))
        on(3, 'sed -i /colour/d /etc/bookstored/bookstored.conf; systemctl restart bookstored@frontend-2')

    def test_5_a_host_boots_alone_and_the_shop_survives_a_power_cut(self):
        order = on(1, 'bookstorectl --output=json buy 1 --key=before-the-cut')
        for host in (1, 3):
            on(host, 'sync -f /etc')    # earlier tests have edited their files
        for host in ALL:
            run(HOSTS, 'cut', host)
        run(HOSTS, 'boot', 1)
        self.assertEqual('running', on(1, 'timeout 100 systemctl is-system-running --wait'))
        self.assertEqual('active', on(1, 'systemctl is-active bookstored@catalog-0'))
        for host in ALL[1:]:
            run(HOSTS, 'boot', host)
        wait_until(is_whole, 'all replicas are up after the power cut')
        self.assertEqual(order, on(2, 'bookstorectl --output=json buy 1 --key=before-the-cut'))
        on(1, 'bookstorectl audit --wait=60')
        self.assertIn('peer connected', on(1, 'journalctl -b -q -o cat -u bookstored@catalog-0'))

    def test_6_an_upgrade_keeps_the_configuration_and_restarts_the_processes(self):
        with tempfile.TemporaryDirectory() as folder:
            for package in self.packages:
                with_higher_version(package, folder)
            run(HOSTS, 'copy', folder, 2, '/root/newer')
        state = 'cat /etc/bookstored/* | cksum; systemctl show -p MainPID --value bookstored@catalog-1'
        before = on(2, state).splitlines()
        on(2, 'apt-get install -y ./newer/*.deb')
        wait_until(is_whole, 'all replicas are up after the upgrade')
        after = on(2, state).splitlines()
        self.assertEqual(before[0], after[0])
        self.assertNotEqual(before[1], after[1])
        self.assertEqual('active', on(2, 'systemctl is-active bookstored-backup.timer'))

    def test_7_removed_and_purged_packages_leave_the_data(self):
        on(2, 'apt-get remove -y bookstored && ! pgrep -x bookstored && test -e /var/lib/bookstored/catalog-1/catalog/state.db')
        on(2, 'apt-get install -y ./newer/*.deb')
        wait_until(is_whole, 'all replicas are up after the installation')
        said = on(2, 'apt-get purge -y bookstored bookstorectl')
        on(2, 'test -e /var/lib/bookstored/catalog-1/catalog/state.db && test -e /etc/bookstored/secret')
        on(2, said.split('for good: ')[1].splitlines()[0])
        self.assertEqual('', on(2, 'find / -xdev -name "*bookstore*" -not -path "/root/*"'))
        self.assertEqual('running', on(2, 'systemctl is-system-running'))

    @unittest.skipUnless(shutil.which('lintian'), 'lintian is not installed')
    def test_8_lintian_finds_nothing(self):
        done = run('lintian', *self.packages)
        self.assertEqual((0, ''), (done.returncode, done.stdout), done.stderr)


class Drills(unittest.TestCase):
    def drill(self, *arguments):
        """It prints what happens, and a table."""
        self.assertEqual(0, subprocess.run([HOSTS.with_name('drill'), *arguments], check=False).returncode)

    def test_every_fault(self):
        self.drill('all')

    def test_power_cuts(self):
        self.drill('power-cuts')


if __name__ == '__main__':
    unittest.main()
