"""work.py - run jobs in a queue of raftkit, PostgreSQL or Valkey, and print samples as JSON

usage: work.py ROW raftkit|postgresql:PORT|valkey:PORT LOAD [NUMBER...]

LOAD is one of the functions in LOADS. Each job counts its runs in shared memory. There is no
sample unless each job has run as often as it should.
"""

import importlib
import json
import logging
import multiprocessing
import os
import re
import select
import statistics
import sys
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

LIMIT_S = 120
BACKOFF_S = 0.1

Sample = dict[str, object]
FORK = multiprocessing.get_context("fork")


class Jobs:
    """Jobs that take `seconds`. Every `failing`th of them fails its first run."""

    def __init__(self, count: int, seconds: float = 0, failing: int = 0) -> None:
        self.count, self.seconds, self.failing = count, seconds, failing
        self.runs = FORK.RawArray("B", count)
        self.ended = FORK.RawArray("B", count)
        self.began = FORK.RawArray("d", count)

    def runs_due(self, number: int) -> int:
        return 2 if self.failing and number % self.failing == 0 else 1

    def run(self, data: bytes | str) -> None:
        number = int(data)
        self.began[number] = time.monotonic()
        self.runs[number] += 1
        if self.runs[number] < self.runs_due(number):
            raise RuntimeError("the first run fails")
        if self.seconds:
            time.sleep(self.seconds)
        self.ended[number] = 1

    def check(self) -> None:
        wait_for(lambda: 0 not in bytes(self.ended), "some jobs have not run")
        wrong = [i for i in range(self.count) if self.runs[i] != self.runs_due(i)]
        if wrong:
            sys.exit(f"work.py: job {wrong[0]} has run {self.runs[wrong[0]]} times")


def data_of(number: int) -> str:
    return str(number).ljust(100)


def wait_for(is_true: Callable[[], bool], failure: str, pause_s: float = 0.01) -> None:
    end = time.monotonic() + LIMIT_S
    while not is_true():
        if time.monotonic() > end:
            sys.exit("work.py: " + failure)
        time.sleep(pause_s)


def cpu_seconds(pids: list[int]) -> float:
    """The processor time of all threads of these processes, also of those that have ended."""
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)  # As clock_getcpuclockid(3).


# ---- queues ----

class Queue:
    """Each process has a connection of its own."""

    def put(self, numbers: range) -> None:
        """Return when these jobs are on two disks."""
        raise NotImplementedError

    def work(self, jobs: Jobs) -> None:
        raise NotImplementedError

    def await_workers(self, count: int) -> None:
        time.sleep(0.02 * count)

    def requests(self) -> float | None:
        return None


class Raftkit(Queue):
    def __init__(self) -> None:
        self.module: Any = importlib.import_module("raftkit")
        directory = Path(os.environ["RAFT_CLUSTER_DIR"])
        members = [line.split() for line in (directory / "members").read_text().splitlines()]
        self.urls = [url for _, url in members]
        self.pids = [int((directory / f"{number}.pid").read_text()) for number, _ in members]

    def put(self, numbers: range) -> None:
        if len(numbers) == 1:
            self.module.append(data_of(numbers[0]), key="jobs")
        else:
            self.module.append_all(map(data_of, numbers), key="jobs")

    def work(self, jobs: Jobs, name: str = "jobs", threads: int = 1) -> None:
        self.module.work(lambda job: jobs.run(job.data), name, name, tries=3, backoff=BACKOFF_S,
                         jobs=threads)

    def await_workers(self, count: int) -> None:
        wait_for(lambda: len(self.module.keys("@each/@workers/*")) >= count,
                 "some workers have not joined", pause_s=0.2)

    def requests(self) -> float:
        """The requests of clients so far. One that a follower passes on counts twice."""
        pattern = r'(?m)^raftkit_http_requests_total(?!.*path="/(?:metrics|v1/peer/)).* (\S+)$'
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        pages = "".join(opener.open(url + "/metrics").read().decode() for url in self.urls)
        return sum(map(float, re.findall(pattern, pages)))


class PostgreSQL(Queue):
    """A table. A worker holds a row with SKIP LOCKED while the job runs, and waits with LISTEN."""

    def __init__(self, port: int) -> None:
        self.connect = partial(importlib.import_module("psycopg2").connect, host="127.0.0.1",
                               port=port, user="bench", dbname="postgres", sslmode="disable")
        self.producer = self.connect()
        self.producer.autocommit = True
        self.producer.cursor().execute(
            "create table jobs (id bigserial primary key, due timestamptz default now(), "
            "data text); create index on jobs (due, id)")

    def put(self, numbers: range) -> None:
        self.producer.cursor().execute("insert into jobs (data) select unnest(%s); notify jobs",
                                       [list(map(data_of, numbers))])

    def work(self, jobs: Jobs) -> None:
        connection = self.connect()
        cursor = connection.cursor()
        cursor.execute("set enable_seqscan = off; listen jobs")
        connection.commit()
        while True:
            connection.notifies.clear()
            cursor.execute("delete from jobs where id = (select id from jobs where due <= now() "
                           "order by due, id limit 1 for update skip locked) returning data")
            row = cursor.fetchone()
            try:
                if row:
                    jobs.run(row[0])
            except RuntimeError:
                cursor.execute("insert into jobs (due, data) values "
                               "(now() + %s * interval '1s', %s)", [BACKOFF_S, row[0]])
            connection.commit()
            if not row and not connection.notifies:
                select.select([connection], [], [], BACKOFF_S)


class Valkey(Queue):
    """A stream with a consumer group. A job that fails is added again, without a backoff."""

    def __init__(self, port: int) -> None:
        self.connect = partial(importlib.import_module("redis").Redis, "127.0.0.1", port)
        self.producer = self.connect()
        self.producer.xgroup_create("jobs", "workers", 0, mkstream=True)

    def put(self, numbers: range) -> None:
        commands = self.producer.pipeline(transaction=False)
        for number in numbers:
            commands.xadd("jobs", {"data": data_of(number)})
        commands.wait(1, 0).execute()  # WAITAOF takes a second for each call in Valkey 9.1.

    def work(self, jobs: Jobs) -> None:
        commands = self.connect().pipeline(transaction=False)
        while True:
            commands.xreadgroup("workers", str(os.getpid()), {"jobs": ">"}, count=1, block=0)
            entry, fields = commands.execute()[-1][0][1][0]
            try:
                jobs.run(fields[b"data"])
            except RuntimeError:
                commands.xadd("jobs", fields)
            commands.xack("jobs", "workers", entry)


# ---- loads ----

def start(count: int, function: Callable[[], None]) -> list[int]:
    processes = [FORK.Process(target=function, daemon=True) for _ in range(count)]
    for process in processes:
        process.start()
    return [process.pid or 0 for process in processes]


def rate_of(jobs: Jobs, began: float) -> Sample:
    jobs.check()
    return {"unit": "jobs/s", "value": jobs.count / (max(jobs.began) + jobs.seconds - began)}


def drain(queue: Queue, count: int, workers: int, job_ms: int, failing: int) -> Iterator[Sample]:
    """From the start of the workers until they have done all jobs."""
    jobs = Jobs(count, job_ms / 1000, failing)
    queue.put(range(count))
    began = time.monotonic()
    start(workers, partial(queue.work, jobs))
    yield rate_of(jobs, began)


def drain_threads(queue: Raftkit, count: int, threads: int) -> Iterator[Sample]:
    """The same for the threads of one process, with its processor time and the members'."""
    jobs = Jobs(count)
    queue.put(range(count))
    began, before = time.monotonic(), cpu_seconds(queue.pids)
    pids = queue.pids + start(1, partial(queue.work, jobs, threads=threads))
    yield rate_of(jobs, began) | {"cpu_s_per_1000": (cpu_seconds(pids) - before) / count * 1000}


def send_paced(queue: Queue, jobs: Jobs) -> Sample:
    """Send 100 jobs a second; the median time until one starts."""
    began, sent = time.monotonic(), []
    for number in range(jobs.count):
        time.sleep(max(0, began + number / 100 - time.monotonic()))
        sent.append(time.monotonic())
        queue.put(range(number, number + 1))
    jobs.check()
    return {"unit": "ms",
            "value": statistics.median(b - a for a, b in zip(sent, jobs.began)) * 1000}


def paced(queue: Queue, count: int, workers: int) -> Iterator[Sample]:
    """Jobs for idle workers; and their requests, less those that they make without jobs."""
    jobs = Jobs(count)
    start(workers, partial(queue.work, jobs))
    queue.await_workers(workers)
    time.sleep(2)
    first = queue.requests()
    time.sleep(count / 100)
    second, began = queue.requests(), time.monotonic()
    yield send_paced(queue, jobs)
    third, share = queue.requests(), (time.monotonic() - began) / (count / 100)
    if first is not None and second is not None and third is not None:
        yield {"part": "-requests", "unit": "requests",
               "value": (third - second - (second - first) * share) / count}


def beside_idle(queue: Raftkit, count: int, queues: int) -> Iterator[Sample]:
    """The members' processor time for an append, while so many other queues are idle."""
    def work() -> None:
        for number in range(queues):
            threading.Thread(target=queue.work, args=(Jobs(0), f"idle{number}")).start()
        threading.Event().wait()

    start(1, work)
    queue.await_workers(queues)
    time.sleep(2)
    began, before = time.monotonic(), cpu_seconds(queue.pids)
    for number in range(count):
        time.sleep(max(0, began + number / 100 - time.monotonic()))
        queue.put(range(number, number + 1))
    used = cpu_seconds(queue.pids) - before
    jobs = Jobs(count)
    start(1, partial(queue.work, jobs))
    jobs.check()
    yield {"unit": "us of CPU", "value": used / count * 1e6}


LOADS: dict[str, Callable[..., Iterator[Sample]]] = {
    load.__name__: load for load in (drain, drain_threads, paced, beside_idle)}


def main() -> None:
    row, system, load, *numbers = sys.argv[1:]
    name, _, port = system.partition(":")
    logging.disable()
    queue = {"postgresql": PostgreSQL, "valkey": Valkey}[name](int(port)) if port else Raftkit()
    try:
        for sample in LOADS[load](queue, *map(int, numbers)):
            print(json.dumps({"row": row + str(sample.pop("part", ""))} | sample), flush=True)
    finally:
        for process in FORK.active_children():
            process.kill()


if __name__ == "__main__":
    main()
