"""`backup --daily`, which the timer of each host runs, and `restore --host`. tests/hosts runs both with systemd."""
import datetime
import json
import os
import subprocess
import types
import unittest

from support.http import request
from support.mail_server import MailServer
from support.shop import BIN, TIMEOUT_S, Shop, free_ports

# A zone in which it is about noon, so that no test runs at midnight.
NOW = datetime.datetime.now(datetime.timezone.utc)
ENVIRONMENT = {**os.environ, 'TZ': f'NOON{NOW.hour - 12:+}'}
TODAY = f'daily-{NOW:%F}'


class DailyTest(unittest.TestCase):
    def start_ctl(self, *arguments):
        command = [BIN / 'bookstorectl', f'--config={self.shop.config}', *arguments]
        process = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                                     text=True, env=ENVIRONMENT))
        self.addCleanup(process.kill)
        return process

    def ctl(self, *arguments, status=0):
        process = self.start_ctl(*arguments)
        said, _ = process.communicate(timeout=TIMEOUT_S)
        self.assertEqual(status, process.returncode, said)
        return said

    def folder(self, name, *files):
        folder = self.shop.folder / name
        folder.mkdir()
        for file in files:
            (folder / file).touch()
        return folder

    def assert_files(self, folder, *names):
        self.assertEqual(sorted(names), sorted(file.name for file in folder.iterdir()))

    def report(self, step):
        self.assertEqual(204, request(self.shop['order', 0].address, 'POST', f'/v1/backup-{step}').status)


class Daily(DailyTest):
    def open(self, replicas=1, **more):
        self.shop = self.enterContext(Shop(replicas, replicas, 1, **more))
        self.shop.start()

    def test_one_host_takes_the_backup_while_another_is_down_and_together_they_keep_the_number(self):
        self.open(replicas=3)
        for role in ('catalog', 'order'):
            self.shop.kill(role, 0)
        self.shop.bought((1, 1))
        others = ('2020-01-01.shop', 'daily-2020-01-01.shop.gz', 'daily-2999-01-01.shop')
        first = self.folder('first', 'daily-2020-01-01.shop', 'daily-2020-01-02.elsewhere', *others)
        second = self.folder('second', 'daily-2020-01-01.elsewhere', 'daily-2020-01-02.shop')
        for name in ('backup.partial-killed', 'backup.partial-running'):
            (first / name).mkdir()
        os.utime(first / 'backup.partial-killed', (0, NOW.timestamp() - 13 * 3600))

        self.assertIn('verified', self.ctl('backup', '--daily', '--keep=2', first))
        for folder in (second, first):
            self.assertIn('already', self.ctl('backup', '--daily', '--keep=2', folder))
        self.assert_files(first, f'{TODAY}.shop', 'daily-2020-01-02.elsewhere', 'backup.partial-running', *others)
        self.assert_files(second, f'{TODAY}.elsewhere', 'daily-2020-01-02.shop')
        self.assertIn('sound', self.ctl('verify', first / f'{TODAY}.shop'))

    def test_thirty_nights_with_other_backups_in_between_leave_the_kept_number(self):
        self.open()
        folder = self.folder('backups')
        for night in range(1, 31):
            for role in ('catalog', 'order'):
                for mark in (self.shop[role, 0].data / role).glob('last-daily'):
                    os.utime(mark, (0, NOW.timestamp() - 24 * 3600))
            self.ctl('backup', self.shop.folder / f'own-{night}.shop')
            self.assertIn('verified', self.ctl('backup', '--daily', '--keep=7', folder))
            (folder / f'{TODAY}.shop').rename(folder / f'daily-2020-01-{night:02}.shop')
        self.assert_files(folder, *(f'daily-2020-01-{night}.shop' for night in range(24, 31)))

    def test_only_a_new_file_removes_an_old_one(self):
        self.open()
        self.ctl('backup', '--daily', self.folder('elsewhere'))
        folder = self.folder('backups', 'daily-2020-01-01.shop', 'daily-2020-01-02.shop')
        self.ctl('backup', '--daily', '--keep=2', folder)
        self.assert_files(folder, 'daily-2020-01-02.shop', f'{TODAY}.shop')

    def test_a_backup_by_hand_is_taken_although_the_day_has_one(self):
        self.open()
        folder = self.folder('backups', 'daily-2020-01-01.shop', 'daily-2020-01-01x2.shop', 'daily-2020-01-02.shop')
        for _ in range(3):
            self.assertIn('verified', self.ctl('backup', '--daily', '--again', '--keep=2', folder))
        self.assert_files(folder, 'daily-2020-01-02.shop', f'{TODAY}.shop', f'{TODAY}x2.shop', f'{TODAY}x3.shop')

    def test_a_host_waits_for_a_backup_that_another_has_begun(self):
        self.open()
        self.report('begun')
        folder = self.folder('backups')
        waiting = self.start_ctl('backup', '--daily', folder)
        self.assertIn('waiting', waiting.stdout.readline())
        self.report('reports/daily')
        self.assertEqual(0, waiting.wait(TIMEOUT_S))
        self.assert_files(folder, f'{TODAY}.elsewhere')

    def test_a_host_takes_over_a_backup_that_is_not_completed_and_yesterdays_does_not_count(self):
        self.open()
        self.report('reports/daily')
        os.utime(self.shop['order', 0].data / 'order' / 'last-daily', (0, NOW.timestamp() - 14 * 3600))
        self.report('begun')    # reads both times again
        folder = self.folder('backups')
        self.ctl('backup', '--daily', '--wait=0.5', folder)
        self.assert_files(folder, f'{TODAY}.shop')

    def test_the_commands_of_a_host_show_its_certificate_to_a_shop_that_requires_one(self):
        self.open(tls=True, credentials=True, more_tls='client-cert-auth = yes\n')
        self.assertIn('verified', self.ctl('backup', '--daily', '--wait=0.01', self.folder('backups')))
        self.assertIn('The shop runs on', self.ctl('host', 'wait'))
        self.ctl('setup', '--offsite=none', f'--folder={self.folder("etc", "bookstored.conf")}')
        refusal = self.ctl('restore', 'not-read', self.folder('data'), '--host=127.0.0.1', status=1)
        self.assertIn('still serves', refusal)

    def test_a_backup_without_room_removes_nothing_and_alerts_the_staff(self):
        if not MailServer.installed():
            self.skipTest('python3-aiosmtpd is not installed')
        self.open()
        self.shop.make_certificates()
        server = MailServer(self.shop.folder, *free_ports(1))
        self.addCleanup(server.stop)
        server.start('none')
        with self.shop.config.open('a') as config:  # the running processes do not read it
            config.write(f'[storage]\nreserve-mb = 1048576\n[mail]\nserver = smtp://127.0.0.1:{server.port}\n'
                         'from = shop@books.example\nstaff = staff@books.example\n')
        old = ('daily-2020-01-01.shop', 'daily-2020-01-02.shop')
        folder = self.folder('backups', *old)
        said = self.ctl('backup', '--daily', '--keep=1', '--wait=0.01', folder, status=1)
        self.assertEqual(3, said.count('no room for a backup'), said)
        self.assert_files(folder, *old)
        mail, = server.mails('staff@books.example')
        self.assertIn('The daily backup has failed', mail['Subject'])
        self.assertIn('no room for a backup', mail.get_content())
        metrics = self.shop['order', 0].get('/metrics').text    # as BookstoredBackupFailed needs them
        self.assertRegex(metrics, r'\nbookstored_backup_attempt_timestamp_seconds\S* [1-9]')
        self.assertRegex(metrics, r'\nbookstored_backup_timestamp_seconds\S* 0\n')

    def test_bad_usage(self):
        self.shop = self.enterContext(Shop(1, 1, 1))
        for arguments, complaint in ((('backup', '--daily', '--keep=0', 'x'), 'from 1 to 10000'),
                                     (('backup', '--daily', '--keep=10001', 'x'), 'from 1 to 10000'),
                                     (('backup', '--daily', '-'), 'a folder'),
                                     (('backup', '--keep=3', 'x'), 'only with --daily'),
                                     (('restore', 'x', 'y', '--host=other'), 'allowed are 127.0.0.1'),
                                     (('restore', 'x', 'y', '--host=127.0.0.1', '--role=order'), 'without --role'),
                                     (('restore', 'x', '--role=order'), 'an argument is missing')):
            with self.subTest(arguments):
                self.assertIn(complaint, self.ctl(*arguments, status=2))


class RestoreHosts(DailyTest):
    def setUp(self):
        """Two hosts, so that the first frontend has data, too."""
        self.shop = self.enterContext(Shop(2, 2, 2))
        text = self.shop.config.read_text()
        for process in self.shop.processes.values():
            if process.id == 1:
                process.host = types.SimpleNamespace(address='127.0.0.2', inside=lambda launch: launch())
                text = text.replace(f'127.0.0.1:{process.port}', process.address)
        self.shop.config.write_text(text)
        self.shop.start()

    def restore(self, host, file, status=0):
        return self.ctl('--output=json', 'restore', file, self.shop.folder, f'--host=127.0.0.{host}', status=status)

    def test_one_command_on_each_host_takes_a_stopped_shop_back_to_its_backup(self):
        file, damaged = self.shop.folder / 'night.shop', self.shop.folder / 'damaged.shop'
        saved = self.shop.bought((1, 1), key='before-the-backup')
        self.ctl('backup', file)
        damaged.write_bytes(file.read_bytes().replace(b'before-the-backup', b'Before-the-backup'))
        stock = self.shop.get('/v1/books/1').json()['stock']
        self.shop.bought((1, 1))

        self.assertIn('still serves', self.restore(1, file, status=1))
        self.assertIn('used by process', self.restore(2, file, status=1))
        for process in self.shop.processes.values():
            process.kill()
        self.assertIn('damaged.shop', self.restore(1, damaged, status=1))
        self.assertEqual([], list(self.shop.folder.glob('*.before-*')))

        first, second = json.loads(self.restore(1, file)), json.loads(self.restore(2, 'not-read'))
        self.assertEqual((['catalog-0', 'order-0'], ['frontend-0']), (first['restored'], first['empty']))
        self.assertEqual(([], ['catalog-1', 'order-1', 'frontend-1']), (second['restored'], second['empty']))
        self.assertIn('clean', self.ctl('verify', first['moved'][0]))
        self.assertEqual([], list(self.shop.folder.glob('*.restoring')))
        self.shop.start()
        self.assertEqual(saved, self.shop.bought((1, 1), key='before-the-backup'))
        self.assertEqual(stock, self.shop.get('/v1/books/1').json()['stock'])


if __name__ == '__main__':
    unittest.main()
