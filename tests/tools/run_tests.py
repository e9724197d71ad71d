"""Run test files in parallel, and add up their TAP.

A file that passes gets one line. Of a file that fails, everything is shown but the
tests that passed. The last line has the numbers passed, failed and skipped.

Files begin in the given order, when the processors have room. Otherwise they starve
one another, and members miss their time limits.
"""

import argparse
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections import Counter, deque
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from tap import Outcome, judge

# The processors are full with this many runnable threads each.
THREADS_PER_PROCESSOR = 2
# So many files always run, as the load may be somebody else's.
JOBS_LEAST = 6
POLL_S = 0.05
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
# Below the ports of the released samples, and those that the kernel assigns.
PORT_RANGES = range(10000, 29200, 300)


class Job:
    """A running test file, with its own session, TMPDIR and ports."""

    def __init__(self, command: list[str], name: str) -> None:
        self.name = name
        self.began = time.monotonic()
        self.port_lock = socket.socket(socket.AF_UNIX)
        ports = self.reserve_ports()
        self.tmpdir = tempfile.mkdtemp(prefix="rk")
        os.chmod(self.tmpdir, 0o755)  # Tests act as other users.
        self.stdout = tempfile.TemporaryFile("a+", errors="replace")
        self.stderr = tempfile.TemporaryFile("a+", errors="replace")
        self.process = subprocess.Popen(
            [*command, name], stdin=subprocess.DEVNULL, stdout=self.stdout,
            stderr=self.stderr, start_new_session=True,
            env={**os.environ, "TMPDIR": self.tmpdir, "TEST_PORTS": ports})

    def reserve_ports(self) -> str:
        """An abstract socket locks a range for all runs and users of this network."""
        for first in PORT_RANGES:
            with suppress(OSError):
                self.port_lock.bind(f"\0raftkit-test-ports-{first}")
                return str(first)
        return ""

    def has_ended(self) -> bool:
        """The process stays a zombie, so that its session id is not reused."""
        flags = os.WEXITED | os.WNOHANG | os.WNOWAIT
        return os.waitid(os.P_PID, self.process.pid, flags) is not None

    def send(self, number: int) -> None:
        """Signal the whole session, as timeout(1) and others leave the process group."""
        os.killpg(self.process.pid, number)
        for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
            with suppress(OSError):
                if os.getsid(pid) == self.process.pid != os.getpgid(pid):
                    os.kill(pid, number)

    def finish(self, may_fail: set[str]) -> Outcome:
        self.send(signal.SIGKILL)
        status = self.process.wait()
        # Behind a mount that a test has left, the files may be anybody's.
        mounts = Path("/proc/self/mounts").read_text(errors="replace")
        if Path(self.tmpdir).name not in mounts:
            shutil.rmtree(self.tmpdir, ignore_errors=True)
        with self.port_lock, self.stdout, self.stderr:
            self.stdout.seek(0)
            self.stderr.seek(0)
            return judge(self.stdout.read(), self.stderr.read(), status, may_fail)


def has_room(running: int) -> bool:
    runnable = int(Path("/proc/loadavg").read_text().split()[3].split("/")[0])
    most = THREADS_PER_PROCESSOR * len(os.sched_getaffinity(0))
    return running < JOBS_LEAST or runnable <= most


def interrupt(jobs: list[Job]) -> None:
    """Give the tests a few seconds for their teardown."""
    signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
    for job in jobs:
        job.send(signal.SIGINT)
    deadline = time.monotonic() + 5
    for job in jobs:
        while not job.has_ended() and time.monotonic() < deadline:
            time.sleep(POLL_S)
        job.finish(set())


def run_all(command: list[str], names: list[str], most: int) -> Iterator[Job]:
    """Yield each job when it has ended."""
    waiting = deque(names)
    running: list[Job] = []
    try:
        while waiting or running:
            if waiting and len(running) < most and has_room(len(running)):
                running.append(Job(command, waiting.popleft()))
            time.sleep(POLL_S)
            for job in [job for job in running if job.has_ended()]:
                running.remove(job)
                yield job
    finally:
        interrupt(running)


def read_names(path: Path) -> set[str]:
    """Each name of a test is followed by indented lines that say why it may fail."""
    return set(re.findall(r"^([^#\s].*)\n[ \t]+\S", path.read_text(), re.MULTILINE))


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--jobs", type=int, default=1, help="files at a time, at most")
    add("--exec", type=shlex.split, help="the command that runs a file",
        default=["sh", str(Path(__file__).with_name("run-test.sh"))])
    add("--comments", action="store_true", help="show comments of files that pass")
    add("--may-fail", type=Path, metavar="LIST", help="tests whose failure is a skip")
    add("--may-skip", metavar="REGEX", default="(?!)",
        help="expected reasons; with FORBID_SKIPS=1, any other skip is a failure")
    add("--epilogue", metavar="TEXT", help="print this before the totals")
    add("files", nargs="*")
    arguments = parser.parse_args()
    if arguments.jobs < 1:
        parser.error("--jobs must be at least 1")
    return arguments


def main() -> int:
    arguments = parse_arguments()
    may_fail = read_names(arguments.may_fail) if arguments.may_fail else set()
    passed = 0
    failures: list[str] = []
    skips: Counter[str] = Counter()
    for job in run_all(arguments.exec, arguments.files, arguments.jobs):
        outcome = job.finish(may_fail)
        if os.environ.get("FORBID_SKIPS"):
            outcome.forbid_skips(arguments.may_skip)
        passed += outcome.passed
        failures += [f"{job.name}: {failure}" for failure in outcome.failures]
        skips.update(reason for _, reason in outcome.skips)
        print(f"{outcome.verdict():6} {time.monotonic() - job.began:6.1f} s  {job.name}")
        for line in outcome.details:
            if outcome.failures:
                print(f"{Path(job.name).name}: {line}")
            elif arguments.comments and line.startswith("#"):
                print(line)
        sys.stdout.flush()
    if not (passed or failures or skips):
        failures.append("no test ran")
    for reason, count in skips.most_common():
        print(f"skipped {count}: {reason}")
    for failure in failures:
        print(f"failed: {failure}")
    if arguments.epilogue:
        print(arguments.epilogue)
    print(f"{passed} passed, {len(failures)} failed, {sum(skips.values())} skipped")
    return 1 if failures else 0


if __name__ == "__main__":
    for stop in STOP_SIGNALS:
        if signal.getsignal(stop) != signal.SIG_IGN:
            signal.signal(stop, lambda number, _: sys.exit(128 + number))
    sys.exit(main())
