"""`bookstorectl backup`, `verify FILE` and `restore`: a shop under load is saved, lost, and restored from the file."""
import json
import shutil
import sqlite3
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.clients import Clients
from support.entries import explained_journal, journal_of
from support.shop import BIN, TIMEOUT_S, Shop, wait_until


class Backup(unittest.TestCase):
    def setUp(self):
        books = [{'id': i, 'title': f'Book {i}', 'topic': 'ds', 'cost': 5, 'stock': 100_000} for i in (1, 2)]
        self.shop = Shop(catalogs=2, orders=3, frontends=1, books=books).__enter__()
        self.addCleanup(self.shop.__exit__, None, None, None)
        self.file = self.shop.folder / 'shop.backup'

    def run_ctl(self, *arguments):
        return subprocess.run([str(BIN / 'bookstorectl'), f'--config={self.shop.config}', *map(str, arguments)], capture_output=True, text=True,
                              timeout=3 * TIMEOUT_S)

    def ctl(self, *arguments, status=0):
        done = self.run_ctl(*arguments)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return done.stderr if status == 2 else done.stdout + done.stderr

    def orders(self, replica):
        found, after = {}, 0
        while after is not None:
            page = replica.get(f'/v1/orders?after={after}').json()
            found.update({o['key']: o['order'] for o in page['orders']})
            after = page['next']
        return found

    def test_a_shop_under_load_is_saved_lost_and_opened_again(self):
        self.shop.start()
        with Clients(self.shop, buyers=4, items=(1, 2), pace=0.02) as buyers:
            buyers.wait_for(100)
            before = dict(buyers.orders)
            self.assertEqual(200, self.shop.patch('/v1/books/1', {'cost': 7}, headers={'Idempotency-Key': 'price'}).status)
            said = json.loads(self.ctl('--output=json', 'backup', self.file))
            buyers.wait_for(50)
        version = max(b['version'] for b in self.shop.get('/v1/books').json()['books'])
        entries = journal_of(self.shop)
        self.assertGreaterEqual(said['orders'], len(before))
        self.assertIn('sound', self.ctl('verify', self.file))
        for p in self.shop.processes.values():
            p.kill()
            shutil.rmtree(p.data)

        for role in ('catalog', 'order'):
            self.ctl('restore', self.file, self.shop[role, 0].data, f'--role={role}')
            self.assertIn('clean', self.ctl('verify', self.shop[role, 0].data))
            self.assertIn('not empty', self.ctl('restore', self.file, self.shop[role, 0].data, f'--role={role}', status=1))
        self.shop.start()

        for role in ('catalog', 'order'):
            wait_until(lambda role=role: self.shop.voters(role), what=f'every {role} having its vote')
        for p in self.shop.of('order'):
            after = self.orders(p)
            for key, number in before.items():
                self.assertEqual(number, after.get(key), f'{key} at {p.name}')
        self.shop.bought((1, 1))
        self.assertGreater(self.shop.get('/v1/books/1').json()['version'], version)
        self.assertNotIn('price', after) # remembered, but no purchase
        self.ctl('audit', f'--wait={TIMEOUT_S}')
        # The orders were copied after the catalog, which has taken their later entries over.
        *kept, restored, _ = explained_journal(self, self.shop)
        self.assertEqual(('shop.restored', entries[:len(kept)]), (restored['type'], kept))
        self.assertGreater(restored['number'], entries[-1]['number'])
        self.shop.kill('order', 0) # the others are full members
        self.shop.bought((1, 1))

    def test_a_backup_waits_for_a_group_to_serve_but_not_for_ever(self):
        self.shop.start()
        for replica in self.shop.of('catalog'):
            replica.kill()
        self.assertIn('no replica of the catalog group serves', self.ctl('--timeout=1', 'backup', self.file, status=1))
        with ThreadPoolExecutor() as pool:
            backup = pool.submit(self.ctl, f'--timeout={TIMEOUT_S}', 'backup', self.file)
            for replica in self.shop.of('catalog'):
                replica.start()
            self.assertIn('written, read back and verified', backup.result())

    def test_a_damaged_backup_is_found_and_nothing_is_restored_of_it(self):
        self.shop.start()
        self.shop.bought((1, 1), key='a-key-to-find')
        self.ctl('backup', self.file)
        self.assertIn('exists', self.ctl('backup', self.file, status=1))
        whole = self.file.read_bytes()
        for what, damaged in (('a key', whole.replace(b'a-key-to-find', b'`-key-to-find')), ('the beginning', b'x' + whole[1:]), ('the end', whole[:-100])):
            with self.subTest(what):
                self.assertNotEqual(whole, damaged)
                self.file.write_bytes(damaged)
                self.ctl('verify', self.file, status=1)
                self.ctl('restore', self.file, self.shop.folder / 'empty', '--role=order', status=1)
                self.assertFalse((self.shop.folder / 'empty' / 'order').exists())

    def test_a_flipped_byte_in_log_or_state_is_found(self):
        self.shop.start()
        self.shop.bought((1, 1), key='a-key-to-find')
        wait_until(lambda: len(self.orders(self.shop['order', 1])) == 1, what='the order everywhere')
        replica = self.shop['order', 1]
        self.assertIn('used by process', self.ctl('verify', replica.data, status=1))
        replica.stop()
        self.assertIn('clean', self.ctl('verify', replica.data))
        for pattern in ('log/*', 'state.db'):
            for file in Path(replica.data / 'order').glob(pattern):
                whole = file.read_bytes()
                if b'a-key-to-find' not in whole:
                    continue
                with self.subTest(file=file.name):
                    # Each of them: one may be where a row once was that has been written anew since.
                    file.write_bytes(whole.replace(b'a-key-to-find', b'`-key-to-find'))
                    self.assertIn('damaged', self.ctl('verify', replica.data, status=1))
                    file.write_bytes(whole)
        self.assertIn('clean', self.ctl('verify', replica.data))

    def test_the_rows_of_a_running_shop_are_read_and_compared(self):
        self.shop.start()
        self.shop.bought((1, 1), key='a-key')
        wait_until(lambda: all(len(self.orders(p)) == 1 for p in self.shop.of('order')), what='the order everywhere')

        def verified():
            done = self.run_ctl('--output=json', 'verify')
            said = json.loads(done.stdout)
            self.assertEqual(['catalog 0', 'catalog 1', 'order 0', 'order 1', 'order 2'], sorted(c['file'] for c in said['checked']))
            return done.returncode, {c['file']: c['result'] for c in said['checked']}
        wait_until(lambda: set(verified()[1].values()) == {'sound'}, what='all at one version')
        target = self.shop['order', 1]

        def noticed():
            with sqlite3.connect(target.data / 'order' / 'state.db', timeout=TIMEOUT_S) as db:
                db.execute('pragma synchronous = off')  # holds up the replica's own writes no longer than it must
                self.assertEqual(1, db.execute("update orders set key = 'another' where number = 1").rowcount)
            db.close()
            status, results = verified()
            damaged = [file for file, result in results.items() if result == 'damaged']
            self.assertIn((status, damaged), ((1, ['order 1']), (0, [])), results)
            return bool(damaged)
        wait_until(noticed, what='the changed row')


if __name__ == '__main__':
    unittest.main()
