/* backlog.h - count the selected entries in a range of the history.
 *
 * The work is done in short steps. When the range moves forward, only the
 * entries that have left it or joined it are examined. */

#ifndef DISK_HISTORY_BACKLOG_H
#define DISK_HISTORY_BACKLOG_H

#include "disk/history/history.h"
#include "disk/history/tally.h"

/* A zeroed structure is valid. Zero it when the selection changes. */
struct backlog {
	rk_index from, to; /* [from, to) is counted. */
	uint64_t count;
	/* No entry of the range before this one is selected. */
	rk_index oldest;
	bool has_oldest;    /* The entry `oldest` is selected. */
	uint64_t oldest_ms; /* With `has_oldest`: the time of `oldest`. */
	uint64_t version;   /* Of the tally. */
};

/* Do one step towards the count of [from, to), in which forgotten and future
 * entries are ignored. It reads about a megabyte at most. `*is_done`: the
 * result is complete. After an error the step may be repeated. */
[[nodiscard]] enum rk_code backlog_step(struct backlog *b, struct history *h,
					const struct selection *s,
					rk_index from, rk_index to,
					bool *is_done, struct rk_error *err);

/* A search for the first selected entries from `at` on. */
struct backlog_search {
	rk_index at; /* The next entry to examine. */
	uint64_t count;
	rk_index first, last; /* Of those that are counted. */
};

/* Do one step of a search that ends before the entry `to`, or with `most`
 * entries. It reads about a megabyte at most. The history has [b->at, to). */
[[nodiscard]] enum rk_code backlog_search(struct backlog_search *b,
					  struct history *h,
					  const struct selection *s,
					  rk_index to, uint64_t most,
					  struct rk_error *err);

#endif /* DISK_HISTORY_BACKLOG_H */
