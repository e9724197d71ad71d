"""ship.py - time lines from a file through raft-ship -f to raft-each

usage: ship.py DIRECTORY rate|delay <LINES

For the rate, all lines are written to a file in DIRECTORY at once. For the
delay, the first 5,000 are written at 1,000 a second. Prints a sample as JSON.
"""

import json
import signal
import statistics
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import IO

SHIP = "raft-ship -f -k logs/web1 --state=state access.log"
EACH = "raft-each -k logs/web1 -g all --batch=10000 -- cat"
LIMIT_S = 300

Sample = dict[str, object]


def write(log: IO[bytes], pieces: list[bytes]) -> list[float]:
    """Write a piece each millisecond, and return when each was written."""
    start, times = time.monotonic(), []
    for i, piece in enumerate(pieces):
        time.sleep(max(0, start + i / 1000 - time.monotonic()))
        times.append(time.monotonic())
        log.write(piece)
        log.flush()
    return times


def transit_seconds(log: IO[bytes], output: IO[bytes],
                    pieces: list[bytes]) -> list[float]:
    """Return how long each piece takes from the log to the output."""
    with ThreadPoolExecutor() as pool:
        written, arrived = pool.submit(write, log, pieces), []
        for piece in pieces:
            if output.read(len(piece)) != piece:
                sys.exit("ship.py: the output differs from the input")
            arrived.append(time.monotonic())
    return [end - start for start, end in zip(written.result(), arrived)]


def rate(log: IO[bytes], output: IO[bytes], lines: list[bytes]) -> Sample:
    [seconds] = transit_seconds(log, output, [b"".join(lines)])
    return {"unit": "entries/s", "value": len(lines) / seconds}


def delay(log: IO[bytes], output: IO[bytes], lines: list[bytes]) -> Sample:
    seconds = transit_seconds(log, output, lines[:5000])
    ms = [s * 1000 for s in statistics.quantiles(seconds, n=100)]
    return {"unit": "ms", "value": ms[49], "p50_ms": ms[49], "p99_ms": ms[98]}


def main() -> None:
    directory, measure = sys.argv[1], {"rate": rate, "delay": delay}[sys.argv[2]]
    lines = sys.stdin.buffer.readlines()
    signal.signal(signal.SIGALRM, lambda *_: sys.exit("ship.py: timed out"))
    signal.alarm(LIMIT_S)
    with (open(f"{directory}/access.log", "wb") as log,
          subprocess.Popen(SHIP.split(), cwd=directory) as ship,
          subprocess.Popen(EACH.split(), stdout=subprocess.PIPE) as each):
        assert each.stdout is not None
        try:
            transit_seconds(log, each.stdout, [b"both are connected\n"])
            print(json.dumps(measure(log, each.stdout, lines)))
        finally:
            ship.kill()
            each.kill()


if __name__ == "__main__":
    main()
