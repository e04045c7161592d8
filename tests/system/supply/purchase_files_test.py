"""Purchase prices come in with catalogues and delivery notes, and give the stock its value."""
import itertools
import random
import unittest

from support.following import CHECKOUT
from support.shelf import ShelfTest
from support.shop import Shop


class PurchaseFiles(ShelfTest):
    def paid(self, item: int) -> object:
        return self.ask('GET', f'/v1/books/{item}/supply').get('purchase_price')

    def value(self, topic: str) -> object:
        return self.ask('GET', f'/v1/reports/stock?topic={topic}')['total']['value']

    def test_a_catalogue_values_the_stock_and_its_export_reads_back(self) -> None:
        header = 'id,Title,Category,Price,Stock,Cost per item\n'
        self.send('import', header + '900,Weirs,rivers,20.00,10,11.60')
        self.assertEqual(11600, self.value('rivers'))
        self.assertIn('purchase_price 11.60 in the shop, 12.00 in the file',
                      self.send('import', header + '900,Weirs,rivers,20.00,10,12.00'))
        for form in ('csv', 'jsonl'):
            exported = self.ctl('export', 'books', '--supply', f'--format={form}')
            self.ctl('set', 900, 'purchase_price=1.00')
            self.send('import', exported, '--fields=purchase_price')
            self.assertEqual(1160, self.paid(900))

    def test_a_note_gives_a_discount_or_the_cost_of_a_line(self) -> None:
        item = self.add_book(topic='roads', cost=2000)
        self.send('restock', f'id,Qty,RRP,Discount\n{item},10,20.00,42%')
        self.assertEqual(1160, self.paid(item))
        self.send('restock', f'id,Qty,Extended cost\n{item},30,324.00')
        self.assertEqual((1080, 44000), (self.paid(item), self.value('roads')))

    def test_a_note_with_either_price_is_booked_and_a_correction_prices_it(self) -> None:
        item = self.add_book(topic='hills')
        note = f'id,Qty,Net\n{item},4,6.00'
        self.assertIn("'Net' may say what the shop pays", self.send('restock', note))
        self.assertEqual((4, None), (self.book(item)['stock'], self.paid(item)))
        options = f'--replaces={self.last_import()}', '--columns=purchase_price=Net'
        for _ in range(2):
            self.assertIn("4 came, at this note's purchase price", self.send('restock', note, *options))
            self.assertEqual((4, 2400), (self.book(item)['stock'], self.value('hills')))

    def test_a_price_above_the_selling_price_stops_all_batches(self) -> None:
        first, second = (self.add_book(title=title, topic='moors', cost=2000) for title in ('Peat', 'Heather'))
        note = f'id,Qty,RRP,Net Price\n{first},1,20.00,11.60\n{second},10,20.00,116.00'
        self.assertIn('line 3: the purchase price is above', self.send('restock', note, status=1))
        self.assertEqual(0, self.value('moors'))
        self.assertIn('total of the delivery: 1,171.60', self.send('restock', note, '--confirm=purchase-price'))
        catalogue = 'Title,Category,Price,Stock,Unit cost\nFen,fens,20.00,1,11.60\nMire,fens,20.00,1,116.00'
        self.assertIn('--confirm=purchase-price', self.send('import', catalogue, '--clients=1', status=1))
        self.assertIn('2 books added', self.send('import', catalogue, '--clients=1', '--confirm=purchase-price'))

    def test_rows_of_one_book_add_up_exactly_and_are_corrected(self) -> None:
        item = self.add_book(topic='dunes', cost=2000)
        self.send('restock', f'id,Qty,Unit cost\n{item},10,11.60\n{item},1,0.00')
        self.assertEqual((1160, 11600), (self.paid(item), self.value('dunes')))
        self.send('restock', f'id,Qty,Extended cost\n{item},200,538.92', f'--replaces={self.last_import()}')
        self.assertEqual(53892, self.value('dunes'))
        self.send('restock', f'id,Qty,Discount %\n{item},10,42\n{item},2,100')
        self.assertEqual(53892 + 11600, self.value('dunes'))


class Layouts(ShelfTest):
    """The shop's prices differ from the note's, and its books have an earlier purchase price."""
    tax = 0
    NAMES = {'list': ('RRP', 'List price', 'Price'), 'net': ('Net price', 'Unit cost', 'Net', 'Unit price'),
             'discount': ('Discount %', 'Rabatt'), 'total': ('Total', 'Line total', 'Extended cost', 'Amount')}

    def value(self) -> int:
        return int(self.ask('GET', '/v1/reports/stock')['total']['value'])

    def test_the_value_grows_by_the_invoices_sum_or_the_shop_asks(self) -> None:
        seed = 7 + self.tax
        chance = random.Random(seed)
        lines = []
        for title in 'Weirs', 'Locks':
            copies, plain, off = chance.randint(2, 30), 100 * chance.randint(12, 25), chance.choice((35, 40, 42))
            net = plain * (100 - off) // 100
            item = self.add_book(title=title, cost=3000, stock=1, purchase_price=777)
            lines.append({'id': item, 'Qty': copies, 'list': plain * (100 + self.tax) // 100, 'net': net,
                          'discount': 100 * off, 'total': copies * net})
        booked = 0
        # A discount needs a price of the note, since the shop's differs. A list price alone names no cost.
        subsets = [one for size in range(1, 5) for one in itertools.combinations(self.NAMES, size)
                   if {'net', 'total'} & set(one) or one == ('list', 'discount')]
        for subset in subsets * 3:
            names = {'id': 'id', 'Qty': 'Qty'} | {kind: chance.choice(self.NAMES[kind]) for kind in subset}
            if names.get('net') == 'Unit price' and subset == ('net', 'discount'):
                names['net'] = 'Net'  # a discount applies to a plain price
            order = chance.sample(list(names), len(names))
            rows = [[f'{line[kind] / 100:.2f}' if kind in subset else str(line[kind]) for kind in order]
                    for line in lines]
            note = '\n'.join(','.join(row) for row in [[names[kind] for kind in order], *rows])
            with self.subTest(seed=seed, note=note):
                said, before = self.send('restock', note, '--dry-run', status=None), self.value()
                if 'may say what the shop pays' in said or '--rows=' in said or '--columns=stock' in said:
                    continue
                self.send('restock', note, '--confirm=repeated-delivery')
                self.assertEqual(sum(line['total'] for line in lines), self.value() - before)
                booked += 1
        self.assertGreater(booked, 2 * len(subsets))


class LayoutsWithTax(Layouts):
    tax = 7

    @classmethod
    def setUpClass(cls) -> None:
        settings = CHECKOUT.replace('[shop]\n', '[shop]\nstart-empty = yes\n') + 'tax = books 7\n'
        cls.shop = cls.enterClassContext(Shop(1, 1, 1, settings, steady=True))
        cls.shop.start()


if __name__ == '__main__':
    unittest.main()
