"""A reverse proxy that serves shops under paths, and that loses, holds or replaces answers on request."""
import collections
import http.server
import json
import threading

from support.http import request
from support.shop import TIMEOUT_S, free_ports

HOP_BY_HOP = ('connection', 'content-length', 'date', 'keep-alive')


def page(status, body='<h1>A page of the proxy</h1>', content_type='text/html'):
    """A fault: the proxy answers by itself."""
    return lambda forward: (status, {'Content-Type': content_type}, body.encode())


def problem(status, kind='about:blank', detail='Not this time.'):
    """A fault: the proxy answers with a problem document, as the shop does."""
    document = {'type': kind, 'title': 'No', 'status': status, 'detail': detail}
    return page(status, json.dumps(document), 'application/problem+json')


def lost(forward):
    """A fault: the shop gets the request, and the browser gets 502."""
    forward()
    return page(502)(forward)


class Held:
    """A fault: the shop gets the request, and the browser gets its answer after release()."""

    def __init__(self):
        self.arrived, self._released = threading.Event(), threading.Event()
        self.release = self._released.set

    def __call__(self, forward):
        answer = forward()
        self.arrived.set()
        self._released.wait(TIMEOUT_S)
        return answer


class Proxy(http.server.ThreadingHTTPServer):
    """`shops` maps a path that ends with a slash to the address of a frontend. The proxy removes that path, as nginx
    does. Each request with a method takes the next of `faults[method]`. `keys` lists the keys of all changes."""

    def __init__(self, shops):
        super().__init__(('127.0.0.1', *free_ports(1)), Handler)
        self.shops, self.faults, self.keys = shops, collections.defaultdict(collections.deque), []
        self.page = f'http://127.0.0.1:{self.server_port}'
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """Browsers close connections whenever they like."""


class Handler(http.server.BaseHTTPRequestHandler):
    def forward(self, body):
        prefix = max((path for path in self.server.shops if self.path.startswith(path)), key=len, default=None)
        if prefix is None:
            return page(404)(None)
        target = self.path[len(prefix) - 1:]
        answer = request(self.server.shops[prefix], self.command, target, body, dict(self.headers))
        return answer.status, answer.headers, answer.body

    def serve(self):
        body = self.rfile.read(int(self.headers.get('Content-Length', 0))) or None
        method = 'GET' if self.path.endswith('/v1/sku-lookups') else self.command     # it only reads
        if method != 'GET':
            self.server.keys.append(self.headers['Idempotency-Key'])
        faults = self.server.faults[method]
        status, headers, content = faults.popleft()(lambda: self.forward(body)) if faults else self.forward(body)
        self.send_response(status)
        for name, value in headers.items():
            if name.lower() not in HOP_BY_HOP:
                self.send_header(name, value)
        self.send_header('Content-Length', str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = serve

    def log_message(self, *_):
        pass
