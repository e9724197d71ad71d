"""only-one.py - copy the input to the key `report`, one process at a time

    seq 3 | python3 only-one.py & seq 3 | python3 only-one.py
"""

import sys
from ctypes import byref, c_void_p

import rk
from rk import lib


def report(client: c_void_p, lock: c_void_p) -> None:
    queue = rk.new(lib.rk_queue_open, client, None)
    try:
        for line in sys.stdin.buffer:
            line = line.removesuffix(b"\n")
            # The cluster refuses this entry once the lock is lost.
            entry = rk.QueueEntry(data=line, len=len(line), key=b"report",
                                  only_if=lib.rk_lock_condition(lock))
            rk.call(lib.rk_queue_append, queue, byref(entry), None, None)
    finally:
        lib.rk_queue_close(queue)


def main() -> None:
    options = rk.LockOptions(wait_ms=rk.LOCK_FOREVER)
    client = rk.new(lib.rk_client_open_env)
    lock = rk.new(lib.rk_lock_take, client, b"report", byref(options), None)
    try:
        report(client, lock)
    except BaseException:
        lib.rk_lock_close(lock)  # It expires with its lease.
        raise
    rk.call(lib.rk_lock_release, client, lock)
    lib.rk_client_close(client)


rk.run(main)
