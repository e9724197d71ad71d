"""forgotten.py ID URL DATA... <STATUS - give follower ID more committed entries.

STATUS is that of its leader, which is paused. The entries are what that leader would
have appended next. So the leader is as if it had been reverted with its memory.
A witness gets only the heartbeat that would have followed them.
"""

import json
import sys
import urllib.request
from typing import Any

from crc32c import crc32c

TIME = "2026-01-01T00:00:00.000Z"


def encode(fields: dict[str, Any]) -> bytes:
    return json.dumps(fields, separators=(",", ":")).encode() + b"\n"


def ask(path: str, body: bytes | None = None) -> Any:
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open(sys.argv[2] + path, body) as reply:
        return json.load(reply)


leader = json.load(sys.stdin)
data = sys.argv[3:]
prev, term, count = leader["last"], leader["term"], len(data)
header = {name: leader[name] for name in ("cluster", "incarnation", "term", "knows")}
header |= {"from": leader["id"], "to": int(sys.argv[1]), "protocol": 1, "knows": 7}
header |= dict(stream=1, request=1)
if "witness_everywhere" in ask("/v1/status"):
    header |= dict(type="heartbeat", commit=0, round=0)
    header |= dict(everywhere=prev + count, committed=prev + count)
    sys.exit(ask("/v1/peer/append", encode(header))["term"] != term)
lines = b"".join(
    encode(dict(index=index, term=term, type="data", time=TIME, data=text))
    for index, text in enumerate(data, prev + 1)
)
header |= dict(type="append", commit=prev + count)
header |= dict(prev_index=prev, prev_term=term, runs=[[term, count]])
header |= dict(count=count, bytes=len(lines), crc32c=crc32c(lines))
sys.exit(not ask("/v1/peer/append", encode(header) + lines)["success"])
