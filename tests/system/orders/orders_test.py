"""Orders on real disks and sockets: crashes, restores and audits. Their rules are in tests/unit/api."""
import datetime
import shutil
import sqlite3
import unittest
import uuid
import zoneinfo
from contextlib import closing

from demo_test import Demo
from support import http
from support.entries import read
from support.promises import bookstorectl
from support.shop import TIMEOUT_S, Shop, wait_until

BOOKS = [{'id': 1, 'title': 'RPCs for Dummies', 'topic': 'ds', 'cost': 1070, 'stock': 1000},
         {'id': 2, 'title': '=1+1, a calendar', 'topic': 'gifts', 'cost': 1190, 'stock': 1000, 'tax_class': 'other'}]
ZONE = 'Pacific/Kiritimati'     # 14 hours ahead of UTC
SETTINGS = f'''[shop]
currency = EUR
time-zone = {ZONE}
[checkout]
payment = later
delivery = pickup 0
delivery = post 3.90 DE
tax = books 7
tax = other 19
url = https://books.example
'''
ADDRESS = {'line1': 'Street 1', 'city': 'Town', 'postal_code': '12345', 'country': 'DE'}


def lines_of(*lines):
    return [{'item': item, 'quantity': quantity} for item, quantity in lines]


class OrdersTest(unittest.TestCase):
    def open(self, replicas=1, settings=SETTINGS):
        self.shop = self.enterContext(Shop(replicas, replicas, 1, settings, books=BOOKS, credentials=True))
        self.shop.start()

    def post(self, target, body=None, status=200, key=None):
        """As the staff."""
        headers = {**self.shop.administrator, 'Idempotency-Key': key or str(uuid.uuid4())}
        answer = self.shop.post(target, body, headers=headers)
        self.assertEqual(status, answer.status, answer.text)
        return answer.json()

    def check_out(self, *lines, email='reader@example.org', delivery='pickup'):
        customer = {'name': 'A Reader', 'email': email, **({'address': ADDRESS} if delivery == 'post' else {})}
        shipping = 390 if delivery == 'post' else 0
        total = shipping + sum(BOOKS[item - 1]['cost'] * quantity for item, quantity in lines)
        body = {'lines': lines_of(*lines), 'delivery': delivery, 'payment': 'later', 'customer': customer,
                'expected_total': total}
        return self.post('/v1/checkouts', body, 201)['order']

    def change(self, order, *steps):
        for step in steps:
            self.post(f'/v1/orders/{order}/{step}')

    def fill(self):
        """Orders 1 to 6, one in each state, and the open reservation `held`."""
        self.open_unpaid = self.check_out((1, 1), email='Other@example.org')
        self.open_paid = self.check_out((1, 2), (2, 1), delivery='post')
        self.change(self.open_paid, 'payment')
        self.returned = self.check_out((1, 3))
        self.change(self.returned, 'shipment', 'payment')
        self.post(f'/v1/orders/{self.returned}/returns', {'lines': lines_of((1, 1)), 'refund': 1070}, 201)
        self.change(self.check_out((2, 1), email='other@example.org'), 'payment', 'cancellation')
        self.plain = self.post('/v1/orders', {'lines': lines_of((2, 2))}, 201)['order']
        self.post(f'/v1/orders/{self.plain}/returns', {'lines': lines_of((2, 1)), 'restock': False}, 201)
        self.post('/v1/reservations', {'lines': lines_of((1, 1))}, 201, key='bought')
        self.post('/v1/orders', {'reservation': 'bought'}, 201)
        self.post('/v1/reservations', {'lines': lines_of((1, 7)), 'expires_in': 86400}, 201, key='held')

    def orders(self, query=''):
        found, after = [], 0
        while after is not None:
            page = read(self.shop, f'/v1/orders?after={after}{query and "&"}{query}')
            found, after = found + page['orders'], page['next']
        return found

    def numbers(self, query):
        return [order['order'] for order in self.orders(query)]

    def report(self, by):
        """From yesterday to tomorrow: the test may run at midnight."""
        today, day = datetime.datetime.now(zoneinfo.ZoneInfo(ZONE)).date(), datetime.timedelta(days=1)
        return read(self.shop, f'/v1/reports/sales?from={today - day}&to={today + day}&by={by}')

    def ctl(self, *arguments):
        done = bookstorectl(f'--config={self.shop.config}', *map(str, arguments))
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def audit(self):
        return self.ctl('audit', f'--wait={TIMEOUT_S}')

    def everything(self):
        return self.orders(), self.numbers('status=open'), self.report('book')['rows'], read(self.shop, '/v1/books/1')


class BehindAProxy(OrdersTest):
    def test_a_checkout_counts_for_the_client_that_the_proxy_names(self):
        self.open(settings=SETTINGS + 'unpaid-per-client-max = 1\n[frontend]\nclient-header = X-Forwarded-For\n')
        body = {'lines': lines_of((1, 1)), 'delivery': 'pickup', 'payment': 'later',
                'customer': {'name': 'A Reader', 'email': 'reader@example.org'}}
        for client, status in (('192.0.2.1', 201), ('192.0.2.2, 192.0.2.1', 429), ('192.0.2.2', 201)):
            headers = {'Idempotency-Key': str(uuid.uuid4()), 'X-Forwarded-For': client}
            self.assertEqual(status, self.shop.post('/v1/checkouts', body, headers=headers).status, client)


class Survival(OrdersTest):
    def kill_all(self):
        for process in self.shop.processes.values():
            process.kill()

    def check_work_continues(self):
        self.change(self.open_unpaid, 'cancellation')
        self.change(self.open_paid, 'shipment')
        self.post(f'/v1/orders/{self.returned}/returns', {'refund': 2141}, 409)
        self.assertEqual(3210, self.post(f'/v1/orders/{self.returned}/returns', {'refund': 2140}, 201)['refunded'])
        last = self.post('/v1/orders', {'reservation': 'held'}, 201)['order']
        self.assertEqual([], self.numbers('status=open'))
        self.assertEqual([last, 6, 5, 4, 3, 2, 1], self.numbers('sort=newest&limit=2'))
        self.assertEqual(11570 + 7 * 1070, self.report('day')['total']['takings'])
        self.assertEqual(2260 + 2140, self.report('day')['total']['refunds'])
        self.audit()

    def test_all_processes_are_killed(self):
        self.open(replicas=2)
        self.fill()
        before = self.everything()
        self.kill_all()
        for process in self.shop.processes.values():
            self.ctl('verify', process.data)
        self.shop.start()
        self.assertEqual(before, self.everything())
        self.check_work_continues()

    def test_a_backup_has_open_orders_and_reservations(self):
        self.open()
        self.fill()
        self.assertIn('9 copies gone; 6 orders, 9 copies on order', self.audit())
        before, file = self.everything(), self.shop.folder / 'shop.backup'
        self.ctl('backup', file)
        self.assertIn('sound', self.ctl('verify', file))
        self.change(self.open_unpaid, 'payment', 'shipment')
        self.check_out((1, 5))
        self.kill_all()
        for process in self.shop.processes.values():
            shutil.rmtree(process.data, ignore_errors=True)
        for role in ('catalog', 'order'):
            self.ctl('restore', file, self.shop[role, 0].data, f'--role={role}')
        self.shop.start()
        self.assertEqual(before, self.everything())
        self.assertEqual(7, before[-1]['reserved'])
        self.check_work_continues()

    def test_a_replica_that_has_lost_a_row_shows_no_wrong_state(self):
        self.open()
        self.fill()
        replica = self.shop['order', 0]
        replica.stop()
        with closing(sqlite3.connect(replica.data / 'order' / 'state.db')) as db, db:
            lost = db.execute(f"delete from journal where order_number = {self.returned} and type = 'order.returned'")
            self.assertEqual(1, lost.rowcount)
        self.shop.restart('order', 0)
        self.assertEqual('open', read(self.shop, '/v1/orders/1')['status'])
        self.assertEqual(503, replica.get(f'/v1/orders/{self.returned}', repeat=False).status)


class InTheDemo(unittest.TestCase):
    def test_a_return_is_no_lost_purchase(self):
        with Demo(layout='1+1+1') as demo:
            demo.wait_sales(3)
            shop, key = f'127.0.0.1:{demo.port + 1}', {'Idempotency-Key': 'the-return'}
            wait_until(lambda: http.request(shop, 'POST', '/v1/orders/1/returns', headers=key).status == 201)
            demo.wait_sales(3)
            demo.end()


if __name__ == '__main__':
    unittest.main()
