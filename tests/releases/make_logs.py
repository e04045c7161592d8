#!/usr/bin/env python3
"""Writes the files *.commands, which tests/unit/shop/replay_test.cpp replays.

    tests/releases/make_logs.py extract RELEASE
        copies the committed commands out of the release's killed shop
    SHOP_BIN=FOLDER-OF-THE-PROGRAMS tests/releases/make_logs.py record NAME LEVEL...
        lets a release trade at each of these feature levels in turn, and keeps the log of its catalog
"""
import argparse
import importlib
import random
import struct
import sys
import tempfile
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / 'system'))
releases, shops, stripes, data = (importlib.import_module(f'support.{name}')
                                  for name in ('releases', 'shop', 'stripe', 'released_orders'))
SETTINGS = data.SETTINGS + ('payment = stripe\nunpaid-per-client-max = 50\nmails-per-address-max = 0\n'
                            '[health]\ninterval-ms = 50\ntimeout-ms = 50\n')
CUSTOMER = {'name': 'A Reader', 'email': 'reader@books.example',
            'address': {'line1': 'Quay 1', 'city': 'Kiel', 'postal_code': '24103', 'country': 'DE'}}
Step = tuple[str, dict[str, Any]]
SHIP: Step = ('shipment', {})
WRITE_OFF: Step = ('adjustments', {'write_off': True})


def write_log(file: Path, group_folder: Path, *states: dict[str, Any]) -> None:
    """Each command follows its length. A length of 0 precedes the digest at that point."""
    batches = {index: batch for record in releases.records(group_folder) for index, _, batch in record.entries}
    digests = {state['version']: int(state['digest'], 16) for state in states}
    with open(file, 'xb') as out:
        for index in range(1, max(digests) + 1):
            out.writelines(struct.pack('<I', len(command)) + command for command in batches[index])
            if index in digests:
                out.write(struct.pack('<IQ', 0, digests[index]))


def extract(release: str) -> None:
    with tempfile.TemporaryDirectory() as folder:
        shown = releases.unpack(release, 'killed', folder)
        for group in ('catalog', 'order'):
            replica = next(path for path in sorted(Path(folder).glob(f'{group}-*')) if path.name != shown['behind'])
            write_log(releases.RELEASES / release / f'{group}.commands', replica / group, shown[group])


def isbn(number: int) -> str:
    digits = f'9781{number:08}'
    return digits + str(-sum(int(digit) * (3 if i % 2 else 1) for i, digit in enumerate(digits)) % 10)


class Trade:
    """The shop refuses many of the requests. Later levels go on with the books and orders of earlier ones."""

    def __init__(self, shop: Any, stripe: Any) -> None:
        self.shop, self.stripe, self.rng, self.keys = shop, stripe, random.Random(1), 0
        self.items: list[int] = []
        self.imports: list[int] = []
        self.orders: list[tuple[str, list[int], str]] = []     # path, items, page of the payment

    def send(self, method: str, target: str, /, **body: Any) -> Any:
        self.keys += 1
        answer = self.shop.frontend().request(method, target, body or None,
                                              {'Idempotency-Key': f'key-of-request-{self.keys:05}'}, repeat=False)
        return answer.json() if answer.status in (200, 201) else {}

    def add(self, **members: Any) -> int:
        number = self.keys
        book = {'title': f'Book {number}', 'topic': 't', 'cost': 1070, 'stock': 0, **members}
        return int(self.send('POST', '/v1/books', **book).get('id', 1))

    def upload(self, *rows: dict[str, Any], **members: Any) -> int:
        booked = self.send('POST', '/v1/book-batches', books=rows, **members)
        self.imports += [booked['import']] if booked.get('import') else []
        return int(booked.get('import') or 1)

    def undo(self, upload: int) -> None:
        self.send('POST', f'/v1/imports/{upload}/undo')

    def order(self, *lines: dict[str, Any], payment: str = 'later') -> str:
        made = self.send('POST', '/v1/checkouts', lines=lines, payment=payment, customer=CUSTOMER,
                         delivery=self.rng.choice(['pickup', 'post']))
        page = made.get('payment_url', '')
        if page and self.stripe.pay(page):
            target = f'/v1/checkouts/{made["checkout"]}'
            made['order'] = shops.wait_until(lambda: self.send('GET', target).get('order'))
        path = f'/v1/orders/{made.get("order", 1)}'
        self.orders += [(path, [line['item'] for line in lines], page)] if made else []
        return path

    def steps(self, path: str, *steps: Step) -> None:
        for part, body in steps:
            self.send('POST', f'{path}/{part}', **body)

    def random_row(self, level: int) -> dict[str, Any]:
        pick, work = self.rng.choice, self.rng.randrange(3)
        choices: dict[str, list[Any]] = {
            'title': [f'The Work {level}{work}', f'The Work {level}{work}', f'Work {level}{work}, The'],
            'isbn': [isbn(100 * level + work)],
            'authors': [['Ann Ash', 'Bo Birch'], ['Ann Ash and Bo Birch'], ['Ash, Ann']],
            'variant': ['', '', 'Cloth', 'Vol. 2', 'Cloth, Vol. 2'], 'cost': [900, 1000], 'stock': [0, 1, 3]}
        if level >= 11:
            choices['condition'] = ['', '', '', 'Good', 'New']
        row = {name: pick(values) for name, values in choices.items() if self.rng.random() < 0.8}
        if self.rng.random() < 0.15:
            row['id'] = pick(self.items) + self.rng.randrange(25)
        return {'topic': 't', **{name: value for name, value in row.items() if value != ''}}

    def change_books(self, level: int) -> None:
        pick, item, copies = self.rng.choice, self.rng.choice(self.items[-4:]), self.rng.randrange(6)
        purpose = pick([{}, {'update': True}, {'update': True, 'update_stock': True},
                        *([{'purpose': name} for name in ('prices', 'count', 'delivery')] if level >= 11 else [])])
        kind = self.rng.randrange(8)
        if kind < 3:
            self.upload(*(self.random_row(level) for _ in range(pick([1, 2, 3]))), **purpose)
        elif kind == 3:
            self.upload({'id': item, 'stock': copies}, **purpose)
        elif kind == 4:
            self.undo(pick(self.imports[-3:] or [1]))
        elif kind == 5:
            self.send('PATCH', f'/v1/books/{item}', stock=copies)
        else:
            change = pick([{'counted': copies}, {'delta': copies - 1}])
            self.send('POST', '/v1/stock-changes', changes=[{'item': item, **change}])

    def change_order(self, orders: list[tuple[str, list[int], str]]) -> None:
        path, items, _ = self.rng.choice(orders)
        line, amount = [{'item': self.rng.choice(items), 'quantity': 1}], self.rng.randint(1, 1500)
        steps: list[Step] = [
            ('payment', {}), ('shipment', {}), ('invoices', {}), ('payment', {'amount': amount, 'method': 'cash'}),
            ('returns', {'lines': line}), ('returns', {'lines': line, 'refund': amount}), ('undo', {}),
            ('returns', {'lines': [], 'refund': amount}),
            ('adjustments', {'item': items[0], 'amount': -1 - amount // 4})]
        self.steps(path, self.rng.choice([*steps * 2, WRITE_OFF, ('cancellation', {})]))

    def at_random(self, level: int) -> None:
        earlier = list(self.orders)
        self.items += [self.add(stock=4, cost=1190, tax_class='goods'), self.add(stock=30), self.add(stock=2)]
        if level >= 11:
            self.items.append(self.add(orderable=50, arrives='2-4'))
        for turn in range(60):
            if turn % 6 == 0:
                lines = [{'item': item, 'quantity': self.rng.randint(1, 2), **({'wait': True} if level >= 11 else {})}
                         for item in self.rng.sample(self.items[-4:], 2)]
                self.order(*lines, payment=self.rng.choice(['later', 'later', 'stripe']))
            self.change_books(level)
            if self.orders:
                self.change_order(earlier if earlier and turn % 4 == 0 else self.orders[-4:])

    def rare_books(self, level: int) -> None:
        full, two = isbn(100 * level + 50), isbn(100 * level + 51)
        variants = [self.add(isbn=full, title='Many', variant=f'Copy {n}') for n in range(10)]
        self.upload({'isbn': full, 'title': 'Many', 'topic': 't', 'cost': 5, 'variant': 'Eleventh'})
        self.send('PATCH', f'/v1/books/{variants[0]}', listed=False)
        self.add(isbn=full, title='Many', variant='Twelfth')
        plain = self.add(isbn=two, title='Two', variant='Paperback')
        self.add(isbn=two, title='Two', variant='Signed')
        self.send('POST', '/v1/stock-changes', changes=[{'isbn': two, 'delta': 1}])
        self.send('POST', '/v1/orders', lines=[{'item': plain, 'quantity': 1}], expected_total=1)
        self.upload({'isbn': two, 'cost': 7}, {'isbn': two, 'cost': 8}, purpose='prices')

        self.upload({'isbn': two, 'variant': 'Paperback', 'cost': 7}, {'isbn': two, 'cost': 7}, purpose='prices')
        self.upload(*({'title': f'{name} {level}', 'topic': 't', 'cost': 5} for name in ('Émile', 'Emile')))
        self.add(title=f'Mint {level}', condition='New')
        self.upload({'title': f'Mint {level}', 'topic': 't', 'cost': 1070})
        self.add(sku=f'S{level}', variant='Cloth')
        self.upload({'sku': f'S{level}', 'variant': 'Vol. 2'}, update=True)

        item = self.add()
        upload = self.upload({'id': item, 'stock': 2}, update_stock=True)
        self.steps(self.order({'item': item, 'quantity': 2}), SHIP)
        self.undo(upload)
        for leaves in (True, False):    # the copies of an upload that is undone
            upload = self.upload({'id': item, 'stock': 2}, update_stock=True)
            path = self.order({'item': item, 'quantity': 2})
            if leaves:
                self.send('POST', f'{path}/shipment')
            self.upload({'id': item, 'stock': 1}, purpose='count')
            self.undo(upload)
        self.undo(self.upload({'title': f'Never ordered {level}', 'topic': 't', 'cost': 5, 'stock': 3}))
        first, _ = (self.upload({'id': item, 'cost': cost}, update=True) for cost in (901, 902))
        self.undo(first)

    def rare_orders(self, level: int) -> None:
        item = self.add(stock=50)
        other = self.add(stock=50, cost=1190, tax_class='goods')
        overpay: Step = ('payment', {'amount': 3000})
        for steps in ([overpay, WRITE_OFF], [overpay, ('cancellation', {'refund': 'later'}), WRITE_OFF],
                      [SHIP, WRITE_OFF, ('payment', {'amount': 58})], [SHIP, ('undo', {}), ('invoices', {})],
                      [('payment', {'amount': 700, 'method': 'cash'}), ('payment', {}), SHIP,
                       ('returns', {'refund': 2000})]):
            self.steps(self.order({'item': item, 'cost': 999}, {'item': other}), *steps)
        self.send('POST', '/v1/staff', name=f'owner {level}', role='owner')

    def rare_queues(self) -> None:
        def awaited(**members: Any) -> dict[str, Any]:
            return {'item': self.add(**{'orderable': 9, 'arrives': '2-4', **members}), 'wait': True}
        for arrives in ('2-4', '2099-04-15'):
            line = awaited(stock=2, arrives=arrives)
            self.order({**line, 'quantity': 3})
            self.upload({'id': line['item'], 'stock': 1}, update_stock=True)
            for _ in range(2):
                self.send('PATCH', f'/v1/books/{line["item"]}', stock=5)
        for more in ([], [{'item': self.add(stock=1)}]):    # the shop has kept money when a book goes out of print
            line, back = awaited(), {'item': self.add(stock=1), 'quantity': 1}
            self.steps(self.order(back, line, *more, payment='stripe'), ('returns', {'lines': [back]}))
            self.send('PATCH', f'/v1/books/{line["item"]}', arrives='never')
        path = self.order(awaited(), payment='stripe')
        self.stripe.act(self.orders[-1][2], 'refund', self.send('GET', path)['total'])
        shops.wait_until(lambda: self.send('GET', path)['refunded'])

    def rare_cards(self) -> None:
        self.send('PATCH', '/v1/settings', codes=[{'code': 'TEN', 'amount': 1000}], prices='without-tax')
        item, cash = self.add(stock=50, cost=1030, sku='GOODS-1'), [{'method': 'cash'}]
        card = self.send('POST', '/v1/gift-cards', code='FIRST-CODE-OF-A-CARD', amount=500)['card']
        for code in ('SECOND-CODE', 'THIRD-CODE'):
            self.send('POST', f'/v1/gift-cards/{card}/replacement', code=code)
        for code in ('FIRST-CODE-OF-A-CARD', 'SECOND-CODE', 'GOODS-1'):
            self.send('POST', '/v1/sales', gift_cards=[{'code': code, 'amount': 100}], payments=cash)
        self.send('POST', '/v1/sales', lines=[{'item': item}], code='UNKNOWN', payments=cash)
        self.send('POST', '/v1/sales', lines=[{'item': item}], payments=cash, tendered=5_000_000)
        cart = {'lines': [{'item': item}], 'customer': CUSTOMER, 'delivery': 'pickup'}
        for _ in range(2):      # the second finds the card empty
            self.send('POST', '/v1/checkouts', **cart, payment='later', gift_card='THIRD-CODE')
        self.send('POST', '/v1/checkouts', **cart, payment='stripe', code='TEN')
        self.send('POST', '/v1/checkouts', **cart, payment='stripe', code='TEN', gift_card='SECOND-CODE')
        for till in ('front', 'Front'):
            self.send('POST', f'/v1/tills/{till}/movements', amount=-500_000)
            self.send('POST', f'/v1/tills/{till}/closings', counted=900_000, left=0)

        line = [{'item': item, 'quantity': 1}]
        refunds: list[Step] = [('returns', {'lines': line, 'refund': 1030}), ('returns', {'lines': [], 'refund': 300}),
                               ('adjustments', {'item': item, 'amount': -300, 'refund': {}})]
        for refund in refunds:
            for shipment in ([], [SHIP]):
                path = self.order({'item': item, 'quantity': 2})
                self.steps(path, ('payment', {'method': 'cash'}), *shipment, ('invoices', {}), refund)
                for made in self.send('GET', path).get('refunds', []):
                    self.send('DELETE', f'{path}/refunds/{made["id"]}')

        early = [{'item': self.add(stock=9, published='2099-07-01')}]
        self.send('POST', '/v1/orders', lines=early)
        self.send('POST', '/v1/orders', reservation=self.send('POST', '/v1/reservations', lines=early)['reservation'])
        self.steps(self.order(*early), ('withdrawal', {}))

    def run(self, level: int) -> None:
        if level >= 10:
            self.send('PATCH', '/v1/settings', seller=['A seller'], tax_number='DE123',
                      **({'prices': 'without-tax' if level == 12 else 'with-tax'} if level >= 11 else {}))
        self.rare_books(level)
        self.rare_orders(level)
        if level >= 11:
            self.rare_queues()
        if level >= 14:
            self.rare_cards()
        self.at_random(level)


def record(name: str, levels: list[int]) -> None:
    with shops.Shop(1, 1, 1, SETTINGS) as shop, stripes.StripeStandIn(stripes.events_of(shop), rate=1000) as stripe:
        shop.arguments += stripe.options(shop.folder)
        trade, states = Trade(shop, stripe), []
        for level in levels:
            shop.start(f'--consensus.feature-level-max={level}')
            trade.run(level)
            states.append(shop['catalog', 0].get('/heartbeat').json())
            for process in shop.processes.values():
                process.stop()
        (releases.RELEASES / name).mkdir(exist_ok=True)
        write_log(releases.RELEASES / name / 'catalog.commands', shop['catalog', 0].data / 'catalog', *states)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('action', choices=('extract', 'record'))
    parser.add_argument('name')
    parser.add_argument('levels', type=int, nargs='*')
    given = parser.parse_args()
    if given.action == 'extract':
        extract(given.name)
    else:
        record(given.name, given.levels)


if __name__ == '__main__':
    main()
