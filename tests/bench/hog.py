"""hog.py - one client that does many costly things at once, within all limits

usage: hog.py URL get COUNT PATH SECONDS   ask, and read only the status
       hog.py URL post COUNT PATH BODY     send bodies of up to 16 MB; see BODIES
       hog.py URL put COUNT                write a key on each connection, all at once
       hog.py URL hello COUNT              begin all handshakes, then finish them

Prints how often each HTTP status came. 0 stands for no reply. With https, the
certificates are those in $HOG_TLS, or else in $RAFT_TLS. $HOG_MB replaces the
16 MB.
"""

import collections
import concurrent.futures
import os
import resource
import socket
import ssl
import sys
import time
import urllib.parse

BODY_BYTES = int(os.environ.get("HOG_MB", "16")) * 1_000_000
PATIENCE_S = 120
JSON = "application/x-ndjson"
TEXT = "text/plain"


def fields(count: int) -> bytes:
    names = b",".join(b'"f%d":%d' % (i, i) for i in range(count))
    return b'{"data":"x",' + names + b"}\n"


def repeated(line: bytes) -> bytes:
    return line * (BODY_BYTES // len(line))


def keys(filler: bytes) -> bytes:
    line = b'{"key":"big/%s%05d","data":"x"}\n'
    return b"".join(line % (filler, i) for i in range(65536))


# The type and the text of each body.
BODIES = {
    "byte": lambda: (TEXT, b"x"),
    "entry": lambda: (TEXT, b"\1" * (8 << 20)),
    "text": lambda: (TEXT, repeated(b"x" * 249 + b"\n")),
    "controls": lambda: (TEXT, repeated(b"\1" * 999_999 + b"\n")),
    "fields": lambda: (JSON, repeated(fields(30))),
    "values": lambda: (JSON, repeated(fields(990))),
    "line": lambda: (JSON, b'{"data":"x","y":"' + b"y" * BODY_BYTES + b'"}\n'),
    "keys": lambda: (JSON, keys(b"0" * 215)),
    "accents": lambda: (JSON, keys("\u00e9".encode() * 107)),
}


class Hog:
    def __init__(self, url: str) -> None:
        parts = urllib.parse.urlsplit(url)
        self.address = (parts.hostname or "", parts.port or 0)
        self.tls: ssl.SSLContext | None = None
        if parts.scheme == "https":
            files = os.environ.get("HOG_TLS") or os.environ["RAFT_TLS"]
            self.tls = ssl.create_default_context(cafile=f"{files}/ca.pem")
            self.tls.load_cert_chain(f"{files}/cert.pem", f"{files}/key.pem")

    def connect(self) -> socket.socket:
        """The handshake is left to the first request."""
        plain = socket.socket()
        plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        plain.settimeout(PATIENCE_S)
        plain.connect(self.address)
        if self.tls is None:
            return plain
        return self.tls.wrap_socket(
            plain, server_hostname=self.address[0], do_handshake_on_connect=False
        )

    def crowd(self, count: int) -> list[socket.socket]:
        """After a request, a connection may be idle for a minute."""
        sockets = []
        for _ in range(count):
            sockets.append(self.connect())
            sockets[-1].sendall(head("HEAD", "/livez"))
            sockets[-1].recv(4096)
        return sockets

    def put(self, count: int) -> list[int]:
        sockets = self.crowd(count)
        for i, one in enumerate(sockets):
            one.sendall(head("PUT", f"/v1/keys/k{i}", "Content-Length: 0\r\n"))
        return [status(one, PATIENCE_S) for one in sockets]

    def get(self, count: int, path: str, seconds: float) -> list[int]:
        sockets = self.crowd(count)
        for one in sockets:
            one.sendall(head("GET", path))
        end = time.monotonic() + seconds
        found = [status(one, end - time.monotonic()) for one in sockets]
        time.sleep(max(0, end - time.monotonic()))
        return found

    def post(self, count: int, path: str, name: str) -> list[int]:
        kind, body = BODIES[name]()
        more = f"Content-Type: {kind}\r\nContent-Length: {len(body)}\r\n"

        def send(i: int) -> int:
            """Two of each three are repeats."""
            key = f"Idempotency-Key: hog-{os.getpid()}-{i // 3}/1\r\n"
            with self.connect() as one:
                one.sendall(head("POST", path, more + key))
                one.sendall(body)
                return status(one, PATIENCE_S)

        with concurrent.futures.ThreadPoolExecutor(count) as pool:
            return list(pool.map(send, range(count))) + [send(0)]

    def hello(self, count: int) -> list[int]:
        sockets = [self.connect() for _ in range(count)]
        for one in sockets:
            assert isinstance(one, ssl.SSLSocket)
            one.setblocking(False)
            try:
                one.do_handshake()
            except ssl.SSLWantReadError:
                pass
        for one in sockets:
            one.settimeout(PATIENCE_S)
            one.sendall(head("GET", "/livez"))
        return [status(one, PATIENCE_S) for one in sockets]


def head(method: str, path: str, more: str = "") -> bytes:
    return f"{method} {path} HTTP/1.1\r\nHost: localhost\r\n{more}\r\n".encode()


def status(one: socket.socket, seconds: float) -> int:
    one.settimeout(max(seconds, 0.001))
    try:
        return int(one.recv(len("HTTP/1.1 200"))[-3:] or 0)
    except OSError:
        return 0


def main(url: str, what: str, count: str, *rest: str) -> None:
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    hog = Hog(url)
    if what == "get":
        found = hog.get(int(count), rest[0], float(rest[1]))
    elif what == "post":
        found = hog.post(int(count), *rest)
    elif what == "put":
        found = hog.put(int(count))
    else:
        found = hog.hello(int(count))
    for code, times in sorted(collections.Counter(found).items()):
        print(code, times)


if __name__ == "__main__":
    main(*sys.argv[1:])
