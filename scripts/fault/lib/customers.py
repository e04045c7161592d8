"""The customers of three-hosts.sh. Each stays with one host, and browses a page, checks out and reads the order.

    customers.py ROUNDS BOUND_SECONDS ADDRESS...     until the file ROUNDS.stop exists

Then the program prints a table with a row for each round, and a line for each broken promise. A line of ROUNDS has
these fields with tabs between them: the name, the hosts with the fault, the times of `Round` in ms of the uptime, and
"yes" if the fault may slow down writes. Each visit holds a shared lock on ROUNDS, so a drill can act between visits.
"""
import fcntl
import http.client
import json
import math
import statistics
import sys
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

CUSTOMERS_PER_HOST = 2
PAUSE_S = 0.1     # between two visits, and before a request is repeated
TIMEOUT_S = 3.5   # a little more than the shop's request-ms
GRACE_S = 5       # the one wait that a fault may cause at a healthy host
SLOWDOWN_MAX = 2
PUBLIC_PORT = 8080
BOOK = 1
CART = {'lines': [{'item': BOOK, 'quantity': 1}], 'delivery': 'pickup', 'payment': 'later',
        'customer': {'name': 'A Reader', 'email': 'reader@mail.example'}}
HEADING = (f'| fault | failed in the first {GRACE_S} s | failed later | longest wait, ms | median checkout, ms '
           '| in the healthy shop, ms |\n|---|---:|---:|---:|---:|---:|')


def now() -> float:
    return time.clock_gettime(time.CLOCK_BOOTTIME)    # the clock of /proc/uptime


@dataclass
class Request:
    """One request with all its repetitions."""
    kind: str
    began: float
    ended: float = math.inf
    failures: list[tuple[float, str]] = field(default_factory=list)     # when, and why


class GaveUp(Exception):
    """A request has failed for longer than the bound."""


class Customer:
    def __init__(self, address: str, port: int, bound_s: float) -> None:
        self.connection = http.client.HTTPConnection(address, port, timeout=TIMEOUT_S)
        self.bound_s = bound_s
        self.requests: list[Request] = []
        self.orders: dict[str, int] = {}    # by key

    def ask(self, kind: str, target: str, body: object = None, key: str = '') -> bytes:
        """Repeats the request until it succeeds. A request with a body is a POST."""
        request = Request(kind, now())
        self.requests.append(request)
        headers = {'Content-Type': 'application/json'} | ({'Idempotency-Key': key} if key else {})
        method, content = ('GET', None) if body is None else ('POST', json.dumps(body).encode())
        while True:
            try:
                self.connection.request(method, target, content, headers)
                response = self.connection.getresponse()
                answer = response.read()
                if response.status in (200, 201):
                    request.ended = now()
                    return answer
                why = f'status {response.status}'
            except (OSError, http.client.HTTPException) as error:
                self.connection.close()
                why = str(error)
            request.failures.append((now(), f'{kind}: {why}'))
            if now() > request.began + self.bound_s:
                raise GaveUp(f'{self.connection.host}{target} has failed for {self.bound_s:.0f} s: {why}')
            time.sleep(PAUSE_S)


@dataclass
class Round:
    name: str
    faulty: list[int]   # one host, or the two ends of a link
    may_slow_writes: bool
    healthy_from: float
    healthy_until: float
    began: float
    repaired: float
    whole: float

    @staticmethod
    def parse(line: str) -> 'Round':
        name, hosts, times, *more = line.split('\t')
        return Round(name, [int(host) for host in hosts.split()], more == ['yes'],
                     *(int(ms) / 1000 for ms in times.split()))


def median_checkout(requests: list[Request], since: float, until: float) -> float:
    """Infinite if no checkout has ended in that time."""
    times = [r.ended - r.began for r in requests if r.kind == 'checkout' and since <= r.ended <= until]
    return statistics.median(times or [math.inf])


class Felt:
    """What the customers of one host felt in one round. Failures and waits count until the shop is whole again."""

    def __init__(self, requests: list[Request], fault: Round) -> None:
        self.may_be_slower = fault.may_slow_writes
        settled = fault.began + GRACE_S
        failures = [failure for request in requests for failure in request.failures]
        self.failed_early = [why for at, why in failures if fault.began <= at < settled]
        self.failed_later = [f'{why}, after {at - fault.began:.1f} s' for at, why in sorted(failures)
                             if settled <= at <= fault.whole]
        self.longest_wait = max((r.ended - r.began for r in requests
                                 if r.ended >= fault.began and r.began <= fault.whole), default=math.inf)
        self.median = median_checkout(requests, settled, fault.repaired)
        self.healthy_median = median_checkout(requests, fault.healthy_from, fault.healthy_until)

    def cells(self) -> list[str]:
        return [str(len(self.failed_early)), str(len(self.failed_later)), milliseconds(self.longest_wait, 0),
                milliseconds(self.median), milliseconds(self.healthy_median)]

    def harm(self) -> Iterator[str]:
        if self.failed_later:
            yield f'{len(self.failed_later)} requests failed after the first {GRACE_S} s ({self.failed_later[0]})'
        if self.longest_wait > GRACE_S:
            yield f'a customer waited for more than {GRACE_S} s'
        if math.inf in (self.median, self.healthy_median):
            yield 'no checkout was answered'
        elif self.median > SLOWDOWN_MAX * self.healthy_median and not self.may_be_slower:
            yield f'a checkout takes {milliseconds(self.median)} ms instead of {milliseconds(self.healthy_median)} ms'


def milliseconds(seconds: float, decimals: int = 1) -> str:
    return '-' if seconds == math.inf else f'{1000 * seconds:,.{decimals}f}'


def report(rounds: list[Round], hosts: list[list[Request]]) -> list[str]:
    """The table, and then the harm to healthy hosts. Each cell has all hosts, those with the fault first."""
    rows, harm = [HEADING], []
    for fault in rounds:
        order = fault.faulty + [host for host in range(len(hosts)) if host not in fault.faulty]
        felt = {host: Felt(hosts[host], fault) for host in order if host < len(hosts)}  # others have no frontend
        columns = zip(*(one.cells() for one in felt.values()))
        rows.append(f'| {fault.name} | ' + ' | '.join(' / '.join(column) for column in columns) + ' |')
        harm += [f'{fault.name}: at host {host}, {what}'
                 for host in felt if [host] != fault.faulty for what in felt[host].harm()]
    return rows + harm


def run(port: int, visit: Callable[[Customer], None]) -> list[Customer]:
    """Repeats the visit at each host of the command line until the drill ends, and prints the report."""
    rounds, bound_s, addresses = Path(sys.argv[1]), float(sys.argv[2]), sys.argv[3:]

    def keep_visiting(customer: Customer) -> str:
        try:
            while rounds.exists() and not rounds.with_suffix('.stop').exists():
                with rounds.open() as lock:
                    fcntl.flock(lock, fcntl.LOCK_SH)
                    visit(customer)
                time.sleep(PAUSE_S)
        except GaveUp as error:
            return str(error)
        return ''

    hosts = [[Customer(address, port, bound_s) for _ in range(CUSTOMERS_PER_HOST)] for address in addresses]
    customers = [customer for host in hosts for customer in host]
    with ThreadPoolExecutor(len(customers)) as threads:
        gave_up = [why for why in threads.map(keep_visiting, customers) if why]
    requests = [[request for customer in host for request in customer.requests] for host in hosts]
    print(*report([Round.parse(line) for line in rounds.read_text().splitlines()], requests), *gave_up, sep='\n')
    return customers


def buy(customer: Customer) -> None:
    key = str(uuid.uuid4())
    customer.ask('page', f'/?book={BOOK}')
    customer.orders[key] = json.loads(customer.ask('checkout', '/v1/checkouts', CART, key))['order']
    customer.ask('order', f'/v1/orders/{customer.orders[key]}', key=key)


def main() -> None:
    auditor = Customer(sys.argv[3], PUBLIC_PORT, float(sys.argv[2]))

    def stock() -> int:
        return int(json.loads(auditor.ask('stock', f'/v1/books/{BOOK}'))['stock'])

    before = stock()
    orders = {key: number for customer in run(PUBLIC_PORT, buy) for key, number in customer.orders.items()}
    try:
        for key, number in orders.items():  # only its own key opens an order, so no number was given out twice
            auditor.ask('order', f'/v1/orders/{number}', key=key)
        if (gone := before - stock()) != len(orders):
            print(f'{len(orders)} orders were answered, but {gone} copies have left the stock')
    except GaveUp as error:
        print(f'cannot read the answered orders and the stock: {error}')


if __name__ == '__main__':
    main()
