"""A customer pays the price that the page shows, and an administrator sets the price that was typed."""
import unittest

from browser import Browser, require_browser
from support.shop import Shop

BOOKS = [{'id': 1, 'title': 'Salt', 'topic': 'Sea', 'cost': 1500, 'stock': 100},
         {'id': 2, 'title': 'Moss', 'topic': 'Garden', 'cost': 200, 'stock': 100}]
BUY = '.summary button'


def new_shop(settings=''):
    return Shop(catalogs=1, orders=1, frontends=1, books=BOOKS, settings=settings)


class ChangedPrice(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_browser()
        cls.shop = cls.enterClassContext(new_shop())
        cls.shop.start()
        cls.browser = cls.enterClassContext(Browser(f'http://{cls.shop.frontend().address}'))

    def setUp(self):
        self.set_cost(200)
        self.stock_before = self.shop.get('/v1/books/2').json()['stock']
        self.browser.forget()
        self.browser.put_in_cart('/?book=2')
        self.browser.wait_answer('/v1/books/2')      # the cart has read the price, too

    def set_cost(self, cost):
        self.assertEqual(200, self.shop.patch('/v1/books/2', {'cost': cost}).status)

    def sold(self):
        return self.stock_before - self.shop.get('/v1/books/2').json()['stock']

    def test_the_page_asks_again_for_a_higher_and_a_lower_total(self):
        browser = self.browser
        for cost, before, now in ((4900, '$2.00', '$49.00'), (150, '$49.00', '$1.50')):
            self.set_cost(cost)
            browser.click(BUY, f'Buy for {before}')
            browser.find('[role=alert]', f'The total is now {now} instead of {before}.')
            browser.find('.line', 'The price was $2.00')
            self.assertEqual(0, self.sold())
        browser.click(BUY, 'Buy for $1.50')
        browser.find('.receipt', '1 × $1.50')
        self.assertEqual(1, self.sold())

    def test_a_double_click_or_a_held_key_does_not_accept_the_new_total(self):
        browser = self.browser
        self.set_cost(4900)
        browser.click(BUY, 'Buy for $2.00')
        button = browser.find(BUY, 'Buy for $49.00')
        browser.run('arguments[0].dispatchEvent(new MouseEvent("click", {detail: 2})); arguments[0].focus()', button)
        enter = {'type': 'keyDown', 'key': 'Enter', 'text': '\r', 'windowsVirtualKeyCode': 13}
        browser.driver.execute_cdp_cmd('Input.dispatchKeyEvent', {**enter, 'autoRepeat': True})
        self.assertIsNone(browser.stored('purchase'))
        self.assertEqual(0, self.sold())
        browser.driver.execute_cdp_cmd('Input.dispatchKeyEvent', enter)
        browser.find('.receipt', '1 × $49.00')

    def test_a_cart_that_is_opened_later_shows_the_change(self):
        self.set_cost(4900)
        self.browser.refresh()
        self.browser.find(BUY, 'Buy for $49.00')
        self.browser.find('.line', 'The price was $2.00')

    def test_a_purchase_that_was_never_sent_keeps_its_total(self):
        self.browser.store('bookstored:/purchase', {**self.browser.stored('cart'), 'since': self.browser.now_ms()})
        self.set_cost(4900)
        self.browser.refresh()
        self.browser.find('[role=alert]', 'The total is now $49.00 instead of $2.00.')
        self.assertEqual(0, self.sold())

    def test_the_button_shows_the_purchase_that_another_tab_has_left(self):
        browser = self.browser
        lines = [{'item': 2, 'title': 'Moss', 'cost': 200, 'quantity': 3}]
        first = browser.driver.current_window_handle
        browser.driver.switch_to.new_window('tab')
        browser.open('/healthz')
        browser.store('bookstored:/purchase', {'key': 'of-another-tab', 'lines': lines, 'since': browser.now_ms()})
        browser.driver.close()
        browser.driver.switch_to.window(first)
        browser.click(BUY, 'Buy for $6.00')
        browser.find('.receipt', '3 × $2.00')
        self.assertEqual(3, self.sold())


class Currencies(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(Browser(''))

    def check(self, currency, locale, shown, accepted, refused):
        """`shown` is how the pages write the cost 1500. Returns the shop, with the first book in the back office."""
        browser, shop = self.browser, self.enterContext(new_shop(f'[shop]\ncurrency = {currency}\nlocale = {locale}\n'))
        shop.start()
        browser.page = f'http://{shop.frontend().address}'
        browser.open('/?book=1')
        self.assertEqual(shown, browser.find('.price').text)
        browser.open('/office?books')
        browser.find('.books td', shown)
        browser.open('/office?book=1')
        for text in refused:
            with self.subTest(refused=text):
                browser.type('[name=cost]', text + '\n')
                browser.find('.invalid', text)
        self.assertEqual(1500, shop.get('/v1/books/1').json()['cost'])
        for text, cost in accepted.items():
            with self.subTest(accepted=text):
                browser.type('[name=cost]', text)       # with Enter, so many quick digits would be a scan
                browser.click('.save-bar .main')
                if cost == 0:
                    browser.click('dialog button', 'Yes')
                browser.find('.save-bar [role=status]')
                self.assertEqual(cost, shop.get('/v1/books/1').json()['cost'])
        return shop

    def test_dollars_and_copies(self):
        accepted = {'12,50': 1250, '19.99': 1999, ' 7 ': 700, '$5': 500, '1,5': 150, '2.5000': 250, '0': 0,
                    '100000000': 10 ** 10}
        refused = ('1,250', '1.250', '1,250.00', '1 250', '1.0051', '1e3', '-1', '€5', '100000000.01')
        browser, shop = self.browser, self.check('USD', 'en-US', '$15.00', accepted, refused)
        for text in ('1,5', '1.000', '1e3', '10000000001'):
            browser.type('[name=copies]', text)
            browser.click('button', '+ Add')
            browser.find('.invalid', f'“{text}” is not a number of copies')
        for button, text, stock in (('+ Add', '5', 105), ('Take out', '7', 98)):
            browser.type('[name=copies]', text)
            browser.click('button', button)
            browser.find('.figure', f'{stock} copies')
        self.assertEqual(98, shop.get('/v1/books/1').json()['stock'])

    def test_yen_have_no_decimals(self):
        self.check('JPY', 'en-US', '¥1,500', {'1600': 1600, '1700.00': 1700}, ('1,500', '1.000', '12.5'))

    def test_forints_have_two_decimals_although_browsers_show_none(self):
        self.check('HUF', 'de-DE', '15,00 HUF', {'4990': 499_000, '12,50': 1250}, ('4.990', '1.250,00'))
        self.browser.find('.save-bar', 'Gespeichert.')

    def test_iraqi_dinars_have_three_decimals_although_browsers_show_none(self):
        self.check('IQD', 'en-US', 'IQD 1.500', {'1,250': 1250, '2.5': 2500, '3': 3000}, ('1.2345',))


if __name__ == '__main__':
    unittest.main()
