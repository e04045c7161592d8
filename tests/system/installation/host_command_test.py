"""The files and commands of `bookstorectl host`. tests/hosts/grow_test.py runs the commands on real hosts."""
import json
import os
import shutil
import signal
import subprocess
import tempfile
import types
import unittest
from pathlib import Path
from unittest import mock

from support.shop import BIN, QUICK_ELECTIONS, ROLES, TIMEOUT_S, Process, Shop, wait_until

WAIT = 'bookstorectl --config=bookstore/bookstored.conf host wait'


class HostTest(unittest.TestCase):
    def ctl(self, *arguments, status=0, before=()):
        names = {'LD_LIBRARY_PATH': str(BIN), 'LD_PRELOAD': 'fake_names.so', 'FAKE_NAMES': str(self.folder / 'names'),
                 'ASAN_OPTIONS': 'verify_asan_link_order=0'}
        done = subprocess.run([*before, BIN / 'bookstorectl', f'--config={self.config}', *arguments], cwd=self.folder,
                              capture_output=True, text=True, timeout=2 * TIMEOUT_S, env={**os.environ, **names})
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        self.warnings = done.stderr
        return done.stderr if status else done.stdout

    def apply(self):
        shutil.copy(self.folder / 'bookstore' / 'bookstored.conf', self.config)


class Files(HostTest):
    """No shop runs, and the command asks only a closed port on loopback."""

    def setUp(self):
        self.shop = self.enterContext(Shop(1, 1, 1))
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.top = self.folder / 'bookstore'
        subprocess.run([BIN / 'bookstorectl', 'init', 'a.test'], cwd=self.folder, check=True,
                       stdout=subprocess.DEVNULL)
        self.etc = (self.top / 'a.test').rename(self.folder / 'etc')
        self.config = self.etc / 'bookstored.conf'
        self.config.write_text(self.config.read_text().replace('/etc/bookstored', str(self.etc)))

    def host(self, *arguments, status=0):
        said = self.ctl(f'--endpoints={self.shop.frontend().address}', '--timeout=0.01', '--output=json', 'host',
                        *arguments, status=status)
        return said if status else json.loads(said)['commands']

    def lines(self, role):
        section = (self.top / 'bookstored.conf').read_text().split(f'[{role}]\n')[1].split('\n\n')[0]
        return [line.removeprefix('replica = ') for line in section.splitlines()]

    def test_a_new_host_gets_the_named_files_and_a_certificate_of_its_own(self):
        (self.etc / 'backup.env').write_text('KEEP=3\n')
        (self.etc / 'notes').write_text('not named by the configuration')
        with self.config.open('a') as config:
            config.write(f'[process]\ncatalog-file = {self.folder}/elsewhere.csv\n')
        (self.folder / 'elsewhere.csv').write_text('title,topic,price,stock\n')
        self.assertEqual(['sh bookstore/+install root@b.test bookstore/b.test/*',
                          "ssh root@b.test 'systemctl enable --now bookstored@catalog-1 bookstored@frontend-1 "
                          "bookstored@order-1 bookstored-backup.timer && sync -f /etc'",
                          'sh bookstore/+install root@a.test bookstore/bookstored.conf',
                          'ssh root@a.test \'sync -f /etc && systemctl reload "bookstored@*"\'',
                          WAIT], self.host('add', 'b.test'))
        self.assertIn('elsewhere.csv on b.test', self.warnings)
        new = self.top / 'b.test'
        same = ['admin-secret', 'backup.env', 'ca.pem', 'ca-key.pem', 'secret']
        self.assertCountEqual([*same, 'bookstored.conf', 'cert.pem', 'key.pem'], [file.name for file in new.iterdir()])
        for name in same:
            self.assertEqual(*(((at / name).read_text(), (at / name).stat().st_mode) for at in (self.etc, new)))
        subprocess.run(['openssl', 'verify', '-CAfile', self.etc / 'ca.pem', '-verify_hostname', 'b.test',
                        new / 'cert.pem'], check=True, stdout=subprocess.DEVNULL)
        self.assertEqual(self.config.read_text(), ''.join(
            line for line in (new / 'bookstored.conf').read_text().splitlines(True) if 'b.test' not in line))

    def test_printed_checks_cover_newer_and_hidden_secrets(self):
        for name, secret in (('stripe-key', 'sk_test_1'), ('.events', 'whsec_1')):
            (self.etc / name).write_text(secret)
            (self.etc / name).chmod(0o600)
        with self.config.open('a') as config:
            config.write(f'[stripe]\nsecret-key-file = {self.etc}/stripe-key\n'
                         f'webhook-secret-file = {self.etc}/.events\n')
        plan = json.loads(self.ctl(f'--endpoints={self.shop.frontend().address}', '--timeout=0.01', '--output=json',
                                   'host', 'configure'))
        self.assertIn('has a newer stripe-key', ' '.join(plan['checks']))
        self.assertIn(f'needs a copy of {self.etc}/.events', ' '.join(plan['checks']))
        self.assertNotIn('.events', ' '.join(plan['commands']))

    def test_ids_stay_and_groups_stop_at_five_replicas(self):
        self.config.write_text(self.config.read_text().replace('a.test:3211', 'a.test:3211, b.test:3211'))
        self.host('add', *(f'{name}.test' for name in 'cdef'))
        self.assertEqual(['a.test:3211, b.test:3211', 'c.test:3211', 'd.test:3211', 'e.test:3211'],
                         self.lines('catalog'))
        self.apply()
        self.assertEqual(f"{WAIT} && ssh root@b.test 'systemctl disable --now bookstored@catalog-1 "
                         "bookstored-backup.timer'", self.host('remove', 'b.test')[-1])
        self.apply()
        self.host('add', 'b.test', '--roles=order')
        self.assertEqual(['a.test:3211', 'retired    # was b.test:3211', 'c.test:3211', 'd.test:3211', 'e.test:3211'],
                         self.lines('catalog'))
        self.assertEqual([f'{name}.test:3212' for name in 'acdefb'], self.lines('order'))

    def test_another_name_of_a_host_is_refused(self):
        (self.folder / 'names').write_text(
            'a.test 0 192.0.2.1 2001:db8::1\nalias.test 0 192.0.2.1\nb.test 0 192.0.2.2\n')
        for hosts in (['192.0.2.1'], ['2001:db8:0::1'], ['alias.test'], ['A.test'], ['b.test', '192.0.2.2']):
            self.assertIn('is the same host as', self.host('add', *hosts, status=1))
        self.assertIn('must be a free one',
                      self.host('add', 'b.test', '--domain=books.example', '--shared-address=192.0.2.1', status=1))

    def test_the_entrance_follows_the_hosts(self):
        self.assertIn('--domain is missing', self.host('entrance', status=2))
        add = 'add', 'b.test', 'c.test', '--domain=books.example', '--shared-address=192.0.2.100'
        self.assertIn('needs public =', self.host(*add, status=1))
        with self.config.open('a') as config:
            config.write('[frontend]\npublic = 127.0.0.1:8081\npublic-tls = no\nclient-header = X-Forwarded-For\n')
        self.assertEqual([WAIT, *(f"ssh root@{name}.test '/usr/share/bookstored/entrance on'" for name in 'abc')],
                         self.host(*add)[-7::2])
        self.apply()
        shutil.copytree(self.top / 'a.test', self.etc, dirs_exist_ok=True)
        self.assertIn('reverse_proxy 127.0.0.1:8081', (self.etc / 'Caddyfile').read_text())
        self.assertEqual("ssh root@b.test '/usr/share/bookstored/entrance off'", self.host('remove', 'b.test')[0])
        for name in ('Caddyfile', 'keepalived.conf'):
            self.assertRegex((self.top / 'a.test' / name).read_text(), r'(?s)^(?!.*b\.test).*c\.test')
        with (self.etc / 'Caddyfile').open('a') as edited:
            edited.write('blog.example {\n}\n')
        self.assertIn('would be lost', self.host('remove', 'b.test', status=1))

    def test_a_shop_on_localhost_gets_a_name_and_a_certificate_for_it(self):
        self.config.write_text(self.config.read_text().replace('a.test', 'localhost'))
        self.assertIn('other hosts know', self.host('add', 'b.test', '--own-name=localhost', status=2))
        commands = self.host('add', 'b.test', '--own-name=first.test')
        self.assertEqual(['first.test:3211', 'b.test:3211'], self.lines('catalog'))
        self.assertIn('bookstore/first.test/cert.pem', commands[0])
        self.assertRegex(commands[-2], '^ssh root@first.test .*systemctl restart')

    def test_a_shop_of_one_host_grows_with_tls_and_one_of_several_keeps_its_choice(self):
        for file in (*self.etc.glob('*.pem'), *self.top.glob('*.pem')):
            file.unlink()
        self.config.write_text(self.config.read_text().split('new-shop')[0].replace('a.test', 'localhost'))
        commands = self.host('add', 'b.test', '--own-name=a.test')
        self.assertRegex('\n'.join(commands), r'(?s)^[^\n]*a.test/\*.pem.*root@a.test .*systemctl restart')
        self.assertRegex((self.top / 'b.test' / 'bookstored.conf').read_text(), r'(?s)permit = yes.*\[tls\]')
        for host in ('a.test', 'b.test'):
            subprocess.run(['openssl', 'verify', '-CAfile', self.top / 'b.test' / 'ca.pem', '-verify_hostname', host,
                            self.top / host / 'cert.pem'], check=True, stdout=subprocess.DEVNULL)

        self.host('add', 'b.test', '--own-name=a.test', '--no-tls')
        self.apply()
        self.host('add', 'c.test')
        self.assertNotIn('[tls]', (self.top / 'bookstored.conf').read_text())

    def test_an_upgrade_lets_a_single_host_wait_for_lost_data(self):
        (self.folder / 'new.deb').touch()
        self.config.write_text(self.config.read_text().replace('new-shop-needs-permit = yes\n', ''))
        self.assertRegex('\n'.join(self.host('upgrade', 'new.deb')), '(?s)apt-get.*bookstored.conf.*systemctl restart')
        self.assertIn('new-shop-needs-permit = yes', (self.top / 'bookstored.conf').read_text())
        self.apply()
        self.assertNotIn('systemctl restart', '\n'.join(self.host('upgrade', 'new.deb')))

    def test_an_upgrade_replaces_certificates_that_end(self):
        (self.folder / 'new.deb').touch()
        self.assertNotIn('cert.pem', ' '.join(self.host('upgrade', 'new.deb')))
        subprocess.run('openssl req -x509 -key key.pem -subj /CN=a -CA ca.pem -CAkey ca-key.pem -out cert.pem',
                       shell=True, check=True, cwd=self.etc, capture_output=True)
        self.assertRegex(self.host('upgrade', 'new.deb')[-1], 'a.test/cert.pem.*a.test/ca-key.pem.*a.test/ca.pem')
        for folder in (self.top, self.etc):
            (folder / 'ca-key.pem').unlink()
        said = self.ctl(f'--endpoints={self.shop.frontend().address}', '--timeout=0.01', 'host', 'upgrade', 'new.deb')
        self.assertRegex(said, '(?s)^(?!.*cert.pem).*The certificates end on')

    def test_a_new_host_takes_the_roles_of_the_one_that_it_replaces(self):
        self.assertIn('restore a backup', self.host('replace', 'a.test', status=1))
        self.host('add', 'b.test', '--roles=order')
        self.apply()
        self.assertIn('bookstored@order-1 bookstored-backup', self.host('replace', 'b.test')[1])
        self.assertEqual(self.config.read_text(), (self.top / 'b.test' / 'bookstored.conf').read_text())
        self.host('replace', 'b.test', 'c.test')
        self.assertEqual(['a.test:3211'], self.lines('catalog'))
        self.assertEqual(['a.test:3212', 'retired    # was b.test:3212', 'c.test:3212'], self.lines('order'))

    def test_the_only_host_leaves_after_the_new_one_serves_and_the_dns_names_it(self):
        with self.config.open('a') as config:
            config.write('[frontend]\npublic = 127.0.0.1:8081\npublic-tls = no\nclient-header = X-Forwarded-For\n')
        self.host('entrance', '--domain=books.example')
        shutil.copytree(self.top / 'a.test', self.etc, dirs_exist_ok=True)
        self.assertRegex('\n'.join(self.host('replace', 'a.test', 'b.test')),
                         r'^.*touch .*moving-to-b.test.*\n.*host add b.test.*\n.*root@b.test.*books.example/healthz.*\n'
                         r'.*getent ahosts books.example.*\n.*host remove a.test.*\n.*bookstored-backup.$')

        self.config.write_text(self.config.read_text().replace('a.test', 'localhost'))
        commands = '\n'.join(self.host('replace', 'localhost', 'b.test', '--own-name=a.test'))
        self.assertRegex(commands,
                         '(?s)host add b.test --own-name=a.test.*host remove a.test.*host localhost')

    def checks_of_run(self, *arguments, before=()):
        """Returns what the command asks of an ssh that reaches no host."""
        ssh, asked = self.folder / 'ssh', self.folder / 'asked'
        ssh.write_text(f'#!/bin/sh\necho "$@" >>{asked}; exit 255\n')
        ssh.chmod(0o755)
        asked.write_text('')
        with mock.patch.dict(os.environ, PATH=f'{self.folder}:{os.environ["PATH"]}'):
            self.ctl(f'--endpoints={self.shop.frontend().address}', '--timeout=0.01', 'host', *arguments, '--run',
                     status=1, before=before)
        return asked.read_text()

    def test_the_dns_may_name_an_address_that_another_host_has_taken_over(self):
        with self.config.open('a') as config:
            config.write('[frontend]\npublic = 127.0.0.1:8081\npublic-tls = no\nclient-header = X-Forwarded-For\n')
        self.host('add', 'b.test', '--domain=books.example')
        shutil.copytree(self.top / 'a.test', self.etc, dirs_exist_ok=True)
        self.apply()
        for last, is_checked in ((2, True), (1, False)):
            (self.folder / 'names').write_text(f'a.test 0 127.0.2.1\nb.test 0 127.0.2.{last}\n')
            asked = self.checks_of_run('remove', 'b.test')
            self.assertEqual((True, is_checked), ('root@a.test' in asked, 'first change the DNS' in asked))

    def test_a_user_without_rights_reaches_the_own_address_through_ssh(self):
        self.config.write_text(self.config.read_text().replace('a.test', '192.0.2.1'))
        as_root = 'unshare', '-rn', 'sh', '-c', 'ip addr add 192.0.2.1 dev lo && exec "$@"', '-'
        if subprocess.run([*as_root, 'unshare', '-U', 'true']).returncode:
            self.skipTest('this machine allows no namespaces')
        self.assertIn('root@192.0.2.1', self.checks_of_run('configure', before=(*as_root, 'unshare', '-U')))

    def test_a_shop_of_two_hosts_is_not_taken_for_a_move(self):
        self.host('add', 'b.test')
        self.apply()
        self.assertIn('b.test is a host of the shop already', self.host('replace', 'a.test', 'b.test', status=1))

    def test_tls_leaves_the_public_listener_plain(self):
        self.config.write_text(self.config.read_text().split('[tls]')[0] + '[frontend]\npublic = 0.0.0.0:8080\n')
        self.host('tls')
        self.assertRegex((self.top / 'bookstored.conf').read_text(), r'(?s)public-tls = no\n.*\[tls\]')

    def test_another_domain_changes_the_links_in_mails(self):
        with self.config.open('a') as config:
            config.write('[frontend]\npublic = 127.0.0.1:8081\npublic-tls = no\nclient-header = X-Forwarded-For\n'
                         '[checkout]\nurl = https://books.example\n')
        self.assertRegex('\n'.join(self.host('entrance', '--domain=books.example')),
                         '(?s)systemctl restart.*entrance on')
        self.assertIn('delivery = pickup 0', (self.top / 'bookstored.conf').read_text())
        self.apply()
        shutil.copytree(self.top / 'a.test', self.etc, dirs_exist_ok=True)
        self.assertIn('systemctl restart', self.host('entrance', '--domain=pages.example')[-2])
        self.assertIn('url = https://pages.example\n', (self.top / 'bookstored.conf').read_text())

    def test_refusals(self):
        for arguments, status, reason in ((('add', 'a.test'), 1, 'already'),
                                          (('add', 'localhost'), 1, 'cannot reach'),
                                          (('add', 'b;reboot'), 2, 'name or IP address'),
                                          (('add', 'b.test', '--roles=cashier'), 2, 'allowed are catalog'),
                                          (('add',), 2, 'allowed is add NAME'),
                                          (('tls', '--roles=order'), 2, 'not allowed with host tls'),
                                          (('upgrade', 'missing.deb'), 2, 'no such file'),
                                          (('replace', 'b.test'), 1, 'not a host of the shop'),
                                          (('remove', 'b.test'), 1, 'not a host of the shop'),
                                          (('remove', 'a.test'), 1, 'would be left')):
            with self.subTest(arguments):
                self.assertIn(reason, self.host(*arguments, status=status))
        self.assertFalse((self.top / 'bookstored.conf').exists())

        self.assertEqual(self.host('add', 'b.test'), self.host('add', 'b.test'))
        self.assertIn('has a change that', self.host('add', 'c.test', status=1))
        self.apply()
        for folder in (self.top, self.etc):
            (folder / 'ca-key.pem').unlink()
        self.assertIn('c.test needs a certificate', self.host('add', 'c.test', status=1))
        (self.top / 'b.test').rename(self.top / 'c.test')
        self.host('add', 'c.test')

        shutil.rmtree(self.top)
        subprocess.run([BIN / 'bookstorectl', 'init', 'z.test'], cwd=self.folder, check=True,
                       stdout=subprocess.DEVNULL)
        self.assertIn('another shop', self.host('add', 'c.test', status=1))
        self.config.write_text(self.config.read_text() + '[order]\n' + 126 * 'replica = retired\n')
        self.assertIn('more than 128', self.host('add', 'c.test', status=1))


class RunningShop(HostTest):
    def reload(self):
        self.apply()
        for process in self.shop.processes.values():
            if process.running():
                process.signal(signal.SIGHUP)

    def test_a_shop_moves_to_another_host_and_is_restored_there(self):
        self.shop = self.enterContext(Shop(1, 1, 1, settings=QUICK_ELECTIONS))
        self.folder, self.config = self.shop.folder, self.shop.config
        self.shop.start()
        order = self.shop.bought((1, 1), key='on-the-first-host')
        self.ctl('host', 'wait')
        for process in self.shop.processes.values():
            process.kill()
            process.start()
        first_file, first = self.config.read_text(), list(self.shop.processes.values())
        self.ctl(f'--timeout={TIMEOUT_S}', 'host', 'add', '127.0.0.2')
        self.assertEqual('', self.warnings)     # although the groups had no leaders yet
        self.reload()
        wait_until(lambda: 'is changing' in self.ctl('host', 'wait', '--wait=0.01', status=1), what='the change')
        self.assertIn('another change is not complete', self.ctl('host', 'add', '127.0.0.3', status=1))

        host = types.SimpleNamespace(address='127.0.0.2', inside=lambda launch: launch())
        second = [Process(self.shop, role, 1, self.shop[role, 0].port, host) for role in ROLES]
        for process in second:
            self.shop.processes[process.role, 1] = process
            process.start()
        self.assertIn('127.0.0.1, 127.0.0.2', self.ctl('host', 'wait'))

        shutil.rmtree(self.folder / 'bookstore')
        self.config = self.folder / 'outdated.conf'
        self.config.write_text(first_file)
        self.assertIn('is outdated', self.ctl('host', 'add', '127.0.0.3', status=1))
        self.config = self.shop.config

        self.ctl('host', 'remove', '127.0.0.1')
        self.reload()
        self.assertEqual('The shop runs on 127.0.0.2.\n', self.ctl('host', 'wait'))
        for process in first:
            process.kill()
        self.assertEqual(order, self.shop.bought((1, 1), key='on-the-first-host', frontend=1))

        self.ctl('backup', 'moved.shop')
        for process in second:
            process.kill()
        self.assertIn('retired', self.ctl('restore', 'moved.shop', 'empty', '--role=order', '--id=0', status=2))
        self.assertIn('order-1: restored', self.ctl('restore', 'moved.shop', self.folder, '--host=127.0.0.2'))
        for process in second:
            process.start()
        wait_until(lambda: all(process.ready() for process in second), what='the restored shop')
        self.assertEqual(order, self.shop.bought((1, 1), key='on-the-first-host', frontend=1))


if __name__ == '__main__':
    unittest.main()
