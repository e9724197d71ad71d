"""The client of a cluster, and a member inside this process."""

import os
import secrets
from collections.abc import Generator, Iterable, Iterator
from contextlib import AbstractContextManager
from ctypes import byref, c_char_p, c_uint64, c_void_p, cast

from . import _c
from ._base import (Absent, Entry, Rejected, c_ms, c_number, c_text, call, data_of,
                    text_of)
from ._c import lib
from ._connection import Connection
from ._follow import Table, entries
from ._work import Job, Lock, hold, jobs

Path = str | os.PathLike[str]


def _c_path(path: Path | None) -> bytes | None:
    return None if path is None else c_text(os.fspath(path))


def _bytes_of(data: bytes | str) -> bytes:
    return data.encode() if isinstance(data, str) else bytes(memoryview(data))


def _conditions(only_if: str | int | None) -> bytes | None:
    return None if only_if is None else c_text(str(only_if))


class Client:
    """A client for one thread at a time. What is None is as for the programs."""

    def __init__(self, endpoints: str | None = None, *, tls: Path | None = None,
                 token_file: Path | None = None, cluster: str | None = None,
                 timeout: float | None = None) -> None:
        files = _c.Tls(dir=_c_path(tls), token_file=_c_path(token_file))
        self._connection = Connection(endpoints, cluster, files, timeout)
        # Its own session, so that an append can be sent again.
        self._session, self._seq, self._process = "", 1, 0

    def close(self) -> None:
        self._connection.close()

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _append(self, data: list[bytes], keyed: _c.Keyed, session: str, seq: int,
                done: _c.Appended) -> list[int]:
        rows = (_c.Data * len(data))(
            *[_c.Data(cast(c_char_p(d), c_void_p), len(d)) for d in data])
        batch = _c.Batch(rows, len(data), c_text(session), c_number(seq, "seq"))
        self._connection.call(lib.rk_client_append_whole, byref(batch), byref(keyed),
                              byref(done), None)
        return [index for run in done.runs[:done.run_count]
                for index in range(run.first, run.first + run.count)]

    def append_all(self, data: Iterable[bytes | str], *, key: str | None = None,
                   only_if: str | int | None = None, ttl: float | None = None,
                   session: str | None = None, seq: int = 1) -> list[int]:
        """Append up to 65,536 entries with one request; return their indexes."""
        if isinstance(data, (str, bytes)):
            raise TypeError("append() takes a single entry")
        rows = [_bytes_of(d) for d in data]
        keyed = _c.Keyed(key=c_text(key), only_if=_conditions(only_if),
                         ttl_ms=c_ms(ttl, "ttl"))
        if not rows:
            return []
        if session is not None:
            return self._append(rows, keyed, session, seq, _c.Appended())
        while True:
            if self._process != os.getpid():
                self._session, self._seq = secrets.token_hex(8), 1
                self._process = os.getpid()
            seq, done = self._seq, _c.Appended()
            self._seq += len(rows)
            try:
                return self._append(rows, keyed, self._session, seq, done)
            except Rejected:
                if not done.expired or seq == 1:
                    raise
                self._process = 0

    def append(self, data: bytes | str, *, key: str | None = None,
               only_if: str | int | None = None, ttl: float | None = None,
               session: str | None = None, seq: int = 1) -> int:
        """Append an entry, and return its index once it is safe."""
        return self.append_all([data], key=key, only_if=only_if, ttl=ttl,
                               session=session, seq=seq)[0]

    def last_seq(self, session: str) -> int:
        """The highest number that was applied in a session; 0: none."""
        seq = c_uint64()
        self._connection.call(lib.rk_client_last_seq, c_text(session) or b"", byref(seq))
        return seq.value

    def get(self, key: str) -> Entry | None:
        """The newest entry of a key. Absent: its data were erased."""
        value = _c.KeyValue()
        try:
            self._connection.call(lib.rk_client_key_get, c_text(key) or b"", _c.LINEARIZABLE,
                                  c_uint64(0), c_uint64(0), byref(value))
        except Absent:
            if value.index != 0:
                raise
            return None
        return Entry(value.index, value.time_ms / 1000, key,
                     self._connection.key_author(), data_of(value.data, value.len))

    def delete(self, key: str, *, only_if: str | int | None = None) -> bool:
        """Delete a key. False: it did not exist."""
        keyed = _c.Keyed(key=c_text(key), only_if=_conditions(only_if))
        try:
            self._connection.call(lib.rk_client_key_delete, byref(keyed), None)
        except Absent:
            return False
        return True

    def table(self, pattern: str = "*") -> Table:
        """Load the keys of a pattern, and follow their changes."""
        return Table(self._connection, c_text(pattern))

    def keys(self, pattern: str = "*") -> dict[str, Entry]:
        """The newest entry of each key of a pattern."""
        with self.table(pattern) as table:
            return dict(table)

    def follow(self, key: str | None = None, *, start: int = 0) -> Iterator[Entry]:
        """The entries from the index `start` on, and then the new ones."""
        options = _c.FollowerOptions(keys=_c.KeyRead(key=c_text(key)))
        setattr(options.what, "from", c_number(start, "start"))
        return entries(self._connection, options)

    def lock(self, name: str, *, wait: float | None = None, ttl: float | None = None,
             data: str | None = None) -> AbstractContextManager[Lock]:
        """Hold the lock of raft-lock(1) during a `with` block."""
        return hold(self._connection, c_text(name), _c.LockOptions(
            wait_ms=c_ms(wait, "wait", _c.FOREVER), ttl_ms=c_ms(ttl, "ttl"),
            data=c_text(data)))

    def worker(self, group: str, key: str | None = None, *, tries: int = 1,
               backoff: float | None = None, backoff_max: float | None = None,
               batch: int = 1, ttl: float | None = None, drain: bool = False,
               skip: bool = False, new_key: bool = False) -> Generator[Job, None, None]:
        """The jobs of a group, which it shares with the workers of raft-each(1)."""
        return jobs(self._connection, c_text(group), _c.WorkerOptions(
            key=c_text(key), batch=c_number(batch, "batch"),
            tries=c_number(tries, "tries"), backoff_ms=c_ms(backoff, "backoff"),
            backoff_most_ms=c_ms(backoff_max, "backoff_max"), ttl_ms=c_ms(ttl, "ttl"),
            drain=drain, skip=skip, new_key=new_key))


class Member:
    """A member that runs in threads of this process."""

    def __init__(self, directory: Path, id: int = 1, *, listen: str | None = None,
                 members: str | None = None) -> None:
        self._settings = _c.Member(dir=_c_path(directory), id=c_number(id, "id"),
                                   listen=c_text(listen), cluster=c_text(members))
        self._handle, self._process = c_void_p(), os.getpid()
        call(lib.rk_member_start, byref(self._settings), None, byref(self._handle))
        self.url = text_of(lib.rk_member_url(self._handle))

    def close(self) -> None:
        handle, self._handle = self._handle, c_void_p()
        if handle and os.getpid() == self._process:
            call(lib.rk_member_stop, handle)

    def __enter__(self) -> "Member":
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()
