"""A shop tells its own data directories, backups, webhooks and payments from those of another shop."""
import shutil
import subprocess
import unittest
import uuid
from typing import Any

from support.shop import BIN, QUICK_ELECTIONS, TIMEOUT_S, Process, Shop, wait_until
from support.stripe import StripeStandIn, events_of

CHECKOUT = '[shop]\ncurrency = EUR\n[checkout]\npayment = later\nurl = https://books.example\ndelivery = pickup 0\n'


def id_of(shop: Shop) -> str:
    """Waits until every replica has it."""
    found = wait_until(lambda: shop.get('/v1/status').json().get('shop_id'), what='the shop id')
    wait_until(lambda: all(f'shop="{found}"' in p.get('/metrics').text for p in shop.of('catalog') + shop.of('order')))
    return found


def stop(shop: Shop, *lost: str) -> None:
    """Also removes the data of the roles in `lost`."""
    for process in shop.processes.values():
        process.kill()
        if process.role in lost:
            shutil.rmtree(process.data)


def wait_for_reason(process: Process, text: str) -> None:
    wait_until(lambda: text in process.readiness(), what=f'{process.name} saying "{text}"')


class ShopId(unittest.TestCase):
    def shop(self, replicas: int = 1, settings: str = '') -> Shop:
        return self.enterContext(Shop(replicas, replicas, 1, settings=QUICK_ELECTIONS + settings, credentials=True))

    def ctl(self, shop: Shop, *arguments: Any, status: int = 0) -> str:
        done = subprocess.run([BIN / 'bookstorectl', f'--config={shop.config}', *arguments], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=2 * TIMEOUT_S)
        self.assertEqual(status, done.returncode, done.stdout)
        return done.stdout

    def ask(self, shop: Shop, method: str, target: str, body: Any = None) -> Any:
        headers = {'Idempotency-Key': str(uuid.uuid4()), **shop.administrator}
        answer = shop.frontend().request(method, target, body, headers)
        self.assertLess(answer.status, 300, answer.text)
        return answer.json() if answer.text else None

    def check_out(self, shop: Shop, name: str = 'A Reader') -> Any:
        return self.ask(shop, 'POST', '/v1/checkouts',
                        {'lines': [{'item': 1}], 'customer': {'name': name, 'email': 'reader@mail.example'}})

    def test_the_permit_opens_one_shop_and_the_saved_file_no_second(self) -> None:
        shop = self.shop(settings='[cluster]\nnew-shop-needs-permit = yes\n')
        permits = [shop[role, 0].data / 'new-shop' for role in ('catalog', 'order')]
        for permit in permits:
            permit.mkdir(parents=True)
        shop.start()
        wait_until(lambda: not any(permit.exists() for permit in permits), what='the permits being used up')
        stop(shop)
        shop.start()
        stop(shop, 'catalog', 'order')
        for role in ('catalog', 'order'):
            shop[role, 0].start()
            wait_for_reason(shop[role, 0], 'no permit to open a new shop')

    def test_a_data_directory_of_another_shop_is_refused(self) -> None:
        shop = self.shop(3, CHECKOUT)
        shop.start()
        own = id_of(shop)
        self.check_out(shop, 'Ours')
        slots = [shop['catalog', 0], shop['order', 0]]
        for replicas in (3, 1):     # the replica of a shop with one needs no other vote
            other = self.shop(replicas, CHECKOUT)
            other.start()
            foreign = id_of(other)
            self.check_out(other, 'Theirs')
            for process in slots:
                other[process.role, 0].stop()
                process.kill()
                shutil.rmtree(process.data)
                shutil.copytree(other[process.role, 0].data, process.data)
                process.start()
                wait_for_reason(process, 'this data directory belongs to another shop')
            stop(other)
            self.assertEqual({'Ours'}, {self.ask(shop, 'GET', '/v1/orders/1')['customer']['name'] for _ in range(9)})
            self.check_out(shop)
            self.assertIn(f'{foreign} at catalog-0, order-0', self.ctl(shop, 'doctor', status=1))
        for process in slots:
            process.kill()
            shutil.rmtree(process.data)
            process.start()
        shop.wait_settled()
        self.assertEqual(own, id_of(shop))
        self.assertIn(f'shop id: {own}', self.ctl(shop, 'status', f'--wait={TIMEOUT_S}'))

    def test_a_second_shop_at_the_address_of_a_member_stops(self) -> None:
        shop, second = self.shop(3), self.shop()
        for one in (shop, second):
            one.start()
            id_of(one)
        returned = shop['catalog', 0]
        returned.kill()
        second['catalog', 0].stop()
        stop(second)
        returned.data, returned.config = second['catalog', 0].data, shop.folder / 'first.conf'
        later = [f'replica = {p.address}' for p in shop.processes.values() if p.id > 0]
        returned.config.write_text('\n'.join(line for line in shop.config.read_text().split('\n') if line not in later))
        returned.start()
        wait_for_reason(returned, 'this address is a member of another shop')
        shop.bought((1, 1))

    def test_a_shop_that_opens_empty_keeps_the_backups_of_the_lost_one(self) -> None:
        shop = self.shop()
        shop.start()
        lost = id_of(shop)
        folder = shop.folder / 'backups'
        folder.mkdir()
        real, empty = folder / 'daily-2020-01-01.shop', folder / 'daily-2020-01-02.shop'
        self.ctl(shop, 'backup', real)
        stop(shop, 'catalog', 'order')
        shop.start()
        self.assertNotEqual(lost, id_of(shop))
        self.ctl(shop, 'backup', empty)
        self.assertIn('another shop', self.ctl(shop, 'backup', '--daily', '--keep=1', folder))
        self.assertEqual((True, False), (real.exists(), empty.exists()))
        self.assertIn(f'{real}: is the last backup of another shop',
                      self.ctl(shop, 'doctor', f'--backups={folder}', status=1))

        self.assertIn('another shop', self.ctl(shop, 'restore', real, shop.folder / 'new', '--role=order', status=1))
        stop(shop, 'order')     # a stopped catalog cannot be asked, so the groups must refuse each other
        self.ctl(shop, 'restore', real, shop['order', 0].data, '--role=order')
        for role in ('catalog', 'order'):
            shop[role, 0].start()
        for role in ('catalog', 'order'):
            wait_for_reason(shop[role, 0], 'a leader of another shop')
        stop(shop, 'catalog')   # a new group adopts the id of the other
        shop.start()
        self.assertEqual(lost, id_of(shop))

    def test_audit_names_an_open_order_whose_customer_a_restore_has_lost(self) -> None:
        shop = self.shop(settings=CHECKOUT)
        shop.start()
        self.check_out(shop, 'Erased')
        self.ask(shop, 'DELETE', '/v1/orders/1/customer?confirm=open-order')
        self.ctl(shop, 'backup', shop.folder / 'early.shop')
        self.check_out(shop, 'Lost')
        self.ask(shop, 'POST', '/v1/orders/2/payment')
        stop(shop, 'order')
        self.ctl(shop, 'restore', shop.folder / 'early.shop', shop['order', 0].data, '--role=order')
        shop.start()
        self.check_out(shop, 'Later')
        lost, = (line for line in self.ctl(shop, 'audit', status=1).splitlines() if 'customer' in line)
        self.assertIn('order 2 is open', lost)
        self.ask(shop, 'POST', '/v1/orders/2/cancellation')
        self.ctl(shop, 'audit')

    def test_a_payment_counts_after_a_change_of_the_domain_and_after_the_loss_of_the_shop(self) -> None:
        shop = self.shop(settings=CHECKOUT.replace('later', 'stripe'))
        stripe = self.enterContext(StripeStandIn(events_of(shop)))
        shop.config.write_text(shop.config.read_text() + stripe.section(shop.folder))
        shop.start()
        self.ctl(shop, 'backup', shop.folder / 'early.shop')    # without checkouts, so only events tell of them
        first, second = (self.check_out(shop)['payment_url'] for _ in range(2))

        def pay_and_expect(url: str) -> None:
            id_of(shop)
            self.assertTrue(stripe.pay(url))
            wanted = (stripe.session(url)['payment_id'], 'unmatched')
            wait_until(lambda: wanted in [(one['payment_id'], one['status'])
                                          for one in self.ask(shop, 'GET', '/v1/payments')['payments']])

        stop(shop, 'catalog', 'order')
        self.ctl(shop, 'restore', shop.folder / 'early.shop', shop.folder, '--host=127.0.0.1')
        shop.start('--checkout.url=https://new.example')
        pay_and_expect(first)       # our id, another url
        stop(shop, 'catalog', 'order')
        shop.start()
        self.check_out(shop)
        self.check_out(shop)        # has the number of the second
        pay_and_expect(second)      # our url, another id
        self.assertEqual([], stripe.session(second)['refunds'])


if __name__ == '__main__':
    unittest.main()
