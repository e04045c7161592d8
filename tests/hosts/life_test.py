"""The life of a shop by the guides, word for word, while a customer checks out through the domain. It begins with the
last release on one host, gets a follower, grows, gets TLS, goes live at Stripe, is upgraded, replaces hosts, loses all,
and is restored. No host lets root log in, so the commands get --ssh-user.

The follower and the stand-in for Stripe run on the host of the outside world; see entrance_test.py.
shop-5 and shop-6 are spare hosts.
SHOP_PACKAGES and RELEASED_PACKAGES name folders that have the packages already."""
import json
import os
import re
import shlex
import tempfile
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from entrance_test import DOMAIN, OUTSIDE, SHARED, DomainTest, set_dns, write
from grow_test import AS_STAFF
from guide import ALL, HOSTS, TIMEOUT_S, blocks_of, follow_block, on, run, wait_until
from shop_guide_test import STAND_IN, start_mail_server
from upgrade_test import RELEASE, packages_of

SPARES = 5, 6
FOLLOWER_LAG_S = 2
INSTALL = blocks_of('From one host to three')[0]
COPY_FILES = blocks_of("Hosts without root's login")[-1]
CONFIG = '/etc/bookstored/bookstored.conf'
LIVE_KEY = 'sk_live_of_this_test'
STRIPE = f'https://10.0.0.{OUTSIDE}:8443'
# The stand-in stays on loopback, so Caddy carries its calls and its events. Only the live key gets through.
STRIPE_SITES = f'''{STRIPE} {{
    tls /etc/caddy/pebble.crt /etc/caddy/pebble.key
    @other not header Authorization "Bearer {LIVE_KEY}"
    respond @other 401
    reverse_proxy {STAND_IN} {{
        header_up Authorization "Bearer sk_test_stand_in"
    }}
}}
http://127.0.0.1:8081 {{
    reverse_proxy https://{DOMAIN} {{
        header_up Host {DOMAIN}
    }}
}}'''


def as_admin(block):
    return block.strip().replace(' --run', ' --run --ssh-user=admin')


def forbid_root(host):
    on(host, 'useradd -m admin && install -D -o admin .ssh/authorized_keys ~admin/.ssh/authorized_keys')
    write(host, '/etc/sudoers.d/admin', 'admin ALL=(ALL) NOPASSWD: ALL')
    write(host, '/etc/ssh/sshd_config.d/root.conf', 'PermitRootLogin no')
    on(host, 'systemctl restart ssh')


def close_port(host, port, how):
    on(host, "nft 'flush ruleset; add table inet wall; add chain inet wall in { type filter hook input priority 0; }; "
             f"add rule inet wall in iifname eth0 tcp dport {port} {how}'")


def set_up_stripe(host, key, options=''):
    return on(host, f'bookstorectl setup {options} --stripe-key-file=<(echo {key}) '
                    '--stripe-webhook-secret-file=<(echo whsec_test_stand_in) 2>&1')


def answer_yes(host, block):
    return follow_block(host, f'exec < <(yes)\n{block}')


def replicas():
    return json.loads(on(1, 'bookstorectl --output=json status', status=None))['replicas']


class Life(DomainTest):
    host_count = SPARES[-1]

    def setUp(self):
        folder = os.environ.get('RELEASED_PACKAGES')
        self.released = sorted(Path(folder).glob('*.deb')) if folder else packages_of(
            RELEASE, self.enterContext(tempfile.TemporaryDirectory()))
        self.paid = []
        super().setUp()
        for host in range(1, self.host_count + 1):
            forbid_root(host)

    def start_stripe(self):
        write(OUTSIDE, '/etc/caddy/Caddyfile', STRIPE_SITES)
        on(OUTSIDE, 'install -o caddy pebble.crt pebble.key /etc/caddy && systemctl restart caddy')
        on(OUTSIDE, 'systemd-run bookstorectl stripe-stand-in --events=http://127.0.0.1:8081/v1/stripe/events')

    def pay_by_card(self, hosts):
        wanted = {'lines': [{'item': 1}], 'delivery': 'pickup', 'payment': 'stripe',
                  'customer': {'name': 'Test', 'email': 'card@books.example'}}
        for host in hosts:
            curl = f'curl -fsS --retry 10 --retry-all-errors --resolve {DOMAIN}:443:10.0.0.{host} https://{DOMAIN}/v1'
            self.assertFalse(json.loads(on(OUTSIDE, f'{curl}/shop'))['checkout'].get('test_mode'))
            request = f"{curl}/checkouts --json '{json.dumps(wanted)}' -H 'Idempotency-Key: {uuid.uuid4()}'"
            session = json.loads(on(OUTSIDE, request))['payment_url'].rsplit('/', 1)[1]
            on(OUTSIDE, f'curl -fsS -X POST {STAND_IN}/sessions/{session}/pay')
            self.paid.append(wait_until(lambda: json.loads(on(OUTSIDE, request)).get('order'), 'the paid order'))

    def put_the_last_release_on_the_first_hosts(self):
        for host in ALL:
            on(host, 'mkdir new && mv *.deb new')
        for package in self.released:
            for host in ALL:
                run(HOSTS, 'copy', package, host, '/root/', check=True)

    def start_the_follower(self):
        answer_yes(OUTSIDE, 'apt-get install ./bookstored_*.deb ./bookstorectl_*.deb')
        on(OUTSIDE, 'echo User admin >>.ssh/config')
        for block in blocks_of('A backup that follows'):
            follow_block(OUTSIDE, re.sub('scp .*', COPY_FILES, block))
        wait_until(lambda: 'up to date' in on(OUTSIDE, 'journalctl -u bookstored-follow'), 'the first backup')

    def grow(self):
        for host in (2, 3):
            answer_yes(host, INSTALL)
        answer_yes(1, 'apt-get install ./new/bookstorectl_*.deb')
        add = blocks_of('From one host to three')[1].strip()
        self.assertIn('add --ssh-user', on(1, f'{add} 2>&1', 1))
        add = as_admin(add) + ' --no-tls'
        close_port(2, 3212, 'drop')
        closed = 'shop-1 cannot reach shop-2 at TCP port 3212; .* firewall'
        on(3, 'bookstorectl setup --domain=other.example --currency=USD --folder=/etc/bookstored')
        self.assertRegex(on(1, f'{add} 2>&1', 1), f'(?s){closed}.*shop-3 has another shop')
        self.assertEqual('', on(2, 'ls /etc/bookstored'))
        on(3, 'rm /etc/bookstored/*')
        close_port(2, 3212, 'reject')
        self.assertRegex(on(1, f'{add} 2>&1', 1), closed)
        on(2, 'nft flush ruleset')
        follow_block(1, add)
        set_dns(SHARED)

    def upgrade(self):
        self.assertEqual({True}, {RELEASE in one['program'] for one in replicas()})
        block = as_admin(*blocks_of('Upgrade'))
        on(1, f'systemd-run -u first-attempt --working-directory=/root/new sh -c {shlex.quote(block.splitlines()[-1])}')
        wait_until(lambda: 'unpack' in on(3, 'pgrep -ax dpkg', None), 'shop-3 installs the packages')
        on(1, 'systemctl kill --signal=KILL first-attempt')
        answer_yes(1, f'cd new\n{block}')
        self.assertEqual({False}, {RELEASE in one['program'] for one in replicas()})
        on(1, 'bookstorectl verify new/bookstore/before-*.shop')

    def switch_tls_on(self):
        self.assertIn('has a shop already', on(1, 'bookstorectl init --tls shop-1 shop-2 shop-3 2>&1', 1))
        on(1, f'sed -i s,{STAND_IN},{STRIPE}, {CONFIG}')
        self.assertIn('not all hosts have your changes', set_up_stripe(1, 'sk_test_1'))
        for block in blocks_of('TLS')[:1] * 2:      # the second time renews the certificates
            follow_block(1, as_admin(block))
        self.assertEqual('sk_test_1', on(3, 'cat /etc/bookstored/stripe-key'))
        follow_block(OUTSIDE, COPY_FILES)
        on(1, 'curl -fsS --cacert /etc/bookstored/ca.pem https://shop-3:3213/v1/status')

    def go_live(self):
        self.assertNotIn('warning', set_up_stripe(1, LIVE_KEY, '--ssh-user=admin'))
        on(1, f'{AS_STAFF} settings payments=later payments=stripe')
        self.pay_by_card(ALL)

    def replace_twice_at_once(self, block):
        """Two operators choose different spare hosts. Returns the one that has joined."""
        def replace(host, spare):
            return on(host, block.replace('shop-5', f'shop-{spare}') + ' 2>&1', None)

        with ThreadPoolExecutor() as pool:
            said = list(pool.map(replace, (1, 2), SPARES))
        joined = [spare for spare, text in zip(SPARES, said) if 'Done.' in text]
        self.assertEqual(1, len(joined), '\n'.join(said))
        self.assertEqual(joined, [spare for spare in SPARES if on(spare, 'ls /etc/bookstored')])
        return joined[0]

    def reinstall(self, host):
        run(HOSTS, 'wipe', host, check=True)
        forbid_root(host)
        start_mail_server(host)
        self.trust_pebble(host)
        on(host, f'echo {SHARED} {DOMAIN} >>/etc/hosts')
        on(OUTSIDE, f'tar -c *.deb | ssh shop-{host} sudo tar -xC /root')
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
        on(1, as_admin('bookstorectl host entrance --domain=pages.example --run'))
        self.assertIn('https://pages.example/', on(OUTSIDE, 'curl -fsS https://pages.example/robots.txt'))

    def test_each_task_is_one_command_and_no_order_is_lost(self):
        self.put_the_last_release_on_the_first_hosts()
        self.open_the_shop()
        self.start_customer()
        print()
        with self.step('a follower'):
            self.start_the_follower()
            self.start_stripe()
        with self.step('three hosts'):
            self.grow()
        with self.step('TLS'):
            self.switch_tls_on()
        with self.step("Stripe's live key"):
            self.go_live()
        with self.step('upgrade'):
            self.upgrade()
        self.assert_healthy(ALL)

        with_new_name, with_same_name = map(as_admin, blocks_of('Replace a host'))
        with self.step('shop-3 dies, and is replaced'):
            run(HOSTS, 'cut', 3, check=True)
            for host in SPARES:
                self.reinstall(host)
            spare = self.replace_twice_at_once(with_new_name)
        with self.step('shop-2 is reinstalled'):
            self.reinstall(2)
            follow_block(1, with_same_name)
        self.assert_healthy((1, 2, spare))

        restore, audit = map(as_admin, blocks_of('Restore'))
        with self.step('all hosts are lost, and restored'):
            cut = time.monotonic()
            with ThreadPoolExecutor() as pool:      # all at once, or two hosts would go on selling
                list(pool.map(lambda host: run(HOSTS, 'cut', host, check=True), (1, 2, spare)))
            for host in ALL:
                self.reinstall(host)
            on(OUTSIDE, 'systemctl stop bookstored-follow')
            on(OUTSIDE, f'systemd-run -u first-attempt --working-directory=/root sh -c {shlex.quote(restore)}')
            wait_until(lambda: on(1, 'ls /var/lib/bookstored', status=None), 'shop-1 restores the backup')
            on(OUTSIDE, 'systemctl kill --signal=KILL first-attempt')
            self.assertEqual('', on(3, 'ls /etc/bookstored', status=None))
            said = follow_block(OUTSIDE, f'{restore} 2>&1')
            self.assertRegex(said, f'(?s)shop-{spare}. must not boot again.*stripe.secret-key-file is missing')
        with self.step('the live key again'):
            self.go_live()
        self.customer.communicate(timeout=TIMEOUT_S)    # the audit needs a quiet moment
        self.assert_healthy(ALL)
        self.assertIn('completed, paid', on(1, f'{AS_STAFF} order 1'))
        for order in self.paid:
            self.assertIn('open, paid', on(1, f'{AS_STAFF} order {order}'))
        lost = self.lost_checkouts()
        print(f'{len(self.checkouts())} checkouts, of which {len(lost)} are lost', flush=True)
        offsets = [one['ended'] - cut for one in lost]
        self.assertEqual([], [round(offset, 1) for offset in offsets if abs(offset) >= FOLLOWER_LAG_S],
                         'seconds from the cut to the answers of lost checkouts')
        follow_block(OUTSIDE, audit.replace('root@shop-1', 'admin@shop-1 sudo'))
        self.change_the_domain()
