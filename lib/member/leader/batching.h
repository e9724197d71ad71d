/* batching.h - requests wait a moment for others.
 *
 * Many clients send their next request as soon as they have an answer. If the
 * first of these requests were proposed alone, the others would have to wait
 * while all disks sync. So the first few wait a moment for the rest. If there
 * were no concurrent requests recently, a request does not wait. */

#ifndef MEMBER_LEADER_BATCHING_H
#define MEMBER_LEADER_BATCHING_H

#include <stddef.h>
#include <stdint.h>

/* Initialize with zeros. */
struct batching {
	/* Requests wait until then; the caller sets 0 when they do not wait. */
	uint64_t until_us;
	uint64_t took_us;   /* Average time from a proposal to its answers. */
	uint64_t since_us;  /* When this window began. */
	size_t most;        /* Most concurrent requests in this window. */
	size_t most_before; /* `most` of the previous window. */
};

/* Whether `pending` requests, at least one, must wait for others. `inflight`
 * requests are proposed but not answered. Call this again at until_us, or when
 * another request has arrived. */
bool batching_holds(struct batching *g, size_t pending, size_t inflight,
		    uint64_t now_us);

/* Note that a request was answered `took_us` after it was proposed. */
void batching_note(struct batching *g, uint64_t took_us);

#endif /* MEMBER_LEADER_BATCHING_H */
