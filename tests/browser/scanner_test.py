"""A scan lands once in its page's list, or is refused, wherever the focus is.

SCANNER_SEED chooses other codes and speeds."""
import contextlib
import itertools
import os
import random
import unittest
from urllib.parse import unquote, urlsplit

import counter_test
from office import isbn
from proxy import Held
from support.shop import wait_until

SEED = int(os.environ.get('SCANNER_SEED', '1'))
# What a French computer makes of the keys of a scanner that is set up for the USA.
AZERTY = dict(zip('1234567890-AQZWM', '&é"\'(-è_çà)QAWZ?'))
QWERTZ = dict(zip('YZ-', 'ZYß'))
LAYOUTS = {'US': {}, 'French': AZERTY, 'German': QWERTZ}
# The balances of the cards, by code.
CARDS = {'WXYZMAQZYWXYZKLM': 3000, 'ZY23WAMQ45YZBCDE': 2000, '6006491234567893': 1000}
UNSOLD, DISCOUNT = 'BCDE2345FGHJ6789', 'LAZY-10'
CONTROLS = """const kinds = '.office :is(a, button, input, select, textarea, summary)';
const controls = [...document.querySelectorAll(kinds)]
    .filter(control => control.checkVisibility() && !control.disabled);"""
# All that a stray key or Enter could change on the page, apart from the copies of the scanned books.
STATE = CONTROLS + """return [location.href, window.presses, controls
    .filter(control => !control.matches('.scanned .copies *, [data-scanner]'))
    .map(control => [control.name || control.tagName, control.value ?? '', control.checked ?? false]).sort()]"""
COPIES = """return Object.fromEntries([...document.querySelectorAll('.scanned li')].map(
    line => [line.querySelector('a, .number').textContent, Number(line.querySelector('.copies input').value)]))"""
COUNT_PRESSES = """window.presses = 0;
for (const type of ['click', 'submit']) addEventListener(type, () => ++window.presses, true)"""
URLS = 'return performance.getEntriesByType("resource").map(one => one.name).concat(location.href)'
FOCUS = 'const one = visited[arguments[0]]; one.focus(); return one === document.activeElement && one.outerHTML'


class WithBooks(counter_test.AtTheCounter):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.codes = {'Emma': isbn(1), 'Card': counter_test.UPC, 'Map': 'AZ-17'}
        cls.items = {title: cls().add(title, stock=5000, **{'isbn' if title == 'Emma' else 'sku': code})
                     for title, code in cls.codes.items()}

    def setUp(self):
        super().setUp()
        self.random = random.Random(SEED)

    def changes(self):
        return self.ask('GET', '/v1/journal?limit=1000')['next']

    def place_order(self):
        address = {'line1': 'Ring 1', 'postal_code': '53111', 'city': 'Bonn', 'country': 'DE'}
        body = {'lines': [{'item': self.items['Emma'], 'quantity': 2}], 'delivery': 'post',
                'customer': {'name': 'A Reader', 'address': address}}
        return self.ask('POST', '/v1/checkouts', body)['order']


class Scanner(WithBooks):
    def scan_at_each_control(self, check):
        """`check` gets the title and the code of each scan, and waits for its effect."""
        office, journal = self.office, self.changes()
        office.run(COUNT_PRESSES)
        count = office.run(CONTROLS + 'return (window.visited = controls).length')
        self.assertGreater(count, 15)
        for at in range(count):
            title, code = self.random.choice(list(self.codes.items()))
            before = office.run(STATE)
            control = office.run(FOCUS, at)
            self.assertTrue(control, f'control {at} takes the focus')
            office.scan(code, layout=self.random.choice([None, AZERTY]), gap_ms=self.random.choice([1, 10, 30]))
            what = f'{code} at {control[:150]} with SCANNER_SEED={SEED}'
            wait_until(lambda: check(title, code), what=what)
            self.assertEqual(before, office.run(STATE), what)
        self.assertEqual(journal, self.changes())

    def scan_into_list(self, query, **typed):
        office = self.office
        office.open(f'/office?{query}')
        office.find('#scan:focus')
        office.scan(*self.codes.values(), '4006381333931')     # an unknown barcode has controls of its own
        copies = {'4006381333931': 1, **dict.fromkeys(self.codes, 1)}
        office.wait_lines([('4006381333931', 1), ('Map', 1), ('Card', 1), ('Emma', 1)])
        office.find('.scanned .open', '4006381333931\n')
        office.fill(**typed)
        expected = []

        def check(title, _):
            if not expected:
                copies[title] += 1
                expected.append(title)
            return office.run(COPIES) == copies and expected.pop()
        self.scan_at_each_control(check)

    def test_counter(self):
        self.scan_into_list('counter', discount='10%', received='20', receipt='12', title='Pen')

    def test_goods_in(self):
        self.scan_into_list('delivery', note='4711', discount='42', **{f'purchase-{self.items["Map"]}': '6.50'})

    def test_stocktake(self):
        self.scan_into_list('count', note='Window')

    def test_a_return_to_a_supplier(self):
        self.scan_into_list('returns', supplier='Wharf', note='7')

    def test_a_telephone_order(self):
        self.scan_into_list('order=new', name='A Reader', phone='0228')

    def test_an_order_and_its_forms(self):
        office, number = self.office, self.place_order()
        for action in '', 'Mark as paid', 'Remove books', 'Cancel the order', 'Ship':
            with self.subTest(action):
                office.open(f'/office?order={number}')
                office.find('.history li')
                if action:
                    office.click('.next-step button:not([aria-disabled=true])', action)
                    office.find('.action')
                if action == 'Ship':
                    self.scan_at_each_control(lambda _, code: office.value('tracking') == code)
                else:
                    self.scan_at_each_control(lambda _, code: office.all('.toast', f'{code} was ignored'))

    def test_scans_wait_for_the_script_of_their_page(self):
        office, held = self.office, Held()
        self.addCleanup(held.release)
        office.driver.execute_cdp_cmd('Network.clearBrowserCache', {})
        self.proxy.faults['GET'].extend([held] * 20)
        office.go('Goods in')
        office.find('[aria-current=page]', 'Goods in')
        office.scan(self.codes['Emma'], self.codes['Map'])
        self.assertEqual([], office.all('#scan'))
        held.release()
        office.wait_lines([('Map', 1), ('Emma', 1)])

    def test_a_typed_number_stays_and_typing_is_no_scan(self):
        office = self.office
        office.go('Goods in')
        office.find('#scan:focus')
        office.scan(self.codes['Emma'])
        office.wait_lines([('Emma', 1)])
        office.click('.copies input')
        office.strike('12')
        office.scan(counter_test.UPC)
        office.wait_lines([('Card', 1), ('Emma', 12)])
        office.click('[name=note]')
        office.strike('40063813\r', gap_ms=120)
        office.click('[name=note]')
        office.scan(self.codes['Emma'], gap_ms=120)    # a slow scanner
        office.wait_lines([('Emma', 13), ('Card', 1)])
        self.assertEqual('40063813', office.value('note'))
        office.open_book(self.items['Map'])
        office.click('[name=description]')
        office.strike(f'See {isbn(1)}\r')
        self.assertEqual(f'See {isbn(1)}\n', office.value('description'))


class CardsAndCodes(WithBooks):
    """Each test scans books and cards into the fields for cards and codes. It must book nothing, and no card's
    code may enter a URL."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for code, amount in CARDS.items():
            cls().ask('POST', '/v1/gift-cards', {'code': code, 'amount': amount})
        cls().ask('PATCH', '/v1/settings', {'codes': [{'code': DISCOUNT, 'percent': '10'}]})

    @contextlib.contextmanager
    def page(self, query):
        office, journal = self.office, self.changes()
        office.open(f'/office?{query}')
        office.run('performance.setResourceTimingBufferSize(10000)')
        yield office
        self.assertEqual(journal, self.changes())
        urls = office.run(URLS)
        asked = ' '.join(unquote(urlsplit(url).query) for url in urls)
        for code, layout in itertools.product([*CARDS, UNSOLD], LAYOUTS.values()):
            self.assertNotIn(code.translate(str.maketrans(layout))[:4], asked)

    def scans(self, field, codes):
        """Scans each code into the field, and uses each layout, in random pairs. Yields after each scan."""
        shuffled = [itertools.cycle(self.random.sample(list(some), len(some))) for some in (codes, LAYOUTS)]
        for code, layout in itertools.islice(zip(*shuffled), max(len(codes), len(LAYOUTS))):
            self.office.run('arguments[0].focus()', self.office.find(field))
            self.office.scan(code, layout=LAYOUTS[layout], gap_ms=self.random.choice([1, 10, 30]))
            yield code

    def check_field(self, name, is_refused):
        """The field takes each card, and keeps it when a book is scanned."""
        office, field = self.office, f'[name={name}]'
        for code in self.scans(field, [*CARDS, UNSOLD]):
            wait_until(lambda: office.value(name) == code, what=f'{code} in {name} with SCANNER_SEED={SEED}')
            if code in CARDS:
                office.find('.card-code', f'€{CARDS[code] // 100}.00')
            office.type(field, 'BEFORE')
        for code in self.scans(field, self.codes.values()):
            is_refused(code)
            self.assertEqual('BEFORE', office.value(name))
            office.type(field, 'BEFORE')

    def is_named_as_a_book(self, _):
        self.office.find('.card-code [role=alert]', 'That scan was a book')

    def test_the_counter(self):
        with self.page('counter') as office:
            office.find('#scan:focus')
            office.scan(*self.codes.values())
            copies, titles = dict.fromkeys(self.codes, 1), {code: title for title, code in self.codes.items()}

            def is_listed(code):
                copies[titles[code]] += 1
                wait_until(lambda: office.run(COPIES) == copies, what=f'{code} in the list with SCANNER_SEED={SEED}')
            self.total('€32.10')
            office.fill(**{'card-amount': '25'})
            self.check_field('card-code', is_listed)
            self.assertEqual([], office.all('.sold-cards'))

            office.click(counter_test.SELL, 'Gift card')
            for name in 'paying-code', 'card-amount':
                for code in self.scans(f'[name={name}]', CARDS):
                    office.find('.scanned-card', f'{code[-4:]} has €{CARDS[code] // 100}.00')
                    wait_until(lambda: office.value('paying-code') == code, what=f'{code} as the paying card')
                    office.type('[name=paying-code]', 'BEFORE')
            self.assertEqual(([], '25'), (office.all('.tenders'), office.value('card-amount')))
            for code in self.scans('[name=code]', CARDS):
                office.find('.scanned-card', code[-4:])
                self.assertEqual('', office.value('code'))
            for field in '#scan', '[name=code]':
                for code in self.scans(field, [DISCOUNT]):
                    wait_until(lambda: office.value('code') == code, what=f'the discount code from {field}')
                    office.type('[name=code]', 'BEFORE')
            for _ in self.scans('#scan', [UNSOLD]):
                office.find('.scanned .open', 'No book has this code')
                office.click('.scanned .open .remove')

    def test_other_lists_and_searches(self):
        with self.page('delivery') as office:
            for code in self.scans('#scan', [*CARDS, UNSOLD]):
                office.find('.scanned .open', f'Gift card …{code[-4:]}' if code in CARDS else 'No book has this code')
                office.click('.scanned .open .remove')
        for query in 'books', 'orders':
            with self.page(query) as office:
                for _ in self.scans('[type=search]', [*CARDS, UNSOLD]):
                    office.find('.toast', 'No book has this code')

    def test_payments_and_store_credit(self):
        number = self.place_order()
        for action in 'Mark as paid', 'Remove books':
            with self.page(f'order={number}') as office:
                office.click('main button:not([aria-disabled=true])', action)
                office.click('[name=method][value=gift_card]')
                self.check_field('code', self.is_named_as_a_book)
            if action == 'Mark as paid':
                self.ask('POST', f'/v1/orders/{number}/payment', {})

    def test_the_pages_of_cards(self):
        with self.page('cards') as office:
            office.fill(amount='25')
            self.check_field('code', self.is_named_as_a_book)
            for code in self.scans('[name=find]', CARDS):
                office.find('.cards tbody:not(:has(tr + tr))', f'…{code[-4:]}')
        with self.page('cards=1'):
            self.check_field('code', self.is_named_as_a_book)


if __name__ == '__main__':
    unittest.main()
