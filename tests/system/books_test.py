"""The details of books, corrections, look-ups, stock changes and batches, through two frontends."""
import subprocess
import unittest

from support import http
from support.entries import journal_of
from support.shop import BIN, STEADY, TIMEOUT_S, Shop, wait_until

DETAILS = {'authors': ['Brian W. Kernighan', 'Dennis M. Ritchie'], 'isbn': '9780131103627', 'variant': 'signed',
           'publisher': 'Prentice Hall', 'published': '1988-04', 'description': 'Two\nlines.',
           'cover': 'https://covers.example/c.jpg', 'tax_class': 'books'}


class Books(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.shop = cls.enterClassContext(Shop(1, 1, 2, STEADY, credentials=True))
        cls.shop.start()
        cls.wait_for_level()

    @classmethod
    def wait_for_level(cls):
        for frontend in (0, 1):
            wait_until(lambda: cls.send('POST', '/v1/book-batches?dry_run=true', {'books': [{'id': 1}]},
                                        frontend=frontend).status == 200, what='the newest feature level')

    @classmethod
    def send(cls, method, target, body, headers=None, frontend=0):
        return http.request(cls.shop.frontend(frontend).address, method, target, body,
                            {**cls.shop.administrator, **(headers or {})})

    def add(self, **members):
        answer = self.send('POST', '/v1/books', {'title': self.id(), 'topic': 't', 'cost': 1, 'stock': 5, **members})
        self.assertEqual(201, answer.status, answer.text)
        return answer.json()

    def ids(self, query):
        return [book['id'] for book in self.shop.get(f'/v1/books?{query}', 1).json()['books']]

    def test_details_survive_a_crash_and_only_single_books_have_the_description(self):
        book = self.add(**{**DETAILS, 'isbn': '0-13-110362-8'})
        self.assertEqual(DETAILS, {name: book[name] for name in DETAILS})
        self.shop.kill('catalog', 0)
        self.shop.restart('catalog', 0)
        self.shop.wait_ready()
        self.wait_for_level()
        target = f'/v1/books/{book["id"]}'
        self.assertEqual(book, self.shop.get(target, 1).json())
        book = self.send('PATCH', target, {'cost': 2}).json()
        self.assertEqual(DETAILS['description'], book.pop('description'))
        self.assertEqual({'books': [book]}, self.shop.get('/v1/books?isbn=0131103628,9780201633610').json())
        original = {name: value for name, value in book.items() if name not in DETAILS}
        self.assertEqual({'books': [original]}, self.shop.get(f'/lookup?item={book["id"]}').json())
        self.assertNotIn('description', self.send('PATCH', target, {'description': None}).json())
        self.assertNotIn('description', self.shop.get(target, 1).json())

    def test_a_correction_reaches_cached_lists_that_did_not_show_the_book(self):
        item = self.add()['id']
        queries = ['topic=moved', 'q=corrected', 'topic=moved&q=austen', 'isbn=9780141439518']
        self.assertEqual([[]] * 4, [self.ids(query) for query in queries])
        self.send('PATCH', f'/v1/books/{item}',
                  {'title': 'Corrected', 'topic': 'moved', 'authors': ['Jane Austen'], 'isbn': '9780141439518'})
        self.assertEqual([[item]] * 4, [self.ids(query) for query in queries])
        self.assertIs(False, self.send('PATCH', f'/v1/books/{item}', {'listed': False}).json()['listed'])
        self.assertEqual([[], [], [], [item]], [self.ids(query) for query in queries])
        self.assertNotIn('moved', self.shop.get('/v1/topics', 1).json()['topics'])
        self.assertEqual(404, self.shop.order((item, 1)).status)
        subprocess.run([BIN / 'bookstorectl', f'--config={self.shop.config}', 'audit', f'--wait={TIMEOUT_S}'],
                       check=True, capture_output=True)

    def test_a_correction_respects_versions_and_keys(self):
        book = self.add()
        target, terms = f'/v1/books/{book["id"]}', {'If-Match': f'"{book["version"]}"', 'Idempotency-Key': 'once'}
        first = self.send('PATCH', target, {'title': 'First'}, terms)
        self.assertEqual(412, self.send('PATCH', target, {'title': 'Late'}, {'If-Match': terms['If-Match']}).status)
        self.send('PATCH', target, {'title': 'Second'})
        self.assertEqual(first.json(), self.send('PATCH', target, {'title': 'First'}, terms, frontend=1).json())
        self.assertEqual('Second', self.shop.get(target).json()['title'])
        for body in ({}, {'id': 9}, {'version': 1}, {'reserved': 1}, {'stock': 1, 'delta': 1}, {'title': None},
                     {'delta': None}, {'stock': -1}, {'isbn': '123'}, {'authors': 'one'}):
            self.assertEqual(400, self.send('PATCH', target, body).status, body)

    def test_look_ups_keep_their_order_and_have_a_limit(self):
        self.assertEqual([3, 1], self.ids('ids=3,99999,1,3'))
        self.assertEqual([1], self.ids('ids=' + ','.join(['1'] * 100)))
        for query in ('ids=' + ','.join(['1'] * 101), 'ids=', 'ids=1,x', 'isbn=1', 'ids=1&topic=ds'):
            self.assertEqual(400, self.shop.get(f'/v1/books?{query}').status, query)

    def test_a_delivery_is_booked_once_with_its_reason(self):
        item = self.add(isbn='9780486282114')['id']
        self.assertEqual(5, self.shop.get(f'/v1/books/{item}', 1).json()['stock'])
        delivery = {'reason': 'delivery 4711', 'changes': [{'isbn': '0-486-28211-2', 'delta': 1}] * 500}
        answers = [self.send('POST', '/v1/stock-changes', delivery, {'Idempotency-Key': 'd'}, i) for i in (0, 1)]
        self.assertEqual([{'books': [self.shop.get(f'/v1/books/{item}', 1).json()]}] * 2, [a.json() for a in answers])
        entry = journal_of(self.shop)[-1]
        self.assertEqual(('stock.changed', 'delivery 4711', [{'item': item, 'delta': 500}]),
                         (entry['type'], entry['reason'], entry['stock']))
        self.assertIn('by', entry)
        short = self.send('POST', '/v1/stock-changes', {'changes': [{'item': item, 'delta': -506}]})
        self.assertEqual((409, [{'item': item, 'stock': 505}]), (short.status, short.json()['short']))
        for changes in ([], [{'item': 1, 'delta': 1}] * 501, [{'item': 1}], [{'delta': 1}],
                        [{'item': 1, 'delta': 1, 'counted': 1}], [{'item': 1, 'counted': -1}]):
            self.assertEqual(400, self.send('POST', '/v1/stock-changes', {'changes': changes}).status, changes[:1])

    def test_a_batch_is_previewed_and_has_a_limit(self):
        books = [{'title': f'Batch {i}', 'description': 'd' * 900} for i in range(501)]
        batch = {'books': books[:500], 'defaults': {'topic': 'batch', 'cost': 1}}
        preview = self.send('POST', '/v1/book-batches?dry_run=true', batch).json()
        self.assertEqual(([{'result': 'added'}] * 500, []), (preview['results'], self.ids('topic=batch')))
        added = [result['item'] for result in self.send('POST', '/v1/book-batches', batch).json()['results']]
        self.assertEqual(added, self.ids('topic=batch&limit=1000'))
        self.assertEqual(400, self.send('POST', '/v1/book-batches', {**batch, 'books': books}).status)


class BelowTheLevel(unittest.TestCase):
    def test_new_requests_wait_for_the_upgrade_and_old_ones_work(self):
        with Shop(1, 1, 1, STEADY + '[consensus]\nfeature-level-max = 6\n') as shop:
            shop.start()
            self.assertEqual(200, shop.patch('/v1/books/1', {'cost': 2, 'delta': 1}).status)
            for answer in (shop.patch('/v1/books/1', {'title': 'T'}), shop.get('/v1/books?ids=1'),
                           shop.post('/v1/books', {'title': 'T', 'topic': 't', 'cost': 1, 'stock': 1, **DETAILS}),
                           shop.post('/v1/stock-changes', {'changes': [{'item': 1, 'delta': 1}]}),
                           shop.post('/v1/book-batches?dry_run=true', {'books': [{'id': 1}]})):
                self.assertEqual(503, answer.status)
                self.assertIn('feature level 7', answer.json()['detail'])


if __name__ == '__main__':
    unittest.main()
