"""lose_reply.py SOCKET MEMBER - stand in for a local member that dies before it replies.

It listens on the unix socket SOCKET, and passes requests on to the socket MEMBER. When
the reply to a write comes, it removes SOCKET and exits, without passing that reply on.
Writes whose URL contains the word "answered" get their replies.
"""

import asyncio
import os
import sys

SOCKET, MEMBER = sys.argv[1:]


async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    far_reader, far_writer = await asyncio.open_unix_connection(MEMBER)
    has_written = False

    async def send() -> None:
        nonlocal has_written
        while data := await reader.read(65536):
            has_written |= data.startswith((b"POST ", b"DELETE ")) and b"answered" not in data
            far_writer.write(data)
        far_writer.close()

    sender = asyncio.create_task(send())
    while data := await far_reader.read(65536):
        if has_written and b"HTTP/1.1 200" in data:
            os.unlink(SOCKET)
            os._exit(0)
        writer.write(data)
    await sender


async def main() -> None:
    server = await asyncio.start_unix_server(serve, SOCKET)
    await server.serve_forever()


asyncio.run(main())
