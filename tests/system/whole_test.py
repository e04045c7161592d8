"""When a shop is whole, what it can spare, and what its processes say about faults."""
import itertools
import json
import random
import re
import shutil
import signal
import subprocess
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from support.shop import BIN, TEST_ALL, TIMEOUT_S, Shop, wait_until

BOOKS = [{'id': 1, 'title': 'Tides', 'topic': 'sea', 'cost': 100, 'stock': 100_000}]
# A lost member is replaced after four election time-outs.
SETTINGS = '[consensus]\nelection-ms = 300\n'
WAIT = f'--wait={TIMEOUT_S}'


def ctl(shop, *arguments, where=None):
    return subprocess.run([BIN / 'bookstorectl', where or f'--config={shop.config}', *arguments],
                          capture_output=True, text=True, timeout=3 * TIMEOUT_S)


def wipe(process):
    process.kill()
    shutil.rmtree(process.data)
    process.start()


class Whole(unittest.TestCase):
    def open(self, *layout, settings=SETTINGS):
        shop = self.enterContext(Shop(*layout, settings, books=BOOKS))
        shop.start()
        return shop

    def says(self, shop, *arguments, status=0, **more):
        done = ctl(shop, *arguments, **more)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def wipe_in_turn(self, shop, way, rounds):
        frontends = '--endpoints=' + ','.join(process.address for process in shop.of('frontend'))
        waits = {'status': lambda: self.says(shop, 'status', WAIT),
                 'status at a frontend': lambda: self.says(shop, 'status', WAIT, where=frontends),
                 'host wait': lambda: self.says(shop, 'host', 'wait', '--ready', WAIT)}
        choices = random.Random(way)
        for round_ in range(rounds):
            self.assertEqual(round_ + 1, shop.bought((1, 1))['order'])
            wipe(choices.choice(list(shop.processes.values())))
            waits[way]()
        self.assertIn('clean', self.says(shop, 'audit', WAIT))

    def test_any_disk_may_be_lost_as_soon_as_the_shop_is_whole(self):
        ways = ('status', 'status at a frontend', 'host wait')
        runs = [(self.open(*layout), way) for layout, way in
                itertools.product([(2, 2, 1), (2, 2, 2), (3, 3, 2)] if TEST_ALL else [(2, 2, 1)], ways)]
        with ThreadPoolExecutor(len(runs)) as pool:
            list(pool.map(lambda run: self.wipe_in_turn(*run, rounds=100 if TEST_ALL else 4), runs))

    def test_a_replica_without_a_vote_is_not_ready_but_gets_reads(self):
        shop = self.open(3, 1, 1, settings='[consensus]\nelection-ms = 1500\n')
        new = next(process for process in shop.of('catalog') if process is not shop.wait_leader('catalog'))
        wipe(new)
        wait_until(lambda: 'has no vote yet' in new.readiness(), what='the replica serving without a vote')
        self.assertTrue(new.get('/heartbeat').json()['ready'])
        self.assertIn(f'{new.name} is not ready: has no vote yet', self.says(shop, 'status', status=1))
        self.assertIn('would have 1 of 3 votes', self.says(shop, 'status', '--without=catalog-leader', status=1))

    def try_without(self, seed):
        choices = random.Random(seed)
        with Shop(*choices.choice([(2, 2, 1), (2, 2, 2), (3, 3, 2)]), SETTINGS, books=BOOKS) as shop:
            shop.start()
            processes = choices.sample(list(shop.processes.values()), 4)
            absent = processes[2:2 + choices.randint(1, 2)]
            if choices.random() < 0.5:
                processes[0].kill()
            if choices.random() < 0.5:
                wipe(processes[1])
            said = ctl(shop, '--output=json', 'status', '--without=' + ','.join(process.name for process in absent))
            for process in absent:
                process.kill()

            keys = itertools.count()

            def sells():
                frontends = [process.id for process in shop.of('frontend') if process.running() and process.readiness()]
                return any(shop.order((1, 1), key=f'sale-{next(keys)}', frontend=id_, repeat=False).status == 201
                           for id_ in frontends)
            if said.returncode == 0:
                wait_until(sells, what=f'a sale with seed {seed}')
                return 'yes, and it sells'
            missing = ' '.join(json.loads(said.stdout)['missing'])
            # Only a start or an election ends by itself.
            if re.search(f'{processes[1].name} (does not answer|has a tie)|is not ready', missing) and sells():
                return 'no, but a process has caught up meanwhile'
            # An order server sells until it has missed its leader for an election time-out.
            wait_until(lambda: not sells(), what=f'the end of sales with seed {seed}')
            return 'no, and it stops'

    def test_status_knows_which_processes_the_shop_can_spare(self):
        with ThreadPoolExecutor(3) as pool:
            results = Counter(pool.map(self.try_without, range(50 if TEST_ALL else 6)))
        print(results)
        self.assertLessEqual({'yes, and it sells', 'no, and it stops'}, set(results))

    def test_status_needs_no_frontend_and_a_change_says_that_it_was_not_done(self):
        shop = self.open(3, 1, 1)
        for name in ('catalog-2', 'catalog-0', 'catalog-0'):
            self.assertEqual(f'{name} leads the catalog group\n', self.says(shop, 'member', 'lead', name))
            self.assertEqual(name, shop.wait_leader('catalog').name)
        shop.kill('catalog', 1)
        wait_until(lambda: 'does not vote' in ctl(shop, 'member', 'lead', 'catalog-1').stderr, what='the refusal')
        self.assertIn('allowed', self.says(shop, 'member', 'lead', 'frontend-0', status=2))
        self.assertIn('allowed', self.says(shop, 'status', '--without=catalog-9', status=2))

        shop['order', 0].signal(signal.SIGSTOP)
        self.assertEqual('urn:bookstored:outcome-unknown', shop.order((1, 1), repeat=False).json()['type'])
        shop.kill('order', 0)
        wait_until(lambda: shop.order((1, 1), repeat=False).json()['type'] == 'urn:bookstored:not-done',
                   what='the refusal')

        shop.kill('frontend', 0)
        self.assertRegex(self.says(shop, 'status', status=1),
                         r'(?s)catalog +1 +\S+ +down.*not whole.*frontend-0 does not answer')

    def test_the_logs_tell_of_a_crash_and_the_metrics_of_the_round_robin(self):
        shop = self.open(2, 2, 1)
        replica = shop['catalog', 1]
        replica.signal(signal.SIGABRT)
        self.assertEqual(-signal.SIGABRT, replica.popen.wait(TIMEOUT_S))
        self.assertRegex(replica.log.read_text(), r'(?s)SIGABRT received.*bookstore::server::')
        wait_until(lambda: 'bookstored_replica_state{replica="catalog-1"} 0' in shop.get('/metrics').text,
                   what='the metric')
        for _ in range(4):
            shop.bought((1, 1))
        for name in ('order-0', 'order-1'):
            self.assertRegex(shop.get('/metrics').text, rf'bookstored_replica_requests_total{{replica="{name}"}} [1-9]')

        replica.log.write_text('')
        shop.restart('catalog', 1)
        log = replica.log.read_text()
        self.assertRegex(log, r'(?s)did not stop cleanly.*started release=\d.*leader=\w+-\d.*'
                              r'serving after a resync .*to_version=\d+ ms=')
        self.assertNotRegex(log, r'new feature level|peer=127')
        self.assertEqual(0, replica.stop())
        replica.log.write_text('')
        shop.restart('catalog', 1)
        self.assertNotIn('cleanly', replica.log.read_text())

    def test_a_shop_with_secrets_sells_nothing_to_the_pages_of_other_sites(self):
        with Shop(1, 1, 1, '[frontend]\nallowed-origins = https://friend.example\n', credentials=True) as shop:
            shop.start()
            for status, headers in ((403, {'Origin': 'https://other.example'}),
                                    (200, {'Origin': 'https://friend.example'}),
                                    (200, {'Host': 'any.name.example'})):
                answer = shop.post('/buy?item=1', headers={'Idempotency-Key': 'one', **headers})
                self.assertEqual(status, answer.status, headers)


if __name__ == '__main__':
    unittest.main()
