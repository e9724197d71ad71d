/* ledger.h - the core's in-memory index of the log.
 *
 * It holds no entry data. Terms are stored as runs of entries with the same
 * term, so the core finds the term of any entry, and the start of a conflict,
 * without reading the disk. Each entry costs four bytes, for its size. */

#ifndef CORE_LEDGER_H
#define CORE_LEDGER_H

#include "core/types.h"

/* Entries of the same term, from `first` to the next run, or to the end. */
struct ledger_run {
	rk_index first;
	rk_term term;
};

struct ledger {
	/* The last compacted entry; the log starts after it. */
	struct log_end compacted;
	rk_index last;
	struct snapshot_meta snapshot; /* The newest one; last.index 0: none. */
	struct ledger_run *runs; /* Valid from run_begin to run_end - 1. */
	size_t run_begin;
	size_t run_end;
	size_t run_cap;
	uint32_t *sizes; /* Entry i is at size_begin + i - compacted - 1. */
	size_t size_begin;
	size_t size_cap;
	/* In ascending order. The first one applies at the start of the log. */
	struct configuration_at *configurations;
	size_t configuration_count;
	size_t configuration_cap;
};

/* Initialize an empty log that starts after `compacted`. `base` is the
 * configuration at that point. */
void ledger_init(struct ledger *l, struct log_end compacted,
		 const struct configuration_at *base);
void ledger_close(struct ledger *l);

/* Append `count` entries of `term`, which must not be below the last term.
 * `sizes` null: all sizes are 0. */
void ledger_append(struct ledger *l, rk_term term, uint64_t count,
		   const uint32_t *sizes);

/* Record that the entry at `at->index` is a configuration. It must be in the
 * log, and after all configurations so far. Copied. */
void ledger_append_configuration(struct ledger *l,
				 const struct configuration_at *at);

/* Remove the entry at `from` and all after it, including any configurations. */
void ledger_truncate(struct ledger *l, rk_index from);

/* Discard all entries up to `to`, which must be in the log. */
void ledger_compact(struct ledger *l, struct log_end to);

/* Record a new snapshot, whose last entry is in the log. */
void ledger_note_snapshot(struct ledger *l, const struct snapshot_meta *meta);

/* Replace the whole log by a snapshot. */
void ledger_reset(struct ledger *l, const struct snapshot_meta *meta);

struct log_end ledger_last(const struct ledger *l);

/* The term of an entry; 0 if the entry was compacted or does not exist. */
rk_term ledger_term(const struct ledger *l, rk_index index);

/* Whether the entry `at` is in the log, or is the last compacted one. */
bool ledger_has(const struct ledger *l, struct log_end at);

/* The first entry in the log with the same term as that at `index`, which must
 * be in the log. */
rk_index ledger_run_start(const struct ledger *l, rk_index index);

/* The last index up to `index` whose term is at most `term`; if there is none
 * in the log, the last compacted index. */
rk_index ledger_last_of_term(const struct ledger *l, rk_index index,
			     rk_term term);

/* The sizes of the entries starting at `index`; null past the end. */
const uint32_t *ledger_sizes(const struct ledger *l, rk_index index);

/* Total size of the entries [from, to). */
uint64_t ledger_bytes(const struct ledger *l, rk_index from, rk_index to);

/* The end of a payload that begins at `from`, ends before `to`, and has at most
 * `max_bytes`. It has at least one entry, if there is one. `*bytes` is its
 * size. */
rk_index ledger_fit(const struct ledger *l, rk_index from, rk_index to,
		    uint64_t max_bytes, uint64_t *bytes);

/* Take as many of the last entries up to `to` as both limits allow, and return
 * the index before the first of them. */
rk_index ledger_trail(const struct ledger *l, rk_index to, uint64_t max_entries,
		      uint64_t max_bytes);

/* Count or copy the runs of the entries [from, to). The first and last run are
 * clipped to this range. */
size_t ledger_run_count(const struct ledger *l, rk_index from, rk_index to);
void ledger_copy_runs(const struct ledger *l, rk_index from, rk_index to,
		      struct term_run *runs);

/* The configuration in effect at `index`, which must not be before the last
 * compacted entry. */
const struct configuration_at *ledger_configuration(const struct ledger *l,
						    rk_index index);

/* The configurations among the entries [from, to). */
const struct configuration_at *ledger_configurations(const struct ledger *l,
						     rk_index from, rk_index to,
						     size_t *count);

void ledger_check(const struct ledger *l);

/* ---- the AppendEntries consistency check (thesis, 3.5) ---- */

/* AppendEntries names the entry that precedes the new ones, `prev`. A follower
 * that lacks this entry replies with a conflict hint, from which the leader
 * computes where to try next. Each reply moves the search back by a whole term.
 * Both sides need only their ledger. */

/* For the follower: whether its log matches at `prev`. Committed entries are
 * identical in every log, so nothing up to `commit` is compared. On a mismatch,
 * fills `*conflict` for message_append_reply. */
bool ledger_agreement_at(const struct ledger *l, rk_index commit,
			 struct log_end prev, struct log_end *conflict);

/* For the leader: the last index at which the logs may match, after the
 * follower rejected `prev`, which is not 0, with `conflict`. The result is
 * always below `prev`, even if the hint is nonsense. */
rk_index ledger_agreement_below(const struct ledger *l, rk_index prev,
				struct log_end conflict);

#endif /* CORE_LEDGER_H */
