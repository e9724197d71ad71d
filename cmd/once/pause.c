/* pause.c - pause and resume a job that has a schedule, or a whole crontab. */

#include "once/pause.h"

#include <inttypes.h>
#include <string.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/mem.h"
#include "once/jobs.h"
#include "once/line.h"
#include "once/schedule.h"
#include "once/store.h"
#include "once/zone.h"
#include "records/duty.h"

struct pause {
	struct store store;
	uint64_t until_ms; /* 0: resume. */
	/* The crontab's pause so far; 0: none. */
	uint64_t earlier_ms;
	size_t kept;   /* The jobs that keep a longer pause of their own. */
	size_t count;  /* Of the jobs that have it now. */
	bool has_hash; /* The one job is named after its command. */
};

/* The record's new `paused`. If no call has come for a run that the pause has
 * skipped, that run stays skipped after a resume. */
static uint64_t
end_of(const struct pause *p, const struct run_record *r)
{
	const uint64_t minute_ms = p->store.now_ms / MINUTE_MS * MINUTE_MS;
	const uint64_t end_ms =
		r->paused_ms < minute_ms ? r->paused_ms : minute_ms;

	return p->until_ms == 0 && r->due_ms != 0 && r->due_ms < end_ms
		       ? end_ms
		       : p->until_ms;
}

/* Does nothing if the job has no schedule. */
static enum rk_code
pause_job(struct pause *p, const char *name, struct run_record *r,
	  struct rk_error *err)
{
	while (r->cron[0] != '\0') {
		const uint64_t until_ms = end_of(p, r);
		enum rk_code rc = RK_OK;

		if (r->paused_ms != until_ms) {
			r->paused_ms = until_ms;
			rc = store_put_record(&p->store, name, r, nullptr, err);
		}
		if (rc != STORE_CHANGED) {
			p->count += !rc;
			return rc;
		}
		if (store_get_record(&p->store, name, r, err))
			return err->code;
	}
	return RK_OK;
}

/* Set the pause that new jobs of the crontab take over. */
static enum rk_code
pause_new_jobs(struct pause *p, const char *name, struct rk_error *err)
{
	const struct store_key key =
		store_key(KEY_CRONTABS, name, KEY_PAUSE_END);
	struct rk_key_value value;
	char text[24];
	enum rk_code rc;

	snprintf(text, sizeof text, "%" PRIu64, p->until_ms);
	do {
		rc = store_get(&p->store, key.text, &value, err);
		if (!rc)
			bytes_parse_u64(value.data, value.len, CMD_NUMBER_MAX,
					&p->earlier_ms);
		if (!rc && p->until_ms != 0)
			rc = store_put(&p->store, key.text, text, 0, nullptr,
				       &value.index, err);
		else if (!rc && value.index != 0)
			rc = store_delete(&p->store, key.text, value.index,
					  nullptr, err);
	} while (rc == STORE_CHANGED);
	return rc;
}

/* The jobs are listed again after the crontab's own key is set: a record that
 * is made in between has the old pause. */
static enum rk_code
pause_crontab(struct pause *p, const char *name, struct rk_error *err)
{
	struct store_jobs jobs;
	enum rk_code rc = jobs_of_crontab(&p->store, name, &jobs, err);

	if (!rc && jobs.count > 0) {
		rc = pause_new_jobs(p, name, err);
		mem_free(jobs.rows);
		jobs.rows = nullptr;
		if (!rc)
			rc = jobs_of_crontab(&p->store, name, &jobs, err);
	}
	for (size_t i = 0; !rc && i < jobs.count; i++) {
		struct run_record *const r = &jobs.rows[i].record;

		if (r->paused_ms != p->earlier_ms &&
		    r->paused_ms > p->until_ms &&
		    r->paused_ms > p->store.now_ms)
			p->kept++;
		else
			rc = pause_job(p, jobs.rows[i].name, r, err);
	}
	mem_free(jobs.rows);
	return rc;
}

static enum rk_code
pause_name(struct pause *p, const char *name, uint64_t duration_ms,
	   struct rk_error *err)
{
	struct rk_key_value ignored;
	struct run_record r = {};
	/* A client with the pattern NAME/ and a star does not have the job
	 * NAME. */
	const enum rk_code rc = store_get_record(&p->store, name, &r, err);
	const bool may_be_crontab = strchr(name, '/') == nullptr;

	if (rc &&
	    (rc != RK_DENIED || !may_be_crontab ||
	     store_get(&p->store, store_key(KEY_LOCKS, name, KEY_DUTY_END).text,
		       &ignored, err)))
		return err->code;
	if (duration_ms != 0)
		p->until_ms =
			duration_ms + (p->store.now_ms != 0 ? p->store.now_ms
							    : clock_wall_ms());
	if (pause_job(p, name, &r, err) ||
	    (may_be_crontab && r.cron[0] == '\0' &&
	     pause_crontab(p, name, err)))
		return err->code;
	p->has_hash = run_record_is_of_crontab(&r) && line_has_hash(name);
	if (p->count + p->kept > 0)
		return RK_OK;
	if (r.index != 0)
		return cmd_error(
			err, RK_REJECTED, nullptr,
			"%s has no schedule; only a job of a crontab or "
			"with --cron can be paused",
			name);
	return cmd_error(err, RK_ABSENT, "see raft-once --list",
			 "there is no job or crontab %s", name);
}

int
pause_set(struct cmd *c, const char *name, uint64_t duration_ms)
{
	struct pause p = {.store.client = nullptr};
	char until[ZONE_TEXT_BYTES];
	struct rk_error err;
	enum rk_code rc;

	jobs_check_name(c, name);
	p.store.client = cmd_client(c);
	rc = pause_name(&p, name, duration_ms, &err);
	rk_client_close(p.store.client);
	if (rc)
		return cmd_fail(c, &err);
	if (duration_ms != 0)
		cmd_note(c, "%zu job%s paused until %s", p.count,
			 p.count == 1 ? " is" : "s are",
			 zone_time(until, p.until_ms));
	if (duration_ms != 0 && p.has_hash)
		cmd_note(c, "an edit of its command renames the job, and ends "
			    "this pause\n  for a lasting name, end the command "
			    "with # job: NAME");
	if (p.kept > 0)
		cmd_note(c, "%zu job%s own pause; see raft-once --list", p.kept,
			 p.kept == 1 ? " keeps its" : "s keep their");
	return RK_OK;
}
