"""Peers that sell over HTTP: bookstored, and the original's design."""
import importlib.util
import json
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from .base import HERE, LeftOut, Peer

STOCK = 1_000_000_000


def catalogue(items):
    return [{'id': i, 'title': f'Book {i}', 'topic': f't{i % 20}', 'cost': 200, 'stock': STOCK} for i in range(1, items + 1)]


class Bookstored(Peer):
    name, durable = 'bookstored, 3 catalogs, 3 orders', 'a majority of 3'
    layout = (3, 3, 1)
    settings = ''
    request = 'POST /buy?item=%I HTTP/1.1\r\nHost: b\r\nIdempotency-Key: %K\r\nContent-Length: 0\r\n\r\n'
    shop = None

    def start(self):
        from support.shop import Shop, whole
        self.shop = Shop(*self.layout, settings=self.settings, books=catalogue(self.items), steady=False)
        self.shop.__enter__()
        self.shop.start()
        whole(self.shop)
        self.port = self.shop.frontend().port

    def __exit__(self, *arguments):
        if self.shop:
            self.shop.__exit__(*arguments)
        super().__exit__(*arguments)

    def accounts(self):
        """Order numbers have no gaps: the number of one more order is how many there are."""
        orders = int(self.shop.post('/buy?item=1').headers['Bookstore-Order'])
        return orders, self.items * STOCK - sum(book['stock'] for book in self.shop.wait_agreement())

    def pids(self):
        return [process.popen.pid for process in self.shop.processes.values()]

    def process_names(self) -> list[str]:
        leaders = [self.shop.leader(role) for role in ('catalog', 'order')]
        return [process.name + ' (leads)' * (process in leaders) for process in self.shop.processes.values()]

    def run(self, clients, items, seconds, warm_up):
        return self.load(self.port, clients, seconds, warm_up, items, self.request)


class Bookstored2(Bookstored):
    name, durable = 'bookstored, 2 catalogs, 2 orders', '2'
    layout = (2, 2, 1)


class TwoFrontends(Bookstored):
    name, layout = 'bookstored, 3 catalogs, 3 orders, 2 frontends', (3, 3, 2)

    def run(self, clients, items, seconds, warm_up):
        """The frontends share the clients. The times are those of the slowest frontend."""
        frontends = self.shop.of('frontend')[:clients]
        self.tools.load()

        def load(i):
            request = self.request.replace('%K', f'{i}-%K')
            return self.load(frontends[i].port, len(range(i, clients, len(frontends))), seconds, warm_up, items, request)
        with ThreadPoolExecutor(len(frontends)) as pool:
            runs = list(pool.map(load, range(len(frontends))))
        return {figure: (max if figure.endswith('_us') else sum)(run[figure] for run in runs)
                for figure in ('answered', 'all', 'failed', 'per_second', 'p50_us', 'p99_us')}


class ThreeFrontends(TwoFrontends):
    name, layout = 'bookstored, 3 catalogs, 3 orders, 3 frontends', (3, 3, 3)


class BookstoredCheckouts(Bookstored):
    """Each checkout has a new customer, who pays later. All come from one client, so the limits for strangers are off."""
    name = 'checkouts at bookstored, 3 catalogs, 3 orders'
    late_work_s = 10.5      # the order servers complete ledger.db after the rush
    settings = ('[checkout]\npayment = later\ndelivery = post 3.90 DE\ntax = books 7\nseller = The Bench Bookshop\n'
                'unpaid-per-client-max = 0\nunpaid-max = 0\n')
    request = ('POST /v1/checkouts HTTP/1.1\r\nHost: b\r\nIdempotency-Key: %K%K\r\nContent-Type: application/json\r\n'
               'Content-Length: %L\r\n\r\n{"lines":[{"item":%I}],"customer":{"name":"Ann Example","email":"%K@example.org",'
               '"address":{"line1":"1 Main Street","postal_code":"10115","city":"Berlin","country":"DE"}}}')


class BookstoredSales(BookstoredCheckouts):
    name = 'counter sales at bookstored, 3 catalogs, 3 orders'
    request = ('POST /v1/sales HTTP/1.1\r\nHost: b\r\nIdempotency-Key: %K\r\nContent-Type: application/json\r\n'
               'Content-Length: %L\r\n\r\n{"lines":[{"item":%I}],"payments":[{"method":"cash"}]}')


class Original(Peer):
    """Five processes as in its report: two catalogs, two orders, a frontend."""
    name, durable = 'the original’s design in Flask', 'none: never synced'
    roles = (('frontend', 0), ('catalog', 0), ('catalog', 1), ('order', 0), ('order', 1))

    def start(self):
        for module in ('flask', 'requests'):
            if importlib.util.find_spec(module) is None:
                raise LeftOut(f'python3-{module} is not installed')
        ports = self.ports(5)
        for role, id_ in self.roles:
            self.spawn(sys.executable, HERE / 'original.py', role, id_, ','.join(map(str, ports)), self.folder, self.items)
        for port in ports:
            self.listening(port)
        self.catalog, self.port = ports[0], ports[4]

    def accounts(self):
        orders = sum(file.read_text().count('\n') for file in self.folder.glob('order-log-*.txt'))
        left = 0
        for topic in {book['topic'] for book in catalogue(self.items)}:
            with urllib.request.urlopen(f'http://127.0.0.1:{self.catalog}/query?topic={topic}') as answer:
                left += sum(book['stock'] for book in json.load(answer)['books'])
        return orders, self.items * STOCK - left

    def run(self, clients, items, seconds, warm_up):
        return self.load(self.port, clients, seconds, warm_up, items, 'POST /buy?item=%I HTTP/1.1\r\nHost: b\r\nContent-Length: 0\r\n\r\n')
