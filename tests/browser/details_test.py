"""The shop's page shows the details of books, and finds and sorts books as customers ask."""
import unittest

from browser import EXPECTED_FAILURES, Browser, require_browser
from proxy import Proxy, page
from support.shop import Shop, wait_until

PICTURE = page(200, '<svg xmlns="http://www.w3.org/2000/svg" width="20" height="30"/>', 'image/svg+xml')


class Details(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_browser()
        cls.covers, cls.proxy = cls.enterClassContext(Proxy({})), cls.enterClassContext(Proxy({}))
        books = [{'title': 'The Return of the Native', 'cost': 900, 'stock': 0, 'cover': f'{cls.proxy.page}/1.svg'},
                 {'title': 'Native', 'cost': 1200, 'stock': 5, 'cover': f'{cls.covers.page}/2.svg'},
                 {'title': 'Emma', 'cost': 700, 'stock': 5, 'authors': ['Jane Austen'], 'description': '<i>A</i>\nB'},
                 {'title': 'Persuasion', 'cost': 800, 'stock': 5}]
        settings = f'[frontend]\ncover-origins = {cls.covers.page}\n'
        cls.shop = cls.enterClassContext(Shop(1, 1, 1, books=[{**book, 'topic': 'Novels'} for book in books],
                                              settings=settings))
        cls.shop.start()
        cls.shop.patch('/v1/books/4', {'listed': False})
        cls.proxy.shops = {'/': cls.shop.frontend().address}
        cls.browser = cls.enterClassContext(Browser(cls.proxy.page))

    def setUp(self):
        self.browser.forget()

    def wait_titles(self, *titles):
        script = 'return [...document.querySelectorAll(".book-title")].map(title => title.textContent)'
        wait_until(lambda: self.browser.run(script) == list(titles), what=f'the books {titles}')

    def test_authors_description_and_a_corrected_search(self):
        browser = self.browser
        browser.open('/?q=austin')
        browser.find('h1', 'Books for “austen”')
        browser.find('.corrected', '“austin”')
        browser.find('.book', 'Jane Austen')
        browser.click('.book-link')
        self.assertEqual('<i>A</i>\nB', browser.find('.description').text)
        browser.open('/?q=austen+zeppelin')
        browser.find('h1', 'Books for “austen”')
        browser.find('.corrected', 'No book has all the words of “austen zeppelin”')

    def test_sorting_and_in_stock_only(self):
        browser = self.browser
        browser.open('/?q=native')
        self.wait_titles('Native', 'The Return of the Native')
        browser.click('option[value=price]')
        self.wait_titles('The Return of the Native', 'Native')
        browser.open('/?sort=price')
        browser.click('.choices input')
        self.wait_titles('Emma', 'Native')

    def test_covers_come_only_from_allowed_origins_and_else_are_drawn(self):
        browser = self.browser
        pictures = 'return [...document.images].map(image => [image.src, image.naturalWidth])'
        browser.open('/?book=2')
        browser.wait_answer('/2.svg')      # 404
        wait_until(lambda: browser.run(pictures) == [], what='the drawn cover')
        self.covers.faults['GET'].append(PICTURE)
        browser.open('/')
        wait_until(lambda: browser.run(pictures) == [[f'{self.covers.page}/2.svg', 20]], what='one picture')
        self.assertEqual([], browser.errors(EXPECTED_FAILURES))

    def test_an_unlisted_book_is_not_shown(self):
        self.browser.open('/?book=4')
        self.browser.find('h1', 'There is no such book.')
        self.assertNotIn('Persuasion', self.browser.driver.page_source)


if __name__ == '__main__':
    unittest.main()
