"""Installs npm packages for a test."""
import shutil
import subprocess
import unittest


def _run(folder, *arguments):
    if not shutil.which('npm'):
        raise unittest.SkipTest('there is no Node with npm here')
    return subprocess.run(['npm', *arguments], cwd=folder, capture_output=True, text=True, timeout=600)


def require_registry(folder):
    ping = _run(folder, 'ping', '--fetch-retries=0', '--fetch-timeout=30000')
    if ping.returncode != 0:
        raise unittest.SkipTest(f'npm cannot reach its registry: {ping.stderr.strip()[-300:]}')


def install(folder, *packages):
    """Installs `packages`, or else those of the folder's lock file. Skips the test only without npm or its registry."""
    command = ['install' if packages else 'ci', f'--prefix={folder}', '--prefer-offline', '--ignore-scripts',
               '--no-audit', '--no-fund', *packages]
    # Without a registry, npm's own retries take 70 seconds for each package.
    if _run(folder, *command, '--fetch-retries=0').returncode == 0:
        return
    require_registry(folder)
    done = _run(folder, *command)
    if done.returncode != 0:
        raise AssertionError(f'npm cannot install the packages: {done.stderr}')
