"""Payments and refunds with real processes, libcurl and the stand-in for Stripe; and the official `stripe` package."""
import json
import shutil
import subprocess
import tempfile
import threading
import time
import unittest
import uuid
from contextlib import ExitStack
from datetime import datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from support import http, npm
from support.shop import BIN, TIMEOUT_S, TOP, Shop, environment, wait_until
from support.stripe import SECRET_KEY, WEBHOOK_SECRET, StripeStandIn, events_of

URL = 'https://books.example'
TITLE = "Émile & Co <b> (l'été, 100%) *+!~"
BOOKS = [{'id': 1, 'title': TITLE, 'topic': 'ds', 'cost': 1200, 'stock': 1000},
         {'id': 2, 'title': 'The last copy', 'topic': 'ds', 'cost': 900, 'stock': 1}]
CUSTOMER = {'name': 'A Reader', 'email': 'reader+books@example.org',
            'address': {'line1': '1 Main Street', 'city': 'Berlin', 'country': 'DE'}}


class Relay(ThreadingHTTPServer):
    """Passes requests on to the stand-in, and keeps them."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers.get('Content-Length', 0))).decode()
            names = ('Authorization', 'Stripe-Version', 'Idempotency-Key', 'Content-Type')
            headers = {name: self.headers[name] for name in names if name in self.headers}
            self.server.requests.append((self.command, self.path, headers, body))
            answer = http.request(self.server.target, self.command, self.path, body, headers)
            self.send_response(answer.status)
            self.send_header('Content-Length', str(len(answer.body)))
            self.end_headers()
            self.wfile.write(answer.body)

        do_POST = do_GET

        def log_message(self, *_):
            pass

    def __init__(self, stand_in):
        super().__init__(('127.0.0.1', 0), self.Handler)
        self.target, self.requests = stand_in.address, []
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class WithStripe(unittest.TestCase):
    """The tests of a class share one shop."""
    live = True

    @classmethod
    def setUpClass(cls):
        stack = cls.enterClassContext(ExitStack())
        settings = (f'[shop]\ncurrency = EUR\n[checkout]\npayment = stripe\nurl = {URL}\n'
                    'delivery = pickup 0\ndelivery = post 3.90 DE\nmails-per-address-max = 0\n')
        cls.shop = stack.enter_context(Shop(1, 1, 1, settings=settings, books=BOOKS, credentials=True))
        cls.stripe = stack.enter_context(StripeStandIn(events_of(cls.shop), live=cls.live))
        cls.relay = stack.enter_context(Relay(cls.stripe))
        section = cls.stripe.section(cls.shop.folder, f'http://127.0.0.1:{cls.relay.server_port}')
        cls.shop.config.write_text(cls.shop.config.read_text() + section)
        cls.shop.start()

    def ask(self, method, target, body=None, key=None):
        """As the staff, unless there is a key."""
        headers = {'Idempotency-Key': key or str(uuid.uuid4()), **({} if key else self.shop.administrator)}
        return self.shop.frontend().request(method, target, body, headers)

    def checkout(self, item=1, quantity=1, delivery='pickup', key=None):
        wanted = {'lines': [{'item': item, 'quantity': quantity}], 'delivery': delivery, 'payment': 'stripe',
                  'customer': CUSTOMER}
        answer = self.ask('POST', '/v1/checkouts', wanted, key or str(uuid.uuid4()))
        self.assertEqual(201, answer.status, answer.text)
        return answer.json()

    def entries(self, checkout, kind):
        """From the journal: unlike GET of the checkout, this does not make the shop ask Stripe."""
        entries = self.ask('GET', '/v1/journal?limit=1000').json()['entries']
        return [e for e in entries if e['type'] == kind and e.get('reservation') == checkout['checkout']]

    def wait_order(self, checkout):
        placed, = wait_until(lambda: self.entries(checkout, 'order.placed'), what='the order')
        return f'/v1/orders/{placed["order"]}'

    def paid(self, item=1):
        """The payment's URL, and the order's path."""
        checkout = self.checkout(item)
        self.assertTrue(self.stripe.pay(checkout['payment_url']))
        return checkout['payment_url'], self.wait_order(checkout)

    def wait_member(self, path, name, value):
        wait_until(lambda: self.ask('GET', path).json().get(name) == value, what=f'{name} = {value} in {path}')

    def wait_refunds(self, url, amounts):
        wait_until(lambda: [r['amount'] for r in self.stripe.session(url)['refunds']] == amounts, what='the refunds')

    def ctl(self, *arguments, status=0):
        done = subprocess.run([BIN / 'bookstorectl', f'--config={self.shop.config}', *arguments], text=True,
                              capture_output=True, timeout=3 * TIMEOUT_S)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def audit(self):
        return self.ctl('audit', f'--wait={TIMEOUT_S}')


class Payments(WithStripe):
    def test_a_payment_on_the_page_becomes_one_order(self):
        key = str(uuid.uuid4())
        checkout = self.checkout(quantity=2, delivery='post', key=key)
        url = checkout['payment_url']
        path = url.removeprefix(self.stripe.url)
        page = http.request(self.stripe.address, 'GET', path).text
        for text in ('Test payment', '2 × Émile &amp; Co &lt;b&gt;', '27.90 EUR'):
            self.assertIn(text, page)
        back = f'{URL}/#/checkout/{checkout["checkout"]}'
        for choice, location in (('cancel', f'{back}/back'), ('pay', back), ('pay', url)):
            answer = http.request(self.stripe.address, 'POST', path, f'choice={choice}')
            self.assertEqual((303, location), (answer.status, answer.headers['Location']))
        order = self.ask('GET', self.wait_order(checkout)).json()
        self.assertEqual(('paid', 2790, self.stripe.session(url)['payment_id']),
                         (order['payment'], order['total'], order['payment_id']))
        self.assertNotIn(key, str(self.relay.requests))
        for process in self.shop.processes.values():
            self.assertNotRegex(process.log.read_text(), f'reader|{SECRET_KEY}|{WEBHOOK_SECRET}')

    def test_audit_accepts_a_late_payment_a_failed_refund_and_a_dispute(self):
        late = self.checkout(item=2)
        self.assertEqual(204, self.ask('DELETE', f'/v1/checkouts/{late["checkout"]}?force=true').status)
        url, order = self.paid(item=2)
        self.assertTrue(self.stripe.pay(late['payment_url']))
        self.wait_refunds(late['payment_url'], [900])
        self.assertEqual(200, self.ask('POST', f'{order}/cancellation').status)
        self.wait_refunds(url, [900])
        self.assertTrue(self.stripe.act(url, 'fail-refund', self.stripe.session(url)['refunds'][0]['id']))
        self.wait_member(order, 'refunded', 0)
        self.assertTrue(self.stripe.act(url, 'dispute', 'won'))
        self.wait_member(order, 'dispute', 'won')
        self.audit()

    def test_audit_finds_a_refund_that_the_shop_has_not_heard_of(self):
        url, order = self.paid()
        self.assertRegex(self.audit(), r'\d+ payments? at Stripe: clean')
        leader = self.shop['order', 0]
        leader.stop()
        # With a wrong key the shop cannot ask Stripe either. `audit` reads the right one from the file.
        wrong_key = self.shop.folder / 'wrong-key'
        wrong_key.touch(mode=0o600)
        wrong_key.write_text('sk_test_of_another_account\n')
        self.shop.restart('order', 0, f'--stripe.secret-key-file={wrong_key}')
        self.assertTrue(self.stripe.act(url, 'refund', 300, quiet=True))
        self.wait_member(order, 'refunded', 0)
        self.assertIn('refunds of 0 in the shop, 300 at Stripe', self.ctl('audit', '--wait=0.1', status=1))
        leader.stop()
        self.shop.restart('order', 0)
        self.wait_member(order, 'refunded', 300)
        self.audit()

    # The official package

    def official(self, *calls):
        """Makes calls such as ('refunds.create', params, options) through the relay. Returns their results."""
        script = """const [port, key, calls] = JSON.parse(process.argv[1]);
            const stripe = require('stripe')(key, {host: '127.0.0.1', port, protocol: 'http', telemetry: false});
            (async () => {
                const results = [];
                for (const [name, ...given] of calls) {
                    const path = name.split('.'), method = path.pop();
                    try { results.push(await path.reduce((at, part) => at[part], stripe)[method](...given)); }
                    catch (error) { results.push({error: error.type ?? String(error)}); }
                }
                console.log(JSON.stringify(results));
            })();"""
        done = subprocess.run(['node', '-e', script, json.dumps([self.own_relay.server_port, SECRET_KEY, calls])],
                              cwd=self.package, capture_output=True, text=True, timeout=TIMEOUT_S)
        self.assertEqual(0, done.returncode, done.stderr)
        return json.loads(done.stdout)

    def install_package(self):
        self.package = self.enterContext(tempfile.TemporaryDirectory(prefix='bookstored-stripe-'))
        npm.install(self.package, 'stripe@23.4.0')
        self.own_relay = self.enterContext(Relay(self.stripe))

    def test_the_official_package_sends_the_same_requests_and_its_signatures_count(self):
        self.install_package()
        self.relay.requests.clear()
        given_up, checkout = self.checkout(), self.checkout(quantity=2, delivery='post')
        self.ask('DELETE', f'/v1/checkouts/{given_up["checkout"]}')
        self.assertTrue(self.stripe.pay(checkout['payment_url'], quiet=True))
        self.wait_member(f'/v1/checkouts/{checkout["checkout"]}', 'status', 'ordered')
        self.ask('POST', f'{self.wait_order(checkout)}/cancellation')
        self.wait_refunds(checkout['payment_url'], [2790])
        session = self.stripe.session(checkout['payment_url'])
        payment, number = session['payment_id'], checkout['checkout']
        wait_until(lambda: f'/v1/disputes?limit=100&payment_intent={payment}' in str(self.relay.requests))
        ours = list(self.relay.requests)

        def key_of(text):
            return {'idempotencyKey': next(r[2]['Idempotency-Key'] for r in ours if text in r[3])}

        def line(name, quantity, amount):
            price = {'currency': 'eur', 'unit_amount': amount, 'tax_behavior': 'inclusive',
                     'product_data': {'name': name}}
            return {'quantity': quantity, 'price_data': price}
        back = f'{URL}/#/checkout/{number}'
        ends = int(datetime.fromisoformat(checkout['expires_at']).timestamp())
        new_session = {'mode': 'payment', 'managed_payments': {'enabled': False},
                       'client_reference_id': number, 'customer_email': CUSTOMER['email'],
                       'expires_at': ends + 35 * 60, 'success_url': back, 'cancel_url': f'{back}/back',
                       'metadata': {'shop': URL, 'shop_id': self.shop.get('/v1/status').json()['shop_id'],
                                    'checkout': number},
                       'payment_intent_data': {'metadata': {'checkout': number}},
                       'line_items': [line(TITLE, 2, 1200), line('Shipping', 1, 390)]}
        session_key = key_of(f'client_reference_id={number}&')
        new_refund = {'payment_intent': payment, 'amount': 2790, 'metadata': {'refund': session['refunds'][0]['ours']}}
        created, read, expired, refund, refunds, disputes = self.official(
            ('checkout.sessions.create', new_session, session_key),
            ('checkout.sessions.retrieve', session['id'], {'expand': ['payment_intent']}),
            ('checkout.sessions.expire', self.stripe.session(given_up['payment_url'])['id']),
            ('refunds.create', new_refund, key_of(f'payment_intent={payment}&')),
            ('refunds.list', {'limit': 100, 'payment_intent': payment}),
            ('disputes.list', {'limit': 100, 'payment_intent': payment}))
        self.assertEqual((session['id'], 'succeeded', 'StripeInvalidRequestError', [refund], []),
                         (created['id'], read['payment_intent']['status'], expired['error'], refunds['data'],
                          disputes['data']))
        self.assertEqual(6, len(self.own_relay.requests))
        for method, path, headers, body in self.own_relay.requests:
            if path.endswith('/expire'):
                del headers['Idempotency-Key']      # a random one
            if method == 'GET':
                headers.pop('Content-Type', None)
            self.assertIn((method, path, headers, body), ours)
        self.assertEqual([{'error': 'StripeIdempotencyError'}],
                         self.official(('checkout.sessions.create', {**new_session, 'cancel_url': URL}, session_key)))

        event = json.dumps({'type': 'checkout.session.completed', 'data': {'object': read}}, indent=2)
        headers = self.official(*(('webhooks.generateTestHeaderString', {'payload': event, **more}) for more in (
            {'secret': WEBHOOK_SECRET}, {'secret': 'whsec_another'},
            {'secret': WEBHOOK_SECRET, 'timestamp': int(time.time()) - 301})))
        self.assertEqual([200, 400, 400], [
            self.shop.post('/v1/stripe/events', event, headers={'Stripe-Signature': header,
                           'Content-Type': 'application/json; charset=utf-8'}).status for header in headers])
        self.assertEqual(1, len(self.entries(checkout, 'order.placed')))

    def test_the_stand_in_serves_loopback_only(self):
        for option in ('--listen=books.invalid:3290', '--events=http://books.invalid:80/v1/stripe/events'):
            done = subprocess.run([BIN / 'bookstorectl', 'stripe-stand-in', option], capture_output=True, text=True,
                                  timeout=TIMEOUT_S)
            self.assertEqual((2, True), (done.returncode, 'loopback' in done.stderr))


class Restore(WithStripe):
    def test_payments_and_refunds_after_the_backup_are_found_and_nothing_is_refunded_unasked(self):
        refunded_url, refunded_order = self.paid()
        kept = self.checkout()
        backup = self.shop.folder / 'shop.backup'
        self.ctl('backup', backup)
        self.assertTrue(self.stripe.pay(kept['payment_url']))
        self.ask('POST', f'{refunded_order}/cancellation')
        self.wait_refunds(refunded_url, [1200])
        lost_url, _ = self.paid()
        for process in self.shop.processes.values():
            process.kill()
            shutil.rmtree(process.data)
        for role in ('catalog', 'order'):
            self.ctl('restore', backup, self.shop[role, 0].data, f'--role={role}')
        self.shop.start()

        wait_until(lambda: 'payments since the restore are compared' in self.shop['order', 0].log.read_text())
        self.wait_order(kept)
        self.wait_member(refunded_order, 'refunded', 1200)
        stray, = wait_until(lambda: self.ask('GET', '/v1/payments').json()['payments'], what='the lost payment')
        self.assertEqual((self.stripe.session(lost_url)['payment_id'], 'unmatched'),
                         (stray['payment_id'], stray['status']))
        self.assertIn('3 payments at Stripe: clean', self.audit())
        self.wait_refunds(lost_url, [])
        self.assertEqual(200, self.ask('POST', f'{refunded_order}/cancellation').status)
        self.assertEqual(200, self.ask('POST', f'/v1/payments/{stray["payment_id"]}/refund').status)
        self.wait_refunds(lost_url, [1200])
        self.wait_refunds(refunded_url, [1200])
        self.audit()


class GoingLive(WithStripe):
    live = False

    def test_audit_with_the_live_key_leaves_the_tests_out(self) -> None:
        self.paid()
        self.assertRegex(self.audit(), '1 payments? at Stripe: clean')
        with StripeStandIn(events_of(self.shop)) as self.stripe:
            self.relay.target = self.stripe.address
            self.stripe.settings(self.shop.folder)
            for process in self.shop.processes.values():
                process.stop()
            self.shop.start()
            self.assertIn('0 payments at Stripe: clean', self.audit())


class Sale(unittest.TestCase):
    def test_a_small_sale_is_exact(self):
        done = subprocess.run([TOP / 'tests' / 'bench' / 'sale', f'--bin={BIN}', '--copies=10', '--customers=50'],
                              capture_output=True, text=True, timeout=5 * TIMEOUT_S, env=environment())
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        self.assertIn('| sold | 10 |', done.stdout)


if __name__ == '__main__':
    unittest.main()
