"""A shop of 2+2+1 processes that the scripts run, as in the README."""
import contextlib
import os
import subprocess
import unittest
from pathlib import Path

from .paths import odd_folder
from .shop import BIN, TIMEOUT_S, TOP, Shop, environment


class LocalShopTest(unittest.TestCase):
    def setUp(self):
        self.shop = self.enterContext(Shop())       # only its file and its clients; the scripts start the processes
        self.folder = odd_folder(self)
        self.environment = {**environment(), 'SHOP_RUN': str(self.folder / 'run'), 'SHOP_BIN': str(BIN)}
        self.addCleanup(self.script, 'run-local', '--stop')

    def script(self, name, *arguments, status=0, cwd=None, **variables):
        done = subprocess.run([TOP / 'scripts' / name, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=3 * TIMEOUT_S, env=self.environment | variables, cwd=cwd)
        if status is not None:
            self.assertEqual(status, done.returncode, done.stdout)
        return done.stdout


def processes_in(folder):
    """The pid of each process that has its data below the folder, with that data directory."""
    found = {}
    for file in Path('/proc').glob('[0-9]*/cmdline'):
        with contextlib.suppress(OSError):
            for word in os.fsdecode(file.read_bytes()).split('\0'):
                if word.startswith(f'--data-dir={folder}/'):
                    found[int(file.parent.name)] = Path(word.split('=', 1)[1])
    return found
