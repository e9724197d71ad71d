"""One replicated log, with keys, locks and queues; see raftkit-python(7).

    for job in raftkit.worker("fetchers", "downloads", tries=3):
        with job:
            fetch(job.data)

The functions are the methods of Client. They use a client for each thread, with
the settings of raftkit's programs.
"""

import functools
import threading
from collections.abc import Callable
from typing import Concatenate, ParamSpec, TypeVar

from ._base import (Absent, Corrupt, Denied, Entry, Error, Failed, NoLeader,
                    OutcomeUnknown, Rejected, Unreachable, UsageError)
from ._client import Client, Member
from ._follow import Table
from ._work import Job, Lock

__all__ = [
    "Absent", "Client", "Corrupt", "Denied", "Entry", "Error", "Failed", "Job",
    "Lock", "Member", "NoLeader", "OutcomeUnknown", "Rejected", "Table",
    "Unreachable", "UsageError", "append", "append_all", "delete", "follow", "get",
    "keys", "last_seq", "lock", "table", "worker",
]

_P = ParamSpec("_P")
_R = TypeVar("_R")
_own = threading.local()


def _of_thread(method: Callable[Concatenate[Client, _P], _R]) -> Callable[_P, _R]:
    def function(*args: _P.args, **options: _P.kwargs) -> _R:
        if not hasattr(_own, "client"):
            _own.client = Client()
        return method(_own.client, *args, **options)

    functools.update_wrapper(function, method, ("__name__", "__doc__"))
    return function


append = _of_thread(Client.append)
append_all = _of_thread(Client.append_all)
delete = _of_thread(Client.delete)
follow = _of_thread(Client.follow)
get = _of_thread(Client.get)
keys = _of_thread(Client.keys)
last_seq = _of_thread(Client.last_seq)
lock = _of_thread(Client.lock)
table = _of_thread(Client.table)
worker = _of_thread(Client.worker)
