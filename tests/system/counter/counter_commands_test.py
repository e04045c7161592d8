"""bookstorectl's commands for the counter and for supplies, and the accounts that they leave."""
import csv
import json
import os
import re
import subprocess
import unittest

from support.following import destroy, restore
from support.released_orders import send
from support.shop import BIN, TIMEOUT_S, Shop

SETTINGS = '[shop]\ncurrency = EUR\n[checkout]\npayment = later\ndelivery = pickup 0\ntax = books 7\ntax = goods 19\n'
BOOKS = [{'id': 1, 'title': 'Tides', 'topic': 'sea', 'cost': 1800, 'stock': 9},
         {'id': 2, 'title': 'Calendar', 'topic': 'sea', 'cost': 1190, 'stock': 2}]
GOODS = 'id,title,topic,price,sku,tax_class,untracked\n3,Card,goods,3.50,012345678905,goods,true\n'


class CounterCommands(unittest.TestCase):
    def ctl(self, command, text=None, status=0, timeout=TIMEOUT_S):
        done = subprocess.run([BIN / 'bookstorectl', f'--config={self.shop.config}', f'--timeout={timeout}',
                               *command.split()], input=text, capture_output=True, text=True, timeout=3 * TIMEOUT_S)
        self.assertEqual(status, done.returncode, f'{command}: {done.stdout}{done.stderr}')
        return done.stderr if status else done.stdout

    def follow(self, *steps):
        for command, expected in steps:
            self.assertRegex(self.ctl(command), re.compile(expected, re.S), command)

    def test_a_school_is_billed_and_pays_two_orders_at_once(self) -> None:
        self.shop = self.enterContext(Shop(1, 1, 1, SETTINGS, books=BOOKS))
        self.shop.start()
        send(self.shop, 'PATCH', '/v1/settings', codes=[{'code': 'Spring', 'amount': 101}])
        order = 'sell 1x2@10% name=School --discount=0.01 --tax-exempt=Public --reference=PO-1 --due-days=30'
        self.follow(
            (order, r'due +30 days.*exempt +Public.*reference +PO-1.*total +32\.39'),
            (order, '^Order 2 '),
            ('ship 1 --confirm=incomplete-invoice', r'invoice +\d+-0001, 32\.39'),
            ('customer 2 reference=PO-2', 'reference +PO-2'),
            ('ship 2 --confirm=incomplete-invoice', r'invoice +\d+-0002'),
            ('statement 1', r'PO-1.*PO-2.*Total: €64\.78'),
            ('paid 1 2', r'^Order 1: paid 32\.39\nOrder 2: paid 32\.39\n$'),
            ('counter 1 --code=spring --tax-exempt=Library --pay=cash', r'code +Spring.*total +16\.99'),
            ('sales --by=tax', r'exempt .*81\.77'),
            ('audit', 'clean'))
        self.ctl('paid 1 2', status=1)

    def test_a_day_ends_with_a_clean_audit_and_ledger(self):
        self.shop = self.enterContext(Shop(1, 1, 1, SETTINGS, books=BOOKS))
        self.shop.start()
        self.follow(('reorder', 'nothing to reorder'))
        self.ctl('import -', GOODS)
        send(self.shop, 'PATCH', '/v1/settings', staff_payments=['bank', 'cash', 'voucher'])
        sale = 'counter 1@9.00 1 012345678905x2@10% --pay=voucher:10.00,cash --tendered=50.00 --key=first'
        self.follow(
            ('counter 1 --discount=10% --dry-run', r'total 16\.20; nothing'),
            (sale, r'^Order 1 .*\(line 1\) \(list price 18\.00\).*33\.30\n.*voucher +10\.00\n.*change +26\.70\n'),
            (sale, '^Order 1 '),
            ('adjust 1 --line=2 --amount=1.00', r'-1\.00, line 2\n'),
            ('return 1 --line=2 --refund=suggested --method=cash', r'\(line 2\) \(1 returned\).*refunded +18\.00\n'),
            ('return 1 1 3 --refund=later', r'refund due.*shop owes +12\.15\n'),
            ('return 1 --money-only --refund=12.00 --method=voucher', r'shop owes +0\.15\n'),
            ('adjust 1 write-off', r'0\.15, surplus kept\n'),
            ('counter 1 1@1.00 3 --pay=cash', 'undoes +sale\n'),
            ('undo 2', 'state +void\n'),
            ('counter 3 --pay=cash', '^Order 3 '),
            ('counter 2 --pay=cash', r'7 % tax +0\.78\n'),
            ('adjust 4 2 --tax-class=goods', r'19 % tax +1\.90\n'),
            ('orders', r' 2 [^\n]* void +counter '),
            ('sales --by=method', r'voucher .*10\.00 +12\.00'))
        self.assertIn('do not add up', self.ctl('counter 1 --pay=cash:1.00', status=1))

        key = 'k' * 20
        self.ctl(f'sell 1 name=Ann --delivery=pickup --key={key}')
        self.assertEqual(201, self.shop.post('/v1/orders/5/withdrawal', {}, headers={'Idempotency-Key': key}).status)
        self.follow(
            ('settle 5', 'state +open, unpaid, withdrawal settled\n'),
            ('set 2 supplier=Quay minimum=4', 'supplier "Quay", minimum 4, 0 on order\n'),
            ('reorder', r'Calendar +Quay +1 +0 +4 +0 +1 +3\n$'),
            *[('reorder 2x3 --supplier=Quay --key=order', '3 copies put on order')] * 2,
            ('restock 2 1', 'stock +2\n'),
            ('reorder --supplier=Quay', r'Calendar +Quay +2 +0 +4 +2 +1 +0\n$'),
            ('journal', r'at the counter.*in line 2 returned.*keeps 0\.15.*"void".*rates 19.*'
                        r'item 2 on order \+3, supplier "Quay".*item 2 \+1, item 2 on order -1'),
            ('audit', 'clean'))

        self.assertNotIn('Quay', self.ctl('export books'))
        exported = self.ctl('export books --supply')
        self.assertRegex(exported, r'(?s)Calendar.*,4,2,Quay,false,false,.*Card.*,true,true,')
        imported = json.loads(self.ctl('--output=json import - --update-stock', exported))
        self.assertEqual([0, 0, 3], [imported[name] for name in ('added', 'updated', 'there_already')])

        sums = subprocess.run(['hledger', '-f-', 'balance', '--strict', '-2', '-N', '-Ocsv'], text=True, check=True,
                              input=self.ctl('export ledger'), capture_output=True, env={**os.environ, 'LC_ALL': 'C'})
        self.assertLessEqual({'assets:cash': '20.70 EUR', 'assets:voucher': '-2.00 EUR', 'income:surplus': '-0.15 EUR',
                              'assets:receivable': '18.00 EUR'}.items(),
                             dict(csv.reader(sums.stdout.splitlines())).items(), sums.stdout)

        self.assertIn('add --void', self.ctl('undo 4', status=1))
        self.follow(('undo 4 --void', 'state +void\n'))

    def test_a_trial_import_of_gift_cards_is_corrected_by_the_final_one(self) -> None:
        self.shop = self.enterContext(Shop(1, 1, 1, SETTINGS, books=BOOKS))
        self.shop.start()

        def cards(*rows):
            return '\n'.join(['Code,Amount,Balance,Status', *(f'MANY-{i:04},1.00,1.00,' for i in range(600)), *rows])

        def outstanding():
            return json.loads(self.ctl('--output=json gift-cards'))['outstanding']

        trial = cards(*(f'FORMER-{i},80.00,50.00,active' for i in range(1, 5)), 'Total,920.00,800.00')
        self.assertIn('would add 604 with 800.00', self.ctl('gift-cards import - --dry-run', trial))
        self.assertIn('--dry-run', self.ctl('gift-cards issue --amount=5.00 --dry-run', status=2))
        self.assertEqual(0, outstanding())
        for expected in [604, 80000, 0, 1], [0, 0, 604, 1]:
            report = json.loads(self.ctl('--output=json gift-cards import -', trial))
            self.assertEqual(expected, [report[name] for name in ('added', 'amount', 'known', 'left_out')])
        self.ctl('counter 1 --pay=gift_card=FORMER-4')

        final = cards('FORMER-1,80.00,20.00,active', 'FORMER-2,80.00,0.00,active', 'FORMER-3,80.00,50.00,disabled',
                      'FORMER-4,80.00,45.00,active', 'FORMER-5,7.00,7.00,active', '9780131103627,9.00,9.00,active')
        told = self.ctl('gift-cards import -', final, status=1)
        self.assertRegex(told, r'(?s)line 602: .*MER1 has 50.00 .* 20.00.*MER2.*MER3.*MER4.*3627.*nothing was changed')
        self.assertNotIn('FORMER', told)
        self.assertEqual(78200, outstanding())
        for _ in range(2):
            self.assertRegex(self.ctl('gift-cards import - --update', final, status=1), 'MER4 .*refused')
            self.assertEqual(60000 + 2000 + 3200 + 700, outstanding())
        self.assertIn('not in the file, now hold 659.00', self.ctl('gift-cards import -', cards()))
        self.follow(('audit', 'clean'))

        told = self.ctl('gift-cards import - --columns=balance=Amount', cards().replace(',1.00,1', ',2.00,1'), status=1)
        self.assertEqual(100, told.count('2.00 in the file'))
        self.assertIn('only the first 100', told)
        too_many = 'code,balance\n' + ''.join(f'MORE-{i:05},1\n' for i in range(100_000 - 604))
        self.assertIn('at most 100000 cards; nothing was imported', self.ctl('gift-cards import -', too_many, status=1))
        self.assertEqual(65900, outstanding())

    def test_tills_and_gift_cards_outlast_a_crash(self):
        self.shop = self.enterContext(Shop(1, 1, 1, SETTINGS, books=BOOKS))
        self.shop.start()
        for _ in range(2):
            self.ctl('gift-cards import -', 'code,balance\nOLD-0001,20.00\nOLD-0002,5.00\n')
        self.follow(
            ('till --close=150.00', '150.00'),
            *[('counter 1 --gift-cards=PRINTED-1:50.00 --pay=cash --key=first', r'^Order 1 .*50\.00')] * 2,
            ('counter 1x2 --pay=gift_card=old0001,cash', r'gift_card 0001 +20\.00.*cash +16\.00'),
            ('receipt 1', r'\nLoaded onto gift card …TED1: €50\.00\n'),
            ('receipt 2', r'\nGift card …0001: €20\.00\n'),
            ('return 1 1 --refund=18.00 --method=gift_card --code=CREDIT-1', r'refunded +18\.00'),
            ('gift-cards pay-out 2 --amount=5.00', r'0\.00'),
            ('gift-cards replace 3 --code=PRINTED-2', r'50\.00'),
            ('till --move=-12.00 --reason=Windows', '-12.00'),
            ('till', r'main .*150\.00 +217\.00'), ('till main', r'217\.00'))
        self.assertRegex(self.ctl('return 1 --money-only --refund=99.00 --method=gift_card --code=new', status=1),
                         'the new code is [B-HJ-LNPR-VX2-9]{16};')
        self.assertIn('Void the sale', self.ctl('paid 1 --undo', status=1))
        self.assertIn('--key', self.ctl('counter --gift-cards=new:5.00 --pay=cash --key=second', status=2))
        self.assertIn('does not have the balance', self.ctl('gift-cards pay-out 2 --amount=0.01', status=1))
        for role in ('catalog', 'order'):
            self.shop.kill(role, 0)
            self.shop.restart(role, 0)
        self.follow(('gift-cards balance printed2', r'50\.00'), ('gift-cards', r'68\.00'),
                    ('till --close=215.00 --left=150.00', r'217\.00.*215\.00.*-€2\.00'), ('audit', 'clean'))
        self.ctl('gift-cards balance printed1', status=1)
        self.follow(
            ('counter 1 --gift-cards=PRINTED-3:30.00 --pay=card:20.00,cash',
             r'^Order 3 .*paid, cash +18\.00\n.*for gift cards, card +20\.00\n.*for gift cards, cash +10\.00\n'),
            ('undo 3', r'taken back: gift card TED3 +30\.00\ngive back 20\.00, card\ngive back 28\.00, cash\n'))
        self.assertNotRegex(self.ctl('receipt 3'), 'Loaded|with gift cards')
        sums = subprocess.run(['hledger', '-f-', 'balance', '--strict', '-2', '-N', '-Ocsv'], text=True, check=True,
                              input=self.ctl('export ledger'), capture_output=True)
        expected = {'liabilities:gift-cards': '-68.00', 'equity:opening': '-125.00', 'assets:transit': '65.00',
                    'expenses:cash-difference': '2.00', 'expenses:till': '12.00'}
        self.assertLessEqual({(account, f'{amount} EUR') for account, amount in expected.items()},
                             set(map(tuple, csv.reader(sums.stdout.splitlines()))), sums.stdout)

    def test_tills_ask_about_large_amounts_and_list_their_closings_together(self):
        self.shop = self.enterContext(Shop(1, 1, 1, SETTINGS, books=BOOKS))
        self.shop.start()
        self.follow(('till front --close=150.00', '150.00'), ('till back --close=58.00', '58.00'),
                    ('counter --gift-cards=PRINTED-1:25.00 --pay=cash --till=Main', '25.00'),
                    ('sales --by=method', r'gift cards.*cash +0 +25\.00'), ('till', r'main .* 25\.00\n$'))
        for command in 'till Front --close=15000.00', 'till back --move=-1200.00':
            self.assertIn('--confirm=large-amount', self.ctl(command, status=1))
            self.ctl(command + ' --confirm=large-amount')
        for name, expected in ('', ['back 1', 'front 1', 'front 2']), ('back', ['back 1']):
            rows = csv.DictReader(self.ctl(f'till {name} --closings').lstrip('\ufeff').splitlines())
            self.assertEqual(expected, [f'{row["till"]} {row["closing"]}' for row in rows])

    def test_cards_are_held_after_a_restore_until_they_are_released(self):
        self.shop = self.enterContext(Shop(1, 1, 1, SETTINGS, books=BOOKS))
        self.shop.start()
        self.ctl('counter --gift-cards=PRINTED-1:25.00,PRINTED-2:9.00 --pay=cash')
        backup = self.shop.folder / 'night.shop'
        self.ctl(f'backup {backup}')
        destroy(self.shop)
        restore(self.shop, backup)
        self.shop.start()
        self.assertIn('--confirm=restored-card', self.ctl('gift-cards pay-out 1 --amount=5.00', status=1))
        self.follow(('gift-cards balance PRINTED-1', r'25\.00, and is held'),
                    ('gift-cards pay-out 1 --amount=5.00 --confirm=restored-card', r'20\.00\n'),
                    ('gift-cards', r'20\.00 *\n.* 9\.00 +held'), ('gift-cards release', 'no gift card is held'))
        self.assertNotIn('held', self.ctl('gift-cards'))

    def test_a_purchase_under_an_embargo_needs_its_confirmation(self):
        self.shop = self.enterContext(Shop(1, 1, 1, SETTINGS, books=BOOKS))
        self.shop.start()
        self.ctl('set 1 published=2099-02-01')
        self.assertIn('--confirm=embargo', self.ctl('buy 1', status=1))
        self.assertIn('Tides', self.ctl('buy 1 --confirm=embargo'))

    def test_the_value_of_the_stock_outlasts_the_file_that_has_it(self):
        self.shop = self.enterContext(Shop(1, 1, 1, SETTINGS, books=BOOKS))
        self.shop.start()
        send(self.shop, 'PATCH', '/v1/settings', staff_payments=['cash'])
        self.follow(
            ('stock', r'total +11 +0\.00\s+Without a purchase price, and so in no amount: 11 copies\n$'),
            ('set 1 purchase_price=9.00 supplier=Quay minimum=20', 'purchase price 9.00\n'),
            ('restock 1 1 --purchase-price=19.00 --confirm=purchase-price --reason=R-17', 'stock +10\n'),
            ('restock 2 2 --purchase-discount=46.5', 'stock +4\n'),
            ('counter 1x2 --pay=cash', '^Order 1 '),
            ('stock --supplier=Quay', r'Tides +Quay +8 +80\.00 +20[-0-9]+ +20[-0-9]+\n'),
            ('margins --by=supplier', r'Quay +2 +33\.64 +20\.00 +13\.64\n'),
            *[('supplier-return 1x3 --supplier=Quay --clear-minimum --key=parcel', r'3 × Tides\n.*R-17\n.*57\.00')] * 2,
            ('reorder', 'nothing to reorder'),
            ('set 2 purchase_price=5.00 --revalue', 'purchase price 5.00\n'),
            ('stock --unsold-since=2020-01-01 --format=csv', r'currency\n2,Calendar,,sea,,4,20\.00,,20[-0-9]+,EUR\n$'),
            ('journal', r'item 1 bought at 19\.00.*item 2 bought at 5\.95.*'
                        r'supplier.returned +item 1 -3, supplier "Quay".*revalued'),
            ('export books --supply', r'purchase_price.*Tides.*,19\.00,'),
            ('audit', 'clean'))
        self.assertNotIn('purchase_price', self.ctl('export books') + self.ctl('export books --format=jsonl'))
        self.assertIn('out of stock', self.ctl('supplier-return 2x5', status=1))
        for wrong in ('restock 1 -1 --purchase-price=1.00', 'restock 1 1 --purchase-price=x', 'supplier-return',
                      'stock --format=x'):
            self.ctl(wrong, status=2)

        commands = ('--output=json stock', '--output=json margins --by=day', 'margins --format=csv')
        reports = [self.ctl(command) for command in commands]
        server = self.shop['order', 0]
        server.stop()
        (server.data / 'order' / 'ledger.db').unlink()
        self.shop.restart('order', 0)
        self.assertEqual(reports, [self.ctl(command) for command in commands])


if __name__ == '__main__':
    unittest.main()
