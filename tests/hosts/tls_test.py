"""The guide with `init --tls` on three fresh hosts, and the renewal of their certificates."""
import tempfile
import unittest

import guide
from guide import ALL, HOSTS, is_whole, on, run, wait_until


def certificate_of(host):
    """The certificate chain that the host presents."""
    return on(1, f'curl -fsS -o /dev/null -w "%{{certs}}" --cacert /etc/bookstored/ca.pem https://shop-{host}:3213/v1/books/1')


class Tls(unittest.TestCase):
    def test_the_shop_sells_over_tls_and_renews_its_certificates(self):
        with tempfile.TemporaryDirectory() as folder:
            packages = guide.boot(folder)
            self.addCleanup(run, HOSTS, 'down')
            guide.follow(packages, '--tls')

        before = {host: certificate_of(host) for host in ALL}
        on(1, 'bookstorectl init --renew shop-1 shop-2 shop-3')
        for host in ALL:
            on(1, f'scp */shop-{host}/{{key,cert}}.pem root@shop-{host}:/etc/bookstored/')
        wait_until(lambda: all(certificate_of(host) != before[host] for host in ALL), 'the new certificates')

        on(3, 'systemctl restart bookstored.target')    # its peers connect again, with the new certificates
        wait_until(is_whole, 'all replicas are up')
        self.assertIn('total', on(3, 'bookstorectl buy 1'))


if __name__ == '__main__':
    unittest.main()
