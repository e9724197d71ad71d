"""supplier.py - the other end of the recipe "A web application"

It refuses an order while /mnt/refuse.ID exists, with the status that the file has, and
holds it while /mnt/hold.ID does. A redirect leads to a page that answers 200.
The files /mnt/tried and /mnt/received get a line with the id, and /mnt/links one for
each connection.
"""

import json
import os
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path


def note(name: str, value: object) -> None:
    with open(f"/mnt/{name}", "a") as file:
        file.write(f"{value}\n")


class Supplier(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def setup(self) -> None:
        super().setup()
        note("links", self.client_address[0])

    def do_POST(self) -> None:
        order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["id"]
        note("tried", order)
        while os.path.exists(f"/mnt/hold.{order}"):
            time.sleep(0.05)
        try:
            self.answer(int(Path(f"/mnt/refuse.{order}").read_text()))
        except FileNotFoundError:
            note("received", order)
            self.answer(200)

    def do_GET(self) -> None:
        self.answer(200)

    def answer(self, status: int) -> None:
        self.send_response(status)
        self.send_header("Location", "/login")
        self.send_header("Content-Length", "0")
        self.end_headers()


server = ThreadingHTTPServer(("", 9000), Supplier)
note("listening", True)
server.serve_forever()
