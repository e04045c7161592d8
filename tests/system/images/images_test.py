"""Images with real disks and `bookstorectl images`. tests/unit/api/images/images_test.cpp has their rules."""
import hashlib
import json
import random
import shutil
import subprocess
import unittest

from support.following import Follower, ctl, destroy, restore
from support.shop import BIN, QUICK_ELECTIONS, TIMEOUT_S, TOP, Shop, environment, long_test, wait_until

BYTES_MAX = 256 << 10
ISBN = '9780141439518'
BOOKS = [{'id': item, 'title': 'Book', 'topic': 'ds', 'cost': 500, 'stock': 10, 'isbn': ISBN, 'variant': variant}
         for item, variant in ((1, 'plain'), (2, 'signed'))]


def image(seed: int, size: int = BYTES_MAX) -> bytes:
    return b'\xff\xd8\xff\0' + random.Random(seed).randbytes(size - 4)


def url_of(file: bytes) -> str:
    return f'images/{hashlib.sha256(file).hexdigest()}'


class Images(unittest.TestCase):
    def upload(self, shop: Shop, file: bytes) -> int:
        return int(shop.post('/v1/images', file, headers={'Idempotency-Key': url_of(file)}).status)

    def expect_image(self, shop: Shop, file: bytes) -> None:
        self.assertEqual(url_of(file), url_of(shop.get('/' + url_of(file)).body))

    def test_a_photo_loses_the_data_of_its_camera(self) -> None:
        shop = self.enterContext(Shop(1, 1, 1, QUICK_ELECTIONS))
        shop.start()
        pixels, exif = b'\xff\xda\0\2pixels\xff\xd9', b'\xff\xe1\0\x0dExif\0\0place'
        (shop.folder / 'photo.jpg').write_bytes(b'\xff\xd8' + exif + pixels)
        self.assertIn(url_of(b'\xff\xd8' + pixels), ctl(shop, 'images', 'add', shop.folder / 'photo.jpg'))
        self.expect_image(shop, b'\xff\xd8' + pixels)
        self.assertEqual(415, self.upload(shop, b'\xff\xd8\xff\0' + exif + pixels))

    def test_covers_from_a_folder_outlast_the_shop(self) -> None:
        shop = self.enterContext(Shop(1, 1, 1, QUICK_ELECTIONS, books=BOOKS))
        shop.start()
        cover, unused, late, large = image(1), image(2), image(3), image(4, BYTES_MAX + 1)
        folder = shop.folder / 'covers'
        folder.mkdir()
        skipped = {f'{ISBN}.gif': (b'GIF89a', 'is not a JPEG'), f'{ISBN}.jpg': (large, 'is larger than 256 KiB'),
                   '9780131103627.jpg': (late, 'no book has the ISBN'), 'logo.jpg': (unused, 'is not named by an ISBN')}
        for name, (file, _) in skipped.items():
            (folder / name).write_bytes(file)
        (folder / '0-14-143951-3.JPG').write_bytes(cover)
        said = ctl(shop, 'images', 'covers', folder, status=1)
        for name, (_, reason) in skipped.items():
            self.assertIn(f'{name}: {reason}', said)
        self.assertEqual([url_of(cover)] * 2, [book['cover'] for book in shop.get('/v1/books').json()['books']])
        self.assertIn(url_of(unused), ctl(shop, 'images', 'add', folder / 'logo.jpg'))
        self.assertIn('No such file', ctl(shop, 'images', 'add', folder / 'none', status=1))
        self.assertEqual(413, self.upload(shop, large))
        self.assertEqual('2 images (0.5 MiB); the limit is 512 MiB\n', ctl(shop, 'images'))

        with Follower(shop) as follower:
            follower.wait_for('up to date')
            self.assertIn('removed 0 images', ctl(shop, 'images', 'prune'))
            self.assertEqual({'removed': 1, 'bytes': BYTES_MAX},
                             json.loads(ctl(shop, '--output=json', 'images', 'prune', '--recent')))
            self.assertEqual(201, self.upload(shop, late))
            shop.bought((1, 1))
            wait_until(lambda: ' 1 order' in ctl(shop, 'verify', follower.folder, status=None), what='the follower')
        destroy(shop)
        restore(shop, follower.folder)
        shop.start()
        self.expect_image(shop, cover)
        self.expect_image(shop, late)
        self.assertEqual(404, shop.get('/' + url_of(unused)).status)

    @long_test
    def test_a_new_replica_gets_them_with_a_snapshot(self) -> None:
        shop = self.enterContext(Shop(1, 2, 1, '[storage]\nlog-keep-mb = 1\ncheckpoint-mb = 1\n' + QUICK_ELECTIONS))
        shop.start()
        files = [image(seed) for seed in range(40)]
        self.assertEqual({201}, {self.upload(shop, file) for file in files})
        shop.kill('order', 1)
        shutil.rmtree(shop['order', 1].data)
        shop.restart('order', 1)
        shop.wait_settled()
        self.assertIn('snapshot', shop['order', 1].log.read_text())
        shop.kill('order', 0)
        for file in files:
            self.expect_image(shop, file)

    @long_test
    def test_the_benchmark_runs(self) -> None:
        done = subprocess.run([TOP / 'tests' / 'bench' / 'images', f'--bin={BIN}', '--count=20'], env=environment(),
                              capture_output=True, text=True, timeout=5 * TIMEOUT_S)
        self.assertIn('Failed purchases: 0.', done.stdout, done.stderr)


if __name__ == '__main__':
    unittest.main()
