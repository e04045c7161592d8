"""`bookstorectl torture` as an operator uses it, with commands that kill, pause and restart processes."""
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import unittest
import xml.etree.ElementTree
from pathlib import Path

from support.paths import odd_folder, odd_link
from support.shop import BIN, TEST_ALL, TIMEOUT_S, TOP, Shop

SVG = '{http://www.w3.org/2000/svg}'

# The first argument is the name of an option of torture. Host 10.99.0.1N has the processes with the id N.
FAULT_SCRIPT = r'''#!/bin/sh -eu
n=${2#10.99.0.1}
lost=${0%/*}/lost-$n
at() { net=$(cat "$SHOP_RUN/frontend-$n/netns") && nsenter --net="$net" "$@"; }
now_ms() { sed 's/\.//; s/ .*/0/' /proc/uptime; }
case $1 in
pause-machine) kill -STOP $(cat "$SHOP_RUN"/*-$n/pid) && sleep 0.1 && now_ms >"$lost.since" ;;
resume-machine) ms=$(($(cat "$lost") + $(now_ms) - $(cat "$lost.since") - 10)) && echo $ms 1<>"$lost" && kill -CONT $(cat "$SHOP_RUN"/*-$n/pid) ;;
cut-link) at nft "table ip link { chain in { type filter hook input priority 0; ip saddr $3 drop; }; \
    chain out { type filter hook output priority 0; ip daddr $3 drop; }; }" ;;
mend-link) at nft delete table ip link ;;
close-port) at nft "table ip port$3 { chain in { type filter hook input priority 0; ip saddr != 10.99.0.1 tcp dport $3 reject with tcp reset; }; }" ;;
open-port) at nft delete table ip "port$3" ;;
save-disk) cd "$SHOP_RUN/$3" && rm -rf saved && cp -a data saved ;;
restore-disk) cd "$SHOP_RUN/$3" && rm -r data && mv saved data ;;
esac
'''
# Stands in for bookstored, whose second argument is --id=N.
WITH_STOPPED_CLOCK = r'''#!/bin/sh
here=${0%/*}
export ASAN_OPTIONS="${ASAN_OPTIONS:-}:verify_asan_link_order=0"
case ${2:-} in --id=*) export LD_LIBRARY_PATH="$here" LD_PRELOAD=stopped_clock.so STOPPED_CLOCK="$here/lost-${2#--id=}" ;; esac
exec "$here/real/bookstored" "$@"
'''


def bookstorectl(*arguments, environment=None, seconds=4 * TIMEOUT_S):
    return subprocess.run([str(BIN / 'bookstorectl'), *map(str, arguments)], capture_output=True, text=True, timeout=seconds,
                          env={**os.environ, **(environment or {})})


class Torture(unittest.TestCase):
    def test_a_local_cluster_killed_paused_and_restarted_by_hooks_is_clean(self):
        checkout = '[checkout]\npayment = later\ndelivery = pickup 0\n'
        with Shop(catalogs=3, orders=3, frontends=2, steady=False, settings=checkout) as shop:      # only for its file; nothing of it runs
            environment = {'SHOP_RUN': str(odd_folder(self)), 'SHOP_BIN': str(BIN)}
            scripts = odd_link(self, TOP) / 'scripts'
            kill, restart = (shlex.quote(str(scripts / name)) for name in ('kill-replica', 'restart-replica'))
            started = subprocess.run([str(scripts / 'run-local'), str(shop.config)], env={**os.environ, **environment}, timeout=2 * TIMEOUT_S)
            self.assertEqual(0, started.returncode)
            try:
                history, report = shop.folder / 'history.jsonl', shop.folder / 'report.svg'
                done = bookstorectl(
                    '--config', shop.config, 'torture', f'--wait={TIMEOUT_S}', '--checkouts=2',
                    *(('--seconds=10', '--clients=8') if TEST_ALL else ('--seconds=5', '--clients=2')), '--seed=4', '--fault-interval=1',
                    f'--kill-command={kill} {{role}} {{id}} -9', f'--start-command={restart} {{role}} {{id}}',
                    f'--pause-command={kill} {{role}} {{id}} -STOP',
                    f'--continue-command={kill} {{role}} {{id}} -CONT',
                    '--history', history, '--report', report, environment=environment)
                said = done.stdout + done.stderr
                self.assertEqual(0, done.returncode, said)
                self.assertIn('torture: clean', said)
                self.assertRegex(said, r'(kill|pause) (catalog|order|frontend)-\d')
                self.assertNotIn('never', said)
                self.assertGreater(int(re.search(r'(\d+) buys answered', said)[1]), 8)
                self.assertEqual(0, bookstorectl('check-history', history).returncode)
                xml.etree.ElementTree.parse(report)
            finally:
                subprocess.run([str(scripts / 'run-local'), '--stop'], env={**os.environ, **environment}, timeout=2 * TIMEOUT_S)

    def test_three_hosts_with_partial_faults_are_clean(self):
        """With TEST_ALL it runs until each kind has happened, and otherwise until three have."""
        if not shutil.which('nft') or subprocess.run(['unshare', '--net', 'true']).returncode != 0:
            self.skipTest('needs nft, and root for network namespaces')
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix='bookstored-test-')))
        subprocess.run(['cc', '-shared', '-fPIC', '-o', folder / 'stopped_clock.so', TOP / 'tests/support/stopped_clock.c'], check=True)
        for name, text in {'fault': FAULT_SCRIPT, 'bookstored': WITH_STOPPED_CLOCK, **{f'lost-{n}': '0\n' for n in range(3)}}.items():
            (folder / name).write_text(text)
            (folder / name).chmod(0o700)
        for name, real in (('real', BIN), ('bookstorectl', BIN / 'bookstorectl')):
            (folder / name).symlink_to(real)
        pairs = {'pause-machine resume-machine': '', 'cut-link mend-link': '{peer-host}', 'close-port open-port': '{port}', 'save-disk restore-disk': '{name}'}
        options = [f'--{name}-command="$SHOP_BIN/fault" {name} {{host}} {rest}' for pair, rest in pairs.items() for name in pair.split()]
        options += ['--kill-command="$SHOP_TOP/scripts/kill-replica" {role} {id} -9', '--start-command="$SHOP_TOP/scripts/restart-replica" {role} {id}']
        inside = 'echo $$; exec "$SHOP_BIN/bookstorectl" --config="$SHOP_RUN/cluster.conf" --admin-secret-file="$FAULT_ADMIN_SECRET_FILE" torture "$@"'
        lib = TOP / 'scripts/fault/lib'
        torture = subprocess.Popen([lib / 'hosts-here', lib / 'three-hosts.conf', 'sh', '-c', inside, 'sh', *options, '--crash-loops', '--seed=1',
                                    '--seconds=300', '--clients=4', '--checkouts=1', '--fault-interval=1', f'--wait={TIMEOUT_S}'],
                                   stdout=subprocess.PIPE, text=True, env={**os.environ, 'SHOP_BIN': str(folder)})
        pid, said, kinds = int(torture.stdout.readline()), '', 5 if TEST_ALL else 3

        def seen():
            return len(set(re.findall('pause-machine|cut-link|close-port|crash-loop|older-disk', said)))
        for line in torture.stdout:     # a line a second
            said += line
            if seen() >= kinds:
                os.kill(pid, signal.SIGINT)
                break
        said += torture.communicate(timeout=4 * TIMEOUT_S)[0]
        self.assertEqual(0, torture.returncode, said)
        self.assertIn('torture: clean', said)
        self.assertGreaterEqual(seen(), kinds, said)

    def test_without_hooks_it_loads_and_checks_and_touches_no_book_of_the_shop(self):
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            shop.start()
            before = [b for b in shop.get('/v1/books').json()['books']]
            done = bookstorectl('--config', shop.config, '--output=json', 'torture', '--seconds=2', '--clients=4')
            self.assertEqual(0, done.returncode, done.stdout + done.stderr)
            audit, check, run = map(json.loads, done.stdout.splitlines())
            self.assertEqual(('clean', 'correct', 'clean'), (audit['result'], check['result'], run['result']))
            self.assertGreater(run['buys']['answered'], 0)
            self.assertEqual([], run['faults'])
            self.assertEqual(before, [b for b in shop.get('/v1/books').json()['books'] if b['topic'] != 'torture'])

    def test_an_interrupted_run_ends_its_faults_and_checks_its_history(self):
        with Shop(catalogs=3, orders=3, frontends=1) as shop:
            shop.start()
            pids = shop.folder / 'pids'
            pids.write_text(''.join(f'{p.name} {p.popen.pid}\n' for p in shop.processes.values()))
            signal_to = f'kill -%s $(sed -n "s/^{{name}} //p" {shlex.quote(str(pids))})'
            torture = subprocess.Popen([BIN / 'bookstorectl', '--config', shop.config, 'torture', '--seconds=300', '--clients=4',
                                        '--fault-interval=0.3', '--pause-command', signal_to % 'STOP', '--continue-command', signal_to % 'CONT'],
                                       stdout=subprocess.PIPE, text=True)
            said = []
            for line in torture.stdout:     # a line a second
                said.append(line)
                if '; pause ' in line:
                    break
            torture.send_signal(signal.SIGINT)
            said.append(torture.communicate(timeout=2 * TIMEOUT_S)[0])
            self.assertEqual(0, torture.returncode, ''.join(said))
            self.assertIn('torture: clean', said[-1])
            for p in shop.processes.values():
                self.assertNotIn('State:\tT', Path(f'/proc/{p.popen.pid}/status').read_text(), p.name)

    def test_a_process_that_cannot_be_mended_leaves_it_undecided(self):
        with Shop(catalogs=3, orders=1, frontends=1) as shop:
            shop.start()
            done = bookstorectl('--config', shop.config, 'torture', '--seconds=3', '--clients=2', '--fault-interval=0.5',
                                '--pause-command=true', '--continue-command=exit 7')
            self.assertEqual(3, done.returncode, done.stdout + done.stderr)
            self.assertIn('`exit 7` ended with status 7', done.stdout)


class Timeline(unittest.TestCase):
    def test_a_doctored_history_is_drawn_and_told_in_few_words(self):
        lines = [dict(client=0, call=0, op='add', item=1, stock=100, cost=50, outcome='done', **{'return': 1})]
        for i in range(60):     # one buys, another sees it
            at = 1000 * (i + 1)
            lines.append(dict(client=1, call=at, op='buy', key=f'k-{i}', lines=[dict(item=1, quantity=1, cost=50)], outcome='bought',
                              order=i + 1, **{'return': at + 100}))
            lines.append(dict(client=2, call=at + 200, op='read', item=1, stock=99 - i, cost=50, **{'return': at + 300}))
        lines.append(dict(client=3, call=61_000, op='read', item=1, stock=41, cost=50, source='cache', **{'return': 61_500}))
        folder = Path(tempfile.mkdtemp(prefix='bookstored-test-'))
        self.addCleanup(shutil.rmtree, folder)
        history, drawn = folder / 'history.jsonl', folder / 'why.svg'
        history.write_text(''.join(json.dumps(line) + '\n' for line in lines))
        done = bookstorectl('check-history', history, f'--svg={drawn}')
        self.assertEqual(1, done.returncode, done.stderr)
        self.assertIn('client 3 saw item 1: stock 41 at 50', done.stdout)
        self.assertIn('At first it was stock', done.stdout)
        root = xml.etree.ElementTree.parse(drawn).getroot()
        classes = [e.get('class') for e in root.iter(f'{SVG}rect')]
        self.assertEqual(1, classes.count('misfit'))
        self.assertLess(len(classes), 8)
        texts = [e.text for e in root.iter(f'{SVG}text')]
        self.assertIn('read: stock 41 at 50', texts)
        self.assertIn('client 3', texts)
        self.assertEqual([], list(root.iter(f'{SVG}script')))
        self.assertEqual(2, bookstorectl('check-history', history, '--svg=/nonexistent/x').returncode)


if __name__ == '__main__':
    unittest.main()
