"""impostor.py CERT KEY END COMMAND... - run COMMAND beside a server with TLS.

The server has the port $PORT of 127.0.0.1, and answers each request as a leader
would. A reply ends with its connection; END is `notify` to send close_notify
first, or `cut`. The file `seen` gets a line for each handshake that succeeds,
with the name that the client asked for. $FLAW makes the server unusable: it
knows no `name`, has an old `protocol` or `cipher`, or trusts no `client`.
"""

import contextlib
import os
import socket
import ssl
import subprocess
import sys
import threading
import warnings

REPLY = b"HTTP/1.1 200 OK\r\nRaft-Node: 1\r\n\r\nyes\n"


def serve(listener: socket.socket, tls: ssl.SSLContext, end: str) -> None:
    names: list[str | None] = []
    tls.sni_callback = tls.sni_callback or (lambda _s, name, _c: names.append(name))
    while True:
        plain = listener.accept()[0]
        with contextlib.suppress(OSError), tls.wrap_socket(plain, True) as client:
            with open("seen", "a") as seen:
                print(names[-1], file=seen)
            client.recv(65536)
            client.sendall(REPLY)
            if end == "notify":
                client.unwrap()


def add_flaw(tls: ssl.SSLContext, flaw: str | None) -> None:
    if flaw == "name":
        tls.sni_callback = lambda *_: ssl.ALERT_DESCRIPTION_UNRECOGNIZED_NAME
    elif flaw == "protocol":
        warnings.simplefilter("ignore", DeprecationWarning)
        tls.minimum_version = tls.maximum_version = ssl.TLSVersion.TLSv1_1
    elif flaw == "cipher":
        tls.maximum_version = ssl.TLSVersion.TLSv1_2
        tls.set_ciphers("ECDHE-ECDSA-AES128-SHA256")
    elif flaw == "client":
        tls.verify_mode = ssl.CERT_REQUIRED


def main(cert: str, key: str, end: str, *command: str) -> int:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    if os.environ.get("TLS12"):
        tls.maximum_version = ssl.TLSVersion.TLSv1_2
    tls.set_ciphers("DEFAULT:@SECLEVEL=0")
    add_flaw(tls, os.environ.get("FLAW"))
    tls.load_cert_chain(cert, key)
    listener = socket.create_server(("127.0.0.1", int(os.environ["PORT"])))
    threading.Thread(target=serve, args=(listener, tls, end), daemon=True).start()
    return subprocess.call(command)


sys.exit(main(*sys.argv[1:]))
