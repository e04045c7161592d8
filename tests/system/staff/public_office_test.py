"""The back office's side of a frontend: its page, uploads, the public listener with the staff's routes, and links to
books."""
import html.parser
import secrets
import signal
import socket
import unittest
from http.client import HTTPConnection

from support import http
from support.shop import LONG_LEASE, TIMEOUT_S, Shop, free_ports, wait_read, wait_until

SETTINGS = LONG_LEASE + '''[frontend]
public-office = yes
cover-origins = https://covers.example
upload-mb = 1
[shop]
name = Tide & Time
start-empty = yes
'''
WRONG = {'Authorization': 'Bearer 0123456789abcdef0123456789abcdef'}


class Head(html.parser.HTMLParser):
    """The title and the meta tags of a page, and the number of its scripts."""

    def __init__(self, page: str) -> None:
        super().__init__()
        self.values: dict[str, str] = {}
        self.scripts = 0
        self.feed(page)

    def handle_starttag(self, tag: str, attrs: list) -> None:
        given = dict(attrs)
        self.scripts += tag == 'script'
        if tag == 'meta' and 'content' in given:
            self.values[given.get('name') or given['property']] = given['content']

    def handle_data(self, data: str) -> None:
        if self.lasttag == 'title':
            self.values.setdefault('title', data)


def open_shop(test: type[unittest.TestCase]) -> tuple[Shop, str]:
    """A shop for the class's tests, and the address of its public listener."""
    public = f'127.0.0.1:{free_ports(1)[0]}'
    shop = test.enterClassContext(Shop(catalogs=1, orders=1, settings=SETTINGS, credentials=True,
                                       arguments=[f'--frontend.public={public}']))
    shop.start()
    wait_until(lambda: http.accepts(public), what='the public listener')
    return shop, public


class PublicOffice(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.shop, cls.public = open_shop(cls)
        cls.first_books = cls.shop.get('/v1/books').json()['books']
        cls.first_entries = cls.shop.get('/v1/journal', headers=cls.shop.administrator).json()

    def ask(self, target: str, headers: dict | None = None, body: object = None, client: str = '127.0.0.1'):
        """At the public listener. `client` is an address of loopback."""
        connection = http.Connection(self.public)
        connection.connection = HTTPConnection(*http.split(self.public), timeout=TIMEOUT_S, source_address=(client, 0))
        self.addCleanup(connection.close)
        return connection.request('GET' if body is None else 'POST', target, body, headers, repeat=True)

    def head_of(self, item: int) -> Head:
        return Head(self.ask(f'/?book={item}').text)

    def add(self, **members: object) -> int:
        book = {'title': 'Emma', 'topic': 'novels', 'cost': 899, 'stock': 5, **members}
        added = self.ask('/v1/books', self.shop.administrator, book)
        self.assertEqual(201, added.status, added.text)
        return added.json()['id']

    def upload(self, file: bytes, query: str = ''):
        return self.ask('/v1/book-files' + query, self.shop.administrator, file)

    def test_the_shop_opens_without_books(self) -> None:
        self.assertEqual([], self.first_books)
        self.assertEqual({'entries': [], 'next': 0}, self.first_entries)

    def test_the_public_gets_the_office_but_nothing_of_the_cluster(self) -> None:
        page = self.ask('/office')
        self.assertEqual(200, page.status)
        self.assertNotIn('{{', page.text)
        self.assertEqual(401, self.ask('/v1/journal').status)
        self.assertEqual(200, self.ask('/v1/journal', self.shop.administrator).status)
        self.assertEqual(403, self.ask('/v1/journal', self.shop.credential, client='127.0.0.2').status)
        for target in ('/ui', '/metrics', '/readyz', '/v1/status', '/v1/events', '/heartbeat', '/invalidate?item=1'):
            for credential in (self.shop.administrator, self.shop.credential):
                self.assertEqual(404, self.ask(target, credential, client='127.0.0.2').status, target)

    def test_answers_for_the_staff_reach_nobody_else(self) -> None:
        order = f'/v1/orders/{self.shop.bought((self.add(), 1))["order"]}'
        self.add(title='Withdrawn', listed=False)
        for target, secret in ((order, 'lines'), ('/v1/books?listed=false', 'Withdrawn')):
            for _ in range(3):      # a cache would have the answer by now
                self.assertIn(secret, self.ask(target, self.shop.administrator).text)
            for stranger in (self.ask(target), http.request(self.shop.frontend().address, 'GET', target)):
                self.assertIn(stranger.status, (401, 403, 404), target)

    def test_wrong_tokens_are_limited_on_every_route(self) -> None:
        staff, guesser = self.shop.administrator, '127.0.0.3'
        cookie = self.ask('/v1/journal', staff, client=guesser).headers['Set-Cookie'].partition(';')[0]
        targets = ['/v1/orders/1', '/v1/books?listed=false', '/v1/journal']
        statuses = [self.ask(target, WRONG, client=guesser).status for target in targets * 5]
        self.assertNotIn(429, statuses[:10])
        self.assertEqual(429, statuses[-1])
        for target in targets:
            refused = self.ask(target, staff, client=guesser)
            self.assertEqual(429, refused.status)
            self.assertIn(int(refused.headers['Retry-After']), range(1, 31))
        self.assertEqual(200, self.ask('/v1/journal', {**staff, 'Cookie': cookie}, client=guesser).status)
        self.assertEqual(200, self.ask('/v1/journal', staff, client='127.0.0.4').status)
        self.assertEqual(200, self.ask('/v1/books', client=guesser).status)

    def test_the_rows_of_a_file_are_what_a_batch_takes(self) -> None:
        file = 'Name;Autor;isbn;Farbe\nKim;Rudyard Kipling;0-14-118363-2;4\nWalden;;9780141183634;5\n'.encode()
        read = self.upload(file, '?columns=title%3DName,authors%3DAutor&defaults=topic%3Dbooks,price%3D9,90').json()
        book = {'title': 'Kim', 'isbn': '9780141183633', 'authors': ['Rudyard Kipling']}
        self.assertEqual([{'line': 2, 'book': book}], read['rows'])
        self.assertEqual({'topic': 'books', 'cost': 990}, read['defaults'])
        self.assertEqual([(3, 'isbn')], [(problem['line'], problem['field']) for problem in read['problems']])
        self.assertEqual((1, ['Farbe']), (read['refused'], read['ignored_columns']))
        batch = self.ask('/v1/book-batches', self.shop.administrator, {'books': [book], 'defaults': read['defaults']})
        self.assertEqual(['added'], [result['result'] for result in batch.json()['results']])

    def test_an_unreadable_file_is_explained(self) -> None:
        lacking = self.upload(b'title\nEmma\n')
        self.assertEqual((422, 'urn:bookstored:unreadable-file'), (lacking.status, lacking.json()['type']))
        self.assertCountEqual(['topic', 'price'], lacking.json()['missing'])
        self.assertEqual(200, self.upload(b'title\nEmma\n', '?partial=true').status)
        windows = 'title,topic,price\nLes Misérables,novels,9\n'.encode('cp1252')
        readings = self.upload(windows).json()['encodings']
        encoding = next(one['encoding'] for one in readings if 'Misérables' in one['text'])
        self.assertIn('Misérables', self.upload(windows, f'?encoding={encoding}').text)
        for query in ('?encoding=none', '?partial=perhaps', '?columns=colour%3Dx', '?defaults=topic'):
            self.assertEqual(400, self.upload(windows, query).status, query)

    def test_uploads_have_a_limit_of_their_own(self) -> None:
        file = b'title,topic,price\n' + b''.join(b'%0200d,novels,1\n' % n for n in range(4000))
        self.assertEqual(4000, len(self.upload(file).json()['rows']))
        self.assertEqual(413, self.upload(file * 2).status)
        self.assertEqual(401, self.ask('/v1/book-files', body=file).status)

    def test_pages_may_show_covers_of_the_configured_origins(self) -> None:
        self.assertEqual(['https://covers.example'], self.ask('/v1/shop').json()['cover_origins'])
        for page in ('/', '/office'):
            self.assertIn("img-src 'self' https://covers.example;", self.ask(page).headers['Content-Security-Policy'])

    def test_a_link_to_a_book_has_its_title_and_description(self) -> None:
        title, cover = '</title><script>"A" & {{name}}', 'https://covers.example/1.jpg?a&b'
        item = self.add(title=title, description='One "line"\n' + 'é' * 300, cover=cover)
        for _ in range(3):      # the cache has the book, and must not take it for the page
            head = self.head_of(item)
            self.assertEqual(f'{title} – Tide & Time', head.values['title'])
        self.assertEqual((title, cover, 2), (head.values['og:title'], head.values['og:image'], head.scripts))
        self.assertEqual(('book', 'Tide & Time'), (head.values['og:type'], head.values['og:site_name']))
        for name in ('description', 'og:description'):
            self.assertEqual('One "line" ' + 'é' * 189 + '…', head.values[name])

        self.shop.patch(f'/v1/books/{item}', {'title': 'Emma', 'authors': ['Jane Austen'], 'description': None,
                                              'cover': 'https://covers.example.net/1.jpg'})
        head = self.head_of(item)
        self.assertEqual('Emma – Jane Austen', head.values['description'])
        self.assertNotIn('og:image', head.values)

        self.shop.patch(f'/v1/books/{item}', {'listed': False})
        for book in (item, 999999, 'x'):
            self.assertEqual(404, self.ask(f'/?book={book}').status)


class Disturbed(unittest.TestCase):
    def test_a_reload_a_silent_catalog_and_a_stop_during_an_upload(self) -> None:
        shop, public = open_shop(type(self))
        frontend, token = shop.frontend(), secrets.token_hex(16)
        staff = {'Authorization': f'Bearer {token}'}
        shop.admin_secret_file.write_text(f'bob: {token}\n')
        frontend.signal(signal.SIGHUP)
        wait_until(lambda: frontend.get('/v1/journal', staff).status == 200, what='the new token')
        self.assertEqual(200, http.request(public, 'GET', '/v1/journal', headers=staff).status)
        self.assertEqual(403, http.request(public, 'GET', '/v1/journal', headers=shop.administrator).status)

        shop['catalog', 0].signal(signal.SIGSTOP)
        self.assertEqual(503, http.request(public, 'GET', '/?book=1').status)

        file = b'title,topic,price\n' + b''.join(b'%d,a,1\n' % n for n in range(90_000))
        with socket.create_connection(http.split(frontend.address), TIMEOUT_S) as client:
            client.sendall(f'POST /v1/book-files HTTP/1.1\r\nHost: shop\r\nAuthorization: Bearer {token}\r\n'
                           f'Content-Length: {len(file)}\r\n\r\n'.encode() + file)
            wait_read(client)
            frontend.signal(signal.SIGTERM)
            self.assertRegex(client.makefile('rb').read()[:12], b'HTTP/1.1 (503|200)')
        self.assertEqual(0, frontend.popen.wait(TIMEOUT_S))


if __name__ == '__main__':
    unittest.main()
