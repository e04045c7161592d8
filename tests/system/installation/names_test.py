"""Host names whose look-up is slow, fails, never returns, or gives another address."""
import socket
import unittest

from support.names import NEVER_MS, NamedShop
from support.shop import QUICK_ELECTIONS, wait_until


class Names(unittest.TestCase):
    def test_the_shop_outlives_the_name_of_a_dead_host(self):
        with NamedShop(QUICK_ELECTIONS, lookup_ms=700) as shop:     # longer than an attempt to connect may take
            shop.start()
            shop.bought((1, 1))
            dead = shop.wait_leader('catalog').id
            alive, other = (host for host in range(3) if host != dead)

            with self.subTest('the look-up of the dead leader never returns'):
                shop.answer(dead, NEVER_MS)
                for p in shop.on(dead):
                    p.kill()
                shop.bought((1, 1), frontend=alive)

            with self.subTest('processes end and start meanwhile'):
                for p in shop.on(other):
                    self.assertEqual(0, p.stop())
                shop.start_host(other)
                wait_until(shop.frontend(other).ready, what='the restarted frontend')
                shop.bought((1, 1), frontend=other)

            with self.subTest('a host returns at another address'):
                for p in shop.on(other):
                    p.kill()
                wait_until(lambda: not shop.frontend(alive).ready(), what='the loss of the majority')
                shop.answer(other, 0, '127.0.0.2')
                shop.start_host(other, '127.0.0.2')
                shop.bought((1, 1), frontend=alive)

    def test_bookstorectl(self):
        with NamedShop() as shop:
            shop.start()
            port = shop.frontend(0).port

            def lookup(*hosts, timeout=60):
                endpoints = ','.join(f'shop-{host}.test:{port}' for host in hosts)
                return shop.ctl(f'--endpoints={endpoints}', f'--timeout={timeout}', 'lookup', '1')

            with self.subTest('a failed look-up is named'):
                done = lookup(7)
                self.assertEqual(1, done.returncode)
                self.assertIn(f'shop-7.test:{port} name look-up failed: ', done.stderr)

            with self.subTest('a look-up that never returns delays neither the next name nor the end'):
                shop.answer(7, NEVER_MS)
                self.assertIn(f'shop-7.test:{port} name look-up timed out', lookup(7, timeout=1).stderr)
                self.assertEqual(0, lookup(7, 0, timeout=4).returncode)

            with self.subTest('a slow look-up may use more than its share of the time'):
                shop.answer(7, 1500, '127.0.0.1')
                done = lookup(7, *9 * [8], timeout=10)
                self.assertEqual(0, done.returncode, done.stderr)

            with self.subTest('a silent address'), socket.create_server(('127.0.0.2', port), backlog=0) as silent:
                with socket.create_connection(silent.getsockname()):    # fills its queue
                    shop.answer(7, 0, '127.0.0.2', '127.0.0.1')
                    self.assertEqual(0, lookup(7).returncode)
                    done = shop.ctl(f'--endpoints=127.0.0.2:{port}', '--timeout=1', 'lookup', '1')
                    self.assertIn(f'127.0.0.2:{port} does not answer', done.stderr)


if __name__ == '__main__':
    unittest.main()
