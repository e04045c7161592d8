"""The packing table, the counter and wrong clicks, in a shop in Massachusetts.

SHOP_PICTURES names a folder for a picture of each page."""
import base64
import csv
import unittest
import uuid
from typing import Any

from browser import EXPECTED_FAILURES, require_browser
from office import isbn
from owner import Owner
from packages import axe_script
from proxy import Held, Proxy, lost, problem
from support.shop import TIMEOUT_S, Shop, wait_until

SETTINGS = '''[checkout]
payment = later
delivery = pickup 0
delivery = post 4.50 US
prices = without-tax
tax = books 6.25
unpaid-per-client-max = 0
'''
ADDRESS = {'line1': '4 Oak St', 'city': 'Boston', 'state': 'MA', 'postal_code': '02108', 'country': 'US'}
CONFIRM = '.action .main:not([aria-disabled=true])'
SELL = '.summary .main:not([aria-disabled=true])'
# Customers' names, and their cells in the file.
NAMES = {'=1+1': "'=1+1", '@SUM(A1)': "'@SUM(A1)", '+Ann': "'+Ann", '-Bo': "'-Bo", 'Cy;=A1': "Cy;'=A1", '007': "'007",
         'Zoë "Z" O’Brien, Jr.': 'Zoë "Z" O’Brien, Jr.'}
COUNT_PRESSES = '''window.presses = 0; window.print = () => {};
for (const type of ['click', 'keydown']) addEventListener(type, event => { presses += event.isTrusted; })'''


class Work(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        require_browser()
        cls.shop = cls.enterClassContext(Shop(1, 1, 1, credentials=True, settings=SETTINGS))
        cls.shop.start()
        cls.proxy = cls.enterClassContext(Proxy({'/books/': cls.shop.frontend().address}))
        cls.office = cls.enterClassContext(Owner(cls.proxy.page + '/books'))

    def setUp(self) -> None:
        self.proxy.faults.clear()
        self.office.forget()
        self.office.open('/office?count')
        self.office.sign_in(self.shop.administrator['Authorization'].split()[1])

    def tearDown(self) -> None:
        for order in self.ask('GET', '/v1/orders?status=open&limit=1000')['orders']:
            self.ask('POST', f'/v1/orders/{order["order"]}/cancellation', {})
        self.assertEqual([], self.office.errors(EXPECTED_FAILURES))

    def ask(self, method: str, target: str, body: object = None) -> Any:
        headers = {**self.shop.administrator, 'Idempotency-Key': str(uuid.uuid4())}
        answer = self.shop.frontend().request(method, target, body, headers)
        self.assertLess(answer.status, 300, answer.text)
        return answer.json() if answer.body else None

    def add(self, title: str, stock: int, **members: object) -> int:
        book = {'title': title, 'topic': 'Novels', 'cost': 1800, 'stock': stock, **members}
        return self.ask('POST', '/v1/books', book)['id']

    def place(self, item: int, name: str = 'A Reader', delivery: str = 'pickup', **customer: object) -> int:
        customer = {'name': name, 'email': f'{uuid.uuid4().hex[:8]}@mail.example', **customer}
        body = {'lines': [{'item': item, 'wait': True}], 'delivery': delivery, 'payment': 'later', 'customer': customer}
        return self.ask('POST', '/v1/checkouts', body)['order']

    def parcel(self, item: int, name: str = 'A Reader') -> int:
        number = self.place(item, name, 'post', address=ADDRESS, phone='+1 617 555 0100')
        self.ask('POST', f'/v1/orders/{number}/payment', {})
        return number

    def order(self, number: int) -> Any:
        return self.ask('GET', f'/v1/orders/{number}')

    def listed(self, query: str) -> list[int]:
        return [order['order'] for order in self.ask('GET', f'/v1/orders?{query}')['orders']]

    def look(self, name: str) -> None:
        self.office.run('scrollTo(0, 0)')
        self.office.look(name)
        self.assertEqual([], self.office.violations(axe_script()))

    def confirm(self, label: str) -> None:
        self.office.click('main button:enabled:not([aria-disabled=true])', label)
        self.office.click(CONFIRM)

    def addresses(self) -> list[dict[str, str]]:
        folder = self.shop.folder / uuid.uuid4().hex
        self.office.driver.execute_cdp_cmd('Browser.setDownloadBehavior',
                                           {'behavior': 'allow', 'downloadPath': str(folder)})
        self.office.click('button:enabled', 'Download addresses')
        text = wait_until(lambda: ''.join(file.read_text('utf-8-sig') for file in folder.glob('*.csv')))
        return list(csv.DictReader(text.splitlines()))

    def print_papers(self) -> tuple[list[str], list[str]]:
        """The rows of the pick list, and the slips."""
        office = self.office
        office.click('a', 'Pick list and slips')
        slips = office.sheets()
        rows = [' '.join(cell.text.split()[:2]) for cell in office.all('.pick-list tbody tr')]
        office.click('button', 'Print')
        office.click('a', 'Go back')
        return rows, slips

    def test_a_morning_takes_at_most_twenty_presses(self) -> None:
        office, walden, emma = self.office, self.add('Walden', 50, topic='Essays'), self.add('Emma', 10)
        parcels = [self.parcel(walden, name) for name in [*NAMES, *(f'Reader {n}' for n in range(len(NAMES), 50))]]
        collections = [self.place(emma) for _ in range(10)]
        office.go('Today')
        office.run(COUNT_PRESSES)
        office.click('.tile.pack')
        office.click('[name=all]')
        office.click('a', 'Pack 60 orders')
        rows, slips = self.print_papers()
        self.assertEqual((['50 Walden', '10 Emma'], 60), (rows, len(slips)))
        labels = self.addresses()
        self.assertEqual(parcels, [int(row['order']) for row in labels])
        self.assertEqual(list(NAMES.values()), [row['name'] for row in labels[:len(NAMES)]])
        self.assertEqual({('02108', '+1 617 555 0100')}, {(row['postal_code'], row['phone']) for row in labels})

        office.find('button:enabled', 'Ship 50 parcels')
        withdrawn, moved = parcels[20], parcels[30]
        self.ask('POST', f'/v1/orders/{withdrawn}/withdrawal', {})
        self.ask('PATCH', f'/v1/orders/{moved}/customer', {'address': {'line1': '9 Elm St'}})
        self.proxy.faults['POST'].append(lost)
        self.confirm('Ship 50 parcels')
        office.find('.notice', 'Marked as shipped: 48 of 50.')
        office.find('.notice.bad', f'Order {withdrawn}, Order {moved}')
        office.find('.cases li', 'Withdrawn')
        office.find('.cases li', '9 Elm St')
        self.assertEqual([withdrawn, moved, *collections], self.listed('status=open'))
        self.look('packing')
        self.confirm('Mark 10 collections as ready')
        office.find('.notice', 'Ready to collect: 10 of 10.')

        office.click('button', 'Pack it as it is now')
        slip, = self.print_papers()[1]
        self.assertIn('9 Elm St', slip)
        self.assertEqual(['9 Elm St'], [row['line1'] for row in self.addresses()])
        self.confirm('Ship 1 parcel')
        office.find('.notice', 'Marked as shipped: 1 of 1.')
        self.assertEqual(18, office.run('return presses'))
        self.assertEqual([withdrawn, *collections], self.listed('status=open'))
        self.assertNotIn('Reader', office.run('return JSON.stringify([localStorage, sessionStorage, history.state])'))
        office.go('Today')
        self.assertEqual('0', office.find('.tile.pack .figure').text)     # nobody packs a withdrawn order

    def test_marking_names_its_failures_and_can_be_repeated(self) -> None:
        office, item = self.office, self.add('Kim', 2, authors=['Rudyard Kipling'], isbn=isbn(9))
        first, moved = self.parcel(item), self.parcel(item)
        office.open('/office?orders=pack')
        office.click('[name=all]')
        self.look('selection')
        office.open('/office?packing&print=slips')
        office.sheets()
        self.look('pick-list')
        pdf = base64.b64decode(office.driver.execute_cdp_cmd('Page.printToPDF', {})['data'])
        self.assertEqual(3, pdf.count(b'/Type /Page\n'))

        # A new selection does not hide that the printed slip is out of date.
        self.ask('PATCH', f'/v1/orders/{moved}/customer', {'name': 'Another Reader'})
        office.open(f'/office?order={moved}')
        office.find('.notice', 'Check the parcel, its slip and its label.')
        office.open('/office?orders=pack')
        office.click('[name=all]:checked')
        office.click('[name=all]')
        office.click('a', 'Pack 2 orders')
        office.find('.cases li', 'Another Reader')

        held = Held()
        self.addCleanup(held.release)
        self.proxy.faults['POST'].extend([problem(400), held])
        self.confirm('Ship 1 parcel')
        office.find('.notice.bad', 'Not this time.')
        self.confirm('Ship 1 parcel')
        self.assertTrue(held.arrived.wait(TIMEOUT_S))
        office.refresh()
        self.assertIn(f'Order {first}', office.find('.cases li', 'no longer open').text)

        # The customer withdraws between the page's last look and its request.
        def withdrawal_first(forward: Any) -> Any:
            self.ask('POST', f'/v1/orders/{moved}/withdrawal', {})
            return forward()
        office.click('button', 'Pack it as it is now')
        self.proxy.faults['POST'].append(withdrawal_first)
        self.confirm('Ship 1 parcel')
        office.find('.notice.bad', 'This order has changed meanwhile')
        self.assertEqual([moved], self.listed('status=open'))

    def test_a_long_list_limits_its_selection_and_keeps_its_place(self) -> None:
        office, item = self.office, self.add('Ivanhoe', 103)
        *_, one, following, _ = [self.place(item) for _ in range(103)]
        office.open('/office?orders=pack')
        office.click('.more button')
        office.find('.orders a', f'Order {one}')
        office.click('[name=all]')
        office.find('a', 'Pack 100 orders')
        office.click('.orders a', f'Order {one}')
        self.confirm('Ready to collect')
        office.find('.notice', 'ready to collect')
        office.click('button', 'Next order')
        office.find('h1', f'Order {following}')
        office.back()
        row = office.find('.orders a', f'Order {following}')
        wait_until(lambda: 0 < office.run('return arguments[0].getBoundingClientRect().top / innerHeight', row) < 1)
        self.assertEqual([], office.all('.orders a', f'Order {one}'))

    def test_the_counter_sells_the_book_in_hand(self) -> None:
        office, found = self.office, self.add('Found', 0, isbn=isbn(1), listed=False)
        holder = self.place(self.add('Promised', 1, isbn=isbn(2)), 'Patient Reader')
        self.place(self.add('Awaited', 0, isbn=isbn(3), orderable=1))
        office.go('Counter')
        office.find('#scan:focus')
        office.scan(isbn(1))
        office.click('button', 'Sell again')
        office.find('button', 'Add 1 copy to the stock')
        office.find('.copies input').send_keys(f'{isbn(2)}\n')
        office.scan(isbn(3))
        office.wait_lines([('Awaited', 1), ('Promised', 1), ('Found', 1)])
        office.find(f'.scanned [href="?order={holder}"]')
        self.assertNotIn('Add 1', office.find('.scanned li', 'Customers wait for 1 copy.').text)
        self.assertEqual([], office.all(SELL))
        office.click('.summary .main', 'Cash')
        self.look('counter-short')
        for title in 'Awaited', 'Promised':
            office.click(f'[aria-label="Remove: {title}"]')
        office.click('button', 'Add 1 copy to the stock')
        office.find('.summary', '$19.13\n$18.00 + Tax (6.25%) $1.13')
        office.find('.summary', 'Not sold yet.')
        self.look('counter')
        office.click(SELL, 'Cash')
        office.find('.notice', 'Sold for $19.13')
        self.assertEqual(0, self.ask('GET', f'/v1/books/{found}')['stock'])

    def test_the_counter_books_a_copy_once_that_a_reservation_lacks(self) -> None:
        office, item = self.office, self.add('Missing', 0, isbn=isbn(6))
        note = self.ask('POST', '/v1/book-batches', {'purpose': 'delivery', 'books': [{'id': item, 'stock': 2}]})
        self.ask('POST', '/v1/reservations', {'lines': [{'item': item, 'quantity': 2}], 'expires_in': 600})
        self.ask('POST', f'/v1/imports/{note["import"]}/undo')
        office.go('Counter')
        office.find('#scan:focus')
        office.scan(isbn(6))
        office.click('button', 'Add 1 copy to the stock')
        wait_until(lambda: not office.all('button', 'Add 1 copy to the stock'), what='no second correction')
        office.find('.scanned a', '2 more reserved')
        self.look('counter-reserved')

    def test_a_telephone_order_survives_other_pages(self) -> None:
        office = self.office
        office.open('/office?order=new')
        office.click('[value=post]')
        office.fill(name='Ann Caller', **ADDRESS, note=f'A gift{isbn(4)}\n')
        office.find('.person', 'City\nState\nZIP code')
        office.click('.question a', 'Add this book')
        office.fill(title='Rare', topic='Novels', cost='$4.50\n')
        office.wait_lines([('Rare', 1)])
        office.go('Books')
        office.back()
        office.refresh()
        office.find('.bill', '$4.50')
        self.look('telephone')

        # The answer comes while another page is shown.
        held = Held()
        self.addCleanup(held.release)
        self.proxy.faults['POST'].append(held)
        office.click(CONFIRM, 'Place the order')
        self.assertTrue(held.arrived.wait(TIMEOUT_S))
        office.go('Books')
        held.release()
        wait_until(lambda: 'Caller' not in office.run('return JSON.stringify(sessionStorage)'), what='an empty form')
        number, = self.listed('status=open')
        customer = self.order(number)['customer']
        self.assertEqual(('Ann Caller', ADDRESS, 'A gift'), (customer['name'], customer['address'], customer['note']))

    def test_wrong_clicks_are_undone(self) -> None:
        office, number = self.office, self.parcel(self.add('Shirley', 1))
        office.open(f'/office?order={number}')
        for label, step in ('Ship', 'Shipment'), ('Cancel the order', 'Cancellation'):
            self.confirm(label)
            self.confirm(f'Undo the {step.lower()}')
            office.find('.history', f'{step} undone')
            self.assertEqual(['open', 0], [self.order(number).get(name, 0) for name in ('status', 'balance')])
        office.find('.notice', 'The step is undone.')
        self.look('order')

    def test_two_corrections_of_one_customer_both_stay(self) -> None:
        office, number = self.office, self.parcel(self.add('Villette', 1))
        office.open(f'/office?order={number}')
        office.click('.customer button', 'Correct')
        self.ask('PATCH', f'/v1/orders/{number}/customer', {'address': {'line1': '9 Elm St'}})
        office.fill(phone='555 0199\n')
        office.find('.notice', 'This order has changed meanwhile')
        self.assertEqual('9 Elm St', office.value('line1'))
        office.click(CONFIRM)
        office.find('.history', 'Customer corrected: Phone')
        office.find('.history', 'Customer corrected: Address')
        customer = self.order(number)['customer']
        self.assertEqual(('9 Elm St', '555 0199'), (customer['address']['line1'], customer['phone']))

    def test_copies_leave_orders_only_after_a_question(self) -> None:
        office, item = self.office, self.add('Dracula', 3, isbn=isbn(5))
        _, second, third = [self.place(item) for _ in range(3)]
        office.scan(isbn(5), isbn(5))
        office.click(SELL, 'Save the count')
        office.find('.action', 'Dracula')
        self.assertEqual([], self.listed('needs=books'))
        self.look('count-question')
        office.click(CONFIRM)
        office.find('.put-aside', f'Order {third}')

        office.open_book(item)
        office.fill(copies='1', reason='damaged')
        self.confirm('Take out')
        office.find('.movements tr', f'Taken from order {second}')
        self.look('taken')
        office.click('.put-aside a', f'Order {second}')
        office.find('.history', 'Waits again: 1 × Dracula')
        self.assertEqual([second, third], self.listed('needs=books'))

    def test_no_question_offers_copies_that_orders_do_not_hold(self) -> None:
        office, item = self.office, self.add('Carmilla', 2)
        for held in (0, 1):
            if held:
                self.place(item)
            office.open_book(item)
            office.fill(copies='3')
            office.click('button', 'Take out')
            office.find('.notice', 'There are not that many copies in stock.')
            self.assertEqual([], office.all(CONFIRM))
        office.fill(copies='2')
        self.assertEqual([], office.all(CONFIRM))
        self.confirm('Take out')
        office.find('.movements tr', 'Taken from order')

    def test_a_refused_undo_does_not_turn_to_the_step_of_a_colleague(self) -> None:
        office, item = self.office, self.add('Shirley', 1)
        number = self.parcel(item)
        self.ask('POST', f'/v1/orders/{number}/shipment', {})
        office.open(f'/office?order={number}')
        office.click('button', 'Undo the shipment')
        self.ask('POST', f'/v1/orders/{number}/returns', {'lines': [{'item': item, 'quantity': 1}]})
        office.click(CONFIRM)
        office.find('.notice', 'This order has changed meanwhile')
        self.assertEqual([], office.all(CONFIRM))
        newer = self.place(item)
        office.click('button', 'Undo the return')
        office.find('.action', 'those wait for the book again')
        office.click(CONFIRM)
        office.find('.history', 'Books put back')
        office.find('.rows.put-aside', f'Order {newer}')
        wait_until(lambda: self.listed('needs=books') == [newer], what='the newer order to wait')

    def test_an_order_that_is_written_off_is_not_shown_as_paid(self) -> None:
        number = self.place(self.add('Villette', 1))
        self.ask('POST', f'/v1/orders/{number}/shipment', {})
        self.ask('POST', f'/v1/orders/{number}/adjustments', {'write_off': True})
        self.office.open(f'/office?order={number}')
        self.assertNotIn('Paid', self.office.find('.pills', 'Written off').text)

    def test_the_counter_asks_for_each_copy_whether_it_is_used(self) -> None:
        office = self.office
        self.add('Kim', 2, isbn=isbn(60))
        self.add('Kim', 1, isbn=isbn(60), condition='good', cost=600)
        office.go('Counter')
        office.scan(isbn(60), isbn(60))
        office.click('.question button', 'good')
        office.click('.question button', 'standard')
        office.find('.summary .figure', '$25.50')

    def test_a_refund_for_a_book_brings_its_tax_and_names_its_tender(self) -> None:
        office, payments = self.office, [{'method': 'cash', 'amount': 1000}, {'method': 'card'}]
        lines = [{'item': self.add('Torn', 1)}]
        number = self.ask('POST', '/v1/sales', {'lines': lines, 'payments': payments})['order']
        office.open(f'/office?order={number}')
        office.click('button', 'Refund money')
        office.click('.action .option', 'Torn')
        office.fill(refund='8\n')
        office.find('.action .notice', 'Choose how the money goes back.')
        office.click('[name=method][value=cash]')
        office.fill(refund='8\n')
        office.find('.notice', 'The refund is recorded.')
        self.assertEqual([('cash', 850)], [(one['method'], one['amount']) for one in self.order(number)['refunds']])
        office.click('button', 'Refund money')
        office.click('.action .option', 'Torn')
        office.click('[name=method][value=""]')
        office.find('.action', ', Cash $1.50.')

    def test_the_money_of_a_pre_order_is_a_prepayment(self) -> None:
        self.office.open(f'/office?order={self.parcel(self.add("Sequel", 0, orderable=1))}')
        self.office.find('.history', 'Bank transfer · prepayment')


if __name__ == '__main__':
    unittest.main()
