"""A backup by a user who lacks the cluster's credential."""
import subprocess
import unittest

from support.shop import BIN, TIMEOUT_S, Shop


class WithoutSudo(unittest.TestCase):
    def test_the_error_names_the_secret_file(self):
        with Shop(catalogs=1, orders=1, credentials=True) as shop:
            shop.start()
            secret = shop.folder / 'secret'
            secret.chmod(0)
            as_user = ('unshare', '--user')     # root loses its right to read every file
            backup = (BIN / 'bookstorectl', f'--config={shop.config}', 'backup', shop.folder / 'file')
            done = subprocess.run([*as_user, *backup], capture_output=True, text=True, timeout=TIMEOUT_S)
            self.assertEqual(1, done.returncode)
            self.assertIn(f'cannot read {secret}; use sudo', done.stderr)


if __name__ == '__main__':
    unittest.main()
