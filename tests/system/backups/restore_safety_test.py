"""A restore makes no second shop, lets nobody back in, and replaces all data directories or none."""
import http.server
import json
import re
import shutil
import subprocess
import threading
import unittest

from support.following import BOOKS, CHECKOUT, ctl, destroy, restore
from support.shop import BIN, QUICK_ELECTIONS, TIMEOUT_S, Shop


class RestoreSafety(unittest.TestCase):
    def setUp(self):
        self.shop = shop = self.enterContext(Shop(1, 1, 1, CHECKOUT + QUICK_ELECTIONS, books=BOOKS, credentials=True))
        self.url = f'http://{shop.frontend().address}'
        shop.config.write_text(shop.config.read_text().replace('url = http://127.0.0.1\n', f'url = {self.url}\n'))
        shop.start()
        self.file = shop.folder / 'night.shop'

    def run_ctl(self, where, *arguments, status=0, before=()):
        done = subprocess.run([*before, BIN / 'bookstorectl', where, 'restore', self.file, *arguments], text=True,
                              cwd=self.shop.folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=TIMEOUT_S)
        self.assertEqual(status, done.returncode, done.stdout)
        return done.stdout

    def sign_in(self, text):
        return self.shop.post('/v1/sign-ins', {'code': re.search(r'/join/(\w+)', text)[1]})

    def invite(self, name, role):
        wanted = {'name': name, 'role': role, 'email': f'{name}@example.org'}
        return self.shop.post('/v1/staff', wanted, headers=self.shop.administrator).text

    def test_it_is_refused_while_the_shop_answers_at_its_url(self):
        shop = self.shop
        ctl(shop, 'backup', self.file)
        other = self.enterContext(Shop(1, 1, 1, CHECKOUT.replace('127.0.0.1', shop.frontend().address + '/copy'),
                                       credentials=True))
        bare = f'--endpoints={other.frontend().address}'
        for command in ((bare, '--hosts=spare'), (bare, 'copy', '--host=127.0.0.1'),
                        (f'--config={other.config}', 'copy', '--host=127.0.0.1')):
            self.assertIn(f'still answers at {self.url},', self.run_ctl(*command, status=1))
            self.assertEqual([], [*shop.folder.glob('copy'), *shop.folder.glob('bookstore')])
        self.run_ctl(bare, '--hosts=spare', '--rehearsal')
        said = self.run_ctl(f'--config={other.config}', 'copy', '--host=127.0.0.1', '--rehearsal')
        self.assertIn(f'http://{other.frontend().address}/office#/join/', said)
        self.run_ctl(f'--config={other.config}', 'one-group', '--role=order')

        # A shop that takes no orders may come back.
        for role in ('catalog', 'order'):
            shop.kill(role, 0)
        self.assertIn('still answers', self.run_ctl(bare, '--hosts=spare', status=1))
        shop.kill('frontend', 0)
        self.run_ctl(bare, '--hosts=spare')

    def test_an_answer_that_may_hide_the_shop_needs_an_option(self):
        class Proxy(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_error(answer)

        proxy = self.enterContext(http.server.HTTPServer(('127.0.0.1', 0), Proxy))
        threading.Thread(target=proxy.serve_forever).start()
        self.addCleanup(proxy.shutdown)
        shop = self.shop
        destroy(shop)
        shop.config.write_text(shop.config.read_text().replace(self.url, f'http://127.0.0.1:{proxy.server_port}')
                               + '[consensus]\nfeature-level-max = 14\n')
        shop.start()
        ctl(shop, 'backup', self.file)
        command = f'--endpoints={shop.frontend().address}', '--hosts=spare'
        for answer in (301, 403):
            self.assertIn(f'answers with status {answer}', self.run_ctl(*command, status=1))
        self.assertIn('--host=localhost --shop-is-gone', self.run_ctl(*command, '--shop-is-gone'))
        for answer in (404, 502):
            self.run_ctl(*command)
        config, = shop.folder.glob('bookstore/restore-*/localhost/bookstored.conf')
        self.assertNotIn('feature-level-max', config.read_text())

    def test_the_restored_shop_starts_in_no_other_currency(self):
        shop = self.shop
        sale = shop.post('/v1/orders', {'lines': [{'item': 1, 'quantity': 1}]}, headers=shop.administrator)
        self.assertEqual(201, sale.status)
        ctl(shop, 'backup', self.file)
        destroy(shop)
        restore(shop, self.file)
        done = subprocess.run([BIN / 'bookstored', f'--config={shop.config}', '--role=catalog', '--id=0',
                               f'--data-dir={shop["catalog", 0].data}', '--shop.currency=CHF'],
                              capture_output=True, text=True, timeout=TIMEOUT_S)
        self.assertIn('this shop has sold in', done.stderr)

    def test_it_ends_all_sign_ins_and_prints_the_owners_link(self):
        shop = self.shop
        tokens = [self.sign_in(self.invite(*person)).json()['token'] for person in (('ann', 'owner'), ('bob', 'staff'))]
        unused = self.invite('bob', 'staff')
        ctl(shop, 'backup', self.file)
        destroy(shop)
        link = json.loads(restore(shop, self.file, '--output=json'))['owner_link']
        shop.start()
        for token in tokens:
            self.assertEqual(403, shop.get('/v1/orders', headers={'Authorization': f'Bearer {token}'}).status)
        self.assertEqual(403, self.sign_in(unused).status)
        self.assertTrue(link.startswith(f'{self.url}/office#/join/'), link)
        owner = {'Authorization': f"Bearer {self.sign_in(link).json()['token']}"}
        staff = shop.get('/v1/staff', headers=owner).json()['staff']
        self.assertEqual([('ann', 1, False), ('bob', 0, False)],
                         [(one['name'], one['devices'], one.get('has_email', False)) for one in staff])
        self.assertEqual(403, self.sign_in(link).status)
        ctl(shop, f'--admin-secret-file={shop.admin_secret_file}', 'audit', f'--wait={TIMEOUT_S}')

    def restore_with_mounts(self, *folders, status=0):
        mounts = ''.join(f'mount --bind {folder} {folder} && ' for folder in folders)
        return self.run_ctl(f'--config={self.shop.config}', self.shop.folder, '--host=127.0.0.1', status=status,
                            before=('unshare', '--map-root-user', '--mount', 'sh', '-c', mounts + 'exec "$@"', '-'))

    def test_mount_points_and_links_are_replaced_together_or_not_at_all(self):
        shop = self.shop
        ctl(shop, 'backup', self.file)
        shop.post('/v1/stock-changes', {'changes': [{'item': 1, 'delta': 1}]}, headers=shop.administrator)
        self.assertEqual(1_000_001, shop.get('/v1/books/1').json()['stock'])
        for process in shop.processes.values():
            process.kill()
        catalog, orders = shop['catalog', 0].data, shop['order', 0].data
        (shop.folder / 'disk').mkdir()
        catalog.symlink_to(shutil.move(catalog, shop.folder / 'disk'))

        def files():
            return {file: file.stat().st_ino for file in shop.folder.rglob('*')}
        before = files()
        self.assertIn('as they were', self.restore_with_mounts(orders / 'order', orders, status=1))
        self.assertEqual(before, files())

        self.restore_with_mounts(orders)
        self.assertTrue(catalog.is_symlink())
        for former in (*orders.glob('before-*'), *shop.folder.glob('disk/*.before-*')):
            self.assertIn('clean', ctl(shop, 'verify', former))
        self.assertEqual(2, len([*orders.glob('before-*/order'), *shop.folder.glob('disk/*.before-*/catalog')]))
        shop.start()
        self.assertEqual(1_000_000, shop.get('/v1/books/1').json()['stock'])


if __name__ == '__main__':
    unittest.main()
