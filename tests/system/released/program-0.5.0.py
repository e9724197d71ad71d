"""program-0.5.0.py - use what the module has gained in 0.5.0: the result of work().

It runs as a client of the member `alone' in 0.5.0.tar.xz.
"""

import os
import signal
import threading
import time
from collections.abc import Callable

import raftkit


def sending(number: int) -> Callable[[object], None]:
    def handle(_job: object) -> None:
        os.kill(os.getpid(), number)
        time.sleep(1)

    return handle


raftkit.append_all(["a", "b", "c"], key="jobs")
assert raftkit.work(sending(signal.SIGTERM), "drained", "jobs", drain=True) == 143
assert raftkit.work(sending(signal.SIGTERM), "endless", "jobs") is None

stop = threading.Event()
signal.signal(signal.SIGINT, lambda *_: stop.set())
assert raftkit.work(sending(signal.SIGINT), "int", "jobs", drain=True, stop=stop) == 130

jobs: list[object] = []
assert raftkit.work(jobs.append, "all", "jobs", tries=None, drain=True) is None
assert [vars(job)["data"] for job in jobs] == [b"a", b"b", b"c"], jobs
