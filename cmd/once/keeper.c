/* keeper.c - the line `raft-once --crontab NAME`, which cron calls each minute.
 */

#include "once/keeper.h"

#include <string.h>

#include "base/clock.h"
#include "base/hash.h"
#include "once/notice.h"
#include "once/round.h"
#include "once/zone.h"
#include "records/age.h"

/* The lease outlasts a cron that is 20 s late. After a crash, an election and
 * the next look of a waiting job (call.c) still fit into 90 s. */
#define LEASE_MS 80000

/* For how much of its minute the call waits, for the duty or for a cluster that
 * is down. BusyBox skips a line whose last call is still there at second 50. */
#define PATIENCE_MS 49000

/* How long an edit may take to reach all hosts. */
#define EDIT_MS (10 * MINUTE_MS)

#define FILE_TOPIC       "file"
#define DUTY_TOPIC       "duty"
#define DIFFERENCE_TOPIC "difference"

void
keeper_report_faults(const struct shell *s)
{
	const struct crontab *const t = &s->crontab;
	struct notice n = {.topic = FILE_TOPIC, .cause = HASH_FNV_EMPTY};

	for (size_t i = 0; i < t->fault_count; i++) {
		if (t->faults[i].reach != FAULT_REMARK)
			n.cause = hash_fnv(n.cause, t->faults[i].text,
					   strlen(t->faults[i].text));
	}
	if (n.cause == HASH_FNV_EMPTY) {
		notice_clear(n.topic);
		return;
	}
	if (!notice_is_due(&n))
		return;
	for (size_t i = 0; i < t->fault_count; i++) {
		if (t->faults[i].reach != FAULT_REMARK)
			cmd_warn(s->cmd, "%s: %s%s", t->source,
				 t->faults[i].text,
				 t->faults[i].reach == FAULT_FILE
					 ? "\n  this host runs none of the jobs"
					 : "");
	}
}

/* A hash of the jobs, their schedules and the time zone. Other lines may differ
 * between hosts. */
static uint64_t
hash_jobs(const struct shell *s)
{
	uint64_t hash = zone_hash();

	for (size_t i = 0; i < s->crontab.job_count; i++) {
		const struct crontab_job *const job = &s->crontab.jobs[i];

		hash = hash_fnv(hash, job->name, strlen(job->name) + 1);
		hash = hash_fnv(hash, job->timetable.text,
				strlen(job->timetable.text) + 1);
	}
	return hash;
}

/* ---- a duty that this host cannot have ---- */

/* RK_REJECTED says why. */
static enum rk_code
check_fit(const struct shell *s, const struct shell_duty *d,
	  struct rk_error *err)
{
	const bool is_this_host = d->is_valid && d->is.boot == s->own.boot &&
				  strcmp(d->is.host, s->own.host) == 0;
	char age[AGE_TEXT_BYTES];

	if (shell_ahead_ms(s) != 0)
		return cmd_error(
			err, RK_REJECTED, nullptr,
			"this host's clock is %s ahead of the cluster's",
			age_format(shell_ahead_ms(s), age));
	if (is_this_host && !d->is_own)
		return cmd_error(err, RK_REJECTED, nullptr,
				 "another crontab of this host has the name %s",
				 s->crontab.name);
	if (d->index != 0 && !d->is_valid)
		return cmd_error(
			err, RK_REJECTED, nullptr,
			"another program holds the lock %s" KEY_DUTY_END,
			s->crontab.name);
	return RK_OK;
}

static int
decline(struct shell *s, const struct shell_duty *d, const struct rk_error *why)
{
	const struct notice n = {.topic = DUTY_TOPIC};
	struct rk_error ignored;

	if (d->is_own)
		(void)!store_delete(&s->store, s->duty_key.text, d->index,
				    nullptr, &ignored);
	return notice_refuse(s->cmd, &n, "%s: %s\n  this host takes no duty",
			     s->crontab.source, why->text);
}

/* ---- standing by ---- */

static void
compare_files(const struct shell *s, const struct shell_duty *d)
{
	const struct notice n = {.topic = DIFFERENCE_TOPIC,
				 .delay_ms = EDIT_MS};

	if (d->is.file == s->own.file)
		notice_clear(n.topic);
	else if (notice_is_due(&n))
		cmd_warn(s->cmd,
			 "%s: the jobs or the time zone differ from those of "
			 "%s, "
			 "which is on duty",
			 s->crontab.source, d->is.host);
}

/* Wait until the duty changes. False: the time is over, or the cluster is
 * down, which the next call reports. The lease outlasts a member that hangs. */
static bool
await_change(struct shell *s, rk_index duty)
{
	const uint64_t end_ms = s->minute_ms + PATIENCE_MS;
	const uint64_t now_ms = clock_wall_ms();
	struct rk_key_value value;
	struct rk_error ignored;
	enum rk_code rc;

	if (now_ms < s->minute_ms || now_ms >= end_ms)
		return false;
	rk_client_use_long_waits(s->store.client);
	rc = rk_client_key_get(s->store.client, s->duty_key.text,
			       RK_LINEARIZABLE, duty, end_ms - now_ms, &value,
			       &ignored);
	return (!rc || rc == RK_ABSENT) && value.index != duty &&
	       clock_wall_ms() < end_ms;
}

/* ---- the call ---- */

/* Take the duty, or give it the hash of a changed file. */
static enum rk_code
put_duty(struct shell *s, const struct shell_duty *d, struct rk_error *err)
{
	char value[HOLDER_BYTES];
	rk_index index = d->index;

	duty_format(&s->own, value);
	return store_put(&s->store, s->duty_key.text, value, LEASE_MS, nullptr,
			 &index, err);
}

/* Returns the exit status, or -1 after a failed request. */
static int
keep(struct shell *s, struct rk_error *err)
{
	struct shell_duty d;
	enum rk_code rc;

	do {
		if (shell_get_duty(s, &d, err))
			return -1;
		if (check_fit(s, &d, err))
			return decline(s, &d, err);
		notice_clear(DUTY_TOPIC);
		if (d.index != 0 && !d.is_own) {
			notice_clear(SHELL_CLUSTER_TOPIC);
			notice_success();
			compare_files(s, &d);
			if (!await_change(s, d.index))
				return 0;
			rc = STORE_CHANGED;
		} else if (d.index == 0 || d.is.file != s->own.file) {
			rc = put_duty(s, &d, err);
			rc = rc ? rc : STORE_CHANGED;
		} else {
			rc = store_renew(&s->store, s->duty_key.text, d.index,
					 err);
		}
	} while (rc == STORE_CHANGED);
	if (rc || round_make(s, d.index, err))
		return -1;
	notice_clear(SHELL_CLUSTER_TOPIC);
	notice_clear(DIFFERENCE_TOPIC);
	notice_success();
	return 0;
}

int
keeper_main(struct shell *s)
{
	char what[LINE_WORD_BYTES + 64];
	struct rk_error err;
	int status = -1;

	s->own.file = hash_jobs(s);
	if (store_open(&s->store, s->cmd, s->minute_ms + PATIENCE_MS, &err) ==
	    RK_OK)
		status = keep(s, &err);
	snprintf(what, sizeof what, "this host cannot run the jobs of %s",
		 s->crontab.name);
	return status >= 0 ? status : shell_fail(s, what, &err);
}
