"""One host, then three, five and three, with TLS and under load, by docs/operate/ word for word. Hosts lose
power during the last two changes. Prints the longest gap of each step."""
import bisect
import contextlib
import json
import re
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

import guide
from guide import HOSTS, blocks_of, follow_block, on, run, wait_until

FIVE = (1, 2, 3, 4, 5)
STOCK = 1_000_000
AS_STAFF = 'bookstorectl --admin-secret-file=/etc/bookstored/admin-secret'


def printed_by(block):
    return re.findall('(?m)^    (.*)', follow_block(1, block.replace(' --run', '')))


def run_all(commands):
    for command in commands:
        on(1, command)


def for_host(host, commands):
    return [command for command in commands if re.search(rf'root@shop-{host}\b', command)]


def status(host):
    return json.loads(on(host, 'bookstorectl --output=json status', status=None) or '{"groups": [], "replicas": []}')


def changes(host):
    return [group['change']['detail'] for group in status(host)['groups'] if group.get('change')]


def members(host):
    return [group.get('members') for group in status(host)['groups']]


def host_of(replica):
    return int(re.match(r'shop-(\d+):', replica['address'])[1])


def catalog_leaders():
    return [host_of(one) for one in status(2)['replicas'] if one['role'] == 'catalog' and one.get('leader')]


def longest_gap(times):
    return max(later - earlier for earlier, later in zip(times, times[1:]))


class Grow(unittest.TestCase):
    def start_customers(self):
        self.record = self.folder / 'customers.jsonl'
        authority = self.folder / 'ca.pem'
        authority.write_text(on(1, 'cat /etc/bookstored/ca.pem') + '\n')
        with self.record.open('w') as record:
            self.customers = self.enterContext(subprocess.Popen(
                [HOSTS, 'run', '0', sys.executable, HOSTS.with_name('customers.py'), authority, str(len(FIVE))],
                stdin=subprocess.PIPE, stdout=record))

    def requests(self):
        """The purchases and the reads, each in the order of their ends."""
        done = sorted(map(json.loads, self.record.read_text().split('\n')[:-1]), key=lambda one: one['ended'])
        return [one for one in done if 'key' in one], [one for one in done if 'key' not in one]

    def wait_for_customers_at(self, hosts):
        """Until each of these frontends has answered 20 more purchases and reads."""
        since = time.monotonic()
        wait_until(lambda: all(sum(one['began'] > since and one.get('host') == host for one in kind) >= 20
                               for kind in self.requests() for host in hosts), f'customers at the hosts {hosts}')

    @contextlib.contextmanager
    def step(self, name, hosts):
        """Afterwards the shop runs on `hosts`, and every replica there votes."""
        began = time.monotonic()
        yield
        took = time.monotonic() - began
        whole = sorted(3 * [(host, 'up') for host in hosts])
        wait_until(lambda: sorted((host_of(one), one['state']) for one in status(2)['replicas']) == whole, name)
        self.assertEqual(2 * len(hosts), len(re.findall(r'\bvoter\b', on(2, 'bookstorectl member list'))))
        self.wait_for_customers_at(hosts)
        self.steps.append((name, began, time.monotonic(), took))

    def test_one_host_grows_to_five_and_shrinks_to_three_without_the_first(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        packages = guide.boot(self.folder, len(FIVE))
        self.addCleanup(run, HOSTS, 'down')
        guide.install(packages, FIVE)
        init, to_three, back_to_three = blocks_of('Grow and shrink')
        to_five = to_three.replace('shop-2 shop-3', 'shop-4 shop-5')
        run_all(printed_by(init))
        on(1, guide.COMMANDS[3].replace(',9\\n', f',{STOCK}\\n'))
        on(1, 'sync -f /etc')
        self.steps = []
        self.start_customers()
        self.wait_for_customers_at([1])

        with self.step('1 to 3', (1, 2, 3)):
            follow_block(1, to_three)

        with self.step('3 to 5, power cut', FIVE):
            # The last host starts late, so that the change cannot be complete before the cut.
            *commands, wait = printed_by(to_five)
            late = for_host(5, commands)
            run_all(command for command in commands if command not in late)
            wait_until(lambda: changes(2), 'the change begins')
            self.cut_and_boot(wait_until(catalog_leaders, 'a leader')[0])
            run_all([*late, wait])

        with self.step('5 to 3, power cut', (2, 3, 5)):
            # Three of five files begin the change. Then a host that is to stay loses power.
            commands, before = printed_by(back_to_three), members(2)
            fourth = commands.index(for_host(4, commands)[0])
            run_all(commands[:fourth])
            wait_until(lambda: members(2) != before, 'the change begins')
            self.cut_and_boot(3)
            run_all(commands[fourth:])
        for host in (1, 4):
            on(host, '! pgrep -x bookstored')

        self.customers.stdin.close()
        self.assertEqual(0, self.customers.wait(guide.TIMEOUT_S))
        purchases, reads = self.requests()
        self.assertEqual([], [one for one in purchases if one['status'] != 201])
        self.assertEqual([], [one for one in reads if one['status'] != 200])
        self.print_gaps(purchases, reads)
        self.assert_no_stale_read(purchases, reads)
        self.assert_each_purchase_has_one_order(purchases)

    def cut_and_boot(self, host):
        pending = changes(2)
        run(HOSTS, 'cut', host, check=True)
        print(f'\nshop-{host} has lost power; changes: {pending}', flush=True)
        self.wait_for_customers_at([3 if host == 2 else 2])
        run(HOSTS, 'boot', host, check=True)
        on(host, 'timeout 100 systemctl is-system-running --wait')

    def assert_no_stale_read(self, purchases, reads):
        """A read shows every purchase and every read that had ended before it was sent, and no later purchase."""
        purchases_ended = [one['ended'] for one in purchases]
        purchases_began = sorted(one['began'] for one in purchases)
        reads_ended, most_sold = [], [0]
        for read in reads:
            sold = STOCK - read['answer']['stock']
            self.assertGreaterEqual(sold, bisect.bisect_left(purchases_ended, read['sent']), read)
            self.assertGreaterEqual(sold, most_sold[bisect.bisect_left(reads_ended, read['sent'])], read)
            self.assertLessEqual(sold, bisect.bisect_right(purchases_began, read['ended']), read)
            reads_ended.append(read['ended'])
            most_sold.append(max(sold, most_sold[-1]))

    def assert_each_purchase_has_one_order(self, purchases):
        on(2, 'bookstorectl audit --wait=60')
        entries = map(json.loads, on(2, f'{AS_STAFF} --output=json journal').splitlines())
        self.assertEqual(sorted(one['answer']['order'] for one in purchases),
                         sorted(entry['order'] for entry in entries if entry['type'] == 'order.placed'))
        self.assertEqual(STOCK - len(purchases), json.loads(on(2, 'bookstorectl --output=json lookup 1'))['stock'])

    def print_gaps(self, purchases, reads):
        """A gap is a time in which no client got an answer."""
        print(f'\n{"step":20}{"took":>8}{"purchases":>11}{"longest gap":>14}{"slowest":>10}{"gap of reads":>15}')
        for name, began, ended, took in self.steps:
            bought, read = ([one for one in kind if began < one['ended'] < ended] for kind in (purchases, reads))
            gap, read_gap = (longest_gap([began, *(one['ended'] for one in kind)]) for kind in (bought, read))
            slowest = max(one['ended'] - one['began'] for one in bought)
            print(f'{name:20}{took:6.1f} s{len(bought):11}{gap:12.2f} s{slowest:8.2f} s{read_gap:13.2f} s', flush=True)


if __name__ == '__main__':
    unittest.main()
