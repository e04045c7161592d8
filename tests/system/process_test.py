"""A process as its operator sees it: options, exit statuses, first starts, its data directory, signals."""
import contextlib
import json
import os
import shutil
import signal
import socket
import sqlite3
import subprocess
import tempfile
import unittest
from pathlib import Path

from support import http
from support.shop import BIN, QUICK_ELECTIONS, TIMEOUT_S, Process, Shop, free_ports, wait_until


def bookstored(*arguments, environment=None):
    return subprocess.run([str(BIN / 'bookstored'), *map(str, arguments)], capture_output=True, text=True, timeout=TIMEOUT_S,
                          env={**os.environ, **(environment or {})})


class Usage(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(prefix='bookstored-usage-'))
        self.addCleanup(shutil.rmtree, self.folder)
        self.config = self.folder / 'shop.conf'
        self.config.write_text('[catalog]\nreplica = 127.0.0.1:3211\n[order]\nreplica = 127.0.0.1:3212\n[frontend]\nreplica = 127.0.0.1:3213\n')
        self.good = ('--role=catalog', '--id=0', f'--config={self.config}')

    def refused(self, *arguments, **more):
        done = bookstored(*arguments, **more)
        self.assertEqual(2, done.returncode, done.stderr)
        self.assertEqual(1, len(done.stderr.strip().splitlines()), done.stderr)
        self.assertEqual('', done.stdout)
        return done.stderr

    def test_help_and_version(self):
        for option, word in (('--help', '--first-start'), ('--version', 'bookstored')):
            done = bookstored(option)
            self.assertEqual((0, ''), (done.returncode, done.stderr))
            self.assertIn(word, done.stdout)

    def test_bad_usage_is_one_line_that_names_option_value_and_what_is_allowed(self):
        self.assertIn('role', self.refused('--id=0', f'--config={self.config}'))
        for arguments, words in (((*self.good[1:], '--role=waiter'), ('role', 'waiter', 'catalog')),
                                 ((self.good[0], '--id=7', self.good[2]), ('id', '7')),
                                 ((*self.good, '--first-start=2'), ('first-start', '2')),
                                 ((*self.good, '--no-such-option=1'), ('no-such-option',)),
                                 ((*self.good, '--log-level=loud'), ('log-level', 'loud', 'debug')),
                                 ((*self.good[:2], '--config=/nowhere.conf'), ('/nowhere.conf',))):
            with self.subTest(arguments):
                said = self.refused(*arguments)
                for word in words:
                    self.assertIn(word, said)

    def test_an_unknown_key_in_the_file_is_an_error(self):
        self.config.write_text(self.config.read_text() + '[catalog]\nreplicas = 127.0.0.1:1\n')
        self.assertIn('replicas', self.refused(*self.good))

    def test_an_address_that_other_hosts_can_reach_needs_both_secret_files(self):
        self.config.write_text(self.config.read_text().replace('127.0.0.1:3211', '0.0.0.0:3211') + '[cluster]\n')
        for missing in ('cluster.secret-file and cluster.admin-secret-file', 'cluster.admin-secret-file'):
            for check in ((), ('--check-config',)):
                self.assertIn(f'bookstored: {missing}: not given, but other hosts can reach [catalog] 0.0.0.0:3211', self.refused(*self.good, *check))
            secret = Path(self.config.parent) / 'secret'
            secret.write_text('0123456789abcdef\n')
            secret.chmod(0o600)
            self.config.write_text(self.config.read_text() + f'secret-file = {secret}\n')

    def test_check_and_print(self):
        done = bookstored(*self.good, '--check-config')
        self.assertEqual((0, f'{self.config}: the configuration is valid\n', ''), (done.returncode, done.stdout, done.stderr))
        self.assertNotIn('is valid', bookstored(*self.good, '--check-config', '--print-config').stdout)
        done = bookstored(*self.good, '--print-config', '--log-level=debug', environment={'BOOKSTORED_CACHE_LEASE_MS': '1500'})
        self.assertEqual(0, done.returncode, done.stderr)
        rows = {line.split()[0]: line for line in done.stdout.splitlines() if line.strip() and not line.startswith('#')}
        self.assertIn('command line', next(l for k, l in rows.items() if 'log-level' in k))
        self.assertIn('environment', next(l for k, l in rows.items() if 'lease-ms' in k))
        self.assertIn('default', next(l for k, l in rows.items() if 'election-ms' in k))

    def test_check_reads_the_first_catalogue(self):
        file = self.folder / 'books.csv'
        check = ('--check-config', f'--catalog-file={file}')
        self.assertIn(f'--catalog-file={file}', self.refused(*self.good, *check))
        file.write_text('title,topic,price,stock\nRPCs for Dummies,ds,cheap,5\n')
        for place in (self.good, self.good[2:]):
            said = self.refused(*place, *check)
            for word in (f'--catalog-file={file}', 'line 2', 'price'):
                self.assertIn(word, said)
        (self.folder / 'data' / 'catalog').mkdir(parents=True)   # a replica that has data needs no file
        done = bookstored(*self.good, *check, f'--data-dir={self.folder}/data')
        self.assertEqual((0, ''), (done.returncode, done.stderr))

    def test_a_port_in_use_is_a_failure_to_start(self):
        with socket.socket() as taken:
            taken.bind(('127.0.0.1', 0))
            taken.listen()
            port = taken.getsockname()[1]
            self.config.write_text(self.config.read_text().replace('3211', str(port)))
            done = bookstored(*self.good, f'--data-dir={self.folder}/data')
            self.assertEqual(1, done.returncode)
            self.assertIn(str(port), done.stderr)


def everything_in(folder):
    """Names, times, modes and contents of all files and folders, but for the lock file."""
    found = {}
    for path in [folder, *folder.rglob('*')]:
        if path.name != 'lock':
            state = path.stat()
            found[str(path)] = (state.st_mtime_ns, state.st_ctime_ns, state.st_mode, path.read_bytes() if path.is_file() else None)
    return found


class FirstStarts(unittest.TestCase):
    def refused(self, process, *arguments, word, **instead):
        """The process refuses to start on its data, and has changed nothing there. `instead`: values of options, instead of its own."""
        before = everything_in(process.data)
        command = process.command(*arguments)[1:]
        for option, value in instead.items():
            command = [f'--{option}={value}' if argument.startswith(f'--{option}=') else argument for argument in command]
        done = bookstored(*command)
        self.assertEqual(1, done.returncode, done.stderr)
        self.assertIn(word, done.stderr)
        self.assertEqual(before, everything_in(process.data))

    def test_a_refused_start_leaves_the_data_directory_as_it_was(self):
        with Shop(catalogs=2, orders=2, frontends=1) as shop:
            shop.start('--first-start=1')
            shop.bought((1, 1))
            catalog = shop['catalog', 1]
            for end in (catalog.stop, catalog.kill):
                end()
                with self.subTest(end.__name__):
                    self.refused(catalog, '--first-start=1', word='--first-start=1')
                    self.refused(catalog, id=0, word='replica 1')
                    self.refused(catalog, role='order', word='holds the data of a catalog replica')
                    with socket.socket() as taken:
                        taken.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                        taken.bind(('127.0.0.1', catalog.port))
                        taken.listen()
                        self.refused(catalog, word=f'cannot listen on {catalog.address}')
                    shop.restart('catalog', 1)
            catalog.stop()
            with contextlib.closing(sqlite3.connect(catalog.data / 'catalog' / 'state.db')) as state:
                version = state.execute('PRAGMA user_version').fetchone()[0]
                state.execute('PRAGMA user_version = 99')
            self.refused(catalog, word='schema version 99 is newer')
            with contextlib.closing(sqlite3.connect(catalog.data / 'catalog' / 'state.db')) as state:
                state.execute(f'PRAGMA user_version = {version}')
            shop.restart('catalog', 1)
            self.assertEqual(4, shop.wait_agreement()[0]['stock'])

    def test_a_first_start_refuses_every_remainder_of_data(self):
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            catalog = shop['catalog', 0]
            folder = catalog.data / 'catalog'
            folder.mkdir(parents=True)
            (catalog.data / 'lock').touch()
            for name in ('state.db', 'state.db.next', 'state.db.damaged-20260101T000000Z', 'log.damaged-20260101T000000Z'):
                with self.subTest(name):
                    (folder / name).write_bytes(b'no database' * 1000)
                    self.refused(catalog, '--first-start=1', word='is not empty')
                    (folder / name).unlink()

    def test_a_lost_disk_resynchronises_and_cannot_fork_the_shop(self):
        with Shop(catalogs=3, orders=3, frontends=1) as shop:
            shop.start()
            shop.bought((1, 2))
            for flag in ('--first-start=0', None):
                with self.subTest(flag):
                    shop.kill('catalog', 2)
                    shutil.rmtree(shop['catalog', 2].data)
                    shop.restart('catalog', 2, *filter(None, [flag]))
                    self.assertEqual(3, shop.wait_agreement()[0]['stock'])
            shop.kill('catalog', 2)
            shutil.rmtree(shop['catalog', 2].data)
            done = bookstored(*shop['catalog', 2].command('--first-start=1')[1:])
            self.assertEqual(1, done.returncode)
            self.assertIn('first-start=0', done.stderr)
            self.assertEqual(3, shop.get('/lookup?item=1').json()['books'][0]['stock'])

    def test_a_lost_disk_gets_its_vote_back(self):
        with Shop(catalogs=3, orders=3, frontends=1, settings=QUICK_ELECTIONS) as shop:
            shop.start()
            lost = {role: wait_until(lambda role=role: shop.voters(role), what=f'every {role} answering')[2] for role in ('catalog', 'order')}
            for role in ('catalog', 'order'):
                shop.kill(role, 2)
                shutil.rmtree(shop[role, 2].data)
                shop.restart(role, 2, '--first-start=0')
            for role, node in lost.items():
                wait_until(lambda: (shop.voters(role) or {2: node})[2] != node, what=f'a vote for the new {role} 2')
            for role in ('catalog', 'order'):
                shop.kill(role, 0)
            # Two of the first three disks of each group are lost now, one after the other.
            shop.bought((1, 1))
            self.assertEqual(2, len([p for p in shop.of('catalog') if p.running()]))

    def test_a_data_directory_serves_one_process(self):
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            shop.start()
            done = bookstored(*shop['catalog', 0].command()[1:])
            self.assertEqual(1, done.returncode)
            self.assertIn(str(shop['catalog', 0].popen.pid), done.stderr)


class FirstCatalogues(unittest.TestCase):
    BOOK = {'title': 'Tide Tables for Beginners', 'topic': 'sea', 'cost': 1250, 'stock': 9}

    def test_a_replica_that_lost_its_disk_needs_no_catalogue_file(self):
        """The file of the first catalogue is gone by then, or has become something else."""
        with Shop(catalogs=2, orders=2, frontends=1, books=[self.BOOK], settings=QUICK_ELECTIONS) as shop:
            shop.start()
            file = shop.folder / 'books.jsonl'
            for change, flags in ((file.unlink, ['--first-start=0']), (lambda: file.write_text('no book'), ['--first-start=0']), (file.unlink, [])):
                shop.kill('catalog', 1)
                shutil.rmtree(shop['catalog', 1].data)
                change()
                shop.restart('catalog', 1, *flags)
                self.assertEqual(9, shop.wait_agreement()[0]['stock'])

    def test_a_damaged_log_needs_no_catalogue_file(self):
        with Shop(catalogs=2, orders=2, frontends=1, books=[self.BOOK], settings=QUICK_ELECTIONS) as shop:
            shop.start()
            (shop.folder / 'books.jsonl').unlink()
            self.assertEqual(0, shop['catalog', 1].stop())
            segment = min((shop['catalog', 1].data / 'catalog' / 'log').glob('*.log'))
            with open(segment, 'r+b') as log:
                log.seek(100)
                log.write(b'damage' * 10)
            shop.restart('catalog', 1)
            self.assertIn('the log is damaged', shop['catalog', 1].log.read_text())
            self.assertEqual(9, shop.wait_agreement()[0]['stock'])

    def test_a_new_shop_refuses_a_file_that_it_cannot_use(self):
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            catalog, file = shop['catalog', 0], shop.folder / 'books.jsonl'
            for text, words in ((None, ('books.jsonl',)), (json.dumps(self.BOOK) + '\n{"title": "No topic"}\n', ('books.jsonl', '2', 'topic')), ('', ('no book',))):
                if text is not None:
                    file.write_text(text)
                with self.subTest(text):
                    done = bookstored(*catalog.command(f'--catalog-file={file}')[1:])
                    self.assertEqual(2, done.returncode, done.stderr)
                    self.assertEqual(1, len(done.stderr.strip().splitlines()), done.stderr)
                    for word in ('--catalog-file=', *words):
                        self.assertIn(word, done.stderr)
                    self.assertEqual({'lock'}, {f.name for f in catalog.data.rglob('*')})

    def test_the_first_leader_says_that_the_file_is_missing_and_waits_for_it(self):
        with Shop(catalogs=2, orders=2, frontends=1, books=[self.BOOK], settings=QUICK_ELECTIONS) as shop:
            file = shop.folder / 'books.jsonl'
            file.rename(shop.folder / 'elsewhere')
            for p in shop.processes.values():
                p.start()
            wait_until(lambda: any('no catalogue yet' in text and str(file) in text for text in map(Process.readiness, shop.of('catalog'))), what='the reason in /readyz')
            (shop.folder / 'elsewhere').rename(file)
            shop.wait_ready()
            self.assertEqual(9, shop.wait_agreement()[0]['stock'])


class HealthCheck(unittest.TestCase):
    def test_it_asks_the_running_process_whether_it_can_serve(self):
        with Shop(catalogs=2, orders=1, frontends=1, tls=True) as shop:
            alone, *others = shop.processes.values()

            def check():
                return bookstored(*alone.command('--check-ready')[1:])
            done = check()
            self.assertEqual((1, f'bookstored: {alone.address}: unreachable\n'), (done.returncode, done.stderr))
            alone.start()
            wait_until(lambda: 'not-ready' in check().stderr, what='a catalog server that waits for the others')
            for process in others:
                process.start()
            wait_until(lambda: check().returncode == 0, what='a catalog server that can serve')


class Signals(unittest.TestCase):
    def test_sigterm_drains_and_exits_0(self):
        with Shop(catalogs=2, orders=2, frontends=1) as shop:
            shop.start()
            shop.bought((1, 1))
            for p in reversed(list(shop.processes.values())):
                self.assertEqual(0, p.stop(), p.log_tail())

    def test_a_leader_transfers_leadership_before_it_stops(self):
        with Shop(catalogs=3, orders=3, frontends=1) as shop:
            shop.start()
            for role in ('catalog', 'order'):
                leader = shop.wait_leader(role)
                self.assertEqual(0, leader.stop())
                answer = shop.order((1, 1))
                self.assertEqual(201, answer.status, answer.text)
                shop.restart(role, leader.id)


class UnderSystemd(unittest.TestCase):
    def test_ready_is_told_when_it_listens_and_stopping_when_it_goes(self):
        """Not when the group can serve: a host must boot although the others are off."""
        folder = Path(tempfile.mkdtemp(prefix='bookstored-notify-'))
        self.addCleanup(shutil.rmtree, folder)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as listener, Shop(catalogs=3, orders=1, frontends=1) as shop:
            listener.bind(str(folder / 'notify'))
            listener.settimeout(TIMEOUT_S)
            catalog = shop['catalog', 0]
            environment = {**os.environ, 'NOTIFY_SOCKET': str(folder / 'notify'), 'WATCHDOG_USEC': '400000'}
            catalog.start(environment=environment)
            told = []

            def until(word):
                while not any(word in message for message in told):
                    told.append(listener.recv(4096).decode())
            until('READY=1')
            answer = catalog.get('/readyz')
            self.assertEqual(503, answer.status)
            self.assertIn('waiting for', answer.text)
            until('STATUS=forming: waiting for')
            until('WATCHDOG=1')
            catalog.signal(signal.SIGTERM)
            until('STOPPING=1')
            self.assertEqual(0, catalog.popen.wait(TIMEOUT_S))

    @unittest.skipUnless(shutil.which('systemd-socket-activate'), 'systemd-socket-activate is not installed')
    def test_a_socket_that_systemd_opened(self):
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            catalog, port = shop['catalog', 0], free_ports(1)[0]
            catalog.start(before=['systemd-socket-activate', f'--listen=127.0.0.1:{port}'])
            wait_until(lambda: catalog.popen.poll() is None and _accepts(port), what='the activator listening')
            answer = http.request(f'127.0.0.1:{port}', 'GET', '/healthz')
            self.assertEqual(200, answer.status)
            catalog.signal(signal.SIGTERM)
            self.assertEqual(0, catalog.popen.wait(TIMEOUT_S))

    @unittest.skipUnless(shutil.which('systemd-socket-activate'), 'systemd-socket-activate is not installed')
    def test_a_socket_of_systemd_that_other_hosts_can_reach_needs_both_secret_files(self):
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            catalog, port = shop['catalog', 0], free_ports(1)[0]
            catalog.start(before=['systemd-socket-activate', f'--listen=0.0.0.0:{port}'])
            wait_until(lambda: _accepts(port, '00000000'), what='the activator listening')
            with socket.create_connection(('127.0.0.1', port)):
                self.assertEqual(2, catalog.popen.wait(TIMEOUT_S))
            self.assertIn(f'not given, but other hosts can reach the socket 0.0.0.0:{port} of systemd', catalog.log.read_text())


def _accepts(port, address='0100007F'):
    # Looking into the kernel's table instead of connecting: a connection would start the service.
    wanted = f'{address}:{port:04X}'
    return any(line.split()[1:4:2] == [wanted, '0A'] for line in Path('/proc/net/tcp').read_text().splitlines()[1:])


if __name__ == '__main__':
    unittest.main()
