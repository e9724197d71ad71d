"""card.py - a disk that lists its writes, and is slow to flush; for frugal.sh

usage: card.py IMAGE FILE FLUSH_MS

Mounts IMAGE on FILE with FUSE, to be the file of a loop device, and ends when
FILE is unmounted. Prints the offset and the length of each write. Like an SD
card, it does one thing at a time. The structures are those of linux/fuse.h.
"""

import errno
import os
import struct
import subprocess
import sys
import time

GETATTR, OPEN, READ, WRITE, STATFS, RELEASE, FSYNC = 3, 14, 15, 16, 17, 18, 20
INIT = 26
NO_REPLY = 2, 36, 42  # FORGET, INTERRUPT, BATCH_FORGET
FOPEN_DIRECT_IO = 1
HEAD_BYTES = 40
WRITE_IN_BYTES = 40
MAX_WRITE = 128 << 10


def answer(image, flush_ms, opcode, body):
    """The body of the reply; None if the request is not supported."""
    if opcode == INIT:
        return struct.pack("=II12xI40x", 7, 31, MAX_WRITE)
    if opcode == GETATTR:
        size = os.fstat(image).st_size
        return struct.pack("=16xQQ44xII20x", 1, size, 0o100600, 1)
    if opcode == OPEN:
        return struct.pack("=8xI4x", FOPEN_DIRECT_IO)
    if opcode == STATFS:
        return bytes(80)
    if opcode == READ:
        offset, length = struct.unpack_from("=8xQI", body)
        return os.pread(image, length, offset)
    if opcode == WRITE:
        offset, length = struct.unpack_from("=8xQI", body)
        print(offset, length, flush=True)
        return struct.pack("=I4x", os.pwrite(image, body[WRITE_IN_BYTES:], offset))
    if opcode == FSYNC:
        time.sleep(flush_ms / 1000)
    return b"" if opcode in (FSYNC, RELEASE) else None


def main(path, file, flush_ms):
    image = os.open(path, os.O_RDWR)
    fuse = os.open("/dev/fuse", os.O_RDWR)
    options = f"fd={fuse},rootmode=100000,user_id=0,group_id=0"
    subprocess.run(["mount", "-i", "-t", "fuse", "-o", options, "card", file],
                   pass_fds=[fuse], check=True)
    while True:
        try:
            request = os.read(fuse, 2 * MAX_WRITE)
        except OSError as error:
            if error.errno == errno.ENODEV:
                return
            raise
        opcode, unique = struct.unpack_from("=4xIQ", request)
        if opcode in NO_REPLY:
            continue
        reply = answer(image, int(flush_ms), opcode, request[HEAD_BYTES:])
        status = -errno.ENOSYS if reply is None else 0
        reply = reply or b""
        os.write(fuse, struct.pack("=IiQ", 16 + len(reply), status, unique) + reply)


if __name__ == "__main__":
    main(*sys.argv[1:])
