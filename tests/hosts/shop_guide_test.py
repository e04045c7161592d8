"""docs/use/open-a-shop.md, word for word, on one fresh host. The domain, the mail server and Stripe are on its
loopback.
The shop then grows to three hosts, of which one misses a change of settings and staff.

SHOP_PACKAGES names a folder that has both packages already."""
import json
import os
import re
import shlex
import tempfile
import unittest
from pathlib import Path

import guide
from grow_test import AS_STAFF
from guide import HOSTS, TOP, blocks_of, follow_block, on, run, wait_until

# Caddy signs the certificate of a name below localhost itself, and asks no authority.
DOMAIN = 'shop.localhost'
CADDYS_AUTHORITY = '/var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt'
MAIL_PASSWORD = 'pass word #1'
MAIL_ANSWERS = 'smtp://127.0.0.1:2525', 'shop@books.example', 'shop', MAIL_PASSWORD, 'owner@books.example'
STAND_IN = 'http://127.0.0.1:3290'
CURL = 'curl -sS --cacert /etc/bookstored/ca.pem'
EXTRA_PACKAGES = ('caddy', 'keepalived', 'pebble', 'python3-aiosmtpd', 'openssl', 'nftables', 'sudo', 'restic', 'fish')


def commands_by_heading():
    """The indented blocks of each section that has some, as one script."""
    sections = re.split(r'(?m)^#+ (.*)\n', (TOP / 'docs' / 'use' / 'open-a-shop.md').read_text())[1:]
    scripts = {}
    for heading, text in zip(sections[::2], sections[1::2]):
        if blocks := re.findall(r'(?m)^    .*\n(?:\n*    .*\n)*', text):
            scripts[heading] = re.sub(r'(?m)^    ', '', ''.join(blocks))
    return scripts


def mails():
    return [json.loads(line) for line in on(1, 'cat mail/inbox.jsonl').splitlines()]


def start_mail_server(host):
    run(HOSTS, 'copy', TOP / 'tests' / 'system' / 'support' / 'mail_server.py', host, '/root/', check=True)
    on(host, 'mkdir mail && touch mail/inbox.jsonl && openssl req -x509 -newkey ed25519 -nodes -subj /CN=mail '
             '-keyout mail/key.pem -out mail/cert.pem')
    on(host, f'systemd-run python3 /root/mail_server.py /root/mail 2525 none {shlex.quote(MAIL_PASSWORD)}')


class GuideTest(unittest.TestCase):
    released = ()       # packages of an earlier release, which may need other libraries

    def boot(self, count=1):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        given = os.environ.get('SHOP_PACKAGES')
        packages = sorted(Path(given).glob('*.deb')) if given else guide.make_packages(guide.COMMANDS[0], folder)
        wanted = ','.join([*EXTRA_PACKAGES, *guide.dependencies_of([*packages, *self.released])])
        booted = run(HOSTS, 'up', count, timeout=1800, env={**os.environ, 'HOSTS_PACKAGES': wanted})
        if booted.returncode == 77:
            self.skipTest(booted.stderr.strip())
        self.addCleanup(run, HOSTS, 'down')
        self.assertEqual(0, booted.returncode, booted.stderr)
        for file in packages:
            for host in range(1, count + 1):
                run(HOSTS, 'copy', file, host, f'/root/{file.name}', check=True)

    def follow(self, heading, *typed):
        """Runs the commands of a section in a terminal. The owner types `typed` into the last one."""
        *first, last = commands_by_heading()[heading].splitlines()
        follow_block(1, 'exec <<<y\n' + '\n'.join(first if typed else [*first, last]))
        keyboard = shlex.quote('\n'.join(typed))
        return on(1, f'script -qec {shlex.quote(last)} /dev/null <<<{keyboard}') if typed else ''

    def take_the_first_order(self) -> None:
        customer = {'name': 'Test', 'email': 'customer@books.example'}
        wanted = {'lines': [{'item': 1}], 'delivery': 'pickup', 'payment': 'later', 'customer': customer}
        on(1, f"curl -fsS --retry 10 --retry-all-errors 127.0.0.1:8080/v1/checkouts --json '{json.dumps(wanted)}' "
              "-H 'Idempotency-Key: the-key-of-the-first-order'")
        on(1, f'{AS_STAFF} paid 1 && {AS_STAFF} ship 1')

    def start_the_outside(self):
        start_mail_server(1)
        on(1, 'systemd-run bookstorectl stripe-stand-in --events=http://127.0.0.1:8080/v1/stripe/events')
        on(1, f"printf '[stripe]\\napi-url = {STAND_IN}\\n' >>/etc/bookstored/bookstored.conf")


class OpenAShop(GuideTest):
    def pay_by_card(self):
        """As the customer's browser does."""
        wanted = {'lines': [{'item': 1}], 'delivery': 'pickup', 'payment': 'stripe',
                  'customer': {'name': 'Test', 'email': 'customer@books.example'}}
        curl = f'curl -fsS --retry 10 --retry-all-errors --cacert {CADDYS_AUTHORITY}'
        checkout = json.loads(on(1, f"{curl} https://shop.localhost/v1/checkouts --json '{json.dumps(wanted)}' "
                                    "-H 'Idempotency-Key: the-key-of-the-second-order'"))
        on(1, f"curl -fsS -X POST {STAND_IN}/sessions/{checkout['payment_url'].rsplit('/', 1)[1]}/pay")
        wait_until(lambda: 'Order 2' in on(1, f"bookstorectl order 2 --key={checkout['key']}", None), 'the paid order')

    def cut_off_a_host_during_changes(self) -> None:
        install, *_ = blocks_of('From one host to three')
        for host in (2, 3):
            follow_block(host, f'{install.strip()} <<<y')
        on(1, 'bookstorectl host add shop-2 shop-3 --run')
        wait_until(guide.is_whole, 'three hosts')
        code = on(1, f'{AS_STAFF} staff add packer').rsplit('/', 1)[1]
        sign_in = f"{CURL} https://shop-3:3213/v1/sign-ins --json '{json.dumps({'code': code})}'"
        token = json.loads(on(1, sign_in))['token']
        cart = json.dumps({'lines': [{'item': 1}], 'delivery': 'post', 'country': 'DE'})

        def seen_at_third_host() -> tuple[int, ...]:
            """The postage in a quote and among the choices, or the refusal's status; the employee's status."""
            quote, shop, person = (json.loads(on(3, f'{CURL} https://shop-3:3213/v1/{request}')) for request in (
                f"quotes --json '{cart}'", 'shop', f"sign-ins/current -H 'Authorization: Bearer {token}'"))
            return (quote.get('status') or quote['shipping'],
                    shop.get('status') or shop['checkout']['deliveries'][1]['price'], person.get('status', 200))

        def has_caught_up() -> bool:
            seen = seen_at_third_host()
            self.assertLessEqual(set(seen), {490, 403, 503})
            return seen == (490, 490, 403)

        wait_until(lambda: seen_at_third_host() == (390, 390, 200), 'the third host serves')
        on(0, 'ip link set shop-3 nomaster')
        on(1, f'{AS_STAFF} --timeout=60 settings deliveries.post.price=4.90')
        on(1, f'{AS_STAFF} --timeout=60 staff remove packer')
        self.assertEqual((503, 503, 503), seen_at_third_host())
        on(3, 'systemctl restart bookstored@frontend-2')
        self.assertEqual((503, 503, 503), seen_at_third_host())
        on(0, 'ip link set shop-3 master switch')
        wait_until(has_caught_up, 'the third host is back')

    def test_from_the_packages_to_a_shipped_order_and_to_three_hosts(self):
        self.boot(3)
        caddyfile = on(1, 'cat /etc/caddy/Caddyfile')
        link, = re.findall(r'https://\S+/join/\w+', self.follow('Install', DOMAIN, 'EUR', *MAIL_ANSWERS, '', 'none'))
        self.assertEqual('403', on(1, "curl -s -o /dev/null -w '%{http_code}' -X POST '127.0.0.1:8080/buy?item=1'"))
        self.start_the_outside()
        on(0, f'ip link set lo up && cd {shlex.quote(str(TOP))}/tests && '
              f"PYTHONPATH=system /usr/bin/python3 -B browser/owner.py '{link}' 10.0.0.1")
        self.assertIn('completed, paid', on(1, f'{AS_STAFF} order 1'))
        self.assertRegex(on(1, f'{AS_STAFF} sales'), r'\ntotal +1 +18\.89 +0\.00 +1\.24$')
        wait_until(lambda: len(mails()) >= 3, 'the confirmation, the note to the staff and the shipment')
        self.assertTrue(all(mail['authenticated'] for mail in mails()))
        for path, status in (('/', '200'), ('/office', '200'), ('/v1/orders', '401'), ('/metrics', '404')):
            self.assertEqual(status, on(1, f"curl -s --cacert {CADDYS_AUTHORITY} -o /dev/null -w '%{{http_code}}' "
                                           f'https://shop.localhost{path}'), path)

        self.follow('Take cards', *[''] * 7, 'sk_test_stand_in', 'whsec_test_stand_in', 'none')
        self.assertEqual(f'{caddyfile}\nimport /etc/bookstored/*Caddyfile', on(1, 'cat /etc/caddy/Caddyfile'))
        self.assertEqual('', on(1, 'find /var/lib/bookstored -name new-shop'))
        on(1, f'{AS_STAFF} settings payments=later payments=stripe')
        self.pay_by_card()
        self.assertIn('cancelled, paid', on(1, f'{AS_STAFF} cancel 2 && bookstorectl audit'))
        session, = json.loads(on(1, f'curl -fsS {STAND_IN}/sessions'))
        self.assertEqual([1499], [refund['amount'] for refund in session['refunds']])
        # Without a PATH, setup fails between writing and restarting.
        on(1, 'PATH=/nowhere /usr/bin/bookstorectl setup --mail-staff=none', 1)
        self.assertIn('runs with your changes', on(1, 'bookstorectl setup'))
        self.assertIn('Nothing has changed', on(1, 'bookstorectl setup'))
        self.follow('Back up')
        on(1, 'bookstorectl verify /var/backups/bookstored/*.shop')
        self.cut_off_a_host_during_changes()
