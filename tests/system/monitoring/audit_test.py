"""`bookstorectl audit` on real clusters: clean after purchases, inconclusive when it cannot know, exact about data that was changed
behind the shop's back, and clean after the shop has repaired that."""
import json
import shutil
import sqlite3
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.clients import Clients
from support.shop import BIN, QUICK_ELECTIONS, TIMEOUT_S, Shop, wait_until


def audit(shop, wait=TIMEOUT_S):
    """Its exit status, and what it said."""
    endpoints = ','.join(f.address for f in shop.of('frontend'))
    done = subprocess.run([str(BIN / 'bookstorectl'), '--endpoints', endpoints, '--output=json', 'audit', f'--wait={wait}'],
                          capture_output=True, text=True, timeout=3 * TIMEOUT_S)
    return done.returncode, json.loads(done.stdout) if done.stdout else done.stderr


def change(process, statement):
    """One row of what a stopped replica has on its disk."""
    with sqlite3.connect(process.data / process.role / 'state.db') as db:
        assert db.execute(statement).rowcount == 1
    db.close()


class Audit(unittest.TestCase):
    def test_clean_after_purchases_and_a_crash(self):
        with Shop(catalogs=3, orders=3, frontends=2, books=[{'id': i, 'title': f'B{i}', 'topic': 'ds', 'cost': 5, 'stock': 10_000}
                                                            for i in (1, 2)]) as shop:
            shop.start()
            self.assertEqual(0, audit(shop)[0])
            with Clients(shop, buyers=4, items=(1, 2), pace=0.02) as buyers:
                buyers.wait_for(50)
                shop.wait_leader('order').kill()
                buyers.wait_for(50)
            wait_until(lambda: all(p.get('/resync').headers['Bookstore-Unconfirmed'] == '0' for p in shop.of('catalog')),
                       what='the sales being confirmed')

            def incomplete(): # or busy, for as long as a replica applies entries
                status, said = audit(shop, wait=0.5)
                self.assertEqual(3, status, said)
                return len(said['not_heard']) == 1 if said['result'] == 'incomplete' else False
            wait_until(incomplete, what='an audit without the one that is dead')
            for p in shop.of('order'):
                if not p.running():
                    shop.restart('order', p.id)
            status, said = audit(shop)
            self.assertEqual((0, 'clean', []), (status, said['result'], said['disagreements']), said)
            count = len(buyers.orders)
            self.assertEqual([], buyers.failed)
            self.assertIn(f'{count} copies gone; {count} orders, {count} copies on order', said['summary'])
            self.assertIn(f'journal up to entry {count + 2}', said['summary'])

    def test_a_shop_that_sells_gives_a_result(self) -> None:
        books = [{'id': i, 'title': 'B', 'topic': 'ds', 'cost': 5, 'stock': 1_000_000} for i in range(1, 2_100)]
        settings = '[shop]\ncurrency = EUR\n[checkout]\npayment = later\ndelivery = pickup 0\n'
        with Shop(catalogs=2, orders=2, frontends=1, books=books, settings=settings) as shop:
            shop.start()
            sale = {'lines': [{'item': 2, 'quantity': 1_000}], 'payments': [{'method': 'cash'}]}
            for _ in range(20):
                self.assertEqual(201, shop.post('/v1/sales', sale).status)
            with Clients(shop, buyers=2, items=(1, 2_099), pace=0.02) as buyers, ThreadPoolExecutor(1) as pool:
                buyers.wait_for(20)
                auditing = pool.submit(audit, shop)
                for step in range(20 * 90):     # old orders change, too
                    if auditing.done():
                        break
                    back = {'lines': [{'item': 2, 'quantity': 1}], 'refund': 5}
                    self.assertEqual(201, shop.post(f'/v1/orders/{1 + step % 20}/returns', back).status)
                status, said = auditing.result()
            self.assertEqual((0, 'clean'), (status, said['result']), said)
            self.assertIn('read while the shop sells', said['summary'])

            def reads_all_replicas() -> bool:
                status, said = audit(shop)
                self.assertEqual((0, 'clean'), (status, said['result']), said)
                return 'replicas at version' in said['summary']
            # The catalog goes on confirming the last sales for a moment, and audit counts that as selling.
            wait_until(reads_all_replicas, what='an audit of the quiet shop')

    def test_a_replica_that_does_not_follow_is_never_clean_while_the_shop_sells(self) -> None:
        books = [{'id': i, 'title': 'B', 'topic': 'ds', 'cost': 5, 'stock': 1_000_000} for i in range(1, 2_100)]
        with Shop(catalogs=3, orders=1, frontends=1, books=books) as shop:
            shop.start()
            shop.kill('catalog', 2)
            with Clients(shop, buyers=2, items=(1, 2_099), pace=0.02) as buyers:
                buyers.wait_for(20)
                status, said = audit(shop, 3)
            self.assertEqual(3, status, said)

    def test_a_sale_that_is_about_to_be_confirmed_is_no_disagreement(self):
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            shop.start()
            for wait in (0.1, 0.2, 0.3):
                shop.bought((3, 1))
                status, said = audit(shop, wait)
                self.assertIn((status, said['result']), ((3, 'busy'), (0, 'clean')), said)

    def test_a_changed_row_is_mended_before_its_replica_is_ready(self):
        cases = (('catalog', 'update books set cost = 299 where id = 3',
                    lambda target: target.get('/query?item=3').json()['books'][0]['cost'], 300),
                   ('order', "update recorded set numbers = '1-2'",
                    lambda target: target.get('/v1/orders/1').json()['key'], 'the-key'))
        for role, statement, shown, right in cases:
            with self.subTest(role), Shop(catalogs=3, orders=3, frontends=1) as shop:
                shop.start()
                shop.bought((3, 1), key='the-key')
                self.assertEqual(0, audit(shop)[0])
                target = shop[role, 2]
                target.stop()
                change(target, statement)
                shop.restart(role, 2)
                self.assertIn('they do not add up to the digest', target.log.read_text())
                status, said = audit(shop)
                self.assertEqual((0, 'clean'), (status, said['result']), said)
                self.assertEqual(right, shown(target))

    def lose_a_sale(self, shop):
        """A catalog of one replica, put back to what it was before a sale: no digest can tell."""
        shop.start()
        target = shop['catalog', 0]
        target.stop()
        copy = target.data.with_name('copy')
        shutil.copytree(target.data, copy)
        shop.restart('catalog', 0)
        shop.bought((3, 1))
        self.assertEqual(0, audit(shop)[0])
        target.stop()
        shutil.rmtree(target.data)
        copy.rename(target.data)
        shop.restart('catalog', 0)

    def test_clean_after_the_catalog_has_taken_over_a_sale_that_it_lost(self):
        with Shop(catalogs=1, orders=1, frontends=1, settings=QUICK_ELECTIONS) as shop:
            self.lose_a_sale(shop)
            wait_until(lambda: audit(shop, wait=1)[0] == 0, what='a clean audit')
            self.assertEqual(1, len(shop['order', 0].get('/v1/orders').json()['orders']))


class Pages(unittest.TestCase):
    def test_the_orders_of_a_replica_page_by_page(self):
        with Shop(catalogs=1, orders=2, frontends=1) as shop:
            shop.start()
            for i in range(5):
                shop.bought((1, 1), key=f'key-{i}')
            wait_until(lambda: all(len(p.get('/v1/orders').json()['orders']) == 5 for p in shop.of('order')), what='five orders everywhere')
            for p in shop.of('order'):
                shown, after = [], 0
                while after is not None:
                    answer = p.get(f'/v1/orders?after={after}&limit=2')
                    self.assertGreater(int(answer.headers['Bookstore-Version']), 0)
                    self.assertLessEqual(len(answer.json()['orders']), 2)
                    shown += answer.json()['orders']
                    after = answer.json()['next']
                self.assertEqual([(i + 1, f'key-{i}') for i in range(5)], [(o['order'], o['key']) for o in shown])
                self.assertEqual({'orders': [], 'next': None}, p.get('/v1/orders?after=99').json())
                for wrong in ('after=x', 'after=-1', 'limit=0', 'limit=1001', 'limit=a'):
                    self.assertEqual(400, p.get(f'/v1/orders?{wrong}').status, wrong)

    def test_the_journal_of_a_replica_page_by_page(self):
        with Shop(catalogs=1, orders=2, frontends=1) as shop:
            shop.start()
            shop.bought((1, 1))
            entries = shop['frontend', 0].get('/v1/journal').json()['entries']
            for p in shop.of('order'):
                answer = p.get('/v1/journal?after=2&limit=3')
                self.assertEqual({'entries': entries[2:5], 'next': 5}, answer.json())
                self.assertGreater(int(answer.headers['Bookstore-Version']), 0)
                self.assertEqual({'entries': [], 'next': len(entries)}, p.get(f'/v1/journal?after={len(entries)}').json())
                for wrong in ('after=x', 'limit=0', 'limit=1001'):
                    self.assertEqual(400, p.get(f'/v1/journal?{wrong}').status, wrong)

    def test_a_catalogue_of_many_pages(self):
        books = [{'id': i, 'title': f'Book {i}', 'topic': 'ds', 'cost': 5, 'stock': 10} for i in range(1, 20_002)]
        with Shop(catalogs=2, orders=1, frontends=1, books=books) as shop:
            shop.start()
            shop.bought((20_001, 2))
            self.assertEqual(20_001, len(shop['catalog', 0].get('/resync').json()))
            status, said = audit(shop)
            self.assertEqual(0, status, said)
            self.assertIn('20001 books, 2 copies gone; 1 orders, 2 copies on order', said['summary'])
            self.assertIn('journal up to entry 20002', said['summary'])

    def test_resync_says_what_was_sold(self):
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            shop.start()
            shop.bought((3, 2))
            catalog = shop['catalog', 0]
            self.assertEqual({3: 2}, {b['id']: b['sold'] for b in catalog.get('/resync').json() if b['sold']})
            wait_until(lambda: catalog.get('/resync').headers['Bookstore-Unconfirmed'] == '0', what='the sale being confirmed')

            def both():
                """Of one version: what is confirmed or forgotten meanwhile changes the digest."""
                beat, whole = catalog.get('/heartbeat').json(), catalog.get('/resync').headers
                return (beat['digest'], whole['Bookstore-Digest']) if str(beat['version']) == whole['Bookstore-Version'] else None
            in_heartbeat, in_resync = wait_until(both, what='both of one version')
            self.assertEqual(in_heartbeat, in_resync)


if __name__ == '__main__':
    unittest.main()
