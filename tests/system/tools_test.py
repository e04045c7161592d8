"""bookstorectl, the scripts, the units and the manual pages, as a user meets them."""
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import threading
import unittest
import urllib.request
from pathlib import Path

from support.paths import odd_folder, odd_link
from support.shop import BIN, TIMEOUT_S, TOP, Shop, free_ports


class Bookstorectl(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.shop = Shop(catalogs=2, orders=2, frontends=2).__enter__()
        cls.addClassCleanup(cls.shop.__exit__, None, None, None)
        cls.shop.start()
        cls.endpoints = ','.join(f.address for f in cls.shop.of('frontend'))

    def ctl(self, *arguments, endpoints=None, status=0):
        done = subprocess.run([str(BIN / 'bookstorectl'), '--endpoints', endpoints or self.endpoints, *arguments], capture_output=True,
                              text=True, timeout=TIMEOUT_S)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return done.stderr if status else done.stdout

    def json(self, *arguments):
        return json.loads(self.ctl('--output=json', *arguments))

    def test_search_and_lookup(self):
        self.assertIn('RPCs for Dummies', self.ctl('search', 'ds'))
        self.assertEqual([1, 2, 5], [b['id'] for b in self.json('search', 'ds')['books']])
        self.assertIn('Spring in the Pioneer Valley', self.ctl('search', '--query', 'pioneer'))
        self.assertIn('RPCs for Dummies', self.ctl('lookup', '2'))
        self.assertIn('99', self.ctl('lookup', '99', status=1))

    def test_buy_restock_price_and_order(self):
        self.ctl('restock', '1', '5')
        bought = self.json('buy', '1')
        self.assertIn('How to get a good grade', self.ctl('order', str(bought['order'])))
        self.ctl('price', '3', '333')
        self.assertEqual(333, self.json('lookup', '3')['cost'])
        self.ctl('order', '424242', status=1)

    def test_a_key_buys_once(self):
        self.ctl('restock', '2', '5')
        self.assertEqual(self.json('buy', '2', '--key', 'once')['order'], self.json('buy', '2', '--key', 'once')['order'])

    def test_out_of_stock_is_a_failure(self):
        self.json('restock', '7', str(-self.json('lookup', '7')['stock']))
        self.assertIn('tock', self.ctl('buy', '7', status=1))

    def test_the_journal_of_an_order_and_of_a_book(self):
        self.ctl('restock', '4', '2')
        order = self.json('buy', '4x2')
        total = f'{order["total"] / 100:,.2f}'
        self.assertRegex(self.ctl('journal', f'--order={order["order"]}'),
                         rf'^\d+  [-\d]+ [:\d]+ UTC  order.placed   order {order["order"]}, total {total}, item 4 -2\n$')
        entries = [json.loads(line) for line in self.ctl('--output=json', 'journal', '--item=4').splitlines()]
        self.assertEqual(self.json('lookup', '4')['stock'], sum(change['delta'] for e in entries for change in e['stock']))
        self.assertEqual('', self.ctl('journal', '--item=4', f'--after={entries[-1]["number"]}'))
        self.assertIn('The journal ends at', self.ctl('journal', '--after=999999', status=1))

    def follow(self, *arguments):
        """Returns the process. It is killed after TIMEOUT_S, which ends any read of its output."""
        process = subprocess.Popen([str(BIN / 'bookstorectl'), '--endpoints', self.endpoints, '--output=json', 'journal', '--follow',
                                    *arguments], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.enterContext(process)
        watchdog = threading.Timer(TIMEOUT_S, process.kill)
        watchdog.start()
        self.addCleanup(watchdog.cancel)
        self.addCleanup(process.kill)
        return process

    def test_following_the_journal_outlives_each_frontend_and_ends_at_ctrl_c(self):
        follower = self.follow('--item=6')
        self.assertEqual('stock.opened', json.loads(follower.stdout.readline())['type'])
        for delta, frontend in enumerate(self.shop.of('frontend'), 1):
            frontend.kill()
            self.ctl('restock', '6', str(delta))
            self.assertEqual([{'item': 6, 'delta': delta}], json.loads(follower.stdout.readline())['stock'])
            self.shop.restart('frontend', frontend.id)
            self.shop.wait_settled()
        follower.send_signal(signal.SIGINT)
        self.assertEqual(('', 0), (follower.stdout.read(), follower.wait()))

    def test_following_the_journal_ends_when_its_reader_has_gone(self):
        follower = self.follow()
        self.assertEqual(1, json.loads(follower.stdout.readline())['number'])
        follower.stdout.close()
        self.assertEqual(('', 0), (follower.stderr.read(), follower.wait()))

    def test_status_shows_all(self):
        shown = self.ctl('status')
        for p in self.shop.of('catalog') + self.shop.of('order'):
            self.assertIn(p.address, shown)

    def test_fail_over_to_the_next_endpoint(self):
        closed = f'127.0.0.1:{free_ports(1)[0]}'
        self.assertIn('RPCs', self.ctl('lookup', '2', endpoints=f'{closed},{self.endpoints}'))
        self.assertIn(closed, self.ctl('lookup', '2', endpoints=closed, status=1))

    def test_simulate(self):
        shown = self.ctl('simulate', '--interval', '0.02', '--count', '12')
        self.assertGreaterEqual(len(shown.splitlines()), 12)

    def test_output_that_cannot_be_written_is_a_failure(self):
        ctl, endpoints = str(BIN / 'bookstorectl'), f'--endpoints={self.endpoints}'
        daemon, config = str(BIN / 'bookstored'), f'--config={self.shop.config}'
        done = '; the command itself was carried out'      # who reads only the status might buy once more
        commands = [((ctl, endpoints, 'buy', '3'), done), ((ctl, endpoints, '--output=json', 'search'), done),
                    ((ctl, endpoints, 'simulate', '--interval=0.001'), done), ((ctl, endpoints, 'status', '--watch', '--interval=0.001'), done),
                    ((ctl, '--help'), ''), ((daemon, '--help'), ''), ((daemon, config, '--print-config'), '')]
        reader, closed_pipe = os.pipe()
        os.close(reader)
        with open('/dev/full', 'w') as full, os.fdopen(closed_pipe, 'w') as closed:
            for output, reason in ((full, 'No space left on device'), (closed, 'Broken pipe')):
                for command, more in commands:
                    with self.subTest(command[1:], reason=reason):
                        ended = subprocess.run(command, stdout=output, stderr=subprocess.PIPE, text=True, timeout=TIMEOUT_S)
                        self.assertEqual((1, f'{Path(command[0]).name}: cannot write the output: {reason}{more}\n'), (ended.returncode, ended.stderr))

    def test_a_file_does_not_take_the_place_of_a_closed_output(self):
        backup = self.shop.folder / 'backup.shop'
        done = subprocess.run(['sh', '-c', '"$@" >&-', 'sh', str(BIN / 'bookstorectl'), f'--config={self.shop.config}', 'backup', str(backup)],
                              stderr=subprocess.PIPE, text=True, timeout=TIMEOUT_S)
        self.assertEqual(1, done.returncode, done.stderr)
        self.assertIn('orders', self.ctl('verify', str(backup)))

    def test_a_title_cannot_turn_the_table_round(self):
        book = {'id': 991, 'title': 'Sale \u202e today', 'topic': 'offers', 'cost': 1200, 'stock': 34}
        request = urllib.request.Request(f'http://{self.shop["frontend", 0].address}/v1/books', json.dumps(book).encode(),
                                         {'Content-Type': 'application/json'})
        urllib.request.urlopen(request, timeout=TIMEOUT_S).close()
        shown = self.ctl('search', '--query=sale')
        self.assertIn('Sale ? today  offers  12.00     34', shown)

    def test_bash_completes_commands_and_options(self):
        def completed(*words):
            script = '. "$0"; COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)); _bookstored "$1" "${!#}"; echo "${COMPREPLY[@]}"'
            return subprocess.run(['bash', '-c', script, TOP / 'packaging' / 'completion' / 'bash', odd_link(self, BIN) / 'bookstorectl', *words],
                                  capture_output=True, text=True, timeout=TIMEOUT_S).stdout.split()
        self.assertCountEqual(['restock', 'restore'], completed('rest'))
        self.assertEqual(['--dry-run'], completed('import', '--dry'))

    @unittest.skipUnless(shutil.which('zsh'), 'zsh is not installed')
    def test_zsh_completes_commands_and_options(self):
        # Loads the completion and types the line ($1) into a terminal. Ctrl-A and "echo" then print it instead of running it.
        # The computed 42 tells that output from the terminal's echo of the input.
        script = r'''zmodload zsh/zpty; zpty shell zsh -fi
            zpty -w shell "bindkey -e; autoload compinit; compinit -u -D; _shop() { . \$COMPLETION }; compdef _shop bookstorectl"
            zpty -w shell "$1"$'\C-aecho line$((6 * 7)) \C-e; exit'
            zpty -r shell'''
        environment = {**os.environ, 'PATH': f'{odd_link(self, BIN)}:{os.environ["PATH"]}',
                       'COMPLETION': str(odd_link(self, TOP) / 'packaging' / 'completion' / 'zsh')}
        shown = subprocess.run(['zsh', '-fc', script, 'zsh', 'bookstorectl imp\t--dry\t'], env=environment,
                               capture_output=True, text=True, timeout=TIMEOUT_S)
        self.assertIn('line42 bookstorectl import --dry-run', shown.stdout)

    def test_bad_usage(self):
        for wrong in (('fly',), ('lookup',), ('lookup', 'x'), ('buy', '1', '--colour'), ()):
            with self.subTest(wrong):
                self.assertTrue(self.ctl(*wrong, status=2))


class Scripts(unittest.TestCase):
    def run_script(self, name, *arguments, status=0):
        done = subprocess.run([odd_link(self, TOP) / 'scripts' / name, *arguments], capture_output=True, text=True, timeout=3 * TIMEOUT_S, env=self.environment)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def test_a_local_cluster_from_start_to_stop(self):
        with Shop(catalogs=2, orders=2, frontends=1) as shop:      # only for its configuration file; nothing of it runs
            run = odd_folder(self)
            self.environment = {**os.environ, 'SHOP_RUN': str(run), 'SHOP_BIN': str(odd_link(self, BIN))}
            # As Notepad saves it, after text was pasted from a web page.
            pasted = re.sub(r'replica = (.*)', 'replica\u00a0= "\\1"', shop.config.read_text())
            shop.config.write_text(pasted, encoding='utf-8-sig', newline='\r\n')
            try:
                started = self.run_script('run-local', str(shop.config))
                self.assertEqual(5, len(started.splitlines()))
                self.assertIn(shop['catalog', 1].address, self.run_script('status'))
                self.run_script('kill-replica', 'catalog', '1', '-9')
                self.run_script('kill-replica', 'catalog', '1', '-9', status=1)
                self.run_script('kill-replica', 'catalog', '7', '-9', status=1)
                self.assertIn('serves again', self.run_script('restart-replica', 'catalog', '1'))
                self.assertIn('serves again', self.run_script('restart-replica', 'order', '0'))
            finally:
                self.run_script('run-local', '--stop')
            self.assertEqual([], list(run.glob('*/pid')))

    @unittest.skipUnless(shutil.which('shellcheck'), 'shellcheck is not installed')
    def test_scripts_pass_shellcheck(self):
        scripts = [f for folder in ('packaging', 'scripts', 'tests/checks', 'tests/hosts') for f in (TOP / folder).rglob('*')
                   if f.is_file() and f.read_bytes()[:9] in (b'#!/bin/sh', b'# shellch')]
        scripts += [TOP / 'tests' / name for name in ('fuzz/fuzz', 'sim/hunt-mutants', 'sim/simulate')]
        self.assertGreater(len(scripts), 28)
        done = subprocess.run(['shellcheck', '-x', *map(str, scripts), str(TOP / '.ci' / 'run')], cwd=TOP, capture_output=True, text=True)
        self.assertEqual('', done.stdout)


class Units(unittest.TestCase):
    @unittest.skipUnless(shutil.which('systemd-analyze'), 'systemd-analyze is not installed')
    def test_systemd_finds_no_fault(self):
        # An instance is verified, in a scratch folder. Its program must exist, at a path without quotes.
        with tempfile.TemporaryDirectory() as folder:
            for role in ('catalog', 'order', 'frontend'):
                text = (TOP / 'systemd' / 'bookstored@.service').read_text().replace('/usr/bin/bookstored', '/bin/true')
                unit = Path(folder) / f'bookstored@{role}-0.service'
                unit.write_text(text)
            shutil.copy(TOP / 'systemd' / 'bookstored.target', folder)
            units = sorted(map(str, Path(folder).iterdir()))
            done = subprocess.run(['systemd-analyze', 'verify', '--man=no', *units], capture_output=True, text=True)
            ours = [line for line in done.stderr.splitlines() if 'bookstored' in line]
            self.assertEqual([], ours)
            self.assertEqual(0, done.returncode, done.stderr)

    @unittest.skipUnless(shutil.which('systemd-analyze'), 'systemd-analyze is not installed')
    def test_processes_are_confined(self):
        for file in (TOP / 'systemd').glob('*.service'):
            tenths = 25 if 'tunnel' in file.name else 15      # the tunnel runs as root
            with self.subTest(file.name), tempfile.TemporaryDirectory() as folder:
                unit = shutil.copy(file, Path(folder) / file.name.replace('@', '@catalog-0'))
                done = subprocess.run(['systemd-analyze', 'security', '--offline=yes', f'--threshold={tenths}', unit],
                                      capture_output=True, text=True)
                self.assertEqual(0, done.returncode, done.stdout[-2000:] + done.stderr)

    def test_neither_boot_nor_stop_has_the_wrong_order(self):
        """multi-user.target waits for the target, but not for the processes; and the target stops after them."""
        service = (TOP / 'systemd' / 'bookstored@.service').read_text()
        self.assertIn('\nAfter=bookstored.target\n', service)
        self.assertRegex(service, r'\nTimeoutStartSec=\d')


class Manuals(unittest.TestCase):
    def made(self, name):
        """A key in the environment must not reach the result."""
        environment = {**os.environ, 'SHOP_BIN': str(odd_link(self, BIN)), 'BOOKSTORED_HTTP_IDLE_MS': '5000'}
        done = subprocess.run([odd_link(self, TOP) / 'scripts' / 'make-manual', name], capture_output=True, text=True, env=environment)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout

    def test_the_sample_configuration_is_current(self):
        self.assertEqual(self.made('bookstored.conf'), (TOP / 'etc' / 'bookstored.conf').read_text(),
                         'run scripts/make-manual bookstored.conf >etc/bookstored.conf')

    @unittest.skipUnless(shutil.which('mandoc'), 'mandoc is not installed')
    def test_manual_pages_have_the_tables_and_no_warnings(self):
        for name, phrases in {
            'bookstorectl.1': ['--version Shows the version. Also -V.',
                               'or its SKU. Of several books with one ISBN',
                               "--stripe-webhook-secret-file=FILE Holds the signing secret of Stripe's events."],
            'bookstored.8': ['--check-config Checks the configuration and ends. It also checks the certificates',
                             '--data-dir=DIR Directory for all data.'],
            'bookstored.conf.5': ['Hosts need not agree on the time of day. Default: 30 ms. Allowed: 1 to 60000 (ms).',
                                  'no-invalidation = WORDS Unsafe.'],
        }.items():
            with self.subTest(name):
                done = subprocess.run(['mandoc', '-Tascii', '-Owidth=1000', '-Wwarning'], input=self.made(name), capture_output=True, text=True)
                self.assertEqual('', done.stderr)
                text = ' '.join(re.sub('.\b', '', done.stdout).split())
                for phrase in phrases:
                    self.assertIn(phrase, text)

    def test_a_short_line_of_the_help_ends_a_paragraph(self):
        page = self.made('bookstorectl.1')
        self.assertIn('names.\n.PP\nWithout an action, shows the room in use.', page)
        self.assertNotIn('+', page.splitlines()[0], 'a long version runs into the date of the footer')


if __name__ == '__main__':
    unittest.main()
