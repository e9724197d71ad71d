"""held_replies.py PORT=PORT... - proxies in front of members, which can keep replies back.

Each listens on the first PORT of 127.0.0.1, and passes connections on to the second. While the
file `held` exists, no reply to a leader's append or heartbeat gets through.
"""

import asyncio
import contextlib
import os
import sys


async def copy(source: asyncio.StreamReader, sink: asyncio.StreamWriter, may_be_held: bool) -> None:
    with contextlib.suppress(OSError), contextlib.closing(sink):
        while data := await source.read(65536):
            while may_be_held and os.path.exists("held"):
                await asyncio.sleep(0.01)
            sink.write(data)


async def serve(ports: str) -> None:
    here, there = map(int, ports.split("="))

    async def connect(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError, EOFError), contextlib.closing(writer):
            head = await reader.readuntil(b"\r\n\r\n")
            replies, requests = await asyncio.open_connection("127.0.0.1", there)
            requests.write(head)
            await asyncio.gather(copy(reader, requests, False),
                                 copy(replies, writer, head.startswith(b"POST /v1/peer/")))

    await (await asyncio.start_server(connect, "127.0.0.1", here)).serve_forever()


async def main() -> None:
    await asyncio.gather(*map(serve, sys.argv[1:]))


asyncio.run(main())
