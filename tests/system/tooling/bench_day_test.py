"""tests/bench/day runs, on a small shop."""
import subprocess
import unittest

from support.shop import BIN, TIMEOUT_S, TOP, environment


class BenchDay(unittest.TestCase):
    def test_buyers_get_their_mails(self):
        done = subprocess.run([TOP / 'tests' / 'bench' / 'day', f'--bin={BIN}', '--only=mail', '--books=100',
                               '--seconds=0.2', '--late-work-seconds=0'],
                              capture_output=True, text=True, timeout=5 * TIMEOUT_S, env=environment())
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertRegex(done.stdout, r'\| two mails and a webhook \| [1-9][\d,]* \| [\d,]+ \| [1-9]\d* \|')
