"""A whole shop of real processes on free ports, for tests and measurements.

    with Shop(catalogs=2, orders=2, frontends=1) as shop:
        shop.start()
        shop.bought((1, 1))
        shop.kill('catalog', 1)
        shop.restart('catalog', 1)

Everything lives in a temporary folder; every process that was started is ended, by pid, when the block is left.

A shop has STEADY_TIMINGS, and start() returns when it is settled. Its requests are repeated after 503 if they are reads or have an
Idempotency-Key; a test that expects 503 passes `repeat=False`.
"""
import json
import os
import re
import secrets
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import time
import uuid
from pathlib import Path

from . import http
from .http import TIMEOUT_S

TOP = Path(__file__).resolve().parents[3]
BIN = Path(os.environ.get('SHOP_BIN', TOP / 'build' / 'bin'))
ROLES = ('catalog', 'order', 'frontend')
# Set by `scripts/test --all`: longer durations, more rounds and further layouts.
TEST_ALL = os.environ.get('TEST_ALL') == '1'
# A busy machine causes no election, no refusal and no false alarm. Frequent health checks let a shop settle soon.
STEADY_TIMINGS = {'consensus.election-ms': '1500', 'http.request-ms': '10000',
                  'health.interval-ms': '250', 'health.timeout-ms': '250', 'health.fall': '100'}
# For tests that wait for many elections, and that hold whichever replica leads.
QUICK_ELECTIONS = '[consensus]\nelection-ms = 300\n'
# For tests that need a frontend to stay ready, with its public listener and its cache. A killed frontend delays writes for this long.
LONG_LEASE = '[cache]\nlease-ms = 5000\n'
JOURNAL_LEVEL, ROSTER_LEVEL = 6, 9
SANITIZERS_SAY = ('ERROR: AddressSanitizer', 'ERROR: LeakSanitizer', 'WARNING: ThreadSanitizer', ': runtime error: ')


def long_test(test):
    """Marks a test that belongs only to `scripts/test --all`."""
    return test if TEST_ALL else None


def wait_until(condition, seconds=TIMEOUT_S, what='the condition'):
    """The first true value of condition(); AssertionError when there is none in time."""
    end, pause = time.monotonic() + seconds, 0.01
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > end:
            raise AssertionError(f'{what} did not come true within {seconds} s')
        time.sleep(pause)
        pause = min(1.3 * pause, 0.1)


def wait_read(client):
    """Until the server has read all that this socket has sent over IPv4 loopback."""
    ours, theirs = (f'{end[1]:04X}' for end in (client.getsockname(), client.getpeername()))

    def is_read():
        rows = (line.split() for line in Path('/proc/net/tcp').read_text().splitlines() if ours in line)
        queues = {(row[1][-4:], row[2][-4:]): row[4] for row in rows}      # unsent:unread
        return queues.get((ours, theirs), '').startswith('00000000') and queues.get((theirs, ours), '').endswith('00000000')
    wait_until(is_read, what='the server reading the request')


def _keys_of(settings):
    """section.key -> value"""
    sections = re.split(r'(?m)^\s*\[(\w+)\]', settings)
    return {f'{section}.{key}': value for section, lines in zip(sections[1::2], sections[2::2])
            for key, value in re.findall(r'(?m)^\s*([\w-]+) *= *(.*)', lines)}


def _with_steady_timings(settings):
    own, steady = _keys_of(settings), dict(STEADY_TIMINGS)
    if int((steady | own)['http.request-ms']) <= 2 * int(steady['consensus.election-ms']):
        del steady['consensus.election-ms']     # a request must outlast two elections
    return ''.join('[{}]\n{} = {}\n'.format(*key.split('.'), value) for key, value in steady.items() if key not in own) + settings


def environment(settings=''):
    """This one with steady timings and the settings in it: for a program that starts shops of its own."""
    spelt = {re.sub('[-.]', '_', f'BOOKSTORED_{key}').upper(): value for key, value in (STEADY_TIMINGS | _keys_of(settings)).items()}
    return {**os.environ, **spelt}


_blocks = []    # sockets that reserve blocks of ports for this process, until it ends
_ports = {}     # the unused ports of the latest block, by network namespace: a socket reserves nothing in another


def free_ports(count):
    """Ports for this process alone, also while others run tests beside it and while a server that was killed is away.
    A block of 50 belongs to the process that holds its first port. All lie below the range from which the kernel serves
    outgoing connections."""
    namespace = os.readlink('/proc/thread-self/ns/net')
    found = []
    while len(found) < count:
        port = next(_ports.get(namespace, iter(())), None)
        if port is None:
            _ports[namespace] = _reserve_block()
        elif probe := _bind(port):
            probe.close()
            found.append(port)
    return found


def _reserve_block():
    for first in range(20000, 31000, 50):
        if holder := _bind(first):
            _blocks.append(holder)
            return iter(range(first + 1, first + 50))
    raise OSError('no free ports between 20000 and 31000')


def _bind(port):
    """A socket at that port of 127.0.0.1, or None when it is in use."""
    s = socket.socket()
    try:
        s.bind(('127.0.0.1', port))
        return s
    except OSError:
        s.close()
        return None


class Process:
    def __init__(self, shop, role, id_, port, host=None):
        self.shop, self.role, self.id, self.port = shop, role, id_, port
        self.host = host        # a network.Host, or None: here, beside all the others
        self.config = None      # a file of its own instead of the shop's
        self.programs = BIN     # or the folder of another release
        self.name = f'{role}-{id_}'
        self.data = shop.folder / self.name
        self.log = shop.folder / f'{self.name}.log'
        self.popen = None

    @property
    def address(self):
        return f'{self.host.address if self.host else self.shop.host}:{self.port}'

    def command(self, *arguments):
        return [str(self.programs / 'bookstored'), f'--role={self.role}', f'--id={self.id}', f'--config={self.config or self.shop.config}',
                f'--data-dir={self.data}', *self.shop.arguments, *arguments]

    def start(self, *arguments, before=(), environment=None):
        """`before`: a command that starts ours, e.g. systemd-socket-activate."""
        assert not self.running(), f'{self.name} runs already'
        with open(self.log, 'ab') as log:
            def launch():
                return subprocess.Popen([*before, *self.command(*arguments)], stdout=log, stderr=log, stdin=subprocess.DEVNULL,
                                        env=environment)
            self.popen = self.host.inside(launch) if self.host else launch()

    def running(self):
        return self.popen is not None and self.popen.poll() is None

    def signal(self, number):
        self.popen.send_signal(number)

    def stop(self, seconds=TIMEOUT_S):
        """SIGTERM; the exit status."""
        self.signal(signal.SIGTERM)
        return self.popen.wait(seconds)

    def kill(self):
        if self.running():
            self.popen.kill()
            self.popen.wait()

    def request(self, method, target, body=None, headers=None, repeat=True, **more):
        return http.request(self.address, method, target, body, headers, repeat=repeat, **more)

    def get(self, target, headers=None, **more):
        """Shows the cluster's credential when there is one: what is asked may be internal."""
        return self.request('GET', target, headers={**self.shop.credential, **(headers or {})}, **more)

    def ready(self):
        try:
            return self.get('/readyz', timeout=2).status == 200
        except OSError:
            return False

    def readiness(self):
        """What /readyz says; empty while the process does not listen."""
        try:
            return self.get('/readyz').text
        except OSError:
            return ''

    def log_lines(self):
        return self.log.read_text(errors='replace').splitlines() if self.log.exists() else []

    def log_tail(self, lines=15):
        return '\n'.join(self.log_lines()[-lines:])

    def sanitizer_report(self, lines=40):
        """The first report of a sanitizer; empty: none."""
        said = self.log_lines()
        first = next((i for i, line in enumerate(said) if any(mark in line for mark in SANITIZERS_SAY)), None)
        return '' if first is None else '\n'.join(said[first:first + lines])


class Shop:
    """`network`: a network.Network on which every process gets a host of its own; without one all share `host`.
    `credentials`: with both secret files, as on a network. `tls`: with certificates; `more_tls`: further keys of [tls].
    `settings` override single keys of STEADY_TIMINGS; `steady=False` leaves the programs their own timings."""

    def __init__(self, catalogs=2, orders=2, frontends=1, settings='', arguments=(), books=None, host='127.0.0.1', network=None,
                 credentials=False, tls=False, more_tls='', steady=True):
        self.host = host
        self.secret_file = self.admin_secret_file = None
        self.credential, self.administrator = {}, {}    # headers, when there are secret files
        self.folder = Path(tempfile.mkdtemp(prefix='bookstored-test-'))
        self.arguments = list(arguments)
        counts = dict(catalog=catalogs, order=orders, frontend=frontends)
        ports = iter(free_ports(sum(counts.values())))
        self.processes = {(role, i): Process(self, role, i, next(ports), network.host(f'{role}-{i}') if network else None)
                          for role in ROLES for i in range(counts[role])}
        self.config = self.folder / 'cluster.conf'
        sections = [f'[{role}]\n' + ''.join(f'replica = {p.address}\n' for p in self.of(role)) for role in ROLES]
        self.config.write_text('\n'.join(sections) + '\n' + (_with_steady_timings(settings) if steady else settings))
        if network or credentials:
            self._require_credentials()
        if tls:
            self.make_certificates()
            self.config.write_text(self.config.read_text() + f'[tls]\ncert-file = {self.folder}/cert.pem\nkey-file = {self.folder}/key.pem\n'
                                   f'trusted-ca-file = {self.folder}/ca.pem\n{more_tls}')
            for p in self.processes.values():
                http.tls[p.address] = self.client_tls()
        if books is not None:
            catalogue = self.folder / 'books.jsonl'
            catalogue.write_text(''.join(json.dumps(b) + '\n' for b in books))
            self.arguments.append(f'--catalog-file={catalogue}')

    def _require_credentials(self):
        """As every shop needs them that other hosts can reach."""
        cluster, administrator = secrets.token_hex(16), secrets.token_hex(16)
        self.secret_file = self._write_private('secret', cluster)
        self.admin_secret_file = self._write_private('admin-secret', f'alice: {administrator}')
        self.config.write_text(self.config.read_text() + f'[cluster]\nsecret-file = {self.secret_file}\n'
                               f'admin-secret-file = {self.admin_secret_file}\n')
        self.credential = {'Authorization': f'Bearer {cluster}'}
        self.administrator = {'Authorization': f'Bearer {administrator}'}

    def make_certificates(self):
        """The authority's once, the processes' anew with each call. A copy replaces the file, as an administrator's would."""
        def openssl(*arguments):
            subprocess.run(['openssl', *arguments], cwd=self.folder, check=True, capture_output=True, timeout=TIMEOUT_S)
        key = ('-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes')
        if not (self.folder / 'ca.pem').exists():
            openssl('req', '-x509', *key, '-keyout', 'ca-key.pem', '-out', 'ca.pem', '-subj', '/CN=authority', '-days', '2',
                    '-addext', 'keyUsage=critical,keyCertSign')
        openssl('req', '-x509', *key, '-keyout', 'next-key.pem', '-out', 'next-cert.pem', '-subj', '/CN=shop', '-days', '2', '-CA', 'ca.pem', '-CAkey', 'ca-key.pem',
                '-addext', 'subjectAltName=IP:127.0.0.1,IP:::1', '-addext', 'basicConstraints=critical,CA:FALSE')
        for name in ('key.pem', 'cert.pem'):
            os.replace(self.folder / f'next-{name}', self.folder / name)

    def client_tls(self, certificate=True):
        context = ssl.create_default_context(cafile=self.folder / 'ca.pem')
        context.verify_flags |= ssl.VERIFY_X509_STRICT      # the default since Python 3.13
        if certificate:
            context.load_cert_chain(self.folder / 'cert.pem', self.folder / 'key.pem')
        return context

    def _write_private(self, name, line):
        file = self.folder / name
        file.touch(mode=0o600)
        file.write_text(line + '\n')
        return file

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        if kind is not None:
            for p in self.processes.values():
                print(f'--- last lines of {p.name}\n{p.log_tail()}')
        for p in self.processes.values():
            if p.running():
                p.signal(signal.SIGCONT)
                p.kill()
        reports = [f'{p.name}: {report}' for p in self.processes.values() if (report := p.sanitizer_report())]
        shutil.rmtree(self.folder, ignore_errors=True)
        assert not reports, '\n'.join(reports)

    def of(self, role):
        return [p for (r, _), p in sorted(self.processes.items()) if r == role]

    def __getitem__(self, key):
        return self.processes[key]

    def start(self, *arguments, seconds=TIMEOUT_S):
        for p in self.processes.values():
            p.start(*arguments)
        self.wait_settled(seconds)

    def wait_settled(self, seconds=TIMEOUT_S):
        """Until nothing is left of a start. All processes must run."""
        self.wait_ready(seconds)
        try:
            wait_until(lambda: not self._unsettled(), seconds)
        except AssertionError:
            raise AssertionError(f'the shop did not settle within {seconds} s: {self._unsettled()}') from None

    def _unsettled(self):
        """The first thing that is missing, or None."""
        level = 0
        for frontend in self.of('frontend'):
            status = frontend.get('/v1/status').json()
            replicas = status['replicas']
            if any(r['state'] != 'up' for r in replicas):
                return f'{frontend.name} does not see all replicas up'
            if sorted(r['role'] for r in replicas if r['leader'] and r['role'] != 'frontend') != ['catalog', 'order']:
                return f'{frontend.name} does not see one leader of each group'
            level = min(r['feature_level'] for r in replicas)
            for group in status['groups']:
                if group['feature_level'] < level or group['degraded'] or level >= ROSTER_LEVEL and group.get('change', 'no roster'):
                    return f'{frontend.name} sees {group}'
        for role in ('catalog', 'order'):
            if not self.voters(role):
                return f'the {role} group lacks a voter'
        if level >= JOURNAL_LEVEL:
            for p in self.of('catalog'):
                if not p.get('/resync?limit=1').headers.get('Bookstore-Journal', '').isdigit():
                    return f'{p.name} has not opened the journal'
        return None

    def wait_ready(self, seconds=TIMEOUT_S):
        for p in self.processes.values():
            wait_until(lambda p=p: p.ready() or not p.running(), seconds, f'{p.name} being ready')
            assert p.running(), f'{p.name} ended: {p.log_tail(3)}'

    def kill(self, role, id_):
        self[role, id_].kill()

    def restart(self, role, id_, *arguments, seconds=TIMEOUT_S):
        p = self[role, id_]
        p.start(*arguments)
        wait_until(p.ready, seconds, f'{p.name} being ready again')

    def frontend(self, id_=0):
        return self['frontend', id_]

    def get(self, target, frontend=0, **more):
        return self.frontend(frontend).get(target, **more)

    def post(self, target, body=None, frontend=0, **more):
        return self.frontend(frontend).request('POST', target, body=body, **more)

    def patch(self, target, body, frontend=0, **more):
        return self.frontend(frontend).request('PATCH', target, body=body, **{'headers': self.administrator, **more})

    def order(self, *lines, key=None, frontend=0, **more):
        """POST /v1/orders of (item, quantity) pairs."""
        headers = {'Idempotency-Key': key} if key else {}
        return self.post('/v1/orders', {'lines': [{'item': i, 'quantity': q} for i, q in lines]}, frontend, headers=headers, **more)

    def bought(self, *lines, key=None, frontend=0):
        """The order of a purchase that must succeed."""
        answer = self.order(*lines, key=key or str(uuid.uuid4()), frontend=frontend)
        assert answer.status == 201, f'{answer.status} {answer.text}'
        return answer.json()

    def leader(self, role):
        """The process of a group that says it leads, or None."""
        for p in self.of(role):
            try:
                if p.running() and p.get('/heartbeat', timeout=1).json()['leader']:
                    return p
            except OSError:
                pass
        return None

    def wait_leader(self, role):
        return wait_until(lambda: self.leader(role), what=f'a {role} that leads')

    def voters(self, role):
        """slot -> node of a group of which every slot has one member that votes and answers; None while that is not so."""
        slots = len(self.of(role)) // 2 * 2 + 1     # beside an even number of replicas a frontend has a vote
        for p in self.of(role):
            try:
                answer = p.get('/v1/members', repeat=False)
            except OSError:
                continue
            if answer.status == 200:
                members = answer.json()['members']
                whole = len(members) == slots and all(m['standing'] == 'voter' and m['answers'] for m in members)
                return {m['slot']: m['node'] for m in members} if whole else None
        return None

    def resyncs(self):
        """What GET /resync says at every catalog: (version, books)."""
        answers = [p.get('/resync') for p in self.of('catalog')]
        return [(int(a.headers['Bookstore-Version']), a.json()) for a in answers]

    def wait_agreement(self, seconds=TIMEOUT_S):
        """The books, once all catalogs show the same at the same version."""
        def agreed():
            try:
                shown = self.resyncs()
            except (OSError, KeyError, ValueError):
                return None
            return shown[0][1] if all(s == shown[0] for s in shown) else None
        return wait_until(agreed, seconds, 'agreement of the catalogs')


def whole(shop):
    """As an operator's script waits before it goes on: every process is ready, and every frontend sees all replicas up."""
    def all_up():
        try:
            return all(r['state'] == 'up' for f in shop.of('frontend') for r in f.get('/v1/status').json()['replicas'])
        except OSError:
            return False
    shop.wait_ready()
    wait_until(all_up, what='every frontend seeing all replicas up')
