/* kept.h - a cache of the machine's replies to the latest entries.
 *
 * Each reply is added to a running hash, the sum. Two machines that have the
 * same sum after an entry have given the same replies up to there. */

#ifndef MEMBER_FEED_KEPT_H
#define MEMBER_FEED_KEPT_H

#include "base/bytes.h"
#include "raftkit.h"

/* The number of sums that are kept. Clients that retry a request need the
 * replies, and members that compare their machines need the sums. */
#define KEPT_MAX 65536U

struct kept;

struct kept *kept_new(void);
void kept_free(struct kept *a); /* Accepts null. */

/* The sum after one more reply. Thread-safe. */
uint64_t kept_next_sum(uint64_t sum, rk_index index, struct slice answer);

/* Clear the cache. The sum after the entry `index` is `sum`. */
void kept_begin(struct kept *a, rk_index index, uint64_t sum);
/* Add the reply to the next entry, and the sum after it. The oldest replies are
 * evicted first, and their sums later. */
void kept_add(struct kept *a, rk_index index, struct slice answer,
	      uint64_t sum);

/* The reply to an entry; false: there is none, or it was evicted. */
bool kept_find(const struct kept *a, rk_index index, struct slice *answer);

/* The sum after the replies to all entries up to `index`; false: evicted. */
bool kept_sum(const struct kept *a, rk_index index, uint64_t *sum);

#endif /* MEMBER_FEED_KEPT_H */
