"""Purchase prices, the stock's value, margins, returns to a supplier, and the filters of Books."""
import csv
import datetime
import unittest
from typing import Any

import counter_test
from counter_test import SELL
from office import isbn
from proxy import lost
from support.shop import wait_until

MARKUP = '<b>Quay</b> & Co'
TEXTS = 'return [...document.querySelectorAll(arguments[0])].map(one => one.innerText.replace(/\\s+/g, " ").trim())'


class Buying(counter_test.AtTheCounter):
    """Books have 7 % of tax, so 21.40 is a list price of 20.00."""

    def supply(self, item: int) -> Any:
        return self.ask('GET', f'/v1/books/{item}/supply')

    def value(self, item: int) -> tuple[int, int | None]:
        row, = (row for row in self.ask('GET', '/v1/reports/stock?limit=1000')['rows'] if row['item'] == item)
        return row['copies'], row.get('value')

    def sell(self, item: int, quantity: int = 1, **line: int) -> None:
        sale = {'lines': [{'item': item, 'quantity': quantity, **line}], 'payments': [{'method': 'cash'}]}
        self.ask('POST', '/v1/sales', sale)

    def wait_texts(self, selector: str, expected: list[str]) -> None:
        try:
            wait_until(lambda: self.office.run(TEXTS, selector) == expected)
        except AssertionError:
            self.assertEqual(expected, self.office.run(TEXTS, selector))

    def choose(self, name: str, text: str) -> None:
        self.office.click(f'select[name={name}] option', text)

    def download(self, name: str) -> list[dict[str, str]]:
        folder = self.shop.folder / 'downloads'
        self.office.driver.execute_cdp_cmd('Browser.setDownloadBehavior',
                                           {'behavior': 'allow', 'downloadPath': str(folder)})
        self.office.click('.page-head button', 'CSV')
        text = wait_until(lambda: ''.join(file.read_text('utf-8-sig') for file in folder.glob(f'{name}-*.csv')))
        return list(csv.DictReader(text.splitlines()))

    def open_list(self, label: str) -> None:
        self.office.go(label)
        self.office.find('#scan:focus')

    def test_a_delivery_takes_prices_and_discounts_and_proposes_them_again(self) -> None:
        office = self.office
        priced, own, usual = (self.add(f'Part {n}', 2140, stock=0, isbn=isbn(n)) for n in (1, 2, 3))
        self.open_list('Goods in')
        office.scan(isbn(1), isbn(2), isbn(3))
        office.enter(f'purchase-{priced}', '42')
        office.find('.terms', 'Did you mean a discount?')
        office.enter(f'purchase-{priced}', '11,x')
        office.click('.summary .main[aria-disabled=true]')
        office.find(f'[name=purchase-{priced}]:focus + .invalid', 'is not a price')
        office.enter(f'purchase-{priced}', '12,50')
        office.enter(f'purchase-{own}', '9')
        office.enter(f'discount-{own}', '46')     # replaces the price
        office.fill(discount='142')
        office.find('.summary:has(.main[aria-disabled=true]) .invalid', 'from 0 to 100')
        office.fill(discount='42 %', note='Wharf 4711')
        office.scan(isbn(1), isbn(2))       # further copies keep their line's terms
        office.refresh()
        office.wait_lines([('Part 2', 2), ('Part 1', 2), ('Part 3', 1)])
        self.look('delivery')
        self.proxy.keys.clear()
        self.proxy.faults['POST'].append(lost)
        office.click(SELL)
        office.find('.notice', 'The delivery is booked')
        self.assertEqual(1, len(set(self.proxy.keys)), 'one action is one request')
        self.assertEqual([(2, 2500), (2, 2160), (1, 1160)], [self.value(item) for item in (priced, own, usual)])

        self.assertEqual('', office.value('discount'))
        office.scan(isbn(2))
        office.find(f'[name=purchase-{own}][placeholder="10.80"]')
        office.click(SELL)
        wait_until(lambda: self.value(own) == (3, 3240), what='a copy at the proposed price')
        office.open_book(priced)
        office.find('.movements td:first-child', 'Delivery Wharf 4711')
        office.find('.movements td:first-child', 'Purchase price €12.50')

    def test_a_first_price_values_the_copies_and_a_later_one_only_when_told_to(self) -> None:
        office, item = self.office, self.add('Atlas', 2140, stock=4)
        office.open_book(item)
        for typed, revalues, value in ('10', None, 4000), ('11', False, 4000), ('12', True, 4800), ('13', False, 4800):
            office.fill(purchase_price=typed)
            office.find('.save-bar', 'Not saved yet')
            self.assertEqual(revalues is not None, bool(office.all('[name=revalue]:not(:checked)')))
            if revalues:
                office.click('[name=revalue]')
                self.look('revalue')
            self.proxy.keys.clear()
            office.save()
            self.assertEqual((1, int(typed) * 100, (4, value)),
                             (len(self.proxy.keys), self.supply(item)['purchase_price'], self.value(item)))
        office.find('.movements td', 'Copies valued at €12.00')
        office.click('[name=revalue]')      # the tick that was forgotten
        office.save()
        self.assertEqual((4, 5200), self.value(item))
        office.open('/office?new')
        office.fill(title='Globe', topic='Maps', cost='30', stock='2', purchase_price='17.50\n')
        office.find('h1', 'Globe')
        self.assertEqual((2, 3500), self.value(item + 1))

    def test_files_bring_purchase_prices(self) -> None:
        office, item, file = self.office, self.add('Weirs', 2140, stock=0, isbn=isbn(4)), self.shop.folder / 'note.csv'
        file.write_text(f'ISBN,Qty,Net\n{isbn(4)},4,6.00\n')
        office.upload(file, 'delivery')
        office.find('.notice', 'say what you pay')
        office.click('.confirm button:enabled')
        office.find('.notice', 'Changed books: 1')
        self.assertEqual((4, None), self.value(item))

        office.open('/office?upload=delivery')      # the same note corrects only the price
        office.choose_file(file)
        office.click('.doubt button', 'Net')
        office.find('.quantities td', 'Purchase price €6.00')
        office.click('#replaces option:last-child')
        office.find('.quantities td', '4 → 4')
        office.click('.confirm button:enabled')
        office.find('.notice', 'The list is saved')
        self.assertEqual((4, 2400), self.value(item))

        file.write_text(f'ISBN,Title,Category,Price,Cost per item\n{isbn(4)},Weirs,Novels,21.40,7.00\n')
        office.open('/office?upload=catalogue')
        office.choose_file(file)
        office.find('.difference', '€6.00 → €7.00')
        office.click('[name=take-purchase_price]')
        office.click('.confirm button:enabled')
        office.find('.notice', 'Changed books: 1')
        self.assertEqual(700, self.supply(item)['purchase_price'])

    def test_the_value_and_the_margins(self) -> None:
        office, known = self.office, {'topic': 'Sea', 'supplier': MARKUP}
        tides = self.add('Tides', 2140, stock=40, purchase_price=1100, **known)
        loss = self.add('Remainder', 535, stock=3, purchase_price=800, topic='Sea', supplier='Pier')
        unknown = self.add('Heirloom', stock=5, **known)
        self.sell(tides, 3, cost=1926)
        self.sell(loss)
        self.sell(unknown, 2)

        office.go('Stock value')
        self.choose('topic', 'Sea')
        self.wait_texts('.sums .figure', ['€423.00', '42', '3'])
        self.wait_texts('section.figures td:last-child', ['€407.00', '€16.00', 'unknown'])
        wait_until(lambda: len(office.all('.bars > div')) == 13, what='twelve months and today')
        office.find('.reading', 'Value €423.00')
        self.look('stock-value')
        self.choose('supplier', MARKUP)
        self.wait_texts('.sums .figure', ['€407.00', '40', '3'])
        self.assertEqual({'Tides': '407.00', 'Heirloom': ''},
                         {row['title']: row['value'] for row in self.download('stock-value')})
        earlier = datetime.date.today() - datetime.timedelta(days=3)
        office.run("Object.assign(arguments[0], {value: arguments[1]}).dispatchEvent(new Event('input'))",
                   office.find('#at'), str(earlier))
        self.wait_texts('.sums .figure', ['€0.00', '0'])

        office.click('.page-head a', 'Margins')
        self.wait_texts(f'.margins tr:has([href$="={tides}"]) .amount', ['3', '€54.00', '€33.00', '€21.00', '38.9%'])
        self.wait_texts(f'.margins tr:has([href$="={loss}"]) .invalid', ['-€3.00'])
        office.find('.notice', 'had no purchase price')
        office.find('.bars .in')
        self.look('margins')
        self.choose('by', 'Topic')
        office.find('.margins tr', 'Sea\nCopies without a value: 2')
        self.assertIn(('Sea', '18.00'), [(row['topic'], row['margin']) for row in self.download('margins')])
        self.choose('by', 'Supplier')
        office.find('.margins td', MARKUP)

    def test_from_the_unsold_books_to_the_slip(self) -> None:
        office, known = self.office, {'supplier': 'Jetty', 'minimum': 2, 'purchase_price': 600}
        dusty, held, scanned, selling = (self.add(title, stock=3, isbn=isbn(20 + n), **known)
                                         for n, title in enumerate(('Dusty', 'Held', 'Scanned', 'Selling')))
        self.add('Elsewhere', supplier='Dock')
        self.sell(selling)
        order = {'lines': [{'item': held}], 'delivery': 'pickup',
                 'customer': {'name': 'A Reader', 'email': 'reader@mail.example'}}
        self.ask('POST', '/v1/checkouts', order)

        office.go('Supplier returns')
        office.click('.page-head a', 'unsold')
        self.choose('supplier', 'Jetty')
        self.wait_texts('.unsold td a', ['Dusty', 'Held', 'Scanned'])
        self.assertEqual(3, len(self.download('unsold-since')))
        office.click('[name=all]')
        office.find('.selection a', '8 copies')
        office.click(f'[name=return-{scanned}]')
        office.scan(isbn(22))
        office.find('.unsold tr:has(:checked)', '1 to return')
        self.look('unsold')
        office.click('.selection a', '6 copies')
        office.wait_lines([('Scanned', 1), ('Dusty', 3), ('Held', 2)])
        wait_until(lambda: office.value('supplier') == 'Jetty', what='the supplier of the books')
        office.fill(note='RA 7')
        self.look('return')

        self.sell(dusty)
        office.click(SELL)
        office.find('.notice .book-name', 'Dusty')
        self.assertEqual((2, 2), (self.stock(dusty), self.supply(dusty)['minimum']))
        office.click('.scanned li:nth-child(2) .copies button')
        self.proxy.keys.clear()
        self.proxy.faults['POST'].append(lost)
        office.double_click(SELL, 'Book the return')
        office.find('.notice', 'Expect a credit of €30.00')
        self.assertEqual(1, len(set(self.proxy.keys)), 'one action is one request')
        self.assertEqual([(0, 0), (0, 0), (2, 0), (2, 2)],
                         [(self.stock(item), self.supply(item)['minimum']) for item in (dusty, held, scanned, selling)])
        office.refresh()
        office.click('.notice a', 'Print the slip')
        slip, = office.sheets()
        for text in 'Jetty', 'RA 7', 'Dusty', '€30.00':
            self.assertIn(text, slip)
        self.look('return-slip')
        office.open_book(held)
        office.click('.movements a', 'Jetty')
        self.assertEqual([slip], office.sheets())

    def test_a_clerk_returns_scanned_books_and_sees_no_report(self) -> None:
        office, item = self.office, self.add('Surplus', isbn=isbn(30), minimum=2)
        self.join('Bo', 'staff')
        self.open_list('Supplier returns')
        self.assertEqual([], office.all('.page-head a, nav a[href="?value"]'))
        office.scan(isbn(30))
        office.click(SELL)
        office.find('.notice', 'One copy has no purchase price.')
        self.assertEqual((8, 2), (self.stock(item), self.supply(item)['minimum']))
        for page in 'value', 'margins', 'unsold':
            office.open(f'/office?{page}')
            office.find('.notice', 'not allowed')

    def test_books_are_filtered_and_sorted(self) -> None:
        office = self.office
        for title, cost, stock, supplier in (('Beech', 300, 0, 'Grove'), ('Alder', 900, 2, 'Grove'),
                                             ('Cedar', 500, 7, 'Grove'), ('Dogwood', 100, 1, 'Copse')):
            self.add(title, cost, stock, topic='Trees', supplier=supplier)
        office.go('Books')
        for name, text, titles in (
                ('topic', 'Trees', 'Alder Beech Cedar Dogwood'), ('sort', 'Lowest price', 'Dogwood Beech Cedar Alder'),
                ('stock', '1 or 2 left', 'Dogwood Alder'), ('stock', 'Sold out', 'Beech'),
                ('stock', 'In stock', 'Dogwood Cedar Alder'), ('supplier', 'Grove', 'Cedar Alder')):
            self.choose(name, text)
            self.wait_texts('.books a', titles.split())
        self.look('books')
        office.click('.books a', 'Cedar')
        office.back()
        office.type('[role=search] input', 'alder')
        self.wait_texts('.books a', ['Alder'])
        self.choose('stock', 'Sold out')
        office.find('.empty', 'No book matches these filters.')
        office.open('/office?q=alder')
        office.type('[role=search] input', counter_test.BACKSPACE)
        office.find('.books a', 'Beech')


if __name__ == '__main__':
    unittest.main()
