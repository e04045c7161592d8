"""The commands of docs/api.md print what the guide shows."""
import os
import re
import subprocess
import unittest

from support.shop import STEADY, TIMEOUT_S, TOP, Shop, wait_until, whole

# A command with its continuation lines, and the lines of its output.
EXAMPLE = re.compile(r'^    \$ ((?:.*\\\n)*.*)\n((?:    (?!\$ ).*\n)*)', re.M)


class ApiGuide(unittest.TestCase):
    def setUp(self):
        self.shop = self.enterContext(Shop(1, 1, 1, STEADY, credentials=True))
        self.shop.start()
        refused = {'lines': [{'item': 1, 'quantity': 1}], 'expected_total': 0}
        wait_until(lambda: self.shop.post('/v1/orders', refused).status == 409, what='the newest feature level')
        wait_until(lambda: self.shop.get('/v1/books?ids=1').status == 200, what='the newest feature level')
        self.variables = {'PATH': os.environ['PATH'], 'SHOP': f'http://{self.shop.frontend().address}',
                          'TOKEN': self.shop.administrator['Authorization'].removeprefix('Bearer ')}

    def output_of(self, command):
        """Keeps the variables that the command sets for the next one."""
        done = subprocess.run(['sh', '-aec', f'{command}\nenv -0 >variables'], cwd=self.shop.folder, env=self.variables,
                              capture_output=True, text=True, timeout=TIMEOUT_S)
        self.assertEqual(0, done.returncode, f'{command}\n{done.stderr}')
        saved = (self.shop.folder / 'variables').read_text()
        self.variables = dict(entry.split('=', 1) for entry in saved.split('\0') if entry)
        return done.stdout.strip()

    def output_without_order_server(self, command):
        self.shop.kill('order', 0)
        output = self.output_of(command)
        self.shop.restart('order', 0)
        whole(self.shop)
        return output

    def test_each_command_prints_what_the_guide_shows(self):
        guide = (TOP / 'docs' / 'api.md').read_text()
        examples = EXAMPLE.findall(guide)
        self.assertTrue(examples)
        self.assertEqual(guide.count('    $ '), len(examples))
        for command, shown in examples:
            shown = shown.strip()
            run = self.output_without_order_server if shown.startswith('503') else self.output_of
            pattern = '.*'.join(re.escape(part) for part in shown.split('…'))
            self.assertRegex(run(command), rf'\A{pattern}\Z', command)


if __name__ == '__main__':
    unittest.main()
