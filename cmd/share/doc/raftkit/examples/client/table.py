"""table.py - keep the keys below config/ in memory, and look up each input line

    echo config/color | python3 table.py
"""

import select
from ctypes import byref, c_void_p, string_at

import rk
from rk import lib


def serve(follower: c_void_p) -> None:
    table: dict[bytes, bytes] = {}
    complete = False
    event = rk.FollowEvent()
    # select() does not see buffered input.
    stdin = open(0, "rb", buffering=0)
    stdout = open(1, "wb", buffering=0)
    fd = lib.rk_follower_fd(follower)
    while True:
        ready, _, _ = select.select([fd, 0] if complete else [fd], [], [])
        if lib.rk_follower_take(follower, byref(event)):
            if event.type == rk.FOLLOW_ENTRY:
                entry = event.entry.contents
                if entry.type == rk.ENTRY_DATA:
                    table[event.key] = string_at(entry.data, entry.len)
                else:
                    table.pop(event.key, None)
            elif event.type == rk.FOLLOW_COMPLETE:
                complete = True
            elif event.type == rk.FOLLOW_RESET:
                table.clear()
                complete = False
            elif event.type == rk.FOLLOW_END:
                raise rk.Failure(event.error.contents)
        elif 0 in ready:
            line = stdin.readline()
            if not line:
                return
            stdout.write(table.get(line.rstrip(b"\r\n"), b"(none)") + b"\n")


def main() -> None:
    options = rk.FollowerOptions(keys=rk.KeyRead(key=b"config/*", latest=True))
    client = rk.new(lib.rk_client_open_env)
    follower = rk.new(lib.rk_follower_open, client, byref(options))
    try:
        serve(follower)
    finally:
        lib.rk_follower_close(follower)
        lib.rk_client_close(client)


rk.run(main)
