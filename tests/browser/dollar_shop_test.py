"""An owner opens a shop in Massachusetts by the forms alone, and an American customer finds what is usual there."""
import unittest
import uuid
from datetime import datetime
from typing import Any
from zoneinfo import ZoneInfo

from awkward import png
from browser import EXPECTED_FAILURES, require_browser
from owner import Owner
from packages import axe_script
from support.shop import Shop
from support.stripe import StripeStandIn

AS_AFTER_SETUP = '''[checkout]
url = https://books.example
delivery = pickup 0
prices = without-tax
withdrawal = no
'''
BOOKS = [{'id': 1, 'title': 'Walden', 'authors': ['H. D. Thoreau', 'Ann Lee', 'Bo Li'], 'topic': 'Ponds',
          'cost': 1800, 'stock': 1}]
ORDER = '.summary > button:enabled'


class DollarShop(unittest.TestCase):
    def setUp(self) -> None:
        require_browser()
        self.shop = self.enterContext(Shop(1, 1, 1, books=BOOKS, settings=AS_AFTER_SETUP))
        self.shop.arguments += self.enterContext(StripeStandIn(events=[])).options(self.shop.folder)
        self.shop.start()
        self.browser = self.enterContext(Owner(f'http://{self.shop.frontend().address}'))

    def ask(self, method: str, target: str, body: object = None) -> Any:
        answer = self.shop.frontend().request(method, target, body, {'Idempotency-Key': uuid.uuid4().hex})
        self.assertLess(answer.status, 300, answer.text)
        return answer.json()

    def check(self, name: str) -> None:
        self.browser.look(name)
        self.browser.resize(390, 844)
        self.assertEqual([], self.browser.violations(axe_script()), name)
        self.browser.resize(1366, 900)

    def travel_to(self, zone: str) -> None:
        self.browser.driver.execute_cdp_cmd('Emulation.setTimezoneOverride', {'timezoneId': zone})

    def fill_in_the_settings(self) -> None:
        owner = self.browser
        self.travel_to('America/New_York')
        owner.open('/office?settings=details')
        owner.fill(name='Pond Books', seller='3 Pond Rd\nConcord, MA 01742')
        owner.save_and_go_on('us-details', 'shipping')
        owner.click('button', 'Add shipping')
        owner.enter('deliveries.1.label', 'Mail')
        owner.enter('deliveries.1.price', '$4.50')
        owner.find('.countries option[value=US]').click()
        owner.find('.samples', '$22.50')
        owner.save_and_go_on('us-shipping', 'tax')

        for field, text in {'0.rate': '6.25', '1.regions': 'ma', '1.rate': '6.25'}.items():
            owner.enter(f'taxes.{field}', text)
        owner.click('[name="taxes.1.shipping"]')
        owner.save('Nothing was saved')
        owner.find('.card:has([aria-invalid=true])', 'Everywhere else')
        owner.look('us-tax')
        owner.enter('taxes.2.rate', '0')
        owner.enter('taxes.2.class', 'books')       # the unfinished names leave no questions behind
        owner.enter('taxes.1.regions', 'Mass')
        owner.find('.card [role=status]', 'does not know one of these countries or regions')
        owner.enter('taxes.1.regions', 'ma')
        for sample in ('At the counter\n$19.13', 'MA\n$23.63', 'NH\n$22.50\nShipping: $4.50\nNo tax'):
            owner.find('.samples li', sample)
        self.assertEqual([], self.ask('GET', '/v1/settings')['taxes'])
        owner.resize(390, 844)
        owner.run('document.querySelector(".samples").scrollIntoView()')
        self.check('us-samples')
        owner.save()
        owner.click('.tabs a', 'Payments')
        owner.click('[name=later]')
        owner.click('[name=stripe]')
        owner.find('.notice', 'Parcels are paid by card.')
        owner.save()

        owner.go('Counter')
        owner.type('#scan', 'Walden\n')
        owner.click('.matches button', 'Walden')
        owner.find('.summary .figure', '$19.13')
        owner.enter('discount', '10%')
        owner.find('.summary .figure', '$17.21')

    def take_the_last_copy(self) -> None:
        browser = self.browser
        white = png(240, 40, lambda x, y: 'ffffffff' if x % 24 < 6 or (y % 17 < 6 and x % 24 < 18) else '00000000')
        self.ask('PATCH', '/v1/settings', {'logo': self.ask('POST', '/v1/images', white)['url'], 'welcome': 'Hello.'})
        browser.open('/')
        self.assertIn('22, 22, 20', browser.find('.light-logo .top img').value_of_css_property('background-color'))
        self.assertEqual(1, browser.find('.top .name span').rect['width'])
        self.assertNotIn('Withdraw', browser.find('footer').text)
        browser.click('.book button')
        browser.click('[aria-label="One copy more"]')
        browser.find('.stepper', 'Only 1 left')
        self.check('us-home')

    def order(self) -> None:
        browser = self.browser
        self.travel_to('Asia/Tokyo')
        browser.open('/?checkout')
        browser.click('[value=mail]')
        browser.find('[value=stripe]:checked')
        self.assertEqual([], browser.all('[value=later]'))
        labels = browser.all(':is(.city, .state, .postal_code) label')
        self.assertEqual(['City', 'State', 'ZIP code'], [label.text for label in labels])
        browser.fill(name='Ann', email='ann@example.org', line1='1 Main St', city='Keene', postal_code='03431')
        browser.click('#state option', 'New Hampshire')
        browser.find(ORDER, 'Place order · $22.50')
        self.check('us-checkout')
        browser.click('[value=pickup]')
        browser.click('[value=later]')
        browser.click(ORDER, '$19.13')
        shown = browser.find('.fact', 'unless it is paid').text
        due = datetime.fromisoformat(self.ask('GET', '/v1/orders')['orders'][0]['pay_by'])
        self.assertRegex(shown, due.astimezone(ZoneInfo('America/New_York')).strftime(r'%B %-d, %Y at %-I:%M\s%p %Z'))
        self.assertEqual([], browser.all('.withdrawal'))

    def follow_the_order(self) -> None:
        browser = self.browser
        for step, state in (('cancellation', 'Cancelled'), ('undo', 'Received'), ('ready', 'Ready to collect')):
            self.ask('POST', f'/v1/orders/1/{step}', {})
            browser.refresh()
            browser.find('.states', state)
        browser.find('.fact', 'Please pay $19.13')
        self.ask('POST', '/v1/stock-changes', {'changes': [{'item': 1, 'delta': -1}], 'take_from_orders': True})
        browser.refresh()
        browser.find('.states', 'Waiting for books')
        self.assertNotRegex(browser.find('.facts').text, 'unless it is paid|Your books are ready|ithdraw')
        browser.click('.withdrawal button', 'Cancel the order')
        self.check('us-waiting')
        browser.click('.withdrawal .main')
        browser.find('.states', 'Cancelled')

    def test_from_the_forms_to_an_order(self) -> None:
        self.fill_in_the_settings()
        self.take_the_last_copy()
        self.order()
        self.follow_the_order()
        self.assertEqual([], self.browser.errors(EXPECTED_FAILURES))


if __name__ == '__main__':
    unittest.main()
