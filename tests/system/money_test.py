"""Prices: the currency's decimals from the file to the terminal, and the total that a buyer has seen."""
import subprocess
import tempfile
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.shop import BIN, STEADY, TIMEOUT_S, UNHURRIED, Shop, wait_until


def order(shop, total, key=None, frontend=0):
    body = {'lines': [{'item': 2, 'quantity': 1}], 'expected_total': total}
    return shop.post('/v1/orders', body, frontend, headers={'Idempotency-Key': key or str(uuid.uuid4())})


class YenShop(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        books = cls.folder / 'first.csv'
        books.write_text('id,title,topic,price,stock\n1,Tides,sea,1500,4\n2,Knots,sea,200,100000\n')
        settings = STEADY + '[shop]\nname = Harbour & "Sons"\ncurrency = JPY\nlocale = ja-JP\n'
        cls.shop = cls.enterClassContext(Shop(1, 1, 2, settings, [f'--catalog-file={books}']))
        cls.shop.start()
        for frontend in (0, 1):
            wait_until(lambda: order(cls.shop, 0, frontend=frontend).status == 409, what='the newest feature level')
        wait_until(cls.matches_quoted_keys, what='the catalog knowing keys in quotes')

    @classmethod
    def matches_quoted_keys(cls):
        key = str(uuid.uuid4())
        return cls.shop.bought((2, 1), key=key) == cls.shop.bought((2, 1), key=f'"{key}"')

    def setUp(self):
        self.set_cost(200)

    def set_cost(self, cost):
        self.assertEqual(200, self.shop.patch('/v1/books/2', {'cost': cost}).status)

    def stock(self):
        return self.shop.get('/v1/books/2').json()['stock']

    def ctl(self, *arguments):
        command = [BIN / 'bookstorectl', f'--endpoints={self.shop.frontend().address}', *arguments]
        return subprocess.run(command, capture_output=True, text=True, check=True, timeout=TIMEOUT_S).stdout

    def test_the_shop_names_its_currency(self):
        self.assertEqual({'name': 'Harbour & "Sons"', 'currency': 'JPY', 'decimals': 0, 'locale': 'ja-JP'},
                         self.shop.get('/v1/shop').json())

    def test_yen_stay_yen_in_the_first_catalogue_an_import_and_the_terminal(self):
        file = self.folder / 'more.csv'
        file.write_text('id,title,topic,price,stock\n3,Sails,sea,2400,4\n')
        self.assertRegex(self.ctl('import', '--dry-run', file), r'Sails +sea +2,400 ')
        self.ctl('import', file)
        self.assertEqual([1500, 2400], [self.shop.get(f'/v1/books/{item}').json()['cost'] for item in (1, 3)])
        self.assertIn('price  1,500\n', self.ctl('lookup', '1'))
        self.assertRegex(self.ctl('search'), r'Tides +sea +1,500 ')
        self.assertRegex(self.ctl('buy', '1x2'), r'total +3,000\n')

    def test_nothing_is_bought_at_another_total(self):
        before = self.stock()
        self.set_cost(4900)
        refusal = order(self.shop, 200, 'seen-at-200')
        self.assertEqual(409, refusal.status)
        self.assertEqual(4900, refusal.json()['total'])
        self.assertEqual([{'item': 2, 'title': 'Knots', 'quantity': 1, 'cost': 4900}], refusal.json()['lines'])
        self.set_cost(200)
        self.assertEqual(refusal.json(), order(self.shop, 200, 'seen-at-200', frontend=1).json())
        self.assertEqual(before, self.stock())

    def test_a_repetition_gets_its_order_only_at_the_same_total(self):
        first = order(self.shop, 200, 'bought-at-200').json()
        self.set_cost(4900)
        self.assertEqual(first, order(self.shop, 200, 'bought-at-200', frontend=1).json())
        for key in ('bought-at-200', '"bought-at-200"'):    # the catalog compares; the frontend compares
            self.assertEqual(422, order(self.shop, 4900, key).status)

    def test_no_order_has_another_total_while_the_price_changes(self):
        before = self.stock()
        with ThreadPoolExecutor(8) as buyers:
            answers = []
            for turn in range(30):
                answers += [(total, buyers.submit(order, self.shop, total, frontend=turn % 2))
                            for total in (200, 201) * 4]
                self.set_cost(200 + turn % 2)
        answers = [(total, answer.result()) for total, answer in answers]
        self.assertEqual({201, 409}, {answer.status for _, answer in answers})
        for total, answer in answers:
            self.assertEqual(answer.status == 201, answer.json()['total'] == total)
        self.assertEqual(before - sum(answer.status == 201 for _, answer in answers), self.stock())

    def test_a_key_with_and_without_quotes_is_one_purchase(self):
        for first, second in (('k-1', '"k-1"'), ('"k-2"', 'k-2')):
            before = self.stock()
            bought = self.shop.bought((2, 1), key=first)
            self.assertEqual(bought, self.shop.bought((2, 1), key=second, frontend=1))
            self.assertEqual(before - 1, self.stock())


class FailingLeaders(unittest.TestCase):
    def test_each_key_buys_once_and_at_its_total_while_prices_change_and_leaders_die(self):
        books = [{'id': 2, 'title': 'Knots', 'topic': 'sea', 'cost': 200, 'stock': 1000}]
        with Shop(3, 3, 2, UNHURRIED, books=books) as shop, ThreadPoolExecutor(8) as buyers:
            def decided(total, key, frontend):
                return wait_until(lambda: (answer := order(shop, total, key, frontend)).status != 503 and answer)

            shop.start()
            asked = {}
            for turn in range(12):
                for n in range(8):
                    total, key = 200 + n % 2, f'{turn}-{n}'
                    asked[key] = total, buyers.submit(decided, total, key, n // 4)
                if turn in (4, 8):
                    asked[f'{turn}-0'][1].result()
                    shop.wait_leader('catalog' if turn == 4 else 'order').kill()
                wait_until(lambda: shop.patch('/v1/books/2', {'cost': 200 + turn % 2}).status == 200)
            answers = {key: (total, answer.result()) for key, (total, answer) in asked.items()}
            self.assertEqual({201, 409}, {answer.status for _, answer in answers.values()})
            for key, (total, answer) in answers.items():
                self.assertEqual(answer.status == 201, answer.json()['total'] == total)
                self.assertEqual(answer.json(), decided(total, f'"{key}"', 0).json())
            sold = sum(answer.status == 201 for _, answer in answers.values())
            self.assertEqual(1000 - sold, wait_until(lambda: shop.get('/v1/books/2').json().get('stock')))


class ShopBeforeItsUpgrade(unittest.TestCase):
    def test_an_expected_total_is_refused_with_the_reason_and_other_purchases_work(self):
        with Shop(1, 1, 1, UNHURRIED + '[consensus]\nfeature-level-max = 4\n') as shop:
            shop.start()
            shop.bought((2, 1))
            refusal = order(shop, 200)
            self.assertEqual(503, refusal.status)
            self.assertIn('feature level 5', refusal.json()['detail'])
            self.assertEqual(4, shop.get('/v1/books/2').json()['stock'])
            self.assertIn('bookstored_purchases_total{outcome="failed"}', shop.get('/metrics').text)
            self.assertGreater(shop.get('/v1/status').json()['purchases']['failed'], 0)
            self.assertNotIn('bookstored_purchases_total', shop['order', 0].get('/metrics').text)


if __name__ == '__main__':
    unittest.main()
