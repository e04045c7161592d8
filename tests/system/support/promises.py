"""Checks whether a shop has kept its promises, after the faults have ended."""
import subprocess
import threading
import time

from . import http
from .history import write_orders
from .shop import BIN, TIMEOUT_S

REQUEST_TIME = 4    # in seconds; more than the request-ms of a shop with steady=False: requests that a client has given up end within it


def bookstorectl(*arguments, seconds=3 * TIMEOUT_S):
    return subprocess.run([str(BIN / 'bookstorectl'), *map(str, arguments)], capture_output=True, text=True, timeout=seconds)


def order_book(shop, readers=4):
    """number -> order: every number from 1 up to the first that is not there, read through all frontends."""
    orders, failures = {}, []

    def read(first):
        connections = [http.Connection(f.address) for f in shop.of('frontend')]
        number = first
        try:
            while True:
                answer = connections[number % len(connections)].request('GET', f'/v1/orders/{number}', headers=shop.administrator, repeat=True)
                assert answer.status in (200, 404), f'order {number}: {answer.status} {answer.text}'
                if answer.status == 404:
                    return
                orders[number] = answer.json()
                number += readers
        except (OSError, AssertionError) as e:
            failures.append(repr(e))
        finally:
            for c in connections:
                c.close()
    threads = [threading.Thread(target=read, args=(i + 1,)) for i in range(readers)]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    assert not failures, failures
    return orders


def audited_orders(shop, seconds=TIMEOUT_S):
    """The order book, after the last purchase has ended, the order leader has recorded the interrupted ones, and an audit has
    found no disagreement."""
    shop.wait_ready(seconds)
    time.sleep(REQUEST_TIME)
    secret = [f'--secret-file={shop.secret_file}'] if shop.secret_file else []
    audit = bookstorectl('audit', f'--config={shop.config}', f'--wait={seconds}', *secret)
    assert audit.returncode == 0, f'audit: {audit.returncode}\n{audit.stdout}{audit.stderr}'
    return order_book(shop)


def check_promises(test, shop, recorders, history, orders, folder):
    """Asserts every promise that can be seen from outside."""
    test.assertEqual([], recorders.wrong)
    test.assertEqual(list(range(1, len(orders) + 1)), sorted(orders), 'order numbers have gaps')
    keys = {order['key']: number for number, order in orders.items()}
    test.assertEqual(len(orders), len(keys), 'a key has two orders')
    lost = {key: number for key, number in recorders.answered.items() if keys.get(key) != number}
    test.assertEqual({}, lost, 'answered, but not on record')

    history.write(folder / 'history.jsonl', orders)
    write_orders(folder / 'orders.jsonl', orders)
    check = bookstorectl('check-history', folder / 'history.jsonl', f'--orders={folder}/orders.jsonl')
    test.assertEqual(0, check.returncode, check.stdout + check.stderr)
