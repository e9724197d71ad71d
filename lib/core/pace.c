/* pace.c - how many bytes to keep in flight to a member. */

#include "core/pace.h"

/* Requests of full size in a window. */
#define REQUESTS 4

/* The most by which the window grows in a round trip. */
#define GROWTH 8

/* The rate is an average over about this time. */
#define RATE_MS 4000

static uint64_t
least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

uint64_t
pace_window_bytes(const struct pace *p)
{
	return PACE_LEAST_BYTES + p->extra_bytes;
}

uint64_t
pace_request_bytes(const struct pace *p, uint64_t most)
{
	return least(pace_window_bytes(p) / REQUESTS, most);
}

static void
count(struct pace *p, struct pace_arrival a, uint64_t now_ms)
{
	if (p->arrived_ms == 0 || a.sent_ms > p->arrived_ms + RATE_MS) {
		p->since_ms = a.sent_ms;
		p->arrived_bytes = 0;
	} else if (p->arrived_ms - p->since_ms > RATE_MS) {
		p->since_ms += (p->arrived_ms - p->since_ms) / 2;
		p->arrived_bytes /= 2;
	}
	p->arrived_bytes += a.bytes;
	p->arrived_ms = now_ms;
}

void
pace_note(struct pace *p, const struct core_settings *settings,
	  struct pace_arrival a, uint64_t now_ms)
{
	const uint64_t goal_ms = settings->request_timeout_ms / 2;
	const uint64_t took_ms = now_ms - a.sent_ms + 1;
	const uint64_t window = pace_window_bytes(p);
	uint64_t fits = a.inflight_bytes * goal_ms / took_ms;

	if (a.bytes == 0)
		return;
	count(p, a, now_ms);
	/* Each request moves the window in proportion to its own size. A window
	 * that is hardly used is not proven, and does not grow. */
	if (took_ms > goal_ms && fits < window) {
		fits = window - (window - fits) * a.bytes / a.inflight_bytes;
	} else {
		fits = least(fits, window + (GROWTH - 1) * a.bytes);
		fits = least(fits, 2 * REQUESTS * a.inflight_bytes);
		if (fits < window)
			return;
	}
	p->extra_bytes = fits > PACE_LEAST_BYTES ? fits - PACE_LEAST_BYTES : 0;
}

uint64_t
pace_rate(const struct pace *p, uint64_t now_ms)
{
	const uint64_t span_ms = p->arrived_ms - p->since_ms + 1;

	if (now_ms - p->arrived_ms > span_ms + RATE_MS)
		return 0;
	return p->arrived_bytes * 1000 / span_ms;
}
