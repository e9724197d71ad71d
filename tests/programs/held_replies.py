"""held_replies.py PORT=PORT... - proxies in front of members, which can keep replies back.

Each listens on the first PORT of 127.0.0.1, and passes connections on to the second. While the
file `held` exists, no reply to a leader's append gets through; while `all-held` exists, nor does
a reply to its heartbeat. All other replies are 10 ms late, so the followers find the leader far.
"""

import asyncio
import contextlib
import os
import sys
from collections.abc import Awaitable, Callable


async def hold(reply: bytes) -> None:
    while os.path.exists("all-held") or (b'"append-reply"' in reply and os.path.exists("held")):
        await asyncio.sleep(0.01)


async def copy(source: asyncio.StreamReader, sink: asyncio.StreamWriter,
               delay: Callable[[bytes], Awaitable[None]]) -> None:
    with contextlib.suppress(OSError), contextlib.closing(sink):
        while data := await source.read(65536):
            await delay(data)
            sink.write(data)


async def serve(ports: str) -> None:
    here, there = map(int, ports.split("="))

    async def connect(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError, EOFError), contextlib.closing(writer):
            head = await reader.readuntil(b"\r\n\r\n")
            replies, requests = await asyncio.open_connection("127.0.0.1", there)
            requests.write(head)
            is_peer = head.startswith(b"POST /v1/peer/")
            await asyncio.gather(
                copy(reader, requests, lambda _: asyncio.sleep(0)),
                copy(replies, writer, hold if is_peer else lambda _: asyncio.sleep(0.01)))

    await (await asyncio.start_server(connect, "127.0.0.1", here)).serve_forever()


async def main() -> None:
    await asyncio.gather(*map(serve, sys.argv[1:]))


asyncio.run(main())
