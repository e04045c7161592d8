"""`bookstorectl export ledger`, and the file from which an order server answers it."""
import csv
import os
import shutil
import sqlite3
import subprocess
import unittest
import uuid
from contextlib import closing
from typing import Any

from support.following import CHECKOUT, check_out
from support.promises import bookstorectl
from support.shop import BIN, QUICK_ELECTIONS, TIMEOUT_S, TOP, Shop, long_test

SETTINGS = QUICK_ELECTIONS + '[checkout]\npayment = later\ndelivery = pickup 0\ntax = books 7\n'
BOOKS = [{'id': 1, 'title': '=1+1 ; Köln', 'topic': 't', 'cost': 1070, 'stock': 9}]
CART = {'lines': [{'item': 1}], 'customer': {'name': '=Reader', 'email': 'reader@mail.example'}}


class Ledger(unittest.TestCase):
    def ctl(self, shop: Any, *arguments: str, status: int = 0) -> str:
        done = bookstorectl(f'--config={shop.config}', *arguments)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return str(done.stdout)

    def sell(self, shop: Any) -> None:
        order = shop.post('/v1/checkouts', CART, headers={'Idempotency-Key': str(uuid.uuid4())}).json()['order']
        self.ctl(shop, 'paid', str(order))

    def test_the_export_outlasts_a_damaged_and_a_foreign_file(self) -> None:
        shop, other = (self.enterContext(Shop(1, 1, settings=SETTINGS, books=BOOKS)) for _ in range(2))
        for one in (shop, other):
            one.start()
            self.sell(one)
        self.ctl(other, 'export', 'ledger')
        other['order', 0].stop()
        self.assertEqual(200, shop.frontend().request('DELETE', '/v1/orders/1/payment',
                                                      headers={'Idempotency-Key': 'undo'}).status)
        self.sell(shop)
        self.ctl(shop, 'audit')

        journal = self.ctl(shop, 'export', 'ledger')
        self.assertNotIn('Reader', journal)
        sums = subprocess.run(['hledger', '-f-', 'balance', '--strict', '-2', '-N', '-Ocsv'], input=journal, text=True,
                              capture_output=True, check=True, env={**os.environ, 'LC_ALL': 'C'}).stdout
        self.assertEqual({'account': 'balance', 'assets:bank': '10.70 USD', 'assets:receivable': '10.70 USD',
                          'income:sales': '-20.00 USD', 'liabilities:tax': '-1.40 USD'},
                         dict(csv.reader(sums.splitlines())))
        rows = csv.DictReader(self.ctl(shop, 'export', 'ledger', '--format=csv').splitlines())
        self.assertEqual(['10.70', '-10.70', '10.70'], [r['amount'] for r in rows if r['account'] == 'assets:bank'])
        self.assertEqual('', self.ctl(shop, 'export', 'ledger', '--to=2020-01-01'))
        self.ctl(shop, 'export', 'ledger', '--from=today', status=2)

        server = shop['order', 0]
        file = server.data / 'order' / 'ledger.db'
        for rebuilds, damage in enumerate(('none', 'value', 'file', 'foreign')):
            server.stop()
            if damage == 'value':
                with closing(sqlite3.connect(file)) as database, database:
                    database.execute("update entries set postings = replace(postings, 'bank', 'cash')")
            elif damage == 'file':
                file.write_bytes(b'x' * 9000)
            elif damage == 'foreign':
                shutil.copy(other['order', 0].data / 'order' / 'ledger.db', file)
            shop.restart('order', 0)
            self.assertEqual(journal, self.ctl(shop, 'export', 'ledger'), damage)
            self.assertEqual(rebuilds, server.log.read_text().count('cannot use ledger.db'), damage)

    def test_a_checkout_from_a_gap_in_the_journal_is_listed_and_posted(self) -> None:
        shop = self.enterContext(Shop(1, 1, settings=CHECKOUT + QUICK_ELECTIONS, books=BOOKS))
        shop.start()
        backup = str(shop.folder / 'backup')
        self.ctl(shop, 'backup', backup)
        for role in ('catalog', 'order'):
            order = check_out(shop, 'reader').json()['order']
            self.assertEqual(200, shop.get('/v1/orders').status)
            shop.kill(role, 0)
            shutil.rmtree(shop[role, 0].data)
            self.ctl(shop, 'restore', backup, str(shop[role, 0].data), f'--role={role}')
            shop.restart(role, 0)
        self.assertEqual(201, check_out(shop, 'reader').status)
        self.assertIn(order, [one['order'] for one in shop.get('/v1/orders').json()['orders']])
        self.assertIn(f' order {order} | order.placed', self.ctl(shop, 'export', 'ledger'))

    @long_test
    def test_the_benchmark_runs(self) -> None:
        subprocess.run([TOP / 'tests/bench/reports', f'--bin={BIN}', '--sizes=40,400', '--rounds=1'], check=True,
                       timeout=3 * TIMEOUT_S)


if __name__ == '__main__':
    unittest.main()
