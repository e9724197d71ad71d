#!/usr/bin/env python3
"""sweep.py - send wrong values to the parameters and fields of all routes, at each member.

Usage: sweep.py [--seed=N] [--tls=DIR] [--only=certificates|limited|machine] URL...

Each request must get a well-formed reply, and none may get status 500. The names come from the
table of routes; the tables here only add valid values, so that a request gets further. With
--seed, each name gets one wrong value at each member, and not all of them.
"""

import argparse
import collections
import concurrent.futures
import http.client
import itertools
import json
import pathlib
import random
import socket
import ssl
import sys
import urllib.parse
from typing import Any, Callable, Iterator, NamedTuple, Optional

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tools"))
import routes  # noqa: E402

# As they are sent in a target. None is the id of a member.
WRONG = ["", "x", "-1", "9" * 30, "0", "1.5", "1e9", "+1", "%201", "9007199254740991",
         "9007199254740992", "18446744073709551615", "-9223372036854775808", "4294967296",
         "99999999999d", "0s", "9999-99-99T99:99:99Z", "0000-01-01T00:00:00Z", "*", "**/*",
         ",", "=", "==1", "@", "/", "a%0Ab", "%0D%0AX:%20y", "%FF%FE", "%C3", "%00", "%",
         "%25s%25n", "%22%5C", "%3Cb%3E", "x" * 256, "%C3%A9" * 300, "1," * 1500]

# As JSON. None is a host name, which a member might look up.
WRONG_JSON = ['null', 'true', '-1', '0', '1.5', '1e400', '9007199254740991',
              '9007199254740992', '9' * 30, '""', '"? ?"', '"\\u0000"', '"\\ud800"',
              '"<b>\\n\\u001b"', '"%s"' % ("? " * 3000), '"%s"' % ("\\u00e9 " * 300), '[]',
              '[[]]', '[null,-1,"? ?"]', '{}', '{"":null}', '[' * 3000 + ']' * 3000]

WRONG_BODIES = [b"", b"\n", b"x", b"{", b"{}", b"[]", b"null", b"7", b'"x"', b"{}{}", b"\0",
                b"\xff\xfe", b"\xef\xbb\xbf", b"a=1&b=2", b"x" * 70000]

# What stands for the name in braces of a path; k1 for any other.
IN_PATH = {"/v1/log/{index}": "5", "/v1/members/{id}": "9", "/v1/snapshots/{id}": "latest"}

# The parameters that a route needs. No request may change the voters or the leader.
QUERIES = {"DELETE /v1/keys": "if=k4=0", "POST /v1/later": "in=1s&key=k6",
           "POST /v1/keys": "key=k4", "GET /v1/query": "q=a", "PUT /v1/members": "dry_run=1",
           "POST /v1/members": "dry_run=1", "POST /v1/leader/transfer": "dry_run=1",
           "POST /v1/take/{group}": "worker=w",
           "GET /v1/peer/log": "from=1", "GET /v1/peer/history": "from=1&to=9",
           "GET /v1/peer/answers": "at=1"}

PEM = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
PATIENCE = 60  # Seconds; more than any wait of a member that nobody has asked for.

Body = dict[str, Any]


class Request(NamedTuple):
    method: str
    target: str
    body: Optional[bytes]
    type: str


def bodies_of(route: routes.Route, spare: str) -> list[Body]:
    """Valid bodies. `spare` is a URL at which nothing listens."""
    lines = [{"key": "k4", "data": "a"}, {"key": "k4", "data_base64": "YQ=="},
             {"key": "k5", "type": "delete"}]
    bodies: dict[str, list[Body]] = {
        "POST /v1/log": [{"data": "a"}, {"data_base64": "YQ=="}],
        "POST /v1/keys": lines,
        "POST /v1/later": lines,
        "LOCK /v1/keys/{key}": [{"ID": "7f3a", "Who": "ann"}],
        "UNLOCK /v1/keys/{key}": [{"ID": "7f3a", "Who": "ann"}],
        "POST /v1/members": [{"id": 9, "url": spare, "role": "learner", "knows": 7,
                              "incarnation": "0123456789abcdef"}],
        "PUT /v1/members": [{"members": {"9": spare}}],
        "PUT /v1/members/{id}": [{"role": "learner"}],
        "POST /v1/leader/transfer": [{"to": 9}],
        "POST /v1/forget": [{"before_index": 2}, {"before_time": "2020-01-01T00:00:00Z"},
                            {"keep_bytes": 1 << 40}, {"keep_ms": 1 << 40}, {"erase": [7, 9]}],
        "POST /v1/invitations": [{"id": 9, "address": spare}, {"any_member": True},
                                 {"client": "c", "scope": "read", "keys": ["k*"]}],
        "POST /v1/join": [{"secret": "00" * 16, "request": PEM, "address": spare}],
        "POST /v1/certificate": [{"request": PEM, "cert": PEM}],
        "POST /v1/renewal": [{"request": PEM, "cert": PEM}],
        "POST /v1/ids": [{"next": 9}],
    }
    return bodies.get("%s %s" % route[:2], [{}])


def with_field(body: Body, name: str, value: str) -> bytes:
    return json.dumps({**body, name: "<value>"}).replace('"<value>"', value).encode()


def cases_of(route: routes.Route, spare: str) -> Iterator[list[Request]]:
    """Yield a list of requests for each place where a wrong value can stand."""
    stem, brace, _ = route.path.partition("{")
    path = stem + IN_PATH.get(route.path, "k1") if brace else stem
    query = QUERIES.get("%s %s" % route[:2], "")
    bodies = bodies_of(route, spare)
    has_lines = route.path in ("/v1/log", "/v1/keys", "/v1/later")

    def request(path: str = path, first: Optional[dict[str, str]] = None,
                body: Optional[bytes] = None) -> Request:
        """A route refuses a second value of a parameter."""
        pairs = dict(pair.split("=", 1) for pair in query.split("&") if pair)
        pairs.update(first or {})
        text = "&".join("%s=%s" % pair for pair in pairs.items())
        kind = "application/x-ndjson" if has_lines and body is not None else "text/plain"
        if body is None and route.method not in ("GET", "DELETE"):
            body = json.dumps(bodies[0]).encode()
        return Request(route.method, path + "?" * bool(text) + text, body, kind)

    yield [request()]
    if brace:
        yield [request(path=stem + value) for value in WRONG]
    for name in route.parameters:
        yield [request(first={name: value}) for value in WRONG]
    for name in route.fields:
        valid = next((body for body in bodies if name in body), bodies[0])
        yield [request(body=with_field(valid, name, value)) for value in WRONG_JSON]
    if route.method != "GET":
        yield [request(body=body) for body in WRONG_BODIES]


def judge(reply: http.client.HTTPResponse, body: bytes) -> Optional[str]:
    """What is wrong with a reply, or None."""
    if reply.status == 500:
        return "status 500: %r" % body[:200]
    if "x" in reply.headers:
        return "a value has become a header"
    if reply.headers.get("Content-Type", "").endswith(("/json", "+json")):
        try:
            json.loads(body.decode())
        except ValueError:
            return "status %d with malformed JSON" % reply.status
    return None


def ask(connection: http.client.HTTPConnection, request: Request) -> tuple[str, Optional[str]]:
    """Return the status, and what is wrong. Hang up on a reply that need not come or end."""
    asked = urllib.parse.parse_qs(request.target.partition("?")[2], keep_blank_values=True)
    connection.request(request.method, request.target, request.body,
                       {"Content-Type": request.type})
    if "wait" in asked:
        connection.sock.settimeout(0.2)
    try:
        reply = connection.getresponse()
        body = b"" if "follow" in asked and reply.chunked else reply.read()
        return str(reply.status), judge(reply, body)
    except socket.timeout:
        if "wait" not in asked:
            raise
        return "waits", None
    finally:
        if "wait" in asked or "follow" in asked:
            connection.close()


def sweep(url: str, requests: list[Request],
          context: Optional[ssl.SSLContext]) -> tuple[list[str], Optional[str]]:
    """Send the requests until one shows a fault. Return their statuses, and that fault."""
    address = urllib.parse.urlsplit(url).netloc
    connection = (http.client.HTTPSConnection(address, timeout=PATIENCE, context=context)
                  if context else http.client.HTTPConnection(address, timeout=PATIENCE))
    statuses = []
    for request in requests:
        try:
            status, fault = ask(connection, request)
        except (OSError, http.client.HTTPException) as error:
            status, fault = "broken", "no proper reply: %r" % error
        statuses.append(status)
        if fault:
            return statuses, "%s %s%.200s %.200r: %s" % (
                request.method, url, request.target, request.body, fault)
    connection.close()
    return statuses, None


def tls_context(directory: str) -> ssl.SSLContext:
    context = ssl.create_default_context(cafile=directory + "/ca.pem")
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.load_cert_chain(directory + "/cert.pem", directory + "/key.pem")
    return context


ONLY: dict[Optional[str], Callable[[routes.Route], bool]] = {
    None: lambda route: True,
    "certificates": lambda route: route.source.startswith("member/certs/"),
    "limited": lambda route: route.is_for_limited,
    "machine": lambda route: route.source.startswith(
        ("member/api/query", "member/feed/", "member/snapshots/")),
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--seed", type=int)
    parser.add_argument("--tls", type=tls_context)
    parser.add_argument("--only", choices=ONLY)
    parser.add_argument("urls", nargs="+")
    options = parser.parse_args()
    rng = random.Random(options.seed)
    with socket.socket() as spare, concurrent.futures.ThreadPoolExecutor(12) as pool:
        spare.bind(("127.0.0.1", 0))
        jobs = []
        for route, url in itertools.product(filter(ONLY[options.only], routes.read()),
                                            options.urls):
            cases = cases_of(route, "http://%s:%d" % spare.getsockname())
            requests = [request for case in cases
                        for request in (case if options.seed is None else [rng.choice(case)])]
            jobs.append(pool.submit(sweep, url, requests, options.tls))
        results = [job.result() for job in jobs]
    counts = collections.Counter(status for statuses, _ in results for status in statuses)
    faults = [fault for _, fault in results if fault]
    print("%d requests:" % sum(counts.values()),
          *sorted("%s:%d" % count for count in counts.items()))
    for fault in faults:
        print(fault)
    return 1 if faults or not counts["200"] else 0


if __name__ == "__main__":
    sys.exit(main())
