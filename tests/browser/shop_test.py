"""The shop's page at /, used as a customer uses it: whatever happens, one purchase is one order."""
import csv
import json
import signal
import time
import unittest
from pathlib import Path

from browser import EXPECTED_FAILURES, Browser, Relay, require_browser
from support.shop import Shop, free_ports, wait_until

BOOKS = Path(__file__).with_name('books.csv')
with BOOKS.open() as file:
    ROWS = list(csv.DictReader(file))
TITLES = {int(row['id']): row['title'] for row in ROWS}
BREAD = 3


class ShopPage(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_browser()
        cls.shop = cls.enterClassContext(Shop(catalogs=1, orders=1, frontends=2, arguments=[f'--catalog-file={BOOKS}'],
                                              settings='[shop]\nname = Harbour Books\ncurrency = GBP\nlocale = en-GB\n'))
        cls.shop.start()
        cls.browser = cls.enterClassContext(Browser(f'http://{cls.shop.frontend().address}'))

    def setUp(self):
        self.stock_before = self.stock()
        self.browser.forget()

    def stock(self):
        return self.shop.get(f'/v1/books/{BREAD}', frontend=1).json()['stock']

    def fill_cart(self):
        """One copy of a book, and the page of the cart."""
        self.browser.open(f'/?book={BREAD}')
        self.browser.click('.actions .button', 'Add to cart')
        self.browser.click('.actions a', 'Go to the cart')
        self.browser.find('.summary button', 'Buy for £29.50')

    def hold_orders(self):
        """Purchases get no answer until the returned function is called."""
        self.shop['order', 0].signal(signal.SIGSTOP)
        self.addCleanup(self.shop['order', 0].signal, signal.SIGCONT)
        return lambda: self.shop['order', 0].signal(signal.SIGCONT)

    def assert_bought(self, copies):
        """The page shows the order, and these copies were sold."""
        self.browser.find('h1', 'Thank you for your order')
        self.assertEqual(self.stock_before - copies, self.stock())
        self.assertEqual(1, len(self.browser.stored('orders')))

    def test_search_choose_buy_and_read_the_order(self):
        browser = self.browser
        browser.open()
        wait_until(lambda: browser.driver.title == 'All books · Harbour Books', what='the title')
        browser.find('.book-title', TITLES[1])
        browser.find('input[type=search]').send_keys('brea')
        titles = 'return [...document.querySelectorAll(".book-title")].map(title => title.textContent)'
        wait_until(lambda: browser.run(titles) == [TITLES[BREAD]], what='the search')
        browser.click('.book-title', TITLES[BREAD])
        browser.find('h1', TITLES[BREAD])
        browser.click('.actions .button', 'Add to cart')
        browser.click('.actions [aria-label="One copy more"]')
        browser.click('.top a', 'Cart')
        browser.click('.summary button', 'Buy for £59.00')
        self.assert_bought(2)
        browser.find('.receipt li', '2 × £29.50')

        browser.click('.top a', 'My orders')
        browser.click('.orders a', '£59.00')
        browser.find('.receipt li', TITLES[BREAD])
        browser.click('.receipt a', TITLES[BREAD])
        browser.find('h1', TITLES[BREAD])
        browser.back()
        browser.find('h1', 'Order ')
        self.assertEqual([], browser.errors())

    def test_the_keyboard_is_enough(self):
        browser = self.browser
        browser.open(f'/?book={BREAD}')
        browser.find('h1', TITLES[BREAD])
        browser.press('Tab', until='Add to cart: ' + TITLES[BREAD])
        browser.press('Enter')
        browser.press('Tab', until='Go to the cart')
        browser.press('Enter')
        browser.find('.summary')
        browser.press('Tab', until='Buy for £29.50')
        browser.press('Enter')
        self.assert_bought(1)

    def test_topics(self):
        self.browser.open()
        kitchen = len([row for row in ROWS if row['topic'] == 'Kitchen'])
        self.browser.click('.chip', 'Kitchen')
        wait_until(lambda: len(self.browser.all('.book')) == kitchen, what='the books of a topic')
        self.browser.find('.book-title', TITLES[BREAD])

    def test_a_double_click_buys_once(self):
        self.fill_cart()
        self.browser.run('const button = document.querySelector(".summary button"); button.click(); button.click(); button.click();')
        self.assert_bought(1)

    def test_two_tabs_buy_the_same_cart_once(self):
        self.browser = self.enterContext(Browser(self.browser.page))
        self.fill_cart()
        first = self.browser.driver.current_window_handle
        self.browser.driver.switch_to.new_window('tab')
        second = self.browser.driver.current_window_handle
        self.browser.open('/?cart')
        release = self.hold_orders()
        for tab in (second, first):
            self.browser.driver.switch_to.window(tab)
            self.browser.click('.summary button')
        release()
        for tab in (second, first):
            self.browser.driver.switch_to.window(tab)
            self.assert_bought(1)

    def test_a_reload_in_the_middle_buys_once(self):
        self.fill_cart()
        release = self.hold_orders()
        self.browser.click('.summary button')
        self.browser.find('.summary button', 'Buying')
        self.browser.refresh()
        self.browser.find('.summary button', 'Buying')
        release()
        self.assert_bought(1)

    def test_a_purchase_that_the_shop_has_forgotten_is_not_repeated(self):
        a_day_ago = int(time.time() - 24 * 3600 - 1) * 1000
        self.browser.run('localStorage.purchase = arguments[0]', json.dumps(
            {'key': 'forgotten', 'since': a_day_ago, 'lines': [{'item': BREAD, 'title': TITLES[BREAD], 'cost': 2950, 'quantity': 1}]}))
        self.browser.open('/?cart')
        self.browser.find('[role=alert]', 'Ask it whether you have bought these books')
        self.assertEqual(self.stock_before, self.stock())

    def test_sold_out_meanwhile(self):
        self.fill_cart()
        self.shop.patch(f'/v1/books/{BREAD}', {'delta': -self.stock_before})
        self.addCleanup(self.shop.patch, f'/v1/books/{BREAD}', {'delta': self.stock_before})
        self.browser.click('.summary button')
        self.browser.find('[role=alert]', f'“{TITLES[BREAD]}” is sold out.')
        self.assertIsNone(self.browser.stored('purchase'))

        self.shop.patch(f'/v1/books/{BREAD}', {'delta': 1})
        self.browser.click('.summary button')       # a new purchase: the refusal of the first does not count
        self.browser.find('h1', 'Thank you for your order')


class FrontendLost(unittest.TestCase):
    def test_the_page_continues_with_another_frontend(self):
        require_browser()
        with Shop(catalogs=1, orders=1, frontends=2, arguments=[f'--catalog-file={BOOKS}']) as shop:
            shop.start()
            relay = Relay(*free_ports(1), [frontend.address for frontend in shop.of('frontend')])
            self.addCleanup(relay.close)
            with Browser(relay.page) as browser:
                browser.open(f'/?book={BREAD}')
                browser.click('.actions .button', 'Add to cart')
                browser.click('.actions a', 'Go to the cart')
                shop['order', 0].signal(signal.SIGSTOP)
                browser.click('.summary button', 'Buy for')
                browser.find('.summary button', 'Buying')
                shop.kill('frontend', 0)
                browser.find('.notice', 'will buy only once')      # with or without "cannot take orders"
                shop['order', 0].signal(signal.SIGCONT)
                browser.find('h1', 'Thank you for your order')
                self.assertEqual(39, shop.get(f'/v1/books/{BREAD}', frontend=1).json()['stock'])
                self.assertEqual([], browser.errors(EXPECTED_FAILURES))


class ClosedShop(unittest.TestCase):
    def test_a_frontend_without_the_payment_of_the_others_offers_no_purchase(self):
        require_browser()
        with Shop(catalogs=1, orders=1, frontends=1, settings='[checkout]\npayment = later\ndelivery = pickup 0\n') as shop:
            shop.start()
            shop.config.write_text(shop.config.read_text().replace('payment = later\n', ''))
            shop.kill('frontend', 0)
            shop.restart('frontend', 0)
            with Browser(f'http://{shop.frontend().address}') as browser:
                browser.open('/?book=1')
                browser.click('.actions .button', 'Add to cart')
                browser.click('.actions a', 'Go to the cart')
                browser.find('[role=status]', 'The shop takes no orders at the moment.')
                browser.find('.summary .sum')
                self.assertEqual([], browser.all('.summary .button, .summary button'))


class LargeShop(unittest.TestCase):
    def test_page_by_page_in_the_language_of_the_configuration(self):
        require_browser()
        books = [{'title': f'Band {number}', 'topic': 'Lexikon', 'cost': 2950, 'stock': 10} for number in range(1, 101)]
        books[-1]['topic'] = 'Atlanten'
        with Shop(catalogs=1, orders=1, frontends=1, books=books, settings='[shop]\nname = Bücher & Meer\ncurrency = EUR\nlocale = de-DE\n') as shop:
            shop.start()
            with Browser(f'http://{shop.frontend().address}') as browser:
                browser.open()
                browser.find('.top .name', 'Bücher & Meer')
                browser.find('.book-facts', '29,50 €')
                browser.find('.chip', 'Atlanten')       # of a book that is not shown yet
                for shown in (48, 96):
                    wait_until(lambda: len(browser.all('.book')) == shown, what=f'{shown} books')
                    browser.click('.more .button', 'Mehr zeigen')
                wait_until(lambda: len(browser.all('.book')) == 100, what='all books')
                self.assertEqual([], browser.all('.more .button'))
                browser.click('.book button', 'In den Warenkorb')
                browser.find('.count', '1')


if __name__ == '__main__':
    unittest.main()
