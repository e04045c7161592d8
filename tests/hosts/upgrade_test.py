"""`host upgrade` of three hosts with the last release, by docs/operate/upgrade.md.
RELEASED_PACKAGES names a folder that has the packages of that release already."""
import json
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

import guide
from grow_test import printed_by, run_all
from guide import ALL, HOSTS, TOP, blocks_of, follow_block, on, run, wait_until

RELEASE = '71638cae'
CONFIG = '/etc/bookstored/bookstored.conf'
INIT = 'bookstorectl init shop-1 shop-2 shop-3'
BUY = 'bookstorectl --output=json buy 1 --key=before-the-upgrade'


def packages_of(commit, folder):
    """Writes the packages of `commit` to `folder`, and returns them."""
    with tempfile.TemporaryDirectory() as checkout:
        for command in (('git', 'clone', '-q', TOP, checkout), ('git', '-C', checkout, 'checkout', '-q', commit),
                        (f'{checkout}/scripts/package', folder)):
            done = run(*command, timeout=7200)
            assert done.returncode == 0, done.stdout + done.stderr
    return sorted(Path(folder).glob('*.deb'))


def feature_levels():
    return [group['feature_level'] for group in json.loads(on(1, 'bookstorectl --output=json status', status=None))['groups']]


class Upgrade(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = os.environ.get('RELEASED_PACKAGES')
        cls.released = sorted(Path(folder).glob('*.deb')) if folder else packages_of(
            RELEASE, cls.enterClassContext(tempfile.TemporaryDirectory()))

    def open_the_shop(self, init):
        with tempfile.TemporaryDirectory() as newer:
            guide.boot(newer)
            self.addCleanup(run, HOSTS, 'down')
            guide.follow(self.released, commands=(init, BUY))
            for host in ALL:
                run(HOSTS, 'copy', newer, host, '/root/newer')
        self.order = json.loads(on(1, BUY))

    def upgrade(self):
        return follow_block(1, f'exec 2>&1 < <(yes)\ncd newer\n{blocks_of("Upgrade")[0]}')

    def assert_works(self):
        wait_until(lambda: guide.is_whole() and feature_levels() == [15, 15], 'the new feature level')
        self.assertEqual(self.order, json.loads(on(2, BUY)))
        self.assertIn('total', on(1, 'bookstorectl --endpoints=shop-3:3213 buy 2'))
        self.assertIn('clean', on(1, 'bookstorectl audit --wait=60'))

    def test_hosts_without_tls_are_upgraded_under_load_and_stay_without(self):
        self.open_the_shop(f'{INIT} --no-tls')
        self.assertEqual(0, subprocess.run([HOSTS.with_name('drill'), 'upgrade'], check=False).returncode)
        self.assert_works()
        self.assertRegex(on(1, 'bookstorectl doctor', None), 'hint +certificates .* plain text')

        on(3, 'apt-get install -y --allow-downgrades ./bookstored_*.deb')
        for unit in ('bookstored@catalog-2', 'bookstored@order-2'):
            wait_until(lambda: on(3, f'systemctl show --value -p ExecMainStatus {unit}') == '1', f'the exit of {unit}')
        on(3, 'apt-get install -y /root/newer/*.deb')
        self.assert_works()

    def test_hosts_with_tls_get_certificates_without_an_end(self):
        self.open_the_shop(f'{INIT} --tls')
        on(1, 'mv bookstore newer')
        self.assertNotIn('stops', self.upgrade())
        self.assert_works()
        wait_until(lambda: 'they never expire' in on(1, 'bookstorectl doctor', None), 'the new certificates')
        on(3, 'test -e /etc/bookstored/ca-key.pem')
        on(3, 'systemctl restart bookstored.target')
        self.assert_works()

    def test_a_public_host_gives_nothing_away_and_waits_for_lost_data(self):
        newer = self.enterContext(tempfile.TemporaryDirectory())
        guide.boot(newer, 1, ['caddy'])
        self.addCleanup(run, HOSTS, 'down')
        guide.install(self.released, [1])
        run(HOSTS, 'copy', newer, 1, '/root/newer')
        # Caddy asks no authority for a name below localhost.
        commands = printed_by('bookstorectl init --domain=shop.localhost shop-1')
        # Configurations from before 0.6.0 have neither the permit nor a checkout.
        on(1, "sed -i '/^new-shop-needs-permit/d; /^delivery/d' bookstore/shop-1/bookstored.conf")
        run_all(commands)
        buy = "curl -s -o /dev/null -w '%{http_code}' '127.0.0.1:8080/buy?item=1'"
        wait_until(lambda: on(1, buy, None) == '403', "the refusal of a stranger's purchase")
        self.upgrade()
        self.assertEqual('403', on(1, buy))

        on(1, 'systemctl stop bookstored.target && rm -r /var/lib/bookstored/* && systemctl start bookstored.target')
        wait_until(lambda: 'no permit' in on(1, 'curl -s --cacert /etc/bookstored/ca.pem https://shop-1:3211/readyz', None), 'the refusal')

    def test_a_shop_below_the_floor_stops_for_its_upgrade_which_is_interrupted(self):
        self.open_the_shop(f"{INIT} && printf '[consensus]\\nfeature-level-max = 13\\n' | tee -a bookstore/*/*.conf >/dev/null && :")
        self.assertEqual([13, 13], feature_levels())
        for host in ALL:
            on(host, f'sed -i /feature-level-max/d {CONFIG}')
        on(2, "printf '#!/bin/sh\\nexit 1\\n' >/var/lib/dpkg/info/bookstorectl.postrm; chmod +x /var/lib/dpkg/info/bookstorectl.postrm")
        with self.assertRaisesRegex(AssertionError, '(?s)shop-1 stops.*this has failed: shop-2 installs'):
            self.upgrade()
        on(2, 'rm /var/lib/dpkg/info/bookstorectl.postrm')
        self.assertIn('shop-1 starts', self.upgrade())
        self.assert_works()


if __name__ == '__main__':
    unittest.main()
