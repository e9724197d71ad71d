/* forget_parts.h - the state that forget.c, keep_*.c and lost_keys.c share. */

#ifndef MEMBER_RETENTION_FORGET_PARTS_H
#define MEMBER_RETENTION_FORGET_PARTS_H

#include "base/error.h"
#include "member/keep/keep_limits.h"
#include "member/retention/forget_spec.h"
#include "member/retention/keep_fate.h"

#define FORGET_SOON "try again soon"

/* Mark the refusal in `err` as one that only means that the work is unfinished.
 * Returns its code. */
static inline enum rk_code
forget_defer(struct change *c, struct rk_error *err)
{
	forget_spec_of(c)->is_unfinished = true;
	return error_hint(err, FORGET_SOON);
}

/* The size of a reason why the setting is held up. */
#define FORGET_WHY_BYTES 640

/* A copy of an older entry is longer than its original by about this much. */
#define FORGET_COPY_MORE_BYTES 150

/* On full disks, copies may have this part of a segment, 512 KiB. Each log has
 * reserved 1 MiB more than may be in flight, so a majority can store them. */
#define FORGET_RESERVE_PART 128

/* What a copy takes in the log, at most, besides the line that is copied. */
#define FORGET_COPY_MORE_BYTES_MOST 256

/* Entries that are copied before they are forgotten: keep_keys.c. */
struct keeping {
	rk_index first; /* All before this one are to be forgotten; 0: none. */
	size_t row;     /* The next row of the table of keys to examine. */
	uint64_t rebuilds; /* As in struct key_table, when `row` was 0. */
	bool is_found;     /* Some row was not ready yet. */
};

/* The attempts to forget since the log got its first entry: forget.c.
 */
struct attempts {
	rk_index before; /* The first entry of the log. */
	/* The last unfinished attempt, when it was made, and the index that its
	 * limit gave. */
	struct forget_limit asked;
	uint64_t asked_ms;
	rk_index first;
	/* The last dry run by a size or a time, and the index that its limit
	 * gave. */
	struct forget_limit tried;
	rk_index tried_first;
};

/* The rules for keys in the setting `keep`: keep_older.c. */
struct older {
	/* The search for an expired entry. Its times are Unix time; 0: none. */
	struct older_survey {
		rk_index first; /* It has seen the entries [first, next). */
		rk_index next;
		uint64_t due_ms;   /* One of them expires then. */
		uint64_t again_ms; /* Search them again then. */
	} survey;
	rk_index until; /* This round forgets the entries before it. */
	struct keep_moment moment; /* Of this round. */
	uint64_t began_bytes;      /* The end of the history at its start. */
	uint64_t copied_bytes;     /* In this round. */
	rk_index next;   /* What is to stay before this entry was copied. */
	bool is_copying; /* The last copies may still be in flight. */
	/* Why expired entries stay; or "". */
	char held[FORGET_WHY_BYTES];
	struct timeline timeline; /* Of the entries before `next`. */
};

/* The record of past_rules.c, as it was last read. */
struct past_rules {
	rk_index index; /* Of its entry; 0: there is none. */
	struct json_t *record;
	bool is_own; /* It is known to end with this member's setting. */
};

/* The setting `keep`: forget.c. */
struct forgetting {
	uint64_t next_ms; /* The time of its next step. */
	/* A log that is too large gets a step at this time, if that is sooner.
	 */
	uint64_t size_ms;
	/* The age also gets a step when the clocks of a majority reach this
	 * Unix time; 0: never. They run ahead of `next_ms` if they are set, or
	 * if the hosts were suspended. */
	uint64_t age_wall_ms;
	bool is_told;     /* The trace says why it is not enforced. */
	uint64_t mend_ms; /* The history is damaged: retry then. */
	/* Why it was not enforced the last time; or "". */
	char held[FORGET_WHY_BYTES];
	/* Since when the log is well above its size; 0: it is not. */
	uint64_t oversize_ms;
	/* The last attempt to enforce the size found much that must stay. */
	bool is_mostly_kept;
	/* The current change may give up damaged entries: lost_keys.c.
	 */
	bool is_forced;
	struct attempts attempts;
	struct keeping keeping;
	struct older older;
	struct past_rules past;
	/* The first and the last pass of keep_groups.c; or null. */
	struct groups_pass *groups[2];
	/* The group that has last stopped the setting, and whether that was a
	 * step of the size. */
	struct group_hold hold;
	bool is_size_held;
	rk_index purged; /* The segments up to this entry were removed. */
	uint64_t reserve_bytes; /* Bytes of copies since the disks are full. */
};

/* A line of this length was copied. A size is enforced again only after clients
 * have written about as much as was copied. */
static inline void
forgetting_count_copy(struct forgetting *f, size_t line_bytes)
{
	f->older.copied_bytes += line_bytes + FORGET_COPY_MORE_BYTES;
}

/* The bytes that copies may have on full disks. */
static inline uint64_t
forgetting_reserve_bytes(const struct node *n)
{
	const uint64_t bytes = n->segment_bytes / FORGET_RESERVE_PART;

	return bytes < n->disk.room ? bytes : n->disk.room;
}

/* Count a copy of a line against what full disks have left; false: there is no
 * room for it. */
static inline bool
forgetting_use_reserve(struct node *n, size_t line_bytes)
{
	const uint64_t bytes = n->forgetting->reserve_bytes + line_bytes +
			       FORGET_COPY_MORE_BYTES_MOST;

	if (bytes > forgetting_reserve_bytes(n))
		return false;
	n->forgetting->reserve_bytes = bytes;
	return true;
}

#endif /* MEMBER_RETENTION_FORGET_PARTS_H */
