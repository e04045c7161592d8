"""A failed installation of npm packages skips a test only if the registry cannot be reached."""
import contextlib
import functools
import http.server
import os
import shutil
import tempfile
import threading
import unittest
from pathlib import Path
from unittest import mock

from support import npm
from support.shop import free_ports


@unittest.skipUnless(shutil.which('npm'), 'npm is not installed')
class Install(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix='bookstored-npm-')))
        self.port, = free_ports(1)
        self.enterContext(mock.patch.dict(os.environ, npm_config_registry=f'http://127.0.0.1:{self.port}',
                                          npm_config_noproxy='127.0.0.1', npm_config_cache=str(self.folder / 'cache')))

    @contextlib.contextmanager
    def registry(self):
        files = functools.partial(http.server.SimpleHTTPRequestHandler, directory=self.folder)
        with http.server.ThreadingHTTPServer(('127.0.0.1', self.port), files) as server:
            threading.Thread(target=server.serve_forever).start()
            try:
                yield
            finally:
                server.shutdown()

    def outcome(self):
        with self.assertRaises((AssertionError, unittest.SkipTest)) as raised:
            npm.install(self.folder, 'missing')
        return raised.exception

    def test_it_skips_without_a_registry(self):
        self.assertIsInstance(self.outcome(), unittest.SkipTest)

    def test_it_installs_from_the_cache_without_a_registry(self):
        for name in ('package', 'online', 'offline'):
            (self.folder / name).mkdir()
        (self.folder / 'package' / 'package.json').write_text('{"name": "small", "version": "1.0.0"}')
        shutil.make_archive(self.folder / 'small', 'gztar', self.folder, 'package')
        url = f'http://127.0.0.1:{self.port}/small.tar.gz'
        with contextlib.suppress(unittest.SkipTest):
            with self.registry():
                npm.install(self.folder / 'online', url)
            npm.install(self.folder / 'offline', url)
        self.assertTrue((self.folder / 'offline' / 'node_modules' / 'small' / 'package.json').exists())

    def test_it_fails_if_the_registry_lacks_a_package(self):
        (self.folder / '-').mkdir()
        (self.folder / '-' / 'ping').write_text('{}')
        with self.registry():
            self.assertIsInstance(self.outcome(), AssertionError)


if __name__ == '__main__':
    unittest.main()
