"""The Caddyfile of `setup` in the real Caddy, at ports 80 and 443 of a network of its own, and a frontend's check."""
import json
import os
import re
import shutil
import signal
import subprocess
import unittest

from support.network import ip, needs_network
from support.shop import BIN, LONG_LEASE, TIMEOUT_S, TOP, Shop, wait_until

KEYS = f'[frontend]\npublic = 127.0.0.1:8080\npublic-office = yes\nclient-header = X-Forwarded-For\n{LONG_LEASE}'
SHARED = '192.0.2.100'


def ask(url: str, *options: str) -> str:
    """The status, and the target of a redirect."""
    if '--json' in options:  # with HTTP/2, curl may drop an answer that arrives before it has sent the body
        options += ('--http1.1',)
    return subprocess.run(['curl', '-sk', '--noproxy', '*', '--connect-to', '::127.0.0.1:', '-o', '/dev/null',
                           '-w', '%{http_code} %{redirect_url}', *options, url],
                          capture_output=True, text=True, timeout=TIMEOUT_S).stdout.strip()


@unittest.skipUnless(shutil.which('caddy'), 'caddy is not installed')
class Entrance(unittest.TestCase):
    def open_shop(self, *domains: str) -> str:
        """Returns what the last `setup` says."""
        self.shop = self.enterContext(Shop(1, 1, 1, credentials=True, settings=KEYS))
        etc = self.shop.folder / 'etc'
        for domain in domains:
            said = subprocess.check_output([BIN / 'bookstorectl', 'setup', f'--folder={etc}', f'--domain={domain}',
                                            '--currency=EUR'], stderr=subprocess.STDOUT, text=True)
        shutil.copy(etc / 'entrance.env', self.shop.folder)
        self.sites = (etc / 'Caddyfile').read_text().replace('/etc/caddy', str(etc))
        self.shop.start()
        return said

    def start_caddy(self, sites: str) -> subprocess.Popen:
        folder = self.shop.folder
        (folder / 'Caddyfile').write_text(f'{{\nadmin off\nskip_install_trust\n}}\n{sites}')
        with open(folder / 'caddy.log', 'ab') as log:
            caddy = subprocess.Popen(['caddy', 'run', '--config', folder / 'Caddyfile'], stdout=log, stderr=log,
                                     env={**os.environ, 'XDG_DATA_HOME': str(folder), 'XDG_CONFIG_HOME': str(folder)})
        self.addCleanup(self.end, caddy)
        return caddy

    def end(self, caddy: subprocess.Popen) -> None:
        caddy.kill()
        caddy.wait()

    def expect(self, *wanted: str) -> None:
        def found() -> list[str]:
            said = subprocess.run([BIN / 'bookstorectl', f'--config={self.shop.config}', '--output=json', 'doctor'],
                                  capture_output=True, text=True, timeout=TIMEOUT_S).stdout
            return [f"{one['severity']} {one['code']}" for check in json.loads(said)['checks']
                    for one in check['findings'] if one['code'].startswith(('entrance', 'address', 'keepalived'))]
        wait_until(lambda: found() == list(wanted), what=f'the findings {wanted}')

    @needs_network
    def test_www_and_a_former_domain_redirect(self) -> None:
        said = self.open_shop('old.localhost', 'new.localhost')
        self.assertIn("Stripe's dashboard to https://new.localhost/v1/stripe/events", said)
        self.start_caddy(self.sites)
        wait_until(lambda: ask('https://new.localhost/') == '200', what='the shop')
        self.assertEqual('max-age=31536000', ask('https://new.localhost/', '-w', '%header{strict-transport-security}'))
        for name in ('www.new.localhost', 'old.localhost', 'www.old.localhost'):
            self.assertEqual('308 https://new.localhost/?book=1', ask(f'https://{name}/?book=1'))
            self.assertEqual('307 https://new.localhost/?book=1', ask(f'http://{name}/?book=1'))
        # Stripe follows no redirect, so the shop itself answers.
        self.assertEqual(ask('https://new.localhost/v1/stripe/events', '--json', '{}'),
                         ask('https://old.localhost/v1/stripe/events', '--json', '{}'))
        self.shop.frontend().kill()
        self.assertEqual('502', ask('https://old.localhost/v1/stripe/events', '--json', '{}'))
        self.assertEqual('000', ask('https://other.localhost/'))

    @needs_network
    def test_the_guides_lines_for_a_cdn_tell_its_clients_apart(self) -> None:
        def guess(cdn: str, client: str) -> str:
            return ask('https://shop.localhost/v1/sign-ins', '--json', '{"code": "wrong"}', '--interface', cdn,
                       '-H', f'True-Client-IP: {client}')

        self.open_shop('shop.localhost')
        lines, = re.findall(r'(?s)@cdn remote_ip.*?\n +}\n', (TOP / 'docs' / 'operate' / 'entrance.md').read_text())
        self.start_caddy(re.sub(r'import .*\.caddy', lines.replace('198.51.100.', '127.0.1.'), self.sites))
        wait_until(lambda: ask('https://shop.localhost/') == '200', what='the shop')
        self.assertIn('429', (guess('127.0.1.1', '192.0.2.1') for _ in range(30)))
        self.assertEqual(['403', '403'], [guess('127.0.1.1', '192.0.2.2'), guess('127.0.2.1', '192.0.2.1')])

    @needs_network
    def test_a_frontend_finds_what_is_wrong_at_its_entrance(self) -> None:
        self.open_shop('shop.localhost')
        self.expect('error entrance-down')
        caddy = self.start_caddy('shop.localhost {\nrespond "another site"\n}')
        self.expect('error entrance-misrouted')
        self.end(caddy)

        record = self.shop.folder / 'entrance.env'
        record.write_text(f'DOMAIN=shop.localhost\nSHARED_ADDRESS={SHARED}\n')
        with open('/proc/sys/net/ipv4/ip_nonlocal_bind', 'w') as setting:   # of this test's network
            setting.write('1')
        caddy = self.start_caddy(self.sites)
        self.expect('warning keepalived-down', 'error address-unheld')
        gauges = dict(line.split() for line in self.shop.frontend().get('/metrics').text.splitlines()
                      if line.startswith('bookstored_entrance_certificate'))
        self.assertEqual(12 * 3600, float(gauges['bookstored_entrance_certificate_expiry_seconds'])
                         - float(gauges['bookstored_entrance_certificate_start_seconds']))
        ip(f'address add {SHARED}/32 dev lo')
        self.expect('warning keepalived-down')

        caddy.send_signal(signal.SIGSTOP)
        self.assertEqual(0, self.shop.frontend().stop())

    @needs_network
    def test_a_certificate_of_an_unknown_authority_is_found(self) -> None:
        self.open_shop('books.example')
        self.start_caddy('books.example {\ntls internal\nreverse_proxy 127.0.0.1:8080\n}')
        wait_until(lambda: ask('https://books.example/healthz') == '200', what='the shop')
        self.expect('error entrance-certificate', 'warning entrance-dns')
        (self.shop.folder / 'entrance.env').unlink()
        self.expect()


if __name__ == '__main__':
    unittest.main()
