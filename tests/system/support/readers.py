"""Requests that wait for the journal, without a thread for each."""
import http.client
import json
import socket
from typing import Any

from .http import split
from .shop import TIMEOUT_S, Shop, wait_until
from .vitals import metrics


class Reader:
    """One connection to the shop's first frontend."""

    def __init__(self, shop: Shop) -> None:
        self.socket = socket.create_connection(split(shop.frontend().address), TIMEOUT_S)
        self.headers = ''.join(f'{name}: {value}\r\n' for name, value in shop.administrator.items())

    def ask(self, query: str) -> None:
        self.socket.sendall(f'GET /v1/journal?{query} HTTP/1.1\r\nHost: shop\r\n{self.headers}\r\n'.encode())

    def answer(self) -> tuple[int, Any]:
        """The status and the body."""
        with http.client.HTTPResponse(self.socket) as response:
            response.begin()
            return response.status, json.loads(response.read())

    def close(self) -> None:
        self.socket.close()


def wait_for_readers(shop: Shop, count: int) -> None:
    wait_until(lambda: metrics(shop.frontend())['bookstored_journal_readers'] == count, what=f'{count} waiting readers')


def last_entry(shop: Shop) -> int:
    """Waits until the journal has started. A filter that selects nothing moves `next` to the end."""
    def read() -> Any:
        answer = shop.get('/v1/journal?order=999999999999', headers=shop.administrator)
        return answer.status == 200 and answer.json()
    return int(wait_until(read, what='the journal')['next'])
