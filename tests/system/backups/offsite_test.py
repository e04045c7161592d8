"""Backups in a restic repository, which is a folder here. offsite_servers_test.py has other repositories."""
import http.server
import json
import os
import shutil
import subprocess
import threading
import unittest
from unittest import mock

from support.following import BOOKS, CHECKOUT, check_out, destroy, restore
from support.mail_server import PASSWORD, USER, MailServer
from support.restic import NEWER_TOOLS, SECRET, make_repository
from support.shop import BIN, QUICK_ELECTIONS, TIMEOUT_S, Shop, free_ports, wait_until


@unittest.skipUnless(shutil.which('restic') and MailServer.installed(), 'restic or python3-aiosmtpd is not installed')
class OffsiteTest(unittest.TestCase):
    tools = None    # a folder before PATH

    def setUp(self):
        if self.tools == '':
            self.skipTest('NEWER_TOOLS is not set')
        if self.tools:
            self.enterContext(mock.patch.dict(os.environ, PATH=f"{self.tools}:{os.environ['PATH']}"))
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
        make_repository(self.repository)
        self.offsite = f'--offsite={self.repository}'

    def ctl(self, *arguments, status=0, config=True, before=(), **environment):
        where = f'--config={self.shop.config}' if config else f'--endpoints={self.shop.frontend().address}'
        done = subprocess.run([*before, BIN / 'bookstorectl', where, *arguments], stdin=subprocess.DEVNULL, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=3 * TIMEOUT_S,
                              cwd=self.shop.folder, env={**os.environ, **environment})
        if status is not None:
            self.assertEqual(status, done.returncode, done.stdout)
        for secret in (SECRET, PASSWORD, 'the-token'):
            self.assertNotIn(secret, done.stdout)
        return done.stdout

    def night(self, *options, **more):
        return self.ctl('backup', '--daily', '--again', self.backups, self.offsite, *options,
                        **{'RESTIC_PASSWORD': SECRET, **more})

    def verify(self, *options, **more):
        return self.ctl('verify', self.offsite, *options, **{'RESTIC_PASSWORD': SECRET, **more})

    def start_restic(self, *words, **more):
        return subprocess.Popen(['restic', '--no-cache', '--quiet', f'--repo={self.repository}', *words],
                                env={**os.environ, 'RESTIC_PASSWORD': SECRET}, **more)

    def restic(self, *words):
        process = self.start_restic(*words, stdout=subprocess.PIPE)
        output, _ = process.communicate(timeout=TIMEOUT_S)
        self.assertEqual(0, process.returncode)
        return output

    def snapshots(self):
        return sorted(json.loads(self.restic('snapshots', '--json', '--no-lock')), key=lambda one: one['time'])

    def add_snapshot(self, day, like):
        self.restic('backup', f'--time={day} 04:00:00', '--tag=' + ','.join(like['tags']), self.password)

    def locks(self):
        return set(self.repository.glob('locks/' + 64 * '?'))

    def set_up(self, **more):
        self.shop.config = self.shop.config.rename(self.shop.folder / 'bookstored.conf')
        return self.ctl('setup', f'--folder={self.shop.folder}', self.offsite, RESTIC_PASSWORD=SECRET, **more)

    def backup_check(self):
        checks = json.loads(self.ctl('--output=json', 'doctor', status=None))['checks']
        check, = (one for one in checks if one['check'] == 'backup')
        return [finding['code'] for finding in check['findings']], bool(check['hint'])


class Offsite(OffsiteTest):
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
        self.night()
        first, = self.snapshots()
        self.add_snapshot('2020-01-01', first)
        with self.start_restic('backup', '--stdin', stdin=subprocess.PIPE) as killed:
            wait_until(self.locks)
            killed.kill()
        empty = self.repository / 'locks' / (64 * '1')      # left by an interrupted upload
        empty.touch()
        self.assertIn('has a lock', self.night('--keep=1'))
        self.assertLessEqual(self.locks(), {empty})
        kept = self.snapshots()
        self.assertEqual((2, first['id']), (len(kept), kept[0]['id']))

        self.add_snapshot('2200-01-01', first)
        self.assertIn('2200-01-01, which is in the future', self.night(status=1))

    def test_the_lock_of_a_living_restic_stays(self):
        self.night()
        self.add_snapshot('2020-01-01', *self.snapshots())
        with self.start_restic('backup', '--stdin', stdin=subprocess.PIPE) as other:
            held = wait_until(self.locks)
            said = self.night('--keep=1')
            self.assertRegex(said, '(?s)stored off-site.*stay for now: another restic uses it')
            self.assertNotIn('removing it', said)
            self.assertEqual((held, 3), (self.locks(), len(self.snapshots())))
            self.assertEqual([], self.backup_check()[0])
            like = self.snapshots()[0]
            for day in range(2, 9):
                self.add_snapshot(f'2020-01-0{day}', like)
            self.assertIn('still has the backups of', self.night('--keep=1', status=1))
            self.assertEqual(['offsite-failed'], self.backup_check()[0])
            other.communicate(b'its data', timeout=TIMEOUT_S)
        self.restic('check', '--read-data')

    def test_a_night_waits_for_an_exclusive_lock_and_gives_up(self):
        os.mkfifo(self.backups / 'never-written')
        with self.start_restic('key', 'passwd', f'--new-password-file={self.backups}/never-written') as other:
            held = wait_until(self.locks)
            said = self.night('--wait=0.2', status=None)
            other.kill()
        self.assertIn('another restic has locked', said)
        self.assertEqual((held, []), (self.locks(), self.snapshots()))

    def test_a_former_host_displaces_nothing(self):
        shop = self.shop
        self.ctl('backup', 'early.shop')
        for name in ('one', 'two'):
            check_out(shop, name)
        self.night()
        for process in shop.processes.values():
            process.kill()
            shutil.copytree(process.data, f'{process.data}.former')
        restore(shop, shop.folder / 'early.shop')
        shop.start()
        check_out(shop, 'of-the-living-shop')
        self.night()
        former, living = self.snapshots()

        destroy(shop)
        for process in shop.processes.values():
            os.rename(f'{process.data}.former', process.data)
        shop.start()
        self.assertRegex(self.night(status=1), f"restored elsewhere.* restic forget {living['short_id']}\\. ")
        self.assertIn('this is a former host', self.server.mails('staff@books.example')[-1].get_content())
        self.assertEqual([former, living], self.snapshots())

        # A former host of release 0.5.0 is not refused.
        tags = [tag for tag in former['tags'] if not tag.startswith(('generation', 'journal'))]
        self.restic('backup', '--tag=' + ','.join(tags), self.password)
        self.assertRegex(self.verify(), '(?s)passing over the later snapshot.* 1 orders')
        self.assertIn(' 2 orders', self.verify(f"--snapshot={former['short_id']}"))
        self.assertIn(' 1 orders', self.verify(f"--snapshot={living['time'][:10]}"))
        self.assertIn(living['short_id'], self.verify('--snapshot=2020-01-01', status=1))

    def test_a_host_that_has_gone_back_in_time_is_refused_but_an_overtaken_file_is_replaced(self):
        shop = self.shop
        self.night()
        for process in shop.processes.values():
            process.kill()
            shutil.copytree(process.data, f'{process.data}.earlier')
        shop.start()
        check_out(shop, 'reader')
        (shop.folder / 'other-host').mkdir()
        self.ctl('backup', '--daily', 'other-host', self.offsite, RESTIC_PASSWORD=SECRET)
        self.assertIn('x2.shop: stored off-site',
                      self.ctl('backup', '--daily', self.backups, self.offsite, RESTIC_PASSWORD=SECRET))
        destroy(shop)
        for process in shop.processes.values():
            os.rename(f'{process.data}.earlier', process.data)
        shop.start()
        self.assertIn('has newer changes than this shop', self.night(status=1))

    def test_an_older_snapshot_restores_with_the_files_of_backup_env(self):
        home = self.shop.folder / 'home'
        home.mkdir()
        (home / 'rclone.conf').write_text('[remote]\n')
        self.set_up(RCLONE_CONFIG=f'{home}/rclone.conf')
        shutil.rmtree(home)
        self.night()
        check_out(self.shop, 'reader')
        self.night()
        destroy(self.shop)
        said = self.ctl('restore', self.offsite, f"--snapshot={self.snapshots()[0]['short_id']}", home,
                        '--host=127.0.0.1', config=False, RESTIC_PASSWORD=SECRET)
        self.assertRegex(said, r'daily-[\d-]+\.shop, in the snapshot')
        settings = dict(line.replace('"', '').split('=') for line in (home / 'backup.env').read_text().splitlines())
        self.assertEqual(str(self.repository), settings['OFFSITE'])
        copy, = home.glob('*rclone.conf')
        self.assertEqual((str(copy), '[remote]\n'), (settings['RCLONE_CONFIG'], copy.read_text()))

    def packs_of(self, action):
        """The packs with the contents of files that `action` stores."""
        before = set(self.repository.glob('data/*/*'))
        action()
        trees = {pack['id'] for index in self.restic('list', 'index').decode().split()
                 for pack in json.loads(self.restic('cat', 'index', index))['packs']
                 if pack['blobs'][0]['type'] == 'tree'}
        return [pack for pack in set(self.repository.glob('data/*/*')) - before if pack.name not in trees]

    def test_a_night_stores_again_what_the_repository_has_lost(self):
        for pack in self.packs_of(self.night):
            pack.unlink()
        self.assertRegex(self.night(), '(?s)repairing the repository.*stored off-site')
        self.assertIn('clean', self.verify())

    def test_a_damaged_snapshot_is_not_replaced_in_silence(self):
        self.night()
        check_out(self.shop, 'reader')
        self.password.write_text('a new password')
        for pack in self.packs_of(lambda: self.restic('backup', self.password)):
            self.night()
            pack.chmod(0o600)
            pack.write_bytes(bytes(pack.stat().st_size))
        whole, _, damaged = (one['short_id'] for one in self.snapshots())
        destroy(self.shop)
        command = 'restore', self.offsite, 'new', '--host=127.0.0.1'
        self.assertRegex(self.ctl(*command, config=False, status=1, RESTIC_PASSWORD=SECRET),
                         f'(?s)The newest whole snapshot is {whole}.*Only secret files are lost.*{damaged}')
        self.assertFalse((self.shop.folder / 'new').exists())
        said = self.ctl(*command, f'--snapshot={damaged}', config=False, RESTIC_PASSWORD=SECRET)
        self.assertRegex(said, '(?s)mail.password-file is missing.*order-0: restored')

    def test_a_full_temporary_folder_is_named(self):
        self.night()
        small = self.shop.folder / 'small'
        small.mkdir()
        mount = 'mount -t tmpfs -o size=8k none $TMPDIR && exec "$@"'
        said = self.verify(status=1, TMPDIR=str(small), before=('unshare', '-rm', 'sh', '-c', mount, '-'))
        self.assertIn(f'is whole, but could not be fetched into the temporary folder {small}', said)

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


class NewerRestic(Offsite):
    tools = NEWER_TOOLS
    # These do not depend on restic's release.
    test_a_malformed_ping_url_is_not_shown = test_setup_keeps_settings_that_work = None
    test_missing_and_exposed_secrets_fail_after_the_snapshot_is_stored = None
    test_a_host_that_has_gone_back_in_time_is_refused_but_an_overtaken_file_is_replaced = None


if __name__ == '__main__':
    unittest.main()
