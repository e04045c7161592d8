"""A file finds the books that it means, from the reader to the catalog."""
import csv
import itertools

from support.shelf import ShelfTest

NUMBERS = itertools.count(978111000001)


class Matching(ShelfTest):
    def new_isbn(self):
        digits = str(next(NUMBERS))
        self.isbn = digits + str(-sum(int(digit) * (3 if i % 2 else 1) for i, digit in enumerate(digits)) % 10)
        return self.isbn

    def known(self, **members):
        return self.add_book(isbn=self.new_isbn(), stock=5, **members)

    def editions(self, *members):
        books = self.ask('GET', f'/v1/books?isbn={self.isbn}')['books']
        return [tuple(book.get(member) for member in members) for book in books]

    def rows(self, column, *cells):
        rows = (f'\n{self.isbn},The Salt Road,{cell},novels,11.00,4' for cell in cells)
        return f'ISBN,Title,{column},Topic,RRP,Qty' + ''.join(rows)

    def test_a_volume_makes_no_twin(self):
        for column, cell, members in ('Volume', 2, {}), ('Band', 'II', {}), ('Vol', 'Book 3', {'variant': 'Cloth'}):
            self.known(**members)
            self.send('restock', self.rows(column, cell), '--add-new')
            self.send('price', self.rows(column, cell))
            self.assertEqual([(1100, 9)], self.editions('cost', 'stock'))
            self.send('import', self.rows(column, cell), '--update-stock')
            self.assertEqual([(1100, 4)], self.editions('cost', 'stock'))
        self.assertEqual([('Cloth',)], self.editions('variant'))

    def test_the_volumes_of_a_set_are_a_question(self):
        item = self.known()
        self.assertIn(f'--match=2={item}', self.send('import', self.rows('Volume', 1, 2), '--update', status=1))
        self.send('import', self.rows('Volume', 1, 2), '--update', f'--match=2={item},3=new')
        self.send('price', self.rows('Volume', 3), status=1)
        self.send('import', self.rows('Volume', 1, 2, 3))
        self.assertEqual([('Vol. 1',), ('Vol. 2',), ('Vol. 3',)], self.editions('variant'))

    def test_a_condition_that_names_no_used_state_is_a_question(self):
        for cell in 'OK', 'Shrink-wrapped', 'A1':
            item = self.known()
            for command in 'import', 'price', 'restock':
                self.assertIn('--columns=condition=', self.send(command, self.rows('Condition', cell), status=1))
            self.assertIn('--columns=condition=', self.send('count', self.rows('Condition', 'Good'), status=1))
            self.send('restock', self.rows('Condition', cell), '--columns=condition=')
            self.send('import', self.rows('Condition', cell), '--update', f'--match=2={item}')
            self.send('import', self.rows('Condition', cell), '--match=2=new')
            self.send('import', self.rows('Condition', 'Very good'))
            self.assertEqual([(None, 9), (cell, 4), ('Very good', 4)], self.editions('condition', 'stock'))

    def test_a_tills_stock_may_include_open_orders(self):
        for column, option, sold in (('Stock', '--update-stock', 5), ('Available', '--update-stock', 2),
                                     ('stock', '--fields=stock', 1)):
            self.order(self.known(), sold)
            text = f'ISBN,{column}\n{self.isbn},5'
            self.assertIn('--stock-on-shelf', self.send('import', text, option))
            self.send('import', text, option, '--stock-on-shelf')
            self.assertEqual([(5 - sold,)], self.editions('stock'))
        self.send('import', text, '--stock-on-shelf', status=2)

    def test_moved_copies_outdate_only_the_stock_of_an_export(self):
        for move in lambda item: self.ctl('buy', item), self.order, lambda item: self.ctl('restock', item, -1):
            item = self.known()
            header, *_, row = self.ctl('export', 'books').splitlines()
            move(item)
            self.send('import', f'{header}\n{row}', '--update-stock', status=1)
            self.send('import', f'{header}\n{row.replace("10.00", "11.00")}', '--update')
            move(item)
            self.assertIn('has changed since', self.send('import', f'{header}\n{row}', '--update', status=1))
            self.assertEqual([(1100, 3)], self.editions('cost', 'stock'))

    def test_a_status_puts_a_book_on_sale_again(self):
        for status in 'Reserved', 'Sold', 'Hidden':
            self.known()
            self.send('import', self.rows('Status', status), '--update-stock')
            self.assertEqual([(False,)], self.editions('listed'))
            self.send('import', self.rows('Status', 'For sale'), '--update-stock')
            self.assertEqual([(None, 4)], self.editions('listed', 'stock'))

    def test_only_copies_for_sale_add_up(self):
        for first, second in ('Sold', 'For sale'), ('For sale', 'Sold'), ('Reserved', 'For sale'):
            self.new_isbn()
            self.send('import', self.rows('Location,Status', f'A1,{first}', f'A2,{second}'))
            self.assertEqual([(None, 4)], self.editions('listed', 'stock'))

    def test_unlisted_copies_leave_their_place(self):
        self.new_isbn()
        text = self.rows('SKU,Condition', *(f'T{i},Fair' for i in range(11)))
        self.assertIn('10 books added, 1 row refused', self.send('import', text, status=1))
        for item, in self.editions('id')[:3]:
            self.ctl('unlist', item)
        self.assertIn('1 book added', self.send('import', text))
        self.send('restock', self.rows('SKU,Condition', 'T11,Good'), '--add-new')
        self.add_book(isbn=self.isbn)
        self.assertEqual(13, len(self.editions()))

    def test_new_is_no_condition(self):
        for word in 'New', 'brand-new', 'NEU':
            self.ctl('set', self.known(condition='Like new'), f'condition={word}')
            self.add_book(isbn=self.isbn, variant='Cloth', condition=word)
            self.add_book(isbn=self.isbn, condition='Like new')
            self.assertEqual([(None,), (None,), ('Like new',)], self.editions('condition'))

    def test_bindings_tell_books_without_an_isbn_apart(self):
        for i, (column, shelf) in enumerate((('Binding', 'Note'), ('Binding', 'Location'), ('Einband', 'Note'))):
            text = f'Title,{column},Topic,Price,Qty,{shelf}\nOdes {i},Cloth,verse,9,1,A\nOdes {i},Paper,verse,9,1,A'
            self.assertIn('2 books added', self.send('import', text))
            self.assertIn('0 books added, 2 were there', self.send('import', text))

    def test_a_spreadsheet_gets_the_numbers_of_papers_as_text(self):
        order = self.order(self.known())
        self.ask('POST', f'/v1/orders/{order}/invoices?confirm=incomplete-invoice', {})
        self.ask('POST', f'/v1/orders/{order}/cancellation', {})
        invoice, credit = (f'="{paper["number"]}"' for paper in self.ask('GET', '/v1/invoices')['invoices'])
        _, *rows = csv.reader(self.ctl('export', 'invoices').splitlines())
        self.assertEqual([(invoice, ''), (credit, invoice)], [(row[0], row[3]) for row in rows])
        ledger = csv.reader(self.ctl('export', 'ledger', '--format=csv').splitlines())
        self.assertIn(credit, [row[-1] for row in ledger])
