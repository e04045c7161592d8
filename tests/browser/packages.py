"""The npm packages of src/web, for the tests that need them."""
import shutil
import subprocess
import tempfile
from pathlib import Path

SOURCES = Path(__file__).resolve().parents[2] / 'src' / 'web'


def web_packages(test):
    """A copy of src/web with its packages in node_modules, without the built files. Skips the test where they cannot be installed."""
    if not shutil.which('npm'):
        test.skipTest('there is no Node with npm here, so the packages of src/web cannot be installed')
    folder = Path(test.enterContext(tempfile.TemporaryDirectory(prefix='bookstored-web-'))) / 'src' / 'web'
    shutil.copytree(SOURCES, folder, ignore=shutil.ignore_patterns('node_modules', 'dist'))
    (folder.parents[1] / 'docs').symlink_to(SOURCES.parents[1] / 'docs')     # the types come from openapi.json
    install = subprocess.run(['npm', 'ci', '--ignore-scripts', '--no-audit', '--no-fund'], cwd=folder, capture_output=True, text=True, timeout=600)
    if install.returncode != 0:
        test.skipTest(f'npm cannot install the packages of src/web: {install.stderr.strip()[-300:]}')
    return folder


def axe_script(test):
    """The source of the accessibility checker."""
    return (web_packages(test) / 'node_modules' / 'axe-core' / 'axe.min.js').read_text()
