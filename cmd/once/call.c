/* call.c - cron's call of a job's line in a shared crontab. */

#include "once/call.h"

#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "once/jobs.h"
#include "once/notice.h"
#include "once/run.h"
#include "once/zone.h"
#include "records/run_due.h"

/* A waiting call looks at least so often whether its host has got the duty. */
#define LOOK_MS 5000

/* What the call does next. */
enum step {
	STEP_AGAIN,
	STEP_RUN,     /* It has the lock, and has recorded the start. */
	STEP_OVERLAP, /* Another run of this host has the lock. */
	STEP_NOT_DUE, /* This host is on duty. */
	STEP_LEAVE,   /* The run is another host's, or is paused or missed. */
	STEP_AHEAD,   /* The host's clock is. */
};

struct call {
	struct shell *shell;
	const char *name;
	struct path label; /* For messages. */
	const struct timetable *timetable;
	uint64_t slot_ms;
	struct shell_duty duty;
	struct run run;
	/* The entry of the crontab's pause, if a new record depends on that. */
	bool is_new;
	rk_index pause;
	bool is_corrected; /* The result of slot_plan(). */
};

/* Wait for a change of the key, unless the call's time is over. */
static enum step
wait_for(const struct call *c, const char *key, rk_index index)
{
	struct store *const store = &c->shell->store;
	const uint64_t now_ms = clock_wall_ms();

	if (now_ms >= store->end_ms)
		return STEP_LEAVE;
	store_wait(store, key, index,
		   store->end_ms - now_ms < LOOK_MS ? store->end_ms - now_ms
						    : LOOK_MS);
	return clock_wall_ms() < store->end_ms ? STEP_AGAIN : STEP_LEAVE;
}

/* ---- on another host ---- */

static enum step
stand_by(const struct call *c)
{
	const struct run_record *const r = &c->run.record;
	const bool has_same_slots = strcmp(r->cron, c->timetable->text) == 0;

	if (r->slot_ms >= c->slot_ms ||
	    (has_same_slots && r->due_ms > c->slot_ms))
		return STEP_LEAVE;
	if (c->duty.index == 0)
		return wait_for(c, c->shell->duty_key.text, 0);
	return wait_for(c, store_key(KEY_JOBS, c->name, "").text, r->index);
}

/* ---- on duty ---- */

static bool
is_after_grace(const struct call *c)
{
	return c->shell->minute_ms >= c->slot_ms + c->timetable->grace_ms;
}

static enum rk_code
put_record(struct call *c, struct rk_error *err)
{
	struct shell *const s = c->shell;
	const struct store_terms terms = {{
		{s->duty_key.text, c->duty.index},
		{c->is_new ? s->pause_key.text : nullptr, c->pause},
	}};

	if (store_put_record(&s->store, c->name, &c->run.record, &terms, err))
		return err->code;
	if (c->is_corrected)
		jobs_warn_corrected(s->cmd, c->label.text, &c->run.record);
	return RK_OK;
}

/* Whether cron calls the job several times for this slot, as for two lines that
 * differ only in their input, and this host has taken the slot. */
static bool
is_shared_slot(const struct call *c)
{
	const struct run_record *const r = &c->run.record;

	return r->slot_ms == c->slot_ms && c->slot_ms >= r->paused_ms &&
	       !is_after_grace(c) &&
	       strncmp(r->host, c->shell->own.host, sizeof r->host - 1) == 0 &&
	       slot_count_calls(c->timetable, c->slot_ms) > 1;
}

/* Another process has the job's lock. */
static enum rk_code
meet_holder(struct call *c, bool is_due, enum step *step, struct rk_error *err)
{
	struct shell *const s = c->shell;
	struct run_record *const r = &c->run.record;
	struct rk_key_value lock;
	struct holder holder;

	if (store_get(&s->store, c->run.key.text, &lock, err))
		return err->code;
	holder_parse(&holder, (struct rk_data){lock.data, lock.len});
	if (lock.index == 0)
		return RK_OK;
	if (holder.host.len != strlen(s->own.host) ||
	    memcmp(holder.host.data, s->own.host, holder.host.len) != 0) {
		*step = wait_for(c, c->run.key.text, lock.index);
		return RK_OK;
	}
	if (is_due) {
		slot_take(r, c->timetable, c->slot_ms);
		snprintf(r->host, sizeof r->host, "%.63s", s->own.host);
		if (put_record(c, err))
			return err->code;
	}
	*step = STEP_OVERLAP;
	return RK_OK;
}

/* The call has the job's lock. */
static enum rk_code
begin(struct call *c, bool is_due, struct rk_error *err)
{
	struct shell *const s = c->shell;
	struct run_record *const r = &c->run.record;
	const struct run_record before = *r;
	struct run_call call = {.slot_ms = c->slot_ms, .tries = 1};

	/* A further call for a slot begins a run like the first. */
	if (!is_due)
		r->due_ms = c->slot_ms;
	run_begin(r, &call, s->store.now_ms, s->own.host);
	slot_take(r, c->timetable, c->slot_ms);
	if (put_record(c, err))
		return err->code;
	c->run.follows_failure = before.state == RUN_FAILED;
	/* The --crontab line has not noticed this yet, and now never will. */
	if (before.state == RUN_BEGAN)
		jobs_warn_lost(s->cmd, c->label.text, &before);
	return RK_OK;
}

static enum rk_code
take_slot(struct call *c, enum step *step, struct rk_error *err)
{
	struct run_record *const r = &c->run.record;
	const bool is_due = r->due_ms != 0 && c->slot_ms >= r->due_ms;
	enum rk_code rc;

	if (!is_due && !is_shared_slot(c)) {
		*step = STEP_NOT_DUE;
		return RK_OK;
	}
	if (c->slot_ms < r->paused_ms) {
		slot_take(r, c->timetable, c->slot_ms);
		*step = STEP_LEAVE;
		return put_record(c, err);
	}
	rc = c->run.lock == 0 ? run_lock(&c->run, err) : RK_OK;
	if (rc == STORE_CHANGED)
		return meet_holder(c, is_due, step, err);
	*step = STEP_RUN;
	return rc ? rc : begin(c, is_due, err);
}

/* The record may be absent or have other schedules, as the --crontab line of
 * this minute may come later. */
static enum rk_code
serve(struct call *c, enum step *step, struct rk_error *err)
{
	struct shell *const s = c->shell;
	struct run_record *const r = &c->run.record;

	c->is_new = r->state == RUN_NONE;
	if (c->is_new &&
	    store_get_pause(&s->store, s->pause_key.text, r, &c->pause, err))
		return err->code;
	c->is_corrected = slot_plan(
		r, c->timetable, is_after_grace(c) ? s->minute_ms : c->slot_ms,
		s->store.now_ms);
	c->is_corrected |= slot_advance(r, c->timetable, c->slot_ms);
	r->command[0] = '\0';
	return take_slot(c, step, err);
}

/* ---- the call ---- */

static enum rk_code
decide(struct call *c, enum step *step, struct rk_error *err)
{
	struct shell *const s = c->shell;
	enum rk_code rc = RK_OK;

	do {
		*step = STEP_AGAIN;
		/* The record comes first, so that a refusal names the job. */
		if (store_get_record(&s->store, c->name, &c->run.record, err) ||
		    shell_get_duty(s, &c->duty, err))
			return err->code;
		if (shell_ahead_ms(s) != 0)
			*step = STEP_AHEAD;
		else if (c->duty.is_own && s->store.now_ms != 0)
			rc = serve(c, step, err);
		else
			*step = stand_by(c);
		if (rc == STORE_CHANGED) {
			rc = RK_OK;
			*step = STEP_AGAIN;
		}
	} while (!rc && *step == STEP_AGAIN);
	return rc;
}

static int
fail(const struct call *c, const struct rk_error *err)
{
	char what[sizeof c->label + 128], slot[ZONE_TEXT_BYTES];

	snprintf(what, sizeof what,
		 "the run of %s at %s was not made on this host", c->label.text,
		 zone_time(slot, c->slot_ms));
	return shell_fail(c->shell, what, err);
}

int
call_main(struct shell *s)
{
	const struct crontab_job *const job =
		crontab_find_job(&s->crontab, s->line->name);
	struct call c = {.shell = s,
			 .name = job->name,
			 .label = crontab_label(&s->crontab, s->line),
			 .timetable = &job->timetable,
			 .slot_ms = slot_last_ms(&job->timetable, s->minute_ms),
			 .run = {.shell = s,
				 .key = store_key(KEY_RUNNING, job->name, "")}};
	struct rk_error err;
	enum step step;

	if (store_open(&s->store, s->cmd,
		       slot_end_ms(c.timetable, c.slot_ms) - SHELL_GAP_MS,
		       &err) ||
	    decide(&c, &step, &err))
		return fail(&c, &err);
	if (step == STEP_RUN)
		return run_recorded(&c.run);
	if (step == STEP_OVERLAP)
		return run_overlapping(&c.run);
	run_unlock(&c.run);
	if (step == STEP_AHEAD)
		return notice_refuse(s->cmd, nullptr,
				     "%s was not run, as this host's clock is "
				     "ahead of the cluster's",
				     c.label.text);
	if (step == STEP_NOT_DUE && is_after_grace(&c))
		return jobs_refuse_late(s->cmd, c.label.text, c.slot_ms,
					"--run-now");
	if (notice_is_watched(s->cmd))
		cmd_note(s->cmd, "%s was not run by this call; %s is on duty",
			 c.name, c.duty.is_valid ? c.duty.is.host : "no host");
	return 0;
}
