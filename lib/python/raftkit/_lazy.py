"""Modules that are imported when they are first used, as most programs use only a few."""

from __future__ import annotations

import os
import sys
import threading

# A fork waits for an import by another thread. Otherwise the child would wait for ever
# for that thread when it imports the same module. The fork may hold the lock of `logging`
# meanwhile, so these imports must not use `logging`, or load a module that does.
_importing = threading.RLock()
os.register_at_fork(before=_importing.acquire, after_in_parent=_importing.release,
                    after_in_child=_importing.release)


class Module:
    """Stands for the module of this name."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._module: object = None

    def __getattr__(self, name: str) -> object:
        if self._module is None:
            with _importing:
                __import__(self._name)
                self._module = sys.modules[self._name]
        return getattr(self._module, name)
