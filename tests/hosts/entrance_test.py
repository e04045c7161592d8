"""docs/use/open-a-shop.md and docs/operate/entrance.md, word for word: one host grows to three, and each loses power
while it has the shared address. Prints the longest gap between two checkouts of each step.

A fourth host is the outside world, with the customer and Pebble as the certificate authority. /etc/hosts is the DNS.
SHOP_PACKAGES names a folder that has both packages already."""
import contextlib
import json
import shlex
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import guide
from grow_test import AS_STAFF, longest_gap, printed_by, run_all
from guide import ALL, HOSTS, blocks_of, follow_block, on, run, wait_until
from shop_guide_test import MAIL_ANSWERS, GuideTest

DOMAIN = 'books.example'
SHARED = '10.0.0.100'
OUTSIDE = 4
COPIES = 20_000
GAP_S_MAX = 10
PEBBLE = {'listenAddress': '10.0.0.4:14000', 'managementListenAddress': '10.0.0.4:15000',
          'httpPort': 80, 'tlsPort': 443, 'certificate': '/root/pebble.crt', 'privateKey': '/root/pebble.key'}
OWNERS_CADDYFILE = '{\n\tacme_ca https://10.0.0.4:14000/dir\n}\nhttp://blog.example {\n\trespond "the blog"\n}'


def write(host: int, file: str, text: str) -> None:
    on(host, f'echo {shlex.quote(text)} >{file}')


def set_dns(*addresses: str) -> None:
    for host in (*ALL, OUTSIDE):
        on(host, f"sed -i '/ {DOMAIN}$/d' /etc/hosts")
        on(host, f"printf '%s {DOMAIN}\\n' {' '.join(addresses)} >>/etc/hosts && sync -f /etc")


def holders() -> list[int]:
    return [host for host in ALL if on(host, f'ip -o address show to {SHARED}', None)]


def holder() -> int:
    return int(wait_until(lambda: len(found := holders()) == 1 and found[0], 'one host has the address'))


def serves(host: int) -> bool:
    answer: str = on(OUTSIDE, f'curl -s -m 5 --resolve {DOMAIN}:443:10.0.0.{host} https://{DOMAIN}/healthz', None)
    return answer == 'ok'


def doctors_findings() -> list[str]:
    checks = json.loads(on(1, 'bookstorectl --output=json doctor', None))['checks']
    return [f"{one['where']}: {one['problem']}" for check in checks for one in check['findings']
            if check['check'] in ('entrance', 'proxy and address')]


def power_on(host: int) -> None:
    run(HOSTS, 'boot', host, check=True)
    on(host, 'timeout 100 systemctl is-system-running --wait')
    wait_until(lambda: guide.is_whole() and serves(host), f'shop-{host} is back')


class DomainTest(GuideTest):
    host_count = OUTSIDE

    def setUp(self) -> None:
        self.gaps: list[float] = []
        self.boot(self.host_count)
        write(OUTSIDE, 'pebble.json', json.dumps({'pebble': PEBBLE}))
        on(OUTSIDE, 'openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=pebble -addext subjectAltName=IP:10.0.0.4 '
                    '-keyout pebble.key -out pebble.crt')
        on(OUTSIDE, 'systemd-run -u authority -E PEBBLE_VA_NOSLEEP=1 -E PEBBLE_WFE_NONCEREJECT=0 '
                    '-E PEBBLE_AUTHZREUSE=0 pebble -config /root/pebble.json')
        self.roots = on(OUTSIDE, 'cat pebble.crt; curl -fsS --retry 10 --retry-all-errors --cacert pebble.crt '
                                 'https://10.0.0.4:15000/roots/0')
        for host in range(1, self.host_count + 1):
            self.trust_pebble(host)

    def trust_pebble(self, host: int) -> None:
        write(host, '/etc/ssl/certs/ca-certificates.crt', self.roots)
        write(host, 'root.crt', self.roots[self.roots.rindex('-----BEGIN'):])
        on(host, 'mv root.crt /etc/ssl/certs/$(openssl x509 -hash -noout -in root.crt).0 && sync -f /etc')
        write(host, '/etc/caddy/Caddyfile', OWNERS_CADDYFILE)
        on(host, 'systemctl restart caddy')

    def open_the_shop(self) -> None:
        set_dns('10.0.0.1')
        self.follow('Install', DOMAIN, 'EUR', *MAIL_ANSWERS, '', 'none')
        self.start_the_outside()
        self.follow('Without a browser')
        # One client places all orders, and pays for none.
        on(1, f'{AS_STAFF} settings unpaid_max={COPIES} unpaid_per_client_max={COPIES}')
        self.take_the_first_order()
        self.follow('Back up')
        on(1, f'{AS_STAFF} restock 1 {COPIES - 8}')

    def start_customer(self) -> None:
        self.record = Path(self.enterContext(tempfile.TemporaryDirectory())) / 'checkouts.jsonl'
        run(HOSTS, 'copy', HOSTS.with_name('domain_customer.py'), OUTSIDE, '/root/', check=True)
        with self.record.open('w') as record:
            self.customer = self.enterContext(subprocess.Popen(
                [HOSTS, 'run', str(OUTSIDE), 'python3', 'domain_customer.py', f'https://{DOMAIN}'],
                stdin=subprocess.PIPE, stdout=record))
        self.wait_for_checkouts()

    def checkouts(self) -> list[dict[str, Any]]:
        done = [json.loads(line) for line in self.record.read_text().split('\n')[:-1]]
        self.assertEqual([], [one for one in done if 'failure' in one])
        return done

    def wait_for_checkouts(self) -> None:
        before = len(self.checkouts())
        wait_until(lambda: len(self.checkouts()) >= before + 10, 'ten more checkouts')

    @contextlib.contextmanager
    def step(self, name: str) -> Iterator[None]:
        first = len(self.checkouts()) - 1
        yield
        self.wait_for_checkouts()
        times = [one['ended'] for one in self.checkouts()[first:]]
        self.gaps.append(longest_gap(times))
        print(f'{name:45}{len(times) - 1:5} checkouts, longest gap {self.gaps[-1]:5.2f} s', flush=True)


class Entrance(DomainTest):
    def grow(self) -> None:
        install, add, check = blocks_of('From one host to three')
        for host in ALL:
            follow_block(host, f'{install.strip()} <<<y')
        self.assertIn('same host as shop-1', on(1, 'bookstorectl host add 10.0.0.1 2>&1', 1))
        follow_block(1, add)
        on(1, 'curl -fsS --cacert /etc/bookstored/ca.pem https://shop-3:3213/v1/status')
        wanted = [f'{DOMAIN}: the shop has one entrance: the domain leads only to shop-1']
        wait_until(lambda: doctors_findings() == wanted, 'only this finding')
        set_dns(SHARED)
        self.assertRegex(on(1, check, None),
                         f'\nok +entrance +{DOMAIN} leads to {SHARED}; 3 hosts have a valid certificate')

    def cut_each_holder(self) -> None:
        log = 'journalctl _SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID keepalived)'
        last_check = f"{log} | grep -F 'VRRP_Script(bookstored_certificate)' | tail -n 1"
        for host in ALL:
            # A host that has not noticed its new certificate yet ranks lower, and would lose the address again.
            wait_until(lambda: 'succeeded' in on(host, last_check), f'shop-{host} has its full rank')
            # The customer would not notice the loss of a host that does not have the address.
            stopped = []
            while (other := holder()) != host:
                on(other, 'systemctl stop keepalived')
                stopped.append(other)
            for other in stopped:
                on(other, 'systemctl start keepalived')
            wait_until(lambda: all('BACKUP STATE' in on(one, log) for one in ALL), 'keepalived is ready')
            self.wait_for_checkouts()
            with self.step(f'shop-{host} loses power, and returns'):
                self.assertEqual([host], holders())
                run(HOSTS, 'cut', host, check=True)
                self.wait_for_checkouts()
                power_on(host)

    def stop_programs_of_the_holder(self) -> None:
        for unit in ('caddy', 'bookstored.target'):
            with self.step(f'{unit} stops at the holder'):
                host = holder()
                on(host, f'systemctl stop {unit}')
                self.wait_for_checkouts()
                if unit == 'caddy':
                    wanted = [f'shop-{host}: Caddy does not answer at port 443']
                    wait_until(lambda: doctors_findings() == wanted, 'the finding')
                on(host, f'systemctl start {unit}')
                wait_until(lambda: guide.is_whole() and serves(host), f'{unit} is back')

    def get_a_certificate_while_a_host_is_off(self) -> None:
        off, standby = sorted(set(ALL) - {holder()})
        run(HOSTS, 'cut', off, check=True)
        on(standby, 'systemctl stop caddy && rm -r /var/lib/caddy/.local/share/caddy && systemctl start caddy')
        wait_until(lambda: serves(standby), 'the new certificate')
        on(standby, 'sync -f /var')
        power_on(off)

    def assert_each_checkout_has_one_order(self) -> None:
        self.customer.communicate(timeout=guide.TIMEOUT_S)
        self.assertEqual(0, self.customer.returncode)
        answered = [one['answer']['order'] for one in self.checkouts()]
        on(1, 'bookstorectl audit --wait=60')
        entries = map(json.loads, on(1, f'{AS_STAFF} --output=json journal').splitlines())
        self.assertEqual([1, *answered], [entry['order'] for entry in entries if entry['type'] == 'order.placed'])
        self.assertEqual(COPIES - len(answered), json.loads(on(1, 'bookstorectl --output=json lookup 1'))['stock'])
        print(f'{len(answered)} checkouts, each with one order', flush=True)

    def test_customers_check_out_while_each_host_loses_power(self) -> None:
        self.open_the_shop()
        self.start_customer()
        print()
        with self.step('one host grows to three'):
            self.grow()
        self.cut_each_holder()
        longest = max(self.gaps[-len(ALL):])
        self.stop_programs_of_the_holder()
        with self.step('a new certificate while a host is off'):
            self.get_a_certificate_while_a_host_is_off()
        with self.step('DNS records; the first one loses power'):
            set_dns('10.0.0.2', '10.0.0.3', '10.0.0.1')
            follow_block(1, *blocks_of('Several DNS records'))
            wait_until(lambda: not holders() and not doctors_findings(), 'no holder and no finding')
            first = int(on(OUTSIDE, f'getent ahosts {DOMAIN}').split()[0][-1])
            run(HOSTS, 'cut', first, check=True)
            self.wait_for_checkouts()
            power_on(first)
        with self.step('a shared address again; shop-3 retires'):
            follow_block(1, *blocks_of('Add the entrance to a running shop'))
            set_dns(SHARED)
            follow_block(1, *blocks_of('Retire a host'))
            on(3, '! pgrep -x keepalived && ! pgrep -x bookstored')
            self.assertFalse(serves(3))
            self.assertEqual(OWNERS_CADDYFILE, on(3, 'cat /etc/caddy/Caddyfile'))
        for host in ALL:
            self.assertEqual('the blog', on(OUTSIDE, f'curl -s -H "Host: blog.example" 10.0.0.{host}'))
        self.assert_each_checkout_has_one_order()
        print(f'longest gap at a power cut: {longest:.2f} s', flush=True)
        self.assertLessEqual(longest, GAP_S_MAX)

    def test_a_shop_begins_on_three_hosts_and_overwrites_no_site(self) -> None:
        set_dns(SHARED)
        for host in ALL:
            on(host, guide.COMMANDS[1])
        *commands, last = printed_by(f'{guide.COMMANDS[2]} --domain={DOMAIN} --shared-address={SHARED}')
        run_all(commands)
        with_site = f'{OWNERS_CADDYFILE}\n{DOMAIN} {{\n\treverse_proxy 127.0.0.1:8080\n}}'
        write(3, '/etc/caddy/Caddyfile', with_site)
        self.assertIn('remove the block', on(1, f'{last} 2>&1', 1))
        self.assertEqual(with_site, on(3, 'cat /etc/caddy/Caddyfile'))
        write(3, '/etc/caddy/Caddyfile', OWNERS_CADDYFILE)
        run_all([last, last])
        wait_until(lambda: not doctors_findings(), 'no finding')
        self.assertEqual('ok', on(OUTSIDE, f'curl -sS https://{DOMAIN}/healthz'))
        on(3, 'apt-get purge -y bookstored && systemctl restart caddy')
