"""The checkout, used as a customer uses it: whatever happens between the cart and the refund, there is one order."""
import contextlib
import json
import signal
import unittest
import uuid
from pathlib import Path

from browser import EXPECTED_FAILURES, Browser, Relay, require_browser
from packages import axe_script
from proxy import Held, Proxy, lost, page, problem
from support.http import accepts, request
from support.shop import TIMEOUT_S, Shop, free_ports, wait_until
from support.stripe import StripeStandIn

BOOKS = Path(__file__).with_name('books.csv')
LEDGER, BREAD = 1, 3
PATH = '/books/'
SETTINGS = '''
[shop]
name = Harbour Books
currency = EUR
locale = en-IE
[checkout]
payment = later, stripe
delivery = pickup 0
delivery = post 3.90 DE AT
delivery = post 9.90 US
tax = books 7
tax = books 0 US
url = {url}
terms-url = {url}/terms
privacy-url = {url}/privacy
seller = Harbour Books
seller = 1 Quay Street
tax-number = DE000000000
bank-details = IBAN DE00 0000 0000 0000 0000 00
pickup = At the counter, Monday to Saturday
copies-max = 3
unpaid-per-client-max = 0
open-per-client-max = 0
'''
ADDRESS = {'line1': '2 Sample Road', 'postal_code': '10115', 'city': 'Berlin'}
BUTTON = '.summary > button:enabled'


class Checkout(unittest.TestCase):
    """The browser reaches two frontends through a proxy, under a path, and a load balancer."""

    @classmethod
    def setUpClass(cls):
        require_browser()
        relay_port, = free_ports(1)
        cls.balancer = f'127.0.0.1:{relay_port}'
        cls.proxy = cls.enterClassContext(Proxy({PATH: cls.balancer}))
        settings = SETTINGS.format(url=cls.proxy.page + PATH.rstrip('/'))
        cls.shop = cls.enterClassContext(
            Shop(1, 1, 2, arguments=[f'--catalog-file={BOOKS}'], settings=settings, credentials=True))
        cls.frontends = cls.shop.of('frontend')
        cls.relay = Relay(relay_port, [frontend.address for frontend in cls.frontends])
        cls.addClassCleanup(cls.relay.close)
        cls.stripe = cls.enterClassContext(StripeStandIn(events=[f'http://{cls.balancer}/v1/stripe/events']))
        cls.shop.arguments += cls.stripe.options(cls.shop.folder)
        cls.shop.start()
        cls.browser = cls.enterClassContext(Browser(cls.proxy.page + PATH.rstrip('/')))

    def setUp(self):
        self.proxy.faults.clear()
        self.browser.forget()
        self.email = f'{uuid.uuid4().hex[:8]}@example.com'
        self.stock_before = self.stock()
        self.sessions_before = len(self.stripe.sessions())

    def staff(self, method, target, body=None):
        headers = {**self.shop.administrator, 'Idempotency-Key': str(uuid.uuid4())}
        answer = request(self.balancer, method, target, body, headers, repeat=True)
        self.assertLess(answer.status, 300, answer.text)
        return answer.json() if answer.body else None

    def stock(self):
        return self.staff('GET', f'/v1/books/{BREAD}')['stock']

    def change_book(self, change, undo):
        self.staff('PATCH', f'/v1/books/{BREAD}', change)
        self.addCleanup(self.staff, 'PATCH', f'/v1/books/{BREAD}', undo)

    def orders(self):
        return self.staff('GET', f'/v1/orders?email={self.email}')['orders']

    def sessions(self):
        return self.stripe.sessions()[self.sessions_before:]

    def add_to_cart(self, book):
        self.browser.open(f'/?book={book}')
        self.browser.click('.actions .button', 'Add to cart')
        self.browser.click('.actions a', 'Go to the cart')

    def fill_form(self, payment, delivery='post'):
        browser = self.browser
        browser.click('.summary a', 'Go to checkout')
        browser.type('#name', 'Test Customer')
        browser.type('#email', self.email)
        browser.click(f'[value={delivery}]')
        for field, text in ADDRESS.items() if delivery == 'post' else ():
            browser.type(f'#{field}', text)
        browser.click(f'[value={payment}]')

    def to_button(self, payment, name='Test Customer'):
        """One book is in the cart, the form is filled in, and the quote has come. Storing is faster than typing."""
        line = {'item': BREAD, 'title': 'Bread for Sunday', 'cost': 2950, 'quantity': 1}
        form = {'name': name, 'email': self.email, 'delivery': 'post', 'payment': payment,
                **ADDRESS, 'line2': '', 'state': '', 'country': 'DE'}
        self.browser.store(f'bookstored:{PATH}cart', {'key': uuid.uuid4().hex, 'lines': [line]})
        self.browser.run('sessionStorage.setItem(...arguments)', f'bookstored:{PATH}form', json.dumps(form))
        self.browser.open('/?checkout')
        self.browser.find(BUTTON, '€33.40')

    def to_stripe(self):
        self.to_button('stripe')
        self.browser.click(BUTTON)
        self.browser.find('[value=cancel]')

    def storage(self):
        return self.browser.run('return JSON.stringify([{...localStorage}, {...sessionStorage}])')

    def the_order(self, total=3340):
        """The page shows the only order of this customer, and the browser has forgotten the customer."""
        self.browser.find('.order .bill .sum', f'€{total / 100:.2f}')
        order, = self.orders()
        self.assertEqual(total, order['total'])
        self.assertTrue(self.browser.driver.current_url.endswith(f'{PATH}#/order/{order["order"]}/{order["key"]}'))
        self.assertEqual([order['order']], [known['order'] for known in self.browser.stored('orders', PATH)])
        self.assertEqual([], self.browser.stored('cart', PATH)['lines'])
        self.assertNotIn(self.email, self.storage())
        return order

    @contextlib.contextmanager
    def paused(self, role):
        self.shop[role, 0].signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.shop[role, 0].signal(signal.SIGCONT)

    def test_without_order_servers_the_pages_say_so_and_keep_the_form(self):
        browser = self.browser
        self.to_button('later')
        self.shop.kill('order', 0)
        try:
            wait_until(lambda: not self.frontends[0].ready() and not self.frontends[1].ready())
            browser.refresh()
            browser.find('.summary .notice', 'cannot take orders just now.\nYour cart and your details are kept')
            browser.find('.summary > button:disabled', '€33.40')
        finally:
            self.shop.restart('order', 0)
        browser.find(BUTTON)
        self.shop.kill('order', 0)
        try:
            browser.click(BUTTON)
            browser.find('.summary .notice', 'cannot take orders just now.\nYour order is not confirmed yet')
            browser.open('/#/order/1/key')
            browser.find('.order .notice', 'cannot show orders just now')
            browser.open('/?checkout')
        finally:
            self.shop.restart('order', 0)
        self.the_order()

    def reload(self):
        self.browser.refresh()

    def kill_frontend(self):
        """Kills the frontend that serves the browser. It starts again as the second choice."""
        serving, other = self.frontends
        wait_until(lambda: accepts(other.address), what='the other frontend')
        self.frontends.reverse()
        self.relay.addresses = [other.address, serving.address]
        serving.kill()
        serving.start()

    def press_in_spite_of(self, mishap):
        """The mishap comes before the shop has decided, and again before its answer has reached the browser."""
        held = Held()
        self.addCleanup(held.release)
        self.browser.find(BUTTON, 'pay €33.40')
        self.proxy.keys.clear()

        def withheld(forward):
            answer = forward()
            if answer[0] < 300:
                held(lambda: answer)
            return page(502)(forward)
        # No attempt succeeds before the second mishap is over. The page would leave for Stripe during its reload.
        self.proxy.faults['POST'].extend([lost] + [withheld] * 1000)
        with self.paused('order'):
            self.browser.click(BUTTON)
            wait_until(lambda: any(self.proxy.keys), what='the first attempt')
            mishap()
        self.assertTrue(held.arrived.wait(TIMEOUT_S))
        mishap()
        self.proxy.faults.clear()
        held.release()

    def from_cart_to_refund(self, payment, step):
        """`step` is the mishap that follows each step."""
        browser = self.browser
        self.add_to_cart(BREAD)
        step()
        self.fill_form(payment)
        step()
        browser.find('.bill', 'Shipping\n€3.90\nTotal\n€33.40\nIncludes 7% tax\n€2.19')
        self.assertEqual([], browser.all('.test-mark'))     # the key is a live one
        self.press_in_spite_of(step)
        if payment == 'stripe':
            browser.find('[value=cancel]')
            step()
            with self.paused('catalog'):
                browser.click('[value=pay]')
                browser.find('h1', 'Confirming your payment')
                step()
        order = self.the_order()
        self.assertEqual({'name': 'Test Customer', 'email': self.email, 'address': {**ADDRESS, 'country': 'DE'}},
                         order['customer'])
        self.assertEqual(self.stock_before - 1, self.stock())
        step()
        self.ship_and_refund(order, step)
        self.assertEqual((1, self.stock_before), (len(self.orders()), self.stock()))
        self.assertEqual(1 if payment == 'stripe' else 0, len(self.sessions()))
        if payment == 'stripe':
            refunds = wait_until(lambda: self.sessions()[0]['refunds'], what='the refund at Stripe')
            self.assertEqual([2950], [refund['amount'] for refund in refunds])
        self.assertEqual([], browser.errors(EXPECTED_FAILURES))

    def ship_and_refund(self, order, step):
        browser, path = self.browser, f'/v1/orders/{order["order"]}'
        if order['payment'] == 'unpaid':
            browser.find('.fact', 'Please transfer €33.40 to:\nIBAN DE00')
            browser.find('.fact', 'The order is cancelled unless it is paid by')
            self.staff('POST', path + '/payment')
        self.staff('POST', path + '/shipment', {'tracking': 'RR123456785DE'})
        step()
        self.reload()
        browser.find('.states', 'Shipped\nPaid')
        browser.find('.fact', '2 Sample Road\n10115 Berlin\nGermany\nTracking: RR123456785DE')
        self.staff('POST', path + '/returns', {'refund': 2950})
        step()
        self.reload()
        browser.find('.states', 'Partly refunded')
        browser.find('.bill li', '1 returned')
        browser.find('.bill .refunded', '-€29.50')

    def test_paying_later_with_a_reload_at_each_step(self):
        self.from_cart_to_refund('later', self.reload)

    def test_paying_later_with_a_killed_frontend_at_each_step(self):
        self.from_cart_to_refund('later', self.kill_frontend)

    def test_stripe_with_a_reload_at_each_step(self):
        self.from_cart_to_refund('stripe', self.reload)

    def test_stripe_with_a_killed_frontend_at_each_step(self):
        self.from_cart_to_refund('stripe', self.kill_frontend)

    def test_only_an_answer_of_the_shop_ends_the_repetitions(self):
        self.to_button('later')
        self.proxy.keys.clear()
        held = Held()
        self.addCleanup(held.release)
        unavailable = [problem(503, f'urn:bookstored:{kind}') for kind in ('not-done', 'outcome-unknown')]
        self.proxy.faults['POST'].extend([lost, problem(429), *unavailable, page(200, '{}', 'application/json'), held])
        self.browser.run('const button = document.querySelector(arguments[0]); button.click(); button.click()', BUTTON)
        self.browser.find('[role=status]', 'You will buy only once')
        held.release()
        order = self.the_order()
        self.assertEqual([order['key']] * 6, [key for key in self.proxy.keys if key])

    def test_a_refused_repetition_keeps_the_key(self):
        self.to_button('later')
        self.proxy.faults['POST'].extend([lost, problem(403)])
        self.browser.click(BUTTON)
        self.browser.find('[role=alert]', 'did not accept this attempt.')
        self.browser.click(BUTTON)
        self.the_order()

    def test_a_limit_that_has_ended_refuses_no_longer(self):
        self.to_button('later')
        self.addCleanup(self.staff, 'PATCH', '/v1/settings', {'copies_max': 3})
        self.staff('PATCH', '/v1/settings', {'copies_max': 1})
        self.browser.open('/?cart')
        self.browser.click('.stepper button', '+')
        self.browser.open('/?checkout')
        self.browser.click(BUTTON, '€62.90')
        self.browser.find('[role=alert]', 'The shop has reached a limit')
        self.staff('PATCH', '/v1/settings', {'copies_max': 2})
        self.browser.click(BUTTON)
        self.the_order(6290)

    def test_other_details_after_a_lost_answer_do_not_order_again(self):
        self.to_button('later')
        self.proxy.faults['POST'].extend([lost, problem(400)])
        self.browser.click(BUTTON)
        self.browser.find('[role=alert]', 'Not this time.')
        self.browser.type('#city', 'Potsdam')
        self.browser.click(BUTTON)
        self.browser.find('[role=alert]', 'may have become an order')
        self.assertEqual(1, len(self.orders()))

    def test_a_checkout_that_the_shop_may_have_forgotten_is_not_repeated(self):
        self.to_button('later')
        self.proxy.faults['POST'].extend([page(502)] * 100)
        self.browser.click(BUTTON)
        self.browser.find('[role=status]', 'You will buy only once')
        self.browser.open('/healthz')
        attempt = self.browser.stored('attempt', PATH)
        self.browser.store(f'bookstored:{PATH}attempt', {**attempt, 'since': attempt['since'] - 23 * 3_600_000})
        self.browser.open()
        self.browser.find('[role=alert]', 'Ask it whether you have bought these books')
        self.assertIsNone(self.browser.stored('attempt', PATH))

    def test_a_changed_price_is_shown_and_asked_again(self):
        self.to_button('later')
        self.change_book({'cost': 3100}, undo={'cost': 2950})
        self.browser.click(BUTTON, '€33.40')
        self.browser.find('[role=alert]', 'The total is now €34.90 instead of €33.40')
        self.browser.find('.bill li', 'The price was €29.50')
        self.assertEqual([], self.orders())
        self.browser.click(BUTTON, '€34.90')
        self.the_order(3490)

    def test_sold_out_meanwhile(self):
        self.add_to_cart(LEDGER)
        self.add_to_cart(BREAD)
        self.fill_form('stripe', 'pickup')
        self.browser.find(BUTTON, '€48.00')
        self.change_book({'delta': -self.stock_before}, undo={'delta': self.stock_before})
        self.browser.click(BUTTON)
        self.browser.find('[role=alert]', 'Nothing was ordered.\n“Bread for Sunday” is sold out.')
        self.assertEqual(([], [], []), (self.orders(), self.sessions(), self.browser.all(BUTTON)))
        self.browser.click('button', 'Continue with what is left')
        self.browser.click('[value=later]')
        self.browser.click(BUTTON, '€18.50')
        self.assertNotIn('address', self.the_order(1850)['customer'])
        self.browser.find('.fact', 'Please pay €18.50 when you collect the books')
        self.browser.find('.fact', 'At the counter, Monday to Saturday')

    def test_the_page_asks_before_the_customer_has_to_wait(self):
        browser = self.browser
        self.to_button('later')
        self.change_book({'stock': 0, 'orderable': 1, 'arrives': '2-4'},
                         undo={'stock': self.stock_before, 'orderable': 0})
        browser.click(BUTTON)
        browser.find('[role=alert]', 'Nothing was ordered.\nA copy that you wanted has just been sold.')
        browser.find('.bill li', 'To order, 2 to 4 days')
        self.assertEqual([], self.orders())
        browser.click(BUTTON)
        self.assertEqual(1, self.the_order()['lines'][0]['waiting'])
        browser.find('.states', 'Waiting for books')
        browser.find('.bill li', 'To order, 2 to 4 days')
        browser.click('button', 'Withdraw from contract here')
        browser.click('button', 'Confirm withdrawal')
        browser.find('.states', 'Cancelled')

    def test_the_form_follows_the_country_and_names_its_mistakes(self):
        browser = self.browser
        self.add_to_cart(BREAD)
        for _ in range(3):
            browser.click('[aria-label="One copy more"]')
        browser.find('.summary', 'at most 3 copies')
        browser.click('[aria-label="One copy less"]')
        self.fill_form('later')
        browser.find('#country').send_keys('United')
        browser.find('.option', 'Shipping\n€9.90')
        browser.type('#email', 'nobody@example')
        browser.type('#line2', '東' * 67)
        browser.type('#postal_code', '1')
        browser.click(BUTTON, '€98.40')
        browser.find('#postal_code + .mistake', 'it looks like 12345')
        browser.find('#line2 + .mistake', 'This is too long.')
        browser.find('#email:focus + .mistake', 'such as name@example.com')
        browser.find('#state + .mistake', 'Please fill this in.')
        self.assertEqual([], browser.all('.bill', 'tax'))
        browser.type('#postal_code', '10115')
        browser.type('#state', 'NY')
        browser.type('#line2', 'Yard')
        browser.type('#email', self.email + '\n')
        self.assertIsNone(browser.stored('attempt', PATH))
        links = [link.get_attribute('href') for link in browser.all('.legal a, footer a')]
        self.assertEqual([browser.page + path for path in ['/terms', '/privacy'] * 2 + ['/?withdraw']], links)
        browser.find('footer', '1 Quay Street\nTax number: DE000000000')
        browser.click(BUTTON)
        self.assertEqual('NY', self.the_order(9840)['customer']['address']['state'])
        browser.find('.fact', 'Yard\nBerlin, NY 10115\nUnited States')

    def test_a_hostile_name_stays_text_in_any_browser_with_the_link(self):
        browser, name = self.browser, '<img src=x onerror="document.title=1">&amp;\'</p>' + 'W' * 120
        self.to_button('later', name)
        browser.click(BUTTON)
        order = self.the_order()
        link = f'/#/order/{order["order"]}/{order["key"]}'
        browser.forget()
        browser.open(link)
        browser.find('.fact', f'{name}\n{self.email}')
        self.assertEqual([], browser.all('main img'))
        self.assertTrue(browser.run('return document.documentElement.scrollWidth <= innerWidth'))
        asked = browser.run('return performance.getEntriesByType("resource").map(entry => entry.name)')
        self.assertNotIn(order['key'], json.dumps(asked) + self.storage())
        self.assertEqual([], browser.errors())

        self.staff('POST', f'/v1/orders/{order["order"]}/cancellation')
        self.staff('DELETE', f'/v1/orders/{order["order"]}/customer')
        self.reload()
        self.assertEqual('Cancelled\nThis order is cancelled. Please do not pay for it.', browser.find('.facts').text)
        for broken in (link[:-1], link + '%E2%82%AC', link + '%'):
            browser.open('/healthz')
            browser.open(broken)
            browser.find('main', 'This link opens no order')

    def test_back_from_stripe_and_paying_after_all(self):
        self.to_stripe()
        self.browser.back()
        self.browser.click('.summary a', 'Pay €33.40')
        self.browser.click('[value=cancel]')
        self.browser.find('main', 'The books are held for you until')
        self.browser.click('.top a', 'Cart')
        self.browser.click('.summary a', 'Go to checkout')
        self.browser.click('.summary a', 'Pay €33.40')
        self.browser.click('[value=pay]')
        self.the_order()
        self.assertEqual(1, len(self.sessions()))

    def test_the_last_copy_a_changed_cart_and_a_withdrawal(self) -> None:
        browser = self.browser
        self.change_book({'stock': 1, 'variant': 'signed'}, undo={'stock': self.stock_before, 'variant': None})
        self.to_stripe()
        browser.open(f'/?book={BREAD}')
        browser.find('.book-page .stock', 'Only 1 left')
        self.add_to_cart(LEDGER)
        browser.find('.line-title', 'Bread for Sunday (signed)')
        self.assertEqual([], browser.all('.stock.none'))
        browser.click('.summary a', 'Go to checkout')
        browser.click('[value=later]')
        browser.type('#email', 'zq@bücher.example')
        self.email = 'zq@xn--bcher-kva.example'
        browser.type('#note', 'Ring twice')
        browser.click(BUTTON, 'obligation to pay €51.90')
        order = self.the_order(5190)
        self.assertEqual(('Ring twice', 'expired'), (order['customer']['note'], self.sessions()[0]['status']))
        browser.find('.bill li', '(signed)')

        path = f'/v1/orders/{order["order"]}'
        self.staff('POST', path + '/payment', {'amount': 5000})
        invoice = self.staff('POST', path + '/invoices', {})['number']
        self.reload()
        browser.find('.fact', 'Please transfer €1.90')
        browser.click('footer a', 'Withdraw from contract here')
        browser.click('.orders a', '€51.90')
        browser.click('button', 'Withdraw from contract here')
        self.proxy.faults['POST'].append(lost)
        browser.click('button', 'Confirm withdrawal')
        browser.find('.fact', 'The shop received your withdrawal on')
        self.assertEqual(['withdrawn'], self.staff('GET', path)['flags'])
        browser.click('button', f'Invoice {invoice}')
        self.assertRegex(browser.sheets()[0], f'Test Customer.*{invoice}.*€51.90')
        self.assertEqual([], browser.errors(EXPECTED_FAILURES))

    def test_giving_up_at_stripe_and_paying_later(self):
        self.to_stripe()
        self.browser.click('[value=cancel]')
        self.proxy.faults['DELETE'].append(problem(503))
        self.browser.click('button', 'Cancel and change the order')
        self.browser.find('[role=alert]', 'has not confirmed the cancellation')
        self.browser.click('button', 'Cancel and change the order')
        self.browser.find('[role=status]', 'The payment is cancelled')
        self.assertEqual(self.stock_before, self.stock())
        self.browser.click('[value=later]')
        self.browser.click(BUTTON, 'obligation to pay €33.40')
        self.the_order()
        self.assertEqual(['expired'], [session['status'] for session in self.sessions()])

    def use_code(self):
        self.staff('PATCH', '/v1/settings', {'codes': [{'code': 'FIVE', 'amount': 501}]})
        self.addCleanup(self.staff, 'PATCH', '/v1/settings', {'codes': []})
        self.browser.refresh()
        self.browser.type('#code', 'five\n')
        self.browser.find('.bill', 'FIVE')

    def use_card(self, amount):
        code = f'BCDFGHJKLNPR{amount}'
        card = self.staff('POST', '/v1/gift-cards', {'code': code, 'amount': amount})
        self.browser.click('[name=has_gift_card]')
        self.browser.type('#gift_card', code + '\n')
        self.browser.find('.bill', code[-4:])
        return card

    def test_a_gift_card_pays_what_the_page_says_and_gets_it_back(self):
        browser = self.browser
        self.to_button('stripe')
        card = self.use_card(4000)
        browser.find(BUTTON, '€33.40 by gift card')
        self.staff('POST', f'/v1/gift-cards/{card["card"]}/movements', {'amount': -3000, 'method': 'cash'})
        browser.click(BUTTON)
        browser.find('[role=alert]', 'It now pays €10.00, and €23.40 remains to pay')
        self.assertEqual([], browser.all('.gift-card', '€40.00'))
        self.assertEqual(([], []), (self.orders(), self.sessions()))

        browser.click(BUTTON, '€23.40')
        browser.click('[value=cancel]')
        browser.click('.single a.main', 'Pay €23.40')
        browser.click('[value=pay]')
        order = self.the_order()
        self.staff('POST', f'/v1/orders/{order["order"]}/cancellation', {})
        browser.refresh()
        browser.find('.fact', f'€10.00 went back onto your gift card …{card["last4"]}')
        browser.find('.fact', '€23.40 goes back the way you paid')

    def test_a_second_tab_has_the_code_and_the_card(self):
        browser = self.browser
        self.to_button('later')
        self.use_code()
        card = self.use_card(1000)
        first = browser.driver.current_window_handle
        browser.driver.switch_to.new_window('tab')
        try:
            browser.open('/?checkout')
            browser.find('.bill', 'FIVE')
            browser.find('.bill', card['last4'])
            browser.click('button', 'Remove the gift card')
        finally:
            browser.driver.close()
            browser.driver.switch_to.window(first)
        browser.find(BUTTON, '€28.39')

    def test_an_embargo_is_named_before_paying_and_allows_a_cancellation(self):
        browser = self.browser
        self.change_book({'published': '2099-04-15'}, {'published': ''})
        self.staff('PATCH', '/v1/settings', {'withdrawal': False})
        self.addCleanup(self.staff, 'PATCH', '/v1/settings', {'withdrawal': True})
        self.to_button('later')
        browser.find('.confirm .notice', '15 April 2099. We hold the whole order')
        browser.click(BUTTON)
        browser.click('.withdrawal button', 'Cancel the order')
        browser.click('.withdrawal .main')
        browser.find('.states', 'Cancelled')

    def test_a_delayed_payment_holds_the_books_until_it_fails(self):
        self.to_button('stripe')
        self.use_code()
        self.browser.click(BUTTON, '€28.39')
        self.browser.find('[value=cancel]')
        payment_url = self.browser.driver.current_url
        self.browser.click('[value=cancel]')
        self.browser.find('.single .bill')
        self.assertTrue(self.stripe.act(payment_url, 'pay', 'delayed'))
        self.browser.click('button', 'Cancel and change the order')
        self.browser.find('h1', 'Confirming your payment')
        self.assertEqual([], self.browser.stored('cart', PATH)['lines'])
        self.assertNotIn(self.email, self.storage())
        self.browser.run('window.clock = Date.now; let hours = 0; Date.now = () => clock() + ++hours * 3600000')
        self.browser.find('button', 'Check the payment again')      # the page has stopped asking
        self.browser.run('Date.now = clock')
        self.assertTrue(self.stripe.act(payment_url, 'settle', 'failed'))
        self.browser.click('button', 'Check the payment again')
        self.browser.find('[role=alert]', 'Your bank has refused the payment')
        self.browser.find(BUTTON, '€24.49')
        self.assertEqual([], self.browser.all('.bill .stock.low'), 'no price has changed')

    def test_paying_without_coming_back(self):
        self.to_stripe()
        self.stripe.pay(self.browser.driver.current_url)
        self.browser.open()
        self.browser.click('[role=status] a', 'Order ')
        self.the_order()

        checkout = self.sessions()[0]['checkout']
        self.browser.forget()
        self.browser.open(f'/#/checkout/{checkout}')
        self.browser.find('main', f'ask the shop about checkout {checkout}')

    def test_accessibility(self):
        axe, browser = axe_script(), self.browser

        def check():
            self.assertEqual([], browser.violations(axe))
        self.to_button('stripe')
        browser.type('#city', ' ')
        browser.click(BUTTON)
        browser.find('.mistake')
        check()
        browser.type('#city', 'Berlin')
        browser.click(BUTTON)
        browser.click('[value=cancel]')
        browser.find('.single .bill')
        check()
        browser.click('.summary a', 'Pay')
        browser.click('[value=pay]')
        self.the_order()
        check()


class StripeIsDown(unittest.TestCase):
    def test_the_customer_pays_otherwise_and_comes_back_from_the_receipt(self):
        require_browser()
        books = [{'title': 'Last Copy', 'topic': 'Sea', 'cost': 1000, 'stock': 1}]
        shop = self.enterContext(Shop(1, 1, 1, books=books, settings=SETTINGS.format(url='https://books.example')))
        with StripeStandIn(live=False) as stripe:
            shop.arguments += stripe.options(shop.folder)
            shop.start()
        browser = self.enterContext(Browser(f'http://{shop.frontend().address}'))
        browser.open('/?book=1')
        browser.click('.actions .button', 'Add to cart')
        browser.open('/?checkout')
        browser.type('#name', 'Test Customer')
        browser.type('#email', 'customer@example.com')
        browser.click('[value=stripe]')
        browser.find('.test-mark', 'no money moves')
        browser.click(BUTTON, '€10.00')
        browser.find('[role=alert]', 'Online payment does not work at the moment.')
        self.assertEqual(1, shop.get('/v1/books/1').json()['stock'])
        browser.click('[value=later]')
        wait_until(lambda: not browser.all('.test-mark'), what='a payment that is no test')
        browser.click(BUTTON, '€10.00')
        browser.click('.order button', 'Receipt')
        self.assertIn('Last Copy', browser.sheets()[0])
        browser.back()
        browser.find('.fact', 'How to pay')
        browser.click('.withdrawal button')
        browser.click('.withdrawal .main')
        browser.find('.fact [role=status]')
        wait_until(lambda: not browser.all('.fact', 'How to pay'), what='an order that asks for no money')


if __name__ == '__main__':
    unittest.main()
