"""Hosts as administrators and installers set them up: names in /etc/hosts, addresses that a host does not have."""
import shutil
import tempfile
import unittest
from pathlib import Path

from support.network import Network, needs_network
from support.shop import Shop, wait_until


def with_hosts_file(path):
    """A command that starts another one with `path` as its /etc/hosts."""
    return ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', str(path)]


class Names(unittest.TestCase):
    @needs_network
    def test_hosts_whose_own_names_are_127_0_1_1_form_a_shop(self):
        """What Debian's installer writes: a host's own name stands for a loopback address, on that host only."""
        network = Network()
        with Shop(catalogs=2, orders=2, frontends=1, network=network) as shop:
            names = {p: f'{p.name}.books.example' for p in shop.processes.values()}
            text = shop.config.read_text()
            for p, name in names.items():
                text = text.replace(p.address, f'{name}:{p.port}')
            shop.config.write_text(text)
            for p in names:
                hosts = shop.folder / f'{p.name}.hosts'
                hosts.write_text('127.0.0.1 localhost\n' + ''.join(
                    f'{"127.0.1.1" if other is p else other.host.address} {name}\n' for other, name in names.items()))
                p.start(before=with_hosts_file(hosts))
            shop.wait_ready()
            shop.bought((1, 1))
            for p in names:
                self.assertIn(f'listening address="0.0.0.0:{p.port}, [::]:{p.port}"', p.log.read_text())

    @needs_network      # the frontend sends health checks to that address
    def test_a_host_that_does_not_have_the_address_that_others_use(self):
        """Behind NAT, or in a cloud: --listen says where to listen."""
        secrets = Path(tempfile.mkdtemp(prefix='bookstored-hosts-'))
        self.addCleanup(shutil.rmtree, secrets)
        settings = '[cluster]\n'
        for key in ('secret-file', 'admin-secret-file'):
            file = secrets / key
            file.touch(mode=0o600)
            file.write_text(f'a-token-for-{key}\n')
            settings += f'{key} = {file}\n'
        with Shop(catalogs=1, orders=1, frontends=1, settings=settings) as shop:
            frontend = shop['frontend', 0]
            shop.config.write_text(shop.config.read_text().replace(frontend.address, f'192.0.2.1:{frontend.port}'))
            frontend.start()
            self.assertNotEqual(0, frontend.popen.wait(60))
            self.assertIn(f'cannot listen on 192.0.2.1:{frontend.port}', frontend.log.read_text())
            frontend.start('--listen=127.0.0.1')
            wait_until(lambda: 'listening' in frontend.log.read_text(), what='listening')
            self.assertEqual(200, frontend.get('/healthz').status)


if __name__ == '__main__':
    unittest.main()
