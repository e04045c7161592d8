"""The listener for the public: frontends on one host share it, and only those that can serve listen on it."""
import shutil
import signal
import unittest
from pathlib import Path

from support import http
from support.shop import LONG_LEASE, Shop, free_ports, wait_until


class PublicListener(unittest.TestCase):
    def setUp(self):
        self.public = f'127.0.0.1:{free_ports(1)[0]}'

    def lookup(self, repeat=False):
        return http.request(self.public, 'GET', '/lookup?item=1', repeat=repeat).status

    def test_frontends_share_it_and_the_ready_ones_serve(self):
        with Shop(catalogs=1, orders=1, frontends=2, settings=LONG_LEASE, arguments=[f'--frontend.public={self.public}']) as shop:
            self.assertFalse(http.accepts(self.public))
            shop.start()
            for p in shop.of('frontend'):
                wait_until(lambda p=p: 'listening for the public' in p.log.read_text(), what=f'{p.name} listening for the public')
            self.assertEqual({200}, {self.lookup() for _ in range(50)})
            self.assertEqual(0, shop['frontend', 0].stop())
            self.assertEqual({200}, {self.lookup() for _ in range(50)})
            shop.restart('frontend', 0)

    def test_it_is_closed_while_the_shop_cannot_serve(self):
        with Shop(catalogs=1, orders=1, frontends=1, settings=LONG_LEASE, arguments=[f'--frontend.public={self.public}']) as shop:
            shop.start()
            wait_until(lambda: http.accepts(self.public), what='the public listener')
            shop['catalog', 0].signal(signal.SIGSTOP)
            wait_until(lambda: not http.accepts(self.public), what='the end of the public listener')
            self.assertEqual(200, shop.frontend().get('/healthz').status)      # its own listener stays
            shop['catalog', 0].signal(signal.SIGCONT)
            wait_until(lambda: http.accepts(self.public), what='the public listener again')
            self.assertEqual(200, self.lookup(repeat=True))

    @unittest.skipUnless(shutil.which('systemd-socket-activate'), 'systemd-socket-activate is not installed')
    def test_a_socket_of_systemd_for_ports_below_1024(self):
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            shop['catalog', 0].start()
            shop['order', 0].start()
            frontend = shop.frontend()
            frontend.start(before=['systemd-socket-activate', f'--listen={self.public}', '--fdname=public'])
            wait_until(lambda: http.accepts(self.public), what='the activator listening')       # and so begins
            shop.wait_settled()
            self.assertEqual(200, self.lookup(repeat=True))
            self.assertEqual(404, http.request(self.public, 'GET', '/metrics').status)
            self.assertEqual(200, frontend.get('/metrics').status)

    @unittest.skipUnless(shutil.which('systemd-socket-activate'), 'systemd-socket-activate is not installed')
    def test_a_socket_of_systemd_on_the_configured_port(self):
        with Shop(catalogs=1, orders=1, frontends=1, credentials=True) as shop:
            frontend, named = shop.frontend(), ['--fdname=public']
            cases = [('127.0.0.1', '127.0.0.1', named), ('0.0.0.0', '127.0.0.1', named), ('127.0.0.1', '0.0.0.0', named),
                     ('127.0.0.1', 'localhost', named), ('127.0.0.1', '127.0.0.1', [])]
            if Path('/proc/net/if_inet6').exists() and Path('/proc/net/if_inet6').read_text():
                cases += [('[::]', '0.0.0.0', named), ('[::]', '[::]', []), ('[::1]', '[::1]', named)]
            for (unit, configured, name), port in zip(cases, free_ports(len(cases))):
                with self.subTest(unit=unit, configured=configured, name=name):
                    frontend.kill()
                    frontend.start(f'--frontend.public={configured}:{port}', before=['systemd-socket-activate', f'--listen={unit}:{port}', *name])
                    public = f'[::1]:{port}' if ':' in unit else f'127.0.0.1:{port}'
                    wait_until(lambda: http.accepts(public), what='the activator listening')
                    self.assertEqual(200, http.request(public, 'GET', '/healthz').status)
                    self.assertEqual(404, http.request(public, 'GET', '/metrics').status)
                    self.assertEqual(200, frontend.get('/metrics').status)
            self.assertNotIn('ignoring an address', frontend.log.read_text())
            frontend.kill()
            frontend.start(f'--frontend.public=127.0.0.1:{free_ports(1)[0]}', before=['systemd-socket-activate', f'--listen={self.public}', *named])
            wait_until(lambda: http.accepts(self.public), what='the activator listening')
            wait_until(lambda: 'ignoring an address of frontend.public' in frontend.log.read_text(), what='the warning')

    def test_an_address_that_is_taken_is_refused_at_the_start(self):
        with Shop(catalogs=1, orders=1, frontends=1) as shop:
            frontend, catalog = shop['frontend', 0], shop['catalog', 0]
            catalog.start()
            wait_until(lambda: http.accepts(catalog.address), what='the catalog listening')
            frontend.start(f'--frontend.public={catalog.address}')
            self.assertEqual(1, frontend.popen.wait(60))
            self.assertIn(f'cannot listen on {catalog.address}', frontend.log.read_text())


if __name__ == '__main__':
    unittest.main()
