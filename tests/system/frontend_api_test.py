"""Every route of the frontend, of both interfaces, with all its errors."""
import unittest
import uuid

from support import http
from support.shop import LONG_LEASE, Shop, wait_until

TITLES = {1: 'How to get a good grade in 677 in 20 minutes a day', 2: 'RPCs for Dummies', 5: 'How to finish Project 3 on time'}
PAGE = 'http://localhost:5173'      # serves a web shop of its own


class FrontendApi(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        settings = LONG_LEASE + f'[frontend]\nallowed-origins = {PAGE}\n'
        cls.shop = Shop(catalogs=2, orders=2, frontends=1, settings=settings).__enter__()
        cls.addClassCleanup(cls.shop.__exit__, None, None, None)
        cls.shop.start()

    def problem(self, answer, status, *words):
        self.assertEqual(status, answer.status, answer.text)
        self.assertEqual('application/problem+json', answer.headers['Content-Type'])
        told = answer.json()
        self.assertEqual(status, told['status'])
        for member in ('type', 'title', 'detail'):
            self.assertIsInstance(told[member], str)
        for word in words:
            self.assertIn(word, told['detail'])
        return told

    def restock(self, item, copies):
        self.assertEqual(200, self.shop.patch(f'/v1/books/{item}', {'delta': copies}).status)

    def stock(self, item):
        return self.shop.get(f'/v1/books/{item}').json()['stock']

    # The original surface

    def test_search_gives_the_books_of_a_topic_in_id_order(self):
        answer = self.shop.get('/search?topic=ds')
        self.assertEqual(200, answer.status)
        self.assertEqual('application/json', answer.headers['Content-Type'])
        self.assertEqual([1, 2, 5], [b['id'] for b in answer.json()['books']])
        self.assertEqual({'id': 2, 'title': 'RPCs for Dummies', 'topic': 'ds', 'cost': 200}.items(),
                         {k: v for k, v in answer.json()['books'][1].items() if k in ('id', 'title', 'topic', 'cost')}.items())

    def test_search_for_an_unknown_topic_is_empty(self):
        answer = self.shop.get('/search?topic=cooking')
        self.assertEqual((200, {'books': []}), (answer.status, answer.json()))

    def test_search_without_a_topic_is_refused(self):
        self.problem(self.shop.get('/search'), 400, 'topic')

    def test_lookup_gives_one_book(self):
        books = self.shop.get('/lookup?item=2').json()['books']
        self.assertEqual(['RPCs for Dummies'], [b['title'] for b in books])
        self.assertGreaterEqual(books[0]['stock'], 0)

    def test_lookup_refuses_what_is_no_item(self):
        self.problem(self.shop.get('/lookup?item=99'), 404)
        for wrong in ('', '?item=', '?item=0', '?item=-1', '?item=1.5', '?item=two', '?item=99999999999999999999'):
            with self.subTest(wrong):
                self.problem(self.shop.get('/lookup' + wrong), 400, 'item')

    def test_reads_say_their_version_and_where_they_come_from(self):
        def twice():
            self.restock(3, 1)
            first, second = self.shop.get('/lookup?item=3'), self.shop.get('/lookup?item=3')
            self.assertRegex(first.headers['Bookstore-Source'], r'^replica \d$')
            return (first, second) if second.headers['Bookstore-Source'] == 'cache' else None
        first, second = wait_until(twice, what='a read from the cache')  # a lease may run out between them
        self.assertEqual(first.headers['Bookstore-Version'], second.headers['Bookstore-Version'])
        self.assertGreater(int(first.headers['Bookstore-Version']), 0)
        self.assertEqual(first.body, second.body)

    def test_buy_by_get_and_by_post(self):
        self.restock(2, 5)
        before = self.stock(2)
        for method in ('GET', 'POST'):
            answer = http.request(self.shop.frontend().address, method, '/buy?item=2')
            self.assertEqual((200, 'Bought RPCs for Dummies'), (answer.status, answer.text))
            self.assertTrue(answer.headers['Content-Type'].startswith('text/plain'))
            number = int(answer.headers['Bookstore-Order'])
            self.assertEqual(2, self.shop.get(f'/v1/orders/{number}').json()['lines'][0]['item'])
        self.assertEqual(before - 2, self.stock(2))

    def test_buy_says_out_of_stock(self):
        answer = self.shop.get('/v1/books/6')
        self.shop.patch('/v1/books/6', {'delta': -answer.json()['stock']})
        answer = self.shop.post('/buy?item=6')
        self.assertEqual((200, 'Out of Stock'), (answer.status, answer.text))
        self.assertNotIn('Bookstore-Order', answer.headers)

    def test_buy_refuses_what_is_no_item(self):
        self.problem(self.shop.post('/buy?item=99'), 404)
        for wrong in ('', '?item=', '?item=x', '?item=0'):
            with self.subTest(wrong):
                self.problem(self.shop.post('/buy' + wrong), 400, 'item')

    def test_buy_once_per_key(self):
        self.restock(1, 5)
        before = self.stock(1)
        key = {'Idempotency-Key': str(uuid.uuid4())}
        answers = [self.shop.post('/buy?item=1', headers=key) for _ in range(3)]
        self.assertEqual(1, len({a.headers['Bookstore-Order'] for a in answers}))
        self.assertEqual(before - 1, self.stock(1))
        self.problem(self.shop.post('/buy?item=2', headers=key), 422)

    def test_a_link_checker_or_a_prefetch_never_buys(self):
        before = self.stock(7)
        self.assertEqual(200, http.request(self.shop.frontend().address, 'HEAD', '/buy?item=7').status)
        for headers in ({'Sec-Purpose': 'prefetch;prerender'}, {'Purpose': 'prefetch'}):
            self.problem(self.shop.get('/buy?item=7', headers=headers), 503, 'prefetch')
            self.problem(self.shop.post('/buy?item=7', headers=headers), 503, 'prefetch')
        self.assertEqual(before, self.stock(7))

    def test_no_response_may_be_cached(self):
        targets = ('/lookup?item=1', '/v1/books/1', '/v1/books?topic=ds', '/v1/books/99', '/v1/books?page=2', '/nothing', '/buy?item=1',
                   '/healthz', '/' + 'x' * 9000)
        for target in targets * 3:      # the third answer of a kind comes from the cache, without the router
            with self.subTest(target[:30]):
                self.assertEqual(['no-store'], self.shop.get(target).headers.get_all('Cache-Control'))

    def test_a_page_of_another_origin_may_read_and_buy(self):
        frontend = self.shop.frontend().address
        asked = {'Origin': PAGE, 'Access-Control-Request-Method': 'POST',
                 'Access-Control-Request-Headers': 'authorization,content-type,idempotency-key,if-match'}
        preflight = http.request(frontend, 'OPTIONS', '/v1/orders', headers=asked)
        self.assertEqual(204, preflight.status)
        self.assertEqual('POST', preflight.headers['Access-Control-Allow-Methods'])
        self.assertEqual(asked['Access-Control-Request-Headers'], preflight.headers['Access-Control-Allow-Headers'])
        self.restock(1, 5)
        key = {'Idempotency-Key': str(uuid.uuid4())}
        for method, target, body in (('GET', '/lookup?item=1', None),) * 4 + (
                ('GET', '/v1/books/99', None), ('POST', '/buy?item=1', None), ('POST', '/v1/orders', {'lines': [{'item': 1}]})):
            for origin, allowed in ((PAGE, PAGE), ('http://localhost:5174', None), (None, None)):
                with self.subTest(f'{method} {target} from {origin}'):
                    headers = {**({'Origin': origin} if origin else {}), **(key if body else {})}
                    answer = http.request(frontend, method, target, body, headers)
                    self.assertEqual(allowed, answer.headers['Access-Control-Allow-Origin'])
                    self.assertEqual('Origin', answer.headers['Vary'])
        self.assertEqual(404, http.request(frontend, 'GET', '/v1/books/99', headers={'Origin': PAGE}).status)

    def test_getcatalog_and_getorder_go_round(self):
        for path in ('/getcatalog', '/getorder'):
            answers = [self.shop.get(path) for _ in range(4)]
            self.assertEqual({200}, {a.status for a in answers})
            self.assertEqual({'0', '1'}, {a.text for a in answers})
            self.assertNotEqual(answers[0].text, answers[1].text)

    def test_crashed(self):
        self.assertEqual('False', self.shop.get('/crashed?id=0').text)
        self.problem(self.shop.get('/crashed?id=2'), 404)
        self.problem(self.shop.get('/crashed'), 400, 'id')
        self.problem(self.shop.get('/crashed?id=first'), 400, 'id')

    def test_invalidate_drops_from_the_cache(self):
        for target, said in (('item=4', 'Successfully invalidated item'), ('topic=gs', 'Successfully invalidated topic')):
            wait_until(lambda: self.shop.get('/lookup?item=4').headers['Bookstore-Source'] == 'cache', what='it being cached')
            answer = self.shop.get('/invalidate?item=4')
            self.assertEqual((200, 'Successfully invalidated item'), (answer.status, answer.text))
            self.assertNotEqual('cache', self.shop.get('/lookup?item=4').headers['Bookstore-Source'])
            self.assertEqual(said, self.shop.get(f'/invalidate?{target}').text)
        self.problem(self.shop.get('/invalidate'), 400)

    # /v1

    def test_books_by_topic_by_words_and_page_by_page(self):
        ids = lambda target: [b['id'] for b in self.shop.get(target).json()['books']]
        self.assertEqual([3, 4, 6, 7], ids('/v1/books?topic=gs'))
        self.assertEqual([1, 5], ids('/v1/books?q=how+to'))
        self.assertEqual([4], ids('/v1/books?q=COOK&topic=gs'))
        self.assertEqual([], ids('/v1/books?q=cook&topic=ds'))
        self.assertEqual([3], ids('/v1/books?q=%22%20AND%20xen*'))
        self.assertEqual([], ids('/v1/books?q=%22*'))
        seen, cursor = [], ''
        while True:
            page = self.shop.get(f'/v1/books?limit=3{cursor}').json()
            self.assertLessEqual(len(page['books']), 3)
            seen += [b['id'] for b in page['books']]
            if page['next'] is None:
                break
            cursor = f"&after={page['next']}"
        self.assertEqual(seen, sorted(set(seen)))
        self.assertGreaterEqual(set(seen), set(range(1, 8)))

    def test_books_refuses_bad_parameters(self):
        for wrong, word in (('limit=0', 'limit'), ('limit=1001', 'limit'), ('limit=x', 'limit'), ('after=x', 'after'),
                            ('q=' + 'x' * 300, 'q'), ('topic=' + 'x' * 200, 'topic')):
            with self.subTest(wrong):
                self.problem(self.shop.get('/v1/books?' + wrong), 400, word)

    def test_one_book(self):
        self.assertEqual('RPCs for Dummies', self.shop.get('/v1/books/2').json()['title'])
        self.problem(self.shop.get('/v1/books/99'), 404)
        for wrong in ('0', 'x', '-1', '1e3'):
            with self.subTest(wrong):
                self.problem(self.shop.get(f'/v1/books/{wrong}'), 400)

    def test_an_order_of_several_lines(self):
        self.restock(1, 5), self.restock(5, 5)
        key = str(uuid.uuid4())
        answer = self.shop.order((1, 2), (5, 1), key=key)
        self.assertEqual(201, answer.status, answer.text)
        order = answer.json()
        self.assertEqual(f"/v1/orders/{order['order']}", answer.headers['Location'])
        self.assertEqual(key, order['key'])
        self.assertRegex(order['at'], r'^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$')
        self.assertEqual([(1, TITLES[1], 2), (5, TITLES[5], 1)], [(l['item'], l['title'], l['quantity']) for l in order['lines']])
        self.assertEqual(sum(l['quantity'] * l['cost'] for l in order['lines']), order['total'])
        self.assertEqual(order, self.shop.get(answer.headers['Location']).json())
        self.assertEqual(order, self.shop.order((1, 2), (5, 1), key=key).json())
        self.problem(self.shop.order((1, 1), (5, 1), key=key), 422)

    def test_a_cart_sent_again_in_another_order_is_the_same_purchase(self):
        self.restock(1, 5), self.restock(2, 5)
        before = self.stock(1)
        first = self.shop.order((1, 1), (2, 1), key='cart-88')
        again = self.shop.order((2, 1), (1, 1), key='cart-88')
        self.assertEqual((201, first.json()), (again.status, again.json()))
        self.assertEqual(before - 1, self.stock(1))

    def test_order_numbers_rise_by_one(self):
        self.restock(1, 5)
        numbers = [self.shop.order((1, 1)).json()['order'] for _ in range(4)]
        self.assertEqual(list(range(numbers[0], numbers[0] + 4)), numbers)

    def test_all_lines_or_nothing(self):
        self.restock(2, 1)
        before = self.stock(2)
        told = self.problem(self.shop.order((2, 1), (3, 100000)), 409)
        self.assertEqual([3], [s['item'] for s in told['short']])
        self.assertEqual(self.stock(3), told['short'][0]['stock'])
        self.assertEqual(before, self.stock(2))
        self.problem(self.shop.order((2, 1), (99, 1)), 404)
        self.assertEqual(before, self.stock(2))

    def test_orders_that_make_no_sense(self):
        for body in (b'', b'{', b'[]', b'{}', b'{"lines": []}', b'{"lines": [{"item": 0, "quantity": 1}]}',
                     b'{"lines": [{"item": 1, "quantity": 0}]}', b'{"lines": [{"item": 1, "quantity": 1.5}]}',
                     b'{"lines": [{"item": "1"}]}', b'{"lines": [{"quantity": 1}]}',
                     b'{"lines": [{"item": 1, "quantity": 1}, {"item": 1, "quantity": 1}]}',
                     b'{"lines": [' + b'{"item": 1, "quantity": 1},' * 100 + b'{"item": 2, "quantity": 1}]}'):
            with self.subTest(body[:60]):
                self.problem(self.shop.post('/v1/orders', body, headers={'Content-Type': 'application/json'}), 400)

    def test_bad_keys(self):
        for key in ('x' * 256, 'a b', 'caf\xe9', ''):
            with self.subTest(key[:20]):
                answer = self.shop.post('/buy?item=1', headers={'Idempotency-Key': key})
                self.problem(answer, 400, 'Idempotency-Key')

    def test_unknown_orders(self):
        self.problem(self.shop.get('/v1/orders/999999'), 404)
        for wrong in ('0', 'x', '-1'):
            with self.subTest(wrong):
                self.problem(self.shop.get(f'/v1/orders/{wrong}'), 400)

    def test_changing_a_book(self):
        before = self.shop.get('/v1/books/7').json()
        after = self.shop.patch('/v1/books/7', {'delta': 3, 'cost': 450})
        self.assertEqual(200, after.status)
        self.assertEqual((before['stock'] + 3, 450), (after.json()['stock'], after.json()['cost']))
        self.assertEqual(450, self.shop.get('/lookup?item=7').json()['books'][0]['cost'])
        self.problem(self.shop.patch('/v1/books/7', {'delta': -100000}), 409)
        self.assertEqual(after.json(), self.shop.get('/v1/books/7').json())
        self.problem(self.shop.patch('/v1/books/99', {'delta': 1}), 404)
        for wrong in ({}, {'delta': 'one'}, {'delta': 1.5}, {'cost': -1}, {'price': 3}, {'delta': 10**30}):
            with self.subTest(wrong):
                self.problem(self.shop.patch('/v1/books/7', wrong), 400)

    def test_a_new_book_is_found_at_once(self):
        self.shop.get('/search?topic=new')              # cached as empty
        self.shop.get('/v1/books?q=replication')
        book = {'title': 'Replication, "Caching" & Consistency', 'topic': 'new', 'cost': 350, 'stock': 2}
        answer = self.shop.post('/v1/books', book)
        self.assertEqual(201, answer.status, answer.text)
        added = answer.json()
        self.assertEqual(f"/v1/books/{added['id']}", answer.headers['Location'])
        self.assertEqual(book, {k: added[k] for k in book})
        self.assertEqual([added], self.shop.get('/search?topic=new').json()['books'])
        self.assertEqual([added], self.shop.get('/v1/books?q=replication').json()['books'])
        for wrong in ({}, {**book, 'title': ''}, {**book, 'cost': -1}, {**book, 'stock': -1}, {**book, 'topic': 5}):
            with self.subTest(wrong):
                self.problem(self.shop.post('/v1/books', wrong), 400)

    def test_topics_that_look_the_same_are_the_same(self):
        book = {'title': ' Harbours\u00a0', 'cost': 800, 'stock': 3}
        added = []
        for topic in ('harbour', 'harbour ', '\u3000harbour', 'po\u00e9sie', 'poe\u0301sie'):
            answer = self.shop.post('/v1/books', {**book, 'topic': topic})
            self.assertEqual(201, answer.status, answer.text)
            self.assertEqual('Harbours', answer.json()['title'])
            added.append(answer.json()['id'])
        ids = lambda target: [b['id'] for b in self.shop.get(target).json()['books']]
        for topic in ('harbour', 'harbour+', '%20harbour'):
            self.assertEqual(added[:3], ids(f'/search?topic={topic}'))
        for topic in ('po%C3%A9sie', 'poe%CC%81sie'):
            self.assertEqual(added[3:], ids(f'/search?topic={topic}'))
            self.assertEqual(added[3:], ids(f'/v1/books?topic={topic}'))
        for blank in (' ', '\u00a0', ''):
            self.problem(self.shop.post('/v1/books', {**book, 'topic': blank}), 400, 'topic')
            self.problem(self.shop.post('/v1/books', {**book, 'topic': 'x', 'title': blank}), 400, 'title')
        self.problem(self.shop.get('/search?topic=po%E9sie'), 400, 'topic', 'UTF-8')

    def test_a_delivery_that_is_booked_twice_counts_once(self):
        before = self.stock(2)
        key = {'Idempotency-Key': 'delivery-4711'}
        first = self.shop.patch('/v1/books/2', {'delta': 5}, headers=key)
        self.restock(2, 1)
        again = self.shop.patch('/v1/books/2', {'delta': 5}, headers=key)
        self.assertEqual((200, first.body, first.headers['ETag']), (again.status, again.body, again.headers['ETag']))
        self.assertEqual(before + 6, self.stock(2))
        self.problem(self.shop.patch('/v1/books/2', {'delta': 6}, headers=key), 422, 'Idempotency-Key')
        self.problem(self.shop.post('/buy?item=2', headers=key), 422, 'Idempotency-Key')
        self.problem(self.shop.patch('/v1/books/2', {'delta': 5}, headers={'Idempotency-Key': 'two words'}), 400, 'Idempotency-Key')

    def test_a_new_book_that_is_sent_twice_is_one_book(self):
        book = {'title': 'Knots', 'topic': 'sea', 'cost': 900, 'stock': 2}
        answers = [self.shop.post('/v1/books', book, headers={'Idempotency-Key': 'new-17'}) for _ in range(2)]
        self.assertEqual({201}, {a.status for a in answers})
        for same in ('Location', 'ETag'):
            self.assertEqual(1, len({a.headers[same] for a in answers}))
        self.assertEqual(answers[0].body, answers[1].body)
        self.assertEqual(1, len(self.shop.get('/search?topic=sea').json()['books']))

    def test_a_price_is_changed_only_if_nobody_else_has_changed_the_book(self):
        read = self.shop.get('/v1/books/4')
        tag = read.headers['ETag']
        self.assertEqual(f'"{read.json()["version"]}"', tag)
        changed = self.shop.patch('/v1/books/4', {'cost': 410}, headers={'If-Match': tag})
        self.assertEqual(200, changed.status, changed.text)
        self.assertEqual(f'"{changed.json()["version"]}"', changed.headers['ETag'])
        self.assertGreater(changed.json()['version'], read.json()['version'])
        key = {'If-Match': tag, 'Idempotency-Key': 'price-4'}
        self.problem(self.shop.patch('/v1/books/4', {'cost': 420}, headers=key), 412, 'If-Match')
        self.assertEqual(410, self.shop.get('/v1/books/4').json()['cost'])
        key['If-Match'] = changed.headers['ETag']   # read again; a refused condition has not used up the key
        for _ in range(2):
            self.assertEqual(200, self.shop.patch('/v1/books/4', {'cost': 420}, headers=key).status)

    def test_a_book_that_the_client_has_is_not_sent_again(self):
        connection = http.Connection(self.shop.frontend().address)
        self.addCleanup(connection.close)
        tag = connection.request('GET', '/v1/books/5').headers['ETag']
        for _ in range(3):  # from a replica and from the cache
            answer = connection.request('GET', '/v1/books/5', headers={'If-None-Match': f'"0", W/{tag}'})
            self.assertEqual((304, b'', tag), (answer.status, answer.body, answer.headers['ETag']))
            self.assertIsNone(answer.headers['Content-Length'])
        self.restock(5, 1)
        self.assertEqual(200, connection.request('GET', '/v1/books/5', headers={'If-None-Match': tag}).status)

    def test_status_shows_every_replica(self):
        status = self.shop.get('/v1/status').json()
        self.assertEqual({'up'}, {r['state'] for r in status['replicas']})
        replicas = {(r['role'], r['id']): r for r in status['replicas']}
        self.assertEqual(set(self.shop.processes), set(replicas))
        for r in replicas.values():
            self.assertLessEqual({'address', 'leader', 'version', 'digest', 'last_seen'}, set(r))
        self.assertIn('hits', status['cache'])

    # Every role, every surface

    def test_health_pages(self):
        for p in self.shop.processes.values():
            self.assertEqual(200, p.get('/healthz').status)
            self.assertEqual(200, p.get('/readyz').status)
            metrics = p.get('/metrics')
            self.assertEqual(200, metrics.status)
            self.assertTrue(metrics.headers['Content-Type'].startswith('text/plain'))
            self.assertIn('bookstored_http_requests_total', metrics.text)

    def test_unknown_paths_and_wrong_methods(self):
        self.problem(self.shop.get('/nowhere'), 404)
        for method, target, allow in (('DELETE', '/v1/books/1', {'GET', 'HEAD', 'PATCH'}), ('POST', '/search?topic=ds', {'GET', 'HEAD'}),
                                      ('PUT', '/v1/orders', {'GET', 'POST'}), ('PUT', '/buy?item=1', {'GET', 'POST'})):
            with self.subTest(target):
                answer = http.request(self.shop.frontend().address, method, target)
                self.problem(answer, 405)
                self.assertLessEqual(allow, {m.strip() for m in answer.headers['Allow'].split(',')})

    def test_head_is_get_without_a_body(self):
        for target in ('/lookup?item=1', '/v1/books', '/search?topic=ds'):
            head = http.request(self.shop.frontend().address, 'HEAD', target)
            get = self.shop.get(target)
            self.assertEqual((200, b''), (head.status, head.body))
            self.assertEqual(get.headers['Content-Length'], head.headers['Content-Length'])


if __name__ == '__main__':
    unittest.main()
