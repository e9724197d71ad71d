"""One replicated log, with keys, locks and queues; see raftkit-python(7).

    def fetch(job):
        download(job.data)

    raftkit.work(fetch, "fetchers", "downloads", jobs=4, tries=3)

The functions are the methods of one Client, which has the settings of raftkit's
programs.
"""

import functools
import inspect
import os
from collections.abc import Callable
from typing import Concatenate, ParamSpec, TypeVar

from . import _version
from ._base import (Absent, Corrupt, Denied, Entry, Error, Failed, NoLeader,
                    OutcomeUnknown, Rejected, Unreachable, UsageError)
from ._client import Client, Member
from ._follow import Table
from ._work import Job, Lock

__version__ = _version.__version__
__all__ = [
    "Absent", "Client", "Corrupt", "Denied", "Entry", "Error", "Failed", "Job",
    "Lock", "Member", "NoLeader", "OutcomeUnknown", "Rejected", "Table",
    "Unreachable", "UsageError", "append", "append_all", "delete", "follow", "get",
    "keys", "last_seq", "lock", "table", "work", "worker",
]

_P = ParamSpec("_P")
_R = TypeVar("_R")
_SETTINGS = ("RAFT_ENDPOINTS", "RAFT_CLUSTER", "RAFT_TIMEOUT", "RAFT_TLS",
             "RAFT_TOKEN_FILE", "RAFT_CONFIG")
_clients: dict[tuple[str | None, ...], Client] = {}


def _client() -> Client:
    """The client for the environment. An earlier one lives while it is used."""
    settings = tuple(map(os.environ.get, _SETTINGS))
    client = _clients.get(settings)
    if client is None:
        client = _clients.setdefault(settings, Client())
        for earlier in _clients.copy().keys() - {settings}:
            _clients.pop(earlier, None)
    return client


def _shared(method: Callable[Concatenate[Client, _P], _R]) -> Callable[_P, _R]:
    def function(*args: _P.args, **options: _P.kwargs) -> _R:
        return method(_client(), *args, **options)

    functools.update_wrapper(function, method, ("__name__", "__doc__"))
    # For pickle and help().
    function.__qualname__ = function.__name__
    setattr(function, "__signature__", inspect.signature(functools.partial(method, None)))
    return function


append = _shared(Client.append)
append_all = _shared(Client.append_all)
delete = _shared(Client.delete)
follow = _shared(Client.follow)
get = _shared(Client.get)
keys = _shared(Client.keys)
last_seq = _shared(Client.last_seq)
lock = _shared(Client.lock)
table = _shared(Client.table)
work = _shared(Client.work)
worker = _shared(Client.worker)
