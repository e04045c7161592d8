"""Clients that buy and read until they are stopped, and remember every answer: the load of the system tests and benchmarks."""
import random
import threading
import time
import uuid

from .http import Connection
from .shop import TIMEOUT_S


def longest_gap(times, since, until=None):
    """Longest time between two consecutive `times` from `since` on, in seconds; `until` counts as the last of them."""
    within = sorted(t for t in times if t >= since and (until is None or t <= until))
    ends = [since, *within, *([until] if until else [])]
    return max((b - a for a, b in zip(ends, ends[1:])), default=float('inf'))


class ThreadGroup:
    """Threads that run while the block lasts. `tasks`: a function and its arguments for each; it returns soon after self.stopping is set."""

    def __init__(self, tasks, end_within=TIMEOUT_S):
        self.end_within = end_within    # seconds, for each thread
        self.lock = threading.Lock()
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=function, args=arguments, daemon=True) for function, *arguments in tasks]

    def __enter__(self):
        for t in self.threads:
            t.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        for t in self.threads:
            t.join(self.end_within)


class Clients(ThreadGroup):
    """Buyers and readers that know every frontend, as any HTTP client library may: after a failed connection or a 503 the same
    request, with the same Idempotency-Key, goes to the next frontend. Requests that they report as failed would fail for a user, too.

    `items`: one of them is drawn for each request. `pace`: seconds between two requests of a client. `attempts`: of one request, with a
    pause that grows after each round of the frontends; None: until TIMEOUT_S is over. A buyer ends when its item is out of stock."""

    def __init__(self, shop, buyers=8, readers=0, items=(1,), pace=0.0, attempts=None):
        self.addresses = [f.address for f in shop.of('frontend')]
        self.items, self.pace, self.attempts = items, pace, attempts
        self.orders = {}                        # key -> order number, of answered purchases
        self.done = {kind: [] for kind, count in (('buy', buyers), ('read', readers)) if count}   # (when it began, when it was answered)
        self.out_of_stock, self.retries = 0, 0
        self.failed = []                        # (kind, key, errors) of requests that were given up
        self.wrong = []                         # unexpected answers
        super().__init__([(self._run, 'buy', n) for n in range(buyers)] + [(self._run, 'read', n) for n in range(readers)])

    def wait_for(self, more, seconds=TIMEOUT_S):
        """Until `more` further requests of each kind have been answered."""
        goals = {kind: len(done) + more for kind, done in self.done.items()}
        end = time.monotonic() + seconds
        while any(len(self.done[kind]) < goal for kind, goal in goals.items()):
            assert time.monotonic() < end, f'{more} more answers did not come within {seconds} s: {self.failed[:3]}'
            time.sleep(0.02)

    def gap(self, kind, since, until=None):
        """Longest time between two answers, in seconds."""
        return longest_gap([end for _, end in list(self.done[kind])], since, until)

    def latencies(self, kind, since, until):
        """Sorted, in seconds."""
        return sorted(end - began for began, end in list(self.done[kind]) if began >= since and end <= until)

    def _run(self, kind, number):
        rng = random.Random(f'{kind}{number}')
        connections = [Connection(a, timeout=5) for a in self.addresses]
        try:
            while not self.stopping.is_set() and self._request(kind, connections, number, rng.choice(self.items)):
                number += 1
                if self.pace:
                    time.sleep(self.pace)
        finally:
            for c in connections:
                c.close()

    def _request(self, kind, connections, turn, item):
        """One request with all its attempts. False when the item is out of stock."""
        key, began, errors = str(uuid.uuid4()), time.monotonic(), []
        while len(errors) < self.attempts if self.attempts else time.monotonic() < began + TIMEOUT_S:
            connection = connections[(turn + len(errors)) % len(connections)]
            try:
                if kind == 'buy':
                    answer = connection.request('POST', '/v1/orders', {'lines': [{'item': item, 'quantity': 1}]}, {'Idempotency-Key': key})
                else:
                    answer = connection.request('GET', f'/lookup?item={item}')
                if answer.status != 503:
                    return self._record(kind, key, item, began, answer)
                errors.append(answer.text)
            except OSError as e:
                errors.append(repr(e))
            with self.lock:
                self.retries += 1
            if self.attempts is None:
                time.sleep(0.02)
            elif len(errors) % len(connections) == 0:
                time.sleep(0.05 * 2 ** (len(errors) // len(connections) - 1))
        with self.lock:
            self.failed.append((kind, key, errors[-3:]))
        return True

    def _record(self, kind, key, item, began, answer):
        with self.lock:
            if kind == 'buy' and answer.status == 409:
                self.out_of_stock += 1
                return False
            if answer.status != (201 if kind == 'buy' else 200):
                self.wrong.append((kind, answer.status, answer.text))
                return True
            self.done[kind].append((began, time.monotonic()))
            if kind == 'buy':
                order = answer.json()
                self.orders[key] = order['order']
                if order['key'] != key or order['lines'][0]['item'] != item:
                    self.wrong.append(order)
            return True
