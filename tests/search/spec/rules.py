"""rules.py - the actions that a member may do, and when.

An action has the name that it has in etcdraft.tla, the TLA+ specification of
etcd-io/raft, if it is there. The others name the section of Raft's thesis
(Ongaro, "Consensus: Bridging Theory and Practice", 2014) that has their rule.
`c` is the cluster, `i` the member that acts, and `m` a message.
"""

import copy
import functools
import math

from model import Cluster, Configuration, Disk, Log, Member, Offers, install

TLA = "etcdraft.tla"

ACTIONS = {}  # The source of each action's rule.


class NotAllowed(Exception):
    """A precondition does not hold."""


def must(condition, otherwise):
    if not condition:
        raise NotAllowed(otherwise)


def action(source):
    """Count how often the action occurs, and name it if it is not allowed."""

    def register(rule):
        ACTIONS[rule.__name__] = source

        @functools.wraps(rule)
        def run(c, *args):
            c.action = rule.__name__
            rule(c, *args)
            c.named.append(rule.__name__)

        return run

    return register


# ---- starts ----


def log_of(new):
    """The log of a "new" line."""
    log = Log(new["compacted"]["index"], new["compacted"]["term"])
    log.terms = list(new["log"])
    at = {0: Configuration.of(new)}
    snapshot = new.get("snapshot", {"index": 0})
    if snapshot["index"]:
        known = snapshot["configuration"]
        at[known["index"]] = Configuration.of(known)
    for known in new["configurations"]:
        at[known["index"]] = Configuration.of(known)
    log.configurations = sorted(at.items())
    return log


def holds(disk, new, log):
    """Whether a member that starts as `new` says has found this on its disk."""
    both = max(disk.log.base, log.base) + 1, log.last + 1
    return (
        (disk.term, disk.vote) == (new["term"], new["vote"])
        and disk.log.end() == log.end()
        and disk.log.slice(*both) == log.slice(*both)
    )


def begins_at_snapshot(i, new, log):
    """A snapshot may be on disk although the writes before its installation are
    not. No message has left that depends on these."""
    installs = (d.get("snapshot_install") for _, d in i.writes)
    ends = [(e["snapshot"]["term"], e["snapshot"]["index"]) for e in installs if e]
    return log.end() in ends and (
        new["term"] > i.disk.term
        or (new["term"], new["vote"]) == (i.disk.term, i.disk.vote)
    )


def another_may_have(c, i, index):
    """Whether another member may have a snapshot with this entry. Who has no
    recording is believed; one that was merged may not have come so far."""
    others = (i.log.configuration().members() | c.members.keys()) - {i.id}
    return c.is_merged or any(
        k not in c.members or c.members[k].snapshot >= index for k in others
    )


def begins_at_snapshot_of_another(c, i, new, log):
    """A member whose own snapshot is damaged gets that of another before it
    starts. It keeps its log if that has the snapshot's last entry. A witness may
    end after it has stored a snapshot that was made only for it."""
    return (
        not log.terms
        and log.base > i.disk.log.base
        and i.disk.log.term(log.base) != log.base_term
        and (another_may_have(c, i, log.base) or (i.id, log.base) in c.offered)
        and (new["term"], new["vote"])
        == max((i.disk.term, i.disk.vote), (log.base_term, 0))
    )


def has_applied_part(i: Member, effects: dict, new: dict, log: Log) -> bool:
    """A member may apply entries before they are on its disk. If their write is
    torn, the repair takes them from the history, so the log ends within that write."""
    append = effects["persist"].get("append")
    if not append or not append["from"] <= log.last <= i.handed:
        return False
    disk = copy.deepcopy(i.disk)
    disk.log.cut(log.last + 1)
    return bool(holds(disk, new, log))


@action(TLA)
def Restart(c, i, new):
    log = log_of(new)
    if begins_at_snapshot(i, new, log):
        return
    while not (
        holds(i.disk, new, log) or begins_at_snapshot_of_another(c, i, new, log)
    ):
        must(
            i.writes,
            f"it starts with term {new['term']}, vote {new['vote']} and a log to "
            f"{log.last} of term {log.last_term}, which was not on its disk",
        )
        effects = i.writes.popleft()[1]
        i.disk.write(effects)
        if has_applied_part(i, effects, new, log):
            return


@action("raftkit")
def Start(c, i, new):
    """A member starts for the first time, or after its disk has lost data."""
    i.has_lost = i.id in c.members


def start(c, step):
    event = step.event
    new = event["new"]
    i = Member(event["core"], new["settings"])
    old = c.members.get(i.id)
    if old and i.id not in c.lost:
        Restart(c, old, new)
        i.has_lost = old.has_lost
    else:
        Start(c, i, new)
    c.lost.discard(i.id)
    i.now = event["now"]
    i.term, i.vote = i.written = new["term"], new["vote"]
    i.log = log_of(new)
    i.disk = Disk(i.term, i.vote, log_of(new))
    i.handed = new["applied"]
    i.snapshot = new.get("snapshot", {}).get("index", 0)
    i.commit = new["commit"]
    term = i.log.term(i.commit)
    must(
        c.committed.setdefault(i.commit, term) == term,
        f"it takes entry {i.commit} of term {term} for committed",
    )
    c.highest_commit = max(c.highest_commit, i.commit)
    c.members[i.id] = i


# ---- terms and votes ----


def hears_leader(i, m):
    """Whether it must disregard requests for votes, as it has a leader."""
    if not i.settings["check_quorum"] or i.leader in (0, m["from"]):
        return False
    if m["transfer"]:
        return False
    since = i.now - i.heard_ms
    return i.role == "leader" or since < i.settings["election_timeout_min_ms"]


@action(TLA)
def UpdateTerm(c, i, m):
    must(m["term"] > i.term, f"term {m['term']} is not newer than {i.term}")
    if m["type"] == "vote":
        must(not m["pre"], "a pre-vote changes no term (thesis, 9.6)")
        must(not hears_leader(i, m), "it has heard a leader (thesis, 4.2.3)")
    i.term, i.vote = m["term"], 0
    i.role, i.leader = "follower", 0


def is_new_enough(i, m):
    return (m["last_term"], m["last_index"]) >= i.log.end()


def check_grant(i, m):
    must(not hears_leader(i, m), "it has heard a leader (thesis, 4.2.3)")
    must(
        is_new_enough(i, m),
        f"the candidate's log ends at {m['last_index']} of term {m['last_term']}",
    )
    must(m["term"] >= i.term, f"the candidate has the old term {m['term']}")
    if m["term"] == i.term:
        must(i.vote in (0, m["from"]), f"it has voted for {i.vote} in this term")


@action(TLA)
def HandleRequestVoteRequest(c, i, m, granted):
    if not granted:
        return
    check_grant(i, m)
    must(m["term"] == i.term, "it has not adopted the candidate's term")
    i.vote = m["from"]


@action("4.2.3")
def DisregardRequestVote(c, i, m, granted):
    must(not granted, "it has heard a leader")


@action("9.6")
def HandlePreVoteRequest(c, i, m, granted):
    if granted:
        check_grant(i, m)


@action(TLA)
def HandleRequestVoteResponse(c, i, m):
    if m["granted"]:
        i.votes.add(m["from"])


@action("9.6")
def HandlePreVoteResponse(c, i, m):
    if m["granted"] and m["request"] in i.prevote_requests:
        i.prevotes.add(m["from"])


@action(TLA)
def DropStaleResponse(c, i, m):
    must(m["term"] < i.term, "the response is not stale")


@action("9.6")
def StartPreVote(c, i, requests):
    must(i.role != "leader", "it leads")
    i.role, i.leader = "pre-candidate", 0
    i.prevotes = set()
    i.prevote_requests = requests


def may_vote(i):
    """Whether it votes in the committed configuration or a later one (4.2.2)."""
    return i.log.configuration(i.commit).is_voter(i.id) or any(
        configuration.is_voter(i.id)
        for index, configuration in i.log.configurations
        if index > i.commit
    )


@action(TLA)
def Timeout(c, i, is_asked):
    must(i.role != "leader", "it leads")
    must(may_vote(i), "it is no voter")
    if i.settings["pre_vote"] and not is_asked:
        must(
            i.log.configuration().is_quorum(i.prevotes | {i.id}),
            f"only {sorted(i.prevotes)} have granted a pre-vote (thesis, 9.6)",
        )
    i.term, i.vote = i.term + 1, i.id
    i.role, i.leader = "candidate", 0
    i.votes = set()


@action(TLA)
def BecomeLeader(c, i):
    votes = set(i.votes)
    if (i.disk.term, i.disk.vote) == (i.term, i.id):
        votes.add(i.id)
    must(i.role == "candidate", f"it is a {i.role}")
    must(
        i.log.configuration().is_quorum(votes),
        f"only {sorted(votes)} have voted for it, and these votes are on disk",
    )
    other = c.leaders.setdefault(i.term, i.id)
    must(other == i.id, f"member {other} leads this term")
    for term, index in c.commits.items():
        must(
            term >= i.term
            or index <= i.log.base
            or i.log.term(index) == c.committed[index],
            f"it lacks entry {index}, committed in term {term}",
        )
    i.role, i.leader = "leader", i.id
    i.first = i.log.last + 1
    c.offers[i.term] = Offers()
    i.match = {}
    i.round, i.rounds = 0, {}
    i.reads.clear()
    i.contacts = {}
    note_new_members(i, i.log.configuration(), None)
    i.transfer_until_ms = -math.inf


def note_new_members(i, configuration, before):
    """The leader gives them the time of an election timeout to answer."""
    for k in configuration.members():
        if not before or k not in before.members():
            i.contacts[k] = i.now


@action("4.2.2, 6.2")
def RemainLeader(c, i):
    index, configuration = i.log.configurations[-1]
    must(
        index > i.commit or configuration.is_voter(i.id),
        f"it has no vote since entry {index}, which is committed",
    )
    patience_ms = i.settings["election_timeout_max_ms"]
    heard = {k for k, ms in i.contacts.items() if i.now - ms < patience_ms}
    must(
        not i.settings["check_quorum"]
        or configuration.is_quorum(heard | {i.id}),
        f"only {sorted(heard)} have answered within {patience_ms} ms",
    )


@action(TLA)
def StepDownToFollower(c, i):
    must(i.role != "follower", "it is a follower")
    i.role, i.leader = "follower", 0


@action(TLA)
def ReturnToFollowerState(c, i, m):
    i.role = "follower"


# ---- the log ----


def grow(c, i, terms, configurations):
    """Append entries. Index and term must determine all before them."""
    at = {known["index"]: Configuration.of(known) for known in configurations}
    before, index = i.log.last_term, i.log.last
    for term in terms:
        index += 1
        entry = (before, at.get(index))
        must(
            c.entries.setdefault((index, term), entry) == entry,
            f"entry {index} of term {term} is another one elsewhere",
        )
        before = term
    i.log.append(terms, configurations)


def commit_to(c, i, index):
    for at in range(max(i.commit, i.log.base) + 1, index + 1):
        term = i.log.term(at)
        must(term is not None, f"it does not have entry {at}")
        must(
            c.committed.setdefault(at, term) == term,
            f"entry {at} was committed with term {c.committed[at]}, not {term}",
        )
    i.commit = index


def accept(c, i, m):
    """Recognize the leader of this term."""
    if i.role != "follower":
        ReturnToFollowerState(c, i, m)
    must(
        c.leaders.get(m["term"]) == m["from"],
        f"member {m['from']} does not lead term {m['term']}",
    )
    i.leader, i.heard_ms = m["from"], i.now


def has_previous(i, m):
    index = m["prev_index"]
    return index <= i.commit or i.log.term(index) == m["prev_term"]


@action(TLA)
def RejectAppendEntriesRequest(c, i, m):
    if m["term"] == i.term:
        must(not has_previous(i, m), "it has the previous entry")


@action(TLA)
def ConflictAppendEntriesRequest(c, i, m, start):
    must(start > i.commit, f"entry {start} is committed")
    theirs = m["terms"][start - m["prev_index"] - 1 : start - m["prev_index"]]
    must(
        theirs and theirs[0] != i.log.term(start),
        f"entry {start} is not in conflict with the leader's",
    )
    i.log.cut(start)


@action(TLA)
def NoConflictAppendEntriesRequest(c, i, m, new):
    skip = i.log.last - m["prev_index"]
    must(
        new["from"] == i.log.last + 1 and new["terms"] == m["terms"][skip:],
        "it appends other entries than the leader's",
    )
    grow(c, i, new["terms"], new.get("configurations", ()))


@action(TLA)
def AppendEntriesAlreadyDone(c, i, m):
    """What the reply confirms, and what the request commits."""


def check_confirmed(i, m, match):
    must(has_previous(i, m), "it does not have the previous entry")
    must(
        match <= m["prev_index"] + len(m["terms"]),
        f"it confirms entries to {match}, which the request does not have",
    )
    for index, term in enumerate(m["terms"], m["prev_index"] + 1):
        must(
            index <= i.log.base or i.log.term(index) == term,
            f"it confirms entry {index} of term {term}, and has another one",
        )


def handle_append(c, i, m, d, reply):
    if m["term"] < i.term or not reply["success"]:
        if m["term"] == i.term:
            accept(c, i, m)
        RejectAppendEntriesRequest(c, i, m)
        return
    accept(c, i, m)
    persist = d.get("persist", {})
    if "truncate_from" in persist:
        ConflictAppendEntriesRequest(c, i, m, persist["truncate_from"])
    if "append" in persist:
        NoConflictAppendEntriesRequest(c, i, m, persist["append"])
    else:
        AppendEntriesAlreadyDone(c, i, m)
    check_confirmed(i, m, reply["match"])
    commit = committed_by(i, d)
    if commit > i.commit:
        must(
            commit <= min(m["commit"], reply["match"]),
            f"it commits entry {commit}; the leader has committed {m['commit']}, "
            f"and its log is compared up to {reply['match']}",
        )
        commit_to(c, i, commit)


def committed_by(i, d):
    """The commit index after a step."""
    return d["apply"]["to"] - 1 if "apply" in d else i.commit


@action("3.5, 6.4")
def HandleHeartbeat(c, i, m, d, reply):
    accept(c, i, m)
    must(reply["round"] == m["round"], "it answers another round")
    must(reply["last_index"] == i.log.last, f"its log ends at {i.log.last}")
    if reply.get("of_term"):
        must(i.log.last_term == m["term"], "its last entry is of another term")
    commit = committed_by(i, d)
    if commit > i.commit:
        must(commit <= m["commit"], f"the leader has committed {m['commit']}")
        must(
            i.log.last_term == m["term"],
            "its last entries may be another leader's",
        )
        commit_to(c, i, commit)


@action("raftkit")
def RecallVote(c, i, m, vote):
    """A disk that was put back to an earlier state has forgotten its votes. So
    the vote of this term counts as given to its leader."""
    must(m["commit"] > i.log.last, "it lacks nothing that it had confirmed")
    must(vote == m["from"], f"member {m['from']} leads")
    i.vote = vote


@action(TLA)
def HandleAppendEntriesResponse(c, i, m):
    if m["success"]:
        i.match[m["from"]] = max(i.match.get(m["from"], 0), m["match"])


@action("6.4")
def HandleHeartbeatResponse(c, i, m):
    i.rounds[m["from"]] = max(i.rounds.get(m["from"], 0), m["round"])


def has_on_disk(c, member, index, term):
    """Whether a member really has the entry; nobody knows of one without a
    recording, or of a disk that has lost data."""
    k = c.members.get(member)
    return (
        not k
        or k.has_lost
        or index <= k.disk.log.base
        or k.disk.log.term(index) == term
    )


@action(TLA)
def AdvanceCommitIndex(c, i, index):
    term = i.log.term(index)
    must(i.role == "leader", "it does not lead")
    must(
        term == i.term,
        f"entry {index} is of term {term}, not of the leader's (thesis, 3.6.2)",
    )
    holders = {k for k, match in i.match.items() if match >= index}
    if i.disk.log.last >= index:
        holders.add(i.id)
    must(
        i.log.configuration().is_quorum(holders),
        f"only {sorted(holders)} have entry {index} on disk",
    )
    for k in holders:
        must(
            has_on_disk(c, k, index, term),
            f"member {k} does not have entry {index} on disk",
        )
    commit_in_term(c, i, index)


def commit_in_term(c: Cluster, i: Member, index: int) -> None:
    """All leaders of later terms must have this entry: see BecomeLeader."""
    commit_to(c, i, index)
    c.commits[i.term] = max(c.commits.get(i.term, 0), index)


@action("raftkit")
def OfferEntries(c: Cluster, i: Member, last: int) -> None:
    must(i.role == "leader", "it does not lead")
    c.offers[i.term].last = last


@action("raftkit")
def HandleStoredNotice(c: Cluster, i: Member, index: int, term: int) -> None:
    i.notice = max(i.notice, (term, index))


@action("raftkit")
def CommitAsPair(c: Cluster, i: Member, index: int) -> None:
    """A follower commits on the evidence that AdvanceCommitIndex asks of a leader.

    The two must have been a quorum of the leader's latest configuration at some
    moment when the offered entry was on the leader's disk. The leader could have
    committed then, had it known of the follower's copy, so a later change of
    members does not matter. A leader without a recording is believed."""
    term = i.log.term(index)
    must(
        term == i.term,
        f"entry {index} is of term {term}, not of its current term (thesis, 3.6.2)",
    )
    must(i.disk.log.term(index) == term, f"entry {index} is not on its own disk")
    if offers := c.offers.get(term):
        leader = c.leaders[term]
        must(index <= offers.last, f"leader {leader} has not offered entry {index}")
        must(index <= offers.stored, f"leader {leader} has not stored entry {index}")
        must(
            index <= offers.pairs.get(i.id, 0),
            f"it and leader {leader} were never a quorum after entry {index} was stored",
        )
    must(
        i.notice[0] == term and index <= i.notice[1],
        f"it has no notice of entry {index} from the leader of term {term}",
    )
    commit_in_term(c, i, index)


@action(TLA)
def ClientRequest(c, i, new):
    must(i.role == "leader", "it does not lead")
    must(new["from"] == i.log.last + 1, f"its log ends at {i.log.last}")
    must(set(new["terms"]) == {i.term}, "the entries have another term")
    grow(c, i, new["terms"], new.get("configurations", ()))


@action("3.10")
def BeginTransfer(c, i):
    """The leader takes in no entries for the length of an election timeout. It
    may wait longer if the disk of its successor is slow."""
    must(i.role == "leader", "it does not lead")
    if i.now >= i.transfer_until_ms + i.settings["disk_timeout_ms"]:
        i.transfer_until_ms = i.now + i.settings["election_timeout_max_ms"]


def check_no_transfer(i):
    must(i.now >= i.transfer_until_ms, "it hands over leadership (thesis, 3.10)")


# ---- members ----


def append_configuration(c, i, new):
    """The name of each change that the thesis and etcd know."""
    now = i.log.configuration()
    then = Configuration.of(new["configurations"][0])
    if now.old:
        LeaveJointConfiguration(c, i, now, then)
    elif then.old:
        EnterJointConfiguration(c, i, now, then)
    elif then.learners - now.learners:
        AddLearner(c, i, now, then)
    elif now.learners - then.learners:
        DeleteServer(c, i, now, then)
    else:
        RepeatConfiguration(c, i, now, then)
    note_new_members(i, then, now)
    ClientRequest(c, i, new)


def check_change(i):
    must(i.role == "leader", "it does not lead")
    must(i.commit >= i.first, "no entry of this term is committed yet")
    must(
        i.log.configurations[-1][0] <= i.commit,
        f"the change at {i.log.configurations[-1][0]} is not committed yet",
    )


@action("4.3")
def EnterJointConfiguration(c, i, now, then):
    check_change(i)
    must(then.old == now.voters, f"the old voters are {sorted(now.voters)}")


@action("4.3")
def LeaveJointConfiguration(c, i, now, then):
    check_change(i)
    must(
        then == now._replace(old=frozenset()),
        f"it goes from {now} to {then}",
    )


@action(TLA)
def AddLearner(c, i, now, then):
    check_change(i)
    must(now.voters == then.voters, "the voters change, too")


@action(TLA)
def DeleteServer(c, i, now, then):
    check_change(i)
    must(now.voters == then.voters, "the voters change, too")


@action("raftkit")
def RepeatConfiguration(c, i, now, then):
    """The entry has other data, such as an address; or it founds a cluster."""
    if i.log.last + 1 > i.first:
        check_change(i)
    must(now == then, f"it goes from {now} to {then}")


# ---- writes ----


def check_promise(i, m):
    """A message must be true after a power cut (thesis, figure 3.1)."""
    must(
        i.disk.term >= m["term"] or m.get("pre"),
        f"a {m['type']} of term {m['term']} leaves before that is on disk",
    )
    if m["type"] == "vote_reply" and m["granted"] and not m["pre"]:
        must(
            i.disk.term > m["term"] or i.disk.vote == m["to"],
            f"the vote for {m['to']} leaves before it is on disk",
        )
    if m["type"] == "append_reply" and m["success"]:
        must(
            i.disk.log.last >= m["match"],
            f"it confirms entry {m['match']} before that is on disk",
        )


def leave(c, i, m):
    check_promise(i, m)
    c.send(m)


@action(TLA)
def Ready(c, i, seq):
    """Writes are on the disk, and what waited for them leaves."""
    while i.writes and i.writes[0][0] <= seq:
        number, effects = i.writes.popleft()
        i.disk.write(effects)
        for m in i.gated.pop(number, ()):
            leave(c, i, m)


def send(c, i, gate, m):
    if gate and i.writes and i.writes[0][0] <= gate:
        i.gated[gate].append(m)
    else:
        leave(c, i, m)


# ---- what leaves a member ----


@action(TLA)
def RequestVote(c, i, m, is_asked):
    must(i.role in ("candidate", "leader"), f"it is a {i.role}")
    must(m["term"] == i.term, f"its term is {i.term}")
    must((m["last_term"], m["last_index"]) == i.log.end(), "its log ends elsewhere")
    must(is_asked or not m["transfer"], "no leader has asked it to stand (3.10)")


@action("9.6")
def RequestPreVote(c, i, m):
    must(m["term"] == i.term + 1, f"its term is {i.term}")
    must((m["last_term"], m["last_index"]) == i.log.end(), "its log ends elsewhere")
    must(not m["transfer"], "no leader has asked it to stand (3.10)")


def check_leads(c, i, m):
    must(c.leaders.get(m["term"]) == i.id, f"it does not lead term {m['term']}")
    must(m["term"] == i.term, f"its term is {i.term}")


@action(TLA)
def AppendEntries(c, i, m):
    check_leads(c, i, m)
    start = m["prev_index"] + 1
    must(i.log.term(start - 1) == m["prev_term"], "the previous entry is not its own")
    must(
        i.log.slice(start, start + len(m["terms"])) == m["terms"],
        "the entries are not its own",
    )
    must(m["commit"] <= i.commit, f"it has committed {i.commit}")


@action(TLA)
def Heartbeat(c, i, m):
    check_leads(c, i, m)
    must(
        m["commit"] <= min(i.commit, i.match.get(m["to"], 0)),
        f"it has committed {i.commit}, and member {m['to']} has confirmed "
        f"{i.match.get(m['to'], 0)}",
    )
    i.round = max(i.round, m["round"])


@action(TLA)
def SendSnapshot(c, i, effect):
    must(i.role == "leader", "it does not lead")
    must(effect["snapshot"]["index"] <= i.commit, f"it has committed {i.commit}")
    c.snapshots.add((i.id, effect["peer"], effect["stream"]))
    c.offered.add((effect["peer"], effect["snapshot"]["index"]))


@action("3.10")
def SendTimeoutNow(c, i, m):
    check_leads(c, i, m)
    must(
        i.match.get(m["to"], 0) == i.log.last,
        f"member {m['to']} has confirmed {i.match.get(m['to'], 0)} of "
        f"{i.log.last} entries",
    )
    must(m["to"] in i.log.configuration().voters, f"member {m['to']} is no voter")


# ---- reads, answers, snapshots ----


@action("6.4")
def BeginRead(c, i, token):
    must(i.role == "leader", "it does not lead")
    anywhere = 0 if c.is_merged else c.highest_commit
    offered = max(c.offers[i.term].pairs.values(), default=0)
    i.reads[token].append((i.commit, i.round, anywhere, offered))


@action("6.4")
def AnswerRead(c, i, read):
    commit, after, anywhere, offered = i.reads[read["token"]].popleft()
    must(i.role == "leader", "it does not lead")
    must(i.commit >= i.first, "no entry of this term is committed yet")
    must(read["index"] >= max(commit, i.first), f"it had committed {commit}")
    must(
        read["index"] >= anywhere,
        f"a member had committed entry {anywhere} when the read began",
    )
    must(
        read["index"] >= offered,
        f"a follower could commit entry {offered} when the read began",
    )
    heard = {k for k, number in i.rounds.items() if number > after} | {i.id}
    must(
        i.log.configuration().is_quorum(heard),
        f"only {sorted(heard)} have answered a heartbeat that was sent after it",
    )


@action("3.5")
def AnswerClient(c, i, result):
    last = result["index"] + result["count"] - 1
    must(last <= i.commit, f"it has committed {i.commit}")
    must(i.log.term(last) in (None, result["term"]), "the entry has another term")


@action("3.5")
def Apply(c, i, effect):
    must(effect["from"] == i.handed + 1, f"it has applied entries to {i.handed}")
    must(effect["to"] - 1 <= i.commit, f"it has committed {i.commit}")
    i.handed = effect["to"] - 1


@action("5.1")
def TakeSnapshot(c, i, snapshot):
    if snapshot["index"] > i.snapshot:
        must(snapshot["index"] <= i.handed, f"it has applied {i.handed}")
        i.snapshot = snapshot["index"]


@action("5.1")
def HandleSnapshotResponse(c, i, event):
    """Member `peer` has installed a snapshot."""
    peer, match = event["peer"], event["match"]
    must(
        has_on_disk(c, peer, match["index"], match["term"]),
        f"member {peer} does not have entry {match['index']} on disk",
    )
    i.match[peer] = max(i.match.get(peer, 0), match["index"])


@action("5.1")
def InstallSnapshot(c, i, effect):
    index, term = effect["snapshot"]["index"], effect["snapshot"]["term"]
    must(index > i.commit, f"it has committed {i.commit}")
    must(
        c.committed.get(index, term) == term,
        f"entry {index} was committed with term {c.committed.get(index)}",
    )
    must(
        effect["keep_tail"] == (i.log.term(index) == term),
        "the log is kept if and only if it has the snapshot's last entry",
    )
    install(i.log, effect)
    i.commit = i.handed = i.snapshot = index


@action("5.1")
def DiscardLog(c, i, end):
    must(end["index"] <= i.snapshot, f"its snapshot ends at {i.snapshot}")
    i.log.drop(end["index"], end["term"])
    i.disk.log.drop(end["index"], end["term"])


@action("3.8")
def StopForGood(c, i):
    """The disk has failed: nobody knows what is on it."""
    i.role, i.leader = "shutdown", 0
