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
    """Skips the test if npm cannot reach its registry. An installation would take minutes to find that out."""
    with tempfile.TemporaryDirectory(prefix='bookstored-npm-') as empty:    # so that no cached answer counts
        ping = _run(empty, 'ping', f'--cache={empty}', '--fetch-timeout=10000', '--fetch-retry-mintimeout=500',
                    '--fetch-retry-maxtimeout=500')
    if ping.returncode != 0 and 'E404' not in ping.stderr:      # not every mirror has the route
        raise unittest.SkipTest(f'npm cannot reach its registry: {ping.stderr.strip()[-300:]}')


def install(folder, *packages):
    """Installs `packages`, or else those of the folder's lock file.

    Skips the test only without npm or its registry. Named packages need no registry if they are in npm's cache.
    """
    command = ('install' if packages else 'ci', f'--prefix={folder}', '--ignore-scripts', '--no-audit', '--no-fund',
               *packages)
    try:
        require_registry()
    except unittest.SkipTest:
        if not packages:        # npm would silently omit the lock file's optional packages, such as esbuild's program
            raise
        done = _run(folder, *command, '--offline')
        if 'ENOTCACHED' in done.stderr:
            raise
    else:
        done = _run(folder, *command, '--prefer-offline')
    if done.returncode != 0:
        raise AssertionError(f'npm cannot install the packages: {done.stderr}')
