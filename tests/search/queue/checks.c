/* checks.c - the promises of a queue, tested against what really happened. */

#include "world.h"

static enum job_state
state_of(const struct world *w, const struct job *j)
{
	return queue_view_state(&w->group.view, j->index);
}

static bool
has_ended(enum job_state state)
{
	return state >= JOB_STATE_FAILED && state != JOB_STATE_UNREAD;
}

/* Any member may tell a job's state after any entry. */
void
checks_state(struct world *w, struct job *j)
{
	const enum job_state state = state_of(w, j);
	const bool is_cancelled =
		state == JOB_STATE_CANCELLED || state == JOB_STATE_CANCELLING;

	world_need(w, state != JOB_STATE_DONE || j->has_succeeded, j,
		   "a job that is done has succeeded");
	/* A forced cut may take the data of a job before its failed key. */
	world_need(w, !is_cancelled || j->may_be_cancelled || j->may_be_skipped,
		   j, "only a user cancels a job");
	world_need(w,
		   !j->is_cancelled || state == JOB_STATE_CANCELLED ||
			   state >= JOB_STATE_UNKNOWN,
		   j, "a cancelled job does not come back");
	world_need(w, j->put_backs <= j->retries, j,
		   "a retry puts a job back once");
	/* The deletion of a failed key may cross a retry, and an erasure may
	 * cross a claim. So only the record is final. */
	if (state == JOB_STATE_CANCELLED && !j->is_cancelled &&
	    group_row(w, j).state == RECORD_CANCELLED) {
		j->is_cancelled = true;
		w->tallies[TALLY_CANCELS]++;
	}
}

/* ---- steps ---- */

static void
check_grant(struct world *w, const struct queue_take *take,
	    const struct queue_head *h)
{
	size_t count = 0, bytes = 0;

	for (const struct job *j = w->jobs; j < w->jobs + w->job_count; j++) {
		const struct job_range *const r = queue_head_find(h, j->index);

		if (r != nullptr && r->worker == take->lease) {
			count++;
			bytes += j->bytes;
		}
	}
	world_need(w, !w->group.view.is_paused, nullptr,
		   "a paused group grants nothing");
	world_need(w, count > 0 && count <= take->most, nullptr,
		   "a claim has a job, and no more than its take asks for");
	world_need(w, count == 1 || bytes <= QUEUE_CLAIM_BYTES, nullptr,
		   "only a claim of one job exceeds the limit of bytes");
}

void
checks_plan(struct world *w, const struct queue_input *in,
	    const struct queue_plan *p)
{
	size_t bytes = 0;

	for (size_t i = 0; i < in->take_count; i++) {
		if (in->takes[i]->is_granted)
			check_grant(w, in->takes[i], &p->head);
		w->tallies[TALLY_SKIPS] += in->takes[i]->has_skipped;
	}
	for (size_t i = 0; i < p->write_count; i++) {
		const struct queue_write *const write = &p->writes[i];
		const struct job *const j = group_job(w, write->index);

		if (j != nullptr && write->kind >= WRITE_FAILED &&
		    write->kind <= WRITE_COPY_FAILED)
			bytes += j->bytes;
	}
	w->tallies[TALLY_LARGE_BATCHES] += bytes >= QUEUE_CLAIM_BYTES;
}

/* ---- runs ---- */

void
checks_start(struct world *w, struct job *j)
{
	const unsigned tries =
		w->options.tries != 0 ? (unsigned)w->options.tries : 2;
	const unsigned rounds = 1 + j->put_backs + j->fresh_starts;
	const unsigned runs = tries + QUEUE_LOST_MOST + QUEUE_STOPPED_MOST;

	world_need(w, !j->is_cancelled, j, "no job starts after its cancel");
	world_need(w, !j->is_confirmed, j,
		   "no job starts after its success was confirmed");
	world_need(w, !j->has_succeeded || j->losses > 0, j,
		   "a job succeeds twice only if a worker was lost");
	world_need(w, j->failures < tries * rounds + j->losses, j,
		   "a job has no more than its tries");
	world_need(w, ++j->runs <= runs * rounds, j, "runs are bounded");
	world_need(w,
		   w->scene != SCENE_ALONE || w->worker_count > 1 ||
			   j->index >= w->last_started,
		   j, "a single worker keeps the order");
	w->last_started = j->index;
	w->tallies[TALLY_RUNS]++;
}

static void
check_holders(const struct world *w)
{
	bool is_held[JOBS_MOST] = {false};

	for (const struct worker *k = w->workers;
	     k < w->workers + w->worker_count; k++) {
		if (!k->is_alive || w->now >= k->deadline)
			continue;
		for (size_t i = k->running; i < k->claim.count; i++) {
			const struct job *const j = k->claim.jobs[i].job;

			world_need(w, !is_held[j - w->jobs], j,
				   "no two live workers hold one job");
			is_held[j - w->jobs] = true;
		}
	}
}

bool
checks_have_all_ended(const struct world *w)
{
	for (size_t i = w->job_count; i-- > 0;) {
		if (!has_ended(state_of(w, &w->jobs[i])))
			return false;
	}
	return true;
}

void
checks_tick(struct world *w)
{
	const struct group *const g = &w->group;

	for (unsigned i = 0; i < 2 && w->job_count > 0; i++)
		checks_state(
			w,
			&w->jobs[world_pick(w, 0, (unsigned)w->job_count - 1)]);
	check_holders(w);
	world_need(w, g->has_forced_cut || !queue_view_is_lost(&g->view),
		   nullptr, "only a forced cut loses jobs");
	world_need(w,
		   !queue_view_is_drained(&g->view) || checks_have_all_ended(w),
		   nullptr, "all jobs of a drained group have ended");
}

/* ---- the end ---- */

static void
check_keys(const struct world *w, const struct job *j)
{
	const enum job_state state = state_of(w, j);
	const struct job_row row = group_row(w, j);

	world_need(w, (row.failed != 0) == (state == JOB_STATE_FAILED), j,
		   "the failed keys are those of the failed jobs");
	world_need(w,
		   row.failed == 0 || j->failed_data == j->data ||
			   j->failed_data == j->rewritten_data,
		   j, "a failed key has its job's data");
	world_need(w, state < JOB_STATE_DONE || row.record == 0, j,
		   "only failed and cancelled jobs keep a record");
	/* A leader may have fallen after the first entry of a retry. */
	world_need(w,
		   row.copy == 0 || row.state == RECORD_FAILED ||
			   row.state == RECORD_UNREADABLE,
		   j, "a job that has ended keeps no copy");
}

void
checks_end(struct world *w)
{
	unsigned wronged = 0;

	for (struct job *j = w->jobs; j < w->jobs + w->job_count; j++) {
		const bool is_failed = state_of(w, j) == JOB_STATE_FAILED;

		checks_state(w, j);
		check_keys(w, j);
		world_need(w,
			   j->has_succeeded || is_failed ||
				   j->may_be_cancelled || j->may_be_skipped,
			   j, "no job is lost");
		wronged += is_failed && j->kind == JOB_GOOD;
		world_need(w,
			   w->scene != SCENE_POISON || j->kind == JOB_POISON ||
				   group_row(w, j).counts.lost <
					   QUEUE_LOST_MOST,
			   j, "a poison job takes no other with it");
	}
	/* Without a number of tries, a team's first job gets no second one. */
	world_need(w,
		   w->scene != SCENE_BROKEN ||
			   wronged <= (w->options.tries == 0 ? 1 : 0),
		   nullptr, "a broken host sets no good job aside");
}
