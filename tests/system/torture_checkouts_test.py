"""`torture`, `bench` and the fault drills in a shop with a checkout. A proxy with deliberate defects shows that the
checks can fail."""
import json
import re
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass, replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Callable

from support.paths import odd_folder
from support.shop import BIN, TEST_ALL, TIMEOUT_S, TOP, Shop, environment, free_ports
from support.stripe import StripeStandIn, events_of

CHECKOUT = ('[checkout]\npayment = later, stripe\nurl = https://books.example\n'
            'delivery = pickup 0\ndelivery = post 3.90 DE\n')
Reply = tuple[int, Any]


@dataclass
class Call:
    shop: Shop
    method: str
    target: str
    body: str
    headers: dict[str, str]

    def send(self) -> Reply:
        answer = self.shop.frontend().request(self.method, self.target, self.body, self.headers)
        return answer.status, answer.json() if answer.body else None


Defect = Callable[[Call], Reply]


class Proxy(ThreadingHTTPServer):
    """Gives the requests that match `pattern` to `defect`, and the others to the shop."""

    def __init__(self, shop: Shop, pattern: str, defect: Defect) -> None:
        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                body = self.rfile.read(int(self.headers.get('Content-Length', 0))).decode()
                names = 'Authorization', 'Idempotency-Key', 'Content-Type'
                headers = {name: self.headers[name] for name in names if name in self.headers}
                call = Call(shop, self.command, self.path, body, headers)
                status, answer = defect(call) if re.match(pattern, f'{self.command} {self.path}') else call.send()
                text = b'' if answer is None else json.dumps(answer).encode()
                with suppress(ConnectionError):     # torture gives some requests up early
                    self.send_response(status)
                    self.send_header('Content-Length', str(len(text)))
                    self.end_headers()
                    self.wfile.write(text)

            do_POST = do_PATCH = do_DELETE = do_GET

            def log_message(self, *_: object) -> None:
                pass

        super().__init__(('127.0.0.1', 0), Handler)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


def twice(call: Call) -> Reply:
    """Executes the request again, as if the shop had forgotten its key."""
    first = call.send()
    replace(call, headers={**call.headers, 'Idempotency-Key': call.headers['Idempotency-Key'] + '-again'}).send()
    return first


def lost(**claimed: object) -> Defect:
    """Acknowledges a change of an order without making it."""
    def defect(call: Call) -> Reply:
        order = call.shop.get(call.target.rsplit('/', 1)[0], headers=call.shop.administrator).json()
        return 200, {**order, **claimed}
    return defect


def edited(edit: Callable[[Any], object]) -> Defect:
    def defect(call: Call) -> Reply:
        status, answer = call.send()
        edit(answer)
        return status, answer
    return defect


def entries(kind: str, replacement: Callable[[Any], list[Any]]) -> Defect:
    return edited(lambda page: page.update(entries=[
        new for old in page['entries'] for new in (replacement(old) if old['type'] == kind else [old])]))


def answer_lost_once() -> Defect:
    seen = set()

    def defect(call: Call) -> Reply:
        reply, request = call.send(), (call.target, call.body, call.headers.get('Idempotency-Key'))
        if request in seen:
            return reply
        seen.add(request)
        return 503, {}
    return defect


# The requests that a defect affects, the defect, and the words that report it.
DEFECTS: dict[str, tuple[str, Defect, str]] = {
    'double checkout': ('POST /v1/checkouts', twice, 'the stock of book'),
    'double return': ('POST .*/returns', twice, 'returned is 2, expected 1'),
    'lost payment': ('POST .*/payment', lost(payment='paid'), 'payment is "unpaid", expected "paid"'),
    'lost erasure': ('DELETE .*/customer', lambda _: (204, None), 'expected null'),
    'lost order': (r'GET /v1/orders/\d', lambda _: (404, {}), 'answered 404'),
    'lost payment at Stripe': ('GET /v1/checkouts/', edited(lambda checkout: checkout.update(status='expired')),
                               'expected "ordered"'),
    'stale correction': (r'GET /v1/orders/\d', edited(lambda order: order['customer'].update(name='Torture 0')),
                         'expected "Torture 1"'),
    'wrong refund': ('POST .*/returns',
                     lambda call: replace(call, body=json.dumps({**json.loads(call.body), 'refund': 1})).send(),
                     'refunded is 1,'),
    'wrong common stock': ('GET /v1/books/', edited(lambda book: book['title'].endswith(' 0') and book.update(stock=5)),
                           'is 5, expected 9'),
    'lost entry': ('GET /v1/journal.order', entries('order.paid', lambda _: []), 'the journal of order'),
    'lost correction': ('GET /v1/journal.order', entries('customer.changed', lambda _: []), 'has 0 corrections'),
    'repeated correction': ('GET /v1/journal.order', entries('customer.changed', lambda entry: [entry] * 50),
                            'corrections, expected'),
    'double entry': ('GET /v1/journal.order', entries('order.shipped', lambda entry: [entry, entry]),
                     '[order.shipped][order.shipped]'),
    'wrong amount in an entry': ('GET /v1/journal.order', entries('order.paid', lambda entry: [{**entry, 'total': 1}]),
                                 '[order.paid total=1]'),
}


def run(*command: object, **variables: str) -> subprocess.CompletedProcess[str]:
    settings = environment('[consensus]\nelection-ms = 800\n')
    inherited = {name: value for name, value in settings.items() if not name.startswith('FAULT_')}
    inherited.update(SHOP_BIN=str(BIN), SHOP_TOP=str(TOP), FAULT_BOUND=str(TIMEOUT_S), **variables)
    return subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=8 * TIMEOUT_S,
                          check=False, env=inherited)


class WithCheckout(unittest.TestCase):
    shop: Shop
    stripe: StripeStandIn

    @classmethod
    def setUpClass(cls) -> None:
        limits = 'unpaid-per-client-max = 0\nopen-per-client-max = 0\n'     # a defect leaves an open order
        cls.shop = cls.enterClassContext(Shop(1, 1, 1, settings=CHECKOUT + limits, credentials=True))
        cls.stripe = cls.enterClassContext(StripeStandIn(events_of(cls.shop), rate=0))
        cls.shop.config.write_text(cls.shop.config.read_text() + cls.stripe.section(cls.shop.folder))
        cls.shop.start()

    def ctl(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return run(BIN / 'bookstorectl', f'--admin-secret-file={self.shop.admin_secret_file}', f'--timeout={TIMEOUT_S}',
                   '--output=json', *arguments)

    def torture(self, *arguments: str) -> tuple[int, Any]:
        done = self.ctl(f'--config={self.shop.config}', 'torture', '--seconds=1', '--seed=1', f'--wait={TIMEOUT_S}',
                        *arguments)
        self.assertEqual('', done.stderr)
        return done.returncode, json.loads(done.stdout.splitlines()[-1])

    def torture_through(self, pattern: str, defect: Defect, customers: int = 2) -> tuple[int, Any]:
        """Each customer begins with another scenario, and finishes it."""
        with Proxy(self.shop, pattern, defect) as proxy:
            return self.torture(f'--endpoints=127.0.0.1:{proxy.server_port}', '--clients=0', f'--checkouts={customers}')

    def test_with_a_stand_in_torture_buys_and_checks_out(self) -> None:
        status, result = self.torture('--clients=2')
        self.assertEqual((0, []), (status, result['wrong']))
        self.assertGreater(result['checkouts']['steps']['stripe_payments'], 0)
        self.assertGreater(result['buys']['answered'], 0)

    def test_every_kind_of_step_is_repeated_when_its_answer_is_lost(self) -> None:
        status, result = self.torture_through('POST|PATCH|DELETE', answer_lost_once(), customers=7)
        self.assertEqual((0, []), (status, result['wrong']))
        self.assertNotIn(0, result['checkouts']['steps'].values())

    def test_each_defect_is_found(self) -> None:
        with ThreadPoolExecutor(len(DEFECTS)) as pool:
            runs = {name: pool.submit(self.torture_through, pattern, defect)
                    for name, (pattern, defect, _) in DEFECTS.items()}
        for name, (_, _, words) in DEFECTS.items():
            with self.subTest(name):
                status, result = runs[name].result()
                self.assertEqual((1, 'violation'), (status, result['result']))
                self.assertIn(words, '\n'.join(result['wrong']))

    def test_a_limit_for_strangers_leaves_it_undecided(self) -> None:
        status, result = self.torture_through('POST /v1/checkouts', lambda _: (429, {}))
        self.assertEqual((3, []), (status, result['wrong']))
        self.assertIn('429', result['trouble'])

    def test_without_a_known_stand_in_checkouts_need_the_option_and_leave_stripe_alone(self) -> None:
        sessions = len(self.stripe.sessions())
        config = self.shop.folder / 'without-stripe.conf'
        config.write_text(self.shop.config.read_text().partition('[stripe]')[0])
        arguments = f'--config={config}', 'torture', '--seconds=1', '--clients=1', f'--wait={TIMEOUT_S}'
        with ThreadPoolExecutor() as pool:
            plain, asked = pool.map(lambda more: self.ctl(*arguments, *more), ((), ('--checkouts=2',)))
        self.assertEqual((0, 0), (plain.returncode, asked.returncode), plain.stdout + asked.stdout)
        self.assertIn('the checkout is not tested', plain.stderr)
        self.assertNotIn('staff_payments', plain.stdout)
        self.assertRegex(asked.stdout, '"staff_payments":[1-9]')
        self.assertEqual(sessions, len(self.stripe.sessions()))

    def test_impossible_checkouts_are_refused(self) -> None:
        only_stripe = edited(lambda shop: shop['checkout'].update(payments=['stripe']))
        with Proxy(self.shop, 'GET /v1/shop', only_stripe) as proxy:
            for count, status, words in ((16, 1, 'payment = later'), (17, 2, '--checkouts')):
                done = self.ctl(f'--endpoints=127.0.0.1:{proxy.server_port}', 'torture', f'--checkouts={count}')
                self.assertEqual(status, done.returncode)
                self.assertIn(words, done.stdout + done.stderr)

    def test_bench_buys_with_the_token_and_asks_for_a_missing_one(self) -> None:
        arguments = f'--config={self.shop.config}', 'bench', '--mix=buy', '--items=2-7', '--requests=10', '--warm-up=0'
        done = self.ctl(*arguments)
        self.assertEqual((0, 0), (done.returncode, json.loads(done.stdout)['buy']['failed']))
        done = run(BIN / 'bookstorectl', *arguments)
        self.assertEqual((1, ''), (done.returncode, done.stdout))
        self.assertIn('--admin-secret-file', done.stderr)

    def test_a_drill_fails_when_the_stock_of_its_checkouts_is_wrong(self) -> None:
        drill = '''. "$SHOP_TOP/scripts/fault/lib/drill.sh"
            begin 'a copy appears'
            newest=$(ask frontend-0 '/v1/books?sort=newest&limit=1' --max-time "$bound" |
                sed 's/[^0-9]*\\([0-9]*\\).*/\\1/')
            ctl restock "$newest" 1 --admin-secret-file="$admin_secret"
            finish'''
        done = run('sh', '-euc', drill, SHOP_RUN=str(self.shop.folder), FAULT_SECRET_FILE=str(self.shop.secret_file),
                   FAULT_ADMIN_SECRET_FILE=str(self.shop.admin_secret_file))
        self.assertEqual(1, done.returncode, done.stdout + done.stderr)
        self.assertIn('the stock of book', done.stdout)
        self.assertIn('lost 0, double 0, stale 0, other wrong answers 0', done.stdout)
        self.assertIn('BROKEN: the check of the checkouts', done.stdout)


class AllDrills(unittest.TestCase):
    def test_their_clusters_have_a_checkout_and_a_stand_in(self) -> None:
        ports = free_ports(5)
        while ports != list(range(ports[0], ports[0] + 5)):
            ports = ports[1:] + free_ports(1)
        drills = ('crash', 'kill-leader', 'kill-all', 'pause') if TEST_ALL else ('crash',)
        done = run(TOP / 'scripts/fault/all', *drills, FAULT_PORT=str(ports[0]), FAULT_PAUSE='0.05',
                   TMPDIR=str(odd_folder(self)))
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        for drill in drills:
            for step in ('stripe payments', 'staff payments', 'corrections', 'returns'):
                self.assertRegex(done.stdout, rf'{drill}: checkouts: .* [1-9]\d* {step}')
            self.assertRegex(done.stdout, rf'\| {drill} \|.* 0 / 0 / 0 \| \d+ \| \d+ \| ok \|')


if __name__ == '__main__':
    unittest.main()
