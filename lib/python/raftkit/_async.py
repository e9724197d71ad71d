"""Run work() in a thread, and its handler on the caller's event loop."""

import asyncio
import contextvars
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from queue import SimpleQueue

from ._slots import SIGNAL_S, _await, _Interrupted, _start
from ._work import Job, log

Handler = Callable[[Job], object]

# Brings a job's thread the task that has ended, or None to return the job to the group.
Outcome = SimpleQueue[asyncio.Task[object] | None]


class _Stop(threading.Event):
    """Also set while the caller's Event is. That one may serve other workers, too."""

    def __init__(self, callers: threading.Event | None) -> None:
        super().__init__()
        self._callers = callers or threading.Event()

    def is_set(self) -> bool:
        return super().is_set() or self._callers.is_set()


class _Tasks:
    """A task for each running job. Only handle() is called outside the loop's thread."""

    def __init__(self, handler: Handler, stop: threading.Event) -> None:
        self._handler, self._stop = handler, stop
        self._loop, self._context = asyncio.get_running_loop(), contextvars.copy_context()
        self._is_cancelled = False
        self.running: set[asyncio.Task[object]] = set()

    def handle(self, job: Job) -> object:
        """The handler for work(): wait for the job's task, and end as it has ended."""
        outcome: Outcome = SimpleQueue()
        try:
            self._loop.call_soon_threadsafe(self._begin, job, outcome, context=self._context)
        except RuntimeError:  # The loop is closed, which is not the job's fault.
            raise _Interrupted from None
        task = outcome.get()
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
            log.warning("entry %d was interrupted, and runs again: %r", job.index, error)
            raise _Interrupted from None

    def _begin(self, job: Job, outcome: Outcome) -> None:
        if self._is_cancelled:
            outcome.put(None)
            return
        task = self._loop.create_task(self._run(job))
        self.running.add(task)
        task.add_done_callback(partial(self._end, outcome))

    async def _run(self, job: Job) -> object:
        result = await _await(self._handler(job))
        return await asyncio.wrap_future(result) if isinstance(result, Future) else result

    def _end(self, outcome: Outcome, task: asyncio.Task[object]) -> None:
        # After cancel(), even a handler that returns may have left its work half done.
        self.running.discard(task)
        outcome.put(None if self._is_cancelled else task)

    def cancel(self) -> None:
        self._is_cancelled = True
        for task in self.running:
            task.cancel()


async def run_on_loop(work: Callable[[Handler, threading.Event], object], handler: Handler,
                      stop: threading.Event | None) -> None:
    """Return or raise only when work() and all tasks have ended, unless cancelled twice."""
    own_stop = _Stop(stop)
    tasks = _Tasks(handler, own_stop)
    result: Future[object] = Future()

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
        await asyncio.wait([ended, *tasks.running])
    ended.result()
