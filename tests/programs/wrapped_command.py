"""wrapped_command.py ROW LOG - the command of wrapped.py: do what ROW names.

It notes each start in the file `runs', and what it sees in the file `notes'. LOG is the
path of its log file. It imports little, as it is started hundreds of times.
"""

import fcntl
import os
import select
import signal
import sys
import time

PATIENCE_S = 120
ROW, LOG = sys.argv[1:]


def add(path: str, text: bytes) -> None:
    fd = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT)
    os.write(fd, text)
    os.close(fd)


def note(*what: object) -> None:
    add("notes", repr(what).encode() + b"\n")


def attempt(call: object, *args: object) -> object:
    assert callable(call)
    try:
        return call(*args)
    except OSError as error:
        return f"errno {error.errno}"


def say(fd: int, data: bytes) -> bool:
    try:
        while data:
            data = data[os.write(fd, data):]
    except OSError:
        return False
    return True


def wait_for(path: str) -> None:
    end = time.monotonic() + PATIENCE_S
    while not os.path.exists(path) and time.monotonic() < end:
        time.sleep(0.01)


def outlive_reader() -> None:
    """A relay needs a moment to pass the news on. That of raft-each never does."""
    say(2, b"first\n")
    wait_for("gone")
    if "RAFT_INDEX" not in os.environ:
        poll = select.poll()
        poll.register(2, 0)
        poll.poll(PATIENCE_S * 1000)


def is_in_log(line: bytes) -> bool:
    say(2, line)
    with open(LOG, "rb") as log:
        return log.read().endswith(line)


def leave_daemon() -> None:
    say(2, b"starting\n")
    if os.fork() == 0:
        os.setsid()
        add("ready", b"")
        wait_for("exited")
        note(say(2, b"the daemon lives\n"))
        add("ended", b"")
        os._exit(0)
    wait_for("ready")


signal.signal(signal.SIGPIPE, signal.SIG_DFL)
add("runs", b"x")
if ROW == "large output":
    for i in range(600):
        say(1 + i % 2, b"%d %s\n" % (i, b"x" * (i * 7 % 3000)))
elif ROW == "enlarges its pipe":
    attempt(fcntl.fcntl, 2, fcntl.F_SETPIPE_SZ, 1 << 20)
    say(2, b"progress of the job\n" * 45000 + b"the cause\n")
    os._exit(3)
elif ROW == "sets O_NONBLOCK":
    attempt(os.set_blocking, 2, False)
    much = b"one line of much\n" * 130000
    for output in 1, 2:
        note(output, "whole" if attempt(os.write, output, much) == len(much) else "cut")
elif ROW == "fsync":
    note(attempt(os.fsync, 1), attempt(os.fsync, 2))
elif ROW == "lseek":
    note(attempt(os.lseek, 1, 0, os.SEEK_END), attempt(os.lseek, 2, 0, os.SEEK_END))
elif ROW == "opens /dev/stderr":
    note(attempt(add, "/dev/stderr", b"the cause\n"))
elif ROW == "appends to log by name":
    for i in range(300):
        say(2, b"said %d\n" % i)
        add(LOG, b"added %d\n" % i)
elif ROW == "reads its own log":
    note(all([is_in_log(b"line %d\n" % i) for i in range(300)]))
elif ROW == "full disk, checks":
    if not say(2, b"the only copy\n"):
        os._exit(1)
    note("deleted the original")
elif ROW == "full disk, ignores":
    say(1, b"starting\n")
    say(2, b"working\n")
elif ROW == "reader leaves, 1 line":
    outlive_reader()
    say(2, b"second\n")
    note("went on")
elif ROW == "reader leaves, endless":
    outlive_reader()
    for i in range(20000):
        say(2, b"y\n" * 500)
elif ROW == "leaves a daemon":
    leave_daemon()
elif ROW == "JOURNAL_STREAM":
    errors = os.fstat(2)
    note(os.environ["JOURNAL_STREAM"] == f"{errors.st_dev}:{errors.st_ino}")
elif ROW == "isatty":
    note(os.isatty(1), os.isatty(2))
elif ROW == "inherits":
    note([fd for fd in range(3, 100) if isinstance(attempt(os.get_inheritable, fd), bool)])
    note(os.umask(0), signal.pthread_sigmask(signal.SIG_BLOCK, []))
    note([signal.getsignal(number) for number in (signal.SIGHUP, signal.SIGTERM)])
elif ROW == "dies by a signal":
    say(2, b"last words\n")
    os.kill(os.getpid(), signal.SIGKILL)
elif ROW == "fails":
    say(2, b"the cause\n")
    os._exit(3)
else:
    sys.exit(f"no such row: {ROW}")
