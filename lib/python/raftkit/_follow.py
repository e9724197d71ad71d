"""Follow the log, or a table of keys."""

import ctypes
import os
import select
import weakref
from collections.abc import Iterator, Mapping
from ctypes import byref, c_void_p

from . import _c
from ._base import Entry, UsageError, data_of, error_of, text_of
from ._c import lib
from ._connection import Connection


class _Events:
    def __init__(self, connection: Connection, options: _c.FollowerOptions) -> None:
        self._handle, self._process = c_void_p(), os.getpid()
        self.close = weakref.finalize(self, lib.rk_follower_close, self._handle)
        self.close.atexit = False
        connection.call(lib.rk_follower_open, byref(options), byref(self._handle))
        self._end: _c.Error | None = None

    def fileno(self) -> int:
        if not self.close.alive:
            raise ValueError("the follower is closed")
        if os.getpid() != self._process:
            raise UsageError(f"the follower belongs to process {self._process}")
        return int(lib.rk_follower_fd(self._handle))

    def take(self, waits: bool) -> _c.FollowEvent | None:
        """The next event, which is valid until the next call."""
        event, fd = _c.FollowEvent(), self.fileno()
        while self._end is None and not lib.rk_follower_take(self._handle, byref(event)):
            if not waits:
                return None
            poll = select.poll()
            poll.register(fd, select.POLLIN)
            poll.poll()
        if self._end is None and event.type == _c.FOLLOW_END:
            self._end = _c.Error.from_buffer_copy(event.error.contents)
        if self._end is not None:
            raise error_of(self._end)
        return event


def _entry_of(event: _c.FollowEvent) -> Entry:
    entry = event.entry.contents
    author = ctypes.create_string_buffer(_c.NAME_BYTES)
    lib.rk_entry_author(event.entry, author)
    return Entry(entry.index, entry.time_ms / 1000, text_of(event.key),
                 text_of(author.value), data_of(entry.data, entry.len))


def entries(connection: Connection, options: _c.FollowerOptions) -> Iterator[Entry]:
    events = _Events(connection, options)

    def generate() -> Iterator[Entry]:
        try:
            while event := events.take(True):
                if event.entry.contents.type == _c.ENTRY_DATA:
                    yield _entry_of(event)
        finally:
            events.close()

    return generate()


class Table(Mapping[str, Entry]):
    """The newest entry of each key, in memory. update() applies the changes."""

    def __init__(self, connection: Connection, pattern: bytes | None) -> None:
        self._events = _Events(connection, _c.FollowerOptions(
            keys=_c.KeyRead(key=pattern, latest=True)))
        self._entries: dict[str, Entry] = {}
        # The next table, while that is loaded.
        self._loading: dict[str, Entry] | None = {}
        self.update()

    def update(self) -> None:
        """Apply the changes that have arrived. This waits only for a whole table."""
        while event := self._events.take(self._loading is not None):
            entries = self._entries if self._loading is None else self._loading
            if event.type == _c.FOLLOW_RESET:
                self._loading = {}
            elif event.type == _c.FOLLOW_COMPLETE:
                self._entries, self._loading = entries, None
            elif event.entry.contents.type == _c.ENTRY_DATA:
                entries[text_of(event.key)] = _entry_of(event)
            else:
                entries.pop(text_of(event.key), None)

    def fileno(self) -> int:
        """A descriptor that is readable while update() has something to do."""
        return self._events.fileno()

    def close(self) -> None:
        self._events.close()

    def __enter__(self) -> "Table":
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def __getitem__(self, key: str) -> Entry:
        return self._entries[key]

    def __iter__(self) -> Iterator[str]:
        return iter(self._entries)

    def __len__(self) -> int:
        return len(self._entries)
