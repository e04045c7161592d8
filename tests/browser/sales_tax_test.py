"""A shop in Massachusetts: tax on top of its prices, from the settings to the invoice."""
import unittest
import uuid
from typing import Any

from browser import EXPECTED_FAILURES, require_browser
from owner import Owner
from support.shop import Shop, wait_until

SETTINGS = '[checkout]\npayment = later\ndelivery = post 5.00 US\ntax = books 0\n'
BOOKS = [{'id': 1, 'title': 'Walden', 'topic': 'Ponds', 'cost': 1000, 'stock': 10}]
CART = {'key': uuid.uuid4().hex, 'lines': [{'item': 1, 'title': 'Walden', 'cost': 1000, 'quantity': 2}]}
ORDER = '.summary > button:enabled'
CONFIRM = '.action .main:not([aria-disabled=true])'


class SalesTax(unittest.TestCase):
    def start(self, settings: str) -> None:
        require_browser()
        self.shop = self.enterContext(Shop(1, 1, 1, books=BOOKS, settings=settings))
        self.shop.start()
        self.browser = self.enterContext(Owner(f'http://{self.shop.frontend().address}'))

    def ask(self, method: str, target: str, body: object = None) -> Any:
        answer = self.shop.frontend().request(method, target, body)
        self.assertLess(answer.status, 300, answer.text)
        return answer.json()

    def set_up_the_tax(self) -> None:
        browser = self.browser
        browser.open('/office?settings=tax')
        browser.click('[name=prices] option', 'Without tax')
        browser.save('Nothing was saved')       # it asks for the rate everywhere else
        browser.enter('taxes.1.rate', '0')
        browser.click('button', 'Add a rate')
        browser.enter('taxes.2.rate', '6.25')
        browser.click('.card:has([name="taxes.2.rate"]) summary')
        browser.enter('taxes.2.regions', 'us-ma')
        browser.click('[name="taxes.2.shipping"]')
        browser.save()
        browser.look('sales-tax')
        browser.enter('taxes.0.rate', '0.0')    # this save sends the other rate again
        browser.save()
        self.assertEqual({'class': 'books', 'rate': '6.25', 'countries': ['US-MA'], 'shipping': False},
                         self.ask('GET', '/v1/settings')['taxes'][2])
        browser.click('.tabs a', 'Payments')
        browser.click('[name=cash]')
        browser.save()
        browser.look('staff-payments')

    def order_for_a_school(self) -> None:
        browser = self.browser
        browser.store('bookstored:/cart', CART)
        browser.open('/?checkout')
        browser.find('.summary', 'Tax is added when your address is complete.')
        browser.fill(name='Ann', email='ann@example.org', line1='1 Main St', postal_code='01742', city='Concord')
        browser.click(ORDER)
        browser.find('#state[aria-invalid=true]:focus')
        browser.look('state-missing')
        for state, total in (('New Hampshire', '$25.00'), ('Massachusetts', '$26.25')):
            browser.click('#state option', state)
            browser.find(ORDER, total)
        browser.click('[name=billing]')
        browser.fill(billing_name='Concord School', billing_line1='2 Elm St', billing_postal_code='01742',
                     billing_city='Concord', billing_state='MA')
        browser.look('billing')
        browser.click(ORDER, '$26.25')
        browser.find('.order .bill dl', 'Subtotal\n$20.00\nShipping\n$5.00\nTax (6.25%)\n$1.25\nTotal\n$26.25')
        browser.find('.fact', 'Concord School')
        browser.look('taxed-order')

    def begin(self, label: str) -> None:
        self.browser.click('.order .button:not([aria-disabled=true])', label)
        self.browser.find('.action:focus-within')

    def invoice_and_replace(self) -> None:
        browser = self.browser
        browser.open('/office?order=1')
        self.begin('Mark as paid')
        browser.find('.choice', 'Bank transfer\nCard terminal')
        browser.look('payment')
        browser.click(CONFIRM)
        self.begin('Make an invoice')
        browser.click(CONFIRM)
        browser.find('dialog', 'invoice')
        browser.click('dialog button', 'No')
        browser.open('/office?settings=details')
        browser.enter('seller', '3 Pond Rd')
        browser.save()
        browser.open('/office?order=1')
        self.begin('Make an invoice')
        browser.click(CONFIRM)
        self.begin('Replace the invoice')
        browser.click('[name=recipient]')
        browser.fill(name='Concord Academy\n')
        browser.find('.notice', 'The invoice is replaced.')
        browser.look('replaced')
        self.begin('Erase')
        browser.click(CONFIRM)
        browser.click('dialog button', 'Yes')       # the order is not finished
        browser.find('.notice', 'The customer is erased.')

        browser.go('Takings')
        browser.find('.countries', 'United States, MA')
        browser.look('takings')
        browser.click('.page-head a', 'Invoices')
        browser.find('.list-sum', '$26.25')
        self.assertEqual(['Concord School', 'Concord School', 'Concord Academy'],
                         [name.text for name in browser.all('.invoices bdi')])
        browser.look('invoices')
        folder = self.shop.folder / 'downloads'
        browser.driver.execute_cdp_cmd('Browser.setDownloadBehavior',
                                       {'behavior': 'allow', 'downloadPath': str(folder)})
        browser.click('button', 'Download as CSV')
        file, = wait_until(lambda: list(folder.glob('invoices-*.csv')), what='the download')
        self.assertRegex(file.read_text(encoding='utf-8-sig'), r'^number,date,(?s:.*),Concord School,.*,-\d+\.\d\d,USD')
        browser.type('[type=search]', self.ask('GET', '/v1/invoices')['invoices'][-1]['number'] + '\n')
        browser.click('.invoices li:only-child a', 'Invoice')
        self.assertRegex(browser.sheets()[0], 'Concord Academy.*26.25')

    def enter_an_order_at_a_lower_price(self) -> None:
        browser = self.browser
        browser.open('/office?order=new')
        browser.type('#scan', 'Walden\n')
        browser.click('.matches button', 'Walden')
        browser.fill(name='Bob', line1='4 Oak St', city='Boston', state='Massachusetts')
        browser.find('.bill .total', '$15.63')
        browser.enter('cost-1', '8')
        browser.look('lower-price')
        browser.click(CONFIRM)
        browser.find('.order .bill .total', '$13.50')

    def test_from_the_settings_to_the_invoice(self) -> None:
        self.start(SETTINGS)
        self.set_up_the_tax()
        self.order_for_a_school()
        self.invoice_and_replace()
        self.enter_an_order_at_a_lower_price()
        self.assertEqual([], self.browser.errors(EXPECTED_FAILURES))

    def test_the_button_of_a_plain_purchase_has_the_tax(self) -> None:
        self.start('')
        self.ask('PATCH', '/v1/settings', {'prices': 'without-tax', 'taxes': [{'class': 'books', 'rate': '6.25'}]})
        self.browser.put_in_cart('/?book=1')
        self.browser.click(ORDER, 'Buy for $10.63')
        self.browser.find('.receipt .added-tax', '$0.63')
        self.browser.look('plain')


if __name__ == '__main__':
    unittest.main()
