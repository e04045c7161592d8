"""Certificates that an operator replaces, by good ones and by bad ones, while a process runs."""
import json
import os
import shutil
import socket
import ssl
import subprocess
import tempfile
import unittest
from pathlib import Path

from support import http
from support.shop import BIN, LONG_LEASE, TIMEOUT_S, Shop, free_ports, wait_until

ECDSA = ('ec', '-pkeyopt', 'ec_paramgen_curve:P-256')
RSA, WEAK_RSA, ED25519 = ('rsa:2048',), ('rsa:1024',), ('ed25519',)
VALID = ('20200101000000Z', '20990101000000Z')
EXPIRED = ('20200101000000Z', '20210101000000Z')
NOT_YET_VALID = ('20980101000000Z', '20990101000000Z')
AUTHORITY = 'basicConstraints = critical,CA:TRUE\nkeyUsage = critical,keyCertSign\n'
OPENSSL_CA = ('[ca]\ndefault_ca = own\n[own]\ndatabase = index\nnew_certs_dir = .\nrand_serial = yes\n'
              'default_md = sha256\npolicy = names\n[names]\ncommonName = supplied\n')


def run(program, *arguments, **more):
    return subprocess.run([program, *map(str, arguments)], capture_output=True, text=True, timeout=TIMEOUT_S,
                          stdin=subprocess.DEVNULL, **more)


def host(names='IP:127.0.0.1', usage='serverAuth,clientAuth'):
    return f'basicConstraints = CA:FALSE\nsubjectAltName = {names}\nextendedKeyUsage = {usage}\n'


class Pair:
    """A key and its certificate as PEM texts. Without an issuer it signs itself. `again`: a Pair to renew."""

    def __init__(self, issuer=None, extensions=host(), kind=ECDSA, dates=VALID, again=None, name=None):
        self.name = again.name if again else name or os.urandom(8).hex()
        with tempfile.TemporaryDirectory() as name:
            folder = Path(name)
            files = {'index': '', 'ca.cnf': OPENSSL_CA, 'key': again.key if again else '', 'extensions': extensions,
                     'issuer': issuer.certificate + issuer.key if issuer else ''}
            for file, text in files.items():
                (folder / file).write_text(text)
            key = ('-key', 'key') if again else ('-newkey', *kind, '-nodes', '-keyout', 'key')
            run('openssl', 'req', '-new', *key, '-subj', f'/CN={self.name}', '-out', 'request', cwd=folder, check=True)
            signer = ('-cert', 'issuer', '-keyfile', 'issuer') if issuer else ('-selfsign', '-keyfile', 'key')
            run('openssl', 'ca', '-config', 'ca.cnf', '-batch', '-notext', *signer, '-extfile', 'extensions',
                '-startdate', dates[0], '-enddate', dates[1], '-in', 'request', '-out', 'certificate',
                cwd=folder, check=True)
            self.certificate, self.key = (folder / 'certificate').read_text(), (folder / 'key').read_text()


def trusting(authority):
    context = ssl.create_default_context(cadata=authority)
    context.verify_flags |= ssl.VERIFY_X509_STRICT | ssl.VERIFY_X509_PARTIAL_CHAIN
    return context


def shown_at(address, authority):
    """The certificate of a server that a strict client accepts."""
    with socket.create_connection(http.split(address), TIMEOUT_S) as plain:
        with trusting(authority).wrap_socket(plain, server_hostname='127.0.0.1') as stream:
            return ssl.DER_cert_to_PEM_cert(stream.getpeercert(binary_form=True))


class WithFiles(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.root = Pair(extensions=AUTHORITY)

    def setUp(self):
        self.shop = self.enterContext(Shop(catalogs=1, orders=1, frontends=1, settings=LONG_LEASE))
        self.frontend = self.shop.frontend()

    def put(self, **files):
        for name, text in files.items():
            new = self.shop.folder / 'new'
            new.touch(mode=0o600)
            new.write_text(text)
            new.replace(self.shop.folder / f'{name}.pem')

    def configure(self, section, **files):
        lines = ''.join(f'{key.replace("_", "-")} = {self.shop.folder}/{name}.pem\n' for key, name in files.items())
        self.shop.config.write_text(f'{self.shop.config.read_text()}[{section}]\n{lines}')

    def use_tls(self, pair, authority):
        self.put(cert=pair.certificate, key=pair.key, ca=authority)
        self.configure('tls', cert_file='cert', key_file='key', trusted_ca_file='ca')
        for process in self.shop.processes.values():
            http.tls[process.address] = trusting(authority)

    def start_alone(self):
        """A process that cannot serve looks at its files more often."""
        self.frontend.start()
        wait_until(lambda: http.accepts(self.frontend.address), what='the frontend listening')

    def wait_for_line(self, words, after=0):
        def logged():
            self.assertTrue(self.frontend.running())
            return any(words in line for line in self.frontend.log_lines()[after:])
        wait_until(logged, what=f'"{words}" in the log')

    def refuses(self, words, **files):
        before = len(self.frontend.log_lines())
        self.put(**files)
        self.wait_for_line(words, before)

    def wait_shown(self, pair, address=None, authority=None):
        address, authority = address or self.frontend.address, authority or self.root
        wait_until(lambda: shown_at(address, authority.certificate) == pair.certificate, what='the certificate')

    def check(self, process=None):
        return run(*(process or self.frontend).command('--check-config'))

    def reload(self):
        return run(BIN / 'bookstored', '--reload', self.frontend.popen.pid)

    def findings(self, check):
        done = run(BIN / 'bookstorectl', f'--config={self.shop.config}', '--output=json', 'doctor')
        return next(one['findings'] for one in json.loads(done.stdout)['checks'] if one['check'] == check)


class ClusterCertificates(WithFiles):
    def test_the_old_pair_stays_until_the_new_one_is_complete(self):
        old = Pair(self.root, kind=RSA)
        self.use_tls(old, self.root.certificate)
        self.start_alone()
        for kind, first in ((ECDSA, 'key'), (RSA, 'cert'), (ECDSA, 'cert'), (ECDSA, 'key'), (ED25519, 'key'),
                            (RSA, 'key')):
            new = Pair(self.root, kind=kind)
            files = {'cert': new.certificate, 'key': new.key}
            self.refuses('key.pem: it is not the key of', **{first: files.pop(first)})
            self.assertEqual(old.certificate, shown_at(self.frontend.address, self.root.certificate))
            for done in (self.check(), self.reload()):
                self.assertEqual(2, done.returncode, done.stderr)
                self.assertIn('key.pem: it is not the key of', done.stderr)
            self.put(**files)
            self.wait_shown(new)
            old = new

    def test_files_that_would_not_work_replace_nothing(self):
        good, foreign, weak_root = Pair(self.root), Pair(extensions=AUTHORITY), Pair(None, AUTHORITY, WEAK_RSA)
        self.use_tls(good, self.root.certificate)
        self.start_alone()

        def both(pair):
            return {'cert': pair.certificate, 'key': pair.key}
        encrypted = run('openssl', 'pkey', '-in', self.shop.folder / 'key.pem', '-aes128', '-passout', 'pass:word')
        for words, files in (
                ('cert.pem: it is empty', {'cert': ''}),
                ('key.pem: it is empty', {'key': ''}),
                ('ca.pem: it is empty', {'ca': ''}),
                ('cert.pem: it is incomplete', {'cert': good.certificate[:300]}),
                ('key.pem: it holds no private key', {'key': good.key[:100]}),
                ('ca.pem: it is incomplete', {'ca': self.root.certificate + foreign.certificate[:300]}),
                ('key.pem: it has a passphrase', {'key': encrypted.stdout}),
                ('cert.pem: it has expired; it was valid until 2021-01-01', both(Pair(self.root, dates=EXPIRED))),
                ('cert.pem: it is not yet valid', both(Pair(self.root, dates=NOT_YET_VALID))),
                ('ca.pem, has expired', {'ca': Pair(None, AUTHORITY, dates=EXPIRED, again=self.root).certificate}),
                ('unable to get local issuer', {'ca': foreign.certificate}),
                ('public-cert-file', both(Pair(self.root, host(usage='serverAuth')))),
                ('unable to get local issuer', both(Pair(foreign))),
                ('cert.pem: OpenSSL refuses it: ee key too small', both(Pair(self.root, kind=WEAK_RSA))),
                ('key too weak', {'ca': self.root.certificate + weak_root.certificate, **both(Pair(weak_root))}),
                ('it is not for the host 127.0.0.1', both(Pair(self.root, host('IP:127.0.0.2'))))):
            with self.subTest(words):
                self.refuses(words, **files)
                self.assertEqual(good.certificate, shown_at(self.frontend.address, self.root.certificate))
                checked, reloaded = self.check(), self.reload()
                self.assertEqual(0 if 'for the host' in words else 2, checked.returncode)
                self.assertEqual(2, reloaded.returncode)
                self.assertIn(words, checked.stderr)
                self.assertIn(words, reloaded.stderr)
            self.put(ca=self.root.certificate, **both(good))
            self.assertEqual(0, self.reload().returncode)

    def test_doctor_says_why_new_files_are_not_used(self):
        good, expired = Pair(self.root), Pair(self.root, dates=EXPIRED)
        self.use_tls(good, self.root.certificate)
        self.start_alone()
        self.refuses('it has expired', cert=expired.certificate, key=expired.key)
        [finding] = self.findings('certificates')
        self.assertRegex(finding['problem'], 'the old certificate stays in use: .*cert.pem: it has expired')
        self.put(cert=good.certificate, key=good.key)
        wait_until(lambda: not self.findings('certificates'), what='the end of the finding')

    def test_a_process_starts_with_an_expired_certificate_and_takes_the_next(self):
        self.use_tls(Pair(self.root, dates=EXPIRED), self.root.certificate)
        self.start_alone()
        self.wait_for_line('clients will refuse the certificate')
        [finding] = (one for one in self.findings('processes') if one['where'].startswith('frontend-0'))
        self.assertIn('certificate has expired', finding['problem'])
        self.assertIn('host tls --run', finding['remedy'])
        self.assertEqual(0, self.reload().returncode)       # a token can still be revoked
        good = Pair(self.root)
        self.put(cert=good.certificate, key=good.key)
        self.wait_for_line('read the new certificates')
        self.wait_shown(good)

    def test_an_expired_authority_may_stay_beside_its_renewal(self):
        expired = Pair(None, AUTHORITY, dates=EXPIRED, again=self.root)
        self.use_tls(Pair(self.root), self.root.certificate)
        for both in (expired.certificate + self.root.certificate, self.root.certificate + expired.certificate):
            self.put(ca=both)
            done = self.check()
            self.assertEqual((0, ''), (done.returncode, done.stderr))

    def test_an_intermediate_authority_is_trusted_but_not_its_siblings(self):
        intermediate, sibling = Pair(self.root, AUTHORITY), Pair(self.root, AUTHORITY)
        self.use_tls(Pair(intermediate), intermediate.certificate)
        self.shop.start()
        self.shop.bought((1, 1))
        stranger = Pair(sibling)
        self.put(stranger=stranger.certificate + sibling.certificate + self.root.certificate + stranger.key)
        lookup = (BIN / 'bookstorectl', f'--config={self.shop.config}', 'lookup', 1)
        self.assertEqual(0, run(*lookup).returncode)
        http.tls[self.frontend.address].load_cert_chain(self.shop.folder / 'stranger.pem')
        with self.assertRaises(OSError):
            self.shop.get('/healthz')

    def test_a_strict_client_accepts_the_certificates_of_init(self):
        run(BIN / 'bookstorectl', 'init', '--tls', 'localhost', cwd=self.shop.folder, check=True)
        self.configure('tls', cert_file='bookstore/localhost/cert', key_file='bookstore/localhost/key',
                       trusted_ca_file='bookstore/localhost/ca')
        self.start_alone()
        made = self.shop.folder / 'bookstore'
        self.assertEqual((made / 'localhost' / 'cert.pem').read_text(),
                         shown_at(self.frontend.address, (made / 'ca.pem').read_text()))


class PublicCertificates(WithFiles):
    def setUp(self):
        super().setUp()
        self.public = f'127.0.0.1:{free_ports(1)[0]}'
        self.public_root = Pair(extensions=AUTHORITY)
        self.issuer = Pair(self.public_root, AUTHORITY)
        self.first = self.issue()
        self.put(public_cert=self.first.certificate + self.issuer.certificate, public_key=self.first.key)
        self.configure('frontend', public_cert_file='public_cert', public_key_file='public_key')
        self.shop.arguments.append(f'--frontend.public={self.public}')

    def issue(self, **more):
        return Pair(self.issuer, host(usage='serverAuth'), **more)

    def start(self):
        self.shop.start()
        wait_until(lambda: http.accepts(self.public), what='the public listener')
        self.wait_shown(self.first, self.public, self.public_root)

    def test_customers_see_a_certificate_of_their_own_that_is_renewed(self):
        own = Pair(self.root)
        self.use_tls(own, self.root.certificate)
        self.start()
        http.tls[self.public] = trusting(self.public_root.certificate)
        self.assertEqual(200, http.request(self.public, 'GET', '/lookup?item=1').status)
        self.assertIn('timestamp_seconds{file="public-cert-file"}', self.frontend.get('/metrics').text)

        expired, new = self.issue(dates=EXPIRED), self.issue(kind=RSA)
        self.refuses('public_cert.pem: it has expired', public_cert=expired.certificate, public_key=expired.key)
        self.assertIn('public_cert.pem: it has expired', self.check().stderr)
        self.assertIn('public_cert.pem: it has expired', self.findings('certificates')[0]['problem'])
        expired_issuer = Pair(self.public_root, AUTHORITY, dates=EXPIRED, again=self.issuer)
        self.refuses('its authority has expired', public_cert=new.certificate + expired_issuer.certificate,
                     public_key=new.key)
        self.assertEqual(self.first.certificate, shown_at(self.public, self.public_root.certificate))
        self.put(public_cert=new.certificate + self.issuer.certificate, public_key=new.key)
        self.wait_shown(new, self.public, self.public_root)
        self.wait_shown(own)

    def test_it_needs_no_tls_in_the_cluster_and_a_reload_names_other_files(self):
        self.start()
        self.assertEqual(200, self.shop.get('/healthz').status)
        new = self.issue()
        self.put(other_cert=new.certificate + self.issuer.certificate, other_key=new.key)
        self.shop.config.write_text(self.shop.config.read_text().replace('/public_', '/other_'))
        self.assertEqual(0, self.reload().returncode)
        self.assertEqual(new.certificate, shown_at(self.public, self.public_root.certificate))

    def test_only_frontends_need_usable_files(self):
        for_clients = Pair(self.issuer, host(usage='clientAuth'))
        self.put(public_cert=for_clients.certificate, public_key=for_clients.key)
        self.assertIn('it is not a certificate for servers', self.check().stderr)
        (self.shop.folder / 'public_key.pem').unlink()
        for done in (self.check(), run(*self.frontend.command())):
            self.assertEqual(2, done.returncode)
            self.assertIn('public_key.pem: it cannot be read: No such file', done.stderr)
        self.assertEqual(0, self.check(self.shop['catalog', 0]).returncode)
        (self.shop.folder / 'public_cert.pem').unlink()
        without_role = run(BIN / 'bookstored', '--check-config', f'--config={self.shop.config}')
        self.assertEqual(0, without_role.returncode)
        self.assertIn('frontends need it', without_role.stderr)


class Init(unittest.TestCase):
    HOSTS = ('a', 'b', 'c')

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="it's a földer ")))
        self.made = self.folder / 'bookstore'

    def init(self, option, **more):
        return run(BIN / 'bookstorectl', 'init', option, *self.HOSTS, cwd=self.folder, **more)

    def at_once(self, option):
        """The sorted exit statuses."""
        started = [subprocess.Popen([BIN / 'bookstorectl', 'init', option, *self.HOSTS], cwd=self.folder,
                                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) for _ in range(4)]
        return sorted(process.wait(TIMEOUT_S) for process in started)

    def contents(self, pattern='*'):
        return {file: file.read_bytes() for file in self.made.rglob(pattern) if file.is_file()}

    def remove_hosts(self):
        for name in self.HOSTS:
            shutil.rmtree(self.made / name)

    def assert_signed_by(self, authority):
        for name in self.HOSTS:
            files = self.made / name
            ssl.create_default_context().load_cert_chain(files / 'cert.pem', files / 'key.pem')
            run('openssl', 'verify', '-x509_strict', '-CAfile', authority, files / 'cert.pem', check=True)

    def assert_refused(self, words):
        before = self.contents()
        done = self.init('--renew')
        self.assertEqual(1, done.returncode)
        self.assertIn(words, done.stderr)
        self.assertEqual(1, self.init('--tls').returncode)
        self.assertEqual(before, self.contents())

    def test_a_part_of_the_authority_is_never_replaced(self):
        self.init('--tls', check=True)
        self.remove_hosts()
        certificate, key, kept = self.made / 'ca.pem', self.made / 'ca-key.pem', self.folder / 'kept.pem'
        key.rename(kept)
        self.assert_refused('there is no bookstore/ca-key.pem')
        kept.rename(key)
        certificate.rename(kept)
        self.assert_refused('no bookstore/ca.pem; copy /etc/bookstored/ca.pem of any host')
        for text in ('', Pair(extensions=AUTHORITY).certificate):
            certificate.write_text(text)
            self.assert_refused('not a certificate and its key')
        shutil.copy(kept, certificate)
        self.init('--renew', check=True)
        self.assert_signed_by(kept)

    def test_an_expired_authority_signs_nothing(self):
        expired = Pair(None, AUTHORITY, dates=EXPIRED)
        self.made.mkdir()
        (self.made / 'ca.pem').write_text(expired.certificate)
        (self.made / 'ca-key.pem').write_text(expired.key)
        self.assert_refused('the authority has expired')

    def test_the_authority_of_an_earlier_release_loses_its_end_and_keeps_its_certificates(self):
        former = Pair(None, AUTHORITY, name='bookstored authority')
        self.made.mkdir()
        for name, text in (('ca.pem', former.certificate), ('ca-key.pem', former.key),
                           ('former.pem', former.certificate), ('former-host.pem', Pair(former).certificate)):
            (self.made / name).write_text(text)
        self.init('--renew', check=True)
        self.assert_signed_by(self.made / 'former.pem')
        run('openssl', 'verify', '-CAfile', 'ca.pem', 'former-host.pem', cwd=self.made, check=True)
        for year_in_seconds in (10 ** 6, 10 ** 11):
            run('openssl', 'verify', '-attime', year_in_seconds, '-CAfile', 'a/ca.pem', 'a/cert.pem', cwd=self.made,
                check=True)

    def test_a_renewal_replaces_no_key(self):
        self.init('--tls', check=True)
        keys, certificates = self.contents('*key.pem'), self.contents('cert.pem')
        self.init('--renew', check=True)
        self.assertEqual(keys, self.contents('*key.pem'))
        self.assertFalse(certificates.items() & self.contents('cert.pem').items())
        (self.made / 'a' / 'key.pem').write_text('no key')
        self.assert_refused('remove it to get a new one')

    def test_commands_at_the_same_time_make_one_authority_and_matching_pairs(self):
        self.assertEqual([0, 1, 1, 1], self.at_once('--tls'))
        self.assert_signed_by(self.made / 'ca.pem')
        self.remove_hosts()
        self.assertEqual([0, 0, 0, 0], self.at_once('--renew'))
        self.assert_signed_by(self.made / 'ca.pem')

    def test_the_umask_changes_no_mode(self):
        expected = {'.': 0o700, 'ca-key.pem': 0o600, 'a/key.pem': 0o640, 'a/secret': 0o640, 'a/cert.pem': 0o644,
                    'a/ca.pem': 0o644, 'a/ca-key.pem': 0o600}
        for umask in (0, 0o077):
            self.init('--tls', umask=umask, check=True)
            self.assertEqual(expected, {name: (self.made / name).stat().st_mode & 0o777 for name in expected})
            shutil.rmtree(self.made)


if __name__ == '__main__':
    unittest.main()
