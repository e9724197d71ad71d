"""thaw.py - make unpacked logs the very files that their states of raft-ship describe

usage: thaw.py STAMPS STATE-DIR

raft-ship knows a file by its inode and its time of birth, and compares the times of files with
those of its own runs. tar restores neither inodes, births nor ctimes, so raft-ship would take
every log for a copy. This script creates the logs anew, with their times in the order of the
original ones, and writes the new inodes and times into the states.

STAMPS is what `stat -c '%i %.9W %.9Y %.9Z %n'` printed of the original logs and states.
"""

import os
import re
import subprocess
import sys
import time
from pathlib import Path
from typing import NamedTuple

CLOCK_REALTIME_COARSE = 5  # The clock of file systems.

# A time in nanoseconds, and the number before it. Only states of 0.5.0 have the dot.
TIME = re.compile(rb"(?:\b(\d+)([ -]))?\b(\d{10}\.?\d{9})\b")
HEADER = re.compile(rb"(raft-ship (?:state|roster) 1 )[0-9a-f]{8}\n")


class Stamp(NamedTuple):
    inode: int
    birth: int
    mtime: int
    ctime: int
    path: Path


def parse_time(text: bytes) -> int:
    return int(text.replace(b".", b""))


def parse_stamp(line: bytes) -> Stamp:
    inode, birth, mtime, ctime, path = line.split(b" ", 4)
    return Stamp(int(inode), parse_time(birth), parse_time(mtime), parse_time(ctime),
                 Path(os.fsdecode(path)))


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 & -(crc & 1)
    return crc ^ 0xFFFFFFFF


def next_moment() -> int:
    """Wait until a new file would be newer than all so far, and return that time."""
    last = time.time_ns()
    while (now := time.clock_gettime_ns(CLOCK_REALTIME_COARSE)) <= last:
        time.sleep(0.001)
    return now


def create_anew(path: Path) -> tuple[int, int]:
    """Return the new inode and birth."""
    data = path.read_bytes()
    path.unlink()
    path.write_bytes(data)
    inode, birth = subprocess.check_output(["stat", "-c", "%i %.9W", path]).split()
    return int(inode), parse_time(birth)


def main(stamps_file: str, state_dir: str) -> None:
    stamps = [parse_stamp(line) for line in Path(stamps_file).read_bytes().splitlines()]
    logs = [s for s in stamps if not s.path.is_relative_to(state_dir) and not s.path.is_symlink()]
    states = [s for s in stamps if s.path.is_relative_to(state_dir) and s.path.is_file()]
    moments = {t for s in logs for t in (s.birth, s.mtime, s.ctime)} | {s.mtime for s in states}
    moments |= {parse_time(m[3]) for s in states for m in TIME.finditer(s.path.read_bytes())}

    # An mtime that was set to the past stays as far before the first birth as it was.
    first_birth = min(s.birth for s in stamps)
    shift = time.time_ns() - first_birth
    times = {t: t + shift for t in moments if t < first_birth}
    files: dict[tuple[int, int], tuple[int, int]] = {}
    for moment in sorted(moments - times.keys()):
        times[moment] = next_moment()
        for s in logs:
            if s.birth == moment and s.path.is_file():
                files[s.inode, s.birth] = create_anew(s.path)
                times[moment] = max(times[moment], files[s.inode, s.birth][1])
        for s in logs:
            if s.ctime == moment:
                os.utime(s.path, ns=(times[s.mtime], times[s.mtime]))

    def translate(m: re.Match[bytes]) -> bytes:
        number, old = int(m[1] or 0), parse_time(m[3])
        number, new = files.get((number, old), (number, times[old]))
        text = b"%d.%09d" % divmod(new, 10**9) if b"." in m[3] else b"%d" % new
        return b"%d%s%s" % (number, m[2], text) if m[1] else text

    for s in states:
        data = TIME.sub(translate, s.path.read_bytes())
        if header := HEADER.match(data):
            body = data[header.end():]
            data = b"%s%08x\n%s" % (header[1], crc32c(body), body)
        s.path.write_bytes(data)
        os.utime(s.path, ns=(times[s.mtime], times[s.mtime]))
        s.path.rename(s.path.with_name(os.fsdecode(TIME.sub(translate, os.fsencode(s.path.name)))))
    next_moment()


if __name__ == "__main__":
    main(*sys.argv[1:])
