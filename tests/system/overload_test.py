"""Clients that hold connections, read slowly, send noise or too many requests harm neither other clients nor the communication between
the processes, and the resources they took are released."""
import contextlib
import random
import re
import socket
import time
import unittest

from support import http
from support.attackers import BODY, HEADER, READER, Attack, dribble, flood, garbage, idle, read, stream
from support.customers import Customers
from support.shop import LONG_LEASE, ROLES, TEST_ALL, TIMEOUT_S, Shop, wait_until
from support.vitals import Baseline, descriptors

TIGHT = '[consensus]\nelection-ms = 1000\nheartbeat-ms = 100\n[cache]\nlease-ms = 3000\n[http]\nrequest-ms = 9000\n'
TIMINGS = dict(settings=TIGHT, steady=False) if TEST_ALL else dict(settings=LONG_LEASE)
BOOKS = [{'id': i, 'title': f'Book {i}', 'topic': 'ds', 'cost': 100, 'stock': 10_000_000} for i in range(1, 101)]
ROUNDS_MAX = 5  # until the memory stops growing: the allocator keeps what the first attacks took
ANSWERS = 60 if TEST_ALL else 20    # of each kind, to customers during an attack
LATE = 30       # seconds, some times request-ms: not answered late, but held
SLACK_MB = 48
LINES = 200     # of one process's log, and
LINES_A_SECOND = 10


def harm(baseline, customers, full):
    """name -> what was done to others than the attackers. Nobody may be refused, but by the role that is `full`: there a customer's
    connection may also be cut short."""
    answered = {kind: len(times) for kind, times in customers.times.items()}
    refused = {kind: len(times) for kind, times in customers.refused.items() if times}
    if full == 'frontend':
        refused, broken = {}, []
    elif full:
        refused, broken = {k: n for k, n in refused.items() if k != 'health'}, [b for b in customers.broken if not b.startswith('health')]
    else:
        broken = customers.broken
    if full and answered['health'] <= len(customers.refused['health']):
        refused['health'] = len(customers.refused['health'])
    slow = {'seconds': customers.slowest()} if customers.slowest() > LATE else {}
    return {name: found for name, found in dict(moved=baseline.changed(), refused=refused, broken=broken, slow=slow).items() if found}


class Overload(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.resources = contextlib.ExitStack()
        cls.shop = cls.resources.enter_context(Shop(catalogs=2, orders=2, frontends=1, books=BOOKS, **TIMINGS))
        cls.shop.start()

    @classmethod
    def tearDownClass(cls):
        cls.resources.close()

    def address(self, role):
        return self.shop.wait_leader(role).address if role != 'frontend' else self.shop.frontend().address

    def attacked(self, crowds, established, full):
        """(how the shop was before, its customers meanwhile, the attack)"""
        baseline = Baseline(self.shop)
        with Attack(*crowds) as attack:
            attack.wait_for(*established)
            with Customers(self.shop) as customers:
                customers.wait_for(ANSWERS, or_refused=full)
        return baseline, customers, attack

    def survives(self, crowds, established, full=False, roles=('frontend',)):
        """Attacks the port of each of `roles` in turn; with TEST_ALL, of all.
        `established`: what the attack has to count before it is one, and how often.
        `full`: the process attacked may reject new clients, if it says so."""
        for role in ROLES if TEST_ALL else roles:
            with self.subTest(role):
                for _ in range(ROUNDS_MAX):
                    baseline, customers, attack = self.attacked(crowds(self.address(role)), established, full)
                    self.assertEqual({}, harm(baseline, customers, role if full else None))
                    self.assertEqual([], customers.wrong)
                    self.assertEqual(0, attack.counts['503 without Retry-After'])
                    self.assertLess(baseline.logged(), LINES + LINES_A_SECOND * baseline.seconds())
                    if self.given_back(baseline):
                        break
                else:
                    self.fail(f'{ROUNDS_MAX} times one attack after the other made {role} hold more')

    def given_back(self, baseline):
        """All descriptors; and the memory, but for what the allocator keeps for the next time, and an attack adds no more to."""
        wait_until(lambda: not baseline.descriptors_held(), what=f'the descriptors given back: {baseline.descriptors_held()}')
        return not baseline.memory_held(SLACK_MB)

    def test_a_thousand_connections_that_say_nothing(self):
        self.survives(lambda address: [idle(address, 1000)], ('held', 1000), roles=ROLES)

    def test_a_thousand_connections_kept_after_a_request(self):
        self.survives(lambda address: [idle(address, 1000, used=True)], ('held', 1000))

    def test_two_hundred_headers_and_bodies_that_come_a_byte_a_second(self):
        self.survives(lambda address: [dribble(address, 100, HEADER), dribble(address, 100, BODY)], ('dribbled', 400))

    def test_two_hundred_that_do_not_read_their_answers(self):
        self.survives(lambda address: [dribble(address, 200, READER, '/metrics')], ('dribbled', 400))

    def test_garbage(self):
        seed = random.randrange(2**32)
        with self.subTest(seed=seed):
            self.survives(lambda address: [garbage(address, 50, seed)], ('thrown', 2000), roles=('catalog', 'frontend'))

    def test_all_of_them_together(self):
        self.survives(lambda address: [idle(address, 1000), dribble(address, 200, HEADER), garbage(address, 50, 7)], ('thrown', 500),
                      full=True)

    def test_more_reads_than_can_be_answered(self):
        self.survives(lambda address: [flood(address, 200, read), stream(address, 100, 100, read)], ('asked', 5000), full=True)

    def test_more_purchases_than_can_be_made(self):
        self.survives(lambda address: [flood(address, 400), stream(address, 100, 100)], ('asked', 5000), full=True, roles=('order', 'frontend'))

    def test_more_connections_than_are_served(self):
        # A connection over the limit gets 503 or replaces another one; in both cases the client connects again.
        self.survives(lambda address: [flood(address, 1500)], ('connected', 2000), full=True)

    def test_a_process_that_may_have_few_descriptors(self):
        frontend = self.shop.frontend()
        self.assertEqual(0, frontend.stop())
        try:
            frontend.start(before=['prlimit', '--nofile=300:300'])
            self.shop.wait_settled()
            baseline = Baseline(self.shop)
            with Attack(idle(frontend.address, 600)) as attack:
                attack.wait_for('connected', 600)
                with Customers(self.shop) as customers:
                    customers.wait_for(ANSWERS, or_refused=True)
                self.assertLess(descriptors(frontend), 300)
            self.assertEqual({}, baseline.changed())
            self.assertEqual([], customers.wrong)
            self.assertGreater(len(customers.times['health']), 0)
            self.shop.bought((1, 1))
            self.assertLess(baseline.logged(), LINES + LINES_A_SECOND * baseline.seconds())
            self.given_back(baseline)
        finally:
            self.assertEqual(0, frontend.stop())
            self.shop.restart('frontend', 0)
            self.shop.wait_settled()


class Searches(unittest.TestCase):
    """A search takes a catalog some milliseconds. A leader that answered hundreds of them in one turn of its loop would be silent for
    longer than an election takes."""

    def burst(self, shop, targets):
        """Sends all at once. (milliseconds until the last answer, milliseconds that each search spent in its catalog)"""
        clients = [socket.create_connection(http.split(shop.frontend().address), timeout=TIMEOUT_S) for _ in targets]
        began = time.monotonic()
        for client, target in zip(clients, targets):
            client.sendall(f'GET {target} HTTP/1.1\r\nHost: shop\r\nBookstore-Timing: 1\r\nConnection: close\r\n\r\n'.encode())
        spent = []
        for client in clients:
            with client, client.makefile('rb') as file:
                head = file.read().partition(b'\r\n\r\n')[0].decode()
            self.assertIn(head[9:12], ('200', '503'))
            spent += [http.server_timing(value)['catalog'] for value in re.findall(r'Server-Timing: (.*catalog[^\r]*)', head)]
        return (time.monotonic() - began) * 1000, spent

    def test_hundreds_of_searches_at_once_leave_time_for_heartbeats(self):
        words = [a + b for a in 'bdfgklmnprst' for b in ('are', 'ilo')]
        choose = random.Random(1)
        books = [{'id': i, 'title': ' '.join(choose.sample(words, 6)), 'topic': 'ds', 'cost': 100, 'stock': 1} for i in range(1, 50_001)]
        pairs = [f'{a}+{b}' for a in words for b in words if a != b][:500]
        with Shop(catalogs=1, books=books) as shop:
            shop.start()
            shop.get('/v1/books?q=bare')
            took, spent = self.burst(shop, [f'/v1/books?q={pair}&limit=1000' for pair in pairs])
        # Searches that never gave the loop back would not overlap, so their times would fit into the burst on any machine.
        self.assertGreater(sum(spent), took)


class Pages(unittest.TestCase):
    def test_lists_are_refused_while_others_have_waited_too_long(self):
        """Each reader asks for its next list when it has got the last, and so finds all others in the queue."""
        authors = [f'Author {n}' for n in range(50)]    # a fast machine renders 900 plain lists before any has waited too long
        books = [{'id': i, 'title': f'Book {i}', 'topic': 'ds', 'cost': 100, 'stock': 1, 'authors': authors} for i in range(1, 3_001)]
        with Shop(1, 1, books=books) as shop, contextlib.ExitStack() as opened:
            shop.start()
            address = http.split(shop.frontend().address)
            readers = [opened.enter_context(socket.create_connection(address, timeout=TIMEOUT_S)) for _ in range(900)]
            for i, reader in enumerate(readers):
                reader.sendall(''.join(f'GET /?in_stock=true&after={3 * i + n} HTTP/1.1\r\nHost: shop\r\nConnection: {then}\r\n\r\n'
                                       for n, then in enumerate(('keep-alive', 'keep-alive', 'close'), 1)).encode())
            answers = b''.join(opened.enter_context(reader.makefile('rb')).read() for reader in readers)
            self.assertEqual({b'200', b'503'}, set(re.findall(rb'HTTP/1\.1 (\d+)', answers)))
            self.assertEqual(200, shop.get('/?in_stock=true&after=2900').status)


if __name__ == '__main__':
    unittest.main()
