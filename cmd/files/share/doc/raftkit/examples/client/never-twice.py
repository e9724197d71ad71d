"""never-twice.py - append invoices 1 to N, each once, however often it is run

    python3 never-twice.py 1000
"""

import sys

import raftkit


def main() -> None:
    count = int(sys.argv[1]) if len(sys.argv) > 1 else 10
    for n in range(raftkit.last_seq("invoices") + 1, count + 1):
        raftkit.append(f"invoice {n}", session="invoices", seq=n)


try:
    main()
except raftkit.Error as error:
    print(error, file=sys.stderr)
    sys.exit(error.code)
