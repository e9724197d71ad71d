"""The version, from raftkit.h. Installing replaces this file with the result."""

import os

__version__ = "0+unknown"
_header = os.path.join(os.path.dirname(__file__), "../../include/raftkit.h")
if os.path.exists(_header):
    with open(_header, encoding="utf-8") as _file:
        _n = int(_file.read().split("#define RK_VERSION_NUMBER ")[1].split()[0])
    __version__ = f"{_n // 1000000}.{_n // 1000 % 1000}.{_n % 1000}"
