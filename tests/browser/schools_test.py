"""A promotion from the owner's code to the counter, and a school from its order to its transfer."""
import unittest

import counter_test
from counter_test import CONFIRM, F8
from office import isbn
from support.shop import wait_until


class SchoolsAndCodes(counter_test.AtTheCounter):
    def test_a_code_is_made_and_used_in_the_cart_and_at_the_counter(self) -> None:
        office = self.office
        item = self.add('Emma', 1299, isbn=isbn(1))
        office.open('/office?settings=codes')
        office.click('button', 'Add a code')
        for member, text in (('code', 'Spring'), ('discount', '5.01'), ('minimum', '20')):
            office.enter(f'codes.0.{member}', text)
        office.find('.code-sample', 'book priced at €20.00 costs €14.99')
        self.look('settings-codes')
        office.click('.save-bar .main')
        office.find('.save-bar .notice')

        office.open(f'/?book={item}')
        office.click('.actions .button', 'Add to cart')
        office.click('.actions a', 'Go to the cart')
        office.fill(code='winter\n')
        office.find('.mistake', 'We do not know this code')
        office.fill(code='spring\n')
        office.find('.mistake', 'at least €20.00')
        office.click('.stepper button', '+')
        office.click('.discount-code button', 'Use')
        office.find('.sum', '€20.97')
        self.look('cart-code')
        office.click('.summary a', 'Go to checkout')
        office.fill(name='Rita Reader', email='rita@mail.example')
        office.click('label:has([name=delivery][value=pickup])')
        office.click('.discount-code button', 'Remove')
        office.find('.bill .sum', '€25.98')
        office.fill(code='spring')
        office.click('.confirm button:not(:disabled)', '€25.98')     # only applies the typed code
        office.find('.bill .sum', '€20.97')
        sums = 'Subtotal\n€25.98\nDiscount, with code Spring\n-€5.01\n'
        office.find('.bill dl', sums)
        self.look('checkout-code')
        office.click('.confirm button:not([aria-disabled=true]):not(:disabled)')
        office.find('main:not(:has(.confirm)) .bill', sums)
        self.assertEqual([1049, 1048], [line['cost'] for line in self.newest()['lines']])
        self.assertEqual([], office.stored('cart')['lines'])
        self.ask('POST', f'/v1/orders/{self.newest()["order"]}/shipment')

        office.open('/office')
        self.open_counter()
        office.scan(isbn(1))
        office.fill(code='SPRING\n')
        office.find('.notice', 'at least €20.00')
        office.scan(isbn(1))
        self.total('20.97')
        self.look('counter-code')
        self.keys(F8)
        wait_until(lambda: self.newest().get('at_counter'), what='the sale')
        self.assertEqual('Spring', self.newest()['code'])

    def enter_order(self, **fields: str) -> None:
        self.office.open('/office?order=new')
        self.office.type('#scan', f'{isbn(2)}\n')
        self.office.find('.bill', 'Atlas')
        self.office.fill(name='Hill School', email='office@school.example', **fields)
        self.office.click('[name=billing]')
        self.office.fill(billing_line1='2 Hill Road', billing_city='Bonn', billing_country='DE')

    def hand_over(self) -> int:
        self.office.find('.bill .total', '€16.00')
        self.office.click(CONFIRM, 'Place the order')
        self.office.click('.next-step button:not([aria-disabled=true])', 'Hand over')
        self.office.click(CONFIRM)
        self.office.find('a.button', 'Open invoices')
        return self.newest()['order']

    def test_a_school_gets_its_terms_again_and_pays_two_invoices_at_once(self) -> None:
        office = self.office
        self.add('Atlas', 2000, isbn=isbn(2))
        self.enter_order(discount='20%', due_days='30', tax_exempt='Public school', reference='PO-1')
        first = self.hand_over()
        self.look('school-order')
        office.click('a.button', 'Invoice 2')
        self.paper('school-invoice', '2 Hill Road', 'PO-1', 'Exempt from tax: Public school', '€16.00')

        self.enter_order()
        office.find('[role=status]', f'proposed from order {first}')
        wait_until(lambda: office.value('due_days') == '30', what='the proposal')
        self.assertEqual('', office.value('reference'))
        office.fill(reference='PO-2')
        self.look('school-terms')
        second = self.hand_over()
        office.click('a.button', 'Open invoices')
        self.paper('school-statement', 'PO-1', 'PO-2', '€32.00')

        office.open('/office?orders=unpaid')
        for number in (first, second):
            office.click(f'[aria-label="Order {number}"]')
        office.click('.selection .main', '€32.00')
        self.look('school-payment')
        office.click(CONFIRM)
        office.find('.joint-payment .notice', f'Order {first}')
        self.assertEqual([0, 0], [self.ask('GET', f'/v1/orders/{number}')['balance'] for number in (first, second)])


if __name__ == '__main__':
    unittest.main()
