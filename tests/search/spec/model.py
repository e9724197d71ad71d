"""model.py - what the checker knows of a cluster.

This is a state as in the public specification etcdraft.tla: the variables of
all members, and the messages between them. It is computed from the steps only.
"""

from collections import Counter, defaultdict, deque
from typing import NamedTuple


class Log:
    """The terms of the entries after `base`, and all configurations."""

    def __init__(self, base=0, base_term=0):
        self.base = base
        self.base_term = base_term
        self.terms = []
        self.configurations = []  # [(index, configuration)], ascending.

    @property
    def last(self):
        return self.base + len(self.terms)

    @property
    def last_term(self):
        return self.terms[-1] if self.terms else self.base_term

    def term(self, index):
        """The term of an entry; None: it is not known or does not exist."""
        if index == self.base:
            return self.base_term
        if self.base < index <= self.last:
            return self.terms[index - self.base - 1]
        return None

    def slice(self, start, end):
        """The terms of the entries [start, end)."""
        return self.terms[start - self.base - 1 : end - self.base - 1]

    def end(self):
        """What votes compare (thesis, 3.6.1)."""
        return (self.last_term, self.last)

    def cut(self, start):
        """Remove the entry at `start` and all after it."""
        del self.terms[max(start - self.base - 1, 0) :]
        while len(self.configurations) > 1 and self.configurations[-1][0] >= start:
            self.configurations.pop()

    def append(self, terms, configurations):
        self.terms += terms
        for at in configurations:
            self.configurations.append((at["index"], Configuration.of(at)))

    def drop(self, index, term):
        """Forget the entries up to `index`."""
        if index > self.base:
            del self.terms[: index - self.base]
            self.base, self.base_term = index, term

    def configuration(self, index=None):
        """The configuration in force after the entry at `index`."""
        for at, configuration in reversed(self.configurations):
            if index is None or at <= index:
                return configuration
        return self.configurations[0][1]


class Configuration(NamedTuple):
    """The voters, the old voters while it is joint, and the learners."""

    voters: frozenset
    old: frozenset
    learners: frozenset

    @staticmethod
    def of(sets):
        return Configuration(
            *(frozenset(sets.get(name, ())) for name in Configuration._fields)
        )

    def __str__(self):
        old = f"{sorted(self.old)} and " if self.old else ""
        learners = f", learners {sorted(self.learners)}" if self.learners else ""
        return f"voters {old}{sorted(self.voters)}{learners}"

    def is_voter(self, member):
        return member in self.voters or member in self.old

    def members(self):
        return self.voters | self.old | self.learners

    def is_quorum(self, members):
        """Whether they are a majority; of both sets if it is joint (4.3)."""
        return all(
            2 * len(voters & members) > len(voters)
            for voters in (self.voters, self.old)
            if voters or voters is self.voters
        )


class Disk:
    """What a member would start from after a power cut."""

    def __init__(self, term, vote, log):
        self.term = term
        self.vote = vote
        self.log = log

    def write(self, effects):
        """Carry out one write: term and vote, a cut, new entries."""
        persist = effects["persist"]
        if "term" in persist:
            self.term, self.vote = persist["term"], persist["vote"]
        if "truncate_from" in persist:
            self.log.cut(persist["truncate_from"])
        if "append" in persist:
            new = persist["append"]
            self.log.append(new["terms"], new.get("configurations", ()))
        if "snapshot_install" in effects:
            install(self.log, effects["snapshot_install"])


def install(log, effect):
    """Put a snapshot in the place of a log, if its end is not to be kept."""
    if not effect["keep_tail"]:
        snapshot = effect["snapshot"]
        at = snapshot["configuration"]
        log.base, log.base_term = snapshot["index"], snapshot["term"]
        log.terms = []
        log.configurations = [(at["index"], Configuration.of(at))]


class Offers:
    """What the leader of a term lets followers commit. These facts outlast the
    leader, as its notices may arrive late."""

    def __init__(self) -> None:
        self.last = 0  # An offer includes all entries before it.
        self.stored = 0  # The last of these entries on the leader's disk.
        # For each member, `stored` when it was last a quorum with the leader.
        self.pairs: dict[int, int] = {}

    def update(self, leader: "Member") -> None:
        """The leader may send a notice after any of its steps."""
        self.stored = min(self.last, leader.disk.log.last)
        configuration = leader.log.configuration()
        for k in configuration.members() - {leader.id}:
            if configuration.is_quorum({leader.id, k}):
                self.pairs[k] = self.stored


class Member:
    """The variables of one member."""

    def __init__(self, name, settings):
        self.id = name
        self.settings = settings
        self.now = 0
        self.role = "follower"  # Learners are followers, too.
        self.said = "follower"  # The role that its core last named...
        self.written = (0, 0)  # ...and the term and vote that it last wrote.
        self.term = 0
        self.vote = 0
        self.log = Log()
        self.commit = 0
        self.handed = 0  # What its machine was told to apply.
        self.snapshot = 0
        self.disk = Disk(0, 0, Log())
        self.writes = deque()  # Effects that are not on the disk yet.
        self.gated = defaultdict(list)  # Messages that wait for a write.
        self.leader = 0  # Who leads this term, as far as it has heard.
        self.heard_ms = 0  # When it last heard that leader.
        self.has_lost = False  # Its disk has once lost data.
        self.notice = (0, 0)  # The newest (term, index) on a leader's disk, as told.
        # Of a candidate.
        self.prevotes = set()
        self.prevote_requests = set()
        self.votes = set()
        # Of a leader.
        self.first = 0  # The first entry of its term.
        self.match = {}
        self.round = 0
        self.rounds = {}  # The newest round that each member has answered.
        self.reads = defaultdict(deque)
        self.contacts = {}  # When each member has last answered.
        self.transfer_until_ms = 0  # It takes in no entries before then.

    def __str__(self):
        return (
            f"member {self.id}: {self.role}, term {self.term}, vote {self.vote}, "
            f"log to {self.log.last} of term {self.log.last_term}, "
            f"commit {self.commit}, {self.log.configuration()}; on disk: term "
            f"{self.disk.term}, vote {self.disk.vote}, log to {self.disk.log.last}"
        )


class Cluster:
    """All members, and what is true of them together."""

    def __init__(self):
        self.counts = Counter()  # How often each action occurred.
        self.named = []  # The actions of the present step.
        self.action = ""  # The one that is being checked.
        self.is_merged = False  # The order of steps is not that of time.
        self.sent = defaultdict(list)  # Messages on their way, or received.
        self.begin()

    def begin(self):
        """Forget all members."""
        self.members = {}
        self.lost = set()  # Members whose disks have lost data.
        self.snapshots = set()  # (from, to, stream) of those that were sent.
        self.leaders = {}  # Of each term.
        self.entries = {}  # (index, term): (term before, configuration)
        self.offered = set()  # (to, last index) of the snapshots that were sent.
        self.committed = {}  # index: term
        self.commits = {}  # term of a leader: the last entry committed in it
        self.highest_commit = 0  # Of any member, at any time.
        self.offers: dict[int, Offers] = {}  # Of each term with a recorded leader.

    def send(self, message):
        self.sent[route(message)].append(content(message))

    def was_sent(self, message):
        """Whether a member has sent this. It may be received again and again."""
        sender, target = message["from"], message["to"]
        # The nodes send a snapshot in parts, and answer these.
        if message["type"] == "snapshot":
            return (sender, target, message["stream"]) in self.snapshots
        if message["type"] == "snapshot_reply":
            return (target, sender, message["stream"]) in self.snapshots
        return content(message) in self.sent.get(route(message), ())


def route(message):
    return tuple(message[k] for k in ("from", "to", "type", "request", "term"))


# The node adds these from the entries themselves, and knows who waits for the
# next one. The core does not know the size of an entry that it makes itself, nor
# the configurations before that of its snapshot. grow() in rules.py checks these.
# A recording has "owes" only if it is true.
OF_THE_NODE = {"sizes", "configurations", "watched", "owes"}


def content(message):
    return {k: v for k, v in message.items() if k not in OF_THE_NODE}
