"""raftkit.py - keep the state of a Patroni cluster in raftkit.

Link this file into Patroni's directory `dcs`; see "PostgreSQL" in
raftkit-recipes(7). It implements AbstractDCS over raft-http(5), for Patroni
3.0.2 and for 3.3 and later.

Five rules keep a second primary from starting:

- Each write of the leader key has a condition, so one that arrives late cannot
  replace another host's key.
- An entry that this process has tried to delete is never renewed.
- A request ends at its deadline, whatever hangs.
- The primary's requests end early enough for it to step down before its lease
  expires.
- Every failure to read or renew is a DCSError: Patroni demotes on no other.

The last rule is why this file does not use the Python module raftkit. Its
library aborts when memory runs out, which would leave a primary running
without Patroni. It also starts threads during calls; see workers(). Shared
tables in the tests keep the two readers of settings and tokens in agreement.
"""

from __future__ import annotations

import base64
import contextlib
import functools
import http.client
import itertools
import json
import logging
import os
import queue
import re
import socket
import ssl
import threading
import time
import uuid
from typing import Any, Callable, Iterator, NamedTuple
from urllib.parse import quote, urlencode

from patroni import dcs
from patroni.exceptions import DCSError, PatroniFatalException

logger = logging.getLogger(__name__)

CLIENT_CONF = "/etc/raftkit/client.conf"
TLS_SETTINGS = ("tls", "cacert", "cert", "key", "token-file")
ONLY = "only="  # Before a list of endpoints: use no others.
SETTINGS = ("endpoints", "timeout", "cluster") + TLS_SETTINGS
ALIASES = {"hosts": "endpoints", "cluster-id": "cluster", "tls-key": "key",
           "token_file": "token-file"}
VARIABLES = {"endpoints": "RAFT_ENDPOINTS", "cluster": "RAFT_CLUSTER",
             "tls": "RAFT_TLS", "token-file": "RAFT_TOKEN_FILE"}
CONF_LINE = re.compile(r"""
    (?:--)? (?P<name> [\w-]+ ) \s* = \s*
    (?P<value>
        (?P<quote> ["'] ) (?: (?P=quote){2} | (?!(?P=quote)) . )* (?P=quote)
        | (?! [\s"'] ) .*? )
    (?: \s* (?(quote) | (?<= [\s=] ) ) \# .* )?""", re.VERBOSE)
ENDPOINT = re.compile(r"""
    (?: https:// | (?i: http:// ) )?
    (?: :? (?P<alone> [0-9]+ )
      | (?! [0-9]+ : ) (?P<host> [\w.-]+ | \[ [\w:.%]+ \] )
        (?: : (?P<port> [0-9]+ ) )? )
    /*""", re.VERBOSE)
BLANKS = re.compile(
    r"""[ \t\v\f"'`\\\xa0\xad\u200b\ufeff\u2018\u2019\u201c-\u201e]+""")
TOKEN = re.compile(r"(?<![^\W_])rk_(?:\s*[0-9a-f]){64}(?![^\W_])", re.ASCII)
OTHER_TOKEN = re.compile(r"(?!rk_[0-9a-f]*$)(?=.*[^\W_])[!-~]+$",
                         re.ASCII | re.MULTILINE)
END_LINE = b'{"end":true}\n'
LONGEST_WAIT_S = 30  # Of ?wait=.
LEARN_EVERY_S = 10
SPARES = 7  # Learned members that one call may ask.
SLOW_S = 1
WORKERS = 16
ATTEMPTS_AT_ONCE = 2  # Of one call at one member, as a reply may get lost.


class RaftkitError(DCSError):
    """No member gave a usable reply in time. A write may still take effect."""


@contextlib.contextmanager
def as_raftkit_error() -> Iterator[None]:
    try:
        yield
    except RaftkitError:
        raise
    except Exception as error:
        with contextlib.suppress(Exception):  # Memory may be short.
            logger.exception("raftkit: unexpected failure")
        raise RaftkitError("raftkit: unexpected failure") from error


def false_on_error(method: Callable[..., Any]) -> Callable[..., Any]:
    """For the methods from which Patroni expects no exception."""
    @functools.wraps(method)
    def guarded(*args: Any, **named: Any) -> Any:
        with contextlib.suppress(RaftkitError), as_raftkit_error():
            return method(*args, **named)
        return False
    return guarded


class Entry(NamedTuple):
    version: int  # Its index in the log.
    value: str


class Request(NamedTuple):
    method: str
    target: str
    headers: dict[str, str]
    body: bytes | None = None


class Reply(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def version(self) -> int:
        return int(self.headers["ETag"].strip('"'))


# ---- settings ----


def read_lines(path: str) -> list[str]:
    with open(path, "rb") as file:
        data = file.read()
    try:
        # It tells UTF-8 from UTF-16, with or without a byte order mark.
        text = data.decode(json.detect_encoding(data), "surrogateescape")
    except UnicodeError:
        raise ValueError(f"{path}: not a text file in UTF-8") from None
    return [line.strip() for line in re.split(r"\r\n?|\n", text)]


def read_token(path: str) -> str:
    """Follow the rules of rk_token_read()."""
    lines = (BLANKS.sub(" ", line).lstrip(" >") for line in read_lines(path))
    text = "\n".join(re.sub(r"(^| )#.*| $", "", line) for line in lines)
    match = TOKEN.search(text) or OTHER_TOKEN.match(text.lstrip("\n"))
    if not match:
        raise ValueError(f"{path}: no token in it")
    return "".join(match[0].split())


def read_client_conf(path: str) -> dict[str, str]:
    settings = {}
    for number, line in enumerate(read_lines(path), 1):
        if not line or line.startswith("#"):
            continue
        match = CONF_LINE.fullmatch(line)
        name = match and ALIASES.get(match["name"], match["name"])
        if not match or name not in SETTINGS or name in settings:
            raise ValueError(
                f"{path}: line {number}: expected NAME = VALUE, and each of "
                f"these names at most once: {', '.join(SETTINGS)}")
        value, mark = match["value"], match["quote"]
        if mark:
            value = value[1:-1].replace(mark * 2, mark)
        if value and name in TLS_SETTINGS:
            value = os.path.join(os.path.dirname(os.path.abspath(path)), value)
        settings[str(name)] = value
    return settings


def read_settings(section: dict[str, Any]) -> dict[str, str]:
    """Follow the rules of raft-client.conf(5); the section acts as options."""
    given = {name: os.environ[variable] for name, variable in VARIABLES.items()
             if variable in os.environ}
    for name, value in section.items():
        name = ALIASES.get(name, name)
        if name in SETTINGS and value is not None:
            parts = value if isinstance(value, list) else [value]
            given[name] = ",".join(map(str, parts))
    if not given.get("endpoints"):
        given.pop("endpoints", None)

    path = os.environ.get(
        "RAFT_CONFIG", CLIENT_CONF if os.path.lexists(CLIENT_CONF) else "")
    settings = read_client_conf(path) if path else {}
    dropped = list(TLS_SETTINGS) if "tls" in given else []
    if "endpoints" in given and "endpoints" in settings:
        dropped.append("cluster")
    if (given.keys() & set(TLS_SETTINGS)
            or "unix:" in given.get("endpoints", "")):
        dropped.append("token-file")
    for name in dropped:
        settings.pop(name, None)
    settings |= given
    if settings.get("endpoints") == "":
        raise ValueError(f"{path}: endpoints: the list is empty")
    return {name: value for name, value in settings.items() if value}


def parse_endpoint(text: str, has_tls: bool) -> str:
    """Return HOST:PORT or unix:PATH."""
    if text.startswith("unix:") and text != "unix:":
        return text
    if text.startswith("https://") and not has_tls:
        raise ValueError(f"endpoint {text!r}: https needs the setting tls")
    match = ENDPOINT.fullmatch(text)
    port = int(match["alone"] or match["port"] or 7400) if match else 0
    if not match or not 0 < port < 65536:
        raise ValueError(f"endpoint {text!r} is not HOST:PORT or unix:PATH")
    return f"{match['host'] or '127.0.0.1'}:{port}"


def parse_endpoints(text: str, has_tls: bool) -> list[str]:
    """The list may end with a comma. A directory of sockets is left out: the
    module has its own certificate."""
    parts = text.strip().removeprefix(ONLY).removesuffix(",").split(",")
    if len(parts) > 1 and re.fullmatch("unix:.*/", parts[0].strip()):
        del parts[0]
    return list(dict.fromkeys(
        parse_endpoint(address, has_tls)
        for part in parts for address in expand_file(part.strip())))


def expand_file(part: str) -> list[str]:
    """raftkit's programs keep the members in a file, which may not exist yet."""
    if not part.startswith("file:/"):
        return [part]
    try:
        with open(part.removeprefix("file:"), encoding="utf-8") as file:
            return file.read().split()
    except FileNotFoundError:
        return []


# ---- HTTP ----


@functools.cache
def workers() -> queue.SimpleQueue[Callable[[], None]]:
    """Return the queue of their jobs. Only the first call starts threads.

    Later PostgreSQL may have used up the limit on processes, and Python can
    hang if it starts a thread without enough memory.
    """
    jobs: queue.SimpleQueue[Callable[[], None]] = queue.SimpleQueue()

    def work() -> None:
        while True:
            try:  # Unlike suppress(), this needs no memory.
                jobs.get()()
            except Exception:
                pass  # Nobody waits for a job beyond a deadline.

    for _ in range(WORKERS):
        threading.Thread(target=work, name="raftkit", daemon=True).start()
    return jobs


class Sockets:
    """The connections of one call. Leaving the context shuts them down, so a
    member that hangs occupies no worker afterwards."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._open: set[socket.socket] = set()
        self._has_ended = False

    def __enter__(self) -> Sockets:
        return self

    def __exit__(self, *_: Any) -> None:
        with self._lock:
            self._has_ended = True
            for sock in self._open:
                with contextlib.suppress(OSError):
                    sock.shutdown(socket.SHUT_RDWR)

    def _check(self) -> None:
        if self._has_ended:
            raise ConnectionAbortedError("the call has ended")

    @contextlib.contextmanager
    def _watch(self, sock: socket.socket) -> Iterator[None]:
        # TLS and HTTP take over the original, and close it.
        with sock.dup() as copy:
            with self._lock:
                self._check()
                self._open.add(copy)
            try:
                yield
            finally:
                with self._lock:
                    self._open.remove(copy)

    @contextlib.contextmanager
    def connect(self, endpoint: str,
                timeout_s: float) -> Iterator[socket.socket]:
        self._check()
        addresses: list[tuple[int, Any]]
        if endpoint.startswith("unix:"):
            addresses = [(socket.AF_UNIX, endpoint[len("unix:"):])]
        else:
            addresses = [(found[0], found[4]) for found in socket.getaddrinfo(
                *host_and_port(endpoint), type=socket.SOCK_STREAM)]
        for family, address in addresses:
            with contextlib.ExitStack() as stack:
                try:
                    sock = stack.enter_context(socket.socket(family))
                    stack.enter_context(self._watch(sock))
                    sock.settimeout(timeout_s)
                    sock.connect(address)
                except OSError as error:
                    failure = error
                    continue
                if family != socket.AF_UNIX:
                    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                yield sock
                return
        raise failure


def host_and_port(endpoint: str) -> tuple[str, str]:
    host, _, port = endpoint.rpartition(":")
    return host.strip("[]"), port


def read_reply(response: http.client.HTTPResponse,
               cluster: str | None) -> Reply:
    """Accept only a refusal, or a whole reply from a member of `cluster`.

    Any other could pass for "there is no leader".
    """
    status, headers = response.status, response.headers
    if status not in (401, 403):
        sender = headers["Raft-Cluster"]
        if not sender or sender != (cluster or sender):
            raise ValueError(f"status {status}, but not from this cluster")
        # Python takes the end of the connection for the end of the headers.
        if response.length is None and not response.chunked:
            raise ValueError(f"status {status}, but the reply has no length")
    body = response.read()
    # A proxy may pass on a part of a stream as if it were the whole.
    if "Raft-End" in headers:
        if not body.endswith(END_LINE):
            raise ValueError("the reply was cut off")
        body = body.removesuffix(END_LINE)
    return Reply(status, headers, body)


class Client:
    """Sends requests to the members of one cluster. Thread-safe."""

    def __init__(self, settings: dict[str, str]) -> None:
        self._settings = settings
        self._has_tls = any(name in settings for name in TLS_SETTINGS)
        self._cluster = settings.get("cluster")
        self._given = parse_endpoints(settings.get("endpoints", "7400"),
                                      self._has_tls)
        self._learned: list[str] = []
        self._learns_at = 0.0  # By time.monotonic().
        self._preferred = self._given[0]
        self._jobs = workers()
        # Report unusable files at the start. Each request reads them again,
        # so renewed certificates need no restart.
        if self._has_tls:
            self._tls_context()
        self._authorization()

    def with_settings(self, settings: dict[str, str]) -> Client:
        """Return a client for the same cluster. Only there do the versions
        that Patroni knows mean anything."""
        if self._cluster:
            settings = {"cluster": self._cluster} | settings
            if settings["cluster"] != self._cluster:
                raise ValueError("another cluster needs a restart")
        client = Client(settings)
        client._learned = self._learned
        if self._preferred in client._given + client._learned:
            client._preferred = self._preferred
        return client

    def _tls_file(self, setting: str, name: str) -> str:
        directory = self._settings.get("tls", "")
        return self._settings.get(
            setting, directory and os.path.join(directory, name))

    def _tls_context(self) -> ssl.SSLContext:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        # Or a client whose name is that of a host could pose as its member.
        context.hostname_checks_common_name = False
        cacert, cert, key, revoked = (
            self._tls_file(setting, name) for setting, name in (
                ("cacert", "ca.pem"), ("cert", "cert.pem"),
                ("key", "key.pem"), ("revoked", "revoked.pem")))
        has_token = "token-file" in self._settings
        if not cacert or not (has_token or cert and key):
            raise ValueError("TLS needs the setting tls, or cacert and either "
                             "token-file or cert and key")
        try:
            reading = cacert
            context.load_verify_locations(cacert)
            if os.path.exists(reading := revoked):
                context.load_verify_locations(revoked)
                context.verify_flags |= ssl.VERIFY_CRL_CHECK_LEAF
            reading = f"{cert} and {key}"
            if not has_token or key and os.access(cert, os.R_OK, effective_ids=True):
                context.load_cert_chain(cert, key)
        except OSError as error:
            raise ValueError(f"{reading}: {error}") from error
        return context

    def _authorization(self) -> dict[str, str]:
        path = self._settings.get("token-file")
        return {"Authorization": "Bearer " + read_token(path)} if path else {}

    def _exchange(self, sockets: Sockets, endpoint: str, request: Request,
                  timeout_s: float) -> Reply:
        headers = {"Raft-Wait-Ms": "1000", **self._authorization(),
                   **request.headers}
        if self._cluster:
            headers["Raft-Cluster"] = self._cluster
        is_unix = endpoint.startswith("unix:")
        connection = http.client.HTTPConnection(
            "localhost" if is_unix else endpoint)
        with sockets.connect(endpoint, timeout_s) as sock, \
                contextlib.closing(connection):
            if self._has_tls and not is_unix:
                connection.default_port = http.client.HTTPS_PORT
                sock = self._tls_context().wrap_socket(
                    sock, server_hostname=host_and_port(endpoint)[0])
            connection.sock = sock
            connection.request(request.method, request.target, request.body,
                               headers)
            with connection.getresponse() as response:
                reply = read_reply(response, self._cluster)
        if reply.status == 200 and not self._cluster:
            self._cluster = reply.headers["Raft-Cluster"]
        return reply

    def _learn_members(self, endpoint: str) -> None:
        def get(target: str) -> Reply:
            return self._exchange(Sockets(), endpoint,
                                  Request("GET", target, {}), LEARN_EVERY_S / 2)

        reply = get("/v1/members")
        if reply.status == 200:
            urls = json.loads(reply.body)["addresses"].values()
            self._learned = [parse_endpoint(url, True) for url in urls]
        elif (reply := get("/v1/leader")).status == 200:
            # A client that is limited to some keys sees no other member.
            leader = parse_endpoint(json.loads(reply.body)["url"], True)
            leaders = dict.fromkeys([leader, *self._learned])
            self._learned = list(leaders)[:SPARES]

    def _prefer(self, endpoint: str) -> None:
        self._preferred = endpoint
        if time.monotonic() >= self._learns_at:
            self._learns_at = time.monotonic() + LEARN_EVERY_S
            self._jobs.put(functools.partial(self._learn_members, endpoint))

    def call(self, request: Request, expected: tuple[int, ...],
             deadline: float) -> Reply:
        """Return the first reply with an expected status from any member.

        The next member is asked as soon as one fails or is slow. Workers make
        the attempts, because the timeout of a socket covers neither the
        resolver nor a reply that trickles in.

        Behind a proxy, learned members may be out of reach. So they get little
        time before the next is asked, and one worker each.
        """
        usual = list(dict.fromkeys([self._preferred, *self._given]))
        spares = [each for each in self._learned if each not in usual][:SPARES]
        if self._settings.get("endpoints", "").startswith(ONLY):
            spares = []
        endpoints = usual + spares
        # In Python 3.11, a signal can make SimpleQueue.get() miss its timeout.
        replies: queue.Queue[tuple[str, Reply | None]] = queue.Queue()
        failures: dict[str, str] = {}
        refusers: set[str] = set()  # They would say the same again.
        free = dict.fromkeys(usual, ATTEMPTS_AT_ONCE) | dict.fromkeys(spares, 1)

        def attempt(endpoint: str, timeout_s: float) -> None:
            try:
                reply = self._exchange(sockets, endpoint, request, timeout_s)
                if reply.status in expected:
                    replies.put((endpoint, reply))
                    return
                detail = json.loads(reply.body)["detail"]
                failures[endpoint] = f"{reply.status} {detail}"
                if reply.status in (400, 401, 403):
                    refusers.add(endpoint)
            except Exception as error:
                failures[endpoint] = str(error) or repr(error)
                if isinstance(error, ssl.SSLCertVerificationError):
                    refusers.add(endpoint)
            time.sleep(0.1)
            replies.put((endpoint, None))

        patience_s = min(SLOW_S, (deadline - time.monotonic()) / len(endpoints))
        with Sockets() as sockets:
            for endpoint in itertools.cycle(endpoints):
                left_s = deadline - time.monotonic()
                if left_s <= 0 or len(refusers) == len(endpoints):
                    break
                if free[endpoint]:
                    free[endpoint] -= 1
                    failures.setdefault(endpoint, "no reply")
                    self._jobs.put(functools.partial(attempt, endpoint, left_s))
                elif any(free.values()):
                    continue
                wait_s = 0.1 if endpoint in spares else patience_s
                try:
                    replier, reply = replies.get(True, min(wait_s, left_s))
                except queue.Empty:
                    continue
                free[replier] += 1
                if reply is not None:
                    self._prefer(replier)
                    return reply
            reasons = "; ".join(f"{k}: {v}" for k, v in failures.items())
        message = f"raftkit: {request.method} {request.target}: {reasons}"
        logger.error("%s", message)
        raise RaftkitError(message)

    @contextlib.contextmanager
    def watching(self, path: str, version: int, wait_s: float,
                 event: threading.Event) -> Iterator[None]:
        """Meanwhile set `event` if the key gets another entry."""
        wait_s = min(wait_s, LONGEST_WAIT_S)
        request = Request("GET", key_url(path, wait=f"{wait_s * 1000:.0f}ms"),
                          {"If-None-Match": f'"{version}"'})

        def wait() -> None:
            reply = self._exchange(sockets, self._preferred, request,
                                   wait_s + 1)
            if reply.status in (200, 404):
                event.set()

        with Sockets() as sockets:
            self._jobs.put(wait)
            yield


def key_url(path: str, **query: object) -> str:
    """`path` begins with a slash, which is not part of the key."""
    given = {name: value for name, value in query.items() if value is not None}
    url = "/v1/keys" + quote(path)
    return f"{url}?{urlencode(given, quote_via=quote)}" if given else url


def if_version(version: int | None) -> dict[str, str]:
    """0: the key must not exist. None: no condition."""
    if version is None:
        return {}
    return {"If-Match": f'"{version}"'} if version else {"If-None-Match": "*"}


def only_once() -> dict[str, str]:
    """All copies of a request with this header get the reply of the first."""
    return {"Idempotency-Key": f"patroni-{uuid.uuid4().hex}/1"}


# ---- Patroni's view ----


def parse_object(entry: Entry | None) -> dict[str, Any] | None:
    try:
        value = json.loads(entry.value) if entry else None
    except ValueError:
        return None
    return value if isinstance(value, dict) else None


def build_cluster(entries: dict[str, Entry]) -> Any:
    """The names in `entries` are relative to the cluster's path."""
    def parse(kind: Any, name: str) -> Any:
        return kind.from_node(*entries[name]) if name in entries else None

    members = {
        name[len("members/"):]: entry for name, entry in sorted(entries.items())
        if name.startswith("members/")}
    members_by_name = {
        name: dcs.Member.from_node(entry.version, name, None, entry.value)
        for name, entry in members.items()}
    leader = None
    if "leader" in entries:
        version, name = entries["leader"]
        member = members_by_name.get(name, dcs.Member(-1, name, None, {}))
        leader = dcs.Leader(version, None, member)
    status = parse_object(entries.get("status")) or {}
    initialize = entries.get("initialize")
    fields = {
        "initialize": initialize.value if initialize else None,
        "config": parse(dcs.ClusterConfig, "config"),
        "leader": leader,
        "members": list(members_by_name.values()),
        "failover": parse(dcs.Failover, "failover"),
        "sync": parse(dcs.SyncState, "sync") or dcs.SyncState.empty(),
        "history": parse(dcs.TimelineHistory, "history"),
        "failsafe": parse_object(entries.get("failsafe")),
        "workers": {},
    }
    if hasattr(dcs, "Status"):
        fields["status"] = dcs.Status.from_node(status)
    else:
        fields["last_lsn"] = status.get("optime", 0)
        fields["slots"] = status.get("slots")
    return dcs.Cluster(*(fields[name] for name in dcs.Cluster._fields))


class Raftkit(dcs.AbstractDCS):
    """The methods that take `*_` get more arguments from newer versions."""

    def __init__(self, config: dict[str, Any], *mpp: Any) -> None:
        super().__init__(config, *mpp)
        try:
            self._client = Client(read_settings(config))
        except (OSError, RuntimeError, ValueError) as error:
            raise PatroniFatalException(f"raftkit: {error}") from error
        self._ttl = int(config.get("ttl") or 30)
        self._retry_timeout = float(config.get("retry_timeout") or 10)
        # The entries that this process may renew, with their ttl.
        self._leases: dict[str, tuple[Entry, int]] = {}
        # The leader key is ours at least until then, by time.monotonic().
        self._leads_until = 0.0

    def reload_config(self, config: Any) -> None:
        super().reload_config(config)
        try:
            self._client = self._client.with_settings(
                read_settings(config.get("raftkit") or {}))
        except (OSError, ValueError) as error:
            logger.error("raftkit: keeping the old settings: %s", error)

    @property
    def ttl(self) -> int:
        return self._ttl

    def set_ttl(self, ttl: int) -> None:
        self._ttl = int(ttl)

    def set_retry_timeout(self, retry_timeout: int) -> None:
        self._retry_timeout = float(retry_timeout)

    def _deadline(self) -> float:
        """When an operation that begins now must end.

        Patroni makes up to five calls between a renewal and the failed read
        that demotes it. If each took retry_timeout, the lease would expire
        first. So the last retry_timeout of the lease is kept for the demotion,
        and a call that begins that late gets only a short try.
        """
        now, timeout_s = time.monotonic(), self._retry_timeout
        if now < self._leads_until:
            spare_s = self._leads_until - timeout_s - now
            timeout_s = min(timeout_s, max(spare_s, timeout_s / 5))
        return now + timeout_s

    # ---- reading ----

    def _list(self, path: str) -> dict[str, Entry]:
        prefix = path[1:]
        request = Request("GET", key_url("", prefix=prefix), {"Raft-End": "1"})
        reply = self._client.call(request, (200,), self._deadline())
        # A short reply has no mark at its end, and a proxy may drop its length.
        if reply.body[-1:] not in (b"", b"\n"):
            raise RaftkitError("raftkit: the list of keys was cut off")
        entries = {}
        for line in map(json.loads, filter(None, reply.body.splitlines())):
            value = line.get("data")
            if value is None:
                data = base64.b64decode(line["data_base64"])
                value = data.decode(errors="replace")
            entries[line["key"][len(prefix):]] = Entry(line["index"], value)
        return entries

    def _postgresql_cluster_loader(self, path: str) -> Any:
        return build_cluster(self._list(path))

    def _mpp_cluster_loader(self, path: str) -> dict[int, Any]:
        groups: dict[int, dict[str, Entry]] = {}
        for key, entry in self._list(path).items():
            group, _, name = key.partition("/")
            if group.isdecimal():
                groups.setdefault(int(group), {})[name] = entry
        return {group: build_cluster(keys) for group, keys in groups.items()}

    # Their names in 3.0.2.
    _cluster_loader = _postgresql_cluster_loader
    _citus_cluster_loader = _mpp_cluster_loader

    def _load_cluster(self, path: str, loader: Callable[[str], Any]) -> Any:
        return loader(path)

    @as_raftkit_error()
    def get_cluster(self, *args: Any, **named: Any) -> Any:
        return super().get_cluster(*args, **named)

    def watch(self, leader_version: int | None, timeout: float) -> bool:
        with (self._client.watching(self.leader_path, leader_version, timeout,
                                    self.event)
              if leader_version else contextlib.nullcontext()):
            if not self.event.wait(timeout):
                return False
        self.event.clear()
        return True

    # ---- leases ----

    def _grant(self, path: str, value: str, headers: dict[str, str],
               deadline: float) -> bool:
        """Write an entry with a lease. False: its condition does not hold."""
        self._leases.pop(path, None)
        ttl = self._ttl
        request = Request("PUT", key_url(path, ttl=f"{ttl}s"), headers,
                          value.encode())
        reply = self._client.call(request, (200, 412), deadline)
        if reply.status == 200:
            self._leases[path] = Entry(reply.version, value), ttl
        return reply.status == 200

    def _renew(self, path: str, value: str, deadline: float) -> bool:
        """False: the entry must be written again."""
        entry, ttl = self._leases.get(path, (None, 0))
        if entry is None or entry.value != value or ttl != self._ttl:
            return False
        request = Request("POST", key_url(path, renew=1),
                          if_version(entry.version), b"")
        return self._client.call(request, (200, 412), deadline).status == 200

    @false_on_error
    def touch_member(self, data: dict[str, Any]) -> bool:
        path, deadline = self.member_path, self._deadline()
        value = json.dumps(data, separators=(",", ":"), sort_keys=True)
        return (self._renew(path, value, deadline)
                or self._grant(path, value, {}, deadline))

    # ---- the leader key ----

    def _own_leader_version(self, deadline: float) -> int | None:
        request = Request("GET", key_url(self.leader_path), {})
        reply = self._client.call(request, (200, 404), deadline)
        is_ours = reply.status == 200 and reply.body == self._name.encode()
        return reply.version if is_ours else None

    def _write_leader(self, version: int | None, deadline: float) -> bool:
        return version is not None and self._grant(
            self.leader_path, self._name,
            {**if_version(version), **only_once()}, deadline)

    @as_raftkit_error()
    def attempt_to_acquire_leader(self) -> bool:
        began = time.monotonic()
        leads = self._write_leader(0, self._deadline())
        self._leads_until = began + self._ttl if leads else 0
        return leads

    @as_raftkit_error()
    def _update_leader(self, *_: Any) -> bool:
        began, deadline = time.monotonic(), self._deadline()
        leads = (self._renew(self.leader_path, self._name, deadline)
                 or self._write_leader(self._own_leader_version(deadline),
                                       deadline))
        self._leads_until = began + self._ttl if leads else 0
        return leads

    @false_on_error
    def take_leader(self) -> bool:
        return self.attempt_to_acquire_leader() or self._update_leader()

    @false_on_error
    def _delete_leader(self, *_: Any) -> bool:
        # The deletion may arrive after this host has become primary again. By
        # then the key must have another entry.
        self._leases.pop(self.leader_path, None)
        self._leads_until = 0
        version = self._own_leader_version(self._deadline())
        return version is not None and self._delete(self.leader_path, version)

    # ---- other keys ----

    def _change(self, request: Request) -> Reply | None:
        """None: refused, or the outcome is unknown."""
        expected = (200, 412) if request.method == "PUT" else (200, 404, 412)
        with contextlib.suppress(RaftkitError), as_raftkit_error():
            reply = self._client.call(request, expected, self._deadline())
            return None if reply.status == 412 else reply
        return None

    def _put(self, path: str, value: str,
             version: int | None = None) -> Reply | None:
        headers = {**if_version(version), **only_once()}
        return self._change(
            Request("PUT", key_url(path), headers, value.encode()))

    def _delete(self, path: str, version: int | None = None) -> bool:
        headers = {**if_version(version), **only_once()}
        return bool(self._change(Request("DELETE", key_url(path), headers)))

    def _write_status(self, value: str) -> bool:
        # Written in every cycle: a session each time would displace those of
        # other clients, and the next cycle corrects a late copy.
        return bool(self._change(
            Request("PUT", key_url(self.status_path), {}, value.encode())))

    def _write_leader_optime(self, last_lsn: str) -> bool:
        return bool(self._put(self.leader_optime_path, last_lsn))

    def _write_failsafe(self, value: str) -> bool:
        return bool(self._put(self.failsafe_path, value))

    def set_history_value(self, value: str) -> bool:
        return bool(self._put(self.history_path, value))

    def set_failover_value(self, value: str,
                           version: int | None = None) -> bool:
        return bool(self._put(self.failover_path, value, version))

    def set_config_value(self, value: str, version: int | None = None) -> bool:
        return bool(self._put(self.config_path, value, version))

    @false_on_error
    def set_sync_state_value(self, value: str,
                             version: int | None = None) -> int | bool:
        # Patroni has no version only if it saw no such key.
        reply = self._put(self.sync_path, value, version or 0)
        return reply.version if reply else False

    def delete_sync_state(self, version: int | None = None,
                          index: int | None = None) -> bool:
        """3.0.2 calls the version `index`."""
        return self._delete(self.sync_path, version or index or None)

    def initialize(self, create_new: bool = True, sysid: str = "") -> bool:
        condition = "If-None-Match" if create_new else "If-Match"
        return bool(self._change(
            Request("PUT", key_url(self.initialize_path),
                    {condition: "*", **only_once()}, sysid.encode())))

    def cancel_initialization(self) -> bool:
        return self._delete(self.initialize_path)

    @false_on_error
    def delete_cluster(self) -> bool:
        path = self.client_path("")
        return all(self._delete(path + name) for name in self._list(path))
