"""handler.py - a web handler for jobs: handler.py PORT

It appends the path and body of each POST to the file `handled`. It answers 500
while that file has no more lines than the file `failures` says, and then 204.
"""

import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        with open("handled", "ab") as handled:
            handled.write(self.path.encode() + b" " + body + b"\n")
        count = Path("handled").read_bytes().count(b"\n")
        fails = count <= int(Path("failures").read_text())
        self.send_response(500 if fails else 204)
        self.end_headers()


HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
