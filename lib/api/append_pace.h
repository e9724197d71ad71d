/* append_pace.h - when append requests are proposed. Pure. */

#ifndef API_APPEND_PACE_H
#define API_APPEND_PACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* ---- requests wait a moment for others ---- */

/* Many clients send their next request as soon as they have an answer. If the
 * first of these requests were proposed alone, the others would have to wait
 * while all disks sync. So the first few wait a moment for the rest. If there
 * was only one request at a time recently, it does not wait. */

/* All members 0 is a valid start. */
struct gather {
	/* Requests wait until then; the caller sets 0 when they do not wait. */
	uint64_t until_us;
	uint64_t took_us;  /* Average time from a proposal to its answers. */
	uint64_t since_us; /* When this window began. */
	size_t most;       /* The most requests at one time in this window... */
	size_t most_before; /* ...and in the one before it. */
};

/* Whether `pending` requests, at least one, must wait for others. `under_way`
 * requests are proposed but not answered. Call this again at until_us, or when
 * another request has come. */
bool gather_holds(struct gather *g, size_t pending, size_t under_way,
		  uint64_t now_us);

/* Note that a request was answered `took_us` after it was proposed. */
void gather_note(struct gather *g, uint64_t took_us);

/* ---- small requests are fast beside large ones ---- */

/* A request with thousands of entries keeps all members busy for milliseconds,
 * and a request after it has to wait. So if there are large and small requests
 * at the same time, the reply to a large one tells how large the next one
 * should be. If a client ignores this, its next large request has to wait as
 * long as the last one took. */

/* While others append single entries, a request should have at most this many
 * bytes of lines: it then delays them by little more than a sync. */
#define TURN_BYTES (64U << 10)

/* All members 0 is a valid start. */
struct turn {
	size_t small; /* Present requests with few entries... */
	size_t large; /* ...and with more. */
	bool have_met;
	uint64_t met_us;   /* When there were last both kinds. */
	uint64_t began_us; /* When the last request over TURN_BYTES began. */
	/* The next one waits until then; TURN_ANSWER: until the last one is
	 * answered. */
	uint64_t until_us;
};

#define TURN_ANSWER UINT64_MAX

/* A request has come whose lines have `bytes` bytes; and it was answered. */
void turn_enter(struct turn *t, size_t bytes, uint64_t now_us);
void turn_leave(struct turn *t, size_t bytes, uint64_t now_us);

/* Whether there were recently small and large requests at the same time. */
bool turn_is_shared(const struct turn *t, uint64_t now_us);

/* Whether a request over TURN_BYTES may begin now. If so, it counts as
 * begun. */
bool turn_takes(struct turn *t, uint64_t now_us);

#endif /* API_APPEND_PACE_H */
