# shift.py OFFSET - filter a saved snapshot, as if its forgotten lines had OFFSET bytes
import re
import sys


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc ^ 0xFFFFFFFF


header, *lines, _ = sys.stdin.buffer.readlines()
header = header[: header.rindex(b',"header_crc32c":')]
header = re.sub(rb'"offset":\d+', b'"offset":%d' % int(sys.argv[1]), header)
size = len(re.search(rb',"addresses":(.*),"sessions":{', header)[1])
header = re.sub(rb'"addresses_bytes":\d+', b'"addresses_bytes":%d' % size, header)
text = header + b',"header_crc32c":%d}\n' % crc32c(header) + b"".join(lines)
sys.stdout.buffer.write(text + b'{"trailer":{"crc32c":%d}}\n' % crc32c(text))
