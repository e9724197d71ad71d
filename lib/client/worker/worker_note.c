/* worker_note.c - tell the members that the group's jobs succeed.
 *
 * A job that succeeds leaves no key, and a position also moves if jobs fail. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "client/worker/worker.h"

static void
write_note(struct worker *w)
{
	struct worker_successes *const s = &w->successes;
	char key[KEY_CALLS_BYTES], ago[24];
	struct rk_error ignored;

	snprintf(key, sizeof key, KEY_ATTEMPTS "%s" KEY_SUCCEEDED,
		 w->group.name);
	snprintf(ago, sizeof ago, "%" PRIu64, clock_boot_ms() - s->began_ms);
	/* The work must go on without the note, as when no key can be added. */
	(void)!key_calls_put(w->client, key, worker_fence(w),
			     (struct rk_data){ago, strlen(ago)}, NULL,
			     &ignored);
	s->noted_ms = clock_boot_ms();
	s->noted_after = s->after;
}

void
worker_note_success(struct worker *w)
{
	const struct worker_successes *const s = &w->successes;

	if (s->last_ms != 0 &&
	    (s->noted_ms == 0 || s->last_ms >= s->noted_ms + SUCCEEDED_MS))
		write_note(w);
}

void
worker_note_recovery(struct worker *w)
{
	const struct job_mirror *const keys = &w->retries.keys;
	rk_index newest = 0;

	for (size_t i = 0; i < keys->count; i++) {
		if (keys->rows[i].index > newest)
			newest = keys->rows[i].index;
	}
	if (newest > w->successes.noted_after && newest <= w->successes.after)
		write_note(w);
}
