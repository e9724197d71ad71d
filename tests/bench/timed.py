"""timed.py - run commands in turns, and time each run

usage: timed.py RUNS

Each line of the input is a name and a command, in words as for a shell. A {} in
a word becomes a new number in each run. Prints a JSON line for each name, with
the medians of the processor time and of the wall time, and the least wall time.
"""

import json
import os
import shlex
import statistics
import sys
import time

NO_OUTPUT = [(os.POSIX_SPAWN_OPEN, 1, os.devnull, os.O_WRONLY, 0)]


def run(command: list[str]) -> tuple[float, float]:
    """Return the processor time, user and system, and the wall time, in ms."""
    words = [word.replace("{}", str(time.time_ns())) for word in command]
    start = time.monotonic()
    pid = os.posix_spawnp(words[0], words, os.environ, file_actions=NO_OUTPUT)
    _, status, usage = os.wait4(pid, 0)
    wall = time.monotonic() - start
    if status != 0:
        sys.exit(f"timed.py: {shlex.join(words)} failed")
    return (usage.ru_utime + usage.ru_stime) * 1000, wall * 1000


def main() -> None:
    commands = {words[0]: words[1:] for words in map(shlex.split, sys.stdin)}
    times: dict[str, list[tuple[float, float]]] = {name: [] for name in commands}
    for _ in range(int(sys.argv[1])):
        for name, command in commands.items():
            times[name].append(run(command))
    for name in commands:
        cpu, wall = zip(*times[name])
        print(json.dumps({"name": name, "cpu_ms": statistics.median(cpu),
                          "p50_ms": statistics.median(wall), "least_ms": min(wall)}))


if __name__ == "__main__":
    main()
