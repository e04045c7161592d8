"""Faults of the entrance under systemd, with the real Caddy and keepalived: what restarts, and what is a finding.
Also the redirects with certificates of an authority, and a purge. The hosts are those of entrance_test.py."""
import json

import guide
from entrance_test import DOMAIN, OUTSIDE, OWNERS_CADDYFILE, SHARED, DomainTest, holder, set_dns, write
from grow_test import AS_STAFF, printed_by, run_all
from guide import ALL, on, wait_until

SETUP = f'bookstorectl setup --domain={DOMAIN} --currency=EUR 2>&1'


def expect(*wanted: str) -> None:
    """A new shop has no backup and no payment yet."""
    def found() -> list[str]:
        checks = json.loads(on(1, 'bookstorectl --output=json doctor', None))['checks']
        return sorted(f"{one['severity']} {one['code']}" for check in checks for one in check['findings']
                      if not one['code'].startswith(('backup', 'shop-not-open')))
    wait_until(lambda: found() == sorted(wanted), f'the findings {wanted}')


def add_name(name: str, address: str) -> None:
    for host in (*ALL, OUTSIDE):
        on(host, f'echo {address} {name} >>/etc/hosts')


def target_of(url: str, options: str = '') -> str:
    return str(on(OUTSIDE, f"curl -sS -m 60 -o /dev/null -w '%{{redirect_url}}' {options} '{url}'"))


def kill_and_await_restart(host: int, unit: str) -> None:
    before = on(host, f'systemctl show -P MainPID {unit}')
    on(host, f'kill -9 $(cat /sys/fs/cgroup/system.slice/{unit}.service/cgroup.procs)')
    wait_until(lambda: on(host, f'systemctl is-active -q {unit} && systemctl show -P MainPID {unit}', None)
               not in ('', before), f'{unit} runs again')


class Faults(DomainTest):
    def set_up_against_obstacles(self) -> None:
        on(1, 'systemctl stop caddy')
        for port in (8080, 80):
            on(1, f'systemd-run -u other-{port} python3 -m http.server {port} && '
                  f'curl -s --retry 20 --retry-all-errors --retry-delay 1 127.0.0.1:{port}')
            self.assertIn(f'port {port} is taken by python3', on(1, SETUP, 1))
            on(1, f'systemctl stop other-{port}')
        self.assertRegex(on(1, SETUP), f'do not work yet.* the DNS has no address for {DOMAIN}')
        expect('error entrance-certificate', 'warning entrance-dns')
        set_dns('10.0.0.2')
        self.assertIn('the DNS names 10.0.0.2', on(1, SETUP))
        set_dns('10.0.0.1')
        self.assertNotIn('do not work', on(1, SETUP))
        expect()

    def move_to_another_domain(self) -> None:
        for name in (f'www.{DOMAIN}', 'new.example'):
            add_name(name, '10.0.0.1')
        self.assertEqual(f'https://{DOMAIN}/?book=1', target_of(f'https://www.{DOMAIN}/?book=1'))
        write(1, '/etc/caddy/Caddyfile', f'{OWNERS_CADDYFILE}\nhttp://www.new.example {{\n\trespond mine\n}}')
        said = on(1, 'bookstorectl setup --domain=new.example 2>&1')
        self.assertIn('https://new.example/v1/stripe/events', said)
        self.assertIn('www.new.example is a site of', said)
        self.assertEqual('mine', on(OUTSIDE, 'curl -s -H "Host: www.new.example" 10.0.0.1'))
        self.assertEqual('https://new.example/?book=1', target_of(f'https://{DOMAIN}/?book=1'))
        on(1, f'bookstorectl setup --domain={DOMAIN}')

    def purge_and_install_again(self) -> None:
        on(1, f"printf 'title,topic,price,stock\\nKept,novels,1,1\\n' | {AS_STAFF} import -")
        self.assertIn('stay in: /var/lib/bookstored /etc/bookstored', on(1, 'apt-get purge -y bookstored bookstorectl'))
        on(1, '! pgrep -x bookstored && systemctl restart caddy')
        on(1, guide.COMMANDS[1])
        wait_until(lambda: 'Kept' in on(OUTSIDE, f'curl -s https://{DOMAIN}/v1/books/1', None), 'the shop is back')

    def test_one_host(self) -> None:
        on(1, guide.COMMANDS[1])
        self.set_up_against_obstacles()
        kill_and_await_restart(1, 'caddy')
        on(1, 'systemctl stop caddy')
        expect('error entrance-down', 'warning entrance-unreachable')
        on(1, 'systemctl start caddy')
        self.move_to_another_domain()
        self.purge_and_install_again()
        expect()

    def test_three_hosts(self) -> None:
        set_dns(SHARED)
        add_name(f'www.{DOMAIN}', SHARED)
        for host in ALL:
            on(host, guide.COMMANDS[1])
        run_all(printed_by(f'{guide.COMMANDS[2]} --domain={DOMAIN} --shared-address={SHARED}'))
        expect()
        for host in ALL:
            target = target_of(f'https://www.{DOMAIN}/', f'--connect-to ::10.0.0.{host}:')
            self.assertEqual(f'https://{DOMAIN}/', target)
            kill_and_await_restart(host, 'keepalived')
        expect()

        standby = max(set(ALL) - {holder()})
        on(standby, 'systemctl stop keepalived caddy')
        expect('warning entrance-down', 'warning keepalived-down')
        on(standby, 'systemctl start keepalived caddy')
        expect()
        on(standby, "nft 'add table ip test; add chain ip test in { type filter hook input priority 0; };"
                    "add rule ip test in iifname eth0 tcp dport 443 drop'")
        expect('warning entrance-unreachable')
        on(standby, "nft 'flush chain ip test in; add rule ip test in ip protocol 112 drop'")
        expect('warning address-contested')
        on(standby, 'nft delete table ip test')
        expect()
        for host in ALL:
            on(host, 'systemctl stop keepalived')
        expect('error address-unheld', *['warning keepalived-down'] * 3, 'warning entrance-unreachable')
