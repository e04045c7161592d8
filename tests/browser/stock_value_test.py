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

    def download(self, name: str, place: str = '.page-head') -> list[dict[str, str]]:
        folder = self.shop.folder / 'downloads'
        self.office.driver.execute_cdp_cmd('Browser.setDownloadBehavior',
                                           {'behavior': 'allow', 'downloadPath': str(folder)})
        self.office.click(f'{place} button', 'CSV')
        text = wait_until(lambda: ''.join(file.read_text('utf-8-sig') for file in folder.glob(f'{name}-*.csv')))
        return list(csv.DictReader(text.splitlines()))

    def deliver(self, item: int, copies: int, reason: str, **terms: int) -> None:
        change = {'item': item, 'delta': copies, **terms}
        self.ask('POST', '/v1/stock-changes', {'delivery': True, 'reason': reason, 'changes': [change]})

    def upload(self, purpose: str, text: str, name: str = 'list.csv') -> None:
        (file := self.shop.folder / name).write_text(text)
        self.office.open(f'/office?upload={purpose}')
        self.office.choose_file(file)

    def answer(self, question: str, answer: str) -> None:
        self.office.find('.asking', question)
        self.office.click('.asking button', answer)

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
        self.wait_texts('.line-total', ['2 × €10.80 = €21.60', '2 × €12.50 = €25.00', '1 × €11.60 = €11.60'])
        office.find('.invoice-total', '€58.20')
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
        office.find('.invoice-total', '€10.80')
        office.click(SELL)
        wait_until(lambda: self.value(own) == (3, 3240), what='a copy at the proposed price')
        office.open_book(priced)
        office.find('.movements td:first-child', 'Delivery Wharf 4711')
        office.find('.movements td:first-child', 'Purchase price €12.50')

    def test_goods_in_takes_line_totals_and_free_copies_and_asks_about_a_high_price(self) -> None:
        office = self.office
        cards = self.add('Cards', 595, stock=0, isbn=isbn(40))
        gift = self.add('Gift', stock=0, isbn=isbn(41), purchase_price=500)
        mug = self.add('Mug', 1190, stock=0, isbn=isbn(42), tax_class='other')
        unpriced = self.add('Unpriced', stock=0, isbn=isbn(43))
        self.open_list('Goods in')
        office.scan(isbn(40), isbn(41), isbn(42), isbn(43))
        office.enter(f'discount-{mug}', '33,3')
        office.enter(f'purchase-{gift}', '0')
        office.type(f'li:has([name=total-{cards}]) .copies input', '200\n')
        office.enter(f'purchase-{cards}', '538.92')
        office.click(SELL)
        self.answer('Cards: €538.92 for one copy', 'No')
        office.enter(f'total-{cards}', '538.92')
        self.assertEqual(0, self.stock(cards))
        self.wait_texts('.line-total',
                        ['No purchase price', '1 × €6.67 = €6.67', 'Free copies', '200 × €2.69 ≈ €538.92'])
        office.find('.invoice-total', '€545.59\nThe total leaves out one line')
        self.look('line-totals')
        office.click(SELL)
        office.find('.notice', 'The delivery is booked')
        self.assertEqual([(200, 53892), (1, 0), (1, 667)], [self.value(item) for item in (cards, gift, mug)])
        self.assertEqual(500, self.supply(gift)['purchase_price'])

        office.scan(isbn(43))
        office.enter(f'purchase-{unpriced}', '11')
        office.click(SELL)
        office.find('.asking')
        office.refresh()        # the question outlives its page
        self.answer('Unpriced: €11.00', 'Yes')
        office.find('.notice', 'The delivery is booked')
        self.assertEqual((2, 2200), self.value(unpriced))

    def test_the_form_of_a_book_asks_about_a_high_price(self) -> None:
        office = self.office
        office.open('/office?new')
        office.fill(title='Folio', topic='Maps', cost='20', stock='1', purchase_price='21\n')
        self.answer('above the book’s selling price', 'Yes')
        office.find('h1', 'Folio')
        item = self.ask('GET', '/v1/books?q=Folio')['books'][0]['id']
        office.fill(purchase_price='1160')
        for answer, saved in ('No', 2100), ('Yes', 116000):
            office.click('.save-bar .main:not([aria-disabled=true])')
            self.answer('above the book’s selling price', answer)
            office.find('.save-bar', 'Saved.' if answer == 'Yes' else 'Not saved yet')
            self.assertEqual(saved, self.supply(item)['purchase_price'])

    def test_a_note_has_a_total_and_a_name_and_is_corrected_by_its_totals(self) -> None:
        office = self.office
        tags, inks = (self.add(title, 595, stock=0, isbn=isbn(50 + n)) for n, title in enumerate(('Tags', 'Inks')))
        self.upload('delivery', f'ISBN,Qty,Extended Cost\n{isbn(50)},200,538.92\n{isbn(51)},2,14.00\n', 'may.csv')
        office.find('.quantities td', 'Line total €538.92')
        office.find('.surprises td', 'above the selling price')
        office.find('.invoice-total', '€552.92')
        office.fill(supplier='Quay', note='R-17')
        self.look('note')
        office.click('.confirm button:enabled')
        self.answer('Inks: €7.00 for one copy', 'No')
        self.assertEqual(0, self.stock(tags))
        office.click('.confirm button:enabled')
        self.answer('Inks', 'Yes')
        office.find('.notice', 'Changed books: 2')
        self.assertEqual([(200, 53892), (2, 1400)], [self.value(item) for item in (tags, inks)])

        office.open('/office?upload')
        office.find('.imports td', 'Delivery Quay R-17 · may.csv')
        self.look('earlier-imports')
        self.upload('delivery', f'ISBN,Qty,Extended Cost\n{isbn(50)},200,500.01\n{isbn(51)},2,4.01\n')
        office.click('#replaces option', 'R-17')
        office.find('.quantities td', '200 → 200')
        office.find('.invoice-total', '€504.02')
        office.click('.confirm button:enabled')
        office.find('.notice', 'The list is saved')
        self.assertEqual([(200, 50001), (2, 401)], [self.value(item) for item in (tags, inks)])

    def test_the_total_of_a_note_follows_its_discounts(self) -> None:
        office, item = self.office, self.add('Locks', 2140, stock=0, isbn=isbn(55))
        self.upload('delivery', f'ISBN,Qty,Discount %\n{isbn(55)},10,42\n')
        office.find('.invoice-total', '€116.00')
        office.click('.confirm button:enabled')
        office.find('.notice', 'Changed books: 1')
        self.assertEqual((10, 11600), self.value(item))

    def test_a_correction_adds_up_the_rows_of_a_book(self) -> None:
        office, item = self.office, self.add('Twice', 2140, stock=0, isbn=isbn(56))
        self.upload('delivery', f'ISBN,Qty,Discount %\n{isbn(56)},3,40\n', 'twice.csv')
        office.click('.confirm button:enabled')
        office.find('.notice', 'Changed books: 1')
        self.upload('delivery', f'ISBN,Qty,Discount %\n{isbn(56)},2,40\n{isbn(56)},1,45\n')
        office.click('#replaces option', 'twice.csv')
        office.find('.quantities td', 'Line total €35.00')
        office.click('.confirm button:enabled')
        office.find('.notice', 'The list is saved')
        self.assertEqual((3, 3500), self.value(item))

    def test_doubtful_amounts_and_taxes_take_an_answer(self) -> None:
        office = self.office
        self.add('Sums', 2140, stock=0, isbn=isbn(57))
        self.upload('delivery', f'ISBN,Qty,Price,Discount %,Total\n{isbn(57)},10,20.00,42,150.00\n')
        office.find('.notice', 'leave open what you pay')
        office.click('.remarks button', 'Take its total')
        office.find('.invoice-total', '€150.00')
        self.upload('catalogue', 'Handle,Title,Type,Variant Price,Variant Inventory Qty,Variant Taxable\n'
                                 'stamp,Stamp,Post,0.95,5,FALSE\npen,Pen,Post,2.00,5,TRUE\n')
        office.find('.notice', 'another tax or price')
        self.look('doubtful-tax')
        office.click('.doubt button', 'Take the rows despite')
        office.find('.rows.added td', 'Stamp')

    def test_a_sale_during_the_preview_of_a_count_needs_a_recount(self) -> None:
        office = self.office
        sold, quiet = (self.add(title, isbn=isbn(60 + n)) for n, title in enumerate(('Brisk', 'Quiet')))
        count = f'ISBN,Counted\n{isbn(60)},7\n{isbn(61)},5\n'
        self.upload('count', count)
        office.find('.confirm button:enabled')
        self.sell(sold, 3)
        office.click('.confirm button:enabled')
        office.find('.notice .book-name', 'Brisk')
        self.assertEqual((6, 9), (self.stock(sold), self.stock(quiet)))
        self.look('recount')
        office.click('.confirm button:enabled')
        office.find('.refused tr', 'Brisk\nThe book was sold or changed during the preview. Count it again.')
        self.assertEqual((6, 5), (self.stock(sold), self.stock(quiet)))

        def sell_first(forward: Any) -> Any:
            self.sell(sold)
            return forward()
        self.upload('count', count)
        office.find('.confirm button:enabled')
        self.proxy.faults['POST'].append(sell_first)
        office.click('.confirm button:enabled')
        office.find('.refused tr', 'Count it again.')
        self.assertEqual(5, self.stock(sold))

    def test_a_return_names_its_delivery_and_is_listed(self) -> None:
        office, item = self.office, self.add('Rivals', 2140, stock=0, isbn=isbn(70), supplier='Quay')
        self.deliver(item, 30, 'Quay 17', purchase_price=1000)
        self.deliver(item, 1, 'Tide 4', purchase_price=1300)
        for _ in range(10):
            self.ask('POST', '/v1/supplier-returns', {'supplier': 'Oldest', 'lines': [{'item': self.add('Spare')}]})
        self.open_list('Supplier returns')
        chosen = f'[name=delivery-{item}] option:checked'
        office.scan(isbn(70))
        office.find(chosen, '1 × €13.00 · Tide 4')
        office.type('.copies input', '20\n')
        office.find(chosen, '30 × €10.00 · Quay 17')
        office.click(SELL)
        office.find('.notice', 'Expect a credit of €200.00')

        office.scan(isbn(70))
        self.choose(f'delivery-{item}', 'Quay 17')
        office.scan(isbn(70))       # a further copy keeps the choice
        self.choose(f'delivery-{item}', 'Tide 4')
        office.scan(isbn(70))
        office.find('.scanned .awaits', 'brought fewer copies')
        self.look('return-delivery')
        office.click(SELL)
        office.find('.past-returns tbody tr:first-child', '€39.00')
        self.assertEqual(10, len(office.all('.past-returns tbody tr')))
        office.click('.past-returns .more button')
        office.find('.past-returns tbody tr:nth-child(12)', 'Oldest')
        office.click('.past-returns tr:nth-child(2) a')
        slip, = office.sheets()
        self.assertRegex(slip, '(?s)Quay 17.*€200.00')

    def test_the_supplier_of_a_return_follows_its_books(self) -> None:
        office = self.office
        ebb = self.add('Ebb', isbn=isbn(80), supplier='Berth', topic='Coast')
        flood = self.add('Flood', isbn=isbn(81), supplier='Tide', topic='Coast', minimum=2)
        office.open('/office?unsold&topic=Coast&supplier=berth')
        self.wait_texts('[name=supplier] option:checked', ['Berth'])
        self.assertNotIn('berth', office.run(TEXTS, '[name=supplier] option'))
        self.choose('supplier', 'All')
        office.click(f'[name=return-{ebb}]')
        office.click('.selection a')
        wait_until(lambda: office.value('supplier') == 'Berth', what='the supplier of the ticked book')
        office.back()
        for item in flood, ebb:
            office.click(f'[name=return-{item}]')
        office.click('.selection a')
        office.wait_lines([('Flood', 9)])
        wait_until(lambda: office.value('supplier') == 'Tide', what='the supplier of the remaining book')

        office.back()
        office.click(f'[name=return-{flood}]')
        office.scan(isbn(81))       # a scan clears the minimum, as a tick does
        office.click('.selection a', '1 copy')
        office.find('.scanned', 'Minimum')
        office.click(SELL)
        office.find('.past-returns tbody tr:first-child', 'Tide')
        self.assertEqual(0, self.supply(flood)['minimum'])

    def test_the_movements_of_a_month(self) -> None:
        office, item = self.office, self.add('Moving', 2140, stock=0)
        self.deliver(item, 10, 'Quay 18', purchase_price=1000)
        self.sell(item, 4)
        today = self.ask('GET', '/v1/reports/stock')['at']
        report = self.ask('GET', f'/v1/reports/stock-movements?from={today[:8]}01&to={today}')
        amounts = [report[name] for name in 'opening bought sold sent_back counted revalued closing'.split()]
        office.go('Stock value')
        self.wait_texts('.stock-movements td', [f'{"-" * (one < 0)}€{abs(one) / 100:,.2f}' for one in amounts])
        office.run('arguments[0].scrollIntoView()', office.find('.stock-movements'))
        office.look('stock-movements')
        row, = self.download('stock-movements', '.stock-movements')
        self.assertEqual(f'{report["sold"] / 100:.2f}', row['sold'])
        self.assertLessEqual(report['sold'], -4000)
        office.click('[name=month] option:nth-child(3)')
        self.wait_texts('.stock-movements td', ['€0.00'] * 7)

    def test_books_finds_scanned_goods(self) -> None:
        self.add('Tote bag', stock=0, sku=counter_test.UPC, counter_only=True, untracked=True)
        self.office.go('Books')
        self.office.find('[role=search] input')
        self.office.scan('0' + counter_test.UPC)
        self.wait_texts('.books a', ['Tote bag'])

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
        office.click('#replaces option', 'note.csv')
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
        loss = self.add('Remainder', 2140, stock=3, purchase_price=800, topic='Sea', supplier='Pier')
        self.ask('PATCH', f'/v1/books/{loss}', {'cost': 535})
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
        self.wait_texts('.unsold [data-label="Last sale"]', ['Never', 'Ordered, still here', 'Never'])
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
