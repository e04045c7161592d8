"""The pages behind a proxy, which serves them under a path, shares their origin with other programs, and sometimes
answers in place of the shop."""
import unittest
import uuid

from browser import EXPECTED_FAILURES, Browser, require_browser
from proxy import Held, Proxy, lost, page, problem
from support.shop import TIMEOUT_S, Shop, wait_until

BOOKS = [{'id': 1, 'title': 'Salt', 'topic': 'Sea', 'cost': 1300, 'stock': 1000},
         {'id': 2, 'title': 'Moss', 'topic': 'Garden', 'cost': 200, 'stock': 1000}]
LINE = {'item': 1, 'title': 'Salt', 'cost': 1300, 'quantity': 1}
BUY = '.summary button'


class BehindProxy(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_browser()
        cls.shop = cls.enterClassContext(Shop(catalogs=1, orders=1, frontends=1, books=BOOKS))
        cls.shop.start()
        cls.proxy = cls.enterClassContext(Proxy({}))
        cls.browser = cls.enterClassContext(Browser(cls.proxy.page))

    def setUp(self):
        self.serve_at('/books/')
        self.proxy.faults.clear()
        self.browser.forget()
        self.proxy.keys.clear()
        self.stock_before = self.shop.get('/v1/books/1').json()['stock']

    def serve_at(self, *paths):
        self.proxy.shops = {path: self.shop.frontend().address for path in paths}

    def stock_change(self):
        return self.shop.get('/v1/books/1').json()['stock'] - self.stock_before

    def assert_bought_once(self):
        self.browser.find('h1', 'Thank you for your order')
        self.assertEqual((-1, 1), (self.stock_change(), len(set(self.proxy.keys))))

    # Paths

    def test_shop_and_console_work_under_a_path(self):
        browser = self.browser
        browser.open('/books/')
        browser.click('.chip', 'Sea')
        browser.click('.book button', 'Add to cart')
        browser.click('.top a', 'Cart')
        browser.click(BUY)
        browser.find('.receipt li', 'Salt')
        browser.click('.top .name')
        self.assertEqual(self.proxy.page + '/books/', browser.driver.current_url)
        self.assertEqual(1, browser.run('return document.fonts.load("500 1em Newsreader").then(all => all.length)'))

        browser.open('/books/ui')
        browser.click('summary')
        browser.find('.processes', 'frontend-0')
        browser.type('.find input', f'{browser.stored("orders", "/books/")[0]["order"]}\n')
        browser.find('.order', '1 × Salt')
        browser.click('.top a', 'Back office')
        browser.find('.orders', 'Salt')
        browser.click('.leave a', 'Web shop')
        browser.find('.book-title', 'Salt')
        self.assertEqual((-1, []), (self.stock_change(), browser.errors()))

    # Storage

    def test_each_path_has_its_own_cart_and_purchase(self):
        browser = self.browser
        self.serve_at('/', '/books/', '/books/rare/')
        browser.put_in_cart('/books/?book=1')
        browser.store('bookstored:/books/purchase', {**browser.stored('cart', '/books/'), 'since': browser.now_ms()})
        for path in ('/', '/books/rare/'):
            browser.open(path + '?cart')
            browser.find('.empty', 'Your cart is empty.')
        browser.open('/books/?cart')
        self.assert_bought_once()

    def test_values_of_other_programs_are_neither_used_nor_changed(self):
        browser = self.browser
        self.serve_at('/')
        for value in ('no JSON', '[]', '[null, {"order": 7}]', '{"key": "a", "lines": [{"sku": 1}], "since": 1}'):
            with self.subTest(value=value):
                browser.forget()
                browser.run('for (const name of ["cart", "purchase", "orders"]) localStorage[name] = arguments[0];'
                            'localStorage["bookstored:/cart"] = localStorage["bookstored:/orders"] = arguments[0]',
                            value)
                browser.put_in_cart('/?book=1')
                browser.click(BUY)
                browser.find('h1', 'Thank you for your order')
                self.assertEqual(1, len(browser.stored('orders')))
                others = browser.run('return [localStorage.cart, localStorage.purchase, localStorage.orders]')
                self.assertEqual([value] * 3, others)

    def test_a_storage_that_other_programs_have_filled(self):
        self.browser.run('for (let size = 2 ** 23; size >= 1; size /= 2)'
                         '    try { localStorage[size] = "x".repeat(size); } catch {}')
        self.browser.put_in_cart('/books/?book=1')
        self.browser.click(BUY)
        self.assert_bought_once()
        self.assertIsNone(self.browser.stored('orders', '/books/'))

    def test_what_an_earlier_release_has_stored_is_taken_over(self):
        browser = self.browser
        self.serve_at('/', '/books/')
        earlier = self.shop.bought((2, 1))
        for arrived in (True, False):
            with self.subTest(arrived=arrived):
                browser.forget()
                cart = {'key': uuid.uuid4().hex, 'lines': [LINE]}
                browser.store('cart', cart)
                browser.store('purchase', {**cart, 'since': browser.now_ms()})
                browser.store('orders', [{**earlier, 'expected': 200, 'titles': ['Moss']}])
                change_before = self.stock_change()
                if arrived:
                    self.shop.bought((1, 1), key=cart['key'])
                browser.open('/books/?orders')
                browser.find('.empty')
                browser.open('/?cart')
                browser.find('h1', 'Thank you for your order')
                browser.open('/?orders')
                browser.find('.orders li', 'Moss')
                self.assertEqual((2, []), (len(browser.all('.orders li')), browser.stored('cart')['lines']))
                self.assertEqual(change_before - 1, self.stock_change())

    # Purchases

    def test_a_purchase_keeps_its_key_until_the_shop_answers(self):
        pages = [page(404), page(403, '{"message": "Forbidden"}', 'application/json'), page(200),
                 page(200, '{"order": 5, "lines": []}', 'application/json'), problem(404, 'https://gateway.example/x'),
                 problem(400)]
        for faults in (pages[:2], pages[2:4], pages[4:]):
            self.setUp()
            self.browser.put_in_cart('/books/?book=1')
            self.proxy.faults['POST'].extend([lost, *faults])
            self.browser.click(BUY)
            self.assert_bought_once()
            self.assertEqual(4, len(self.proxy.keys))

    def test_a_refusal_after_a_reload_does_not_end_the_purchase(self):
        held = Held()
        self.addCleanup(held.release)
        self.browser.put_in_cart('/books/?book=1')
        self.proxy.faults['POST'].extend([held, problem(400)])
        self.browser.click(BUY)
        self.assertTrue(held.arrived.wait(TIMEOUT_S))
        self.browser.refresh()
        self.assert_bought_once()

    def test_a_purchase_that_is_too_old_to_repeat_is_reported_until_the_customer_confirms(self):
        self.browser.store('bookstored:/books/purchase', {'key': 'long-ago', 'lines': [LINE], 'since': 1})
        for path in ('/books/', '/books/?cart'):
            self.browser.open(path)
            self.browser.find('[role=alert]', 'long-ago')
        self.browser.click('[role=alert] button', 'OK')
        wait_until(lambda: not self.browser.all('[role=alert]'), what='the notice going away')
        self.assertEqual([], self.proxy.keys)

    def test_a_purchase_keeps_its_total_after_the_shop_has_forgotten_the_key(self):
        purchase = {'key': 'forgotten', 'lines': [{**LINE, 'cost': 5}], 'since': self.browser.now_ms()}
        self.browser.store('bookstored:/books/purchase', purchase)
        self.proxy.faults['POST'].extend([problem(422, 'urn:bookstored:key-reused'), problem(503)])
        self.browser.open('/books/')
        self.browser.find('[role=alert]', 'Nothing was bought.')
        self.assertEqual(0, self.stock_change())

    def test_a_refused_first_attempt_is_shown_and_keeps_the_key(self):
        self.browser.put_in_cart('/books/?book=1')
        self.proxy.faults['POST'].append(problem(400))
        self.browser.click(BUY)
        self.browser.find('[role=alert]', 'Not this time.')
        self.browser.click(BUY)
        self.assert_bought_once()

    def test_a_cart_with_too_many_lines_is_refused_also_after_a_lost_answer(self):
        lines = [{**LINE, 'item': item} for item in range(1, 102)]
        purchase = {'key': 'long', 'lines': lines, 'since': self.browser.now_ms()}
        self.browser.store('bookstored:/books/purchase', purchase)
        self.browser.open('/books/')
        self.browser.find('[role=alert]', 'Nothing was bought.')

    def test_a_page_of_the_proxy_does_not_mean_that_a_book_is_missing(self):
        self.browser.open('/books/?book=1')
        self.browser.wait_answer('/v1/shop')
        self.proxy.faults['GET'].extend([page(404), page(200)])
        self.browser.run('history.pushState(null, "", "?book=2"); dispatchEvent(new PopStateEvent("popstate"))')
        self.browser.find('h1', 'Moss')
        self.assertEqual([], self.browser.errors(EXPECTED_FAILURES))


if __name__ == '__main__':
    unittest.main()
