/* message.h - the messages between the members of a cluster.
 *
 * A request carries the sender's stream and request numbers, and the reply
 * echoes them, so the sender can recognize a stale reply. Each request gets one
 * reply, unless the receiver's disk has failed. Arrays in an event must be
 * valid during core_step(); arrays in effects are valid until the next call. */

#ifndef CORE_MESSAGE_H
#define CORE_MESSAGE_H

#include "core/types.h"

enum message_type {
	MESSAGE_VOTE, /* RequestVote, or pre-vote (thesis, 9.6). */
	MESSAGE_VOTE_REPLY,
	/* AppendEntries. Without entries it only probes where the logs
	 * match. */
	MESSAGE_APPEND,
	MESSAGE_APPEND_REPLY,
	/* Maintains leadership and confirms reads. It carries no entries and
	 * has no consistency check. */
	MESSAGE_HEARTBEAT,
	MESSAGE_HEARTBEAT_REPLY,
	MESSAGE_SNAPSHOT, /* One chunk of InstallSnapshot. */
	MESSAGE_SNAPSHOT_REPLY,
	MESSAGE_TIMEOUT_NOW, /* Leadership transfer (thesis, 3.10). */
	MESSAGE_TIMEOUT_NOW_REPLY,
};

struct message_vote {
	bool pre; /* A pre-vote, which changes no term. */
	/* Part of a leadership transfer: vote even if a leader is known. */
	bool transfer;
	struct log_end last; /* The last entry of the candidate. */
};

struct message_vote_reply {
	bool pre;
	bool granted;
};

struct message_append {
	struct log_end prev;
	rk_index commit; /* The leader's. */
	/* The entries [prev.index + 1, prev.index + count]. */
	uint64_t count;
	const struct term_run *runs; /* The terms of all entries. */
	size_t run_count;
	const uint32_t *sizes; /* Size of each entry in bytes. */
	/* The configurations among the entries. */
	const struct configuration_at *configurations;
	size_t configuration_count;
};

struct message_append_reply {
	bool success;
	/* On success: everything up to this index is on the follower's disk,
	 * and the same as on the leader. */
	rk_index match;
	/* On rejection: the logs diverge at conflict.index. conflict.term is
	 * the term of the follower's entries from there up to the `prev` of the
	 * request. It is 0 if the follower's log ends before conflict.index, or
	 * is committed up to there. */
	struct log_end conflict;
	rk_index last; /* The follower's last index. */
	/* Clients of the follower are waiting for the next entry, so it wants
	 * to learn the commit index promptly. */
	bool is_watched;
};

struct message_heartbeat {
	/* At most the last entry that the target has acknowledged. If the
	 * target's log ends before it, its disk was rolled back. */
	rk_index commit;
	uint64_t round; /* Echoed in the reply; confirms reads (thesis, 6.4). */
};

struct message_heartbeat_reply {
	uint64_t round;
	/* The follower's last index. Below `match` means that it lost
	 * entries. */
	rk_index last;
	/* Entry `last` is of the current term, and after the heartbeat's commit
	 * index. A leader that lacks it was rolled back. */
	bool is_of_term;
	bool owes; /* A witness has lost entries: see core_owed(). */
};

/* One chunk of a snapshot. The node sends the bytes separately. */
struct message_snapshot {
	struct snapshot_meta meta;
	uint64_t transfer; /* The same number for all chunks of one transfer. */
	uint64_t offset;   /* Where this chunk begins, in bytes. */
	uint64_t chunk_bytes; /* Length of this chunk. */
	uint64_t total_bytes; /* Of header and payload together. */
	uint32_t total_crc32c;
	bool done; /* This is the last chunk. */
};

struct message_snapshot_reply {
	bool installed;       /* The snapshot is installed, or not needed. */
	struct log_end match; /* The follower has everything up to here. */
	uint64_t transfer;
	uint64_t offset; /* Where the next chunk must begin. */
};

struct message {
	enum message_type type;
	rk_id from;
	rk_id to;
	rk_term term;     /* Term of the sender; in a pre-vote, the next one. */
	uint64_t stream;  /* Stream of the request's sender; 0 for votes. */
	uint64_t request; /* Increases with each request of a process. */
	/* In a leader's request, until the match index is known: an entry that
	 * the target should have, and that entry's timestamp; otherwise 0. Only
	 * the node uses the timestamp; it also adds an entry to some replies.
	 * Within one cluster, index and term identify an entry. */
	struct {
		rk_index index;
		uint64_t time_ms;
	} held;
	/* In a reply, set by the leader's own node: the follower knows of this
	 * entry of the leader's term, and the leader does not. Or 0. */
	rk_index forgotten;
	union {
		struct message_vote vote;
		struct message_vote_reply vote_reply;
		struct message_append append;
		struct message_append_reply append_reply;
		struct message_heartbeat heartbeat;
		struct message_heartbeat_reply heartbeat_reply;
		struct message_snapshot snapshot;
		struct message_snapshot_reply snapshot_reply;
	} as;
};

bool message_is_reply(enum message_type type);

/* The type of the reply to a request of this type. */
enum message_type message_reply_to(enum message_type type);

#endif /* CORE_MESSAGE_H */
