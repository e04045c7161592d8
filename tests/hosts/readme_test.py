"""The README's way from `cmake --install` to a purchase. This machine builds the programs for the host."""
import os
import re
import shutil
import tempfile
import textwrap
import unittest
from pathlib import Path

import guide
from guide import HOSTS, TOP, follow_block, on, run, wait_until


class Readme(unittest.TestCase):
    def test_the_installed_units_sell_and_start_at_boot(self):
        block, = re.findall(r'(?m)^    sudo cmake --install build\n((?:    .*\n)+)', (TOP / 'README.md').read_text())
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        guide.boot(folder, 1)      # only for the libraries that they name
        self.addCleanup(run, HOSTS, 'down')
        installed = run('cmake', '--install', TOP / 'build' / 'release', env={**os.environ, 'DESTDIR': folder / 'root'})
        self.assertEqual(0, installed.returncode, installed.stderr)
        shutil.copytree(TOP / 'etc', folder / 'root' / 'root' / 'etc')
        # The README builds on the host itself, which therefore has the compiler's libraries.
        needed = run('ldd', TOP / 'build' / 'release' / 'bookstored').stdout
        for library in re.findall(r'lib(?:stdc\+\+|gcc_s)\S* => (\S+)', needed):
            shutil.copy(library, folder / 'root' / 'usr' / 'local' / 'lib')
        run(HOSTS, 'copy', shutil.make_archive(folder / 'files', 'tar', folder / 'root'), 1, '/root/files.tar')
        on(1, 'tar -xf files.tar -C / --keep-directory-symlink --no-overwrite-dir && ldconfig')

        commands = textwrap.dedent(block).replace('sudo ', '')
        self.assertIn('Bought RPCs for Dummies', follow_block(1, commands))
        on(1, 'sync')
        for step in 'cut', 'boot':
            self.assertEqual(0, run(HOSTS, step, 1).returncode)
        wait_until(lambda: '"stock":4' in on(1, 'curl -s "127.0.0.1:3213/lookup?item=2"', None), 'the shop is back')
