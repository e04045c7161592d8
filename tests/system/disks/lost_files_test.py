"""Files leave the data directories of running replicas."""
import shutil
import subprocess
import unittest
from pathlib import Path

from monitoring.doctor_test import run
from support.shop import QUICK_ELECTIONS, TIMEOUT_S, Process, Shop, wait_until


def wait_noticed(process: Process) -> None:
    wait_until(lambda: 'was removed, moved or replaced' in process.readiness(), what=f'{process.name} noticing it')


def copy_open_files_back(process: Process) -> None:
    """As docs/operate/restore.md describes it."""
    for descriptor in Path(f'/proc/{process.popen.pid}/fd').iterdir():
        if descriptor.is_file() and (name := str(descriptor.readlink())).endswith(' (deleted)'):
            target = Path(name.removesuffix(' (deleted)'))
            if target.is_relative_to(process.data):
                target.parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(descriptor, target)


class LostFiles(unittest.TestCase):
    def test_the_last_copies_sell_nothing_and_can_be_saved(self) -> None:
        with Shop(catalogs=1, orders=1, settings=QUICK_ELECTIONS + '[http]\nrequest-ms = 3000\n') as shop:
            shop.start()
            shop.bought((1, 1))
            order = shop.get('/v1/orders/1').json()
            catalog, orders = shop['catalog', 0], shop['order', 0]
            shutil.rmtree(orders.data)
            wait_noticed(orders)
            self.assertEqual(503, shop.order((1, 1), repeat=False).status)
            moved = catalog.data.rename(shop.folder / 'moved')
            wait_noticed(catalog)
            self.assertIn('files-lost', run(shop, '--output=json', 'doctor').stdout)

            copy_open_files_back(orders)
            self.assertEqual(0, run(shop, 'verify', orders.data).returncode)
            moved.rename(catalog.data)
            for process in (catalog, orders):
                self.assertTrue(process.running())
                process.kill()
                process.start()
            shop.wait_settled()
            self.assertEqual(order, shop.get('/v1/orders/1').json())

    def test_an_empty_disk_is_not_taken_for_another_configuration(self) -> None:
        with Shop(settings=QUICK_ELECTIONS) as shop:
            shop.start()
            for process in (shop.frontend(), shop['catalog', 1]):
                before = wait_until(lambda: shop.voters('catalog'))
                process.kill()
                shutil.rmtree(process.data)
                process.start()
                wait_until(lambda before=before: shop.voters('catalog') not in (None, before), what='the new voter')
                shop.wait_settled()
            self.assertEqual([], [line for process in shop.processes.values() for line in process.log_lines()
                                  if 'compare the configuration' in line])

    def test_a_volume_that_is_mounted_late_needs_a_restart(self) -> None:
        with Shop(catalogs=1, orders=1, settings=QUICK_ELECTIONS) as shop:
            shop.start()
            shop.bought((1, 1))
            catalog = shop['catalog', 0]
            self.assertEqual(0, catalog.stop())
            volume = catalog.data.rename(shop.folder / 'volume')
            catalog.start('--first-start=0', before=('unshare', '--map-root-user', '--mount'))
            wait_until(lambda: (catalog.data / 'catalog' / 'state.db').exists() and catalog.readiness())
            subprocess.run(['nsenter', f'--target={catalog.popen.pid}', '--user', '--mount', '--preserve-credentials',
                            'mount', '--bind', volume, catalog.data], check=True)
            wait_until(lambda: 'hidden by a volume' in catalog.readiness(), what='the true cause')
            self.assertIn('restart catalog-0 on its host', run(shop, '--output=json', 'doctor').stdout)

    def test_a_replica_ends_and_rejoins_if_the_others_have_the_data(self) -> None:
        with Shop(catalogs=3, orders=3) as shop:
            shop.start()
            shop.bought((1, 1))
            catalog, orders = shop['catalog', 0], shop['order', 1]
            shutil.rmtree(catalog.data / 'catalog' / 'log')
            state = orders.data / 'order' / 'state.db'
            Path(shutil.copy(state, shop.folder / 'copy')).replace(state)
            for process in (catalog, orders):
                self.assertEqual(1, process.popen.wait(TIMEOUT_S))
                process.start()
            shop.wait_settled()
            shop.bought((1, 1))
            shop.wait_agreement()
