"""tests/bench/orders runs: every shop sells, is backed up and restored, and gets its other replicas."""
import subprocess
import unittest

from support.shop import BIN, TIMEOUT_S, TOP, environment


class BenchOrders(unittest.TestCase):
    def test_every_row_has_a_figure_for_every_shop(self):
        done = subprocess.run([TOP / 'tests' / 'bench' / 'orders', f'--bin={BIN}', '--sizes=100', '--keys=200', '--refusals=3000',
                               '--clients=4', '--rounds=5', '--seconds=0.2', '--pause=0'],
                              capture_output=True, text=True, timeout=5 * TIMEOUT_S, env=environment('[consensus]\nelection-ms = 800\n'))
        self.assertEqual(0, done.returncode, done.stderr)
        rows = [line.strip('| ').split(' | ') for line in done.stdout.splitlines() if line.startswith('| ')]
        self.assertEqual(['orders', '100', '200 with keys', '100 and 3,000 refusals'], rows[0])
        self.assertLessEqual({'backup', 'restore of the orders', 'a new tie-breaker'}, {row[0] for row in rows})
        self.assertNotIn('failed', done.stdout)
        for what, first, *others in rows[1:]:
            self.assertRegex(first, '–' if what == 'restore of the catalog' else r'^\d')
            for other in others:
                self.assertRegex(other, r'^\d')


if __name__ == '__main__':
    unittest.main()
