"""wrapped.py WRAPPER [--message] - compare a command under WRAPPER with the same command alone.

A row is something that commands do (wrapped_command.py), and a column is where their
outputs go. Each cell compares the exit status, the number of runs, what the command has
seen, its output, and how much of that had arrived at the exit. Exits 1 if a cell differs
that DIFFERENCES does not list, or if a failed run has the wrong message.

It needs a cluster, and writes into the current directory. With the seed $SAMPLE, it takes a
quarter of the cells.
"""

import dataclasses
import fcntl
import json
import multiprocessing
import os
import pty
import random
import re
import select
import signal
import socket
import struct
import subprocess
import sys
import termios
import time
import tty
from pathlib import Path
from typing import Optional

COMMAND = Path(__file__).with_name("wrapped_command.py").resolve()
PATIENCE_S = 120

# A column with + has both outputs. In the others, standard output is a pipe of its own;
# but in `1>f' it is the file, and standard error is the pipe.
FILES = [">f+", ">>f+", "2>f", "2>>f"]
NULLS = ["null+", "2>null"]
STREAMS = ["pipe+", "pipes", "1>f", "socket+", "fifo+"]
COLUMNS = FILES + NULLS + STREAMS + ["tty+", "closed"]
ROWS = {
    "large output": COLUMNS,
    "enlarges its pipe": COLUMNS,
    "sets O_NONBLOCK": COLUMNS,
    "fsync": COLUMNS,
    "lseek": COLUMNS,
    "opens /dev/stderr": COLUMNS,
    "appends to log by name": FILES,
    "reads its own log": FILES,
    "full disk, checks": FILES,
    "full disk, ignores": FILES,
    "reader leaves, 1 line": STREAMS,
    "reader leaves, endless": STREAMS,
    "leaves a daemon": COLUMNS,
    "JOURNAL_STREAM": ["socket+"],
    "isatty": COLUMNS,
    "inherits": COLUMNS,
    "dies by a signal": COLUMNS,
    "fails": COLUMNS,
}

ONCE, LOCK, EACH = "raft-once", "raft-lock", "raft-each"
OPTIONS = sys.argv[2:]
HAS_MESSAGE = OPTIONS == ["--message"]

# The cells that may differ: wrappers, rows, columns, and the reason.
DIFFERENCES = [
    ([ONCE, LOCK, EACH],
     ["sets O_NONBLOCK", "fsync", "lseek", "opens /dev/stderr", "leaves a daemon"], ["closed"],
     "a closed output is opened, so that no connection gets its number"),
]
if HAS_MESSAGE:
    DIFFERENCES += [
        ([ONCE, EACH], ["sets O_NONBLOCK", "lseek"], NULLS, "a pipe takes the place of /dev/null"),
        ([ONCE, EACH], ["JOURNAL_STREAM", "opens /dev/stderr"], ["socket+"],
         "a pipe takes the place of the socket"),
        ([ONCE, EACH],
         ["sets O_NONBLOCK", "fsync", "lseek", "appends to log by name", "reads its own log",
          "full disk, checks"], FILES, "a pipe takes the place of the log file"),
        ([ONCE, EACH], ["large output", "sets O_NONBLOCK", "isatty"], ["tty+"],
         "a pipe takes the place of the terminal, for standard error"),
        ([EACH], ["full disk, ignores"], [">f+", ">>f+"],
         "the job could not see that its standard output was lost, so the worker exits 125"),
        ([EACH], ["reader leaves, 1 line", "reader leaves, endless"], STREAMS,
         "a reader that leaves must not make one job after the other fail"),
    ]

OWN_LINES = re.compile(rb"(<\d>)?raft-(once|lock|each): .*\n(  .*\n)*")


@dataclasses.dataclass
class Seen:
    status: int
    runs: int
    notes: bytes
    output: list[bytes]
    at_exit: list[bytes]
    message: Optional[str] = dataclasses.field(compare=False)

    def __str__(self) -> str:
        return (f"status {self.status}, {self.runs} runs, notes {self.notes!r}, output "
                f"{[*map(len, self.output)]}, at the exit {[*map(len, self.at_exit)]}")


def call(*argv: str) -> str:
    return subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, text=True).stdout


def read(path: Path) -> bytes:
    return path.read_bytes() if path.exists() else b""


def open_full_file() -> int:
    """A regular file that cannot grow. Unlike a full disk, it needs no rights."""
    fd = os.memfd_create("full", os.MFD_CLOEXEC | os.MFD_ALLOW_SEALING)
    fcntl.fcntl(fd, fcntl.F_ADD_SEALS, fcntl.F_SEAL_GROW)
    return fd


class Cell:
    """One run of the command, in a directory of its own."""

    def __init__(self, name: str, wrapper: Optional[str], row: str, column: str) -> None:
        self.name, self.wrapper, self.row, self.column = name, wrapper, row, column
        self.folder = Path(name).resolve()
        self.log = self.folder / "log"
        self.prefix = {None: [], ONCE: [ONCE, *OPTIONS, name, "--"], LOCK: [LOCK, name, "--"],
                       EACH: [EACH, *OPTIONS, "-g", name, "-k", name, "--tries=1", "--drain",
                              "--no-newline", "--"]}[wrapper]
        # The ends that this test reads, and what has arrived. Standard error's is the last.
        self.got: dict[int, bytes] = {}

    def open_log(self) -> int:
        if self.row.startswith("full disk"):
            return open_full_file()
        self.log.write_text("an earlier line\n")
        return os.open(self.log, os.O_WRONLY | (os.O_APPEND if ">>" in self.column else os.O_TRUNC))

    def open_pipe(self) -> int:
        reader, writer = os.pipe()
        self.got[reader] = b""
        return writer

    def open_errors(self) -> int:
        if self.column in FILES:
            return self.open_log()
        if self.column in NULLS + ["closed"]:
            return os.open(os.devnull, os.O_WRONLY)
        if self.column == "socket+":
            ours, theirs = socket.socketpair()
            theirs.shutdown(socket.SHUT_RD)  # As systemd does.
            self.got[ours.detach()] = b""
            return theirs.detach()
        if self.column == "fifo+":
            os.mkfifo(self.folder / "fifo")
            self.got[os.open(self.folder / "fifo", os.O_RDONLY | os.O_NONBLOCK)] = b""
            return os.open(self.folder / "fifo", os.O_WRONLY)
        if self.column == "tty+":
            master, terminal = pty.openpty()
            tty.setraw(terminal)
            self.got[master] = b""
            return terminal
        return self.open_pipe()

    def start(self) -> "subprocess.Popen[bytes]":
        argv = self.prefix + [sys.executable, "-IS", str(COMMAND), self.row, str(self.log)]
        if self.column == "closed":
            argv = ["sh", "-c", 'exec "$@" >&- 2>&-', "sh"] + argv
        if self.column.endswith("+") or self.column == "closed":
            out = errors = self.open_errors()
        else:
            out = self.open_log() if self.column == "1>f" else self.open_pipe()
            errors = self.open_errors()
        stream = os.fstat(errors)
        journal = {"JOURNAL_STREAM": f"{stream.st_dev}:{stream.st_ino}"}
        # A script may pass on further descriptors, as with 9>lock.
        process = subprocess.Popen(
            ["sh", "-c", 'exec "$@" 9</dev/null', "sh"] + argv, cwd=self.folder,
            stdin=subprocess.DEVNULL, stdout=out, stderr=errors, start_new_session=True,
            env=os.environ | (journal if self.column == "socket+" else {}))
        for fd in {out, errors}:
            os.close(fd)
        return process

    def arrived(self) -> list[bytes]:
        return [OWN_LINES.sub(b"", part) for part in [*self.got.values(), read(self.log)]]

    def take_waiting(self, fd: int) -> None:
        [count] = struct.unpack("i", fcntl.ioctl(fd, termios.FIONREAD, bytes(4)))
        self.got[fd] += os.read(fd, count) if count else b""

    def take(self, fd: int) -> bool:
        """Read once. False: this test reads no more from `fd`, and has closed it."""
        try:
            data = os.read(fd, 65536)
        except BlockingIOError:  # A FIFO that the exit has emptied.
            return True
        except OSError:  # A terminal without a writer.
            data = b""
        self.got[fd] += data
        if self.row in ("enlarges its pipe", "sets O_NONBLOCK"):
            time.sleep(len(data) / 6e6)  # A slow reader.
        leaves = (self.row.startswith("reader leaves") and fd == [*self.got][-1]
                  and b"first\n" in self.got[fd])
        if data and not leaves:
            return True
        os.close(fd)
        if leaves:
            (self.folder / "gone").touch()
        return False

    def awaits_daemon(self) -> bool:
        if self.row != "leaves a daemon":
            return False
        has_written = self.column not in FILES or b"daemon lives" in read(self.log)
        return not (has_written and (self.folder / "ended").exists())

    def collect(self, process: "subprocess.Popen[bytes]") -> list[bytes]:
        """Read until the end. Returns what had arrived when the process exited."""
        active, deadline = [*self.got], time.monotonic() + PATIENCE_S
        at_exit: Optional[list[bytes]] = None
        while at_exit is None or active or self.awaits_daemon():
            if time.monotonic() > deadline:
                process.kill()
                raise TimeoutError(f"{self.wrapper}, {self.row}, {self.column}")
            if at_exit is None and process.poll() is not None:
                # A terminal passes its bytes on only after a moment.
                for fd in active if self.column != "tty+" else []:
                    self.take_waiting(fd)
                at_exit = self.arrived() if self.column != "tty+" else []
                (self.folder / "exited").touch()
            for fd in select.select(active, [], [], 0.01)[0]:
                if not self.take(fd):
                    active.remove(fd)
        return at_exit

    def recorded(self, status: int) -> tuple[int, Optional[str]]:
        """The status of the command, and its message. raft-each exits 1 for any failed job."""
        if self.wrapper == EACH and (failed := call(EACH, "-g", self.name, "--failed", "-J")):
            job = json.loads(failed)
            return job.get("status") or 128 + job["signal"], job["message"]
        if self.wrapper == ONCE and status != 0:
            jobs = map(json.loads, call(ONCE, "--list", "-J").splitlines())
            return status, next(job["message"] for job in jobs if job["name"] == self.name)
        return status, None

    def observe(self) -> Seen:
        self.folder.mkdir()
        if self.wrapper == EACH:
            subprocess.run(["raft-append", "--print=none", "-k", self.name, "job"], check=True)
        process = self.start()
        at_exit = self.collect(process)
        code = process.returncode
        status, message = self.recorded(code if code >= 0 else 128 - code)
        # A command that has exited 0 must not run again.
        if self.wrapper in (ONCE, EACH) and (status == 0 or self.row == "full disk, ignores"):
            call(*self.prefix, "sh", "-c", 'printf x >>"$0"', str(self.folder / "runs"))
        notes = read(self.folder / "notes")
        # How much of a write gets into a non-blocking pipe depends on the reader's speed.
        is_exact = b"cut" not in notes
        return Seen(status, len(read(self.folder / "runs")), notes,
                    self.arrived() if is_exact else [], at_exit if is_exact else [], message)


def may_differ(wrapper: str, row: str, column: str) -> bool:
    return any(wrapper in wrappers and row in rows and column in columns
               for wrappers, rows, columns, _ in DIFFERENCES)


def wanted_message(wrapper: str, row: str) -> Optional[str]:
    """The last line of the message of a failed run; "": it has none. None: any will do."""
    if wrapper != LOCK and row in ("fails", "enlarges its pipe"):
        return "the cause" if HAS_MESSAGE else ""
    if wrapper == ONCE and row == "dies by a signal":
        return "the command was killed by signal 9"
    if wrapper == EACH and row == "dies by a signal":
        return "last words" if HAS_MESSAGE else ""
    return None


def check(wrapper: str, number: int, row: str, column: str) -> list[str]:
    bare = Cell(f"bare{number}", None, row, column).observe()
    seen = Cell(f"wrapped{number}", wrapper, row, column).observe()
    wanted = wanted_message(wrapper, row)
    faults = []
    if bare.runs != 1:
        faults.append(f"the command does not run by itself: {bare}")
    if seen.runs != 1:
        faults.append(f"the command has run {seen.runs} times")
    if seen != bare and not may_differ(wrapper, row, column):
        faults.append(f"it differs\n  bare: {bare}\n  wrapped: {seen}")
    if wanted is not None and (seen.message or "").rpartition("\n")[2] != wanted:
        faults.append(f"the message is {seen.message!r}")
    return [f"{row}, {column}: {fault}" for fault in faults]


def main(wrapper: str) -> int:
    signal.signal(signal.SIGHUP, signal.SIG_IGN)  # As under nohup(1).
    cells = [(row, column) for row, columns in ROWS.items() for column in columns]
    if seed := os.environ.get("SAMPLE"):
        cells = random.Random(f"{seed} {sys.argv[1:]}").sample(cells, len(cells) // 4)
    # Use processes, not threads: until its exec, the child of one thread has the descriptors
    # of all, and keeps a pipe open whose reader has left.
    with multiprocessing.get_context("fork").Pool(3) as pool:
        results = pool.starmap(check, [(wrapper, n, *cell) for n, cell in enumerate(cells)], 1)
    faults = [fault for result in results for fault in result]
    print(*faults, f"{len(cells)} cells, {len(faults)} faults", sep="\n")
    return 1 if faults else 0


sys.exit(main(sys.argv[1]))
