"""`backup --follow`, `restore DIR` and `restore --rehearsal`. tests/unit/offline/following_test.cpp damages files."""
import datetime
import re
import resource
import select
import shutil
import socket
import unittest
import uuid
import zoneinfo
from typing import Any
from unittest.mock import ANY

from support.following import BOOKS, CHECKOUT, Follower, check_out, ctl, customer, destroy, restore
from support.shop import QUICK_ELECTIONS, TIMEOUT_S, TOP, Shop, long_test, wait_until


class FollowingTest(unittest.TestCase):
    def open_shop(self, orders: int = 1, settings: str = '') -> Shop:
        self.shop = self.enterContext(Shop(1, orders, 1, CHECKOUT + settings + QUICK_ELECTIONS, books=BOOKS,
                                           credentials=True))
        self.shop.start()
        return self.shop

    def follow(self, *options: str, other_day: bool = False) -> Follower:
        self.follower = self.enterContext(Follower(self.shop, *options, other_day=other_day))
        self.follower.wait_for('up to date')
        return self.follower

    def ask(self, method: str, target: str, body: object = None) -> Any:
        headers = {**self.shop.administrator, 'Idempotency-Key': str(uuid.uuid4())}
        answer = self.shop.frontend().request(method, target, body, headers)
        self.assertLess(answer.status, 300, answer.text)
        return answer.json() if answer.body else None

    def order(self, name: str) -> str:
        return f'/v1/orders/{check_out(self.shop, name).json()["order"]}'

    def wait_orders(self, sets: int, orders: int) -> None:
        """Until the set with this number has so many orders."""
        wait_until(lambda: re.search(rf'{sets:06}-\S+ +sound +{orders} orders',
                                     ctl(self.shop, 'verify', self.follower.folder, status=None)), what='the orders')

    def test_a_destroyed_shop_returns_with_every_change_and_an_empty_one_is_not_followed(self) -> None:
        shop = self.open_shop()
        erased, corrected = self.order('erased'), self.order('mistyped')
        self.ask('PATCH', f'{corrected}/customer', customer('wrong'))      # counts as a change in the backup
        follower = self.follow()
        self.assertIn('used by process', ctl(shop, 'backup', '--follow', follower.folder, status=1))
        wait_until(lambda: 'followed_timestamp_seconds{group="order"} 0' not in shop['order', 0].get('/metrics').text)
        ctl(shop, 'backup', shop.folder / 'daily.shop')
        self.assertIn('the following backup is up to', ctl(shop, 'doctor', status=None))
        self.ask('DELETE', f'{erased}/customer?confirm=open-order')
        follower.kill()

        self.ask('PATCH', f'{corrected}/customer', customer('right'))
        self.ask('POST', f'{corrected}/payment', {})
        self.ask('PATCH', '/v1/books/1', {'cost': 700, 'description': 'Written after the backup'})
        follower = self.follow()
        full = (follower.sets()[0] / 'commands.log').stat().st_size + 30
        former = resource.prlimit(follower.process.pid, resource.RLIMIT_FSIZE, (full, resource.RLIM_INFINITY))
        last = self.order('last')
        follower.wait_for('File too large')
        self.assertIn('unfinished write', wait_until(
            lambda: 'noted' in (said := ctl(shop, 'verify', follower.folder)) and said))
        resource.prlimit(follower.process.pid, resource.RLIMIT_FSIZE, former)
        self.wait_orders(1, 3)
        paths = (erased, corrected, last, '/v1/books/1')
        before = [self.ask('GET', path) for path in paths]
        before[-1]['version'] = ANY     # every restore raises the versions of books

        destroy(shop)
        shop.start('--first-start=1')
        follower.wait_for('another shop')
        self.assertEqual(1, len(follower.sets()))
        destroy(shop)
        self.assertIn('replayed', restore(shop, follower.folder))
        shop.start()
        self.assertEqual(before, [self.ask('GET', path) for path in paths])
        ctl(shop, 'audit', f'--wait={TIMEOUT_S}')
        self.order('afterwards')
        self.wait_orders(2, 4)
        follower.process.terminate()
        self.assertEqual(0, follower.process.wait(TIMEOUT_S))

    @long_test
    def test_a_set_outlasts_its_leader_and_ends_with_its_day_or_with_damage(self) -> None:
        shop = self.open_shop(orders=3)
        follower = self.follow()
        for count, process in enumerate((shop.wait_leader('order'), shop['order', 0]), 1):
            process.kill()
            self.order(f'reader{count}')
            self.wait_orders(1, count)
            shop.restart('order', process.id)
        follower.kill()

        log = follower.sets()[0] / 'commands.log'
        log.write_bytes(log.read_bytes().replace(b'reader1', b'readerX'))
        self.assertIn('damaged at byte', ctl(shop, 'verify', follower.folder, status=1))
        single = ('restore', follower.folder, shop.folder / 'single', '--role=order')
        self.assertIn('--until-damage', ctl(shop, *single, status=1))
        self.assertIn('intact until', ctl(shop, *single, '--until-damage'))
        self.follow().kill()
        self.wait_orders(2, 2)

        self.follow('--keep=1', other_day=True)
        self.order('tomorrow')
        self.wait_orders(3, 3)
        wait_until(lambda: len(follower.sets()) == 1, what='the removal of the former day')

    @long_test
    def test_a_gap_an_older_disk_and_a_restored_catalog_each_begin_a_set(self) -> None:
        shop = self.open_shop(settings='erase-within-seconds = 4\n')       # so the log is short
        self.follow().kill()
        self.order('offline')
        wait_until(lambda: 'log_bytes{group="order"} 0\n' in shop['order', 0].get('/metrics').text, what='a purge')
        orders = shop['order', 0]
        orders.stop()
        shop.config.write_text(shop.config.read_text().replace('erase-within-seconds = 4\n', ''))
        shutil.copytree(orders.data, shop.folder / 'older')
        shop.restart('order', 0)
        follower = self.follow()
        self.order('forgotten')
        self.wait_orders(2, 2)

        orders.kill()
        shutil.rmtree(orders.data)
        (shop.folder / 'older').rename(orders.data)
        shop.restart('order', 0)
        self.wait_orders(3, 2)

        shop.kill('catalog', 0)
        shutil.rmtree(shop['catalog', 0].data)
        ctl(shop, 'restore', follower.folder, shop['catalog', 0].data, '--role=catalog')
        shop.restart('catalog', 0)
        self.wait_orders(4, 2)

    @long_test
    def test_a_follower_catches_up_page_by_page(self) -> None:
        shop = self.open_shop()
        self.follow().kill()
        books = shop.folder / 'books.csv'
        books.write_text('title,topic,price,stock,description\n' +
                         ''.join(f'Book {number},ds,1.00,1,{3000 * "x"}\n' for number in range(1500)))
        ctl(shop, f'--admin-secret-file={shop.admin_secret_file}', 'import', books)
        only, = self.follow().sets()
        self.assertGreater((only / 'commands.log').stat().st_size, 4 << 20)      # the limit of a record
        destroy(shop)
        restore(shop, only)
        shop.start()
        self.assertEqual(3000 * 'x', self.ask('GET', '/v1/books/1501')['description'])

    def test_a_rehearsal_reaches_nobody(self) -> None:
        shop = self.open_shop()
        order = self.order('reader')
        backup = shop.folder / 'night.shop'
        ctl(shop, 'backup', backup)
        self.assertIn('addresses of its own', restore(shop, backup, '--rehearsal', status=1))
        for process in shop.processes.values():
            process.kill()
        self.assertIn('never replaces', restore(shop, backup, '--rehearsal', status=1))
        destroy(shop)

        servers = [self.enterContext(socket.create_server(('127.0.0.1', 0))) for _ in range(3)]
        mail, hook, stripe = (f'127.0.0.1:{server.getsockname()[1]}' for server in servers)
        key, secret = shop._write_private('key', 'sk_test_1'), shop._write_private('signing', 'whsec_' + 32 * 'A')
        shop.config.write_text(
            shop.config.read_text().replace('payment = later', 'payment = later\npayment = stripe') +
            f'[mail]\nserver = smtp://{mail}\nfrom = shop@example.org\n[webhook]\nendpoint = http://{hook} {secret}\n'
            f'[stripe]\napi-url = http://{stripe}\nsecret-key-file = {key}\nwebhook-secret-file = {secret}\n')
        self.assertIn('never calls Stripe', restore(shop, backup, '--rehearsal'))
        for change in ('payment', 'shipment'):
            shop.start()
            self.ask('POST', f'{order}/{change}', {})
            self.assertEqual(503, check_out(shop, 'payer', 'stripe', repeat=False).status)
            self.assertIn('rehearsal', ctl(shop, 'audit', f'--wait={TIMEOUT_S}'))
            self.assertIn('is a rehearsal', ctl(shop, 'doctor', status=None))
            self.assertIn('is a rehearsal', ctl(shop, 'backup', '--daily', shop.folder, status=1))
            self.assertIn('Rehearsal', self.ask('GET', '/v1/shop')['name'])
            for process in shop.processes.values():
                self.assertIn('a rehearsal', process.readiness())
                process.kill()

        (shop.frontend().data / 'rehearsal').unlink()
        for process in shop.processes.values():
            process.start()
        wait_until(lambda: 'ignoring peer' in shop['catalog', 0].log.read_text(), what='the refusal of the frontend')
        with Follower(shop) as follower:
            follower.wait_for('is a rehearsal')
        self.assertEqual([], select.select(servers, [], [], 0)[0])

        for process in shop.processes.values():
            process.kill()
        restore(shop, backup)
        shop.start()
        self.order('real')
        wait_until(lambda: len(select.select(servers[:2], [], [], 0)[0]) == 2, what='a mail and a webhook')


class TimerTest(unittest.TestCase):
    def test_daylight_saving_skips_the_daily_backup_nowhere(self) -> None:
        time, = re.findall('OnCalendar=(.*)', (TOP / 'systemd' / 'bookstored-backup.timer').read_text())
        first = datetime.datetime.fromisoformat(f'2026-01-01 {time}')
        days = [(day, day.replace(fold=1)) for day in (first + datetime.timedelta(n) for n in range(365))]
        for zone in map(zoneinfo.ZoneInfo, zoneinfo.available_timezones()):
            self.assertEqual([], [day for day, again in days if zone.utcoffset(day) != zone.utcoffset(again)], zone)
