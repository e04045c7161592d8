"""Mail to a real mail server, and webhooks that the official package `standardwebhooks` verifies."""
import base64
import http.server
import json
import re
import secrets
import sqlite3
import subprocess
import threading
import unittest
import uuid

from support import npm
from support.mail_server import LATE_S, PASSWORD, USER, MailServer
from support.shop import BIN, TIMEOUT_S, Shop, free_ports, long_test, wait_until

BOOKS = [{'id': 1, 'title': 'Die Verwandlung', 'topic': 'novels', 'stock': 100, 'cost': 999}]
ADDRESS = {'line1': 'Marktstraße 1', 'city': 'Köln', 'postal_code': '50667', 'country': 'DE'}
STAFF = 'orders@books.example'
CHECKOUT = '''
[shop]
name = Bücher & Co.
currency = EUR
locale = de-DE
[checkout]
payment = later
delivery = post 3.90 DE
tax = books 7
url = https://books.example
bank-details = IBAN DE00 0000
unpaid-per-client-max = 100
'''


def private_file(shop, name, text):
    file = shop.folder / name
    file.touch(mode=0o600)
    file.write_text(text + '\n')
    return file


def stuck(shop):
    return ' '.join(text for replica in shop.get('/v1/status').json()['replicas'] for text in replica.get('stuck', []))


def ctl(shop, *command):
    options = [f'--config={shop.config}', f'--admin-secret-file={shop.admin_secret_file}']
    return subprocess.run([BIN / 'bookstorectl', *options, *command], capture_output=True, text=True,
                          timeout=TIMEOUT_S).stdout


def decided(shop, method, target, body=None, key=None):
    """A request of the staff that must succeed."""
    headers = {**shop.administrator, 'Idempotency-Key': key or str(uuid.uuid4())}
    answer = shop.frontend().request(method, target, body, headers)
    assert answer.status < 300, answer.text
    return answer


class Mail(unittest.TestCase):
    def open_shop(self):
        if not MailServer.installed():
            self.skipTest('python3-aiosmtpd is not installed')
        self.shop = self.enterContext(Shop(catalogs=1, orders=1, settings=CHECKOUT, books=BOOKS, credentials=True))
        self.shop.make_certificates()
        self.server = MailServer(self.shop.folder, *free_ports(1))
        self.addCleanup(self.server.stop)
        self.settings = [f'--mail.server=smtp://127.0.0.1:{self.server.port}', '--mail.from=shop@books.example',
                         f'--mail.staff={STAFF}', f'--mail.user={USER}',
                         f'--mail.password-file={private_file(self.shop, "password", PASSWORD)}',
                         f'--mail.ca-file={self.shop.folder}/ca.pem']

    def check_out(self, email, name='A Reader'):
        body = {'lines': [{'item': 1, 'quantity': 2}], 'delivery': 'post', 'payment': 'later', 'expected_total': 2388,
                'customer': {'name': name, 'email': email, 'address': ADDRESS}}
        return decided(self.shop, 'POST', '/v1/checkouts', body).json()

    def wait_mails(self, to):
        return wait_until(lambda: self.server.mails(to), what=f'a mail for {to}')

    def wait_stuck(self, reason):
        wait_until(lambda: re.search(f'mail is stuck .*{reason}', stuck(self.shop)), what=f'stuck mail: {reason}')

    def test_mail_waits_for_its_server_and_arrives_intact(self):
        self.open_shop()
        self.shop.start(*self.settings)
        order = self.shop['order', 0]
        self.check_out('nobody@mail.example')
        checkout = self.check_out('reader@mail.example', 'Zoë "Z" <other@mail.example>, {}')
        self.wait_stuck('connect')
        self.assertIn('mail is stuck', ctl(self.shop, 'status'))
        self.assertRegex(ctl(self.shop, 'doctor'), 'error +stuck work +order group: mail is stuck')
        self.assertRegex(order.get('/metrics').text, r'bookstored_stuck_seconds\{work="mail"\} [1-9]')
        self.server.start()
        self.check_confirmation(self.wait_mails('reader@mail.example')[0], checkout)
        wait_until(lambda: 'bookstored_mails_total{outcome="refused"}' in order.get('/metrics').text, what='a refusal')

        for action, body in (('payment', {}), ('shipment', {'tracking': 'JJD01'}), ('returns', {'refund': 999})):
            decided(self.shop, 'POST', f'/v1/orders/{checkout["order"]}/{action}', body)
        decided(self.shop, 'POST', f'/v1/orders/{self.check_out("other@mail.example")["order"]}/cancellation')
        filtered = self.check_out('filtered@mail.example')
        # Mail as a whole is not stuck if an earlier order's mail leaves after this one has failed.
        wait_until(lambda: '554 to the message' in decided(self.shop, 'GET', '/v1/mails').text, what='the reason')
        decided(self.shop, 'DELETE', f'/v1/orders/{filtered["order"]}/customer?confirm=open-order')

        self.check_out('slow@mail.example')
        self.wait_mails('slow@mail.example')
        self.check_out('next@mail.example')
        self.wait_mails('next@mail.example')
        self.assertEqual(0, order.stop())
        self.assertEqual([], [defect for mail in self.server.mails() for defect in mail.defects])
        for process in self.shop.processes.values():
            self.assertNotRegex(process.log.read_text(), 'mail[.]example|Zoë|pass word')

    def test_the_staff_sees_a_refused_sender_and_refused_recipients(self) -> None:
        self.open_shop()
        self.server.start()
        self.shop.start(*(setting.replace('from=shop', 'from=unknown') for setting in self.settings))
        for name in ('typo', 'grey', 'reader'):
            self.check_out(f'{name}@mail.example')
        self.wait_stuck('550 5.1.0 to the sender')
        order = self.shop['order', 0]
        self.assertEqual(0, order.stop())
        order.start(*self.settings)
        self.wait_mails('reader@mail.example')
        wait_until(lambda: 'mails that were not sent: 1' in ctl(self.shop, 'doctor'), what='the warning')
        listed = r'1 +order.placed +customer +failed .*556.*\n +2 .*waiting .*451'
        wait_until(lambda: re.search(listed, ctl(self.shop, 'mails')), what='the reasons')
        self.assertRegex(ctl(self.shop, 'order', '1'), 'not sent +order.placed to the customer')
        self.assertEqual(2, ctl(self.shop, 'orders', '--flagged').count('mail not sent'))
        decided(self.shop, 'PATCH', '/v1/orders/1/customer', {'email': 'right@mail.example'})
        ctl(self.shop, 'mails', 'retry')
        self.wait_mails('right@mail.example')
        ctl(self.shop, 'mails', 'dismiss', '2')
        self.assertEqual('no mail has failed\n', ctl(self.shop, 'mails'))

    def test_a_former_address_is_erased_after_its_notice(self) -> None:
        self.open_shop()
        self.server.start()
        self.shop.start(*self.settings)
        self.check_out('former@mail.example')
        self.wait_mails('former@mail.example')
        decided(self.shop, 'PATCH', '/v1/orders/1/customer', {'email': 'right@mail.example'})
        wait_until(lambda: len(self.server.mails('former@mail.example')) > 1, what='the notice')
        state = sqlite3.connect(f'file:{self.shop["order", 0].data}/order/state.db?mode=ro', uri=True)
        self.addCleanup(state.close)
        wait_until(lambda: set(re.findall(r'(\w+)@mail', ''.join(state.iterdump()))) == {'right'}, what='the erasure')

    @long_test
    def test_a_late_confirmation_causes_no_copy(self) -> None:
        self.open_shop()
        self.server.start()
        self.shop.start(*self.settings)
        self.check_out('late@mail.example')
        wait_until(lambda: 'bookstored_mails_total{outcome="sent"} 2' in self.shop['order', 0].get('/metrics').text,
                   LATE_S + TIMEOUT_S, what='the confirmation')
        self.assertEqual(1, len(self.server.mails('late@mail.example')))

    def check_confirmation(self, confirmation, checkout):
        self.assertEqual({'from': 'shop@books.example', 'to': ['reader@mail.example'], 'tls': True,
                          'authenticated': True, 'ehlo': 'books.example'}, confirmation.envelope)
        self.assertEqual([('Zoë "Z" <other@mail.example>, {}', 'reader@mail.example')],
                         [(to.display_name, to.addr_spec) for to in confirmation['To'].addresses])
        self.assertEqual('Bücher & Co.', confirmation['From'].addresses[0].display_name)
        for text in ('Summe: 23,88\xa0€', f'\nhttps://books.example/#/order/{checkout["order"]}/{checkout["key"]}\n'):
            self.assertIn(text, confirmation.get_content())

    def test_ordinary_servers_need_no_special_key(self) -> None:
        self.open_shop()
        self.shop.start(*self.settings)
        frontend = self.shop.frontend()

        def use(*keys: str) -> None:
            frontend.kill()
            frontend.start(*keys)
            wait_until(frontend.readiness)

        def attempt(tls: str, *quirks: str) -> str:
            """The greeting and whether it used TLS, or else the reason."""
            self.server.start(tls, quirks=quirks)
            answer = decided(self.shop, 'POST', '/v1/settings/test-mail', {'to': 'reader@mail.example'}).json()
            if not answer['ok']:
                return answer['detail']
            envelope = self.server.mails()[-1].envelope
            self.assertTrue(envelope['authenticated'])
            return f'{envelope["ehlo"]} {"with" if envelope["tls"] else "without"} TLS'

        self.assertEqual('books.example with TLS', attempt('starttls', 'offers=DIGEST-MD5 CRAM-MD5'))
        self.assertEqual('books.example with TLS', attempt('starttls', 'offers=GSSAPI NTLM'))
        self.assertIn('offers no login', attempt('starttls', 'only-offers=XOAUTH2'))
        for step in ('EHLO', 'RCPT'):
            use(*self.settings)
            self.assertEqual('[127.0.0.1] with TLS', attempt('starttls', f'refuses={step}'))
        use(*self.settings, '--mail.greeting=books.example')
        self.assertIn('set [mail] greeting', attempt('starttls', 'refuses=RCPT'))
        use(*(key.replace('smtp:', 'smtps:') for key in self.settings))
        self.assertIn('write smtp://', attempt('starttls'))

        # On loopback, a server that offers a challenge gets the password only with TLS, or if the owner says so.
        plain = [key for key in self.settings if 'ca-file' not in key]
        use(*plain)
        self.assertEqual('books.example without TLS', attempt('optional'))
        self.assertIn('login = plain', attempt('none', 'offers=DIGEST-MD5'))
        self.assertEqual('books.example with TLS', attempt('optional', 'offers=DIGEST-MD5'))
        use(*plain, '--mail.login=plain', '--mail.greeting=shop-1.example')
        self.assertEqual('shop-1.example without TLS', attempt('none', 'offers=DIGEST-MD5'))

    def test_nothing_is_sent_without_tls_a_trusted_certificate_and_the_password(self):
        self.open_shop()
        self.server.start(tls='none')
        self.shop.start(*self.settings)
        self.check_out('reader@mail.example')
        order = self.shop['order', 0]

        def fails(reason):
            wait_until(lambda: re.search(f'will try again.*{reason}', order.log.read_text()), what=reason)
            self.assertEqual([], self.server.mails())
            self.assertEqual(0, order.stop())
        fails('STARTTLS')
        smtps = [setting.replace('smtp:', 'smtps:') for setting in self.settings]
        self.server.start(tls='smtps', password='another')
        order.start(*smtps[:-1])
        fails('certificate')
        order.start(*smtps)
        fails('535')
        self.server.start(tls='none')
        order.start(*self.settings[:-1])
        self.assertFalse(self.wait_mails('reader@mail.example')[0].envelope['tls'])     # loopback needs none


VERIFY = '''
const {Webhook} = require('standardwebhooks');
const {secret, calls} = JSON.parse(require('fs').readFileSync(0));
function verify({body, headers}) {
    try { return new Webhook(secret).verify(body, headers); } catch { return null; }
}
console.log(JSON.stringify(calls.map(verify)));
'''


class Receiver(http.server.BaseHTTPRequestHandler):
    """Redirects the first call, which must count as a failure."""

    def do_POST(self):
        body = self.rfile.read(int(self.headers['Content-Length'])).decode()
        self.server.calls.append({'path': self.path, 'headers': dict(self.headers), 'body': body})
        self.send_response(307 if len(self.server.calls) == 1 else 204)
        self.send_header('Location', '/elsewhere')
        self.end_headers()

    def log_message(self, *_):
        pass


class Webhooks(unittest.TestCase):
    def test_the_official_package_verifies_every_entry(self):
        shop = self.enterContext(Shop(catalogs=1, orders=1, settings=CHECKOUT, books=BOOKS, credentials=True))
        npm.install(shop.folder, 'standardwebhooks@1.4.2')
        receiver = self.enterContext(http.server.HTTPServer(('127.0.0.1', *free_ports(1)), Receiver))
        receiver.calls = calls = []
        threading.Thread(target=receiver.serve_forever).start()
        self.addCleanup(receiver.shutdown)
        secret = 'whsec_' + base64.b64encode(secrets.token_bytes(32)).decode()
        shop.start(f'--webhook.endpoint=http://127.0.0.1:{receiver.server_port}/hook '
                   f'{private_file(shop, "webhook-secret", secret)}')
        decided(shop, 'POST', '/v1/books', {'title': 'Les Misérables', 'topic': 'novels', 'stock': 1, 'cost': 1})
        decided(shop, 'POST', '/v1/orders', {'lines': [{'item': 1}]})
        entries = decided(shop, 'GET', '/v1/journal?after=0').json()['entries']
        wait_until(lambda: len(calls) > len(entries), what='all webhooks')

        forged = {**calls[-1], 'body': calls[-1]['body'].replace('-1', '-2')}
        verified = subprocess.run(['node', '-e', VERIFY], cwd=shop.folder, capture_output=True, text=True, check=True,
                                  input=json.dumps({'secret': secret, 'calls': [*calls, forged]}), timeout=TIMEOUT_S)
        sent = [entries[0], *entries]
        self.assertEqual([*({'type': e['type'], 'timestamp': e['at'], 'data': e} for e in sent), None],
                         json.loads(verified.stdout))
        shop_id = shop.get('/v1/status').json()['shop_id']
        self.assertEqual([('/hook', f'entry_{e["number"]}_{shop_id}') for e in sent],
                         [(call['path'], call['headers']['webhook-id']) for call in calls])


if __name__ == '__main__':
    unittest.main()
