/* recent.h - samples and events of the last minutes, for operators.
 *
 * A sample every two seconds, and the last events. The memory is allocated once
 * and never grows, and no timer wakes the member for it. */

#ifndef MEMBER_METERS_RECENT_H
#define MEMBER_METERS_RECENT_H

#include <stddef.h>
#include <stdint.h>

#include "core/types.h"
#include "member/meters/meters.h"

struct node;

/* Ten minutes. */
#define RECENT_EVERY_MS 2000
#define RECENT_SAMPLES  300

#define RECENT_EVENTS     50
#define RECENT_TEXT_BYTES 200

struct recent_sample {
	uint64_t at_ms; /* By clock_boot_ms(), as the machine may sleep. */
	rk_term term;
	rk_id leader; /* 0: none was known. */
	rk_index commit;
	uint64_t appends; /* Requests that were answered since the last one. */
	uint64_t append_p99_us; /* Of `appends`. */
	/* The most entries that a follower lacks, of those whose match index
	 * this leader knows. */
	bool has_lag; /* `lag` is valid. */
	uint64_t lag;
};

enum recent_kind {
	RECENT_START,
	RECENT_LEADER,
	RECENT_NO_LEADER,
	RECENT_MEMBERS,
	RECENT_LOST,
	RECENT_BACK,
	RECENT_SNAPSHOT,
	RECENT_FORGOTTEN,
	RECENT_DISK,
};

struct recent_event {
	uint64_t at_ms; /* By clock_boot_ms(), as the machine may sleep. */
	enum recent_kind kind;
	rk_term term;
	rk_id member; /* Its subject; 0: no particular member. */
	char text[RECENT_TEXT_BYTES];
};

/* What was last seen of the member, to notice what changes. */
struct recent_seen {
	rk_id leader;
	rk_term leader_term;
	rk_index configuration; /* Its index. */
	struct configuration members;
	struct id_set down;
	rk_index snapshot;
	rk_index kept;
	bool is_full;
	bool is_low;
	struct histogram append;
};

struct recent {
	struct recent_sample samples[RECENT_SAMPLES]; /* A ring. */
	size_t sample_count;
	size_t oldest;
	uint64_t next_ms;                          /* The next sample. */
	struct recent_event events[RECENT_EVENTS]; /* The oldest first. */
	size_t event_count;
	struct recent_seen seen;
};

void recent_open(struct node *n);
void recent_close(struct node *n);

/* Note the changes since the last call. */
void recent_tick(struct node *n);

/* Sample `i`; 0 is the oldest. */
const struct recent_sample *recent_sample_at(const struct recent *r, size_t i);

/* Remember an event; the oldest one is dropped if there are too many. Of the
 * events for snapshots and for forgotten entries only the newest is kept: there
 * may be one every few seconds. */
void recent_note(struct recent *r, const struct recent_event *event);

/* As in GET /v1/recent. */
const char *recent_kind_name(enum recent_kind kind);

#endif /* MEMBER_METERS_RECENT_H */
