"""Ways to break a running shop of three catalog and three order servers. Each returns when the harm is done."""
import contextlib
import sqlite3
import subprocess
import uuid

from .shop import BIN, TIMEOUT_S, wait_until

SETTINGS = '[storage]\nscrub-every-s = 1\n'


def state_of(process):
    """A connection to its state.db, as an operator's sqlite3 has it."""
    path = process.data / process.role / 'state.db'
    return contextlib.closing(sqlite3.connect(path, timeout=TIMEOUT_S, isolation_level=None))


def change_a_title(process):
    with state_of(process) as state:
        wait_until(lambda: state.execute("UPDATE books SET title = title || '?' WHERE id = 2").rowcount, what='the row')


def damage_that_is_repaired(shop):
    target = next(p for p in shop.of('catalog') if p is not shop.wait_leader('catalog'))
    change_a_title(target)
    wait_until(lambda: 'installed a snapshot' in target.log.read_text(), what='the repair')
    wait_until(lambda: 'bookstored_scrub_damaged{group="catalog",part="state"} 0' in target.get('/metrics').text,
               what='a scrub without damage')


def back_up(shop, blocks_max='unlimited'):
    """Returns the exit status."""
    command = [BIN / 'bookstorectl', f'--config={shop.config}', 'backup', shop.folder / f'{uuid.uuid4()}.shop']
    return subprocess.run(['sh', '-c', f'trap "" XFSZ; ulimit -f {blocks_max}; exec "$@"', 'sh', *command],
                          capture_output=True, timeout=TIMEOUT_S).returncode


def failed_backup(shop):
    assert back_up(shop, blocks_max=1) == 1


def lost_majority(shop):
    """The leader remains, alone."""
    leader = shop.wait_leader('order')
    for p in shop.of('order'):
        if p is not leader:
            p.kill()
    wait_until(lambda: not leader.ready(), what='the leader stepping down')


def failed_replicas(shop):
    """Every catalog replica fails at its next write to state.db, and its process keeps running."""
    with contextlib.ExitStack() as stack:
        states = [stack.enter_context(state_of(p)) for p in shop.of('catalog')]
        for state in states:
            state.execute('BEGIN IMMEDIATE')    # so that all have a change to store when they break
        shop.bought((1, 1))
        shop.wait_agreement()
        for state in states:
            state.execute("CREATE TRIGGER broken BEFORE UPDATE ON applied_position BEGIN SELECT RAISE(FAIL, 'x'); END")
            state.execute('COMMIT')
    for p in shop.of('catalog'):
        wait_until(lambda p=p: 'failed' in p.get('/readyz').text, what=f'{p.name} failing')
