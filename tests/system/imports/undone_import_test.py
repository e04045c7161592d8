"""A shop whose import of a new book is undone can still be backed up and restarted."""
import unittest

from support.following import ctl
from support.shop import Shop

ROW = {'title': 'Never Ordered', 'topic': 'sea', 'cost': 1070, 'stock': 3}


class UndoneImport(unittest.TestCase):
    def add_and_undo(self, shop: Shop) -> int:
        added = shop.post('/v1/book-batches', {'books': [ROW]}).json()
        self.assertTrue(shop.post(f'/v1/imports/{added["import"]}/undo').json()['undone'])
        return added['results'][0]['item']

    def check_state(self, shop: Shop, item: int) -> None:
        ctl(shop, 'backup', shop.folder / 'backup.shop')
        catalog = shop['catalog', 0]
        catalog.stop()
        catalog.log.unlink()
        shop.restart('catalog', 0)
        self.assertNotIn('damaged', catalog.log.read_text())
        shop.post('/v1/book-batches', {'books': [{**ROW, 'stock': 2}]})
        self.assertEqual(2, shop.get(f'/v1/books/{item}').json()['stock'])

    def test_the_stored_state_matches_its_digest(self) -> None:
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            shop.start()
            self.check_state(shop, self.add_and_undo(shop))


if __name__ == '__main__':
    unittest.main()
