"""`bookstorectl backup --follow` as a process, and a shop that is destroyed and restored."""
import datetime
import os
import shutil
import subprocess
import uuid
from pathlib import Path
from typing import Any

from .shop import BIN, TIMEOUT_S, Shop, wait_until

CHECKOUT = ('[shop]\ncurrency = EUR\n[checkout]\npayment = later\ndelivery = post 3.90 DE\nurl = http://127.0.0.1\n'
            'unpaid-max = 0\nunpaid-per-client-max = 0\n')
BOOKS = [{'id': 1, 'title': 'Book', 'topic': 'ds', 'cost': 500, 'stock': 1_000_000}]
HOURS_AFTER_NOON = datetime.datetime.now(datetime.timezone.utc).hour - 12


def ctl(shop: Shop, *arguments: str | Path, status: int | None = 0) -> str:
    done = subprocess.run([BIN / 'bookstorectl', f'--config={shop.config}', *arguments], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=3 * TIMEOUT_S)
    assert status in (None, done.returncode), done.stdout
    return done.stdout


def customer(name: str) -> dict[str, Any]:
    return {'name': name, 'email': f'{name}@example.org', 'address': {'line1': name, 'city': 'Bonn', 'country': 'DE'}}


def check_out(shop: Shop, name: str, payment: str = 'later', repeat: bool = True) -> Any:
    body = {'lines': [{'item': 1, 'quantity': 1}], 'delivery': 'post', 'payment': payment, 'customer': customer(name)}
    return shop.post('/v1/checkouts', body, headers={'Idempotency-Key': str(uuid.uuid4())}, repeat=repeat)


def destroy(shop: Shop) -> None:
    for process in shop.processes.values():
        process.popen.kill()
    for process in shop.processes.values():
        process.popen.wait()
        shutil.rmtree(process.data)


def restore(shop: Shop, backup: Path, *options: str, status: int = 0) -> str:
    return ctl(shop, 'restore', backup, shop.folder, f'--host={shop.host}', *options, status=status)


class Follower:
    """Runs until kill(), or until the block is left. Its time zone has noon now, or a time on another day."""

    def __init__(self, shop: Shop, *options: str, other_day: bool = False, config: Path | None = None) -> None:
        self.folder: Path = shop.folder / 'backups'
        self.output: Path = shop.folder / 'follower.log'
        zone = HOURS_AFTER_NOON
        if other_day:
            zone += -13 if zone >= 0 else 14
        with self.output.open('w') as output:
            # SIGXFSZ stays ignored, so that a limit for the size of files acts like a full disk.
            self.process = subprocess.Popen(
                [BIN / 'bookstorectl', f'--config={config or shop.config}', 'backup', '--follow', self.folder,
                 *options],
                stdout=output, stderr=output, env={**os.environ, 'TZ': f'ZONE{zone:+}'}, restore_signals=False)

    def __enter__(self) -> 'Follower':
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def sets(self) -> list[Path]:
        return sorted(self.folder.glob('0*'))

    def wait_for(self, words: str) -> None:
        try:
            wait_until(lambda: words in self.output.read_text())
        except AssertionError:
            raise AssertionError(f'the follower did not say "{words}":\n{self.output.read_text()}') from None
