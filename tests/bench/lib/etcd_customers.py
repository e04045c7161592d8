"""The customers of tests/bench/partial-faults at etcd: the nearest thing to a page, a checkout and an order."""
import base64
import uuid

from customers import Customer, run

CLIENT_PORT = 2379


def visit(customer: Customer) -> None:
    key = base64.b64encode(uuid.uuid4().bytes).decode()
    # A member answers a serializable read alone, as a frontend answers from its cache.
    customer.ask('page', '/v3/kv/range', {'key': key, 'serializable': True})
    customer.ask('checkout', '/v3/kv/put', {'key': key, 'value': base64.b64encode(bytes(200)).decode()})
    customer.ask('order', '/v3/kv/range', {'key': key})


if __name__ == '__main__':
    run(CLIENT_PORT, visit)
