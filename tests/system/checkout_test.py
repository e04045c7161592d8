"""Reservations, quotes and checkouts over HTTP: who may make them, what caches show, and the limits for strangers."""
import itertools
import re
import unittest
import uuid

from support import http
from support.shop import STEADY, Shop, wait_until

CHECKOUT = '''[shop]
currency = EUR
[frontend]
client-header = X-Forwarded-For
[checkout]
payment = later
delivery = pickup 0
delivery = post 3.90 DE AT
tax = books 7
tax = books 10 AT
tax = gifts 19
copies-max = 10
unpaid-per-client-max = 2
mails-per-address-max = 3
'''
ADDRESS = {'line1': 'Street 1', 'city': 'Town', 'postal_code': '12345', 'country': 'DE'}
clients = (f'192.0.2.{n}' for n in itertools.count(1))


class Checkouts(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.shop = cls.enterClassContext(Shop(3, 1, 2, STEADY + CHECKOUT, credentials=True))
        cls.shop.start()
        for frontend in (0, 1):
            wait_until(lambda: cls.shop.post('/v1/quotes', {'lines': [{'item': 1}]}, frontend).status == 200)

    def staff(self, method, target, body=None, key=None):
        headers = {**self.shop.administrator, **({'Idempotency-Key': key} if key else {})}
        return http.request(self.shop.frontend().address, method, target, body, headers)

    def book(self, **members):
        added = self.staff('POST', '/v1/books', {'title': 'T', 'topic': 't', 'cost': 1499, 'stock': 5, **members})
        return added.json()['id']

    def copies(self, item):
        """Through the cache of the frontend that makes no changes."""
        book = wait_until(lambda: (a := self.shop.get(f'/v1/books/{item}', 1)).status == 200 and a.json())
        return book['stock'], book.get('reserved', 0)

    def checkout(self, item, key=None, client=None, quantity=1, email=None, **members):
        customer = {'name': 'Customer', 'email': email or f'{item}@example.org', 'address': ADDRESS}
        body = {'lines': [{'item': item, 'quantity': quantity}], 'delivery': 'post', 'payment': 'later',
                'customer': customer, **members}
        headers = {'Idempotency-Key': key or str(uuid.uuid4()), 'X-Forwarded-For': client or next(clients)}
        return self.shop.post('/v1/checkouts', body, headers=headers)

    def test_only_the_staff_takes_copies_without_payment(self):
        lines = {'lines': [{'item': 1}]}
        for method, target, body in [('POST', '/buy?item=1', None), ('GET', '/buy?item=1', None),
                                     ('POST', '/v1/orders', lines), ('POST', '/v1/reservations', lines),
                                     ('POST', '/v1/orders', {'reservation': 'k'}),
                                     ('DELETE', '/v1/reservations/k', None)]:
            self.assertEqual(401, http.request(self.shop.frontend().address, method, target, body).status, target)
        self.assertEqual('completed', self.staff('POST', '/v1/orders', lines).json()['status'])

    def test_a_reservation_is_bought_once_at_its_prices(self):
        item, key = self.book(), 'a/b?c'
        self.assertEqual((5, 0), self.copies(item))
        made = self.staff('POST', '/v1/reservations', {'lines': [{'item': item, 'quantity': 2}]}, key)
        self.assertEqual((201, key, 2998), (made.status, made.json()['reservation'], made.json()['total']))
        self.assertEqual((3, 2), self.copies(item))
        self.assertEqual(400, self.staff('PATCH', f'/v1/books/{item}', {'reserved': 0}).status)
        self.staff('PATCH', f'/v1/books/{item}', {'cost': 1})
        bought = self.staff('POST', '/v1/orders', {'reservation': key})
        self.assertEqual((201, key, 2998), (bought.status, bought.json()['key'], bought.json()['total']))
        self.assertEqual(bought.json(), self.staff('POST', '/v1/orders', {'reservation': key}).json())
        self.assertEqual(bought.json(), self.staff('GET', bought.headers['Location']).json())
        self.assertEqual(409, self.staff('DELETE', made.headers['Location']).status)
        self.assertEqual((3, 0), self.copies(item))
        logged = re.findall(r'path="?(/v1/reservations/[^ "]*)', self.shop.frontend().log.read_text())
        self.assertEqual({'/v1/reservations/{key}'}, set(logged))

    def test_a_released_reservation_cannot_be_bought(self):
        item = self.book()
        key = self.staff('POST', '/v1/reservations', {'lines': [{'item': item, 'quantity': 5}]}).json()['reservation']
        self.assertEqual((0, 5), self.copies(item))
        self.assertEqual(409, self.staff('POST', '/v1/reservations', {'lines': [{'item': item}]}).status)
        self.assertEqual([204, 204], [self.staff('DELETE', f'/v1/reservations/{key}').status for _ in range(2)])
        self.assertEqual((5, 0), self.copies(item))
        self.assertEqual(410, self.staff('POST', '/v1/orders', {'reservation': key}).status)
        self.assertEqual(404, self.staff('POST', '/v1/orders', {'reservation': 'unknown'}).status)
        for wrong in ({'expires_in': 0}, {'expires_in': 86401}, {'lines': [{'item': item}] * 2}, {'checkout': {}}):
            self.assertEqual(400, self.staff('POST', '/v1/reservations', {'lines': [{'item': item}], **wrong}).status)

    def test_a_new_leader_lets_a_reservation_expire(self):
        item = self.book()
        made = self.staff('POST', '/v1/reservations', {'lines': [{'item': item}], 'expires_in': 1})
        self.assertEqual(201, made.status)
        leader = self.shop.wait_leader('catalog')
        leader.kill()
        wait_until(lambda: self.copies(item) == (5, 0), what='the expiry')
        self.shop.restart('catalog', leader.id)

    def test_a_quote_has_the_rates_of_the_country(self):
        lines = [{'item': self.book()}]

        def quote(**members):
            return self.shop.post('/v1/quotes', {'lines': lines, **members})
        german = quote(delivery='post', country='DE').json()
        self.assertEqual((390, [{'rate': '7', 'amount': 124}], 1889),
                         (german['shipping'], german['tax'], german['total']))
        self.assertEqual([{'rate': '10', 'amount': 172}], quote(delivery='post', country='at').json()['tax'])
        self.assertEqual([{'rate': '7', 'amount': 98}], quote(delivery='pickup', country='AT').json()['tax'])
        self.assertIn('AT, DE', quote(delivery='post', country='FR').json()['detail'])
        self.assertIn('pickup, post', quote(delivery='drone').json()['detail'])
        lines.append({'item': self.book(tax_class='gifts')})
        self.assertEqual(['7', '19'], [part['rate'] for part in quote(delivery='pickup').json()['tax']])

    def test_a_checkout_is_made_once_and_only_its_key_opens_it(self):
        item, key = self.book(), str(uuid.uuid4())
        self.assertEqual(400, self.checkout(item, key[:19]).status)
        changed = self.checkout(item, expected_total=1499)
        self.assertEqual((409, 1889), (changed.status, changed.json()['total']))
        made = self.checkout(item, key, expected_total=1889)
        self.assertEqual((201, 'ordered'), (made.status, made.json()['status']))
        self.assertEqual(made.json(), self.checkout(item, key, expected_total=1889).json())
        self.assertEqual(422, self.checkout(item, key, expected_total=1889, email='other@example.org').status)
        self.assertEqual(422, self.checkout(item, key, quantity=2).status)
        self.assertEqual((4, 0), self.copies(item))
        address = self.shop.frontend().address
        for target in (made.headers['Location'], f'/v1/orders/{made.json()["order"]}'):
            self.assertEqual(200, http.request(address, 'GET', target, headers={'Idempotency-Key': key}).status)
            self.assertEqual(404, http.request(address, 'GET', target, headers={'Idempotency-Key': key[1:]}).status)
        for query, status in (('', 409), ('?force=true', 401)):
            answer = http.request(address, 'DELETE', made.headers['Location'] + query, headers={'Idempotency-Key': key})
            self.assertEqual(status, answer.status)

    def test_strangers_have_limits(self):
        item, client = self.book(stock=100), next(clients)
        self.assertEqual(429, self.checkout(item, quantity=11).status)
        # A client can put anything before the address that the proxy appends.
        answers = [self.checkout(item, client=f'{next(clients)}, {client}') for _ in range(3)]
        self.assertEqual([201, 201, 429], [answer.status for answer in answers])
        self.staff('POST', f'/v1/orders/{answers[0].json()["order"]}/payment')
        self.assertEqual(201, self.checkout(item, client=client).status)
        self.assertIn('e-mail address', self.checkout(item).json()['detail'])
        self.assertEqual((97, 0), self.copies(item))


if __name__ == '__main__':
    unittest.main()
