"""Breaks shops with the default timings in one way each, and prints when the owner is mailed, and how often. A fault
lasts for five minutes, and the shop is watched for five more. Run it in this folder:
python3 measure_alerts.py [FAULT...]"""
import concurrent.futures
import contextlib
import signal
import sys
import time

from support import breakage, following
from support.mail_server import MailServer
from support.shop import Shop, free_ports, wait_until

WATCHED_S = 300
OWNER = 'owner@books.example'
THREE_HOSTS, THREE_CATALOGS, ONE_HOST = (3, 3, 3), (3, 1, 1), (1, 1, 1)
FAULTS = {}


def fault(layout, followed=False):
    """A fault is a generator, which breaks the shop before its `yield`, and mends it afterwards."""
    def add(function):
        FAULTS[function.__name__] = contextlib.contextmanager(function), layout, followed
    return add


def killed(processes):
    for p in processes:
        p.kill()
    yield
    for p in processes:
        p.start()


@fault(THREE_HOSTS)
def first_of_three_hosts_dies(shop):
    yield from killed([p for p in shop.processes.values() if p.id == 0])


@fault(ONE_HOST, followed=True)
def the_only_host_dies(shop):
    yield from killed(list(shop.processes.values()))


@fault(ONE_HOST, followed=True)
def the_follower_is_stopped(shop):
    shop.follower.process.send_signal(signal.SIGSTOP)
    yield
    shop.follower.process.send_signal(signal.SIGCONT)


@fault(THREE_CATALOGS)
def the_catalog_has_no_majority(shop):
    yield from killed(shop.of('catalog')[1:])


@fault(ONE_HOST)
def the_order_server_dies(shop):
    yield from killed(shop.of('order'))


def catalog_follower(shop):
    return shop['catalog', (shop.wait_leader('catalog').id + 1) % 3]


@fault(THREE_CATALOGS)
def a_replica_is_paused(shop):
    replica = catalog_follower(shop)
    replica.signal(signal.SIGSTOP)
    yield
    replica.signal(signal.SIGCONT)


def crashing(shop, process, life_s):
    def crash():
        time.sleep(life_s - 10)
        process.kill()
        time.sleep(2)
        process.start()
    shop.every_round = crash
    yield
    shop.every_round = None


@fault(THREE_CATALOGS)
def a_replica_crashes_every_ten_seconds(shop):
    yield from crashing(shop, catalog_follower(shop), 10)


@fault(ONE_HOST)
def the_only_frontend_crashes_every_thirty_seconds(shop):
    yield from crashing(shop, shop.frontend(), 30)


@fault(ONE_HOST)
def the_only_frontend_dies(shop):
    yield from killed(shop.of('frontend'))


@fault(ONE_HOST)
def a_lock_blocks_the_state(shop):
    with breakage.state_of(shop['order', 0]) as state:
        state.execute('BEGIN IMMEDIATE')
        yield


@fault(ONE_HOST)
def unpaid_orders_reach_their_limit(shop):
    shop.patch('/v1/settings', {'unpaid_max': 5})
    for _ in range(5):
        following.check_out(shop, 'early')
    yield
    shop.patch('/v1/settings', {'unpaid_max': 0})


@fault(ONE_HOST)
def the_mail_server_is_away_while_the_order_server_is_dead(shop):
    def start_later():
        if not shop.mail_server.popen and time.monotonic() > back:
            shop.mail_server.start(tls='none')
    shop.mail_server.stop()
    shop.every_round, back = start_later, time.monotonic() + 120
    yield from killed(shop.of('order'))


@fault(THREE_HOSTS)
def none_but_a_rolling_restart(shop):
    def restart_next():
        for p in waiting[:1]:
            p.stop()
            time.sleep(5)
            shop.restart(p.role, p.id)
            waiting.remove(p)
    waiting = list(shop.processes.values())
    shop.every_round = restart_next
    yield


def watch(shop):
    """One customer tries every ten seconds. Returns the new mails with their seconds."""
    began, seen, mails = time.monotonic(), len(shop.mail_server.mails(OWNER)), []

    def note_mails():
        for _ in range(WATCHED_S):
            time.sleep(1)
            for mail in shop.mail_server.mails(OWNER)[seen + len(mails):]:
                mails.append(f'{time.monotonic() - began:.0f} s: {mail["Subject"]}')
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        noting = pool.submit(note_mails)
        while not concurrent.futures.wait([noting], 8).done:
            with contextlib.suppress(OSError):
                following.check_out(shop, 'reader', repeat=False)
            if shop.every_round:
                shop.every_round()
    return mails


def measure(name, shop, port):
    harm, _, followed = FAULTS[name]
    with shop, contextlib.ExitStack() as stack:
        shop.make_certificates()
        shop.mail_server, shop.every_round = MailServer(shop.folder, port), None
        shop.mail_server.start(tls='none')
        stack.callback(shop.mail_server.stop)
        shop.start()
        if followed:
            shop.follower = stack.enter_context(following.Follower(shop))
            wait_until(lambda: shop.get('/v1/findings').json()['last_followed'], what='the follower')
        time.sleep(30)
        with harm(shop):
            during = watch(shop)
        print(f'{name}: {during}; after its end: {watch(shop)}', flush=True)


def main():
    names = sys.argv[1:] or list(FAULTS)
    ports, shops = free_ports(len(names)), []
    for name, port in zip(names, ports):
        _, layout, _ = FAULTS[name]
        mail = f'[mail]\nserver = smtp://127.0.0.1:{port}\nfrom = shop@books.example\nalerts = {OWNER}\n'
        shops.append(Shop(*layout, settings=following.CHECKOUT + mail, books=following.BOOKS, steady=False))
    with concurrent.futures.ThreadPoolExecutor(len(shops)) as pool:
        list(pool.map(measure, names, shops, ports))


if __name__ == '__main__':
    main()
