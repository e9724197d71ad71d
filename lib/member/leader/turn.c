/* turn.c - small requests are fast beside large ones. */

#include "member/leader/turn.h"

#include <assert.h>

/* Requests up to this size count as small. */
#define SMALL_BYTES (16U << 10)

/* How long to remember that there were concurrent small and large requests.
 * Some clients append an entry only every few seconds, and should be fast,
 * too. */
#define SHARED_US 10000000

/* The longest time that a large request waits for its turn. */
#define WAIT_US 100000

/* A large request may take this many times the latency and the pause of a small
 * one. */
#define SLOWDOWN 4

/* Longer pauses count as this long, so that rare requests are fast, too. */
#define PAUSE_US 25000

/* The first step of a measured pause that grows from zero. */
#define PAUSE_STEP_US 100

/* Bring `idle_us` up to date. Call this before `small` changes. */
static void
count_idle_time(struct turn *t, uint64_t now_us)
{
	if (t->small == 0)
		t->idle_us += now_us - t->counted_us;
	t->counted_us = now_us;
}

static void
note_mixed_load(struct turn *t, uint64_t now_us)
{
	if (t->small == 0 || t->large == 0)
		return;
	t->have_met = true;
	t->met_us = now_us;
}

void
turn_enter(struct turn *t, size_t bytes, uint64_t now_us)
{
	count_idle_time(t, now_us);
	if (bytes > SMALL_BYTES)
		t->large++;
	else
		t->small++;
	note_mixed_load(t, now_us);
}

void
turn_leave(struct turn *t, size_t bytes, uint64_t now_us)
{
	uint64_t took_us = now_us - t->began_us;

	assert(bytes > SMALL_BYTES ? t->large : t->small);
	count_idle_time(t, now_us);
	if (bytes > SMALL_BYTES)
		t->large--;
	else
		t->small--;
	if (bytes > TURN_BYTES && t->until_us == TURN_ANSWER)
		t->until_us = now_us + (took_us < WAIT_US ? took_us : WAIT_US);
}

/* A faster request lowers the usual latency at once. A slower one replaces an
 * old value, unless it has waited behind a large request: large requests would
 * then raise their own limit. */
static void
note_small(struct turn *t, uint64_t took_us, uint64_t now_us)
{
	const bool is_old =
		t->usual_us == 0 || now_us - t->usual_at_us >= SHARED_US;
	const bool has_waited = now_us - t->large_at_us < took_us;

	t->applied++;
	if (took_us <= t->usual_us || (is_old && !has_waited)) {
		t->usual_us = took_us;
		t->usual_at_us = now_us;
	}
}

/* End the interval since the last large request, and update `pause_us`. It
 * falls at once, but only doubles in each interval: a busy host can stall a
 * client that never pauses for several intervals in a row. */
static void
measure_pause(struct turn *t, uint64_t now_us)
{
	uint64_t most_us = 2 * t->pause_us + PAUSE_STEP_US;

	if (most_us > PAUSE_US)
		most_us = PAUSE_US;
	count_idle_time(t, now_us);
	t->pause_us = t->idle_us / (t->applied > 0 ? t->applied : 1);
	if (t->pause_us > most_us)
		t->pause_us = most_us;
	t->large_at_us = now_us;
	t->applied = 0;
	t->idle_us = 0;
}

/* Scale the size of this request to the time that it may take. A request that
 * was in time never lowers the limit: it may be the short rest of a batch,
 * whose time is mostly the round trip. */
static void
note_large(struct turn *t, size_t bytes, uint64_t took_us, uint64_t now_us)
{
	uint64_t goal_us, fitting;

	measure_pause(t, now_us);
	goal_us = SLOWDOWN * (t->usual_us + t->pause_us);
	fitting = bytes * goal_us / (took_us > 0 ? took_us : 1);
	if (took_us > goal_us || fitting > t->fitting_bytes)
		t->fitting_bytes = fitting;
}

void
turn_note(struct turn *t, size_t bytes, uint64_t took_us, uint64_t now_us)
{
	if (bytes > SMALL_BYTES)
		note_large(t, bytes, took_us, now_us);
	else
		note_small(t, took_us, now_us);
}

bool
turn_is_shared(const struct turn *t, uint64_t now_us)
{
	return t->have_met && now_us - t->met_us < SHARED_US;
}

uint64_t
turn_limit(const struct turn *t)
{
	/* Stay at the lowest limit until twice as much fits. The pauses of a
	 * busy client jitter, and each larger request adds to its worst
	 * latencies. */
	if (t->fitting_bytes < 2 * TURN_BYTES)
		return TURN_BYTES;
	return t->fitting_bytes;
}

bool
turn_takes(struct turn *t, size_t bytes, uint64_t now_us)
{
	if (bytes <= turn_limit(t))
		return true;
	if (turn_is_shared(t, now_us) && now_us < t->until_us)
		return false;
	t->began_us = now_us;
	t->until_us = TURN_ANSWER;
	return true;
}
