"""rotations.py - rotate a log, and kill raft-ship, before each file operation of a pass

usage: rotations.py WAY SEED [FIRST LAST]

A rotation is a list of steps. At each operation, all steps are done at once; and a random
span of them, with the earlier ones done before the run. One of the two runs is then killed.
DEEPER=N takes N random spans, and tries each case with and without a kill. No run may fail
or print anything, and the log must have each line once and in order.

With FIRST and LAST, only that span is tried, and no run is killed.
"""

import gzip
import itertools
import os
import random
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from functools import cache, partial
from pathlib import Path

Step = Callable[[], object]
LOG = Path("app.log")


class Writer:
    def __init__(self, width: int) -> None:
        self.width = width
        self.lines: list[bytes] = []

    def write(self, path: Path | str = LOG, header: bool = False) -> None:
        line = b"header" if header else b"%d" % len(self.lines) * self.width
        self.lines.append(line)
        append(path, line + b"\n")


def append(path: Path | str, data: bytes) -> None:
    with open(path, "ab") as file:
        file.write(data)


@cache
def zstd(data: bytes) -> bytes:
    return subprocess.check_output("zstd", input=data)


def copy(source: Path | str, to: str, pack: Callable[[bytes], bytes] = bytes) -> list[Step]:
    def half(which: int) -> None:
        data = pack(Path(source).read_bytes())
        middle = len(data) // 2
        append(to, data[middle:] if which else data[:middle])

    return [Path(to).touch, partial(half, 0), partial(half, 1)]


def compress(source: str, to: str, keeps_time: bool = True) -> list[Step]:
    steps = copy(source, to, zstd) if to.endswith(".zst") else copy(source, to, gzip.compress)
    if keeps_time:
        steps.append(partial(shutil.copystat, source, to))
    return [*steps, partial(os.unlink, source)]


def move(source: Path | str, to: Path | str) -> Step:
    return partial(os.rename, source, to)


def turn(to: str, link: Path | str) -> None:
    os.symlink(to, "link.new")
    os.rename("link.new", link)


def begin_second_archive() -> None:
    """One step, as no name tells of the file in between; see CAVEATS in raft-ship(1)."""
    LOG.rename("app.tmp")
    time.sleep(0.02)  # Times of files differ only after some milliseconds.
    Path("old-2.gz").touch()


def prepare(way: str, w: Writer) -> tuple[str, list[Step]]:
    """Make the files of the first run. Returns FILE, and the steps of what follows."""
    if way == "pattern":
        old, new = "app-2027-01-01.log", "app-2027-01-02.log"
        w.write(old)
        steps: list[Step] = [partial(w.write, old), partial(w.write, new)]
        return "app-*.log", steps + compress(old, old + ".gz")
    if way == "link":
        os.mkdir("1")
        os.mkdir("2")
        turn("1", "current")
        write = partial(w.write, "current/app.log")
        write()
        return "current/app.log", [write, partial(turn, "2", "current"), write]

    w.write("app.log.1")
    LOG.touch()
    if way != "empty":
        w.write(header=way == "header")
    shift = move("app.log.1", "app.log.2")
    create: list[Step] = [shift, move(LOG, "app.log.1"), LOG.touch, partial(w.write, "app.log.1")]
    truncate: list[Step] = [*copy(LOG, "app.log.1"), partial(os.truncate, LOG, 0)]
    dated = "app-2027-01-01.0.log.gz"
    ways: dict[str, list[Step]] = {
        "create": create,
        "gzip": [*create, *compress("app.log.1", "app.log.1.gz")],
        "zstd": [*create, *compress("app.log.1", "app.log.1.zst")],
        "any-name": [move(LOG, "yesterday"), LOG.touch, partial(w.write, "yesterday")],
        "logback": [move(LOG, "app.tmp"), w.write, *compress("app.tmp", dated, False)],
        "logback-twice": [
            move(LOG, "app.tmp"),
            w.write,
            *compress("app.tmp", "old-1.gz", False),
            begin_second_archive,
            w.write,
            *compress("app.tmp", "old-2.gz", False),
        ],
        "copytruncate": [
            *compress("app.log.1", "app.log.1.gz"),
            move("app.log.1.gz", "app.log.2.gz"),
            *truncate,
        ],
        "copytruncate-gzip": [shift, *truncate, w.write, *compress("app.log.1", "app.log.1.gz")],
        "empty": [shift, *truncate],
        "header": [shift, *truncate, partial(w.write, header=True)],
        "hole": [shift, *truncate, partial(os.truncate, LOG, 10000)],
        "rsync": [*copy(LOG, ".app.log.x"), move(".app.log.x", LOG)],
        "twice": [*create, w.write, move("app.log.2", "app.log.3"), *create],
    }
    return str(LOG), [w.write, *ways[way], w.write]


def ship(key: str, file: str, at: int = 0, steps: list[Step] = [], kills: bool = False) -> bool:
    """Do the steps before the operation `at`, or else after the run. Returns which."""
    env = dict(os.environ)
    if at:
        env.update(HALTED_AT=str(at), LD_PRELOAD=env["RAFTKIT_TESTS"] + "/halted.so")
        env["ASAN_OPTIONS"] = env.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
    command = ["raft-ship", "-q", "-k", key, "--state=state", file]
    with subprocess.Popen(command, env=env, stderr=subprocess.PIPE) as run:
        event = os.waitid(os.P_PID, run.pid, os.WEXITED | os.WSTOPPED | os.WNOWAIT)
        has_stopped = event is not None and event.si_code == os.CLD_STOPPED
        try:
            for step in steps:
                step()
        finally:
            run.send_signal(signal.SIGKILL if kills else signal.SIGCONT)
        said = run.communicate()[1]
    if said or run.returncode != (-signal.SIGKILL if kills and has_stopped else 0):
        sys.exit(f"{key}: status {run.returncode}: {said!r}")
    return has_stopped


def enter_new_directory() -> None:
    os.chdir("..")
    shutil.rmtree("case")
    os.mkdir("case")
    os.chdir("case")


def main(way: str, seed: str, *span: str) -> None:
    random.seed(seed)
    os.mkdir("case")
    os.chdir("case")
    count = len(prepare(way, Writer(1))[1])
    spans = list(itertools.combinations(range(1, count + 1), 2))
    depth = min(int(os.environ.get("DEEPER") or 0), len(spans))
    wanted: dict[bytes, list[bytes]] = {}
    at, is_reached = 0, True
    while is_reached:
        at, is_reached = at + 1, False
        cases = list(zip([(1, count), random.choice(spans)], random.sample([False, True], 2)))
        if span:
            cases = [((int(span[0]), int(span[1])), False)]
        elif depth:
            chosen = sorted({(1, count), *random.sample(spans, depth)})
            cases = list(itertools.product(chosen, [False, True]))
        for (first, last), kills in cases:
            enter_new_directory()
            w = Writer(random.choice([1, 5000]))
            key = f"operation-{at}/steps-{first}-{last}/width-{w.width}/kills-{kills}"
            file, steps = prepare(way, w)
            ship(key, file, 0, steps[:first])
            is_reached |= ship(key, file, at, steps[first:last], kills)
            if last < count:
                ship(key, file, 0, steps[last:])
            ship(key, file)
            wanted[key.encode()] = w.lines

    found: dict[bytes, list[bytes]] = {key: [] for key in wanted}
    for row in subprocess.check_output(["raft-dump", r"--format=%k %d\n"]).splitlines():
        name, line = row.split(b" ", 1)
        found[name].append(line)
    for name, lines in found.items():
        if lines != wanted[name]:
            sys.exit(f"{name!r}: of {len(wanted[name])} lines: {[x[:6] for x in lines]}")
    print(f"{len(wanted)} cases, {at - 1} operations")
    assert at > 20, "the operations are not counted"


main(*sys.argv[1:])
