"""A buyer and a reader of book 1 for the frontend of each test host, over TLS. They run in the network of the hosts
until the standard input ends, and print a line of JSON for each completed purchase or read.
Usage: tests/hosts/hosts run 0 python3 customers.py CA-FILE HOSTS [PACE_S]"""
import http.client
import itertools
import json
import socket
import ssl
import sys
import threading
import time
import uuid

ATTEMPT_S = 2           # for a connection, and for an answer
AVOID_S = 0.5           # a frontend that has failed
PACE_S = 0.05           # between the requests of one client, unless an argument says otherwise
GIVE_UP_S = 120         # on one purchase or read
RUN_S_MAX = 3600

ended, output = threading.Event(), threading.Lock()


class Client:
    """Prefers the first of its hosts, and repeats a request at the next one. If all clients used all frontends in
    turn, they would all wait for a host without power, and hide how soon the shop sells again."""

    def __init__(self, context, hosts):
        self.context, self.hosts = context, hosts
        self.connections, self.avoided_until = {}, {}

    def attempt(self, host, method, target, body, headers):
        if host not in self.connections:
            connection = http.client.HTTPConnection(f'shop-{host}')
            plain = socket.create_connection((f'10.0.0.{host}', 3213), ATTEMPT_S)
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connection.sock = self.context.wrap_socket(plain, server_hostname=f'shop-{host}')
            connection.auto_open = False
            self.connections[host] = connection
        self.connections[host].request(method, target, body, headers)
        answer = self.connections[host].getresponse()
        return answer.status, answer.read()

    def request(self, method, target, body=None, headers=()):
        """`sent` is the time of the attempt that was answered. Status 0: none was."""
        began, turns = time.monotonic(), itertools.cycle(self.hosts)
        while (sent := time.monotonic()) < began + GIVE_UP_S:
            host = next(turns)
            if sent < self.avoided_until.get(host, 0):
                time.sleep(0.002)
                continue
            try:
                status, text = self.attempt(host, method, target, body, dict(headers))
                if status != 503:
                    return {'began': began, 'sent': sent, 'ended': time.monotonic(), 'host': host, 'status': status,
                            'answer': json.loads(text)}
                self.avoided_until[host] = time.monotonic() + PACE_S
            except (OSError, http.client.HTTPException):
                if connection := self.connections.pop(host, None):
                    connection.close()
                self.avoided_until[host] = time.monotonic() + AVOID_S
        return {'began': began, 'ended': time.monotonic(), 'status': 0}

    def buy(self):
        key = str(uuid.uuid4())
        headers = {'Idempotency-Key': key, 'Content-Type': 'application/json'}
        return {'key': key, **self.request('POST', '/v1/orders', '{"lines": [{"item": 1}]}', headers)}

    def read(self):
        return self.request('GET', '/v1/books/1')


def repeat(action, pace):
    end = time.monotonic() + RUN_S_MAX
    while not ended.wait(pace) and time.monotonic() < end:
        line = json.dumps(action())
        with output:
            print(line, flush=True)


def main(ca_file, hosts, pace=PACE_S):
    context = ssl.create_default_context(cafile=ca_file)
    numbers = list(range(1, int(hosts) + 1))
    for first in range(len(numbers)):
        order = numbers[first:] + numbers[:first]
        for action in (Client(context, order).buy, Client(context, order).read):
            threading.Thread(target=repeat, args=(action, float(pace))).start()
    sys.stdin.read()
    ended.set()


if __name__ == '__main__':
    main(*sys.argv[1:])
