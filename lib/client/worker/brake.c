/* brake.c - keep a broken host from failing most jobs of its group. */

#include "client/worker/brake.h"

#include <string.h>

/* A worker is failing after so many failures in a row, or after one if it has
 * never succeeded. */
#define FAILURES 2

/* The pause of the worker that has set the mark doubles so often, up to 2 s. */
#define PAUSE_MS  125U
#define DOUBLINGS 4

/* So many failures, with their pauses, take 4 to 10 s. A worker that stays in
 * one range or job for as long has no slot to offer. */
#define BUSY_FAILURES 6

/* While no other team is there to read it, a worker writes a mark at most so
 * often. Jobs that fail and succeed in turn would each cost two leases. */
#define ALONE_MARK_MS 1000

bool
brake_is_failing(const struct brake *b)
{
	return b->failures >= (b->has_succeeded ? FAILURES : 1);
}

void
brake_note_success(struct brake *b)
{
	/* A mark that was never written need not be taken back. */
	b->is_untold = (b->is_untold && !brake_is_failing(b)) || b->is_marked ||
		       b->mark != 0;
	b->has_succeeded = true;
	b->failures = 0;
	b->mark = 0;
}

void
brake_note_failure(struct brake *b, bool is_repeat, uint64_t now_ms)
{
	const bool was_failing = brake_is_failing(b);

	b->failures += is_repeat ? FAILURES : 1;
	b->failed_ms = now_ms;
	b->busy_failures++;
	/* Write the mark again if a teammate's lease has replaced it, as that
	 * teammate may get no further job. Beside a sound team, each new mark
	 * keeps the teammates waiting. */
	b->is_untold |= brake_is_failing(b) &&
			(!was_failing || b->mark == 0 || b->has_sound);
}

bool
brake_must_tell(const struct brake *b, uint64_t now_ms)
{
	return b->is_untold && (b->has_others || !brake_is_failing(b) ||
				now_ms >= b->next_mark_ms);
}

void
brake_note_lease(struct brake *b, rk_index lease, uint64_t now_ms)
{
	b->is_untold = false;
	b->lease = lease;
	b->is_marked = brake_is_failing(b);
	b->mark = b->is_marked ? lease : 0;
	if (b->is_marked)
		b->next_mark_ms = now_ms + ALONE_MARK_MS;
}

/* NULL: the team has no worker. */
static const struct group_worker *
newest_of(const struct group_workers *workers, const char *team)
{
	size_t i = workers->count;

	while (i-- > 0) {
		if (strcmp(workers->rows[i].team, team) == 0)
			return &workers->rows[i];
	}
	return NULL;
}

void
brake_note_workers(struct brake *b, const struct group_workers *workers,
		   const char *team, uint64_t now_ms)
{
	const struct group_worker *own = newest_of(workers, team);
	const rk_index mark = own != NULL && own->is_failing ? own->lease : 0;
	bool has_free_slot = false;
	rk_index busy_with = 0;
	size_t i = workers->count;

	if (mark != b->mark)
		b->mark_ms = now_ms;
	b->mark = mark;
	b->has_others = b->has_sound = false;
	while (i-- > 0) {
		const struct group_worker *w = &workers->rows[i];

		/* A worker without a team never says that it is failing. */
		if (w->team[0] == '\0' || strcmp(w->team, team) == 0)
			continue;
		b->has_others = true;
		if (newest_of(workers, w->team)->is_failing)
			continue;
		b->has_sound = true;
		has_free_slot |= w->busy_with == 0;
		busy_with += w->busy_with;
	}
	if (has_free_slot || busy_with != b->busy_with)
		b->busy_failures = 0;
	b->busy_with = busy_with;
}

bool
brake_yields(const struct brake *b)
{
	return b->has_others && (b->mark != 0 || b->failures >= FAILURES);
}

bool
brake_skips(const struct brake *b, bool is_own_team)
{
	return brake_yields(b) && (is_own_team || b->has_sound);
}

uint64_t
brake_until_ms(const struct brake *b)
{
	if (!b->has_sound || b->mark == 0 || b->failures == 0 ||
	    b->busy_failures >= BUSY_FAILURES)
		return 0;
	if (b->mark != b->lease)
		return b->mark_ms + BRAKE_MARK_MS;
	return b->failed_ms +
	       (PAUSE_MS << (b->failures > DOUBLINGS ? DOUBLINGS
						     : b->failures - 1));
}
