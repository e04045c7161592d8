"""SIGHUP and `systemctl reload` apply the configuration again: all of it, or nothing."""
import os
import re
import secrets
import signal
import socket
import subprocess
import unittest

from support import http
from support.shop import BIN, TIMEOUT_S, TOP, Shop, free_ports, wait_until


APPLIED, REFUSED = 'applied the configuration again', 'cannot apply the configuration: nothing is changed'


def reload(process):
    """What the process logs about it."""
    before = len(process.log_lines())
    process.signal(signal.SIGHUP)
    return wait_until(lambda: next((line for line in process.log_lines()[before:] if APPLIED in line or REFUSED in line), None),
                      what=f'the end of a reload of {process.name}')


def reload_as_systemd(pid):
    """Runs ExecReload= of the unit."""
    [line] = re.findall('^ExecReload=(.*)', (TOP / 'systemd' / 'bookstored@.service').read_text(), re.MULTILINE)
    words = {'/usr/bin/bookstored': str(BIN / 'bookstored'), '$MAINPID': str(pid)}
    return subprocess.run([words.get(word, word) for word in line.split()], capture_output=True, text=True, timeout=TIMEOUT_S)


def doctor(shop):
    return subprocess.run([BIN / 'bookstorectl', f'--config={shop.config}', 'doctor'], capture_output=True, text=True, timeout=TIMEOUT_S).stdout


def reload_address(pid):
    return f'\0bookstored/reload/{os.stat("/proc/self/ns/pid").st_ino}/{pid}'


class Reload(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.shop = Shop(catalogs=2, orders=2, frontends=1, credentials=True).__enter__()
        cls.addClassCleanup(cls.shop.__exit__, None, None, None)
        cls.shop.start()

    def setUp(self):
        self.original = self.shop.config.read_text()
        self.addCleanup(self.shop.config.write_text, self.original)

    def refused(self, text, *words):
        self.shop.config.write_text(text)
        line = reload(self.shop.frontend())
        done = reload_as_systemd(self.shop.frontend().popen.pid)
        self.assertEqual(2, done.returncode, done.stderr)
        self.assertIn(REFUSED, line)
        for word in words:
            self.assertIn(word, line)
            self.assertIn(word, done.stderr)
        self.shop.config.write_text(self.original)

    def test_a_token_is_revoked_when_the_command_succeeds_and_only_then(self):
        pid, file = self.shop.frontend().popen.pid, self.shop.admin_secret_file
        tokens, bob = file.read_text(), secrets.token_hex(16)

        def status_of_bob():
            return self.shop.patch('/v1/books/2', {'delta': 1}, headers={'Authorization': f'Bearer {bob}'}).status
        file.write_text(f'{tokens}bob: {bob}\n')
        self.assertEqual(0, reload_as_systemd(pid).returncode)
        for text, mode, words in (('', 0o600, 'no token'), (tokens + 'carol: short\n', 0o600, 'shorter'), (tokens, 0o644, 'chmod')):
            file.write_text(text)
            file.chmod(mode)
            self.refused(self.original, 'admin-secret-file', words)
        self.assertEqual(200, status_of_bob())
        self.assertIn('has refused its last reload', doctor(self.shop))
        file.chmod(0o600)
        done = reload_as_systemd(pid)
        self.assertEqual((0, '', ''), (done.returncode, done.stdout, done.stderr))
        self.assertEqual(403, status_of_bob())
        self.assertNotIn('has refused its last reload', doctor(self.shop))

    def test_only_the_process_itself_can_answer(self):
        with socket.socket(socket.AF_UNIX) as impostor:
            ended = subprocess.Popen(['true'])
            ended.wait()
            for _ in range(2):
                done = reload_as_systemd(ended.pid)
                self.assertEqual(1, done.returncode)
                self.assertIn('takes no requests to reload', done.stderr)
                if not impostor.getsockname():
                    impostor.bind(reload_address(ended.pid))
                    impostor.listen()
        for wrong in ('', '0', '-1', 'x', '1x', '99999999999'):
            self.assertEqual(2, reload_as_systemd(wrong).returncode)

    @unittest.skipUnless(os.geteuid() == 0, 'only root can act as another user')
    def test_other_users_cannot_ask_for_it(self):
        with socket.socket(socket.AF_UNIX) as caller:
            caller.settimeout(TIMEOUT_S)
            address = reload_address(self.shop.frontend().popen.pid)
            os.seteuid(65534)
            try:
                caller.connect(address)
            finally:
                os.seteuid(0)
            self.assertIn(b'only root and its own user', caller.recv(1000))

    def test_new_credentials(self):
        cluster, alice = secrets.token_hex(16), secrets.token_hex(16)
        old_cluster, old_alice = self.shop.credential, self.shop.administrator
        self.shop.secret_file.write_text(cluster)
        self.shop.admin_secret_file.write_text(f'alice: {alice}\n')
        for p in self.shop.processes.values():
            self.assertIn(APPLIED, reload(p))
        self.shop.credential = {'Authorization': f'Bearer {cluster}'}
        self.shop.administrator = {'Authorization': f'Bearer {alice}'}
        self.assertEqual(200, self.shop.patch('/v1/books/1', {'delta': 1}).status)
        self.assertEqual(403, self.shop.patch('/v1/books/1', {'delta': 1}, headers=old_alice).status)
        for p in self.shop.processes.values():
            self.assertEqual(200, p.get('/heartbeat').status)
            self.assertEqual(403, p.get('/heartbeat', headers=old_cluster).status)
        self.shop.bought((1, 1))
        self.shop.kill('catalog', 1)
        self.shop.restart('catalog', 1)     # knows only the new one, and is let in
        self.shop.wait_settled()

    def test_limits_and_log_level(self):
        frontend = self.shop.frontend()
        body = {'lines': [{'item': 1}], 'note': 'x' * 2000}
        self.assertNotEqual(413, self.shop.post('/v1/orders', body).status)
        self.shop.config.write_text(self.original + '[process]\nlog-level = debug\n[http]\nbody-bytes = 1000\n')
        self.assertIn(APPLIED, reload(frontend))
        self.assertEqual(413, self.shop.post('/v1/orders', body).status)
        self.shop.config.write_text(self.original)
        self.assertIn(APPLIED, reload(frontend))
        self.assertNotEqual(413, self.shop.post('/v1/orders', body).status)

    def test_a_refused_reload_changes_nothing(self):
        self.refused(self.original + '[http]\nbody-bytes = 1000\nidle-ms = x\n', 'idle-ms')
        self.refused(self.original + '[http]\nbody-bytes = 1000\n[cache]\nentries = 5\n', 'cache.entries', 'restart')
        self.refused(self.original + '[http]\nbody-bytes = 1000\n[catalog]\nreplica = retried\n', 'replica', 'or retired')
        self.refused(self.original.replace(self.shop.frontend().address, '127.0.0.1:9'), 'would listen on', 'restart')
        self.shop.secret_file.rename(self.shop.folder / 'elsewhere')
        self.refused(self.original + '[http]\nbody-bytes = 1000\n', 'secret-file')
        (self.shop.folder / 'elsewhere').rename(self.shop.secret_file)
        self.assertNotEqual(413, self.shop.post('/v1/orders', {'lines': [{'item': 1}], 'note': 'x' * 2000}).status)
        self.assertEqual(200, http.request(self.shop.frontend().address, 'GET', '/healthz').status)


class Warnings(unittest.TestCase):
    def test_the_log_the_check_and_doctor_show_them(self):
        with Shop(catalogs=1, orders=1, frontends=1, settings='[shop]\ncurrency = UKP\n') as shop:
            frontend, warning = shop.frontend(), 'shop.currency = UKP: not a currency'
            checked = subprocess.run(frontend.command('--check-config'), capture_output=True, text=True, timeout=TIMEOUT_S)
            self.assertEqual((0, f'{shop.config}: the configuration is valid, with warnings\n'), (checked.returncode, checked.stdout))
            self.assertIn(warning, checked.stderr)
            frontend.start()
            wait_until(lambda: http.accepts(frontend.address), what='the frontend listening')
            self.assertEqual(1, frontend.log.read_text().count(warning))
            self.assertIn(APPLIED, reload(frontend))
            self.assertEqual(2, frontend.log.read_text().count(warning))
            self.assertIn(warning, doctor(shop))


class Moved(unittest.TestCase):
    def test_the_others_find_a_replica_at_its_new_address(self):
        with Shop(catalogs=1, orders=2, frontends=1) as shop:
            shop.start()
            order = shop['order', 1]
            former = order.address
            self.assertEqual(0, order.stop())
            order.port = free_ports(1)[0]
            shop.config.write_text(shop.config.read_text().replace(former, order.address))
            for p in shop.processes.values():
                if p is not order:
                    self.assertIn(APPLIED, reload(p))
            shop.restart('order', 1)
            shop.wait_settled()
            self.assertEqual(0, shop['order', 0].stop())        # the moved one and the tie-breaker are a majority
            shop.bought((2, 1))


if __name__ == '__main__':
    unittest.main()
