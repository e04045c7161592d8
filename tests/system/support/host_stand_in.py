#!/usr/bin/env python3
"""Stands in for ssh, sudo and systemctl, by the name of its link. A host is the folder $HOSTS/ADDRESS, with its own
/etc and /var. ssh runs the command on this machine, and systemctl starts real processes.

If $KILL_AFTER is N, the Nth call of ssh kills its process group when its command has ended. If $PAUSE_AFTER is N,
it runs $MEANWHILE then. Only $LOGIN may log in, and only admin may use sudo. Its shell is $LOGIN_SHELL."""
import itertools
import os
import re
import select
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

HOSTS = Path(os.environ['HOSTS'])
LIMIT_S = 60


def ssh(arguments: list[str]) -> int:
    target, *words = itertools.dropwhile(lambda word: word.startswith('-'), arguments)
    user, host = target.split('@')
    root, command = HOSTS / host, ' '.join(words)
    if user != os.environ.get('LOGIN', 'root') or (user != 'root' and not command.startswith('sudo -n ')):
        print(f'{target}: Permission denied', file=sys.stderr)
        return 255
    if not root.exists():
        print(f'ssh: connect to host {root.name} port 22: No route to host', file=sys.stderr)
        return 255
    own_path = rf'({re.escape(str(HOSTS))}/[\d.]+)?(/etc/bookstored|/etc/systemd|/var/lib)'
    command = re.sub(own_path, rf'{root}\2', command)
    status = subprocess.run([os.environ.get('LOGIN_SHELL', 'sh'), '-c', command],
                            env={**os.environ, 'ROOT': str(root)}).returncode
    with (HOSTS / 'calls').open('a') as calls:
        calls.write('.')
    if str((HOSTS / 'calls').stat().st_size) == os.environ.get('KILL_AFTER'):
        os.killpg(0, signal.SIGKILL)
    if str((HOSTS / 'calls').stat().st_size) == os.environ.pop('PAUSE_AFTER', None):
        subprocess.run(os.environ['MEANWHILE'], shell=True, stdout=sys.stderr, check=True)
    return status


def sudo(arguments: list[str]) -> int:
    if os.environ['LOGIN'] != 'admin':
        sys.exit('sudo: a password is required')
    os.execvp(arguments[1], arguments[1:])


def running(root: Path) -> dict[str, int]:
    """The process ids by instance."""
    found = {}
    for file in root.glob('*.pid'):
        try:
            if str(root) in Path(f'/proc/{file.read_text()}/cmdline').read_text():
                found[file.stem] = int(file.read_text())
        except OSError:
            pass
    return found


def stop(root: Path, instance: str) -> None:
    """Waits for its last thread: a process loses its command line before it frees its port and its lock."""
    if pid := running(root).get(instance):
        with open(os.pidfd_open(pid), 'rb', buffering=0) as process:
            os.kill(pid, signal.SIGKILL)
            select.select([process], [], [], LIMIT_S)


def start(root: Path, instance: str) -> None:
    """Returns when the process listens."""
    etc = root / 'etc' / 'bookstored'
    config = (etc / 'bookstored.conf').read_text()
    own = {'cluster.secret-file': 'secret', 'cluster.admin-secret-file': 'admin-secret'}
    if '[tls]' in config:
        own |= {'tls.cert-file': 'cert.pem', 'tls.key-file': 'key.pem', 'tls.trusted-ca-file': 'ca.pem'}
    if '[stripe]' in config:
        own |= {'stripe.secret-key-file': 'stripe-key', 'stripe.webhook-secret-file': 'stripe-events'}
    with (root / f'{instance}.log').open('a') as log:
        process = subprocess.Popen(['bookstored', f'--instance={instance}', f'--config={etc}/bookstored.conf',
                                    f'--data-dir={root}/var/lib/bookstored/{instance}',
                                    *(f'--{key}={etc / name}' for key, name in own.items())],
                                   stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
    (root / f'{instance}.pid').write_text(str(process.pid))
    port = re.findall(rf'(?s)\[{instance.split("-")[0]}\].*?:(\d+)', config)[0]
    end = time.monotonic() + LIMIT_S
    while process.poll() is None and time.monotonic() < end:
        with socket.socket() as probe:
            if probe.connect_ex((root.name, int(port))) == 0:
                return
        time.sleep(0.01)
    sys.exit((root / f'{instance}.log').read_text())


def systemctl(arguments: list[str]) -> int:
    root = Path(os.environ['ROOT'])
    enabled = root / 'etc' / 'systemd' / 'system' / 'bookstored.target.wants'
    enabled.mkdir(parents=True, exist_ok=True)
    verb = arguments[0]
    if verb == 'is-active':
        return 0 if running(root) else 3
    named = [word.split('@')[1] for word in arguments if '@' in word]
    for instance in list(running(root)) if named == ['*'] else named:
        if verb == 'reload' and subprocess.run(['bookstored', f'--reload={running(root)[instance]}']).returncode:
            return 1
        if verb in ('disable', 'restart', 'stop'):
            stop(root, instance)
            (enabled / f'bookstored@{instance}').unlink(missing_ok=True)
        if verb in ('enable', 'restart', 'start') and instance not in running(root):
            (enabled / f'bookstored@{instance}').touch()
            start(root, instance)
    return 0


if __name__ == '__main__':
    sys.exit({'ssh': ssh, 'sudo': sudo, 'systemctl': systemctl}[Path(sys.argv[0]).name](sys.argv[1:]))
