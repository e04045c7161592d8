"""The pages fit an awkward shop on every screen. The shop is under a proxy's path."""
import unittest

from awkward import NAME, awkward_shop
from browser import EXPECTED_FAILURES, Browser, require_browser
from packages import axe_script
from proxy import Proxy
from support.shop import TEST_ALL

SCREENS = (1366, 768), (390, 844), (320, 568)
SIZES = '''const logo = document.querySelector('.top img');
return Promise.all([document.fonts.ready, logo.decode()]).then(() => [document.documentElement.scrollWidth,
    document.querySelector('.top').offsetHeight,
    document.querySelector('.wordmark .top img, .name span').offsetWidth])'''
# As a browser's translation does it.
TRANSLATE = '''const walk = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), texts = [];
while (walk.nextNode()) if (walk.currentNode.data.trim()) texts.push(walk.currentNode);
for (const text of texts) text.replaceWith(Object.assign(document.createElement('font'), {textContent: text.data}))'''
BUTTON = '.summary > button:enabled'


class Layout(unittest.TestCase):
    browser: Browser

    @classmethod
    def setUpClass(cls) -> None:
        require_browser()
        shop = cls.enterClassContext(awkward_shop())
        proxy = cls.enterClassContext(Proxy({'/books/': shop.frontend().address}))
        cls.browser = cls.enterClassContext(Browser(proxy.page + '/books', *SCREENS[-1]))

    def setUp(self) -> None:
        self.browser.forget()

    def tearDown(self) -> None:
        self.assertEqual([], self.browser.errors(EXPECTED_FAILURES))

    def check(self, name: str) -> None:
        """Ends on the smallest screen. Other tests ask axe-core about wide ones."""
        for width, height in SCREENS:
            with self.subTest(page=name, width=width):
                self.browser.resize(width, height)
                page_width, header_height, name_width = self.browser.run(SIZES)
                self.assertLessEqual(page_width, width, 'the page scrolls sideways')
                self.assertLessEqual(header_height, height / 4, 'the header is too high')
                self.assertGreater(name_width, 120, 'the name has no room')
                if TEST_ALL or width == SCREENS[-1][0]:
                    self.assertEqual([], self.browser.violations(axe_script()))

    def add(self, *books: int) -> None:
        self.browser.open()
        for book in books:
            self.browser.click(f'#list [data-id="{book}"] button')
        self.browser.click('.top [href="?cart"]')

    def test_browsing(self) -> None:
        browser = self.browser
        browser.open()
        browser.find('.book button')
        self.assertEqual('contain', browser.find('.cover img').value_of_css_property('object-fit'))
        self.check('home')
        for book, shown in (2, 'Donau'), (3, 'ليلة'), (7, 'erscheint am 15. April 2099'):
            browser.click(f'#list [href="?book={book}"]')
            browser.find('.book-page', shown)
            self.check(f'book-{book}')
            browser.click('.top .name', NAME)
        browser.find('.welcome')
        browser.click('.menu summary')
        browser.find('.menu', 'Alter Markt 12–14')
        browser.find('.menu', 'Samstag 9–14 Uhr')
        browser.find('.menu [href="tel:+493023125000"]')
        self.check('menu')
        browser.click('.menu a', 'Widerrufsbelehrung')
        browser.find('.prose', '24. Dezember\n31. Dezember')
        browser.find('.prose td', 'Büchersendung')
        self.assertEqual([], browser.all('.menu nav'))
        self.check('legal')

    def test_an_old_link_leads_to_the_book(self) -> None:
        browser = self.browser
        browser.open('/products/kunst/das-quadrat.html')
        browser.find('.apology')
        self.check('unknown')
        browser.click('.apology button')
        browser.find('.book-title', 'Das Quadrat')

    def test_from_a_full_cart_to_a_forgotten_order(self) -> None:
        browser = self.browser
        self.add(2, 3, 4, 6, 7, 8)
        browser.find('.line', 'erscheint am 15. April 2099')
        browser.find('.free-shipping', 'Der Versand ist kostenlos.')
        self.check('cart')
        browser.click('.summary a')
        browser.click('[value=post]')
        for field, text in {'name': 'Test Customer', 'email': 'a@example.com', 'line1': 'Weg 1',
                            'postal_code': '10115', 'city': 'Berlin'}.items():
            browser.type(f'#{field}', text)
        browser.find(BUTTON)
        browser.find('.bill .cover img')
        self.check('checkout')
        browser.resize(*SCREENS[0])
        self.assertGreater(browser.find(BUTTON).rect['y'], browser.find('[name=payment]').rect['y'])
        browser.click(BUTTON)
        browser.find('.next-steps', 'Lieferzeit: 2–4 Tage')
        self.check('order')
        browser.click('.menu summary')
        browser.click('.menu a', 'Meine Bestellungen')
        browser.click('.forgetting button')
        self.check('orders')
        browser.click('.forgetting .main')
        browser.find('.empty')
        self.assertEqual([], browser.stored('orders', '/books/'))

    def test_a_translated_checkout_shows_the_true_total(self) -> None:
        browser = self.browser
        self.add(1)
        browser.find('.free-shipping', 'Noch 14,02 €')
        browser.click('.summary a')
        browser.find(BUTTON, '14,98')
        for delivery, total in ('post', '26,98 €'), ('pickup', '14,98 €'):
            browser.run(TRANSLATE)
            browser.click(f'[value={delivery}]')
            self.assertEqual(f'Zahlungspflichtig bestellen: {total}', browser.find(BUTTON, total).text)
            browser.find('.bill .sum', total)


if __name__ == '__main__':
    unittest.main()
