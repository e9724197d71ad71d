"""recording.py - read the steps of Raft cores that were recorded.

raft-node --record=FILE writes the events of a core. core-drive replays them
and prints what the core did. Here both are put together. Lines that already
have both, as core-drive prints them for a whole cluster, are taken as they are.
"""

import json
import os
import subprocess

DRIVE = os.environ.get("RAFTKIT_TESTS", "build/plain/tests") + "/core-drive"


ABORTED = '{"code":"input","error":"the core aborts"}'


class Step:
    """One event of one core, and what the core did."""

    __slots__ = "path", "line", "core", "event", "done", "note"

    def __init__(self, path, line, event, done, note=None):
        self.path = path
        self.line = line  # Its number in the recording.
        self.core = event.get("core")
        self.event = event
        self.done = done
        self.note = note  # A comment, such as ["lost", "3"].


class Unreadable(Exception):
    """The file is no recording, or core-drive cannot replay it."""


def replay(path):
    """The lines that core-drive prints for a file."""
    with open(path, "rb") as recording:
        with subprocess.Popen(
            [DRIVE], stdin=recording, stdout=subprocess.PIPE
        ) as drive:
            yield from drive.stdout
    if drive.returncode != 0:
        raise Unreadable(f"{DRIVE} ended with status {drive.returncode}")


# ---- scenarios ----

LAST = 2**53 - 1
MARK = {"core": LAST, "status": True}  # There is no such core, and it says so.
MESSAGE = {
    **dict.fromkeys(("pre", "transfer", "granted", "success", "installed"), False),
    **dict.fromkeys(("stream", "request", "last_index", "last_term"), 0),
    **dict.fromkeys(("prev_index", "prev_term", "commit", "round", "match"), 0),
    "terms": [],
}
SETTINGS = {"pre_vote": True, "check_quorum": True, "disk_timeout_ms": 5000}


def commands(path):
    """The commands of a scenario, and after each start a look at the disk."""
    cores = []
    with open(path, encoding="utf-8") as scenario:
        for number, text in enumerate(scenario, 1):
            if not text.startswith("> "):
                continue
            command = json.loads(text[2:])
            for what in command.values():
                if isinstance(what, dict):
                    what.pop("quiet", None)  # Every step is wanted.
            yield number, command
            started = command.get("restart")
            if "new" in command:
                started = command["core"]
                cores += started if isinstance(started, list) else [started]
            if started:
                yield number, {
                    "core": cores if started is True else started,
                    "disk": True,
                    "given": command.get("new"),
                }


def answers(path, given):
    """What core-drive prints for each command."""
    lines = "".join(f"{json.dumps(c)}\n{json.dumps(MARK)}\n" for _, c in given)
    done = subprocess.run(
        [DRIVE], input=lines.encode(), stdout=subprocess.PIPE, check=False
    )
    answer = []
    for text in done.stdout.splitlines():
        line = json.loads(text)
        if line.get("core") == LAST:
            yield answer
            answer = []
        else:
            answer.append(line)


def whole_event(command, core):
    """An event of a scenario may lack what is usual."""
    event = {"now": 0, "seq": LAST, "token": 0, "request": 0, **command, "core": core}
    if "message" in event:
        event["message"] = {**MESSAGE, "to": core, **event["message"]}
        event["is_by_hand"] = True  # So nobody has sent it.
    return event


def start(command, done):
    """The start of a core, as a recording has it."""
    new, given = done["disk"], command["given"] or {}
    new["applied"] = max(given.get("applied", 0), new["snapshot"]["index"])
    new["commit"] = given.get("commit", new["applied"])
    chosen = new.get("settings", {})  # Their names may lack the unit.
    timeout_ms = chosen.get("election_timeout", 500)
    new["settings"] = {
        **SETTINGS,
        "election_timeout_min_ms": timeout_ms,
        "election_timeout_max_ms": 2 * timeout_ms,
        **{name + "_ms": value for name, value in chosen.items()},
        **chosen,
    }
    return new


def play(path):
    """Each step of a scenario (tests/scenario), as if it had been recorded."""
    made = set()
    given = list(commands(path))
    for (number, command), lines in zip(given, answers(path, given)):
        for done in lines:
            core = done.get("core")
            if "disk" in done:
                if command["given"] and core in made:
                    yield Step(path, number, {}, {}, ["scene"])  # It begins anew.
                    made.clear()
                made.add(core)
                event = {"core": core, "now": 0, "new": start(command, done)}
                yield Step(path, number, event, done)
            elif "event" in done:
                yield Step(path, number, done, done)
            elif "event" in command and done.get("code") != "input":
                yield Step(path, number, whole_event(command, core), done)


# ---- recordings ----


def read(path):
    """Each step of the recording at `path`, in the order of its lines."""
    if path.endswith(".txt"):
        yield from play(path)
        return
    done = None
    with open(path, "rb") as recording:
        for number, text in enumerate(recording, 1):
            if text.startswith(b"#"):
                yield Step(path, number, {}, {}, text[1:].decode().split())
                continue
            if not text.endswith(b"\n"):
                return  # Its member was killed while it wrote.
            event = json.loads(text)
            if "rc" in event:
                yield Step(path, number, event, event)
                continue
            done = done or replay(path)
            answer = json.loads(next(done, ABORTED))
            if answer.get("code") == "input":
                raise Unreadable(f"{path}:{number}: {answer['error']}")
            yield Step(path, number, event, answer)


def merge(paths, c):
    """The steps of one cluster `c` from several files, in an order in which
    each message or notice is sent before it is received. The clocks may differ."""
    c.is_merged = True
    files = [read(path) for path in paths]
    heads = {file: next(file, None) for file in files}

    def take(file):
        step, heads[file] = heads[file], next(file, None)
        return step

    def waits_for(step):
        if step.event.get("event") == "leader_stored":
            term, index = step.event["term"], step.event["index"]
            if term in c.offers and c.offers[term].pairs.get(step.core, 0) < index:
                return c.leaders[term]
        m = step.event.get("message")
        return m["from"] if m and not c.was_sent(m) else None

    while any(heads.values()):
        for file in files:
            while heads[file] and not waits_for(heads[file]):
                yield take(file)
        # All wait. Who has no recording will not be heard of.
        waiting = [file for file in files if heads[file]]
        for file in waiting:
            if waits_for(heads[file]) not in c.members:
                waiting = [file]
        if waiting:
            yield take(waiting[0])
