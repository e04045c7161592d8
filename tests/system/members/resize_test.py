"""A shop grows and shrinks while it sells: replica lines are appended or retired, and the processes reload."""
import re
import shutil
import socket
import unittest
from contextlib import suppress

from members.reload_test import APPLIED, reload
from support.history import History
from support.network import Network, needs_network
from support.promises import audited_orders, bookstorectl, check_promises
from support.recorders import Recorders
from support.shop import QUICK_ELECTIONS, ROLES, TIMEOUT_S, Process, Shop, free_ports, wait_until
from support.vitals import metrics

BOOKS = [{'id': i, 'title': f'Book {i}', 'topic': 'ds', 'cost': 100 * i, 'stock': 100_000} for i in range(1, 13)]
GROUPS = ('catalog', 'order')
NO_ROSTER = 'has not stored its members yet'


class Operator:
    """Edits the replica lines of a shop's file. Processes whose lines are retired stay in the shop until remove()."""

    def __init__(self, shop, network=None):
        self.shop, self.network = shop, network
        self.lines = {role: [p.address for p in shop.of(role)] for role in ROLES}
        self.rest = ''.join(line for line in shop.config.read_text().splitlines(keepends=True)
                            if not line.startswith('replica ='))

    def text(self, **other_lines):
        text = self.rest
        for role, lines in {**self.lines, **other_lines}.items():
            text = text.replace(f'[{role}]\n', f'[{role}]\n' + ''.join(f'replica = {line}\n' for line in lines), 1)
        return text

    def append(self, roles=ROLES):
        added = []
        for role in roles:
            id_ = len(self.lines[role])
            host = self.network.host(f'{role}-{id_}') if self.network else None
            added.append(Process(self.shop, role, id_, free_ports(1)[0], host))
            self.shop.processes[role, id_] = added[-1]
            self.lines[role].append(added[-1].address)
        self.shop.config.write_text(self.text())
        return added

    def retire(self, id_, roles=ROLES):
        for role in roles:
            self.lines[role][id_] = 'retired'
        self.shop.config.write_text(self.text())
        return [self.shop[role, id_] for role in roles]

    def remove(self, processes):
        for process in processes:
            process.kill()
            del self.shop.processes[process.role, process.id]

    def reload(self, processes=None):
        """A process learns its group's first roster later than the leader, and refuses new lines until then."""
        for process in processes or [p for p in self.shop.processes.values() if p.running()]:
            said = wait_until(lambda: NO_ROSTER not in (line := reload(process)) and line,
                              what=f'{process.name} knowing the roster')
            assert APPLIED in said, said

    def group(self, name):
        try:
            groups = self.shop.of('frontend')[-1].get('/v1/status').json()['groups']
        except OSError:
            return {}
        return next(group for group in groups if group['group'] == name)

    def wait_until_done(self):
        def is_done(name):
            group = self.group(name)
            expected = [f'{role}-{id_}' for role in (name, 'frontend')
                        for id_, line in enumerate(self.lines[role]) if line != 'retired']
            return [member['name'] for member in group.get('members', ())] == expected and not group['change']
        wait_until(lambda: all(map(is_done, GROUPS)), what=f'the members {self.lines}')

    def voters(self, name, standing='voter'):
        """slot -> node"""
        def listed():
            answer = [p for p in self.shop.of(name) if p.running()][-1].get('/v1/members', repeat=False)
            return answer.status == 200 and answer.json()['members']
        return {m['slot']: m['node'] for m in wait_until(listed) if m['standing'] == standing}

    def ctl(self, command):
        return bookstorectl(f'--config={self.shop.config}', command).stdout


class UnderLoad(unittest.TestCase):
    def test_one_host_grows_to_three_and_the_first_two_retire(self):
        shop = self.enterContext(Shop(catalogs=1, orders=1, frontends=1, books=BOOKS, steady=False))
        shop.start()
        operator, history = Operator(shop), History(BOOKS)

        def check(slots, frontends):
            operator.wait_until_done()
            for group in GROUPS:
                self.assertEqual(slots, sorted(operator.voters(group)))
            for client in recorders.clients:
                client.addresses = [shop.frontend(id_).address for id_ in frontends]
            sold = len(recorders.answered)
            wait_until(lambda: len(recorders.answered) > sold + 5, what='more purchases')

        with Recorders(shop, history, [book['id'] for book in BOOKS], seed=1, clients=4, pace=0.05) as recorders:
            first = list(shop.processes.values())
            for process in operator.append():       # the new processes first
                process.start()
            operator.reload(first)
            check([0, 1, 128], frontends=(0, 1))

            third = operator.append()               # the reload first
            operator.reload()
            wait_until(lambda: 'the catalog group is changing: waits for catalog-2 to join' in operator.ctl('status'))
            wait_until(lambda: 'is changing its members: waits for order-2 to join' in operator.ctl('doctor'))
            for process in third:
                process.start()
            check([0, 1, 2], frontends=(1, 2))
            wait_until(lambda: {file.name for file in shop.frontend(0).data.iterdir()} <= {'lock', 'currency'},
                       what='the tie-breakers being erased')
            self.assertFalse([name for name in metrics(shop.frontend(0)) if name.startswith('bookstored_raft_')])

            retired = operator.retire(0)
            operator.reload()
            check([1, 2, 129], frontends=(1, 2))
            for process in retired:
                wait_until(lambda: process.get('/readyz').json()['detail'].startswith('retired: '))
                self.assertEqual(0, process.stop())
                process.start()
                self.assertEqual(2, process.popen.wait(TIMEOUT_S))
                self.assertIn(f'{process.name} is retired in the configuration', process.log_tail(1))
            operator.remove(retired)

            # Nobody has reloaded. After the crash the change needs the files and the votes of the retired host.
            retired = operator.retire(1)
            for process in shop.processes.values():
                process.kill()
            for process in shop.processes.values():
                process.start()
            check([2], frontends=(2, 2))
            operator.remove(retired)
        check_promises(self, shop, recorders, history, audited_orders(shop), shop.folder)


class TieBreaker(unittest.TestCase):
    def test_it_votes_only_after_the_replica_that_makes_the_number_even(self):
        shop = self.enterContext(Shop(catalogs=3, orders=1, frontends=1))
        shop.start()
        operator = Operator(shop)
        fourth, = operator.append(['catalog'])
        operator.reload()
        wait_until(lambda: 128 in operator.voters('catalog', 'learner'), what='the tie-breaker as a learner')
        fourth.start()
        operator.wait_until_done()
        leaders = ''.join(process.log.read_text() for process in shop.of('catalog'))
        self.assertEqual(['catalog-3', 'frontend-0'], re.findall(r'promotes a learner.* replica=(\S+)', leaders))


class Refusals(unittest.TestCase):
    def test_one_file_removes_nobody_and_no_change_costs_the_majority(self):
        shop = self.enterContext(Shop(catalogs=3, orders=1, frontends=1))
        shop.start()
        operator = Operator(shop)
        voters, lines = operator.voters('catalog'), operator.lines['catalog']

        leader = shop.wait_leader('catalog')
        leader.config = shop.folder / 'mistyped.conf'
        leader.config.write_text(operator.text(catalog=[line if line == leader.address else 'retired'
                                                        for line in lines]))
        leader.kill()
        shop.restart('catalog', leader.id)
        wait_until(lambda: f'the replica lines of {leader.name} differ from the members of the catalog group'
                   in operator.ctl('status'))
        wait_until(lambda: f'has other members than the replica lines of {leader.name}' in operator.ctl('doctor'))
        leader.kill()
        leader.config = None
        shop.restart('catalog', leader.id)

        shop.kill('catalog', 2)
        shop.config.write_text(operator.text(catalog=lines[:2]))
        operator.reload()
        wait_until(lambda: 'refuses a change: the files have no line for catalog-2' in operator.ctl('status'))
        for id_ in (0, 1):
            operator.retire(id_, ['catalog'])
        operator.reload()
        reason = 'the voters that would remain have no majority: no answer from catalog-2'
        wait_until(lambda: operator.group('catalog').get('change') == {'state': 'refused', 'detail': reason})
        wait_until(lambda: reason in operator.ctl('doctor'))
        order = shop.bought((1, 1))['order']

        shop.restart('catalog', 2)
        operator.wait_until_done()
        self.assertEqual({2: voters[2]}, operator.voters('catalog'))
        self.assertEqual(order + 1, shop.bought((1, 1))['order'])


class NoSecondShop(unittest.TestCase):
    """The first host returns with an empty disk and the file of its first day."""

    def grow(self, catalogs, roles, outdated_settings=''):
        network = Network()
        self.addCleanup(network.close)
        shop = self.enterContext(Shop(catalogs, orders=1, frontends=1, host='10.99.0.1', credentials=True,
                                      settings=QUICK_ELECTIONS))
        shop.start()
        operator = Operator(shop, network)
        (shop.folder / 'outdated.conf').write_text(operator.text() + outdated_settings)
        added = operator.append(roles)
        operator.reload()
        for process in added:
            process.start()
        operator.wait_until_done()
        shop.wait_settled()
        return shop, operator

    def start_anew(self, process, *arguments):
        process.kill()
        shutil.rmtree(process.data)
        process.log.unlink()
        process.config = process.shop.folder / 'outdated.conf'
        process.start(*arguments)

    def wait_for_detail(self, process, start):
        def shows():
            try:
                return process.get('/readyz').json().get('detail', '').startswith(start)
            except OSError:
                return False
        wait_until(shows, what=f'{process.name} saying "{start}"')

    @needs_network
    def test_a_member_joins_again(self):
        shop, operator = self.grow(1, ['catalog', 'catalog'])
        stock = shop.get('/v1/books/1').json()['stock'] - shop.bought((1, 1))['lines'][0]['quantity']
        first, former = shop['catalog', 0], operator.voters('catalog')[0]

        self.start_anew(first)
        wait_until(lambda: operator.voters('catalog').get(0, former) != former, what='its new vote')
        self.assertEqual(stock, shop.wait_agreement()[0]['stock'])
        self.assertNotIn('the group has formed', first.log.read_text())

    @needs_network
    def test_it_waits_when_the_others_have_no_majority(self):
        shop, _ = self.grow(1, ['catalog'])
        first = shop['catalog', 0]
        first.kill()
        shop.kill('frontend', 0)    # with the tie-breaker
        wait_until(lambda: not shop['catalog', 1].ready())      # a leader would take the first one in

        self.start_anew(first)
        self.wait_for_detail(first, 'forming: the shop runs on other hosts')

    @needs_network
    def test_a_retired_host_opens_a_shop_only_when_told_to(self):
        shop, operator = self.grow(3, ROLES, '[consensus]\ndrift-margin-ms = 77\n')
        retired = operator.retire(0) + operator.retire(1, ['catalog']) + operator.retire(2, ['catalog'])
        operator.reload()
        operator.wait_until_done()
        for process in retired:
            process.kill()

        with socket.create_server((shop.host, retired[0].port)) as stranger:
            stranger.settimeout(TIMEOUT_S)
            request = b''
            while not request.startswith(b'POST /v1/notice '):      # former peers connect for another minute
                with stranger.accept()[0] as connection, suppress(ConnectionError):
                    connection.settimeout(TIMEOUT_S)
                    request = connection.recv(4096)
        self.assertNotIn(b'authorization', request.lower())

        for process in retired:
            self.start_anew(process)
        for role in GROUPS:
            self.wait_for_detail(shop[role, 0], 'forming: the shop runs on other hosts')
        self.wait_for_detail(shop['catalog', 1], 'forming: waiting for every member')
        for process in retired:
            self.assertNotIn('the group has formed', process.log.read_text())
        self.wait_for_detail(shop.frontend(0), '')
        self.assertEqual(503, shop.order((1, 1)).status)
        self.assertEqual(1, shop.bought((1, 1), frontend=1)['order'])

        for process in retired:
            process.kill()
        for process in retired:
            self.start_anew(process, '--first-start=1')
        shop.wait_ready()
        self.assertEqual(1, shop.bought((1, 1))['order'])
        self.assertEqual(2, shop.bought((1, 1), frontend=1)['order'])


class RemovedWhileDead(unittest.TestCase):
    def test_a_host_that_boots_again_raises_no_alarm(self):
        shop = self.enterContext(Shop(catalogs=3, orders=3, frontends=3, books=BOOKS))
        shop.start()
        operator, former = Operator(shop), shop.folder / 'former.conf'
        former.write_text(shop.config.read_text())
        removed = operator.retire(0)
        for process in removed:
            process.kill()
        operator.reload()
        operator.wait_until_done()
        for process in removed:
            process.config = former
            process.start()
        frontend = shop.frontend(0)
        wait_until(lambda: 'retired: ' in frontend.readiness(), what='the refusal of its lease')
        wait_until(lambda: frontend.get('/v1/findings').json()['findings'] == []
                   and 'was removed from the shop' in frontend.log.read_text(), what='its silence')
        for witness in (1, 2):
            shop.frontend(witness).kill()
        wait_until(lambda: frontend.get('/v1/findings').json()['findings'], what='its findings, once nobody says so')


if __name__ == '__main__':
    unittest.main()
