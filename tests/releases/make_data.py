#!/usr/bin/env python3
"""Lets the programs of a release write the data that tests/system/upgrades/releases_test.py opens. See README.md.

Usage: SHOP_BIN=FOLDER-OF-THE-PROGRAMS tests/releases/make_data.py [--replace] RELEASE

--replace is for a release that is not published yet.
"""
import argparse
import importlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
from contextlib import suppress
from datetime import datetime
from pathlib import Path
from typing import Any
from unittest import mock
from zoneinfo import ZoneInfo

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / 'system'))
entries, http, released_orders, releases, shops, stripes = (
    importlib.import_module(f'support.{name}')
    for name in ('entries', 'http', 'released_orders', 'releases', 'shop', 'stripe'))

BOOKS = [{'id': 1, 'title': 'RPCs for Dummies', 'topic': 'ds', 'cost': 200, 'stock': 100},
         {'id': 2, 'title': 'Die Blechtrommel: "Größe" @ 3 x 2', 'topic': 'Romane', 'cost': 1250, 'stock': 3},
         {'id': 3, 'title': '吾輩は猫である', 'topic': '小説', 'cost': 0, 'stock': 5},
         {'id': 70000, 'title': 'Never sold', 'topic': 'ds', 'cost': 10_000_000_000, 'stock': 0}]
HOURS_OF_RETENTION = 24
TIME_ZONE = 'Europe/Berlin'
LEVEL_MAX = 'BOOKSTORED_CONSENSUS_FEATURE_LEVEL_MAX'
CHECKOUT = ['--checkout.payment=later,stripe', '--checkout.delivery=post 3.90 DE', '--checkout.tax=books 7',
            '--checkout.url=https://books.example']
OFFICE_READS = ('/v1/settings', '/v1/staff', '/v1/imports', '/v1/pages', '/v1/pages/terms', '/v1/images', '/v1/mails',
                '/v1/ledger?test=true')
# Moves only the wall clock. With libfaketime, processes that start with a shifted clock never get ready.
DAYS_AHEAD_C = '''#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t id, struct timespec *now) {
    int failed = syscall(SYS_clock_gettime, id, now);
    if (id == CLOCK_REALTIME) now->tv_sec += 86400 * atol(getenv("DAYS_AHEAD"));
    return failed;
}'''


class Story:
    """Drives one shop, and remembers what its buyers were told."""

    def __init__(self, shop: Any, folder: Path) -> None:
        self.shop, self.folder = shop, folder
        self.has_checkouts = 22 in releases.COMMANDS[folder.name]['catalog']
        self.has_settings = 29 in releases.COMMANDS[folder.name]['catalog']
        self.has_counter = 36 in releases.COMMANDS[folder.name]['catalog']
        self.has_cards = 40 in releases.COMMANDS[folder.name]['catalog']
        self.holds_cards = 41 in releases.COMMANDS[folder.name]['catalog']
        self.office: dict[str, Any] = {}    # see Office.use()
        self.has_journal = folder.name not in ('c3dabca', 'ce5ceac')
        self.purchases: list[dict[str, Any]] = []
        self.changes: list[dict[str, Any]] = []
        # A command that forgets keys appears only after hours, so the processes get a clock that can jump.
        self.clock = shop.folder / 'clock'
        self.clock.write_text('+0h')
        library = next(Path('/usr/lib').glob('*/faketime/libfaketimeMT.so.1'))
        self.environment = {**os.environ, 'LD_PRELOAD': str(library), 'FAKETIME_TIMESTAMP_FILE': str(self.clock),
                            'FAKETIME_NO_CACHE': '1'}

    def ctl(self, *arguments: object) -> None:
        subprocess.run([shops.BIN / 'bookstorectl', f'--config={self.shop.config}', *map(str, arguments)], check=True)

    def start(self, *processes: Any) -> None:
        for process in processes:
            process.start(environment=self.environment)

    def wait_whole(self) -> None:
        shops.whole(self.shop)
        for role in ('catalog', 'order'):
            shops.wait_until(lambda: self.shop.voters(role))

    def buy(self, key: str, *lines: tuple[int, int], status: int = 201) -> None:
        def decided() -> Any:
            answer = self.shop.order(*lines, key=key)
            return answer if answer.status != 503 else None
        answer = shops.wait_until(decided)
        assert answer.status == status, answer.text
        self.purchases.append({'key': key, 'lines': lines, 'status': status, 'answer': answer.json()})

    def change(self, method: str, target: str, body: dict[str, Any], status: int, key: str = '') -> None:
        key = key or f'change-{len(self.changes)}'
        answer = http.request(self.shop.frontend().address, method, target, body, {'Idempotency-Key': key})
        assert answer.status == status, answer.text
        self.changes.append({'key': key, 'method': method, 'target': target, 'body': body, 'status': status,
                             'answer': answer.json()})

    def recover_catalog(self, copy: Path | None = None) -> None:
        """Unlike a restore, this keeps the log."""
        others = [self.shop['catalog', 1], self.shop.frontend()]
        self.shop.wait_agreement()
        for process in (*others, self.shop['catalog', 0]):
            process.kill()
        for process in others:
            shutil.rmtree(process.data)
        if copy:
            shutil.rmtree(self.shop['catalog', 0].data)
            copy.rename(self.shop['catalog', 0].data)
        self.ctl('recover', self.shop['catalog', 0].data, '--others-are-gone', '--yes')
        self.start(self.shop['catalog', 0], *others)
        self.wait_whole()

    def start_journal(self) -> None:
        """Restarts all processes without the limit on their feature level."""
        for process in self.shop.processes.values():
            process.stop()
        del self.environment[LEVEL_MAX]
        self.start(*self.shop.processes.values())
        self.wait_whole()
        shops.wait_until(lambda: self.shop.get('/v1/journal').status == 200)

    def take_over(self) -> None:
        """The catalog is recovered from a copy that lacks the last sale."""
        replica, copy = self.shop['catalog', 0], self.shop.folder / 'copy'
        replica.stop()
        shutil.copytree(replica.data, copy)
        self.start(replica)
        self.wait_whole()
        self.buy('taken-over', (1, 1))
        entries.journal_of(self.shop)
        self.recover_catalog(copy)

    def let_keys_expire(self) -> None:
        self.ctl('audit', '--wait=120')
        forget = 7 if self.folder.name == 'c3dabca' else 6
        for days in range(1, 100):
            self.clock.with_suffix('.new').write_text(f'+{days * (HOURS_OF_RETENTION + 1)}h')
            self.clock.with_suffix('.new').replace(self.clock)
            with suppress(AssertionError):
                shops.wait_until(lambda: forget in self.kinds('catalog'), seconds=5)
                break
        # With a shifted clock, libfaketime breaks the timers of Asio that are due at once.
        for process in self.shop.processes.values():
            process.kill()
        self.clock.write_text('+0h')
        self.start(*self.shop.processes.values())
        self.wait_whole()

    def kinds(self, role: str) -> set[int]:
        return {command[0] for command in releases.commands(self.shop[role, 0].data / role)}

    def sell_unanswered(self, replica: Any, key: str) -> None:
        """`replica` has lost the rest of its group: the catalog sells, but no order is committed."""
        with suppress(OSError):
            http.request(replica.address, 'POST', '/v1/orders', {'lines': [{'item': 1, 'quantity': 1}]},
                         {'Idempotency-Key': key}, timeout=1)
        assert any(key.encode() in command for command in releases.commands(self.shop['catalog', 0].data / 'catalog'))

    def split_orders(self) -> tuple[Any, list[Any]]:
        leader = self.shop.wait_leader('order')
        return leader, [process for process in self.shop.of('order') if process is not leader]

    def leave_conflicting_tail(self) -> Any:
        """Returns the former leader. Its log ends with an order that the group has recorded in another entry."""
        leader, followers = self.split_orders()
        for process in followers:
            process.kill()
        self.sell_unanswered(leader, 'uncommitted')
        shops.wait_until(lambda: b'uncommitted' in releases.commands(leader.data / 'order')[-1])
        leader.kill()
        self.start(*followers)
        self.buy('overtakes', (1, 2))
        self.buy('uncommitted', (1, 1))
        return leader

    def state(self, role: str) -> dict[str, Any]:
        """Of the replicas that run, once they agree."""
        def agreed() -> Any:
            beats = [process.get('/heartbeat').json() for process in self.shop.of(role) if process.running()]
            states = [{'version': beat['version'], 'digest': beat['digest']} for beat in beats]
            return states[0] if all(state == states[0] for state in states) else None
        return dict(shops.wait_until(agreed))

    def shown(self) -> dict[str, Any]:
        replica = next(process for process in self.shop.of('order') if process.running())
        shops.wait_until(lambda: '0' == (headers := self.shop['catalog', 0].get('/resync').headers).get(
            'Bookstore-Unsettled', headers.get('Bookstore-Unconfirmed')))
        journal = {'journal': entries.journal_of(self.shop)} if self.has_journal else {}
        if self.has_checkouts:
            orders = releases.orders_of(self.shop)
            journal.update(checkouts=[order for order in orders if 'payment' in order],
                           payments=entries.read(self.shop, '/v1/payments')['payments'])
        if self.has_settings:
            journal.update(self.office, answers={target: entries.read(self.shop, target) for target in OFFICE_READS})
        return {'order': self.state('order'), 'catalog': self.state('catalog'), 'books': releases.books_of(self.shop),
                'orders': releases.orders_of(replica), 'purchases': list(self.purchases), 'changes': list(self.changes),
                **journal}

    def save(self, name: str, shown: dict[str, Any]) -> None:
        (self.folder / f'{name}.json').write_text(json.dumps(shown, indent=1, ensure_ascii=False) + '\n')

    def pack(self, name: str) -> None:
        with tarfile.open(self.folder / f'{name}.tar.xz', 'w:xz') as archive:
            for process in self.shop.processes.values():
                archive.add(process.data, process.name)


def use_details(story: Story) -> None:
    details = {'authors': ['Günter Grass'], 'isbn': '0-13-110362-8', 'variant': 'signed', 'publisher': 'A "press"',
               'published': '1959-09', 'description': 'Two\nlines.', 'cover': 'https://covers.example/2.jpg',
               'tax_class': 'books'}
    story.change('PATCH', '/v1/books/3', {'listed': False, 'title': 'Corrected'}, 200)
    story.change('PATCH', '/v1/books/3', {'listed': True}, 200)
    story.change('PATCH', '/v1/books/70000', details, 200)
    story.change('PATCH', '/v1/books/3', {'isbn': '9780131103627', 'variant': 'signed'}, 409)
    delivery = [{'isbn': '9780131103627', 'delta': 2}, {'item': 3, 'counted': 4}]
    story.change('POST', '/v1/stock-changes', {'reason': 'delivery 4711', 'changes': delivery}, 200)
    story.change('POST', '/v1/stock-changes', {'changes': [{'item': 3, 'delta': -5}]}, 409)
    story.change('POST', '/v1/book-batches', {'books': [{'id': 4, 'publisher': 'Imported'}], 'update': True}, 200)


class Checkouts:
    """Its processes live 50 years ahead, so that no reservation, order or customer is due when a test opens them."""

    def __init__(self, story: Story) -> None:
        self.story, self.shop = story, story.shop
        self.requests = 0
        self.library = self.shop.folder / 'days_ahead.so'
        subprocess.run(['cc', '-shared', '-fPIC', '-o', self.library, '-xc', '-'], input=DAYS_AHEAD_C, text=True,
                       check=True)

    def environment(self, days: int) -> dict[str, str]:
        return {**os.environ, 'LD_PRELOAD': str(self.library), 'DAYS_AHEAD': str(days)}

    def restart(self, days: int, *arguments: str) -> None:
        for process in self.shop.processes.values():
            process.kill()
        for process in self.shop.processes.values():
            process.start(*arguments, environment=self.environment(days))
        self.story.wait_whole()

    def send(self, method: str, target: str, body: Any = None, key: str = '') -> Any:
        self.requests += 1
        headers = {'Idempotency-Key': key or f'a-key-of-the-checkouts-{self.requests}'}
        address = self.shop.frontend().address
        answer = shops.wait_until(lambda: (sent := http.request(address, method, target, body, headers)).status != 503
                                  and sent)
        if answer.status == 409 and answer.json().get('questions') == ['incomplete-invoice'] and '?' not in target:
            return self.send(method, f'{target}?confirm=incomplete-invoice', body)
        assert answer.status < 300, f'{target}: {answer.text}'
        return answer.body and answer.json()

    def check_out(self, name: str, payment: str = 'later') -> Any:
        address = {'line1': 'Straße 1', 'city': 'Town', 'postal_code': '12345', 'country': 'DE'}
        return self.send('POST', '/v1/checkouts', {
            'lines': [{'item': 1, 'quantity': 2}], 'delivery': 'post', 'payment': payment, 'expected_total': 888,
            'customer': {'name': f'Customer "{name}"', 'email': f'{name}@example.org', 'address': address}})

    def order(self, name: str, *steps: tuple[str, Any]) -> str:
        target = f'/v1/orders/{self.check_out(name)["order"]}'
        for step, body in steps:
            self.send('POST', f'{target}/{step}', body)
        return target

    def pay_at_stripe(self, stripe: Any) -> None:
        """One payment is refunded in part and disputed. Another one is too late, and its refund fails."""
        paid, late = self.check_out('stripe', 'stripe'), self.check_out('late', 'stripe')
        stripe.pay(paid['payment_url'])
        order = shops.wait_until(lambda: self.send('GET', f'/v1/checkouts/{paid["checkout"]}').get('order'))
        for action, value, member in (('refund', 100, 'refunds'), ('dispute', 'needs_response', 'dispute')):
            stripe.act(paid['payment_url'], action, value)
            shops.wait_until(lambda: member in self.send('GET', f'/v1/orders/{order}'))

        stripe.act(late['payment_url'], 'pay', 'delayed')
        self.send('DELETE', f'/v1/checkouts/{late["checkout"]}?force=true')
        stock = self.send('GET', '/v1/books/1')['stock']
        self.send('PATCH', '/v1/books/1', {'delta': -stock})
        stripe.act(late['payment_url'], 'settle')
        refund, = shops.wait_until(lambda: stripe.session(late['payment_url'])['refunds'])
        stripe.act(late['payment_url'], 'fail-refund', refund['id'])
        shops.wait_until(lambda: self.send('GET', '/v1/payments')['payments'][0]['status'] == 'unmatched')
        self.send('PATCH', '/v1/books/1', {'delta': stock})

    def refuse_account(self, stripe: Any) -> None:
        http.request(stripe.address, 'POST', '/account?refusal=testmode_charges_only')
        with suppress(AssertionError):      # 422
            self.check_out('refused', 'stripe')
        shops.wait_until(lambda: 9 in self.story.kinds('order'))

    def use(self) -> None:
        days = 50 * 365
        with mock.patch.dict(os.environ, self.environment(days)):
            stripe = stripes.StripeStandIn(events=stripes.events_of(self.shop), live=False)
        with stripe:
            self.restart(days, *CHECKOUT, *stripe.options(self.shop.folder))
            self.pay_at_stripe(stripe)
            if self.story.has_settings:
                self.refuse_account(stripe)
        self.restart(days + 2, *CHECKOUT[1:], '--checkout.payment=later')
        if 6 in releases.COMMANDS[self.story.folder.name]['order']:
            shops.wait_until(lambda: 6 in self.story.kinds('order'))    # the keys of those customers are forgotten

        paid, shipped = ('payment', None), ('shipment', {'tracking': 'RR 1'})
        self.send('PATCH', self.order('open') + '/customer', {'name': 'Corrected'})
        self.order('shipped', shipped)
        self.send('DELETE', self.order('cancelled', paid, ('cancellation', {'reason': 'asked for'})) + '/customer')
        self.order('returned', paid, shipped, ('returns', {'lines': [{'item': 1, 'quantity': 1}], 'refund': 249}))
        for key in ('held', 'bought', 'released'):
            self.send('POST', '/v1/reservations', {'lines': [{'item': 1, 'quantity': 3}]}, key)
        self.send('POST', '/v1/orders', {'reservation': 'bought'})
        self.send('DELETE', '/v1/reservations/released')
        if self.story.has_settings:
            Office(self).use(days + 2)
        self.restart(0)
        if self.story.holds_cards:
            self.hold_cards()

    def hold_cards(self) -> None:
        """Each recovery holds all cards. In the end, only card 1 is released."""
        self.story.recover_catalog()
        shops.wait_until(lambda: self.send('GET', '/v1/gift-cards')['gift_cards'][0].get('held'))
        self.send('POST', '/v1/gift-card-releases')
        self.story.recover_catalog()
        shops.wait_until(lambda: self.send('GET', '/v1/gift-cards')['gift_cards'][0].get('held'))
        self.send('POST', '/v1/gift-cards/1/movements?confirm=restored-card', {'amount': -300, 'reason': 'Spent'})


class Office:
    """The additions of feature levels 10 to 15."""

    def __init__(self, checkouts: Checkouts) -> None:
        self.checkouts, self.send = checkouts, checkouts.send

    def dress_window(self) -> dict[str, str]:
        """Returns the bytes of each image in hexadecimal, by its URL."""
        files = (b'\xff\xd8\xff' + bytes(range(256)) * 10, b'\x89PNG\r\n\x1a\n\0', b'RIFF\0\0\0\0WEBPVP8 ')
        cover, logo, _ = (self.send('POST', '/v1/images', file)['url'] for file in files)
        self.send('PATCH', '/v1/books/2', {'cover': cover})
        for name, text in (('terms', 'A draft'), ('removed', 'Gone'), ('terms', '# § 1\n\n<b>"Größe"</b>')):
            self.send('PUT', f'/v1/pages/{name}', {'title': name.title(), 'markdown': text})
        self.send('DELETE', '/v1/pages/removed')
        self.send('PATCH', '/v1/settings', {
            'name': 'Bücher & Co', 'seller': ['A seller', 'Straße 2'], 'email': 'shop@books.example', 'phone': '0123',
            'tax_number': 'DE123', 'bank_details': ['IBAN DE00'], 'notice': 'A notice', 'time_zone': TIME_ZONE,
            'logo': logo, 'colour': '#1f5c54', 'welcome': '*Hello*', 'picks': [2, 1], 'new_arrivals': 3,
            'deliveries': [{'name': 'pickup', 'price': 0},
                           {'name': 'post', 'label': 'Book post', 'price': 390, 'free_from': 3000, 'days': '2–4',
                            'countries': ['EU'], 'tracking_url': 'https://post.example/{tracking}'}],
            'taxes': [{'class': 'books', 'rate': '7'}, {'class': 'books', 'rate': '10', 'countries': ['AT']}]})
        assert self.send('DELETE', '/v1/images/unused?min_age_s=0')['removed'] == 1
        return {cover: files[0].hex(), logo: files[1].hex()}

    def employ(self) -> dict[str, str]:
        """Returns the token of each person."""
        tokens = {}
        for name, role in (('owner', 'owner'), ('packer', 'staff'), ('removed', 'staff')):
            link = self.send('POST', '/v1/staff', {'name': name, 'role': role})['link']
            tokens[name] = self.send('POST', '/v1/sign-ins', {'code': link.rsplit('/', 1)[1]})['token']
        self.send('DELETE', '/v1/staff/removed')
        return tokens

    def keep_accounts(self) -> None:
        order = self.checkouts.order('invoiced', ('payment', {'amount': 100, 'method': 'cash'}))
        self.send('DELETE', f'{order}/payment')
        self.send('PATCH', f'{order}/customer', {'phone': '0456', 'address': {'country': 'AT'}})
        for step in ('payment', 'invoices', 'shipment', 'withdrawal'):
            self.send('POST', f'{order}/{step}', key=self.send('GET', order)['key'] if step == 'withdrawal' else '')
        self.send('PATCH', f'{order}/shipment', {'tracking': 'RR 2'})
        self.send('POST', f'{order}/returns', {'lines': [{'item': 1, 'quantity': 1}], 'refund': 249})
        counter = {'lines': [{'item': 1, 'quantity': 1}], 'delivery': 'pickup', 'payment': 'later'}
        self.send('POST', f'/v1/orders/{self.send("POST", "/v1/checkouts", counter)["order"]}/ready')

    def import_books(self) -> None:
        for publisher in ('Kept', 'Undone'):
            books = [{'id': 2, 'publisher': publisher}]
            batch = self.send('POST', '/v1/book-batches', {'books': books, 'update': True})
        assert self.send('POST', f'/v1/imports/{batch["import"]}/undo')['undone']

    def use_level_11(self) -> None:
        self.send('PATCH', '/v1/settings', {'staff_payments': ['bank', 'cash'],
                                            'redirects': [{'from': '/products/emma', 'to': '/?book=2'}]})
        self.send('POST', '/v1/staff', {'name': 'owner', 'role': 'owner', 'email': 'owner@books.example'})
        order = self.checkouts.order('adjusted', ('adjustments', {'item': 1, 'amount': -50, 'reason': 'dented'}))
        day = str(datetime.fromisoformat(self.send('GET', order)['at']).astimezone(ZoneInfo(TIME_ZONE)).date())
        self.send('POST', f'{order}/payment', {'amount': 838, 'date': day})
        self.send('POST', f'{order}/cancellation', {'refund': 'later'})
        self.send('POST', '/v1/books', {'id': 5, 'title': 'Next spring', 'topic': 'gs', 'cost': 900, 'stock': 0,
                                        'sku': 'S-5', 'condition': 'used', 'orderable': 30, 'arrives': '2-4'})
        self.send('PATCH', '/v1/settings', {'prices': 'without-tax', 'unpaid_per_client_max': 0})
        for _ in range(23):     # more than a delivery serves at once
            self.send('POST', '/v1/checkouts', {'lines': [{'item': 5, 'wait': True}], 'delivery': 'pickup'})
        self.send('PATCH', '/v1/settings', {'prices': 'with-tax'})
        self.send('POST', '/v1/book-batches', {'purpose': 'count', 'books': [{'sku': 'S-5', 'stock': 21}]})
        shops.wait_until(lambda: self.send('GET', '/v1/books/5')['waiting'] == 2)
        self.send('PATCH', '/v1/books/5', {'arrives': '2099-04-15'})
        assert self.checkouts.shop.wait_leader('order').request('DELETE', '/v1/backup-followed').status == 204

    def use_level_12(self) -> None:
        self.send('PATCH', '/v1/settings', {'withdrawal': False})
        owner = {'Authorization': f'Bearer {self.checkouts.story.office["tokens"]["owner"]}'}
        partner = {'name': 'partner', 'role': 'owner', 'email': 'partner@books.example'}
        assert http.request(self.checkouts.shop.frontend().address, 'POST', '/v1/staff', partner, owner).status == 201

        undo, back = ('undo', None), ('returns', {'lines': [{'item': 1, 'quantity': 1}], 'refund': 100})
        order = self.checkouts.order(
            'undone', ('invoices', None), ('cancellation', {'restock': False}), undo, ('shipment', None), undo,
            ('adjustments', {'write_off': True}), undo, ('adjustments', {'item': 1, 'amount': -50}),
            ('payment', None), ('shipment', None), back, undo, back)
        self.send('PATCH', f'{order}/customer', {'email': 'moved@example.org'})
        self.send('GET', '/v1/books/1')  # the customer of a cached book is stored before the refusal
        refused = {'lines': [{'item': 1}], 'delivery': 'pickup', 'expected_total': 1,
                   'customer': {'name': 'Refused', 'email': 'refused@example.org'}}
        assert http.request(self.checkouts.shop.frontend().address, 'POST', '/v1/checkouts', refused).status == 409
        del refused['expected_total']
        for _ in range(2):
            self.send('POST', '/v1/checkouts', refused, 'the-key-of-a-repeated-checkout')
            self.send('GET', '/v1/books/1')

        self.send('POST', '/v1/books', {'id': 6, 'title': 'Miscounted', 'topic': 'gs', 'cost': 700, 'stock': 0,
                                        'orderable': 1})
        cart = {'lines': [{'item': 6, 'wait': True}], 'delivery': 'pickup'}
        first = f'/v1/orders/{self.send("POST", "/v1/checkouts", cart)["order"]}'
        for step in ('payment', 'invoices', 'cancellation'):
            self.send('POST', f'{first}/{step}')
        self.send('POST', '/v1/checkouts', cart)
        self.send('POST', f'{first}/undo')
        note = self.send('POST', '/v1/book-batches', {'purpose': 'delivery', 'books': [{'id': 6, 'stock': 12}]})
        self.send('POST', f'{first}/shipment')
        assert self.send('POST', f'/v1/imports/{note["import"]}/undo')['gone']
        self.send('POST', '/v1/book-batches', {
            'purpose': 'delivery', 'replaces': note['import'], 'replaced_entries': 2,
            'books': [{'id': 6, 'stock': 2}], 'matches': [{'row': 0, 'item': 6, 'booked': 1}]})
        self.send('POST', '/v1/stock-changes', {'take_from_orders': True, 'changes': [{'item': 6, 'delta': -1}]})
        self.send('POST', '/v1/book-batches', {'purpose': 'count', 'take_from_orders': True,
                                               'books': [{'id': 6, 'stock': 1}]})

        self.send('POST', '/v1/books', {'id': 7, 'title': 'Never came', 'topic': 'gs', 'cost': 700, 'stock': 0})
        note = self.send('POST', '/v1/book-batches', {'purpose': 'delivery', 'books': [{'id': 7, 'stock': 3}]})
        self.send('POST', '/v1/reservations', {'lines': [{'item': 7, 'quantity': 2}], 'expires_in': 3600})
        assert self.send('POST', f'/v1/imports/{note["import"]}/undo')['from_orders'] == 2
        assert self.send('POST', f'{first}/undo')['taken_from_orders']
        self.send('PATCH', '/v1/books/6', {'delta': 1})

    def sell(self, sale: dict[str, Any], *steps: tuple[str, Any]) -> str:
        target = f'/v1/orders/{self.send("POST", "/v1/sales", {"payments": [{"method": "cash"}], **sale})["order"]}'
        for step, body in steps:
            self.send('POST', f'{target}/{step}', body)
        return target

    def use_level_13(self) -> None:
        self.send('PATCH', '/v1/settings', {
            'staff_payments': ['bank', 'cash', 'voucher'], 'withdrawal': True,
            'taxes': [{'class': 'books', 'rate': '7'}, {'class': 'books', 'rate': '10', 'countries': ['AT']},
                      {'class': 'goods', 'rate': '19'}]})
        self.send('POST', '/v1/books', {'id': 8, 'title': 'Calendar', 'topic': 'Goods', 'cost': 1190, 'stock': 9,
                                        'counter_only': True})
        self.send('POST', '/v1/books', {'id': 9, 'title': 'Card', 'topic': 'Goods', 'cost': 0, 'stock': 0,
                                        'untracked': True, 'tax_class': 'goods'})
        self.send('PATCH', '/v1/books/8/supply', {'supplier': 'Depot', 'minimum': 12})
        self.send('POST', '/v1/supplier-orders', {'supplier': 'Depot', 'lines': [{'item': 8, 'quantity': 5}]})
        self.send('POST', '/v1/stock-changes', {'delivery': True, 'changes': [{'item': 8, 'delta': 2}]})

        invoice = 'invoices', None
        self.sell({'lines': [{'item': 8, 'quantity': 2, 'discount': {'percent': '10'}}, {'item': 8, 'cost': 900},
                             {'item': 9, 'cost': 350}],
                   'discount': {'amount': 100}, 'tendered': 5000,
                   'payments': [{'method': 'voucher', 'amount': 1000}, {'method': 'cash'}]},
                  invoice, ('tax-class', {'line': 1, 'tax_class': 'goods'}))
        self.sell({'lines': [{'item': 8}]}, ('undo', None))
        owed = 'returns', {'lines': [{'line': 1, 'quantity': 1}], 'refund': 'later'}
        self.sell({'lines': [{'item': 8, 'quantity': 3}]},
                  invoice, owed, ('returns', {'lines': [], 'refund': 1190}), owed)
        order = self.checkouts.order('surplus', invoice, ('payment', {'amount': 900}), ('shipment', None),
                                     ('adjustments', {'write_off': True}))
        self.send('POST', f'{order}/withdrawal', key=self.send('GET', order)['key'])
        self.send('POST', f'{order}/withdrawal/settlement', {})

    def use_level_14(self) -> None:
        self.send('POST', '/v1/books', {'id': 10, 'title': 'Not out', 'topic': 'gs', 'cost': 1500, 'stock': 5,
                                        'published': '2099-01-01'})
        address = {'line1': 'Straße 1', 'city': 'Town', 'postal_code': '12345', 'country': 'DE'}
        self.send('POST', '/v1/checkouts', {'lines': [{'item': 10}], 'delivery': 'post', 'payment': 'later',
                                            'customer': {'name': 'Early', 'address': address}})
        self.send('PATCH', '/v1/books/10', {'published': '2099-02-01'})
        self.send('POST', '/v1/sales?confirm=embargo', {'lines': [{'item': 10}], 'payments': [{'method': 'cash'}]})

        order = self.checkouts.order('goodwill', ('invoices', None), ('payment', None), ('shipment', None),
                                     ('adjustments', {'item': 1, 'amount': -50, 'refund': {}}))
        self.send('PATCH', f'{order}/customer', {'name': 'Renamed'})
        self.send('POST', f'{order}/withdrawal', key=self.send('GET', order)['key'])
        self.send('POST', f'{order}/returns', {'refund': 'later'})

        self.send('POST', '/v1/books', {'id': 11, 'title': 'Valued', 'topic': 'gs', 'cost': 2140, 'stock': 2})
        self.send('PATCH', '/v1/books/11/supply', {'supplier': 'Depot', 'purchase_price': 900})
        self.send('PATCH', '/v1/books/11/supply', {'purchase_price': 1000, 'revalue': True})
        self.send('POST', '/v1/stock-changes', {'delivery': True, 'reason': 'R-1', 'changes': [
            {'item': 11, 'delta': 8, 'purchase_discount': '40'}]})
        self.sell({'lines': [{'item': 11}], 'payments': [{'method': 'cash'}]})
        self.send('POST', '/v1/supplier-returns', {'supplier': 'Depot', 'lines': [{'item': 11, 'quantity': 4}]})

        self.send('POST', '/v1/tills/side/closings', {'counted': 15000})
        self.send('POST', '/v1/tills/side/movements', {'amount': -1200, 'reason': 'Windows'})
        self.send('POST', '/v1/gift-cards', {'code': 'FORMER-CARD', 'amount': 2000, 'opening': True})
        self.send('POST', '/v1/sales', {'gift_cards': [{'code': 'FORMER-CARD', 'amount': 500}],
                                        'payments': [{'method': 'cash'}]})

        self.send('PATCH', '/v1/settings', {'codes': [{'code': 'Spring', 'amount': 101, 'until': '2099-01-01'}]})
        self.send('POST', '/v1/books', {'id': 12, 'title': 'Set text', 'topic': 'gs', 'cost': 900, 'stock': 3})
        self.sell({'lines': [{'item': 12}], 'code': 'spring', 'tax_exempt': 'Library',
                   'payments': [{'method': 'cash'}]})
        school = self.send('POST', '/v1/checkouts', {
            'lines': [{'item': 12, 'quantity': 4, 'wait': True}], 'special_order': True, 'delivery': 'post',
            'customer': {'name': 'School', 'address': address}, 'discount': {'percent': '20'}, 'code': 'spring',
            'tax_exempt': 'Public school', 'reference': 'PO-4711', 'due_days': 30})['order']
        self.send('POST', '/v1/stock-changes', {'changes': [{'item': 12, 'delta': 2}]})
        self.send('POST', f'/v1/orders/{school}/shipment')

    def value_deliveries(self) -> None:
        self.send('POST', '/v1/books', {'id': 13, 'title': 'Billed', 'topic': 'gs', 'cost': 2140, 'stock': 0})
        for reason, line in (('R-2', {'delta': 3, 'purchase_total': 1000}),
                             ('R-3', {'delta': 5, 'purchase_price': 1200}),
                             ('Free', {'delta': 2, 'purchase_price': 0})):
            self.send('POST', '/v1/stock-changes', {'delivery': True, 'reason': reason,
                                                    'changes': [{'item': 13, **line}]})
        oldest = self.send('GET', '/v1/books/13/deliveries')['deliveries'][-1]['delivery']
        self.send('POST', '/v1/supplier-returns', {'supplier': 'Quay',
                                                   'lines': [{'item': 13, 'quantity': 2, 'delivery': oldest}]})

        self.send('POST', '/v1/books', {'id': 14, 'title': 'Puzzle', 'topic': 'gs', 'cost': 500, 'stock': 0,
                                        'sku': 'PZ-1'})
        self.send('POST', '/v1/book-batches?confirm=purchase-price', {'purpose': 'delivery', 'books': [
            {'sku': '4005556123456', 'former_sku': 'PZ-1', 'stock': 3, 'purchase_total': 2000}]})
        self.send('POST', '/v1/books', {'id': 15, 'title': 'Donated', 'topic': 'gs', 'cost': 500, 'stock': 4,
                                        'purchase_price': 0})

    def import_cards(self) -> None:
        """Makes the cards 2 to 4."""
        for balance, update in ((1000, False), (1100, True)):
            self.send('POST', '/v1/gift-card-batches', {'update': update, 'gift_cards': [
                {'code': 'IMPORTED-AND-KEPT', 'balance': balance}, {'code': 'IMPORTED-AND-USED', 'balance': 700}]})
        self.send('POST', '/v1/checkouts', {'lines': [{'item': 1}], 'delivery': 'pickup',
                                            'gift_card': 'IMPORTED-AND-USED', 'expected_gift_card': 249})
        self.send('POST', '/v1/sales', {'gift_cards': [{'code': 'FIRST-CODE', 'amount': 900, 'new': True}],
                                        'payments': [{'method': 'cash'}]})
        for code in ('SECOND-CODE', 'THIRD-CODE'):
            self.send('POST', '/v1/gift-cards/4/replacement', {'code': code})

    def leave_refusals(self) -> None:
        """The cause of each refusal goes away, so only its key can refuse the request again."""
        change = self.checkouts.story.change
        self.send('POST', '/v1/books', {'id': 16, 'title': 'Refused', 'topic': 'gs', 'cost': 900, 'stock': 0})
        change('POST', '/v1/checkouts', {'lines': [{'item': 16}], 'delivery': 'pickup'}, 409,
               'the-key-of-a-refused-checkout')
        self.send('PATCH', '/v1/books/16', {'delta': 2})
        change('POST', '/v1/sales', {'lines': [{'item': 16}], 'code': 'Autumn', 'payments': [{'method': 'cash'}]}, 422,
               'the-key-of-a-refused-code')
        self.send('PATCH', '/v1/settings', {'codes': [*self.send('GET', '/v1/settings')['codes'],
                                                      {'code': 'Autumn', 'amount': 100}]})

    def use_level_15(self) -> None:
        self.value_deliveries()
        self.import_cards()
        self.leave_refusals()
        change = self.checkouts.story.change
        change('POST', '/v1/gift-cards', {'code': '9780131103627', 'amount': 100}, 409)
        change('POST', '/v1/orders', {'lines': [{'item': 10, 'quantity': 1}]}, 409)     # under an embargo

        self.send('POST', '/v1/tills/back/closings', {'counted': 20000, 'left': 5000})
        change('POST', '/v1/tills/back/movements', {'amount': -50000}, 409)
        self.send('POST', '/v1/tills/Back/movements', {'amount': -1000})

        self.send('PATCH', '/v1/settings', {'prices': 'without-tax'})
        self.sell({'lines': [{'item': 16}]}, ('invoices', None))
        self.send('PATCH', '/v1/settings', {'prices': 'with-tax'})

        shipped = ('invoices', None), ('payment', None), ('shipment', None)
        for name, step in (('owed', ('returns', {'lines': [{'item': 1, 'quantity': 1}], 'refund': 249})),
                           ('raised', ('adjustments', {'item': 1, 'amount': -50, 'refund': {}}))):
            order = self.checkouts.order(name, *shipped, step)
            self.send('DELETE', f'{order}/refunds/{self.send("GET", order)["refunds"][0]["id"]}')

        early = self.send('POST', '/v1/checkouts', {'lines': [{'item': 10}], 'delivery': 'pickup',
                                                    'customer': {'name': 'Impatient'}})
        order = f'/v1/orders/{early["order"]}'
        self.send('POST', f'{order}/withdrawal', key=self.send('GET', order)['key'])

    def use(self, days: int) -> None:
        """Nothing listens at the mail server's port, so the mails stay in the outbox."""
        self.checkouts.restart(days, *CHECKOUT[1:], '--checkout.payment=later', '--mail.from=shop@books.example',
                               f'--mail.server=smtp://127.0.0.1:{shops.free_ports(1)[0]}')
        self.checkouts.story.office = {'images': self.dress_window(), 'tokens': self.employ()}
        self.keep_accounts()
        self.import_books()
        if 35 in releases.COMMANDS[self.checkouts.story.folder.name]['catalog']:
            self.use_level_11()
        if self.checkouts.story.folder.name not in ('level10', 'level11'):
            self.use_level_12()
        if self.checkouts.story.has_counter:
            self.use_level_13()
        if self.checkouts.story.has_cards:
            self.use_level_14()
        if self.checkouts.story.holds_cards:
            self.use_level_15()
        shops.wait_until(lambda: self.send('GET', '/v1/mails')['mails'])
        self.send('POST', '/v1/mails/retry')


def use_every_command(story: Story) -> None:
    if story.has_journal:
        story.environment[LEVEL_MAX] = {'level14': '13', 'level15': '14'}.get(story.folder.name, '5')
    story.start(*story.shop.processes.values())
    story.wait_whole()
    story.buy('forgotten', (1, 1))
    story.recover_catalog()
    if story.has_journal:
        story.start_journal()
        story.take_over()
    story.let_keys_expire()
    for purchase in story.purchases:
        purchase['forgotten'] = True
    if story.has_journal:
        dearer = {'lines': [{'item': 1, 'quantity': 1}], 'expected_total': 1}
        shops.wait_until(lambda: story.shop.post('/v1/orders', dearer).status == 409)
    story.buy('two-lines', (3, 2), (2, 1))
    story.buy('"in-quotes"', (1, 3))
    story.buy('k' * 255, (2, 2))
    story.buy('sold-out', (1, 1), (2, 1), (70000, 4), status=409)
    story.buy('unknown', (2, 9), (70001, 1), (70002, 1), status=404)
    story.change('PATCH', '/v1/books/2', {'delta': 10}, 200)
    story.change('PATCH', '/v1/books/1', {'cost': 249, 'delta': -6}, 200)
    story.change('PATCH', '/v1/books/3', {'delta': -4, 'cost': 1}, 409)
    story.change('POST', '/v1/books', {'title': 'Added later', 'topic': 'gs', 'cost': 5, 'stock': 7}, 201)
    story.change('POST', '/v1/books', {'id': 4, 'title': 'With an id', 'topic': 'gs', 'cost': 6, 'stock': 8}, 201)
    story.change('POST', '/v1/books', {'id': 4, 'title': 'Id taken', 'topic': 'gs', 'cost': 6, 'stock': 8}, 409)
    if 21 in releases.COMMANDS[story.folder.name]['catalog']:
        use_details(story)
    if story.has_checkouts:
        Checkouts(story).use()
    story.buy('new-price', (1, 1), (70001, 2))


def make_backup_and_killed_shop(story: Story) -> None:
    use_every_command(story)
    story.save('backup', story.shown())
    story.ctl('backup', story.folder / 'backup.shop')

    behind = story.leave_conflicting_tail()
    shown = story.shown()
    leader, followers = story.split_orders()
    follower = next(process for process in followers if process.running())
    leader.signal(signal.SIGSTOP)
    shown['order'] = {key: value for key, value in follower.get('/heartbeat').json().items() if key in shown['order']}
    story.sell_unanswered(follower, 'no-order-yet')
    for process in story.shop.of('order'):
        process.kill()
    shown.update(catalog=story.state('catalog'), books=releases.books_of(story.shop), behind=behind.name)
    for process in story.shop.processes.values():
        process.kill()
    for role, kinds in releases.COMMANDS[story.folder.name].items():
        assert story.kinds(role) == kinds, (role, story.kinds(role) ^ kinds)
    story.save('killed', shown)
    story.pack('killed')


def make_stopped_shop(story: Story) -> None:
    """Restored from the backup, so its logs begin behind a snapshot."""
    before = json.loads((story.folder / 'backup.json').read_text())
    story.purchases = before['purchases']
    story.office = {name: before[name] for name in ('images', 'tokens') if name in before}
    if story.has_cards:     # the restore ends all sign-ins
        story.office['tokens'] = {}
    for role in ('catalog', 'order'):
        story.ctl('restore', story.folder / 'backup.shop', story.shop[role, 0].data, f'--role={role}')
    story.start(*story.shop.processes.values())
    story.wait_whole()
    story.buy('after-the-restore', (4, 3))
    shown = story.shown()
    if story.has_counter:
        story.save('accounts', released_orders.accounts_of(story.shop))
    for process in reversed(story.shop.processes.values()):
        process.stop()
    story.save('stopped', shown)
    story.pack('stopped')


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--replace', action='store_true')
    parser.add_argument('release', choices=releases.COMMANDS)
    options = parser.parse_args()
    target = releases.RELEASES / options.release
    if target.exists() and not options.replace:
        parser.error(f'{target} exists')
    with tempfile.TemporaryDirectory() as scratch:
        folder = Path(scratch) / options.release
        folder.mkdir()
        settings = releases.SETTINGS[folder.name]
        for make in (make_backup_and_killed_shop, make_stopped_shop):
            with shops.Shop(catalogs=2, orders=3, frontends=1, books=BOOKS, settings=settings) as shop:
                make(Story(shop, folder))
        shutil.copytree(folder, target, dirs_exist_ok=True)


if __name__ == '__main__':
    main()
