"""What all pages owe to every browser: accessibility, a strict content security policy, few bytes, and caching."""
import gzip
import re
import signal
import unittest
from pathlib import Path

from browser import Browser, require_browser
from packages import axe_script
from support.shop import Shop

BOOKS = Path(__file__).with_name('books.csv')
first_view_bytes_max = 100_000
CART = '{"key": "abc", "lines": [{"item": 5, "title": "How Clocks Learned to Agree", "cost": 3200, "quantity": 1}]}'


class Pages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.shop = cls.enterClassContext(Shop(catalogs=1, orders=1, frontends=1, arguments=[f'--catalog-file={BOOKS}']))
        cls.shop.start()
        cls.page = f'http://{cls.shop.frontend().address}'

    def assets(self, path):
        return ['/' + name for name in re.findall(r'(?:href|src)="(web/[^"]+)"', self.shop.get(path).text)]

    def test_files_are_cached_by_their_names(self):
        page = self.shop.get('/')
        self.assertEqual('no-cache', page.headers['Cache-Control'])
        self.assertEqual(304, self.shop.get('/', headers={'If-None-Match': page.headers['ETag']}).status)
        assets = self.assets('/') + self.assets('/ui') + self.assets('/office')
        self.assertEqual(9, len(assets))
        for asset in assets:
            plain = self.shop.get(asset)
            self.assertEqual((200, 'public, max-age=31536000, immutable'), (plain.status, plain.headers['Cache-Control']))
            packed = self.shop.get(asset, headers={'Accept-Encoding': 'gzip, deflate, br'})
            if packed.headers['Content-Encoding']:
                self.assertEqual(plain.body, gzip.decompress(packed.body))
                self.assertLess(len(packed.body), len(plain.body))
            again = self.shop.get(asset, headers={'If-None-Match': plain.headers['ETag']})
            self.assertEqual((304, b''), (again.status, again.body))
        self.assertEqual(404, self.shop.get('/web/shop.js').status)
        self.assertEqual('no-store', self.shop.get('/v1/books').headers['Cache-Control'])

    def test_the_first_view_is_small(self):
        browser = self.enterContext(Browser(self.page))
        for path in ('/', '/ui', '/office'):
            with self.subTest(path=path):
                browser.driver.execute_cdp_cmd('Network.clearBrowserCache', {})
                browser.open(path)
                browser.find({'/': '.book', '/ui': 'h1', '/office': '.health .backed-up'}[path])
                for late in ('.woff2', 'sort=newest&limit=50', 'v1/settings#0') if path == '/office' else ('.woff2',):
                    browser.wait_answer(late)
                sizes = browser.run('return performance.getEntriesByType("resource").concat(performance.getEntriesByType("navigation"))'
                                    '.map(entry => [entry.name, entry.transferSize])')
                self.assertGreater(len(sizes), 3)
                # A busy machine makes the page repeat its requests to the API.
                answers = {name: size for name, size in sorted(sizes) if '/v1/' in name}
                files = [size for name, size in sizes if name not in answers]
                self.assertLess(sum(files) + sum(answers.values()), first_view_bytes_max, sizes)

    def test_the_content_security_policy(self):
        browser = self.enterContext(Browser(self.page))
        for path in ('/', '/ui', '/office'):
            policy = self.shop.get(path).headers['Content-Security-Policy']
            self.assertIn("default-src 'none'", policy)
            self.assertNotIn('unsafe', policy)
            with self.subTest(path=path):
                browser.open(path)
                browser.find('.book' if path == '/' else 'h1')
                self.assertEqual([], browser.errors())      # it forbids nothing that the page needs
                browser.run('const script = document.createElement("script"); script.textContent = "window.foreign = 1"; document.body.append(script);')
                self.assertIsNone(browser.run('return window.foreign'))
                self.assertIn('Content Security Policy', browser.errors()[0])

    def test_only_a_page_of_an_allowed_origin_buys(self):
        buy = """return fetch(arguments[0], {method: 'POST', body: '{"lines": [{"item": 1}]}',
                                             headers: {'Content-Type': 'application/json', 'Idempotency-Key': crypto.randomUUID()}})
                     .then(answer => answer.json()).then(order => order.order, error => error.name)"""
        browser = self.enterContext(Browser(''))
        with Shop(1, 1, 1, settings=f'[frontend]\nallowed-origins = {self.page}\n') as other:
            other.start()
            for origin, expected in ((self.page.replace('127.0.0.1', 'localhost'), 'TypeError'), (self.page, 1)):
                with self.subTest(origin=origin):
                    browser.open(origin + '/healthz')    # a document without a content security policy
                    self.assertEqual(origin, browser.run('return location.origin'))
                    self.assertEqual(expected, browser.run(buy, f'http://{other.frontend().address}/v1/orders'))

    def test_accessibility(self):
        require_browser()
        axe = axe_script()
        browser = self.enterContext(Browser(self.page))
        browser.forget()
        browser.run('localStorage.cart = arguments[0]', CART)
        for path, shown in (('/', '.book'), ('/?q=bread', '.book'), ('/?book=4', '.related .book'), ('/?cart', '.summary'),
                            ('/?book=999', '.apology'), ('/?index=1', '.chip'), ('/?withdraw', '.prose'),
                            ('/?orders', '.empty'), ('/?order=1', 'h1'), ('/ui', '.processes'), ('/office?books', '.books'),
                            ('/office?book=4', '.movements td'), ('/office?delivery', '.empty'),
                            ('/office?upload=count', '.drop'), ('/office?orders', '.empty'), ('/office?takings', '.empty')):
            with self.subTest(path=path):
                browser.open(path)
                browser.find(shown)
                if path == '/ui':
                    browser.click('summary')
                    browser.find('.find')
                self.assertEqual([], browser.violations(axe))

    def test_the_page_for_503_gives_way_to_the_book(self) -> None:
        shop = self.enterContext(Shop(1, 1, 1, arguments=[f'--catalog-file={BOOKS}'], settings='[http]\nrequest-ms = 2000\n'))
        shop.start()
        browser, catalog = self.enterContext(Browser(f'http://{shop.frontend().address}')), shop['catalog', 0]
        catalog.signal(signal.SIGSTOP)
        self.addCleanup(catalog.signal, signal.SIGCONT)
        browser.open('/?book=5')
        browser.find('h1', 'cannot show this page')
        self.assertEqual([], browser.violations(axe_script()))
        catalog.signal(signal.SIGCONT)
        browser.find('h1', 'How Clocks Learned to Agree')

    def test_a_checkout_that_opens_without_the_catalog_gets_its_legal_links(self) -> None:
        settings = '[http]\nrequest-ms = 2000\n[checkout]\npayment = later\ndelivery = pickup 0\nseller = Example Books\n'
        shop = self.enterContext(Shop(1, 1, 1, arguments=[f'--catalog-file={BOOKS}'], settings=settings))
        shop.start()
        browser, catalog = self.enterContext(Browser(f'http://{shop.frontend().address}')), shop['catalog', 0]
        browser.open('/')
        browser.click('.book button')
        shop.frontend().request('PUT', '/v1/pages/terms', {'title': 'Terms', 'markdown': 'Text'}, shop.administrator)
        catalog.signal(signal.SIGSTOP)
        self.addCleanup(catalog.signal, signal.SIGCONT)
        browser.open('/?checkout')
        self.assertEqual('', browser.run('return document.documentElement.dataset.terms'))
        catalog.signal(signal.SIGCONT)
        self.assertEqual(browser.page + '/?page=terms', browser.find('.legal a').get_property('href'))


if __name__ == '__main__':
    unittest.main()
