"""A client of the library, whose calls Ctrl-C interrupts.

Python runs a signal's handler only between its own instructions. So a timer
makes a waiting call resume a generator ten times a second. If a handler raises
there, the call is cancelled, and raises that exception. A plain function would
not do: the handler could run before its `try`, and ctypes would drop the
exception.
"""

import ctypes
import os
import time
import weakref
from collections.abc import Iterator
from contextlib import suppress
from ctypes import POINTER, byref, c_long, c_uint64, c_void_p
from functools import partial
from itertools import chain, repeat
from typing import Any

from . import _c
from ._base import c_ms, c_text, call, error_of, text_of
from ._c import lib

TICK_NS = 100_000_000

# The time to clean up for a program that is leaving.
HASTY_MS = 2000


def _open_timer() -> int:
    libc = ctypes.CDLL(None, use_errno=True)
    fd: int = libc.timerfd_create(time.CLOCK_MONOTONIC, os.O_CLOEXEC | os.O_NONBLOCK)
    if fd < 0:
        raise OSError(ctypes.get_errno(), "cannot create a timer")
    libc.timerfd_settime(fd, 0, (c_long * 4)(0, TICK_NS, 0, TICK_NS), None)
    return fd


def _watch(timer: int, raised: list[BaseException]) -> Iterator[int]:
    try:
        while True:
            yield _c.WATCH_ON
            with suppress(BlockingIOError):
                os.read(timer, 8)
    except GeneratorExit:
        raise
    except BaseException as exception:
        raised.append(exception)


def _close(handle: c_void_p) -> None:
    lib.rk_client_close(handle)
    handle.value = None


class Connection:
    def __init__(self, endpoints: str | None, cluster: str | None,
                 tls: _c.Tls, timeout: float | None) -> None:
        self._arguments = endpoints, cluster, tls, timeout
        self._endpoints, self._cluster = c_text(endpoints), c_text(cluster)
        self._tls, self._timeout = tls, timeout
        self._raised: list[BaseException] = []
        self._handle = c_void_p()
        self._timer = _open_timer()
        self.close = weakref.finalize(self, _close, self._handle)
        # After close(), and at the exit, another thread may still be in a call.
        self.close.atexit = weakref.finalize(self, os.close, self._timer).atexit = False
        self._open()

    def _open(self) -> None:
        config = POINTER(_c.ClientConfig)()
        call(lib.rk_client_config_read, self._endpoints, self._cluster,
             byref(self._tls), byref(config))
        try:
            options, tls = config.contents.options, config.contents.tls
            if any(getattr(tls, field[0]) for field in tls._fields_):
                call(lib.rk_client_open_tls, byref(options), byref(tls),
                     byref(self._handle))
            else:
                call(lib.rk_client_open, byref(options), byref(self._handle))
            self._has_default_timeout = (
                self._timeout is None and not lib.rk_client_config_has_timeout(config))
            if self._has_default_timeout:
                lib.rk_client_use_idle_timeout(self._handle)
            else:
                lib.rk_client_use_full_timeout(self._handle)
        finally:
            lib.rk_client_config_free(config)
        if self._timeout is not None:
            lib.rk_client_set_timeout(self._handle,
                                      c_uint64(c_ms(self._timeout, "timeout")))
        self._raised.clear()
        answers = chain(_watch(self._timer, self._raised), repeat(_c.WATCH_CANCEL))
        next(answers)
        self._ready = _c.READY(partial(next, answers))
        lib.rk_client_watch(self._handle, self._timer, self._ready, None)

    def handle(self) -> c_void_p:
        """The library's client. One that was cancelled is replaced."""
        if not self.close.alive:
            raise ValueError("the client is closed")
        if self._handle and lib.rk_client_cancelled(self._handle):
            self._cluster = lib.rk_client_cluster(self._handle) or self._cluster
            lib.rk_client_close(self._handle)
            self._handle.value = None
        if not self._handle:
            self._open()
        return self._handle

    def call(self, function: Any, *args: Any) -> None:
        """Call a function that takes a client first, and raise its error."""
        err = _c.Error()
        code = function(self.handle(), *args, byref(err))
        if self._raised:
            raise self._raised.pop()
        if code != 0 and self._handle and lib.rk_client_cancelled(self._handle):
            raise KeyboardInterrupt  # A second signal has hidden the first.
        if code != 0:
            raise error_of(err)

    def finish(self, function: Any, handle: c_void_p, is_hasty: bool) -> None:
        """Release a lock or close a worker, also after close()."""
        connection = self
        if not self.close.alive:
            connection = Connection(*self._arguments)
        client = connection.handle()
        before = lib.rk_client_set_timeout(client, c_uint64(HASTY_MS))
        if not is_hasty:
            connection._restore_timeout(before)
        try:
            connection.call(function, handle)
        finally:
            if client:
                connection._restore_timeout(before)

    def _restore_timeout(self, timeout_ms: int) -> None:
        lib.rk_client_set_timeout(self._handle, c_uint64(timeout_ms))
        if self._has_default_timeout:
            lib.rk_client_use_idle_timeout(self._handle)

    def key_author(self) -> str:
        author = ctypes.create_string_buffer(_c.NAME_BYTES)
        lib.rk_client_key_author(self._handle, author)
        return text_of(author.value)
