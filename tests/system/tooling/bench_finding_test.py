"""tests/bench/finding runs, on a small catalogue."""
import subprocess
import tempfile
import unittest

from support.shop import BIN, TIMEOUT_S, TOP, environment


class BenchFinding(unittest.TestCase):
    def test_it_counts_the_books_that_are_found(self):
        with tempfile.NamedTemporaryFile('w', suffix='.csv') as file:
            file.write('title,authors\n"Old Harbour (Ida Finch, #2)",Ann Example\nPlum Jam,"Bo Sample, Cy Test"\n')
            file.flush()
            done = subprocess.run([TOP / 'tests' / 'bench' / 'finding', file.name, f'--bin={BIN}'],
                                  capture_output=True, text=True, timeout=3 * TIMEOUT_S, env=environment())
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertIn('by its title: 2 of 2', done.stdout)
        self.assertIn('by SERIES book NUMBER: 1 of 1', done.stdout)


if __name__ == '__main__':
    unittest.main()
