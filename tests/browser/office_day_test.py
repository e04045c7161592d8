"""A day in a shop with mail: the ways in, today's work, the counter, and a book from its pre-order to its parcel."""
import csv
import re
import unittest
import uuid
from typing import Any

from browser import EXPECTED_FAILURES, require_browser
from office import isbn
from owner import Owner
from proxy import Held, Proxy, lost
from support.mail_server import MailServer
from support.shop import TIMEOUT_S, Shop, free_ports, wait_until

SETTINGS = '''[shop]
currency = EUR
[checkout]
payment = later
delivery = pickup 0
delivery = post 3.90 DE
url = https://books.example
[mail]
server = smtp://127.0.0.1:{port}
from = shop@books.example
staff = staff@books.example
alerts = none
'''
CONFIRM = '.action .main:not([aria-disabled=true])'
SELL = '.summary .main:not([aria-disabled=true])'


class Day(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        require_browser()
        if not MailServer.installed():
            raise unittest.SkipTest('there is no aiosmtpd here: apt install python3-aiosmtpd')
        port, = free_ports(1)
        cls.shop = cls.enterClassContext(Shop(1, 1, 1, credentials=True, settings=SETTINGS.format(port=port)))
        cls.shop.make_certificates()
        cls.mail = MailServer(cls.shop.folder, port)
        cls.addClassCleanup(cls.mail.stop)
        cls.mail.start('none')
        cls.shop.start()
        cls.proxy = cls.enterClassContext(Proxy({'/books/': cls.shop.frontend().address}))
        cls.office = cls.enterClassContext(Owner(cls.proxy.page + '/books'))

    def setUp(self) -> None:
        self.proxy.faults.clear()
        self.office.forget()
        self.office.join(self.invite('Ann', role='owner'))

    def tearDown(self) -> None:
        self.assertEqual([], self.office.errors(EXPECTED_FAILURES))
        for order in self.ask('GET', '/v1/orders?status=open')['orders']:
            self.ask('POST', f'/v1/orders/{order["order"]}/cancellation', {})

    def ask(self, method: str, target: str, body: object = None) -> Any:
        headers = {**self.shop.administrator, 'Idempotency-Key': str(uuid.uuid4())}
        answer = self.shop.frontend().request(method, target, body, headers)
        self.assertLess(answer.status, 300, answer.text)
        return answer.json() if answer.body else None

    def link_in(self, text: str) -> str:
        """The link, with the proxy's address."""
        return self.office.page + re.findall(r'/office#/join/\w+', text)[0]

    def invite(self, name: str, **members: str) -> str:
        return self.link_in(self.ask('POST', '/v1/staff', {'name': name, **members})['link'])

    def devices(self, name: str) -> int:
        return next(one['devices'] for one in self.ask('GET', '/v1/staff')['staff'] if one['name'] == name)

    def add(self, title: str, **members: object) -> int:
        book = {'title': title, 'topic': 'Novels', 'cost': 1250, 'stock': 0, **members}
        return self.ask('POST', '/v1/books', book)['id']

    def order(self, line: dict[str, object], **customer: str) -> int:
        body = {'lines': [line], 'delivery': 'pickup', 'payment': 'later', 'customer': customer}
        return self.ask('POST', '/v1/checkouts', body)['order']

    def wait_mail(self, to: str, text: str, count: int = 1) -> str:
        def found() -> list[str]:
            bodies = [mail.get_body(('plain',)).get_content() for mail in self.mail.mails(to)]
            return [body for body in bodies if text in body][count - 1:]
        return wait_until(found, what=f'mail {count} to {to} with "{text}"')[0]

    def test_only_a_press_spends_a_link(self) -> None:
        office, link, anns = self.office, self.invite('Bob', role='staff'), self.devices('Ann')
        office.driver.get(link)
        office.find('.notice', 'You are signed in as Ann.')
        office.look('link-of-another')
        office.click('.main', 'Stay signed in')
        office.find('header', 'Ann')
        self.assertEqual(0, self.devices('Bob'))

        # The page is reloaded while the answer to the press is on its way.
        office.driver.get(link)
        office.find('.join', 'Sign in as Bob')
        held = Held()
        self.addCleanup(held.release)
        self.proxy.faults['POST'].append(held)
        office.click('.join')
        self.assertTrue(held.arrived.wait(TIMEOUT_S))
        office.refresh()
        office.click('.join')
        office.find('header', 'Bob')
        wait_until(lambda: (self.devices('Ann'), self.devices('Bob')) == (anns - 1, 1))

    def test_the_only_owner_comes_back_by_mail(self) -> None:
        office = self.office
        office.click('.notice a', 'Add your e-mail address')
        office.enter('new-email', 'ann@books.example\n')
        office.find('.people', 'can get a link by e-mail')
        office.forget()
        office.open('/office')
        office.type('#email', 'ann\n')
        office.find('.notice', 'This is not an e-mail address')
        office.type('#email', 'ann@books.example\n')
        office.find('.notice', 'a link is on its way')
        office.look('sign-in')
        before = self.devices('Ann')
        office.driver.get(self.link_in(self.wait_mail('ann@books.example', '#/join/')))
        office.find('.join', 'Sign in as Ann')      # a mail scanner gets so far
        self.assertEqual(before, self.devices('Ann'))
        office.click('.join')
        office.find('nav', 'Settings')

    def test_today_leads_to_an_order_and_its_link_is_mailed_again(self) -> None:
        office, line = self.office, {'item': self.add('Emma', stock=5)}
        number = self.order(line, name='Test Müller-Lind', email='lind@mail.example')
        self.ask('POST', f'/v1/orders/{self.order(line, name="Other Reader")}/payment', {})
        office.refresh()
        office.find('.tile.pack', '2')
        office.find('.tile.unpaid', '€12.50\n1 order')
        office.type('[type=search]', 'müller\n')
        office.find('.order-list li')
        self.assertEqual([f'Order {number}'], [link.text for link in office.all('.order-list li a')])
        office.click('.order-list li a')
        self.wait_mail('lind@mail.example', f'#/order/{number}/')
        office.click('button', 'Mail the link again')
        office.find('.notice', 'on its way to the customer')
        self.assertEqual([], office.all('[name=link]'))
        self.wait_mail('lind@mail.example', f'#/order/{number}/', 2)

    def test_today_names_late_books(self) -> None:
        office = self.office
        for title, arrives in ('Missed', '2020-01-01'), ('Soon', '2-4'), ('Slow', '2-9'), ('Far', '2099-01-01'):
            self.order({'item': self.add(title, orderable=1, arrives=arrives), 'wait': True}, name='A Reader')
        for days, late in (0, ['Missed']), (5, ['Missed', 'Soon']):
            office.go('Books')
            office.run(f'const now = Date.now; Date.now = () => now() + {days} * 24 * 3600 * 1000')
            office.go('Today')
            office.find('.orders .pill', 'Late')
            self.assertEqual(late, [link.text for link in office.all('.notice [href^="?book"]')])

    def test_a_counter_sale_is_made_once_and_mails_nobody(self) -> None:
        office, item = self.office, self.add('Kidnapped', stock=4, isbn=isbn(1))
        office.go('Counter')
        office.find('#scan:focus')
        office.scan(isbn(99), isbn(1))
        office.find('.summary', '€12.50')
        office.find('.question', isbn(99))
        self.assertEqual([], office.all(SELL))
        office.click('.scanned .open .remove')
        office.click(SELL, 'Cash')
        office.find('.notice', 'Sold for €12.50 (Cash).')

        # The answer is lost, and the page is reloaded during the repetition.
        office.scan(isbn(1), isbn(1))
        office.find('.summary', '€25.00')
        office.enter('price', '10')
        office.find('.summary', '€20.00')
        office.refresh()
        office.find('.summary', '€20.00')
        office.find(SELL)
        held = Held()
        self.addCleanup(held.release)
        self.proxy.faults['POST'].extend([lost, held])
        office.double_click(SELL, 'Card')
        self.assertTrue(held.arrived.wait(TIMEOUT_S))
        office.refresh()
        office.find('.notice', 'Sold for €20.00 (Card terminal).')
        sales = self.ask('GET', '/v1/orders?sort=newest&limit=2')['orders']
        self.assertEqual([('completed', 2000, 'card'), ('completed', 1250, 'cash')],
                         [(sale['status'], sale['paid'], sale['payments'][0]['method']) for sale in sales])

        # Somebody else gets the last copy first.
        office.scan(isbn(1))
        office.find(SELL)
        later = self.order({'item': item}, name='Quick Reader')
        held = Held()
        self.addCleanup(held.release)
        self.proxy.faults['POST'].append(held)
        office.click(SELL, 'Cash')
        self.assertTrue(held.arrived.wait(TIMEOUT_S))
        office.refresh()
        office.find('.notice.bad', 'not that many copies')
        office.find('.scanned li', 'Kidnapped')

        def noted() -> set[int]:
            return {int(re.findall(r'\d+', mail['Subject'])[0]) for mail in self.mail.mails('staff@books.example')}
        wait_until(lambda: later in noted(), what='the note of the later order')
        self.assertFalse(noted() & {sale['order'] for sale in sales})

    def test_a_delivery_note_names_the_copies_to_put_aside(self) -> None:
        office, file = self.office, self.shop.folder / 'note.csv'
        self.order({'item': self.add('Shirley', orderable=1, isbn=isbn(3)), 'wait': True}, name='Patient Reader')
        file.write_text(f'isbn,quantity\n{isbn(3)},2\n')
        office.upload(file, 'delivery')
        office.click('.confirm button', 'Book the delivery')
        office.find('.put-aside', 'Patient Reader')
        office.open('/office?delivery')
        office.click('button', 'All are put aside')
        wait_until(lambda: not office.all('.put-aside'), what='the end of the list')

    def test_drafts_outlive_their_tab(self) -> None:
        office = self.office
        drafts = (('new', 'title'), ('settings=notice', 'notice'), ('settings=pages', 'title'))
        for query, field in drafts:
            office.open(f'/office?{query}')
            if query == 'settings=pages':
                office.click('button', 'Add another page')
            office.enter(field, 'Größere Mengen')
        office.run('sessionStorage.clear()')    # as closing the tab does
        for query, field in drafts:
            office.open(f'/office?{query}')
            self.assertEqual('Größere Mengen', office.value(field))
        self.assertEqual('grossere-mengen', office.value('name'))

    def test_moving_in(self) -> None:
        office, site = self.office, f'https://127.0.0.1:{self.mail.port}'
        item = self.add('Villette', cover=f'{site}/villette.jpg')
        office.open_book(item)
        office.find('.notice', f'Covers from {site} are not shown.')
        office.click('.notice a', 'Moving in')
        for typed, mistake in (('/a', '“/a” – Write two'), ('/a /?book=1\n\n/a /', '“/a /” – An earlier line')):
            office.enter('redirects', typed)
            office.save('Nothing was saved')
            office.find('.invalid', mistake)
        office.fill(cover_origins=site, redirects=f'From,To\n"/a,b","?book=1"\n/products/* {office.page}/?book=2')
        office.save()
        office.look('moving')
        saved = self.ask('GET', '/v1/settings')
        self.assertEqual([site], saved['cover_origins'])
        self.assertEqual([{'from': '/a,b', 'to': '/?book=1'}, {'from': '/products/*', 'to': '/?book=2'}],
                         saved['redirects'])
        self.ask('PATCH', '/v1/settings', {'cover_origins': []})

    def pre_order(self, item: int) -> None:
        office = self.office
        office.open_book(item)
        office.enter('orderable', '1')
        office.run('arguments[0].value = "2099-04-15"; arguments[0].dispatchEvent(new Event("input"))',
                   office.find('#out-on'))
        office.save()
        office.open(f'/?book={item}')
        office.find('main', 'Pre-order, out on April 15')
        office.click('.actions .button')
        office.open('/?checkout')
        office.click('[value=post]')
        office.fill(name='First Reader', email='first@mail.example', line1='Ring 1', postal_code='53111', city='Bonn')
        office.find('main', 'April 15')
        office.click('.summary button:enabled', '16.40')
        self.wait_mail('first@mail.example', 'April 15')
        wait_until(lambda: office.stored('orders', '/books/'), what='the order')

    def supplier_list(self) -> list[tuple[str, str]]:
        folder = self.shop.folder / 'downloads'
        self.office.driver.execute_cdp_cmd('Browser.setDownloadBehavior',
                                           {'behavior': 'allow', 'downloadPath': str(folder)})
        self.office.go('Reorder')
        self.office.click('.reorder .main:not([aria-disabled=true])', 'Ordered')
        text = wait_until(lambda: ''.join(file.read_text('utf-8-sig') for file in folder.glob('*.csv')))
        return [(row['isbn'].replace('-', ''), row['quantity']) for row in csv.DictReader(text.splitlines())]

    def test_from_the_pre_order_to_the_parcel(self) -> None:
        office, item = self.office, self.add('Spring Tide', isbn=isbn(2))
        self.pre_order(item)

        # The web shop has no copy left to offer, but the staff can still take an order.
        office.open('/office?order=new')
        office.type('#scan', f'{isbn(2)}\n')
        office.find('.notice', 'the whole order waits')
        office.fill(name='Second Reader', email='second@mail.example')
        office.click(CONFIRM, 'Place the order')
        office.find('.order .bill', '1 on back order · Apr 15, 2099')
        self.assertEqual([], office.all('.next-step button', 'Hand over'))
        first, second = (order['order'] for order in self.ask('GET', '/v1/orders?needs=books')['orders'])
        self.assertEqual([(isbn(2), '2')], self.supplier_list())

        office.go('Goods in')
        office.scan(isbn(2))
        office.click(SELL, 'Book the delivery')
        office.find('.put-aside tr:only-child', f'First Reader\nOrder {first}')
        self.wait_mail('first@mail.example', 'is complete:')
        office.click('.put-aside a')
        office.find('.history', 'Arrived: 1 × Spring Tide · all books are here')
        office.click('button', 'Mark as paid')
        office.click(CONFIRM)
        office.click('.next-step .main:not([aria-disabled=true])', 'Ship')
        office.enter('tracking', '00340434\n')
        office.find('.pill', 'Shipped')
        self.wait_mail('first@mail.example', '00340434')

        # The second copy is paid, and never comes.
        self.ask('POST', f'/v1/orders/{second}/payment', {})
        office.open_book(item)
        office.click('button', 'The book will not come')
        office.look('never')
        office.click(CONFIRM, 'Yes, take it out')
        office.click('.notice a', 'To refund')
        office.find('.order-list li', 'Second Reader')
        office.find('.list-sum', '€12.50')
        self.assertEqual('cancelled', self.ask('GET', f'/v1/orders/{second}')['status'])


if __name__ == '__main__':
    unittest.main()
