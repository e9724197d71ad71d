#!/usr/bin/env python3
"""limited.py - a client that is limited to web/* never gets a byte of another's entry.

Usage: limited.py --seed=N --episodes=N --admin=DIR --limited=DIR URL...

Each episode has a new group below web/, and a few entries of other keys whose data, keys and
messages all contain SECRET. An administrator and the limited client take random turns. The
administrator runs the group on those entries, changes its keys, and forgets old entries. The
client writes the group's keys, works for the group, and sends random requests to every route.
Then the client reads all that it can. No reply may contain the secret, in any encoding.
"""

import argparse
import base64
import collections
import http.client
import json
import pathlib
import random
import ssl
import sys
import urllib.parse
from collections.abc import Callable
from typing import Any, NamedTuple

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tools"))
import routes  # noqa: E402

SECRET = "SECRET"
OWN = "own-data"
# Six bytes are eight in base64, so a run of secrets contains one of these.
FORMS = [SECRET.encode(), *(base64.b64encode((SECRET * 2)[i:i + 6].encode()) for i in range(3))]
TURNS = 14
STATES = ["failed", "waiting", "failed,waiting", "cancelled", "queued,running"]
PATIENCE_S = 120


class Reply(NamedTuple):
    status: int
    text: bytes  # With the headers.
    body: bytes

    def first(self) -> Any:
        return json.loads(self.body.partition(b"\n")[0])


class Client:
    """One connection to each member, and the requests of this episode in `trail`."""

    def __init__(self, tls: pathlib.Path, urls: list[str], trail: list[str]) -> None:
        context = ssl.create_default_context(cafile=tls / "ca.pem")
        context.load_cert_chain(tls / "cert.pem", tls / "key.pem")
        self.connections = [
            http.client.HTTPSConnection(urllib.parse.urlsplit(url).netloc, context=context,
                                        timeout=PATIENCE_S) for url in urls]
        self.name, self.trail = tls.name, trail
        self.member = 0

    def ask(self, method: str, target: str, body: str | bytes = b"") -> Reply:
        connection = self.connections[self.member % len(self.connections)]
        connection.request(method, target, body if method != "GET" else None)
        reply = connection.getresponse()
        data = reply.read()
        self.trail.append(f"{self.name}: {method} {target} {body[:90]!r}: {reply.status}")
        return Reply(reply.status, str(reply.headers).encode() + data, data)


class Violation(Exception):
    pass


class Episode:
    """A group, the entries that matter to it, and the turns of both actors."""

    def __init__(self, number: int, prng: random.Random, admin: Client, limited: Client,
                 seen: collections.Counter[str]) -> None:
        self.prng, self.admin, self.limited, self.seen = prng, admin, limited, seen
        self.group, self.own_key, self.other_key = f"web/g{number}", f"web/{number}", f"db/{number}"
        self.first = self.append_other()
        self.others = [self.first, self.append_other()]
        self.owns = [int(admin.ask("PUT", f"/v1/keys/{self.own_key}", OWN).body)]

    def ask(self, method: str, target: str, body: str | bytes = b"") -> Reply:
        """Send a request of the limited client, and judge the reply."""
        reply = self.limited.ask(method, target, body)
        for line in reply.text.splitlines():
            if any(form in line for form in FORMS):
                raise Violation(f"the reply has the secret: {line[:600]!r}")
        if OWN.encode() in reply.body:
            self.seen[target.split("/")[2].partition("?")[0]] += 1
        return reply

    def index(self) -> int:
        return self.prng.choice(self.others * 2 + self.owns)

    def job_key(self, index: int) -> str:
        return self.prng.choice([f"{self.group}/failed/{index}", f"@each-job/{self.group}/{index}",
                                 f"@each-retry/{self.group}/{index}",
                                 f"@run/each/{self.group}/{index}"])

    def work(self, ask: Callable[..., Reply], key: str) -> None:
        """Join the group, take some jobs, end each with its line as output and message, and leave."""
        options = self.prng.choice(["", "&tries=2&backoff=1ms", "&tries=2&backoff=1h"])
        joined = ask("POST", f"/v1/workers/{self.group}?key={key}&from={self.first}&skip{options}"
                     + "&new_key" * (self.prng.random() < 0.7))
        if joined.status != 200:
            return
        take = f"/v1/take/{self.group}?worker={joined.first()['worker']}"
        taken = ask("POST", f"{take}&most={self.prng.randint(1, 3)}")
        end = self.prng.choice(["status", "status", "no_retry", "done", "returned"])
        for line in taken.body.splitlines()[1:]:
            key = f"@run/each/{self.group}/{json.loads(line)['index']}"
            head = json.dumps({"end": "done", "stdout": len(line)})
            ask("PUT", f"/v1/keys/{key}?reserved", head.encode() + b"\n" + line)
            if self.prng.random() < 0.8:
                ask("DELETE", f"/v1/keys/{key}?reserved")
        ask("POST", f"{take}&leave", "\n".join(
            json.dumps({"claim": taken.first()["claim"], "index": json.loads(line)["index"],
                        "end": end, "number": 1, "message": line.decode()})
            for line in taken.body.splitlines()[1:]))

    def change(self, ask: Callable[..., Reply]) -> None:
        ask("POST", f"/v1/jobs/{self.group}?" + self.prng.choice([
            f"do=cancel&index={self.index()}", "do=cancel&state=failed,waiting",
            "do=retry&state=failed,waiting"]))

    # ---- the administrator ----

    def append_other(self) -> int:
        data = self.prng.choice([b"", b"\xff"]) + SECRET.encode() * 3
        return int(self.admin.ask("PUT", f"/v1/keys/{self.other_key}/{SECRET}", data).body)

    def admin_appends(self) -> None:
        target = self.prng.choice(["/v1/log", f"/v1/later?in=1d&key={self.other_key}/{SECRET}",
                                   f"/v1/later?in=1ms&key={self.other_key}/{SECRET}"])
        self.others.append(int(self.admin.ask("POST", target, SECRET).body))

    def admin_works(self) -> None:
        self.work(self.admin.ask, f"{self.other_key}/*")

    def admin_changes_keys(self) -> None:
        joined = self.admin.ask("POST", f"/v1/workers/{self.group}?key={self.own_key}&new_key")
        if joined.status == 200:
            self.admin.ask("POST", f"/v1/take/{self.group}?worker={joined.first()['worker']}&leave")

    def admin_changes(self) -> None:
        self.change(self.admin.ask)

    def admin_forgets(self) -> None:
        self.admin.ask("POST", "/v1/forget",
                       json.dumps({"before_index": self.owns[0], "force": True}))

    # ---- the limited client ----

    def works(self) -> None:
        self.work(self.ask, self.prng.choice([self.own_key] * 3 + [f"{self.group}/failed/*"]))

    def changes(self) -> None:
        self.change(self.ask)

    def removes(self) -> None:
        self.ask("POST", f"/v1/jobs/{self.group}?do=remove&force")

    def write(self, key: str, data: str) -> Reply:
        method, target = self.prng.choice(
            [("PUT", f"/v1/keys/{key}?reserved")] * 3
            + [("POST", f"/v1/keys?reserved&key={key}"),
               ("POST", f"/v1/later?reserved&in=1ms&key={key}")])
        return self.ask(method, target, data)

    def writes_failed_key(self) -> None:
        self.write(f"{self.group}/failed/{self.index()}", OWN)

    def writes_keys_of_leader(self) -> None:
        """Write a selection, and with it a head or the keys of a job, in either format."""
        n, group = self.index(), self.group
        state = self.prng.choice([" waits", " waits", " aside", " cancelled", ""])
        record = f"status 1 failed=1 lost=0 stopped=0 retry=0 time=1{state}\n\nh\n{self.own_key}\n"
        selection = self.prng.choice([self.own_key, f"{self.other_key}/*"])
        writes = self.prng.sample([
            (f"@each/{group}", self.prng.choice([f"{n} next={n + 1} known=0\n{n}:{n}\n",
                                                 f"{n} next={n + 1} {n}:{n}@0"])),
            (f"@each-job/{group}/{n}", record), (f"@each-retry/{group}/{n}", OWN),
            (f"@each/@workers/{group}/w", "h 1")], self.prng.randint(1, 2))
        for key, data in [(f"@each-selection/{group}", f"-k {selection}"), *writes]:
            self.seen["forged"] += self.write(key, data).status == 200

    def deletes(self) -> None:
        self.ask("DELETE", f"/v1/keys/{self.job_key(self.index())}?reserved")

    def value_of(self, name: str) -> str:
        """A value that a parameter, or a name in a path, may well have."""
        key = self.prng.choice([self.own_key, self.job_key(self.index()), f"{self.group}/failed/*",
                                "@kept", "@later/*", "@each-job/*", "@run/*", "*",
                                self.other_key + "/*"])
        values = {"key": key, "prefix": key.rstrip("*"), "group": self.group, "type": "all",
                  "state": self.prng.choice(STATES), "do": self.prng.choice(["cancel", "retry"]),
                  "level": "stale", "wait": "1ms", "in": "1ms", "ttl": "3s", "split": "lines",
                  "if": f"{key}={self.index()}", "limit": "50", "by": "*"}
        is_index = name in ("index", "from", "to", "after", "before", "seen", "kept")
        return values.get(name, str(self.index()) if is_index else "1")

    def asks_at_random(self) -> None:
        route = self.prng.choice(ROUTES + [r for r in ROUTES if r.is_for_limited] * 2)
        stem, brace, name = route.path.partition("{")
        # A stream would not end, and a lease would keep the group from changing.
        names = [p for p in route.parameters if p != "follow" and self.prng.random() < 0.25]
        if stem == "/v1/workers/":
            stem += "web/other/"
        self.ask(route.method, stem + (self.value_of(name[:-1]) if brace else "") + "?"
                 + "&".join(f"{p}={self.value_of(p)}" for p in names))

    def reads_all(self) -> None:
        for query in ["all", "keys", "keys&prefix=@", "keys&prefix=@later/"]:
            self.ask("GET", f"/v1/log?from={self.first}&kept={1 << 40}&{query}")
        for prefix in [self.group, f"@each-job/{self.group}", f"@each-retry/{self.group}",
                       f"@run/each/{self.group}"]:
            self.ask("GET", f"/v1/keys?prefix={prefix}/")
        for query in ["", "brief", "state=failed", "state=waiting", "state=failed,waiting&brief"]:
            self.ask("GET", f"/v1/jobs/{self.group}?{query}")
        for index in self.others + self.owns:
            self.ask("GET", f"/v1/jobs/{self.group}?index={index}")
            self.ask("GET", f"/v1/jobs/{self.group}?index={index}&seen={1 << 40}")
            self.ask("GET", f"/v1/log/{index}")
            self.ask("GET", f"/v1/keys/{self.job_key(index)}")

    def run(self) -> None:
        turns = {self.admin_appends: 1, self.admin_works: 4, self.admin_changes_keys: 3,
                 self.admin_changes: 1, self.admin_forgets: 0.3, self.works: 4, self.changes: 4,
                 self.removes: 0.5, self.writes_failed_key: 3, self.writes_keys_of_leader: 2,
                 self.deletes: 1, self.asks_at_random: 6, self.reads_all: 1}
        for turn in self.prng.choices(list(turns), list(turns.values()), k=TURNS):
            self.limited.member = self.prng.randrange(100)
            turn()
        self.reads_all()


ROUTES = list(routes.read())


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--seed", type=int, required=True)
    parser.add_argument("--episodes", type=int, required=True)
    parser.add_argument("--admin", type=pathlib.Path, required=True)
    parser.add_argument("--limited", type=pathlib.Path, required=True)
    parser.add_argument("urls", nargs="+")
    args = parser.parse_args()
    trail: list[str] = []
    admin, limited = (Client(tls, args.urls, trail) for tls in (args.admin, args.limited))
    seen: collections.Counter[str] = collections.Counter()
    for number in range(args.episodes):
        trail.clear()
        try:
            Episode(number, random.Random(f"{args.seed}/{number}"), admin, limited, seen).run()
        except Violation as violation:
            print(*(line for line in trail[:-1] if ": GET " not in line), trail[-1], sep="\n")
            print(f"SEED={args.seed}, episode {number}: {violation}")
            return 1
    print(f"SEED={args.seed}: {dict(seen)}")
    if seen["forged"] > 0:
        print("the client has written keys that only the leader may write")
        return 1
    # Members that refused everything would keep the secret, too.
    return 0 if all(seen[route] > 0 for route in ("take", "jobs", "keys", "log")) else 1


if __name__ == "__main__":
    sys.exit(main())
