"""The npm packages of src/web, for the tests that need them."""
import json
import shutil
import subprocess
import tempfile
from pathlib import Path

SOURCES = Path(__file__).resolve().parents[2] / 'src' / 'web'


def npm(test, folder, *arguments):
    """Skips the test where the packages cannot be installed."""
    if not shutil.which('npm'):
        test.skipTest('there is no Node with npm here, so the packages of src/web cannot be installed')
    install = subprocess.run(['npm', *arguments, '--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund'],
                             cwd=folder, capture_output=True, text=True, timeout=600)
    if install.returncode != 0:
        test.skipTest(f'npm cannot install the packages of src/web: {install.stderr.strip()[-300:]}')


def web_packages(test):
    """A copy of src/web with its packages in node_modules, without the built files."""
    folder = Path(test.enterContext(tempfile.TemporaryDirectory(prefix='bookstored-web-'))) / 'src' / 'web'
    shutil.copytree(SOURCES, folder, ignore=shutil.ignore_patterns('node_modules', 'dist'))
    (folder.parents[1] / 'docs').symlink_to(SOURCES.parents[1] / 'docs')     # the types come from openapi.json
    shutil.copytree(SOURCES.parent / 'papers', folder.parent / 'papers')     # a link would change the scripts' hashes
    npm(test, folder, 'ci')
    return folder


def axe_script(test):
    """The source of the accessibility checker."""
    version = json.loads((SOURCES / 'package.json').read_text())['devDependencies']['axe-core']
    folder = Path(test.enterContext(tempfile.TemporaryDirectory(prefix='bookstored-axe-')))
    npm(test, folder, 'install', f'--prefix={folder}', f'axe-core@{version}')
    return (folder / 'node_modules' / 'axe-core' / 'axe.min.js').read_text()
