"""Purchase prices come in with catalogues and delivery notes, and give the stock its value."""
import unittest

from support.shelf import ShelfTest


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
        self.assertIn('4 came at another purchase price', self.send('restock', note, *options))
        self.assertIn('0 books corrected', self.send('restock', note, *options))
        self.assertEqual((4, 2400), (self.book(item)['stock'], self.value('hills')))


if __name__ == '__main__':
    unittest.main()
