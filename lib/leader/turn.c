/* turn.c - small requests are fast beside large ones. */

#include "leader/turn.h"

#include <assert.h>

/* Requests up to this size count as small. */
#define SMALL_BYTES (16U << 10)

/* How long to remember that there were concurrent small and large requests.
 * Some clients append an entry only every few seconds, and should be fast,
 * too. */
#define SHARED_US 10000000

/* The longest time that a large request waits for its turn. */
#define WAIT_US 100000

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
