"""A night's backup by the timer, all hosts wiped, and the shop restored by docs/operate/restore.md, word for word.
The shop has TLS. shop-4 is not part of it: it is the other machine of the guide."""
import tempfile
import time
import unittest

import guide
from guide import ALL, HOSTS, blocks_of, follow_block, is_whole, on, run, wait_until

OTHER_MACHINE = 4
FOLDER = '/var/backups/bookstored'
SERVICE = 'bookstored-backup.service'


def last_run(host):
    """When the service has last ended, and how."""
    ended, result = (on(host, f'systemctl show --value -p {name} {SERVICE}')
                     for name in ('ExecMainExitTimestampMonotonic', 'Result'))
    return int(ended), result


def let_the_timer_fire(host):
    """The hosts have the clock of this machine, so the night cannot be waited for. The host has missed it instead,
    and catches up without the delay. Returns the service's result."""
    before, _ = last_run(host)
    on(host, 'mkdir -p /run/systemd/system/bookstored-backup.timer.d && cd $_ && '
             'printf "[Timer]\\nRandomizedDelaySec=0\\nAccuracySec=1s\\n" >now.conf && systemctl daemon-reload && '
             'systemctl stop bookstored-backup.timer && '
             'touch -d "2 days ago" /var/lib/systemd/timers/stamp-bookstored-backup.timer && '
             'systemctl start bookstored-backup.timer')
    wait_until(lambda: last_run(host)[0] > before, f'the backup of shop-{host}')
    return last_run(host)[1]


def shop_contents():
    return [on(1, f'bookstorectl --admin-secret-file=/etc/bookstored/admin-secret --output=json {command}')
            for command in ('orders', 'search')]


class Backup(unittest.TestCase):
    def test_the_timer_saves_a_shop_that_loses_all_its_hosts(self):
        packages = guide.boot(self.enterContext(tempfile.TemporaryDirectory()), OTHER_MACHINE)
        self.addCleanup(run, HOSTS, 'down')
        guide.follow(packages, '--tls')
        keep, copy = blocks_of('Daily backups')
        for host in ALL:
            self.assertRegex(on(host, 'systemctl show --value -p NextElapseUSecRealtime bookstored-backup.timer'),
                             r' 04:[0-3]\d:')
            follow_block(host, keep)
        order = on(2, 'bookstorectl --output=json buy 1x2 --key=before-the-night')
        contents = shop_contents()

        # The first host is down during the night. The second has 30 backups already.
        on(1, 'sync')
        run(HOSTS, 'cut', 1, check=True)
        on(2, f'cd {FOLDER} && touch daily-2020-01-{{01..30}}.shop')
        self.assertEqual(['success', 'success'], [let_the_timer_fire(2), let_the_timer_fire(3)])
        kept = on(2, f'ls {FOLDER}').split()
        self.assertEqual((30, 'daily-2020-01-02.shop'), (len(kept), kept[0]))
        self.assertEqual(kept[-1].replace('.shop', '.elsewhere'), on(3, f'ls {FOLDER}'))
        run(HOSTS, 'boot', 1, check=True)
        wait_until(is_whole, 'all replicas are up after the night')
        self.assertEqual('active', on(1, 'systemctl is-active bookstored-backup.timer'))
        follow_block(OTHER_MACHINE, copy)

        for host in ALL:
            run(HOSTS, 'wipe', host, check=True)
            self.assertEqual('', on(host, 'find /etc /var -name "*bookstore*"'))
        began = time.monotonic()
        guide.install(packages)
        guide.install(packages, [OTHER_MACHINE])
        restore, check = blocks_of('Restore')
        for block in (restore.replace(f'{FOLDER}/follow', 'backups/daily-$(date +%F).shop'), check):
            print(follow_block(OTHER_MACHINE, block), flush=True)
        print(f'{time.monotonic() - began:.0f} s from empty hosts to a clean audit', flush=True)
        wait_until(is_whole, 'all replicas are up after the restore')
        self.assert_same_shop(contents, order)

        # The same commands take a shop back that has not lost its disks.
        on(2, 'bookstorectl buy 1')
        for host in ALL:
            on(host, 'systemctl stop bookstored.target')
        on(OTHER_MACHINE, 'scp backups/daily-$(date +%F).shop root@shop-1:last.shop')
        for block in (*blocks_of("On the shop's own hosts"), check):
            follow_block(OTHER_MACHINE, block)
        wait_until(is_whole, 'all replicas are up after the second restore')
        self.assert_same_shop(contents, order)

    def assert_same_shop(self, contents, order):
        self.assertEqual(contents, shop_contents())
        self.assertEqual(order, on(3, 'bookstorectl --output=json buy 1x2 --key=before-the-night'))


if __name__ == '__main__':
    unittest.main()
