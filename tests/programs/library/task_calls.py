"""task_calls.py FUNCTION - use raftkit.tasks; see python-tasks.bats."""

import asyncio
import logging
import multiprocessing
import os
import pathlib
import pty
import signal
import subprocess
import sys
import threading
import time
import warnings
from collections.abc import Callable
from typing import Any, TypeVar

import raftkit
from raftkit import tasks

E = TypeVar("E", bound=BaseException)

PATIENCE_S = float(os.environ.get("PATIENCE", 120))
# Only Python needs a sanitizer's library loaded first. A new interpreter gets it back.
SHELL_ENVIRONMENT = {name: value for name, value in os.environ.items() if name != "LD_PRELOAD"}

queue = tasks.Queue("q", tries=int(os.environ.get("TRIES", 1)), ttl=60,
                    message="MESSAGE" in os.environ)
busy = threading.Lock()


@queue.task
def echo(*args: Any, **kwargs: Any) -> list[Any]:
    return [args, kwargs]


@queue.task(name="sum")
async def add(a: int, b: int) -> int:
    await asyncio.sleep(0)
    return a + b


@queue.task
def run(code: str) -> Any:
    return eval(code)


@queue.task
def leak(password: str) -> None:
    try:
        raise KeyError(password)
    except KeyError as error:
        raise ValueError(password) from error


@queue.task(timeout=0.5)
def limited() -> None:
    time.sleep(600)


@queue.task
def hold(name: str) -> str:
    """Wait in a child until the file NAME is gone. NAME has the ids of both processes."""
    subprocess.run(["sh", "-c", 'echo $PPID $$ >"$1.new"; mv "$1.new" "$1"; while [ -e "$1" ]; do sleep 0.05; done',
                    "sh", name], check=True, env=SHELL_ENVIRONMENT)
    return name


@queue.task
def lock() -> int:
    with busy:
        logging.getLogger("task").warning("it has the lock")
    return os.getpid()


@queue.task
def pool() -> int:
    with multiprocessing.get_context("fork").Pool(2) as workers:
        workers.apply_async(time.sleep, [600])
        return workers.apply(abs, [-1])


def square(number: int) -> int:
    return number * number


@queue.task
def squares() -> list[int]:
    with multiprocessing.Pool(1) as workers:
        return workers.map(square, [2, 3])


def raises(kind: type[E], function: Callable[[], object]) -> E:
    try:
        function()
    except kind as error:
        return error
    raise AssertionError(f"no {kind.__name__}")


def wait_for(test: Callable[[], object]) -> None:
    end = time.monotonic() + PATIENCE_S
    while not test():
        assert time.monotonic() < end
        time.sleep(0.01)


def sh(command: str) -> str:
    return subprocess.run(command, shell=True, check=True, text=True, stdout=subprocess.PIPE,
                          env=SHELL_ENVIRONMENT).stdout


def start_worker() -> subprocess.Popen[bytes]:
    return subprocess.Popen([sys.executable, __file__, "worker"])


def processes_of(name: str) -> list[int]:
    wait_for(pathlib.Path(name).exists)
    return [int(word) for word in pathlib.Path(name).read_text().split()]


def is_gone(pid: int) -> bool:
    try:
        return ") Z " in pathlib.Path(f"/proc/{pid}/stat").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return True


def failure_of(job: tasks.Handle[Any]) -> tasks.TaskFailed:
    return raises(tasks.TaskFailed, job.result)


def worker() -> None:
    sys.exit(queue.work(jobs=2))


def values() -> None:
    assert echo(1) == [(1,), {}]
    jobs = [echo.enqueue(1, "\u00e9\0", self=None, delay={"a": [1.5]}), echo.options(delay=0.2).enqueue()]
    total, large = add.enqueue(1, b=2), run.enqueue("'x' * 262142")
    accents = run.enqueue("'\\u00e9' * 131000 + '\\udc80'")
    assert jobs[0].state == "queued"
    raises(TimeoutError, lambda: jobs[0].result(timeout=0.1))
    raises(TypeError, lambda: add.enqueue(1))  # type: ignore[call-arg]
    raises(TypeError, lambda: echo.enqueue(b"bytes"))
    raises(ValueError, lambda: echo.enqueue(float("nan")))
    raises(raftkit.UsageError, lambda: queue.task(name="sum")(abs))
    wait_for(lambda: jobs[1].state != "delayed")
    assert queue.work(jobs=2, drain=True) is None
    assert jobs[0].result() == [[1, "\u00e9\0"], {"self": None, "delay": {"a": [1.5]}}]
    assert jobs[1].result() == queue.job(jobs[1].index).result(0) == [[], {}]
    assert (total.result(), total.state, len(large.result())) == (3, "done", 262142)
    assert accents.result() == "\u00e9" * 131000 + "\udc80"
    assert sh(f"raft-each -g q --result {total.index}") == "3"
    raises(raftkit.Rejected, total.cancel)
    raises(raftkit.Absent, queue.job(999999).result)
    assert not sh("raft-dump --latest -k '@run/*'")


def failures() -> None:
    secret = leak.enqueue("".join(["hunter", "2"]))
    jobs = {
        "the result cannot be kept: Object of type set": run.enqueue("{1}"),
        "more than 262144 bytes": run.enqueue("'x' * 262143"),
        "SystemExit": run.enqueue("sys.exit(0)"),
        "exited with status 0": run.enqueue("os._exit(0)"),
        "killed by signal 9": run.enqueue("os.kill(os.getpid(), 9)"),
        "the time limit of 0.5 s has passed": limited.enqueue(),
        "this worker has no task other": queue.job(raftkit.append('{"task": "other"}', key="q")),
        "the job is no call of a task": queue.job(raftkit.append("[]", key="q")),
    }
    last = pool.enqueue()
    assert queue.work(drain=True) == 1
    for text, job in jobs.items():
        assert text in failure_of(job).message, text
    assert last.result() == 1
    failure = failure_of(secret)
    assert "in leak" in failure.traceback and "KeyError" in failure.traceback
    assert failure.message.startswith("ValueError")
    stored = sh("raft-dump -J -k '@run/*'; raft-dump -J -k '@each-job/*'")
    assert ("hunter2" in stored) == ("hunter2" in str(failure)) == ("MESSAGE" in os.environ)


def tries() -> None:
    job = run.enqueue("1 / (os.path.exists('again') or open('again', 'w').close() or 0)")
    lost = run.enqueue("os._exit(3) if os.path.exists('second') else open('second', 'w').x")
    assert queue.work(drain=True) == 1
    assert job.result() == 1
    assert sh(f"raft-each -g q --runs -J {job.index} | jq -r .state").split() == ["failed", "done"]
    assert failure_of(lost).traceback == ""


def cancels() -> None:
    late, job = echo.options(delay=600).enqueue(), hold.enqueue("held")
    assert late.state == "delayed" and late.cancel() and late.state == "cancelled"
    with start_worker() as process:
        try:
            pids = processes_of("held")
            assert job.state == "running" and job.cancel()
            wait_for(lambda: all(map(is_gone, pids)))
            for cancelled in late, job:
                raises(tasks.TaskCancelled, cancelled.result)
            assert [add.enqueue(n, 1).result() for n in range(4)] == [1, 2, 3, 4]
        finally:
            process.terminate()


def stops() -> None:
    """SIGTERM lets a task finish, and costs no try if it has also ended the task's child."""
    spared, hit = hold.enqueue("spared"), hold.enqueue("hit")
    with start_worker() as process:
        for pid in process.pid, processes_of("spared")[0], *processes_of("hit"):
            os.kill(pid, signal.SIGTERM)
        wait_for(lambda: hit.state == "queued")
        os.remove("spared")
    assert (process.returncode, spared.result(0)) == (0, "spared")

    os.remove("hit")
    with start_worker() as process:
        runner = processes_of("hit")[0]
        process.kill()
    wait_for(lambda: is_gone(runner))
    os.remove("hit")


def threads() -> None:
    """The program has another thread, and a fork would inherit a lock that is held."""
    warnings.simplefilter("error")
    busy.acquire()
    threading.Thread(target=threading.Event().wait, daemon=True).start()
    jobs = [lock.enqueue(), limited.enqueue(), lock.enqueue()]
    pickled = squares.enqueue()
    assert queue.work(drain=True) == 1
    assert jobs[0].result() != jobs[2].result()
    assert pickled.result() == [4, 9]

    local = tasks.Queue("local")
    local.task(lambda: None)
    assert "cannot be imported" in raises(raftkit.UsageError, local.work).text


def forks() -> None:
    """The runner that replaces a killed one is no fork of the worker, which has threads by then."""
    warnings.simplefilter("error")
    signal.signal(signal.SIGUSR1, lambda number, frame: busy.acquire())
    jobs = [lock.enqueue(), run.enqueue(f"os.kill({os.getpid()}, signal.SIGUSR1)"),
            limited.enqueue(), lock.enqueue()]
    assert queue.work(drain=True) == 1
    assert busy.locked() and jobs[0].result() != jobs[3].result()


def orphans() -> None:
    """A worker that can no longer start a runner exits, and fails no sound job."""
    run.enqueue("os.kill(os.getppid(), 9) or time.sleep(600)")
    sound = add.enqueue(1, 2)
    assert "cannot start a process" in str(raises(SystemExit, lambda: queue.work(drain=True)))
    assert sound.state == "queued"


def terminal() -> None:
    """A task that asks the worker's terminal fails at once, and is not stopped by it."""
    job = run.enqueue("subprocess.run('stty sane </dev/tty || cat', shell=True, env=SHELL_ENVIRONMENT).returncode")
    pid, _ = pty.fork()
    if pid == 0:
        os.execv(sys.executable, [sys.executable, __file__, "worker"])
    try:
        assert job.result(PATIENCE_S) == 0
    finally:
        os.kill(pid, signal.SIGKILL)


def application(environment: dict[str, str], respond: Callable[..., object]) -> list[bytes]:
    """For gunicorn."""
    total = add.enqueue(int(environment["PATH_INFO"][1:]), 1).result(PATIENCE_S)
    respond("200 OK", [])
    return [b"%d\n" % total]


if "ENQUEUES_EARLY" in os.environ:
    echo.enqueue()

if __name__ == "__main__":
    globals()[sys.argv[1]]()
