"""Orders, papers, online payments and takings in the back office, in a shop with a checkout."""
import csv
import itertools
import json
import re
import tempfile
import unittest
import uuid
from pathlib import Path

from browser import EXPECTED_FAILURES, require_browser
from office import Office, isbn
from proxy import Held, Proxy, lost, page, problem
from support.shop import TIMEOUT_S, Shop, free_ports, wait_until
from support.stripe import StripeStandIn, events_of

SETTINGS = '''[shop]
currency = EUR
[checkout]
payment = later, stripe
delivery = pickup 0
delivery = post 3.90 DE AT
delivery = express 3.90 DE
tax = books 7
tax = other 19
tax = maps 5.5
url = https://books.example
seller = Example Books Ltd
seller = 2 Example Square
tax-number = DE000000000
bank-details = IBAN DE00 0000
'''
ADDRESS = {'line1': '1 Example Street', 'city': 'Exampletown', 'postal_code': '12345', 'country': 'DE'}
CONFIRM = '.action .main:not([aria-disabled=true])'
addresses = (f'customer+{number}@example.org' for number in itertools.count(1))


class ShopWithOrders(unittest.TestCase):
    live = True

    @classmethod
    def setUpClass(cls):
        require_browser()
        books = [{'title': 'Salt', 'topic': 'Sea', 'cost': 1300, 'stock': 10}]
        cls.shop = shop = cls.enterClassContext(Shop(1, 1, 2, books=books, credentials=True, settings=SETTINGS))
        cls.stripe = cls.enterClassContext(StripeStandIn(events=events_of(shop)[:1], live=cls.live))
        shop.arguments += cls.stripe.options(shop.folder)
        shop.start()
        cls.proxy = cls.enterClassContext(Proxy({'/books/': shop.frontend().address}))
        cls.office = cls.enterClassContext(Office(cls.proxy.page + '/books'))
        cls.office.open('/office')
        cls.office.sign_in(shop.administrator['Authorization'].split()[1])

    def setUp(self):
        self.proxy.faults.clear()
        self.proxy.keys.clear()

    def tearDown(self):
        self.assertEqual([], self.office.errors(EXPECTED_FAILURES))

    def staff(self, method, target, body=None):
        """The JSON of a request, which is repeated with its key while the answer is 503."""
        headers = {**self.shop.administrator, 'Idempotency-Key': str(uuid.uuid4())}
        answer = self.shop.frontend().request(method, target, body, headers)
        self.assertLess(answer.status, 300, answer.text)
        return answer.json() if answer.body else None

    def add(self, title, **members):
        book = {'title': title, 'topic': 'Sea', 'cost': 1250, 'stock': 10, **members}
        return self.staff('POST', '/v1/books', book)['id']

    def stock(self, item):
        return self.staff('GET', f'/v1/books/{item}')['stock']

    def checkout(self, copies, delivery='post', payment='later', name='Test Customer'):
        """`copies` maps books to their quantities."""
        customer = {'name': name, 'email': next(addresses), **({'address': ADDRESS} if delivery != 'pickup' else {})}
        lines = [{'item': item, 'quantity': quantity} for item, quantity in copies.items()]
        body = {'lines': lines, 'delivery': delivery, 'payment': payment, 'customer': customer}
        return self.staff('POST', '/v1/checkouts', body)

    def order(self, number):
        return self.staff('GET', f'/v1/orders/{number}')

    def open_order(self, number):
        self.office.open(f'/office?order={number}')
        self.office.find('.history li')

    def begin(self, label):
        self.office.click('.order .button:not([aria-disabled=true])', label)
        self.office.find('.action:focus-within')

    def begin_release(self):
        self.office.click('.checkouts button', 'Release the books')
        self.office.find('.action:focus-within')

    def texts(self, selector):
        return self.office.run('return [...document.querySelectorAll(arguments[0])].map(e => e.textContent)', selector)

    def wait_texts(self, selector, expected):
        wait_until(lambda: self.texts(selector) == expected, what=f'{expected} in {selector}')

    def listed(self, tab, among):
        """Those of the orders `among` that the tab lists, in its order."""
        self.office.click('.tabs a', tab)
        self.office.find('.tabs [aria-current=true]', tab)
        self.office.find('.order-list .orders li, .order-list .empty')
        numbers = [int(text.split()[1]) for text in self.texts('.order-list .orders a')]
        return [number for number in numbers if number in among]

    def fail_refund(self, checkout, index):
        url = checkout['payment_url']
        refund, = wait_until(lambda: self.stripe.session(url)['refunds'][index:], what='the refund at Stripe')[:1]
        self.assertTrue(self.stripe.act(url, 'fail-refund', refund['id']))


class Orders(ShopWithOrders):
    def test_from_new_to_refunded(self):
        office, proxy = self.office, self.proxy
        emma, dracula = self.add('Emma'), self.add('Dracula', cost=899)
        number = self.checkout({emma: 2, dracula: 1})['order']
        office.open('/office')
        office.go('Orders')
        office.click('.orders a', f'Order {number}')
        self.wait_texts('.next-step .buttons:not(.rare) .button:not(.next-order)',
                        ['Mark as paid', 'Ship', 'Remove books', 'Cancel the order', 'Make an invoice'])

        # The frontend dies after it has marked the order, and another one takes its place.
        def dies(forward):
            forward()
            proxy.shops['/books/'] = self.shop.frontend(0).address
            self.shop.kill('frontend', 1)
        proxy.shops['/books/'] = self.shop.frontend(1).address
        proxy.faults['POST'].append(lambda forward: lost(lambda: dies(forward)))
        self.begin('Mark as paid')
        office.find('.action h2', 'Have you received €37.89?')
        office.double_click(CONFIRM, 'Yes')
        office.find('.notice', 'The payment is recorded.')
        self.assertEqual([proxy.keys[0]] * 2, proxy.keys)

        self.begin('Ship')
        office.find('[name=tracking]:focus')
        office.scan('00340434')
        office.keys('\n')
        office.find('.facts', '00340434')

        self.confirm('Correct the tracking number', 'Tracking number\n00340435', tracking='00340435')

        self.begin('Take a return')
        office.click(CONFIRM)
        office.find('.notice', 'Choose the copies')
        office.click('.returned [aria-label="One copy more"]')
        office.find(CONFIRM, 'Take back 1 copy and refund €12.50')
        for typed, sentence in (('1,250', 'is not a price'), ('37.90', 'You can refund at most €37.89')):
            office.fill(refund=typed + '\n')
            office.find('.invalid', sentence)

        # The page is reloaded while the answer is on its way.
        held = Held()
        self.addCleanup(held.release)
        proxy.faults['POST'].append(held)
        proxy.keys.clear()
        office.fill(refund='10,5\n')
        self.assertTrue(held.arrived.wait(TIMEOUT_S))
        office.refresh()
        office.find('.notice', 'The books are taken out')
        self.assertEqual([proxy.keys[0]] * 2, proxy.keys)
        self.assertEqual((1050, 9), (self.order(number)['refunded'], self.stock(emma)))

        self.begin('Take a return')
        office.fill(refund='27.39', **{f'copies-{emma}': '2', f'copies-{dracula}': '1\n'})
        office.find(f'[name=copies-{emma}][aria-invalid=true]:focus')
        office.fill(**{f'copies-{emma}': '1'})
        office.click('[name=restock]')
        office.click(CONFIRM, 'Take back 2 copies and refund €27.39')
        office.find('.notice', 'The books are taken out')     # the history may load before the order
        self.wait_texts('.history li > :first-child', [
            '2 copies returned · not back in stock · €27.39 refunded · Bank transfer',
            '1 copy returned · back in stock · €10.50 refunded · Bank transfer', 'Tracking number corrected · 00340435',
            'Shipped · 00340434', '€37.89 received · Bank transfer', 'Ordered'])
        self.assertEqual(['Shipped', 'Refunded'], self.texts('.order .pill'))
        self.assertFalse({'Take a return', 'Refund money'} & set(self.texts('.next-step .button')))
        self.assertEqual((3789, 9, 9), (self.order(number)['refunded'], self.stock(emma), self.stock(dracula)))

        office.open_book(emma)
        self.assertEqual([f'Returned, order {number}', f'Sold, order {number}'], self.texts('.movements a')[-2:])

    def confirm(self, label: str, shown: str, **typed: str) -> None:
        self.begin(label)
        self.office.fill(**typed)
        self.office.click(CONFIRM)
        self.office.find('.order:not(:has(.action))', shown)

    def test_an_order_from_the_telephone_is_mended_and_invoiced(self) -> None:
        office = self.office
        plain, signed = self.add('Orlando', isbn=isbn(41)), self.add('Orlando', variant='signed', tax_class='rare')
        office.open_book(signed)
        office.find('.notice', 'does not know this tax class')
        office.go('Orders')
        office.click('.page-head a', 'Enter an order')
        office.type('#scan', f'{isbn(41)}\nOrlando\n')
        office.click('.matches button', 'Orlando (signed)')
        office.fill(name='Ann', note='<b>A gift</b>')
        office.find('.bill .total', '€25.00')
        self.proxy.faults['POST'].append(lost)
        office.click(CONFIRM, 'Place the order')
        office.find('.customer-note', '<b>A gift</b>')
        self.begin('Make an invoice')
        office.fill(name='School\n')
        office.click('dialog button', 'Yes')        # it has no address
        office.find('.order:not(:has(.action))', 'The invoice is made.')
        self.confirm('Mark as paid', 'The customer owes\n€15.00', amount='10')
        self.confirm('Mark as paid', 'The shop owes\n€135.00', amount='150')
        self.confirm('Undo the payment', 'The customer owes\n€15.00')
        self.begin('Remove books')
        office.click('[name=restock]')
        office.fill(**{f'copies-{plain}': '1'})
        office.click(CONFIRM)
        office.find('.bill', 'New total\n€12.50\nPaid\n€10.00\nThe customer owes\n€2.50')
        self.assertEqual((9, 9), (self.stock(plain), self.stock(signed)))
        self.confirm('Ready to collect', 'The order is ready to collect.')
        office.click('.page-head a', 'Credit note')
        self.assertRegex(office.sheets()[0], 'School.*Orlando.*12.50')

        self.checkout({plain: 1}, 'pickup', name='Bob')
        office.open('/office?orders=pack')
        office.click('.page-head a', 'All packing slips')
        self.assertIn('Bob', office.sheets()[-1])
        self.assertNotIn('signed', ' '.join(office.sheets()))     # Ann's order is ready

    def test_the_counter_takes_a_sku_and_asks_about_a_used_copy(self) -> None:
        office = self.office
        self.add('Flush', isbn=isbn(42), sku='FL-2', condition='worn')
        office.open('/office?order=new')
        office.type('#scan', f'{isbn(42)}\n')
        office.find('.question button', 'worn')
        self.assertEqual([], office.all('.scanned .book-name'))
        office.type('#scan', 'fl-2\n')
        office.find('.scanned .book-name', 'Flush worn')
        office.click('.scanned .remove')
        office.click('.scanned .remove')

    def test_a_refund_from_the_dashboard_is_not_suggested_again(self) -> None:
        item = self.add('Kim')
        checkout = self.checkout({item: 2}, payment='stripe')
        self.stripe.pay(checkout['payment_url'])
        number = wait_until(lambda: self.staff('GET', f'/v1/checkouts/{checkout["checkout"]}').get('order'))
        self.staff('POST', f'/v1/orders/{number}/shipment', {})
        self.assertTrue(self.stripe.act(checkout['payment_url'], 'refund', 1250))
        wait_until(lambda: self.order(number).get('refunded'), what='the refund')
        self.open_order(number)
        self.confirm('Take a return', '1 copy returned', **{f'copies-{item}': '1'})
        self.assertEqual(1250, self.order(number)['refunded'])

    def test_a_withdrawal_is_refunded_with_its_shipping(self) -> None:
        item = self.add('Nostromo', cost=1070)
        number = self.checkout({item: 1})['order']
        for action in ('payment', 'shipment', 'withdrawal'):
            self.staff('POST', f'/v1/orders/{number}/{action}', {})
        self.open_order(number)
        self.office.find('.alarm', 'Withdrawn')
        self.confirm('Take a return', '€14.60 refunded', **{f'copies-{item}': '1'})
        self.wait_texts('.alarm', [])

    def test_an_owed_withdrawal_includes_its_shipping(self) -> None:
        item = self.add('Victory', cost=1070)
        number = self.checkout({item: 1})['order']
        for action in ('payment', 'shipment', 'withdrawal'):
            self.staff('POST', f'/v1/orders/{number}/{action}', {})
        self.open_order(number)
        self.begin('Take a return')
        self.office.click('[name=money][value=owed]')
        self.office.fill(**{f'copies-{item}': '1\n'})
        self.office.find('.balance', 'The shop owes\n€14.60')
        self.office.find('.history', 'price lowered by €3.90 · Withdrawn')

    def test_a_list_shows_the_present_order(self) -> None:
        kept, removed = self.add('Kept'), self.add('Removed')
        number = self.checkout({kept: 2, removed: 1}, 'pickup')['order']
        self.staff('POST', f'/v1/orders/{number}/returns', {'lines': [{'item': kept}, {'item': removed}]})
        self.office.open(f'/office?orders&q={number}')
        self.wait_texts('.order-list :is(.contents .small, .sum)', ['Collection · Kept', '€12.50'])

    def test_a_cancelled_order_owes_its_money_until_the_refund_is_recorded(self) -> None:
        office, number = self.office, self.checkout({self.add('Shirley', cost=2260): 1}, 'pickup')['order']
        for amount, method in ((2000, 'bank'), (260, 'cash')):
            self.staff('POST', f'/v1/orders/{number}/payment', {'amount': amount, 'method': method})
        self.open_order(number)
        self.confirm('Cancel the order', 'Refund due')
        self.assertNotIn('refunds', self.order(number))
        office.open('/office?orders=owed')
        office.find('.list-sum', '€22.60')
        office.click('.order-list a', f'Order {number}')
        self.confirm('Refund money', 'The refund is recorded.')
        self.assertEqual({'bank': 2000, 'cash': 260},
                         {refund['method']: refund['amount'] for refund in self.order(number)['refunds']})
        self.confirm('Undo the last refund', 'The shop owes')
        self.confirm('Refund money', 'The refund is recorded.')

    def test_a_price_is_lowered_and_the_rest_of_a_late_payment_written_off(self) -> None:
        number = self.checkout({self.add('Rob Roy'): 1})['order']
        self.open_order(number)
        self.begin('Lower a price')
        self.office.click('[name=reason] option', 'Damaged')
        self.office.fill(amount='1\n')
        self.office.find('.order:not(:has(.action))', 'Rob Roy: price lowered by €1.00 · Damaged')
        self.begin('Mark as paid')
        self.assertEqual(self.office.value('date'), self.office.find('#date').get_attribute('min'))
        self.office.fill(amount='14.90\n')
        self.office.find('.history', '€14.90 received · Bank transfer')
        self.confirm('Write off the rest', '€0.50 written off')
        self.assertEqual('paid', self.order(number)['payment'])

    def test_the_shop_asks_what_a_payment_after_an_owed_return_is_for(self) -> None:
        item = self.add('Kenilworth')
        number = self.checkout({item: 2}, 'pickup')['order']
        self.staff('POST', f'/v1/orders/{number}/payment', {})
        self.staff('POST', f'/v1/orders/{number}/returns', {'lines': [{'item': item}], 'refund': 'later'})
        self.staff('DELETE', f'/v1/orders/{number}/payment')
        self.open_order(number)
        self.begin('Mark as paid')
        self.office.fill(amount='20\n')
        self.office.find('.action .notice', 'What is the part of this payment')
        self.office.find('.action .notice:focus-within')
        self.office.click('.action .option', 'Money for the returned books')
        self.office.click('.action .main')
        self.office.find('.history', 'for returned books')
        self.assertEqual((-750, ['refund_due']), (self.order(number)['balance'], self.order(number)['flags']))

    def test_a_plain_purchase_is_taken_back(self) -> None:
        item = self.add('Flush')
        self.open_order(self.staff('POST', '/v1/orders', {'lines': [{'item': item}]})['order'])
        self.confirm('Take a return', '1 copy returned · back in stock · €12.50 refunded', **{f'copies-{item}': '1'})

    def test_a_pause_names_the_overdue_orders(self):
        def pause(forward):
            status, headers, body = forward()
            return status, headers, body.replace(b'"pause_seconds":0,"orders":[]', b'"pause_seconds":7000,"orders":[7]')
        self.proxy.faults['GET'].extend([pause] * 100)
        self.office.open('/office?orders')
        self.wait_texts('.notice.warn a', ['Order 7'])
        self.assertIn('another 2\u00a0h', self.texts('.notice.warn')[0])

    def test_lists_and_search(self):
        item = self.add('Persuasion')
        unpaid, paid, collected, on_invoice, cancelled = numbers = [
            self.checkout({item: 1}, delivery)['order'] for delivery in ('post', 'post', 'pickup', 'post', 'post')]
        for number, action in ((paid, 'payment'), (on_invoice, 'shipment'), (cancelled, 'cancellation')):
            self.staff('POST', f'/v1/orders/{number}/{action}', {})
        self.staff('POST', f'/v1/orders/{unpaid}/payment', {'amount': 990})
        self.office.open('/office?orders')
        self.assertEqual([collected, paid, unpaid], self.listed('New', numbers))
        self.assertEqual([on_invoice, collected, unpaid], self.listed('Waiting for payment', numbers))
        self.office.find(f'.orders li:has([href$="order={unpaid}"]) .sum', '€6.50')
        self.assertEqual([paid, collected], self.listed('To pack', numbers))
        self.assertEqual(numbers[::-1], self.listed('All', numbers))
        for words, number in ((f'#{cancelled}', cancelled), (self.order(paid)['customer']['email'].upper(), paid)):
            self.office.type('[type=search]', words + '\n')
            self.wait_texts('.order-list .orders a', [f'Order {number}'])
        self.office.type('[type=search]', '999999\n')
        self.office.find('.empty', 'No order was found.')

    def test_a_list_shows_only_when_no_card_above_can_move_it(self):
        office = self.office
        for query, card in (('orders', '.order-list'), ('payments', '.checkouts')):
            held = Held()
            self.addCleanup(held.release)

            def hold_payments(forward):
                answer = forward()
                return held(lambda: answer) if answer[2].startswith(b'{"payments"') else answer
            self.proxy.faults['GET'].extend([hold_payments] * 100)
            office.open(f'/office?{query}')
            wait_until(lambda: self.texts(f'{card} :is(li, .empty)'), what='the list')
            self.assertEqual([], office.all(card))
            held.release()
            office.find(card)

    def test_a_form_has_the_focus_before_the_next_key(self):
        self.open_order(self.checkout({self.add('Sanditon'): 1})['order'])
        script = 'arguments[0].click(); return new Promise(setTimeout).then(() => document.activeElement.name)'
        self.assertEqual('tracking', self.office.run(script, self.office.find('.next-step .button', 'Ship')))

    def test_an_action_applies_to_the_order_that_the_staff_saw(self):
        office, item = self.office, self.add('Ivanhoe')
        number = self.checkout({item: 1}, 'pickup')['order']
        self.open_order(number)
        self.begin('Cancel the order')
        office.click('[name=reason] option', 'Not available')
        self.staff('POST', f'/v1/orders/{number}/payment', {})
        office.click(CONFIRM)
        office.find('.notice', 'This order has changed meanwhile')
        office.find('.action', 'The customer gets €12.50 back. Money that you have to pay back yourself')
        self.assertEqual('open', self.order(number)['status'])
        office.click('[name=repaid]')
        office.click(CONFIRM)
        office.find('.history li', 'Cancelled · Not available · €12.50 refunded')
        self.assertEqual(10, self.stock(item))

    def test_a_name_stays_text_until_it_is_corrected_and_erased(self):
        office, name = self.office, '<img src=x onerror="document.title=1"> &amp; </p><script>x()</script>'
        number = self.checkout({self.add('<b>Bold</b>'): 1}, name=name)['order']
        for paper in ('slip', 'receipt'):
            office.open(f'/office?order={number}&print={paper}')
            self.assertRegex(office.sheets()[0], re.escape(name) + '.*<b>Bold</b>')
        for query in (f'orders&q={number}', f'order={number}'):
            office.open(f'/office?{query}')
            office.find('main', name)
            office.find('main', '<b>Bold</b>')
            self.assertEqual([], self.texts('main :is(img, script, b)'))
        self.assertEqual(f'https://books.example/#/order/{number}/{self.order(number)["key"]}', office.value('link'))
        office.click('button', 'Copy')
        office.find('[role=status]', 'The link is copied.')

        self.begin('Correct')
        office.fill(name='Right Name', country='at', email='right@example\n')
        office.find('.invalid', 'This is not an e-mail address.')
        office.fill(email='right@example.org\n')
        office.find('.customer address', 'Austria')
        self.assertEqual({'name': 'Right Name', 'email': 'right@example.org', 'address': {**ADDRESS, 'country': 'AT'}},
                         self.order(number)['customer'])

        self.begin('Erase')
        office.click(CONFIRM, 'Yes, erase')
        office.find('dialog', 'This order is still open')
        self.assertIn('customer', self.order(number))
        self.proxy.faults['DELETE'].append(lost)
        office.click('dialog button', 'Yes')
        office.find('.notice', 'The customer is erased.')
        self.assertNotIn('customer', self.order(number))
        self.assertNotIn('Right Name', office.run('return document.body.innerText + JSON.stringify(sessionStorage)'))

    def test_papers_print_without_the_page_around_them(self):
        office = self.office
        copies = {self.add('Walden'): 2, self.add('Bookmark', cost=1190, tax_class='other'): 1}
        number = self.checkout(copies, 'express')['order']
        self.addCleanup(office.emulate)

        def printed(label):
            office.emulate()
            self.open_order(number)
            office.click('.page-head a', label)
            office.find('.sheets')
            office.emulate(media='print')
            self.assertEqual([], office.all('nav, .button'))
            return office.sheets()[0]
        slip, receipt = printed('Packing slip'), printed('Receipt')
        for part in ('Example Books Ltd', 'Test Customer 1 Example Street 12345 Exampletown Germany', '2 Walden',
                     'Delivery: Express'):
            self.assertIn(part, slip)
        self.assertNotIn('€', slip)
        for part in ('Tax number: DE000000000', 'Walden 7% tax 2 €12.50 €25.00', 'Shipping €3.90 Total €40.80',
                     '€25.83 €1.81 €27.64', '€11.06 €2.10 €13.16', 'IBAN DE00 0000'):
            self.assertIn(part, receipt)

    def test_takings_and_the_file_for_the_accountant(self):
        office = self.office
        number = self.checkout({self.add('Atlas', cost=105_500, tax_class='maps', stock=50): 20}, 'pickup')['order']
        for action, body in (('payment', {}), ('shipment', {}), ('returns', {'lines': [], 'refund': 10_550})):
            self.staff('POST', f'/v1/orders/{number}/{action}', body)
        office.open('/office')
        office.go('Takings')
        office.find('.bars')
        self.assertEqual(['Atlas', '20', '€20,994.50'], self.texts('.best-sellers td')[:3])
        office.find('.rates tr', '5.5% €20,994.50 €1,094.50')
        office.find('.countries tr', '5.5% €20,994.50')
        office.find('.methods tr', 'Bank transfer')
        first, last = office.value('from'), office.value('to')
        report = self.staff('GET', f'/v1/reports/sales?from={first}&to={last}')
        self.assertEqual([f'€{report["total"][name] / 100:,.2f}' for name in ('takings', 'refunds', 'tax')],
                         self.texts('.sums .figure')[:3])
        bars = office.run('return [...document.querySelectorAll(".bars .in")].map(bar => bar.offsetHeight > 50)')
        self.assertEqual([day['takings'] > 2_000_000 for day in report['rows']], bars)
        self.assertEqual(30, len(bars))

        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        office.driver.execute_cdp_cmd('Browser.setDownloadBehavior', {'behavior': 'allow', 'downloadPath': str(folder)})
        office.click('button', 'Download for the accountant')
        file = folder / f'takings-{first}-{last}.csv'
        text = wait_until(lambda: file.exists() and file.read_text(encoding='utf-8-sig'), what='the download')
        self.assertEqual([('21100.00', '105.50', '1094.50')],
                         [(row['takings'], row['refunds'], row['tax'])
                          for row in csv.DictReader(text.splitlines()) if row['rate'] == '5.5'])

        unpaid = self.checkout({self.add('Unpaid Atlas'): 9})['order']
        self.staff('POST', f'/v1/orders/{unpaid}/shipment', {})
        office.click('#basis option', 'Day of supply')
        office.find('.best-sellers', 'Unpaid Atlas 9 €112.50')
        self.assertEqual([], office.all('.methods'))

        office.open('/office?takings&from=2020-01-01&to=2020-12-31')
        office.find('.empty', 'Nothing was sold in this period.')
        office.open('/office?takings&from=2020-01-01&to=2021-01-01')
        office.find('.notice', 'A period has at most one year.')
        office.click('#period option', 'Last 30 days')
        office.find('.best-sellers', 'Atlas')

    def test_a_failed_refund_and_a_dispute_stand_out(self):
        office = self.office
        checkout = self.checkout({self.add('Kidnapped'): 2}, payment='stripe')
        self.stripe.pay(checkout['payment_url'])
        number = wait_until(lambda: self.staff('GET', f'/v1/checkouts/{checkout["checkout"]}').get('order'))
        self.staff('POST', f'/v1/orders/{number}/shipment', {})
        for amount in (500, 390):   # the second one was decided before the first one failed
            self.staff('POST', f'/v1/orders/{number}/returns', {'lines': [], 'refund': amount})
        self.fail_refund(checkout, 0)
        wait_until(lambda: self.order(number)['refunded'] == 390, what='the failure')
        office.open('/office?orders')
        office.find('.attention .alarm', 'Refund failed')
        office.click('.attention a', f'Order {number}')
        office.find('.balance', 'The shop owes\n€5.00')
        self.begin('Refund money')
        office.click('[value=cash]')
        office.click(CONFIRM, 'Refund €5.00')
        office.find('.notice', 'The refund is recorded.')
        entries = self.staff('GET', f'/v1/journal?order={number}')['entries']
        self.assertEqual('cash', entries[-1]['booking']['method'])
        self.assertEqual((890, []), (self.order(number)['refunded'], self.texts('.notice.bad, .alarm')))

        self.stripe.act(checkout['payment_url'], 'dispute', 'needs_response')
        wait_until(lambda: self.order(number).get('dispute'), what='the dispute')

        # The shop no longer offers Stripe.
        def without_stripe(forward):
            status, headers, body = forward()
            return status, headers, body.replace(b'"payments":["later","stripe"]', b'"payments":["later"]')
        self.proxy.faults['GET'].extend([without_stripe] * 100)
        office.open('/office?orders')
        office.find('.attention .alarm', 'Payment disputed')
        self.assertEqual([], office.all('.page-head a', 'Online payments'))

    def test_a_checkout_is_released_and_its_late_payment_is_dealt_with(self):
        office, item = self.office, self.add('Villette', stock=1)
        self.checkout({item: 1}, payment='stripe')
        office.open_book(item)
        office.find('.reserved', '1 more reserved')
        office.go('Orders')
        office.click('.page-head a', 'Online payments')
        self.begin_release()
        office.click(CONFIRM, 'Yes, release')
        office.find('.checkouts .empty')
        office.open_book(item)
        self.assertEqual(['Reservation ended without a purchase', 'Reserved for a customer', 'Added to the shop'],
                         [cell.text.split('\n')[0] for cell in office.all('.movements td:first-child')])

        checkout = self.checkout({item: 1}, payment='stripe')
        office.open('/office?payments')
        self.proxy.faults['DELETE'].append(problem(503))
        self.begin_release()
        office.click(CONFIRM, 'Yes, release')
        office.click(CONFIRM, 'Release anyway')
        office.find('.checkouts .empty')

        # The copy is gone when the money comes. The shop's own refund fails, and so does that of the staff.
        self.checkout({item: 1})
        self.assertTrue(self.stripe.pay(checkout['payment_url']))
        for index, (label, state) in enumerate((('Refund', 'Refunded'), ('Mark as settled', 'Settled'))):
            self.fail_refund(checkout, index)
            wait_until(lambda: self.staff('GET', '/v1/payments')['payments'][0]['status'] == 'unmatched')
            office.open('/office?orders')
            office.click('.notice a', 'Decide what happens')
            office.find('.strays li', 'The refund failed, so the customer has not received the money.')
            office.click('.strays button', label)
            office.find('.action h2', '€16.40')
            office.click(CONFIRM)
            office.find('.strays .pill', state)
        self.assertEqual(2, len(self.stripe.session(checkout['payment_url'])['refunds']))

        # Browsers give these currencies no decimals. Coming back to the tab reads both lists of the page again.
        stray, = self.staff('GET', '/v1/payments')['payments']
        strays = [{**stray, 'id': number, 'currency': code} for number, code in enumerate(('IQD', 'RSD', 'JPY'), 1)]
        both = page(200, json.dumps({'payments': strays, 'checkouts': []}), 'application/json')
        office.open('/office?payments')
        office.find('.strays li')
        office.find('.checkouts .empty')
        self.proxy.faults['GET'].extend([both, both])
        office.run('document.dispatchEvent(new Event("visibilitychange"))')
        self.wait_texts('.strays strong', ['1,640 JPY', '16.40 RSD', '1.640 IQD'])

    def test_unsent_mail_is_shown_until_it_is_dismissed(self) -> None:
        order = self.shop['order', 0]
        order.stop()
        order.start(f'--mail.server=smtp://127.0.0.1:{free_ports(1)[0]}', '--mail.from=shop@books.example')
        self.addCleanup(self.order, 1)  # waits for the server
        self.addCleanup(order.start)
        self.addCleanup(order.stop)
        number = self.checkout({self.add('Letters'): 1})['order']
        wait_until(lambda: 'unsent_mails' in self.order(number))
        self.office.open('/office?orders')
        self.office.find('.attention .pill', 'Mail not sent')
        self.open_order(number)
        self.office.find('.order .notice', 'The shop keeps trying.')
        self.office.click('.order .button', 'Do not send')
        self.wait_texts('.order .notice', [])
        self.assertNotIn('unsent_mails', self.order(number))


class WithTheTestKey(ShopWithOrders):
    live = False

    def test_tests_are_shown_apart(self):
        office, checkout = self.office, self.checkout({self.add('Play Money', cost=777_700): 1}, 'pickup', 'stripe')
        self.stripe.pay(checkout['payment_url'])
        number = wait_until(lambda: self.staff('GET', f'/v1/checkouts/{checkout["checkout"]}').get('order'))
        office.open('/office')
        office.find('.day-takings tr', 'Tests')
        office.go('Takings')
        office.find('.tests .best-sellers tr', 'Play Money 1 €7,777.00')
        self.assertEqual(1, len(office.all('.best-sellers', 'Play Money')))
        office.go('Orders')
        self.assertEqual(([], [number]), (self.listed('To pack', [number]), self.listed('Tests', [number])))
        self.open_order(number)
        self.begin('Hand over')
        office.click(CONFIRM)
        office.find('dialog', 'This order is a test')
        office.click('dialog button', 'No')
        office.click(CONFIRM)
        self.assertEqual('open', self.order(number)['status'])
        office.click('dialog button', 'Yes')
        office.find('.notice', 'The order is completed.')


if __name__ == '__main__':
    unittest.main()
