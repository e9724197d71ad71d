/* turn.h - small requests are fast beside large ones.
 *
 * A request with thousands of entries keeps all members busy for milliseconds,
 * and a request after it has to wait. So if there are large and small requests
 * at the same time, the reply to a large one says how large the next one should
 * be. If a client ignores this, its next large request has to wait as long as
 * the last one took. */

#ifndef LEADER_TURN_H
#define LEADER_TURN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* While others append single entries, a request should have at most this many
 * bytes of lines: it then delays them by little more than a sync. */
#define TURN_BYTES (64U << 10)

/* Initialize with zeros. */
struct turn {
	size_t small; /* Current requests with few entries. */
	size_t large; /* Current requests with many entries. */
	bool have_met;
	uint64_t met_us;   /* When there were last both kinds. */
	uint64_t began_us; /* When the last request over TURN_BYTES began. */
	/* The next request over TURN_BYTES waits until then; TURN_ANSWER: until
	 * the last one is answered. */
	uint64_t until_us;
};

#define TURN_ANSWER UINT64_MAX

/* Call these when a request with `bytes` bytes of lines arrives, and when it is
 * answered. */
void turn_enter(struct turn *t, size_t bytes, uint64_t now_us);
void turn_leave(struct turn *t, size_t bytes, uint64_t now_us);

/* Whether there were recently small and large requests at the same time. */
bool turn_is_shared(const struct turn *t, uint64_t now_us);

/* Whether a request over TURN_BYTES may begin now. If so, it counts as
 * begun. */
bool turn_takes(struct turn *t, uint64_t now_us);

#endif /* LEADER_TURN_H */
