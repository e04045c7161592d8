"""A stand-in for Open Library and its covers, written from its source code. All records are invented."""
import json
import re
import struct
import threading
import time
import zlib
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

# The status, the body and further headers.
Answer = tuple[int, bytes, dict[str, str]]


def picture(width: int, height: int, shade: int = 0) -> bytes:
    """A PNG file in one colour."""
    def chunk(kind: bytes, data: bytes) -> bytes:
        return struct.pack('>I', len(data)) + kind + data + struct.pack('>I', zlib.crc32(kind + data))
    rows = (b'\0' + bytes((shade * 53 % 256, shade * 97 % 256, 140)) * width) * height
    return (b'\x89PNG\r\n\x1a\n' + chunk(b'IHDR', struct.pack('>IIBBBBB', width, height, 8, 2, 0, 0, 0))
            + chunk(b'IDAT', zlib.compress(rows)) + chunk(b'IEND', b''))


def redirect(to: str) -> Answer:
    return 302, b'', {'Location': to}


def record(**members: Any) -> Answer:
    return 200, json.dumps(members).encode(), {'Content-Type': 'application/json'}


class OpenLibrary(ThreadingHTTPServer):
    """`answers` has an answer for each path, or a function that writes one. `asked` has (time, path, User-Agent)."""

    def __init__(self) -> None:
        super().__init__(('127.0.0.1', 0), Handler)
        self.url = f'http://127.0.0.1:{self.server_port}'
        self.settings = f'[book-data]\nurl = {self.url}\ncovers-url = {self.url}\n'
        self.answers: dict[str, Answer | Callable[[BaseHTTPRequestHandler], object]] = {}
        self.asked: list[tuple[float, str, str]] = []
        self.closing = threading.Event()
        self.flooded_bytes = 0
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def server_close(self) -> None:
        self.closing.set()
        self.shutdown()
        super().server_close()

    def handle_error(self, *_: object) -> None:
        """The shop hangs up on some answers."""

    def add(self, isbn: str, title: str, author: str = '', **members: Any) -> int:
        """Returns the number of the edition, which is also that of its author and its cover."""
        number = len(self.answers) + 1
        edition = {'type': {'key': '/type/edition'}, 'key': f'/books/OL{number}M', 'title': title, 'covers': [number]}
        if author:
            edition['authors'] = [{'key': f'/authors/OL{number}A'}]
            self.answers[f'/authors/OL{number}A.json'] = record(name=author, type={'key': '/type/author'})
        self.answers |= {f'/isbn/{isbn}.json': redirect(f'/books/OL{number}M.json'),
                         f'/books/OL{number}M.json': record(**edition | members),
                         f'/b/id/{number}-L.jpg': redirect(f'/download/{number}-L.jpg'),
                         f'/download/{number}-L.jpg': (200, picture(120, 180, number), {}),
                         f'/b/id/{number}-M.jpg': (200, picture(60, 90, number), {})}
        return number

    def hang(self, _: BaseHTTPRequestHandler) -> None:
        self.closing.wait(60)

    def flood(self, handler: BaseHTTPRequestHandler) -> None:
        """Sends 100 MB, and does not announce their length."""
        handler.send_response(200)
        handler.end_headers()
        for _ in range(1000):
            self.flooded_bytes += handler.wfile.write(b' ' * 100_000)


class Handler(BaseHTTPRequestHandler):
    server: OpenLibrary

    def do_GET(self) -> None:
        path, _, query = self.path.partition('?')
        self.server.asked.append((time.monotonic(), path, self.headers.get('User-Agent', '')))
        wants_dot = re.match('/b/(id|isbn)/', path) and query != 'default=false'
        answer = self.server.answers.get(path, (200, picture(1, 1), {}) if wants_dot else (404, b'<html>', {}))
        if callable(answer):
            answer(self)
            return
        status, body, headers = answer
        self.send_response(status)
        for name, value in {'Content-Length': str(len(body)), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass
