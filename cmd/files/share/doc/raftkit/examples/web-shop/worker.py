import os, urllib.error, urllib.request
import raftkit

def send(job):
    request = urllib.request.Request(
        os.environ["SUPPLIER"], job.data,
        {"Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request, timeout=20) as reply:
            if reply.url != request.full_url:
                raise OSError(f"redirected to {reply.url}")
    except urllib.error.HTTPError as error:
        if 400 <= error.code < 500 and error.code not in (408, 429):
            raise raftkit.NoRetry(error) from error
        raise

raftkit.work(send, "shop/senders", "shop/orders", jobs=4,
             tries=10, backoff=10, grace=30)
