"""A question about a file changes nothing, and each answer that its message proposes gives the right number."""
import re
import subprocess
import unittest

from support.shop import BIN, TIMEOUT_S, Shop


class Questions(unittest.TestCase):
    shop: Shop

    @classmethod
    def setUpClass(cls) -> None:
        cls.shop = cls.enterClassContext(Shop(1, 1, 1, books=[{'title': 'Emma', 'topic': 't', 'cost': 1, 'stock': 1}]))
        cls.shop.start()

    def ctl(self, command: str, file: str, *options: str, status: int = 0) -> tuple[str, tuple[int, int]]:
        """The output, and the price and stock of a book that had 10.00 and 5."""
        program = [str(BIN / 'bookstorectl'), f'--endpoints={self.shop.frontend().address}']
        subprocess.run([*program, 'set', '1', 'price=10.00', 'stock=5'],
                       check=True, capture_output=True, timeout=TIMEOUT_S)
        again = ['--confirm=repeated-delivery'] if command == 'restock' else []     # the cases share their copies
        done = subprocess.run([*program, command, '--file=-', *again, *options],
                              input=file, text=True, capture_output=True, timeout=TIMEOUT_S)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        book = self.shop.get('/v1/books/1').json()
        return done.stdout + done.stderr, (book['cost'], book['stock'])

    def test_the_advice_is_followed(self) -> None:
        for command, file, name, outcomes in (
            ('restock', 'id,Qty,Notes\n1,2,Not sent', '', [(1000, 7), (1000, 5), (1000, 6), (1000, 5)]),
            ('restock', 'id,Qty\n1,\n1,2', '', [(1000, 8), (1000, 7)]),
            ('restock', 'id,Ordered\n1,2', 'Ordered', [(1000, 7), (1000, 7)]),
            ('count', 'id\n1\n1', '', [(1000, 2)]),
            ('count', 'id,Stock,Stocktake\n1,5,4', 'Stocktake', [(1000, 4), (1000, 5), (1000, 4)]),
            ('price', 'id,Price,New Price\n1,10,11', 'New Price', [(1100, 5), (1000, 5)]),
            ('price', 'id,Price,Discount\n1,11,40%', 'Price', [(1100, 5), (1100, 5), (1000, 5)]),
            ('price', 'id,Price\n1,11\nFrom March on', '', [(1100, 5), (1100, 5)]),
            ('price', 'id,RRP\n1,0.00', '', [(0, 5), (1000, 5)]),
        ):
            with self.subTest(file):
                said, book = self.ctl(command, file, status=1)
                self.assertEqual((1000, 5), book)
                line = ''.join(re.findall(r'^line (\d+):', said, re.MULTILINE))
                options = [option.replace('NAME', name).replace('COPIES', '1').replace('LINE', line)
                           for option in re.findall(r'--\w+=[\w=]+', said)]
                self.assertEqual(outcomes, [self.ctl(command, file, option)[1] for option in options], said)

    def test_a_row_without_a_code_counts_only_if_the_shop_has_its_title(self) -> None:
        file = 'ISBN,Title,Qty\n9780141439587,Kim,0\n,Emma,2\n,Postage,1\n,Postage,1\n,Total units,4'
        said, book = self.ctl('restock', file, '--add-new', '--defaults=topic=t,price=9.90')
        self.assertEqual((1000, 7), book)
        self.assertRegex(said, r'6 +text +Total units 4')
        self.assertEqual(['Emma'], [book['title'] for book in self.shop.get('/v1/books').json()['books']])

    def test_an_unreadable_price_counts_only_if_the_shop_has_its_book(self) -> None:
        self.assertEqual((1235, 5), self.ctl('price', 'id,Price\n1,12.3456\n99,TBC', '--round-prices')[1])
        self.assertIn("price 'TBC'", self.ctl('price', 'id,Price\n1,TBC', status=1)[0])

    def test_a_column_is_one_question(self) -> None:
        file = 'id,Qty,My report\n1,2,torn\n1,3,Due 15 Jan\n1,1,'
        self.assertEqual(1, self.ctl('restock', file, status=1)[0].count("--rows='My report'=take"))
        self.assertEqual((1000, 11), self.ctl('restock', file, '--rows=My report=take')[1])
        self.assertEqual((1000, 6), self.ctl('restock', file, '--rows=my report=skip')[1])
        self.ctl('restock', file, '--rows=Other=take', status=2)

    def test_an_answer_needs_its_line(self) -> None:
        self.assertEqual((1000, 5), self.ctl('restock', 'id,Qty\n1,2', '--rows=3=skip', status=2)[1])

    def test_a_doubtful_price_that_changes_nothing_is_no_question(self) -> None:
        self.assertEqual((1000, 5), self.ctl('price', 'id,Price,Discount\n1,10,40%\n99,0,40%')[1])

    def test_the_preview_has_the_columns_and_each_remark_beside_its_row(self) -> None:
        said, book = self.ctl('restock', 'Title,Ordered,Supplied,Notes\nEmma,3,2,one follows', '--dry-run')
        self.assertEqual((1000, 5), book)
        self.assertRegex(said, r'Ordered +- +3\nSupplied +stock +2\nNotes +remark')
        self.assertRegex(said, r'2 +Emma +2 +read +Notes: one follows')


if __name__ == '__main__':
    unittest.main()
