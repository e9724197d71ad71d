"""reseal.py SNAPSHOT <LINES - print the snapshot with other lines.

The lines are renumbered, and all checksums are made right.
"""

import re
import sys

from crc32c import crc32c


def put(text, name, value):
    return re.sub(b'"%s":[^,]*' % name, b'"%s":%s' % (name, value), text, count=1)


lines = [put(line, b"index", b"%d" % i) for i, line in enumerate(sys.stdin.buffer, 1)]
payload = b"".join(lines)
with open(sys.argv[1], "rb") as snapshot:
    header = snapshot.readline().split(b',"header_crc32c"')[0]
header = put(header, b"index", b"%d" % len(lines))
header = put(header, b"size", b"%d" % len(payload))
header = put(header, b"checksum", b'"crc32c:%08x"' % crc32c(payload))
whole = header + b',"header_crc32c":%d}\n' % crc32c(header) + payload
sys.stdout.buffer.write(whole + b'{"trailer":{"crc32c":%d}}\n' % crc32c(whole))
