/* past.c - the past runs of a job, as its records tell them. */

#include "once/past.h"

#include <string.h>

#include "base/mem.h"
#include "shared/hold.h"

/* A run begins at its slot, but by another clock. A slot that is later than the
 * last start by more than this has had no start. */
#define SLOT_SLACK_MS 30000

const char *
past_state_name(enum past_state state)
{
	static const char *const names[] = {
		[PAST_RUNNING] = "running", [PAST_DONE] = "done",
		[PAST_FAILED] = "failed",   [PAST_ABANDONED] = "abandoned",
		[PAST_LOST] = "lost",       [PAST_MISSED] = "missed",
		[PAST_SKIPPED] = "skipped", [PAST_OVERLAPPED] = "overlapped",
	};

	return names[state];
}

static struct past_run *
add_row(struct past_runs *runs, const struct past_job *job,
	const struct run_record *r, enum past_state state, uint64_t began_ms)
{
	runs->rows = mem_grow(runs->rows, &runs->cap, runs->count + 1,
			      sizeof *runs->rows);
	runs->rows[runs->count] = (struct past_run){.run = r->index,
						    .job = job->number,
						    .began_ms = began_ms,
						    .state = state};
	return &runs->rows[runs->count++];
}

/* ---- runs ---- */

static bool
begins_run(const struct run_record *last, const struct run_record *r)
{
	if (r->state != RUN_BEGAN || last->state != RUN_BEGAN)
		return r->state == RUN_BEGAN;
	if (run_record_began_ms(r) != run_record_began_ms(last) ||
	    r->try != last->try || strcmp(r->host, last->host) != 0)
		return true;
	/* A host may repeat a lost run with the same record. Without a
	 * schedule, only a new period rewrites that of a running job. */
	return r->cron[0] == '\0' && r->every_ms == last->every_ms &&
	       r->grace_ms == last->grace_ms;
}

/* The first record that is known may be a rewritten or an ended one. */
static void
open_run(struct past_runs *runs, struct past_job *job,
	 const struct run_record *r)
{
	const bool is_start = r->state == RUN_BEGAN &&
			      (job->last.state != RUN_NONE || r->try > 1);
	struct past_run *const row =
		add_row(runs, job, r, PAST_RUNNING,
			is_start ? r->changed_ms : run_record_began_ms(r));

	memcpy(row->host, r->host, sizeof row->host);
	row->attempt = r->try;
	row->is_forced = r->forced_ms != 0;
	job->open = runs->count;
}

/* `r` is no longer that of a run that has begun. Records of 0.11.0 have no
 * duration. */
static void
end_run(struct past_run *row, const struct run_record *r)
{
	const uint64_t end_ms = r->state == RUN_DONE ? r->ok_ms : r->changed_ms;

	if (!run_record_has_run(r) ||
	    (r->state == RUN_ABANDONED && r->status == CMD_STATUS_LOST &&
	     r->took_ms == 0)) {
		row->state = PAST_LOST;
		return;
	}
	row->state = r->state == RUN_DONE     ? PAST_DONE
		     : r->state == RUN_FAILED ? PAST_FAILED
					      : PAST_ABANDONED;
	row->status = r->status;
	row->took_ms = r->took_ms;
	if (r->took_ms == 0 && row->run != r->index)
		row->took_ms =
			end_ms > row->began_ms ? end_ms - row->began_ms : 1;
}

/* ---- slots without a run ---- */

static uint64_t
last_missed_ms(const struct run_record *r)
{
	return r->missed_ms > r->unreported_ms ? r->missed_ms
					       : r->unreported_ms;
}

/* While a job is not called, each report of it extends the same row. */
static void
add_missed(struct past_runs *runs, struct past_job *job,
	   const struct run_record *r)
{
	const uint64_t until_ms = last_missed_ms(r);
	uint64_t from_ms = job->last.due_ms;

	if (until_ms <= last_missed_ms(&job->last))
		return;
	if (from_ms == 0)
		from_ms = r->unreported_ms != 0 ? r->unreported_from_ms
						: r->due_ms;
	if (from_ms == 0 || from_ms > until_ms)
		from_ms = until_ms;
	if (job->missed == 0 ||
	    runs->rows[job->missed - 1].began_ms != from_ms) {
		add_row(runs, job, r, PAST_MISSED, from_ms);
		job->missed = runs->count;
	}
	runs->rows[job->missed - 1].until_ms = until_ms;
}

static void
add_slot(struct past_runs *runs, const struct past_job *job,
	 const struct run_record *r)
{
	const struct run_record *const last = &job->last;
	/* A job that gets a schedule counts its last run as a slot. */
	const uint64_t known_ms =
		last->cron[0] != '\0' ? last->slot_ms
				      : run_record_began_ms(r) + SLOT_SLACK_MS;
	struct past_run *row;

	if (r->slot_ms <= known_ms)
		return;
	row = add_row(runs, job, r,
		      r->slot_ms < r->paused_ms ? PAST_SKIPPED
						: PAST_OVERLAPPED,
		      r->slot_ms);
	if (row->state == PAST_OVERLAPPED)
		memcpy(row->host, r->host, sizeof row->host);
}

void
past_add(struct past_runs *runs, struct past_job *job,
	 const struct run_record *r)
{
	const bool begins = begins_run(&job->last, r);

	add_missed(runs, job, r);
	if (begins && job->open != 0)
		runs->rows[job->open - 1].state = PAST_LOST;
	if (begins || (job->last.state == RUN_NONE && run_record_has_run(r)))
		open_run(runs, job, r);
	if (r->state != RUN_BEGAN && job->open != 0) {
		end_run(&runs->rows[job->open - 1], r);
		job->open = 0;
	}
	if (!begins || job->last.state == RUN_NONE)
		add_slot(runs, job, r);
	job->last = *r;
}
