"""The owner's first day in the browser: the link, the settings, an order, a second owner, a holiday, the staff."""
import unittest
from typing import Any

from browser import EXPECTED_FAILURES, require_browser
from owner import Owner
from support.shop import Shop, wait_until

AS_AFTER_SETUP = '[shop]\ncurrency = EUR\nstart-empty = yes\n[checkout]\ndelivery = pickup 0\n'


class Settings(unittest.TestCase):
    def ask(self, method: str, target: str, body: object = None) -> Any:
        answer = self.shop.frontend().request(method, target, body, self.shop.administrator)
        self.assertLess(answer.status, 300, answer.text)
        return answer.json() if answer.body else None

    def save_beside_another_owner(self, owner: Owner) -> None:
        owner.open('/office?settings=limits')
        owner.enter('copies_max', '5')
        self.ask('PATCH', '/v1/settings', {'phone': '0228 1'})
        owner.save()
        owner.fill(copies_max='6', unpaid_max='40')
        self.ask('PATCH', '/v1/settings', {'copies_max': 7})
        owner.save('Copies in one order: 7')
        owner.look('conflict')
        owner.click('button', 'Discard')
        owner.save()
        saved = self.ask('GET', '/v1/settings')
        self.assertEqual(('0228 1', 7, 40), (saved['phone'], saved['copies_max'], saved['unpaid_max']))

    def check_services_and_pause(self, owner: Owner) -> None:
        for tab, button, said in (('Shop', 'test mail', 'no mail server'), ('Payments', 'Stripe', 'no Stripe key')):
            owner.click('.tabs a', tab)
            owner.click('button', button)
            owner.find('.notice.bad', said)
        owner.click('.tabs a', 'Notice')
        owner.enter('notice', '<b>Closed</b> until 6 January')
        owner.click('[name=paused]')
        owner.save()
        owner.look('notice')
        owner.open('/')
        owner.find('.notice', '<b>Closed</b> until 6 January')
        owner.find('.notice', 'takes no orders')
        owner.look('paused')

    def hand_the_device_to_an_employee(self, owner: Owner) -> None:
        owner.open('/office?settings=staff')
        owner.enter('person', 'Ann')
        owner.find('[value=owner]:checked')
        owner.enter('person', 'Bob\n')
        owner.click('.people li:nth-child(2) .quiet:enabled')
        owner.click('.people button', 'Remove Bob')
        wait_until(lambda: len(owner.all('.people li')) == 1)
        owner.enter('person', 'packer\n')
        link = owner.find('#link').get_property('value')
        owner.look('staff')
        owner.find('label:has([value=staff])', 'Sees today’s takings, and can read the settings')
        owner.run('window.confirm = () => true')
        owner.click('button', 'Sign out')
        wait_until(lambda: [one['devices'] for one in self.ask('GET', '/v1/staff')['staff']] == [0, 0])

        owner.join(link)
        owner.find('header', 'packer')
        owner.run('sessionStorage.clear()')
        owner.open('/office?settings')
        owner.find('.notice', 'not allowed')
        self.assertNotRegex(owner.find('nav').text, 'Settings|Takings')
        self.ask('DELETE', '/v1/staff/packer')
        owner.go('Orders')
        owner.find('.sign-in')
        owner.driver.get(link)
        owner.find('.notice', 'has been used')

    def test_the_first_day(self) -> None:
        require_browser()
        self.shop = self.enterContext(Shop(1, 1, 1, credentials=True, settings=AS_AFTER_SETUP))
        self.shop.start()
        owner = self.enterContext(Owner(f'http://{self.shop.frontend().address}'))
        owner.open_the_shop(self.ask('POST', '/v1/staff', {'name': 'Ann', 'role': 'owner'})['link'])
        owner.order_and_ship()
        self.save_beside_another_owner(owner)
        self.check_services_and_pause(owner)
        self.hand_the_device_to_an_employee(owner)
        self.assertEqual([], owner.errors(EXPECTED_FAILURES))


if __name__ == '__main__':
    unittest.main()
