"""A backup restores a shop without any other file, and a follower outlives the hosts that it first knew."""
import datetime
import http.server
import json
import shutil
import socket
import subprocess
import threading
import unittest
from pathlib import Path

from support.following import BOOKS, CHECKOUT, Follower, check_out, ctl, destroy, restore
from support.mail_server import PASSWORD, USER, MailServer
from support.releases import RELEASES
from support.shop import BIN, QUICK_ELECTIONS, TIMEOUT_S, Shop, free_ports, long_test, wait_until


def copy_all(shop, source, target):
    for process in shop.processes.values():
        process.kill()
    for process in shop.processes.values():
        shutil.rmtree(f'{process.data}{target}', ignore_errors=True)
        shutil.copytree(f'{process.data}{source}', f'{process.data}{target}')
    shop.start()


class ShopTest(unittest.TestCase):
    def make_shop(self, orders=1, **more):
        self.shop = self.enterContext(Shop(1, orders, 1, CHECKOUT + QUICK_ELECTIONS, books=BOOKS,
                                           credentials=True, **more))
        return self.shop

    def configure(self, text):
        self.shop.config.write_text(self.shop.config.read_text() + text)

    def bare(self, *arguments, status=0):
        """Runs on a machine that knows no shop."""
        done = subprocess.run([BIN / 'bookstorectl', f'--endpoints={self.shop.frontend().address}', *arguments],
                              cwd=self.shop.folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=3 * TIMEOUT_S)
        self.assertEqual(status, done.returncode, done.stdout)
        return done.stdout

    def follow(self, config=None):
        self.follower = self.enterContext(Follower(self.shop, config=config))
        self.follower.wait_for('up to date')
        return self.follower

    def wait_orders(self, number, orders):
        wait_until(lambda: any(f'{number:06}-' in line and f' {orders} orders' in line for line in
                               ctl(self.shop, 'verify', self.follower.folder, status=None).splitlines()),
                   what='the orders')

    def wait_finding(self, words, present=True):
        wait_until(lambda: (words in ctl(self.shop, 'doctor', status=None)) == present, what=words)


class BareHosts(ShopTest):
    def test_a_backup_alone_gives_the_same_shop_with_new_secrets(self):
        shop = self.make_shop()
        unused = self.enterContext(socket.create_server(('127.0.0.1', 0))).getsockname()[1]
        secrets = {'key': 'sk_test_secret1', 'events': 'whsec_secret2', 'password': 'secret3',
                   'hook': 'whsec_' + 32 * 'A'}
        key, events, password, hook = (shop._write_private(*secret) for secret in secrets.items())
        self.configure(f'[stripe]\napi-url = http://127.0.0.1:{unused}\nsecret-key-file = {key}\n'
                       f'webhook-secret-file = {events}\n'
                       f'[mail]\nserver = smtp://127.0.0.1:{unused}\nfrom = shop@example.org\nuser = secret3\n'
                       f'password-file = {password}\n[webhook]\nendpoint = http://127.0.0.1:{unused} {hook}\n'
                       '[shop]\nname = "Books #1"\n')
        shop.start()
        order = check_out(shop, 'reader').json()['order']
        backup = shop.folder / 'night.shop'
        ctl(shop, 'backup', backup)
        former = shop.secret_file.read_text().strip()
        for secret in (*secrets.values(), former, shop.administrator['Authorization'].split()[1]):
            self.assertNotIn(secret.encode(), backup.read_bytes())
        destroy(shop)

        shop.config.write_text(shop.config.read_text().replace('currency = EUR', ''))
        self.assertIn('prices are in EUR', restore(shop, backup, status=1))
        self.assertFalse(shop['order', 0].data.exists())
        damaged = shop.folder / 'damaged.shop'
        damaged.write_bytes(backup.read_bytes().replace(b'["EUR"]', b'["USD"]'))
        self.assertIn('description', self.bare('verify', damaged, status=1))

        for file in (key, events, password, hook, shop.secret_file, shop.admin_secret_file, shop.config):
            file.unlink()
        said = self.bare('restore', backup, shop.folder, '--host=127.0.0.1')
        for name in ('stripe.secret-key-file', 'stripe.webhook-secret-file', 'mail.password-file', 'webhook.endpoint'):
            self.assertIn(f'{name} is missing', said)
        shop.config = shop.folder / 'bookstored.conf'
        self.assertNotEqual(former, shop.secret_file.read_text().strip())
        shop.credential = {'Authorization': f'Bearer {shop.secret_file.read_text().strip()}'}
        shop.start()
        staff = {'Authorization': f'Bearer {shop.admin_secret_file.read_text().split()[1]}'}
        self.assertEqual(890, shop.get(f'/v1/orders/{order}', headers=staff).json()['total'])
        shown = shop.get('/v1/shop').json()
        self.assertEqual(('EUR', 'Books #1'), (shown['currency'], shown['name']))

    def test_a_test_key_counts_as_missing_once_the_shop_is_live(self):
        shop = self.make_shop()
        unused = self.enterContext(socket.create_server(('127.0.0.1', 0))).getsockname()[1]
        key, events = shop._write_private('key', ''), shop._write_private('events', 'whsec_1')
        self.configure(f'[stripe]\napi-url = http://127.0.0.1:{unused}\nsecret-key-file = {key}\n'
                       f'webhook-secret-file = {events}\n')
        for mode in ('test', 'live'):
            key.write_text(f'sk_{mode}_1')
            shop.start()
            ctl(shop, 'backup', shop.folder / f'{mode}.shop')
            destroy(shop)
        for mode, own, is_kept in (('test', 'test', True), ('live', 'live', True), ('live', 'test', False)):
            key.write_text(f'sk_{own}_1')
            said = self.bare(f'--config={shop.config}', 'restore', f'{mode}.shop', '--hosts=shop-1')
            folder, = shop.folder.glob('bookstore/restore-*/localhost')
            for file in (key, events):
                self.assertEqual(is_kept, file.read_text() == (folder / file.name).read_text(), (mode, own))
            self.assertEqual(0 if is_kept else 2, said.count('is missing, because'))
            self.assertIn('former hosts (127.0.0.1) must not boot again', said)
            shutil.rmtree(folder.parent)

    def test_a_shop_on_loopback_stays_there_on_one_host_and_gets_tls_on_several(self):
        shop = self.make_shop()
        shop.start()
        ctl(shop, 'backup', shop.folder / 'night.shop')
        self.assertRegex(self.bare('restore', 'night.shop', '--hosts=new'), 'ssh root@new .*--host=localhost')
        config, = shop.folder.glob('bookstore/restore-*/localhost/bookstored.conf')
        self.assertEqual(3, config.read_text().count('replica = localhost:'))
        self.bare('restore', 'night.shop', '--hosts=new,other')
        config, = shop.folder.glob('bookstore/restore-*/other/bookstored.conf')
        self.assertIn('[tls]', config.read_text())
        self.assertIn('new-shop-needs-permit = yes', config.read_text())
        self.assertTrue((config.parent / 'ca-key.pem').exists())
        self.bare('restore', 'night.shop', '--hosts=new,other', '--no-tls')
        self.assertNotIn('[tls]', config.read_text())

    def test_three_hosts_get_their_files_from_a_stored_following_backup(self):
        """The shop of this backup ran on loopback, with TLS, an entrance and a password for mail."""
        shop = self.make_shop()
        command = ('--output=json', 'restore', RELEASES / 'described', '--hosts=shop-1,shop-2,shop-3')
        said = self.bare(*command)
        self.assertIn('mail.password-file is missing', said)
        commands = json.loads(said.splitlines()[-1])['commands']
        folder, = shop.folder.glob('bookstore/restore-*')
        files = {file.name: file.read_text() for file in (folder / 'shop-2').iterdir()}
        self.assertLessEqual({'ca.pem', 'cert.pem', 'key.pem', 'secret', 'admin-secret', 'keepalived.conf'}, set(files))
        self.assertIn('books.example', files['Caddyfile'])
        self.assertIn('currency = EUR', files['bookstored.conf'])
        self.assertEqual(9, files['bookstored.conf'].count('replica = shop-'))
        self.assertEqual(3, sum(line.endswith("entrance on'") for line in commands))
        check = folder / 'check.conf'
        check.write_text(files['bookstored.conf'].replace('/etc/bookstored', str(folder / 'shop-2')))
        subprocess.run([BIN / 'bookstored', f'--config={check}', '--check-config'], check=True, capture_output=True)

        self.assertEqual(said, self.bare(*command))
        for name in ('secret', 'bookstored.conf', 'key.pem'):
            self.assertEqual(files[name], (folder / 'shop-2' / name).read_text())
        rehearsal = self.bare(*command, '--rehearsal')
        self.assertEqual((3, 0), (rehearsal.count('--rehearsal'), rehearsal.count('entrance')))
        self.assertIn('1 orders', self.bare('verify', RELEASES / 'described'))
        older = RELEASES / 'level10' / 'backup.shop'
        self.assertIn('--config is missing', self.bare('restore', older, '--hosts=shop-1', status=2))

    def test_a_backup_goes_on_when_its_source_dies(self):
        shop = self.make_shop()
        shop.start()
        heartbeat = shop['catalog', 0].get('/heartbeat', headers=shop.credential).json() | {'leader': False}
        polls = []

        class Dying(http.server.BaseHTTPRequestHandler):
            """A preferred replica that begins a snapshot, and answers nothing afterwards."""

            def do_GET(self):
                if polls or self.path.startswith('/v1/backup/'):
                    polls.append(self.path)
                    return
                body = json.dumps(heartbeat if self.command == 'GET' else {'backup': 'name'}).encode()
                self.wfile.write(b'HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n' % len(body))
                self.wfile.write(body)

            do_POST = do_DELETE = do_GET

        server = self.enterContext(http.server.HTTPServer(('127.0.0.1', 0), Dying))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.configure(f'[catalog]\nreplica = 127.0.0.1:{server.server_port}\n')
        self.assertRegex(ctl(shop, 'backup', shop.folder / 'night.shop'), '(?s)beginning the backup again.*verified')


class Following(ShopTest):
    def test_a_follower_learns_the_members_and_the_authority_and_keeps_them(self):
        shop = self.make_shop(orders=3)
        shop.start()
        first = shop.folder / 'first.conf'
        first.write_text(''.join(line for line in shop.config.read_text().splitlines(keepends=True)
                                 if not any(shop['order', id_].address in line for id_ in (1, 2))))
        follower = self.follow(first)
        shop.make_certificates()
        wait_until((follower.folder / 'ca.pem').exists, what='the authority')
        follower.kill()
        shop.kill('order', 0)
        self.follow(first)
        check_out(shop, 'second')
        self.wait_orders(1, 1)

        for process in shop.processes.values():
            process.kill()
        self.configure('[tls]\n' + ''.join(f'{key}-file = {shop.folder}/{name}.pem\n' for key, name in
                                           (('cert', 'cert'), ('key', 'key'), ('trusted-ca', 'ca'))))
        for process in shop.processes.values():
            if process is not shop['order', 0]:
                process.start()
        description = follower.sets()[0] / 'description'
        wait_until(lambda: 'tls.cert-file' in description.read_text(), what='the new description')
        self.follower.kill()
        self.follow(first)

    def test_the_shop_remembers_its_follower_until_it_is_told_otherwise(self):
        shop = self.make_shop()
        shop.start()
        ctl(shop, 'backup', shop.folder / 'first.shop')       # doctor shows its summary only without findings
        self.follow()
        self.wait_finding('the following backup is up to')
        self.follower.kill()
        ctl(shop, 'backup', shop.folder / 'night.shop')
        destroy(shop)
        restore(shop, shop.folder / 'night.shop')      # no file of the former hosts is left
        shop.start()
        self.wait_finding('the following backup has stopped')
        ctl(shop, 'backup', '--unfollow')
        self.wait_finding('following backup', present=False)

    def test_an_erasure_that_a_snapshot_undoes_is_a_lost_change(self):
        shop = self.make_shop()
        shop.start()
        order = f"/v1/orders/{check_out(shop, 'first').json()['order']}"
        self.assertEqual(200, shop.post(f'{order}/cancellation', {}, headers=shop.administrator).status)
        copy_all(shop, '', '.snapshot')
        erased = shop.frontend().request('DELETE', f'{order}/customer?confirm=open-order', headers=shop.administrator)
        self.assertLess(erased.status, 300)
        follower = self.follow()
        copy_all(shop, '.snapshot', '')
        follower.wait_for('has changes that the shop has lost')

    def test_a_set_that_has_lost_its_backup_is_replaced(self):
        self.make_shop().start()
        follower = self.follow()
        (follower.sets()[0] / 'backup.shop').unlink()
        follower.wait_for('backup.shop: is missing')
        wait_until(lambda: list(follower.folder.glob('0*/backup.shop')), what='a new set')

    def test_a_longer_history_stays_when_the_host_is_put_back_to_its_snapshot(self):
        shop = self.make_shop()
        shop.start()
        check_out(shop, 'first')
        follower = self.follow()
        zone = datetime.timezone(datetime.timedelta(hours=2))
        before = datetime.datetime.now(zone).isoformat(timespec='milliseconds')
        copy_all(shop, '', '.snapshot')
        lost = check_out(shop, 'lost').json()['order']
        self.wait_orders(1, 2)
        copy_all(shop, '.snapshot', '')
        follower.wait_for('has changes that the shop has lost')
        self.wait_finding('has changes that the shop has lost')
        destroy(shop)
        self.assertIn('Name one of these two sets', restore(shop, follower.folder, status=1))

        def version(source: Path, name, *options):
            said = ctl(shop, '--output=json', 'restore', source, shop.folder / name, '--role=order', *options)
            return json.loads(said.splitlines()[-1])['version']
        self.assertLess(version(follower.folder, 'until', f'--until={before}'), version(follower.sets()[0], 'all'))
        self.assertIn('has no set', restore(shop, follower.folder, '--until=2020-01-01T00:00:00Z', status=1))
        self.assertIn('allowed is a time', restore(shop, follower.folder, '--until=noon', status=2))

        restore(shop, follower.sets()[0])
        shop.start()
        self.assertEqual(200, shop.get(f'/v1/orders/{lost}', headers=shop.administrator).status)
        self.wait_orders(3, 2)
        self.assertEqual([], list(follower.folder.glob('*/ahead')))


@unittest.skipUnless(MailServer.installed(), 'python3-aiosmtpd is not installed')
class Mails(ShopTest):
    def setUp(self):
        shop = self.make_shop()
        shop.make_certificates()
        self.server = MailServer(shop.folder, *free_ports(1))
        self.addCleanup(self.server.stop)
        self.password = shop._write_private('password', PASSWORD)
        self.configure(f'[mail]\nserver = smtp://127.0.0.1:{self.server.port}\nfrom = shop@example.org\nuser = {USER}\n'
                       f'password-file = {self.password}\nca-file = {shop.folder}/ca.pem\nalerts = owner@example.org\n'
                       '[shop]\nname = Buchladen\nlocale = de-DE\n')
        shop.start()

    def test_a_follower_that_cannot_mail_says_so_and_the_shop_shows_it(self):
        self.password.unlink()
        follower = self.follow()
        follower.wait_for(f'copy {self.password}')
        self.shop._write_private('password', PASSWORD)
        follower.wait_for('does not reach smtp://')
        self.wait_finding('cannot mail the owner')
        self.server.start()
        self.wait_finding('cannot mail the owner', present=False)
        self.assertEqual([], self.server.mails())

    @long_test
    def test_the_death_of_the_only_host_is_mailed_and_so_is_its_return(self):
        self.server.start()
        follower = self.follow()
        for process in self.shop.processes.values():
            process.kill()
        mail, = wait_until(self.server.mails, 120, 'the alarm')
        self.assertEqual((['owner@example.org'], True), (mail.envelope['to'], mail.envelope['authenticated']))
        self.assertIn('Buchladen', mail['From'])
        self.assertIn('antwortet', mail.get_content())
        wait_until(lambda: (follower.folder / 'mailed').exists(), what='the note of the mail')
        follower.kill()
        self.shop.start()
        self.follow()
        well, = wait_until(lambda: self.server.mails()[1:], 240, 'the second mail')
        self.assertRegex(well.get_content(), r'sind beendet:\s+- Der Shop antwortet')
