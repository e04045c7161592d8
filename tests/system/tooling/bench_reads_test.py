"""tests/bench/reads runs, and each peer answers."""
import re
import shutil
import subprocess
import unittest

from support.shop import BIN, TEST_ALL, TIMEOUT_S, TOP, environment


@unittest.skipUnless(shutil.which('wrk'), 'there is no wrk here; scripts/setup installs it')
class BenchReads(unittest.TestCase):
    def test_a_table_can_be_pasted(self):
        counts = ['1', '8'] if TEST_ALL else ['8']
        done = subprocess.run([TOP / 'tests' / 'bench' / 'reads', f'--bin={BIN}', '--only=bookstored,epoll', '--clients=' + ','.join(counts),
                               '--at-once=1,4', '--seconds=1', '--rounds=1'], capture_output=True, text=True, timeout=3 * TIMEOUT_S, env=environment())
        self.assertEqual(0, done.returncode, done.stderr)
        for peer in 'bookstored', 'a bare epoll loop':
            rows = re.findall(rf'^\| (\d+) \| {peer} \| [\d.]+ \| ([\d,]+) \| [\d,–]+ \| [\d,–]+ \|  \|', done.stdout, re.MULTILINE)
            self.assertEqual(2 * counts, [clients for clients, _ in rows], done.stdout)
            self.assertTrue(all(int(rate.replace(',', '')) > 0 for _, rate in rows), rows)


if __name__ == '__main__':
    unittest.main()
