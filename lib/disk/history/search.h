/* search.h - skip the parts of the history that lack a key or an author.
 *
 * The summaries of tally.h say which these are. A search makes those that are
 * missing, as after a start, so only the first one reads everything. */

#ifndef DISK_HISTORY_SEARCH_H
#define DISK_HISTORY_SEARCH_H

#include "disk/history/history.h"
#include "disk/history/tally.h"

struct search {
	const struct key_pattern *keys; /* Null: any, or none. */
	/* An author pattern (entry/author_pattern.h); null: any author, or
	 * none. */
	const char *by;
	/* Only these copies, to whose originals `keys` then applies; `by` does
	 * not. Null: any line. */
	const struct wanted_copies *copies;
	/* Copies and other repeats are not wanted. For this alone, a search
	 * makes no summary. */
	bool skips_repeats;
	rk_index to;   /* It ends before this entry. */
	rk_index stop; /* After search_skip(): read only up to this entry. */
	size_t bytes;  /* Grows by what is read, of lines and of summaries. */
};

/* An index from `from` to s->to, before which no entry is wanted. This does
 * only a step of the work, so call it again if the result is not `from`. */
rk_index search_skip(struct search *s, struct history *h, rk_index from);

/* Make the summary of a chunk that begins at `from`, and ends at `to` at the
 * latest. None of these entries may have one. */
[[nodiscard]] enum rk_code search_summarize(struct history *h, rk_index from,
					    rk_index to, struct rk_error *err);

#endif /* DISK_HISTORY_SEARCH_H */
