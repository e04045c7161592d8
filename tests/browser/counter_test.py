"""The counter, the stocktake beside it, and the forms that ask what money is for.

SHOP_PICTURES names a folder for a picture of each page."""
import base64
import contextlib
import datetime
import itertools
import os
import re
import threading
import time
import unittest
import uuid
from pathlib import Path
from typing import Any

from browser import EXPECTED_FAILURES, require_browser
from office import isbn
from owner import Owner
from packages import axe_script
from proxy import Held, Proxy, lost, page
from support.shop import TIMEOUT_S, Shop, wait_until

SETTINGS = '''[shop]
currency = EUR
[checkout]
payment = later
delivery = pickup 0
delivery = post 3.90 DE
tax = books 7
tax = other 19
unpaid-per-client-max = 0
seller = Marktplatz 1
seller = 53111 Bonn
tax-number = DE123456789
'''
CONFIRM = '.action .main:not([aria-disabled=true])'
SELL = '.summary .main:not([aria-disabled=true])'
UPC = '036000291452'
# As WebDriver names them.
F2, F4, F8, F10, DOWN, BACKSPACE, ENTER = '\ue032', '\ue034', '\ue038', '\ue03a', '\ue015', '\ue003', '\n'
# A click or a key that is no character counts as an action. So does a scanner's Enter, which the test subtracts.
COUNT_ACTIONS = '''window.actions = 0;
for (const type of ['click', 'keydown'])
    addEventListener(type, ({key}) => { actions += key?.length !== 1 && key !== 'Shift'; }, true)'''
# The texts that leave their paper, and the words that are broken over two lines.
MISFITS = r'''const sheet = document.querySelector('.sheets').shadowRoot.firstChild, found = [];
const texts = document.createTreeWalker(sheet, NodeFilter.SHOW_TEXT), range = new Range();
while (texts.nextNode()) for (const word of texts.currentNode.data.matchAll(/[^\s-]+/g)) {
    range.setStart(texts.currentNode, word.index);
    range.setEnd(texts.currentNode, word.index + word[0].length);
    const boxes = [...range.getClientRects()];
    if (boxes.length > 1 || boxes[0].right > arguments[0] + 0.5) found.push(word[0]);
}
return found'''


class AtTheCounter(unittest.TestCase):
    replicas, frontends, settings = 1, 1, SETTINGS

    @classmethod
    def setUpClass(cls) -> None:
        require_browser()
        cls.shop = cls.enterClassContext(Shop(cls.replicas, 1, cls.frontends, credentials=True, settings=cls.settings))
        cls.shop.start()
        cls.proxy = cls.enterClassContext(Proxy({'/': cls.shop.frontend().address}))
        cls.office = cls.enterClassContext(Owner(cls.proxy.page))

    def setUp(self) -> None:
        self.proxy.faults.clear()
        self.office.forget()
        self.join('Ann', 'owner')

    def tearDown(self) -> None:
        self.assertEqual([], self.office.errors(EXPECTED_FAILURES))

    def join(self, name: str, role: str) -> None:
        link = self.ask('POST', '/v1/staff', {'name': name, 'role': role})['link']
        self.office.join(self.office.page + link[link.index('/office#'):])

    def ask(self, method: str, target: str, body: object = None) -> Any:
        headers = {**self.shop.administrator, 'Idempotency-Key': str(uuid.uuid4())}
        answer = self.shop.frontend().request(method, target, body, headers)
        self.assertLess(answer.status, 300, answer.text)
        return answer.json() if answer.body else None

    def add(self, title: str, cost: int = 1070, stock: int = 9, **members: object) -> int:
        book = {'title': title, 'topic': 'Novels', 'cost': cost, 'stock': stock, **members}
        return self.ask('POST', '/v1/books', book)['id']

    def stock(self, item: int) -> int:
        return self.ask('GET', f'/v1/books/{item}')['stock']

    def newest(self) -> Any:
        return self.ask('GET', '/v1/orders?sort=newest&limit=1')['orders'][0]

    def keys(self, *keys: str) -> None:
        for text in keys:
            self.office.keys(text)

    def open_counter(self) -> None:
        self.office.go('Counter')
        self.office.find('#scan:focus')

    def total(self, text: str) -> None:
        """Waits until the sale can be paid with this total."""
        self.office.find(f'.summary:has({SELL.split(" ", 1)[1]}) .figure', text)

    def paper(self, name: str, *texts: str) -> None:
        sheet = wait_until(lambda: ' '.join(self.office.sheets()), what=name)
        self.office.look(name)
        for text in texts:
            self.assertIn(text, sheet)

    def look(self, name: str) -> None:
        self.office.run('scrollTo(0, 0)')
        self.office.look(name)
        self.assertEqual([], self.office.violations(axe_script()))


class Sales(AtTheCounter):
    def place(self, *items: int, paid: int = 0, delivery: str = 'pickup') -> int:
        customer = {'name': 'Patient Reader', 'email': f'{uuid.uuid4().hex[:8]}@mail.example'}
        if delivery == 'post':
            customer['address'] = {'line1': 'Ring 1', 'postal_code': '53111', 'city': 'Bonn', 'country': 'DE'}
        body = {'lines': [{'item': item} for item in items], 'delivery': delivery, 'payment': 'later'}
        number = self.ask('POST', '/v1/checkouts', {**body, 'customer': customer})['order']
        if paid:
            self.ask('POST', f'/v1/orders/{number}/payment', {'amount': paid})
        return number

    def shipped(self, *items: int, paid: int) -> int:
        number = self.place(*items, paid=paid, delivery='post')
        self.ask('POST', f'/v1/orders/{number}/shipment', {})
        self.office.open(f'/office?order={number}')
        return number

    def begin(self, action: str) -> None:
        self.office.click('.next-step button:not([aria-disabled=true])', action)
        self.office.find('.action')

    def confirm(self, report: str, button: str = '') -> None:
        self.office.click(CONFIRM, button)
        self.office.find('.next-step .notice', report)

    def test_two_books_a_new_card_a_discount_a_token_and_cash(self) -> None:
        office = self.office
        office.open('/office?settings=payments')
        office.click('[name=voucher]')
        office.save()
        self.add('The Mill on the Floss', isbn=isbn(1))
        self.add('Donaudampfschifffahrt: a history in twelve journeys', 2140, isbn=isbn(2))
        self.open_counter()
        office.run(COUNT_ACTIONS)
        office.scan(isbn(1), isbn(2), UPC)
        office.find('.new-goods')
        self.look('counter-new-card')
        self.keys(ENTER, 'Greeting card', ENTER, '3.50', ENTER, DOWN, DOWN, ENTER)   # the arrows choose the tax class
        self.total('€35.60')
        self.keys(F4, '10%', ENTER)
        self.total('€32.04')
        self.keys(ENTER, '10', F10)
        office.find('.due', 'Still to pay: €22.04')
        self.keys(F10)      # a second press pays nothing
        office.find('[name=received][aria-invalid=true]:focus')
        self.keys('50')
        office.find('.due', 'Change: €27.96')
        self.look('counter-paying')
        self.keys(ENTER)
        office.find('.notice', 'Sold for €32.04 (Voucher, Cash).')
        office.find('.notice .figure', 'Change: €27.96')
        office.find('#scan:focus')
        self.assertEqual(11, office.run('return actions') - 4)     # without three scans and the second press
        self.look('counter-sold')
        sale = self.newest()
        self.assertEqual([(963, '7'), (1926, '7'), (315, '19')],
                         [(line['cost'], line['tax_rate']) for line in sale['lines']])
        self.assertEqual([('voucher', 1000), ('cash', 2204)],
                         [(one['method'], one['amount']) for one in sale['payments']])

        office.click('.notice a', 'Receipt')
        for text in ('Served by Ann', 'List price €3.50',
                     'Total €32.04 Voucher €10.00 Cash €22.04 Cash given €50.00 Change €27.96'):
            self.assertIn(text, office.sheets()[0])
        roll = {'paperWidth': 80 / 25.4, 'paperHeight': 8}     # in inches
        printed = base64.b64decode(office.driver.execute_cdp_cmd('Page.printToPDF', roll)['data'])
        if folder := os.environ.get('SHOP_PICTURES'):
            Path(folder, 'receipt.pdf').write_bytes(printed)
        self.assertEqual(1, len(re.findall(rb'/Type /Page\b', printed)))
        printable = round(72 / 25.4 * 96)
        office.resize(printable, 900)
        office.emulate(media='print')
        self.assertEqual([], office.run(MISFITS, printable))
        office.emulate()
        office.resize(1280, 900)

        path = f'/v1/orders/{sale["order"]}/papers/receipt'
        receipt = self.shop.get(path, headers={**self.shop.administrator, 'Accept': 'text/plain'})
        self.assertIn('Voucher: €10.00\nCash: €22.04\nCash given: €50.00\nChange: €27.96', receipt.text)
        self.assertIn('List price €3.50', receipt.text)

        office.click('a', 'Go back')
        office.find('#scan:focus')
        office.scan('0' + UPC, UPC)
        office.wait_lines([('Greeting card', 2)])
        self.total('€7.00')
        self.keys(ENTER)
        office.find('[name=received]:focus')
        office.scan(UPC)    # a barcode is no money
        office.wait_lines([('Greeting card', 3)])
        self.assertEqual(sale['order'], self.newest()['order'])

    def test_a_damaged_copy_keeps_its_price_and_comes_back_with_it(self) -> None:
        office, item = self.office, self.add('Kim', 1800, isbn=isbn(3))
        self.open_counter()
        office.scan(isbn(3))
        self.total('€18.00')
        self.keys(F2, '9', ENTER)
        office.scan(isbn(3))
        self.total('€27.00')
        self.keys(F8)
        office.find('.notice', 'Sold for €27.00 (Cash).')
        office.fill(receipt=f'{self.newest()["order"]}\n')
        for line, refund in (('2', '€18.00'), ('1', '€9.00')):
            office.fill(**{f'copies-{line}': '1'})
            self.confirm('taken out of the order', f'refund {refund}')
            if line == '2':
                self.look('counter-order')
                self.begin('Take a return')
        self.assertEqual((2700, 9), (self.newest()['refunded'], self.stock(item)))
        office.open_book(item)
        self.assertIn('Ann', office.find('.movements tr', 'Sold at the counter').text)

    def test_a_button_asks_for_its_price_and_a_void_takes_the_sale_back(self) -> None:
        office, item = self.office, self.add('Emma', isbn=isbn(4))
        self.open_counter()
        office.click('.goods button', 'New button')
        office.find('[name=title]:focus')
        self.keys('Bookmark', ENTER, ENTER, ENTER)
        office.find('[name=tax_class][aria-invalid=true]:focus')
        self.keys('o', ENTER)   # the tax class "other"
        office.click('.goods button', 'Bookmark')
        office.find('[name=price][aria-invalid=true]:focus')
        self.keys('2', ENTER)
        office.scan(isbn(4))
        office.wait_lines([('Emma', 1), ('Bookmark', 1)])
        office.fill(**{'line-discount': '11'})
        office.find('.scanned .invalid', 'more than the price')
        office.fill(**{'line-discount': '0.70\n'})
        self.total('€12.00')
        office.fill(received='20')
        office.click(SELL, 'Card')
        office.find('.summary .invalid', 'Only cash gets change.')
        office.fill(received='12')
        office.click(SELL, 'Card')
        office.click('.notice a', 'Void the sale')
        self.confirm('The sale is voided.')
        self.assertEqual(('cancelled', 9), (self.newest()['status'], self.stock(item)))

    def test_a_refused_sale_stays_apart_from_the_next_one(self) -> None:
        office, held, item = self.office, Held(), self.add('Repriced', isbn=isbn(32))
        self.addCleanup(held.release)
        self.add('Next', 500, isbn=isbn(33))
        self.open_counter()
        office.scan(isbn(32))
        office.fill(discount='0.70\n')
        self.total('€10.00')
        self.ask('PATCH', f'/v1/books/{item}', {'cost': 1270})
        self.proxy.faults['POST'].append(held)
        self.keys(F8)
        self.assertTrue(held.arrived.wait(TIMEOUT_S))
        office.scan(isbn(33))
        office.wait_lines([('Next', 1)])
        held.release()
        office.find('.notice', 'Another sale is not finished: Repriced')
        self.total('€5.00')
        self.look('counter-refused')
        for total in '€12.00', '€5.00':
            office.click('.notice button', 'Switch to that sale')
            self.total(total)
            self.keys(F8)
            office.find('.notice', f'Sold for {total}')
        self.assertEqual([], office.all('.notice button'))

    def test_a_return_of_a_split_sale_asks_how_the_money_goes_back(self) -> None:
        office, item = self.office, self.add('Shirley')
        payments = [{'method': 'card', 'amount': 500}, {'method': 'cash'}]
        sale = self.ask('POST', '/v1/sales', {'lines': [{'item': item}], 'payments': payments})
        office.open(f'/office?order={sale["order"]}&action=return')
        office.fill(**{f'copies-{item}': '1'})
        office.click(CONFIRM, 'refund €10.70')
        office.find('.action .notice', 'Choose how the money goes back.')
        office.click('[name=method][value=""]')
        office.find('.action', 'in this order, at most: Cash €5.70, Card terminal €5.00.')
        self.confirm('taken out of the order')
        office.find('.history li', '€5.70 refunded · Cash')
        office.find('.history li', '€5.00 refunded · Card terminal')
        self.assertEqual([('cash', 570), ('card', 500)],
                         [(one['method'], one['amount']) for one in self.newest()['refunds']])

    def test_a_return_begins_with_the_long_number_of_a_restored_shop(self) -> None:
        self.open_counter()
        self.office.fill(receipt='6333657100002\n')
        wait_until(lambda: 'order=6333657100002' in self.office.driver.current_url, what='the page of that order')

    def test_a_count_leaves_out_goods_without_stock(self) -> None:
        office, book = self.office, self.add('Counted', isbn=isbn(31))
        self.add('Pen', stock=0, sku='40063813', untracked=True)
        office.go('Stocktake')
        office.scan('40063813', isbn(31))
        office.wait_lines([('Counted', 1), ('Pen', 1)])
        office.find('.scanned .invalid', 'Stock is not counted')
        office.click(SELL)
        office.find('.notice', 'The count is saved')
        office.wait_lines([('Pen', 1)])
        self.assertEqual(1, self.stock(book))

    def test_the_invoice_of_a_cash_sale_is_paid(self) -> None:
        self.ask('PATCH', '/v1/settings', {'invoices': 'always'})
        self.addCleanup(self.ask, 'PATCH', '/v1/settings', {'invoices': None})
        item = self.add('Villette')
        sale = self.ask('POST', '/v1/sales', {'lines': [{'item': item}], 'payments': [{'method': 'cash'}]})
        self.office.open(f'/office?order={sale["order"]}')
        self.office.click('.page-head a', 'Invoice')
        self.assertIn('Paid on', self.office.sheets()[0])
        self.assertNotIn('Please pay', self.office.sheets()[0])

    def test_a_look_up_fills_the_form_of_an_unknown_book_and_delays_nothing(self) -> None:
        office, held = self.office, Held()
        self.addCleanup(held.release)
        self.add('Known', isbn=isbn(5))
        self.open_counter()
        found = page(200, '{"title": "Looked up", "authors": ["A. Writer"]}', 'application/json')
        self.proxy.faults['POST'].append(lambda forward: held(lambda: found(forward)))
        office.scan(isbn(6))
        self.assertTrue(held.arrived.wait(TIMEOUT_S))
        office.scan(isbn(5))
        office.find('.summary .figure', '€10.70')
        held.release()
        office.find('.new-goods', 'A. Writer')
        self.keys(ENTER)
        office.find('.new-goods [name=cost]:focus')
        self.keys('5', ENTER)
        self.total('€15.70')
        book, = self.shop.get('/v1/books?q=looked').json()['books']    # customers find it, too
        self.assertEqual(('Looked up', ['A. Writer'], 1), (book['title'], book['authors'], book['stock']))

    def test_the_counter_offers_the_order_of_a_copy_that_is_put_aside(self) -> None:
        office, item = self.office, self.add('Promised', stock=2, isbn=isbn(7))
        number = self.place(item)
        self.open_counter()
        office.scan(isbn(7))
        office.find('.scanned .notice', 'Is this its customer?')
        office.find('.summary .figure', '€10.70')
        self.keys(F8)
        self.look('counter-put-aside')
        office.click('.scanned a', f'Order {number} · Patient Reader · Not paid')
        self.begin('Mark as paid')
        self.confirm('The payment is recorded.')
        self.begin('Hand over')
        self.confirm('The order is completed.')
        self.assertEqual(1, office.find('.next-step:focus').text.count('is completed'))
        self.assertEqual((number, 1), (self.newest()['order'], self.stock(item)))
        self.open_counter()
        self.assertEqual([], office.all('.scanned li'))

    def test_a_sale_that_is_given_up_says_what_to_give_back(self) -> None:
        office, item = self.office, self.add('Last Copy', stock=1, isbn=isbn(34))
        self.open_counter()
        office.scan(isbn(34))
        self.total('€10.70')
        office.fill(received='5\n')
        office.find('.due', 'Still to pay: €5.70')
        office.click('.scanned .remove')
        office.refresh()
        office.find('.notice', 'Give the customer back: Cash €5.00.')
        office.click('.notice button', 'I have given it back')

        number = self.place(item)
        office.scan(isbn(34))
        office.click('.scanned a', f'Order {number}')
        office.find('h1', f'Order {number}')
        self.open_counter()
        self.assertEqual([], office.all('.scanned li, .counter .notice'))

    def test_a_sale_with_a_payment_waits_for_its_clerk(self) -> None:
        office = self.office
        self.add('Half Paid', 4000, isbn=isbn(41))
        self.add('Only Looked At', isbn=isbn(42))
        self.open_counter()
        office.scan(isbn(41))
        self.total('€40.00')
        office.fill(received='15')
        office.click(SELL, 'Card')
        office.run('sessionStorage.clear()')    # as closing the tab does
        office.refresh()
        office.find('.due', 'Still to pay: €25.00')
        office.click('button', 'Park this sale')
        office.scan(isbn(42))
        self.total('€10.70')
        office.run('window.confirm = () => true')
        office.click('button', 'Sign out')
        office.find('.sign-in')
        self.join('Bea', 'staff')
        self.open_counter()
        self.assertEqual([], office.all('.scanned li, .counter .notice'))
        self.join('Ann', 'owner')
        self.open_counter()
        self.assertRegex(office.find('.notice', 'Half Paid').text, 'Paid so far: Card.* €15.00')
        self.assertEqual([], office.all('.scanned li'))
        self.look('parked')
        office.click('button', 'Switch to that sale')
        office.find('.due', 'Still to pay: €25.00')

    def test_a_barcode_as_the_amount_handed_over_is_questioned(self) -> None:
        office, item = self.office, self.add('Small Change', isbn=isbn(43))
        self.open_counter()
        office.scan(isbn(43))
        for typed, answer, stock in ('50123452', 'No', 9), ('', 'Yes', 8):
            self.total('€10.70')
            office.click('[name=received]')
            office.scan(typed, gap_ms=120)      # a slow scanner; after No, the field still has the number
            office.find('.asking', 'really handed over €50,123,452.00?')
            office.click('.asking button', answer)
            office.find('.scanned li' if answer == 'No' else '.notice .figure')
            self.assertEqual(stock, self.stock(item))

    def test_a_count_without_a_network_asks_again_for_a_book_that_was_sold(self) -> None:
        office, sold = self.office, self.add('Gone', stock=3, isbn=isbn(35))
        self.add('Untouched', isbn=isbn(36))
        office.go('Stocktake')
        office.find('#scan:focus')
        office.run_offline(True)
        self.addCleanup(office.run_offline, False)
        added = time.time()
        wait_until(lambda: time.time() > added + 2, what='a later second of the journal')
        office.scan(isbn(35), isbn(36))
        self.ask('POST', '/v1/sales', {'lines': [{'item': sold}], 'payments': [{'method': 'cash'}]})
        office.find('.toast p')
        office.run_offline(False)
        office.find('.notice .book-name', 'Gone')
        office.wait_lines([('Untouched', 1)])

    def leave_a_sale_to_a_colleague(self, code: str) -> int:
        office, item = self.office, self.add('Waiting', isbn=code)
        self.join('Cy', 'staff')
        self.open_counter()
        office.scan(code)
        self.total('€10.70')
        self.ask('DELETE', '/v1/staff/Cy')
        self.keys(F8)
        office.find('.sign-in')
        link = self.ask('POST', '/v1/staff', {'name': 'Di', 'role': 'staff'})['link']
        office.run('location.hash = arguments[0]', link[link.index('#'):])      # the page is not loaded again
        office.click('.join')
        office.find('.notice', 'Cy began a sale')
        self.open_counter()
        self.look('left-behind')
        self.assertEqual(([], 9), (office.all('.scanned li'), self.stock(item)))
        return item

    def test_a_sale_that_a_colleague_has_dealt_with_is_not_sent_again(self) -> None:
        item = self.leave_a_sale_to_a_colleague(isbn(38))
        self.office.click('.notice button', 'I have dealt with it')
        self.join('Cy', 'staff')
        self.open_counter()
        self.office.find('.notice', 'Look at the history')
        self.assertEqual(9, self.stock(item))

    def test_what_waits_is_sent_only_for_the_person_who_began_it(self) -> None:
        item = self.leave_a_sale_to_a_colleague(isbn(37))
        self.join('Cy', 'staff')
        wait_until(lambda: self.stock(item) == 8, what='the sale')
        self.assertEqual('Cy', self.newest()['clerk'])

    def test_the_counter_and_ship_ask_before_the_day_of_publication(self) -> None:
        office = self.office
        item = self.add('Sequel', isbn=isbn(8), published=str(datetime.date.today() + datetime.timedelta(days=90)))
        self.open_counter()
        office.scan(isbn(8))
        for answer in 'No', 'Yes':
            self.total('€10.70')
            self.keys(F8)
            office.find('dialog', 'is not published yet')
            self.assertEqual(9, self.stock(item))
            office.click('dialog button', answer)
        office.find('.notice', 'Sold for €10.70')
        self.assertEqual(8, self.stock(item))

        office.open(f'/office?order={self.place(item, paid=1460, delivery="post")}')
        self.begin('Ship')
        office.fill(tracking=f'978-{isbn(8)[3:]}\n')
        office.find('.action .invalid', 'ISBN')
        office.scan('00340434')
        office.click(CONFIRM)
        office.find('dialog', 'is not published yet')
        office.refresh()    # asks again
        office.click('dialog button', 'Yes')
        office.find('.next-step .notice', 'The order is completed.')
        self.assertEqual('00340434', self.newest()['tracking'])

    def test_a_stocktake_asks_again_for_a_book_that_was_sold(self) -> None:
        office, sold, other = self.office, self.add('Sold', stock=3, isbn=isbn(9)), self.add('Other', isbn=isbn(10))
        office.go('Stocktake')
        office.scan(isbn(9), isbn(9), isbn(10))
        office.wait_lines([('Other', 1), ('Sold', 2)])
        self.ask('POST', '/v1/sales', {'lines': [{'item': sold}], 'payments': [{'method': 'cash'}]})
        office.refresh()    # reads the books again
        office.find('#scan:focus')
        office.scan(isbn(9))
        office.wait_lines([('Sold', 3), ('Other', 1)])
        office.click(SELL)
        office.find('.notice .book-name', 'Sold')
        office.wait_lines([('Other', 1)])
        self.assertEqual((2, 9), (self.stock(sold), self.stock(other)))
        self.look('recount')
        office.scan(isbn(9), isbn(9))
        office.wait_lines([('Sold', 2), ('Other', 1)])
        office.click(SELL)
        office.find('.notice', 'The count is saved')
        self.assertEqual((2, 1, []), (self.stock(sold), self.stock(other), office.all('.notice .book-name')))

    def test_the_staff_says_what_money_is_for(self) -> None:
        office, book, atlas = self.office, self.add('Walden'), self.add('Map', 1190, tax_class='other')
        self.shipped(book, atlas, paid=2650)
        self.begin('Take a return')
        office.fill(**{f'copies-{book}': '1'})
        office.click('[name=money][value=kept]')
        self.confirm('taken out of the order')
        self.begin('Take a return')
        office.fill(**{f'copies-{atlas}': '1'})
        office.find(CONFIRM, 'refund €11.90')
        office.fill(refund=BACKSPACE + ENTER)
        office.find('.action .invalid', 'Type the amount.')
        office.click('[name=money][value=owed]')
        self.look('return')
        self.confirm('taken out of the order')
        office.find('.history', 'the refund is owed')
        self.assertEqual((-1190, ['refund_due']), (self.newest()['balance'], self.newest()['flags']))
        self.begin('Refund money')
        office.find(CONFIRM, 'Refund €11.90')
        self.assertEqual(['debt'], [one.get_attribute('value') for one in office.all('[name=purpose]')])
        office.fill(refund='12\n')
        office.find('.action .invalid', 'owes only €11.90')
        office.fill(refund='11.90')
        self.confirm('The refund is recorded.')

        # The page is reloaded before the answer. The returned books are not offered.
        self.begin('Refund money')
        office.click('.action .option', 'Shipping')
        self.assertEqual([], office.all('.action .option', 'Map'))
        office.fill(refund='3.90')
        self.look('refund')
        held = Held()
        self.addCleanup(held.release)
        self.proxy.faults['POST'].extend([lost, held])
        office.click(CONFIRM, 'Refund €3.90')
        self.assertTrue(held.arrived.wait(TIMEOUT_S))
        office.refresh()
        office.find('.next-step .notice', 'The refund is recorded.')
        order = self.newest()
        self.assertEqual((1580, 0), (order['refunded'], order.get('balance', 0)))
        self.assertEqual([-390], [one['amount'] for one in order['adjustments']])

    def test_the_staff_ends_a_surplus_a_withdrawal_and_a_wrong_tax(self) -> None:
        office = self.office
        number = self.shipped(self.add('Calendar', 1190), paid=1600)
        self.begin('Keep the surplus')
        office.find('.action h2', 'Keep €0.20?')
        self.confirm('The shop keeps the surplus.')
        self.begin('Change a tax class')
        office.click('[name=tax_class][value=other]')
        self.confirm('The tax class is corrected.')
        self.ask('POST', f'/v1/orders/{number}/withdrawal', {})
        office.refresh()
        self.begin('Settle the withdrawal')
        self.confirm('The withdrawal is settled.')
        for entry in 'Surplus of €0.20 kept', 'Tax class corrected', 'Withdrawal settled':
            office.find('.history', entry)
        self.assertEqual(['Shipped', 'Paid'], [pill.text for pill in office.all('.order .pill')])
        self.assertEqual('19', self.newest()['lines'][0]['tax_rate'])

    def test_an_order_is_found_by_its_book_and_its_telephone_number(self) -> None:
        number = self.place(self.add('Lighthouse Keeping', isbn=isbn(11)))
        self.ask('PATCH', f'/v1/orders/{number}/customer', {'phone': '0228 7654321'})
        for words in 'lighthouse', isbn(11), '02287654321':
            self.office.open(f'/office?orders&q={words}')
            self.office.find('.orders a', f'Order {number}')


class Faults(AtTheCounter):
    replicas = 3

    def killing(self, process: Any, waits: bool) -> Any:
        """A fault: the process dies while the shop has the request, or just after its answer, which is lost."""
        def fault(forward: Any) -> Any:
            def send() -> None:
                with contextlib.suppress(Exception):
                    forward()
            sender = threading.Thread(target=send, daemon=True)
            sender.start()
            sender.join(TIMEOUT_S if waits else 0.002)
            process.kill()
            return page(502)(forward)
        return fault

    def test_a_sale_is_made_once_whatever_dies(self) -> None:
        office, item = self.office, self.add('Kidnapped', isbn=isbn(1))
        self.open_counter()
        for count, (role, waits) in enumerate(itertools.product(('frontend', 'catalog'), (False, True))):
            process = self.shop.frontend() if role == 'frontend' else self.shop.wait_leader(role)
            office.scan(isbn(1))
            self.total('€10.70')
            self.proxy.keys.clear()
            self.proxy.faults['POST'].append(self.killing(process, waits))
            self.keys(ENTER, '20', ENTER)
            wait_until(lambda: not process.running(), what=f'the death of the {role}')
            if role == 'frontend':
                self.shop.restart(role, 0)
            if waits:
                office.refresh()
            wait_until(lambda: office.stored('office-sale:Ann') is None, what='the answer')
            if not waits:
                office.find('.notice', f'Order {count + 1}')
            self.assertEqual((1, True), (len(set(self.proxy.keys)), len(self.proxy.keys) > 1))
            if role == 'catalog':
                self.shop.restart(role, process.id)
            office.find('#scan:focus')
        self.assertEqual((4, 5), (self.newest()['order'], self.stock(item)))
        office.go('Today')
        self.assertEqual('Cash €42.80 €0.00 €42.80', ' '.join(office.find('.day-takings tbody tr').text.split()))
        self.look('today-takings')
        self.join('Bob', 'staff')
        office.find('.day-takings', '€42.80')


if __name__ == '__main__':
    unittest.main()
