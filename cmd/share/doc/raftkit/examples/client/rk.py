"""rk.py - the parts of libraftkit that the examples in Python use, with ctypes

Each class is the structure of that name in the headers. Other threads run
during a call.
"""

import ctypes
import signal
import sys
from ctypes import (POINTER, Structure, byref, c_bool, c_char, c_char_p, c_int,
                    c_int64, c_size_t, c_uint, c_uint64, c_void_p)
from typing import Any, Callable

USAGE, ABSENT = 2, 3
LINEARIZABLE = 0
ENTRY_DATA = 0
FOLLOW_ENTRY, FOLLOW_COMPLETE, FOLLOW_RESET, FOLLOW_END = range(4)
LOCK_FOREVER = 2**64 - 1
SPARE = ("spare", c_uint64 * 8)


class Error(Structure):
    _fields_ = [("code", c_int), ("text", c_char * 512), ("hint", c_char * 512)]


class ClientOptions(Structure):
    _fields_ = [("endpoints", c_char_p), ("timeout_ms", c_uint64),
                ("cluster", c_char_p)]


class Data(Structure):
    _fields_ = [("data", c_char_p), ("len", c_size_t)]


class Batch(Structure):
    _fields_ = [("entries", POINTER(Data)), ("count", c_size_t),
                ("session", c_char_p), ("first_seq", c_uint64),
                ("is_json", c_bool)]


class Entry(Structure):
    _fields_ = [("index", c_uint64), ("term", c_uint64), ("type", c_int),
                ("time_ms", c_uint64), ("session", c_char_p), ("seq", c_uint64),
                ("data", c_void_p), ("len", c_size_t), ("repeat", c_uint64),
                ("committed", c_bool), ("line", c_void_p),
                ("line_len", c_size_t), ("node", c_uint64)]


class Read(Structure):
    _fields_ = [("from", c_int64), ("to", c_uint64), ("last", c_uint64),
                ("types", c_uint), ("repeats", c_bool), ("follow", c_bool),
                ("since_ms", c_uint64), ("until_ms", c_uint64), ("level", c_int)]


class KeyRead(Structure):
    _fields_ = [("key", c_char_p), ("latest", c_bool)]


class KeyValue(Structure):
    _fields_ = [("index", c_uint64), ("time_ms", c_uint64), ("ttl_ms", c_uint64),
                ("data", c_void_p), ("len", c_size_t)]


class FollowerOptions(Structure):
    _fields_ = [("what", Read), ("keys", KeyRead), ("event", c_void_p),
                ("user", c_void_p), ("max_bytes", c_size_t),
                ("keep_trying", c_bool), SPARE]


class FollowEvent(Structure):
    _fields_ = [("type", c_int), ("index", c_uint64), ("entry", POINTER(Entry)),
                ("key", c_char_p), ("error", POINTER(Error)), SPARE]


class LockOptions(Structure):
    _fields_ = [("wait_ms", c_uint64), ("ttl_ms", c_uint64),
                ("renew_ms", c_uint64), ("data", c_char_p), ("is_key", c_bool),
                ("waiting", c_void_p), ("user", c_void_p), SPARE]


class QueueEntry(Structure):
    _fields_ = [("data", c_char_p), ("len", c_size_t), ("key", c_char_p),
                ("only_if", c_char_p), ("ttl_ms", c_uint64), ("tag", c_void_p),
                SPARE]


class Member(Structure):
    _fields_ = [("dir", c_char_p), ("id", c_uint64), ("listen", c_char_p),
                ("cluster", c_char_p), ("join", c_char_p), ("insecure", c_bool),
                ("verbose", c_bool), ("ready_fd", c_int), ("program", c_char_p),
                ("settings", c_void_p), ("record", c_char_p)]


lib = ctypes.CDLL("libraftkit.so.0")
lib.rk_follower_take.restype = c_bool
lib.rk_lock_condition.restype = c_char_p
lib.rk_member_url.restype = c_char_p


class Failure(Exception):
    def __init__(self, err: Error) -> None:
        super().__init__((err.text + b"\n" + err.hint).decode(errors="replace"))
        self.code: int = err.code


def call(function: Any, *args: Any) -> None:
    """Call a function, and raise its error. Pass 64-bit numbers as c_uint64."""
    err = Error()
    if function(*args, byref(err)) != 0:
        raise Failure(err)


def new(function: Any, *args: Any) -> c_void_p:
    """The same for a function whose last result is a new object."""
    handle = c_void_p()
    call(function, *args, byref(handle))
    return handle


def run(main: Callable[[], None]) -> None:
    """Run a program, and exit with the code of its failure."""
    # Python's own handler would not run until a waiting call has returned.
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    try:
        main()
    except Failure as failure:
        print(failure, file=sys.stderr)
        sys.exit(failure.code)
