"""Random faults for a shop, drawn from a seed: processes are killed, paused, terminated, and started again.

Each role has its own sequence of faults, so that faults of different roles overlap as they come; within a role one
process at a time is disturbed, and has recovered before the next one: never more than a minority of a group is down,
except when everything is killed at once. The seed fixes the sequence of faults, but not what the shop is doing when one
happens. "The leader" is the leader at that time.
"""
import contextlib
import random
import signal
import threading
import time

from .shop import TIMEOUT_S, ROLES, wait_until

LEASE = 1.0     # of a frontend, in seconds


class Signals:
    """Faults of processes."""
    KINDS = {'kill': 4, 'pause': 3, 'long pause': 2, 'terminate': 2}

    def __init__(self, shop):
        self.shop = shop

    def choose(self, rng):
        kind = rng.choices(list(self.KINDS), self.KINDS.values())[0]
        low, high = dict(pause=(0.02, 0.8), kill=(0, 1.5), terminate=(0, 1)).get(kind, (1.3 * LEASE, 3 * LEASE))
        return kind, rng.uniform(low, high)

    def inject(self, process, kind, seconds):
        if kind in ('pause', 'long pause'):
            process.signal(signal.SIGSTOP)
            try:
                time.sleep(seconds)
            finally:
                process.signal(signal.SIGCONT)
        else:
            if kind == 'kill':
                process.kill()
            elif process.stop() != 0:
                raise AssertionError(f'{process.name} ended with {process.popen.returncode} after SIGTERM: {process.log_tail(3)}')
            time.sleep(seconds)
            process.start()


class Partitions:
    """Faults of the network between the hosts of a shop. Clients reach the frontends at all times: they also send
    requests to frontends that are cut off from the others."""
    KINDS = {'isolate': 3, 'deafen': 2, 'silence': 2, 'cut from the leader': 3, 'cut one way from the leader': 2, 'kill': 1}

    def __init__(self, shop, network):
        self.shop, self.network, self.signals = shop, network, Signals(shop)

    def choose(self, rng):
        kind = rng.choices(list(self.KINDS), self.KINDS.values())[0]
        # Shorter and longer than a lease and than an election.
        return kind, rng.choice((rng.uniform(0.1, 0.8), rng.uniform(1.3 * LEASE, 3 * LEASE)))

    def inject(self, process, kind, seconds):
        if kind == 'kill':
            return self.signals.inject(process, kind, seconds)
        # A frontend talks to the catalog leader, for its lease; a replica to its own group's.
        leader = self.shop.leader('order' if process.role == 'order' else 'catalog')
        others = [leader] if leader and leader is not process and 'leader' in kind else self.shop.processes.values()
        sent = [(process.host, p.host) for p in others if p is not process]
        received = [(p, v) for v, p in sent]
        links = {'deafen': received, 'silence': sent, 'cut one way from the leader': sent}.get(kind, sent + received)
        self.network.cut(*links)
        try:
            time.sleep(seconds)
        finally:
            self.network.heal(*links)


class Chaos:
    """`faults`: Signals or Partitions. `calm`: mean pause between two faults of one role, in seconds."""

    def __init__(self, shop, seed, faults, calm=1.0, everything=20.0):
        """`everything`: mean time between two kills of all processes, in seconds; None: never."""
        self.shop, self.seed, self.faults, self.calm, self.everything = shop, seed, faults, calm, everything
        self.began = time.monotonic()
        self.happened = []      # (seconds since the beginning, what)
        self.failed = []
        self.ending = threading.Event()
        self.turns = {role: threading.Lock() for role in ROLES}
        self.threads = [threading.Thread(target=self._run_faults, args=(self._disturb_one, role, calm), daemon=True) for role in ROLES]
        if everything:
            self.threads.append(threading.Thread(target=self._run_faults, args=(self._kill_everything, 'all', everything), daemon=True))

    def run(self, seconds):
        for t in self.threads:
            t.start()
        self.ending.wait(seconds)       # ends early when a thread fails
        self.ending.set()
        for t in self.threads:
            t.join(3 * TIMEOUT_S)
            if t.is_alive():
                self.failed.append('a fault does not come to an end')
        assert not self.failed, f'seed {self.seed}: {self.failed}'

    def story(self):
        return '\n'.join(f'{at:7.2f} s  {what}' for at, what in self.happened)

    def _run_faults(self, inject, name, calm):
        rng = random.Random(f'{self.seed}/{name}')
        try:
            while not self.ending.wait(rng.uniform(0.2, 1.8) * calm):
                inject(name, rng)
        except Exception as e:  # must be reported, and not just end the faults
            self.failed.append(f'{name}: {e!r}')
            self.ending.set()

    def _disturb_one(self, role, rng):
        kind, seconds = self.faults.choose(rng)
        at_the_leader, chosen = rng.random() < 0.4, rng.randrange(len(self.shop.of(role)))
        with self.turns[role]:
            leader = self.shop.leader(role) if at_the_leader and role != 'frontend' else None
            process = leader or self.shop[role, chosen]
            self._note(f"{kind} {process.name}{' (leader)' if leader else ''} for {seconds:.2f} s")
            self.faults.inject(process, kind, seconds)
            wait_until(process.ready, what=f'{process.name} being ready after {kind}')

    def _kill_everything(self, _, rng):
        seconds = rng.uniform(0, 0.5)
        with contextlib.ExitStack() as all_turns:
            for role in ROLES:
                all_turns.enter_context(self.turns[role])
            self._note(f'kill everything for {seconds:.2f} s')
            for p in self.shop.processes.values():
                p.popen.kill()
            for p in self.shop.processes.values():
                p.kill()
            time.sleep(seconds)
            for p in self.shop.processes.values():
                p.start()
            self.shop.wait_ready()

    def _note(self, what):
        self.happened.append((time.monotonic() - self.began, what))
