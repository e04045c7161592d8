"""The rows: routes, commands, pages of the back office, and the hard cases."""
import contextlib
import datetime
import functools
import struct
import threading
import time
import zlib
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from everything.history import BATCH, Failed, History, isbn_of
from everything.meters import Work

Prepare = Callable[[History], Work]
Value = Callable[[History], Any]


@dataclass
class Row:
    name: str
    prepare: Prepare                    # is not measured, and returns the work of one round
    reference: Prepare | None = None    # the same for sqlite3
    once: bool = False                  # the preparation is slow, or the work makes the shop larger


def nothing(_: History) -> None:
    return None


def order(*steps: str) -> Value:
    return lambda h: h.order(*steps)


def addressed_order(h: History) -> int:
    return h.order(customer={'name': 'Ann', 'address': {'line1': 'Quay 1', 'city': 'Kiel', 'country': 'DE'}})


def old_order(h: History) -> int:
    return h.random.randint(1, h.orders)


def dated(h: History, text: str) -> str:
    year = f'from={h.today - datetime.timedelta(364)}&to={h.today}'
    return text.replace('YEAR', year).replace('TODAY', str(h.today))


def route(name: str, value: Value = nothing, body: Any = None, role: str = 'frontend') -> Row:
    """`value` replaces the braces in `name`. `body` may be a function."""
    def prepare(h: History) -> Work:
        method, target = dated(h, name).split(' ')
        before, _, rest = target.partition('{')
        target = before + (str(value(h)) + rest.partition('}')[2] if rest else '')
        return functools.partial(h.request, method, target, body(h) if callable(body) else body, role=role)
    return Row(name, prepare)


def command(line: str, value: Value = nothing, reference: Prepare | None = None, once: bool = False) -> Row:
    """`value` replaces the word X."""
    def prepare(h: History) -> Work:
        return functools.partial(h.ctl, *(value(h) if word == 'X' else word for word in dated(h, line).split()))
    return Row(f'bookstorectl {line}', prepare, reference, once)


def page(name: str, *targets: str) -> Row:
    """The requests with which a page opens, one after the other."""
    def prepare(h: History) -> Work:
        wanted = [dated(h, target).format(item=h.item(), order=old_order(h)) for target in ('shop', *targets)]
        return lambda: [h.request('GET', f'/v1/{target}') for target in wanted]
    return Row(f'office: {name}', prepare)


def sqlite(statement: str) -> Prepare:
    return lambda h: functools.partial(h.sqlite, '-csv', h.tables, statement)


def csv_report(target: str) -> Row:
    """sqlite3 writes the same rows from a table that has nothing else."""
    def reference(h: History) -> Work:
        file, database = h.path('.csv'), h.path('.db')
        file.write_text(h.request('GET', dated(h, target)).text)
        h.sqlite(database, f'.import --csv {file} report')
        return functools.partial(h.sqlite, '-csv', database, 'SELECT * FROM report')
    return Row(f'GET {target}', route(f'GET {target}').prepare, reference)


def created(target: str, body: Value, member: str) -> Value:
    return lambda h: h.send('POST', target, body(h))[member]


def image(h: History) -> bytes:
    def chunk(data: bytes) -> bytes:
        return struct.pack('>I', len(data) - 4) + data + struct.pack('>I', zlib.crc32(data))
    pixels = b''.join(b'\0' + h.random.randbytes(200) for _ in range(300))
    return (b'\x89PNG\r\n\x1a\n' + chunk(b'IHDR' + struct.pack('>2I5B', 200, 300, 8, 0, 0, 0, 0))
            + chunk(b'IDAT' + zlib.compress(pixels)) + chunk(b'IEND'))


def owner_page(h: History) -> str:
    h.request('PUT', '/v1/pages/about', {'title': 'About us', 'markdown': h.text(500)})
    return 'about'


def reservation(h: History) -> str:
    key = h.key()
    h.request('POST', '/v1/reservations', {'lines': h.lines()}, key)
    return key


def known_code(h: History) -> str:
    code = h.code()
    h.card(code)
    return code


def shipped(h: History) -> int:
    address = {'line1': 'Marktstraße 1', 'city': 'Köln', 'postal_code': '50667', 'country': 'DE'}
    customer = {'name': h.text(2), 'email': f'{h.key()}@mail.example', 'address': address}
    return h.order('payment', 'shipment', delivery='post', customer=customer)


def take_back(lines: int, refunds: int) -> Prepare:
    def prepare(h: History) -> Work:
        order, refund = h.refunded_order(lines, refunds)
        return functools.partial(h.request, 'DELETE', f'/v1/orders/{order}/refunds/{refund}')
    return prepare


def withdrawn(h: History) -> int:
    return h.order('payment', 'shipment', 'withdrawal', key=h.key())


def withdrawal(h: History) -> Work:
    key = h.key()
    return functools.partial(h.request, 'POST', f'/v1/orders/{h.order("payment", key=key)}/withdrawal', {}, key)


def first_line(step: str, **body: object) -> Prepare:
    def prepare(h: History) -> Work:
        lines = h.lines()
        target = f'/v1/orders/{h.order(lines=lines)}/{step}'
        return functools.partial(h.request, 'POST', target, {'item': lines[0]['item'], **body})
    return prepare


def supply(h: History) -> dict[str, object]:
    return {'supplier': 'Supplier 1', 'lines': h.lines(20)}


def batch(h: History) -> dict[str, object]:
    return {'books': h.new_books()}


closing = created('/v1/tills/main/closings', lambda _: {'counted': 10_000}, 'closing')
supplier_return = created('/v1/supplier-returns', supply, 'number')
FIXED_READS = '''/ /ui /office /robots.txt /sitemap.xml /openapi.json /healthz /readyz /metrics /getcatalog /getorder
    /search?topic=topic+7 /v1/shop /v1/shop/ready /v1/status /v1/findings /v1/events /v1/settings /v1/staff /v1/topics
    /v1/books?limit=1000 /v1/books?sort=title /v1/books?sort=price&in_stock=true /v1/books?supplier=Supplier+3
    /v1/books?stock_max=2 /v1/books?listed=false /v1/books?waiting=true /v1/reorder /v1/reorder?all=true&limit=1000
    /v1/book-exports /v1/suppliers /v1/imports /v1/images /v1/pages /v1/checkouts /v1/overdue /v1/mails /v1/payments
    /v1/orders?sort=newest /v1/orders?status=open /v1/orders?flagged=true /v1/orders?email=b@mail.example
    /v1/orders?needs=payment /v1/orders?needs=packing /v1/orders?needs=overdue /v1/orders?needs=refund
    /v1/orders?needs=books /v1/orders?needs=embargo /v1/papers/slips /v1/journal?limit=1000 /v1/ledger?YEAR
    /v1/invoices /v1/reports/sales?YEAR&by=day /v1/reports/sales?YEAR&by=tax /v1/reports/sales?YEAR&by=method
    /v1/reports/sales?from=TODAY&to=TODAY&by=book /v1/reports/stock?at=TODAY /v1/reports/margins?YEAR
    /v1/tills /v1/tills/main /v1/tills/main/closings /v1/gift-cards /v1/supplier-returns
    /v1/reports/stock-movements?YEAR'''.split()

ROUTES = [
    *(route(f'GET {target}') for target in FIXED_READS),
    *(csv_report(f'/v1/reports/{report}&format=csv') for report in ('stock?at=TODAY', 'margins?YEAR')),
    *(route(f'GET {target}', History.item) for target in (
        '/lookup?item={id}', '/v1/books/{id}', '/v1/books/{id}/supply', '/v1/journal?item={id}', '/buy?item={id}')),
    *(route(f'GET {target}', old_order) for target in (
        '/v1/orders/{number}', '/v1/journal?order={number}', '/v1/orders/{number}/suggested-refund',
        '/v1/orders/{number}/papers/receipt')),
    route('GET /v1/books?q={word}&sort=relevance', lambda h: h.text(1).replace('ü', 'ue')),
    route('GET /v1/books?isbn={isbn}', lambda h: isbn_of(h.item())),
    route('POST /v1/sku-lookups', body=lambda h: {'sku': f'SKU-{h.item()}'}),
    route('GET /query?item={id}', History.item, role='catalog'),
    route('POST /update?item={id}', History.item, {'delta': -1}, role='catalog'),
    *(route(f'GET {target}', role='catalog') for target in ('/resync?limit=2000', '/heartbeat', '/v1/members')),
    route('POST /buy?item={id}', History.item),
    route('POST /v1/books', body=History.new_book),
    route('PATCH /v1/books/{id}', History.item, lambda h: {'description': h.text(60)}),
    route('PATCH /v1/books/{id}/supply', History.item, {'minimum': 3}),
    route('POST /v1/stock-changes', body=lambda h: {'changes': [{'item': h.item(), 'delta': -1} for _ in range(100)]}),
    route('GET /v1/books/{id}/deliveries', History.item),
    route('POST /v1/supplier-orders', body=supply),
    route('POST /v1/supplier-returns', body=supply),
    route('GET /v1/supplier-returns/{number}', supplier_return),
    route('GET /v1/supplier-returns/{number}/slip', supplier_return),
    route('POST /v1/book-batches?dry_run=true', body=batch),
    route('POST /v1/book-batches', body=batch),
    route('POST /v1/imports/{id}/undo', created('/v1/book-batches', batch, 'import'), {}),
    route('POST /v1/book-files', body=lambda h: h.book_file(BATCH).read_bytes()),
    route('POST /v1/csv-files', body=lambda h: {'rows': [{'cells': [{'text': h.text(4)}] * 5} for _ in range(2000)]}),
    route('POST /v1/orders', body=lambda h: {'lines': h.lines()}),
    route('POST /v1/reservations', body=lambda h: {'lines': h.lines()}),
    route('DELETE /v1/reservations/{key}', reservation),
    route('POST /v1/quotes', body=lambda h: {'lines': h.lines(), 'delivery': 'pickup'}),
    route('POST /v1/checkouts', body=History.cart),
    route('GET /v1/checkouts/{id}', created('/v1/checkouts', History.cart, 'checkout')),
    route('POST /v1/sales', body=History.sale),
    *(route(f'POST /v1/orders/{{number}}/{step}', order(), {}) for step in ('payment', 'ready', 'cancellation')),
    route('POST /v1/orders/{number}/invoices', addressed_order, {}),
    route('DELETE /v1/orders/{number}/payment', order('payment')),
    route('POST /v1/order-payments', body=lambda h: {'orders': [h.order() for _ in range(10)]}),
    route('GET /v1/orders/{number}/statement', order('invoices?confirm=incomplete-invoice')),
    command('statement X', order('invoices?confirm=incomplete-invoice')),
    route('POST /v1/orders/{number}/shipment', order('payment'), {}),
    route('PATCH /v1/orders/{number}/shipment', shipped, {'tracking': 'T-1'}),
    route('POST /v1/orders/{number}/returns', shipped, {'refund': 1070}),
    route('POST /v1/orders/{number}/undo', shipped, {}),
    Row('DELETE /v1/orders/{number}/refunds/{id}', take_back(2, 1)),
    Row('POST /v1/orders/{number}/adjustments', first_line('adjustments', amount=-100)),
    Row('POST /v1/orders/{number}/tax-class', first_line('tax-class', tax_class='goods')),
    Row('POST /v1/orders/{number}/withdrawal', withdrawal),
    route('POST /v1/orders/{number}/withdrawal/settlement', withdrawn, {}),
    route('PATCH /v1/orders/{number}/customer', order(), {'phone': '0221 4711'}),
    route('DELETE /v1/orders/{number}/customer', shipped),
    route('PATCH /v1/settings', body=lambda h: {'name': h.text(2)}),
    route('POST /v1/settings/sample-quote?cost=1070&country=DE', body={}),
    route('POST /v1/images', body=image),
    route('GET /images/{hash}', lambda h: created('/v1/images', image, 'url')(h).rpartition('/')[2]),
    route('DELETE /v1/images/unused'),
    route('POST /v1/page-previews', body=lambda h: {'markdown': h.text(500)}),
    route('PUT /v1/pages/{name}', owner_page, lambda h: {'title': 'About us', 'markdown': h.text(500)}),
    route('GET /v1/pages/{name}', owner_page),
    route('DELETE /v1/pages/{name}', owner_page),
    route('POST /v1/tills/main/movements', body={'amount': 500, 'reason': 'Change'}),
    route('POST /v1/tills/main/closings', body={'counted': 10_000}),
    route('GET /v1/tills/main/closings/{closing}', closing),
    route('GET /v1/tills/main/closings/{closing}/paper', closing),
    route('POST /v1/gift-cards', body=lambda h: {'code': h.code(), 'amount': 5000}),
    route('POST /v1/gift-card-lookups', body=lambda h: {'code': known_code(h)}),
    route('POST /v1/gift-card-batches',
          body=lambda h: {'gift_cards': [{'code': h.code(), 'balance': 5000} for _ in range(100)]}),
    route('POST /v1/gift-card-releases', body={}),
    route('GET /v1/gift-cards/{card}', History.card),
    route('GET /v1/gift-cards/{card}/paper', History.card),
    route('POST /v1/gift-cards/{card}/movements', History.card, {'amount': -100, 'method': 'cash'}),
    route('POST /v1/gift-cards/{card}/replacement', History.card, lambda h: {'code': h.code()}),
]


def sqlite_copy(h: History) -> Work:
    return functools.partial(h.sqlite, h.backup, f"VACUUM INTO '{h.path()}'")


def sqlite_import(h: History) -> Work:
    """With the catalog's indexes, and one for the words of its search."""
    indexes = (f'CREATE INDEX by_{column} ON books({column})' for column in ('isbn', 'title', 'topic'))
    words = 'CREATE VIRTUAL TABLE words USING fts5(isbn, title, publisher, content=books)'
    return functools.partial(h.sqlite, h.path(), f'.import --csv {h.book_file(h.books // 2)} books', *indexes, words,
                             "INSERT INTO words(words) VALUES('rebuild')")


def card_file(h: History) -> Path:
    file, cards = h.path('.csv'), min(h.books * 9 // 10, 99_000)     # a shop has at most 100,000
    file.write_text('code,balance\n' + ''.join(f'{h.code()},25.00\n' for _ in range(cards)))
    return file


def restore(h: History) -> Work:
    backup = h.backup
    return lambda: [h.ctl('restore', backup, h.path(), f'--role={role}', '--id=0') for role in ('catalog', 'order')]


COMMANDS = [
    *map(command, ('search --query=book', 'orders', 'orders --to-pack', 'orders --overdue', 'slip --to-pack', 'sales',
                   'payments', 'mails', 'reorder', 'stock', 'margins', 'images', 'settings', 'staff list', 'status',
                   'member list', 'till', 'gift-cards', 'export waiting', 'export ledger', 'export invoices',
                   'journal', 'verify', 'audit')),
    *(command(line, History.item) for line in (
        'lookup X', 'buy X', 'counter X --pay=cash', 'sell X name=Ann --delivery=pickup', 'set X minimum=2',
        'restock X -1', 'count X 1000000', 'supplier-return X')),
    *(command(line, created('/v1/books', History.new_book, 'id')) for line in ('price X 1200', 'unlist X')),
    *(command(f'{name} X', old_order) for name in ('order', 'receipt')),
    *(command(line, order()) for line in ('paid X', 'ready X', 'cancel X', 'customer X phone=0221')),
    command('invoice X', addressed_order),
    *(command(line, shipped) for line in ('return X --refund=suggested', 'undo X', 'erase X')),
    command('adjust X write-off', order()),
    command('ship X', order('payment')),
    command('settle X', withdrawn),
    command('export books', reference=sqlite('SELECT * FROM books')),
    command('backup X', History.path, sqlite_copy),
    Row('bookstorectl restore, both groups', restore, sqlite_copy),
]

TODAYS_REPORT = 'reports/sales?from=TODAY&to=TODAY&by=method'
PAGES = [
    page('Today', 'findings', 'settings', 'orders?status=open&sort=newest', 'books?waiting=true&limit=1000',
         *(f'orders?needs={need}' for need in ('payment', 'packing', 'books', 'overdue', 'refund')), TODAYS_REPORT),
    page('Orders', 'orders?status=open&sort=newest', 'overdue', 'payments'),
    page('an order', 'orders/{order}', 'journal?order={order}', 'mails'),
    page('Counter', 'settings', 'books?untracked=true&limit=1000'),
    page('Books', 'books?sort=title', 'topics?limit=1000', 'suppliers'),
    page('a book', 'books/{item}', 'books/{item}/supply', 'journal?item={item}', 'topics?limit=1000'),
    page('Upload', 'imports'),
    page('Reorder', 'reorder', 'suppliers'),
    page('Stock value', 'reports/stock?at=TODAY', 'suppliers', 'topics?limit=1000'),
    page('Takings', 'reports/sales?YEAR&by=day'),
    page('Margins', 'reports/margins?YEAR'),
    page('Invoices', 'invoices?YEAR'),
    page('Payments', 'payments', 'checkouts'),
    page('Till', 'tills', 'tills/main', 'tills/main/closings?sort=newest'),
    page('Gift cards', 'gift-cards'),
    page('Settings', 'settings', 'staff', 'pages', 'images'),
]


def in_parallel(h: History, target: str, bodies: list[dict[str, object]]) -> None:
    def send(body: object) -> None:
        answer = h.shop.post(target, body, headers={'Idempotency-Key': h.key()})
        if answer.status != 201:
            raise Failed(f'{answer.status} to POST {target}: {answer.text[:300]}')
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(send, bodies))


def report_after(sales_a_second: int, seconds: int) -> Prepare:
    def prepare(h: History) -> Work:
        h.wait_for_ledger()
        for _ in range(seconds):
            end = time.monotonic() + 1
            in_parallel(h, '/v1/sales', [h.sale() for _ in range(sales_a_second)])
            time.sleep(max(end - time.monotonic(), 0))
        return functools.partial(h.request, 'GET', dated(h, f'/v1/{TODAYS_REPORT}'))
    return prepare


def rush(h: History) -> Work:
    return report_after(min(h.orders // 3, 20_000), 1)(h)


@contextlib.contextmanager
def selling(h: History) -> Iterator[None]:
    """50 purchases a second, for at most ten minutes."""
    stopping = threading.Event()

    def sell() -> None:
        for _ in range(30_000):
            h.shop.bought((h.item(), 1))
            if stopping.wait(0.02):
                return
    with ThreadPoolExecutor(1) as pool:
        seller = pool.submit(sell)
        try:
            yield
        finally:
            stopping.set()
        seller.result()


def busy_audit(h: History) -> Work:
    def work() -> None:
        with selling(h):
            h.ctl('audit')
    return work


def search(text: Value) -> Prepare:
    def prepare(h: History) -> Work:
        target = f'/v1/orders?sort=newest&q={text(h)}'
        return lambda: list(h.pages(target, 'orders'))
    return prepare


def like(text: str) -> Prepare:
    return sqlite('SELECT number FROM orders WHERE '
                  + ' OR '.join(f"{column} LIKE '%{text}%'" for column in ('name', 'phone', 'titles')))


def overdue_among_unpaid(h: History) -> Work:
    in_parallel(h, '/v1/checkouts', [h.cart() for _ in range(min(11_000, h.orders))])
    h.wait_for_ledger()
    return lambda: list(h.pages('/v1/orders?needs=overdue', 'orders'))


def reorder_after_all_titles(h: History) -> Work:
    items = range(1, min(50_100, h.books) + 1)
    in_parallel(h, '/v1/orders', [{'lines': [{'item': item} for item in items[at:at + 100]]}
                                  for at in range(0, len(items), 100)])
    h.wait_for_ledger()
    return functools.partial(h.request, 'GET', '/v1/reorder')


def long_batch(h: History) -> dict[str, object]:
    """Titles and authors fill the body of a request."""
    return {'books': [{**h.new_book(), 'title': h.text(55)[:250], 'description': '',
                       'authors': [h.text(18)[:100] for _ in range(3)]} for _ in range(BATCH)]}


def largest(name: str, body: Value | None = None) -> Row:
    return Row(f'the largest {name}', route(name, body=body).prepare, once=True)


LARGEST = [
    largest('GET /v1/orders?limit=1000'),
    largest('GET /v1/reports/stock?limit=10000'),
    largest('GET /v1/reports/margins?YEAR&limit=10000'),
    largest('POST /v1/checkouts', lambda h: h.cart(lines=h.lines(100), discount={'percent': '10'})),
    largest('POST /v1/sales', lambda h: {**h.sale(), 'lines': h.lines(100), 'discount': {'percent': '10'}}),
    largest('POST /v1/order-payments', lambda h: {'orders': [h.order() for _ in range(100)]}),
    largest('POST /v1/book-batches', long_batch),
]

# They come last, because most of them leave the shop larger.
HARD_CASES = [
    Row('search for orders by name', search(lambda _: 'bucherei+xax'), like('bucherei xax')),
    Row('search for orders by telephone', search(lambda _: '0221+99887766'), like('99887766')),
    Row('search for orders by ISBN', search(lambda h: isbn_of(h.books)), like('Book 10000')),
    Row('audit while the shop sells', busy_audit, once=True),
    Row('an order with 99 refunds: read it', route('GET /v1/orders/{number}', lambda h: h.long_order).prepare),
    Row('an order with 99 refunds: take the first back', take_back(100, 99), once=True),
    *(Row(f"Today's first report after {rate} sales a second", report_after(rate, 12), once=True)
      for rate in (50, 200)),
    Row("Today's first report after a rush", rush, once=True),
    Row('needs=overdue with up to 11,000 unpaid orders', overdue_among_unpaid, once=True),
    Row('reorder with up to 50,100 titles sold', reorder_after_all_titles, once=True),
    command('import X', lambda h: h.book_file(h.books // 2), sqlite_import, once=True),
    command('gift-cards import X', card_file, once=True),
    Row('bookstorectl gift-cards, with nine cards for ten books', command('gift-cards').prepare),
]

ROWS = [*ROUTES, *COMMANDS, *PAGES, *LARGEST, *HARD_CASES]

# The routes and commands without a row of their own, by the beginning of their names.
LEFT_OUT = {
    'need Stripe, a mail server or book data': (
        'POST /v1/stripe', 'POST /v1/payments', 'DELETE /v1/checkouts', 'POST /v1/settings/stripe-check',
        'POST /v1/settings/test-mail', 'POST /v1/mails', 'DELETE /v1/mails', 'POST /v1/orders/{number}/confirmation',
        'POST /v1/book-lookups'),
    'need credentials': ('POST /v1/staff', 'DELETE /v1/staff', 'POST /v1/sign-in', 'GET /v1/sign-in',
                         'DELETE /v1/sign-in'),
    'are parts of a backup or a page': ('GET /v1/backup', 'POST /v1/backup', 'DELETE /v1/backup', 'GET /web/'),
    'change or examine the cluster': (
        'GET /crashed', 'GET /invalidate', 'POST /v1/members', 'DELETE /v1/members', 'POST /v1/notice',
        'POST /v1/leadership',
        *(f'bookstorectl {name}' for name in ('setup', 'init', 'host', 'doctor', 'recover', 'upgrade'))),
    'are tools for tests': tuple(f'bookstorectl {name}' for name in (
        'demo', 'simulate', 'bench', 'torture', 'check-history', 'stripe-stand-in')),
}
