/* round.c - what the host on duty does for the jobs of its crontab each minute.
 */

#include "once/round.h"

#include <string.h>

#include "base/mem.h"
#include "once/jobs.h"
#include "shared/hold.h"

/* How often the round looks at a record that keeps changing. */
#define LOOKS_MOST 3

/* The schedule in the record of a new job whose lines are faulty. Such a job is
 * never due, which the checks report. */
#define FAULTY_SCHEDULE "faulty"

struct round {
	struct shell *shell;
	rk_index duty;
	bool has_pause; /* The next two are read. */
	rk_index pause;
	uint64_t paused_ms;
};

/* What a round has found out about one job. */
struct news {
	bool is_corrected, is_lost;
	uint64_t first_missed_ms;
};

static enum rk_code
inherit_pause(struct round *o, struct run_record *r, struct rk_error *err)
{
	if (!o->has_pause) {
		if (store_get_pause(&o->shell->store, o->shell->pause_key.text,
				    r, &o->pause, err))
			return err->code;
		o->has_pause = true;
		o->paused_ms = r->paused_ms;
	}
	r->paused_ms = o->paused_ms;
	return RK_OK;
}

/* Bring the record up to date. A timetable without schedules is that of a job
 * whose lines are faulty or removed. */
static struct news
update(const struct shell *s, const struct timetable *t, struct store_job *job)
{
	struct run_record *const r = &job->record;
	struct news n = {.is_lost = r->state == RUN_BEGAN && !job->is_locked};

	if (t->count > 0) {
		n.is_corrected = slot_plan(r, t, s->minute_ms, s->store.now_ms);
		n.is_corrected |= slot_align(r, t);
		r->command[0] = '\0';
	}
	if (n.is_lost) {
		r->state = RUN_ABANDONED;
		r->status = CMD_STATUS_LOST;
		snprintf(r->message, sizeof r->message,
			 "during the run, its host failed or lost contact with "
			 "the cluster's majority");
	}
	if (r->state == RUN_NONE)
		*r = (struct run_record){.index = r->index,
					 .state = RUN_NEW,
					 .host = "-",
					 .cron = FAULTY_SCHEDULE,
					 .paused_ms = r->paused_ms};
	n.first_missed_ms = slot_report(r, t, s->minute_ms);
	return n;
}

static void
tell(const struct shell *s, const struct crontab_job *known,
     const struct store_job *job, const struct run_record *before,
     struct news n)
{
	const struct path label =
		known != nullptr ? crontab_label(&s->crontab, known->line)
				 : path_printf("%s", job->name);

	if (n.is_corrected)
		jobs_warn_corrected(s->cmd, label.text, &job->record);
	if (n.is_lost)
		jobs_warn_lost(s->cmd, label.text, before);
	if (n.first_missed_ms != 0)
		jobs_warn_missed(s->cmd, label.text, n.first_missed_ms,
				 job->record.missed_ms);
	if (known != nullptr && (n.is_lost || n.first_missed_ms != 0))
		fprintf(stderr,
			"  to make up for that: raft-once --run-now %s\n",
			job->name);
}

/* Write what is new about a job, or delete its record if `known` is null. */
static enum rk_code
write_job(struct round *o, const struct timetable *t,
	  const struct crontab_job *known, struct store_job *job,
	  struct rk_error *err)
{
	struct shell *const s = o->shell;
	const bool is_removed = known == nullptr;
	const struct run_record before = job->record;
	const struct store_key lock = store_key(KEY_RUNNING, job->name, "");
	struct store_terms terms = {{{s->duty_key.text, o->duty}}};
	struct news n;

	if (before.state == RUN_NONE && inherit_pause(o, &job->record, err))
		return err->code;
	n = update(s, t, job);
	if (before.state == RUN_NONE) {
		terms.of[1].key = s->pause_key.text;
		terms.of[1].index = o->pause;
	}
	/* A user may have written a record whose name is too long for a lock.
	 */
	if ((n.is_lost || is_removed) && strlen(lock.text) <= RK_KEY_BYTES)
		terms.of[2].key = lock.text;
	if (!is_removed && run_record_is_same(&before, &job->record))
		return RK_OK;
	if (is_removed ? store_delete(&s->store,
				      store_key(KEY_JOBS, job->name, "").text,
				      before.index, &terms, err)
		       : store_put_record(&s->store, job->name, &job->record,
					  &terms, err))
		return err->code;
	tell(s, known, job, &before, n);
	return RK_OK;
}

/* `known` is the job in the file; null: its lines were removed. */
static enum rk_code
visit(struct round *o, const struct crontab_job *known, struct store_job *job,
      struct rk_error *err)
{
	const struct timetable none = {.grace_ms = o->shell->crontab.grace_ms};
	const struct timetable *const t =
		known != nullptr ? &known->timetable : &none;

	for (int looks = 0; looks < LOOKS_MOST; looks++) {
		const struct run_record *const r = &job->record;
		enum rk_code rc;

		if (t->count == 0 && !run_record_is_of_crontab(r) &&
		    (known == nullptr || r->state != RUN_NONE))
			break;
		if (known == nullptr && r->state == RUN_BEGAN && job->is_locked)
			break;
		rc = write_job(o, t, known, job, err);
		if (rc != STORE_CHANGED)
			return rc;
		/* A call has come in between. The next round knows its lock. */
		job->is_locked = true;
		o->has_pause = false;
		if (store_get_record(&o->shell->store, job->name, &job->record,
				     err))
			return err->code;
	}
	return RK_OK;
}

static enum rk_code
visit_all(struct round *o, const struct store_jobs *stored,
	  struct rk_error *err)
{
	const struct crontab *const t = &o->shell->crontab;

	for (size_t i = 0; i < stored->count; i++) {
		struct store_job *const job = &stored->rows[i];

		if (visit(o, crontab_find_job(t, job->name), job, err))
			return err->code;
	}
	for (size_t i = 0; i < t->job_count; i++) {
		struct store_job job;

		if (store_find(stored, t->jobs[i].name) != nullptr)
			continue;
		job = (struct store_job){};
		snprintf(job.name, sizeof job.name, "%s", t->jobs[i].name);
		if (visit(o, &t->jobs[i], &job, err))
			return err->code;
	}
	return RK_OK;
}

enum rk_code
round_make(struct shell *s, rk_index duty, struct rk_error *err)
{
	struct round o = {.shell = s, .duty = duty};
	struct store_jobs stored;
	enum rk_code rc;

	rc = store_list(&s->store, store_key("", s->crontab.name, "/").text,
			&stored, err);
	if (!rc)
		rc = visit_all(&o, &stored, err);
	mem_free(stored.rows);
	return rc;
}
