"""A whole shop that uses TLS: between its processes, for its clients, and while certificates are renewed."""
import json
import socket
import ssl
import subprocess
import unittest

from support import http
from support.shop import BIN, LONG_LEASE, TIMEOUT_S, Shop, free_ports, wait_until


def bookstorectl(*arguments):
    return subprocess.run([str(BIN / 'bookstorectl'), *map(str, arguments)], capture_output=True, text=True, timeout=TIMEOUT_S)


def certificate_of(address, context):
    with socket.create_connection(http.split(address), TIMEOUT_S) as plain:
        with context.wrap_socket(plain, server_hostname=http.split(address)[0]) as stream:
            return stream.getpeercert()['serialNumber']


class Tls(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.public, cls.behind_proxy = (f'127.0.0.1:{port}' for port in free_ports(2))
        cls.shop = Shop(catalogs=2, orders=2, frontends=2, settings=LONG_LEASE, credentials=True, tls=True).__enter__()
        cls.addClassCleanup(cls.shop.__exit__, None, None, None)
        http.tls[cls.public] = cls.shop.client_tls(certificate=False)
        cls.shop['frontend', 0].start(f'--frontend.public={cls.public}')
        cls.shop['frontend', 1].start(f'--frontend.public={cls.behind_proxy}', '--frontend.public-tls=no')
        for p in cls.shop.processes.values():
            if not p.running():
                p.start()
        cls.shop.wait_settled()

    def test_customers_buy_over_tls_or_through_a_proxy_that_has_it(self):
        for address in (self.public, self.behind_proxy):
            wait_until(lambda address=address: http.accepts(address), what='the public listener')
            self.assertEqual(200, http.request(address, 'GET', '/lookup?item=1').status)
            self.assertEqual(201, http.request(address, 'POST', '/v1/orders', {'lines': [{'item': 3}]}).status)

    def test_a_client_without_tls_is_told_to_use_it(self):
        for p in self.shop.processes.values():
            with socket.create_connection(http.split(p.address), TIMEOUT_S) as plain:
                plain.sendall(b'GET /lookup?item=1 HTTP/1.1\r\nHost: x\r\n\r\n')
                answer = plain.recv(1000)
                self.assertTrue(answer.startswith(b'HTTP/1.1 400 ') and b'This port uses TLS' in answer, answer)
        done = bookstorectl(f'--endpoints={self.shop.frontend().address}', 'lookup', 1)
        self.assertEqual(1, done.returncode)
        self.assertIn('This port uses TLS', done.stderr)

    def test_a_foreign_certificate_ends_the_handshake(self):
        with Shop(tls=True) as foreign:
            context = self.shop.client_tls(certificate=False)
            context.load_cert_chain(foreign.folder / 'cert.pem', foreign.folder / 'key.pem')
            with self.assertRaisesRegex(ssl.SSLError, 'ALERT_UNKNOWN_CA'):
                with context.wrap_socket(socket.create_connection(http.split(self.shop.frontend().address), TIMEOUT_S),
                                         server_hostname='127.0.0.1') as stream:
                    stream.recv(1000)

    def test_a_recorded_connection_cannot_be_replayed(self):
        """A relay records what a client sends for a purchase, and sends it again."""
        stock = self.shop.get('/lookup?item=2').json()['books'][0]['stock']
        incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        client = self.shop.client_tls(certificate=False).wrap_bio(incoming, outgoing, server_hostname='127.0.0.1')
        recorded = []
        with socket.create_connection(http.split(self.shop.frontend().address), TIMEOUT_S) as server:
            def attempt(operation):
                while True:
                    try:
                        result = operation()
                    except ssl.SSLWantReadError:
                        result = None
                    if sent := outgoing.read():
                        recorded.append(sent)
                        server.sendall(sent)
                    if result is not None:
                        return result
                    incoming.write(server.recv(65536))
            attempt(lambda: client.do_handshake() or True)
            attempt(lambda: client.write(b'POST /buy?item=2 HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n'))
            self.assertIn(b' 200 ', attempt(lambda: client.read(1000)))
        self.assertEqual(stock - 1, self.shop.get('/lookup?item=2').json()['books'][0]['stock'])
        with socket.create_connection(http.split(self.shop.frontend().address), TIMEOUT_S) as again:
            try:
                again.sendall(b''.join(recorded))
                while again.recv(65536):
                    pass
            except ConnectionError:
                pass
        self.assertEqual(stock - 1, self.shop.get('/lookup?item=2').json()['books'][0]['stock'])

    def test_bookstorectl_trusts_the_authority_that_it_is_given(self):
        endpoints, ca = f'--endpoints={self.shop.frontend().address}', f'--cacert={self.shop.folder}/ca.pem'
        for options in ([endpoints, ca], [f'--config={self.shop.config}']):
            done = bookstorectl(*options, '--output=json', 'lookup', 1)
            self.assertEqual(0, done.returncode, done.stderr)
            self.assertEqual(1, json.loads(done.stdout)['id'])
        with Shop(tls=True) as foreign:
            done = bookstorectl(endpoints, f'--cacert={foreign.folder}/ca.pem', 'lookup', 1)
            self.assertEqual(1, done.returncode)
            self.assertIn('certificate refused', done.stderr)
        done = bookstorectl(f'--config={self.shop.config}', 'audit', f'--wait={TIMEOUT_S}')
        self.assertEqual(0, done.returncode, done.stderr)

    def test_certificates_are_renewed_without_dropping_a_connection(self):
        context = self.shop.client_tls()
        everybody = list(self.shop.processes.values())
        before = {p.name: certificate_of(p.address, context) for p in everybody}
        kept = http.Connection(self.shop.frontend().address)
        self.addCleanup(kept.close)
        self.assertEqual(200, kept.request('GET', '/healthz').status)
        opened = kept.connection.sock
        self.shop.make_certificates()
        for p in everybody:
            wait_until(lambda p=p: certificate_of(p.address, context) != before[p.name], what=f'a new certificate at {p.name}')
        self.assertEqual(201, self.shop.order((4, 1)).status)
        self.assertEqual(200, kept.request('GET', '/healthz').status)
        self.assertIs(opened, kept.connection.sock)
        self.shop.kill('catalog', 1)
        self.shop.restart('catalog', 1)         # peers that have old certificates in memory accept it
        self.shop.wait_settled()


class ClientCertificates(unittest.TestCase):
    def test_clients_need_one_when_the_configuration_says_so(self):
        with Shop(catalogs=1, orders=1, frontends=1, tls=True, more_tls='client-cert-auth = yes\n') as shop:
            shop.start()
            self.assertEqual(200, shop.get('/lookup?item=1').status)
            http.tls[shop.frontend().address] = shop.client_tls(certificate=False)
            with self.assertRaises(OSError):
                shop.get('/lookup?item=1')
            endpoints, ca = f'--endpoints={shop.frontend().address}', f'--cacert={shop.folder}/ca.pem'
            refused = bookstorectl(endpoints, ca, 'lookup', 1)
            self.assertEqual(1, refused.returncode)
            self.assertIn('certificate required', refused.stderr)
            served = bookstorectl(endpoints, ca, f'--cert={shop.folder}/cert.pem', f'--key={shop.folder}/key.pem', 'lookup', 1)
            self.assertEqual(0, served.returncode, served.stderr)


if __name__ == '__main__':
    unittest.main()
