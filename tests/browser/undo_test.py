"""Each action on an order, and then its undoing: the order, the stock and the ledger's sums are as before."""
import collections
import unittest

import counter_test
from counter_test import CONFIRM
from office import isbn

ADDRESS = {'line1': 'Ring 1', 'postal_code': '53111', 'city': 'Bonn', 'country': 'DE'}
# These members tell of the order's past, and not of its state.
HISTORY = ('version', 'undoes', 'actions', 'undoable_refunds', 'changed_at', 'updated_at')


class Undo(counter_test.AtTheCounter):
    def setUp(self):
        super().setUp()
        self.book, self.map = self.add('Book'), self.add('Map', 1190, tax_class='other')

    def place(self, paid=0, delivery='post', steps=()):
        customer = {'name': 'A Reader', 'email': 'reader@mail.example',
                    **({'address': ADDRESS} if delivery == 'post' else {})}
        body = {'lines': [{'item': self.book}, {'item': self.map}], 'delivery': delivery, 'customer': customer}
        number = self.ask('POST', '/v1/checkouts', body)['order']
        if paid:
            self.ask('POST', f'/v1/orders/{number}/payment', {'amount': paid})
        for step in steps:
            self.ask('POST', f'/v1/orders/{number}/{step}', {})
        return number

    def sums(self):
        sums, after = collections.Counter(), ''
        while after is not None:
            page = self.ask('GET', f'/v1/ledger{after}')
            for posting in (posting for transaction in page['transactions'] for posting in transaction['postings']):
                sums[posting['account']] += posting['amount']
            after = page['next'] and f'?after={page["next"]}'
        return {account: amount for account, amount in sums.items() if amount}

    def state(self, number):
        order = {name: value for name, value in self.ask('GET', f'/v1/orders/{number}').items() if name not in HISTORY}
        return order, [self.stock(self.book), self.stock(self.map)], self.sums()

    def act(self, button, *choices, **typed):
        office = self.office
        office.click('.next-step button:not([aria-disabled=true])', button)
        for choice in choices:
            office.click('.action .option', choice)
        office.fill(**typed)
        office.click(CONFIRM)
        office.find('.order:not(:has(.action)) .next-step .notice.info')

    def check(self, number, button, *choices, undo='Undo', **typed):
        with self.subTest(button=button, choices=choices):
            before = self.state(number)
            self.office.open(f'/office?order={number}')
            self.proxy.keys.clear()
            self.act(button, *choices, **typed)
            self.assertEqual(1, len(self.proxy.keys), 'one action is one request')
            self.assertNotEqual(before, self.state(number))
            self.act(undo)
            self.assertEqual(before, self.state(number))

    def test_an_unpaid_order(self):
        number, one_map = self.place(), {f'copies-{self.map}': '1'}
        self.check(number, 'Mark as paid', undo='Undo the payment')
        self.check(number, 'Mark as paid', undo='Undo the payment', amount='5')
        self.check(number, 'Ship')
        self.check(number, 'Cancel the order')
        self.check(number, 'Remove books', **one_map)
        self.check(number, 'Lower a price', 'Map', amount='3')
        self.check(number, 'Write off the rest')
        self.check(self.place(delivery='pickup'), 'Hand over')

    def test_a_paid_order(self):
        number, one_map = self.place(2650), {f'copies-{self.map}': '1'}
        self.check(number, 'Ship')
        self.check(number, 'Another payment', undo='Undo the payment', amount='5')
        for choices in (), ('paid it back',), ('back into stock',):
            self.check(number, 'Cancel the order', *choices)
        for money in 'Refunded now', 'Owed', 'Kept':
            self.check(number, 'Remove books', money, **one_map)
        self.check(number, 'Refund money', 'Map', refund='3')

    def test_a_shipped_order(self):
        number, one_map = self.place(2650, steps=['shipment']), {f'copies-{self.map}': '1'}
        for choices in ('Refunded now',), ('Owed',), ('Kept',), ('back into stock', 'Cash'):
            self.check(number, 'Take a return', *choices, **one_map)
        for choices in ('Map',), ('Shipping', 'Cash'):
            self.check(number, 'Refund money', *choices, refund='3')
        self.check(number, 'Lower a price', 'Book', amount='3')

    def test_a_withdrawal_and_a_surplus(self):
        everything = {f'copies-{item}': '1' for item in (self.book, self.map)}
        for money in 'Refunded now', 'Owed':
            self.check(self.place(2650, steps=['shipment', 'withdrawal']), 'Take a return', money, **everything)
        number = self.place(3000, steps=['shipment'])
        self.check(number, 'Keep the surplus')
        self.check(number, 'Refund money', undo='Undo')

    def test_a_debt_that_is_paid_back(self):
        number = self.place(2650, steps=['shipment'])
        self.ask('POST', f'/v1/orders/{number}/returns', {'lines': [{'item': self.map}], 'refund': 'later'})
        self.check(number, 'Refund money', undo='Undo the last refund')

    def test_a_refund_whose_copy_is_sold_again_is_owed(self):
        number, office = self.place(2650, steps=['shipment']), self.office
        office.open(f'/office?order={number}')
        self.act('Take a return', **{f'copies-{self.map}': '1'})
        self.assertNotIn('Undo a refund', office.find('.order').text)
        self.ask('POST', '/v1/sales', {'lines': [{'item': self.map, 'quantity': 9}], 'payments': [{'method': 'cash'}]})
        office.click('.next-step button:not([aria-disabled=true])', 'Undo the return')
        office.click(CONFIRM)
        office.click('.action button', 'Undo a refund')
        office.click('.action:has([name=refund]) .main:not([aria-disabled=true])')
        office.find('.bill .balance', 'The shop owes\n€11.90')

    def test_store_credit_needs_a_choice_and_no_book(self):
        number, office = self.place(2650, steps=['shipment']), self.office
        office.open(f'/office?order={number}&action=return')
        office.fill(**{f'copies-{self.map}': '1'})
        office.click('[name=method][value=gift_card]')
        office.click('[name=code]')
        office.scan(isbn(7))
        office.find('[role=alert]', 'That scan was a book')
        office.fill(code='BCDEFGHJKLNP2345')
        office.click('[name=code-kind][value=known]')
        office.click(CONFIRM)
        office.find('.notice', 'There is no such gift card.')
        self.assertEqual(0, self.ask('GET', '/v1/gift-cards')['outstanding'])

    def test_a_sale_at_the_counter(self):
        office, item = self.office, self.add('Scanned', isbn=isbn(1))
        before = self.sums()
        self.open_counter()
        office.scan(isbn(1))
        office.click(counter_test.SELL, 'Cash')
        office.click('.notice a', 'Void the sale')
        office.click(CONFIRM)
        office.find('.notice', 'The sale is voided.')
        office.find('.notice', 'Give the customer back: Cash')
        self.assertEqual((9, before), (self.stock(item), self.sums()))


if __name__ == '__main__':
    unittest.main()
