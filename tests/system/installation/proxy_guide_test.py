"""The Caddyfile of `init --domain` and the examples of docs/operate/entrance.md, in the real proxies, without TLS."""
import re
import signal
import subprocess
import textwrap
import threading
import uuid
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from installation.proxies_test import HAPROXY, NGINX, ProxyTest
from support import http
from support.shop import BIN, LONG_LEASE, TIMEOUT_S, TOP, Shop, free_ports, long_test, wait_until

BLOCKS = re.findall(r'(?m)(?:^    .*\n)+', (TOP / 'docs' / 'operate' / 'entrance.md').read_text())
CHECKOUT = {'lines': [{'item': 1}], 'delivery': 'pickup', 'payment': 'later',
            'customer': {'name': 'Test', 'email': 'customer@books.example'}}
CADDY_OPTIONS = 'admin off\nauto_https off\nacme_ca https://127.0.0.1:1/\n'
SECRET = 'must-be-in-no-log-0123456789'
PRIVATE = [('POST', '/v1/checkouts', CHECKOUT, {'Idempotency-Key': SECRET}),
           ('GET', '/v1/orders/1', None, {'Idempotency-Key': SECRET}),
           ('GET', '/v1/shop', None, {'Authorization': f'Bearer {SECRET}'}),
           ('GET', '/v1/shop', None, {'Cookie': f'session={SECRET}'}),
           ('GET', '/v1/shop', None, {'Referer': f'https://books.example/?q={SECRET}'}),
           ('GET', f'/v1/orders?email={SECRET}', None, {}),
           ('GET', f'/?book=1&q={SECRET}', None, {}),
           ('GET', f'/v1/reservations/{SECRET}', None, {})]


def block_with(word: str) -> str:
    found, = (block for block in BLOCKS if word in block)
    return textwrap.dedent(found)


def ask_all(address: str, requests: list) -> list:
    with ThreadPoolExecutor(len(requests)) as pool:
        return list(pool.map(lambda request: http.request(address, *request), requests))


class HalfBroken(BaseHTTPRequestHandler):
    """A frontend without order servers. While its server `hangs`, it answers nothing."""

    def do_GET(self) -> None:
        self.server.paths.append(self.path)
        if self.server.hangs:
            self.rfile.read()
            return
        self.send_response(503 if self.path.startswith('/v1/') else 200)
        self.send_header('Content-Length', '0')
        self.end_headers()

    def log_message(self, *_) -> None:
        pass


class Guide(ProxyTest):
    def setUp(self) -> None:
        self.public, self.other = (f'127.0.0.1:{port}' for port in free_ports(2))
        keys = block_with('[frontend]').replace('0.0.0.0:8080', self.public) + LONG_LEASE
        self.shop = self.enterContext(Shop(
            1, 1, 1, credentials=True, settings=f'{keys}[checkout]\npayment = later\ndelivery = pickup 0\n',
            books=[{'id': 1, 'title': 'Book', 'topic': 'all', 'cost': 100, 'stock': 100}]))
        self.shop.start()

    def local(self, text: str) -> str:
        """As a template for proxy(). The frontend of shop-1 is at `other`."""
        text = re.sub(r'(shop-2|127\.0\.0\.1):8080', self.public, text).replace('shop-1:8080', self.other)
        self.assertNotRegex(text, r'shop-\d:')
        return text.replace('{', '{{').replace('}', '}}')

    def caddy(self, sites: str, options: str = '') -> str:
        """The owner has added an access log."""
        sites = self.local(f'{{\n{CADDY_OPTIONS}{options}}}\n{sites}')
        sites = sites.replace('\nbooks.example {{', '\nhttp://127.0.0.1:{port} {{\nlog')
        sites = sites.replace('http://books.example', f'http://127.0.0.1:{free_ports(1)[0]}')
        command = ['caddy', 'run', '--adapter', 'caddyfile', '--config', '{folder}/config']
        return str(self.proxy('caddy', command, sites))

    def entrance(self, options: str = '') -> str:
        subprocess.check_output([BIN / 'bookstorectl', 'init', '--domain=books.example', 'localhost'],
                                cwd=self.shop.folder)
        sites = (self.shop.folder / 'bookstore' / 'localhost' / 'Caddyfile').read_text()
        sites = sites.partition('(bookstored_redirect)')[0]     # needs ports 80 and 443: see entrance_test.py
        return self.caddy(re.sub(r'(?s)\timport /etc/caddy.*?issuer acme.*?\n\t}\n', '', sites), options)

    def check_out(self, address: str) -> None:
        connection = http.Connection(address)
        self.addCleanup(connection.close)
        headers = {'Idempotency-Key': str(uuid.uuid4())}
        self.assertEqual(201, connection.request('POST', '/v1/checkouts', CHECKOUT, headers).status)

    def assert_serves_only_the_public(self, address: str) -> None:
        for _ in range(6):
            self.check_out(address)
        for path, status in (('/', 200), ('/office', 200), ('/ui', 404), ('/metrics', 404), ('/v1/status', 404)):
            self.assertEqual(status, http.request(address, 'GET', path).status, path)
        wrong = ({'Authorization': f'Bearer wrong-{n}', 'X-Forwarded-For': f'192.0.2.{n}'} for n in range(30))
        self.assertIn(429, (http.request(address, 'GET', '/v1/orders', None, headers).status for headers in wrong))

    def lose_the_frontend(self, address: str, *more: tuple) -> list:
        """Sends secrets before and after that. Returns the answers to the `more` requests afterwards."""
        ask_all(address, PRIVATE)
        self.shop.frontend().kill()
        answers = ask_all(address, [*more, *PRIVATE])
        self.assertEqual({(503, '5')}, {(answer.status, answer.headers['Retry-After']) for answer in answers})
        for log in (*self.proxy_log.parent.glob('*log'), *(process.log for process in self.shop.processes.values())):
            self.assertNotIn(SECRET, log.read_text())
        return answers[:len(more)]

    def assert_avoids_a_half_broken_frontend(self, start_proxy) -> None:
        def is_served_elsewhere(path: str, status: int) -> bool:
            before = broken.paths.count(path)
            try:
                statuses = {http.request(address, 'GET', path).status for _ in range(10)}
            except OSError:     # the proxy has given up a request that was under way
                return False
            return statuses == {status} and broken.paths.count(path) == before

        with ThreadingHTTPServer(http.split(self.other), HalfBroken) as broken:
            broken.paths, broken.hangs = [], False
            threading.Thread(target=broken.serve_forever, args=(0.05,), daemon=True).start()
            try:
                for path, status in (('/v1/orders/1', 404), ('/', 200)):
                    address = start_proxy()
                    broken.hangs = path == '/'
                    wait_until(lambda: is_served_elsewhere(path, status), what=f'{path} at shop-2 alone')
                self.assertTrue(broken.paths)
            finally:
                broken.shutdown()

    def try_example(self, start_proxy, has_noticed=lambda: True, has_settled=lambda: True) -> None:
        """`has_noticed`: whether the proxy knows that no frontend can sell. `has_settled`: whether it knows that
        shop-1 is down. At that moment HAProxy ends the requests that it was about to send there."""
        def shows_pages_until_it_has_noticed() -> bool:
            is_last = http.request(self.public, 'GET', '/v1/shop/ready').status == 503 and has_noticed()
            self.assertEqual({200}, {answer.status for answer in ask_all(address, [('GET', '/')] * 8)})
            return is_last

        self.assert_avoids_a_half_broken_frontend(start_proxy)
        address = start_proxy()
        wait_until(has_settled, what="the proxy's first checks")
        self.assert_serves_only_the_public(address)
        self.shop.kill('order', 0)
        wait_until(shows_pages_until_it_has_noticed)
        self.lose_the_frontend(address)

    def test_nginx(self) -> None:
        site = self.local(block_with('upstream shop')).replace('server {{', 'server {{ listen 127.0.0.1:{port};')
        config = re.sub(r'server {{.*', lambda _: site.replace('/var/log/nginx', '{folder}'), NGINX)
        command = ['nginx', '-g', 'daemon off;', '-p', '{folder}', '-c', '{folder}/config']
        self.try_example(lambda: self.proxy('nginx', command, config))
        self.assertIn('GET /office 200', self.proxy_log.with_name('shop.log').read_text())

    def test_haproxy(self) -> None:
        config = HAPROXY.split('frontend web')[0] + '  log stdout format raw daemon\n' + self.local(
            block_with('frontend shop')).replace('frontend shop', 'frontend shop\n  bind 127.0.0.1:{port}')
        self.try_example(lambda: self.proxy('haproxy', ['haproxy', '-f', '{folder}/config'], config),
                         lambda: 'backend selling has no server' in self.proxy_log.read_text(),
                         lambda: all(f'{backend}/shop-1 is DOWN' in self.proxy_log.read_text()
                                     for backend in ('selling', 'pages')))
        self.assertIn('GET /office 200', self.proxy_log.read_text())

    def test_caddy(self) -> None:
        self.try_example(lambda: self.caddy(block_with('forward_auth')))

    def test_varnish_logs_no_secret(self) -> None:
        address = self.proxy('varnishd', ['varnishd', '-F', '-n', '{folder}/varnish', '-a', '127.0.0.1:{port}',
                                          '-b', self.public, *block_with('vsl_mask').split()])
        ask_all(address, PRIVATE)
        command = ['varnishlog', '-d', '-g', 'raw', '-n', self.proxy_log.with_name('varnish')]
        wait_until(lambda: subprocess.check_output(command).count(b' ReqAcct ') > len(PRIVATE), what='the log')
        self.assertNotIn(SECRET.encode(), subprocess.check_output(command))

    def test_the_entrance_holds_requests_during_a_restart(self) -> None:
        address = self.entrance('debug\n')
        self.check_out(address)
        self.shop.frontend().stop()
        before = self.proxy_log.read_text().count('connection refused')
        with ThreadPoolExecutor() as pool:
            checkout = pool.submit(self.check_out, address)
            wait_until(lambda: self.proxy_log.read_text().count('connection refused') > before,
                       what="Caddy's first attempt")
            self.shop.frontend().start()
            checkout.result(TIMEOUT_S)
        self.assert_serves_only_the_public(address)

    def test_the_entrance_answers_for_a_dead_frontend_and_logs_no_secret(self) -> None:
        address = self.entrance()
        english, german, french, problem = self.lose_the_frontend(
            address, *(('GET', '/?book=1', None, {'Accept-Language': tag}) for tag in ('es', 'de-AT,en', 'fr')),
            ('GET', '/v1/books'))
        for page, words in ((english, 'not available'), (german, 'nicht erreichbar'), (french, 'indisponible')):
            self.assertEqual('text/html; charset=utf-8', page.headers['Content-Type'])
            self.assertIn(words, page.text)
        self.assertEqual(('application/problem+json', 503), (problem.headers['Content-Type'], problem.json()['status']))
        wait_until(lambda: '"uri":"/?book=1"' in self.proxy_log.read_text(), what='a harmless request in the log')

    @long_test
    def test_the_entrance_answers_for_a_frontend_that_hangs(self) -> None:
        address = self.entrance()
        self.shop.frontend().signal(signal.SIGSTOP)
        self.addCleanup(self.shop.frontend().kill)
        self.assertEqual([503, 503], [answer.status for answer in ask_all(address, [('GET', '/'), PRIVATE[0]])])
