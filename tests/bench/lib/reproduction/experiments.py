"""What the report measures: requests in a row, many clients, a small cache, and replicas that die and come back."""
import json
import random
import subprocess
import time
from collections import OrderedDict
from dataclasses import dataclass, field

from measuring.statistics import summary
from measuring.wire import Wire
from support.clients import ThreadGroup, longest_gap
from support.http import ASK_TIMING, server_timing

TIERS = ('catalog', 'order', 'frontend', 'client')

# Requests in a row on one connection, each split by tier

STOCK = 1_000_000_000
TITLES = ('How to get a good grade in 677 in 20 minutes a day', 'RPCs for Dummies', 'Xen and the Art of Surviving Graduate School',
          'Cooking for the Impatient Graduate Student', 'How to finish Project 3 on time', 'Why theory classes are so hard',
          'Spring in the Pioneer Valley')
TOPICS = ('ds', 'ds', 'gs', 'gs', 'ds', 'gs', 'gs')
# The original's seven, of which there are enough for any number of purchases.
BOOKS = [{'id': i + 1, 'title': title, 'topic': TOPICS[i], 'cost': 100, 'stock': STOCK} for i, title in enumerate(TITLES)]


class Times:
    """tier -> ms of each request, in order. A tier that a request did not pass took no time."""

    def __init__(self):
        self.of = {tier: [] for tier in TIERS}

    def add(self, answer):
        tiers = server_timing(answer.headers.get('server-timing'))
        for tier in TIERS[:-1]:
            self.of[tier].append(tiers.get(tier, 0.0))
        self.of['client'].append(answer.ms)

    def summaries(self):
        return {tier: summary(values) for tier, values in self.of.items()}


class Client:
    """Draws items and topics at random."""

    def __init__(self, address, seed, items=None, topics=('ds', 'gs')):
        self.wire, self.rng = Wire(address), random.Random(seed)
        self.items, self.topics = items or range(1, len(BOOKS) + 1), topics

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.wire.socket.close()

    def ask(self, kind, item=None):
        """One request; `item`: for a search the topic of this book, else at random."""
        item = item or self.rng.choice(self.items)
        if kind == 'search':
            topic = TOPICS[item - 1] if item <= len(TOPICS) else self.rng.choice(self.topics)
            answer = self.wire.ask('GET', f'/search?topic={topic}', ASK_TIMING)
        elif kind == 'lookup':
            answer = self.wire.ask('GET', f'/lookup?item={item}', ASK_TIMING)
        else:
            answer = self.wire.ask('POST', f'/buy?item={item}', ASK_TIMING)
        if answer.status != 200:
            raise RuntimeError(f'{kind} of item {item} was answered with {answer.status}: {answer.body.decode(errors="replace")}')
        return answer

    def row(self, kind, count, times=None):
        """`count` requests of one kind. Adds them to `times`, if given."""
        times = times or Times()
        for _ in range(count):
            times.add(self.ask(kind))
        return times


WARM_UP = 50
TURN = 10       # purchases at one shop before the other has its turn
KINDS = ('search', 'lookup', 'buy')


def tables(address, count, seed):
    """Tables 2 and 3: kind -> tier -> Summary."""
    with Client(address, seed) as client:
        found = {}
        for kind in KINDS:
            client.row(kind, WARM_UP)
            found[kind] = client.row(kind, count).summaries()
        return found


def after_invalidation(address, count, seed):
    """Latency, at the client, of a request whose cached answer a purchase has just dropped: kind -> Summary."""
    with Client(address, seed) as client:
        found = {kind: [] for kind in KINDS}
        for i in range(count + WARM_UP):
            for kind in KINDS:
                item = client.rng.choice(client.items)
                client.ask(kind if kind != 'buy' else 'lookup', item)      # fills the cache
                client.ask('buy', item)
                answer = client.ask(kind, item)
                if kind != 'buy' and answer.headers['bookstore-source'] == 'cache':
                    raise RuntimeError(f'{kind} of item {item} came from the cache right after a purchase')
                if i >= WARM_UP:
                    found[kind].append(answer.ms)
        return {kind: summary(values) for kind, values in found.items()}


def invalidation_cost(without, with_, count, seed):
    """Table 4: purchases at two shops in turns of TURN, because the speed of a machine changes over time. Returns (without, with) as Times
    whose turns correspond."""
    with Client(without, seed) as one, Client(with_, seed) as other:
        found = [Times(), Times()]
        for client in (one, other):
            client.row('buy', WARM_UP)
        for _ in range(0, count, TURN):
            for client, times in zip((one, other), found):
                client.ask('lookup')        # so that the frontend holds a lease, and an answer
                client.row('buy', TURN, times)
        return tuple(found)


# Many clients at a time, by `bookstorectl bench`

CLIENTS = (1, 2, 5, 10, 64)
PROBABILITIES = (0, 20, 40, 60, 80)     # of a purchase, in percent


def bench(ctl, address, mix, clients, seconds, items, seed):
    """kind of request -> figures, times in µs; 'all' sums them up."""
    length = [f'--seconds={seconds}', '--warm-up=1'] if seconds else ['--requests=200', '--warm-up=0']
    said = subprocess.run([ctl, f'--endpoints={address}', '--output=json', 'bench', f'--mix={mix}', f'--clients={clients}',
                           *length, f'--items={items}', f'--seed={seed}'], capture_output=True, text=True)
    if said.returncode:
        raise RuntimeError(f'bench: {said.stderr or said.stdout}')
    return json.loads(said.stdout)


def by_clients(ctl, address, seconds, seed):
    """kind -> clients -> figures"""
    return {kind: {n: bench(ctl, address, kind, n, seconds, '1-7', seed)['all'] for n in CLIENTS} for kind in ('lookup', 'buy')}


def by_probability(ctl, shops, seconds, seed, clients=5):
    """`shops`: name -> address. Returns name -> percent of purchases -> figures. The shops take turns, because the speed of a machine changes
    over time."""
    found = {name: {} for name in shops}
    for p in PROBABILITIES:
        for name, address in shops.items():
            found[name][p] = bench(ctl, address, f'buy:{p}', clients, seconds, '1-7', seed)['all']
    return found


# Lookups through a cache that is smaller than the catalogue

@dataclass(frozen=True)
class Trace:
    entries: int        # that the cache holds
    asked: list         # items, in order
    hits: list          # whether the cache answered
    expected: list      # the same, of an LRU list
    evictions: int      # counted by the frontend
    expected_evictions: int


def least_recently_used(asked, entries):
    """(hits, number of evictions) of a segmented LRU list: items that had a hit may fill four fifths of it."""
    popular, unread, hits, evictions = OrderedDict(), OrderedDict(), [], 0
    for item in asked:
        hits.append(popular.pop(item, False) or unread.pop(item, False))
        if len(popular) + len(unread) == entries:
            (popular if len(popular) > 0.8 * entries else unread).popitem(last=False)
            evictions += 1
        (popular if hits[-1] else unread)[item] = True
    return hits, evictions


def small_cache(frontend, entries, count, books, seed):
    """`frontend`: a process with an empty cache for `entries` answers. Popular books are requested more often."""
    rng = random.Random(seed)
    asked = rng.choices(range(1, books + 1), weights=[1 / rank for rank in range(1, books + 1)], k=count)
    with Wire(frontend.address) as wire:
        hits = [wire.ask('GET', f'/lookup?item={item}').headers['bookstore-source'] == 'cache' for item in asked]
    expected, expected_evictions = least_recently_used(asked, entries)
    evictions = frontend.get('/v1/status').json()['cache']['evictions']
    return Trace(entries, asked, hits, expected, evictions, expected_evictions)


# A catalog and an order replica die and come back while one client reads and another buys

PAUSE = 0.01        # seconds between two requests of a client


@dataclass
class Timeline:
    seconds: float = 0
    requests: list = field(default_factory=list)    # (when, kind, ms, status or 0)
    marks: list = field(default_factory=list)       # (when, what was done)
    states: dict = field(default_factory=dict)      # replica -> [(when, state as the frontend sees it)]
    longest_gap_ms: dict = field(default_factory=dict)      # kind -> between two good answers
    copies: dict = field(default_factory=dict)      # catalog -> (version, books) in the end

    def failed(self, kind):
        return sum(1 for _, k, _, status in self.requests if k == kind and status != 200)

    def answered(self, kind):
        return sum(1 for _, k, _, status in self.requests if k == kind and status == 200)


class Watch(ThreadGroup):
    """A client that reads, one that buys, and one that watches the state of the replicas."""

    def __init__(self, frontend):
        super().__init__([(self.ask, 'lookup', 'GET', '/lookup'), (self.ask, 'buy', 'POST', '/buy'), (self.look,)])
        self.frontend, self.line = frontend, Timeline()
        self.began = time.perf_counter()

    def __exit__(self, *error):
        super().__exit__(*error)
        self.line.seconds = self.now()

    def now(self):
        return time.perf_counter() - self.began

    def mark(self, words):
        self.line.marks.append((self.now(), words))

    def ask(self, kind, method, path):
        wire, number = None, 0
        while not self.stopping.wait(PAUSE):
            number += 1
            when = self.now()
            try:
                wire = wire or Wire(self.frontend.address)
                answer = wire.ask(method, f'{path}?item={1 + number % 7}')
                self.line.requests.append((when, kind, answer.ms, answer.status))
            except OSError:
                wire = None
                self.line.requests.append((when, kind, (self.now() - when) * 1000, 0))
        if wire:
            wire.socket.close()

    def look(self):
        while not self.stopping.wait(0.05):
            try:
                replicas = self.frontend.get('/v1/status').json()['replicas']
            except OSError:
                continue
            for replica in replicas:
                seen = self.line.states.setdefault(f"{replica['role']} {replica['id']}", [])
                if not seen or seen[-1][1] != replica['state']:
                    seen.append((self.now(), replica['state']))


def longest_gap_ms(requests, kind):
    """Between two good answers, from the first to the last."""
    answered = [when + ms / 1000 for when, k, ms, status in requests if k == kind and status == 200]
    return longest_gap(answered, answered[0]) * 1000


def crash_and_resync(shop, pause=1.5):
    """`pause`: seconds between two steps."""
    from support.shop import wait_until
    replicas = (('catalog', 0), ('order', 0))
    with Watch(shop.frontend()) as watch:
        time.sleep(pause)
        for role, id_ in replicas:
            shop.kill(role, id_)
            watch.mark(f'{role} {id_} killed')
            time.sleep(pause)
        for role, id_ in replicas:
            watch.mark(f'{role} {id_} started')
            shop.restart(role, id_)
            time.sleep(pause)
        wait_until(lambda: all(states[-1][1] == 'up' for states in watch.line.states.values()), what='all replicas being up')
        time.sleep(pause / 2)
    line = watch.line
    line.longest_gap_ms = {kind: longest_gap_ms(line.requests, kind) for kind in ('lookup', 'buy')}
    shop.wait_agreement()
    line.copies = {f'catalog {i}': copy for i, copy in enumerate(shop.resyncs())}
    return line
