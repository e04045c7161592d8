#!/usr/bin/env python3
"""Lets the programs of release 0.3.0 write the folder `orders`, for tests/system/upgrades/released_orders_test.py.

Usage: SHOP_BIN=FOLDER-OF-THE-PROGRAMS tests/releases/make_orders.py
"""
import argparse
import importlib
import json
import random
import sys
import tarfile
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / 'system'))
data, shops, clocks = map(importlib.import_module, ('support.released_orders', 'support.shop', 'time_test'))
BOOK, MAP, NOVEL, ATLAS = data.BOOK, data.MAP, data.NOVEL, data.ATLAS
BOOKS = [{'id': BOOK, 'title': 'Book', 'topic': 't', 'cost': 1070, 'stock': 1000},
         {'id': MAP, 'title': 'Map', 'topic': 't', 'cost': 1190, 'stock': 1000, 'tax_class': 'goods'},
         {'id': NOVEL, 'title': 'Novel', 'topic': 't', 'cost': 2140, 'stock': 0},
         {'id': ATLAS, 'title': 'Atlas', 'topic': 't', 'cost': 3333, 'stock': 0}]
CUSTOMER = {'name': 'A Reader', 'email': 'reader@books.example',
            'address': {'line1': 'Quay 1', 'city': 'Kiel', 'postal_code': '24103', 'country': 'DE'}}
Step = tuple[str, dict[str, Any]]
PAY: Step = ('payment', {})
SHIP: Step = ('shipment', {})
WRITE_OFF: Step = ('adjustments', {'write_off': True})


def lower(item: int, amount: int) -> Step:
    return 'adjustments', {'item': item, 'amount': -amount}


def take_back(item: int, copies: int, refund: int) -> Step:
    return 'returns', {'lines': [{'item': item, 'quantity': copies}], 'refund': refund}


def order(shop: Any, copies: dict[int, int], *steps: Step, delivery: str = 'pickup') -> str:
    lines = [{'item': item, 'quantity': quantity, 'wait': True} for item, quantity in copies.items()]
    made = data.send(shop, 'POST', '/v1/checkouts', lines=lines, delivery=delivery, customer=CUSTOMER)
    path = f'/v1/orders/{made["order"]}'
    for part, body in steps:
        data.send(shop, 'POST', f'{path}/{part}', **body)
    return path


def named_orders(shop: Any) -> dict[str, str]:
    return {'discounted': order(shop, {BOOK: 30}, lower(BOOK, 3210), SHIP),
            'discounted, ten back': order(shop, {BOOK: 30}, lower(BOOK, 3210), SHIP, take_back(BOOK, 10, 0)),
            'map refunded': order(shop, {BOOK: 1, MAP: 1}, PAY, SHIP, take_back(MAP, 1, 1190)),
            'map refunded, book lowered': order(shop, {BOOK: 1, MAP: 1}, PAY, SHIP, take_back(MAP, 1, 1190),
                                                lower(BOOK, 300)),
            'written off': order(shop, {BOOK: 1}, SHIP, WRITE_OFF),
            'written off, paid': order(shop, {BOOK: 1}, SHIP, WRITE_OFF, ('payment', {'amount': 1070})),
            'served': order(shop, {NOVEL: 1}, PAY),
            'waiting, paid': order(shop, {BOOK: 1, NOVEL: 1}, PAY),
            'waiting, discounted': order(shop, {NOVEL: 2}, lower(NOVEL, 428))}


def random_order(shop: Any, rng: random.Random) -> None:
    """The shop refuses some of the steps."""
    copies = {BOOK: rng.randint(1, 4), rng.choice([MAP, MAP, ATLAS]): rng.randint(1, 3)}
    path = order(shop, copies, delivery=rng.choice(['pickup', 'post']))
    for _ in range(7):
        item, amount = rng.choice(list(copies)), rng.randint(1, 1500)
        steps: list[Step] = [PAY, SHIP, ('payment', {'amount': amount, 'method': 'cash'}), lower(item, 1 + amount // 3),
                             take_back(item, 1, 0), take_back(item, 1, amount),
                             ('returns', {'lines': [], 'refund': amount})]
        part, body = rng.choice([*steps * 4, WRITE_OFF, WRITE_OFF, ('cancellation', {'refund': 'later'})])
        assert data.attempt(shop, 'POST', f'{path}/{part}', **body).status in (200, 201, 409)


def deliver(shop: Any, item: int, copies: int) -> str:
    booked = data.send(shop, 'POST', '/v1/book-batches', purpose='delivery', books=[{'id': item, 'stock': copies}])
    return f'/v1/imports/{booked["import"]}'


def trade(shop: Any) -> dict[str, str]:
    data.send(shop, 'PATCH', '/v1/settings', invoices='always', seller=['A seller'], tax_number='DE123',
              unpaid_per_client_max=0, mails_per_address_max=0)
    for item in (NOVEL, ATLAS):
        data.send(shop, 'PATCH', f'/v1/books/{item}', orderable=100, arrives='2-4')
    paths = {**named_orders(shop), 'delivery': deliver(shop, NOVEL, 1)}
    rng = random.Random(1)
    for prices in ('without-tax', 'with-tax'):
        data.send(shop, 'PATCH', '/v1/settings', prices=prices)
        for _ in range(15):
            random_order(shop, rng)
        data.send(shop, 'POST', deliver(shop, ATLAS, 2) + '/undo')
        data.send(shop, 'PATCH', f'/v1/books/{ATLAS}', stock=5)
    return paths


def main() -> None:
    argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    folder = Path(__file__).with_name('orders')
    folder.mkdir()
    with shops.Shop(1, 1, 1, data.SETTINGS, books=BOOKS) as shop:
        environment = clocks.clock_ahead(shop.folder, 50 * 365)     # so that nothing is due when a test opens the data
        for process in shop.processes.values():
            process.start(environment=environment)
        shop.wait_settled()
        shown = {'paths': trade(shop), 'accounts': data.accounts_of(shop)}
        (folder / 'killed.json').write_text(json.dumps(shown, ensure_ascii=False, separators=(',', ':')) + '\n')
        with tarfile.open(folder / 'killed.tar.xz', 'w:xz') as archive:
            for process in shop.processes.values():
                process.kill()
            for process in shop.processes.values():
                if process.data.exists():
                    archive.add(process.data, process.name)


if __name__ == '__main__':
    main()
