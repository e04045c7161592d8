"""Books come in: look-ups, reordering and embargoes, and what customers see of them."""
import csv
import unittest
import uuid
from typing import Any

from browser import EXPECTED_FAILURES, require_browser
from office import isbn
from owner import Owner
from packages import axe_script
from support.open_library import OpenLibrary
from support.shop import Shop, wait_until

SETTINGS = '[checkout]\npayment = later\ndelivery = pickup 0\n'
BOOK = '.summary .main:not([aria-disabled=true])'
MARKUP = '<img src=x onerror="document.title=1"> & <b>Sons</b>'


class NewBooks(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        require_browser()
        cls.source = cls.enterClassContext(OpenLibrary())
        books = [{'title': f'Volume {n}', 'topic': f'Shelf {n % 12}', 'cost': 900, 'stock': 50} for n in range(60)]
        cls.shop = cls.enterClassContext(Shop(1, 1, 1, settings=SETTINGS + cls.source.settings, books=books))
        cls.shop.start()
        cls.office = cls.enterClassContext(Owner(f'http://{cls.shop.frontend().address}'))

    def setUp(self) -> None:
        self.office.forget()

    def tearDown(self) -> None:
        self.assertEqual([], self.office.errors(EXPECTED_FAILURES))

    def ask(self, method: str, target: str, body: object = None) -> Any:
        answer = self.shop.frontend().request(method, target, body, {'Idempotency-Key': str(uuid.uuid4())})
        self.assertLess(answer.status, 300, answer.text)
        return answer.json()

    def add(self, title: str, **members: object) -> int:
        book = {'title': title, 'topic': 'Novels', 'cost': 1250, 'stock': 0, **members}
        return self.ask('POST', '/v1/books', book)['id']

    def order(self, item: int, quantity: int = 1) -> int:
        body = {'lines': [{'item': item, 'quantity': quantity, 'wait': True}], 'delivery': 'pickup',
                'payment': 'later', 'customer': {'name': 'A Reader', 'email': 'reader@mail.example'}}
        return self.ask('POST', '/v1/checkouts', body)['order']

    def open_scanner(self, query: str) -> None:
        self.office.open(f'/office?{query}')
        self.office.find('#scan:focus')

    def put_in_cart(self, item: int) -> None:
        self.office.open(f'/?book={item}')
        self.office.click('.actions .button', 'Add to cart')
        self.office.click('.actions a', 'Go to the cart')

    def look(self, name: str) -> None:
        self.office.look(name)
        self.assertEqual([], self.office.violations(axe_script()))

    def test_new_books_of_a_delivery_keep_what_was_typed(self) -> None:
        office, plain, edited = self.office, isbn(900), isbn(901)
        for code, title in (plain, 'Plain'), (edited, 'Edited'):
            self.source.add(code, title, '')
        self.open_scanner('delivery')
        office.scan(plain, edited)
        office.fill(supplier='Quay', discount='40')
        for name, text in (f'price-{plain}', '10'), (f'price-{edited}', '20'), ('new-topic', 'Dunes'):
            office.enter(name, text)
        office.find('.invoice-total', '$18.00')
        office.click(f'.new-book a[href*="{edited}"]', 'Change the details')
        wait_until(lambda: office.value('title') == 'Edited', what='the form with its details')
        self.assertEqual(['20', 'Dunes', 'Quay'], [office.value(name) for name in ('cost', 'topic', 'supplier')])
        office.fill(purchase_price='17.00\n')
        office.find('.invoice-total', '$23.00')
        office.find('.scanned .book-name a', 'Edited')
        office.click(BOOK, 'Book the delivery')
        office.find('.notice', 'The delivery is booked: 2 copies')
        rows = self.ask('GET', '/v1/reports/stock?topic=Dunes')['rows']
        self.assertEqual({'Plain': ('Quay', 600), 'Edited': ('Quay', 1700)},
                         {row['title']: (row['supplier'], row['value']) for row in rows})

    def test_a_box_of_ten_unknown_books(self) -> None:
        office, codes = self.office, [isbn(100 + n) for n in range(10)]
        titles = [MARKUP, *(f'Harbour Tales {n}' for n in range(1, 10))]
        for code, title in zip(codes, titles):      # each author costs a second
            self.source.add(code, title, 'A. Writer' if title == MARKUP else '', publishers=['Quay'])
        self.open_scanner('delivery')
        office.scan(*codes)
        wait_until(lambda: len(office.all('.new-book input')) == 10, what='ten fields for prices')
        office.find('.new-book', f'{MARKUP}\nA. Writer')
        office.enter('new-topic', 'Sea\n')
        office.keys(''.join(f'{19 - n}.50\n' for n in range(10)))
        wait_until(lambda: len(office.all('.new-book img')) == 10, what='ten covers')
        self.look('new-books')
        office.click(BOOK, 'Book the delivery')
        office.find('.notice', 'The delivery is booked: 10 copies of 10 books.')

        books = self.ask('GET', '/v1/books?topic=Sea')['books']
        self.assertEqual([(code, title, 1050 + 100 * n, 1) for n, (code, title) in enumerate(zip(codes, titles))],
                         [(book['isbn'], book['title'], book['cost'], book['stock']) for book in books])
        office.open('/?topic=Sea')
        office.find('.book-title', MARKUP)
        covers = 'return [...document.querySelectorAll(".book img")].map(image => image.naturalWidth)'
        wait_until(lambda: office.run(covers) == [120] * 10, what='the covers in the shop')
        self.assertEqual(10, sum(f'/isbn/{code}.json' == one[1] for code in codes for one in self.source.asked))

    def test_a_telephone_order_goes_on_while_the_source_hangs(self) -> None:
        office = self.office
        self.add('Known', isbn=isbn(200), stock=3)
        self.source.answers[f'/isbn/{isbn(201)}.json'] = self.source.hang
        self.open_scanner('order=new')
        office.scan(isbn(201), isbn(202), isbn(200))
        office.find('.bill', 'Known')
        office.find('.lookup-news', 'Looking up')
        wait_until(lambda: len(office.all('.lookup-news', 'The look-up has failed')) == 2, what='two messages')
        self.source.add(isbn(201), 'Late')
        office.click('.lookup-news button', 'Try again')
        office.find('.lookup-news', 'does not know this ISBN')
        office.click('.open:has(.lookup-news) .remove')
        office.enter(f'price-{isbn(201)}', '8')
        office.click('.new-books button', 'Add 1 book')
        office.find('[name=new-topic][aria-invalid=true]:focus').send_keys('Novels')
        office.click('.new-books button', 'Add 1 book')
        office.find('.bill', 'Late')

    def test_the_form_is_filled_in_and_keeps_what_is_there(self) -> None:
        office = self.office
        self.source.add(isbn(300), 'Reefs', 'A. Writer', description={'value': 'Coral.'})
        office.open('/office?new')
        office.find('[name=isbn]:focus')
        office.scan(isbn(300))
        wait_until(lambda: office.value('authors') == 'A. Writer', what='the author')
        office.fill(topic='Novels', cost='7', supplier='Pier')
        self.look('new-book')
        office.click('.save-bar .main')
        office.find('h1', 'Reefs')
        self.assertEqual(('Coral.', 'Pier'), (office.value('description'), office.value('supplier')))

        item = self.add('My Title', isbn=isbn(301))
        self.source.add(isbn(301), 'Their Title', publish_date='March 1999')
        office.open_book(item)
        office.click('button', 'Fill in from the ISBN')
        office.find('.book-form .cover img')
        office.save()
        book = self.ask('GET', f'/v1/books/{item}')
        self.assertEqual(('My Title', '1999-03', 1250), (book['title'], book['published'], book['cost']))

    def test_goods_are_marked_and_leave_the_cart(self) -> None:
        office, item = self.office, self.add('Gift Bag', orderable=1)
        self.put_in_cart(item)
        office.open_book(item)
        office.enter('orderable', '0')
        office.click('[name=untracked]')
        office.find('[name=counter_only]:checked')
        office.save()
        office.open('/office?unlisted')
        office.find('.books tr', 'Gift Bag Counter only')
        office.open('/?cart')
        office.find('.line', 'This book is not for sale.')

    def test_from_the_suggestion_to_the_delivery(self) -> None:
        office, folder = self.office, self.shop.folder / 'downloads'
        office.driver.execute_cdp_cmd('Browser.setDownloadBehavior',
                                      {'behavior': 'allow', 'downloadPath': str(folder)})
        awaited = self.add('=1+1', isbn=isbn(400), sku='007', orderable=9, supplier='Quay & Co')
        other = self.add('August 1914', isbn=isbn(401), stock=2)
        self.add('Masts', minimum=1, supplier='Wharf')
        self.order(awaited, 2)
        self.order(other)
        office.open_book(other)
        office.fill(supplier='Quay & Co', minimum='4\n')
        office.find('.save-bar .notice', 'Saved.')

        def on_order() -> list[int]:
            return [self.ask('GET', f'/v1/books/{item}/supply')['on_order'] for item in (awaited, other)]

        office.open('/office?reorder')
        self.assertEqual(['2', '3'], [office.value(f'quantity-{item}') for item in (awaited, other)])
        office.enter(f'quantity-{other}', '5')
        self.look('reorder')
        office.double_click('.reorder .main', 'Ordered')
        office.find('.notice', 'The copies are on order.')
        text = wait_until(lambda: ''.join(file.read_text('utf-8-sig') for file in folder.glob('order-Quay-Co-*.csv')))
        self.assertEqual([[isbn(400), '2', "'=1+1", '', "'007"], [isbn(401), '5', "'August 1914", '', '']],
                         [[code.replace('-', ''), *rest] for code, *rest in list(csv.reader(text.splitlines()))[1:]])
        self.assertEqual([2, 5], on_order())
        office.click('.page-head button', 'ISBN list')
        bare = wait_until(lambda: b''.join(file.read_bytes() for file in folder.glob('order-Quay-Co-isbn-*.csv')))
        self.assertEqual(f'{isbn(400)},2\r\n{isbn(401)},5\r\n', bare.decode())

        office.go('Goods in')
        office.scan(*[isbn(400)] * 3, isbn(401))
        office.wait_lines([('August 1914', 1), ('=1+1', 3)])
        office.double_click(BOOK, 'Book the delivery')
        office.find('.notice', 'The delivery is booked')
        self.assertEqual([0, 4], on_order())

        office.open('/office?reorder')
        office.run('window.prompt = () => "3"')
        office.find('.reorder button', 'Strike off')
        self.order(other)
        office.click('.reorder button', 'Strike off')
        office.find('.notice', 'has changed meanwhile')
        office.click('.reorder button:not([aria-disabled=true])', 'Strike off')
        wait_until(lambda: on_order() == [0, 1], what='three copies struck off')

    def test_one_save_and_one_version_for_a_book_and_its_supplier(self) -> None:
        office, item = self.office, self.add('Charts')
        office.open_book(item)
        office.fill(supplier='Wharf', publisher='Quay')
        office.save()
        self.assertEqual('Wharf', self.ask('GET', f'/v1/books/{item}/supply')['supplier'])
        self.assertEqual('Quay', self.ask('GET', f'/v1/books/{item}')['publisher'])
        office.fill(supplier='Pier')
        self.ask('PATCH', f'/v1/books/{item}/supply', {'supplier': 'Dock'})
        office.refresh()    # the draft keeps its version
        office.save('Supplier → Dock')
        self.assertEqual('Dock', self.ask('GET', f'/v1/books/{item}/supply')['supplier'])
        self.look('book')

    def test_a_suggestion_is_ordered_once_and_a_typed_number_ends_with_it(self) -> None:
        office, item = self.office, self.add('Tides', stock=2, minimum=3, supplier='Jetty')
        self.addCleanup(self.ask, 'PATCH', f'/v1/books/{item}/supply', {'minimum': 0, 'on_order': 0})
        field = f'quantity-{item}'
        office.open('/office?reorder')
        office.enter(field, '7')
        office.refresh()
        self.assertEqual('7', office.value(field))
        self.order(item)
        office.refresh()
        self.assertEqual('2', office.value(field))
        self.ask('POST', '/v1/supplier-orders', {'lines': [{'item': item, 'quantity': 2}]})
        office.click(f'.reorder:has([name={field}]) .main:not([aria-disabled=true])')
        office.find('.notice', 'nothing was ordered')
        wait_until(lambda: office.value(field) == '0', what='the new suggestion')
        self.assertEqual(2, self.ask('GET', f'/v1/books/{item}/supply')['on_order'])

    def test_a_price_of_0_is_asked_about(self) -> None:
        office, code = self.office, isbn(600)
        self.source.add(code, 'Leaflet')
        self.open_scanner('delivery')
        office.scan(code)
        office.enter('new-topic', 'Free')
        office.enter(f'price-{code}', '0')
        office.click(BOOK)
        office.find('dialog', '“Leaflet” has the price 0')
        self.look('question')
        office.click('dialog button', 'No')
        self.assertEqual([], self.ask('GET', f'/v1/books?isbn={code}')['books'])
        office.click(BOOK)
        office.click('dialog button', 'Yes')
        office.find('.notice', 'The delivery is booked')

    def test_a_book_that_comes_before_its_day(self) -> None:
        office, item = self.office, self.add('Spring Tide', published='2099-04-15', orderable=5)
        number = self.order(item)
        self.ask('POST', '/v1/stock-changes', {'changes': [{'item': item, 'delta': 2}], 'delivery': True})
        office.open(f'/?book={item}')
        office.find('.book-page', 'Pre-order, out on April 15, 2099')
        self.assertEqual([], office.all('.book-page', 'Only 1 left'))
        self.assertRegex(self.shop.get(f'/?book={item}').text, 'PreOrder.*"availabilityStarts":"2099-04-15"')
        self.put_in_cart(item)
        office.find('.line', 'out on April 15, 2099')
        office.open('/?checkout')
        office.find('.bill', 'out on April 15, 2099')

        row = f'.orders [href="?order={number}"]'
        office.open('/office?orders=pack')
        office.find('.notice', f'held back until their books are out: Order {number}')
        self.assertEqual([], office.all(row))
        office.click('.tabs a', 'New')
        office.click(f'[aria-label="Order {number}"]')
        office.click('.selection a')
        office.find('.cases', 'is not out yet')
        self.ask('PATCH', f'/v1/books/{item}', {'published': '2020-04-15'})
        office.open('/office?orders=pack')
        office.find(row)

    def test_customers_find_ask_and_type(self) -> None:
        office = self.office
        self.add('Class Reader', isbn=isbn(500), stock=40)
        self.ask('PATCH', '/v1/settings', {'email': 'shop@books.example'})
        office.open('/?q=Zzyzx+%26+Qqq')
        self.assertEqual('mailto:shop@books.example?subject=Zzyzx%20%26%20Qqq',
                         office.find('.ask a').get_attribute('href'))
        for query in (f'{isbn(500)}51299', f'{isbn(500)}+51299&sort=title', f'{isbn(500)}05'):
            self.assertIn('Class Reader', self.shop.get(f'/?q={query}').text)
        office.open(f'/?q={isbn(500)}51299')
        office.click('.book button')
        office.type('.stepper input', '30\n')
        office.find('.count', '30')
        office.type('.stepper input', '99\n')
        office.find('.stepper', 'Only 40 left')
        office.find('.count', '40')
        self.look('search')

    def test_the_home_page(self) -> None:
        office = self.office
        self.addCleanup(office.resize, 1366, 1100)
        self.ask('PATCH', '/v1/settings', {'welcome': 'Hello.', 'picks': [1, 2, 3], 'new_arrivals': 6})
        office.open('/')
        self.look('home')
        office.click('.top-topics a', 'Shelf 1')
        office.find('h1', 'Shelf 1')
        office.click('.top-topics a', 'More topics')
        office.find('.topics a', 'Shelf 9')
        office.resize(390, 844)
        office.open('/')
        office.find('.book button')
        self.assertLess(office.run('return document.documentElement.scrollHeight'), 5 * 844)
        for steps in ['.whole-list a'], ['.menu summary', '.menu-topics a'], ['.topics a']:
            office.open('/')
            for selector in steps:
                office.click(selector, 'All books' if selector.endswith(' a') else '')
            wait_until(lambda: len(office.all('#list .book')) == 48, what='a whole page of books')


if __name__ == '__main__':
    unittest.main()
