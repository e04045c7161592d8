"""`bookstorectl recover` after a majority is lost for good, on real processes."""
import shutil
import subprocess
import unittest

from support.entries import all_orders, explained_journal, journal_of, read, stock_of, types
from support.promises import bookstorectl
from support.shop import BIN, QUICK_ELECTIONS, TIMEOUT_S, Shop, wait_until


def orders_at(replica):
    return replica.get('/v1/orders').json()['orders']


class Recover(unittest.TestCase):
    def setUp(self):
        self.shop = Shop(catalogs=3, orders=3, frontends=1, settings=QUICK_ELECTIONS).__enter__()
        self.addCleanup(self.shop.__exit__, None, None, None)
        self.shop.start()

    def recover(self, role, id_, *arguments, status=0, typed=''):
        done = subprocess.run([str(BIN / 'bookstorectl'), f'--config={self.shop.config}', 'recover', str(self.shop[role, id_].data), *arguments],
                              capture_output=True, text=True, timeout=TIMEOUT_S, input=typed)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return done.stderr if status else done.stdout

    def lose(self, role, *ids):
        for i in ids:
            self.shop.kill(role, i)
            shutil.rmtree(self.shop[role, i].data)

    def rejoin(self, role, *ids):
        for i in ids:
            self.shop.restart(role, i, '--first-start=0')
        wait_until(lambda: self.shop.voters(role), what='three voters')

    def test_the_shop_goes_on_from_what_is_left_of_both_groups(self):
        for i in range(5):
            self.shop.bought((1, 1), key=f'key-{i}')
        self.shop.wait_agreement()
        wait_until(lambda: all(len(orders_at(p)) == 5 for p in self.shop.of('order')), what='all orders everywhere')
        version = read(self.shop, '/v1/books/2')['version']
        for role in ('catalog', 'order'):
            self.lose(role, 1, 2)
        for role in ('catalog', 'order'):
            replica = self.shop[role, 0]
            self.assertIn('used by process', self.recover(role, 0, status=1))
            replica.stop()
            self.assertIn('--others-are-gone', self.recover(role, 0, status=1))
            self.assertIn('not confirmed', self.recover(role, 0, '--others-are-gone', status=1, typed='no\n'))
            said = self.recover(role, 0, '--others-are-gone', typed=f'{role}\n')
            self.assertIn('Possible losses', said)
            self.assertIn('generation 1', said)
        for role in ('catalog', 'order'):
            self.shop[role, 0].start()
        self.shop.bought((2, 1), key='after')
        # Far above all that those who are lost can have used.
        shown = self.shop.get('/v1/books/2')
        self.assertGreater(shown.json()['version'], version + 1_000_000)
        for role in ('catalog', 'order'):
            self.rejoin(role, 1, 2)
        self.assertEqual([f'key-{i}' for i in range(5)] + ['after'],
                         [o['key'] for o in orders_at(self.shop['order', 2])])
        done = subprocess.run([str(BIN / 'bookstorectl'), f'--config={self.shop.config}', 'audit', f'--wait={TIMEOUT_S}'], capture_output=True,
                              text=True, timeout=3 * TIMEOUT_S)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        self.shop.kill('order', 0)
        self.shop.bought((2, 1))

    def fall_behind_and_recover(self, role):
        """Replica 0 misses the sale of the last copies of book 1, a change and a new book; then only it is left.
        Returns the orders and the journal as they were."""
        shop = self.shop
        shop.bought((1, 1), key='early')
        shop.wait_agreement()
        wait_until(lambda: shop['order', 0].get('/v1/orders').json().get('orders'), what='the first order everywhere')
        shop.kill(role, 0)
        for key in ('late-0', 'late-1'):
            shop.bought((1, 2), key=key)
        self.assertEqual(200, self.restock().status)
        book = {'id': 99, 'title': 'Late', 'topic': 'ds', 'cost': 5, 'stock': 3}
        self.assertEqual(201, shop.post('/v1/books', book, headers={'Idempotency-Key': 'book'}).status)
        before = all_orders(shop), journal_of(shop)
        wait_until(lambda: shop['catalog', 1].get('/resync').headers.get('Bookstore-Unconfirmed') == '0',
                   what='the entries being confirmed')
        self.lose(role, 1, 2)
        self.recover(role, 0, '--others-are-gone', '--yes')
        shop[role, 0].start()
        return before

    def restock(self):
        return self.shop.patch('/v1/books/2', {'delta': 10, 'cost': 77}, headers={'Idempotency-Key': 'delivery'})

    def check_nothing_is_lost(self, role, orders):
        shop = self.shop
        sold_out = shop.order((1, 1), key='one-more')
        self.assertEqual(409, sold_out.status, sold_out.text)
        self.assertEqual(orders[-1], shop.bought((1, 2), key='late-1'))
        self.assertEqual(orders, all_orders(shop))
        stock = stock_of(shop)
        self.assertEqual((0, 3), (stock[1], stock[99]))
        self.assertEqual((77, stock[2]), tuple(self.restock().json()[name] for name in ('cost', 'stock')))
        self.assertEqual(stock, stock_of(shop))
        self.rejoin(role, 1, 2)
        audit = bookstorectl(f'--config={shop.config}', 'audit', f'--wait={TIMEOUT_S}')
        self.assertEqual(0, audit.returncode, audit.stdout + audit.stderr)

    def test_an_order_group_that_is_behind_fetches_the_entries_again(self):
        orders, entries = self.fall_behind_and_recover('order')
        self.check_nothing_is_lost('order', orders)
        self.assertEqual(entries, explained_journal(self, self.shop))

    def test_a_catalog_that_is_behind_takes_over_the_entries_before_it_sells(self):
        orders, entries = self.fall_behind_and_recover('catalog')
        self.check_nothing_is_lost('catalog', orders)
        after = explained_journal(self, self.shop)
        self.assertEqual(entries, after[:len(entries)])
        self.assertEqual('shop.restored', types(after)[len(entries)])
        self.assertGreater(self.shop.bought((99, 1))['order'], orders[-1]['order'])

    def test_it_is_refused_where_it_is_not_needed(self):
        self.shop['catalog', 0].stop()
        self.assertIn('is up', self.recover('catalog', 0, '--others-are-gone', '--yes', status=1))
        self.shop['catalog', 1].stop()
        self.assertIn('is up', self.recover('catalog', 0, '--others-are-gone', '--yes', status=1))
        self.shop['catalog', 2].stop()
        self.assertIn('a majority is left', self.recover('catalog', 0, str(self.shop['catalog', 1].data),
                                                               '--others-are-gone', '--yes', status=1))
        for i in range(3):
            self.shop['catalog', i].start()
        self.shop.wait_ready()
        self.shop.bought((1, 1))

    def test_a_former_member_that_comes_back_is_refused_and_told(self):
        self.shop.bought((1, 1))
        for i in range(3):
            self.shop['order', i].stop()
        self.recover('order', 0, '--others-are-gone', '--yes')
        self.shop['order', 0].start()
        wait_until(self.shop['order', 0].ready, what='the one that is left')
        former = self.shop['order', 1]
        former.start()
        wait_until(lambda: 'recovered as a new cluster without this replica' in former.readiness(), what='it being told')
        self.assertFalse(former.ready())
        former.stop()
        shutil.rmtree(former.data)
        self.shop.restart('order', 1, '--first-start=0')
        self.shop.bought((1, 1))


if __name__ == '__main__':
    unittest.main()
