"""local.py - time commands on a member's own host

usage: local.py raftkit URL | local.py etcd

Prints a line for each command: its name, and its least time in ms. The environment has the
member's address and the certificates. URL is the same address, for curl.
"""

import os
import select
import shlex
import subprocess
import sys
import time
from typing import NamedTuple

RUNS = 5
LIMIT_S = 30
SETTLE_S = 0.3  # Longer than what a listener still does after its first output.


class Command(NamedTuple):
    """The time of `line` runs until it exits, or until its first output if `until_output`.
    With a `listener`, which is already running, it runs until that one's first output."""

    line: str  # {} is a new number in each run.
    until_output: bool = False
    listener: str = ""


def raftkit(url: str) -> dict[str, Command]:
    tls = os.environ["RAFT_TLS"]
    curl = shlex.join(["curl", "-fsS", "--cacert", f"{tls}/ca.pem", "--cert", f"{tls}/cert.pem",
                       "--key", f"{tls}/key.pem"])
    return {
        "append": Command("raft-append x"),
        "curl": Command(f"{curl} -X PUT -d x {url}/v1/keys/value"),
        "read": Command("raft-dump --latest -k value"),
        "watch": Command("raft-append -k news x", listener="raft-dump -f -k news --raw"),
        "lock-start": Command("raft-lock name echo", until_output=True),
        "lock": Command("raft-lock name true"),
        "once": Command("raft-once name{} true"),
        "job-start": Command("raft-append -k jobs x", listener="raft-each -g g -k jobs --arg echo"),
    }


def etcd() -> dict[str, Command]:
    return {
        "append": Command("etcdctl put value x"),
        "read": Command("etcdctl get value"),
        "watch": Command("etcdctl put news x", listener="etcdctl watch news"),
        "lock-start": Command("etcdctl lock name echo", until_output=True),
        "lock": Command("etcdctl lock name true"),
    }


def start(line: str) -> subprocess.Popen[bytes]:
    words = shlex.split(line.replace("{}", str(time.time_ns())))
    return subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, bufsize=0)


def await_output(process: subprocess.Popen[bytes]) -> None:
    assert process.stdout
    if not select.select([process.stdout], [], [], LIMIT_S)[0] or not process.stdout.read(1):
        sys.exit(f"local.py: no output from {process.args!r}")


def run_ms(command: Command, listener: subprocess.Popen[bytes] | None) -> float:
    began = time.monotonic()
    with start(command.line) as process:
        if listener or command.until_output:
            await_output(listener or process)
        else:
            process.wait()
        took = time.monotonic() - began
        process.communicate()
    if process.returncode != 0:
        sys.exit(f"local.py: {command.line} failed")
    if listener and listener.stdout:
        time.sleep(SETTLE_S)
        while select.select([listener.stdout], [], [], 0)[0] and listener.stdout.read(4096):
            pass
    return took * 1000


def least_ms(command: Command) -> float:
    if not command.listener:
        return min(run_ms(command, None) for _ in range(RUNS))
    with start(command.listener) as listener:
        try:
            time.sleep(1)  # etcd's watcher misses what is written before it is connected.
            return min(run_ms(command, listener) for _ in range(RUNS))
        finally:
            listener.kill()


def main() -> None:
    commands = raftkit(sys.argv[2]) if sys.argv[1] == "raftkit" else etcd()
    for name, command in commands.items():
        print(name, least_ms(command))


if __name__ == "__main__":
    main()
