"""The npm packages of src/web, for the tests that need them."""
import functools
import json
import shutil
import tempfile
from pathlib import Path

from support import npm

SOURCES = Path(__file__).resolve().parents[2] / 'src' / 'web'


def web_packages(test):
    """A copy of src/web with its packages in node_modules, without the built files."""
    folder = Path(test.enterContext(tempfile.TemporaryDirectory(prefix='bookstored-web-'))) / 'src' / 'web'
    shutil.copytree(SOURCES, folder, ignore=shutil.ignore_patterns('node_modules', 'dist'))
    (folder.parents[1] / 'docs').symlink_to(SOURCES.parents[1] / 'docs')     # the types come from openapi.json
    # A link would change the scripts' hashes.
    shutil.copytree(SOURCES.parent / 'services/papers', folder.parent / 'services/papers')
    shutil.copytree(SOURCES.parent / 'shop', folder.parent / 'shop', ignore=shutil.ignore_patterns('*.?pp'))
    npm.install(folder)
    return folder


@functools.cache
def axe_script():
    """The source of the accessibility checker."""
    version = json.loads((SOURCES / 'package.json').read_text())['devDependencies']['axe-core']
    installed = SOURCES / 'node_modules' / 'axe-core'
    if installed.exists() and json.loads((installed / 'package.json').read_text())['version'] == version:
        return (installed / 'axe.min.js').read_text()
    with tempfile.TemporaryDirectory(prefix='bookstored-axe-') as folder:
        npm.install(folder, f'axe-core@{version}')
        return Path(folder, 'node_modules', 'axe-core', 'axe.min.js').read_text()
