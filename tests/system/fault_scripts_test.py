"""The fault drills of scripts/fault: the quick ones on a local cluster; through simulated ssh and systemctl; and the script that judges
what clients saw."""
import os
import re
import runpy
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.paths import odd_folder
from support.shop import BIN, SANITIZERS_SAY, TEST_ALL, TIMEOUT_S, TOP, environment, free_ports, long_test

FAULT = TOP / 'scripts' / 'fault'
SETTINGS = '[consensus]\nelection-ms = 800\n'     # the drills wait for many elections
# The host is this one; a unit is a process of the local cluster.
SSH = '#!/bin/sh\nshift\nexec sh -c "$*"\n'
SYSTEMCTL = '''#!/bin/sh
echo "$*" >>"$(dirname "$0")/asked"
. "$SHOP_TOP/scripts/lib/cluster.sh"
for unit; do name=${unit#bookstored@}; done
case $1 in
kill) kill -s "$3" "$(pid_of "$name")" ;;
stop) ! pid=$(pid_of "$name") || [ -z "$pid" ] || { kill "$pid"; wait_gone "$name" "$timeout"; } ;;
show) pid_of "$name" | grep . || echo 0 ;;
start) start "${name%-*}" "${name##*-}" ;;
esac
'''


class DrillsTest(unittest.TestCase):
    def setUp(self):
        self.folder = odd_folder(self)
        self.environment = {**{k: v for k, v in environment(SETTINGS).items() if not k.startswith('FAULT_')}, 'SHOP_BIN': str(BIN),
                            'SHOP_RUN': str(self.folder / 'run'), 'SHOP_TOP': str(TOP), 'TMPDIR': str(self.folder), 'FAULT_BOUND': str(TIMEOUT_S),
                            'FAULT_PAUSE': '0.02' if TEST_ALL else '0.05'}
        port = iter(free_ports(5))
        config = self.folder / 'wanted.conf'
        config.write_text(''.join(f'[{role}]\n' + ''.join(f'replica = 127.0.0.1:{next(port)}\n' for _ in range(count))
                                  for role, count in (('catalog', 2), ('order', 2), ('frontend', 1))))
        self.run_script(TOP / 'scripts' / 'run-local', config)
        self.addCleanup(self.assert_no_reports)
        self.addCleanup(self.run_script, TOP / 'scripts' / 'run-local', '--stop')

    def assert_no_reports(self):
        for log in (self.folder / 'run').glob('*/log'):
            said = log.read_text(errors='replace')
            self.assertFalse(any(mark in said for mark in SANITIZERS_SAY), said)

    def run_script(self, *command, status=0, **environment):
        done = subprocess.run([str(c) for c in command], env={**self.environment, **environment}, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=8 * TIMEOUT_S)
        self.assertEqual(status, done.returncode, done.stdout)
        return done.stdout

    def test_quick_ones_keep_every_promise_and_fill_the_table(self):
        table = self.folder / 'table'
        for drill in ('crash', 'resync', 'thirty-buyers', 'kill-leader'):
            said = self.run_script(FAULT / drill, FAULT_ROUNDS='1', FAULT_TABLE=str(table))
            self.assertRegex(said, r'lost 0, double 0, stale 0, other wrong answers 0; audit: .*: clean')
            self.assertRegex(said, rf'{drill}: OK: whole again within \d+ ms')
        rows = [line.split('\t') for line in table.read_text().splitlines()]
        self.assertEqual(['crash', 'resync', 'thirty-buyers', 'kill-leader'], [row[0] for row in rows])
        for row in rows:
            self.assertEqual('0 / 0 / 0', row[5])
            self.assertGreater(int(row[1]), 0, 'a gap in buys cannot be none')

    def test_a_leader_with_a_slow_disk_steps_down_and_no_purchase_fails(self):
        programs = self.folder / 'programs'     # as after the demo's build, without slow_sync.so
        programs.mkdir()
        for name in ('bookstored', 'bookstorectl'):
            (programs / name).symlink_to(BIN / name)
        said = self.run_script(FAULT / 'slow-disk', SHOP_BIN=str(programs), FAULT_SLOW_MS='600')     # above half of election-ms
        self.assertEqual(2, len(re.findall(r'after \d+ ms catalog-0 leads', said)), said)
        self.assertRegex(said, r'purchases answered, 0 never;')

    def test_a_damaged_log_costs_no_purchase(self):
        self.assertRegex(self.run_script(FAULT / 'damaged-log'), r'damaged-log: OK: whole again')

    def test_a_gap_beyond_the_limit_fails_and_the_evidence_stays(self):
        said = self.run_script(FAULT / 'kill-leader', FAULT_ROUNDS='1' if TEST_ALL else '0', FAULT_GAP_MAX='1',
                               FAULT_KEEP=str(self.folder / 'kept'), status=1)
        self.assertRegex(said, r'BROKEN: no purchase for \d+ ms, more than 1')
        kept, = (self.folder / 'kept').iterdir()
        self.assertTrue(said.endswith(f' are in {kept}\n'), said)
        self.assertIn(' 201 ', (kept / 'buy').read_text())
        self.assertIn('listening', (kept / 'shop/order-1/log').read_text())
        self.assertTrue((kept / 'shop/catalog-0/data/catalog/state.db').is_file())
        self.run_script(TOP / 'scripts' / 'status')     # no process is left paused

    def test_a_drill_outside_the_checkout_needs_its_finish(self):
        drill = self.folder / 'mine'
        drill.write_text(f'. {shlex.quote(str(FAULT / "lib" / "drill.sh"))}\nbegin nothing\n')
        for shell in ('sh', 'bash'):
            self.assertIn('has ended without finish', self.run_script(shell, drill, SHOP_TOP='', status=3))

    def test_a_step_that_fails_ends_the_drill_and_is_named(self):
        tools = self.folder / 'tools'
        tools.mkdir()
        for name, text in (('fake-ssh', SSH), ('systemctl', SYSTEMCTL.replace('kill) kill', 'kill) : kill'))):
            (tools / name).write_text(text)
            (tools / name).chmod(0o755)
        without_effect = dict(FAULT_HOSTS='ssh', FAULT_SSH='fake-ssh', PATH=f'{tools}:{os.environ["PATH"]}',
                              FAULT_CONFIG=str(self.folder / 'run' / 'cluster.conf'))
        for line, complaint, variables in (
                ('crsh catalog-1', 'crsh: not found', {}),
                ('step kil catalog-1', "step kil catalog-1: there is no step 'kil'", {}),
                ('step kill catalog-7', "step kill catalog-7: 'catalog-7' is no process", {}),
                ('step resume catalog-1', 'step resume catalog-1: catalog-1 is not paused', {}),
                ('cut_link catalog-0 order-0', 'catalog-0 and order-0 share a host', {}),
                ('step slow order-0', 'step slow order-0: only the lab can', {}),
                ('bound=1; step pause order-0', 'step pause order-0: order-0 is not paused after SIGSTOP', without_effect)):
            with self.subTest(line):
                (self.folder / 'mine').write_text(f'. {shlex.quote(str(FAULT / "lib" / "drill.sh"))}\nbegin mine\n{line}\nfinish\n')
                said = self.run_script('sh', self.folder / 'mine', status=1, **variables)
                self.assertIn(complaint, said)
                self.assertNotIn('OK', said)

    def test_through_ssh_and_systemctl(self):
        tools = self.folder / 'tools'
        tools.mkdir()
        for name, text in (('fake-ssh', SSH), ('systemctl', SYSTEMCTL)):
            (tools / name).write_text(text)
            (tools / name).chmod(0o755)
        said = self.run_script(FAULT / 'crash', FAULT_HOSTS='ssh', FAULT_SSH='fake-ssh', PATH=f'{tools}:{os.environ["PATH"]}',
                               FAULT_CONFIG=str(self.folder / 'run' / 'cluster.conf'))
        self.assertIn('crash: OK', said)
        asked = (tools / 'asked').read_text().splitlines()
        self.assertIn('kill -s KILL bookstored@catalog-1', asked)
        self.assertIn('start --no-block bookstored@order-1', asked)

    def test_status_at_once_after_kill_and_restart(self):
        def after(script, *arguments):
            self.run_script(TOP / 'scripts' / script, 'catalog', '1', *arguments)
            table = self.run_script(TOP / 'scripts' / 'status', status=1 if script == 'kill-replica' else 0)
            return re.search(r'^catalog +1 +\S+ +(\w+)', table, re.M)[1]
        self.assertEqual('down', after('kill-replica', '-9'))
        self.assertEqual('up', after('restart-replica'))
        self.run_script(TOP / 'scripts' / 'kill-replica', 'catalog', '1', '-STOP')
        self.assertEqual('up', after('restart-replica'))
        self.assertEqual('down', after('kill-replica'))


class ThreeHostsTest(unittest.TestCase):
    """The drills with a shop of their own, which has the default timings."""

    def drill(self, name, rounds, arguments=()):
        done = subprocess.run([FAULT / name, *arguments], capture_output=True, text=True, timeout=8 * TIMEOUT_S,
                              env={**os.environ, 'SHOP_BIN': str(BIN), 'TMPDIR': str(odd_folder(self))})
        if done.returncode == 77:
            self.skipTest(done.stdout)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        self.assertEqual(rounds, len(re.findall(r'^\| [^|]+ \| \d+ / \d+ / \d+ \|', done.stdout, re.M)), done.stdout)

    @long_test
    def test_pause_machine(self):
        self.drill('pause-machine', rounds=2)

    @long_test
    def test_cut_link(self):
        self.drill('cut-link', rounds=1)

    @long_test
    def test_slow_link(self):
        self.drill('slow-link', rounds=2)

    @long_test
    def test_one_slow_link_closes_no_host_at_any_delay(self):
        for delay in (250, *range(100, 900, 100)):
            with self.subTest(delay=delay):
                self.drill('slow-link', rounds=1, arguments=['--one-link', str(delay)])

    def test_slow_link_refuses_a_wrong_delay(self):
        for arguments in (['0'], ['10000'], ['240ms'], ['500-100'], ['100', '200'], ['--layout=1+1+1']):
            self.assertEqual(2, subprocess.run([FAULT / 'slow-link', *arguments], capture_output=True).returncode, arguments)

    @long_test
    def test_close_port(self):
        self.drill('close-port', rounds=3)

    @long_test
    def test_crash_loop(self):
        self.drill('crash-loop', rounds=2)

    @long_test
    def test_older_disk(self):
        self.drill('older-disk', rounds=1)


class CustomersTest(unittest.TestCase):
    """The shop is healthy from 0 to 3 s, has the fault from 10 to 20 s, and is whole at 22 s."""
    customers = runpy.run_path(str(FAULT / 'lib' / 'customers.py'))
    HEALTHY, SETTLED = ('checkout', 1, 1.01), ('checkout', 16, 16.015)

    def report(self, faulty, *requests, may_slow_writes=''):
        """Host 1 has these requests; the others are served well."""
        hosts = [[self.customers['Request'](*one) for one in host] for host in ([self.HEALTHY, self.SETTLED], requests, [self.HEALTHY, self.SETTLED])]
        _, row, *harm = self.customers['report']([self.customers['Round'].parse(f'it\t{faulty}\t0 3000 10000 20000 22000\t{may_slow_writes}')], hosts)
        return row, harm

    def test_one_wait_at_the_start_is_allowed(self):
        self.assertEqual(('| it | 0 / 0 / 1 | 0 / 0 / 0 | 15 / 15 / 4,000 | 15.0 / 15.0 / 15.0 | 10.0 / 10.0 / 10.0 |', []),
                         self.report('2', self.HEALTHY, ('checkout', 10, 14, [(13, '503')]), self.SETTLED))

    def test_a_distant_host_may_slow_down_a_checkout_but_not_fail_it(self):
        self.assertEqual([], self.report('0', self.HEALTHY, ('checkout', 16, 17), may_slow_writes='yes')[1])
        self.assertEqual(1, len(self.report('0', self.HEALTHY, ('checkout', 16, 17, [(16.5, '503')]), may_slow_writes='yes')[1]))

    def test_harm_counts_at_healthy_hosts_and_at_the_ends_of_a_link(self):
        for requests, harm in (([self.SETTLED, ('page', 15, 16, [(15.5, '503')])], '1 requests failed after the first 5 s (503, after 5.5 s)'),
                               ([self.SETTLED, ('page', 21, 22, [(21.5, '503')])], '1 requests failed after the first 5 s (503, after 11.5 s)'),
                               ([self.SETTLED, ('order', 10, 15.5)], 'a customer waited for more than 5 s'),
                               ([('checkout', 16, 16.03)], 'a checkout takes 30.0 ms instead of 10.0 ms'),
                               ([('page', 16, 16.01)], 'no checkout was answered')):
            for faulty, expected in (('0', [f'it: at host 1, {harm}']), ('1 2', [f'it: at host 1, {harm}']), ('1', [])):
                self.assertEqual(expected, self.report(faulty, self.HEALTHY, *requests)[1])


class ResultsTest(unittest.TestCase):
    def results(self, buys, reads, orders, *variables, stock=10):
        with tempfile.TemporaryDirectory() as folder:
            files = []
            for number, lines in enumerate((buys, reads, orders), 1):
                path = Path(folder) / str(number)
                path.write_text(''.join(line + '\n' for line in lines))
                files += [f'file={number}', str(path)]
            done = subprocess.run(['awk', '-v', f'stock={stock}', *variables, '-f', str(FAULT / 'lib' / 'results.awk'), *files],
                                  capture_output=True, text=True, check=True)
        return {k: int(v) for k, v in (line.split('=') for line in done.stdout.splitlines())}

    def test_nothing_wrong(self):
        said = self.results(['100 101 201 a 1', '105 110 503 b -', '112 150 201 b 2'],
                          ['99 100 200 10', '100 102 200 9', '102 103 200 9', '120 140 000 -', '151 160 200 8'], ['1 a', '2 b'])
        self.assertEqual(dict(bought=2, refused=1, no_answer=0, gap=490, seen=4, reads_refused=0, reads_no_answer=1, read_gap=570, stale_shown=0, stale_possible=0,
                              lost=0, double=0, stale=0, wrong=0, unanswered=0), said)

    def test_lost(self):
        self.assertEqual(1, self.results(['1 2 201 a 1', '3 4 201 b 2'], [], ['1 a'])['lost'])
        self.assertEqual(1, self.results(['1 2 201 a 1'], [], ['1 somebody-else'])['lost'])

    def test_double(self):
        self.assertEqual(1, self.results(['1 2 201 a 1'], [], ['1 a', '2 a'])['double'])
        self.assertEqual(1, self.results(['1 2 201 a 1', '3 4 201 b 1'], [], ['1 a'])['double'])

    def test_without_keys_the_stock_shows_a_double_order(self):
        for left, double in ((9, 0), (8, 1)):
            said = self.results(['1 2 lost a 1', '3 4 201 a 2'], [], ['1 x', '2 y'], '-v', 'keyless=yes', '-v', f'left={left}')
            self.assertEqual((0, double, 0), (said['lost'], said['double'], said['wrong']))

    def test_stale(self):
        buys = ['1 5 201 a 1']
        self.assertEqual(0, self.results(buys, ['5 6 200 10'], ['1 a'])['stale'], 'asked before the purchase was answered')
        said = self.results(buys, ['6 7 200 10'], ['1 a'])
        self.assertEqual((1, 10, 9), (said['stale'], said['stale_shown'], said['stale_possible']))
        self.assertEqual(1, self.results(buys, ['2 3 200 9', '4 5 200 10'], ['1 a'])['stale'], 'shown, and not any more')

    def test_never_answered_and_wrong(self):
        said = self.results(['1 2 503 a -', '3 4 409 b -'], ['1 2 404 -'], [])
        self.assertEqual((1, 2, 2), (said['refused'], said['wrong'], said['unanswered']))


if __name__ == '__main__':
    unittest.main()
