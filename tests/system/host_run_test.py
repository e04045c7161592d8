"""`bookstorectl host --run` with real processes, and a stand-in for ssh and systemctl.
tests/hosts/life_test.py uses the real ones."""
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from support.shop import BIN, ROLES, TIMEOUT_S, free_ports, long_test

A, B, C, D = (f'127.0.0.{n}' for n in (1, 2, 3, 4))
STEPS_MAX = 30


class Run(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.hosts, tools = self.folder / 'hosts', self.folder / 'tools'
        tools.mkdir()
        for name in ('ssh', 'systemctl'):
            (tools / name).symlink_to(Path(__file__).resolve().parent / 'support' / 'host_stand_in.py')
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
        check, = json.loads(self.ctl('--output=json', 'host', 'add', C))['checks']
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

    @long_test
    def test_the_second_of_two_hosts_dies_and_is_replaced(self):
        self.ctl('host', 'add', B, '--run')
        self.lose(B)
        self.ctl('host', 'replace', B, C, '--run')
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
