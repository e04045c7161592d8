"""Paths that break a script unless it quotes them."""
import tempfile
from pathlib import Path

ODD_PREFIX = "bookstored it's (ö) & $x-"


def odd_folder(test):
    """An empty folder that ends with the test."""
    return Path(test.enterContext(tempfile.TemporaryDirectory(prefix=ODD_PREFIX)))


def odd_link(test, folder):
    """Another name for a folder, such as the checkout."""
    link = odd_folder(test) / 'a link'
    link.symlink_to(folder)
    return link
