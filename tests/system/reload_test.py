"""SIGHUP applies the configuration again: all of it, or nothing."""
import secrets
import signal
import unittest

from support import http
from support.shop import STEADY, Shop, free_ports, wait_until


APPLIED, REFUSED = 'applied the configuration again', 'cannot apply the configuration: nothing is changed'


def reload(process):
    """What the process logs about it."""
    before = len(process.log_lines())
    process.signal(signal.SIGHUP)
    return wait_until(lambda: next((line for line in process.log_lines()[before:] if APPLIED in line or REFUSED in line), None),
                      what=f'the end of a reload of {process.name}')


class Reload(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.shop = Shop(catalogs=2, orders=2, frontends=1, settings=STEADY, credentials=True).__enter__()
        cls.addClassCleanup(cls.shop.__exit__, None, None, None)
        cls.shop.start()

    def setUp(self):
        self.original = self.shop.config.read_text()
        self.addCleanup(self.shop.config.write_text, self.original)

    def refused(self, text, *words):
        self.shop.config.write_text(text)
        line = reload(self.shop.frontend())
        for word in (REFUSED, *words):
            self.assertIn(word, line)
        self.shop.config.write_text(self.original)

    def test_new_credentials(self):
        cluster, alice = secrets.token_hex(16), secrets.token_hex(16)
        old_cluster, old_alice = self.shop.credential, self.shop.administrator
        self.shop.secret_file.write_text(cluster)
        self.shop.admin_secret_file.write_text(f'alice: {alice}\n')
        for p in self.shop.processes.values():
            self.assertIn(APPLIED, reload(p))
        self.shop.credential = {'Authorization': f'Bearer {cluster}'}
        self.shop.administrator = {'Authorization': f'Bearer {alice}'}
        self.assertEqual(200, self.shop.patch('/v1/books/1', {'delta': 1}).status)
        self.assertEqual(403, self.shop.patch('/v1/books/1', {'delta': 1}, headers=old_alice).status)
        for p in self.shop.processes.values():
            self.assertEqual(200, p.get('/heartbeat').status)
            self.assertEqual(403, p.get('/heartbeat', headers=old_cluster).status)
        self.shop.bought((1, 1))
        self.shop.kill('catalog', 1)
        self.shop.restart('catalog', 1)     # knows only the new one, and is let in

    def test_limits_and_log_level(self):
        frontend = self.shop.frontend()
        body = {'lines': [{'item': 1}], 'note': 'x' * 2000}
        self.assertNotEqual(413, self.shop.post('/v1/orders', body).status)
        self.shop.config.write_text(self.original + '[process]\nlog-level = debug\n[http]\nbody-bytes = 1000\n')
        self.assertIn(APPLIED, reload(frontend))
        self.assertEqual(413, self.shop.post('/v1/orders', body).status)
        self.shop.config.write_text(self.original)
        self.assertIn(APPLIED, reload(frontend))
        self.assertNotEqual(413, self.shop.post('/v1/orders', body).status)

    def test_a_refused_reload_changes_nothing(self):
        self.refused(self.original + '[http]\nbody-bytes = 1000\nidle-ms = x\n', 'idle-ms')
        self.refused(self.original + '[http]\nbody-bytes = 1000\n[cache]\nentries = 5\n', 'cache.entries', 'restart')
        self.refused(self.original + '[http]\nbody-bytes = 1000\n[catalog]\nreplica = 127.0.0.1:1\n', 'catalog.replica', 'restart')
        self.refused(self.original.replace(self.shop.frontend().address, '127.0.0.1:9'), 'would listen on', 'restart')
        self.shop.secret_file.rename(self.shop.folder / 'elsewhere')
        self.refused(self.original + '[http]\nbody-bytes = 1000\n', 'secret-file')
        (self.shop.folder / 'elsewhere').rename(self.shop.secret_file)
        self.assertNotEqual(413, self.shop.post('/v1/orders', {'lines': [{'item': 1}], 'note': 'x' * 2000}).status)
        self.assertEqual(200, http.request(self.shop.frontend().address, 'GET', '/healthz').status)


class Moved(unittest.TestCase):
    def test_the_others_find_a_replica_at_its_new_address(self):
        with Shop(catalogs=1, orders=2, frontends=1, settings=STEADY) as shop:
            shop.start()
            order = shop['order', 1]
            former = order.address
            self.assertEqual(0, order.stop())
            order.port = free_ports(1)[0]
            shop.config.write_text(shop.config.read_text().replace(former, order.address))
            for p in shop.processes.values():
                if p is not order:
                    self.assertIn(APPLIED, reload(p))
            shop.restart('order', 1)
            wait_until(lambda: all(r['state'] == 'up' for r in shop.get('/v1/status').json()['replicas']), what='all replicas up')
            self.assertEqual(0, shop['order', 0].stop())        # the moved one and the tie-breaker are a majority
            shop.bought((2, 1))


if __name__ == '__main__':
    unittest.main()
