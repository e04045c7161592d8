"""A shop of 2+2+1 processes that the scripts run, as in the README."""
import subprocess
import unittest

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
        self.assertEqual(status, done.returncode, done.stdout)
        return done.stdout
