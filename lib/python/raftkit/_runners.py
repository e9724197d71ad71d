"""The processes that run tasks. Unlike a thread, a process can be stopped.

Each slot of a worker has a runner, which runs one job after another. A time limit or a
cancel kills the runner, and the next job gets a new one.

A fork copies the locks that other threads hold, and nobody would release them. So the
worker forks a nursery for each slot before its own threads start, and only nurseries
fork runners. If the program has threads already, each runner is a new interpreter,
which imports the tasks.
"""

from __future__ import annotations

import asyncio
import ctypes
import importlib
import inspect
import json
import math
import os
import signal
import socket
import subprocess
import sys
import threading
import time
import traceback
import warnings
from collections.abc import Callable
from contextlib import suppress
from multiprocessing.connection import Connection
from multiprocessing.spawn import import_main_path
from typing import Any, NamedTuple, NoReturn

from . import _c
from ._base import Rejected, UsageError, log
from ._work import Job, NoRetry, describe

TRACEBACK_BYTES = 16 * 1024
TICK_S = 0.1
PR_SET_PDEATHSIG = 1

Functions = dict[str, Callable[..., Any]]


class Outcome(NamedTuple):
    end: int | None  # As for rk_worker_failed(); None: a success.
    message: str = ""
    traceback: str = ""
    value: str = ""  # As JSON.


def json_of(value: Any) -> str:
    """Of the characters beyond ASCII, only a lone surrogate is escaped."""
    return json.dumps(value, allow_nan=False, ensure_ascii=False).encode(errors="backslashreplace").decode()


# ---- a runner ----

_is_runner = False


def _frames_of(error: BaseException, seen: set[int]) -> str:
    """A traceback with the classes of its exceptions, but without their texts."""
    if id(error) in seen:
        return ""
    seen.add(id(error))
    cause = error.__cause__ or (None if error.__suppress_context__ else error.__context__)
    inner = [*getattr(error, "exceptions", ()), cause]
    return "".join([*(_frames_of(e, seen) + "\n" for e in inner if isinstance(e, BaseException)),
                    "Traceback (most recent call last):\n",
                    *traceback.format_tb(error.__traceback__), f"{type(error).__name__}\n"])


def _value_of(function: Callable[..., Any], call: Any) -> str:
    value = function(*call.get("args", ()), **call.get("kwargs", {}))
    if inspect.iscoroutine(value):
        value = asyncio.run(value)
    try:
        text = json_of(value)
    except (TypeError, ValueError) as error:
        raise NoRetry(f"the result cannot be kept: {error}") from None
    if len(text.encode()) > _c.OUTPUT_BYTES:
        raise NoRetry(f"the result cannot be kept: it has more than {_c.OUTPUT_BYTES} bytes")
    return text


def _call(functions: Functions, stores_message: bool, index: int, call: Any) -> Outcome:
    try:
        return Outcome(None, value=_value_of(functions[call["task"]], call))
    except BaseException as error:  # Also SystemExit: it must not end the runner.
        log().error("entry %d has failed", index, exc_info=error)
        return Outcome(*describe(error, stores_message),
                       "".join(traceback.format_exception(error)) if stores_message
                       else _frames_of(error, set()))


def _follow_parent(parent: int) -> None:
    """Leave the worker's process group and terminal, and die with the parent."""
    os.setsid()
    with open(os.devnull) as null:
        os.dup2(null.fileno(), 0)
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
    if os.getppid() != parent:
        os._exit(1)


def _serve(fd: int, functions: Functions, stores_message: bool) -> None:
    """Run jobs until the worker closes the socket."""
    signals: list[int] = []
    # A service manager sends this to all processes. The worker decides when a job stops.
    signal.signal(signal.SIGTERM, lambda number, frame: signals.append(number))
    os.register_at_fork(after_in_child=lambda: signal.signal(signal.SIGTERM, signal.SIG_DFL))
    os.set_inheritable(fd, False)
    runner = os.getpid()
    with suppress(EOFError, OSError), Connection(fd) as worker:
        worker.send_bytes(b"")
        while True:
            index, _, call = worker.recv_bytes().partition(b" ")
            signals.clear()
            outcome = _call(functions, stores_message, int(index), json.loads(call))
            _flush()
            if os.getpid() != runner:  # The task has forked.
                os._exit(0)
            if signals and outcome.end is not None:  # The signal may have ended a child.
                outcome = outcome._replace(end=_c.JOB_STOPPED)
            worker.send_bytes(json.dumps(outcome).encode())


def _flush() -> None:
    for stream in sys.stdout, sys.stderr:
        with suppress(AttributeError, OSError, ValueError):
            stream.flush()


def main(plan_text: str) -> None:
    """Be a runner in a new interpreter."""
    global _is_runner
    _is_runner = True
    plan = json.loads(plan_text)
    _follow_parent(plan["parent"])
    functions: Functions = {}
    if any(module == "__main__" for module, _ in plan["tasks"].values()):
        import_main_path(plan["script"])
    for name, (module, attribute) in plan["tasks"].items():
        found = getattr(importlib.import_module(module), attribute)
        functions[name] = getattr(found, "function", found)
    _serve(plan["fd"], functions, plan["stores_message"])
    os._exit(0)  # The program's threads must not keep it alive.


# ---- starting runners ----

def _fork(become: Callable[[], None]) -> int:
    """Call this only in a process without other threads of Python."""
    parent = os.getpid()
    _flush()
    # The library's threads take no lock that a child needs.
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)
        pid = os.fork()
    if pid == 0:
        _be_child(parent, become)
    return pid


def _be_child(parent: int, become: Callable[[], None]) -> NoReturn:
    try:
        _follow_parent(parent)
        become()
    except BaseException:
        traceback.print_exc()
    finally:
        os._exit(0)


class _Nursery:
    """Forks a runner for each socket that it gets, and reports its process and its end."""

    def __init__(self, serve: Callable[[int], None]) -> None:
        self._socket, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
        with theirs:
            self._process = _fork(lambda: self._breed(theirs, serve))
        self.pid = 0  # Of the runner.
        self._status: int | None = None

    def _breed(self, worker: socket.socket, serve: Callable[[int], None]) -> None:
        self._socket.close()
        signal.signal(signal.SIGTERM, lambda number, frame: None)
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        while fds := socket.recv_fds(worker, 1, 1)[1]:
            pid = _fork(lambda: serve(fds[0]))
            os.close(fds[0])
            worker.send(b"%d" % pid)
            worker.send(b"%d" % os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))

    def start(self, fd: int) -> None:
        socket.send_fds(self._socket, [b"."], [fd])
        self.pid, self._status = int(self._socket.recv(32)), None

    def wait(self, flags: int = 0) -> int | None:
        if self._status is None:
            with suppress(BlockingIOError):
                self._status = int(self._socket.recv(32, flags) or -signal.SIGKILL)
        return self._status

    def poll(self) -> int | None:
        return self.wait(socket.MSG_DONTWAIT)

    def close(self) -> None:
        os.kill(self._process, signal.SIGKILL)
        with suppress(ChildProcessError):
            os.waitpid(self._process, 0)
        self._socket.close()


class _Slot:
    """One runner at a time."""

    def __init__(self, start: Callable[[int], _Nursery | subprocess.Popen[bytes]]) -> None:
        self._start, self._mutex = start, threading.Lock()
        self._process: _Nursery | subprocess.Popen[bytes] | None = None

    def close(self) -> None:
        """The worker has let go of its jobs, so a run that is going on ends within a tick."""
        with self._mutex:
            if self._process is not None:
                self._end(spares_children=True)

    def _end(self, spares_children: bool = False) -> int:
        """Kill the runner, and the programs that its tasks have started."""
        assert self._process is not None
        process, self._process = self._process, None
        with suppress(ProcessLookupError, PermissionError):
            if process.poll() is None:
                os.kill(process.pid, signal.SIGKILL)
            if not spares_children:
                os.killpg(process.pid, signal.SIGKILL)
        self._connection.close()
        return process.wait() or 0

    def _receive(self, job: Job, end: float) -> bytes | None:
        """The runner's next message; None: it has died. Rejected: the job must stop."""
        assert self._process is not None
        # A child of the task may keep the socket open.
        while not self._connection.poll(max(0, min(TICK_S, end - time.monotonic()))):
            job.lock.check()
            if time.monotonic() >= end:
                raise TimeoutError
            if self._process.poll() is not None:
                return None
        with suppress(EOFError, OSError):
            return self._connection.recv_bytes()
        return None

    def _prepare(self, job: Job) -> None:
        if self._process is not None and self._process.poll() is not None:
            self._end()
        if self._process is not None:
            return
        ours, theirs = socket.socketpair()
        with theirs:
            self._connection = Connection(ours.detach())
            # After either failure the job is not at fault, so the worker ends.
            try:
                self._process = self._start(theirs.fileno())
            except (OSError, ValueError) as error:
                raise SystemExit(f"raftkit: cannot start a process for tasks: {error}") from None
        if self._receive(job, math.inf) is None:
            raise SystemExit(f"raftkit: a process for tasks has exited {self._end()} at its start")

    def run(self, job: Job, timeout: float | None) -> Outcome:
        with self._mutex:
            return self._run(job, timeout)

    def _run(self, job: Job, timeout: float | None) -> Outcome:
        try:
            self._prepare(job)
            with suppress(OSError):  # _receive() finds out why.
                self._connection.send_bytes(b"%d %s" % (job.index, job.data))
            reply = self._receive(job, time.monotonic() + (timeout or math.inf))
        except Rejected:
            self._end()
            return Outcome(_c.JOB_STOPPED)
        except TimeoutError:
            self._end()
            return Outcome(_c.JOB_STATUS, f"the time limit of {timeout} s has passed")
        if reply is not None:
            return Outcome(*json.loads(reply))
        status = self._end()
        return Outcome(_c.JOB_STATUS, f"the task was killed by signal {-status}" if status < 0
                       else f"the task has exited with status {status}")


class Runners:
    """The runners of a worker. Each of the worker's threads keeps to one slot."""

    def __init__(self, functions: Functions, stores_message: bool, count: int) -> None:
        if _is_runner:
            raise UsageError("work() was called while the tasks were imported",
                             'put the call below `if __name__ == "__main__":`')
        self._nurseries: list[_Nursery] = []
        self._own = threading.local()
        if threading.active_count() > 1:
            plan = _plan_imports(functions) | {"stores_message": stores_message}
            self._slots = [_Slot(lambda fd: _spawn(plan | {"fd": fd})) for _ in range(count)]
        else:
            self._slots = [self._add_nursery(lambda fd: _serve(fd, functions, stores_message))
                           for _ in range(count)]
        self._free = self._slots.copy()

    def _add_nursery(self, serve: Callable[[int], None]) -> _Slot:
        def start(fd: int) -> _Nursery:
            nursery.start(fd)
            return nursery

        self._nurseries.append(nursery := _Nursery(serve))
        return _Slot(start)

    def run(self, job: Job, timeout: float | None) -> Outcome:
        if not hasattr(self._own, "slot"):
            self._own.slot = self._free.pop()
        slot: _Slot = self._own.slot
        return slot.run(job, timeout)

    def __enter__(self) -> Runners:
        return self

    def __exit__(self, *exception: object) -> None:
        for slot in self._slots:
            slot.close()
        for nursery in self._nurseries:
            nursery.close()


def _plan_imports(functions: Functions) -> dict[str, Any]:
    """Tell a new interpreter where the tasks are."""
    script = getattr(sys.modules["__main__"], "__file__", "")
    spec = getattr(sys.modules["__main__"], "__spec__", None)  # After `python -m`.
    names = {"__main__": spec.name} if spec is not None else {}
    for name, function in functions.items():
        module = sys.modules.get(function.__module__)
        if not hasattr(module, function.__qualname__) or (
                function.__module__ == "__main__" and not os.path.isfile(script)):
            raise UsageError(f"the program has threads, and the task {name} cannot be imported",
                             "define it at the top level of a module; or call work() before "
                             "any thread starts")
    return {"script": script, "parent": os.getpid(),
            "tasks": {name: (names.get(f.__module__, f.__module__), f.__qualname__)
                      for name, f in functions.items()}}


def _spawn(plan: dict[str, Any]) -> subprocess.Popen[bytes]:
    code = (f"import sys; sys.path[:] = {sys.path!r}; sys.argv[:] = {sys.argv!r}; "
            f"from {__name__} import main; main({json.dumps(plan)!r})")
    return subprocess.Popen([sys.executable, "-c", code], pass_fds=[plan["fd"]])
