"""Access control: every operation of docs/openapi.json is tried at every role that serves it, without a credential, with wrong
ones, and with the right one."""
import json
import unittest

from support import http
from support.shop import LONG_LEASE, TOP, Shop, free_ports, wait_until

NODE = '0123456789abcdef'       # nobody's
BOOK = {'title': 'A', 'topic': 'b', 'cost': 1, 'stock': 1}
LINES = {'lines': [{'item': 1}]}
EVERYWHERE = {
    'GET /healthz': 'public',
    'GET /readyz': 'internal',
    'GET /metrics': 'internal',
    'GET /heartbeat': 'cluster',
}
OPEN = ('public', 'internal')      # to everybody; internal ones only on the cluster's own listener
IN_A_GROUP = {
    'GET /v1/members': 'cluster',
    'POST /v1/members': 'cluster',
    'POST /v1/leadership': 'cluster',
    'DELETE /v1/members/{node}': 'cluster',
    'POST /v1/notice': 'internal',
    'POST /v1/backup': 'cluster',
    'POST /v1/backup-begun': 'cluster',
    'POST /v1/backup-stored': 'cluster',
    'POST /v1/backup-reports/{report}': 'cluster',
    'GET /v1/backup/{backup}': 'cluster',
    'GET /v1/backup/{backup}/bytes': 'cluster',
    'DELETE /v1/backup/{backup}': 'cluster',
}
CHANGES_OF_A_CHECKOUT = ('POST /v1/orders/{number}/payment', 'POST /v1/orders/{number}/shipment', 'POST /v1/orders/{number}/cancellation',
                         'DELETE /v1/orders/{number}/payment', 'PATCH /v1/orders/{number}/shipment', 'POST /v1/orders/{number}/ready',
                         'POST /v1/orders/{number}/invoices', 'PATCH /v1/orders/{number}/customer', 'POST /v1/orders/{number}/confirmation',
                         'POST /v1/orders/{number}/adjustments', 'DELETE /v1/orders/{number}/refunds/{id}',
                         'POST /v1/orders/{number}/withdrawal/settlement')
# In a shop without a checkout. openapi_test.py tries the routes that a checkout closes.
ACCESS = {
    'catalog': {**EVERYWHERE, **IN_A_GROUP,
                'GET /query': 'cluster',
                'GET /resync': 'cluster',
                'POST /update': 'administrator'},
    'order': {**EVERYWHERE, **IN_A_GROUP,
              'GET /v1/backup-log': 'cluster',
              'GET /v1/backup-description': 'cluster',
              'POST /v1/backup-followed': 'cluster',
              'DELETE /v1/backup-followed': 'cluster',
              'GET /buy': 'cluster',
              'POST /buy': 'cluster',
              'GET /v1/journal': 'cluster',
              'GET /v1/orders': 'cluster',
              'POST /v1/orders': 'cluster',
              'GET /v1/orders/{number}': 'cluster'},
    'frontend': {**EVERYWHERE,
                 'GET /search': 'public',
                 'GET /lookup': 'public',
                 'GET /buy': 'public',
                 'POST /buy': 'public',
                 'GET /getcatalog': 'internal',
                 'GET /getorder': 'internal',
                 'GET /crashed': 'internal',
                 'GET /invalidate': 'cluster',
                 'GET /v1/books': 'public',
                 'POST /v1/books': 'administrator',
                 'GET /v1/books/{id}': 'public',
                 'GET /v1/topics': 'public',
                 'GET /v1/shop': 'public',
                 'GET /v1/shop/ready': 'public',
                 'PATCH /v1/books/{id}': 'administrator',
                 'POST /v1/stock-changes': 'administrator',
                 'POST /v1/book-batches': 'administrator',
                 'GET /v1/book-exports': 'administrator',
                 'GET /v1/imports': 'administrator',
                 'POST /v1/imports/{id}/undo': 'administrator',
                 'POST /v1/book-files': 'administrator',
                 'POST /v1/csv-files': 'administrator',
                 'POST /v1/orders': 'public',
                 'GET /v1/orders/{number}': 'public',   # for who knows its key
                 'GET /v1/orders': 'administrator',
                 **dict.fromkeys(CHANGES_OF_A_CHECKOUT, 'administrator'),
                 'POST /v1/orders/{number}/returns': 'administrator',
                 'POST /v1/orders/{number}/undo': 'administrator',      # of that return
                 'DELETE /v1/orders/{number}/customer': 'administrator',
                 'POST /v1/orders/{number}/withdrawal': 'public',
                 'GET /v1/orders/{number}/papers/{paper}': 'public',
                 'GET /v1/papers/slips': 'administrator',
                 'GET /v1/orders/{number}/statement': 'administrator',
                 'POST /v1/order-payments': 'administrator',
                 'GET /v1/ledger': 'administrator',
                 'POST /v1/orders/{number}/tax-class': 'administrator',
                 'POST /v1/sales': 'administrator',
                 'GET /v1/books/{id}/supply': 'administrator',
                 'PATCH /v1/books/{id}/supply': 'administrator',
                 'GET /v1/reorder': 'administrator',
                 'POST /v1/supplier-orders': 'administrator',
                 'GET /v1/tills': 'administrator',
                 'GET /v1/tills/{name}': 'administrator',
                 'POST /v1/tills/{name}/movements': 'administrator',
                 'POST /v1/tills/{name}/closings': 'administrator',
                 'GET /v1/tills/{name}/closings': 'administrator',
                 'GET /v1/tills/{name}/closings/{closing}': 'administrator',
                 'GET /v1/tills/{name}/closings/{closing}/paper': 'administrator',
                 'POST /v1/gift-card-lookups': 'public',
                 'GET /v1/gift-cards': 'administrator',
                 'POST /v1/gift-card-releases': 'administrator',
                 'POST /v1/gift-cards': 'administrator',
                 'GET /v1/gift-cards/{card}': 'administrator',
                 'GET /v1/gift-cards/{card}/paper': 'administrator',
                 'POST /v1/gift-cards/{card}/movements': 'administrator',
                 'POST /v1/gift-cards/{card}/replacement': 'administrator',
                 'POST /v1/gift-card-batches': 'administrator',
                 'GET /v1/suppliers': 'administrator',
                 'GET /v1/books/{id}/deliveries': 'administrator',
                 'GET /v1/reports/stock-movements': 'administrator',
                 'GET /v1/supplier-returns': 'administrator',
                 'POST /v1/supplier-returns': 'administrator',
                 'GET /v1/supplier-returns/{number}': 'administrator',
                 'GET /v1/supplier-returns/{number}/slip': 'administrator',
                 'GET /v1/reports/stock': 'administrator',
                 'GET /v1/reports/margins': 'administrator',
                 'POST /v1/book-lookups': 'administrator',
                 'POST /v1/sku-lookups': 'administrator',
                 'GET /v1/invoices': 'administrator',
                 'GET /v1/orders/{number}/suggested-refund': 'administrator',
                 'POST /v1/reservations': 'public',
                 'DELETE /v1/reservations/{key}': 'public',
                 'POST /v1/quotes': 'public',
                 'POST /v1/checkouts': 'public',
                 'GET /v1/checkouts': 'administrator',
                 'GET /v1/checkouts/{id}': 'public',    # for who knows its key
                 'DELETE /v1/checkouts/{id}': 'public',
                 'POST /v1/stripe/events': 'public',    # with a signature
                 'GET /v1/overdue': 'administrator',
                 'GET /v1/mails': 'administrator',
                 'POST /v1/mails/retry': 'administrator',
                 'DELETE /v1/mails': 'administrator',
                 'GET /v1/payments': 'administrator',
                 'POST /v1/payments/{payment_id}/refund': 'administrator',
                 'POST /v1/payments/{payment_id}/settlement': 'administrator',
                 'GET /v1/reports/sales': 'administrator',
                 'GET /v1/journal': 'administrator',
                 'GET /v1/settings': 'administrator',
                 'PATCH /v1/settings': 'administrator',
                 'POST /v1/settings/test-mail': 'administrator',
                 'POST /v1/settings/sample-quote': 'administrator',
                 'POST /v1/settings/stripe-check': 'administrator',
                 'GET /v1/staff': 'administrator',
                 'POST /v1/staff': 'administrator',
                 'DELETE /v1/staff/{name}': 'administrator',
                 'GET /v1/sign-ins/current': 'administrator',
                 'DELETE /v1/sign-ins/current': 'administrator',
                 'POST /v1/sign-ins': 'internal',       # with a code
                 'POST /v1/sign-ins/preview': 'internal',
                 'POST /v1/sign-in-links': 'internal',
                 'GET /v1/status': 'internal',
                 'GET /v1/events': 'internal',
                 'GET /v1/findings': 'internal',        # and for owners, where the back office is public
                 'GET /': 'public',
                 'GET /robots.txt': 'public',
                 'GET /sitemap.xml': 'public',
                 'GET /v1/pages': 'public',
                 'GET /v1/pages/{name}': 'public',
                 'PUT /v1/pages/{name}': 'administrator',
                 'DELETE /v1/pages/{name}': 'administrator',
                 'POST /v1/page-previews': 'administrator',
                 'GET /images/{hash}': 'public',
                 'POST /v1/images': 'administrator',
                 'GET /v1/images': 'administrator',
                 'DELETE /v1/images/unused': 'administrator',
                 'GET /ui': 'internal',
                 'GET /office': 'internal',
                 'GET /web/{file}': 'public',
                 'GET /openapi.json': 'public'},
}
QUERIES = {'/v1/reports/margins': 'from=2026-01-01&to=2026-01-01', '/v1/reports/stock-movements': 'from=2026-01-01&to=2026-01-01',
           '/search': 'topic=ds', '/crashed': 'id=0', '/v1/backup/{backup}/bytes': 'offset=0', '/v1/reports/sales': 'from=2026-01-01&to=2026-01-01',
           **dict.fromkeys(('/lookup', '/buy', '/query', '/update', '/invalidate'), 'item=1')}
BODIES = {'POST /v1/books': BOOK, 'PATCH /v1/books/{id}': {'delta': 1}, 'POST /v1/orders': LINES, 'POST /update': {'delta': 1},
          'POST /v1/checkouts': {**LINES, 'customer': {'name': 'A', 'email': 'a@books.example'}},
          'PATCH /v1/settings': {'notice': 'A'}, 'POST /v1/staff': {'name': 'a'}, 'POST /v1/sign-ins': {'code': 'a'},
          'POST /v1/sign-ins/preview': {'code': 'a'}, 'POST /v1/sign-in-links': {'email': 'a@books.example'},
          'POST /v1/images': b'\xff\xd8\xff', 'POST /v1/page-previews': {'markdown': 'A'},
          'PUT /v1/pages/{name}': {'title': 'A', 'markdown': 'A'}, 'POST /v1/settings/sample-quote': {'notice': 'A'},
          'POST /v1/members': {'slot': 0}, 'POST /v1/leadership': {'slot': 9},
          'POST /v1/stock-changes': {'changes': [{'item': 1, 'delta': 1}]},
          'POST /v1/book-batches': {'books': [{'id': 1}]}, 'POST /v1/book-files': b'title,topic,price\nA,b,1\n',
          'PATCH /v1/orders/{number}/shipment': {'tracking': 'A'}, 'POST /v1/orders/{number}/adjustments': {'write_off': True},
          'POST /v1/sales': {**LINES, 'payments': [{'method': 'cash'}]}, 'PATCH /v1/books/{id}/supply': {'minimum': 1},
          'POST /v1/gift-card-batches': {'gift_cards': [{'code': 'EMPTY-CARD', 'balance': 0}]},
          'POST /v1/supplier-returns': LINES, 'POST /v1/order-payments': {'orders': [999]},
          'POST /v1/tills/{name}/movements': {'amount': 1, 'reason': 'A'}, 'POST /v1/tills/{name}/closings': {'counted': 1},
          'POST /v1/gift-card-lookups': {'code': 'NO-SUCH-CARD'}, 'POST /v1/gift-cards': {'code': 'PRESENT', 'amount': 9},
          'POST /v1/gift-cards/{card}/movements': {'amount': -1, 'method': 'cash'}, 'POST /v1/gift-cards/{card}/replacement': {'code': 'ANOTHER'},
          'POST /v1/supplier-orders': LINES, 'POST /v1/orders/{number}/tax-class': {'item': 1, 'tax_class': 'books'},
          'POST /v1/sku-lookups': {'sku': 'A-1'},
          'POST /v1/book-lookups': {'isbn': '9786000000011'}, 'POST /v1/csv-files': {'rows': [{'cells': [{}]}]},
          'POST /v1/reservations': LINES, 'POST /v1/quotes': LINES, 'PATCH /v1/orders/{number}/customer': {'name': 'A'}}
# Allowed, but there is no such thing.
NOT_THERE = {'DELETE /v1/members/{node}': [404], 'GET /v1/backup/{backup}': [404], 'GET /v1/backup/{backup}/bytes': [404],
             'DELETE /v1/staff/{name}': [404], 'DELETE /v1/sign-ins/current': [404], 'POST /v1/sign-ins': [403], 'POST /v1/sign-ins/preview': [403],
             'POST /v1/members': [409], 'POST /v1/leadership': [409, 503],
             ('frontend', 'GET /v1/orders/{number}'): [404], 'GET /web/{file}': [404],
             'POST /v1/orders/{number}/tax-class': [400],
             'GET /v1/supplier-returns/{number}': [404], 'GET /v1/supplier-returns/{number}/slip': [404],
             'POST /v1/book-lookups': [501], 'POST /v1/order-payments': [404], 'GET /v1/orders/{number}/statement': [409],
             **dict.fromkeys(('POST /v1/gift-card-lookups', 'GET /v1/gift-cards/{card}', 'GET /v1/gift-cards/{card}/paper',
                              'POST /v1/gift-cards/{card}/movements', 'POST /v1/gift-cards/{card}/replacement',
                              'GET /v1/tills/{name}/closings/{closing}', 'GET /v1/tills/{name}/closings/{closing}/paper'), [404]),
             'POST /v1/imports/{id}/undo': [404], 'GET /images/{hash}': [404], 'GET /v1/pages/{name}': [404],
             **dict.fromkeys(CHANGES_OF_A_CHECKOUT, [409]), 'POST /v1/stripe/events': [400],
             'POST /v1/orders/{number}/withdrawal': [404], 'GET /v1/orders/{number}/papers/{paper}': [404],
             **dict.fromkeys(('DELETE /v1/reservations/{key}', 'POST /v1/checkouts', 'GET /v1/checkouts/{id}', 'DELETE /v1/checkouts/{id}',
                              'POST /v1/payments/{payment_id}/refund', 'POST /v1/payments/{payment_id}/settlement'), [404])}


def bearer(token):
    return {'Authorization': f'Bearer {token}'}


class Credentials(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        books = [{'id': i, 'title': f'Book {i}', 'topic': 'ds', 'cost': 100, 'stock': 1000} for i in (1, 2)]
        cls.public = f'127.0.0.1:{free_ports(1)[0]}'
        cls.shop = Shop(catalogs=2, orders=2, frontends=1, host='[::1]', settings=LONG_LEASE, credentials=True, books=books,
                        arguments=[f'--frontend.public={cls.public}']).__enter__()
        cls.addClassCleanup(cls.shop.__exit__, None, None, None)
        cls.shop.start()

    def ask(self, role, operation, headers, address=None):
        method, path = operation.split(' ')
        target = path.replace('{id}', '1').replace('{number}', '1').replace('{node}', NODE).replace('{backup}', 'none')
        target = target.replace('{report}', 'daily').replace('{card}', '999').replace('{closing}', '999')
        target = target.replace('{key}', 'none').replace('{name}', 'none').replace('{payment_id}', 'none').replace('{paper}', 'receipt')
        if path in QUERIES:
            target += '?' + QUERIES[path]
        return http.request(address or self.shop[role, 0].address, method, target, BODIES.get(operation), headers, repeat=True)

    def test_every_route_has_its_access(self):
        none, cluster, administrator = {}, self.shop.credential, self.shop.administrator
        wrong = bearer('0123456789abcdef0123456789abcdef')
        self.shop.bought((1, 1))        # so that there is an order 1
        for role, operations in ACCESS.items():
            for operation, access in operations.items():
                with self.subTest(f'{operation} at {role}'):
                    right = dict(public=none, internal=none, cluster=cluster, administrator=administrator)[access]
                    for refused in (wrong, cluster, administrator) if access not in OPEN else ():
                        if refused is not right:
                            self.assertEqual(403, self.ask(role, operation, refused).status)
                    if access not in OPEN:
                        missing = self.ask(role, operation, {})
                        self.assertEqual((401, 'Bearer'), (missing.status, missing.headers['WWW-Authenticate']))
                    answer = self.ask(role, operation, right)
                    expected = NOT_THERE.get((role, operation)) or NOT_THERE.get(operation) or range(200, 300)
                    self.assertIn(answer.status, expected, answer.body)

    def test_the_public_listener_has_the_public_routes_only(self):
        wait_until(lambda: http.accepts(self.public), what='the public listener')
        self.shop.bought((1, 1))
        for operation in {operation for operations in ACCESS.values() for operation in operations}:
            for credential in ({}, self.shop.credential, self.shop.administrator):
                with self.subTest(operation, credential=credential):
                    status = self.ask('frontend', operation, credential, self.public).status
                    if ACCESS['frontend'].get(operation) != 'public':
                        self.assertIn(status, (404, 405))
                    else:       # an administrator, too, needs the key of an order here
                        expected = NOT_THERE.get(('frontend', operation)) or NOT_THERE.get(operation) or range(200, 300)
                        self.assertIn(status, expected)

    def test_no_peer_stream_begins_at_the_public_listener(self):
        wait_until(lambda: http.accepts(self.public), what='the public listener')
        token = self.shop.credential['Authorization'].encode()
        answer = http.raw(self.public, b'GET /v1/peer HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: bookstored-peer/1\r\n'
                          b'Authorization: ' + token + b'\r\n\r\n', until=b'\r\n\r\n')
        self.assertRegex(answer, b'^HTTP/1.1 404 ')

    def test_the_table_above_has_every_documented_operation(self):
        documented = {role: set() for role in ACCESS}
        for path, item in json.loads((TOP / 'docs' / 'openapi.json').read_text())['paths'].items():
            for method, operation in item.items():
                for role in operation['x-served-by'] if method != 'parameters' else ():
                    documented[role].add(f'{method.upper()} {path}')
        self.assertEqual(documented, {role: set(operations) for role, operations in ACCESS.items()})

    def test_a_request_cannot_add_headers_to_its_answer(self):
        attack = '%0d%0aSet-Cookie:%20stolen=1'
        for target, status in ((f'/search?topic={attack}', 200), (f'/v1/books?limit={attack}', 400), (f'/web/{attack}', 404)):
            with self.subTest(target):
                answer = self.shop.get(target)
                self.assertEqual((status, None), (answer.status, answer.headers['Set-Cookie']))
        # The answer to a purchase repeats its key.
        answer = self.shop.post('/v1/orders', LINES, headers={'Idempotency-Key': 'a\r Set-Cookie: stolen=1'})
        self.assertEqual((400, None), (answer.status, answer.headers['Set-Cookie']))

    def test_reading_an_order_needs_its_key(self):
        order = self.shop.bought((1, 1), key='my-own-key')
        target = f"/v1/orders/{order['order']}"
        self.assertEqual(order, self.shop.post('/v1/orders', LINES, headers={'Idempotency-Key': 'my-own-key'}).json())

        def get(target, headers):
            return http.request(self.shop.frontend().address, 'GET', target, headers=headers)
        self.assertEqual(order, get(target, {'Idempotency-Key': 'my-own-key'}).json())
        self.assertEqual(order, get(target, self.shop.administrator).json())
        unknown = get('/v1/orders/999999', {'Idempotency-Key': 'my-own-key'})
        self.assertEqual(404, unknown.status)
        for headers in ({}, {'Idempotency-Key': 'another'}, bearer('guess'), self.shop.credential):
            refused = get(target, headers)
            self.assertEqual((404, unknown.body, unknown.headers.keys()), (refused.status, refused.body, refused.headers.keys()))

    def test_a_purchase_without_a_key_gets_one(self):
        for method, target, body in (('GET', '/buy?item=1', None), ('POST', '/buy?item=1', None), ('POST', '/v1/orders', LINES)):
            with self.subTest(f'{method} {target}'):
                bought = http.request(self.shop.frontend().address, method, target, body)
                number = bought.headers['Bookstore-Order'] or bought.json()['order']
                key = bought.headers['Idempotency-Key']
                read = http.request(self.shop.frontend().address, 'GET', f'/v1/orders/{number}', headers={'Idempotency-Key': key})
                self.assertEqual((200, key), (read.status, read.json()['key']), read.text)

    def test_a_change_is_logged_with_its_administrator(self):
        self.shop.patch('/v1/books/2', {'cost': 123})
        log = self.shop.frontend().log.read_text()
        self.assertIn('change by an administrator administrator=alice method=PATCH path=/v1/books/2 status=200', log)
        for p in self.shop.processes.values():
            for secret in (self.shop.credential, self.shop.administrator):
                self.assertNotIn(secret['Authorization'].split()[1], p.log.read_text())

    def test_a_peer_stream_needs_the_clusters(self):
        for header in ({}, bearer('guess'), self.shop.administrator):
            lines = ''.join(f'{name}: {value}\r\n' for name, value in header.items())
            answer = http.raw(self.shop['catalog', 0].address, b'GET /v1/peer HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\n'
                              b'Upgrade: bookstored-peer/1\r\n' + lines.encode() + b'\r\n', until=b'\r\n\r\n')
            self.assertRegex(answer.split(b'\r\n')[0], rb'HTTP/1.1 403 ' if header else rb'HTTP/1.1 401 ')

    def test_a_killed_replica_comes_back(self):
        self.shop.kill('catalog', 1)
        self.shop.bought((2, 1))
        self.shop.restart('catalog', 1)
        self.shop.wait_settled()


if __name__ == '__main__':
    unittest.main()
