"""A gift card from its sale to the closing of the till."""
import unittest

import counter_test
from counter_test import CONFIRM, F8
from office import isbn
from support.following import ctl, destroy, restore
from support.shop import wait_until

F7 = '\ue037'


class GiftCards(counter_test.AtTheCounter):
    def close_till(self, report: str, **sums: str) -> None:
        self.office.go('Till')
        self.office.fill(**sums)
        self.office.click('form .main', 'Close the till')
        self.office.find('.notice', report)

    def test_a_card_is_sold_spent_in_two_places_and_filled_by_a_return(self) -> None:
        office = self.office
        item = self.add('Emma', 2000, isbn=isbn(1))
        atlas = self.add('Atlas', 4750)
        self.close_till('1', counted='150')

        self.open_counter()
        office.scan(isbn(1))
        office.fill(**{'card-amount': '50\n'})
        self.total('70.00')
        self.look('card-with-book')
        self.keys(F8)
        office.find('a', '€50.00')
        first = self.newest()['order']
        code, = office.run('return JSON.stringify({...sessionStorage}).match(/\\b[A-Z0-9]{16}\\b/g)')
        self.assertNotRegex(code, '[AMQWYZ]')
        office.click('a.button[href*="print="]')
        self.paper('card-paper', '50.00', code[:4])
        office.open(f'/office?order={first}&action=undo')
        office.find('.action .notice', 'back: Cash €70.00.')
        office.find('.action .notice', f'{code[-4:]} loses €50.00.')

        self.open_counter()
        office.scan(isbn(1), code)
        office.find('.scanned-card', '€50.00')
        self.total('20.00')
        self.look('card-pays')
        self.keys(F7)
        office.find('a', '€30.00')

        office.open(f'/?book={atlas}')
        office.click('.actions .button', 'Add to cart')
        office.click('.actions a', 'Go to the cart')
        office.click('.summary a', 'Go to checkout')
        office.fill(name='Rita Reader', email='rita@mail.example')
        office.click('label:has([name=delivery][value=pickup])')
        office.click('[name=has_gift_card]')
        office.fill(gift_card=code.lower())
        office.click('.confirm button:not(:disabled)', '€47.50')     # only applies the typed card
        office.find('main', '€17.50')
        office.look('card-online')
        office.click('.confirm button:not([aria-disabled=true]):not(:disabled)')
        wait_until(lambda: self.newest()['balance'] == 1750, what='an order that the card has paid in part')

        office.open(f'/office?order={first}&action=return')
        self.assertRegex(office.find('.facts', 'Paid for gift cards').text, r'gift cards\s+Cash · €50\.00')
        office.fill(**{f'copies-{item}': '1'})
        office.click('[name=method][value=gift_card]')
        office.fill(code=code)
        office.click('[name=code-kind][value=known]')
        self.look('store-credit')
        office.click(CONFIRM)
        wait_until(lambda: self.ask('GET', '/v1/gift-cards')['outstanding'] == 2000, what='the store credit')
        office.open('/office?cards=1')
        office.find('.card-movements', '€30.00')
        self.look('card-history')
        office.open(f'/office?order={first}&print=receipt')
        self.paper('receipt-paper', code[-4:], '70.00')

        office.open('/office?till')
        office.find('.counts', '€220.00')
        office.fill(counted='2180')
        office.click('form .main', 'Close the till')
        office.find('.asking', 'You have counted €2,180.00')
        office.click('.asking button', 'No')
        self.close_till('2.00', counted='218', left='150')
        self.look('till')
        office.click('.notice a')
        self.paper('closing-paper', '220.00', '218.00', '68.00')

    def test_scanning_a_card_keeps_the_sale_and_pays_for_no_other_customer(self) -> None:
        office, code = self.office, 'WXYZWXYZWXYZ7777'
        self.add('Kim', 900, isbn=isbn(2))
        self.ask('POST', '/v1/sales', {'gift_cards': [{'code': code, 'amount': 3000}],
                                       'payments': [{'method': 'cash'}]})
        self.open_counter()
        office.click('[name=card-code]')
        office.scan('PRINTED4711')
        office.find('[name=card-amount]:focus')
        self.keys('25\n')
        office.find('.card-code [role=alert]', 'Choose whether')
        self.look('card-new-or-known')
        self.keys(' ', '\n')
        office.find('.sold-cards', '4711 New card')
        self.total('25.00')
        office.scan(code)
        office.find('.scanned-card', '€30.00')
        self.total('25.00')

        office.click('button', 'Park this sale')
        office.scan(code)
        office.find('.scanned-card', '€30.00')
        office.scan(isbn(2))
        self.total('9.00')
        self.keys(F7)
        self.assertEqual('', office.value('paying-code'))
        office.click('button', 'Switch to that sale')
        self.total('25.00')
        office.find('.notice', 'Kim')

    def test_money_goes_to_the_card_that_the_clerk_names(self) -> None:
        office, code = self.office, 'WXYZWXYZWXYZ3333'
        self.ask('POST', '/v1/gift-cards', {'code': code, 'amount': 500})
        self.open_counter()
        office.scan(code)
        office.find('.scanned-card', '€5.00')
        office.fill(**{'card-amount': '15\n'})     # the next customer
        self.assertNotIn('3333', office.find('.sold-cards', 'New card').text)
        for amount in '20', '10':
            office.scan(code)
            office.click('.notice button', 'Top-up')
            self.keys(amount + '\n')
        office.find('.sold-cards li:nth-child(2)', '€30.00')
        self.total('45.00')
        self.look('card-top-up')

        for typed, kind, refusal in (('WXYZWXYZWXYZ3334', 'known', 'no such gift card'), (code, 'new', 'code already')):
            if kind == 'new':
                self.total('45.00')
                self.keys(F8)
                office.find('.notice a', '3333 has €35.00')
            office.fill(**{'card-code': typed})
            office.click(f'[name=card-code-kind][value={kind}]')
            office.fill(**{'card-amount': '7\n'})
            office.find('.notice.bad', refusal)
            office.click('.sold-cards li:last-child .remove')

    def test_the_order_button_is_binding_when_a_card_pays_everything(self) -> None:
        office, code = self.office, 'WXYZWXYZWXYZ5555'
        item = self.add('Ulysses', 900)
        self.ask('POST', '/v1/gift-cards', {'code': code, 'amount': 900})
        office.open(f'/?book={item}')
        office.click('.actions .button', 'Add to cart')
        office.click('.actions a', 'Go to the cart')
        office.click('.summary a', 'Go to checkout')
        office.click('label:has([name=delivery][value=pickup])')
        office.click('[name=has_gift_card]')
        office.fill(gift_card=code + '\n')
        office.find('.confirm button', 'Order with obligation to pay €9.00 by gift card')
        office.find('.option', 'your gift card pays for everything')


class HeldCards(counter_test.AtTheCounter):
    def test_a_held_card_pays_after_a_question_and_an_owner_releases_the_rest(self) -> None:
        office, shop, codes = self.office, self.shop, ['BCDEBCDEBCDE1111', 'BCDEBCDEBCDE2222']
        self.add('Emma', 2000, isbn=isbn(1))
        for code in codes:
            self.ask('POST', '/v1/gift-cards', {'code': code, 'amount': 3000})
        ctl(shop, 'backup', shop.folder / 'copy')
        destroy(shop)
        restore(shop, shop.folder / 'copy')
        shop.start()

        self.join('Bea', 'staff')
        self.open_counter()
        office.scan(isbn(1), codes[0])
        office.find('.scanned-card', 'It is held')
        self.total('20.00')
        self.keys(F7)
        office.find('.asking', 'may have been spent')
        office.click('.asking button', 'Yes')
        office.find('a', '€10.00')
        office.open('/office?cards')
        office.find('.notice', 'Held cards do not pay')
        self.assertEqual([], office.all('.notice button'))

        self.join('Ann', 'owner')
        office.open('/office?cards')
        office.find('.cards td', '2222 Held')
        self.assertEqual(1, len(office.all('.cards .pill')))
        self.look('cards-held')
        office.click('button', 'Release all cards')
        office.click('.asking button', 'Yes')
        wait_until(lambda: office.all('.cards') and not office.all('.cards .pill, .notice'), what='released cards')


if __name__ == '__main__':
    unittest.main()
