"""The data directories and backups that releases have written (tests/releases) open with every book, order and key."""
import fcntl
import gzip
import itertools
import json
import os
import random
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

from support import releases
from support.entries import explained_journal, read, types
from support.released_orders import accounts_of, attempt, ledger_of, send, without_later_members
from support.releases import RELEASES, books_of, orders_of
from support.schemas import mismatches
from support.shop import BIN, QUICK_ELECTIONS, TEST_ALL, TIMEOUT_S, Shop, wait_until

GROUPS = ('catalog', 'order')
OLD_BACKUP = RELEASES / 'c3dabca' / 'backup.shop'
UNANSWERED = 'no-order-yet'     # the last sale of the killed shops


def contents(folder, *ignored):
    return {path: path.is_file() and (path.read_bytes(), path.stat().st_mtime_ns)
            for path in folder.rglob('*') if path.name not in ignored}


def overwrite(file, at, data):
    with open(file, 'r+b') as opened:
        opened.seek(at)
        opened.write(data)


def without_additions(order: dict[str, object]) -> dict[str, object]:
    """The order without the members that came with feature level 10."""
    added = ('currency', 'decimals', 'balance', 'paid', 'refundable', 'invoices', 'test', 'actions', 'flags',
             'address_lines', 'delivery_label', 'tracking_url', 'reduced_total')
    return {name: value for name, value in order.items() if name not in added}


def without_version(books):
    return [{name: value for name, value in book.items() if name != 'version'} for book in books]


def levels_of(shop):
    return [group['feature_level'] for group in shop.get('/v1/status').json()['groups']]


class ReleaseTest(unittest.TestCase):
    as_released = staticmethod(without_additions)
    is_restored = False

    def run_ctl(self, *arguments):
        return subprocess.run([BIN / 'bookstorectl', *map(str, arguments)], capture_output=True, text=True,
                              timeout=3 * TIMEOUT_S, stdin=subprocess.DEVNULL)

    def ctl(self, *arguments, status=0):
        done = self.run_ctl(*arguments)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return done.stderr if status else done.stdout

    def restored(self, file, settings=''):
        shop = self.enterContext(Shop(catalogs=1, orders=1, frontends=1, settings=QUICK_ELECTIONS + settings))
        for role in GROUPS:
            self.ctl(f'--config={shop.config}', 'restore', file, shop[role, 0].data, f'--role={role}')
        shop.start()
        self.is_restored = True
        return shop

    def check_shop(self, shop, shown, later_keys=()):
        """`shop` has what the old one has shown, answers its requests as it did, and sells.
        Returns the types of the journal's new entries."""
        self.ctl(f'--config={shop.config}', 'audit', f'--wait={TIMEOUT_S}')
        orders = [self.as_released(order) for order in orders_of(shop['order', 0])]
        self.assertEqual([{'status': 'completed', **order} for order in shown['orders']], orders[:len(shown['orders'])])
        self.assertEqual(list(later_keys), [order['key'] for order in orders[len(shown['orders']):]])
        for purchase in shown['purchases']:
            answer = shop.order(*purchase['lines'], key=purchase['key'])
            self.assertEqual(purchase['status'], answer.status, purchase)
            if answer.status == 201:
                self.assertEqual({'status': 'completed', **purchase['answer']}, answer.json())
            self.assertEqual(purchase['answer'].get('short'), answer.json().get('short'))
            self.assertEqual(422, shop.order((4, 1), key=purchase['key']).status, purchase)
        for key, order in zip(later_keys, orders[len(shown['orders']):]):
            order.pop('tax', None)      # the answer to a purchase has only the total
            order['lines'][0].pop('tax_rate', None)
            self.assertEqual(order, shop.bought((1, 1), key=key))
        self.assertEqual(without_version(shown['books']), without_version(books_of(shop)))
        self.assertGreater(shop.bought((1, 1))['order'], orders[-1]['order'])
        entries, former = explained_journal(self, shop), shown.get('journal', [])
        self.assertEqual(former, entries[:len(former)])
        return types(entries[len(former):])


class Ce5ceac(ReleaseTest):
    """Its data opens as it is."""
    release = 'ce5ceac'
    opening = ['stock.opened'] * 6      # the entries that a restored backup needs
    level_without_a_host = 14

    def unpacked(self, name):
        shop = self.enterContext(Shop(catalogs=2, orders=3, frontends=1,
                                      settings=QUICK_ELECTIONS + releases.SETTINGS[self.release]))
        return shop, releases.unpack(self.release, name, shop.folder)

    def check_shop(self, shop, shown, later_keys=()):
        for change in shown['changes']:
            answer = shop.frontend().request(change['method'], change['target'], change['body'],
                                             {'Idempotency-Key': change['key']})
            self.assertEqual(change['status'], answer.status, change)
            if answer.status < 300:
                self.assertEqual(change['answer'], answer.json())
        self.assertEqual([book['version'] for book in shown['books']], [book['version'] for book in books_of(shop)])
        remembered = [purchase for purchase in shown['purchases'] if not purchase.get('forgotten')]
        return super().check_shop(shop, {**shown, 'purchases': remembered}, later_keys)

    def test_a_killed_shop_continues(self):
        shop, shown = self.unpacked('killed')
        shop.start()
        self.check_shop(shop, shown, [UNANSWERED])

    def test_it_opens_without_a_dead_host(self):
        """The host has a catalog server and an order server. The higher levels wait for it."""
        for name, later_keys in (('killed', [UNANSWERED]), ('stopped', [])):
            shop, shown = self.unpacked(name)
            dead = [shop['catalog', 1], shop['order', 1]]
            for process in shop.processes.values():
                if process not in dead:
                    process.start()
            wait_until(shop.frontend().ready, what='the frontend')
            self.assertEqual(without_version(shown['books']), without_version(books_of(shop)))
            orders = [self.as_released(order) for order in orders_of(shop['order', 0])][:len(shown['orders'])]
            self.assertEqual([{'status': 'completed', **order} for order in shown['orders']], orders)
            if name == 'stopped' and (RELEASES / self.release / 'accounts.json').exists():
                self.assertEqual(releases.shown(self.release, 'accounts'), accounts_of(shop))
            wait_until(lambda shop=shop: levels_of(shop) == [self.level_without_a_host] * 2, what='the level')
            for process in dead:
                process.start()
            shop.wait_settled()
            self.check_shop(shop, shown, later_keys)
            self.assertEqual([15, 15], levels_of(shop))

    def test_its_catalog_answers_alone(self):
        for name in ('killed', 'stopped'):
            shop, shown = self.unpacked(name)
            catalogs, book = shop.of('catalog'), shown['books'][0]
            for process in catalogs:
                process.start()
            wait_until(lambda: all(process.ready() for process in catalogs), what='the catalog')
            update = ('POST', f'/update?item={book["id"]}', {'cost': book['cost'] + 1})
            wait_until(lambda: any(process.request(*update, repeat=False).status == 200 for process in catalogs),
                       what='the update')
            found, = catalogs[1].get(f'/query?item={book["id"]}').json()['books']
            self.assertEqual((book['stock'], book['cost'] + 1), (found['stock'], found['cost']))

    def test_every_kind_of_command_in_its_logs_has_the_same_effect(self):
        shop, shown = self.unpacked('killed')
        for role in GROUPS:
            kinds = {command[0] for command in releases.commands(shop[role, 0].data / role)}
            self.assertEqual(releases.COMMANDS[self.release][role], kinds)
        for file in list(shop.folder.rglob('state.db*')):
            file.unlink()
        shop.start()
        self.check_shop(shop, shown, [UNANSWERED])

    def test_a_stopped_shop_continues(self):
        shop, shown = self.unpacked('stopped')
        for role in GROUPS:
            self.assertIn(shown[role]['digest'], self.ctl('verify', shop[role, 0].data))
        shop.start()
        self.check_shop(shop, shown)

    def test_a_backup_is_restored(self):
        file, shown = RELEASES / self.release / 'backup.shop', releases.shown(self.release, 'backup')
        self.assertIn('sound', self.ctl('verify', file))
        self.assertEqual(['shop.restored', *self.opening, 'order.placed'], self.check_shop(self.restored(file), shown))


class Level6(Ce5ceac):
    """Its data has a journal."""
    release = 'level6'
    opening = []


class Level7(Level6):
    """Its books have details and descriptions."""
    release = 'level7'


class Level8(Level7):
    """It has a reservation, orders in every state, customers and a stray payment."""
    release = 'level8'

    def check_shop(self, shop, shown, later_keys=()):
        for former in shown['checkouts']:
            order = self.as_released(without_later_members(read(shop, f'/v1/orders/{former["order"]}')))
            if 'actions' in order:      # feature levels 11 and 13 allow more
                added = {'pay_more', 'adjust', 'write_off', 'replace_invoice', 'settle_withdrawal',
                         'correct_tax_class'} - set(former['actions'])
                order['actions'] = [action for action in order['actions'] if action not in added]
                if 'undo' in order['actions'] and 'undo_refund' not in order['actions']:    # 0.7.0: no half step
                    former['actions'] = [action for action in former['actions'] if action != 'undo_refund']
                if former['test']:      # since 0.6.0, a test order takes no other money
                    former['actions'] = [action for action in former['actions'] if action != 'pay_more']
            self.assertEqual(without_later_members(former), order)
        self.assertEqual(shown['payments'], read(shop, '/v1/payments')['payments'])
        new_types = super().check_shop(shop, shown, later_keys)
        unpaid, = read(shop, '/v1/orders?status=open&email=open@example.org')['orders']
        for target, body in ((f'/v1/orders/{unpaid["order"]}/cancellation', None),
                             ('/v1/orders', {'reservation': 'held'})):
            answer = shop.post(target, body, headers={'Idempotency-Key': 'afterwards'})
            self.assertIn(answer.status, (200, 201), answer.text)
        for order in shown['checkouts']:
            if order['status'] == 'completed' and not order.get('invoices'):
                path = f'/v1/orders/{order["order"]}'
                invoice = shop.post(f'{path}/invoices?confirm=incomplete-invoice',
                                    headers={'Idempotency-Key': f'invoice{path}'})
                self.assertEqual(order['total'] - order['refunded'], invoice.json().get('total'), invoice.text)
                if order['payment'] == 'unpaid':
                    shop.post(f'{path}/payment', headers={'Idempotency-Key': f'pay{path}'})
                returned = shop.post(f'{path}/returns', {'refund': invoice.json()['total']},
                                     headers={'Idempotency-Key': f'return{path}'})
                self.assertEqual(0, sum(paper['total'] for paper in returned.json()['invoices']), returned.text)
        self.ctl(f'--config={shop.config}', 'audit', f'--wait={TIMEOUT_S}')
        return new_types


class Level9(Level8):
    """Its groups have rosters."""
    release = 'level9'


class Level10(Level9):
    """It has settings, staff, invoices, imports, unsent mails, pages and images."""
    release = 'level10'
    as_released = staticmethod(dict)

    def check_shop(self, shop: Shop, shown: dict[str, Any], later_keys: Any = ()) -> Any:
        for target, answer in shown['answers'].items():
            if target == '/v1/settings':    # the new ones keep the former behaviour
                answer = {'prices': 'with-tax', 'staff_payments': ['bank', 'cash', 'card'],
                          'hours': [], 'cover_origins': [], 'redirects': [], 'withdrawal': True, **answer}
            if target == '/v1/staff' and self.is_restored:    # a restore ends all sign-ins
                answer = {'staff': [{'name': member['name'], 'role': member['role'], 'devices': 0, 'invitations': 0}
                                    for member in answer['staff']]}
            if target == '/v1/ledger':      # releases before 0.6.0 list the tests unasked
                target += '?test=true'
            if not target.startswith('/v1/ledger') or not later_keys:
                self.assertEqual(answer, read(shop, target), target)
        for url, file in shown['images'].items():
            self.assertEqual(file, shop.get(f'/{url}').body.hex())
        for name, token in shown['tokens'].items():
            person = shop.get('/v1/sign-ins/current', headers={'Authorization': f'Bearer {token}'}).json()
            self.assertEqual(name != 'removed' and not self.is_restored, person.get('name') == name, person)
        new_types = super().check_shop(shop, shown, later_keys)
        orders = read(shop, '/v1/orders')['orders']
        numbers = [paper['number'] for order in orders for paper in order.get('invoices', [])]
        self.assertCountEqual(set(numbers), numbers)
        kept = shown['answers']['/v1/imports']['imports'][-2]
        undone = shop.post(f'/v1/imports/{kept["id"]}/undo', headers={'Idempotency-Key': 'undo'})
        self.assertNotIn('publisher', read(shop, '/v1/books/2'), undone.text)
        return new_types


class Level11(Level10):
    """It has adjustments, tax on top, a SKU, and two orders that wait."""
    release = 'level11'

    def check_shop(self, shop, shown, later_keys=()):
        new_types = super().check_shop(shop, shown, later_keys)
        first, second = (order['order'] for order in shown['checkouts'] if order['lines'][0].get('waiting'))
        delivered = shop.post('/v1/stock-changes', {'changes': [{'sku': 'S-5', 'delta': 1}]},
                              headers={'Idempotency-Key': 'delivery'})
        self.assertEqual([{'order': first, 'item': 5, 'quantity': 1}], delivered.json()['put_aside'])
        self.assertEqual([second], [order['order'] for order in read(shop, '/v1/orders?needs=books')['orders']])
        return new_types


class Level12(Level11):
    """It has undone steps, and steps that can still be undone."""
    release = 'level12'

    def check_shop(self, shop: Shop, shown: dict[str, Any], later_keys: Any = ()) -> Any:
        new_types = super().check_shop(shop, shown, later_keys)
        order, = read(shop, '/v1/orders?email=moved@example.org')['orders']
        undone = shop.post(f'/v1/orders/{order["order"]}/undo', {}, headers={'Idempotency-Key': 'undo-step'}).json()
        self.assertEqual([0, 0, 'shipment'], [undone.get(name) for name in ('refunded', 'balance', 'undoes')], undone)
        return new_types

    def test_its_papers_stay_and_clients_of_0_4_0_read_a_sale_at_the_counter(self):
        shop, _ = self.unpacked('stopped')
        shop.start()
        wait_until(lambda: shop.post('/v1/sales?dry_run=true', {'lines': [{'item': 1}]}).status == 200, what='level 13')
        self.maxDiff = None
        self.assertEqual(releases.shown(self.release, 'accounts'), accounts_of(shop))
        sale = send(shop, 'POST', '/v1/sales', lines=[{'item': 1}, {'item': 1, 'cost': 1}], tendered=100_000,
                    payments=[{'method': 'cash'}])
        document = releases.shown('level12', 'order_schema')
        schema = document['components']['schemas']['Order']
        for order in sale, read(shop, f'/v1/orders/{sale["order"]}'):
            self.assertEqual([], mismatches(document, order, schema, allows_more=True))


class Level13(Level12):
    """It has sales at the counter, goods, copies on order, and a return whose refund is owed."""
    release = 'level13'

    def check_shop(self, shop, shown, later_keys=()):
        new_types = super().check_shop(shop, shown, later_keys)
        calendar, card = read(shop, '/v1/books/8'), read(shop, '/v1/books/9')
        self.assertEqual((7, True, True), (calendar['stock'], calendar['counter_only'], card['untracked']))
        supply = read(shop, '/v1/books/8/supply')
        self.assertEqual(['Depot', 12, 3], [supply[name] for name in ('supplier', 'minimum', 'on_order')])
        owing, = (order for order in shown['checkouts'] if order.get('at_counter') and order['balance'] < 0)
        path = f'/v1/orders/{owing["order"]}'
        for balance, flags in ((0, None), (-1190, ['refund_due'])):     # the second return, and then the refund
            undone = send(shop, 'POST', f'{path}/undo')
            self.assertEqual((balance, flags), (undone['balance'], undone.get('flags')), undone)
        return new_types


class Level14(Level13):
    """It has purchase prices, an embargo, and a withdrawn order whose last return has also lowered the shipping."""
    release = 'level14'
    opening = ['gift_cards.held']
    on_cards = 2500

    def check_shop(self, shop, shown, later_keys=()):
        valued, = (row for row in read(shop, '/v1/reports/stock')['rows'] if row['item'] == 11)
        self.assertEqual((5, 5 * (2 * 1000 + 8 * 1200) // 10), (valued['copies'], valued['value']))
        self.assertEqual(13800, read(shop, '/v1/tills/side')['expected'])
        self.assertEqual(self.on_cards, read(shop, '/v1/gift-cards')['outstanding'])
        new_types = super().check_shop(shop, shown, later_keys)
        early, = read(shop, '/v1/orders?needs=embargo')['orders']
        self.assertEqual(('2099-02-01', '2099-02'), (early['embargo'], early['pay_by'][:7]))
        withdrawn, = read(shop, '/v1/orders?q=Renamed')['orders']
        for balance, adjustments, refunded in ((0, 1, withdrawn['refunded']), (0, 0, 0)):
            undone = send(shop, 'POST', f'/v1/orders/{withdrawn["order"]}/undo')
            self.assertEqual((balance, adjustments, refunded),
                             (undone['balance'], len(undone.get('adjustments', [])), undone['refunded']))
        return new_types

    def test_a_killed_shop_reaches_the_digests_that_it_has_shown(self):
        """One group at a time: together they would record the order of the last sale."""
        shop, shown = self.unpacked('killed')
        for role, processes in (('order', shop.of('order')), ('catalog', [*shop.of('catalog'), shop.frontend()])):
            for process in processes:   # a higher level would change the digest
                process.start(f'--consensus.feature-level-max={self.release.removeprefix("level")}')
            for process in shop.of(role):
                wait_until(process.ready, what=f'{process.name} being ready')
                wait_until(lambda: process.get('/heartbeat').json()['version'] > shown[role]['version'])
                self.assertEqual(shown[role]['digest'], process.get('/heartbeat').json()['digest'], process.name)
            for process in processes:
                process.kill()


class Level15(Level14):
    """It has imported and held cards, line totals, free copies, a till's first cash, and undone refunds.
    Its `changes` have remembered refusals."""
    release = 'level15'
    level_without_a_host = 15
    balances = [2500 - 300, 1100, 700 - 249, 900]
    on_cards = sum(balances)

    def check_shop(self, shop, shown, later_keys=()):
        self.check_values(shop)
        self.check_money(shop)
        new_types = super().check_shop(shop, shown, later_keys)
        # Only the killed shop has later keys. In the others, a restore has held card 1 again.
        self.check_cards(shop, first_is_held=not later_keys)
        send(shop, 'PATCH', '/v1/books/16', delta=1)
        for change in shown['changes']:
            if change['key'].startswith('the-key-of-a-refused'):    # a new key succeeds
                send(shop, change['method'], change['target'], **change['body'])
        return new_types

    def check_values(self, shop: Shop) -> None:
        rows = {row['item']: (row['copies'], row.get('value')) for row in read(shop, '/v1/reports/stock')['rows']}
        self.assertEqual([(8, 8 * (1000 + 5 * 1200) // 10), (3, 2000), (4, 0)], [rows[item] for item in (13, 14, 15)])
        self.assertEqual(1200, read(shop, '/v1/books/13/supply')['purchase_price'])
        newest = read(shop, '/v1/supplier-returns')['supplier_returns'][0]
        line, = read(shop, f'/v1/supplier-returns/{newest["number"]}')['lines']
        self.assertEqual(('R-2', round(2 * 1000 / 3)), (line['reason'], newest['credit']))

    def check_money(self, shop: Shop) -> None:
        till = read(shop, '/v1/tills/back')
        closing = read(shop, f'/v1/tills/back/closings/{till["last_closing"]}')
        self.assertEqual((5000 - 1000, 20000 - 5000), (till['expected'], closing['to_bank']))
        postings = [posting for transaction in ledger_of(shop) for posting in transaction['postings']]
        self.assertIn({'account': 'equity:opening', 'amount': -20000}, postings)
        for name, total, balance in (('owed', 888, -249), ('raised', 888, 0)):
            order, = read(shop, f'/v1/orders?email={name}@example.org')['orders']
            self.assertEqual((total, balance, 0), (order['total'], order['balance'], order['refunded']), order)
        withdrawn, = read(shop, '/v1/orders?q=Impatient')['orders']
        self.assertEqual('cancelled', withdrawn['status'])

    def check_cards(self, shop: Shop, first_is_held: bool) -> None:
        cards = read(shop, '/v1/gift-cards')['gift_cards']
        self.assertEqual(self.balances, [card['balance'] for card in cards])
        self.assertEqual([first_is_held, True, True, True], [card.get('held', False) for card in cards])
        for code in ('FIRST-CODE', 'SECOND-CODE'):
            self.assertIn('card-code', attempt(shop, 'POST', '/v1/gift-cards', code=code, amount=100).text)
        self.assertEqual(204, attempt(shop, 'POST', '/v1/gift-card-releases').status)
        for balances, results in (((1100, 700), ['same', 'same']), ((1, 1), ['differs', 'used'])):
            batch = [{'code': f'IMPORTED-AND-{name}', 'balance': balance}
                     for name, balance in zip(('KEPT', 'USED'), balances)]
            imported = send(shop, 'POST', '/v1/gift-card-batches', gift_cards=batch)
            self.assertEqual(results, [card['result'] for card in imported['results']])


class C3dabca(ReleaseTest):
    """`bookstorectl upgrade` converts its data."""

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix='bookstored test?')))
        self.old, self.file = self.folder / 'old', self.folder / 'new' / 'shop.backup'
        self.file.parent.mkdir()
        self.shown = releases.unpack('c3dabca', 'killed', self.old)
        self.behind = self.old / self.shown['behind']   # its log ends with an entry that the others have replaced
        self.current = [folder for folder in sorted(self.old.glob('order-*')) if folder != self.behind]
        self.catalogs = [self.old / name for name in ('catalog-0', 'catalog-1', 'frontend-0')]

    def run_upgrade(self, *arguments):
        self.file.unlink(missing_ok=True)
        done = self.run_ctl('--output=json', 'upgrade', f'--to={self.file}', *arguments)
        self.assertIn(done.returncode, (0, 1), done.stderr)
        self.assertEqual([] if done.returncode else [self.file], list(self.file.parent.iterdir()))
        return done

    def check_states(self, done, shown):
        self.assertEqual(0, done.returncode, done.stderr)
        for role in GROUPS:
            self.assertEqual(shown[role], {name: json.loads(done.stdout)[role][name] for name in shown[role]})

    def upgrade(self, *sources, shown=None):
        """Finds both groups at the versions and digests that the old shop has shown. Returns the warnings."""
        done = self.run_upgrade(*sources)
        self.check_states(done, shown or self.shown)
        return done.stderr

    def refusal(self, *sources):
        done = self.run_upgrade(*sources)
        self.assertEqual(1, done.returncode, done.stdout)
        return done.stderr

    def stopped_shop(self):
        return self.folder / 'stopped', releases.unpack('c3dabca', 'stopped', self.folder / 'stopped')

    def test_a_backup(self):
        shown = releases.shown('c3dabca', 'backup')
        self.assertEqual('', self.upgrade(OLD_BACKUP, shown=shown))
        self.check_shop(self.restored(self.file), shown)

    def test_a_killed_shop(self):
        before = contents(self.old)
        self.assertEqual('', self.upgrade(*self.old.iterdir()))
        self.assertTrue(before == contents(self.old))
        self.check_shop(self.restored(self.file), self.shown, [UNANSWERED])

    def test_a_stopped_shop_whose_logs_begin_behind_a_snapshot(self):
        folder, shown = self.stopped_shop()
        self.assertEqual('', self.upgrade(folder, shown=shown))
        self.check_shop(self.restored(self.file), shown)

    def test_every_kind_of_command_in_its_logs_has_the_same_effect(self):
        for role, folder in (('catalog', self.catalogs[0]), ('order', self.current[0])):
            kinds = {command[0] for command in releases.commands(folder / role)}
            self.assertEqual(releases.COMMANDS['c3dabca'][role], kinds)
        for file in list(self.old.rglob('state.db*')):
            file.unlink()
        self.assertIn('state.db: is not used', self.upgrade(self.old))

    def test_any_majority_has_every_order(self):
        orders = [self.behind, *self.current]
        for catalogs, pair in zip(itertools.combinations(self.catalogs, 2), itertools.combinations(orders, 2)):
            with self.subTest(pair):
                self.upgrade(*catalogs, *(folder / 'order' for folder in pair))

    def test_a_minority_is_refused_unless_forced(self):
        self.assertIn('no usable replica of the order group', self.refusal('--force', *self.catalogs))
        self.assertIn('1 of the 3 voters of the catalog group', self.refusal(self.catalogs[0], *self.current))
        twice = shutil.copytree(self.current[0], self.folder / 'copy')
        self.assertIn('1 of the 3 voters of the order group', self.refusal(*self.catalogs, self.current[0], twice))
        self.assertIn('--force', self.refusal(*self.catalogs, self.behind))
        forced = self.run_upgrade('--force', *self.catalogs, self.behind)
        self.assertIn('warning: the order group lacks the orders of 1 sales', forced.stderr)
        self.assertEqual(len(self.shown['orders']) + 1, json.loads(forced.stdout)['orders'])

    def test_a_torn_last_record_is_dropped(self):
        last = releases.records(self.behind / 'order')[-1]
        overwrite(last.file, last.end - 20, bytes(20))
        self.assertEqual('', self.upgrade(*self.catalogs, self.behind, self.current[0]))

    def test_a_replica_with_a_damaged_log_does_not_count(self):
        for folder in self.current:
            middle = releases.records(folder / 'order')[5]
            overwrite(middle.file, middle.begin + 57, b'damage')
            if folder == self.current[0]:
                self.assertIn('this replica does not count', self.upgrade(self.old))
        said = self.refusal(self.old)
        self.assertIn('no majority', said)
        self.assertIn('does not match its checksum', said)

    def test_the_state_comes_from_any_replica_whose_state_is_sound(self):
        folder, shown = self.stopped_shop()
        states = sorted(folder.glob('order-*/order/state.db'), reverse=True)
        for state in states:
            self.assertEqual(states.index(state), self.upgrade(folder, shown=shown).count('do not add up'))
            state.write_bytes(state.read_bytes().replace(b'two-lines', b'two-lives'))
        self.assertIn('has a usable state.db', self.refusal('--force', folder))

    def test_a_snapshot_that_was_being_installed_counts(self):
        folder, shown = self.stopped_shop()
        for state in list(folder.glob('order-*/order/state.db')):
            state.rename(state.with_name('state.db.next'))
            state.write_text('replaced')
        self.assertEqual('', self.upgrade(folder, shown=shown))

    def test_directories_of_different_shops_are_refused(self):
        other, _ = self.stopped_shop()
        self.assertIn('different shops', self.refusal('--force', self.old, other / 'order-1'))
        self.assertIn('stock and orders disagree', self.refusal(*self.catalogs, *other.glob('order-*')))
        self.assertIn('stock and orders disagree', self.refusal(*other.glob('catalog-*'), *self.current))

    def test_a_running_shop_is_refused(self):
        descriptor = os.open(self.behind / 'order', os.O_RDONLY)
        self.addCleanup(os.close, descriptor)
        fcntl.flock(descriptor, fcntl.LOCK_EX)      # as a process does
        self.assertIn('a process uses it', self.refusal('--force', self.old))

    def test_other_sources_are_refused_with_the_cause(self):
        releases.unpack('ce5ceac', 'stopped', self.folder / 'today')
        (self.folder / 'packed').write_bytes(gzip.compress(OLD_BACKUP.read_bytes()))
        self.assertIn('no upgrade', self.refusal(self.folder / 'today'))
        self.assertIn('no upgrade', self.refusal(RELEASES / 'ce5ceac' / 'backup.shop'))
        self.assertIn('unpack it', self.refusal(self.folder / 'packed'))
        self.assertIn('No such file', self.refusal(self.old, self.folder / 'missing'))
        self.assertIn('one backup, or data directories', self.refusal(self.old, OLD_BACKUP))

    def test_no_file_is_overwritten(self):
        self.file.write_text('precious')
        self.assertIn('exists', self.ctl('upgrade', f'--to={self.file}', self.old, status=1))
        self.assertEqual('precious', self.file.read_text())
        self.assertIn('--to is missing', self.ctl('upgrade', self.old, status=2))
        self.assertIn('--to=-', self.ctl('upgrade', '--to=-', self.old, status=2))

    def test_damage_is_refused_or_changes_nothing(self):
        seed = int(os.environ.get('SEED', random.randrange(1 << 32)))
        rng = random.Random(seed)
        backup = Path(shutil.copy(OLD_BACKUP, self.folder))
        states = [file for file in sorted(self.old.glob('*/*/state.db*')) if not file.name.endswith('-shm')]
        files = [backup] * 10 + states + sorted(self.old.glob('*/*/log/0000000001.log'))
        for _ in range(int(os.environ.get('DAMAGES', 40 if TEST_ALL else 10))):
            file = rng.choice(files)
            whole = file.read_bytes()
            at = rng.randrange(max(1, len(whole.rstrip(b'\0'))))
            patch = rng.choice([rng.randbytes(1), rng.randbytes(30), bytes(512), None])
            file.write_bytes(whole[:at] + (patch + whole[at + len(patch):] if patch else b''))
            with self.subTest(f'SEED={seed}', file=file, at=at, patch=patch):
                if file != backup:
                    self.upgrade(self.old)      # the other replicas make up for it
                elif (done := self.run_upgrade(backup)).returncode == 0:
                    self.check_states(done, releases.shown('c3dabca', 'backup'))
            file.write_bytes(whole)

    def test_programs_name_the_command_and_change_nothing(self):
        shop = self.enterContext(Shop(catalogs=2, orders=3, frontends=1))
        releases.unpack('c3dabca', 'killed', shop.folder)
        for process in (shop['catalog', 0], shop['order', 1], shop.frontend()):
            before = contents(process.data, 'lock')
            process.start()
            self.assertEqual(1, process.popen.wait(TIMEOUT_S))
            verify = self.ctl('verify', process.data, status=1)
            recover = self.ctl(f'--config={shop.config}', 'recover', process.data, '--yes', status=1)
            for text in (process.log_tail(), verify, recover):
                self.assertIn('bookstorectl upgrade --to=FILE', text)
                self.assertNotIn('newer', text)
            self.assertTrue(before == contents(process.data, 'lock'))


if __name__ == '__main__':
    unittest.main()
