"""Processes are killed, paused and restarted at random, under clients that record everything they see. Afterwards the history must be
linearizable, every answered order on record, and stock and orders consistent.

    CHAOS_SECONDS=60 CHAOS_SEED=7 CHAOS_KEEP=/tmp/why python3 -m unittest -v chaos_test

The seed is printed; the same seed draws the same faults and the same operations again. CHAOS_KEEP names a folder for what is
needed to find out why a run failed: logs, data, history and orders.
"""
import os
import random
import shutil
import unittest
from pathlib import Path

from support.chaos import Chaos, Partitions, Signals
from support.history import History
from support.network import Network, needs_network
from support.recorders import Recorders
from support.shop import TEST_ALL, Shop, wait_until
from support.promises import audited_orders, check_promises

SECONDS = float(os.environ.get('CHAOS_SECONDS', 15 if TEST_ALL else 6))
LAYOUT = tuple(map(int, os.environ.get('CHAOS_LAYOUT', '3+3+2').split('+')))       # catalogs, orders, frontends
CLIENTS = int(os.environ.get('CHAOS_CLIENTS', 16))
BOOKS = [{'id': i, 'title': f'Book {i}', 'topic': 'ds' if i % 2 else 'gs', 'cost': 100 * i, 'stock': 30} for i in range(1, 13)]


def seed():
    return int(os.environ.get('CHAOS_SEED') or random.SystemRandom().randrange(10**6))


class ChaosTest(unittest.TestCase):
    def run_under_faults(self, shop, make_faults, **more):
        number = seed()
        print(f'\nseed {number}', flush=True)
        shop.start()
        history = History(BOOKS)
        chaos = Chaos(shop, number, make_faults(shop), **more)
        try:
            with Recorders(shop, history, [b['id'] for b in BOOKS], number, CLIENTS, pace=0.02 if TEST_ALL else 0.08) as recorders:
                chaos.run(SECONDS)
                shop.wait_ready()
                before = recorders.operations()     # what the clients see once all is well belongs to the history
                wait_until(lambda: recorders.operations() > before + 10 * CLIENTS, what='further operations')
            print(f'{len(chaos.happened)} faults; {history.outcomes()}', flush=True)
            history.write(shop.folder / 'history.jsonl', {})    # should it come to nothing more
            check_promises(self, shop, recorders, history, audited_orders(shop), shop.folder)
        except BaseException:
            print(f'seed {number} failed\n{chaos.story()}', flush=True)
            if folder := os.environ.get('CHAOS_KEEP'):
                shutil.copytree(shop.folder, Path(folder) / f'{self._testMethodName}-{number}', dirs_exist_ok=True)
            raise

    def test_processes_killed_stopped_and_restarted(self):
        with Shop(*LAYOUT, books=BOOKS, steady=False) as shop:
            self.run_under_faults(shop, Signals, everything=min(20, SECONDS / 2))

    @needs_network
    def test_hosts_cut_off_from_each_other(self):
        network = Network()
        self.addCleanup(network.close)
        with Shop(*LAYOUT, books=BOOKS, steady=False, network=network) as shop:
            self.run_under_faults(shop, lambda s: Partitions(s, network), everything=None)


if __name__ == '__main__':
    unittest.main()
