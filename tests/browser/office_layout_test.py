"""The back office fits an awkward shop on every screen. SHOP_PICTURES names a folder for a picture of each page."""
import os
import unittest

from awkward import awkward_shop
from browser import EXPECTED_FAILURES, require_browser
from layout_test import SCREENS, TRANSLATE
from office import Office
from packages import axe_script
from support.shop import TEST_ALL

SIZES = '''return document.fonts.ready.then(() => [document.querySelector('main').offsetTop,
    Math.max(document.documentElement.scrollWidth, document.querySelector('nav').scrollWidth),
    Math.min(999, ...[...document.querySelectorAll('td:first-child:has(a)')].map(cell => cell.offsetWidth))])'''
NAME = 'Fördergemeinschaft der Universitätsbibliotheksbenutzenden'
# The query of each page, and an element that it shows when it has loaded.
PAGES = {'': '.tiles', 'orders': '.order-list li', 'order=2': '.history li', 'books': '.books', 'reorder': '.reorder',
         'book=7': '.movements td'}
FURTHER_PAGES = {'book=2': '.movements td', 'book=3': '.movements td', 'takings': '.best-sellers',
                 'invoices': '.empty', 'payments': '.checkouts', 'upload=delivery': '.drop', 'covers': '.drop',
                 'value': '.figures td', 'margins': '.sums', 'unsold': '.unsold td', 'returns': '.empty',
                 **{f'settings={name}': 'fieldset .card' for name in
                    ('details', 'window', 'pages', 'delivery', 'tax', 'payments', 'limits', 'moving', 'staff')}}


class OfficeLayout(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        require_browser()
        shop = cls.enterClassContext(awkward_shop())
        for name, items in ('قارئ', (3, 6)), (NAME, (2, 7, 8)):
            order = {'lines': [{'item': item, 'wait': True} for item in items], 'delivery': 'pickup',
                     'customer': {'name': name, 'email': 'sammelbestellungen@universitaetsbibliothek.example'}}
            assert shop.post('/v1/checkouts', order, headers={'Idempotency-Key': str(items[0]) * 20}).status == 201
        assert shop.post('/v1/orders/1/payment', {}, headers={'Idempotency-Key': 'paid'}).status < 300
        cls.office = cls.enterClassContext(Office(f'http://{shop.frontend().address}', *SCREENS[-1]))

    def tearDown(self) -> None:
        self.assertEqual([], self.office.errors(EXPECTED_FAILURES))

    def check(self, name: str) -> None:
        """Ends on the smallest screen."""
        for width, height in SCREENS:
            with self.subTest(page=name, width=width):
                self.office.resize(width, height)
                header_height, page_width, title_width = self.office.run(SIZES)
                if folder := os.environ.get('SHOP_PICTURES'):
                    self.office.save_screenshot(f'{folder}/office-{name}-{width}.png')
                self.assertLessEqual(page_width, width, 'the page scrolls sideways')
                self.assertLessEqual(header_height, height / 4, 'the header is too high')
                self.assertGreater(title_width, 150, 'a title has no room')
                if TEST_ALL or width == SCREENS[-1][0]:
                    self.assertEqual([], self.office.violations(axe_script()))

    def test_the_pages(self) -> None:
        office = self.office
        for query, shown in {**PAGES, **(FURTHER_PAGES if TEST_ALL else {})}.items():
            office.open(f'/office?{query}')
            office.find(shown)
            self.check(query)
        office.click('nav button', 'Mehr')
        self.check('menu')
        office.go('Wareneingang')
        office.type('#scan', 'Frühjahrsroman\n')
        office.click('.matches button')
        office.click('.summary .main:not([aria-disabled=true])')
        office.find('.put-aside', NAME)
        self.check('put-aside')

    def test_titles_have_room_on_paper(self) -> None:
        office = self.office
        self.addCleanup(office.resize, *SCREENS[-1])
        self.addCleanup(office.emulate)
        office.resize(794, 1123)    # A4
        office.emulate(media='print')
        for query, title in ('order=2', '.bill td'), ('orders', '.orders .contents p + p'):
            office.open(f'/office?{query}')
            shown, needed = (office.find(title).get_property(name) for name in ('clientWidth', 'scrollWidth'))
            self.assertGreaterEqual(shown, max(350, needed), query)

    def test_a_translated_counter_shows_the_true_total(self) -> None:
        office = self.office
        office.open('/office?counter')
        for title, total in ('Quadrat', '14,98 €'), ('Alpenpanorama', '29,96 €'):
            office.type('#scan', f'{title}\n')
            office.run(TRANSLATE)
            office.click('.matches button', title)
            self.assertEqual(total, office.find('.summary .figure', total).text)
        self.check('counter')

    def test_a_german_title_names_its_page(self) -> None:
        self.office.open('/office?settings=pages')
        self.office.click('fieldset > p > button')
        self.office.fill(title='Größere Mengen')
        self.assertEqual('groessere-mengen', self.office.value('name'))


if __name__ == '__main__':
    unittest.main()
