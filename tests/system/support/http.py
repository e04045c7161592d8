"""A minimal HTTP client: single requests, or many over one connection."""
import http.client
import json
import socket
import time

# Tests wait this long for a condition. It is far more than a slow, busy machine needs.
TIMEOUT_S = 120


class Answer:
    def __init__(self, response):
        self.status = response.status
        self.headers = response.headers
        self.body = response.read()

    @property
    def text(self):
        return self.body.decode()

    def json(self):
        return json.loads(self.body)


tls = {}        # address -> the ssl.SSLContext for connections to it; others are plain
ASK_TIMING = {'Bookstore-Timing': '1'}     # asks for the header Server-Timing


def server_timing(header):
    """tier -> ms, the outermost first; each includes the time that it waited for the tiers below it. Empty when there is no header."""
    parts = [part.strip().split(';dur=') for part in (header or '').split(',')]
    return {part[0]: float(part[1]) for part in parts if len(part) == 2}


def split(address):
    host, port = address.rsplit(':', 1)
    return host.strip('[]'), int(port)


def open_connection(address, timeout):
    if address in tls:
        return http.client.HTTPSConnection(*split(address), timeout=timeout, context=tls[address])
    return http.client.HTTPConnection(*split(address), timeout=timeout)


def may_repeat(method, target, headers):
    """Whether the request has no further effect when it is sent again. The 503 of /readyz is itself the answer."""
    path = target.partition('?')[0]
    if method in ('GET', 'HEAD') and path != '/buy':
        return path != '/readyz'
    is_idempotent = path.startswith(('/v1/quotes', '/v1/backup-', '/v1/members')) or path.endswith('/customer')
    return is_idempotent or 'Idempotency-Key' in (headers or {})


class Connection:
    """Kept open between requests; a broken one raises OSError and is opened anew by the next request."""

    def __init__(self, address, timeout=TIMEOUT_S):
        self.address, self.timeout, self.connection = address, timeout, None

    def request(self, method, target, body=None, headers=None, repeat=False):
        """`repeat`: after 503, for up to TIMEOUT_S, if may_repeat() allows it."""
        end = time.monotonic() + TIMEOUT_S
        while True:
            answer = self._send(method, target, body, headers)
            if answer.status != 503 or not repeat or not may_repeat(method, target, headers) or time.monotonic() > end:
                return answer
            time.sleep(0.05)

    def _send(self, method, target, body, headers):
        headers = dict(headers or {})
        if body is not None and not isinstance(body, (bytes, str)):
            body = json.dumps(body)
            headers.setdefault('Content-Type', 'application/json')
        if self.connection is None:
            self.connection = open_connection(self.address, self.timeout)
        try:
            try:
                self.connection.request(method, target, body=body, headers=headers)
            except BrokenPipeError:
                pass    # a server that is full has answered already, and closed
            return Answer(self.connection.getresponse())
        except (http.client.HTTPException, OSError) as e:
            self.close()
            raise e if isinstance(e, OSError) else ConnectionError(str(e) or type(e).__name__) from e

    def close(self):
        if self.connection:
            self.connection.close()
        self.connection = None


def request(address, method, target, body=None, headers=None, timeout=TIMEOUT_S, repeat=False):
    connection = Connection(address, timeout)
    try:
        return connection.request(method, target, body, headers, repeat)
    finally:
        connection.close()


def accepts(address):
    """Whether a server listens there."""
    try:
        socket.create_connection(split(address), 5).close()
        return True
    except OSError:
        return False


def raw(address, data, until, timeout=TIMEOUT_S):
    """Sends bytes as they are and returns what comes back, up to `until` or the other side's end."""
    with socket.create_connection(split(address), timeout) as s:
        s.sendall(data)
        received = b''
        while until not in received and (chunk := s.recv(65536)):
            received += chunk
        return received
