"""voter.py PORT IDENTITY - stand in for a member: grant every vote, and store no entry.

IDENTITY is the identity.json of that member.
"""

import http.server
import json
import pathlib
import sys

INCARNATION = json.loads(pathlib.Path(sys.argv[2]).read_text())["incarnation"]
ECHOED = ("cluster", "protocol", "knows", "term", "stream", "request", "pre")


class Voter(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path != "/v1/peer/vote":
            self.send_error(503)
            return
        vote = json.loads(body)
        reply = {name: vote[name] for name in ECHOED}
        reply.update({"from": vote["to"], "to": vote["from"], "incarnation": INCARNATION})
        text = json.dumps({**reply, "type": "vote-reply", "granted": True}).encode() + b"\n"
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Voter).serve_forever()
