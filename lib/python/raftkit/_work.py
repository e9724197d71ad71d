"""Locks, and the jobs of a queue."""

import os
import sys
import threading
from collections.abc import Generator, Iterator
from contextlib import AbstractContextManager, ContextDecorator, contextmanager, suppress
from ctypes import POINTER, byref, c_uint64, c_void_p
from types import TracebackType
from typing import Any

from . import _c
from ._base import (Error, NoLeader, OutcomeUnknown, Rejected, Unreachable,
                    UsageError, call, data_of, log, mutex, text_of)
from ._c import lib
from ._connection import Pool, Test

# How long a worker waits for a job before it logs its notices.
WAIT_MS = 1000


class Lock:
    """A lock that this process holds, unless it was lost."""

    def __init__(self, handle: c_void_p) -> None:
        self._handle: c_void_p | None = handle
        self._mutex = mutex()
        self._was_refused = False  # By the last check().
        self.condition = text_of(lib.rk_lock_condition(handle))

    def check(self) -> None:
        """Raise Rejected unless the lock is surely held."""
        with self._mutex():
            if self._handle is None:
                raise Rejected("the lock is no longer held")
            self._was_refused = True
            call(lib.rk_lock_check, self._handle, None)
            self._was_refused = False

    def _forget(self) -> None:
        """Call this before the library frees the lock."""
        with self._mutex():
            self._handle = None


@contextmanager
def _hold(pool: Pool, name: bytes | None, options: _c.LockOptions) -> Iterator[Lock]:
    handle, process = c_void_p(), os.getpid()
    lock = None

    def release(is_hasty: bool) -> None:
        if lock is not None:
            lock._forget()
        if handle and os.getpid() == process:
            pool.finish(lib.rk_lock_release, handle, is_hasty)

    try:
        pool.call_long(lib.rk_lock_take, name, byref(options), None, byref(handle))
        lock = Lock(handle)
        yield lock
    except BaseException as exception:
        with suppress(Error):
            release(not isinstance(exception, Exception))
        raise
    release(False)


class Holder(ContextDecorator):
    """Takes a lock anew for each `with` block, in any thread."""

    def __init__(self, pool: Pool, name: bytes | None, options: _c.LockOptions) -> None:
        self._arguments = pool, name, options
        self._blocks: list[tuple[int, AbstractContextManager[Lock]]] = []

    def __enter__(self) -> Lock:
        block = _hold(*self._arguments)
        lock = block.__enter__()
        self._blocks.append((threading.get_ident(), block))
        return lock

    def __exit__(self, *exception: Any) -> None:
        # There are several if a thread has lost the lock.
        blocks = self._blocks.copy()
        own = ([b for b in blocks if b[0] == threading.get_ident()] or blocks)[-1]
        self._blocks.remove(own)
        own[1].__exit__(*exception)


class NoRetry(Exception):
    """A handler raises this to fail its job for good, whatever tries are left."""

    def __init__(self, message: object = "") -> None:
        super().__init__(message)


def _causes(error: BaseException) -> list[BaseException]:
    """The exception itself; or, for a group such as a TaskGroup raises, those in it."""
    if sys.version_info >= (3, 11) and isinstance(error, ExceptionGroup):
        return [cause for inner in error.exceptions for cause in _causes(inner)]
    return [error]


def describe(error: BaseException, stores_message: bool) -> tuple[int, str]:
    """The end and the message of a job that has raised `error`."""
    causes = _causes(error)
    is_final = any(isinstance(cause, NoRetry) for cause in causes)
    # An exception may quote a password. Only the text of NoRetry was written to be stored.
    shown = [stores_message or isinstance(cause, NoRetry) for cause in causes]
    text = "; ".join(type(cause).__name__ + (f": {cause}".partition("\n")[0] if is_shown else "")
                     for cause, is_shown in zip(causes, shown))
    return (_c.JOB_NO_RETRY if is_final else _c.JOB_STATUS,
            text if all(shown) else f"{text} (message=True stores the text)")


class Job:
    """A job. It is done when its handler returns, or its loop asks for the next one."""

    def __init__(self, worker: "Worker", job: _c.Job) -> None:
        self._worker = worker
        self._is_left_behind, self._thread = False, threading.get_ident()
        self.index: int = job.index
        self.time: float = job.time_ms / 1000
        self.key, self.author = text_of(job.key), text_of(job.author)
        self.data = data_of(job.data, job.len)
        self.entries = [data_of(e.data, e.len) for e in job.entries[:job.count]]
        self.failures: int = job.failures
        self.lock = Lock(c_void_p(job.lock))

    def _end(self, function: Any, *args: Any, waits: bool = False) -> None:
        with self.lock._mutex():
            self.__enter__()
            self.lock._forget()
            try:
                self._worker.call(function, *args)
                if waits:
                    self._worker.call(lib.rk_worker_flush)
            except UsageError:
                raise
            except Error as error:
                log().warning("%s; entry %d may run again", error.text, self.index)

    def _note_use(self) -> None:
        # A pool of threads would hide an exception.
        if self._is_left_behind:
            self._is_left_behind = False
            log().error("entry %d is used after its loop has moved on, and counts as done; "
                        "to run jobs in parallel, use raftkit.work()", self.index)

    @property
    def data(self) -> bytes:
        if threading.get_ident() != self._thread:
            self._note_use()
        data: bytes = vars(self)["data"]
        return data

    @data.setter
    def data(self, data: bytes) -> None:
        vars(self)["data"] = data

    def _has_ended(self) -> bool:
        self._note_use()
        return self.lock._handle is None

    def _is_lost(self) -> bool:
        """Whether the job still runs, although it is cancelled or another worker may get it."""
        with self.lock._mutex():
            try:
                self.lock.check()
            except Rejected:
                return not self._has_ended()
        return False

    def _give_back(self) -> None:
        """Return the job to the group, unless it has ended. This uses up no try."""
        with self.lock._mutex():
            if not self._has_ended():
                self._end(lib.rk_worker_failed, _c.JOB_STOPPED, 0, None)

    def _finish(self) -> None:
        """The handler has returned. After a failed check, it may have left its work undone."""
        if self.lock._was_refused:
            self._give_back()
        else:
            self._end(lib.rk_worker_done)

    def done(self) -> None:
        """Record that the job is done, and wait until the cluster has stored that."""
        self._end(lib.rk_worker_done, waits=True)

    def fail(self, message: str = "", status: int = 1) -> None:
        """Use up a try. The message is kept if the job is set aside."""
        if not 1 <= status <= 255:
            raise UsageError(f"status={status!r} is not from 1 to 255")
        self._fail(_c.JOB_STATUS, status, message, waits=True)

    def _fail(self, end: int, status: int, message: str, waits: bool = False) -> None:
        text = message.replace("\0", "").encode(errors="replace")
        self._end(lib.rk_worker_failed, end, status, text, waits=waits)

    def _fail_with(self, error: Exception) -> None:
        end, text = describe(error, self._worker.stores_message)
        self._fail(end, 1, text)

    def _keep(self, run: _c.KeptRun) -> None:
        """Keep the run, which has just ended. The job's outcome does not depend on that."""
        with self.lock._mutex():
            try:
                if not self._has_ended():
                    self._worker.call(lib.rk_worker_keep, byref(run))
            except Error as error:
                log().warning("the run of entry %d is not kept: %s", self.index, error.text)

    def __enter__(self) -> "Job":
        if self._has_ended():
            raise UsageError("the job has ended, or its worker was closed")
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 traceback: TracebackType | None) -> bool:
        """An Exception fails the job, and is logged instead of raised."""
        with self.lock._mutex():
            if self._has_ended():
                return False
            if error is None:
                self._finish()
            elif isinstance(error, Exception):
                log().error("entry %d has failed", self.index, exc_info=error)
                self._fail_with(error)
        return isinstance(error, Exception)


class Worker:
    """A worker of the library. Any thread may end its job, or close it.

    The mutex of the job's lock guards the calls that end the job. The worker passes
    through it before it goes on.
    """

    def __init__(self, pool: Pool, group: bytes | None, options: _c.WorkerOptions,
                 stores_message: bool) -> None:
        log()  # Load `logging` now: a job that fails may leave no descriptor for that.
        self._pool, self._group, self.options = pool, group, options
        self.stores_message = stores_message
        # No Python code may run in the callback; see _connection.py.
        self._notices: list[bytes] = []
        options.notice, options.user = _c.NOTICE(list.insert), self._notices
        self._mutex = mutex()
        self._handle, self._is_closed = c_void_p(), False
        self._lock: Lock | None = None
        self.has_drained = self.has_new_failures = False

    def _log(self) -> None:
        while self._notices:
            log().warning("%s", text_of(self._notices.pop()))

    def call(self, function: Any, *args: Any) -> None:
        self._pool.call_long(function, self._handle, *args, cancel_if=lambda: self._is_closed)

    def _next(self, is_stopped: Test) -> Job | None:
        found = POINTER(_c.Job)()
        try:
            if not self._handle:
                self._pool.workers.add(self)
                self._pool.call_long(lib.rk_worker_open, self._group, byref(self.options),
                                     byref(self._handle), cancel_if=is_stopped)
                return None
            # The worker has noted these errors, and tries again.
            with suppress(Unreachable, NoLeader, OutcomeUnknown, Rejected):
                self._pool.call_long(lib.rk_worker_next, self._handle, c_uint64(WAIT_MS),
                                     byref(found), cancel_if=is_stopped)
        except Error:
            if not is_stopped():
                raise
        self._log()
        if not found:
            return None
        job = Job(self, found.contents)
        self._lock = job.lock
        return job

    def _is_drained(self) -> bool:
        return bool(self._handle and lib.rk_worker_is_drained(self._handle))

    def jobs(self, is_stopped: Test) -> Generator[Job, None, None]:
        try:
            while True:
                with self._mutex():
                    if self._is_closed or is_stopped() or self._is_drained():
                        return
                    job = self._next(is_stopped)
                if job is None:
                    continue
                yield job
                with job.lock._mutex():
                    if job.lock._handle is not None:
                        job._finish()
                        job._is_left_behind = True
        finally:
            self.close()

    def close(self) -> None:
        """Return the jobs to the group, also one that is running."""
        self._is_closed = True
        with self._mutex():
            if self._lock is not None:
                self._lock._forget()
            if self._is_drained():
                self.has_drained = True
                self.has_new_failures = lib.rk_worker_has_new_failures(self._handle)
            handle, self._handle = self._handle, c_void_p()
            self._pool.workers.discard(self)
            try:
                if handle:
                    self._pool.finish(lib.rk_worker_close, handle, not self.has_drained)
            except Error as error:
                log().warning("%s; others take over when the lease has expired", error.text)
            self._log()
