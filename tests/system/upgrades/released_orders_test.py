"""The orders, papers and ledger of release 0.3.0 stay as they are after an upgrade, and its orders can be finished."""
import subprocess
import unittest
from collections import Counter
from typing import Any

from support import releases
from support.entries import read
from support.released_orders import ATLAS, BOOK, NOVEL, SETTINGS, accounts_of, ledger_of, send
from support.shop import BIN, TIMEOUT_S, Shop, wait_until


class ReleasedOrders(unittest.TestCase):
    maxDiff = None

    def setUp(self) -> None:
        self.shop = self.enterContext(Shop(1, 1, 1, SETTINGS))
        shown = releases.unpack('orders', 'killed', self.shop.folder)
        self.paths, self.former = shown['paths'], shown['accounts']

    def upgrade(self) -> None:
        self.shop.start()
        # The catalog answers 503 until it has the new rules. The released steps cannot be undone.
        wait_until(lambda: self.shop.post(self.paths['discounted'] + '/undo', {}).status == 409, what='the new rules')

    def post(self, name: str, part: str, **body: Any) -> Any:
        return send(self.shop, 'POST', f'{self.paths.get(name, name)}/{part}', **body)

    def audit(self) -> None:
        done = subprocess.run([BIN / 'bookstorectl', f'--config={self.shop.config}', 'audit', f'--wait={TIMEOUT_S}'],
                              capture_output=True, text=True, timeout=3 * TIMEOUT_S)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def check_unchanged(self) -> None:
        self.upgrade()
        now = accounts_of(self.shop)
        self.assertEqual(list(self.former), list(now))
        # A corrected result: the release took the tax of a cancellation or a return from the last payment's method,
        # even if another had paid it. So cash had more takings than refunds, but a tax of -17.00.
        bank, cash = self.former['report by method']['rows']
        bank.update(copies=57, tax=4803)
        cash.update(copies=22, tax=562)
        # Another: money that moved between an order's rows counted as refunds, so those of the rate "none" were -30.16.
        # They are the five debts that the shop has repaid. Takings less refunds stay in every row.
        by_book = self.former['report by book']
        for rows, refunds in ((self.former['report by tax']['rows'], (343 + 412 + 823 + 1585 + 737, 8956, 4442)),
                              (by_book['rows'] + [by_book['shipping']], (8015, 766, 4351, 0, 4166)),
                              (self.former['report by tax&basis=supply']['rows'], (30800, 8023))):
            for row, amount in zip(rows, refunds, strict=True):
                row.update(takings=row['takings'] - row['refunds'] + amount, refunds=amount)
        for name, former in self.former.items():
            self.assertEqual(former, now[name], name)
        self.audit()

    def test_nothing_changes(self) -> None:
        self.check_unchanged()

    def test_the_logs_alone_give_the_same(self) -> None:
        for file in [*self.shop.folder.rglob('state.db*'), *self.shop.folder.rglob('ledger.db*')]:
            file.unlink()
        self.check_unchanged()

    def test_the_new_rules_govern_the_next_change(self) -> None:
        self.upgrade()
        self.assertEqual(19260, self.post('discounted', 'returns', lines=[{'item': BOOK, 'quantity': 10}])['balance'])
        self.assertEqual(28890, self.post('discounted', 'undo')['balance'])
        self.assertEqual(-300, self.post('map refunded', 'adjustments', item=BOOK, amount=-300)['balance'])
        self.assertEqual(0, self.post('written off', 'payment', amount=1070)['balance'])
        self.assertEqual(1926, self.post('waiting, discounted', 'returns', lines=[{'item': NOVEL}])['balance'])
        self.post('delivery', 'undo')
        self.assertEqual(1, read(self.shop, self.paths['served'])['lines'][0].get('waiting'))
        self.audit()

    def finish(self, path: str) -> None:
        """Ships the order, and moves the money that the release has shown as due."""
        order = self.former[path]
        balance = order['balance']
        if order['status'] == 'open':
            self.assertEqual(balance, self.post(path, 'shipment')['balance'])
        if balance > 0:
            self.post(path, 'payment', amount=balance)
        elif balance < 0:
            self.post(path, 'returns', lines=[], refund=-balance)
        finished = read(self.shop, path)
        self.assertEqual((0, order['invoices']), (finished['balance'], finished['invoices']))

    def accounts_in_use(self) -> set[str]:
        ledger, sums = ledger_of(self.shop), Counter[str]()
        self.assertEqual(self.former['ledger'], ledger[:len(self.former['ledger'])])
        for transaction in ledger:
            for posting in transaction['postings']:
                sums[posting['account']] += posting['amount']
        return {account for account, amount in sums.items() if amount != 0}

    def test_every_order_can_be_finished_and_then_returned(self) -> None:
        self.upgrade()
        send(self.shop, 'POST', '/v1/stock-changes', changes=[{'item': item, 'delta': 100} for item in (NOVEL, ATLAS)])
        wait_until(lambda: not read(self.shop, '/v1/orders?needs=books')['orders'], what='the end of the queues')
        paths = [name for name in self.former if name.startswith('/v1/orders/')]
        for path in paths:
            with self.subTest(path):
                self.finish(path)
        self.assertFalse(self.accounts_in_use() & {'assets:receivable', 'liabilities:prepayments'})
        for path in paths:
            order = read(self.shop, path)
            if {'return', 'refund'} & set(order['actions']):
                order = self.post(path, 'returns', refund=order['refundable'])
            self.assertEqual((0, 0), (order['balance'], sum(paper['total'] for paper in order['invoices'])), path)
        self.assertEqual(set(), self.accounts_in_use())
        self.audit()


if __name__ == '__main__':
    unittest.main()
