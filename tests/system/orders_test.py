"""Orders that are paid later: their life, lists and reports, and their survival of crashes and restores."""
import csv
import datetime
import io
import shutil
import sqlite3
import unittest
import uuid
import zoneinfo
from contextlib import closing
from decimal import Decimal

from demo_test import Demo
from support import http
from support.entries import explained_journal, read
from support.promises import bookstorectl
from support.shop import TIMEOUT_S, UNHURRIED, Shop, wait_until

BOOKS = [{'id': 1, 'title': 'RPCs for Dummies', 'topic': 'ds', 'cost': 1070, 'stock': 1000},
         {'id': 2, 'title': '=1+1, a calendar', 'topic': 'gifts', 'cost': 1190, 'stock': 1000, 'tax_class': 'other'}]
ZONE = 'Pacific/Kiritimati'     # 14 hours ahead of UTC
SETTINGS = UNHURRIED + f'''[shop]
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
FIGURES = ('copies', 'takings', 'refunds', 'tax')


def lines_of(*lines):
    return [{'item': item, 'quantity': quantity} for item, quantity in lines]


class OrdersTest(unittest.TestCase):
    def open(self, replicas=1):
        self.shop = self.enterContext(Shop(replicas, replicas, 1, SETTINGS, books=BOOKS, credentials=True))
        self.shop.start()

    def post(self, target, body=None, status=200, key=None):
        """As the staff. Repeats the request with its key while the answer is 503."""
        headers = {**self.shop.administrator, 'Idempotency-Key': key or str(uuid.uuid4())}
        answer = wait_until(lambda: (sent := self.shop.post(target, body, headers=headers)).status != 503 and sent,
                            what=f'an answer to {target}')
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

    def report_target(self, by):
        """From yesterday to tomorrow: the test may run at midnight."""
        today, day = datetime.datetime.now(zoneinfo.ZoneInfo(ZONE)).date(), datetime.timedelta(days=1)
        return f'/v1/reports/sales?from={today - day}&to={today + day}&by={by}'

    def report(self, by):
        return read(self.shop, self.report_target(by))

    def ctl(self, *arguments):
        done = bookstorectl(f'--config={self.shop.config}', *map(str, arguments))
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def audit(self):
        return self.ctl('audit', f'--wait={TIMEOUT_S}')

    def everything(self):
        return self.orders(), self.numbers('status=open'), self.report('book')['rows'], read(self.shop, '/v1/books/1')


class Life(OrdersTest):
    def test_lists_and_reports_show_orders_in_every_state(self):
        self.open()
        self.fill()
        self.check_lists()
        self.check_reports()
        self.check_refusals()
        self.assertIn('9 copies gone; 6 orders, 9 copies on order', self.audit())
        explained_journal(self, self.shop)

    def check_lists(self):
        orders = self.orders()
        self.assertEqual([('open', 'unpaid'), ('open', 'paid'), ('completed', 'paid'), ('cancelled', 'paid'),
                          ('completed', None), ('completed', None)],
                         [(order['status'], order.get('payment')) for order in orders])
        self.assertEqual([read(self.shop, f'/v1/orders/{number}') for number in range(1, 7)], orders)
        self.assertEqual(ADDRESS, orders[1]['customer']['address'])
        for query, numbers in (('status=open', [1, 2]), ('status=completed', [3, 5, 6]), ('status=cancelled', [4]),
                               ('payment=unpaid', [1]), ('status=open&payment=paid', [2]), ('flagged=true', []),
                               ('email=OTHER@example.org', [1, 4]), ('email=other@example.org&status=open', [1]),
                               ('email=nobody@example.org', []), ('flagged=false', [1, 2, 3, 4, 5, 6])):
            for limit in (1, 100):
                self.assertEqual(numbers, self.numbers(f'{query}&limit={limit}'), query)
                self.assertEqual(numbers[::-1], self.numbers(f'{query}&limit={limit}&sort=newest'), query)
        self.assertEqual({'orders': [], 'next': None}, read(self.shop, f'/v1/orders?after={2 ** 63 - 1}'))

        replica = self.shop['order', 0]
        anonymous = [{name: value for name, value in order.items() if name not in ('customer', 'gross_by_rate')}
                     for order in orders]
        self.assertEqual(anonymous, replica.get('/v1/orders').json()['orders'])
        self.assertEqual(anonymous[2], replica.get('/v1/orders/3').json())

    def check_reports(self):
        reports = {by: self.report(by) for by in ('day', 'tax', 'book')}
        total = {'copies': 7, 'takings': 11570, 'refunds': 2260, 'tax': 508}
        for by, report in reports.items():
            parts = report['rows'] + ([report['shipping']] if by == 'book' else [])
            self.assertEqual(total, report['total'], by)
            self.assertEqual(total, {name: sum(part[name] for part in parts) for name in FIGURES}, by)
        self.assertEqual([('none', 3450, 0, 0), ('7', 5601, 1070, 296), ('19', 2519, 1190, 212)],
                         [(row['rate'], row['takings'], row['refunds'], row['tax']) for row in reports['tax']['rows']])
        self.assertEqual([(1, 5), (2, 2)], [(row['item'], row['copies']) for row in reports['book']['rows']])
        self.assertEqual(390, reports['book']['shipping']['takings'])
        self.assertEqual(5, sum(row['orders'] for row in reports['day']['rows']))
        placed = datetime.datetime.fromisoformat(read(self.shop, '/v1/orders/6')['at'])
        self.assertEqual(str(placed.astimezone(zoneinfo.ZoneInfo(ZONE)).date()),
                         max(row['day'] for row in reports['day']['rows'] if row['orders']))
        self.assertEqual([], read(self.shop, '/v1/reports/sales?from=2001-01-01&to=2001-12-31&by=tax')['rows'])

        def exported(by):
            answer = self.shop.get(self.report_target(by) + '&format=csv', headers=self.shop.administrator)
            self.assertEqual('text/csv; charset=utf-8', answer.headers['Content-Type'])
            return list(csv.DictReader(io.StringIO(answer.body.decode('utf-8-sig'))))
        self.assertEqual(total['tax'], sum(Decimal(line['tax']) * 100 for line in exported('day')))
        self.assertEqual(['RPCs for Dummies', "'=1+1, a calendar", 'shipping'],
                         [line['title'] for line in exported('book')])

    def check_refusals(self):
        for target in ('/v1/orders', self.report_target('day')):
            self.assertEqual(401, http.request(self.shop.frontend().address, 'GET', target).status, target)
        lists = ('status=paid', 'payment=open', 'sort=oldest', 'flagged=1', 'limit=0', 'limit=1001', 'after=x',
                 'email=', 'email=%ff', f'email={"a" * 255}', 'customer=1')
        reports = ('', 'from=2026-12-01', 'from=2020-01-01&to=2026-01-01', 'from=2026-12-01&to=2026-12-01&by=week')
        for target in (*(f'/v1/orders?{query}' for query in lists), *(f'/v1/reports/sales?{q}' for q in reports)):
            self.assertEqual(400, self.shop.get(target, headers=self.shop.administrator).status, target)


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
        self.assertEqual(503, replica.get(f'/v1/orders/{self.returned}').status)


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
