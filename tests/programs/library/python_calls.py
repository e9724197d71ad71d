"""python_calls.py FUNCTION - use the module raftkit; see python.bats."""

import contextlib
import itertools
import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable

import raftkit

# Only Python needs a sanitizer's library loaded first; the programs have theirs.
os.environ.pop("LD_PRELOAD", None)


def sh(command: str) -> str:
    return subprocess.run(command, shell=True, check=True, text=True,
                          stdout=subprocess.PIPE).stdout


def raises(kind: type[BaseException], function: Callable[[], object]) -> None:
    try:
        function()
    except kind:
        return
    raise AssertionError(f"no {kind.__name__}")


def hold(name: str, wait: float | None = None) -> None:
    with raftkit.lock(name, wait=wait):
        pass


def log_and_keys() -> None:
    data = [b"", b"a\nb", bytes(range(256)), "caf\u00e9".encode()]
    indexes = raftkit.append_all(data, key="d/x")
    got = list(itertools.islice(raftkit.follow("d/*"), 4))
    assert [(e.index, e.data) for e in got] == list(zip(indexes, data))
    assert got[0].author == "member 1" and got[0].time > 1e9
    assert next(raftkit.follow(start=indexes[2])) == got[2]
    assert raftkit.get("d/x") == got[3] and raftkit.get("d/y") is None
    raftkit.append("", key="d/\u00e9 %", only_if=0)
    assert sorted(raftkit.keys("d/*")) == ["d/x", "d/\u00e9 %"]
    assert raftkit.delete("d/x", only_if=indexes[3]) and not raftkit.delete("d/x")
    assert list(raftkit.keys()) == ["d/\u00e9 %"]
    first = raftkit.append("once", session="s", seq=1)
    assert raftkit.append("once", session="s", seq=1) == first
    assert raftkit.last_seq("s") == 1


def errors() -> None:
    raises(raftkit.Rejected, lambda: raftkit.append("x", key="k", only_if=1))
    assert raftkit.append("its session has not begun", key="k", only_if=0) > 0
    for key in ("@lock/x", "a*", "a\0b"):
        raises(raftkit.UsageError, lambda: raftkit.append("x", key=key))
    raises(raftkit.UsageError, lambda: hold("x", wait=-1))
    raises(raftkit.UsageError, lambda: next(raftkit.worker("g", tries=2**64 + 1)))
    raises(raftkit.UsageError, lambda: raftkit.last_seq(None))
    raises(TypeError, lambda: raftkit.append(3))
    raises(TypeError, lambda: raftkit.append_all("text"))
    raises(raftkit.Unreachable, lambda: raftkit.Client("unix:nobody", timeout=0.1).get("k"))
    raises(raftkit.Denied, lambda: raftkit.Client(cluster="other", timeout=1).get("k"))
    with raftkit.Client() as client:
        sh(f"raft-forget --yes --before={client.append('x')}")
        raises(raftkit.Absent, lambda: next(client.follow(start=1)))
    raises(ValueError, lambda: client.get("k"))


def locks() -> None:
    def lose() -> None:
        with raftkit.lock("l") as lost:
            sh('curl -fsS -X DELETE "$RAFT_ENDPOINTS/v1/keys/@lock/l?reserved=1"')
            raises(raftkit.Rejected, lambda: raftkit.append("x", only_if=lost.condition))

    def fail() -> None:
        with raftkit.lock("l"):
            raise KeyError

    with raftkit.lock("l") as held:
        held.check()
        assert sh("raft-lock -q --no-wait l -- true; echo $?") == "124\n"
        raises(raftkit.Rejected, lambda: hold("l", wait=0))
    raises(raftkit.Rejected, held.check)
    raises(raftkit.Rejected, lose)
    raises(KeyError, fail)
    client = raftkit.Client()
    with client.lock("l"):
        client.close()
    sh("raft-lock --no-wait l -- true")


def jobs() -> None:
    raftkit.append_all(["good", "raises", "fails", "breaks", "last"], key="jobs")
    runs = []
    for job in raftkit.worker("g", "jobs", tries=2):
        runs.append((job.data, job.failures))
        if job.data == b"breaks":
            break
        with job:
            if job.data == b"raises":
                raise OSError("no disk\nat all")
            if job.data == b"fails":
                job.fail("by hand", 7)
    assert runs == [(b"good", 0), (b"raises", 0), (b"raises", 1), (b"fails", 0),
                    (b"fails", 1), (b"breaks", 0)]
    raises(raftkit.UsageError, job.done)
    raises(raftkit.UsageError, job.__enter__)
    failed = [json.loads(row) for row in sh("raft-each -g g --failed -J").splitlines()]
    assert [(f["status"], f["message"]) for f in failed] == [
        (1, "OSError: no disk"), (7, "by hand")]
    assert [j.data for j in raftkit.worker("g", "jobs", drain=True)] == [b"breaks", b"last"]
    assert [j.entries for j in raftkit.worker("h", "jobs", batch=5, drain=True)] == [
        [b"good", b"raises", b"fails", b"breaks", b"last"]]
    raises(raftkit.UsageError, lambda: next(raftkit.worker("g", "other")))


def signals() -> None:
    def is_interrupted(function: Callable[[], object]) -> None:
        signal.setitimer(signal.ITIMER_REAL, 0.3)
        raises(KeyboardInterrupt, function)

    signal.signal(signal.SIGALRM, signal.default_int_handler)
    with raftkit.lock("l"):
        is_interrupted(lambda: hold("l"))
        # Two signals at once leave the client able to get a third.
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        subprocess.Popen(f"sleep 0.3; kill -ALRM {os.getpid()}; kill {os.getpid()}", shell=True)
        with contextlib.suppress(KeyboardInterrupt):
            raises(KeyboardInterrupt, lambda: hold("l"))
            time.sleep(1)
        is_interrupted(lambda: hold("l"))
    is_interrupted(lambda: next(raftkit.follow("none")))
    is_interrupted(lambda: next(raftkit.worker("g", "none")))
    with raftkit.Client(timeout=0) as client:
        sh("raft-cluster pause all")
        is_interrupted(lambda: client.append("x"))
        is_interrupted(lambda: client.keys())
        # A handler that returns does not end a call.
        signal.signal(signal.SIGALRM, lambda *_: sh("raft-cluster resume all"))
        signal.setitimer(signal.ITIMER_REAL, 0.3)
        assert client.get("none") is None


globals()[sys.argv[1]]()
