"""store.py - a key-value store with its member inside: KEY=VALUE sets, KEY gets

    python3 store.py data
    python3 store.py data1 1 1=127.0.0.1:7401,2=127.0.0.1:7402,3=127.0.0.1:7403
"""

import os
import sys
from ctypes import byref, c_uint64, c_void_p, string_at

import rk
from rk import lib


def put(queue: c_void_p, key: bytes, value: bytes) -> bytes:
    entry = rk.QueueEntry(key=key, data=value, len=len(value))
    rk.call(lib.rk_queue_append, queue, byref(entry), None, None)
    return b"ok"


def get(client: c_void_p, key: bytes) -> bytes:
    value = rk.KeyValue()
    try:
        rk.call(lib.rk_client_key_get, client, key, rk.LINEARIZABLE,
                c_uint64(0), c_uint64(0), byref(value))
    except rk.Failure as failure:
        if failure.code != rk.ABSENT:
            raise
        return b"(none)"
    return string_at(value.data, value.len)


def serve(url: bytes) -> None:
    # Without a timeout, calls wait until a majority is up.
    client = rk.new(lib.rk_client_open, byref(rk.ClientOptions(endpoints=url)))
    queue = rk.new(lib.rk_queue_open, client, None)
    try:
        for line in sys.stdin.buffer:
            key, equals, value = line.rstrip(b"\r\n").partition(b"=")
            answer = put(queue, key, value) if equals else get(client, key)
            sys.stdout.buffer.write(answer + b"\n")
            sys.stdout.buffer.flush()
    finally:
        lib.rk_queue_close(queue)
        lib.rk_client_close(client)


def main() -> None:
    args = [os.fsencode(arg) for arg in sys.argv[1:]]
    if len(args) == 1:
        # Port 0 is any free port.
        member = rk.Member(dir=args[0], id=1, listen=b"127.0.0.1:0")
    elif len(args) == 3 and args[1].isdigit():
        member = rk.Member(dir=args[0], id=int(args[1]), cluster=args[2])
    else:
        print("usage: store.py DIR [ID MEMBERS]", file=sys.stderr)
        sys.exit(rk.USAGE)
    server = rk.new(lib.rk_member_start, byref(member), None)
    try:
        serve(lib.rk_member_url(server))
    finally:
        rk.call(lib.rk_member_stop, server)


rk.run(main)
