"""Files of books in the formats that people use: a shop starts with one, and bookstorectl adds others."""
import json
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.shop import BIN, TIMEOUT_S, STEADY, Shop


class Import(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        first = cls.folder / 'first.CSV'        # saved by Excel where the comma is a decimal sign
        first.write_bytes('\ufeffID;TITLE;TOPIC;PRICE;STOCK\r\n1;Gezeiten für Anfänger;see;12,50;9\r\n'.encode())
        cls.shop = cls.enterClassContext(Shop(catalogs=2, orders=2, frontends=1, settings=STEADY, arguments=[f'--catalog-file={first}']))
        cls.shop.start()

    def ctl(self, *arguments, status=0, **options):
        done = subprocess.run([str(BIN / 'bookstorectl'), f'--endpoints={self.shop["frontend", 0].address}', *map(str, arguments)],
                              capture_output=True, timeout=TIMEOUT_S, **options)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return (done.stdout + done.stderr).decode()

    def write(self, name, content):
        file = self.folder / name
        file.write_bytes(content if isinstance(content, bytes) else content.encode())
        return file

    def book(self, number):
        book = json.loads(self.ctl('--output=json', 'lookup', number))
        return book['title'], book['topic'], book['cost'], book['stock']

    def test_a_shop_opens_with_a_file_of_excel(self):
        self.assertEqual(('Gezeiten für Anfänger', 'see', 1250, 9), self.book(1))

    def test_files_of_many_programs(self):
        cases = {
            'notepad.jsonl': ('\ufeff{"id":10,"title":"Knots ","topic":"sea","cost":900,"stock":2}\r\n', ()),
            'pandas.csv': (',id,title,topic,cost,stock\n0,10,Knots,sea,900.0,2.0\n', ()),
            'unicode-text.txt': ('ID\tTitle\tTopic\tPrice\tStock\r\n10\tKnots\tsea\t9,00\t2\r\n'.encode('utf-16'), ()),
            'latin1.csv': ('id;title;topic;cost;stock\n11;Café am Markt;food;900;2\n'.encode('latin1'), ('--encoding=windows-1252',)),
            'till.csv': ('SKU,Name,Category,Cost,Price [Shop],In stock [Shop]\n12,Sails,sea,7.10,13.00,5\n',
                         ('--columns=id=SKU,title=Name,topic=Category,price=Price [Shop],stock=In stock [Shop]',)),
        }
        for name, (content, options) in cases.items():
            with self.subTest(name):
                self.ctl('import', self.write(name, content), *options)
        self.assertEqual(('Knots', 'sea', 900, 2), self.book(10))
        self.assertEqual(('Café am Markt', 'food', 900, 2), self.book(11))
        self.assertEqual(('Sails', 'sea', 1300, 5), self.book(12))

    def test_an_export_of_the_shop_is_an_import(self):
        exported = self.write('exported.json', self.ctl('--output=json', 'search'))
        self.assertIn('0 books added', self.ctl('import', exported))

    def test_bad_rows_are_named_and_good_ones_added(self):
        file = self.write('mixed.csv', 'id,title,topic,cost,stock\n20,A,t,1,1\n21,,t,1,1\n22,C,t,1,x\n23,D,t,1,1\n'.encode() + b'24,\xe9,t,1,1\n')
        listed = self.ctl('import', file, '--dry-run', status=1)
        self.ctl('lookup', 20, status=1)
        said = self.ctl('import', file, status=1)
        for text in (listed, said):
            self.assertIn('line 3: title must not be blank', text)
            self.assertIn("line 4: stock 'x'", text)
            self.assertIn('line 6: title is not UTF-8', text)
        self.assertIn('2 books added, 3 rows refused', said)
        self.assertEqual('D', self.book(23)[0])
        self.assertIn('0 books added, 2 were there already, 3 rows refused', self.ctl('import', file, status=1))

    def test_input_that_is_no_file_of_books(self):
        self.assertIn('is a folder', self.ctl('import', self.folder, status=1))
        self.assertIn('Input/output error', self.ctl('import', '/proc/self/mem', status=1))
        self.assertIn('no book in it', self.ctl('import', '-', input=b'', status=1))


if __name__ == '__main__':
    unittest.main()
