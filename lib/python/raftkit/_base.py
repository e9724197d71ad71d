"""Errors, and the conversions between Python and C."""

from __future__ import annotations

import ctypes
import math
import os
import threading
from collections.abc import Callable

from . import _c

TYPE_CHECKING = False
if TYPE_CHECKING:
    from logging import Logger
    from typing import Any, ClassVar


class Error(Exception):
    """A call has failed. `code` is the exit status of raftkit's programs."""

    code: ClassVar[int] = 1

    def __init__(self, text: str, hint: str = "") -> None:
        super().__init__(text, hint)
        self.text, self.hint = text, hint

    def __str__(self) -> str:
        return f"{self.text}\n  {self.hint}" if self.hint else self.text


class Failed(Error):
    """A definite failure, such as an I/O error."""


class UsageError(Error):
    """An argument or a setting is wrong."""
    code = 2


class Absent(Error):
    """There is no such entry, or it was forgotten."""
    code = 3


class Unreachable(Error):
    """No member could be reached."""
    code = 4


class NoLeader(Error):
    """There was no leader in time; nothing was written."""
    code = 5


class OutcomeUnknown(Error):
    """The write may or may not be committed."""
    code = 6


class Rejected(Error):
    """A condition has failed, a lock is held or lost, or a limit was reached."""
    code = 7


class Denied(Error):
    """The client lacks the right, or has met another cluster."""
    code = 8


class Corrupt(Error):
    """Data are damaged."""
    code = 9


def error_of(err: _c.Error) -> Error:
    kinds = {kind.code: kind for kind in reversed(Error.__subclasses__())}
    return kinds.get(err.code, Failed)(text_of(err.text), text_of(err.hint))


def call(function: Any, *args: Any) -> None:
    """Call a function, and raise its error. Pass 64-bit numbers as c_uint64."""
    err = _c.Error()
    if function(*args, ctypes.byref(err)) != 0:
        raise error_of(err)


def mutex() -> Callable[[], threading.RLock]:
    """Use it as `with m():`. A forked child gets its own, which is free."""
    locks: dict[int, threading.RLock] = {}
    return lambda: locks.setdefault(os.getpid(), threading.RLock())


def log() -> Logger:
    import logging  # Not while a part of this package is imported; see _lazy.py.
    return logging.getLogger("raftkit")


def text_of(text: bytes | None) -> str:
    return (text or b"").decode(errors="replace")


def data_of(address: int | None, length: int) -> bytes:
    return ctypes.string_at(address, length) if address else b""


def c_text(text: str | None) -> bytes | None:
    if text is None:
        return None
    if not isinstance(text, str):
        raise TypeError(f"{text!r} is not a str")
    if "\0" in text:
        raise UsageError(f"{text!r} contains a NUL")
    return text.encode(errors="surrogateescape")


def c_number(number: int, name: str) -> int:
    """ctypes would wrap a number around that is out of range."""
    if not 0 <= number < 2**53:
        raise UsageError(f"{name}={number!r} is out of range")
    return number


def c_ms(seconds: float | None, name: str, none: int = 0) -> int:
    if seconds is None:
        return none
    if not 0 <= seconds < 2**43:
        raise UsageError(f"{name}={seconds!r} is out of range")
    return math.ceil(seconds * 1000)
