/* users.c - what users do to a group. */

#include <inttypes.h>

#include "world.h"

/* Most cancels and erasures are for one of so many newest jobs. */
#define RECENT_JOBS 8

#define FAILED_KINDS  (1U << ROW_FAILED)
#define SETBACK_KINDS (1U << ROW_FAILED | 1U << ROW_WAITING)

void
users_append(struct world *w)
{
	static const enum job_kind kinds[][6] = {
		[SCENE_FAULTS] = {JOB_FLAKY, JOB_FLAKY, JOB_BAD, JOB_BAD},
		[SCENE_ALONE] = {JOB_FLAKY, JOB_FLAKY, JOB_BAD, JOB_BAD},
		[SCENE_BROKEN] = {JOB_BAD, JOB_BAD},
		[SCENE_POISON] = {JOB_POISON, JOB_FLAKY, JOB_FLAKY},
	};

	while (w->weather.has_other_keys && world_chance(w, 40))
		leader_propose(w, (struct entry){.kind = ENTRY_OTHER});
	if (!world_chance(w, w->now % 100 < 25 ? 50 : 6))
		return;
	do {
		struct entry e = {.kind = ENTRY_JOB,
				  .data = kinds[w->scene][world_pick(w, 0, 5)]};

		/* A job turns out to repeat an earlier entry. */
		if (w->weather.has_other_keys && world_chance(w, 10))
			e.kind = ENTRY_OTHER;
		leader_propose(w, e);
		leader_ride(w);
	} while (world_chance(w, 15));
}

/* ---- choosing jobs ---- */

static struct job *
pick_any(struct world *w)
{
	return &w->jobs[world_pick(w, 0, (unsigned)w->job_count - 1)];
}

static struct job *
pick_recent(struct world *w)
{
	const unsigned count = (unsigned)w->job_count;

	return &w->jobs[world_pick(
		w, count > RECENT_JOBS ? count - RECENT_JOBS : 0, count - 1)];
}

/* A job whose row is of these kinds; or any job. */
static struct job *
pick_of(struct world *w, unsigned kinds)
{
	struct job *const from = pick_any(w);
	const struct job_row *row =
		job_rows_next(&w->group.rows, from->index, kinds);

	if (row == nullptr)
		row = job_rows_next(&w->group.rows, 0, kinds);
	return row != nullptr ? group_job(w, row->job) : from;
}

/* ---- changes ---- */

/* Send a change of the job `only`; or of all, if that is null. */
static void
change(struct world *w, enum change_verb verb, unsigned kinds,
       const struct job *only)
{
	const struct request r = {.due = w->now,
				  .change = {.verb = verb,
					     .kinds = kinds,
					     .seen = w->group.view.log.last,
					     .job_count = 1,
					     .before = UINT64_MAX},
				  .job = only != nullptr ? only->index : 0};

	for (struct job *j = w->jobs; j < w->jobs + w->job_count; j++) {
		if (only != nullptr ? j != only : group_row(w, j).record == 0)
			continue;
		j->retries += verb == VERB_RETRY;
		j->may_be_cancelled |= verb == VERB_CANCEL;
	}
	world_tell(w, "a user sends a %s of job %" PRIu64,
		   verb == VERB_RETRY ? "retry"
		   : kinds != 0       ? "drop"
				      : "cancel",
		   r.job);
	world_add_request(&w->network, r);
}

static void
change_setbacks(struct world *w, enum change_verb verb)
{
	const unsigned kinds =
		world_chance(w, 70) ? FAILED_KINDS : SETBACK_KINDS;

	change(w, verb, kinds,
	       world_chance(w, 15) ? nullptr : pick_of(w, kinds));
}

/* ---- entries ---- */

static void
erase(struct world *w)
{
	struct entry e = {.kind = ENTRY_ERASE_JOB};

	if (world_chance(w, 25))
		e.kind = ENTRY_ERASE_MESSAGE;
	e.job = world_chance(w, 50) ? pick_recent(w) : pick_of(w, ROW_ANY);
	leader_propose(w, e);
}

static void
edit(struct world *w)
{
	struct entry e = {.kind = ENTRY_EDIT, .data = w->now};

	e.job = pick_of(w, FAILED_KINDS);
	e.is_deletion = world_chance(w, 50);
	leader_propose(w, e);
}

static void
toggle_pause(struct world *w)
{
	const bool is_paused = w->group.view.is_paused;

	if (world_chance(w, is_paused ? 10 : 2))
		leader_propose(w, (struct entry){.kind = ENTRY_PAUSE,
						 .is_deletion = is_paused});
}

void
users_disturb(struct world *w)
{
	const struct weather *const has = &w->weather;

	if (w->job_count == 0)
		return;
	if (world_chance(w, 5))
		change(w, VERB_CANCEL, 0,
		       world_chance(w, 80) ? pick_recent(w) : pick_any(w));
	if (world_chance(w, 7))
		change_setbacks(w, VERB_RETRY);
	if (world_chance(w, 2))
		change_setbacks(w, VERB_CANCEL);
	if (has->has_erasures && world_chance(w, 5))
		erase(w);
	if (has->has_edits && world_chance(w, 5))
		edit(w);
	if (has->has_pauses)
		toggle_pause(w);
}
