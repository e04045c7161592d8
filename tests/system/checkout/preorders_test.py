"""A rush of pre-orders is accepted up to its bound and served in order, while leaders are killed: promise 14."""
import subprocess
import threading
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from support.entries import journal_of
from support.mail_server import MailServer
from support.shop import BIN, TEST_ALL, TIMEOUT_S, Shop, free_ports, wait_until

CUSTOMERS, COPIES = (5000, 3000) if TEST_ALL else (150, 90)
BOOKS = [{'id': 1, 'title': 'Next spring', 'topic': 'novels', 'stock': 0, 'cost': 2400},
         {'id': 2, 'title': 'On the shelf', 'topic': 'novels', 'stock': 1_000_000, 'cost': 900}]
SETTINGS = '''
[checkout]
payment = later
delivery = pickup 0
url = https://books.example
unpaid-per-client-max = 0
[mail]
from = shop@books.example
'''


@unittest.skipUnless(MailServer.installed(), 'python3-aiosmtpd is not installed')
class Preorders(unittest.TestCase):
    def setUp(self):
        port, = free_ports(1)
        # The long run has the default timings, so that a slow step would cause an election.
        self.shop = self.enterContext(Shop(3, 3, 1, f'{SETTINGS}server = smtp://127.0.0.1:{port}\n', books=BOOKS,
                                           credentials=True, steady=not TEST_ALL))
        self.shop.make_certificates()
        self.server = MailServer(self.shop.folder, port)
        self.server.start('none')
        self.addCleanup(self.server.stop)
        self.shop.start()
        self.purchases = 0

    def as_staff(self, method, target, body, key):
        answer = self.shop.frontend().request(method, target, body, {**self.shop.administrator, 'Idempotency-Key': key})
        self.assertLess(answer.status, 300, answer.text)
        return answer.json()

    def pre_order(self, number):
        body = {'lines': [{'item': 1, 'wait': True}],
                'customer': {'name': 'A Reader', 'email': f'reader{number}@mail.example'}}
        if number == COPIES // 2:
            self.replace_leader('catalog')
        return self.shop.post('/v1/checkouts', body, headers={'Idempotency-Key': f'the-key-of-pre-order-{number}'})

    def buy_other_book(self, stopped):
        while not stopped.wait(0.005) and self.purchases < 100_000:
            self.as_staff('POST', '/v1/orders', {'lines': [{'item': 2}]}, f'walk-in-{self.purchases}')
            self.purchases += 1

    def replace_leader(self, role):
        leader = self.shop.wait_leader(role)
        leader.kill()
        self.shop.restart(role, leader.id)

    def terms(self):
        return [self.shop.wait_leader(role).get('/heartbeat').json()['term'] for role in ('catalog', 'order')]

    def deliver_in_thirds(self):
        put_aside = []
        for part, killed in enumerate((None, 'catalog', 'order'), 1):
            self.shop.wait_settled()
            terms, purchases = self.terms(), self.purchases
            delivery = {'changes': [{'item': 1, 'delta': COPIES // 3}]}
            put_aside += self.as_staff('POST', '/v1/stock-changes', delivery, f'delivery-{part}')['put_aside']
            if killed:
                self.replace_leader(killed)
            wait_until(lambda: self.shop.get('/v1/books/1').json().get('waiting', 0) == COPIES - part * COPIES // 3)
            wait_until(lambda: self.purchases > purchases, what='a purchase of the other book')
            if TEST_ALL and not killed:
                self.assertEqual(terms, self.terms())
        return [line['order'] for line in put_aside]

    def test_a_rush_is_served_in_order_and_each_customer_is_told(self):
        self.as_staff('PATCH', '/v1/books/1', {'orderable': COPIES, 'arrives': '2-4'}, 'announcement')
        stopped = threading.Event()
        with ThreadPoolExecutor(8) as pool:
            answers = list(pool.map(self.pre_order, range(CUSTOMERS)))
            self.assertEqual({201: COPIES, 409: CUSTOMERS - COPIES}, Counter(answer.status for answer in answers))
            buyer = pool.submit(self.buy_other_book, stopped)
            try:
                put_aside = self.deliver_in_thirds()
            finally:
                stopped.set()
            buyer.result()

        orders = sorted(answer.json()['order'] for answer in answers if answer.status == 201)
        self.assertEqual(orders, put_aside)
        self.assertEqual(orders, [one['order'] for one in journal_of(self.shop) if one['type'] == 'order.allocated'])
        accepted = {f'reader{number}@mail.example' for number, answer in enumerate(answers) if answer.status == 201}
        wait_until(lambda: self.server.inbox.read_text().count('have arrived') >= COPIES, 600, 'the mails')
        wait_until(lambda: accepted == {mail.envelope['to'][0] for mail in self.server.mails()
                                        if 'have arrived' in mail['Subject']}, what='a mail to each customer')
        subprocess.run([BIN / 'bookstorectl', f'--config={self.shop.config}', 'audit', f'--wait={TIMEOUT_S}'],
                       check=True, timeout=2 * TIMEOUT_S)
