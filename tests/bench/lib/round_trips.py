"""The client of tests/bench/round-trips: round_trips.py shop|etcd ROUND_TRIP_MS ADDRESS..."""
import base64
import json
import statistics
import sys
import time
import uuid

from customers import BOOK, CART, PUBLIC_PORT, Customer
from etcd_customers import CLIENT_PORT

VISITS = 12
QUIET_S = 0.3   # until the work that follows a write has ended


def visit_shop(customer: Customer) -> None:
    def check_out(kind: str) -> tuple[str, str]:
        time.sleep(QUIET_S)
        key = str(uuid.uuid4())
        return f'/v1/orders/{json.loads(customer.ask(kind, "/v1/checkouts", CART, key))["order"]}', key

    order, key = check_out("a checkout after the book's page")
    customer.ask('reading an order at once', order, key=key)
    time.sleep(QUIET_S)
    customer.ask('reading an order later', order, key=key)
    check_out('a checkout of a book that is not cached')
    customer.ask('a page after a sale', f'/?book={BOOK}')


def visit_etcd(customer: Customer) -> None:
    key = base64.b64encode(uuid.uuid4().bytes).decode()
    customer.ask('etcd: a write', '/v3/kv/put', {'key': key, 'value': base64.b64encode(bytes(200)).decode()})
    customer.ask('etcd: a linearizable read', '/v3/kv/range', {'key': key})


def main(system: str, round_trip_ms: str, *addresses: str) -> None:
    port, visit = (PUBLIC_PORT, visit_shop) if system == 'shop' else (CLIENT_PORT, visit_etcd)
    customers = [Customer(address, port, bound_s=0) for address in addresses]   # a failed request ends the run
    for customer in customers:
        visit(customer)     # opens connections and fills caches
        customer.requests.clear()
        for _ in range(VISITS):
            visit(customer)
    for kind in sorted({request.kind for request in customers[0].requests}):
        trips = [statistics.mean(r.ended - r.began for r in customer.requests if r.kind == kind)
                 * 1000 / int(round_trip_ms) for customer in customers]
        print(f'| {kind} |', *(f'{figure:.2f} |' for figure in (*trips, statistics.mean(trips))))


if __name__ == '__main__':
    main(*sys.argv[1:])
