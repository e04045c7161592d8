#!/usr/bin/env python3
"""A shop on three fresh hosts (tests/hosts/hosts), set up with the commands of docs/operate/install.md, word for word. HOSTS_RELEASE names
another release of Debian, for which the packages are made there (scripts/in-release). The shop runs until `tests/hosts/hosts down`.
Usage: tests/hosts/guide.py"""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import textwrap
import time
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
HOSTS = TOP / 'tests' / 'hosts' / 'hosts'
RELEASE = os.environ.get('HOSTS_RELEASE')
TIMEOUT_S = 120      # in seconds: far more than a busy machine takes
ALL = (1, 2, 3)
TOOLS = 'nftables', 'sqlite3', 'rsync'      # for the drills and the guide; Debian's installer installs the first


def blocks_of(heading):
    """The indented blocks of a section of the guide, each as a script."""
    pages = ''.join(page.read_text() for page in (TOP / 'docs' / 'operate').glob('*.md'))
    section, = re.findall(rf'(?ms)^#+ {heading}$.*?(?=^#|\Z)', pages)
    return [textwrap.dedent(block) for block in re.findall(r'(?m)(?:^    .*\n)+', section)]


COMMANDS = ''.join(blocks_of('Install')).splitlines()


def run(*command, **options):
    return subprocess.run([str(word) for word in command], capture_output=True, text=True, **{'timeout': 600, **options})


def on(host, line, status=0):
    """Runs a line of shell on shop-`host`. Returns its output."""
    done = run(HOSTS, 'run', host, 'bash', '-c', line, stdin=subprocess.DEVNULL)
    assert status is None or done.returncode == status, f'shop-{host}: {line}: {done.returncode}\n{done.stdout}{done.stderr}'
    return done.stdout.strip()


def wait_until(condition, what, seconds=TIMEOUT_S):
    """Returns the first true value of `condition`."""
    end = time.monotonic() + seconds
    while not (value := condition()):
        assert time.monotonic() < end, f'{what}: not within {seconds} s'
        time.sleep(0.1)
    return value


def follow_block(host, block):
    """Runs a block of the guide, which ends at the first command that fails."""
    return on(host, f'set -eo pipefail\n{block}')


def is_whole():
    return on(1, 'bookstorectl --output=json status', status=None).count('"state":"up"') == 3 * len(ALL)


def dependencies_of(packages):
    """The hosts cannot download packages, so debootstrap installs these. It knows no virtual packages."""
    providers = {}
    built_in = f'{TOP}/build/release-{RELEASE}' if RELEASE else ''
    for line in run('dpkg-query', f'--admindir={built_in}/var/lib/dpkg', '-W', '-f', '${Package}|${Provides}\\n').stdout.splitlines():
        name, provided = line.split('|')
        providers.update({virtual.split(' ')[0]: name for virtual in provided.split(', ')} | {name: name})
    fields = ', '.join(run('dpkg-deb', '-f', package, 'Depends').stdout.strip() for package in packages)
    names = {one.split(' ')[0] for one in fields.split(', ')}
    return sorted({providers[name] for name in names})


def make_packages(command, folder):
    """Both packages are in `folder` afterwards. SHOP_PACKAGES names a folder that has them already."""
    if ready := os.environ.get('SHOP_PACKAGES'):
        return sorted(Path(shutil.copy(package, folder)) for package in Path(ready).glob('*.deb'))
    if RELEASE:
        command = command.replace('scripts/package', f'scripts/in-release {RELEASE} scripts/package')
        made = run(*command.replace(' packages', ' /packages').split(), cwd=TOP, timeout=7200)
        for package in re.findall(r'(?m)^/packages/.*\.deb$', made.stdout):
            shutil.copy(f'{TOP}/build/release-{RELEASE}{package}', folder)
    else:
        made = run(*(str(folder) if word == 'packages' else word for word in command.split()), cwd=TOP, timeout=7200)
    assert made.returncode == 0, made.stdout + made.stderr
    return sorted(Path(folder).glob('*.deb'))


def boot(folder, count=len(ALL), tools=TOOLS):
    """Writes the packages to `folder`, and boots the hosts. Returns the packages."""
    packages = make_packages(COMMANDS[0], folder)
    booted = run(HOSTS, 'up', count, timeout=1800, env={**os.environ, 'HOSTS_PACKAGES': ','.join([*tools, *dependencies_of(packages)])})
    if booted.returncode == 77:
        raise unittest.SkipTest(booted.stderr.strip())
    assert booted.returncode == 0, booted.stderr
    return packages


def install(packages, hosts=ALL):
    for host in hosts:
        for package in packages:
            run(HOSTS, 'copy', package, host, f'/root/{package.name}')
        on(host, COMMANDS[1])


def follow(packages, init_options='', commands=COMMANDS[2:]):
    """From the packages to a purchase through the second host."""
    init, *fill, buy = commands
    began = time.monotonic()
    install(packages)
    printed = re.findall('(?m)^    (.*)', on(1, f'{init} {init_options}'))
    assert len([line for line in printed if 'new-shop' not in line]) == 2 * len(ALL), printed
    for command in printed + fill:
        on(1, command)
    assert 'total' in on(1, buy)
    print(f'{len(ALL) + len(commands) + len(printed)} commands, {time.monotonic() - began:.0f} s until the first purchase', flush=True)
    wait_until(is_whole, 'all replicas are up')


if __name__ == '__main__':
    if len(sys.argv) > 1:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as packages_folder:
        follow(boot(packages_folder))
