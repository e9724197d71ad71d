/* batching.c - requests wait a moment for others. */

#include "member/leader/batching.h"

/* Requests wait at most this long, and not longer than an answer takes. */
#define HOLD_US 1000

/* The number of concurrent requests is remembered for one to three of these
 * windows. */
#define WINDOW_US 5000

static size_t
concurrency(struct batching *g, size_t now, uint64_t now_us)
{
	uint64_t age_us = now_us - g->since_us;

	if (age_us >= WINDOW_US) {
		g->most_before = age_us < 2 * WINDOW_US ? g->most : 0;
		g->most = 0;
		g->since_us = now_us;
	}
	if (now > g->most)
		g->most = now;
	return g->most > g->most_before ? g->most : g->most_before;
}

bool
batching_holds(struct batching *g, size_t pending, size_t inflight,
	       uint64_t now_us)
{
	size_t others = concurrency(g, pending + inflight, now_us) - 1;

	if (g->until_us == 0)
		g->until_us =
			now_us + (g->took_us < HOLD_US ? g->took_us : HOLD_US);
	/* Do not wait for all of them: the last ones may be late or never
	 * arrive. */
	return 4 * pending < 3 * others && now_us < g->until_us;
}

void
batching_note(struct batching *g, uint64_t took_us)
{
	g->took_us = (7 * g->took_us + took_us) / 8;
}
