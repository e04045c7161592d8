"""A shop with a year of history, made from a seed, and the things that rows need in it."""
import contextlib
import csv
import datetime
import functools
import itertools
import random
import sqlite3
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import support.shop
from support.http import Connection

SETTINGS = ('[shop]\ncurrency = EUR\n[storage]\nscrub-kb-s = 0\n[checkout]\npayment = later\n'
            'url = https://books.example\nseller = The Bench Bookshop\ntax-number = DE1\ndelivery = pickup 0\n'
            'delivery = post 3.90 DE AT\ntax = books 7\ntax = goods 19\nkeep-customers-days = 0\n'
            'copies-max = 0\nunpaid-per-client-max = 0\nunpaid-max = 0\n')
BATCH, YEAR_S, COMMAND_TIMEOUT_S = 500, 365 * 86_400, 600
SYLLABLES = [consonant + vowel for consonant in 'bdfgklmnprstw' for vowel in 'aeiouü']


class Failed(Exception):
    """A request or a command has not succeeded."""


def isbn_of(item: int) -> str:
    digits = f'978{item:09}'
    return digits + str(-sum(int(digit) * (3 if i % 2 else 1) for i, digit in enumerate(digits)) % 10)


class History:
    """`shop` is not started yet, and has one process of each role."""

    def __init__(self, shop: Any, books: int, orders: int, seed: int) -> None:
        self.shop, self.books, self.orders, self.seed = shop, books, orders, seed
        self.random = random.Random(seed)
        self.words = [''.join(self.random.choices(SYLLABLES, k=self.random.randint(2, 4))) for _ in range(20_000)]
        self.today = datetime.datetime.now(datetime.timezone.utc).date()
        self.processes = list(shop.processes.values())
        self.connection = Connection(shop.frontend().address)
        self.serial = itertools.count(books + 1)
        self.reference = shop.folder / 'reference.db'

    def start(self) -> None:
        folders = self.shop['catalog', 0].data, self.shop['order', 0].data
        numbers = self.orders, self.books, int(time.time()) - YEAR_S, self.seed
        subprocess.run([support.shop.BIN / 'make_orders', *folders, *map(str, numbers)], check=True)
        self.shop.start()
        for first in range(1, self.books + 1, BATCH):
            rows = [self.details(item) for item in range(first, min(first + BATCH, self.books + 1))]
            self.send('POST', '/v1/book-batches', {'books': rows, 'update': True})
        self.wait_for_ledger()

    def wait_for_ledger(self) -> None:
        support.shop.wait_until(lambda: self.shop.get('/v1/suppliers').status == 200, COMMAND_TIMEOUT_S, 'ledger.db')

    # ---- Requests and commands ----

    def key(self) -> str:
        return f'a-key-of-the-benchmark-{next(self.serial)}'

    def request(self, method: str, target: str, body: object = None, key: str = '', role: str = 'frontend') -> Any:
        headers = {} if method == 'GET' else {'Idempotency-Key': key or self.key()}
        if isinstance(body, bytes):
            headers['Content-Type'] = 'application/octet-stream'
        answer = (self.connection if role == 'frontend' else self.shop[role, 0]).request(method, target, body, headers)
        if answer.status >= 300:
            raise Failed(f'{answer.status} to {method} {target[:60]}: {answer.text[:300]}')
        return answer

    def send(self, method: str, target: str, body: object = None, key: str = '') -> Any:
        return self.request(method, target, body, key).json()

    def pages(self, target: str, name: str) -> Iterator[Any]:
        """The elements of the list `name` on all pages. `target` has a query."""
        after: object = 0
        while after is not None:
            page = self.send('GET', f'{target}&after={after}')
            yield from page[name]
            after = page['next']

    def ctl(self, *arguments: object) -> bytes:
        command = [support.shop.BIN / 'bookstorectl', f'--config={self.shop.config}', '--timeout=60', *arguments]
        done = subprocess.run(list(map(str, command)), capture_output=True, timeout=COMMAND_TIMEOUT_S)
        if done.returncode != 0:
            raise Failed(f'exit status {done.returncode}: {(done.stderr or done.stdout).decode()[-300:]}')
        return done.stdout

    def sqlite(self, *arguments: object) -> None:
        subprocess.run(['sqlite3', *map(str, arguments)], check=True, capture_output=True)

    # ---- Things that are made for each use ----

    def text(self, words: int) -> str:
        return ' '.join(self.random.choices(self.words, k=words))

    def details(self, item: int) -> dict[str, object]:
        return {'id': item, 'isbn': isbn_of(item), 'authors': [self.text(2).title()], 'topic': f'topic {item % 50}',
                'publisher': f'Publisher {item % 200}', 'description': self.text(60),
                'supplier': f'Supplier {item % 20}', 'purchase_price': 500 + item % 400}

    def new_book(self) -> dict[str, object]:
        return {**self.details(next(self.serial)), 'title': self.text(4).title(), 'cost': 1070, 'stock': 1000}

    def new_books(self, count: int = BATCH) -> list[dict[str, object]]:
        return [self.new_book() for _ in range(count)]

    def item(self) -> int:
        """A book of the history."""
        return self.random.randint(1, self.books)

    def lines(self, count: int = 2, quantity: int = 2) -> list[dict[str, int]]:
        return [{'item': item, 'quantity': quantity} for item in self.random.sample(range(1, self.books + 1), count)]

    def cart(self, **more: object) -> dict[str, object]:
        customer = {'name': self.text(2).title(), 'email': f'reader{next(self.serial)}@mail.example'}
        return {'lines': self.lines(), 'delivery': 'pickup', 'customer': customer, **more}

    def sale(self) -> dict[str, object]:
        return {'lines': self.lines(), 'payments': [{'method': 'cash'}]}

    def order(self, *steps: str, key: str = '', **more: object) -> int:
        """A new checkout's order, after `steps` such as payment."""
        number = int(self.send('POST', '/v1/checkouts', self.cart(**more), key)['order'])
        for step in steps:
            self.send('POST', f'/v1/orders/{number}/{step}', {}, key if step == 'withdrawal' else '')
        return number

    def refunded_order(self, lines: int, refunds: int) -> tuple[int, str]:
        """Each refund pays for one copy of each line. Returns the order, and the id of its first refund."""
        wanted = self.lines(lines, refunds)
        number = self.order('payment', 'shipment', lines=wanted)
        back = {'lines': [{**line, 'quantity': 1} for line in wanted], 'refund': 1070 * lines}
        for _ in range(refunds):
            answer = self.request('POST', f'/v1/orders/{number}/returns', back)
        return number, answer.json()['refunds'][0]['id']

    def code(self) -> str:
        return f'BENCH-CARD-{next(self.serial)}'

    def card(self, code: str = '') -> int:
        return int(self.send('POST', '/v1/gift-cards', {'code': code or self.code(), 'amount': 5000})['card'])

    def path(self, suffix: str = '') -> Path:
        return Path(self.shop.folder / f'file-{next(self.serial)}{suffix}')

    def book_file(self, count: int) -> Path:
        file, books = self.path('.csv'), self.new_books(count)
        with file.open('w', newline='') as opened:
            writer = csv.writer(opened)
            writer.writerow(['isbn', 'title', 'topic', 'price', 'stock', 'publisher', 'description'])
            writer.writerows([book['isbn'], book['title'], book['topic'], f'{self.random.randint(5, 60)}.90',
                              self.random.randint(0, 9), book['publisher'], book['description']] for book in books)
        next(itertools.islice(self.serial, count, None))    # the shop gives these books the next ids
        return file

    # ---- Things that are made once ----

    @functools.cached_property
    def long_order(self) -> int:
        return self.refunded_order(100, 99)[0]

    @functools.cached_property
    def backup(self) -> Path:
        file = self.path('.shop')
        self.ctl('backup', file)
        return file

    @functools.cached_property
    def tables(self) -> Path:
        """A database for sqlite3, with the exported books, and the name and the titles of each order."""
        exported = self.path('.csv')
        exported.write_bytes(self.ctl('export', 'books'))
        self.sqlite(self.reference, f'.import --csv {exported} books')
        with contextlib.closing(sqlite3.connect(self.reference)) as database, database:
            database.execute('CREATE TABLE orders(number INTEGER PRIMARY KEY, name, phone, titles)')
            database.executemany('INSERT INTO orders VALUES(NULL, ?, ?, ?)', (
                (f'Leser x{number}x', f'0221 {number}', f'Book {self.item()} Book {self.item()}')
                for number in range(self.orders)))
        return Path(self.reference)
