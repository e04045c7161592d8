"""The life of a shop by the guides, word for word, while a customer checks out through the domain. It begins with the
last release on one host, gets a follower, grows, is upgraded, gets TLS, replaces hosts, loses all, and is restored.

The follower runs on the host of the outside world; see entrance_test.py. shop-5 is the spare host.
SHOP_PACKAGES and RELEASED_PACKAGES name folders that have the packages already."""
import json
import os
import shlex
import tempfile
import time
from pathlib import Path

from entrance_test import DOMAIN, OUTSIDE, SHARED, DomainTest, set_dns, write
from grow_test import AS_STAFF
from guide import ALL, HOSTS, TIMEOUT_S, blocks_of, follow_block, on, run, wait_until
from upgrade_test import packages_of

RELEASE = '5e50876d'
SPARE = 5
FOLLOWER_LAG_S = 2
INSTALL = blocks_of('From one host to three')[0]


def answer_yes(host, block):
    return follow_block(host, f'exec < <(yes)\n{block}')


def replicas():
    return json.loads(on(1, 'bookstorectl --output=json status'))['replicas']


class Life(DomainTest):
    host_count = SPARE

    def setUp(self):
        folder = os.environ.get('RELEASED_PACKAGES')
        self.released = sorted(Path(folder).glob('*.deb')) if folder else packages_of(
            RELEASE, self.enterContext(tempfile.TemporaryDirectory()))
        super().setUp()

    def put_the_last_release_on_the_first_hosts(self):
        for host in ALL:
            on(host, 'mkdir new && mv *.deb new')
        for package in self.released:
            for host in ALL:
                run(HOSTS, 'copy', package, host, '/root/', check=True)

    def start_the_follower(self):
        answer_yes(OUTSIDE, 'apt-get install ./bookstored_*.deb ./bookstorectl_*.deb')
        for block in blocks_of('A backup that follows'):
            follow_block(OUTSIDE, block)
        wait_until(lambda: 'up to date' in on(OUTSIDE, 'journalctl -u bookstored-follow'), 'the first backup')

    def grow(self):
        for host in (2, 3):
            answer_yes(host, INSTALL)
        answer_yes(1, 'apt-get install ./new/bookstorectl_*.deb')
        add = blocks_of('From one host to three')[1]
        on(3, 'bookstorectl setup --domain=other.example --currency=USD --folder=/etc/bookstored')
        self.assertIn('shop-3 has another shop', on(1, f'{add.strip()} 2>&1', 1))
        self.assertEqual('', on(2, 'ls /etc/bookstored'))
        on(3, 'rm /etc/bookstored/*')
        follow_block(1, add)
        set_dns(SHARED)

    def upgrade(self):
        self.assertEqual({True}, {RELEASE in one['program'] for one in replicas()})
        block, = blocks_of('Upgrade')
        on(1, f'systemd-run -u first-attempt --working-directory=/root/new sh -c {shlex.quote(block.splitlines()[-1])}')
        wait_until(lambda: 'unpack' in on(3, 'pgrep -ax dpkg', None), 'shop-3 installs the packages')
        on(1, 'systemctl kill --signal=KILL first-attempt')
        answer_yes(1, f'cd new\n{block}')
        self.assertEqual({False}, {RELEASE in one['program'] for one in replicas()})
        on(1, 'bookstorectl verify new/bookstore/before-*.shop')

    def switch_tls_on(self):
        self.assertIn('has a shop already', on(1, 'bookstorectl init --tls shop-1 shop-2 shop-3 2>&1', 1))
        for block in blocks_of('TLS')[:1] * 2:      # the second time renews the certificates
            follow_block(1, block)
        on(1, 'curl -fsS --cacert /etc/bookstored/ca.pem https://shop-3:3213/v1/status')

    def reinstall(self, host):
        run(HOSTS, 'wipe', host, check=True)
        self.trust_pebble(host)
        on(host, f'echo {SHARED} {DOMAIN} >>/etc/hosts && scp "root@shop-{OUTSIDE}:*.deb" .')
        answer_yes(host, INSTALL)

    def assert_healthy(self, hosts):
        self.assertEqual(sorted(3 * [f'shop-{host}' for host in hosts]),
                         sorted(one['address'].split(':')[0] for one in replicas() if one['state'] == 'up'))
        self.assertEqual('EUR', json.loads(on(OUTSIDE, f'curl -fsS https://{DOMAIN}/v1/shop'))['currency'])

    def lost_checkouts(self):
        """The answered checkouts whose keys no longer open their orders."""
        answered, statuses = self.checkouts(), []
        for first in range(0, len(answered), 200):
            write(OUTSIDE, 'requests', 'next\n'.join(
                f'url = https://{DOMAIN}/v1/orders/{one["answer"]["order"]}\noutput = /dev/null\n'
                f'header = "Idempotency-Key: {one["answer"]["key"]}"\nwrite-out = "%{{http_code}} "\n'
                for one in answered[first:first + 200]))
            statuses += on(OUTSIDE, 'curl -sS -K requests').split()
        return [one for one, status in zip(answered, statuses, strict=True) if status != '200']

    def change_the_domain(self):
        for host in (*ALL, OUTSIDE):
            on(host, f'echo {SHARED} pages.example >>/etc/hosts')
        on(1, 'bookstorectl host entrance --domain=pages.example --run')
        self.assertIn('https://pages.example/', on(OUTSIDE, 'curl -fsS https://pages.example/robots.txt'))

    def test_each_task_is_one_command_and_no_order_is_lost(self):
        self.put_the_last_release_on_the_first_hosts()
        self.open_the_shop()
        self.start_customer()
        print()
        with self.step('a follower'):
            self.start_the_follower()
        with self.step('three hosts'):
            self.grow()
        with self.step('upgrade'):
            self.upgrade()
        with self.step('TLS'):
            self.switch_tls_on()
        self.assert_healthy(ALL)

        with_new_name, with_same_name = blocks_of('Replace a host')
        with self.step('shop-3 dies, and is replaced'):
            run(HOSTS, 'cut', 3, check=True)
            self.reinstall(SPARE)
            follow_block(2, with_new_name)
        with self.step('shop-2 is reinstalled'):
            self.reinstall(2)
            follow_block(1, with_same_name)
        self.assert_healthy((1, 2, SPARE))

        restore, audit = blocks_of('Restore')
        with self.step('all hosts are lost, and restored'):
            cut = time.monotonic()
            for host in (1, 2, SPARE):
                run(HOSTS, 'cut', host, check=True)
            for host in ALL:
                self.reinstall(host)
            on(OUTSIDE, 'systemctl stop bookstored-follow && rm /etc/bookstored/*')
            on(OUTSIDE, f'systemd-run -u first-attempt --working-directory=/root sh -c {shlex.quote(restore)}')
            wait_until(lambda: on(1, 'ls /var/lib/bookstored', status=None), 'shop-1 restores the backup')
            on(OUTSIDE, 'systemctl kill --signal=KILL first-attempt')
            self.assertEqual('', on(3, 'ls /etc/bookstored', status=None))
            follow_block(OUTSIDE, restore)
        self.customer.communicate(timeout=TIMEOUT_S)    # the audit needs a quiet moment
        follow_block(OUTSIDE, audit)
        self.assert_healthy(ALL)
        self.assertIn('completed, paid', on(1, f'{AS_STAFF} order 1'))
        lost = self.lost_checkouts()
        print(f'{len(self.checkouts())} checkouts, of which {len(lost)} are lost', flush=True)
        self.assertEqual([], [one for one in lost if not cut - FOLLOWER_LAG_S < one['ended'] < cut + FOLLOWER_LAG_S])
        self.change_the_domain()
