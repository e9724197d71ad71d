/* meters.h - the counters and histograms of a member.
 *
 * Values that the core knows, such as the term, are not here. All numbers begin
 * at 0 when the process starts; GET /metrics prints them.
 *
 * A new metric is counted here, written in report/status_metrics.c, and listed
 * in raftkit-metrics(7). */

#ifndef MEMBER_METERS_METERS_H
#define MEMBER_METERS_METERS_H

#include <stddef.h>

#include "core/message.h"
#include "disk/machine/machine.h"
#include "member/storage/writer.h"

/* ---- histograms: values counted by their size ---- */

/* The bounds are fixed, so a value is added with a short search and without an
 * allocation. */

#define HISTOGRAM_BOUNDS 16

/* The kind of values. */
enum histogram_scale {
	HISTOGRAM_MICROSECONDS, /* 50 us to 10 s. */
	HISTOGRAM_COUNT,        /* 1 to 32768, by powers of two. */
};

/* An empty histogram has all 0 but the scale. */
struct histogram {
	enum histogram_scale scale;
	/* counts[i] is the number of values up to bound i and above the one
	 * before; the last one: above all bounds. */
	uint64_t counts[HISTOGRAM_BOUNDS + 1];
	uint64_t sum;
};

void histogram_add(struct histogram *h, uint64_t value);

/* The percentile `percent`, interpolated between the bounds. Only what was
 * added since `before`, a copy of `now`, counts; `*count` is the number of
 * these values. 0 if there are none. */
uint64_t histogram_quantile(const struct histogram *now,
			    const struct histogram *before, unsigned percent,
			    uint64_t *count);

/* Bound `i`, which must be less than HISTOGRAM_BOUNDS. */
uint64_t histogram_bound(const struct histogram *h, unsigned i);

/* ---- the meters ---- */

/* Members may be added and removed. Numbers are kept for this many. */
#define METERS_PEERS (2 * LIMIT_MEMBERS)

enum meter_kind {
	METER_APPEND,    /* With entries or as a probe. */
	METER_HEARTBEAT, /* Also votes and other small messages. */
	METER_SNAPSHOT,  /* A chunk of a snapshot. */
	METER_KINDS,
};

/* Numbers for one other member to which requests are sent. */
struct meter_peer {
	rk_id id;
	uint64_t requests[METER_KINDS];
	uint64_t bytes[METER_KINDS];
	uint64_t failures[METER_KINDS]; /* No answer, or not a valid one. */
	uint64_t entries;
	struct histogram round_trip[METER_KINDS]; /* Time until the answer. */
};

/* Number of requests with the same method, path and status. */
struct meter_replies {
	const char *method;
	const char *path; /* As in the table of routes in api/api.c. Static. */
	int status;
	uint64_t count;
};

#define PERIOD_MS 10000

struct meters {
	struct meter_peer *peers[METERS_PEERS];
	size_t peer_count;
	struct meter_replies *replies;
	size_t replies_count;
	size_t replies_cap;
	struct histogram write; /* Time of a write and its fdatasync. */
	struct histogram batch; /* Entries in a batch. */
	uint64_t written_bytes;
	/* Time of a request, from the proposal until it is applied. */
	struct histogram append;
	uint64_t append_most_us; /* Since the last sample of recent.c. */
	uint64_t applied_entries;
	uint64_t applied_bytes;
	uint64_t repeated_entries; /* Repeats, which were not applied again. */
	uint64_t leader_changes;
	/* Sessions that began, in the last periods of PERIOD_MS. */
	struct period_count {
		uint64_t period;
		uint64_t count;
	} sessions[6];
};

struct meters *meters_new(void);
void meters_free(struct meters *m); /* `m` may be null. */

/* Count a request to another member: at its start, and at its end. */
void meters_sent(struct meters *m, const struct message *message);
struct meters_end {
	rk_id peer;
	enum message_type type;
	bool is_answered;
	size_t bytes; /* Bytes sent; 0 if the peer was not reached. */
	uint64_t elapsed_us;
};
void meters_ended(struct meters *m, const struct meters_end *end);

/* Count a request of a client that is applied, `elapsed_us` after it was
 * proposed. */
void meters_appended(struct meters *m, uint64_t elapsed_us);

/* Count a batch, if it was written. */
void meters_written(struct meters *m, const struct writer_done *done);

void meters_applied(struct meters *m, const struct machine_reply *replies,
		    uint64_t count, size_t bytes);

/* `method` and `path` are static. */
void meters_replied(struct meters *m, const char *method, const char *path,
		    int status);

/* Count a session that a client has begun at this leader; and get how many
 * began within about the last minute. */
void meters_session_begun(struct meters *m, uint64_t now_ms);
uint64_t meters_recent_sessions(const struct meters *m, uint64_t now_ms);

#endif /* MEMBER_METERS_METERS_H */
