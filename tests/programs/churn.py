"""churn.py follow|cron SEED - create, rotate and remove logs under raft-ship --many.

It works in the current directory, and kills and restarts the cluster of raft-cluster.
"""

import contextlib
import datetime
import lzma
import os
import random
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Callable

ROOT = Path.cwd() / "log"
SAID = Path("said")
NEW_LOGS = 25  # In each call of Host.change().


def run(*command: str) -> str:
    return subprocess.check_output(command, text=True)


def wait_until_none(what: str, left: Callable[[], object]) -> None:
    deadline = time.monotonic() + int(os.getenv("PATIENCE", "120"))
    while rest := left():
        assert time.monotonic() < deadline, f"{what}: {rest}"
        time.sleep(0.01)


def file_clock_ns() -> int:
    Path("clock").touch()
    return Path("clock").stat().st_mtime_ns


def age(path: Path, days: int) -> None:
    os.utime(path, (time.time() - days * 86400,) * 2)


def next_moment(path: Path) -> None:
    """Files are ordered by their times, which advance in steps."""
    wait_until_none("same time", lambda: file_clock_ns() <= path.stat().st_mtime_ns)


class Log:
    """A container has its own directory. A dated file was last written two days ago."""

    def __init__(self, kind: str, number: int) -> None:
        day = datetime.date(2020, 1, 1) + datetime.timedelta(number)
        name = {"container": f"pod{number}/0.log", "plain": f"app{number}.log",
                "dated": f"db-{day}.log"}[kind]
        self.kind, self.number = kind, number
        self.path = ROOT / random.choice(["", "a", "a/b/c"]) / name
        self.lines: list[str] = []
        self.rotated: list[Path] = []  # The oldest is first.
        self.path.parent.mkdir(parents=True, exist_ok=True)
        if kind == "dated":
            self.write(Path("new"))
            age(Path("new"), 2)
            os.rename("new", self.path)
        else:
            self.write(self.path)

    def write(self, path: Path) -> None:
        with path.open("a") as file:
            for _ in range(random.choice([1, 2, 5, 20])):
                self.lines.append(f"{self.number}:{len(self.lines)}" + "." * random.randrange(500))
                print(self.lines[-1], file=file)

    def rotate(self) -> None:
        next_moment(self.path)
        files = self.rotated + [self.path]
        self.rotated = [
            file.rename(f"{self.path}.{len(files) - i}{'.gz' if file.suffix == '.gz' else ''}")
            for i, file in enumerate(files)]
        self.path.touch()
        if random.random() < 0.5:
            run("gzip", str(self.rotated[-1]))
            self.rotated[-1] = Path(f"{self.path}.1.gz")

    def remove(self) -> None:
        for file in self.rotated + [self.path]:
            file.unlink()
        if self.kind == "container":
            self.path.parent.rmdir()


class Scene(Log):
    """A log in a directory of its own, whose files' names mislead. It is never removed."""

    def __init__(self, number: int) -> None:
        self.kind, self.number, self.lines, self.turns = "scene", number, [], 0
        self.path = self.file = ROOT / type(self).__name__ / f"scene{number}.log"
        self.path.parent.mkdir(parents=True)
        self.begin()
        self.write(self.file)

    def change(self) -> None:
        for _ in range(random.choice([1, 2, 3])):
            self.write(self.file)
            next_moment(self.file)
            self.turns += 1
            self.rotate()
            self.write(self.file)

    def move(self, to: Path, is_packed: bool) -> None:
        to.parent.mkdir(exist_ok=True)
        self.file.rename(to)
        self.file.touch()
        if is_packed:
            run("gzip", str(to))

    def begin(self) -> None:
        pass

    def rotate(self) -> None:
        pass

    def after_shipping(self) -> None:
        """All lines have arrived."""


class OldDir(Scene):
    def rotate(self) -> None:
        self.move(self.path.parent / "archive" / f"{self.path.name}-{self.turns}", self.turns % 2 == 0)


class Numbered(Scene):
    """As with log4j2's app-%i.log.gz."""

    def rotate(self) -> None:
        self.move(self.path.with_suffix(".new"), True)
        self.path.with_suffix(".new.gz").rename(
            self.path.with_name(f"{self.path.stem}-{self.turns}.log.gz"))


class Daily(Scene):
    """A file for each day, beside the one that the program has written long ago."""

    def begin(self) -> None:
        self.path.touch()
        age(self.path, 90)
        self.rotate()

    def rotate(self) -> None:
        day = datetime.date(2027, 1, 1) + datetime.timedelta(self.turns)
        self.file = self.path.with_name(f"{self.path.stem}-{day}.log")


class TwoLinks(Scene):
    """As with Kubernetes on Docker: two links match, and the file is elsewhere."""

    def begin(self) -> None:
        self.file = Path.cwd() / "docker.log"
        self.path.with_name("z.log").symlink_to(self.file)
        self.path.symlink_to("z.log")

    def rotate(self) -> None:
        self.move(Path(f"{self.file}-{self.turns}"), False)


class Apt(Scene):
    def rotate(self) -> None:
        self.path.with_name("eipp.log.xz").unlink(missing_ok=True)
        self.path.with_name("eipp.log.xz").write_bytes(lzma.compress(b"Request: 1\n"))


class Weekday(Scene):
    """As with PostgreSQL's postgresql-%a.log: an old file is truncated."""

    def write(self, path: Path) -> None:
        super().write(Path("new"))
        text = Path("new").read_text()
        Path("new").unlink()
        path.write_text(text)
        age(path, 6)

    def change(self) -> None:
        pass

    def after_shipping(self) -> None:
        self.write(self.file)


class Host:
    def __init__(self, mode: str) -> None:
        self.logs: list[Log] = []  # Including those that were removed.
        self.syslog = self.add("plain")  # It is never rotated or removed.
        # A follower could see a weekday's file before it is made to look old.
        kinds = [OldDir, Numbered, Daily, TwoLinks, Apt] + [Weekday] * (mode == "cron")
        self.scenes = [kind(number) for number, kind in enumerate(kinds, len(self.logs))]
        self.logs += self.scenes
        (ROOT / "a/private/deep").mkdir(parents=True)
        shutil.copy(self.syslog.path, ROOT / "a/private/deep/excluded.log")

    def add(self, kind: str) -> Log:
        self.logs.append(Log(kind, len(self.logs)))
        return self.logs[-1]

    def some(self, *kinds: str) -> list[Log]:
        return [log for log in self.logs[1:]
                if log.kind in kinds and log.path.exists() and random.random() < 0.5]

    def change(self) -> None:
        for kind in random.choices(["container", "plain", "dated"], [3, 1, 1], k=NEW_LOGS):
            self.add(kind)
        for log in self.some("container", "plain"):
            for _ in range(random.choice([1, 1, 2])):
                log.write(log.path)
                if random.random() < 0.5:
                    log.rotate()
        for scene in self.scenes:
            scene.change()

    def unshipped(self) -> dict[str, int]:
        """Count the lines that each key lacks. Fail at a wrong, repeated or skipped line."""
        left = {f"host{log.path}": log.lines[::-1] for log in self.logs}
        for entry in run("raft-dump", "--format=%k %d\\n").splitlines():
            key, line = entry.rsplit(" ", 1)
            wanted = left[key].pop() if left.get(key) else "nothing"
            assert line == wanted, f"{key} has {line.strip('.')}, not {wanted.strip('.')}"
        assert "may be missing" not in SAID.read_text(), "false alarm"
        return {key: len(lines) for key, lines in left.items() if lines}

    def start(self, *options: str) -> subprocess.Popen[bytes]:
        with SAID.open("a") as said:
            self.shipper = subprocess.Popen(
                ["raft-ship", *options, "--many", "-k", "host", "--state=state",
                 f"--exclude={ROOT}/a/private", f"{ROOT}/**/*.log"], stderr=said)
        return self.shipper

    def expect_exit(self, *statuses: int) -> None:
        assert self.shipper.wait() in statuses, f"exit status {self.shipper.returncode}"

    def kill_midway(self, *options: str) -> None:
        """Start raft-ship, and kill it once it has shipped a part of the logs."""
        most = len(self.unshipped()) * random.random()
        self.start(*options)
        wait_until_none("no progress", lambda: len(self.unshipped()) > most)
        self.shipper.kill()
        self.expect_exit(0, -signal.SIGKILL)

    def held(self) -> set[str]:
        paths = set()
        for fd in Path(f"/proc/{self.shipper.pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                paths.add(os.readlink(fd))
        return paths

    def sleep_mark(self) -> str | None:
        """Text that stays the same during one sleep of the shipper; None: it is awake."""
        status = Path(f"/proc/{self.shipper.pid}/status").read_text()
        return status[status.index("voluntary_ctxt"):] if "State:\tS" in status else None

    def held_in_sleep(self) -> set[str]:
        """Leave out the files that a busy shipper has opened only to look at them."""
        mark, paths = self.sleep_mark(), self.held()
        return paths if mark is not None and mark == self.sleep_mark() else set()

    def remove_once_held(self, logs: list[Log]) -> None:
        wait_until_none("not held", lambda: {str(log.path) for log in logs} - self.held_in_sleep())
        for log in logs:
            log.remove()


def follow(host: Host) -> None:
    host.start("-f")
    wait_until_none("not shipped", host.unshipped)
    for _ in range(2):
        host.change()
        wait_until_none("not shipped", host.unshipped)
        host.shipper.kill()
        host.expect_exit(-signal.SIGKILL)
        for log in host.some("container", "dated"):
            log.remove()
        host.change()
        host.kill_midway("-f")
        host.start("-f")
        host.change()

        run("raft-cluster", "kill", "all")
        host.change()
        host.remove_once_held([host.add(kind) for kind in ["container", "plain"] * 3])
        run("raft-cluster", "restart", "all")
        wait_until_none("not shipped", host.unshipped)

        host.remove_once_held(host.some("container", "plain"))
        for log in host.some("dated"):
            log.remove()
        # A kill before raft-ship has recorded these removals would justify an alarm.
        wait_until_none("still held", lambda: [
            path for path in host.held() if path.startswith(str(ROOT)) and "(deleted)" in path])
        host.syslog.write(host.syslog.path)
        wait_until_none("not shipped", host.unshipped)
    host.shipper.terminate()
    host.expect_exit(0)


def ship_all(host: Host) -> None:
    host.start()
    host.expect_exit(0)
    assert not (rest := host.unshipped()), f"not shipped: {rest}"


def cron(host: Host) -> None:
    ship_all(host)
    for _ in range(3):
        host.change()
        host.kill_midway()
        run("raft-cluster", "kill", "all")
        host.change()
        host.start("-t", "200ms")
        host.expect_exit(4)
        run("raft-cluster", "restart", "all")
        host.change()
        ship_all(host)
        for scene in host.scenes:
            scene.after_shipping()
        for log in host.some("container", "dated"):
            log.remove()


def main(mode: str, seed: str) -> None:
    random.seed(seed)
    host = Host(mode)
    try:
        {"follow": follow, "cron": cron}[mode](host)
        ship_all(host)
    finally:
        host.shipper.kill()
        print(SAID.read_text())


main(*sys.argv[1:])
