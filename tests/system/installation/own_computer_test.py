"""The shop and the lab on a newcomer's computer: its Git, its shell, its terminal, its limits and its containers."""
import fcntl
import os
import resource
import shutil
import signal
import subprocess
import tempfile
import termios
import unittest
from pathlib import Path

from demo_test import Demo, command, consecutive_ports
from support import http
from support.shop import BIN, LONG_LEASE, TIMEOUT_S, TOP, Shop, environment, long_test, wait_until

ALONE = ('unshare', '--map-root-user', '--net')     # the sample shop has fixed ports


def run(*words, **more):
    return subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=TIMEOUT_S, **more)


class OwnComputerTest(unittest.TestCase):
    def folder(self):
        return Path(self.enterContext(tempfile.TemporaryDirectory(prefix='bookstored-test-')))

    def in_terminal(self, *words, **more):
        """The process, and the terminal's own end, which hangs up when it is closed."""
        window, device = os.openpty()
        process = subprocess.Popen(words, stdin=device, stdout=device, start_new_session=True,
                                   preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY), **more)
        os.close(device)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process, self.enterContext(open(window, 'rb', buffering=0))


class Checkout(OwnComputerTest):
    def test_git_for_windows_changes_no_line_end(self):
        source, clone = self.folder(), self.folder()
        files = ['.gitattributes', 'scripts/demo', 'etc/classics.csv', 'src/web/dist/bookstorectl/lab.html',
                 'tests/releases/level12/backup.json']
        run('cp', '--parents', *files, source, cwd=TOP, check=True)
        run('sh', '-ec', 'git init; git add .; git -c user.name=test -c user.email=test@example.org commit -m all',
            cwd=source, check=True)
        run('git', 'clone', '--config', 'core.autocrlf=true', source, clone, check=True)
        self.assertEqual([], [name for name in files if (clone / name).read_bytes() != (TOP / name).read_bytes()])

    def test_a_data_folder_below_an_unreadable_one(self):
        closed = self.folder()
        closed.chmod(0)
        ordinary = ('setpriv', '--bounding-set=-dac_override,-dac_read_search') if os.geteuid() == 0 else ()
        with Shop(catalogs=1, orders=1) as shop:
            refused = run(*ordinary, BIN / 'bookstored', '--role=catalog', f'--config={shop.config}',
                          f'--data-dir={closed}/data')
        self.assertEqual((1, f'bookstored: data directory {closed}/data: Permission denied; '
                          'name another folder with --data-dir\n'), (refused.returncode, refused.stdout))


class Terminal(OwnComputerTest):
    def sample_role(self, *before):
        if not shutil.which('ip') or run(*ALONE, 'true').returncode != 0:
            self.skipTest('there are no network namespaces here')
        home = self.folder()
        process, window = self.in_terminal(
            *ALONE, 'sh', '-ec', 'ip link set lo up; exec "$@"', 'sh', *before, BIN / 'bookstored', '--role=catalog',
            cwd=home, env={'HOME': str(home), 'PATH': os.environ['PATH']},
            stderr=self.enterContext(open(home / 'log', 'w')))
        self.wait_log(home / 'log', 'waits for its other roles')
        window.close()
        return process, home / 'log'

    def wait_log(self, log, text):
        wait_until(lambda: text in log.read_text(), what=f'"{text}" in the log')

    def test_a_role_of_the_sample_shop_ends_with_its_terminal(self):
        self.assertEqual(0, self.sample_role()[0].wait(TIMEOUT_S))

    def test_nohup_keeps_it(self):
        process, log = self.sample_role('nohup')
        self.wait_log(log, 'applied the configuration again')
        self.assertIsNone(process.poll())

    def test_a_configured_process_reloads(self):
        with Shop(catalogs=1, orders=1) as shop:
            catalog = shop['catalog', 0]
            process, window = self.in_terminal(*catalog.command(), stderr=self.enterContext(open(catalog.log, 'w')))
            wait_until(catalog.readiness, what='an answer')
            window.close()
            self.wait_log(catalog.log, 'applied the configuration again')
            self.assertIsNone(process.poll())

    def test_the_lab_ends_with_its_terminal_and_leaves_nothing(self):
        temporary = self.folder()
        process, window = self.in_terminal(
            BIN / 'bookstorectl', 'demo', f'--port={consecutive_ports(4)}', '--layout=1+1+1',
            env={'PATH': os.environ['PATH'], 'TMPDIR': str(temporary)}, stderr=subprocess.PIPE, text=True)
        wait_until(lambda: list(temporary.glob('*/catalog-0/catalog')), what='the data')
        listed = Path(f'/proc/{process.pid}/task/{process.pid}/children')
        children = wait_until(lambda: len(found := listed.read_text().split()) >= 3 and found, what='three processes')
        window.close()
        complaint = process.communicate(timeout=TIMEOUT_S)[1]       # its last line had no terminal
        self.assertEqual((1, 'bookstorectl: cannot write the output: Input/output error; '
                          'the command itself was carried out\n'), (process.returncode, complaint))
        self.assertEqual([], [child for child in children if Path('/proc', child).exists()])
        self.assertEqual([], list(temporary.iterdir()))


class Lab(OwnComputerTest):
    def test_it_listens_on_another_address_and_obeys_no_other_site(self):
        with Demo('--listen=0.0.0.0', '--customers=1', '--catalog=classics', layout='1+1+1', spare_ports=2,
                  env=environment()) as demo:
            demo.wait_sales(1)
            page, shop, payments, own = (f'127.0.99.1:{demo.port + n}' for n in range(4))
            self.assertIn('<title>The lab</title>', http.request(page, 'GET', '/').text)
            self.assertEqual(2, http.request(shop, 'GET', '/v1/books/2', repeat=True).json()['id'])
            self.assertEqual(401, http.request(payments, 'GET', '/v1/refunds').status)
            self.assertRaises(ConnectionRefusedError, http.request, own, 'GET', '/healthz')
            for headers, status in (({'Host': f'rebound.example:{demo.port}'}, 403),
                                    ({'Content-Type': 'text/plain'}, 415), ({'Host': 'localhost:8000'}, 200)):
                answer = http.request(page, 'POST', '/command', b'{"command": "stop customers"}',
                                      {'Content-Type': 'application/json', **headers})
                self.assertEqual(status, answer.status, answer.text)
            self.assert_closed_to_other_sites(shop, 'POST', '/buy?item=2', 200)
            self.assert_closed_to_other_sites(payments, 'POST', '/pay/none', 404)
            self.assertIn(f'everybody who can connect to 0.0.0.0:{demo.port} controls', demo.end())

    def assert_closed_to_other_sites(self, address, method, target, own_status):
        name = f'rebound.example:{address.split(":")[1]}'
        for headers in ({'Origin': 'http://other.example'}, {'Origin': 'null'}, {'Origin': 'http://127.0.0.1:1'},
                        {'Sec-Fetch-Site': 'cross-site'}, {'Sec-Fetch-Site': 'same-site'},
                        {'Host': name, 'Origin': f'http://{name}'}):
            self.assertEqual(403, http.request(address, method, target, headers=headers).status, (address, headers))
        for headers in ({}, {'Origin': f'http://{address}'}, {'Sec-Fetch-Site': 'same-origin', 'Host': 'localhost:80'}):
            answer = http.request(address, method, target, headers=headers, repeat=True)
            self.assertEqual(own_status, answer.status, (address, headers, answer.text))

    def test_no_process_of_the_lab_obeys_another_site(self):
        friend = {'Origin': 'http://localhost:8000', 'Sec-Fetch-Site': 'cross-site'}
        settings = environment(f'[frontend]\nallowed-origins = {friend["Origin"]}\n')
        with Demo('--customers=1', layout='1+1+2', env=settings) as demo:
            demo.wait_sales(1)
            shop, second, order, catalog = (f'127.0.0.1:{demo.port + n}' for n in range(1, 5))
            self.assert_closed_to_other_sites(shop, 'POST', '/buy?item=2', 200)
            self.assert_closed_to_other_sites(second, 'GET', '/buy?item=2', 200)
            self.assert_closed_to_other_sites(order, 'GET', '/buy?item=2', 200)
            self.assert_closed_to_other_sites(catalog, 'POST', '/update', 400)
            self.assertEqual(403, http.request(shop, 'GET', '/v1/orders', headers={'Host': 'rebound.example'}).status)
            self.assertEqual(200, http.request(shop, 'GET', '/office', headers={'Sec-Fetch-Site': 'same-site'}).status)
            self.assertEqual(200, http.request(shop, 'POST', '/buy?item=2', headers=friend, repeat=True).status)

    def test_it_goes_on_after_a_refused_add_and_after_a_double_order_on_purpose(self):
        with Demo('--customers=1', layout='1+1+1', spare_ports=1, env=environment()) as demo:
            demo.wait_sales(1)
            demo.wait_rosters()
            resource.prlimit(demo.process.pid, resource.RLIMIT_NOFILE, (290, 290))
            for _ in range(2):      # the first has not counted
                self.assertIn('4 processes need 296 open files', demo.refusal('add catalog'))
            demo.wait_sales(1)
            self.assertEqual(3, len(demo.state()['processes']))
            for number, words in enumerate(('buy frontend-0 no-key lose-answer', 'repeat frontend-0'), 1):
                demo.do(words)
                demo.wait(lambda *_: (sent := demo.last.get('request', {})).get('number') == number
                          and 'status' in sent, words)
            events = ' '.join(event['text'] for moment in demo.all_moments() for event in moment['events'])
            self.assertRegex(events, '=catalog-0[./ ]')     # a path
            self.assertNotIn(demo.temporary.name, events)
            demo.process.send_signal(signal.SIGINT)
            self.assertRegex(demo.process.communicate(timeout=TIMEOUT_S)[0], r', lost 0, double orders 1\n')
            self.assertEqual(0, demo.process.returncode)

    def test_wrong_options_are_refused_at_once(self):
        for options, text in ((['--listen=lab.example'], 'allowed is an IP address'),
                              (['--export=/nowhere/lab.html'], 'a file that can be written'),
                              (['--export=/tmp'], 'a file that can be written'),
                              (['--export=lab.html', '--layout=1+1+1'], 'leave out --layout')):
            refused = command(consecutive_ports(1), *options)
            self.assertEqual(2, refused.returncode)
            self.assertIn(text, refused.stderr)

    def test_a_low_hard_limit_of_open_files_is_named(self):
        refused = run('prlimit', '--nofile=1024:1024', BIN / 'bookstorectl', 'demo', f'--port={consecutive_ports(22)}',
                      '--layout=7+7+7')
        self.assertEqual(1, refused.returncode)
        self.assertIn('the limit (ulimit -Hn) is 1024; raise it, or choose a smaller --layout', refused.stdout)

    def sell_with_open_files(self, soft, layout):
        limits = resource.getrlimit(resource.RLIMIT_NOFILE)
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, limits)
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, limits[1]))
        with Demo(layout=layout, env=environment()) as demo:
            demo.wait_sales(3)
            demo.end()

    def test_a_low_soft_limit_is_raised(self):
        self.sell_with_open_files(32, '1+1+1')

    @long_test
    def test_the_largest_layout_sells(self):
        self.sell_with_open_files(1024, '7+7+7')

    def test_stale_reads_are_counted(self):
        unsafe = environment(LONG_LEASE + '[unsafe]\nno-invalidation = for-measurement-only\n')
        with Demo(layout='1+1+2', env=unsafe) as demo:
            demo.wait(lambda _, purchases: purchases.get('checked', {}).get('stale'), 'a stale read')
            self.assertIn('switch the safeguard on first', demo.refusal('reset counts'))
            demo.process.send_signal(signal.SIGINT)
            self.assertRegex(demo.process.communicate(timeout=TIMEOUT_S)[0], r', lost 0, stale reads [1-9]\d*\n')
            self.assertEqual(1, demo.process.returncode)


if __name__ == '__main__':
    unittest.main()
