"""Run work() in a thread, and its handler on the caller's event loop."""

import asyncio
import contextvars
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from functools import partial
from queue import Empty, Queue
from typing import Any

from ._base import log
from ._slots import SIGNAL_S, _await, _Interrupted, _start
from ._work import Job

# How often a job's thread checks the lease. The check sends no request.
CHECK_S = 0.2

Handler = Callable[[Job], object]

# Brings a job's thread the task that has ended, or None to return the job to the group.
Outcome = Queue[asyncio.Task[object] | None]


class _Stop(threading.Event):
    """Also set while the caller's Event is. That one may serve other workers, too."""

    def __init__(self, callers: threading.Event | None) -> None:
        super().__init__()
        self._callers = callers or threading.Event()

    def is_set(self) -> bool:
        return super().is_set() or self._callers.is_set()


class _Tasks:
    """A task for each running job. handle() runs in the job's thread."""

    def __init__(self, handler: Handler, stop: threading.Event) -> None:
        self._handler, self._stop = handler, stop
        self._loop, self._context = asyncio.get_running_loop(), contextvars.copy_context()
        self._is_cancelled = False
        self.running: dict[Job, asyncio.Task[object]] = {}

    def handle(self, job: Job) -> object:
        """The handler for work(): wait for the job's task, and end as it has ended."""
        outcome: Outcome = Queue()
        self._call_on_loop(partial(self._begin, job, outcome))
        while not job._is_lost():
            with suppress(Empty):
                task = outcome.get(timeout=CHECK_S)
                break
        else:
            log().warning("entry %d has lost its lease, or was cancelled; cancelling its handler",
                          job.index)
            self._call_on_loop(partial(self._cancel_job, job))
            outcome.get()
            job._give_back()
            return None
        if task is None:
            raise _Interrupted
        try:
            return task.result()
        except asyncio.CancelledError as error:
            # Fail only this job. A CancelledError would end the worker without a word.
            raise RuntimeError("the handler was cancelled") from error
        except Exception as error:
            # The signal that has set `stop` also ends the handler's children.
            time.sleep(SIGNAL_S)
            if not self._stop.is_set():
                raise
            log().warning("entry %d was interrupted, and runs again: %r", job.index, error)
            raise _Interrupted from None

    def _call_on_loop(self, function: Callable[[], None]) -> None:
        try:
            self._loop.call_soon_threadsafe(function, context=self._context)
        except RuntimeError:  # The loop is closed, which is not the job's fault.
            raise _Interrupted from None

    # The methods below run in the loop's thread.

    def _begin(self, job: Job, outcome: Outcome) -> None:
        if self._is_cancelled:
            outcome.put(None)
            return
        task = self._loop.create_task(self._run(job))
        self.running[job] = task
        task.add_done_callback(partial(self._end, job, outcome))

    async def _run(self, job: Job) -> object:
        result = await _await(self._handler(job))
        return await asyncio.wrap_future(result) if isinstance(result, Future) else result

    def _end(self, job: Job, outcome: Outcome, task: asyncio.Task[object]) -> None:
        # After cancel(), even a handler that returns may have left its work half done.
        del self.running[job]
        outcome.put(None if self._is_cancelled else task)

    def _cancel_job(self, job: Job) -> None:
        if job in self.running:
            self.running[job].cancel()

    def cancel(self) -> None:
        self._is_cancelled = True
        for task in self.running.values():
            task.cancel()


async def run_on_loop(work: Callable[[Handler, threading.Event], int | None], handler: Handler,
                      stop: threading.Event | None) -> int | None:
    """Return or raise only when work() and all tasks have ended, unless cancelled twice."""
    own_stop = _Stop(stop)
    tasks = _Tasks(handler, own_stop)
    result: Future[int | None] = Future()

    def run() -> None:
        try:
            result.set_result(work(tasks.handle, own_stop))
        except BaseException as error:
            result.set_exception(error)

    # Not the loop's executor: the handlers may need all of its threads.
    _start(run)
    ended = asyncio.wrap_future(result)
    try:
        await asyncio.wait([ended])  # A plain await would cancel `ended`, too.
    finally:
        own_stop.set()
        tasks.cancel()
        pending: list[asyncio.Future[Any]] = [ended, *tasks.running.values()]
        await asyncio.wait(pending)
    return ended.result()
