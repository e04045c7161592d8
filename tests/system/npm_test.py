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

    def outcome(self):
        with self.assertRaises((AssertionError, unittest.SkipTest)) as raised:
            npm.install(self.folder, 'missing')
        return raised.exception

    def test_it_skips_without_a_registry(self):
        self.assertIsInstance(self.outcome(), unittest.SkipTest)

    def test_it_installs_what_needs_no_registry(self):
        (self.folder / 'local').mkdir()
        (self.folder / 'local' / 'package.json').write_text('{"name": "local", "version": "1.0.0"}')
        with contextlib.suppress(unittest.SkipTest):
            npm.install(self.folder, './local')
        self.assertTrue((self.folder / 'node_modules' / 'local' / 'package.json').exists())

    def test_it_fails_if_the_registry_lacks_a_package(self):
        (self.folder / '-').mkdir()
        (self.folder / '-' / 'ping').write_text('{}')
        files = functools.partial(http.server.SimpleHTTPRequestHandler, directory=self.folder)
        registry = self.enterContext(http.server.ThreadingHTTPServer(('127.0.0.1', self.port), files))
        threading.Thread(target=registry.serve_forever).start()
        self.addCleanup(registry.shutdown)
        self.assertIsInstance(self.outcome(), AssertionError)


if __name__ == '__main__':
    unittest.main()
