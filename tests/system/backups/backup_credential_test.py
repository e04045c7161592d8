"""A backup by a user who lacks the cluster's credential."""
import subprocess
import unittest

from support.shop import BIN, TIMEOUT_S, Shop, wait_until


class WithoutSudo(unittest.TestCase):
    def test_the_error_names_the_secret_file(self):
        with Shop(catalogs=1, orders=1, credentials=True) as shop:
            shop.start()
            secret = shop.folder / 'secret'
            secret.chmod(0)
            as_user = ('unshare', '--user')     # root loses its right to read every file
            backup = (BIN / 'bookstorectl', f'--config={shop.config}', '--timeout=5', 'backup', shop.folder / 'file')
            done = subprocess.run([*as_user, *backup], capture_output=True, text=True, timeout=TIMEOUT_S)
            self.assertEqual(1, done.returncode)
            self.assertIn(f'cannot read {secret}; use sudo', done.stderr)

    def test_one_replica_that_wants_it_stops_neither_backup_nor_restore(self):
        def ctl(*arguments):
            done = subprocess.run([BIN / 'bookstorectl', f'--config={shop.config}', *arguments],
                                  capture_output=True, text=True, timeout=TIMEOUT_S)
            self.assertEqual(0, done.returncode, done.stderr)
            return done.stdout
        with Shop(catalogs=3, orders=1) as shop:
            shop.start()
            secret = shop.folder / 'secret'
            secret.touch(0o600)
            secret.write_text('0123456789abcdef' * 2)
            strict = shop['catalog', 0]
            strict.stop()
            strict.start(f'--cluster.secret-file={secret}')
            wait_until(strict.readiness)
            self.assertEqual(401, strict.get('/heartbeat').status)
            ctl(f'--timeout={TIMEOUT_S}', 'backup', shop.folder / 'file')
            for role, id_ in (('catalog', 1), ('catalog', 2), ('order', 0)):
                shop.kill(role, id_)
            said = ctl('restore', shop.folder / 'file', shop.folder / 'new', '--host=127.0.0.1')
            self.assertIn('catalog-0: restored', said)


if __name__ == '__main__':
    unittest.main()
