#!/usr/bin/env python3
"""test_rules.py - the checker refuses a recording in which one fact is wrong

life.txt and pair.txt give sound recordings. Each test changes one fact in one,
and names the action and a part of the reason for which the checker must refuse
it. TAP.
"""

import copy
import os
import sys
from unittest import mock

import recording
import rules
import steps
from model import Cluster

LIFE = os.path.join(os.path.dirname(__file__), "life.txt")
PAIR = os.path.join(os.path.dirname(__file__), "pair.txt")

Life = list[recording.Step]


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


# ---- the facts of pair.txt ----


def position(life: Life, event: str) -> int:
    """Where the first step with this event is."""
    return next(n for n, s in enumerate(life) if s.event.get("event") == event)


def write_position(life: Life) -> int:
    """Where the leader writes entry 2."""
    return position(life, "configure") - 2


def commit_position(life: Life) -> int:
    """Where member 2 writes entry 2, and commits it. The notice is just before."""
    return position(life, "leader_stored") + 1


def a_follower_commits_after_the_members_change(life: Life) -> None:
    pass


def a_follower_commits_before_its_write(life: Life) -> None:
    n = commit_position(life)
    life[n - 1].done["apply"] = life[n].done["apply"]


def a_follower_commits_in_a_later_term(life: Life) -> None:
    m = {**recording.MESSAGE, "type": "vote_reply", "from": 9, "to": 2, "term": 2}
    event = {"core": 2, "now": 0, "event": "receive", "message": m}
    done = {"rc": 0, "persist": {"seq": 99, "term": 2, "vote": 0}}
    life.insert(commit_position(life), recording.Step(PAIR, 0, event, done))


def a_follower_commits_without_a_notice(life: Life) -> None:
    del life[position(life, "leader_stored")]


def the_entry_is_not_offered(life: Life) -> None:
    life[position(life, "propose")].event["offered"] = False


def the_leader_has_not_stored_the_entry(life: Life) -> None:
    del life[write_position(life)]


def the_members_change_before_the_leader_stores(life: Life) -> None:
    write = life.pop(write_position(life))
    life.insert(position(life, "configure") + 1, write)


def the_leader_has_no_recording(life: Life) -> None:
    life[:] = [s for s in life if s.core == 2]


def an_unrecorded_leader_sends_no_notice(life: Life) -> None:
    the_leader_has_no_recording(life)
    a_follower_commits_without_a_notice(life)


def each_member_has_its_own_file(life: Life) -> None:
    """The follower's file comes first, so its notice must wait for the leader."""
    files = [[s for s in life if s.core == core] for core in (2, 3, 1)]
    c = Cluster()
    life.clear()
    with mock.patch.object(recording, "read", iter):
        for step in recording.merge(files, c):
            life.append(step)
            steps.follow(c, step)


def a_read_misses_an_offer(life: Life) -> None:
    reads = (read for s in life for read in s.done.get("reads", ()))
    next(read for read in reads if read["token"] == 2)["index"] = 1


def a_read_misses_a_followers_commit(life: Life) -> None:
    last(life, "reads")[0]["index"] = 1


def a_new_leader_lacks_a_followers_commit(life: Life) -> None:
    """Members 1 and 2 lose their disks, and member 3 has only entry 1."""
    del life[commit_position(life) + 1 :]
    stands = {"persist": {"seq": 99, "term": 2, "vote": 3}, "role": "candidate"}
    asks = {**recording.MESSAGE, "type": "timeout_now", "from": 1, "to": 3, "term": 1}
    vote = {**asks, "type": "vote_reply", "term": 2, "granted": True}
    for m, done in (asks, stands), (vote, {}), ({**vote, "from": 2}, {"role": "leader"}):
        event = recording.whole_event({"event": "receive", "message": m}, 3)
        life.append(recording.Step(PAIR, 0, event, {"rc": 0, **done}))


PAIR_TESTS = {
    a_follower_commits_after_the_members_change: "",
    a_follower_commits_before_its_write: "CommitAsPair: entry 2 is not on its own disk",
    a_follower_commits_in_a_later_term: "CommitAsPair: entry 2 is of term 1, not of",
    a_follower_commits_without_a_notice: "CommitAsPair: it has no notice of entry 2",
    the_entry_is_not_offered: "CommitAsPair: leader 1 has not offered entry 2",
    the_leader_has_not_stored_the_entry: "CommitAsPair: leader 1 has not stored entry 2",
    the_members_change_before_the_leader_stores: "CommitAsPair: it and leader 1 were never",
    the_leader_has_no_recording: "",
    an_unrecorded_leader_sends_no_notice: "CommitAsPair: it has no notice of entry 2",
    each_member_has_its_own_file: "",
    a_read_misses_an_offer: "AnswerRead: a follower could commit entry 2",
    a_read_misses_a_followers_commit: "AnswerRead: a member had committed entry 2",
    a_new_leader_lacks_a_followers_commit: "BecomeLeader: it lacks entry 2",
}


def main():
    life, pair, failed = list(recording.read(LIFE)), list(recording.read(PAIR)), False
    tests = TESTS | PAIR_TESTS
    for number, (change, reason) in enumerate(tests.items(), 1):
        changed = copy.deepcopy(pair if change in PAIR_TESTS else life)
        change(changed)
        said = verdict(changed)
        fine = reason in said and bool(reason) == bool(said)
        failed = failed or not fine
        print(f"{'ok' if fine else 'not ok'} {number} - {change.__name__}")
        if not fine:
            print(f"# {said or 'it is accepted'}; expected: {reason or 'nothing'}")
    print(f"1..{len(tests)}")
    return failed


sys.exit(main())
