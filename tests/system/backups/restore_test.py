"""Backups that fail or go through pipes, and restores that differ from the guide's."""
import gzip
import json
import os
import random
import re
import shutil
import subprocess
import time
import unittest

from support.entries import all_orders, explained_journal, journal_of, read, stock_of, types
from support.shop import BIN, QUICK_ELECTIONS, TIMEOUT_S, Shop, wait_until

BOOKS = [{'id': 1, 'title': 'Plenty', 'topic': 'ds', 'cost': 5, 'stock': 1000},
         {'id': 7, 'title': 'Five copies', 'topic': 'ds', 'cost': 5, 'stock': 5}]
GROUPS = ('catalog', 'order')
NOBODY = 65534
AS_NOBODY = ('setpriv', f'--reuid={NOBODY}', f'--regid={NOBODY}', '--clear-groups')


def can_change_user():
    return shutil.which('setpriv') and subprocess.run([*AS_NOBODY, 'true'], capture_output=True).returncode == 0


class ShopTest(unittest.TestCase):
    def open(self, catalogs, orders, frontends):
        self.shop = Shop(catalogs, orders, frontends, books=BOOKS, settings=QUICK_ELECTIONS).__enter__()
        self.addCleanup(self.shop.__exit__, None, None, None)
        self.file = self.shop.folder / 'shop.backup'
        self.scratch = self.shop.folder / 'scratch'
        self.scratch.mkdir()
        self.program = BIN / 'bookstorectl'
        self.shop.start()

    def ctl(self, *arguments, status=0, before=(), **more):
        more = {'stdout': subprocess.PIPE, 'env': {**os.environ, 'TMPDIR': str(self.scratch)}, **more}
        done = subprocess.run([*before, self.program, f'--config={self.shop.config}', *arguments],
                              stderr=subprocess.PIPE, timeout=3 * TIMEOUT_S, cwd=self.shop.folder, **more)
        self.assertEqual(status, done.returncode, (done.stdout or b'')[:1000] + done.stderr)
        self.assertEqual([], [*self.scratch.iterdir(), *self.shop.folder.glob('*partial*')])
        return done

    def lose_everything(self):
        for process in self.shop.processes.values():
            process.kill()
            shutil.rmtree(process.data, ignore_errors=True)

    def restore(self, *ids):
        for role in GROUPS:
            for i in ids:
                self.ctl('restore', self.file, self.shop[role, i].data, f'--role={role}', f'--id={i}')


class Rivals(ShopTest):
    """RESTORE_ROUNDS repeats the test with other start times; RESTORE_SEED replays them."""

    def start_at_random_times(self, chance):
        """As the unit does, a process that ends is started again. Buyers try meanwhile."""
        spread = chance.choice((0, 0.3, float(os.environ.get('RESTORE_SPREAD_S', 1))))
        began = time.monotonic()
        due = {p: began + chance.uniform(0, spread) for p in self.shop.processes.values()}

        def all_started():
            for process, at in due.items():
                if time.monotonic() >= at and not process.running():
                    process.start()
            if all(p.ready() for p in self.shop.of('frontend')):
                self.try_to_buy()
            return all(p.running() for p in due)
        wait_until(all_started, what='all processes running')

    def try_to_buy(self):
        answer = self.shop.order((7, 1), frontend=self.attempts % 2)
        self.attempts += 1
        self.assertIn(answer.status, (201, 409, 503))
        if answer.status == 201:
            self.numbers.append(answer.json()['order'])
        return answer.status

    def keep_one(self, chance, restored):
        """The operator's decision in each group where no replica has won a majority."""
        for role in GROUPS:
            replicas = self.shop.of(role)

            def waits():
                return (all('restore or recover only one' in p.readiness() for p in replicas[:restored])
                        and all('has no leader yet' in p.readiness() for p in replicas[restored:]))
            found = wait_until(lambda: waits() or self.shop.leader(role), what=f'the {role} group leading or waiting')
            if found in replicas or self.shop.leader(role):     # a group that has had a leader may be electing the next
                self.assertLess(restored, len(replicas))
                continue
            kept = chance.randrange(restored)
            others = [p for p in replicas if p.id != kept]
            for process in others:
                process.kill()
                shutil.rmtree(process.data)
            for process in others:
                process.start('--first-start=0')

    def test_a_backup_that_is_restored_on_several_replicas_sells_each_copy_once(self):
        seed = int(os.environ.get('RESTORE_SEED', random.randrange(1 << 32)))
        print(f'RESTORE_SEED={seed}')
        chance = random.Random(seed)
        self.open(3, 3, 2)
        self.ctl('backup', self.file)       # it has no order
        earlier = []
        for round_ in range(int(os.environ.get('RESTORE_ROUNDS', 2))):
            on_all = round_ % 4 != 1
            self.numbers, self.attempts = [], 0
            self.lose_everything()
            self.restore(*range(3 if on_all else 2))
            self.start_at_random_times(chance)
            if on_all:
                self.assertEqual([], self.numbers)
            self.keep_one(chance, 3 if on_all else 2)
            for frontend in self.shop.of('frontend'):
                wait_until(frontend.ready, what='the frontends')
            for _ in range(20):
                wait_until(lambda: self.try_to_buy() != 503, what='an answer to a purchase')
            print(f'restored on {3 if on_all else 2}: {self.numbers}')
            self.assertLessEqual(len(self.numbers), 5)
            self.assertEqual(0, read(self.shop, '/v1/books/7')['stock'])
            earlier += self.numbers
            self.assertEqual(len(earlier), len(set(earlier)), earlier)


class OneOfEach(ShopTest):
    def setUp(self):
        self.open(1, 1, 1)
        self.shop.bought((1, 1))

    def times(self):
        """(begun, stored) of each group."""
        texts = [self.shop[role, 0].get('/metrics').text for role in GROUPS]
        return [tuple(float(re.search(rf'^bookstored_{name}_timestamp_seconds\S* (\S+)', text, re.M)[1])
                      for name in ('backup_attempt', 'backup')) for text in texts]

    def test_only_a_backup_that_was_stored_counts(self):
        self.ctl('verify')
        self.assertEqual([(0, 0), (0, 0)], self.times())
        small_disk = ('sh', '-c', 'trap "" XFSZ; ulimit -f 8; exec "$@"', 'sh')
        reader, closed_pipe = os.pipe()
        os.close(reader)
        with open('/dev/full', 'wb') as full, open(closed_pipe, 'wb') as closed:
            for cause, file, more in ((b'File too large', self.file, {'before': small_disk}),
                                      (b'No such file', 'missing/shop.backup', {}),
                                      (b'No space left', '-', {'stdout': full}),
                                      (b'Broken pipe', '-', {'stdout': closed})):
                with self.subTest(cause):
                    self.assertIn(cause, self.ctl('backup', file, status=1, **more).stderr)
        reads_one_byte = ('bash', '-o', 'pipefail', '-c', '"$@" | dd bs=1 count=1', 'bash')
        self.assertIn(b'Broken pipe', self.ctl('backup', '-', status=1, before=reads_one_byte).stderr)
        self.assertFalse(self.file.exists())
        self.assertTrue(all(begun > 0 and stored == 0 for begun, stored in self.times()), self.times())

        self.ctl('backup', self.file)
        self.assertTrue(all(stored >= begun > 0 for begun, stored in self.times()), self.times())

    def test_a_backup_goes_through_pipes_and_has_any_name(self):
        piped = self.ctl('--output=json', 'backup', '-')
        self.assertEqual(len(piped.stdout), json.loads(piped.stderr)['bytes'])
        self.assertFalse((self.shop.folder / '-').exists())
        self.assertTrue(all(stored > 0 for _, stored in self.times()))
        for name in ('-', '/dev/stdin'):
            self.assertIn(b'1 orders', self.ctl('verify', name, input=piped.stdout).stdout)
        self.assertIn(b'standard input: damaged: cut short',
                      self.ctl('verify', '-', input=piped.stdout[:-1], status=1).stdout)
        for cause, given in ((b'compressed with gzip', gzip.compress(piped.stdout)), (b'empty', b'')):
            self.assertIn(b'standard input: is ' + cause, self.ctl('verify', '-', input=given, status=1).stderr)
        self.assertIn(b'not a backup', self.ctl('verify', '/dev/zero', status=1).stderr)
        for name in ('./-', ':memory:', 'file:a?b#c%20 \u00e4', f'/{self.file}'):
            with self.subTest(name):
                self.ctl('backup', name)
                self.ctl('verify', name)
        self.ctl('restore', ':memory:', 'file:data', '--role=order')
        self.ctl('verify', 'file:data')

        self.lose_everything()
        for role in GROUPS:
            self.ctl('restore', '-', self.shop[role, 0].data, f'--role={role}', input=piped.stdout)
        self.shop.start()
        self.assertEqual(999, self.shop.get('/v1/books/1').json()['stock'])


class Journal(ShopTest):
    """The backup `early` has one order. Then two more take the last copies of book 7."""

    def setUp(self):
        self.open(1, 1, 1)
        self.shop.bought((7, 1), key='early')
        self.ctl('backup', 'early')     # no read has made the order group catch up
        self.early = journal_of(self.shop)
        for key in ('late-0', 'late-1'):
            self.shop.bought((7, 2), key=key)
        self.orders, self.entries = all_orders(self.shop), journal_of(self.shop)

    def set_back(self, **backups):
        """Restores each named group from its backup. The other processes go on."""
        for role in backups:
            self.shop.kill(role, 0)
            shutil.rmtree(self.shop[role, 0].data)
        for role, name in backups.items():
            self.ctl('restore', name, self.shop[role, 0].data, f'--role={role}')
            self.shop[role, 0].start()

    def check_nothing_is_lost(self):
        """Returns the new entries."""
        sold_out = self.shop.order((7, 1), key='one-more')
        self.assertEqual(409, sold_out.status, sold_out.text)
        self.assertEqual(self.orders[-1], self.shop.bought((7, 2), key='late-1'))
        self.assertEqual(self.orders, all_orders(self.shop))
        self.ctl('audit', f'--wait={TIMEOUT_S}')
        entries = explained_journal(self, self.shop)
        self.assertEqual(self.entries, entries[:len(self.entries)])
        return entries[len(self.entries):]

    def test_restored_orders_fetch_the_entries_again(self):
        self.set_back(order='early')
        self.assertEqual([], self.check_nothing_is_lost())

    def test_a_restored_catalog_takes_over_the_entries(self):
        self.set_back(catalog='early')
        self.assertEqual(['shop.restored'], types(self.check_nothing_is_lost()))

    def test_a_gap_opens_the_stock_again(self):
        """A catalog does not keep the entries that it takes over, so it lacks them as it lacks expired ones."""
        self.set_back(catalog='early')
        last = self.shop.bought((1, 3), key='last')
        self.set_back(order='early')
        added = explained_journal(self, self.shop)[len(self.early):]
        self.assertEqual(['shop.restored', 'stock.opened', 'stock.opened'], types(added))
        self.assertEqual([[], [{'item': 1, 'delta': -3}], [{'item': 7, 'delta': -4}]], [e['stock'] for e in added])
        self.assertEqual([self.orders[0], last], all_orders(self.shop))

    def test_both_groups_go_back_to_the_backup_and_numbers_jump(self):
        self.set_back(catalog='early', order='early')
        again = self.shop.bought((7, 2), key='late-1')
        self.assertEqual([self.orders[0], again], all_orders(self.shop))
        self.assertGreater(again['order'], self.orders[-1]['order'])
        self.assertEqual({1: 1000, 7: 2}, stock_of(self.shop))
        news = journal_of(self.shop, after=self.entries[-1]['number'])      # of a reader that had seen everything
        self.assertEqual(['shop.restored', 'order.placed'], types(news))
        self.assertEqual(self.early[-1]['number'], news[0]['kept'])
        self.assertEqual(self.early + news, explained_journal(self, self.shop))
        self.ctl('audit', f'--wait={TIMEOUT_S}')


class TwoOfEach(ShopTest):
    """The frontend has the third vote of both groups."""

    def setUp(self):
        self.open(2, 2, 1)
        self.shop.bought((1, 1))

    def test_a_shop_that_returns_to_the_same_data_uses_new_order_numbers(self):
        self.ctl('backup', self.file)
        numbers = []
        for _ in range(2):
            self.lose_everything()
            self.restore(0)
            self.shop.start()
            numbers.append(self.shop.bought((1, 1))['order'])
        self.ctl('audit', f'--wait={TIMEOUT_S}')
        for role in GROUPS:
            wait_until(lambda: self.shop.voters(role), what=f'all votes of the {role} group')
        remaining = [self.shop[role, 0] for role in GROUPS]
        for process in remaining:
            process.stop()
            shutil.copytree(process.data, f'{process.data}.copy')
        for _ in range(2):
            self.lose_everything()
            for process in remaining:
                shutil.copytree(f'{process.data}.copy', process.data)
                self.ctl('recover', process.data, '--others-are-gone', '--yes')
            self.shop.start()
            numbers.append(self.shop.bought((1, 1))['order'])
        self.assertEqual(sorted(set(numbers)), numbers)
        self.assertLess(numbers[-1], 2 ** 53)

    @unittest.skipUnless(can_change_user(), 'needs root and a second user')
    def test_root_leaves_files_that_the_service_can_use(self):
        self.ctl('backup', self.file)
        self.lose_everything()
        self.shop.folder.chmod(0o755)
        self.shop.config.chmod(0o644)
        on_new_host = self.shop.folder / 'lib' / 'bookstored' / 'order-0'
        self.ctl('restore', self.file, on_new_host, '--role=order', umask=0o077)
        self.assertEqual([0o700, 0o755, 0o755],
                         [folder.stat().st_mode & 0o777 for folder in (on_new_host, *on_new_host.parents[:2])])
        replica = self.shop['order', 0]
        (replica.data / 'lost+found').mkdir(parents=True)
        os.chown(replica.data, NOBODY, NOBODY)
        damaged = self.file.read_bytes().replace(b'Plenty', b'Plentx')
        for arguments, more in ((('restore', '-', replica.data, '--role=order'), {'input': damaged, 'status': 1}),
                                (('restore', self.file, replica.data, '--role=order'), {}),
                                (('verify', replica.data), {}),
                                (('recover', replica.data, '--others-are-gone', '--yes'), {})):
            self.ctl(*arguments, umask=0o777, **more)
            for file in replica.data.rglob('*'):
                if file.name != 'lost+found':
                    got = file.stat()
                    self.assertEqual((NOBODY, NOBODY, 0o600), (got.st_uid, got.st_gid, got.st_mode & 0o677), file)

        # The programs may be in a folder that the other user cannot enter.
        with open(BIN / 'bookstored', 'rb') as daemon, open(replica.log, 'ab') as log:
            command = [*AS_NOBODY, f'/proc/self/fd/{daemon.fileno()}', *replica.command()[1:]]
            replica.popen = subprocess.Popen(command, stderr=log, pass_fds=[daemon.fileno()])
        wait_until(lambda: replica.ready() or not replica.running(), what='the service')
        self.assertTrue(replica.running(), replica.log_tail())
        with open(self.program, 'rb') as program:
            self.program = f'/proc/self/fd/{program.fileno()}'
            refused = self.ctl('verify', self.file, status=1, before=AS_NOBODY, pass_fds=[program.fileno()])
        self.assertEqual(f'bookstorectl: {self.file}: cannot be read: Permission denied\n'.encode(), refused.stderr)


if __name__ == '__main__':
    unittest.main()
