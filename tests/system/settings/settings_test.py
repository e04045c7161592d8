"""Settings and staff after restores, and `bookstorectl settings`. The rules are tested in tests/unit/api."""
import re
import shutil
import unittest
import uuid
from typing import Any

from support.following import BOOKS, CHECKOUT, Follower, check_out, ctl, destroy, restore
from support.shop import QUICK_ELECTIONS, TIMEOUT_S, Shop, wait_until


class SettingsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.shop = self.enterContext(Shop(1, 1, 1, CHECKOUT + QUICK_ELECTIONS, books=BOOKS, credentials=True))
        self.shop.start()

    def ask(self, method: str, target: str, body: object = None) -> Any:
        headers = {**self.shop.administrator, 'Idempotency-Key': str(uuid.uuid4())}
        answer = self.shop.frontend().request(method, target, body, headers)
        self.assertLess(answer.status, 300, answer.text)
        return answer.json() if answer.body else None

    def save(self, *arguments: str, status: int = 0) -> str:
        return ctl(self.shop, f'--admin-secret-file={self.shop.admin_secret_file}', 'settings', *arguments,
                   status=status)

    def employ(self, name: str) -> dict[str, str]:
        code = self.ask('POST', '/v1/staff', {'name': name, 'role': 'staff'})['link'].rsplit('/', 1)[1]
        return {'Authorization': 'Bearer ' + self.ask('POST', '/v1/sign-ins', {'code': code})['token']}

    def check(self, shipping: int, names: list[str], *refused: dict[str, str]) -> None:
        self.assertEqual(shipping, check_out(self.shop, 'reader').json()['shipping'])
        self.assertEqual(names, [one['name'] for one in self.ask('GET', '/v1/staff')['staff']])
        self.assertEqual({403}, {self.shop.get('/v1/orders', headers=who).status for who in refused})

    def set_back(self, role: str) -> None:
        process = self.shop[role, 0]
        process.kill()
        shutil.rmtree(process.data)
        ctl(self.shop, 'restore', self.shop.folder / 'early.shop', process.data, f'--role={role}')
        self.shop.restart(role, 0)

    def test_settings_outlast_every_kind_of_restore_and_sign_ins_only_that_of_the_orders(self) -> None:
        shop = self.shop
        self.save('deliveries.post.price=4.90')
        former = self.employ('former')
        ctl(shop, 'backup', shop.folder / 'early.shop')
        with Follower(shop) as follower:
            follower.wait_for('up to date')
            self.save('deliveries.post.price=5.90')
            self.ask('DELETE', '/v1/staff/former')
            first = present = self.employ('present')
            self.assertEqual(590, check_out(self.shop, 'reader').json()['shipping'])
            wait_until(lambda: re.search(r'sound +1 orders', ctl(shop, 'verify', follower.folder, status=None)))

        # The catalog takes the entries over. Then the orders lose them, and the catalog restates their result.
        for step, role in enumerate(('catalog', 'order', 'catalog')):
            self.set_back(role)
            if step == 2:       # one backup gives one term, so the lease of the first restore may still count
                shop.kill('frontend', 0)
                shop.restart('frontend', 0)
            if role == 'order':
                self.assertEqual(200, shop.get('/v1/orders', headers=present).status)
            self.check(590, ['owner', 'present'], former, *([present] if role == 'catalog' else []))
            present = self.employ('present')

        for backup, expected in ((follower.folder, (590, ['owner', 'present'], former, first)),
                                 (shop.folder / 'early.shop', (490, ['former', 'owner'], former, first))):
            destroy(shop)
            restore(shop, backup)
            shop.start()
            self.check(*expected)
            ctl(shop, 'audit', f'--wait={TIMEOUT_S}')

    def test_the_command_changes_settings_and_doctor_names_the_ignored_keys(self) -> None:
        shop = self.shop
        self.assertNotIn('are ignored', ctl(shop, 'doctor', status=None))
        shown = self.save('name=1984', 'paused=yes', 'seller=A, B', 'seller=Bonn', 'copies-max=5',
                          'deliveries.post.countries=EU,ch', 'deliveries.post.free_from=30')
        saved = self.ask('GET', '/v1/settings')
        delivery = {'name': 'post', 'price': 390, 'countries': ['EU', 'CH'], 'free_from': 3000}
        self.assertEqual(['1984', True, ['A, B', 'Bonn'], 5, [delivery]],
                         [saved[key] for key in ('name', 'paused', 'seller', 'copies_max', 'deliveries')])
        self.save(*shown.splitlines())
        for wrong in ('name', 'flavour=red', 'paused=maybe', 'deliveries.van.price=1', 'deliveries.post.price=x'):
            self.save(wrong, status=2)
        self.assertIn('email must be', self.save('email=shop', status=1))
        self.assertEqual(saved, self.ask('GET', '/v1/settings'))
        self.save('picks=2,1')
        self.assertIn('picks=[2,1]\n', self.save())
        self.assertIn('are ignored: checkout.delivery, checkout.payment', ctl(shop, 'doctor', status=None))


if __name__ == '__main__':
    unittest.main()
