"""What a customer gets at the shop's public address, beside what the owner is told. Each test has a network of its
own. tests/unit/api/findings_test.cpp has the faults that need no real processes."""
import concurrent.futures
import contextlib
import json
import re
import shutil
import socket
import subprocess
import threading
import unittest
import uuid
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from disks.full_disk_test import SmallDisk
from measure_alerts import FAULTS, ONE_HOST, OWNER, THREE_HOSTS, fault
from members.resize_test import Operator
from support import following, http
from support.mail_server import MailServer
from support.network import needs_network
from support.shop import LONG_LEASE, Shop, free_ports, long_test, wait_until

SELLS, SOME, BROWSES = 'can browse and order', 'some customers are turned away', 'can browse, but not order'
CLOSED, ANSWERS, CANNOT_TELL = 'cannot use the shop', 'still answers at its public address', 'cannot tell'
GROUP = 4711    # the firewall knows the processes of another machine by it
# What the customer gets, and what the first mail says.
EXPECTED = {
    'the_only_host_dies': (CLOSED, CANNOT_TELL),
    'the_follower_is_stopped': (SELLS, SELLS),
    'the_only_frontend_crashes_every_thirty_seconds': (SOME, SOME),
    'a_replica_crashes_every_ten_seconds': (SELLS, SELLS),
    'a_replica_is_paused': (SELLS, SELLS),
    'a_lock_blocks_the_state': (SELLS, SELLS),
    'a_firewall_closes_the_public_port': (CLOSED, CLOSED),
    'the_proxy_stops': (CLOSED, CLOSED),
    'the_tunnel_stops': (SELLS, ANSWERS),
    'the_follower_sees_the_order_server_die': (BROWSES, BROWSES),
    'a_replaced_host_boots_behind_the_firewall': (SELLS, CANNOT_TELL),
    'the_only_disk_is_full': (BROWSES, BROWSES),
}


class Forwarder(BaseHTTPRequestHandler):
    server: 'Proxy'

    def do_GET(self) -> None:
        sent = self.rfile.read(int(self.headers.get('Content-Length', 0))) or None
        status, body = self.server.own_status or 502, b''
        if not self.server.own_status:
            with contextlib.suppress(OSError):
                answer = http.request(self.server.target, self.command, self.path, sent, dict(self.headers))
                status, body = answer.status, answer.body
        self.send_response(status)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, *_: Any) -> None:
        pass


class Proxy(ThreadingHTTPServer):
    own_status = 0      # replaces the answers of the shop

    def __init__(self, port: int, target: str) -> None:
        super().__init__(('127.0.0.1', port), Forwarder)
        self.target = target
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def stop(self) -> None:
        self.shutdown()
        self.server_close()


def block(rule: str) -> None:
    subprocess.run(['nft', 'add table ip test; add chain ip test out { type filter hook output priority 0; };'
                    f'add rule ip test out {rule}'], check=True)


@fault(ONE_HOST, followed=True)
def a_firewall_closes_the_public_port(shop: Any) -> Iterator[None]:
    block(f'tcp dport {shop.proxy.server_port} drop')
    yield


@fault(ONE_HOST, followed=True)
def the_proxy_stops(shop: Any) -> Iterator[None]:
    shop.proxy.stop()
    yield


@fault(ONE_HOST, followed=True)
def the_tunnel_stops(shop: Any) -> Iterator[None]:
    shop.follower.kill()
    block(f'meta skgid {GROUP} tcp dport {shop["order", 0].port} reject with tcp reset')
    shop.follower.process = subprocess.Popen(shop.follower.process.args, group=GROUP, stderr=subprocess.DEVNULL)
    yield


@fault(ONE_HOST, followed=True)
def the_follower_sees_the_order_server_die(shop: Any) -> Iterator[None]:
    shop.kill('order', 0)
    shop.sender = 'bookstored-follow'
    yield


@fault(THREE_HOSTS)
def a_replaced_host_boots_behind_the_firewall(shop: Any) -> Iterator[None]:
    """Without the firewall, the host learns that it was removed, and stays silent: see resize_test.py."""
    former_file = shutil.copy(shop.config, shop.folder / 'former.conf')
    operator = Operator(shop)
    former = operator.retire(0)
    operator.remove(former)
    new = operator.append()
    operator.reload()
    for process in new:
        process.start()
    operator.wait_until_done()
    for process in shop.processes.values():
        block(f'meta skgid {GROUP} tcp dport {process.port} drop')
    for process in former:
        block(f'meta skgid != {GROUP} tcp dport {process.port} drop')
        process.config, shop.processes[process.role, 0] = former_file, process
        process.start(before=['setpriv', f'--regid={GROUP}', '--keep-groups'])
    shop.sender = r'\w+-0'
    yield


@fault(ONE_HOST)
def the_only_disk_is_full(shop: Any) -> Iterator[None]:
    for process in shop.of('catalog') + shop.of('order'):
        process.stop()
        shop.cleanups.callback(SmallDisk(process, spare_kib=500).unmount)
        process.start()
    shop.wait_ready()
    yield


@contextlib.contextmanager
def public_shop(layout: tuple[int, int, int], followed: bool, mails: bool = True) -> Iterator[Any]:
    outer, inner, smtp = free_ports(3)
    settings = following.CHECKOUT.replace('127.0.0.1', f'127.0.0.1:{outer}') + LONG_LEASE
    settings += f'[frontend]\npublic = 127.0.0.1:{inner}\n'
    if mails:
        settings += f'[mail]\nserver = smtp://127.0.0.1:{smtp}\nfrom = shop@books.example\nalerts = {OWNER}\n'
    with contextlib.ExitStack() as cleanups, Shop(*layout, settings=settings, books=following.BOOKS) as shop:
        shop.cleanups, shop.every_round, shop.sender, shop.address = cleanups, None, '', f'127.0.0.1:{outer}'
        shop.proxy, shop.mail_server = Proxy(outer, f'127.0.0.1:{inner}'), MailServer(shop.folder, smtp)
        cleanups.callback(shop.proxy.stop)
        cleanups.callback(shop.mail_server.stop)
        if mails:
            shop.make_certificates()
            shop.mail_server.start(tls='none')
        shop.start()
        wait_until(lambda: visit(shop) == SELLS, what='the first sale')
        with following.Follower(shop) if followed else contextlib.nullcontext() as shop.follower:
            wait_until(lambda: not followed or shop.get('/v1/findings').json()['last_followed'], what='the follower')
            yield shop


def visit(shop: Any) -> str:
    key = str(uuid.uuid4())
    cart = {'lines': [{'item': 1, 'quantity': 1}], 'customer': following.customer(key)}
    with contextlib.suppress(OSError):
        if http.request(shop.address, 'GET', '/v1/books/1', timeout=15).status == 200:
            answer = http.request(shop.address, 'POST', '/v1/checkouts', cart, {'Idempotency-Key': key})
            return SELLS if answer.status == 201 else BROWSES
    return CLOSED


def first_mail(shop: Any) -> str:
    earlier = len(shop.mail_server.mails(OWNER))

    def arrived() -> list[str]:
        if shop.every_round:
            threading.Event().wait(8)       # the rest of a round of measure_alerts.py
            shop.every_round()
        texts = (mail.get_content() for mail in shop.mail_server.mails(OWNER)[earlier:])
        return [text for text in texts if re.search(f'Sent by {shop.sender}', text)]
    return wait_until(arrived, 400, 'a mail')[0]


def comparison(name: str) -> Callable[[unittest.TestCase], None]:
    def test(self: unittest.TestCase) -> None:
        if not (shutil.which('nft') and MailServer.installed()):
            self.skipTest('nft or aiosmtpd is not installed')
        harm, layout, followed = FAULTS[name]
        with public_shop(layout, followed) as shop, harm(shop), concurrent.futures.ThreadPoolExecutor(1) as pool:
            if name == 'the_only_host_dies':
                shop.proxy.stop()
            mail, visits = pool.submit(first_mail, shop), set()
            while not concurrent.futures.wait([mail], 1.5).done:
                visits.add(visit(shop))
            felt, text = SOME if len(visits) > 1 else visits.pop(), mail.result()
            said = ', '.join(one for one in (SELLS, SOME, BROWSES, CLOSED, ANSWERS, CANNOT_TELL) if one in text)
            print(f'{name}: customers: {felt}; mail: {said}', flush=True)
            self.assertEqual(EXPECTED[name], (felt, said), text)
            self.assertIn(f'({socket.gethostname()})', text)
    return long_test(needs_network(test))


Mails = type('Mails', (unittest.TestCase,), {f'test_{name}': comparison(name) for name in EXPECTED})


def doctor(shop: Any, code: str) -> dict[str, Any]:
    """The findings with this code, by their check."""
    checks = json.loads(following.ctl(shop, '--output=json', 'doctor', status=None))['checks']
    return {check['check']: one for check in checks for one in check['findings'] if one['code'] == code}


class Doctor(unittest.TestCase):
    @needs_network
    def test_doctor_and_follower_name_a_dead_address(self) -> None:
        with public_shop(ONE_HOST, followed=True, mails=False) as shop:
            self.assertEqual({}, doctor(shop, 'entrance-unreachable'))
            for shop.proxy.own_status, effect in ((200, 'none'), (403, 'none'), (502, 'closed')):
                self.assertEqual(effect, doctor(shop, 'entrance-unreachable')['entrance']['effect'])
            shop.proxy.stop()
            shop.follower.wait_for(f'does not answer at http://{shop.address}')
            wait_until(lambda: 'entrance-unreachable' in shop.get('/v1/findings').text, what="the follower's report")
            found = doctor(shop, 'entrance-unreachable')
            self.assertIn(shop.address, found['entrance']['problem'])
            self.assertIn(shop.address, found['backup']['where'])

    @needs_network
    def test_a_live_key_in_one_process(self) -> None:
        with Shop(1, 1, 1) as shop:
            stripe = Proxy(free_ports(1)[0], '')
            stripe.own_status = 503
            self.addCleanup(stripe.stop)
            key, secret = shop._write_private('key', 'sk_test_made_up'), shop._write_private('hook', 'whsec_made_up')
            with shop.config.open('a') as config:
                config.write(f'[stripe]\napi-url = http://127.0.0.1:{stripe.server_port}\n'
                             f'secret-key-file = {key}\nwebhook-secret-file = {secret}\n')
            shop.start()
            self.assertEqual({}, doctor(shop, 'stripe-keys-differ'))
            key.write_text('sk_live_made_up\n')
            shop.kill('order', 0)
            shop.restart('order', 0)
            self.assertRegex(doctor(shop, 'stripe-keys-differ')['configuration']['problem'],
                             r'live key #\w{6} at order-0; test key #\w{6} at .*frontend-0')
            self.assertNotIn('made_up', following.ctl(shop, '--output=json', 'doctor', status=1))


if __name__ == '__main__':
    unittest.main()
