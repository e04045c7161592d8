"""tests/bench/everything has a row for each route and command, and its rows run."""
import json
import re
import subprocess
import sys
import unittest

from support.shop import BIN, TIMEOUT_S, TOP, environment

sys.path.append(str(TOP / 'tests' / 'bench' / 'lib'))
from everything.rows import HARD_CASES, LEFT_OUT, ROWS  # noqa: E402


class BenchEverything(unittest.TestCase):
    def test_each_route_and_command_has_a_row_or_a_reason(self) -> None:
        paths = json.loads((TOP / 'docs' / 'openapi.json').read_text())['paths']
        usage = subprocess.run([BIN / 'bookstorectl', '--help'], capture_output=True, text=True, check=True).stdout
        commands = re.findall(r'(?m)^  ([a-z][-a-z]*) ', usage.partition('\nOptions')[0])
        names = [*(f'{method.upper()} {path}' for path in paths for method in paths[path] if method != 'parameters'),
                 *(f'bookstorectl {command}' for command in commands)]
        left_out = tuple(name for some in LEFT_OUT.values() for name in some)

        def has_row(name: str) -> bool:
            pattern = re.sub(r'{\w+}', '[^/]+', name) + r'($|[?, ])'
            return any(re.match(pattern, row.name) for row in ROWS)
        self.assertIn('export', commands)
        self.assertEqual([], [name for name in names if not has_row(name) and not name.startswith(left_out)])

    def test_the_rows_run_in_a_small_shop(self) -> None:
        slow = '|'.join(re.escape(row.name) for row in HARD_CASES if re.search('99|200 sales', row.name))
        done = subprocess.run([TOP / 'tests' / 'bench' / 'everything', f'--bin={BIN}', '--shops=120x80', '--rounds=0',
                               '--seed=7', f'--only=^(?!{slow})'],
                              capture_output=True, text=True, timeout=5 * TIMEOUT_S, env=environment())
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertRegex(done.stdout, r'`bookstorectl export books` \| [\d,.]+ \| [\d,.]+ \| [\d,]+ \| [\d.]+ ×')


if __name__ == '__main__':
    unittest.main()
