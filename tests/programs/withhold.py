"""withhold.py PORT MEMBER TEXT - a proxy that delays some changes for as long as a test likes.

It listens on PORT of 127.0.0.1, and passes requests on to the port MEMBER. While the file
`withhold' exists, it keeps back each POST whose request line contains TEXT, and adds a line
to the file `withheld'. When the file `deliver' appears, it sends them all, although their
clients have left, and then creates the file `delivered'.

While the file `refuse' exists, it answers each request whose line contains TEXT with 429, as
a rate limiter does, and adds a line to the file `refused'.
"""

import asyncio
import contextlib
import re
import sys
from pathlib import Path

PORT, MEMBER, TEXT = sys.argv[1:]
withheld: list[bytes] = []


async def copy(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
    with contextlib.suppress(OSError), contextlib.closing(sink):
        while data := await source.read(65536):
            sink.write(data)


async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    far_reader, far_writer = await asyncio.open_connection("127.0.0.1", MEMBER)
    replies = asyncio.create_task(copy(far_reader, writer))
    with contextlib.suppress(OSError, EOFError), contextlib.closing(far_writer):
        while head := await reader.readuntil(b"\r\n\r\n"):
            length = re.search(rb"(?im)^content-length: *(\d+)", head)
            request = head + await reader.readexactly(int(length[1]) if length else 0)
            line = head.partition(b"\r\n")[0].decode()
            if TEXT in line and Path("refuse").exists():
                writer.write(b"HTTP/1.1 429 Too Many Requests\r\nContent-Length: 0\r\n\r\n")
                with open("refused", "a") as file:
                    print(line, file=file)
            elif line.startswith("POST") and TEXT in line and Path("withhold").exists():
                withheld.append(request)
                with open("withheld", "a") as file:
                    print(line, file=file)
            else:
                far_writer.write(request)
    await replies


async def main() -> None:
    server = await asyncio.start_server(serve, "127.0.0.1", int(PORT))
    while not Path("deliver").exists():
        await asyncio.sleep(0.05)
    for request in withheld:
        reader, writer = await asyncio.open_connection("127.0.0.1", MEMBER)
        with contextlib.closing(writer):
            writer.write(request)
            while (await reader.readuntil(b"\r\n\r\n")).startswith(b"HTTP/1.1 1"):
                pass
    Path("delivered").touch()
    await server.serve_forever()


asyncio.run(main())
