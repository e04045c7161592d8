"""A replica is restarted on a disk that is full, or read-only. The disk is a tmpfs of a few megabytes, which only root can mount."""
import errno
import json
import os
import shutil
import signal
import subprocess
import tempfile
import time
import unittest

from support.shop import BIN, TIMEOUT_S, Shop, wait_until


class SmallDisk:
    """Takes the place of the data directory of a stopped process, with what that holds."""

    def __init__(self, process, spare_kib=0, size_mib=24):
        self.folder = process.data
        kept = tempfile.mkdtemp(dir=self.folder.parent)
        shutil.copytree(self.folder, kept, dirs_exist_ok=True)
        subprocess.run(['mount', '-t', 'tmpfs', '-o', f'size={size_mib}m,mode=0700', 'full', self.folder], check=True)
        shutil.copytree(kept, self.folder, dirs_exist_ok=True)
        self.fill(spare_kib)

    def fill(self, spare_kib=0):
        with open(self.folder / 'filler', 'ab', buffering=0) as filler:
            try:    # the process may write at the same time
                while True:
                    filler.write(b'x' * (1 << 20))
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise
            filler.truncate(max(0, filler.tell() - (spare_kib << 10)))

    def empty(self):
        (self.folder / 'filler').unlink()

    def make_read_only(self):
        subprocess.run(['mount', '-o', 'remount,ro', self.folder], check=True)

    def unmount(self):
        """After the shop's end, which could not remove its folder."""
        subprocess.run(['umount', '-l', self.folder], check=True)
        shutil.rmtree(self.folder.parent, ignore_errors=True)


def may_mount():
    return os.geteuid() == 0 and subprocess.run(['unshare', '--mount', 'mount', '-t', 'tmpfs', 'none', '/mnt'], capture_output=True,
                                                check=False).returncode == 0


@unittest.skipUnless(may_mount(), 'a tmpfs cannot be mounted: that needs root')
class FullDisk(unittest.TestCase):
    def restart_full(self, shop, role, end):
        target = shop[role, 1]
        end(target)
        shop.bought((1, 1))     # which it has to catch up with
        disk = SmallDisk(target)
        self.addCleanup(disk.unmount)
        target.start()
        wait_until(lambda: target.ready() or not target.running(), what=f'{target.name} being ready on a full disk')
        self.assertTrue(target.running(), target.log_tail())
        self.assertIn('takes on no writes', target.get('/readyz').text)
        return target, disk

    def test_a_replica_serves_reads_and_follows(self):
        with Shop(catalogs=3, orders=3, frontends=1) as shop:
            shop.start()
            shop.patch('/v1/books/1', {'delta': 100})
            for role in ('catalog', 'order'):
                for how, end in (('stopped', lambda p: self.assertEqual(0, p.stop())), ('killed', lambda p: p.kill())):
                    with self.subTest(role=role, how=how):
                        shop.bought((1, 1))
                        target, disk = self.restart_full(shop, role, end)
                        shop.bought((1, 1))
                        shop.wait_agreement()
                        self.assertEqual(0, target.stop())

                        target.start()  # again, with what the first start on a full disk has left
                        wait_until(target.ready, what='it being ready once more')
                        disk.empty()
                        wait_until(lambda v=target: 'no writes' not in v.get('/readyz').text, what='its writes being taken on')
                        shop.bought((1, 1))
                        shop.wait_agreement()
                        self.assertTrue(target.running(), target.log_tail())

    def test_a_disk_that_fills_up_just_before_rows_are_stored(self):
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            target = shop['catalog', 0]
            target.data.mkdir(mode=0o700)
            disk = SmallDisk(target)
            self.addCleanup(disk.unmount)
            disk.empty()
            shop.start()
            shop.patch('/v1/books/1', {'delta': 100})

            def surprised():
                """The process looks at its disk once a second, and stores rows 3 s after their change. A pause makes both due at once."""
                shop.bought((1, 1))
                target.signal(signal.SIGSTOP)
                disk.fill()
                due = time.monotonic() + 3
                wait_until(lambda: time.monotonic() > due)
                target.signal(signal.SIGCONT)
                wait_until(lambda: any(text in target.get('/readyz').text for text in ('no writes', 'failed')), what='it seeing the full disk')
                said = target.get('/readyz').text
                disk.empty()
                return 'database or disk is full' in said
            wait_until(surprised, what='a transaction that finds the disk full')
            wait_until(lambda: 'the state can be written again' in target.log.read_text(), what='the rows being stored')
            shop.bought((1, 1))

    def test_a_disk_that_fills_up_during_an_import(self) -> None:
        """Without a reserve, as in the second before the process sees a full disk. The books exceed the preallocated log."""
        with Shop(catalogs=1, orders=1, frontends=1, settings='[storage]\nreserve-mb = 0\n') as shop:
            target = shop['catalog', 0]
            target.data.mkdir(mode=0o700)
            disk = SmallDisk(target, size_mib=128)
            self.addCleanup(disk.unmount)
            disk.empty()
            shop.start()
            file = shop.folder / 'long.jsonl'
            file.write_text(''.join(json.dumps({'id': n, 'title': f'Volume {n}', 'topic': 'long', 'cost': 100, 'stock': 1,
                                                'description': 'x' * 20_000}) + '\n' for n in range(101, 551)))

            def refused_change() -> bool:
                """It takes room in the log, and adds no row. Returns whether the log is in its last segment."""
                disk.fill()
                refused = shop.patch('/v1/books/1', {'description': 'x' * 20_000}, headers={'If-Match': '"999999"'})
                self.assertEqual(412, refused.status)
                return 'cannot create the next log segment' in target.log.read_text()
            # With a quarter of that segment left, the log is full before the unstored rows reach their limit.
            self.assertTrue(any(refused_change() for _ in range(500)))
            for _ in range(150):
                refused_change()
            importing = self.enterContext(subprocess.Popen(
                [BIN / 'bookstorectl', f'--endpoints={shop.frontend().address}', f'--timeout={TIMEOUT_S}', 'import', file],
                stdout=subprocess.DEVNULL))
            self.addCleanup(importing.kill)

            def log_is_stuck() -> bool:
                disk.fill()     # a failed write may have freed some room
                return '.log: write: No space left' in target.log.read_text()
            wait_until(log_is_stuck, what='the log finding the disk full')
            self.assertNotIn('replica failed', target.log.read_text())
            disk.empty()
            self.assertEqual(0, importing.wait(TIMEOUT_S))
            shop.bought((550, 1))
            target.kill()
            shop.restart('catalog', 0)
            self.assertEqual(0, shop.get('/v1/books/550').json()['stock'])

    def test_a_read_only_disk_is_named(self):
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            shop.start()
            target = shop['catalog', 0]
            self.assertEqual(0, target.stop())
            disk = SmallDisk(target, spare_kib=4096)
            self.addCleanup(disk.unmount)
            disk.make_read_only()
            target.start()
            self.assertEqual(1, target.popen.wait(TIMEOUT_S))
            self.assertIn('Read-only file system', target.log_tail(1))


if __name__ == '__main__':
    unittest.main()
