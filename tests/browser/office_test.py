"""The back office at /office, behind a proxy that serves it under a path: a working day, and days that go wrong."""
import itertools
import tempfile
import unittest
from pathlib import Path

from browser import EXPECTED_FAILURES, require_browser
from office import Office, isbn
from proxy import Held, Proxy, lost, page, problem
from support.shop import TIMEOUT_S, Shop, wait_until

SAVE = '.save-bar .main'
BOOK = '.summary .main'
isbns = map(isbn, itertools.count(1000))


class BackOffice(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_browser()
        books = [{'title': 'Salt', 'topic': 'Sea', 'cost': 1300, 'stock': 10}]
        settings = '[frontend]\nupload-mb = 2\n'
        cls.shop = cls.enterClassContext(Shop(3, 1, 1, books=books, credentials=True, settings=settings))
        cls.shop.start()
        cls.token = cls.shop.administrator['Authorization'].split()[1]
        cls.proxy = cls.enterClassContext(Proxy({'/books/': cls.shop.frontend().address}))
        cls.office = cls.enterClassContext(Office(cls.proxy.page + '/books'))
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))

    def setUp(self):
        self.proxy.faults.clear()
        self.office.forget()
        self.office.open('/office?books')
        self.office.sign_in(self.token)
        self.proxy.keys.clear()

    def tearDown(self):
        self.assertEqual([], self.office.errors(EXPECTED_FAILURES))

    def staff(self, method, target, *body):
        """The JSON of a request, which is repeated with its key while the shop has no leader."""
        headers = {**self.shop.administrator, 'Idempotency-Key': next(isbns)}
        answer = getattr(self.shop, method)(target, *body, headers=headers)
        self.assertLess(answer.status, 300, answer.text)
        return answer.json()

    def add(self, title, **members):
        book = {'title': title, 'topic': 'Sea', 'cost': 900, 'stock': 10, 'isbn': next(isbns), **members}
        return self.staff('post', '/v1/books', book)

    def now(self, book):
        return self.staff('get', f'/v1/books/{book["id"]}')

    def by_isbn(self, *codes):
        return self.staff('get', '/v1/books?isbn=' + ','.join(codes))['books']

    def file(self, text, encoding='utf-8'):
        file = self.folder / 'list.csv'
        file.write_text(text, encoding=encoding)
        return file

    def upload(self, text, encoding='utf-8', purpose='catalogue'):
        self.office.upload(self.file(text, encoding), purpose)

    def undo(self, selector):
        self.office.find(selector, 'Undo').click()
        self.office.driver.switch_to.alert.accept()
        self.office.find('.rows.imports tbody tr:first-child .undone')     # other tests have undone earlier imports

    def hold(self, method):
        held = Held()
        self.addCleanup(held.release)
        self.proxy.faults[method].append(held)
        return held

    def test_a_working_day(self):
        office, shop = self.office, self.shop
        codes = [isbn(number) for number in range(1, 21)]
        titles = [f'Almanac {number}' for number in range(1, 20)] + ['The Hobit']
        rows = [f'{title},{code},12.50,2\n' for title, code in zip(titles, codes)]
        self.upload('Title,ISBN,Price,Stock\n' + ''.join(rows))
        office.type('[name=topic]', 'Tales, old and new\n')
        self.assertEqual([20, 0, 0, 0], office.counts())
        self.assertEqual([], self.by_isbn(*codes))
        office.double_click('.confirm button', 'Save 20 books')
        office.find('.notice', 'New books: 20.')

        office.go('Books')
        office.type('[type=search]', 'hobit')
        wait_until(lambda: len(office.all('.books tbody tr')) == 1, what='the search')
        office.click('.books a', 'The Hobit')
        office.fill(title='The Hobbit', authors='J. R. R. Tolkien')
        office.click(SAVE)
        office.find('h1', 'The Hobbit')

        # One leader dies during the scans. The next dies after it has booked them, and its answer is lost.
        office.go('Goods in')
        office.scan(*codes[:10])
        first = shop.wait_leader('catalog')
        first.kill()
        office.scan(*codes[10:])
        office.find('.summary', '20 copies')
        shop.restart('catalog', first.id)
        second = shop.wait_leader('catalog')
        self.proxy.faults['POST'].append(lambda forward: lost(lambda: (forward(), second.kill())))
        office.fill(note='4711')
        office.click(BOOK, 'Book the delivery')
        office.find('.notice', 'The delivery is booked: 20 copies of 20 books.')
        self.assertFalse(second.running())
        shop.restart('catalog', second.id)

        office.go('Stocktake')
        office.scan(codes[0], codes[1], codes[1])
        office.wait_lines([('Almanac 2', 2), ('Almanac 1', 1)])
        office.click(BOOK, 'Save the count')
        office.find('.notice', 'The count is saved: 3 copies of 2 books.')

        office.go('Books')
        office.type('[type=search]', codes[0])
        office.click('.books a', 'Almanac 1')
        office.find('.movements tbody tr', 'Count')
        movements = [[cell.text.split('\n')[0] for cell in row.find_elements('css selector', 'td')]
                     for row in office.all('.movements tbody tr')]
        self.assertEqual([['Count', 'alice', '−2', '1'], ['Delivery 4711', 'alice', '+1', '3'],
                          ['Import list.csv', 'alice', '+2', '2']], movements)
        office.click('button', 'Stop selling')
        office.find('.listing', 'Not for sale')

        expected = [(title, 'Tales, old and new', 1250, stock, number > 0) for number, (title, stock)
                    in enumerate(zip(titles[:19] + ['The Hobbit'], [1, 2] + [3] * 18))]
        books = self.by_isbn(*codes)
        self.assertEqual(expected, [(b['title'], b['topic'], b['cost'], b['stock'], b.get('listed', True))
                                    for b in books])
        self.assertEqual(['J. R. R. Tolkien'], books[-1]['authors'])
        self.assertEqual(404, shop.order((books[0]['id'], 1)).status)

    # Signing in

    def test_plain_purchases_are_listed_returned_and_counted(self):
        office, book = self.office, self.add('Tides', stock=100)
        numbers = [self.shop.bought((book['id'], 1))['order'] for _ in range(51)]
        office.go('Orders')
        office.find('.orders li', 'Tides')
        self.assertEqual(50, office.run('return document.querySelectorAll(".orders li").length'))
        self.assertEqual([], office.all('.tabs'))
        office.click('.more button')
        office.click(f'.orders a[href="?order={numbers[0]}"]')
        office.click('.next-step button', 'Take a return')
        office.click('.returned [aria-label="One copy more"]')
        office.click('.action .main', 'Take back 1 copy and refund')
        office.find('.order .pill', 'Refunded')
        self.assertEqual(50, self.now(book)['stock'])
        office.go('Takings')
        cells = office.find('.best-sellers tbody tr').find_elements('css selector', 'td')
        self.assertEqual(['Tides', '50'], [cell.text for cell in cells[:2]])

    def test_a_tab_signs_in_once(self):
        office = self.office
        office.refresh()
        office.find('.books')
        self.assertNotIn(self.token, office.run('return JSON.stringify([localStorage, document.cookie])'))
        office.click('button', 'Sign out')
        office.refresh()
        for wrong in ('0' * 32, 'Schlüssel…'):
            office.enter_token(wrong)
            office.find('[role=alert]', 'The shop does not know this key.')
        office.sign_in(f'alice: {self.token}')

    # One book

    def test_a_new_book_is_checked_added_unlisted_and_listed_again(self):
        office, other, code = self.office, self.add('Moss'), next(isbns)
        office.click('a', 'Add a book')
        office.fill(title='<b>Fern</b>', cost='9,5', stock='4')
        office.fill(published='April', isbn='9786000000000', variant='ü' * 51)
        office.click(SAVE)
        office.find('.invalid')
        invalid = [field.get_attribute('name') for field in office.all('[aria-invalid=true]')]
        self.assertEqual(['isbn', 'topic', 'variant', 'published'], invalid)
        office.fill(topic='Garden', published='1988-04', isbn=other['isbn'], variant=' ')
        office.click(SAVE)
        office.find('[role=alert]', 'Another book has this ISBN already.')
        office.fill(isbn=code + '\n')
        office.click(SAVE)
        office.find('h1', '<b>Fern</b>')
        [book] = self.by_isbn(code)
        self.assertEqual((950, 4, '1988-04'), (book['cost'], book['stock'], book['published']))

        office.click('button', 'Stop selling')
        relist = office.find('button', 'Sell again')
        office.run('arguments[0].dispatchEvent(new MouseEvent("click", {detail: 2}))', relist)    # of a double click
        office.go('Books')
        office.click('.tabs a', 'Not for sale')
        office.click('.books tr:has(.pill.warn) a', 'Fern')
        office.click('button', 'Sell again')
        office.find('.listing', 'For sale')
        self.assertNotIn('listed', self.now(book))

    def test_a_sale_is_no_conflict_but_another_correction_is(self):
        office, book = self.office, self.add('Kelp', publisher='Harbour Press')
        office.open_book(book['id'])
        office.fill(title='Sea Kelp', publisher=' ')
        self.shop.bought((book['id'], 1))
        office.click(SAVE)
        office.find('h1', 'Sea Kelp')
        self.assertNotIn('publisher', self.now(book))

        office.fill(title='My Kelp', cost='11')
        self.staff('patch', f'/v1/books/{book["id"]}', {'title': 'Their Kelp', 'topic': 'Shore'})
        office.click(SAVE)
        office.find('[role=alert]', 'Title → Their Kelp')
        self.assertEqual(900, self.now(book)['cost'])
        office.refresh()
        self.assertEqual(['My Kelp', '11', 'Shore'], [office.value(name) for name in ('title', 'cost', 'topic')])
        office.click(SAVE)
        office.find('h1', 'My Kelp')
        self.assertEqual([1100, 'Shore', 9], [self.now(book)[name] for name in ('cost', 'topic', 'stock')])

    def test_a_change_keeps_its_key_until_the_shop_answers(self):
        office, book = self.office, self.add('Tide')
        office.open_book(book['id'])
        held = self.hold('POST')
        self.proxy.faults['POST'].extend([page(404), page(200, '{}', 'application/json'), problem(401), problem(400)])
        office.fill(copies='3', reason='damaged')
        office.double_click('button', 'Take out')
        self.assertTrue(held.arrived.wait(TIMEOUT_S))
        self.assertTrue(office.find('[name=copies]').get_property('readOnly'))
        office.refresh()
        office.sign_in(self.token)
        office.find('[role=alert]', 'Not this time.')
        office.click('button', 'Take out')
        office.find('.movements tr', 'damaged')
        office.find('.notice', 'Saved.')
        self.assertEqual((7, 6, 1), (self.now(book)['stock'], len(self.proxy.keys), len(set(self.proxy.keys))))

        office.fill(copies='8')
        office.click('button', 'Take out')
        office.find('[role=alert]', 'There are not that many copies in stock.')
        office.click('button', '+ Add')
        office.find('.figure', '15 copies')

    def test_a_change_that_the_shop_has_forgotten_is_not_repeated(self):
        office, book = self.office, self.add('Ebb')
        office.open_book(book['id'])
        self.proxy.faults['POST'].extend([lost, problem(401)])
        office.fill(copies='3')
        office.click('button', '+ Add')
        office.find('.sign-in')
        office.run('const now = Date.now; Date.now = () => now() + 24 * 3600 * 1000')
        office.sign_in(self.token)
        office.find('[role=alert]', 'this may have been saved')
        self.assertEqual((13, 2), (self.now(book)['stock'], len(self.proxy.keys)))

    # Scanning

    def test_no_scan_is_lost(self):
        office, one, two = self.office, self.add('Oar'), self.add('Sail', isbn='0-306-40615-2')
        office.find('.books')       # or the proxy may hold the request for this list
        office.go('Goods in')
        held = self.hold('GET')
        office.scan(one['isbn'], '0306406152', one['isbn'] + '51299')
        office.wait_lines([(one['isbn'], 2), (two['isbn'], 1)])
        self.assertTrue(held.arrived.wait(TIMEOUT_S))
        office.refresh()
        office.wait_lines([('Oar', 2), ('Sail', 1)])

        # The focus is on a button, in a number of copies, and in the note.
        office.click('.scanned [aria-label="One copy more"]')
        office.scan(two['isbn'])
        office.wait_lines([('Sail', 2), ('Oar', 3)])
        office.type('.scanned input', '12')
        office.scan(one['isbn'])
        office.click('.scanned input')
        office.scan(two['isbn'])
        office.fill(note='box 2')
        office.scan(two['isbn'])
        office.wait_lines([('Sail', 14), ('Oar', 4)])
        self.assertEqual('box 2', office.value('note'))

        held = self.hold('POST')
        office.double_click(BOOK, 'Book the delivery')
        self.assertTrue(held.arrived.wait(TIMEOUT_S))
        office.scan(one['isbn'])
        office.refresh()
        office.find('.notice', 'The delivery is booked: 18 copies of 2 books.')
        office.wait_lines([('Oar', 1)])
        self.assertEqual((14, 24, 1), (self.now(one)['stock'], self.now(two)['stock'], len(set(self.proxy.keys))))

    def test_unknown_books_variants_misreadings_and_books_without_a_barcode(self):
        office, plain, unknown = self.office, self.add('Reef'), next(isbns)
        signed = self.add('Reef', isbn=plain['isbn'], variant='signed')
        office.go('Goods in')
        office.scan(plain['isbn'], plain['isbn'], unknown, '9786000000000')
        office.click('.question button', 'signed')
        office.scan(plain['isbn'])
        office.click('.question button', 'standard')
        office.click('.question a', 'Add this book')
        office.fill(title='Buoy', topic='Sea', cost='5')
        office.click(SAVE)
        office.type('#scan', 'salt\n')
        office.click('.matches button', 'Salt')
        office.wait_lines([('Salt', 1), ('Reef', 1), ('9786000000000', 1), ('Buoy', 1), ('Reef', 2)])
        office.click(BOOK, 'Book the delivery')
        office.find('.notice', '5 copies of 4 books')
        office.find('.scanned li', 'This is not an ISBN.')
        books = [self.now(plain), self.now(signed), *self.by_isbn(unknown), self.now({'id': 1})]
        self.assertEqual([11, 12, 1, 11], [book['stock'] for book in books])

    def test_a_mistyped_number_of_copies_holds_up_the_booking(self):
        office, book = self.office, self.add('Mast')
        office.go('Goods in')
        office.scan(book['isbn'])
        office.wait_lines([('Mast', 1)])
        office.type('.scanned input', '2o')
        office.run('arguments[0].click()', office.find(BOOK, 'Book the delivery'))
        office.find('[role=alert]', 'Mast: “2o” is not a number of copies.')
        office.scan(book['isbn'])
        office.find('.summary', '2 copies')
        self.assertEqual('2o', office.find('.scanned [aria-invalid=true]').get_property('value'))
        office.type('.scanned input', '20\n')
        office.click(BOOK, 'Book the delivery')
        office.find('.notice', '20 copies of 1 book')
        self.assertEqual(30, self.now(book)['stock'])

    def test_a_sku_is_entered_found_and_scanned(self):
        office, book = self.office, self.add('Driftwood', stock=1)
        office.open_book(book['id'])
        office.fill(sku='DW-7\n', condition='used, good')
        office.click(SAVE)
        office.find('.notice', 'Saved.')
        office.go('Books')
        office.type('[type=search]', 'dw-7')
        wait_until(lambda: len(office.all('.books tbody tr')) == 1, what='the search')
        office.find('.books .pill', 'used, good')

        # This SKU has the check digit of an ISBN-10.
        bag = self.staff('post', '/v1/books',
                         {'title': 'Bag', 'topic': 'Sea', 'cost': 5, 'stock': 0, 'sku': '1000000001'})
        office.go('Goods in')
        office.scan('dw-7', bag['sku'], book['isbn'])
        office.find('.question', 'Only a used or signed copy has this ISBN.')
        office.find('.summary', '2 copies')
        office.click('.question button', 'used, good · DW-7')
        office.scan('DW-7')
        office.wait_lines([('Driftwood', 3), ('Bag', 1)])
        office.click(BOOK, 'Book the delivery')
        office.find('.notice', '4 copies of 2 books')
        self.assertEqual([4, 1], [self.now(one)['stock'] for one in (book, bag)])

        office.open(f'/?book={book["id"]}')
        office.find('.byline', 'used, good')
        data = office.run('return JSON.parse(document.querySelector("[type$=json]").textContent)')
        self.assertEqual(('DW-7', 'https://schema.org/UsedCondition'), (data['sku'], data['offers']['itemCondition']))
        office.put_in_cart(f'/?book={book["id"]}')
        office.find('.line-title', 'Driftwood (used, good)')

    # Files

    def test_a_delivery_note_is_previewed_booked_and_undone(self):
        office, came, missing, new = self.office, self.add('Anchor'), self.add('Bollard'), next(isbns)

        def books():
            return [(book['cost'], book['stock'], book.get('listed', True))
                    for book in self.by_isbn(came['isbn'], missing['isbn'], new)]
        office.go('Goods in')
        office.click('a', 'Upload a delivery note')
        office.choose_file(self.file(f'ISBN,Title,Ordered,Supplied\n{came["isbn"]},ANCHOR,3,3\n'
                                     f'{missing["isbn"]},BOLLARD,2,0\n{new},Capstan,4,4\n'))
        office.find('.rows.quantities tr', '10 → 13')
        office.find('.rows.missing tr', 'Bollard')
        self.assertEqual([0, 1, 1, 1], office.counts())
        self.assertFalse(office.find('.confirm button', 'Book the delivery').is_enabled())
        office.click('button', 'Add unknown books')
        office.fill(topic='Sea', price='7.50\n')
        office.find('.rows.quantities tr', '0 → 4')
        self.assertEqual([(900, 10, True), (900, 10, True)], books())

        self.proxy.faults['POST'].append(lost)
        office.double_click('.confirm button', 'Book the delivery')
        office.find('.notice', 'New books: 1. Changed books: 1.')
        self.assertEqual([(900, 13, True), (900, 10, True), (750, 4, True)], books())
        office.open_book(came['id'])
        office.find('.movements tr', 'Delivery list.csv')

        office.open('/office?upload')
        self.assertIn('Delivery note', office.find('.rows.imports tbody tr').text)
        self.undo('.rows.imports button')
        self.assertEqual([(900, 10, True), (900, 10, True), (750, 0, False)], books())

    def test_a_count_leaves_a_refused_row_out_only_when_told_to(self):
        office, one, two = self.office, self.add('Cleat'), self.add('Davit')
        self.upload(f'ISBN,Counted\n{one["isbn"]},2\n{two["isbn"]},many\n{one["isbn"]},5\n', purpose='count')
        office.find('.rows.quantities tr', '10 → 7')
        self.assertFalse(office.find('.confirm button', 'Save the count').is_enabled())
        office.click('[name=leave-out]')
        office.click('.confirm button', 'Save the count')
        office.find('.notice', 'Changed books: 1.')
        self.assertEqual([7, 10], [self.now(book)['stock'] for book in (one, two)])

    def test_an_exported_count_is_not_saved_after_its_book_has_changed(self):
        office, book = self.office, self.add('Dinghy')
        self.upload(f'id,stock,version\n{book["id"]},8,{book["version"]}\n', purpose='count')
        office.find('.rows.quantities tr', '10 → 8')
        self.staff('post', '/v1/book-batches', {'purpose': 'delivery', 'books': [{'id': book['id'], 'stock': 3}]})
        office.click('.confirm button', 'Save the count')
        office.find('.rows tr', 'export')
        self.assertEqual(13, self.now(book)['stock'])

    def test_the_same_delivery_again_is_a_question(self):
        office, book = self.office, self.add('Ensign')
        self.staff('post', '/v1/book-batches', {'purpose': 'delivery', 'books': [{'id': book['id'], 'stock': 3}]})
        self.upload(f'Credit note\nISBN,Title,Qty\n{book["isbn"]},,1\n,Ensign,2\nTotal,,4\n', purpose='delivery')
        office.click('button', 'Take them all')
        office.find('.notice', 'is booked already')
        office.find('.notice', 'not the sum of its rows')
        office.find('.notice', 'no copies came')
        office.find('.rows.quantities tr', '14 → 16')
        office.click('.confirm button', 'Book the delivery')
        office.click('.asking .main')
        office.find('.notice', 'Changed books')
        self.assertEqual(16, self.now(book)['stock'])

    def test_a_corrected_note_books_only_the_differences(self):
        office, one, two = self.office, self.add('Gaff', stock=0), self.add('Halyard', stock=0)
        note = [{'id': one['id'], 'stock': 12}, {'id': two['id'], 'stock': 2}]
        delivery = self.staff('post', '/v1/book-batches', {'purpose': 'delivery', 'books': note})['import']
        self.staff('post', '/v1/orders', {'lines': [{'item': one['id'], 'quantity': 3}]})
        self.staff('post', f'/v1/imports/{delivery}/undo', {})

        def correct(shown):
            office.click(f'#replaces option[value="{delivery}"]')
            office.find('.rows.quantities tr', shown)
            office.click('.confirm button', 'Book the delivery')
            office.find('.notice', 'Changed books')
            return [self.now(book)['stock'] for book in (one, two)]
        self.upload(f'ISBN,Qty\n{one["isbn"]},10\n{two["isbn"]},2\n', purpose='delivery')
        office.find('.notice', 'count twice')
        self.assertFalse(office.find('.confirm button', 'Book the delivery').is_enabled())
        self.assertEqual([7, 2], correct('3 → 10'))
        office.click('button', 'Choose another file')
        self.upload(f'ISBN,Title,Qty\n{one["isbn"]},,5\n,Gaff,4\n', purpose='delivery')
        self.assertEqual([6, 0], correct('10 → 9'))

    def test_a_catalogue_changes_the_chosen_fields_and_a_price_list_the_price(self):
        office, book = self.office, self.add('Fathom')
        text = 'isbn,title,topic,publisher,price,stock\n' + book['isbn'] + ',Fathoms,Depths,Quay Press,{},3\n'

        def values():
            return [self.now(book).get(name) for name in ('title', 'topic', 'publisher', 'cost', 'stock')]
        self.upload(text.format('9.50'))
        office.find('.difference.kept', 'Topic Sea → Depths')
        self.assertEqual(['take-cost'], [box.get_attribute('name') for box in office.all('.option :checked')])
        office.click('[name=take-publisher]')
        office.click('.confirm button', 'Save 1 book')
        office.find('.notice', 'Changed books: 1.')
        self.assertEqual(['Fathom', 'Sea', 'Quay Press', 950, 10], values())

        office.click('button', 'Choose another file')
        self.upload(text.format('9.80'), purpose='prices')
        office.click('.confirm button', 'Save 1 book')
        office.find('.notice', 'Changed books: 1.')
        self.assertEqual(['Fathom', 'Sea', 'Quay Press', 980, 10], values())

    def test_a_title_in_capitals_stays_out_when_titles_are_chosen(self):
        office, one, two = self.office, self.add('Halyard'), self.add('Jib')
        self.upload(f'isbn,title,topic,price\n{one["isbn"]},HALYARD THE,Sea,9.10\n{two["isbn"]},The Jib,Sea,9.00\n')
        office.find('.rows.surprises tr', 'capitals')
        office.click('[name=take-title]')
        office.click('.confirm button', 'Save 2 books')
        office.find('.notice', 'Changed books: 2.')
        self.assertEqual([('Halyard', 910), ('The Jib', 900)],
                         [(book['title'], book['cost']) for book in map(self.now, (one, two))])

    def test_an_outdated_export_is_used_only_after_an_answer(self):
        office, book = self.office, self.add('Galley')
        self.staff('patch', f'/v1/books/{book["id"]}', {'cost': 1000})
        self.upload(f'id,title,topic,price,stock,version\n{book["id"]},Galley,Sea,9.00,10,{book["version"]}\n')
        office.find('.rows.open tr', 'The book has changed since the export.')
        office.find('.confirm', 'There is nothing to save.')
        office.click('.rows.open .option', 'Galley')
        office.click('button', 'Use these answers')
        office.click('.confirm button', 'Save 1 book')
        office.find('.notice', 'Changed books: 1.')
        self.assertEqual(900, self.now(book)['cost'])

    def test_a_row_overwrites_no_book_of_the_same_file(self):
        office, known = self.office, self.add('Keel')
        first = known['id'] + 100
        self.upload(f'id,title,topic,price\n{first},One,Deck,1\n,Two,Deck,2\n,Three,Deck,4\n{first + 1},Three,Deck,3\n'
                    f'{known["id"]},Keel,Sea,5\n')
        self.assertEqual([3, 1, 0, 1], office.counts())
        office.click('.confirm button', 'Save 4 books')
        office.find('.notice', 'New books: 3. Changed books: 1.')
        books = self.staff('get', '/v1/books?topic=Deck')['books']
        self.assertEqual([(0, 'One', 100), (1, 'Three', 300), (2, 'Two', 200)],
                         [(book['id'] - first, book['title'], book['cost']) for book in books])

    def test_onix_gives_the_price_of_today(self):
        prices = '<price><j151>5</j151><j162>20010101</j162></price><price><j151>6</j151><j161>20010102</j161></price>'
        self.upload('<ONIXmessage><header><m182>20000101</m182></header>'
                    f'<product><b028>Kim</b028><supplydetail>{prices}</supplydetail></product></ONIXmessage>')
        self.office.type('[name=topic]', 'Novels\n')
        self.office.find('.rows.added tr', '$6.00')

    def test_the_preview_shows_what_a_file_would_change(self):
        office, same, dearer, new = self.office, self.add('Gull'), self.add('Tern'), next(isbns)
        self.upload(f'title;isbn;topic;price;stock\nGull;{same["isbn"]};Sea;9,00;10\nTern;{dearer["isbn"]};Sea;9,90;4\n'
                    f'Möwe und Küste;{new};Sea;5,00;1\nMöwe;{new};Sea;6,00;1\nSkua;;Sea;dear;1\n', 'windows-1252')
        office.click('#encoding label', 'Möwe und Küste')
        office.click('button', 'Continue')
        self.assertEqual([1, 1, 1, 2], office.counts())
        office.find('.difference:not(.kept)', 'Price $9.00 → $9.90')
        office.find('.difference.kept', 'Stock 10 → 4')
        office.find('.rows.refused tr', 'An earlier row is about the same book.')
        office.find('.rows.refused tr', 'dear')
        self.proxy.faults['POST'].append(lost)
        office.click('.confirm button', 'Save 2 books')
        office.find('.notice', 'New books: 1. Changed books: 1.')
        books = self.by_isbn(dearer['isbn'], new)
        self.assertEqual([('Tern', 990, 10), ('Möwe und Küste', 500, 1)],
                         [(book['title'], book['cost'], book['stock']) for book in books])

        office.click('button', 'Choose another file')
        self.upload(f'isbn,price,stock\n{dearer["isbn"]},1.00,4\n')
        office.find('.notice', 'it only changes books that the shop has')
        office.click('[name=take-cost]')
        office.find('.confirm', 'There is nothing to save.')
        office.click('[name=take-stock]')
        office.click('.confirm button', 'Save 1 book')
        office.find('.notice', 'Changed books: 1.')
        self.assertEqual([990, 4], [self.now(dearer)[name] for name in ('cost', 'stock')])

    def test_a_file_that_lacks_something(self):
        office = self.office
        self.upload('alpha,beta\n1,2\n')
        self.assertIn('A column is missing', office.find('[role=alert]').text)
        self.assertNotIn('--', office.find('main').text)
        office.click('button', 'Choose another file')

        self.upload('title,price\nSalt,14.00\nPepper,\n')
        office.click('button', 'Only change books that the shop has')
        self.assertEqual([0, 1, 0, 1], office.counts())
        office.click('button', 'Choose another file')

        self.upload('title,topic,price\nSalt,Sea,14.00\nPepper,Sea,\n')
        office.type('[name=price]', '7,5\n')
        office.find('.rows.added tr', '$7.50')
        self.assertEqual([1, 1, 0, 0], office.counts())

    def test_ids_of_another_system_rename_no_book_by_default(self):
        self.upload('id,title,topic,price\n1,Pepper,Sea,13.00\n')
        self.office.find('[role=alert]', 'Some rows would turn a book into another one')
        self.office.find('.confirm', 'There is nothing to save.')
        self.office.find('.rows.open .option', 'Salt')
        self.office.click('.rows.open .option', 'A new book')
        self.office.click('button', 'Use these answers')
        self.office.find('.rows.added tr', 'Pepper')

    def test_the_staff_says_which_of_two_books_is_meant(self):
        office, paperback = self.office, self.add('Fog', variant='paperback')
        hardback = self.add('Fog', variant='hardback', isbn=paperback['isbn'])
        self.upload(f'isbn,title,topic,price\n{paperback["isbn"]},Fog,Sea,11\n')
        office.click('.rows.open .option', 'hardback')
        office.click('button', 'Use these answers')
        office.click('.confirm button', 'Save 1 book')
        office.find('.notice', 'Changed books: 1.')
        self.assertEqual([900, 1100], [self.now(book)['cost'] for book in (paperback, hardback)])

    def test_a_column_is_corrected_a_copy_sold_and_the_import_undone(self):
        office, known, new = self.office, self.add('Mast'), next(isbns)
        text = ('ISBN,Title,Topic,Price,Sticker,Stock\n'
                f'{known["isbn"]},Mast,Sea,4.00,9.50,12\n{new},Boom,Sea,3.00,7.00,2\n')

        def books():
            return [(book['cost'], book['stock'], book.get('listed', True))
                    for book in self.by_isbn(known['isbn'], new)]
        self.upload(text)
        office.find('.rows.surprises tr', '$9.00 → $4.00')
        office.find('.file-columns tr', '9.50 · 7.00').find_element('css selector', '[value=price]').click()
        office.find('.difference', '$9.00 → $9.50')
        office.click('[name=take-stock]')
        office.click('.confirm button', 'Save 2 books')
        office.find('.notice', 'New books: 1. Changed books: 1.')
        self.staff('post', '/v1/orders', {'lines': [{'item': known['id'], 'quantity': 1}]})
        self.assertEqual([(950, 11, True), (700, 2, True)], books())

        office.open('/office?upload')
        self.proxy.faults['POST'].append(lost)
        self.undo('.rows.imports button')
        self.assertEqual([(900, 9, True), (700, 0, False)], books())

        self.upload(text)
        office.find('.rows.added tr', '$7.00')
        office.click('button', 'Forget it')
        office.find('.rows.added tr', '$3.00')

    def test_more_than_one_request_takes(self):
        office, codes = self.office, [next(isbns) for _ in range(540)]
        self.upload('title\n' + 'x' * (2 << 20))
        office.find('[role=alert]', 'The shop takes files of up to 2 MB.')
        office.click('button', 'Choose another file')
        rows = [f'Log {number},{code},Logs,5,9,{"word " * 3800 if number >= 510 else ""}\n'
                for number, code in enumerate(codes)]
        self.upload('title,isbn,topic,price,stock,description\n' + ''.join(rows))
        office.click('.confirm button', 'Save 540 books')
        office.find('.notice', 'New books: 540.')
        self.assertEqual(11, len(set(self.proxy.keys) - {None}))

        lines = [{'id': code, 'code': code, 'copies': 1} for code in codes[:501]]
        office.store('bookstored:/books/office-delivery', {'lines': lines, 'note': ''})
        office.open('/office?delivery')
        for booked in ('500 copies of 500 books', '1 copy of 1 book'):
            office.click(BOOK, 'Book the delivery')
            office.find('.notice', booked)
        stocks = [book['stock'] for book in self.staff('get', '/v1/books?topic=Logs&limit=1000')['books']]
        self.assertEqual([10] * 501 + [9] * 39, stocks)


if __name__ == '__main__':
    unittest.main()
