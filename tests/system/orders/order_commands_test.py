"""bookstorectl's commands for orders, and the limits for clients behind a proxy, in a running shop with a checkout."""
import json
import subprocess
import unittest

from support.shop import BIN, TIMEOUT_S, Shop

SETTINGS = '''[frontend]
client-header = X-Forwarded-For
[checkout]
payment = later
delivery = post 3.90 DE
delivery = pickup 0
tax = books 7
unpaid-per-client-max = 1
'''
ANY_INVOICE = '--confirm=incomplete-invoice'
BOOKS = [{'id': 1, 'title': 'Tides', 'topic': 'sea', 'cost': 750, 'stock': 100}]


class OrderCommands(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.shop = cls.enterClassContext(Shop(1, 1, 1, SETTINGS, books=BOOKS, credentials=True))
        cls.shop.start()

    def ctl(self, *arguments, status=0, staff=True):
        token = [f'--admin-secret-file={self.shop.admin_secret_file}'] if staff else []
        command = [BIN / 'bookstorectl', f'--config={self.shop.config}', f'--timeout={TIMEOUT_S}', *token]
        done = subprocess.run([*command, *map(str, arguments)], capture_output=True, text=True, timeout=2 * TIMEOUT_S)
        self.assertEqual(status, done.returncode, done.stderr)
        return done.stdout + done.stderr

    def check_out(self, forwarded_for, email='test@books.example'):
        customer = {'name': 'Test', 'email': email,
                    'address': {'line1': 'Quay 1', 'line2': 'Shed 2', 'city': 'Kiel', 'country': 'DE'}}
        body = {'lines': [{'item': 1, 'quantity': 2}], 'customer': customer, 'delivery': 'post'}
        return self.shop.post('/v1/checkouts', body, headers={'X-Forwarded-For': forwarded_for})

    def test_an_order_from_its_payment_to_its_erasure(self):
        number = self.check_out('192.0.2.1', 'a+b@books.example').json()['order']
        mine = '--email=a+b@books.example'
        self.assertRegex(self.ctl('orders', '--unpaid', mine), rf'\n +{number} .* open, unpaid +post +18\.90 +Test\n$')
        self.assertIn('Test, Quay 1, Bonn, Germany\n', self.ctl('customer', number, 'line2=', 'city=Bonn'))
        self.assertIn('open, paid\n', self.ctl('paid', number))
        self.assertIn('completed, paid\n', self.ctl('ship', number, '--tracking=1Z'))
        self.assertIn('tracking  2Z\n', self.ctl('ship', number, '--correct', '--tracking=2Z'))
        self.ctl('cancel', number, status=1)
        self.assertRegex(self.ctl('order', number), r'7 % tax +1\.24\n')
        for _ in range(2):
            self.ctl('return', number, '1:1', '--refund=7.50', '--key=once')
        self.ctl('return', number, '--money-only', '--refund=3.90')
        self.assertRegex(self.ctl('order', number),
                         r'(?s)Tides \(1 returned\).*new total +7\.50\n.*refunded +11\.40\n')
        self.assertRegex(self.ctl('sales', '--by=tax', '--from=2020-01-01', status=1), '1,?100')
        self.assertIn('1 of item 1 returned, refund 7.50, bank, by alice\n', self.ctl('journal', f'--order={number}'))
        self.ctl('erase', number)
        self.assertNotIn('customer', json.loads(self.ctl('--output=json', 'order', number)))
        self.assertEqual('no such orders\n', self.ctl('orders', mine))
        self.assertEqual('every payment has its order\n', self.ctl('payments'))

    def test_an_order_from_the_telephone_is_mended_and_invoiced(self) -> None:
        entered = ['sell', '1x3', 'name=Ann', 'phone=0123', 'note=A gift', '--delivery=pickup', '--key=' + 'k' * 20]
        number = json.loads(self.ctl('--output=json', *entered))['order']
        for arguments, expected in (
                (entered, f'^Order {number} .*phone +0123\n +note +A gift\n'),
                (['orders', '--find=ANN'], f'CUSTOMER\n +{number} [^\n]*Ann\n$'),
                (['slip', '--to-pack'], 'Ann.*Tides'),
                (['ready', number], 'open, unpaid, ready\n'),
                (['invoice', number, 'name=School', 'tax_number=DE9', ANY_INVOICE], r'School.*DE9.*-0001.*22\.50'),
                (['return', number, '1'], r'credit +\d+-0002, -7\.50\n.*customer owes +15\.00\n'),
                (['paid', number, '--amount=10.00', '--method=cash'], r'open, unpaid.*customer owes +5\.00\n'),
                (['paid', number, '--amount=50.00'], r'overpaid.*shop owes +45\.00\n'),
                (['paid', number, '--undo'], r'customer owes +5\.00\n'),
                (['sales', '--by=method'], 'METHOD'),
                (['receipt', number], r'Tides.*5\.00'),
                (['set', 1, 'tax_class=boks'], "warning: the shop has no tax class 'boks'.*it has books"),
                (['erase', number, '--confirm=open-order'], 'no name.*except on any invoice')):
            self.assertRegex(self.ctl(*arguments), '(?s)' + expected)

    def test_a_payment_says_whether_it_is_for_returned_copies(self) -> None:
        number = json.loads(self.ctl('--output=json', 'sell', '1x2', 'name=Cy', '--delivery=pickup'))['order']
        for arguments, expected in (
                (['paid', number], 'open, paid'),
                (['return', number, '1', '--refund=later'], 'refund due'),
                (['paid', number, '--undo'], r'customer owes +7\.50\n'),
                (['paid', number, '--amount=10.00', '--for-returns=no'], r'overpaid.*shop owes +2\.50\n'),
                (['paid', number, '--undo'], r'customer owes +7\.50\n'),
                (['paid', number, '--amount=10.00', '--for-returns=yes'], r'refund due.*shop owes +2\.50\n'),
                (['cancel', number], 'cancelled')):
            self.assertRegex(self.ctl(*arguments), '(?s)' + expected)

    def test_money_that_does_not_move_with_the_goods(self) -> None:
        entered = self.ctl('--output=json', 'sell', '1x2@7.00', 'name=Ben', '--delivery=pickup')
        number = json.loads(entered)['order']
        for arguments, expected in (
                (['adjust', number, '1', '--amount=1.00', '--reason=a torn cover'], r'customer owes +13\.00\n'),
                (['paid', number, '--amount=10.00', f'--date={json.loads(entered)["at"][:10]}'],
                 r'customer owes +3\.00\n'),
                (['orders', '--unpaid'], rf' {number} .* 3\.00 +Ben'),
                (['adjust', number, 'write-off'], 'open, written off'),
                (['order', number], 'undoes +write-off'),
                (['undo', number, '--key=slip'], r'customer owes +3\.00\n'),
                (['undo', number, '--key=slip'], r'customer owes +3\.00\n'),
                (['journal', f'--order={number}'], r'order\.undone .*write_off of entry'),
                (['adjust', number, 'write-off'], 'open, written off'),
                (['invoice', number, 'name=Shcool', ANY_INVOICE], r'Shcool.*10\.00'),
                (['invoice', number, '--replace', 'name=School', ANY_INVOICE], r'School.*10\.00'),
                (['export', 'invoices'], r',School,'),
                (['cancel', number, '--refund-later'], r'shop owes +10\.00\n'),
                (['orders', '--owed'], rf' {number} .* 10\.00 +Ben'),
                (['return', number, '--money-only', '--refund=suggested'], r'refunded +10\.00\n'),
                (['sales', '--basis=supply'], 'DAY'),
                (['erase', number], ''),
                (['export', 'invoices'], r',School,')):
            self.assertRegex(self.ctl(*arguments), '(?s)' + expected)
        self.assertIn('There is no order', self.ctl('return', 999, '--refund=suggested', status=1))
        refund, = json.loads(self.ctl('--output=json', 'order', number))['refunds']
        self.assertRegex(self.ctl('return', number, f'--undo-refund={refund["id"]}'), r'shop owes +10\.00\n')

    def test_only_the_staff_buys_without_the_checkout(self):
        self.assertIn('--admin-secret-file', self.ctl('buy', 1, status=1, staff=False))
        self.assertRegex(self.ctl('buy', 1), r'total +7\.50\n')

    def test_the_last_address_of_the_proxy_counts_for_the_limit(self):
        first = self.check_out('192.0.2.2')
        self.assertEqual(201, first.status)
        self.assertEqual(429, self.check_out('192.0.2.3, 192.0.2.2').status)
        self.assertEqual(201, self.check_out('192.0.2.2, 192.0.2.3').status)
        self.assertIn('cancelled', self.ctl('cancel', first.json()['order'], '--reason=a test'))
        self.assertEqual(201, self.check_out('192.0.2.2').status)


if __name__ == '__main__':
    unittest.main()
