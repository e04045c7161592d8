"""Off-site backups with SFTP, S3 and REST servers, which rclone provides. tests/hosts/offsite_test.py uses sshd."""
import http.client
import http.server
import re
import shutil
import threading
import unittest

from backups import offsite_test
from support.restic import NEWER_TOOLS, serve
from support.shop import long_test

S3_KEYS = {'AWS_ACCESS_KEY_ID': 'the-shop', 'AWS_SECRET_ACCESS_KEY': 'the-secret-of-s3'}


@unittest.skipUnless(shutil.which('rclone') and shutil.which('ssh'), 'rclone or ssh is not installed')
class Servers(offsite_test.OffsiteTest):
    def test_a_new_rest_repository_is_created(self):
        self.offsite = f"--offsite=rest:http://127.0.0.1:{serve(self, 'restic', self.repository.parent)}/new"
        self.assertIn('has no repository', self.verify(status=1))
        self.assertRegex(self.night(), '(?s)a new one was created.*stored off-site')

    def test_a_key_that_may_only_append_stores_with_a_hint(self):
        self.offsite = f"--offsite=rest:http://127.0.0.1:{serve(self, 'restic', self.repository, '--append-only')}/"
        self.night()
        self.add_snapshot('2020-01-01', *self.snapshots())
        self.assertRegex(self.night('--keep=1'), '(?s)stored off-site.*If the key may not delete')
        self.assertEqual((3, set(), []), (len(self.snapshots()), self.locks(), self.backup_check()[0]))

    @long_test
    def test_a_key_that_cannot_remove_its_locks_takes_no_exclusive_one(self):
        self.night()
        self.add_snapshot('2020-01-01', *self.snapshots())
        port = serve(self, 'restic', self.repository)

        class WithoutDeleting(http.server.BaseHTTPRequestHandler):
            def do_DELETE(self):
                self.send_error(403)

            def do_GET(self):
                behind = http.client.HTTPConnection('127.0.0.1', port)
                body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
                behind.request(self.command, self.path, body, dict(self.headers))
                with behind.getresponse() as answer:
                    self.send_response(answer.status)
                    for name in {'Content-Type', 'Content-Length', 'Content-Range'} & set(answer.headers):
                        self.send_header(name, answer.headers[name])
                    self.end_headers()
                    self.wfile.write(answer.read())
                behind.close()

            do_HEAD = do_POST = do_GET

            def log_message(self, *_):
                pass

        proxy = self.enterContext(http.server.ThreadingHTTPServer(('127.0.0.1', 0), WithoutDeleting))
        threading.Thread(target=proxy.serve_forever).start()
        self.addCleanup(proxy.shutdown)
        self.offsite = f'--offsite=rest:http://127.0.0.1:{proxy.server_port}/'
        for _ in range(2):
            self.assertRegex(self.night('--keep=1'), '(?s)stored off-site.*If the key may not delete')
        self.assertEqual((4, 2), (len(self.snapshots()), len(self.locks())))

    def test_a_private_authority_is_named_and_then_kept(self):
        folder = self.shop.folder
        port = serve(self, 'restic', self.repository, f'--cert={folder}/cert.pem', f'--key={folder}/key.pem')
        self.offsite = f'--offsite=rest:https://127.0.0.1:{port}/'
        self.assertIn("Name the authority's certificate in RESTIC_CACERT", self.night(status=1))
        given = shutil.copy(folder / 'ca.pem', self.backups)
        self.set_up(RESTIC_CACERT=given)
        (self.backups / 'ca.pem').unlink()
        self.assertIn('stored off-site', self.night())

    def test_sftp_says_which_key_to_put_where_and_then_works(self):
        folder = self.shop.folder
        (folder / 'authorized_keys').write_text(
            'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA nobody\n')
        port = serve(self, 'sftp', self.repository, f'--authorized-keys={folder}/authorized_keys')
        self.offsite = f'--offsite=sftp://shop@127.0.0.1:{port}//'
        said = self.set_up(status=1)
        self.assertIn(f'logs in to ssh://shop@127.0.0.1:{port} with this key', said)
        self.assertEqual(1, len((folder / 'offsite-known-hosts').read_text().splitlines()))
        (folder / 'authorized_keys').write_text(re.search('ssh-ed25519 .*\n', said)[0])

        # rclone reads its keys only when it starts.
        port = serve(self, 'sftp', self.repository, f'--authorized-keys={folder}/authorized_keys')
        self.offsite = f'--offsite=sftp://shop@127.0.0.1:{port}//'
        self.set_up()
        self.assertIn('stored off-site', self.night())
        self.assertIn('clean', self.verify())
        stored = self.restic('ls', 'latest').decode()
        for name in ('offsite-ssh-key', 'offsite-known-hosts'):
            self.assertIn(f'{folder}/{name}\n', stored)

    @long_test
    @unittest.skipUnless(NEWER_TOOLS, 'NEWER_TOOLS is not set')
    def test_s3_gets_a_bucket_and_a_wrong_key_is_named(self):
        (self.shop.folder / 'buckets').mkdir()
        port = serve(self, 's3', self.shop.folder / 'buckets', '--auth-key=' + ','.join(S3_KEYS.values()))
        self.offsite = f'--offsite=s3:http://127.0.0.1:{port}/shop'
        self.assertRegex(self.night(**S3_KEYS), '(?s)a new one was created.*stored off-site')
        self.assertIn('clean', self.verify(**S3_KEYS))
        for name in S3_KEYS:
            said = self.night(status=1, **{**S3_KEYS, name: 'another'})
            self.assertIn('cannot open the off-site repository: the server refuses the access key', said)


class NewerRestic(Servers):
    tools = NEWER_TOOLS


if __name__ == '__main__':
    unittest.main()
