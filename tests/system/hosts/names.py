"""A name server that knows hostN.test as 10.9.0.N: names.py ADDRESS"""

import re
import socket
import struct
import sys

HEADER_BYTES = 12
TYPE_A = b"\0\1"


def reply_to(query: bytes) -> bytes:
    end = query.index(0, HEADER_BYTES)
    host = re.fullmatch(rb"\x05host(\d)\x04test", query[HEADER_BYTES:end])
    record = b""
    if host and query[end + 1:end + 3] == TYPE_A:
        record = struct.pack("!HHHIH4B", 0xC000 + HEADER_BYTES, 1, 1, 3600, 4,
                             10, 9, 0, int(host[1]))
    flags = 0x8180 if host else 0x8183  # No error, or no such name.
    header = query[:2] + struct.pack("!5H", flags, 1, bool(record), 0, 0)
    return header + query[HEADER_BYTES:end + 5] + record


def main() -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind((sys.argv[1], 53))
        while True:
            query, client = server.recvfrom(512)
            server.sendto(reply_to(query), client)


if __name__ == "__main__":
    main()
