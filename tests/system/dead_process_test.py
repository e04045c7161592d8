"""The end of a process costs no time-out. The time-outs here are so long that no busy machine comes near them."""
import signal
import time
import unittest

from support.shop import Process, Shop, free_ports, wait_until, whole

ELECTION_S, LEASE_S = 3, 6
SETTINGS = f'[consensus]\nelection-ms = {ELECTION_S * 1000}\n[cache]\nlease-ms = {LEASE_S * 1000}\n'
BOOKS = [{'id': 1, 'title': 'A book', 'topic': 'ds', 'cost': 100, 'stock': 1000}]


class DeadProcess(unittest.TestCase):

    def shop(self, *layout):
        shop = self.enterContext(Shop(*layout, settings=SETTINGS, books=BOOKS))
        shop.start()
        shop.bought((1, 1))
        return shop

    def pause_after(self, shop, process, number=signal.SIGKILL):
        """The seconds from the signal to the next sale."""
        seller = next(f.id for f in shop.of('frontend') if f is not process)
        began = time.monotonic()
        process.signal(number)
        if number == signal.SIGKILL:
            process.popen.wait()
        wait_until(lambda: shop.order((1, 1), key=str(began), frontend=seller).status in (200, 201), what='a sale')
        return time.monotonic() - began

    def restart(self, shop, process):
        shop.restart(process.role, process.id)
        whole(shop)

    def test_the_groups_elect_at_once(self):
        for layout in (3, 3, 2), (2, 2, 2):
            with self.subTest(layout=layout):
                shop = self.shop(*layout)
                for role in 'catalog', 'order':
                    leader, began = shop.wait_leader(role), time.monotonic()
                    self.pause_after(shop, leader)
                    shop.wait_leader(role)
                    self.assertLess(time.monotonic() - began, ELECTION_S * 0.8, role)
                    self.restart(shop, leader)

    def test_a_killed_frontend_delays_no_write_and_a_paused_one_does(self):
        shop = self.shop(1, 1, 2)
        for _ in range(2):      # its next run has a witness, too
            self.assertLess(self.pause_after(shop, shop.frontend(1)), LEASE_S / 2)
            self.restart(shop, shop.frontend(1))
        self.assertGreater(self.pause_after(shop, shop.frontend(1), signal.SIGSTOP), LEASE_S / 2)
        shop.frontend(1).signal(signal.SIGCONT)

    def test_a_second_frontend_with_the_same_id_is_refused_and_named(self):
        shop = self.shop(1, 1, 2)
        twin = Process(shop, 'frontend', 1, free_ports(1)[0])
        twin.data, twin.log, twin.config = (shop.folder / name for name in ('twin', 'twin.log', 'twin.conf'))
        twin.config.write_text(shop.config.read_text().replace(shop.frontend(1).address, twin.address))
        self.addCleanup(twin.kill)
        twin.start()
        reason = 'another process answers at the address of frontend-1'
        wait_until(lambda: reason in twin.readiness(), what='the refusal')
        self.assertTrue(any('refusing a frontend' in line for line in shop['catalog', 0].log_lines()))
        began = time.monotonic()
        shop.bought((1, 1), frontend=1)
        self.assertLess(time.monotonic() - began, LEASE_S / 2)


if __name__ == '__main__':
    unittest.main()
