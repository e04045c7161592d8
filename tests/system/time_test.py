"""Real processes whose wall clocks are moved."""
import os
import shutil
import subprocess
import unittest
import uuid
from pathlib import Path
from typing import Any

from support.shop import BIN, TIMEOUT_S, TOP, Shop, environment, free_ports, long_test, wait_until

SETTINGS = '[checkout]\npayment = later\ndelivery = pickup 0\nurl = http://127.0.0.1\n'
CART = {'lines': [{'item': 1, 'quantity': 1}], 'delivery': 'pickup', 'payment': 'later',
        'customer': {'name': 'A Reader', 'email': 'reader@mail.example'}}
DAY_S = 86400


def ctl(shop: Any, *arguments: Any, check: bool = True) -> str:
    return subprocess.run([BIN / 'bookstorectl', f'--config={shop.config}', *arguments], capture_output=True, text=True,
                          timeout=TIMEOUT_S, check=check).stdout


def clock_ahead(folder: Path, days: int) -> dict[str, str]:
    """The environment for such a process."""
    library, ahead = folder / 'wrong_clock.so', folder / 'ahead'
    subprocess.run(['cc', '-shared', '-fPIC', '-o', library, TOP / 'tests/support/wrong_clock.c'], check=True)
    ahead.symlink_to(str(days * DAY_S))
    return {**os.environ, 'LD_PRELOAD': str(library), 'WRONG_CLOCK': str(ahead)}


class Time(unittest.TestCase):
    def test_a_restore_after_the_deadline_leaves_three_days_to_repeat_the_steps(self) -> None:
        shop = self.enterContext(Shop(catalogs=1, orders=1, settings=SETTINGS))
        shop.start()
        made = shop.post('/v1/checkouts', CART, headers={'Idempotency-Key': str(uuid.uuid4())})
        number = made.json()['order']
        backup = shop.folder / 'shop.backup'
        ctl(shop, 'backup', backup)
        for process in shop.processes.values():
            process.kill()
            shutil.rmtree(process.data)
        for role in ('catalog', 'order'):
            ctl(shop, 'restore', backup, shop[role, 0].data, f'--role={role}')

        later = clock_ahead(shop.folder, 20)
        for process in shop.processes.values():
            process.start(environment=later)
        shop.wait_settled()

        wait_until(lambda: 'pause for 72 h; unpaid orders due: 1' in ctl(shop, 'doctor', check=False), what='doctor')
        self.assertEqual([number], shop.get('/v1/overdue').json()['orders'])
        ctl(shop, 'paid', str(number))
        ctl(shop, 'ship', str(number))
        self.assertEqual('completed', shop.get(f'/v1/orders/{number}').json()['status'])
        self.assertEqual([], shop.get('/v1/overdue').json()['orders'])

    @long_test
    @unittest.skipUnless(os.environ.get('RELEASED_BIN'), 'needs the programs of a release in RELEASED_BIN')
    def test_a_released_frontend_with_a_wrong_clock_sets_no_early_deadline(self) -> None:
        shop = self.enterContext(Shop(catalogs=1, orders=1, frontends=2, settings=SETTINGS))
        shop.start()
        former = shop.frontend(1)
        former.stop()
        former.programs = Path(os.environ['RELEASED_BIN'])
        former.start(environment=clock_ahead(shop.folder, -30))
        shop.wait_ready()
        key = {'Idempotency-Key': str(uuid.uuid4())}
        before = shop.bought((1, 1))['at']
        made = former.request('POST', '/v1/reservations', {'lines': CART['lines']}, key)
        self.assertEqual(201, made.status, made.text)
        self.assertGreater(made.json()['expires_at'], before)

    @long_test
    def test_the_drill(self) -> None:
        done = subprocess.run([TOP / 'scripts/fault/wrong-clock'], capture_output=True, text=True,
                              timeout=10 * TIMEOUT_S,
                              env={**environment(), 'SHOP_BIN': str(BIN), 'FAULT_CLOCK_PORT': str(free_ports(3)[0])})
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)


if __name__ == '__main__':
    unittest.main()
