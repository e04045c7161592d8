"""The data that releases have written (tests/releases), and a reader of their logs that checks nothing."""
import json
import struct
import tarfile
from dataclasses import dataclass
from pathlib import Path

from .entries import read
from .shop import TOP

RELEASES = TOP / 'tests' / 'releases'
# The first byte of each kind of command.
COMMANDS = {'c3dabca': {'catalog': {1, 2, 3, 4, 5, 7}, 'order': {1, 2}},
            'ce5ceac': {'catalog': set(range(1, 12)), 'order': {1}},
            'level6': {'catalog': set(range(1, 19)) - {15}, 'order': {1, 2}},      # OpenStock needs over 500 books
            'level7': {'catalog': set(range(1, 22)) - {15}, 'order': {1, 2}},
            'level8': {'catalog': set(range(1, 27)) - {15}, 'order': set(range(1, 7))}}
COMMANDS['level9'] = COMMANDS['level8']
# Without ForgetCustomers, which pauses for three days after that shop's recovery.
COMMANDS['level10'] = {'catalog': set(range(1, 33)) - {15}, 'order': set(range(1, 12)) - {6}}
COMMANDS['level11'] = {'catalog': set(range(1, 36)) - {15}, 'order': set(range(1, 13)) - {6}}
COMMANDS['level12'] = COMMANDS['level11']
COMMANDS['level13'] = {**COMMANDS['level12'], 'catalog': set(range(1, 38)) - {15}}
# That shop began at level 13, so it never sent ConfirmSales or RecordOrder.
COMMANDS['level14'] = {'catalog': set(range(1, 41)) - {5, 15}, 'order': set(range(2, 13)) - {6}}
COMMANDS['level15'] = {**COMMANDS['level14'], 'catalog': set(range(1, 42)) - {5, 15}}
# The log has a command that limits the memory only if that limit is not the default.
SETTINGS = {release: '' if release == 'c3dabca' else '[shop]\nremembered-mb = 64\n' for release in COMMANDS}


def write_sparse(path, data):
    """Logs are mostly zeros. Writing them would delay the syncs of every test that runs."""
    zeros = bytes(1 << 16)
    with open(path, 'wb') as file:
        for at in range(0, len(data), len(zeros)):
            if not data.startswith(zeros, at):
                file.seek(at)
                file.write(data[at:at + len(zeros)])
        file.truncate(len(data))


def unpack(release, name, folder):
    """Writes the data directories of a shop into `folder`, and returns what that shop showed."""
    with tarfile.open(RELEASES / release / f'{name}.tar.xz') as archive:
        archive.extraction_filter = getattr(tarfile, 'data_filter', None)
        archive.makefile = lambda member, path: write_sparse(path, archive.extractfile(member).read())
        archive.extractall(folder)
    return shown(release, name)


def shown(release, name):
    return json.loads((RELEASES / release / f'{name}.json').read_text())


@dataclass
class Record:
    file: Path
    begin: int
    end: int
    entries: list       # of (index, term, commands)


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, count):
        self.at += count
        return self.data[self.at - count:self.at]

    def varint(self):
        value = shift = 0
        while (byte := self.take(1)[0]) >= 0x80:
            value, shift = value | (byte & 0x7f) << shift, shift + 7
        return value | byte << shift

    def string(self):
        return self.take(self.varint())


def entries_in(body, first, count):
    """See src/raft/storage/log_record.cpp."""
    parts = body.take(1)[0]
    if parts & 1:
        body.take(40)
        body.string()
    body.take((16 if parts & 2 else 0) + (8 if parts & 4 else 0))
    for index in range(first, first + count):
        term, kind, payload = body.varint(), body.take(1)[0], Reader(body.string())
        yield index, term, [payload.string() for _ in range(payload.varint())] if kind == 1 else []


def records(group_folder):
    found = []
    for file in sorted((group_folder / 'log').glob('*.log')):
        data, at = file.read_bytes(), 32
        while data.startswith(b'BKL1', at):
            size, _, _, first, count = struct.unpack_from('<I4Q', data, at + 4)
            end = at + (56 + size) // 8 * 8 + 8
            found.append(Record(file, at, end, list(entries_in(Reader(data[at + 56:end]), first, count))))
            at = end
    return found


def commands(group_folder):
    """All that were ever appended to this log."""
    return [command for record in records(group_folder) for _, _, batch in record.entries for command in batch]


def books_of(shop):
    """With their descriptions, which lists leave out."""
    return [read(shop, f'/v1/books/{book["id"]}') for book in read(shop, '/v1/books')['books']]


def orders_of(replica):
    found, after = [], 0
    while after is not None:
        page = replica.get(f'/v1/orders?after={after}').json()
        found, after = found + page['orders'], page['next']
    return found
