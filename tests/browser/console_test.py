"""The console at /ui: says whether all is well, what happened, and lets an administrator change books."""
import re
import unittest
from pathlib import Path

from browser import EXPECTED_FAILURES, Browser, require_browser
from support.shop import Shop, wait_until

BOOKS = Path(__file__).with_name('books.csv')


class Console(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_browser()
        cls.shop = cls.enterClassContext(Shop(catalogs=3, orders=1, frontends=1, credentials=True, arguments=[f'--catalog-file={BOOKS}']))
        cls.shop.start()

    def setUp(self):
        self.browser = self.enterContext(Browser(f'http://{self.shop.frontend().address}'))
        self.browser.open('/ui')
        self.browser.find('h1', 'All is well')

    def test_a_dead_replica_and_a_new_leader(self):
        browser, shop = self.browser, self.shop
        self.assertEqual(5, len(browser.all('.processes tbody tr')))
        dead = shop.wait_leader('catalog')
        dead.kill()
        browser.find('h1', 'The shop sells, but needs attention')
        browser.find('.summary li', f'{dead.name} does not answer.')
        browser.find('.summary code', f'systemctl restart bookstored@{dead.name}')
        browser.find('.processes tr.down', dead.name)
        browser.find('.events li', f'{dead.name} went down.')
        took_over = browser.find('.events li', f'took over the catalog group from {dead.name} after').text
        self.assertRegex(took_over, r'after \d+(\.\d)? m?s')
        wait_until(lambda: browser.all('.events li', 'no purchase failed'), what='the outcome of the takeover')

        shop.restart('catalog', dead.id)
        browser.find('h1', 'All is well')
        self.assertEqual([], browser.errors())

    def test_an_administrator_changes_a_book(self):
        browser = self.browser
        token = re.sub('^Bearer ', '', self.shop.administrator['Authorization'])
        browser.click('summary', 'Administration')
        browser.find('.tools [type=search]').send_keys('marmalade')
        wait_until(lambda: len(browser.all('.stock li')) == 1, what='the search')
        row = browser.find('.stock li', 'The Patient Marmalade')
        self.assertIn('26 in stock', row.text)

        browser.find('.stock [name=copies]').send_keys('4')
        browser.find('.stock [name=price]').send_keys('16.25')
        browser.click('.stock button')
        browser.find('.stock .bad', 'This request needs a credential')
        browser.find('[type=password]').send_keys(token)
        browser.click('.stock button')
        browser.find('.stock .good', 'Saved.')
        book = self.shop.get('/v1/books/22').json()
        self.assertEqual((30, 1625), (book['stock'], book['cost']))
        self.assertNotIn(token, browser.run('return JSON.stringify([localStorage, sessionStorage, document.cookie])'))

        number = self.shop.bought((22, 2))['order']
        browser.find('.find input').send_keys(str(number))
        browser.click('.find button')
        browser.find('.order', '2 × The Patient Marmalade')
        self.assertEqual([], browser.errors(EXPECTED_FAILURES))

    def test_a_frontend_that_is_away(self):
        self.shop.kill('frontend', 0)
        self.browser.find('h1', 'This frontend does not answer')
        self.shop.restart('frontend', 0)
        self.browser.find('h1', 'All is well')


if __name__ == '__main__':
    unittest.main()
