"""store.py - a key-value store with its member inside: KEY=VALUE sets, KEY gets

    python3 store.py data
    python3 store.py data1 1 1=127.0.0.1:7401,2=127.0.0.1:7402,3=127.0.0.1:7403
"""

import sys

import raftkit


def serve(client: raftkit.Client) -> None:
    for line in sys.stdin.buffer:
        name, equals, value = line.rstrip(b"\r\n").partition(b"=")
        key = name.decode(errors="surrogateescape")
        if equals:
            client.append(value, key=key)
            answer = b"ok"
        else:
            entry = client.get(key)
            answer = entry.data if entry else b"(none)"
        sys.stdout.buffer.write(answer + b"\n")
        sys.stdout.buffer.flush()


def main() -> None:
    args = sys.argv[1:]
    if len(args) == 1:
        # Port 0 is any free port.
        member = raftkit.Member(args[0], listen="127.0.0.1:0")
    elif len(args) == 3 and args[1].isdigit():
        member = raftkit.Member(args[0], int(args[1]), members=args[2])
    else:
        raise raftkit.UsageError("usage: store.py DIR [ID MEMBERS]")
    # Without a timeout, calls wait until a majority is up.
    with member, raftkit.Client(member.url, timeout=0) as client:
        serve(client)


try:
    main()
except raftkit.Error as error:
    print(error, file=sys.stderr)
    sys.exit(error.code)
