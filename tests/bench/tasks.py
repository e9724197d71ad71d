"""tasks.py - empty tasks a second of four workers that keep results: raftkit.tasks, and RQ.

usage: tasks.py ROUNDS

raftkit has three members. RQ runs with its usual forking Worker, and with SimpleWorker, which does
not fork. Its Valkey has one replica; both servers have `appendfsync always`. The time runs from the
first task's start to the last one's end. The three take turns. `make bench-tasks` installs RQ and
Valkey.
"""

import os
import socket
import subprocess
import sys
import tempfile
import time

from raftkit import tasks

WORKERS = 4
RAFTKIT_TASKS, RQ_TASKS = 5000, 1000

queue = tasks.Queue("bench")


def now() -> float:
    return time.time()


task = queue.task(now)


def rate_of(times: list[float]) -> float:
    return (len(times) - 1) / (max(times) - min(times))


def measure_raftkit() -> float:
    jobs = [task.enqueue() for _ in range(RAFTKIT_TASKS)]
    queue.work(jobs=WORKERS, drain=True)
    return rate_of([job.result() for job in jobs])


def start_valkey(directory: str, *options: str) -> tuple[subprocess.Popen[bytes], int]:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    os.mkdir(directory)
    return subprocess.Popen(["valkey-server", "--port", str(port), "--dir", directory, "--save", "",
                             "--appendonly", "yes", "--appendfsync", "always", "--bind", "127.0.0.1",
                             "--repl-diskless-sync-delay", "0", *options],
                            stdout=subprocess.DEVNULL), port


def measure_rq(directory: str, worker_class: str) -> float:
    import redis
    import rq

    primary, port = start_valkey(f"{directory}/primary")
    replica, _ = start_valkey(f"{directory}/replica", "--replicaof", "127.0.0.1", str(port))
    try:
        time.sleep(2)
        connection = redis.Redis(port=port)
        assert connection.info("replication")["connected_slaves"] == 1
        jobs = [rq.Queue(connection=connection).enqueue("time.time") for _ in range(RQ_TASKS)]
        command = ["rq", "worker", "--burst", "--quiet", "--url", f"redis://127.0.0.1:{port}",
                   "--worker-class", f"rq.worker.{worker_class}"]
        for worker in [subprocess.Popen(command) for _ in range(WORKERS)]:
            worker.wait()
        return rate_of([job.return_value(refresh=True) for job in jobs])
    finally:
        for server in primary, replica:
            server.terminate()
            server.wait()


def main(rounds: int) -> None:
    for _ in range(rounds):
        ours = float(subprocess.check_output(["raft-cluster", "run", "--", sys.executable, __file__, "raftkit"]))
        print(f"raftkit: {ours:.0f} tasks/s")
        for worker_class in "Worker", "SimpleWorker":
            with tempfile.TemporaryDirectory() as directory:
                theirs = measure_rq(directory, worker_class)
            print(f"RQ's {worker_class}: {theirs:.0f} tasks/s; raftkit has {ours / theirs:.1f} times that")


if __name__ == "__main__":
    if sys.argv[1] == "raftkit":
        print(measure_raftkit())
    else:
        main(int(sys.argv[1]))
