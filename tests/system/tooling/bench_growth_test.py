"""tests/bench/growth runs: every kind of request is answered at every size."""
import subprocess
import unittest

from support.shop import BIN, TIMEOUT_S, TOP, environment


class BenchGrowth(unittest.TestCase):
    def test_a_table_can_be_pasted(self):
        done = subprocess.run([TOP / 'tests' / 'bench' / 'growth', f'--bin={BIN}', '--sizes=7,60', '--seconds=0.3', '--layout=1+1',
                               '--search-rounds=5'],
                              capture_output=True, text=True, timeout=3 * TIMEOUT_S, env=environment())
        self.assertEqual(0, done.returncode, done.stderr)
        rows = [line.strip('| ').split(' | ') for line in done.stdout.splitlines() if line.startswith('| ')]
        self.assertEqual(['books', '7', '60'], rows[0])
        self.assertEqual(6, sum(row[0].startswith('a ') for row in rows))
        of_60 = {row[0]: row[2] for row in rows}
        self.assertRegex(of_60['search: all'], r'^[\d.]+ / [\d.]+ / [\d.]+$')
        self.assertEqual('0', of_60['new terms of the catalog during the searches'])
        for row in rows[1:]:
            self.assertEqual(3, len(row), row)
            self.assertNotIn('failed', ' '.join(row))


if __name__ == '__main__':
    unittest.main()
