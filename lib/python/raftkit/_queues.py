"""The state of a cluster's queues."""

import json
from collections.abc import Generator
from ctypes import py_object
from dataclasses import dataclass
from types import GeneratorType
from typing import Any

from . import _c
from ._base import Rejected, text_of
from ._c import lib
from ._connection import Connection

# A member lists at most so many queues.
QUEUES_MOST = 1000


@dataclass(frozen=True)
class Problem:
    """What is wrong with a queue. `message` is what a job has last said; it may be ""."""

    kind: str
    text: str
    message: str


@dataclass(frozen=True)
class Queue:
    """The state of a group. `workers` has the host of each; `oldest` is Unix time."""

    left: int | None
    failed: int | None
    workers: list[str]
    oldest: float | None
    paused: bool
    problems: list[Problem]


def _known(number: int) -> int | None:
    return None if number == _c.WORK_NONE else number


def _queue_of(row: _c.WorkRow) -> Queue:
    fields, oldest_ms = json.loads(text_of(row.json)), _known(row.oldest_ms)
    return Queue(
        left=_known(row.left), failed=_known(row.failed),
        workers=[text_of(host) for host in row.workers[:row.worker_count]],
        oldest=None if oldest_ms is None else oldest_ms / 1000,
        paused=bool(fields.get("paused")),
        problems=[Problem(p["kind"], p["text"], p["message"] or "") for p in fields["problems"]])


def _collect(queues: dict[str, Queue], raised: list[BaseException]) -> Generator[bool, Any, None]:
    """The callback for the rows. It is a generator for the reason in _connection.py."""
    try:
        is_truncated = (yield True).contents.truncated
        while True:
            row = (yield True).contents
            if row.kind == _c.WORK_QUEUE:
                queues[text_of(row.name)] = _queue_of(row)
            if is_truncated and len(queues) == QUEUES_MOST:
                raise Rejected(f"a member lists only {QUEUES_MOST} queues, and there may be more",
                               "remove the groups that you no longer need: raft-each --remove")
    except GeneratorExit:
        raise
    except BaseException as exception:
        raised.append(exception)
    yield False


def read_queues(connection: Connection) -> dict[str, Queue]:
    queues: dict[str, Queue] = {}
    raised: list[BaseException] = []
    rows = _collect(queues, raised)
    next(rows)
    connection.call(lib.rk_client_work, _c.LINEARIZABLE, _c.WORK_ROW(GeneratorType.send),
                    py_object(rows))
    if raised:
        raise raised.pop()
    return queues
