"""A restic repository that opens quickly, and rclone as its server.

NEWER_TOOLS names a folder with restic 0.17 and rclone 1.65 or later; .ci/run takes them from conda-forge."""
import base64
import hashlib
import os
import socket
import subprocess
import unittest
from pathlib import Path

from .shop import free_ports, wait_until

NEWER_TOOLS = os.environ.get('NEWER_TOOLS', '')
SECRET = 'the "password" of $HOME'
# An empty repository for SECRET. Its key has scrypt's N = 16; that of `restic init` costs each command half a second.
CONFIG = """
6NH7wpifYR6sX78pXmW1ZDn9OUdZuKPsG3KPKPTEpJiY3D642a6FKjtfOHMhFzPXWdMEMaam/rN04fj5EpBq8jhaWC9EblKwFIaam+EQ0g9DITNfr5DO
sTHjmnhGgP9X2iGDqj454Df3UhtYbvufwndHLZ9Er3iz8wLamIvYRlCotgX/bm2gq/nRbQPOZqqbq96UE63C9JOqi8I=
"""
KEY = """
{"kdf":"scrypt","N":16,"r":8,"p":1,"salt":"FicnTcFlCp8jOOP1gg6g5fBdMmqu5miyszyjg/LmxyniJ93QVryXxwe+k60DzFckxDLlZnbT9
4aknsmzJyFmDA==","data":"sNozwG9OwxL0wblvIupg3EX+bIGIuOliw0N0NV77I+qwCEXWjrW8wBlzBaZK6A00i8IR7hLtcHzTGM2y5XNclyRn9TG
CHrt370QqV/KkBfw5tk0GxQACCcFeEgDbcgl8OvSRmz/A7vVn2wQBKgPEDcGbClhMKuP8iveaJrUvqTiRlqCuAijdXa95qVrifhj9m+SmxgJV/PdY8ib
UJDGinA=="}
"""


def make_repository(folder: Path) -> None:
    for name in ('data', 'index', 'keys', 'locks', 'snapshots'):
        (folder / name).mkdir(parents=True)
    (folder / 'config').write_bytes(base64.b64decode(CONFIG))
    key = KEY.replace('\n', '').encode()
    (folder / 'keys' / hashlib.sha256(key).hexdigest()).write_bytes(key)


def serve(test: unittest.TestCase, protocol: str, folder: Path, *options: str, port: int = 0) -> int:
    """Serves `folder` on loopback until the test ends. Returns the port."""
    port = port or free_ports(1)[0]
    program = f'{NEWER_TOOLS}/rclone' if protocol == 's3' else 'rclone'
    server = subprocess.Popen([program, 'serve', protocol, folder, f'--addr=127.0.0.1:{port}', '--config=/dev/null',
                               f'--cache-dir={folder}.cache', *options], stderr=subprocess.DEVNULL)
    test.addCleanup(server.wait)
    test.addCleanup(server.kill)

    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(('127.0.0.1', port)) == 0
    wait_until(listens, what=f'rclone serve {protocol}')
    return port
