/* worker_brake.c - slow a worker down whose jobs all fail.
 *
 * Jobs fail at once on a host that lacks a mount or a tool, so that host would
 * take most of them. While another team may be sound, a failing worker lets it
 * claim many jobs for each of its own. Time alone would not do: it is too short
 * for slow jobs, and a few bad ones among quick jobs would idle a sound worker.
 *
 * Without such a team the jobs may be at fault, and the group must still get
 * through them. So the pause grows slowly. */

#include <inttypes.h>

#include "base/clock.h"
#include "worker/worker.h"

/* A worker that has done a job is failing after so many failures in a row; a
 * new one after the first. */
#define FAILURES 5

/* The jobs that others claim meanwhile, unless that takes longer than this. The
 * time grows fourfold with each further failure. */
#define OTHERS_JOBS 20
#define OTHERS_MS   30000

/* From this failure in a row on, each is followed by as many milliseconds. */
#define PAUSE_FAILURES 10
#define PAUSE_MOST_MS  1000

/* A longer wait is reported. */
#define TELL_MS 2000

/* The pause between two looks at the others: a part of the time so far. */
#define LOOK_LEAST_MS 20
#define LOOK_PART     4

static uint64_t
threshold(const struct worker_brake *b)
{
	return b->has_succeeded ? FAILURES : 1;
}

bool
worker_is_failing(const struct worker *w)
{
	return w->brake.failures >= threshold(&w->brake);
}

void
worker_note_outcome(struct worker *w, bool has_succeeded)
{
	struct worker_brake *b = &w->brake;

	b->has_succeeded |= has_succeeded;
	b->failures = has_succeeded ? 0 : b->failures + 1;
	b->is_on = worker_is_failing(w);
	if (!b->is_on)
		return;
	b->since_ms = clock_boot_ms();
	b->has_told = false;
	b->from = 0;
	b->left = OTHERS_JOBS * w->options.batch;
	if (b->failures == threshold(b))
		w->listed_ms = 0;
}

static uint64_t
pause_ms(const struct worker_brake *b)
{
	if (b->failures < PAUSE_FAILURES)
		return 0;
	return b->failures < PAUSE_MOST_MS ? b->failures : PAUSE_MOST_MS;
}

static uint64_t
patience_ms(const struct worker_brake *b)
{
	const uint64_t more = b->failures - threshold(b);

	return (uint64_t)OTHERS_MS << (2 * (more < 10 ? more : 10));
}

/* Count the jobs that were claimed since the last look. */
static enum rk_code
count_claimed(struct worker *w, struct rk_error *err)
{
	const rk_index next = w->group.position.next;
	struct worker_brake *b = &w->brake;
	const bool had_skipped = w->claim.has_skipped;
	enum rk_code rc;

	if (b->from == 0)
		b->from = next;
	if (b->from >= next)
		return RK_OK;
	rc = worker_fetch_range(
		w, (struct position_range){b->from, next - 1, 0}, b->left, err);
	/* These jobs are those of others, so they may be forgotten. */
	w->claim.has_skipped = had_skipped;
	w->claim.is_prefetched = false;
	b->from = next;
	b->left -= rc == RK_ABSENT ? b->left : w->queue.count;
	return rc == RK_ABSENT ? RK_OK : rc;
}

enum rk_code
worker_check_brake(struct worker *w, uint64_t *wait_ms, struct rk_error *err)
{
	struct worker_brake *b = &w->brake;
	const uint64_t age_ms = clock_boot_ms() - b->since_ms;

	if (age_ms < pause_ms(b)) {
		*wait_ms = pause_ms(b) - age_ms;
		return RK_OK;
	}
	*wait_ms = LOOK_LEAST_MS + age_ms / LOOK_PART;
	if (worker_list(w, w->workers.has_sound ? 0 : WORKER_WAIT_MS / 10,
			err) ||
	    (w->workers.has_sound && count_claimed(w, err)))
		return err->code;
	b->is_on =
		w->workers.has_sound && b->left > 0 && age_ms < patience_ms(b);
	if (b->is_on && !b->has_told && age_ms >= TELL_MS) {
		b->has_told = true;
		worker_notice(
			w, false,
			"the last jobs of this worker failed, so it leaves the "
			"next ones to other workers for up to %" PRIu64 " s",
			patience_ms(b) / 1000);
	}
	return RK_OK;
}
