"""balancer.py PORT MEMBER... - pass each GET to the next member; 502 if that is down."""

import http.client
import http.server
import itertools
import sys

MEMBERS = itertools.cycle(sys.argv[2:])


class Balancer(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        member = http.client.HTTPConnection(next(MEMBERS))
        try:
            member.request("GET", self.path, headers=dict(self.headers))
            reply = member.getresponse()
        except OSError:
            self.send_error(502)
            return
        self.send_response_only(reply.status)
        for name, value in reply.getheaders():
            self.send_header(name, value)
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(reply.read())


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Balancer).serve_forever()
