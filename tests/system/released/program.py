"""program.py - use the module as raftkit-python(7) of commit ab0cb360 describes it.

It runs as the client boss of the cluster in version-6.tar.xz.
"""

import select

import raftkit

KEY = "app/color"


def expect(got, wanted):
    assert got == wanted, f"{got!r}, not {wanted!r}"


def write_key():
    index = raftkit.append("blue", key=KEY, only_if=0, session="program", seq=1)
    expect(raftkit.last_seq("program"), 1)
    entry = raftkit.get(KEY)
    assert entry
    expect((entry.index, entry.key, entry.author, entry.data), (index, KEY, "boss", b"blue"))
    expect(raftkit.keys("app/*"), {KEY: entry})
    expect(next(raftkit.follow("app/*", start=index)), entry)
    return entry


def delete_key(index):
    with raftkit.table("app/*") as table:
        expect(list(table), [KEY])
        assert raftkit.delete(KEY, only_if=index)
        assert not raftkit.delete(KEY)
        while table:
            select.select([table], [], [])
            table.update()
    expect(raftkit.get(KEY), None)


def try_held_lock():
    try:
        with raftkit.lock("reboot", wait=0):
            raise AssertionError("the lock has two holders")
    except raftkit.Rejected as error:
        expect((error.code, type(error.hint)), (7, str))
        assert error.text


def run_jobs(earliest):
    with raftkit.lock("free", ttl=30, data="mine") as lock:
        lock.check()
        good, bad = raftkit.append_all(["good", b"bad"], key="jobs", only_if=lock.condition)
    tries = []
    for job in raftkit.worker("program", "jobs", tries=2, drain=True):
        expect((job.key, job.author, job.entries), ("jobs", "boss", [job.data]))
        assert job.time >= earliest
        assert job.lock.condition
        tries.append((job.index, job.failures))
        with job:
            if job.data != b"good":
                raise ValueError("this fails the job, and the worker goes on")
    expect(tries, [(good, 0), (bad, 0), (bad, 1)])


def embed_member():
    with raftkit.Member("embedded", listen="127.0.0.1:0") as member:
        with raftkit.Client(member.url, tls="", timeout=120) as client:
            assert client.append(b"\0") > 0


written = write_key()
delete_key(written.index)
try_held_lock()
run_jobs(written.time)
embed_member()
