"""disk - damages places of files, and tells what is whole all the same."""

import glob
import os
import re
import struct
import subprocess

from cluster import IDS

PAGE = 4096
LINE = re.compile(rb'\{"index":(\d+),"term":(\d+),[^\n]*\n')
# The log says so of a line that a client has sent twice, the history does not.
REPEAT = re.compile(rb',"repeat":\d+\}\n$')
LOG = ('log/*.seg',)
HISTORY = ('machine/history.ndjson', 'history/*.ndjson', 'snapshot/*.data')


def copy(path, to):
    """Copy a directory. A file with several names stays one."""
    subprocess.run(('cp', '-a', path, to), check=True)


def find_files(top, patterns):
    """The files of these names with something in them. One with several names
    counts once."""
    found = {}
    for pattern in patterns:
        for path in sorted(glob.glob(f'{top}/{pattern}')):
            stat = os.stat(path)
            if stat.st_size:
                found.setdefault(stat.st_ino, path)
    return list(found.values())


def used_bytes(path):
    """Where the data of a file end; a segment has zeros behind them."""
    with open(path, 'rb') as f:
        return len(f.read().rstrip(b'\0')) or os.path.getsize(path)


class Disk:
    """The directories TOP/1 and so on. Places that cannot be read are in a file
    for eio.c, which has room for `ROWS`."""

    ROWS = 16

    def __init__(self, top, rng):
        self.top, self.rng = top, rng
        self.rows, self.unreadable = f'{top}/eio', {}
        with open(self.rows, 'wb') as f:
            f.write(bytes(32 * self.ROWS))
        self.held = []

    def damage(self, kind, path, at):
        {'bit': self.flip, 'page': self.clear,
         'unreadable': self.make_unreadable}[kind](path, at)

    def flip(self, path, at):
        with open(path, 'r+b') as f:
            f.seek(at)
            byte = f.read(1)[0] ^ 1 << self.rng.randrange(8)
            f.seek(at)
            f.write(bytes([byte]))

    def clear(self, path, at):
        at -= at % PAGE
        with open(path, 'r+b') as f:
            f.seek(at)
            f.write(bytes(min(PAGE, os.path.getsize(path) - at)))

    def make_unreadable(self, path, at):
        at -= at % PAGE
        # As long as it is open, no other file gets its number.
        self.held.append(open(path, 'rb'))
        stat = os.fstat(self.held[-1].fileno())
        with open(self.rows, 'r+b') as f:
            f.seek(32 * len(self.unreadable))
            f.write(struct.pack('4Q', stat.st_dev, stat.st_ino, at, at + PAGE))
        self.unreadable[stat.st_ino] = at

    def read(self, path):
        """A file, with zeros where it cannot be read."""
        with open(path, 'rb') as f:
            data = bytearray(f.read())
            at = self.unreadable.get(os.fstat(f.fileno()).st_ino)
        if at is not None:
            data[at:at + PAGE] = bytes(len(data[at:at + PAGE]))
        return data

    def whole_lines(self):
        """All lines that some member has whole."""
        return {REPEAT.sub(b'}\n', line[0])
                for i in IDS
                for path in find_files(f'{self.top}/{i}', LOG + HISTORY)
                for line in LINE.finditer(self.read(path))}

    def find_entry(self, i, patterns, index):
        """A file of member `i` with an entry, and a place in its data; or
        None."""
        for path in find_files(f'{self.top}/{i}', patterns):
            with open(path, 'rb') as f:
                data = f.read()
            at = data.find(b'{"index":%d,' % index)
            if at >= 0:
                return path, (at + data.index(b'\n', at)) // 2
        return None

    def first_in_log(self, i):
        """The first entry that the log of member `i` still has."""
        with open(find_files(f'{self.top}/{i}', LOG)[0], 'rb') as f:
            return int(LINE.search(f.read())[1])
