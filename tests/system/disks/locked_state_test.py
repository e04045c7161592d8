"""Another program, such as an operator's sqlite3, holds the lock of state.db."""
import subprocess
import unittest

from support.breakage import state_of
from support.shop import BIN, QUICK_ELECTIONS, TIMEOUT_S, Shop, wait_until


def stored_version(process):
    with state_of(process) as state:
        return state.execute('SELECT applied_index FROM applied_position').fetchone()[0]


class LockedState(unittest.TestCase):
    def wait_blocked(self, process):
        wait_until(lambda: 'database is locked' in process.get('/readyz').text, what=f'{process.name} naming the lock')
        self.assertNotIn('replica failed', process.log.read_text())
        wait_until(lambda: f'bookstored_state_blocked{{group="{process.role}"}} 1' in process.get('/metrics').text)

    def wait_stored(self, process):
        version = process.get('/heartbeat').json()['version']
        wait_until(lambda: stored_version(process) >= version, what=f'{process.name} storing its rows')
        wait_until(lambda: 'locked' not in process.get('/readyz').text)

    def test_leaders_hand_over_and_continue_by_themselves(self):
        with Shop(catalogs=3, orders=3, frontends=1) as shop:
            shop.start()
            leaders = [shop.wait_leader('catalog'), shop.wait_leader('order')]
            with state_of(leaders[0]) as catalog, state_of(leaders[1]) as order:
                catalog.execute('BEGIN IMMEDIATE')
                order.execute('BEGIN IMMEDIATE')
                shop.bought((1, 1))
                for p in leaders:
                    self.wait_blocked(p)
                    wait_until(lambda p=p: shop.leader(p.role) not in (p, None), what=f'another {p.role} leading')
                shop.bought((1, 1))
            for p in leaders:
                self.wait_stored(p)
            done = subprocess.run([BIN / 'bookstorectl', f'--config={shop.config}', 'verify'], capture_output=True,
                                  text=True, timeout=TIMEOUT_S)
            self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def test_a_single_replica_sells_stops_and_starts_meanwhile(self):
        with Shop(catalogs=1, orders=1, frontends=1, settings=QUICK_ELECTIONS) as shop:
            shop.start()
            target = shop['order', 0]
            with state_of(target) as state:
                state.execute('BEGIN IMMEDIATE')
                first = shop.bought((1, 1), key='first')
                self.wait_blocked(target)
                shop.bought((1, 1))
                self.assertEqual(0, target.stop())
                shop.restart('order', 0)
                self.assertEqual(first, shop.bought((1, 1), key='first'))
            self.wait_stored(target)

            self.assertEqual(0, target.stop())
            with state_of(target) as state:     # this lock keeps readers out, too
                state.execute('PRAGMA locking_mode = EXCLUSIVE')
                state.execute('BEGIN EXCLUSIVE')
                target.start()
                self.assertEqual(1, target.popen.wait(TIMEOUT_S))
                self.assertIn('database is locked by another program', target.log_tail(1))
            shop.restart('order', 0)
            self.assertEqual([], list(target.data.rglob('*.damaged-*')))
            self.assertEqual(first, shop.bought((1, 1), key='first'))


if __name__ == '__main__':
    unittest.main()
