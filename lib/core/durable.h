/* durable.h - the writes that the disk has not confirmed yet.
 *
 * A step makes at most one write, numbered `seq`, and the disk confirms writes
 * in order. Entries that are truncated while their write is pending are removed
 * from that write here. Otherwise a late confirmation of the old entries would
 * mark new ones at the same indexes as durable. */

#ifndef CORE_DURABLE_H
#define CORE_DURABLE_H

#include "core/types.h"

struct durable_write {
	uint64_t seq;
	rk_index last;     /* The last entry of the write; 0: it has none. */
	uint64_t since_ms; /* When the disk could start this write. */
};

struct durable {
	/* The writes [begin, end) are pending. */
	struct durable_write *writes;
	size_t begin;
	size_t end;
	size_t cap;
	uint64_t seq;            /* Number of the newest write. */
	uint64_t confirmed;      /* All writes up to this one are on disk. */
	uint64_t hard_state_seq; /* The write with the newest term or vote. */
	rk_index stable;         /* The current log is on disk up to here. */
};

/* `last` is the last entry on disk. */
void durable_init(struct durable *d, rk_index last);
void durable_close(struct durable *d);

/* Begin a write; returns its number. */
uint64_t durable_begin(struct durable *d, uint64_t now_ms);

/* Add entries up to `last`, or term and vote, to the newest write. */
void durable_add_entries(struct durable *d, rk_index last);
void durable_add_hard_state(struct durable *d);

/* The log was truncated at `from`: stop counting those entries. */
void durable_truncate(struct durable *d, rk_index from);

/* The disk has finished a write. The next one could not start earlier, so time
 * it from here. */
void durable_time_next(struct durable *d, uint64_t now_ms);

/* The disk has confirmed all writes up to `seq`. */
void durable_confirm(struct durable *d, uint64_t seq, uint64_t now_ms);

/* The write that must complete before the term, the vote, and the log up to
 * `index` are durable; 0: they already are. */
uint64_t durable_gate(const struct durable *d, rk_index index);

/* Whether a write is pending, and none has completed for `limit_ms`. */
bool durable_hangs(const struct durable *d, uint64_t now_ms, uint64_t limit_ms);

/* When the disk could start the oldest pending write; UINT64_MAX: none. */
uint64_t durable_oldest_ms(const struct durable *d);

void durable_check(const struct durable *d, rk_index last);

#endif /* CORE_DURABLE_H */
