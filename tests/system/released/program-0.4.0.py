"""program-0.4.0.py - use what the module has gained in 0.4.0.

It runs as a client of the member `alone' in 0.4.0.tar.xz.
"""

import os
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import raftkit


def expect(got: object, wanted: object) -> None:
    assert got == wanted, f"{got!r}, not {wanted!r}"


def skip_and_delay() -> None:
    expect(next(raftkit.follow("news/*", start=2, skip=True)).data, b"kept")
    raftkit.append_all(["never"], key="distant", delay=3600)
    raftkit.append("soon", key="delayed", delay=0.2)
    expect(next(raftkit.follow("delayed")).data, b"soon")
    expect(raftkit.get("distant"), None)


def share_a_client() -> None:
    with raftkit.Client() as client, ThreadPoolExecutor(20) as pool:
        indexes = list(pool.map(lambda n: client.append("x", key=f"n/{n}"), range(60)))
        entries = pool.map(lambda n: client.get(f"n/{n}"), range(60))
        expect([entry and entry.index for entry in entries], indexes)


def work_with_tries() -> None:
    runs = []

    def handle(job: raftkit.Job) -> None:
        runs.append((job.data, job.failures))
        assert job.data == b"good"

    raftkit.work(handle, "tries", "jobs", jobs=2, tries=2, drain=True)
    expect(sorted(runs), [(b"bad", 0), (b"bad", 1), (b"good", 0)])


def work_in_a_coroutine() -> None:
    runs = []

    async def handle(job: raftkit.Job) -> None:
        runs.append(job.data)

    raftkit.work(handle, "async", "jobs", drain=True)
    expect(runs, [b"good", b"bad"])


def finish_a_job_after_sigterm() -> None:
    runs = []
    stop = threading.Event()

    def handle(job: raftkit.Job) -> None:
        os.kill(os.getpid(), signal.SIGTERM)
        stop.wait(60)
        time.sleep(0.1)
        runs.append(job.data)

    raftkit.work(handle, "stopped", "jobs", grace=100, stop=stop)
    expect((runs, stop.is_set()), ([b"good"], True))
    expect(list(raftkit.worker("stopped", "jobs", stop=stop)), [])
    expect([job.data for job in raftkit.worker("stopped", "jobs", drain=True)], [b"bad"])


assert [int(part) for part in raftkit.__version__.split(".")] >= [0, 4, 0]
skip_and_delay()
share_a_client()
raftkit.append_all(["good", "bad"], key="jobs")
work_with_tries()
work_in_a_coroutine()
finish_a_job_after_sigterm()
