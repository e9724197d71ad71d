"""The jobs of a group: their states, and those that it has set aside."""

import operator
from collections.abc import Callable, Generator, Iterable
from ctypes import byref, c_uint64, py_object
from dataclasses import dataclass, field
from types import GeneratorType
from typing import Any

from . import _c
from ._base import Absent, Error, OutcomeUnknown, c_ms, c_number, c_text, data_of, log, text_of
from ._c import lib
from ._connection import Pool


@dataclass(frozen=True)
class FailedJob:
    """A failed job, and how its last attempt ended. `data` is None if they were erased."""

    index: int
    data: bytes | None
    reason: str
    message: str
    time: float = field(default=0.0, compare=False)
    host: str = field(default="", compare=False)
    key: str = field(default="", compare=False)


@dataclass(frozen=True)
class JobStatus:
    """A job and its state. `data` is None if they were erased or forgotten."""

    index: int
    state: str
    host: str
    since: float | None
    tries: int
    key: str
    data: bytes | None
    reason: str
    message: str


@dataclass(frozen=True)
class KeptRun:
    """`out` is None unless all of it is kept."""

    is_done: bool
    attempt: int
    out: bytes | None
    errors: bytes


def _reason_of(job: _c.FailedJob | _c.JobStatus) -> str:
    reasons = {_c.JOB_STATUS: f"status {job.number}", _c.JOB_SIGNAL: f"signal {job.number}",
               _c.JOB_STOPPED: "worker stopped", _c.JOB_LOST: "worker lost"}
    return reasons.get(job.end, "")


def _job_of(job: _c.FailedJob) -> FailedJob:
    return FailedJob(index=job.index, data=data_of(job.data, job.len) if job.data else None,
                     reason=_reason_of(job), message=text_of(job.message),
                     time=job.time_ms / 1000, host=text_of(job.host), key=text_of(job.key))


def _status_of(job: _c.JobStatus) -> JobStatus:
    return JobStatus(index=job.index, state=text_of(job.state_name), host=text_of(job.host),
                     since=job.since_ms / 1000 or None, tries=job.tries, key=text_of(job.key),
                     data=data_of(job.data, job.len) if job.data else None,
                     reason=_reason_of(job), message=text_of(job.message))


def _run_of(run: _c.KeptRun) -> KeptRun:
    is_whole = run.out.data and run.out.cut == 0
    return KeptRun(run.is_done, run.attempt, data_of(run.out.data, run.out.len) if is_whole else None,
                   data_of(run.errors.data, run.errors.len))


def _collect(convert: Callable[[Any], Any], jobs: list[Any],
             raised: list[BaseException]) -> Generator[bool, Any, None]:
    """The callback for the jobs. It is a generator for the reason in _connection.py."""
    try:
        while True:
            jobs.append(convert((yield True).contents))
    except GeneratorExit:
        raise
    except BaseException as exception:
        raised.append(exception)
    yield False


def _gather(pool: Pool, function: Any, group: bytes | None, which: _c.FailedJobs | _c.Jobs | _c.Runs,
            convert: Callable[[Any], Any], indexes: list[int] | None, *args: Any) -> list[Any]:
    """Call a function for some jobs, or for all if `indexes` is None. Return what it reports."""
    jobs: list[Any] = []
    raised: list[BaseException] = []
    rows = _collect(convert, jobs, raised)
    next(rows)
    if indexes is not None:
        which.indexes, which.count = (c_uint64 * len(indexes))(*indexes), len(indexes)
    which.user = py_object(rows)
    pool.call(function, group, byref(which), *args)
    if raised:
        raise raised.pop()
    return jobs


def _call(pool: Pool, function: Any, group: bytes | None, indexes: list[int] | None,
          *args: Any) -> list[FailedJob]:
    which = _c.FailedJobs(job=_c.FAILED_JOB(GeneratorType.send))
    return _gather(pool, function, group, which, _job_of, indexes, *args)


def _index_of(index: int) -> int:
    if isinstance(index, bool) or not hasattr(index, "__index__"):
        raise TypeError(f"the index of a job must be an int, not {type(index).__name__}")
    return c_number(operator.index(index), "index")


def _list_of(indexes: Iterable[int]) -> list[int]:
    # Bytes would yield numbers, and so select other jobs.
    if isinstance(indexes, (int, str, bytes, bytearray, memoryview, FailedJob, JobStatus)):
        raise TypeError(f"indexes must be a list, not {type(indexes).__name__}; "
                        "for one job, pass [job.index]")
    return [_index_of(index) for index in indexes]


def _explain(error: Error, count: int, is_chosen: bool) -> Error:
    """Say how far the call got, and advise in terms of this module."""
    text = f"{error.text}; jobs changed before that: {count}" if count else error.text
    if isinstance(error, OutcomeUnknown):
        return OutcomeUnknown(text, "more jobs may be changed; failed() lists those that are left")
    if isinstance(error, Absent) and is_chosen and not count:
        return Absent(text, "nothing was changed; see failed(), and jobs() for any other job")
    return type(error)(text, error.hint)


def read_failed(pool: Pool, group: str) -> list[FailedJob]:
    return _call(pool, lib.rk_group_failed, c_text(group), None)


def change_failed(pool: Pool, function: Any, group: str, indexes: Iterable[int] | None) -> int:
    """Retry or drop some jobs, or all if `indexes` is None. Return how many were changed."""
    name, count = c_text(group), c_uint64()
    chosen = None if indexes is None else _list_of(indexes)
    try:
        erased = _call(pool, function, name, chosen, byref(count))
    except Error as error:
        raise _explain(error, count.value, bool(chosen)) from None
    for job in erased:
        log().warning("job %d of the group %s was erased; drop() removes it", job.index, group)
    return count.value


def read_jobs(pool: Pool, group: str, indexes: Iterable[int] | None,
              wait: float | None = 0) -> list[JobStatus]:
    """Some jobs, after they have ended or `wait` has passed; or all that are not done."""
    name = c_text(group)
    chosen = None if indexes is None else _list_of(indexes)
    which = _c.Jobs(job=_c.JOB_STATUS_ROW(GeneratorType.send),
                    wait_ms=c_ms(wait, "wait", _c.FOREVER))
    return _gather(pool, lib.rk_group_jobs, name, which, _status_of, chosen, None)


def read_runs(pool: Pool, group: str, index: int) -> list[KeptRun]:
    which = _c.Runs(run=_c.KEPT_RUN(GeneratorType.send))
    return _gather(pool, lib.rk_group_runs, c_text(group), which, _run_of, [_index_of(index)])


def count_unfinished(pool: Pool, group: str) -> int:
    count = c_uint64()
    pool.call(lib.rk_group_jobs, c_text(group), None, byref(count))
    return count.value


def cancel_one(pool: Pool, group: str, index: int, wait: float | None) -> bool:
    result = _c.Cancelled()
    pool.call(lib.rk_group_cancel, c_text(group), c_uint64(_index_of(index)),
              c_uint64(c_ms(wait, "wait", _c.FOREVER)), byref(result))
    return not result.is_pending
