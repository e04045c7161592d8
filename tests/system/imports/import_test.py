"""Files of books in the formats that people use: a shop starts with one, and bookstorectl keeps its catalogue."""
import json
import subprocess
import tempfile
import unittest
import uuid
from pathlib import Path

from support.following import CHECKOUT, customer
from support.shop import BIN, TIMEOUT_S, Shop


class Import(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        first = cls.folder / 'first.CSV'        # saved by Excel where the comma is a decimal sign
        first.write_bytes('\ufeffID;TITLE;TOPIC;PRICE;STOCK\r\n1;Gezeiten für Anfänger;see;12,50;9\r\n'.encode())
        cls.shop = cls.enterClassContext(Shop(catalogs=2, orders=2, frontends=1, arguments=[f'--catalog-file={first}']))
        cls.shop.start()

    def ctl(self, *arguments, status=0, warnings=False, **options):
        done = subprocess.run([str(BIN / 'bookstorectl'), f'--endpoints={self.shop["frontend", 0].address}', *map(str, arguments)],
                              capture_output=True, timeout=TIMEOUT_S, **options)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return (done.stdout + (done.stderr if status or warnings else b'')).decode()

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
        file = self.write('mixed.csv', 'id,title,topic,cost,stock\n20,A,t,1,1\n21,,t,1,1\n22,C,t,1,x\n23,D,t,1,1\n')
        listed = self.ctl('import', file, '--dry-run', status=1)
        self.ctl('lookup', 20, status=1)
        said = self.ctl('import', file, status=1)
        for text in (listed, said):
            self.assertIn('line 3: title', text)
            self.assertIn("line 4: stock 'x'", text)
        self.assertIn('2 books added, 2 rows refused', said)
        self.assertEqual('D', self.book(23)[0])
        self.assertIn('0 books added, 2 were there already, 2 rows refused', self.ctl('import', file, status=1))

    def test_ids_of_another_system_can_be_ignored(self):
        file = self.write('foreign.csv', 'id,title,topic,price\n1,Middlemarch,eliot,9\n')
        self.assertIn('another book with the id 1; --columns=id= ', self.ctl('import', file, status=1))
        self.assertIn('1 book added', self.ctl('import', file, '--columns=id='))

    def test_surprises_are_warnings_and_an_import_is_undone(self):
        self.ctl('import', '-', input=b'id,title,topic,price,stock\n700,Reef Knots,sea,20,3\n')
        command = [str(BIN / 'bookstorectl'), f'--endpoints={self.shop["frontend", 0].address}']
        file = self.write('till.csv', 'id,title,price,stock\n700,Jam Recipes,4,2\n')
        for arguments in (['restock', f'--file={file}'], ['import', file, '--update']):
            self.assertRegex(self.ctl(*arguments, status=1), 'line 2: the shop has another book with the id 700.*--match=2=700')
        self.ctl('restock', f'--file={file}', '--match=2=700')
        self.assertRegex(subprocess.run([*command, 'import', file, '--update', '--match=2=700'], capture_output=True, text=True, check=True,
                                        timeout=TIMEOUT_S).stderr, r'line 2: item 700 "Reef Knots" gets the price 4.00 instead of 20.00')
        self.assertIn('nothing was changed', self.ctl('import', '--undo', '--dry-run'))
        self.assertEqual('Jam Recipes', self.book(700)[0])
        self.assertIn('0 added, 1 updated; undone', self.ctl('import', '--undo'))
        self.assertIn('nothing was changed', self.ctl('import', '--undo'))
        self.assertEqual(('Reef Knots', 'sea', 2000, 5), self.book(700))
        self.ctl('import', '--undo', json.loads(self.ctl('--output=json', 'import', '--list'))['imports'][2]['id'])
        self.assertEqual(2, self.book(700)[3])
        self.assertIn('clean', self.ctl(f'--config={self.shop.config}', 'audit', f'--wait={TIMEOUT_S}'))

    def test_a_delivery_a_count_and_a_price_list_take_the_way_of_an_import(self):
        self.ctl('import', '-', input=b'sku,title,topic,price,stock\nK-1,Kites,wind,9,2\nK-2,Sails,wind,9,2\n')
        note = '--file=' + str(self.write('note.csv', 'SKU,Title,RRP,Ordered,Supplied\nK-1,Kites,12,3,3\nK-2,Sails,9,1,\nK-3,Gales,7,4,4\n'))
        self.assertIn('line 4: the shop does not have this book; --add-new adds it', self.ctl('restock', note, status=1))
        whole = 'restock', note, '--add-new', '--defaults=topic=wind', '--key=note-48'
        self.assertRegex(self.ctl(*whole, '--dry-run'), r'(?s)Kites +wind +9.00 +5\n.*7 copies of 2 books would be added, with 1 new title')
        for _ in range(2):
            self.assertEqual([5, 4], [book['stock'] for book in json.loads(self.ctl('--output=json', *whole))['books']])
        self.assertIn('delivery ', self.ctl('import', '--list').splitlines()[0])
        delivery = json.loads(self.ctl('--output=json', 'import', '--list'))['imports'][0]['id']
        self.ctl('buy', json.loads(self.ctl('--output=json', 'lookup', 'k-3'))['id'])
        self.assertIn(f'name it: bookstorectl import --undo {delivery}', self.ctl('import', '--undo', status=1))
        self.assertIn('6 copies of 2 books counted', self.ctl('count', '--file=-', input=b'SKU,Stock,Counted\nK-1,5,1\nK-2,2,2\nK-1,5,3\n'))
        self.assertIn('counts stay in 1 book', self.ctl('import', '--undo', delivery))
        self.assertIn('which is undone; use a new key', self.ctl(*whole, status=1))
        self.assertRegex(self.ctl('price', '--file=-', input=b'SKU,Title,Price,Stock\nK-1,Kites XL,10,0\nK-9,Other,3,1\n'), '(?s)does not have 1 book.*1 updated')
        self.assertEqual(('Kites', 'wind', 1000, 4), self.book('K-1'))
        self.ctl('import', '-', '--fields=stock', input=b'SKU,Title,Price,Stock\nK-1,Kites XL,11,6\n')
        self.assertEqual(('Kites', 'wind', 1000, 6), self.book('K-1'))
        self.assertIn('clean', self.ctl(f'--config={self.shop.config}', 'audit', f'--wait={TIMEOUT_S}'))

    def test_two_prices_for_one_book_are_both_refused(self):
        self.ctl('import', '-', input=b'sku,isbn,title,variant,topic,price\nTWICE,9780306406157,Parity,Paperback,code,9\n')
        for second, distance in (('9780306406157,', 0), ('9780306406157,', 600), (',TWICE', 40_000)):
            with self.subTest(second=second, distance=distance):
                between = ''.join(f',ABSENT-{i},5.00\n' for i in range(distance))
                file = self.write('twice.csv', f'ISBN,SKU,Price\n,TWICE,10.00\n{between}{second},11.00\n')
                said = self.ctl('price', f'--file={file}', status=1)
                for line in (2, distance + 3):
                    self.assertIn(f'line {line}: another row has another price', said)
                self.assertEqual(900, self.book('TWICE')[2])
        self.ctl('price', f'--file={file}', '--rows=2=skip')
        self.assertEqual(1100, self.book('TWICE')[2])

    def test_what_the_preview_spares_is_spared(self):
        self.ctl('import', '-', input=b'id,sku,isbn,title,topic,price,stock\n950,OURS,9780201633610,Patterns,code,9,2\n')
        old = self.ctl('export', 'books').encode().replace(b'Patterns,code,9.00', b'Patterns,code,9.50')
        self.ctl('buy', 950)
        self.ctl('import', '-', '--fields=price,stock', input=old)
        self.assertEqual(('Patterns', 'code', 950, 1), self.book('OURS'))
        self.ctl('import', '-', '--update', input=b'sku,isbn,price\nTHEIRS,9780201633610,10\n')
        self.assertEqual(1000, self.book('OURS')[2])

    def test_a_count_has_more_books_than_a_batch(self):
        self.ctl('import', '-', input=b'sku,title,topic,price\n' + b''.join(b'M-%d,Map %d,maps,1\n' % (i, i) for i in range(501)))
        rows = b'sku,counted\n' + b''.join(b'M-%d,2\n' % i for i in range(501))
        self.assertIn('line 503: the shop does not have', self.ctl('count', '--file=-', input=rows + b'M-X,1\n', status=1))
        self.assertEqual(0, self.book('M-0')[3])
        self.assertIn('1002 copies of 501 books counted', self.ctl('count', '--file=-', '--match=503=skip', input=rows + b'M-X,1\n'))
        self.ctl('count', '--file=-', input=rows.replace(b'counted', b'counted,title') + b',3,Map 0\n')
        self.assertEqual(5, self.book('M-0')[3])

    def test_the_preview_holds_across_batches_and_a_doubt_is_a_question(self):
        file = self.write('odes.csv', 'title,authors,topic,price\nOdes,,verse,9\nOdes,Keats,verse,8\nOdes,Pindar,verse,7\n')
        self.assertIn('3 books could be added', self.ctl('import', file, '--clients=1', '--update', '--dry-run'))
        self.assertIn('3 books added', self.ctl('import', file, '--clients=1', '--update'))
        self.assertIn('3 added', self.ctl('import', '--list').splitlines()[0])
        self.assertIn('0 books added, 3 were there', self.ctl('import', file, '--clients=1', '--update'))
        dear = self.write('dear.csv', 'title,authors,topic,price\nOdes,Horace,verse,90\n')
        self.assertIn('--match=2=new', self.ctl('import', dear, '--update', status=1))
        self.assertIn('1 book added', self.ctl('import', dear, '--update', '--match=2=new'))
        both = self.write('both.csv', 'isbn,title,authors,topic,price\n9780262033848,Odes,Keats,verse,9\n,Odes,Keats,verse,8\n')
        for size in (1, 2):
            self.assertIn('1 updated, 1 is there', self.ctl('import', both, f'--clients={size}', '--update', '--dry-run'))
        self.assertIn('1 book added, 1 was there', self.ctl('import', both, '--clients=1', '--update', '--match=2=new'))

    def test_the_same_delivery_again_is_a_question_and_a_sku_is_bought(self):
        self.ctl('import', '-', input=b'sku,title,topic,price\nbox12,Crate,wood,9\n')

        def warnings(*options):
            return self.ctl('restock', '--file=-', *options, input=b'sku,qty\nbox12,4\n', warnings=True)
        for _ in range(2):
            self.assertNotIn('same copies', warnings('--key=crates'))
        self.assertIn('counting the earlier run', self.ctl('restock', '--file=-', '--key=crates', input=b'sku,qty\nbox12,4\n'))
        self.assertIn('do not book it again', warnings('--dry-run'))
        self.assertIn('--confirm=repeated-delivery', self.ctl('restock', '--file=-', input=b'qty;sku\n4;box12\n', status=1))
        self.assertEqual(4, self.book('box12')[3])
        self.assertRegex(warnings('--confirm=repeated-delivery'), r'same copies.*import --undo \d+')
        self.ctl('buy', 'box12')
        self.ctl('buy', 'BOX12x2')
        self.assertEqual(5, self.book('box12')[3])

    def test_a_delivery_names_the_orders_that_waited(self):
        with Shop(1, 1, 1, CHECKOUT) as self.shop:
            self.shop.start()
            self.ctl('set', 2, 'stock=0', 'orderable=5', 'arrives=2-4')
            order = {'lines': [{'item': 2, 'quantity': 4, 'wait': True}], 'delivery': 'post', 'payment': 'later', 'customer': customer('ann')}
            self.assertEqual(201, self.shop.post('/v1/checkouts', order, headers={'Idempotency-Key': str(uuid.uuid4())}).status)
            self.assertEqual([",,RPCs for Dummies,,,,'2-4,4"], self.ctl('export', 'waiting').splitlines()[1:])
            self.assertIn('put aside 1 of item 2 "RPCs for Dummies" for order 1, ann', self.ctl('restock', 2, 1))
            self.ctl('restock', '--file=-', input=b'id,qty\n2,1\n')
            self.assertIn('--confirm=repeated-delivery', self.ctl('restock', '--file=-', input=b'id,qty\n2,1\n', status=1, warnings=True))
            self.assertIn('put aside 2 of item 2 "RPCs for Dummies" for order 1, ann', self.ctl('restock', '--file=-', input=b'id,qty\n2,6\n'))
            self.assertIn('has booked the same copies', self.ctl('restock', '--file=-', '--dry-run', input=b'id,qty\n2,6\n', warnings=True))
            self.assertEqual(4, self.book(2)[3])

    def test_an_interrupted_delivery_is_not_booked_again(self):
        with Shop(1, 1, 1) as self.shop:
            self.shop.start()
            rows = [f'{item},Book {item},sea,5,2\n' for item in range(100, 601)]
            part, whole = (('id,title,topic,rrp,qty\n' + ''.join(some)).encode() for some in (rows[:500], rows))
            self.ctl('import', '-', input=whole)
            self.ctl('restock', '--file=-', input=part, warnings=True)
            self.assertIn('--confirm=repeated-delivery', self.ctl('restock', '--file=-', input=whole, status=1, warnings=True))
            self.ctl('restock', '--file=-', '--key=another', input=whole, warnings=True)
            self.assertEqual([6, 4], [self.book(item)[3] for item in (100, 600)])

    def test_a_question_about_columns_shows_their_values_and_its_answers(self):
        self.ctl('import', '-', input=b'sku,title,topic,price\npeg1,Peg,wood,9\npeg2,Pin,wood,9\n')
        note = b'sku,Darab,"Polc, sor"\npeg1,5,3\npeg2,2,9\n'
        question = self.ctl('restock', '--file=-', input=note, status=1)
        self.assertIn("\n  --columns=stock=Darab  takes 5 | 2\n  --columns='stock=Polc, sor'  takes 3 | 9\n", question)
        self.ctl('restock', '--file=-', '--columns=stock=Polc, sor', input=note)
        self.assertEqual([3, 9], [self.book(sku)[3] for sku in ('peg1', 'peg2')])

    def test_an_order_is_printed_for_the_supplier(self):
        self.ctl('import', '-', input=b'sku,isbn,title,topic,price\nsol1,9780374519995,August 1914,war,9\nsol2,,Map,war,9\n')
        self.assertEqual('\ufeffisbn,quantity,title,variant,sku\r\n978-0374519995,5,\'August 1914,,sol1\r\n',
                         self.ctl('reorder', 'sku:sol1x5', '--format=csv'))
        self.assertEqual('9780374519995,2\r\n', self.ctl('reorder', '9780374519995x2', 'sol2', '--format=isbn'))

    def test_an_export_serves_as_a_count_sheet(self):
        self.ctl('import', '-', input=b'id,title,topic,price,stock\n810,Knots,sea,20,5\n')
        self.shop.post('/v1/reservations', {'lines': [{'item': 810, 'quantity': 2}]}, headers={'Idempotency-Key': 'knots'})
        header, *rows = self.ctl('export', 'books').splitlines()
        sheet = '\n'.join([header, *(row for row in rows if row.startswith('810,'))]).encode()
        counted = sheet.replace(b'\n', b',Counted\n') + b',3'
        self.assertEqual(1, json.loads(self.ctl('--output=json', 'count', '--file=-', '--dry-run', input=counted))['books'][0]['stock'])
        self.assertIn('has copies in orders', self.ctl('count', '--file=-', input=sheet, warnings=True))
        self.assertEqual(3, self.book(810)[3])
        self.ctl('buy', 810)
        self.assertIn('count it again', self.ctl('count', '--file=-', input=sheet, status=1))
        self.ctl('count', '--file=-', '--match=2=810', input=sheet)
        self.assertEqual(1, self.book(810)[3])

    def test_the_audit_follows_a_delivery_that_is_undone_below_a_count(self):
        with Shop(1, 1, 1) as self.shop:
            self.shop.start()
            before = self.book(2)
            made = [self.ctl('--output=json', command, '--file=-', input=b'id,qty\n2,7\n') for command in ('restock', 'count')]
            for report in made:
                self.ctl('import', '--undo', json.loads(report)['import'])
            self.assertEqual(before, self.book(2))
            self.assertIn('clean', self.ctl(f'--config={self.shop.config}', 'audit', f'--wait={TIMEOUT_S}'))

    def test_copies_on_hand_include_reserved_ones(self):
        self.ctl('import', '-', input=b'id,title,topic,price,stock\n800,Buoys,sea,20,1\n')
        held = self.shop.post('/v1/reservations', {'lines': [{'item': 800, 'quantity': 1}]}, headers={'Idempotency-Key': 'buoys'})
        self.assertEqual(201, held.status)
        for column, copies, stock in (('On hand', 1, 0), ('Bestand', 3, 2), ('stock', 3, 3)):
            self.ctl('import', '-', '--update-stock', input=f'id,{column}\n800,{copies}\n'.encode())
            self.assertEqual(stock, self.book(800)[3])
        exported = self.ctl('export', 'books', '--format=csv').encode()
        self.assertRegex(self.ctl('import', '-', '--update-stock', input=exported), r'\n0 books added, \d+ were there already\n')

    def test_a_longer_list_without_ids_adds_only_its_new_books(self):
        monday = b'title,topic,price,stock\nEmma,austen,8,4\nPersuasion,austen,9,2\n'
        tuesday = monday.replace(b'\nEmma', b'\nSanditon,austen,7,1\nEmma') + b'Sanditon,austen,7,1\n'
        self.ctl('import', '-', input=monday)
        self.assertIn('1 book could be added, 2 are there already', self.ctl('import', '-', '--dry-run', input=tuesday, status=1))
        self.assertIn('1 book added, 2 were there already, 1 row refused', self.ctl('import', '-', input=tuesday, status=1))
        self.assertEqual([('Emma', 4), ('Persuasion', 2), ('Sanditon', 1)],
                         [(b['title'], b['stock']) for b in json.loads(self.ctl('--output=json', 'search', 'austen'))['books']])

    def test_prices_and_stock_change_only_when_asked(self):
        isbn = '978-0-14-143947-1'
        self.ctl('import', '-', input=f'isbn,title,topic,price,stock\n{isbn},Frankenstein,horror,8.00,4\n'.encode())
        full = self.write('full.csv', f'isbn,title,topic,price,stock\n{isbn},Frankenstein,horror,9.00,7\n')
        self.assertRegex(self.ctl('import', full), r'(?s)price 8.00 in the shop, 9.00 in the file.*--update takes')
        prices = self.write('prices.csv', f'ISBN,Price\n{isbn},8.50\n')
        self.assertIn('add --update', self.ctl('import', prices, status=1))
        self.assertIn('price 8.00 -> 8.50', self.ctl('import', prices, '--update', '--dry-run'))
        self.assertEqual((800, 4), self.book(isbn)[2:])
        for file, option, after in ((prices, '--update', (850, 4)), (full, '--update', (900, 4)), (full, '--update-stock', (900, 7))):
            self.assertIn('0 books added, 1 updated', self.ctl('import', file, option))
            self.assertEqual(('Frankenstein', 'horror', *after), self.book(isbn))

    def test_a_book_is_corrected_delivered_counted_and_unlisted(self):
        isbn = '0-14-143984-X'
        self.ctl('import', '-', input=b'id,title,topic,price,publisher\n5000,Drakula,gothic,8,Archibald Constable\n')
        self.ctl('set', 5000, 'title=Dracula', 'authors=Bram Stoker', f'isbn={isbn}', 'price=9,50', 'publisher=')
        self.assertRegex(self.ctl('search', '--query=stokker'), r'(?s)"stoker".*Dracula +Bram Stoker +gothic +9.50')
        self.assertNotIn('Constable', self.ctl('lookup', isbn))
        delivery = self.write('delivery.csv', f'ISBN,Quantity\n{isbn},3\n9780141439846,2\n')
        for _ in range(2):
            self.ctl('restock', f'--file={delivery}', '--key=note-47', '--reason=note 47')
        self.assertEqual(5, self.book(5000)[3])
        self.ctl('count', isbn, 4)
        self.ctl('buy', 5000)
        self.ctl('unlist', isbn)
        self.ctl('buy', 5000, status=1)
        self.assertIn('Dracula', self.ctl('search', '--unlisted'))
        self.assertRegex(self.ctl('journal', '--item=5000'), r'(?s)\+5, reason "note 47".*-1, reason "count".*unlisted')
        self.assertIn('clean', self.ctl(f'--config={self.shop.config}', 'audit', f'--wait={TIMEOUT_S}'))

    def test_an_export_fills_an_empty_shop_with_the_same_books(self):
        books = [{'id': 6000, 'title': '=1+1, "quoted"', 'topic': '-', 'cost': 123456, 'stock': 0, 'listed': False,
                  'description': 'One line.\n\nAnother; <b>.', 'isbn': '9780141439518', 'variant': '007', 'published': '1813-01',
                  'authors': ['Austen, Jane', 'Vivien Jones'], 'cover': 'https://covers.example/a.jpg', 'tax_class': 'books'},
                 {'id': 6001, 'title': '1984', 'topic': 't', 'cost': 0, 'stock': 1},
                 {'id': 6002, 'title': '1984', 'topic': 't', 'cost': 0, 'stock': 1}]
        self.ctl('import', '-', input=json.dumps(books).encode())
        exported = {name: self.ctl('export', 'books', f'--format={name}') for name in ('jsonl', 'csv')}
        self.assertEqual(books, [b for b in map(json.loads, exported['jsonl'].splitlines()) if 6000 <= b['id'] <= 6002])
        self.assertRegex(self.ctl('import', '-', input=exported['jsonl'].encode()), r'\n0 books added, \d+ were there already\n')
        with Shop(catalogs=1, orders=1, frontends=1, arguments=['--shop.start-empty=yes']) as self.shop:
            self.shop.start()
            self.ctl('import', '-', input=exported['csv'].encode())
            self.assertEqual(exported['jsonl'], self.ctl('export', 'books', '--format=jsonl'))

    def test_onix_gives_the_price_of_today(self):
        prices = ''.join(f'<price><j151>{amount}</j151>{period}</price>' for amount, period in (
            (5, '<j162>20010101</j162>'), (7, '<j161>29990101</j161>'), (6, '<j162>29981231</j162>')))
        message = ('<ONIXmessage><header><m182>20000101</m182></header>'
                   f'<product><b028>Kim</b028><supplydetail>{prices}</supplydetail></product></ONIXmessage>')
        said = self.ctl('--output=json', 'import', '-', '--dry-run', '--defaults=topic=t', input=message.encode())
        self.assertEqual(600, json.loads(said)['first_books'][0]['cost'])

    def test_input_that_is_no_file_of_books(self):
        self.assertIn('does not end within 16 MiB', self.ctl('import', '/dev/zero', status=1))
        self.assertIn('is a folder', self.ctl('import', self.folder, status=1))
        self.assertIn('Input/output error', self.ctl('import', '/proc/self/mem', status=1))
        self.assertIn('no book in it', self.ctl('import', '-', input=b'', status=1))


if __name__ == '__main__':
    unittest.main()
