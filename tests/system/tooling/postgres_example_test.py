"""etc/examples/journal-to-postgres.py feeds a real PostgreSQL exactly once.

TORTURE_SECONDS is the duration of the faults; SEED repeats them.
"""
import os
import random
import shlex
import shutil
import subprocess
import unittest
from contextlib import suppress

from support import postgres
from support.entries import all_orders, journal_of, stock_of
from support.promises import bookstorectl
from support.shop import BIN, QUICK_ELECTIONS, TEST_ALL, TIMEOUT_S, TOP, Shop, wait_until

EXAMPLE = TOP / 'etc' / 'examples' / 'journal-to-postgres.py'


class Example(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        usable = subprocess.run(['/usr/bin/python3', '-c', 'import psycopg2'], capture_output=True).returncode == 0
        if not (usable and postgres.PROGRAMS.exists()):
            raise unittest.SkipTest('postgresql or python3-psycopg2 is not installed')
        cls.database = cls.enterClassContext(postgres.running())

    def setUp(self):
        self.database.rows('drop schema if exists shop cascade')
        self.started = 0

    def start_example(self, shop, secret=None):
        if secret is None:
            secret = shop.administrator.get('Authorization', '').removeprefix('Bearer ')
        self.started += 1
        log = shop.folder / f'example-{self.started}.log'
        with open(log, 'wb') as out:
            frontends = [f'http://{frontend.address}' for frontend in shop.of('frontend')]
            example = subprocess.Popen([EXAMPLE, self.database.dsn, *frontends], stdout=out, stderr=out,
                                       env={'SHOP_SECRET': secret})
        example.said = log.read_text
        self.addCleanup(self.kill, example)
        return example

    def kill(self, example):
        example.kill()
        example.wait()

    def reached(self, examples, text):
        """The first of `examples` that has printed `text`, or None."""
        for example in examples:
            self.assertIsNone(example.poll(), example.said())
        return next((example for example in examples if text in example.said()), None)

    def check_equal(self, shop, *examples):
        entries, orders = journal_of(shop), all_orders(shop)
        last = entries[-1]['number']

        def arrived():
            return self.reached(examples, '') and self.database.rows('select * from shop.cursor') == [(last,)]
        wait_until(arrived, what=f'the cursor at {last}')
        self.assertEqual([(entry['number'],) for entry in entries],
                         self.database.rows('select number from shop.entries order by 1'))
        self.assertEqual(stock_of(shop), dict(self.database.rows('select item, copies from shop.stock')))
        takings = (len(orders), sum(order['total'] for order in orders))
        self.assertEqual([takings], self.database.rows('select sum(orders), sum(total) from shop.takings'))
        kept = takings[1] - sum(order.get('refunded', 0) for order in orders)
        money = "select sum(amount), sum(amount) filter (where account like 'assets:%') from shop.balances"
        wait_until(lambda: self.database.rows(money) == [(0, kept)], what=f'assets of {kept}')
        return f'{len(entries)} entries, {takings[0]} orders, takings {takings[1]}'

    def test_two_copies_are_killed_again_and_again_beside_torture(self):
        seconds = int(os.environ.get('TORTURE_SECONDS', 4))
        seed = int(os.environ.get('SEED', random.randrange(1 << 32)))
        print(f'SEED={seed}')
        chance = random.Random(seed)
        shop = self.enterContext(Shop(catalogs=3, orders=3, frontends=2, steady=False))  # scripts/run-local starts it
        local = {'env': {**os.environ, 'SHOP_RUN': str(shop.folder / 'run'), 'SHOP_BIN': str(BIN)}}
        run_local = TOP / 'scripts' / 'run-local'
        self.addCleanup(subprocess.run, [run_local, '--stop'], timeout=2 * TIMEOUT_S, **local)
        subprocess.run([run_local, shop.config], check=True, timeout=2 * TIMEOUT_S, **local)
        kill, restart = (shlex.quote(str(TOP / 'scripts' / f'{name}-replica')) + ' {role} {id}'
                         for name in ('kill', 'restart'))
        examples = [self.start_example(shop) for _ in range(2)]
        wait_until(lambda: self.reached(examples, 'at entry'), what='the first entries')
        report = shop.folder / 'torture.log'
        with open(report, 'wb') as out:
            torture = subprocess.Popen(
                [BIN / 'bookstorectl', f'--config={shop.config}', 'torture', f'--seconds={seconds}', f'--seed={seed}',
                 f'--clients={8 if TEST_ALL else 2}',
                 '--fault-interval=1', f'--wait={TIMEOUT_S}', f'--kill-command={kill} -9',
                 f'--start-command={restart}', f'--pause-command={kill} -STOP', f'--continue-command={kill} -CONT'],
                stdout=out, stderr=out, **local)
        self.addCleanup(self.kill, torture)

        while torture.poll() is None:
            wait_until(lambda: self.reached(examples, 'at entry') or torture.poll() is not None, 4 * TIMEOUT_S,
                       'an example storing entries')
            working = self.reached(examples, 'at entry') or examples[0]
            with suppress(subprocess.TimeoutExpired):
                torture.wait(chance.uniform(0, 0.6))
            self.assertIsNone(working.poll(), working.said())
            self.kill(working)
            examples[examples.index(working)] = self.start_example(shop)
        self.assertEqual(0, torture.returncode, report.read_text())
        print(f'{seconds} s, {self.started - 2} kills of the example:', self.check_equal(shop, *examples))

    def test_it_survives_failures_and_follows_restores(self):
        shop = self.enterContext(Shop(catalogs=1, orders=1, frontends=2, settings=QUICK_ELECTIONS, credentials=True))
        shop.start()

        def ctl(*arguments):
            done = bookstorectl(f'--config={shop.config}', *arguments)
            self.assertEqual(0, done.returncode, done.stdout + done.stderr)

        def restore(name):
            for process in shop.processes.values():
                process.kill()
                shutil.rmtree(process.data)
            for role in ('catalog', 'order'):
                ctl('restore', shop.folder / name, shop[role, 0].data, f'--role={role}')
            shop.start()

        refused = self.start_example(shop, secret='wrong')
        self.assertEqual(1, refused.wait(TIMEOUT_S))
        self.assertIn('403', refused.said())

        example = self.start_example(shop)
        shop.bought((1, 1))
        returned = shop.post('/v1/orders/1/returns', {'refund': 7},
                             headers={**shop.administrator, 'Idempotency-Key': 'r'})
        self.assertEqual(201, returned.status)
        ctl('backup', shop.folder / 'early', f'--secret-file={shop.secret_file}')
        self.check_equal(shop, example)

        # The last statement of a transaction fails.
        (cursor,), = self.database.rows('select * from shop.cursor')
        self.database.rows(f'alter table shop.cursor add constraint stuck check (number <= {cursor})')
        shop.bought((2, 1), (3, 2))
        self.assertEqual(1, example.wait(TIMEOUT_S))
        self.assertEqual([(cursor,)], self.database.rows('select max(number) from shop.entries'))
        self.assertEqual([(cursor,)], self.database.rows('select max(entry) from shop.movements'))
        self.database.rows('alter table shop.cursor drop constraint stuck')

        shop.kill('frontend', 0)
        example = self.start_example(shop)
        wait_until(lambda: self.reached([example], f'at entry {cursor + 1}'), what='the second frontend being used')
        shop.restart('frontend', 0)
        ctl('backup', shop.folder / 'late', f'--secret-file={shop.secret_file}')

        # The first restore drops the second purchase. The next one brings it back, below the example's cursor.
        for name, orders in (('early', 2), ('late', 3)):
            restore(name)
            shop.bought((4, 1))
            self.assertIn(f' {orders} orders', self.check_equal(shop, example))


if __name__ == '__main__':
    unittest.main()
