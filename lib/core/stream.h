/* stream.h - the leader's replication state for one follower, the target.
 *
 * A leader has a stream for each target in its term. A stream is a state
 * machine: it receives events, and is then asked what to send. It does no I/O,
 * reads no clock and allocates no memory. It refers to entries only by index.
 *
 * `match` (matchIndex in the thesis) is the last entry that the target has
 * acknowledged; only a reply from the target raises it, and it never decreases.
 * It is proven once the target has accepted an append or a snapshot. `next`
 * (nextIndex) is the next entry to send, and is a guess until then. An append
 * always has next - 1 as its previous entry. */

#ifndef CORE_STREAM_H
#define CORE_STREAM_H

#include "base/prng.h"
#include "core/core.h"
#include "core/ledger.h"
#include "core/pace.h"
#include "core/types.h"

/* ---- the requests in flight, oldest first ---- */

/* An upper bound for the setting. More requests would only queue in the
 * kernel. */
#define WINDOW_MAX 64

struct window_request {
	uint64_t number;
	rk_index prev;
	rk_index last;    /* Last entry; if equal to `prev`, there are none. */
	bool was_proven;  /* `prev` was proven when it was sent. */
	bool has_arrived; /* The target has the entries, perhaps not on disk. */
	uint64_t bytes;
	uint64_t inflight_bytes; /* Of the window, with this request. */
	uint64_t sent_ms;
	uint64_t timeout_ms; /* From its start, or from the last progress. */
	uint64_t deadline_ms;
};

/* A zeroed structure is valid and empty. */
struct window {
	struct window_request requests[WINDOW_MAX];
	size_t count;
	uint64_t bytes;
};

/* ---- the stream ---- */

enum stream_event_type {
	/* From the leader. */
	STREAM_EV_REPLICATE,           /* The log has grown. */
	STREAM_EV_UPDATE_COMMIT_INDEX, /* The commit index has advanced. */
	STREAM_EV_TERMINATE, /* The leader steps down, or the member left. */
	STREAM_EV_TIME,      /* Deadlines may have passed. */
	/* From the target, in reply to `request`. */
	STREAM_EV_ACKED,      /* It has everything up to `match`. */
	STREAM_EV_REJECTED,   /* The logs differ; see `conflict`. */
	STREAM_EV_HEARD,      /* Any other reply: it is up. */
	STREAM_EV_NEWER_TERM, /* It has seen a newer term. */
	STREAM_EV_INSTALLED,  /* It installed the snapshot, up to `match`. */
	/* From the node. */
	STREAM_EV_LOST, /* A request failed; 0: all of them. */
	STREAM_EV_SNAPSHOT_FAILED,
	STREAM_EV_PROGRESS, /* Bytes of `request` have moved. */
};

struct stream_event {
	enum stream_event_type type;
	uint64_t request;
	rk_index match;
	struct log_end conflict; /* As in message_append_reply. */
	bool is_watched;         /* As in message_append_reply. */
	uint64_t moved_ms;       /* As in event_peer_progress. */
	bool is_narrow;          /* The same. */
};

/* Flags that a step reports to the leader. */
enum stream_report {
	/* The stream entered or left line-rate; see effect_rate. */
	STREAM_RATE_UPDATE = 1,
	STREAM_UPDATE_MATCH_INDEX = 2, /* `match` has advanced. */
	STREAM_ENDED = 4,              /* The stream has ended. */
	/* The target has lost acknowledged entries, and needs a new stream. */
	STREAM_ROLLED_BACK = 8,
};

/* The leader state that a stream needs. */
struct stream_view {
	const struct core_settings *settings;
	const struct ledger *ledger;
	rk_index commit;
	uint64_t now_ms;
	bool witness_leads; /* It has no snapshot to send. */
};

/* How much to send at a time. No field here is evidence for a commit. */
struct stream_pace {
	struct pace link;  /* Starts from nothing after each failure. */
	bool is_narrow;    /* As in the last event_peer_progress. */
	rk_index received; /* The target's last entry, perhaps not on disk. */
	/* If not 0, the target's disk is slow: it received entries in time, but
	 * acknowledged them too late. The value is the leader's last index at
	 * that time. */
	rk_index slow_at;
	/* The leader keeps its log for a target that catches up after a
	 * snapshot, as long as `match` advances. */
	bool behind_snapshot;
	uint64_t progress_ms; /* When `match` last advanced; 0: never. */
};

/* After a failure, no append or snapshot is sent before `retry_ms`. An
 * acknowledgement ends the backoff. */
struct stream_backoff {
	uint64_t failures; /* In a row. */
	uint64_t timeouts; /* Those of them with entries that did not arrive. */
	uint64_t retry_ms;
	bool silent; /* The target had been silent: any reply ends the pause. */
	struct prng jitter;
};

/* Heartbeats go out in every state but the last, and ignore the backoff. */
struct stream_heartbeat {
	uint64_t due_ms;
	uint64_t commit_ms;   /* When to send `commit` at the latest; or 0. */
	rk_index commit_sent; /* The newest commit index sent, and when. */
	uint64_t commit_sent_ms;
	bool is_watched; /* See message_append_reply. */
};

/* The rounds of ReadIndex. None of these is above the leader's round, and only
 * a reply raises `round`. */
struct stream_reads {
	uint64_t round;          /* The newest that the target acknowledged. */
	uint64_t asked;          /* The newest that it was asked for. */
	uint64_t left_out;       /* The newest that did not need it. */
	unsigned int unanswered; /* How many it has not answered. */
};

/* Set by witness_stream_pump(); all zero unless the target is a witness. */
struct stream_witness {
	bool is_target;
	bool is_spared;   /* Send it no entries. */
	rk_index skip_to; /* If not 0: send a bare snapshot up to this entry. */
};

/* Raft assumes that a disk keeps what it has acknowledged. If one does not, the
 * stream is replaced by a new one, since `match` never decreases. */
struct stream_rollback {
	/* A heartbeat in flight, and `match` when it was sent; 0: none. */
	uint64_t check_request;
	rk_index check_match;
	/* The last committed entry that the target acknowledged to the previous
	 * stream and then lost. 0, or above `match`. */
	rk_index owed;
	bool owes; /* As in its last reply to a heartbeat. */
};

/* For the status. They only grow, and no decision reads them. */
struct stream_counters {
	uint64_t errors; /* Failed requests. */
	uint64_t retries;
	uint64_t rejections;
	uint64_t backwards; /* Rollbacks. */
};

struct stream {
	rk_id target;
	uint64_t id; /* Unique among all streams of this process. */

	/* The protocol: match < next <= the leader's last index + 1. */
	enum stream_state state;
	rk_index match;
	rk_index next;
	bool proven; /* The target has acknowledged `match`; else it is 0. */
	struct window window; /* Empty while snapshotting. */
	/* A leader that has no recent contact with a majority steps down. */
	uint64_t since_ms;   /* When the stream began. */
	uint64_t contact_ms; /* When the target last replied; 0: never. */

	struct stream_pace pace;
	struct stream_backoff backoff;
	struct stream_heartbeat heartbeat;
	struct stream_reads reads;
	struct stream_witness witness;
	struct stream_rollback rollback;
	struct stream_counters counters;

	/* Of the current state; zeroed by each transition. */
	union {
		struct {
			bool probing; /* Send one request at a time. */
			/* One request at a time, with pauses. */
			bool throttled;
			/* The values when the last append was sent. */
			uint64_t sent_ms;
			rk_index commit;
			rk_index last;
		} lagging;
		struct {
			/* The request that began the transfer. */
			uint64_t request;
			rk_index index; /* Last entry of the snapshot. */
		} snapshotting;
	} as;
};

/* Start in the lagging state, with nothing proven. */
void stream_init(struct stream *s, rk_id target, uint64_t id,
		 const struct stream_view *v);

/* Start over with nothing proven, because the target's disk was rolled back and
 * has lost acknowledged entries. */
void stream_reset(struct stream *s, uint64_t id, const struct stream_view *v);

/* Handle an event; returns a set of stream_reports. */
unsigned int stream_step(struct stream *s, const struct stream_view *v,
			 const struct stream_event *ev);

enum stream_action_type {
	STREAM_SENDS_NOTHING,
	STREAM_SENDS_APPEND,   /* The entries [from, to); may be none. */
	STREAM_SENDS_SNAPSHOT, /* The newest snapshot, or one at `skip_to`. */
};

struct stream_action {
	enum stream_action_type type;
	rk_index from;
	rk_index to;
	uint64_t deadline_ms;
};

/* Returns what to send now with the number `request`, and counts it as sent.
 * Call it until there is nothing to send. Adds its reports to `*reports`. */
struct stream_action stream_next(struct stream *s, const struct stream_view *v,
				 uint64_t request, unsigned int *reports);

/* Whether to send a heartbeat: one is due, or the caller wants it `now`. It
 * then counts as sent. Its commit index is stream_heartbeat_commit(), which is
 * never above what the target has acknowledged. */
bool stream_heartbeat(struct stream *s, const struct stream_view *v, bool now);
rk_index stream_heartbeat_commit(const struct stream *s,
				 const struct stream_view *v);

/* Whether the target has acknowledged the whole log. */
bool stream_is_caught_up(const struct stream *s, const struct stream_view *v);

/* When STREAM_EV_TIME or a heartbeat is due. */
uint64_t stream_deadline_ms(const struct stream *s);

/* Assert all invariants of the current state. */
void stream_check(const struct stream *s, const struct stream_view *v);

#endif /* CORE_STREAM_H */
