"""table.py - keep the keys below config/ in memory, and look up each input line

    echo config/color | python3 table.py
"""

import select
import sys

import raftkit


def main() -> None:
    # select() does not see buffered input.
    stdin = open(0, "rb", buffering=0)
    stdout = open(1, "wb", buffering=0)
    with raftkit.table("config/*") as table:
        while True:
            ready, _, _ = select.select([table.fileno(), stdin.fileno()], [], [])
            table.update()
            if stdin.fileno() not in ready:
                continue
            line = stdin.readline()
            if not line:
                return
            entry = table.get(line.rstrip(b"\r\n").decode(errors="replace"))
            stdout.write((entry.data if entry else b"(none)") + b"\n")


try:
    main()
except raftkit.Error as error:
    print(error, file=sys.stderr)
    sys.exit(error.code)
