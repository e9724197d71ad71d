/* append_pace.c - when append requests are proposed. */

#include <assert.h>

#include "api/append_pace.h"

/* ---- requests wait a moment for others ---- */

/* Requests wait at most this long, and not longer than an answer takes. */
#define HOLD_US 1000

/* The number of requests at one time is remembered for one to three of these
 * windows. */
#define WINDOW_US 5000

static size_t
at_once(struct gather *g, size_t now, uint64_t now_us)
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
gather_holds(struct gather *g, size_t pending, size_t under_way,
	     uint64_t now_us)
{
	size_t others = at_once(g, pending + under_way, now_us) - 1;

	if (g->until_us == 0)
		g->until_us =
			now_us + (g->took_us < HOLD_US ? g->took_us : HOLD_US);
	/* Do not wait for all of them: the last ones may be late or never
	 * come. */
	return 4 * pending < 3 * others && now_us < g->until_us;
}

void
gather_note(struct gather *g, uint64_t took_us)
{
	g->took_us = (7 * g->took_us + took_us) / 8;
}

/* ---- small requests are fast beside large ones ---- */

/* Requests up to this size count as small. */
#define SMALL_BYTES (16U << 10)

/* How long to remember that there were small and large requests at the same
 * time. Some clients append an entry only every few seconds, and should be
 * fast, too. */
#define SHARED_US 10000000

/* The longest time that a large request waits for its turn. */
#define WAIT_US 100000

static void
note_meeting(struct turn *t, uint64_t now_us)
{
	if (t->small == 0 || t->large == 0)
		return;
	t->have_met = true;
	t->met_us = now_us;
}

void
turn_enter(struct turn *t, size_t bytes, uint64_t now_us)
{
	if (bytes > SMALL_BYTES)
		t->large++;
	else
		t->small++;
	note_meeting(t, now_us);
}

void
turn_leave(struct turn *t, size_t bytes, uint64_t now_us)
{
	uint64_t took_us = now_us - t->began_us;

	assert(bytes > SMALL_BYTES ? t->large : t->small);
	if (bytes > SMALL_BYTES)
		t->large--;
	else
		t->small--;
	if (bytes > TURN_BYTES && t->until_us == TURN_ANSWER)
		t->until_us = now_us + (took_us < WAIT_US ? took_us : WAIT_US);
}

bool
turn_is_shared(const struct turn *t, uint64_t now_us)
{
	return t->have_met && now_us - t->met_us < SHARED_US;
}

bool
turn_takes(struct turn *t, uint64_t now_us)
{
	if (turn_is_shared(t, now_us) && now_us < t->until_us)
		return false;
	t->began_us = now_us;
	t->until_us = TURN_ANSWER;
	return true;
}
