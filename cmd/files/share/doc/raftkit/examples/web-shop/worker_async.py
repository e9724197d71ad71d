import asyncio, os, signal, threading
import aiohttp, raftkit

async def main():
    async def send(job):
        async with session.post(os.environ["SUPPLIER"], data=job.data,
                                allow_redirects=False) as reply:
            status = reply.status
            if 400 <= status < 500 and status not in (408, 429):
                raise raftkit.NoRetry(f"{status} {reply.reason}")
            reply.raise_for_status()
            if status >= 300:
                target = reply.headers.get("Location")
                raise OSError(f"redirected to {target}")
            await reply.read()

    stop = threading.Event()
    loop = asyncio.get_running_loop()
    loop.add_signal_handler(signal.SIGTERM, stop.set)
    async with aiohttp.ClientSession(
            headers={"Content-Type": "application/json"},
            timeout=aiohttp.ClientTimeout(total=20)) as session:
        await raftkit.work_async(
            send, "shop/senders", "shop/orders", jobs=4,
            tries=10, backoff=10, grace=30, stop=stop)

asyncio.run(main())
