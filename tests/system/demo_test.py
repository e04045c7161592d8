"""`bookstorectl demo`: a real cluster that people break, while its customers lose nothing."""
import json
import os
import re
import signal
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

from support import http
from support.shop import BIN, LONG_LEASE, TIMEOUT_S, environment, free_ports, wait_until


def consecutive_ports(count):
    """The first of them."""
    while True:
        ports = free_ports(count)
        if ports[-1] - ports[0] == count - 1:
            return ports[0]


class Demo:
    """A demo that runs until the block is left."""

    def __init__(self, *options, layout='3+3+2', spare_ports=0, stdout=subprocess.PIPE, env=None):
        self.port = consecutive_ports(1 + spare_ports + sum(map(int, layout.split('+'))))
        self.address = f'127.0.0.1:{self.port}'
        if not any(option.startswith('--customers') for option in options):
            options += ('--customers=8',)
        self.temporary = tempfile.TemporaryDirectory(prefix='bookstored-test-', ignore_cleanup_errors=True)
        env = {**(env or os.environ), 'TMPDIR': self.temporary.name}    # a killed demo cannot remove its data
        self.process = subprocess.Popen([BIN / 'bookstorectl', 'demo', f'--port={self.port}', f'--layout={layout}', *options],
                                        stdin=subprocess.PIPE, stdout=stdout, stderr=subprocess.STDOUT, text=True, env=env)
        self.names, self.last = [], None

    def __enter__(self):
        try:
            cluster = wait_until(self._cluster, what='the page')
        except BaseException:
            self.__exit__()
            raise
        self.names = [f'{p["role"]}-{p["id"]}' for p in cluster['processes']]
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.process.kill()         # its processes end with it
        self.process.communicate()
        self.temporary.cleanup()

    def _cluster(self):
        assert self.process.poll() is None, self.process.stdout and self.process.stdout.read()
        try:
            return http.request(self.address, 'GET', '/cluster').json()
        except OSError:
            return None

    def moments(self, after=-1):
        return [json.loads(line) for line in http.request(self.address, 'GET', f'/timeline?after={after}').text.splitlines()]

    def all_moments(self):
        after = -1
        while new := self.moments(after):
            yield from new
            after = new[-1]['time_ms']

    def state(self):
        """The latest moment."""
        while new := self.moments(self.last['time_ms'] if self.last else -1):
            self.last = new[-1]
        return self.last

    def wait(self, condition, what):
        """Until condition(state of each process by name, purchases)."""
        def holds():
            state = self.state()
            return state and condition({p['name']: p for p in state['processes']}, state['purchases'])
        return wait_until(holds, what=what)

    def leader(self, group):
        found = []
        self.wait(lambda processes, _: found.extend((p['leads'][group], n) for n, p in processes.items() if group in p.get('leads', {})) or found,
                  f'a leader of {group}')
        return max(found)[1]

    def wait_sales(self, more=20):
        """Until the customers have bought so much more."""
        before = self.state()['purchases']['confirmed'] if self.state() else 0
        self.wait(lambda _, purchases: purchases['confirmed'] >= before + more, f'{more} more purchases')

    def wait_rosters(self):
        """Until both groups can change their members, and none does."""
        self.wait(lambda *_: self.last['member_changes'] == {'catalog': None, 'order': None}, 'two rosters')

    def type(self, command):
        self.process.stdin.write(command + '\n')
        self.process.stdin.flush()

    def do(self, words):
        """What the demo says that it has done."""
        done = command(self.port, *words.split())
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()

    def refusal(self, words):
        refused = command(self.port, *words.split())
        assert refused.returncode == 1, refused.stdout + refused.stderr
        return refused.stderr

    def end(self):
        """As with Ctrl-C: what the demo has printed. Nothing may be lost."""
        self.process.send_signal(signal.SIGINT)
        printed = self.process.communicate(timeout=TIMEOUT_S)[0]
        assert self.process.returncode == 0, printed
        bought, sold, lost = map(int, re.search(r'^bought (\d+), sold (\d+), lost (\d+)$', printed, re.M).groups())
        assert bought == sold and lost == 0, printed
        return printed


def command(port, *words):
    return subprocess.run([BIN / 'bookstorectl', 'demo', f'--port={port}', *words], capture_output=True, text=True, timeout=TIMEOUT_S)


class DemoTest(unittest.TestCase):
    def test_the_page_opens_on_a_desktop(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        opener, opened = folder / 'xdg-open', folder / 'opened'
        opener.write_text('#!/bin/sh\ncd "${0%/*}"; (echo "$1"; ls -l /proc/self/fd) >new; mv new opened\n')
        opener.chmod(0o700)
        _, terminal = (self.enterContext(open(end, 'rb')) for end in os.openpty())
        desktop = {**os.environ, 'DISPLAY': ':0', 'PATH': f'{folder}:{os.environ["PATH"]}'}
        with Demo(layout='1+1+1', stdout=terminal, env=desktop) as demo:
            wait_until(opened.exists, what='the browser')
            url, _, files = opened.read_text().partition('\n')
            self.assertEqual(f'http://{demo.address}/', url)
            self.assertNotIn('socket', files)

    def test_a_killed_leader_is_replaced_and_returns(self):
        with Demo(env=environment(LONG_LEASE)) as demo:
            demo.wait_sales()
            killed = demo.leader('catalog')
            demo.type('kill catalog-leader')
            demo.wait(lambda processes, _: not processes[killed]['running'] and any('catalog' in p.get('leads', {}) for p in processes.values()),
                      'another leader')
            demo.wait_sales()
            self.assertEqual(f'{killed} was restarted', demo.do('restart catalog-leader'))
            demo.wait(lambda processes, _: processes[killed]['ready'], 'the return of the process')
            demo.wait_sales()
            printed = demo.end()
        self.assertIn(f'\n{killed} was killed\n', printed)
        self.assertRegex(printed, r'\ncatalog-\d now leads the catalog group, in term \d+\n')
        self.assertNotRegex(printed, r'\w=')     # no line of a log

    def test_paused_disconnected_and_slow_processes(self):
        with Demo(layout='3+1+2') as demo:
            demo.wait_sales()
            for word, shows in (('pause', lambda p: p['paused']), ('disconnect', lambda p: not p['connected']), ('slow', lambda p: p['delay_ms'] > 0)):
                with self.subTest(word=word):
                    demo.leader('catalog')
                    target = wait_until(lambda: command(demo.port, word, 'catalog-leader').stdout).split()[0]
                    self.assertIn('already', demo.refusal(f'{word} {target}'))
                    demo.wait(lambda processes, _: shows(processes[target]), f'{word} in the timeline')
                    demo.wait_sales()
                    self.assertEqual(f'{target} was resumed', demo.do('resume catalog-leader'))
                    self.assertIn('is not paused, disconnected or slow', demo.refusal(f'resume {target}'))
                    demo.wait(lambda processes, _: not shows(processes[target]) and processes[target]['ready'], f'the end of {word}')
            lost = [m for moment in demo.all_moments() for m in moment['messages'] if m[5] == -1]
            self.assertTrue(lost, 'the disconnected process was sent nothing')
            demo.end()

    def test_a_split_and_a_wiped_disk(self):
        with Demo(layout='3+1+2') as demo:
            demo.wait_sales(5)
            self.assertEqual('catalog-0 was split off, with frontend-1', demo.do('split catalog-0 frontend-1'))
            self.assertIn('split already', demo.refusal('split catalog-1'))
            demo.wait(lambda p, _: p['frontend-1']['lease_ms'] == 0 and p['catalog-0']['catalog']['role'] == 'pre-candidate', 'a side without a leader')
            demo.wait_sales()
            demo.do('heal')
            crossing = [m for moment in demo.all_moments() if moment['processes'][1].get('split_off') for m in moment['messages'] if m[5] == -1]
            self.assertEqual({True}, {(m[1] in (1, 3)) != (m[2] in (1, 3)) for m in crossing})      # frontend-1 and catalog-0

            demo.wait(lambda processes, _: all(p['ready'] for p in processes.values()), 'the end of the split')
            before = demo.last['processes'][4]['catalog']['commit']
            self.assertEqual('catalog-1 lost its disk', demo.do('wipe catalog-1'))
            self.assertIn('1 of 3 voters have a disk', demo.refusal('wipe catalog-2'))
            self.assertIn('would lose its majority', demo.refusal('wipe order-0'))
            self.assertIn('nothing on its disk', demo.refusal('wipe frontend-0'))
            demo.wait(lambda processes, _: 'catalog' not in processes['catalog-1'], 'an empty disk')
            demo.do('restart catalog-1')
            demo.wait(lambda p, _: (replica := p['catalog-1'].get('catalog')) and replica['voter'] and replica['commit'] > before, 'a new voter')
            demo.wait_sales(5)
            demo.end()

    def test_the_shop_sells_across_a_cut_link(self):
        with Demo('--customers=2', layout='1+1+1') as demo:
            demo.wait_sales(1)
            self.assertEqual('order-0 lost its link to catalog-0', demo.do('cut order-leader catalog-leader'))
            self.assertIn('cut already', demo.refusal('cut catalog-0 order-0'))
            self.assertIn('two different processes', demo.refusal('cut catalog-0 catalog-leader'))
            self.assertIn('mend its link: heal', demo.refusal('resume order-0'))
            demo.wait(lambda p, _: p['order-0'].get('cut') == [2], 'the cut in the timeline')
            demo.wait_sales(5)
            messages = [m for moment in demo.all_moments() for m in moment['messages']]
            self.assertEqual({(1, 2)}, {tuple(sorted(m[1:3])) for m in messages if m[5] == -1})
            hops = {(m[1], m[2]) for m in messages if m[6:] and m[6].get('is') == 'buy' and m[6].get('detour') == ['order-0', 'catalog-0']}
            self.assertEqual({(1, 0), (0, 2)}, hops)
            self.assertEqual('order-0 has its link to catalog-0 again', demo.do('heal'))
            self.assertIn('\norder-0 reaches catalog-0 through frontend-0\n', demo.end())

    def test_replicas_are_added_and_retired(self):
        def voters(processes):
            return sorted(name for name, p in processes.items() if p['running'] and p.get('catalog', {}).get('voter'))

        def logged(process, text):
            return any(e.get('process') == process and e['text'].startswith(text) for moment in demo.all_moments() for e in moment['events'])

        with Demo('--customers=3', layout='1+1+1', spare_ports=2, env=environment()) as demo:
            demo.wait_sales(1)
            demo.wait_rosters()
            self.assertIn('the last replica of its group', demo.refusal('retire catalog-0'))
            with socket.create_server(('127.0.0.1', demo.port + 4)):
                self.assertIn(str(demo.port + 4), demo.refusal('add catalog'))
            demo.do('pause catalog-0')      # the second addition comes before the first is done
            self.assertEqual('catalog-1 was added', demo.do('add catalog'))
            demo.do('add order')
            wait_until(lambda: logged(3, 'applied the configuration'), what='a reload of catalog-1')
            demo.do('resume catalog-0')
            demo.wait(lambda p, _: voters(p) == ['catalog-0', 'catalog-1', 'frontend-0'] and 'standing' not in p['catalog-1'], 'two and a tie-breaker')

            self.assertEqual('catalog-0 was told to retire', demo.do('retire catalog-0'))
            demo.wait(lambda p, _: not p['catalog-0']['running'] and 'catalog' not in p['frontend-0'], 'a group of one')
            self.assertEqual(['catalog-1'], voters({p['name']: p for p in demo.last['processes']}))
            to_the_leaving = {m[1] for moment in demo.all_moments() for m in moment['messages'] if m[2] == 2 and m[6:] and 'entries' in m[6]}
            self.assertIn(3, to_the_leaving)    # the new leader still uses its own relay
            demo.wait(lambda p, _: 'standing' not in p['order-1'] and p['order-1']['order']['voter'], 'the new order server')
            self.assertIn("'catalog-0' is no process", demo.refusal('restart catalog-0'))
            demo.wait_sales(3)
            printed = demo.end()
        self.assertIn('\ncatalog-0 has left its group for good\n', printed)
        self.assertNotRegex(printed, r'\w=')     # no error in a log

    def test_the_limits_of_replicas(self):
        with Demo('--customers=1', layout='1+1+1', spare_ports=18) as demo:
            demo.wait_sales(1)      # a demo that cannot open its shop ends
            demo.wait_rosters()
            demo.do('pause catalog-0')      # the limits count lines, so nobody needs to join
            for number in range(1, 19):
                self.assertEqual(f'catalog-{number} was added', demo.do('add catalog'))
                demo.do(f'kill catalog-{number}')
                if number == 6:
                    self.assertIn('at most 7 replicas', demo.refusal('add catalog'))
                if number >= 6:
                    demo.do(f'retire catalog-{number}')
            self.assertIn('at most 21 processes', demo.refusal('add order'))

    def pay_for_a_book(self, shop):
        wait_until(lambda: http.request(shop, 'PATCH', '/v1/books/1', {'stock': 1000}).status == 200)
        key = {'Idempotency-Key': 'a-checkout-in-the-demo'}
        wanted = {'lines': [{'item': 1, 'quantity': 1}], 'delivery': 'pickup', 'payment': 'stripe',
                  'customer': {'name': 'A Reader', 'email': 'reader@example.org'}}
        checkout = http.request(shop, 'POST', '/v1/checkouts', wanted, key, repeat=True).json()
        stand_in, page = checkout['payment_url'].removeprefix('http://').split('/', 1)
        self.assertIn('Test payment', http.request(stand_in, 'GET', f'/{page}').text)
        paid = http.request(stand_in, 'POST', f'/{page}', 'choice=pay')
        self.assertEqual(f'http://{shop}/#/checkout/{checkout["checkout"]}', paid.headers['Location'])
        wait_until(lambda: http.request(shop, 'GET', f'/v1/checkouts/{checkout["checkout"]}', headers=key).json().get('order'), what='the order')

    def test_the_classics_can_be_sold_out_and_unlisted(self):
        with Demo('--catalog=classics', layout='1+1+1') as demo:
            demo.wait_sales(3)
            shop = f'127.0.0.1:{demo.port + 1}'
            books = http.request(shop, 'GET', '/v1/books?limit=1000', repeat=True).json()['books']
            self.assertEqual((101, ['Jane Austen']), (len(books), books[0]['authors']))
            home = http.request(shop, 'GET', '/', repeat=True).text
            for part in ('Lamplight Books', '?page=terms', books[2]['cover']):
                self.assertIn(part, home)
            self.assertEqual('image/webp', http.request(shop, 'GET', '/' + books[2]['cover'], repeat=True).headers['Content-Type'])
            self.assertIn('hardcover', http.request(shop, 'GET', '/?book=3', repeat=True).text)
            self.pay_for_a_book(shop)
            for book in books:
                change = {'stock': 0} if book['id'] <= 10 else {'listed': False}
                wait_until(lambda: http.request(shop, 'PATCH', f'/v1/books/{book["id"]}', change).status == 200)
            wait_until(lambda: http.request(shop, 'GET', '/v1/books?in_stock=true').json().get('books'), what='a delivery')
            self.assertIn(f'The back office: http://{shop}/office', demo.end())

    def test_a_recording_is_shown_again(self):
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / 'lesson'
        with Demo(f'--record={file}', '--logs', layout='1+1+1') as demo:
            demo.wait_sales(3)
            self.assertIn('catalog-0 elected leader group=catalog', demo.end())
        recorded = file.read_text().splitlines()
        with Demo(f'--replay={file}', layout='1+1+1') as replay:
            self.assertEqual(['frontend-0', 'order-0', 'catalog-0'], replay.names)
            self.assertEqual(json.loads(recorded[1]), replay.moments()[0])
            refused = command(replay.port, 'kill', 'catalog-0')
            self.assertEqual(1, refused.returncode)
            self.assertIn('A recording cannot be changed.', refused.stderr)

    def test_wrong_input_is_explained(self):
        port = consecutive_ports(4)
        for arguments, text in ((['--layout=9+1+1'], 'each from 1 to 7'), (['--replay=/nowhere'], 'cannot be read'),
                                (['--catalog=other'], 'allowed is lab or classics'),
                                (['--record=/nowhere/file'], 'allowed is a file that can be written')):
            refused = command(port, *arguments)
            self.assertEqual(2, refused.returncode)
            self.assertIn(text, refused.stderr)
        self.assertIn('--listen and --port of a running demo, or start one: bookstorectl demo',
                      command(port, 'kill', 'catalog-0').stderr)
        with Demo(layout='1+1+1') as demo:
            for words, text in ((['break', 'catalog-0'], 'allowed is one of kill'), (['kill'], 'and a process'),
                                (['kill', 'catalog-7'], 'allowed are frontend-0, order-0, catalog-0'), (['heal'], 'is not split'),
                                (['split', *demo.names], 'no process is left'), (['buy', 'order-0'], 'only frontends'),
                                (['buy', 'frontend-0', 'twice'], 'lose-answer or split-leader'), (['stock', 'many'], 'the number of copies'),
                                (['repeat', 'frontend-0'], 'no purchase to repeat'), (['start', 'customers'], 'are not stopped'),
                                (['invalidation', 'on'], 'is on already'), (['reset', 'counts'], 'no safeguard was left out'),
                                (['recover', 'frontend-0'], 'a disk and a vote'), (['buy', 'frontend-0', 'lose-answer', 'split-leader'], 'one fault'),
                                (['add', 'frontend'], 'add catalog or add order'), (['retire', 'frontend-0'], 'keeps its frontends')):
                refused = command(demo.port, *words)
                self.assertEqual(1, refused.returncode)
                self.assertIn(text, refused.stderr)
            self.assertRegex(command(demo.port).stderr, f'{demo.port}.*choose other ports with --port')
            foreign = http.request(demo.address, 'POST', '/command', body=b'kill catalog-0', headers={'Content-Type': 'text/plain'})
            self.assertEqual(415, foreign.status)


if __name__ == '__main__':
    unittest.main()
