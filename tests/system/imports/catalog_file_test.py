"""Only a new shop needs the file of --catalog-file."""
import json
import os
import shutil
import subprocess
import unittest

from support.shop import QUICK_ELECTIONS, TIMEOUT_S, Shop, wait_until

BOOK = {'title': 'Tide Tables for Beginners', 'topic': 'sea', 'cost': 1250, 'stock': 9}


class CatalogFile(unittest.TestCase):
    def test_a_replica_starts_with_or_without_its_disk_whatever_the_file_has_become(self):
        with Shop(catalogs=2, orders=1, frontends=1, books=[BOOK], settings=QUICK_ELECTIONS) as shop:
            shop.start()
            file, target = shop.folder / 'books.jsonl', shop['catalog', 1]
            for what, make in (('empty', file.touch), ('invalid', lambda: file.write_text('{"title": 1}\n')),
                               ('a pipe', lambda: os.mkfifo(file)), ('unreadable', lambda: file.symlink_to(file)),
                               ('a folder', file.mkdir)):
                with self.subTest(what):
                    file.unlink()
                    make()
                    target.kill()
                    shop.restart('catalog', 1)
                    target.kill()
                    shutil.rmtree(target.data)
                    target.log.unlink()
                    shop.restart('catalog', 1)
                    self.assertIn('cannot use the catalogue file', target.log.read_text())
                    self.assertEqual(9, shop.wait_agreement()[0]['stock'])

    def test_a_new_shop_loads_nothing_of_an_invalid_file(self):
        books = [{**BOOK, 'id': n, 'title': f'{n:0200}'} for n in range(1, 3001)]    # several commands
        with Shop(catalogs=2, orders=1, frontends=1, books=[*books, {'title': 'No topic'}]) as shop:
            for refusing in ('--check-config', '--first-start=1'):
                done = subprocess.run(shop['catalog', 0].command(refusing), capture_output=True, timeout=TIMEOUT_S)
                self.assertEqual(2, done.returncode, done.stderr)
            for p in shop.processes.values():
                p.start()
            wait_until(lambda: any('line 3001' in p.readiness() for p in shop.of('catalog')),
                       what='the reason in /readyz')
            corrected = shop.folder / 'corrected'
            corrected.write_text(''.join(json.dumps(book) + '\n' for book in books[1:]))
            corrected.replace(shop.folder / 'books.jsonl')
            shop.wait_ready()
            self.assertEqual(list(range(2, 3001)), [book['id'] for book in shop.wait_agreement()])


if __name__ == '__main__':
    unittest.main()
