#!/usr/bin/env python3
"""test_rules.py - the checker refuses a recording in which one fact is wrong

life.txt gives a sound recording. Each test changes one fact in it, and names
the action and a part of the reason for which the checker must refuse it. TAP.
"""

import copy
import os
import sys

import recording
import rules
import steps
from model import Cluster

LIFE = os.path.join(os.path.dirname(__file__), "life.txt")


def verdict(life):
    """Why the first step is refused that is refused; "" if none is."""
    c = Cluster()
    for step in life:
        try:
            steps.follow(c, step)
        except rules.NotAllowed as error:
            return f"{c.action}: {error}"
    return ""


def happens(life, event):
    """The effects of the first step with this event."""
    return next(s.done for s in life if s.event.get("event") == event)


def last(life, effect):
    """The last effect of a kind."""
    return [s.done[effect] for s in life if effect in s.done][-1]


def appends(life):
    """The entries that each step writes."""
    for step in life:
        if "append" in step.done.get("persist", {}):
            yield step.done["persist"]["append"]


def messages(life, kind, **fields):
    """All messages of a kind, both where they are sent and received."""
    for step in life:
        sent = [s["message"] for s in step.done.get("send", ())]
        for m in sent + [step.event.get("message", {})]:
            if m.get("type") == kind and all(m[k] == v for k, v in fields.items()):
                yield m


def restart(life):
    """What member 1 starts from after its crash."""
    return [s.event["new"] for s in life if "new" in s.event][3]


# ---- the facts ----


def nothing_is_wrong(life):
    pass


def a_vote_leaves_before_it_is_on_disk(life):
    for step in life:
        for sent in step.done.get("send", ()):
            if sent["message"]["type"] == "vote_reply":
                sent["gate"] = 0


def a_message_was_never_sent(life):
    received = (s.event["message"] for s in life if "message" in s.event)
    next(m for m in received if m["type"] == "append")["commit"] += 1


def a_candidate_counts_only_itself(life):
    happens(life, "persisted")["role"] = "leader"


def nobody_grants_a_pre_vote(life):
    for m in messages(life, "vote_reply", pre=True):
        m["granted"] = False


def nobody_confirms_an_entry(life):
    for m in messages(life, "append_reply"):
        m["match"] = 0


def an_entry_on_disk_is_lost(life):
    restart(life)["log"].pop()


def a_vote_on_disk_is_forgotten(life):
    restart(life)["vote"] = 0


def a_snapshot_comes_from_another_member(life):
    """Member 1 starts with what member 2 has committed, and that ends it."""
    new = restart(life)
    del life[1 + next(n for n, s in enumerate(life) if s.event.get("new") is new) :]
    taken = {"core": 2, "now": 0, "event": "snapshot_taken"}
    life.insert(-1, recording.Step(LIFE, 0, taken, {"rc": 0}))
    configuration = {**new["snapshot"]["configuration"], "voters": new["voters"]}
    new["snapshot"] = {"index": 4, "term": 2, "configuration": configuration}
    new.update(term=2, vote=0, compacted={"index": 4, "term": 2}, log=[])
    new.update(applied=4, commit=4)
    return new


def no_other_member_has_the_snapshot(life):
    a_snapshot_comes_from_another_member(life)
    del life[-2]


def a_snapshot_has_another_entry(life):
    new = a_snapshot_comes_from_another_member(life)
    new["term"] = new["compacted"]["term"] = 3


def a_snapshot_changes_the_vote(life):
    a_snapshot_comes_from_another_member(life)["vote"] = 3


def an_entry_comes_with_a_snapshot(life):
    a_snapshot_comes_from_another_member(life)["log"].append(2)


def a_committed_entry_is_removed(life):
    cuts = (s.done["persist"] for s in life if "persist" in s.done)
    next(p for p in cuts if "truncate_from" in p)["truncate_from"] = 3


def another_entry_is_stored(life):
    list(appends(life))[1]["terms"][0] += 1  # The first one is the leader's.


def an_entry_has_another_term(life):
    next(appends(life))["terms"][0] += 1


def an_entry_is_applied_twice(life):
    last(life, "apply")["from"] -= 1


def a_read_is_answered_at_once(life):
    happens(life, "read")["reads"] = last(life, "reads")


def a_read_misses_an_entry(life):
    last(life, "reads")[0]["index"] -= 1


def a_change_is_not_joint(life):
    for new in appends(life):
        for at in new.get("configurations", ()):
            at["old"] = []


def leadership_moves_to_one_behind(life):
    m = {"type": "timeout_now", "from": 1, "to": 2, "term": 1, "request": 99}
    happens(life, "propose")["send"].append({"gate": 0, "message": m})


TESTS = {
    nothing_is_wrong: "",
    a_vote_leaves_before_it_is_on_disk: "Ready: a vote_reply of term 1 leaves before",
    a_message_was_never_sent: "Receive: member 1 has not sent this append",
    a_candidate_counts_only_itself: "BecomeLeader: only [1] have voted",
    nobody_grants_a_pre_vote: "Timeout: only [] have granted a pre-vote",
    nobody_confirms_an_entry: "AdvanceCommitIndex: only [1] have entry 1",
    an_entry_on_disk_is_lost: "Restart: it starts with",
    a_vote_on_disk_is_forgotten: "Restart: it starts with",
    a_snapshot_comes_from_another_member: "",
    no_other_member_has_the_snapshot: "Restart: it starts with",
    a_snapshot_has_another_entry: "Restart: it takes entry 4 of term 3",
    a_snapshot_changes_the_vote: "Restart: it starts with",
    an_entry_comes_with_a_snapshot: "Restart: it starts with",
    a_committed_entry_is_removed: "ConflictAppendEntriesRequest: entry 3 is",
    another_entry_is_stored: "NoConflictAppendEntriesRequest: it appends other",
    an_entry_has_another_term: "ClientRequest: the entries have another term",
    an_entry_is_applied_twice: "Apply: it has applied",
    a_read_is_answered_at_once: "AnswerRead: only [1] have answered",
    a_read_misses_an_entry: "AnswerRead: it had committed 3",
    a_change_is_not_joint: "RepeatConfiguration: it goes from",
    leadership_moves_to_one_behind: "SendTimeoutNow: member 2 has confirmed 1 of 3",
}


def main():
    life, failed = list(recording.read(LIFE)), False
    for number, (change, reason) in enumerate(TESTS.items(), 1):
        changed = copy.deepcopy(life)
        change(changed)
        said = verdict(changed)
        fine = reason in said and bool(reason) == bool(said)
        failed = failed or not fine
        print(f"{'ok' if fine else 'not ok'} {number} - {change.__name__}")
        if not fine:
            print(f"# {said or 'it is accepted'}; expected: {reason or 'nothing'}")
    print(f"1..{len(TESTS)}")
    return failed


sys.exit(main())
