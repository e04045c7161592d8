"""`bookstorectl host --run` with real processes, and a stand-in for ssh and systemctl.
tests/hosts/life_test.py uses the real ones."""
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from support.shop import BIN, ROLES, TIMEOUT_S, free_ports, long_test, wait_until

A, B, C, D = (f'127.0.0.{n}' for n in (1, 2, 3, 4))
STEPS_MAX = 30


class Run(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.hosts, tools = self.folder / 'hosts', self.folder / 'tools'
        tools.mkdir()
        for name in ('ssh', 'sudo', 'systemctl'):
            (tools / name).symlink_to(Path(__file__).resolve().parents[1] / 'support' / 'host_stand_in.py')
        (tools / 'python3').symlink_to(sys.executable)
        for name in ('sync', 'sleep'):
            (tools / name).symlink_to(shutil.which('true'))
        self.enterContext(mock.patch.dict(os.environ, HOSTS=str(self.hosts),
                                          PATH=f'{tools}:{BIN.resolve()}:{os.environ["PATH"]}'))
        self.addCleanup(lambda: [self.lose(root.name) for root in self.hosts.glob('127.*')])
        for host in (A, B, C, D):
            self.install(host)
        self.config = self.open_shop(A)
        self.order = self.ctl('buy', '1', '--key=before-every-change')

    def install(self, host):
        for folder in ('etc', 'var/lib'):
            (self.hosts / host / folder / 'bookstored').mkdir(parents=True)

    def open_shop(self, host):
        subprocess.run(['bookstorectl', 'init', host], cwd=self.folder, check=True, stdout=subprocess.DEVNULL)
        etc = (self.folder / 'bookstore' / host).rename(self.hosts / host / 'etc' / 'bookstored')
        (self.folder / 'bookstore').rmdir()
        config = etc / 'bookstored.conf'
        text = config.read_text().replace('/etc/bookstored', str(etc)) + '[shop]\ncurrency = EUR\n'
        for usual, port in zip((3211, 3212, 3213), free_ports(3)):
            text = text.replace(f':{usual}\n', f':{port}\n')
        config.write_text(text)
        self.on(host, 'install -d /var/lib/bookstored/catalog-0/new-shop /var/lib/bookstored/order-0/new-shop')
        self.on(host, 'systemctl enable --now ' + ' '.join(f'bookstored@{role}-0' for role in ROLES))
        return config

    def on(self, host, command):
        return subprocess.run(['ssh', f'root@{host}', command], timeout=TIMEOUT_S).returncode

    def lose(self, host):
        self.on(host, 'systemctl disable --now "bookstored@*"')
        shutil.rmtree(self.hosts / host)

    def attempt(self, *arguments, patience_s=TIMEOUT_S, **environment):
        (self.hosts / 'calls').write_text('')
        return subprocess.run(['bookstorectl', f'--config={self.config}', f'--timeout={patience_s}', *arguments],
                              cwd=self.folder, text=True, capture_output=True, timeout=2 * TIMEOUT_S,
                              start_new_session=True, env={**os.environ, **environment})

    def ctl(self, *arguments, status=0, **more):
        done = self.attempt(*arguments, **more)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return done.stderr if status else done.stdout

    def run_with_kills(self, *arguments, first=1):
        """Each attempt is killed one call of ssh later than the one before, until one is complete."""
        # Halfway to TLS the shop cannot be asked, which is only a warning. Other changes need its answer.
        patience_s = 2 if arguments == ('tls',) else TIMEOUT_S
        for calls in range(first, STEPS_MAX):
            done = self.attempt('host', *arguments, '--run', patience_s=patience_s, KILL_AFTER=str(calls))
            if done.returncode != -signal.SIGKILL:
                break
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertGreater(calls, first + 1)
        self.assertRegex(done.stderr, r'(?s)Checking .*\n\[1/\d+\] ')

    def files(self):
        return {file: file.read_bytes() for file in self.hosts.glob('*/etc/bookstored/*')}

    def assert_runs_on(self, *hosts):
        self.assertEqual(list(hosts), json.loads(self.ctl('--output=json', 'host', 'wait', '--ready'))['hosts'])
        self.assertEqual(self.order, self.ctl('buy', '1', '--key=before-every-change'))
        for host in hosts:
            etc = self.hosts / host / 'etc' / 'bookstored'
            self.assertEqual(self.config.read_text(), (etc / 'bookstored.conf').read_text())
            self.assertEqual([], list(etc.glob('.*')))
        self.assertEqual([], list(self.folder.glob('bookstore/*/')))

    def test_no_host_changes_unless_all_pass_their_checks(self):
        self.open_shop(C)
        self.lose(D)
        self.ctl('host', 'add', B, '--run')
        before = self.files()
        said = self.ctl('host', 'add', C, '--run', status=1)
        self.assertRegex(said, f'(?s){C} has another shop.*No host was changed')
        self.assertIn(f'ssh cannot reach root@{D}', self.ctl('host', 'add', D, '--run', status=1))
        check, *_ = json.loads(self.ctl('--output=json', 'host', 'add', C))['checks']
        self.assertIn('has another shop', subprocess.run(check, shell=True, capture_output=True, text=True).stdout)
        shutil.rmtree(self.folder / 'bookstore')
        self.assertEqual(before, self.files())

        self.lose(B)
        self.install(B)
        before = self.files()
        self.assertIn(f'run host replace {B}', self.ctl('host', 'tls', '--run', status=1, patience_s=1))
        (self.folder / 'empty.deb').touch()
        self.assertIn('finds neither', self.ctl('host', 'upgrade', 'empty.deb', '--run', status=1, patience_s=1))
        self.assertEqual(before, self.files())
        self.ctl('host', 'replace', B, '--run')
        self.assert_runs_on(A, B)

    def add_stripe(self, key):
        """By hand, on the first host."""
        etc = self.config.parent
        for name, secret in (('stripe-key', key), ('stripe-events', 'whsec_1')):
            (etc / name).touch(0o640)
            (etc / name).write_text(secret)
        if '[stripe]' not in self.config.read_text():
            port = self.enterContext(socket.create_server((A, 0))).getsockname()[1]
            with self.config.open('a') as config:
                config.write(f'[stripe]\napi-url = http://{A}:{port}\nsecret-key-file = {etc}/stripe-key\n'
                             f'webhook-secret-file = {etc}/stripe-events\n')

    def test_a_user_with_sudo_grows_the_shop_and_secrets_travel_along(self):
        self.assertIn('--ssh-user=NAME', self.ctl('host', 'add', B, '--run', status=1, LOGIN='admin'))
        self.assertIn(f'guest@{B} needs sudo',
                      self.ctl('host', 'add', B, '--run', '--ssh-user=guest', status=1, LOGIN='guest'))
        for name in ('-oX', 'a b'):
            self.assertIn('name of a user', self.ctl('host', 'add', B, f'--ssh-user={name}', status=2))
        printed = json.loads(self.ctl('--output=json', 'host', 'add', B, '--ssh-user=admin'))
        for line in printed['checks'] + printed['commands']:
            subprocess.run(line, shell=True, check=True, cwd=self.folder, capture_output=True, timeout=TIMEOUT_S,
                           env={**os.environ, 'LOGIN': 'admin'})

        key = self.hosts / B / 'etc' / 'bookstored' / 'stripe-key'
        for secret, action in (('sk_test_1', 'tls'), ('sk_live_1', 'configure')):
            self.add_stripe(secret)
            self.config.with_name('admin-secret').write_text(3 * secret)
            self.ctl('host', action, '--run', '--ssh-user=admin', LOGIN='admin')
            self.assertEqual((secret, 0o640), (key.read_text(), key.stat().st_mode & 0o777))
        self.assert_runs_on(A, B)
        self.assertEqual(3 * 'sk_live_1', key.with_name('admin-secret').read_text())
        key.write_text('sk_live_2')
        self.config.write_text(self.config.read_text() + '[consensus]\nelection-ms = 999\n')
        said = self.ctl('host', 'configure', '--run', status=1)
        self.assertIn(f'{B} has a newer stripe-key', said)
        self.assertIn(f'{B} has another consensus.election-ms', said)
        self.assertEqual('sk_live_2', key.read_text())

    def test_a_host_keeps_its_files_if_it_cannot_start_with_the_new_ones(self):
        before = self.config.read_text()
        said = self.ctl('host', 'tls', '--run', status=1, PAUSE_AFTER='2', MEANWHILE=f'rm {self.config.parent}/key.pem')
        self.assertRegex(said, f'cannot start with the new files.*{self.config.parent}/key.pem')
        self.assertEqual(before, self.config.read_text())

    def test_no_host_gets_another_currency_after_a_sale(self):
        wait_until((self.hosts / A / 'var/lib/bookstored/catalog-0/currency').exists, what='the stored currency')
        self.config.write_text(self.config.read_text().replace('EUR', 'JPY'))
        self.assertRegex(self.ctl('host', 'configure', '--run', status=1),
                         '(?s)has sold in another currency than JPY.*No host was changed')

    def test_printed_lines_keep_a_file_that_can_start_in_any_shell(self):
        if not shutil.which('zsh'):
            self.skipTest('zsh is not installed')
        self.enterContext(mock.patch.dict(os.environ, LOGIN_SHELL='zsh'))
        self.ctl('host', 'add', B, '--run')
        before = self.files()
        (self.folder / 'key').touch(0o600)
        (self.folder / 'key').write_text('a password')
        self.config.write_text(self.config.read_text() +
                               '[mail]\nserver = smtp://127.0.0.1:1\nfrom = shop@books.example\n'
                               f'user = shop\npassword-file = {self.folder}/key\n')
        commands = json.loads(self.ctl('--output=json', 'host', 'configure'))['commands']
        (self.folder / 'key').unlink()
        done = subprocess.run(['zsh', '-c', commands[1]], cwd=self.folder, capture_output=True, text=True,
                              timeout=TIMEOUT_S)
        self.assertEqual(1, done.returncode)
        self.assertIn('cannot start with the new files', done.stdout)
        self.assertEqual(before | {self.config: self.config.read_bytes()}, self.files())

    def test_the_only_host_moves_although_the_plan_is_killed(self):
        self.assertIn('No host was changed', self.ctl('host', 'replace', A, '127.0.0.5', '--run', status=1))
        self.assertEqual(-signal.SIGKILL, self.attempt('host', 'replace', A, B, '--run', KILL_AFTER='7').returncode)
        self.assertEqual(self.order, self.ctl('buy', '1', '--key=before-every-change'))
        for _ in range(2):
            self.assertIn(f'has moved to {B}', self.ctl('host', 'replace', A, B, '--run'))
        self.assert_runs_on(B)
        self.assertEqual(3, self.on(A, 'systemctl is-active'))

    def test_a_move_that_was_taken_back_is_forgotten(self):
        self.attempt('host', 'replace', A, B, '--run', KILL_AFTER='7')
        note = self.config.with_name(f'moving-to-{B}')
        self.assertTrue(note.exists())
        self.ctl('host', 'add', B, '--run')
        self.ctl('host', 'remove', B, '--run')
        self.assertFalse(note.exists())

    def test_the_slower_of_two_operators_changes_nothing(self):
        other = f'bookstorectl --config={self.config} --timeout={TIMEOUT_S} host add {C} --run'
        said = self.ctl('host', 'add', B, '--run', status=1, PAUSE_AFTER='2',
                        MEANWHILE=f'! {other} && mkdir other && cd other && {other}')
        self.assertRegex(said, '(?s)another bookstorectl host runs.*bookstored.conf has changed since the check')
        self.assertEqual([], list(self.hosts.glob(f'{B}/etc/bookstored/*')))
        shutil.rmtree(self.folder / 'bookstore')
        self.assert_runs_on(A, C)

    def test_a_port_that_drops_connections_is_named_before_any_change(self):
        port = int(re.findall(r':(\d+)\n', self.config.read_text())[1])
        self.enterContext(socket.create_server((B, port), backlog=0))
        self.enterContext(socket.create_connection((B, port)))      # the kernel drops all further ones
        said = self.ctl('host', 'add', B, '--run', status=1)
        self.assertEqual([str(port)], re.findall(rf'{A} cannot reach {B} at TCP port (\d+).*firewall', said))
        self.assertIn('No host was changed', said)

    @long_test
    def test_configure_warns_of_a_test_key_and_refuses_a_taken_port(self):
        self.add_stripe('sk_live_1')
        self.ctl('host', 'add', B, '--run')
        self.add_stripe('sk_test_1')
        self.assertIn('a test key replaces the live key', self.attempt('host', 'configure', '--run').stderr)
        port = self.enterContext(socket.create_server((A, 0))).getsockname()[1]
        self.config.write_text(self.config.read_text() + f'[frontend]\npublic = {A}:{port}\n')
        self.assertIn(f'another program at TCP port {port}', self.ctl('host', 'configure', '--run', status=1))

    @long_test
    def test_expired_certificates_are_renewed(self):
        self.ctl('host', 'add', B, '--run')
        self.ctl('host', 'tls', '--run')
        shutil.rmtree(self.folder / 'bookstore')
        for host in (A, B):
            self.assertEqual(0, self.on(host, 'cd /etc/bookstored && openssl x509 -in cert.pem -key key.pem -x509toreq '
                                        '-copy_extensions copy | openssl x509 -req -copy_extensions copy -days -1 '
                                        '-CA ca.pem -CAkey ca-key.pem -out expired && mv expired cert.pem'))
            self.on(host, 'systemctl restart "bookstored@*"')
        self.assertEqual(0, self.on(A, f'bookstored --check-config --config={self.config} 2>&1 | grep -q expired'))
        self.ctl('status', status=1, patience_s=1)
        self.ctl('host', 'tls', '--run', patience_s=1)
        self.assert_runs_on(A, B)

    @long_test
    def test_hosts_that_lack_a_change_by_hand_restart_when_one_leaves(self):
        for host in (B, C):
            self.ctl('host', 'add', host, '--run')
        self.add_stripe('sk_test_1')
        self.ctl('host', 'remove', B, '--run')
        self.assertEqual({A, C}, {file.parents[2].name for file, text in self.files().items() if b'sk_test_1' in text})
        self.assert_runs_on(A, C)

    @long_test
    def test_the_second_of_two_hosts_dies_and_is_replaced(self):
        self.ctl('host', 'add', B, '--run')
        self.lose(B)
        self.ctl('host', 'replace', B, C, '--run')
        self.assertIn('replaced or removed already', self.ctl('host', 'replace', B, D, '--run', status=1))
        self.assert_runs_on(A, C)

    def test_a_shop_grows_and_shrinks_although_each_step_is_killed(self):
        self.run_with_kills('add', B)
        self.assert_runs_on(A, B)
        self.run_with_kills('remove', B)
        self.assert_runs_on(A)
        self.assertEqual(3, self.on(B, 'systemctl is-active'))

    def test_tls_keeps_the_configuration_and_the_secrets(self):
        before = self.files()
        self.run_with_kills('tls')
        self.assertTrue(self.config.read_bytes().startswith(before.pop(self.config)))
        self.assertLessEqual(before.items(), self.files().items())
        self.assertIn('[tls]', self.config.read_text())
        self.assertEqual(0o600, (self.config.parent / 'ca-key.pem').stat().st_mode & 0o777)
        shutil.rmtree(self.folder / 'bookstore')
        self.ctl('host', 'add', B, '--run')
        self.assert_runs_on(A, B)

    @long_test
    def test_three_hosts_get_tls_and_replace_a_dead_one_although_each_step_is_killed(self):
        for host in (B, C):
            self.ctl('host', 'add', host, '--run')
        self.run_with_kills('tls')
        self.lose(C)
        self.install(C)
        self.run_with_kills('replace', C)
        self.assert_runs_on(A, B, C)
        self.lose(B)
        self.run_with_kills('replace', B, D)
        self.assert_runs_on(A, C, D)


if __name__ == '__main__':
    unittest.main()
