"""Three hosts are upgraded from the last release, one by one, while customers check out and the staff works on orders.
An upgrade that keeps the feature level is also undone.

RELEASED_BIN is the folder with the programs of that release, 0.6.0. `scripts/test --all` builds them.
"""
import itertools
import os
import subprocess
import threading
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path

from support.entries import all_orders, explained_journal, read, stock_of
from support.shop import BIN, TIMEOUT_S, Process, Shop, wait_until
from support.stripe import StripeStandIn, events_of

COST, STOCK = 1070, 100_000
TOTAL = 2 * COST + 390
BOOKS = [{'id': 1, 'title': 'Tides', 'topic': 'sea', 'cost': COST, 'stock': STOCK}]
SETTINGS = '''[shop]
currency = EUR
[checkout]
payment = later, stripe
delivery = post 3.90 DE
seller = Quay 2
tax-number = DE1
tax = books 7
url = http://127.0.0.1
mails-per-address-max = 0
'''
# How a customer pays, and whether the order is cancelled. Otherwise it is shipped, and one of its two copies returns.
STORIES = list(itertools.product(('later', 'stripe'), (False, True)))
REMEDY = 'stop all processes, install this release on every host, and start them'


class RollingUpgrade(unittest.TestCase):
    def setUp(self):
        self.assertTrue(os.environ.get('RELEASED_BIN'), 'RELEASED_BIN is not set; run scripts/test --all')
        self.shop = shop = self.enterContext(Shop(3, 3, 3, SETTINGS, books=BOOKS, credentials=True))
        self.stripe = self.enterContext(StripeStandIn(events_of(shop), rate=100))
        shop.config.write_text(shop.config.read_text() + self.stripe.section(shop.folder))
        for process in shop.processes.values():
            process.programs = Path(os.environ['RELEASED_BIN'])
        shop.start()
        self.assertEqual([14, 14], self.levels())
        self.frontends = itertools.cycle(shop.of('frontend'))
        self.finished = {story: [] for story in STORIES}    # of checkouts
        self.stopping = threading.Event()

    def levels(self):
        return [group['feature_level'] for group in self.shop.get('/v1/status').json()['groups']]

    def send(self, method, target, body=None, key=None):
        """To the next frontend that runs. With a key as the customer, otherwise as the staff."""
        headers = {'Idempotency-Key': key or str(uuid.uuid4()), **({} if key else self.shop.administrator)}

        def answered():
            with suppress(ConnectionError):
                return next(self.frontends).request(method, target, body, headers)
        answer = wait_until(answered, what=f'an answer to {method} {target}')
        self.assertIn(answer.status, (200, 201), f'{method} {target}: {answer.text}')
        return answer.json()

    def check_out(self, payment):
        key = str(uuid.uuid4())
        customer = {'name': key, 'email': f'{key}@books.example',
                    'address': {'line1': 'Quay 1', 'city': 'Kiel', 'postal_code': '24103', 'country': 'DE'}}
        wanted = {'lines': [{'item': 1, 'quantity': 2}], 'delivery': 'post', 'payment': payment, 'customer': customer}
        return {**self.send('POST', '/v1/checkouts', wanted, key), 'key': key}

    def finish(self, checkout, payment, cancelled):
        if payment == 'stripe':
            self.assertTrue(self.stripe.pay(checkout['payment_url']))
            target = f'/v1/checkouts/{checkout["checkout"]}'
            checkout['order'] = wait_until(lambda: self.send('GET', target, key=checkout['key']).get('order'),
                                           what='the order of a paid checkout')
        order = f'/v1/orders/{checkout["order"]}'
        if payment == 'later':
            self.send('POST', f'{order}/payment')
        self.send('POST', f'{order}/invoices')
        self.send('PATCH', f'{order}/customer', {'address': {'line1': 'Quay 2'}})
        if cancelled:
            self.send('POST', f'{order}/cancellation')
        else:
            self.send('POST', f'{order}/shipment', {'tracking': checkout['key']})
            self.send('POST', f'{order}/returns', {'lines': [{'item': 1, 'quantity': 1}], 'refund': COST})
        self.finished[payment, cancelled].append(checkout)

    def trade(self, payment, cancelled):
        while not self.stopping.wait(0.2):
            self.finish(self.check_out(payment), payment, cancelled)

    def wait_for_trade(self):
        """Until each story has run from its beginning to its end."""
        goals = {story: len(checkouts) + 2 for story, checkouts in self.finished.items()}

        def reached():
            for trader in self.traders:
                if trader.done():
                    trader.result()     # raises its failure
            return all(len(self.finished[story]) >= goal for story, goal in goals.items())
        wait_until(reached, what='further orders of each kind')

    def install(self, host, programs, *arguments):
        processes = [p for p in self.shop.processes.values() if p.id == host]
        for process in processes:
            self.assertEqual(0, process.stop(), process.log_tail())
        self.wait_for_trade()
        for process in processes:
            process.programs = programs
            process.start(*arguments)
        self.shop.wait_settled()

    def let_lead(self, role, hosts):
        """Restarts leaders until the group's leader is on one of `hosts`."""
        def leads():
            leader = self.shop.wait_leader(role)
            if leader.id in hosts:
                return True
            self.assertEqual(0, leader.stop(), leader.log_tail())
            leader.start()
            self.shop.wait_settled()
        wait_until(leads, what=f'a {role} leader on one of the hosts {hosts}')

    @contextmanager
    def trading(self):
        """Customers and staff work during the block. After it, all their orders and payments are checked."""
        begun = {story: self.check_out(story[0]) for story in STORIES[1:3]}     # these end after the block
        with ThreadPoolExecutor(len(STORIES)) as pool:
            self.traders = [pool.submit(self.trade, *story) for story in STORIES]
            try:
                self.wait_for_trade()
                yield
            finally:
                self.stopping.set()
        for trader in self.traders:
            trader.result()
        for story, checkout in begun.items():
            self.finish(checkout, *story)
        self.check_payments()
        self.check_shop()

    def test_no_order_is_lost_or_doubled(self):
        with self.trading():
            self.install(0, BIN)
            # Each program leads each group, beside each program as the other group's leader.
            for catalog, order in itertools.product(((1, 2), (0,)), repeat=2):
                self.let_lead('catalog', catalog)
                self.let_lead('order', order)
                self.wait_for_trade()
            for host in (1, 2):
                self.install(host, BIN)
                self.wait_for_trade()
            wait_until(lambda: self.levels() == [15, 15], what='the new feature level')
        self.check_first_save()

    def kill_and_start(self, process):
        process.kill()
        self.wait_for_trade()
        process.start()
        self.shop.wait_settled()

    def test_any_process_of_either_release_may_be_killed_meanwhile(self):
        with self.trading():
            for upgraded in ((0,), (0, 1)):
                self.install(upgraded[-1], BIN)
                for hosts in (upgraded, range(len(upgraded), 3)):
                    for role in ('catalog', 'order'):
                        self.let_lead(role, hosts)
                        self.kill_and_start(self.shop.wait_leader(role))
                    self.kill_and_start(self.shop.frontend(hosts[0]))
            self.assertEqual([14, 14], self.levels())
            self.install(2, BIN)
            wait_until(lambda: self.levels() == [15, 15], what='the new feature level')

    def test_an_upgrade_that_keeps_the_feature_level_can_be_undone(self):
        with self.trading():
            for programs, host in itertools.product((BIN, Path(os.environ['RELEASED_BIN'])), range(3)):
                self.install(host, programs, '--consensus.feature-level-max=14')
                self.wait_for_trade()

    def check_first_save(self) -> None:
        """The file of the last release has counted so far."""
        settings = self.send('GET', '/v1/settings')
        self.assertEqual((0, ['later', 'stripe']), (settings['version'], settings['payments']))
        self.send('PATCH', '/v1/settings', {'deliveries': [{**settings['deliveries'][0], 'price': 490}]})
        self.assertEqual([TOTAL + 100] * 3, [self.check_out('later')['total'] for _ in range(3)])

    def check_payments(self):
        expected = {checkout['payment_url']: (TOTAL, [TOTAL if cancelled else COST])
                    for cancelled in (False, True) for checkout in self.finished['stripe', cancelled]}

        def at_stripe():
            return {session['url']: (session['amount'], [refund['amount'] for refund in session['refunds']])
                    for session in self.stripe.sessions() if session['paid']}
        wait_until(lambda: all(refunds for _, refunds in at_stripe().values()), what='the refunds')
        self.assertEqual(expected, at_stripe())
        self.assertEqual([], read(self.shop, '/v1/payments')['payments'])

    def check_shop(self):
        audit = subprocess.run([BIN / 'bookstorectl', f'--config={self.shop.config}', 'audit', f'--wait={TIMEOUT_S}'],
                               capture_output=True, text=True, timeout=3 * TIMEOUT_S)
        self.assertEqual(0, audit.returncode, audit.stdout + audit.stderr)
        print(audit.stdout)
        sales = [(checkout, cancelled) for (_, cancelled), done in self.finished.items() for checkout in done]
        self.assertEqual(sorted(checkout['order'] for checkout, _ in sales),
                         [order['order'] for order in all_orders(self.shop)])
        for checkout, cancelled in sales:
            order = self.send('GET', f'/v1/orders/{checkout["order"]}', key=checkout['key'])
            self.assertEqual(('cancelled', TOTAL) if cancelled else ('completed', COST),
                             (order['status'], order['refunded']), order)
            self.assertEqual((checkout['key'], 'Quay 2'),
                             (order['customer']['name'], order['customer']['address']['line1']))
            # audit has checked each series; only test orders get a new one
            number = r'(TEST-)?\d{4}-\d+' if order.get('test') else r'\d{4}-\d+'
            self.assertRegex(' '.join(paper['number'] for paper in order['invoices']), f'^{number} {number}$')
        self.assertEqual({1: STOCK - sum(not cancelled for _, cancelled in sales)}, stock_of(self.shop))
        explained_journal(self, self.shop)


class BelowTheFloor(unittest.TestCase):
    """The last release acts as an older one."""

    def setUp(self) -> None:
        self.shop = self.enterContext(Shop(3, 3, 2, books=BOOKS))
        for process in self.shop.processes.values():
            process.programs = Path(os.environ['RELEASED_BIN'])
        self.shop.start('--consensus.feature-level-max=13')
        self.bought = self.shop.bought((1, 1), key='old')

    def upgrade(self, *processes: Process) -> None:
        for process in processes:
            self.assertEqual(0, process.stop(), process.log_tail())
            process.programs = BIN
        for process in processes:
            process.start()

    def test_upgraded_processes_among_old_ones_say_what_to_do(self) -> None:
        catalog, frontend = self.shop['catalog', 2], self.shop.frontend(1)
        self.upgrade(catalog, frontend)
        for process in (catalog, frontend):
            wait_until(lambda: REMEDY in process.readiness(), what=f'the reason of {process.name}')
        wait_until(lambda: REMEDY in catalog.log.read_text(), what='the reason in the log')
        self.assertEqual(503, self.shop.order((1, 1), frontend=1, repeat=False).status)
        self.shop.bought((1, 1))

    def test_old_processes_among_upgraded_ones_are_refused(self) -> None:
        catalog, frontend = self.shop['catalog', 2], self.shop.frontend(1)
        catalog.stop()
        self.upgrade(*(process for process in self.shop.processes.values() if process not in (catalog, frontend)))
        wait_until(self.shop.frontend().ready, what='the upgraded frontend')
        catalog.start('--consensus.feature-level-max=13')
        self.assertEqual(1, catalog.popen.wait(TIMEOUT_S))
        self.assertIn('install the version that the other hosts run', catalog.log_tail())
        wait_until(lambda: any('refusing a frontend' in server.log.read_text() for server in self.shop.of('catalog')),
                   what='the refusal of the frontend')
        wait_until(lambda: 'no lease' in frontend.readiness(), what='the end of its lease')
        self.assertEqual(self.bought, self.shop.bought((1, 1), key='old'))
        self.assertEqual(2, self.shop.bought((1, 1))['order'])


if __name__ == '__main__':
    unittest.main()
