"""The commands of docs/use/api.md print what the guide shows."""
import os
import re
import subprocess
import unittest

from support.shop import QUICK_ELECTIONS, TIMEOUT_S, TOP, Shop

# A command with its continuation lines, and the lines of its output.
EXAMPLE = re.compile(r'^    \$ ((?:.*\\\n)*.*)\n((?:    (?!\$ ).*\n)*)', re.M)


class ApiGuide(unittest.TestCase):
    def setUp(self):
        self.shop = self.enterContext(Shop(1, 1, 1, QUICK_ELECTIONS, credentials=True))
        self.shop.start()
        self.variables = {'PATH': os.environ['PATH'], 'SHOP': f'http://{self.shop.frontend().address}',
                          'TOKEN': self.shop.administrator['Authorization'].removeprefix('Bearer ')}

    def restart_with(self, settings):
        self.shop.config.write_text(self.shop.config.read_text() + settings)
        for role in ('frontend', 'order', 'catalog'):
            self.shop.kill(role, 0)
        self.shop.start()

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
        self.shop.wait_settled()
        return output

    def test_each_command_prints_what_the_guide_shows(self):
        guide = (TOP / 'docs' / 'use' / 'api.md').read_text()
        before, settings, after = re.split(r'(?m)(^    \[checkout\]\n(?:    .*\n)+)', guide)
        self.run_examples(before)
        self.restart_with(settings)
        self.run_examples(after)

    def run_examples(self, text):
        examples = EXAMPLE.findall(text)
        self.assertTrue(examples)
        self.assertEqual(text.count('    $ '), len(examples))
        for command, shown in examples:
            shown = shown.strip()
            run = self.output_without_order_server if shown.startswith('503') else self.output_of
            pattern = '.*'.join(re.escape(part) for part in shown.split('…'))
            self.assertRegex(run(command), rf'\A{pattern}\Z', command)


if __name__ == '__main__':
    unittest.main()
