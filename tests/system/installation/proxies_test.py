"""Clients behind common proxies with default settings: no buyer gets another buyer's order, every answered purchase is on record once, and
no read shows a stock from before an answered purchase.

PROXY_PURCHASES=10000 python3 -m unittest -v installation.proxies_test       # by hand: more of the same
"""
import itertools
import os
import shutil
import signal
import subprocess
import tempfile
import threading
import unittest
import uuid
from pathlib import Path

from support import http
from support.shop import BIN, TEST_ALL, TIMEOUT_S, Shop, free_ports, wait_until

PURCHASES = int(os.environ.get('PROXY_PURCHASES', 400 if TEST_ALL else 120))
CLIENTS = 8
STOCK = 1_000_000
ITEMS = (1, 2, 3)
BOOKS = [{'id': i, 'title': f'Book {i}', 'topic': 'all', 'cost': 100, 'stock': STOCK} for i in ITEMS]

NGINX = '''pid "{folder}/pid"; error_log "{folder}/error.log";
events {{ }}
http {{
  access_log off; client_body_temp_path "{folder}/body"; proxy_temp_path "{folder}/proxy";
  fastcgi_temp_path "{folder}/fastcgi"; uwsgi_temp_path "{folder}/uwsgi"; scgi_temp_path "{folder}/scgi";
  server {{ listen 127.0.0.1:{port}; location / {{ proxy_pass http://{shop}; }} }}
}}
'''
NGINX_KEEPALIVE = NGINX.replace('server {{', 'upstream shop {{ server {shop}; keepalive 4; }} server {{').replace(
    'http://{shop};', 'http://shop; proxy_http_version 1.1; proxy_set_header Connection "";')
HAPROXY = '''defaults
  mode http
  timeout connect 5s
  timeout client 50s
  timeout server 50s
frontend web
  bind 127.0.0.1:{port}
  default_backend shop
backend shop
  server shop {shop}
'''
CADDY = '''{{
  admin off
}}
http://127.0.0.1:{port} {{
  reverse_proxy {shop}
}}
'''


class Counts:
    """Copies of an item that were bought: at most so many, and at least so many."""

    def __init__(self):
        self.sent = self.answered = 0


class ProxyTest(unittest.TestCase):
    def proxy(self, program, command, config=''):
        """Starts it in front of the frontend; its address."""
        if not shutil.which(program):
            self.skipTest(f'{program} is not installed')
        folder = Path(tempfile.mkdtemp(prefix='bookstored-proxy-'))
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        (port,) = free_ports(1)
        names = {'folder': folder, 'port': port, 'shop': self.shop.frontend().address}
        (folder / 'config').write_text(config.format(**names))
        with open(folder / 'log', 'ab') as log:
            process = subprocess.Popen([word.format(**names) for word in command], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                       env={**os.environ, 'XDG_DATA_HOME': str(folder), 'XDG_CONFIG_HOME': str(folder)})
        self.proxy_log = folder / 'log'

        def stop():
            process.send_signal(signal.SIGTERM)
            process.wait(TIMEOUT_S)
        self.addCleanup(stop)

        def answers():
            self.assertIsNone(process.poll(), (folder / 'log').read_text())
            try:
                return http.request(f'127.0.0.1:{port}', 'GET', '/healthz').status == 200
            except OSError:
                return False
        wait_until(answers, what=f'{program} answering')
        return f'127.0.0.1:{port}'


class Proxies(ProxyTest):
    @classmethod
    def setUpClass(cls):
        cls.shop = Shop(2, 2, 1, books=BOOKS).__enter__()
        cls.addClassCleanup(cls.shop.__exit__, None, None, None)
        cls.shop.start()

    def test_varnish(self):
        self.sell(self.proxy('varnishd', ['varnishd', '-F', '-n', '{folder}/varnish', '-a', '127.0.0.1:{port}', '-b', '{shop}']))

    def test_nginx(self):
        self.sell(self.proxy('nginx', ['nginx', '-g', 'daemon off;', '-p', '{folder}', '-c', '{folder}/config'], NGINX))

    def test_haproxy(self):
        self.sell(self.proxy('haproxy', ['haproxy', '-f', '{folder}/config'], HAPROXY))

    def test_caddy(self):
        self.sell(self.proxy('caddy', ['caddy', 'run', '--adapter', 'caddyfile', '--config', '{folder}/config'], CADDY))

    def test_the_doctor_finds_a_proxy_that_keeps_connections_for_too_long(self):
        with Shop(1, 1, 1, settings='[http]\nidle-ms = 2000\n') as self.shop:
            self.shop.start()
            address = self.proxy('nginx', ['nginx', '-g', 'daemon off;', '-p', '{folder}', '-c', '{folder}/config'], NGINX_KEEPALIVE)
            wait_until(lambda: 'bookstored_http_closed_idle_total 0' not in self.shop.get('/metrics').text, what='an idle connection being closed')
            done = subprocess.run([str(BIN / 'bookstorectl'), f'--config={self.shop.config}', f'--endpoints={address}', 'doctor'],
                                  capture_output=True, text=True, timeout=TIMEOUT_S)
            self.assertEqual(1, done.returncode, done.stderr)
            self.assertRegex(done.stdout, f'idle connections since its start; if they came from nginx.* at {address}')

    def sell(self, address):
        self.address = address
        self.lock = threading.Lock()
        self.orders, self.wrong, self.reads = [], [], 0
        start = {book['id']: book['stock'] for book in self.shop.get('/search?topic=all').json()['books']}
        self.start, self.bought = start, {item: Counts() for item in ITEMS}
        turns = itertools.count()
        threads = [threading.Thread(target=self.client, args=(turns,)) for _ in range(CLIENTS)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual([], self.wrong[:5])
        self.assertEqual(PURCHASES, len(self.orders))
        self.assertEqual(PURCHASES, len(set(self.orders)), 'an order was answered to two buyers')
        left = {book['id']: book['stock'] for book in self.shop.get('/search?topic=all').json()['books']}
        self.assertEqual(PURCHASES, sum(start.values()) - sum(left.values()))
        print(f'{PURCHASES} purchases and {self.reads} reads ... ', end='', flush=True)

    def client(self, turns):
        connection = http.Connection(self.address)
        try:
            while (turn := next(turns)) < PURCHASES and not self.wrong:
                item = ITEMS[turn // 3 % len(ITEMS)]    # a few clients at a time send the very same request
                self.buy(connection, turn, item)
                for target in (f'/lookup?item={item}', f'/v1/books/{item}', '/search?topic=all'):
                    self.look(connection, target, item)
        except Exception as failure:
            self.wrong.append(repr(failure))
        finally:
            connection.close()

    def buy(self, connection, turn, item):
        counts = self.bought[item]
        with self.lock:
            counts.sent += 1
        if turn % 3 == 2:
            answer = connection.request('POST', '/v1/orders', {'lines': [{'item': item}]}, {'Idempotency-Key': str(uuid.uuid4())})
            number = answer.json().get('order')
        else:
            answer = connection.request(('GET', 'POST')[turn % 3], f'/buy?item={item}')
            number = answer.headers['Bookstore-Order']
        with self.lock:
            if number is None:
                self.wrong.append((answer.status, answer.text))
                return
            counts.answered += 1
            self.orders.append(int(number))

    def look(self, connection, target, item):
        """The stock shown lies between the stock without all purchases that were sent and that without those answered before."""
        counts = self.bought[item]
        most = self.start[item] - counts.answered
        answer = connection.request('GET', target, repeat=True)
        shown = answer.json()
        stock = next(book['stock'] for book in shown.get('books', [shown]) if book['id'] == item)
        with self.lock:
            self.reads += 1
            if not self.start[item] - counts.sent <= stock <= most:
                self.wrong.append(f'{target} shows {stock}, and there are {most} at most')


if __name__ == '__main__':
    unittest.main()
