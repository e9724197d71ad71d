"""forgotten.py ID URL DATA <STATUS - give follower ID one more committed entry.

STATUS is that of its leader, which is paused. The entry is what that leader would
have appended next. So the leader is as if it had been reverted with its memory.
"""

import json
import sys
import urllib.request
from typing import Any

from crc32c import crc32c


def encode(fields: dict[str, Any]) -> bytes:
    return json.dumps(fields, separators=(",", ":")).encode() + b"\n"


leader = json.load(sys.stdin)
index, term = leader["last"] + 1, leader["term"]
time = "2026-01-01T00:00:00.000Z"
line = encode(dict(index=index, term=term, type="data", time=time, data=sys.argv[3]))
header = {name: leader[name] for name in ("cluster", "incarnation", "term", "knows")}
header |= {"from": leader["id"], "to": int(sys.argv[1]), "protocol": 1}
header |= dict(type="append", stream=1, request=1, commit=index)
header |= dict(prev_index=index - 1, prev_term=term, runs=[[term, 1]])
header |= dict(count=1, bytes=len(line), crc32c=crc32c(line))
direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
with direct.open(sys.argv[2] + "/v1/peer/append", encode(header) + line) as reply:
    sys.exit(not json.load(reply)["success"])
