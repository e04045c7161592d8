"""Erased and corrected personal data leaves every file of every process."""
import subprocess
import unittest
import uuid

from support.shop import BIN, TIMEOUT_S, Shop, wait_until

SETTINGS = '''
[checkout]
payment = later
delivery = post 3.90 DE
tax = books 7
url = http://127.0.0.1
erase-within-seconds = 4
[storage]
scrub-every-s = 1
'''
BOOKS = [{'id': 1, 'title': 'Book', 'topic': 'ds', 'cost': 5, 'stock': 100}]


def customer(mark):
    """Each text has the mark, which occurs nowhere else."""
    return {'name': f'Name {mark}', 'email': f'{mark}@example.org',
            'address': {'line1': f'Street {mark}', 'city': f'City {mark}', 'country': 'DE'}}


class ErasureTest(unittest.TestCase):
    """Two order servers, and the frontend as their tie-breaker. The shop has a few orders only."""

    def setUp(self):
        self.shop = self.enterContext(Shop(catalogs=1, orders=2, settings=SETTINGS, books=BOOKS, credentials=True,
                                           arguments=['--log-level=debug']))
        self.shop.start()
        self.members = {'order-0', 'order-1', 'frontend-0'}

    def ask(self, method, target, body=None, headers=None):
        """As the staff, unless there are other headers."""
        return self.shop.frontend().request(method, target, body, headers or self.shop.administrator)

    def check_out(self, mark, key=None):
        body = {'lines': [{'item': 1, 'quantity': 1}], 'delivery': 'post', 'payment': 'later',
                'customer': customer(mark)}
        return self.ask('POST', '/v1/checkouts', body, {'Idempotency-Key': key or str(uuid.uuid4())})

    def order(self, mark, key=None):
        """The path of the new order."""
        answer = self.check_out(mark, key)
        self.assertEqual(201, answer.status, answer.text)
        return f'/v1/orders/{answer.json()["order"]}'

    def found(self, mark):
        orders = self.ask('GET', f'/v1/orders?email={mark.upper()}@example.org').json()['orders']
        return [f'/v1/orders/{order["order"]}' for order in orders]

    def holders(self, mark):
        """The folders, logs and other files of the shop that have the mark."""
        found = set()
        for file in list(self.shop.folder.rglob('*')):
            try:
                if file.is_file() and mark.encode() in file.read_bytes():
                    found.add(file.relative_to(self.shop.folder).parts[0])
            except FileNotFoundError:
                pass
        return found

    def wait_for_holders(self, mark, expected):
        # Twice, because a checkpoint moves text between the files while they are read.
        wait_until(lambda: self.holders(mark) == expected == self.holders(mark), what=f'{mark} being in {expected}')

    def ctl(self, *arguments):
        done = subprocess.run([BIN / 'bookstorectl', f'--config={self.shop.config}', *arguments],
                              capture_output=True, text=True, timeout=TIMEOUT_S)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def test_erased_and_corrected_text_leaves_every_file_but_a_backup(self):
        key = str(uuid.uuid4())
        erased, corrected, kept = self.order('qqerased', key), self.order('qqmistyped'), self.order('qqkept')
        self.assertEqual(422, self.check_out('qqrefused', key).status)
        self.assertEqual([erased], self.found('qqerased'))
        self.ctl('backup', self.shop.folder / 'old.backup')
        for mark in ('qqerased', 'qqmistyped'):
            self.wait_for_holders(mark, self.members | {'old.backup'})

        self.assertEqual(400, self.ask('PATCH', f'{kept}/customer', {'email': 'qqinvalid'}).status)
        self.assertEqual(204, self.ask('DELETE', f'{erased}/customer?confirm=open-order').status)
        self.assertEqual(409, self.ask('PATCH', f'{erased}/customer', customer('qqerased')).status)
        self.assertEqual(200, self.ask('PATCH', f'{corrected}/customer', customer('qqright')).status)
        self.assertEqual(erased, self.order('qqerased', key))     # a repetition brings nothing back

        for process in self.shop.processes.values():
            process.kill()
        self.shop.start()
        for mark in ('qqerased', 'qqmistyped'):
            self.wait_for_holders(mark, {'old.backup'})
        for mark in ('qqrefused', 'qqinvalid'):
            self.wait_for_holders(mark, set())
        self.wait_for_holders('qqright', self.members)
        self.assertEqual(customer('qqkept'), self.ask('GET', kept).json()['customer'])

        self.ctl('backup', self.shop.folder / 'new.backup')
        self.ctl('restore', self.shop.folder / 'new.backup', self.shop.folder / 'restored', '--role=order')
        self.ctl('verify', self.shop.folder / 'restored')
        self.assertEqual({'old.backup'}, self.holders('qqerased') | self.holders('qqmistyped'))
        self.assertIn('restored', self.holders('qqright'))
        self.assertEqual([], [line for p in self.shop.processes.values() for line in p.log_lines()
                              if 'damaged' in line])

    def test_a_replica_that_was_down_erases_when_it_has_caught_up(self):
        erased, kept = self.order('qqerased'), self.order('qqkept')
        self.wait_for_holders('qqerased', self.members)
        away = self.shop['order', 1]
        away.kill()
        self.assertEqual(204, self.ask('DELETE', f'{erased}/customer?confirm=open-order').status)
        self.wait_for_holders('qqerased', {'order-1'})

        # Its next start keeps this file for inspection.
        with open(away.data / 'order' / 'state.db', 'r+b') as state:
            state.write(b'not a database')
        (away.data / 'order' / 'state.db-wal').unlink(missing_ok=True)
        self.shop.restart('order', 1)
        self.assertTrue(any('state.db.damaged-' in line for line in away.log_lines()))
        self.wait_for_holders('qqerased', set())
        wait_until(lambda: not list(away.data.rglob('*.damaged-*')), what='the removal of the damaged file')

        # The state that it has from a snapshot erases as well.
        self.wait_for_holders('qqkept', self.members)
        self.assertEqual(204, self.ask('DELETE', f'{kept}/customer?confirm=open-order').status)
        self.wait_for_holders('qqkept', set())


if __name__ == '__main__':
    unittest.main()
