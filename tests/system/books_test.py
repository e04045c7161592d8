"""Books in real files and in the terminal, in a currency without decimals. Their rules are in tests/unit/api."""
import unittest

from support.promises import bookstorectl
from support.shop import TIMEOUT_S, Shop

DETAILS = {'authors': ['Brian W. Kernighan', 'Dennis M. Ritchie'], 'isbn': '9780131103627', 'variant': 'signed',
           'publisher': 'Prentice Hall', 'published': '1988-04', 'description': 'Two\nlines.',
           'cover': 'https://covers.example/c.jpg', 'tax_class': 'books'}


class Books(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.shop = cls.enterClassContext(Shop(1, 1, 1, '[shop]\ncurrency = JPY\nlocale = ja-JP\n'))
        books = cls.shop.folder / 'first.csv'
        books.write_text('id,title,topic,price,stock\n1,Tides,sea,1500,4\n2,Knots,sea,200,4\n')
        cls.shop.start(f'--catalog-file={books}')

    def ctl(self, *arguments):
        done = bookstorectl(f'--endpoints={self.shop.frontend().address}', *arguments)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def test_an_unlisted_book_with_details_survives_a_crash_and_an_audit(self):
        book = self.shop.patch('/v1/books/2', {**DETAILS, 'listed': False}, headers={'Idempotency-Key': 'k'}).json()
        self.assertEqual(DETAILS, {name: book[name] for name in DETAILS})
        self.shop.kill('catalog', 0)
        self.shop.restart('catalog', 0)
        self.shop.wait_settled()
        self.assertEqual(book, self.shop.get('/v1/books/2').json())
        audit = bookstorectl(f'--config={self.shop.config}', 'audit', f'--wait={TIMEOUT_S}')
        self.assertEqual(0, audit.returncode, audit.stdout + audit.stderr)

    def test_yen_stay_yen_in_the_first_catalogue_an_import_and_the_terminal(self):
        file = self.shop.folder / 'more.csv'
        file.write_text('id,title,topic,price,stock\n3,Sails,sea,2400,4\n')
        self.assertRegex(self.ctl('import', '--dry-run', file), r'Sails +sea +2,400 ')
        self.ctl('import', file)
        self.assertEqual([1500, 2400], [self.shop.get(f'/v1/books/{item}').json()['cost'] for item in (1, 3)])
        self.assertIn('price  1,500\n', self.ctl('lookup', '1'))
        self.assertRegex(self.ctl('search'), r'Tides +sea +1,500 ')
        self.assertRegex(self.ctl('buy', '1x2'), r'total +3,000\n')


if __name__ == '__main__':
    unittest.main()
