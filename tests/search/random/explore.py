"""Run the random unit tests with new seeds: explore.py SECONDS SEED PROGRAM...

Prints TAP, with one line for each random test, and a tally.
"""

import json
import os
import random
import re
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

RUN_TEST = Path(__file__).parents[2] / "tools" / "run-test.sh"
# On a disk, the tests of the store would spend nearly all their time in syncs.
TMPFS = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
# unit_seed() prints this, and only a program that may call it contains it.
SEED_LINE = "# SEED="
RESULT = re.compile(r"(?:not )?ok \d+ - (\S+)")


@dataclass
class Test:
    program: Path
    name: str
    seconds: float = 0
    seeds: int = 0
    failure: str = ""


def run(program: Path, only: str, seed: int,
        sample: str = "") -> subprocess.CompletedProcess[str]:
    with tempfile.TemporaryDirectory(prefix="rk", dir=TMPFS) as tmpdir:
        return subprocess.run(
            ["sh", RUN_TEST, program], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, errors="replace", check=False,
            env={**os.environ, "TMPDIR": tmpdir, "ONLY": only, "SEED": str(seed),
                 "SAMPLE": sample})


def describe(output: str, command: str) -> str:
    return f"{output.rstrip()}\nagain: {command}"


def names_with_a_seed(output: str) -> list[str]:
    names = []
    has_seed = False
    for line in output.splitlines():
        has_seed |= line.startswith(SEED_LINE)
        if result := RESULT.fullmatch(line):
            if has_seed:
                names.append(result[1])
            has_seed = False
    return names


def find_tests(program: Path, seed: int) -> list[Test]:
    """One sampled run shows which tests take a seed. A file keeps their names."""
    if SEED_LINE.encode() not in program.read_bytes():
        return []
    known = program.with_suffix(".random")
    if not known.exists() or known.stat().st_mtime < program.stat().st_mtime:
        done = run(program, "*", seed, sample=str(seed))
        if done.returncode != 0:
            again = f"SEED={seed} SAMPLE={seed} {program}"
            return [Test(program, "*", failure=describe(done.stdout, again))]
        # Other lanes of a soak may read the file meanwhile.
        new = program.with_suffix(f".{os.getpid()}")
        new.write_text("\n".join(names_with_a_seed(done.stdout)))
        new.replace(known)
    return [Test(program, name) for name in known.read_text().split()]


def try_seed(test: Test, seed: int) -> None:
    began = time.monotonic()
    done = run(test.program, test.name, seed)
    test.seconds += time.monotonic() - began
    test.seeds += 1
    if done.returncode != 0 or test.name not in names_with_a_seed(done.stdout):
        test.failure = describe(done.stdout, f"SEED={seed} ONLY={test.name} {test.program}")


def explore(tests: list[Test], seconds: int, seeds: random.Random) -> None:
    """The test that has had the least time is next. One that has failed is out."""
    end = time.monotonic() + seconds
    while passing := [test for test in tests if not test.failure]:
        test = min(passing, key=lambda test: test.seconds)
        if test.seeds > 0 and time.monotonic() >= end:
            break
        try_seed(test, seeds.getrandbits(63))


def main() -> int:
    seconds, seed = int(sys.argv[1]), int(sys.argv[2])
    print(f"{SEED_LINE}{seed}", flush=True)
    began = time.monotonic()
    tests = [test for program in sys.argv[3:] for test in find_tests(Path(program), seed)]
    explore(tests, seconds, random.Random(seed))
    for number, test in enumerate(tests, 1):
        verdict = "not ok" if test.failure else "ok"
        print(f"{verdict} {number} - {test.program.name} {test.name}: {test.seeds} seeds")
        for line in test.failure.splitlines():
            print(f"# {line}")
    failures = sum(bool(test.failure) for test in tests)
    print(f"1..{len(tests)}")
    print("# tally", json.dumps({
        "kind": "random-unit-tests", "seconds": round(time.monotonic() - began),
        "failures": failures, "counts": {"seeds": sum(test.seeds for test in tests)}}))
    return int(failures > 0 or not tests)


if __name__ == "__main__":
    sys.exit(main())
