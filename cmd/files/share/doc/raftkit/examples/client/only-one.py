"""only-one.py - copy the input to the key `report`, one process at a time

    seq 3 | python3 only-one.py & seq 3 | python3 only-one.py
"""

import sys

import raftkit


def main() -> None:
    with raftkit.lock("report") as lock:
        for line in sys.stdin.buffer:
            # The cluster refuses this entry once the lock is lost.
            raftkit.append(line.removesuffix(b"\n"), key="report",
                           only_if=lock.condition)


try:
    main()
except raftkit.Error as error:
    print(error, file=sys.stderr)
    sys.exit(error.code)
