"""gateway.py PORT MEMBER STATUS - pass POST on to a member, and answer GET with STATUS."""

import http.client
import http.server
import sys


class Gateway(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_error(int(sys.argv[3]))

    def do_POST(self) -> None:
        member = http.client.HTTPConnection(sys.argv[2])
        body = self.rfile.read(int(self.headers["Content-Length"]))
        del self.headers["Raft-Wait-Ms"]
        member.request("POST", self.path, body, dict(self.headers))
        reply = member.getresponse()
        self.send_response(reply.status)
        for name, value in reply.getheaders():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(reply.read())


http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Gateway).serve_forever()
