"""Python functions as the jobs of a queue; see raftkit-tasks(7).

    mail = tasks.Queue("shop/mail", tries=8, backoff=30)

    @mail.task(timeout=60)
    def send(order, copy=False): ...

    job = send.enqueue(7, copy=True)
    mail.job(job.index).result(timeout=10)    # in any process, however often

    sys.exit(mail.work(jobs=4))               # the worker

The cluster stores the arguments and the results as JSON. Of a failure, it stores the
exception's class and the frames of its traceback.
"""

from __future__ import annotations

import functools
import inspect
import json
import threading
import time
from collections.abc import Callable, Coroutine
from ctypes import byref, c_char_p, c_void_p, cast
from typing import Any, Generic, ParamSpec, Protocol, TypeVar, overload

from . import _c, _jobs, _runners
from ._base import Absent, UsageError, c_ms, c_text, log
from ._client import Client, shared
from ._work import Job

__all__ = ["Handle", "Queue", "Task", "TaskCancelled", "TaskFailed"]

_P = ParamSpec("_P")
_R = TypeVar("_R")
_V = TypeVar("_V")


class TaskFailed(Exception):
    """The job has failed for good. `traceback` is that of its last try, or ""."""

    def __init__(self, message: str, traceback: str = "") -> None:
        super().__init__(message, traceback)
        self.message, self.traceback = message, traceback

    def __str__(self) -> str:
        return f"{self.message}\n\n{self.traceback}".strip()


class TaskCancelled(Exception):
    """The job was cancelled, or dropped after it had failed."""


class Handle(Generic[_V]):
    """A job of a queue. Another process needs only its `index`."""

    def __init__(self, queue: Queue, index: int) -> None:
        self.queue, self.index = queue, index

    def __repr__(self) -> str:
        return f"<job {self.index} of {self.queue.name}>"

    @property
    def state(self) -> str:
        """`delayed`, or one of the states in raft-each(1)."""
        return self.queue._client().jobs(self.queue.name, [self.index])[0].state

    def cancel(self, timeout: float | None = None) -> bool:
        """Cancel the job, also while it runs. False: it is still running after `timeout`."""
        return self.queue._client().cancel_job(self.queue.name, self.index, wait=timeout)

    def result(self, timeout: float | None = None) -> _V:
        """Wait for the function's value. Absent: the cluster does not have it."""
        client, name = self.queue._client(), self.queue.name
        absent = Absent(f"no result of job {self.index} is kept")
        job = None
        try:
            job = client.await_job(name, self.index, wait=timeout)
        except Absent as error:  # Retention removes a job before its runs.
            absent = error
        state = job.state if job is not None else "unknown"
        if state == "cancelled":
            raise TaskCancelled(f"job {self.index} was cancelled")
        if state not in ("done", "failed", "unknown"):
            raise TimeoutError(f"job {self.index} is still {state}")
        runs = _jobs.read_runs(client._pool, name, self.index)
        last = runs[-1] if runs else None
        if job is not None and state == "failed":
            raise TaskFailed(job.message or job.reason, _traceback_of(job, last))
        if last is None or not last.is_done or last.out is None:
            raise absent
        value: _V = json.loads(last.out)
        return value


def _traceback_of(job: _jobs.JobStatus, run: _jobs.KeptRun | None) -> str:
    """A try that was lost, or was not kept, must not get the traceback of an earlier one."""
    if run is None or not job.reason.startswith("status") or run.attempt != job.tries:
        return ""
    return run.errors.decode(errors="replace")


class Task(Generic[_P, _R, _V]):
    """A function of a queue. A call runs it here, and enqueue() on a worker."""

    def __init__(self, queue: Queue, function: Callable[_P, _R], name: str,
                 timeout: float | None, delay: float | None = None) -> None:
        functools.update_wrapper(self, function)
        self.queue, self.function, self.name = queue, function, name
        self.timeout, self._delay = timeout, delay
        self._signature = inspect.signature(function)

    def __call__(self, /, *args: _P.args, **kwargs: _P.kwargs) -> _R:
        return self.function(*args, **kwargs)

    def options(self, *, delay: float) -> Task[_P, _R, _V]:
        """The same task, whose jobs start after `delay` seconds."""
        return Task(self.queue, self.function, self.name, self.timeout, delay)

    def enqueue(self, /, *args: _P.args, **kwargs: _P.kwargs) -> Handle[_V]:
        """Queue a call. TypeError: the arguments do not fit the function, or are not JSON."""
        self._signature.bind(*args, **kwargs)
        call = _runners.json_of({"task": self.name, "args": args, "kwargs": kwargs})
        client = self.queue._client()
        self.queue._create(client)
        return Handle(self.queue, client.append(call, key=self.queue.name, delay=self._delay))


class _Decorator(Protocol):
    @overload
    def __call__(self, function: Callable[_P, Coroutine[Any, Any, _V]]  # type: ignore
                 ) -> Task[_P, Coroutine[Any, Any, _V], _V]: ...

    @overload
    def __call__(self, function: Callable[_P, _V]) -> Task[_P, _V, _V]: ...


class Queue:
    """`name` is both the key and the group. The options are those of raftkit.work()."""

    def __init__(self, name: str, *, tries: int | None = None, backoff: float | None = None,
                 backoff_max: float | None = None, ttl: float | None = None,
                 message: bool = False, client: Client | None = None) -> None:
        self.name, self._own_client, self._stores_message = name, client, message
        self._work = functools.partial(Client.work, group=name, key=name, tries=tries,
                                       backoff=backoff, backoff_max=backoff_max, ttl=ttl)
        self._tasks: dict[str, Task[..., Any, Any]] = {}
        self._has_group = False

    @overload
    def task(self, function: Callable[_P, Coroutine[Any, Any, _V]]  # type: ignore
             ) -> Task[_P, Coroutine[Any, Any, _V], _V]: ...

    @overload
    def task(self, function: Callable[_P, _V]) -> Task[_P, _V, _V]: ...

    @overload
    def task(self, *, name: str | None = None, timeout: float | None = None) -> _Decorator: ...

    def task(self, function: Callable[..., Any] | None = None, *, name: str | None = None,
             timeout: float | None = None) -> Any:
        """A decorator. A try that takes longer than `timeout` seconds is killed, and fails."""
        def add(function: Callable[..., Any]) -> Task[..., Any, Any]:
            task: Task[..., Any, Any] = Task(self, function, name or function.__name__, timeout)
            if self._tasks.setdefault(task.name, task) is not task:
                raise UsageError(f"{self.name} has two tasks named {task.name}",
                                 "give one of them another name=")
            return task

        if c_ms(timeout, "timeout", 1) == 0:
            raise UsageError("timeout=0 is out of range", "leave it out for no limit")
        return add if function is None else add(function)

    def job(self, index: int) -> Handle[Any]:
        return Handle(self, index)

    def work(self, *, jobs: int = 1, drain: bool = False, grace: float | None = None,
             skip: bool = False, stop: threading.Event | None = None) -> int | None:
        """Run the queue's jobs in `jobs` processes, like raftkit.work()."""
        functions = {name: task.function for name, task in self._tasks.items()}
        with _runners.Runners(functions, self._stores_message, jobs) as runners:
            return self._work(self._client(), functools.partial(self._handle, runners),
                              jobs=jobs, drain=drain, grace=grace, skip=skip, stop=stop)

    def _client(self) -> Client:
        return self._own_client or shared.get()

    def _create(self, client: Client) -> None:
        """Only a group that exists answers for its jobs, and keeps retention from them."""
        if not self._has_group and client.get(f"@each-selection/{self.name}") is None:
            worker, name = c_void_p(), c_text(self.name)
            client._pool.call(_c.lib.rk_worker_open, name, byref(_c.WorkerOptions(key=name)),
                              byref(worker))
            client._pool.call(_c.lib.rk_worker_close, worker)
        self._has_group = True

    def _run(self, runners: _runners.Runners, job: Job) -> _runners.Outcome:
        try:
            call = json.loads(job.data)
            task = self._tasks.get(call["task"])
        except (ValueError, KeyError, TypeError):
            return _runners.Outcome(_c.JOB_NO_RETRY, "the job is no call of a task")
        if task is None:  # Another host may have newer code.
            return _runners.Outcome(_c.JOB_STATUS, f"this worker has no task {call['task']}")
        return runners.run(job, task.timeout)

    def _handle(self, runners: _runners.Runners, job: Job) -> None:
        began = time.monotonic()
        outcome = self._run(runners, job)
        value, traceback = outcome.value.encode(), outcome.traceback.encode(errors="replace")
        job._keep(_c.KeptRun(took_ms=round((time.monotonic() - began) * 1000),
                             is_done=outcome.end is None, end=outcome.end or 0, number=1,
                             out=_output_of(value, _c.OUTPUT_BYTES),
                             errors=_output_of(traceback, _runners.TRACEBACK_BYTES)))
        with job.lock._mutex():
            if job._has_ended():
                return
            if outcome.end is None:
                job._end(_c.lib.rk_worker_done)
                return
            if outcome.end != _c.JOB_STOPPED and not outcome.traceback:
                log().error("entry %d has failed: %s", job.index, outcome.message)
            job._fail(outcome.end, 1, outcome.message)


def _output_of(data: bytes, most: int) -> _c.Output:
    """The end of `data`, which must outlive the result."""
    cut = max(0, len(data) - most)
    return _c.Output((cast(c_char_p(data), c_void_p).value or 0) + cut, len(data) - cut, cut)
