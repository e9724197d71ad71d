"""impostor.py CERT KEY END COMMAND... - run COMMAND beside a server with TLS.

The server has the port $PORT of 127.0.0.1, and answers each request as a leader
would. A reply ends with its connection; END is `notify` to send close_notify
first, or `cut`. The file `seen` gets a line for each handshake that succeeds,
with the name that the client asked for.
"""

import contextlib
import os
import socket
import ssl
import subprocess
import sys
import threading

REPLY = b"HTTP/1.1 200 OK\r\nRaft-Node: 1\r\n\r\nyes\n"


def serve(listener: socket.socket, tls: ssl.SSLContext, end: str) -> None:
    names: list[str | None] = []
    tls.sni_callback = lambda _socket, name, _context: names.append(name)
    while True:
        plain = listener.accept()[0]
        with contextlib.suppress(OSError), tls.wrap_socket(plain, True) as client:
            with open("seen", "a") as seen:
                print(names[-1], file=seen)
            client.recv(65536)
            client.sendall(REPLY)
            if end == "notify":
                client.unwrap()


def main(cert: str, key: str, end: str, *command: str) -> int:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    if os.environ.get("TLS12"):
        tls.maximum_version = ssl.TLSVersion.TLSv1_2
    tls.set_ciphers("DEFAULT:@SECLEVEL=0")
    tls.load_cert_chain(cert, key)
    listener = socket.create_server(("127.0.0.1", int(os.environ["PORT"])))
    threading.Thread(target=serve, args=(listener, tls, end), daemon=True).start()
    return subprocess.call(command)


sys.exit(main(*sys.argv[1:]))
