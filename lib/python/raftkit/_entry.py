"""An entry of the log."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Entry:
    """An entry of the log. `time` is Unix time; `key` and `author` may be ""."""

    index: int
    time: float
    key: str
    author: str
    data: bytes
