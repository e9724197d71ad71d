/* turn.h - small requests are fast beside large ones.
 *
 * A request with thousands of entries keeps all members busy for milliseconds,
 * and a request after it has to wait. So if there are large and small requests
 * at the same time, the reply to a large one says how large the next one should
 * be. If a client ignores this, its next large request has to wait as long as
 * the last one took.
 *
 * The limit follows from measured times. A large request may take a few times
 * as long as the clients of small requests need for one by themselves: its
 * usual latency, and the pause before the next one. So the limit is
 *
 * - low beside a client that appends all the time, if the members are close;
 * - high beside a consumer, which pauses between its writes;
 * - high if the members are far apart, as the round trip outweighs the size;
 * - low on a narrow link, where the size outweighs everything else. */

#ifndef MEMBER_LEADER_TURN_H
#define MEMBER_LEADER_TURN_H

#include <stddef.h>
#include <stdint.h>

/* The lowest limit, in bytes of lines. A request of this size delays others by
 * little more than a sync. */
#define TURN_BYTES (64U << 10)

/* Initialize with zeros. */
struct turn {
	size_t small; /* Current requests with few entries. */
	size_t large; /* Current requests with many entries. */
	bool have_met;
	uint64_t met_us;   /* When there were last both kinds. */
	uint64_t began_us; /* When the last request over the limit began. */
	/* The next request over the limit waits until then; TURN_ANSWER: until
	 * the last one is answered. */
	uint64_t until_us;
	/* The size of a request that would take as long as it may. */
	uint64_t fitting_bytes;
	/* The lowest recent latency of a small request, and when it was
	 * measured; 0: not known. */
	uint64_t usual_us;
	uint64_t usual_at_us;
	/* When the last large request was applied. Since then, `applied` small
	 * ones were, and for `idle_us` there was none. */
	uint64_t large_at_us;
	uint64_t applied;
	uint64_t idle_us;
	uint64_t counted_us; /* `idle_us` is counted up to this time. */
	uint64_t pause_us;   /* The idle time for each small request. */
};

#define TURN_ANSWER UINT64_MAX

/* Call these when a request with `bytes` bytes of lines arrives, and when it is
 * answered. */
void turn_enter(struct turn *t, size_t bytes, uint64_t now_us);
void turn_leave(struct turn *t, size_t bytes, uint64_t now_us);

/* Call this when the entries of a request are applied, `took_us` after they
 * were proposed. */
void turn_note(struct turn *t, size_t bytes, uint64_t took_us, uint64_t now_us);

/* Whether there were recently small and large requests at the same time. */
bool turn_is_shared(const struct turn *t, uint64_t now_us);

/* The most bytes of lines that a request should have while turn_is_shared(). */
uint64_t turn_limit(const struct turn *t);

/* Whether a request with `bytes` bytes of lines may begin now. If so, it counts
 * as begun. */
bool turn_takes(struct turn *t, size_t bytes, uint64_t now_us);

#endif /* MEMBER_LEADER_TURN_H */
