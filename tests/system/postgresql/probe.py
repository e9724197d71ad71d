#!/usr/bin/python3
"""probe.py - write to this host's PostgreSQL ten times a second

For each accepted write it appends a line to FILE: when it began, when it ended, the
server's timeline, and the host. It does not wait for a standby, which would hide a
second primary.
"""

import socket
import sys
import time

import psycopg2

WRITE = """SELECT txid_current(), left(pg_walfile_name(pg_current_wal_lsn()), 8)
           WHERE NOT pg_is_in_recovery()"""


def probe(path: str) -> None:
    connection = psycopg2.connect(
        "host=localhost user=postgres password=secret2",
        options="-c synchronous_commit=off")
    connection.autocommit = True
    while True:
        began = time.monotonic()
        with connection.cursor() as cursor:
            cursor.execute(WRITE)
            row = cursor.fetchone()
        if row:
            with open(path, "a", encoding="utf-8") as file:
                file.write(f"{began} {time.monotonic()} {int(row[1], 16)} "
                           f"{socket.gethostname()}\n")
        time.sleep(0.1)


while True:
    try:
        probe(sys.argv[1])
    except psycopg2.Error:
        time.sleep(0.5)
