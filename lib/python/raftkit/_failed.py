"""The jobs that a group has set aside."""

import operator
from collections.abc import Generator, Iterable
from ctypes import byref, c_uint64, py_object
from dataclasses import dataclass
from types import GeneratorType
from typing import Any

from . import _c
from ._base import Error, OutcomeUnknown, c_number, c_text, data_of, text_of
from ._c import lib
from ._connection import Pool
from ._work import log


@dataclass(frozen=True)
class FailedJob:
    """A failed job, and how its last attempt ended. `data` is None if they were erased."""

    index: int
    data: bytes | None
    reason: str
    message: str


def _job_of(job: _c.FailedJob) -> FailedJob:
    reasons = {_c.JOB_STATUS: f"status {job.number}", _c.JOB_SIGNAL: f"signal {job.number}",
               _c.JOB_STOPPED: "worker stopped", _c.JOB_LOST: "worker lost"}
    return FailedJob(index=job.index, data=data_of(job.data, job.len) if job.data else None,
                     reason=reasons.get(job.end, ""), message=text_of(job.message))


def _collect(jobs: list[FailedJob], raised: list[BaseException]) -> Generator[bool, Any, None]:
    """The callback for the jobs. It is a generator for the reason in _connection.py."""
    try:
        while True:
            jobs.append(_job_of((yield True).contents))
    except GeneratorExit:
        raise
    except BaseException as exception:
        raised.append(exception)
    yield False


def _call(pool: Pool, function: Any, group: bytes | None, indexes: list[int],
          *args: Any) -> list[FailedJob]:
    """Call a function for some jobs, or for all if `indexes` is empty. Return what it reports."""
    jobs: list[FailedJob] = []
    raised: list[BaseException] = []
    rows = _collect(jobs, raised)
    next(rows)
    which = _c.FailedJobs(indexes=(c_uint64 * len(indexes))(*indexes), count=len(indexes),
                          job=_c.FAILED_JOB(GeneratorType.send), user=py_object(rows))
    pool.call(function, group, byref(which), *args)
    if raised:
        raise raised.pop()
    return jobs


def _index_of(index: int) -> int:
    if isinstance(index, bool) or not hasattr(index, "__index__"):
        raise TypeError(f"the index of a job must be an int, not {type(index).__name__}")
    return c_number(operator.index(index), "index")


def _list_of(indexes: Iterable[int]) -> list[int]:
    # Bytes would yield numbers, and so select other jobs.
    if isinstance(indexes, (int, str, bytes, bytearray, memoryview, FailedJob)):
        raise TypeError(f"indexes must be a list, not {type(indexes).__name__}; "
                        "for one job, pass [job.index]")
    return [_index_of(index) for index in indexes]


def _explain(error: Error, count: int) -> Error:
    """Say how far the call got, and replace the library's advice about raft-each's options."""
    text = f"{error.text}; jobs changed before that: {count}" if count else error.text
    if isinstance(error, OutcomeUnknown):
        return OutcomeUnknown(text, "more jobs may be changed; failed() lists those that are left")
    return type(error)(text, error.hint.replace("see --failed", "see failed()"))


def read_failed(pool: Pool, group: str) -> list[FailedJob]:
    return _call(pool, lib.rk_group_failed, c_text(group), [])


def change_failed(pool: Pool, function: Any, group: str, indexes: Iterable[int] | None) -> int:
    """Retry or drop some jobs, or all if `indexes` is None. Return how many were changed."""
    name, count = c_text(group), c_uint64()
    chosen = [] if indexes is None else _list_of(indexes)
    if indexes is not None and not chosen:
        return 0  # The library would take all.
    try:
        erased = _call(pool, function, name, chosen, byref(count))
    except Error as error:
        raise _explain(error, count.value) from None
    for job in erased:
        log.warning("job %d of the group %s was erased; drop() removes it", job.index, group)
    return count.value
