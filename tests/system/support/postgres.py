"""Debian's PostgreSQL in a temporary folder. It listens only on a socket in that folder."""
import os
import shutil
import signal
import subprocess
import tempfile
from contextlib import contextmanager
from pathlib import Path

from .shop import TIMEOUT_S, wait_until

PROGRAMS = max(Path('/usr/lib/postgresql').glob('*/bin/postgres'), default=Path('/missing/postgres')).parent


class Database:
    def __init__(self, folder):
        self.dsn = f"host='{folder}' port=5432 user=postgres dbname=postgres"

    def rows(self, query):
        """As tuples of integers."""
        done = subprocess.run([PROGRAMS / 'psql', '-XAtq', '-c', query, self.dsn], capture_output=True, text=True,
                              timeout=TIMEOUT_S)
        assert done.returncode == 0, done.stderr
        return [tuple(map(int, line.split('|'))) for line in done.stdout.splitlines()]

    def ready(self):
        return subprocess.run([PROGRAMS / 'pg_isready', '-q', '-d', self.dsn], timeout=TIMEOUT_S).returncode == 0


@contextmanager
def running():
    with tempfile.TemporaryDirectory(prefix='bookstored-test-') as folder:
        where = {'cwd': folder}
        if os.geteuid() == 0:       # PostgreSQL refuses to run as root
            shutil.chown(folder, 'postgres', 'postgres')
            where.update(user='postgres', group='postgres', extra_groups=[])
        subprocess.run([PROGRAMS / 'initdb', '-D', 'data', '-U', 'postgres', '-A', 'trust', '--locale=C', '-E', 'UTF8',
                        '--no-sync'], check=True, stdout=subprocess.DEVNULL, timeout=TIMEOUT_S, **where)
        server = subprocess.Popen([PROGRAMS / 'postgres', '-D', 'data', '-k', folder, '-p', '5432', '-h', '', '-F',
                                   '--log_min_messages=panic'], **where)
        try:
            database = Database(folder)
            wait_until(lambda: server.poll() is not None or database.ready(), what='PostgreSQL being ready')
            yield database
        finally:
            server.send_signal(signal.SIGINT)
            server.wait(TIMEOUT_S)
