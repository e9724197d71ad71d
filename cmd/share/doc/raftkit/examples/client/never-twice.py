"""never-twice.py - append invoices 1 to N, each once, however often it is run

    python3 never-twice.py 1000
"""

import sys
from ctypes import byref, c_uint64, pointer

import rk
from rk import lib


def main() -> None:
    count = int(sys.argv[1]) if len(sys.argv) > 1 else 10
    client = rk.new(lib.rk_client_open_env)
    last = c_uint64()
    rk.call(lib.rk_client_last_seq, client, b"invoices", byref(last))
    for n in range(last.value + 1, count + 1):
        text = b"invoice %d" % n
        batch = rk.Batch(entries=pointer(rk.Data(text, len(text))), count=1,
                         session=b"invoices", first_seq=n)
        rk.call(lib.rk_client_append, client, byref(batch), None)
    lib.rk_client_close(client)


rk.run(main)
