/* pace.h - how many bytes to keep in flight to a member.
 *
 * The window is what the link carries in half a request timeout. So little is
 * lost with a connection or a leader, and no request waits for long behind the
 * others. The window starts small, and follows the time that requests take to
 * arrive. Appends and snapshots each have one. */

#ifndef CORE_PACE_H
#define CORE_PACE_H

#include "core/core.h"

/* The first and least window. */
#define PACE_LEAST_BYTES (UINT64_C(64) << 10)

/* A zeroed structure is valid. */
struct pace {
	uint64_t extra_bytes; /* The window, beyond the least one. */
	/* For pace_rate(). */
	uint64_t since_ms;
	uint64_t arrived_ms;
	uint64_t arrived_bytes; /* Between these two times. */
};

uint64_t pace_window_bytes(const struct pace *p);

/* The size of one request, up to `most`. Several fit into the window. */
uint64_t pace_request_bytes(const struct pace *p, uint64_t most);

struct pace_arrival {
	uint64_t bytes;
	uint64_t inflight_bytes; /* When it was sent, with its own. */
	uint64_t sent_ms;
};

/* A request has arrived. */
void pace_note(struct pace *p, const struct core_settings *settings,
	       struct pace_arrival a, uint64_t now_ms);

/* Bytes per second that have lately arrived. */
uint64_t pace_rate(const struct pace *p, uint64_t now_ms);

#endif /* CORE_PACE_H */
