"""Long polls of GET /v1/journal on real connections. Pages and filters are in tests/unit/api."""
import unittest

from support.readers import Reader, last_entry, wait_for_readers
from support.shop import Shop, wait_until
from support.vitals import metrics

READERS_MAX = 20
REQUEST_S = 2
SETTINGS = f'''[frontend]\njournal-readers = {READERS_MAX}
[http]\nconnections = 12\nrequest-ms = {1000 * REQUEST_S}\n'''
BOOKS = [{'id': i, 'title': f'Book {i}', 'topic': 'ds', 'cost': 100, 'stock': 50} for i in (1, 2, 3)]


class Journal(unittest.TestCase):
    shop: Shop

    @classmethod
    def setUpClass(cls) -> None:
        cls.shop = cls.enterClassContext(Shop(1, 1, 1, SETTINGS, books=BOOKS, credentials=True))
        cls.shop.start()
        wait_until(lambda: last_entry(cls.shop) >= len(BOOKS), what='the opening stock')

    def setUp(self) -> None:
        wait_for_readers(self.shop, 0)
        self.last = last_entry(self.shop)

    def reader(self, query: str) -> Reader:
        reader = Reader(self.shop)
        self.addCleanup(reader.close)
        reader.ask(f'after={self.last}&{query}')
        return reader

    def readers(self, count: int) -> list[Reader]:
        """One after the other: a connection counts for http.connections until its request has come."""
        readers = []
        for waiting in range(1, count + 1):
            readers.append(self.reader('wait=60'))
            wait_for_readers(self.shop, waiting)
        return readers

    def test_a_wait_outlasts_the_time_of_a_request(self) -> None:
        patient, brief = self.reader('wait=60&item=2'), self.reader(f'wait={REQUEST_S + 1}&item=2')
        wait_for_readers(self.shop, 2)
        self.shop.bought((1, 1))
        self.assertEqual((200, {'entries': [], 'next': self.last + 1}), brief.answer())
        order = self.shop.bought((2, 1))['order']
        status, page = patient.answer()
        self.assertEqual((200, [order]), (status, [entry['order'] for entry in page['entries']]))

    def test_readers_have_their_own_limit_and_leave_when_they_disconnect(self) -> None:
        readers = self.readers(READERS_MAX)
        status, problem = self.reader('wait=60').answer()
        self.assertEqual((503, 'urn:bookstored:too-many-readers'), (status, problem['type']))
        self.assertEqual(200, self.shop.get('/v1/journal', headers=self.shop.administrator).status)

        readers.pop().close()
        wait_for_readers(self.shop, READERS_MAX - 1)
        readers.append(self.reader('wait=60'))
        wait_for_readers(self.shop, READERS_MAX)
        order = self.shop.bought((1, 1))['order']
        for reader in readers:
            self.assertEqual([order], [entry['order'] for entry in reader.answer()[1]['entries']])
        self.assertEqual(0, metrics(self.shop.frontend())['bookstored_http_rejected_total{reason="connections"}'])

    def test_a_stopping_frontend_answers_its_readers(self) -> None:
        reader, = self.readers(1)
        self.addCleanup(self.shop.restart, 'frontend', 0)
        self.assertEqual(0, self.shop.frontend().stop())
        self.assertEqual((200, {'entries': [], 'next': self.last}), reader.answer())

    def test_with_few_descriptors_readers_get_what_customers_leave(self) -> None:
        frontend = self.shop.frontend()
        self.addCleanup(self.shop.restart, 'frontend', 0)
        self.assertEqual(0, frontend.stop())
        frontend.start(before=['prlimit', '--nofile=240:240'])      # 224 are for files, peers and the reserve
        self.addCleanup(frontend.stop)
        wait_until(frontend.ready, what='the frontend being ready')
        self.assertEqual(12, metrics(frontend)['bookstored_http_connections_limit'])
        self.readers(4)
        self.assertEqual(503, self.reader('wait=60').answer()[0])


if __name__ == '__main__':
    unittest.main()
