"""steps.py - say which actions a recorded step was.

First comes what the event itself does, then what the core did of its own
accord. What no action explains is not allowed.
"""

import rules
from model import Cluster, Member
from rules import must

ROLES = {"learner": "follower"}  # A learner is a follower without a vote.


def reply_of(d):
    """The reply to the message of this step."""
    for sent in d.get("send", ()):
        if sent["message"]["type"].endswith("_reply"):
            return sent["message"]
    return None


# ---- messages ----


def vote(c, i, m, d):
    granted = reply_of(d)["granted"]
    if m["pre"]:
        rules.HandlePreVoteRequest(c, i, m, granted)
    elif rules.hears_leader(i, m):
        rules.DisregardRequestVote(c, i, m, granted)
    else:
        rules.HandleRequestVoteRequest(c, i, m, granted)


def vote_reply(c, i, m, d):
    if m["pre"]:
        rules.HandlePreVoteResponse(c, i, m)
    elif m["term"] < i.term:
        rules.DropStaleResponse(c, i, m)
    else:
        rules.HandleRequestVoteResponse(c, i, m)


def append(c, i, m, d):
    rules.handle_append(c, i, m, d, reply_of(d))


def append_reply(c, i, m, d):
    if m["term"] < i.term:
        rules.DropStaleResponse(c, i, m)
    else:
        rules.HandleAppendEntriesResponse(c, i, m)


def heartbeat(c, i, m, d):
    if m["term"] < i.term:
        rules.RejectAppendEntriesRequest(c, i, m)
    else:
        rules.HandleHeartbeat(c, i, m, d, reply_of(d))
        if "persist" in d and i.vote == 0 and d["persist"].get("vote"):
            rules.RecallVote(c, i, m, d["persist"]["vote"])


def heartbeat_reply(c, i, m, d):
    if m["term"] < i.term:
        rules.DropStaleResponse(c, i, m)
    else:
        rules.HandleHeartbeatResponse(c, i, m)


def word_of_leader(c, i, m, d):
    if m["term"] == i.term:
        rules.accept(c, i, m)


MESSAGES = {  # The others only show that their sender is up.
    "vote": vote,
    "vote_reply": vote_reply,
    "append": append,
    "append_reply": append_reply,
    "heartbeat": heartbeat,
    "heartbeat_reply": heartbeat_reply,
    "snapshot": word_of_leader,
    "timeout_now": word_of_leader,
}


def is_asked(event):
    """Whether the leader asks this member to stand for election."""
    return event.get("message", {}).get("type") == "timeout_now"


def adopts_term(i, m, d):
    """Who grants a pre-vote may have the next term already. That is no reason to
    adopt it: the candidate may get that term by standing for election."""
    grants_next = m.get("pre") and m.get("granted") and m["term"] == i.term + 1
    return d.get("persist", {}).get("term", 0) >= m["term"] > i.term and not grants_next


def receive(c, i, event, d):
    m = event["message"]
    c.action = "Receive"
    if m["from"] in c.members and "is_by_hand" not in event:
        must(c.was_sent(m), f"member {m['from']} has not sent this {m['type']}")
    elif m["type"] in ("append", "heartbeat", "snapshot", "timeout_now"):
        # Who has no recording is believed.
        c.leaders.setdefault(m["term"], m["from"])
    if adopts_term(i, m, d):
        rules.UpdateTerm(c, i, m)
    if m["term"] == i.term and m["type"].endswith("_reply"):
        i.contacts[m["from"]] = i.now
    if m["type"] in MESSAGES:
        MESSAGES[m["type"]](c, i, m, d)


# ---- other events ----


def time(c, i, event, d):
    if i.role == "leader" and "role" not in d:
        rules.RemainLeader(c, i)


def propose(c, i, event, d):
    c.action = "ClientRequest"
    rules.check_no_transfer(i)
    if event.get("offered"):
        rules.OfferEntries(c, i, d["persist"]["append"]["to"] - 1)


def leader_stored(c: Cluster, i: Member, event: dict, d: dict) -> None:
    rules.HandleStoredNotice(c, i, event["index"], event["term"])


def transfer(c, i, event, d):
    if event.get("to") != i.id:
        rules.BeginTransfer(c, i)


def persisted(c, i, event, d):
    rules.Ready(c, i, event["seq"])


def persist_failed(c, i, event, d):
    rules.StopForGood(c, i)


def read(c, i, event, d):
    rules.BeginRead(c, i, event["token"])


def snapshot_taken(c, i, event, d):
    rules.TakeSnapshot(c, i, event.get("snapshot", {"index": i.handed}))


def compacted(c, i, event, d):
    rules.DiscardLog(c, i, event)


def peer_unreachable(c, i, event, d):
    if event["request"] == 0 and event["peer"] == i.leader and "leader" in d:
        i.leader = d["leader"]


def snapshot_sent(c, i, event, d):
    if event["outcome"] == "installed" and i.role == "leader":
        i.contacts[event["peer"]] = i.now
        rules.HandleSnapshotResponse(c, i, event)


EVENTS = {  # The others only have effects.
    "receive": receive,
    "time": time,
    "propose": propose,
    "leader_stored": leader_stored,
    "transfer": transfer,
    "persisted": persisted,
    "persist_failed": persist_failed,
    "read": read,
    "snapshot_taken": snapshot_taken,
    "compacted": compacted,
    "peer_unreachable": peer_unreachable,
    "snapshot_sent": snapshot_sent,
}


# ---- what the core did ----


def messages(d, kind):
    return [s["message"] for s in d.get("send", ()) if s["message"]["type"] == kind]


def elections(c, i, event, d):
    """Become a candidate, and perhaps a leader."""
    persist = d.get("persist", {})
    stands = (persist.get("term"), persist.get("vote")) == (i.term + 1, i.id)
    asks = {m["request"] for m in messages(d, "vote") if m["pre"]}
    if asks or stands:
        must(not event.get("another"), "the cluster has another member of its id")
    if asks or (stands and event["event"] in ("time", "campaign")):
        if i.settings["pre_vote"]:
            rules.StartPreVote(c, i, asks)
    if stands:
        rules.Timeout(c, i, is_asked(event))
    if d.get("role") == "leader" and i.role != "leader":
        rules.BecomeLeader(c, i)


def own_entries(c, i, event, d):
    """Append what no leader has sent."""
    if event.get("message", {}).get("type") == "append":
        return
    persist = d.get("persist", {})
    c.action = "no action"
    must("truncate_from" not in persist, "a log is only cut for its leader")
    new = persist.get("append")
    if new and new.get("type") == "configuration":
        rules.append_configuration(c, i, new)
    elif new:
        rules.ClientRequest(c, i, new)


def roles(c, i, d):
    role = d.get("role", i.said)
    role = ROLES.get(role, role)
    if role == "follower" and i.role != "follower":
        rules.StepDownToFollower(c, i)
    c.action = "no action"
    must(role == i.role, f"no action makes this {i.role} a {role}")
    i.said = role


def writes(c, i, d):
    """Hand term, vote and entries to the disk."""
    persist = d.get("persist")
    if persist:
        i.writes.append((persist["seq"], d))
        if "term" in persist:
            i.written = persist["term"], persist["vote"]
    c.action = "no action"
    must(
        i.written == (i.term, i.vote),
        f"it writes term {i.written[0]} and vote {i.written[1]}",
    )


def sends(c, i, event, d):
    for sent in d.get("send", ()):
        m = sent["message"]
        if m["type"] == "vote" and m["pre"]:
            rules.RequestPreVote(c, i, m)
        elif m["type"] == "vote":
            rules.RequestVote(c, i, m, is_asked(event))
        elif m["type"] == "append":
            rules.AppendEntries(c, i, m)
        elif m["type"] == "heartbeat":
            rules.Heartbeat(c, i, m)
        elif m["type"] == "timeout_now":
            rules.SendTimeoutNow(c, i, m)
        c.action = "Ready"
        rules.send(c, i, sent["gate"], m)
    for effect in d.get("snapshot_send", ()):
        rules.SendSnapshot(c, i, effect)


def answers(c, i, d):
    for result in d.get("results", ()):
        if result["status"] == "committed":
            rules.AnswerClient(c, i, result)
    for answer in d.get("reads", ()):
        if answer["granted"]:
            rules.AnswerRead(c, i, answer)
    if "apply" in d:
        rules.Apply(c, i, d["apply"])


def explain(c, i, event, d):
    """Name the actions of a step in the order in which the core does them."""
    if event["event"] in EVENTS:
        EVENTS[event["event"]](c, i, event, d)
    commit = rules.committed_by(i, d)
    if commit > i.commit and i.role == "follower":
        rules.CommitAsPair(c, i, commit)
    elif commit > i.commit:
        rules.AdvanceCommitIndex(c, i, commit)
    elections(c, i, event, d)
    own_entries(c, i, event, d)
    if "snapshot_install" in d:
        rules.InstallSnapshot(c, i, d["snapshot_install"])
    writes(c, i, d)
    sends(c, i, event, d)
    answers(c, i, d)
    roles(c, i, d)
    if i.role == "leader":
        c.offers[i.term].update(i)
    c.highest_commit = max(c.highest_commit, i.commit)


def follow(c, step):
    """Add the actions of a step to `c.named`, or raise NotAllowed."""
    c.named = []
    if step.note:
        if step.note[0] == "lost":
            c.lost.add(int(step.note[1]))
        if step.note[0] == "scene":
            c.begin()
        return
    if "new" in step.event:
        rules.start(c, step)
    elif step.core in c.members:  # Or it is left over from an earlier scene.
        i = c.members[step.core]
        i.now = max(i.now, step.event["now"])
        if step.done["rc"] == 0:
            explain(c, i, step.event, step.done)
    c.counts.update(c.named or ["nothing"])
