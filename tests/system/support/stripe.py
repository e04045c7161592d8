"""`bookstorectl stripe-stand-in` as a process on loopback.

    with Shop(settings='[checkout]\\npayment = stripe\\n...') as shop:
        with StripeStandIn(events=events_of(shop)) as stripe:
            shop.arguments += stripe.options(shop.folder)
            shop.start()
            stripe.pay(checkout['payment_url'])
"""
import subprocess
from pathlib import Path
from typing import Any, Iterable
from urllib.parse import urlencode

from . import http
from .shop import BIN, Shop, free_ports, wait_until

SECRET_KEY, WEBHOOK_SECRET = 'sk_live_stand_in', 'whsec_test_stand_in'


def events_of(shop: Shop) -> list[str]:
    """The addresses at which a shop takes Stripe's events."""
    return [f'http://{frontend.address}/v1/stripe/events' for frontend in shop.of('frontend')]


class StripeStandIn:
    """Runs until close(), or until the block is left. Unless it is `live`, its orders are tests."""

    def __init__(self, events: Iterable[str] = (), rate: int = 25, live: bool = True) -> None:
        self.key = SECRET_KEY if live else 'sk_test_stand_in'
        self.address = f'127.0.0.1:{free_ports(1)[0]}'
        self.url = f'http://{self.address}'
        command = [str(BIN / 'bookstorectl'), 'stripe-stand-in', f'--listen={self.address}', f'--rate={rate}']
        if live:
            command.append('--live')
        if urls := ','.join(events):
            command.append(f'--events={urls}')
        self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        wait_until(lambda: self.process.poll() is not None or http.accepts(self.address), what='the stand-in')
        assert self.process.poll() is None, f'the stand-in ended with status {self.process.returncode}'

    def __enter__(self) -> 'StripeStandIn':
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.process.kill()
        self.process.wait()

    def settings(self, folder: Path) -> dict[str, str]:
        """The keys of [stripe]. Writes the secrets into `folder`."""
        keys = {'api-url': self.url}
        for key, secret in (('secret-key-file', self.key), ('webhook-secret-file', WEBHOOK_SECRET)):
            file = Path(folder) / f'stripe-{key}'
            file.touch(mode=0o600)
            file.write_text(secret + '\n')
            keys[key] = str(file)
        return keys

    def options(self, folder: Path) -> list[str]:
        """The same as flags of bookstored."""
        return [f'--stripe.{key}={value}' for key, value in self.settings(folder).items()]

    def section(self, folder: Path, api_url: str = '') -> str:
        """The same as a section of the configuration file, which `audit` reads. `api_url`: of a relay."""
        keys = {**self.settings(folder), 'api-url': api_url or self.url}
        return '[stripe]\n' + ''.join(f'{key} = {value}\n' for key, value in keys.items())

    def sessions(self) -> list[dict[str, Any]]:
        """id, url, checkout, status, paid, payment_id, currency, amount, refunds (id, ours, amount, status)."""
        return http.request(self.address, 'GET', '/sessions').json()

    def session(self, payment_url: str) -> dict[str, Any]:
        return next(session for session in self.sessions() if session['url'] == payment_url)

    def act(self, payment_url: str, action: str, value: object = '', quiet: bool = False) -> bool:
        """See `bookstorectl stripe-stand-in --help`. False: the session's state does not allow it."""
        query = urlencode({'value': value, **({'quiet': 1} if quiet else {})})
        answer = http.request(self.address, 'POST', f'/sessions/{payment_url.rsplit("/", 1)[1]}/{action}?{query}')
        assert answer.status in (200, 409), answer.text
        return answer.status == 200

    def pay(self, payment_url: str, quiet: bool = False) -> bool:
        """`quiet`: the event is lost."""
        return self.act(payment_url, 'pay', quiet=quiet)
