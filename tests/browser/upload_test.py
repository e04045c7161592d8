"""The preview of a file takes each answer with one press."""
import unittest
import uuid
from typing import Any

from browser import require_browser
from office import Office
from support.following import CHECKOUT, customer
from support.shop import Shop


class Upload(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        require_browser()
        books = [{'title': title, 'topic': 'Novels', 'cost': 1000, 'stock': 5}
                 for title in ('Emma', 'Kim', 'Shirley', 'Villette', 'Ivanhoe', 'Walden', 'Middlemarch', 'Waverley')]
        books[0] |= {'stock': 0, 'orderable': 5}
        cls.shop = cls.enterClassContext(Shop(1, 1, 1, CHECKOUT, books=books))
        cls.shop.start()
        cls.office = cls.enterClassContext(Office(f'http://{cls.shop.frontend().address}'))

    def upload(self, purpose: str, text: str) -> None:
        (file := self.shop.folder / 'list.csv').write_text(text)
        self.office.open(f'/office?upload={purpose}')
        self.office.choose_file(file)

    def order(self, **line: int) -> None:
        order = {'lines': [line], 'delivery': 'post', 'payment': 'later', 'customer': customer('ann')}
        answer = self.shop.post('/v1/checkouts', order, headers={'Idempotency-Key': str(uuid.uuid4())})
        self.assertEqual(201, answer.status)

    def save(self, member: str, *items: int) -> list[Any]:
        self.office.click('.confirm button:enabled')
        self.office.find('.notice', 'Changed books')
        return [self.shop.get(f'/v1/books/{item}').json()[member] for item in items]

    def test_remarks_are_answered_and_a_chosen_column_is_remembered(self) -> None:
        office = self.office
        self.order(item=1, quantity=2, wait=True)
        note = ('Title,Qty,Packed,Notes\nEmma,9,3,Backorder filled\nKim,2,2,Not sent\n'
                'Shirley,6,6,only 4 <b>sent</b>\nVillette,1,1,\n,,,Comes later\n')
        self.upload('delivery', note)
        office.click('.doubt button', 'Packed')
        office.find('.remarks tr', 'only 4 <b>sent</b>')
        self.assertFalse(office.find('.confirm button').is_enabled())
        office.click('.remarks button', 'Take 3')
        office.find('.for-orders tr', '2 × Emma')
        office.find('.quantities tr', '0 → 1')
        office.click('.remarks tr:nth-child(2) button', 'Leave out')
        office.type('.remarks tr:nth-child(3) input', '4\n')
        office.find('.quantities tr', '5 → 9')
        office.click('[aria-label="Leave out: Row 5"]')
        office.click('.remarks button', 'I have checked')
        self.assertEqual([1, 5, 9, 5], self.save('stock', 1, 2, 3, 4))

        self.upload('delivery', note)
        office.find('.notice', 'Rows without an answer: 2.')
        office.click('button', 'Forget the answers')
        office.click('button', 'Leave them all out')
        office.click('button', 'Take back the answer for all rows')
        office.find('.notice', 'Rows without an answer: 4.')

    def test_a_remark_is_asked_about_once(self) -> None:
        note = 'ISBN,Title,Qty,Report\n9780141439587,Odes,0,\n,Middlemarch,2,{}\n,Postage,1,\n'
        self.upload('delivery', note.format('dusty'))
        self.office.click('.doubt button', 'changes nothing')
        self.office.find('.remarks tr', 'Postage')
        self.assertEqual([7], self.save('stock', 7))
        self.upload('delivery', note.format('dusty').replace(',2,', ',3,'))
        self.office.find('.remarks tr', 'dusty')
        self.assertEqual([10], self.save('stock', 7))
        for remark in ('Not sent', 'Ei toimitettu'):
            self.upload('delivery', note.format(remark))
            self.office.find('.notice', 'Rows without an answer: 1.')

    def test_an_encoding_is_chosen_by_its_letters_and_a_repeated_delivery_is_asked_about(self) -> None:
        book = self.shop.post('/v1/books', {'title': 'Café Nord', 'topic': 'Novels', 'cost': 900, 'stock': 0}).json()
        (file := self.shop.folder / 'mac.csv').write_text('Title,Qty\nCafé Nord,20\n', 'mac-roman')

        def choose() -> None:
            self.office.open('/office?upload=delivery')
            self.office.choose_file(file)
            self.office.click('#encoding label', 'Café Nord')
            self.office.click('button', 'Continue')

        choose()
        self.assertEqual([20], self.save('stock', book['id']))
        choose()
        for answer, following in (('button:not(.main)', '.confirm'), ('.main', '.notice')):
            self.office.click('.confirm button:enabled')
            self.office.find('.asking')
            self.assertEqual(20, self.shop.get(f'/v1/books/{book["id"]}').json()['stock'])
            self.office.click(f'.asking {answer}')
            self.office.find(following)
        self.office.find('.notice', 'Changed books')
        self.assertEqual(40, self.shop.get(f'/v1/books/{book["id"]}').json()['stock'])

    def test_an_answer_is_recalled_only_beside_the_same_quantity(self) -> None:
        note = 'Title,Qty,Remarks\nWaverley,{},only 4 sent\n'
        self.upload('delivery', note.format(4))
        self.office.click('.doubt button', 'changes nothing')
        self.assertEqual([9], self.save('stock', 8))
        self.upload('delivery', note.format(6))
        self.office.find('.notice', 'Rows without an answer: 1.')
        self.upload('delivery', note.format(4))
        self.office.find('.quantities tr', '9 → 13')

    def test_only_a_confirmed_price_is_taken(self) -> None:
        self.upload('prices', 'Title,Price,Valid from\nEmma,11,2999-01-01\nKim,0,\nShirley,10,2999-01-01\n')
        self.office.find('.notice', 'Rows without an answer: 2.')
        self.office.click('.remarks button', '11.00')
        self.assertEqual([1100, 1000], self.save('cost', 1, 2))

    def test_the_stock_of_a_till_includes_ordered_copies(self) -> None:
        self.order(item=5, quantity=5)
        self.upload('catalogue', 'Title,Topic,Price,Stock\nIvanhoe,Novels,10,6\n')
        self.office.click('[name=take-stock]')
        self.office.click('[name=stock-on-shelf]')
        self.assertEqual([1], self.save('stock', 5))

    def test_a_count_takes_copies_from_an_order(self) -> None:
        self.order(item=6, quantity=3)
        self.upload('count', 'Title,Counted\nWalden,2\n')
        self.office.click('[name=take-from-orders]')
        self.office.find('.from-orders tr', '1 × Walden')
        self.assertEqual([0], self.save('stock', 6))


if __name__ == '__main__':
    unittest.main()
