"""A shop whose configuration has host names. tests/support/fake_names.cpp answers their look-ups."""
import os
import subprocess

from .shop import BIN, TIMEOUT_S, Shop

NEVER_MS = 10**9


class NamedShop(Shop):
    """Three hosts, shop-0.test to shop-2.test, each with one process of each role. All listen on 127.0.0.1."""

    def __init__(self, settings='', lookup_ms=0, steady=True):
        super().__init__(catalogs=3, orders=3, frontends=3, settings=settings, credentials=True, steady=steady)
        text = self.config.read_text()
        for p in self.processes.values():
            text = text.replace(p.address, f'shop-{p.id}.test:{p.port}')
        self.config.write_text(text)
        self.names = {}
        for host in range(3):
            self.answer(host, lookup_ms, '127.0.0.1')
        # LD_PRELOAD cannot hold a path with a blank.
        self.environment = {**os.environ, 'LD_LIBRARY_PATH': str(BIN), 'LD_PRELOAD': 'fake_names.so',
                            'FAKE_NAMES': str(self.folder / 'names'), 'ASAN_OPTIONS': 'verify_asan_link_order=0'}

    def answer(self, host, ms, *addresses):
        """Look-ups of the host's name take `ms` from now on, and fail without addresses."""
        self.names[host] = f'shop-{host}.test {ms} {" ".join(addresses)}\n'
        (self.folder / 'next-names').write_text(''.join(self.names.values()))
        os.replace(self.folder / 'next-names', self.folder / 'names')

    def start_host(self, host, address='127.0.0.1'):
        for p in self.on(host):
            p.start(f'--listen={address}', environment=self.environment)

    def start(self):
        for host in range(3):
            self.start_host(host)
        self.wait_settled()

    def on(self, host):
        return [p for p in self.processes.values() if p.id == host]

    def ctl(self, *arguments):
        return subprocess.run([BIN / 'bookstorectl', *arguments], env=self.environment, capture_output=True, text=True,
                              timeout=TIMEOUT_S)
