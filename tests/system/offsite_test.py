"""Backups in a restic repository, which is a folder here. tests/hosts/offsite_test.py uses S3 and systemd."""
import http.server
import json
import os
import shutil
import subprocess
import threading
import unittest

from support.following import BOOKS, CHECKOUT, check_out, destroy
from support.mail_server import PASSWORD, USER, MailServer
from support.shop import BIN, QUICK_ELECTIONS, TIMEOUT_S, Shop, free_ports, wait_until

SECRET = 'the "password" of $HOME'


@unittest.skipUnless(shutil.which('restic') and MailServer.installed(), 'restic or python3-aiosmtpd is not installed')
class Offsite(unittest.TestCase):
    def setUp(self):
        self.shop = shop = self.enterContext(Shop(1, 1, 1, CHECKOUT + QUICK_ELECTIONS, books=BOOKS, credentials=True))
        shop.make_certificates()
        self.server = MailServer(shop.folder, *free_ports(1))
        self.addCleanup(self.server.stop)
        self.server.start()
        self.password = shop._write_private('mail-password', PASSWORD)
        with shop.config.open('a') as config:
            config.write(f'[mail]\nserver = smtp://127.0.0.1:{self.server.port}\nfrom = shop@books.example\n'
                         f'staff = staff@books.example\nuser = {USER}\npassword-file = {self.password}\n'
                         f'ca-file = {shop.folder}/ca.pem\n[monitor]\nping-url = http://127.0.0.1:1/the-token\n')
        shop.start()
        self.repository, self.backups = shop.folder / 'repository', shop.folder / 'backups'
        self.backups.mkdir()
        self.offsite = f'--offsite={self.repository}'

    def ctl(self, *arguments, status=0, config=True, **environment):
        where = f'--config={self.shop.config}' if config else f'--endpoints={self.shop.frontend().address}'
        done = subprocess.run([BIN / 'bookstorectl', where, *arguments], stdin=subprocess.DEVNULL, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=3 * TIMEOUT_S,
                              cwd=self.shop.folder, env={**os.environ, **environment})
        if status is not None:
            self.assertEqual(status, done.returncode, done.stdout)
        for secret in (SECRET, PASSWORD, 'the-token'):
            self.assertNotIn(secret, done.stdout)
        return done.stdout

    def backup_check(self):
        checks = json.loads(self.ctl('--output=json', 'doctor', status=None))['checks']
        check, = (one for one in checks if one['check'] == 'backup')
        return [finding['code'] for finding in check['findings']], bool(check['hint'])

    def test_the_repository_alone_restores_the_shop_with_its_secrets(self):
        shop = self.shop
        order = check_out(shop, 'reader').json()['order']
        shop.config = shop.config.rename(shop.folder / 'bookstored.conf')
        (shop.folder / 'backup.env').write_text('KEEP=3\n')
        self.assertIn('Keep the password', self.ctl('setup', f'--folder={shop.folder}', self.offsite,
                                                    RESTIC_PASSWORD=SECRET))
        self.ctl('backup', shop.folder / 'own.shop')
        self.assertEqual(([], True), self.backup_check())
        self.assertIn('stored off-site', self.ctl('backup', '--daily', self.backups, OFFSITE=str(self.repository)))
        self.assertEqual(([], False), self.backup_check())
        destroy(shop)
        shutil.rmtree(self.backups)
        for file in (shop.config, self.password, shop.folder / 'backup.env', shop.folder / 'offsite-password'):
            file.unlink()

        self.assertIn('needs a password', self.ctl('verify', self.offsite, config=False, status=1))
        said = self.ctl('restore', self.offsite, shop.folder, '--host=127.0.0.1', config=False, RESTIC_PASSWORD=SECRET)
        self.assertNotIn('is missing', said)
        self.assertEqual(PASSWORD, self.password.read_text().strip())
        self.assertIn('KEEP=3', (shop.folder / 'backup.env').read_text())
        self.assertIn('1 orders', self.ctl('verify', self.offsite))     # with the restored password
        shop.credential = {'Authorization': f'Bearer {shop.secret_file.read_text().strip()}'}
        shop.start()
        staff = {'Authorization': f'Bearer {shop.admin_secret_file.read_text().split()[1]}'}
        self.assertEqual(890, shop.get(f'/v1/orders/{order}', headers=staff).json()['total'])

    def test_a_failure_keeps_the_local_file_and_is_told(self):
        daily = 'backup', '--daily', self.backups, self.offsite
        self.ctl(*daily, RESTIC_PASSWORD=SECRET)
        said = self.ctl(*daily, '--again', status=1, RESTIC_PASSWORD='another')
        self.assertIn('the password is not that of the repository', said)
        self.assertEqual(2, len(list(self.backups.glob('*.shop'))))
        mail, = self.server.mails('staff@books.example')
        self.assertIn('the backup is on this host, but cannot open the off-site repository', mail.get_content())
        self.assertEqual(['offsite-failed'], self.backup_check()[0])
        self.ctl(*daily, RESTIC_PASSWORD=SECRET)
        self.assertEqual([], self.backup_check()[0])
        self.assertEqual(2, len(list((self.repository / 'snapshots').iterdir())))

        self.assertIn('apt-get install restic', self.ctl(*daily, status=1, RESTIC_PASSWORD=SECRET, PATH='/nowhere'))
        destroy(self.shop)
        self.shop.start()
        shutil.rmtree(self.backups)
        self.backups.mkdir()
        self.assertIn('backups of another shop', self.ctl(*daily, status=1, RESTIC_PASSWORD=SECRET))

    def test_a_server_that_refuses_to_read_gets_no_new_repository(self):
        written = []

        class Refusing(http.server.BaseHTTPRequestHandler):
            def answer(self):
                if self.command not in ('GET', 'HEAD'):
                    written.append(self.path)
                body = b'<LocationConstraint/>' if 'location' in self.path else b''
                self.send_response(403 if self.command == 'HEAD' and self.path.endswith('/config') else 200)
                self.send_header('Content-Length', str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_GET = do_HEAD = do_PUT = do_POST = answer

        server = self.enterContext(http.server.ThreadingHTTPServer(('127.0.0.1', 0), Refusing))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        said = self.ctl('backup', '--daily', self.backups, f'--offsite=s3:http://127.0.0.1:{server.server_port}/shop',
                        status=1, RESTIC_PASSWORD=SECRET, AWS_ACCESS_KEY_ID='id', AWS_SECRET_ACCESS_KEY='key')
        self.assertIn('cannot open the off-site repository: the server refuses the access key', said)
        self.assertEqual([], written)

    def test_missing_and_exposed_secrets_fail_after_the_snapshot_is_stored(self):
        settings = self.shop.folder / 'backup.env'
        settings.write_text(f'RESTIC_PASSWORD_FILE={self.backups}/gone\nAWS_SECRET_ACCESS_KEY=key\n')
        settings.chmod(0o644)
        said = self.ctl('backup', '--daily', self.backups, self.offsite, status=1, RESTIC_PASSWORD=SECRET)
        self.assertIn(f'lacks {self.backups}/gone', said)
        self.assertIn(f'chmod o-r {settings}', said)
        self.assertEqual(1, len(list((self.repository / 'snapshots').iterdir())))
        self.assertEqual(1, len(self.server.mails('staff@books.example')))
        self.assertEqual(['offsite-failed'], self.backup_check()[0])

    def test_setup_keeps_settings_that_work(self):
        folder = self.shop.folder
        self.shop.config = self.shop.config.rename(folder / 'bookstored.conf')
        setup, settings = ('setup', f'--folder={folder}', self.offsite), folder / 'backup.env'
        own = self.shop._write_private('own-password', SECRET)
        settings.write_text(f'RESTIC_PASSWORD_FILE={own}\n')
        self.assertIn(f'Keep the password in {own}', self.ctl(*setup))
        self.ctl('backup', '--daily', self.backups, self.offsite)
        self.ctl(*setup, RESTIC_PASSWORD=SECRET)
        before = settings.read_text()
        self.assertRegex(self.ctl(*setup, status=1, RESTIC_PASSWORD='mistyped', AWS_ACCESS_KEY_ID='another'),
                         '(?s)password is not that of the repository.*former off-site settings stay')
        self.ctl(*setup, status=2, RESTIC_PASSWORD_COMMAND='true')
        self.assertEqual((before, SECRET + '\n'), (settings.read_text(), (folder / 'offsite-password').read_text()))

    def test_a_night_removes_a_stale_lock_and_old_snapshots(self):
        environment = {'RESTIC_PASSWORD': SECRET, 'RESTIC_REPOSITORY': str(self.repository)}
        daily = 'backup', '--daily', '--keep=1', self.backups, self.offsite
        restic = 'restic', '--no-cache', '--quiet'

        def run(*words):
            return subprocess.check_output([*restic, *words], env=os.environ | environment, timeout=TIMEOUT_S)

        self.assertIn('a new one was created', self.ctl(*daily, **environment))
        first, = json.loads(run('snapshots', '--json', '--no-lock'))
        run('backup', '--time=2020-01-01 04:00:00', '--tag=' + ','.join(first['tags']), self.password)
        with subprocess.Popen([*restic, 'backup', '--stdin'], stdin=subprocess.PIPE,
                              env=os.environ | environment) as killed:
            wait_until(lambda: list(self.repository.glob('locks/' + 64 * '?')))
            killed.kill()
        self.assertIn('has a lock', self.ctl(*daily, **environment))
        self.assertEqual([], list(self.repository.glob('locks/*')))
        kept = json.loads(run('snapshots', '--json', '--no-lock'))
        self.assertEqual((2, first['id']), (len(kept), min(kept, key=lambda one: one['time'])['id']))

        run('backup', '--time=2200-01-01 04:00:00', '--tag=' + ','.join(first['tags']), self.password)
        for words in (daily, ('verify', self.offsite)):
            self.assertIn('2200-01-01, which is in the future', self.ctl(*words, status=1, **environment))

    def test_a_backup_that_builds_on_damaged_pieces_fails(self):
        daily = 'backup', '--daily', self.backups, self.offsite
        self.ctl(*daily, RESTIC_PASSWORD=SECRET)
        pack = max(self.repository.glob('data/*/*'), key=lambda file: file.stat().st_size)
        pack.chmod(0o600)
        pack.write_bytes(bytes(byte ^ 1 for byte in pack.read_bytes()))
        self.assertIn('it is damaged', self.ctl(*daily, status=1, RESTIC_PASSWORD=SECRET))

    def test_a_restic_that_hangs_is_stopped_and_told(self):
        os.mkfifo(self.backups / 'never-written')
        self.ctl('backup', '--daily', self.backups, self.offsite, status=1, OFFSITE_SECONDS='1',
                 RESTIC_PASSWORD_FILE=str(self.backups / 'never-written'))
        mail, = self.server.mails('staff@books.example')
        self.assertIn('took longer than OFFSITE_SECONDS', mail.get_content())

    def test_a_malformed_ping_url_is_not_shown(self):
        self.shop.config.write_text(self.shop.config.read_text().replace('ping-url = http:', 'ping-url = htp:'))
        self.assertIn('ping-url = (not shown): allowed is', self.ctl('backup', '--daily', self.backups, status=2))


if __name__ == '__main__':
    unittest.main()
