"""The list to reorder in a shop that has sold more titles than one sales report holds."""
import datetime
import unittest

from support.shop import Shop, wait_until

TITLES, SOLD_OUT = 50_100, (1, 10_000, 10_001, 10_002, 50_100)


class ReorderPages(unittest.TestCase):
    def test_each_page_has_the_sales_of_its_books(self) -> None:
        books = [{'id': item, 'title': 'B', 'topic': 't', 'cost': 5, 'stock': 1 if item in SOLD_OUT else 2}
                 for item in range(1, TITLES + 1)]
        with Shop(1, 1, 1, '[http]\nrequest-ms = 60000\n', books=books) as shop:
            shop.start()
            for first in range(1, TITLES, 100):
                shop.bought(*((item, 1) for item in range(first, first + 100)))
            wait_until(lambda: shop.get('/v1/suppliers').status == 200, what='ledger.db')
            listed, after = [], 0
            while after is not None:
                page = shop.get(f'/v1/reorder?limit=3&after={after}').json()
                listed += [(book['item'], book['sold']) for book in page['books']]
                after = page['next']
            self.assertEqual([(item, 1) for item in SOLD_OUT], listed)
            self.assertEqual([1] * 4, [book['sold'] for book in
                                       shop.get('/v1/reorder?all=true&limit=4&after=30000').json()['books']])
            self.assertEqual(422, shop.get(f'/v1/reports/sales?by=book&from={datetime.date.today().year - 1}-12-01'
                                           f'&to={datetime.date.today().year + 1}-01-31').status)


if __name__ == '__main__':
    unittest.main()
