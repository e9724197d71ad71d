"""Locks, and the jobs of a queue."""

import logging
import os
from collections.abc import Generator, Iterator
from contextlib import contextmanager, suppress
from ctypes import POINTER, byref, c_uint64, c_void_p
from types import TracebackType
from typing import Any

from . import _c
from ._base import (Error, NoLeader, OutcomeUnknown, Rejected, Unreachable,
                    UsageError, call, data_of, text_of)
from ._c import lib
from ._connection import Connection

# How long a worker waits for a job before it logs its notices.
WAIT_MS = 1000

log = logging.getLogger("raftkit")


class Lock:
    """A lock that this process holds, unless it was lost."""

    def __init__(self, handle: c_void_p) -> None:
        self._handle: c_void_p | None = handle
        self.condition = text_of(lib.rk_lock_condition(handle))

    def check(self) -> None:
        """Raise Rejected unless the lock is surely held."""
        if self._handle is None:
            raise Rejected("the lock is no longer held")
        call(lib.rk_lock_check, self._handle, None)


@contextmanager
def hold(connection: Connection, name: bytes | None,
         options: _c.LockOptions) -> Iterator[Lock]:
    handle, process = c_void_p(), os.getpid()
    lock = None

    def release(is_hasty: bool) -> None:
        if lock is not None:
            lock._handle = None
        if handle and os.getpid() == process:
            connection.finish(lib.rk_lock_release, handle, is_hasty)

    try:
        connection.call(lib.rk_lock_take, name, byref(options), None, byref(handle))
        lock = Lock(handle)
        yield lock
    except BaseException as exception:
        with suppress(Error):
            release(not isinstance(exception, Exception))
        raise
    release(False)


class Job:
    """A job of a worker. It is done when the loop asks for the next one."""

    def __init__(self, connection: Connection, worker: c_void_p, job: _c.Job) -> None:
        self._connection, self._worker = connection, worker
        self.index: int = job.index
        self.time: float = job.time_ms / 1000
        self.key, self.author = text_of(job.key), text_of(job.author)
        self.data = data_of(job.data, job.len)
        self.entries = [data_of(e.data, e.len) for e in job.entries[:job.count]]
        self.failures: int = job.failures
        self.lock = Lock(c_void_p(job.lock))

    def _end(self, function: Any, *args: Any) -> None:
        self.__enter__()
        self.lock._handle = None
        try:
            self._connection.call(function, self._worker, *args)
        except UsageError:
            raise
        except Error as error:
            log.warning("%s; entry %d may run again", error.text, self.index)

    def done(self) -> None:
        self._end(lib.rk_worker_done)

    def fail(self, message: str = "", status: int = 1) -> None:
        """Use up a try. The message is kept if the job is set aside."""
        if not 1 <= status <= 255:
            raise UsageError(f"status={status!r} is not from 1 to 255")
        text = message.replace("\0", "").encode(errors="replace")
        self._end(lib.rk_worker_failed, _c.JOB_STATUS, status, text)

    def __enter__(self) -> "Job":
        if self.lock._handle is None:
            raise UsageError("the job has ended, or its worker was closed")
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 traceback: TracebackType | None) -> bool:
        """An Exception fails the job, and is logged instead of raised."""
        if self.lock._handle is None:
            return False
        if error is None:
            self.done()
        elif isinstance(error, Exception):
            log.error("entry %d has failed", self.index, exc_info=error)
            self.fail(f"{type(error).__name__}: {error}")
        return isinstance(error, Exception)


def _log(notices: list[bytes]) -> None:
    while notices:
        log.warning("%s", text_of(notices.pop()))


def jobs(connection: Connection, group: bytes | None,
         options: _c.WorkerOptions) -> Generator[Job, None, None]:
    # No Python code may run in the callback; see _connection.py.
    notices: list[bytes] = []
    options.notice, options.user = _c.NOTICE(list.insert), notices
    worker, found = c_void_p(), POINTER(_c.Job)()
    job = None
    try:
        connection.call(lib.rk_worker_open, group, byref(options), byref(worker))
        while not lib.rk_worker_is_drained(worker):
            # The worker has noted these errors, and tries again.
            with suppress(Unreachable, NoLeader, OutcomeUnknown, Rejected):
                connection.call(lib.rk_worker_next, worker, c_uint64(WAIT_MS), byref(found))
            _log(notices)
            if found:
                job = Job(connection, worker, found.contents)
                yield job
                if job.lock._handle is not None:
                    job.done()
    finally:
        if job is not None:
            job.lock._handle = None
        try:
            if worker:
                connection.finish(lib.rk_worker_close, worker,
                                  not lib.rk_worker_is_drained(worker))
        except Error as error:
            log.warning("%s; others take over when the lease has expired", error.text)
        _log(notices)
