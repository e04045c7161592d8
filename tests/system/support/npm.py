"""Installs npm packages for a test."""
import shutil
import subprocess
import tempfile
import unittest


def _run(folder, *arguments):
    if not shutil.which('npm'):
        raise unittest.SkipTest('there is no Node with npm here')
    return subprocess.run(['npm', *arguments], cwd=folder, capture_output=True, text=True, timeout=600)


def require_registry():
    """Skips the test within seconds; an installation would try for more than a minute for each package."""
    with tempfile.TemporaryDirectory(prefix='bookstored-npm-') as empty:    # so that no cached answer counts
        ping = _run(empty, 'ping', f'--cache={empty}', '--fetch-timeout=10000', '--fetch-retry-mintimeout=500',
                    '--fetch-retry-maxtimeout=500')
    if ping.returncode != 0:
        raise unittest.SkipTest(f'npm cannot reach its registry: {ping.stderr.strip()[-300:]}')


def install(folder, *packages):
    """Installs `packages`, or else those of the folder's lock file.

    Skips the test only without npm, or if the registry cannot be reached and npm's cache lacks a package.
    """
    command = ('install' if packages else 'ci', f'--prefix={folder}', '--ignore-scripts', '--no-audit', '--no-fund',
               *packages)
    try:
        require_registry()
    except unittest.SkipTest:
        if _run(folder, *command, '--offline').returncode == 0:
            return
        raise
    done = _run(folder, *command, '--prefer-offline')
    if done.returncode != 0:
        raise AssertionError(f'npm cannot install the packages: {done.stderr}')
