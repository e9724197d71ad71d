/* single.c - one line that names its job: raft-once NAME COMMAND. */

#include "once/single.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/hash.h"
#include "once/jobs.h"
#include "once/notice.h"
#include "once/zone.h"
#include "records/age.h"
#include "records/own_session.h"
#include "shared/cmd_progress.h"
#include "shared/hold.h"
#include "shared/host.h"

/* After a failed try, how long another host has to make the next one. */
#define OTHERS_MS 1000

/* The longest time that the cluster lets a request wait for a change. */
#define WAIT_MS 30000

struct once {
	const struct cmd *cmd;
	struct cmd_hold hold;
	struct capture capture;
	const char *name;
	char key[RK_KEY_BYTES + 1]; /* Of the record. */
	struct run_call call;
	char command[RUN_HASH_DIGITS + 1]; /* The hash of its words. */
	const struct timetable *timetable; /* Null: there is no --cron. */
	uint64_t minute_ms; /* When the call was made, by this host's clock. */
	bool no_wait;
	unsigned failed_starts; /* They count as tries for this host only. */
	/* When the lock was first found to be held, by cmd_guard_boot_ms(); or
	 * 0. */
	uint64_t blocked_ms;
	uint64_t asked_ms; /* When the lock was last requested. */
};

static bool
is_periodic(const struct once *o)
{
	return o->call.every_ms != 0 || o->timetable != nullptr;
}

/* ---- the record ---- */

static enum rk_code
get_record(struct once *o, struct run_record *r, struct rk_error *err)
{
	struct store store = {.client = o->hold.lease.client};

	return store_get_record(&store, o->name, r, err);
}

/* `*is_lost`: it was refused because the lock is lost. The record of a job with
 * a schedule can also change under the lock, as by a pause. The result is then
 * STORE_CHANGED, and `r` is the record that the cluster has. */
static enum rk_code
put_record(struct once *o, struct run_record *r, bool *is_lost,
	   struct rk_error *err)
{
	const struct cmd_lease *l = &o->hold.lease;
	static struct own_session session;
	char text[RUN_RECORD_BYTES], conditions[CMD_FENCE_BYTES + 24];
	const struct rk_data data = {text, run_record_format(r, text)};
	struct rk_batch batch = {
		.entries = &data, .count = 1, .session = session.id};
	const bool has_schedule = r->cron[0] != '\0';
	const struct rk_keyed keyed = {.key = o->key,
				       .only_if = has_schedule ? conditions
							       : l->fence,
				       .reserved = true};
	struct rk_appended done;
	struct run_record stored;
	rk_index there;
	enum rk_code rc;

	snprintf(conditions, sizeof conditions, "%s\n%" PRIu64, l->fence,
		 r->index);
	do {
		own_session_next(&session, rk_session_new);
		batch.first_seq = session.seq;
		do {
			rc = rk_client_append_keyed(l->client, &batch, &keyed,
						    &done, &there, err);
		} while (rc == RK_UNKNOWN);
	} while (own_session_note(&session, rc, done.expired));
	if (!rc && done.run_count > 0)
		r->index = done.runs[0].first;
	*is_lost = rc == RK_REJECTED && there != RK_KEY_NO_INDEX;
	if (*is_lost && has_schedule && get_record(o, &stored, err) == RK_OK &&
	    stored.index != r->index) {
		*r = stored;
		*is_lost = false;
		return STORE_CHANGED;
	}
	return rc == STORE_CHANGED ? RK_FAILED : rc;
}

/* Like put_record(), for the last one of a run. The cluster may release the
 * lock with it. */
static enum rk_code
put_last_record(struct once *o, const struct run_record *r, bool *is_lost,
		struct rk_error *err)
{
	struct cmd_lease *l = &o->hold.lease;
	char answer[RK_JOB_ANSWER];
	struct run_record now = *r;
	enum rk_code rc;

	if (r->cron[0] != '\0') {
		while ((rc = put_record(o, &now, is_lost, err)) ==
		       STORE_CHANGED)
			run_record_copy_result(&now, r);
		return rc;
	}
	rk_client_set_job(l->client, RUN_END, answer);
	rc = put_record(o, &now, is_lost, err);
	rk_client_set_job(l->client, nullptr, nullptr);
	if (!rc && strcmp(answer, RUN_RELEASED) == 0) {
		rk_lock_close(l->lock);
		l->lock = nullptr;
	}
	return rc;
}

/* The cluster's time, as of the entry that this host has just written. */
static enum rk_code
get_time(struct once *o, uint64_t *now_ms, struct rk_error *err)
{
	const struct cmd_lease *l = &o->hold.lease;
	struct rk_key_value value;
	enum rk_code rc;

	rc = rk_client_key_get(l->client, l->key, RK_LINEARIZABLE, 0, 0, &value,
			       err);
	if (!rc)
		*now_ms = value.time_ms;
	return rc;
}

/* The result of the last run is unknown if its record is erased or malformed. A
 * periodic command runs anyway: otherwise it would never run again. Any other
 * command may have succeeded, and then must not run again. */
static enum rk_code
check_readable(const struct once *o, const struct run_record *r,
	       struct rk_error *err)
{
	if (r->state != RUN_NONE || r->index == 0 || o->call.is_forced)
		return RK_OK;
	cmd_error(err, RK_FAILED,
		  "the command may have succeeded before; to run it anyway, "
		  "add --force or use another name",
		  "the record of %s was erased, or is not valid (key %s, entry "
		  "%" PRIu64 ")",
		  o->name, o->key, r->index);
	if (!is_periodic(o))
		return RK_FAILED;
	cmd_warn(o->cmd, "%s; starting a new period", err->text);
	return RK_OK;
}

/* The command would lack the user, the shell and the variables of a crontab's
 * job, and its success would hide that job's failure. */
static enum rk_code
check_forced(const struct once *o, const struct run_record *r,
	     struct rk_error *err)
{
	char hint[RK_KEY_BYTES + 64];

	if (!o->call.is_forced)
		return RK_OK;
	if (r->index == 0)
		cmd_note(o->cmd, "there was no job %s; this run creates it",
			 o->name);
	if (!run_record_is_of_crontab(r))
		return RK_OK;
	snprintf(hint, sizeof hint, "run it with raft-once --run-now %s",
		 o->name);
	return cmd_error(err, RK_REJECTED, hint,
			 "%s is a job of a crontab, and takes no other command",
			 o->name);
}

/* ---- calls that run nothing ---- */

static int
fail(const struct once *o, const struct rk_error *err)
{
	if (o->hold.idle_signal != 0)
		return 128 + o->hold.idle_signal;
	cmd_fail(o->cmd, err);
	return CMD_STATUS_FAILED;
}

/* What standard output is, unless standard error is the same, as under cron. */
enum output {
	OUTPUT_HARMLESS,
	OUTPUT_PIPE,        /* A program may wait for the command's output. */
	OUTPUT_OVERWRITTEN, /* The shell has emptied a file for it. */
};

static enum output
find_output(void)
{
	struct stat out, errors;

	if (fstat(STDOUT_FILENO, &out) < 0 ||
	    fstat(STDERR_FILENO, &errors) < 0 ||
	    (out.st_dev == errors.st_dev && out.st_ino == errors.st_ino))
		return OUTPUT_HARMLESS;
	if (S_ISFIFO(out.st_mode))
		return OUTPUT_PIPE;
	return S_ISREG(out.st_mode) &&
			       (fcntl(STDOUT_FILENO, F_GETFL) & O_APPEND) == 0
		       ? OUTPUT_OVERWRITTEN
		       : OUTPUT_HARMLESS;
}

/* False after a message: the caller would take an empty file for the result. A
 * pipe is no proof of a mistake, as ssh and Ansible give one to every call. */
static bool
check_output(const struct once *o)
{
	const enum output output = find_output();

	if (output == OUTPUT_OVERWRITTEN)
		cmd_warn(
			o->cmd,
			"%s was not run here, but its output goes to a file "
			"that the shell has emptied\n  put the whole line into "
			"-c '...'; or for a log file, use >> or add 2>&1",
			o->name);
	else if (output == OUTPUT_PIPE && is_periodic(o))
		cmd_note(
			o->cmd,
			"%s was not run here, but its output goes to a pipe\n  "
			"put the whole line into -c '...', so that only the "
			"host that runs the job starts the pipe's reader",
			o->name);
	return output != OUTPUT_OVERWRITTEN;
}

/* False after a message: a line may have been copied without changing its name,
 * and would never run. Between hosts, and between the frequent calls of
 * --min-interval, arguments may rightly differ. */
static bool
check_command(const struct once *o, const struct run_record *r)
{
	const size_t len = strcspn(o->hold.holder, " ");
	const bool has_run_here = run_record_has_run(r) && r->forced_ms == 0 &&
				  strlen(r->host) == len &&
				  memcmp(r->host, o->hold.holder, len) == 0;

	if (o->cmd->quiet || !is_periodic(o) || o->call.interval_ms != 0 ||
	    !has_run_here || r->command[0] == '\0' ||
	    strcmp(r->command, o->command) == 0)
		return true;
	cmd_warn(
		o->cmd,
		"%s was not run, as this host has just run it with other "
		"arguments\n  give each job its own name; if the arguments may "
		"change, add -q; after an edit, this ends with the next run",
		o->name);
	return false;
}

/* Store a changed --every or --grace at once, or the job could become overdue
 * by its old one. If that fails, the next run stores it. */
static void
put_period(struct once *o, const struct run_record *r)
{
	struct store store = {.client = o->hold.lease.client};
	struct run_record changed = *r;
	struct rk_error ignored;

	if (o->call.every_ms != 0 && r->every_ms != 0 &&
	    run_adopt_period(&changed, &o->call))
		(void)!store_put_record(&store, o->name, &changed, nullptr,
					&ignored);
}

/* Say why the command is not run; returns the exit status, usually `status`. */
static int
explain_not_due(const struct once *o, const struct run_record *r, int status)
{
	/* A line in a crontab may lack --every by mistake. */
	const bool is_for_good = !is_periodic(o) && r->ok_ms != 0;
	const bool is_routine =
		o->timetable != nullptr || (status == 0 && !is_for_good);
	char text[JOBS_TEXT_BYTES], until[ZONE_TEXT_BYTES];

	if (o->timetable != nullptr && o->call.slot_ms < r->paused_ms) {
		if (notice_is_watched(o->cmd))
			cmd_note(o->cmd,
				 "paused until %s; --force runs it anyway",
				 zone_time(until, r->paused_ms));
		return 0;
	}
	if (o->timetable != nullptr &&
	    o->minute_ms >= o->call.slot_ms + o->timetable->grace_ms)
		return jobs_refuse_late(o->cmd, o->name, o->call.slot_ms,
					"--force");
	if (is_routine && !notice_is_watched(o->cmd))
		return status;
	jobs_describe(r, false, text);
	cmd_note(o->cmd, "not due: %s%s; --force runs it again%s", text,
		 r->state != RUN_DONE && is_for_good && r->every_ms == 0
			 ? ", after an earlier success"
			 : "",
		 !is_for_good ? ""
		 : r->cron[0] != '\0'
			 ? "\n  this call has no schedule"
			 : "\n  without --every, a job runs only once");
	jobs_note_message(o->cmd, r);
	return status;
}

/* End a call that is not due; returns the exit status. */
static int
not_due(struct once *o, const struct run_record *r, int status)
{
	bool is_right;

	put_period(o, r);
	is_right = check_output(o);
	is_right &= check_command(o, r);
	status = explain_not_due(o, r, status);
	return is_right || status != 0 ? status : CMD_STATUS_FAILED;
}

/* With --no-wait, another host holds the lock. It is not routine if that costs
 * a run. The local clock will do for a message. */
static int
not_waiting(struct once *o)
{
	char text[JOBS_TEXT_BYTES] = "another host holds the lock";
	bool is_skipped = o->call.is_forced;
	struct rk_error ignored;
	struct run_record r;

	o->call.made_ms = clock_wall_ms();
	if (get_record(o, &r, &ignored) == RK_OK && r.state == RUN_BEGAN) {
		jobs_describe(&r, true, text);
		is_skipped |= run_is_old(&r, &o->call);
	}
	if (is_skipped || notice_is_watched(o->cmd))
		cmd_note(o->cmd, "%s: %s", is_skipped ? "skipped" : "not due",
			 text);
	return check_output(o) ? 0 : CMD_STATUS_FAILED;
}

static enum rk_code
wait_until_free(const struct cmd_lease *l, struct rk_error *err)
{
	struct rk_key_value value = {.index = l->other};
	enum rk_code rc;

	/* An entry whose data were erased still holds the key. */
	do {
		rc = rk_client_key_get(l->client, l->key, RK_LINEARIZABLE,
				       value.index, WAIT_MS, &value, err);
	} while (!rc || (rc == RK_ABSENT && value.index != 0));
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* Another host holds the lock. Wait until it is free, and get the status of the
 * run. False: this host may have to run the command. */
static bool
wait_for_other(struct once *o, int *status)
{
	struct cmd_lease *l = &o->hold.lease;
	struct run_call call = o->call;
	struct run_record r;
	struct rk_error err;
	uint64_t now_ms;

	cmd_progress(o->cmd, "waiting for another host");
	if (wait_until_free(l, &err) || get_record(o, &r, &err)) {
		*status = fail(o, &err);
		return true;
	}
	/* Only the holder of the lock knows the cluster's time. Too late a
	 * guess does no harm: run() then decides. Too early a guess would skip
	 * a run, so make none with a clock that the record contradicts. */
	now_ms = clock_wall_ms();
	if (run_is_ahead(&r, &call, now_ms))
		return false;
	if (now_ms < r.changed_ms)
		now_ms = r.changed_ms;
	if (call.made_ms == 0)
		call.made_ms = now_ms - (cmd_guard_boot_ms() - o->blocked_ms);
	if (o->timetable != nullptr)
		slot_plan(&r, o->timetable, call.slot_ms, now_ms);
	if (r.index < l->other || run_is_due(&r, &call, status) ||
	    (o->timetable != nullptr && run_is_old(&r, &call)))
		return false;
	*status = not_due(o, &r, *status);
	return true;
}

/* ---- running the command ---- */

/* A run that this host could not finish, or not even start, is left to others.
 */
static enum run_state
end_state(const struct cmd_hold *h, int status, bool has_started)
{
	/* A command that is told to stop may exit 0 before its work is done. */
	if (h->run_signal != 0 || !has_started)
		return RUN_ABANDONED;
	return status == 0 ? RUN_DONE : RUN_FAILED;
}

/* Set the message of a failed run: the end of its output if there is a relay,
 * and the signal that has ended it. */
static void
set_message(struct once *o, struct run_record *r)
{
	const int status = o->hold.result.status;
	struct relay_end end;

	capture_flush(&o->capture, &o->hold, &end);
	run_record_set_failure(r, (struct rk_data){end.bytes, end.len},
			       WIFSIGNALED(status) ? WTERMSIG(status) : 0);
}

/* The command has succeeded, but its standard output has gone to a relay. Let
 * the run fail if the relay could not write it. */
static void
await_output(struct once *o, struct run_record *r)
{
	struct relay_end ignored;
	const int error = capture_flush(&o->capture, &o->hold, &ignored);

	if (error == 0 || error == EPIPE || error == EINTR)
		return;
	r->status = CMD_STATUS_FAILED;
	snprintf(r->message, sizeof r->message, "standard output: %s",
		 strerror(error));
	cmd_warn(o->cmd, "%s", r->message);
}

/* Run the command, and set the status and the message of the record. Unless the
 * output is kept, a success is recorded without waiting for the output, whose
 * reader may be stalled. */
static void
execute(struct once *o, struct run_record *r)
{
	const uint64_t began_ms = cmd_guard_boot_ms();
	struct cmd_task task = {.input = -1};
	struct cmd_hold *h = &o->hold;

	capture_begin(&o->capture, &task);
	r->status = cmd_hold_run(h, &task);
	r->took_ms = cmd_guard_boot_ms() - began_ms + 1;
	capture_close_pipes(&task);
	cmd_hold_await_signal(h);
	if (h->result.error != 0) {
		snprintf(r->message, sizeof r->message, "%s: %s",
			 h->guard.command[0], strerror(h->result.error));
		cmd_warn(o->cmd, "%s", r->message);
	} else if (r->status != 0) {
		set_message(o, r);
	} else if (o->capture.wish.keep_bytes > 0) {
		await_output(o, r);
	}
}

/* `r` has the run's end, and still the index of its start. */
static void
keep_output(struct once *o, const struct run_record *r)
{
	struct cmd_hold *const h = &o->hold;

	if (o->capture.wish.keep_bytes == 0)
		return;
	cmd_hold_set_deadline(h, cmd_guard_boot_ms() + h->lease.ttl_ms);
	store_keep_output(&(struct store){.client = h->lease.client}, o->cmd,
			  o->name, r, r->index, &o->capture);
}

/* Run the command, and record its end. `now_ms` is the cluster's time when the
 * lock was acquired. `*again`: the command failed, and has tries left. */
static int
run_command(struct once *o, struct run_record *r, uint64_t now_ms, bool *again)
{
	struct cmd_hold *h = &o->hold;
	uint64_t began_ms = cmd_guard_boot_ms();
	bool has_guard = h->guard.fd >= 0, has_started, is_lost;
	struct rk_error err;
	enum rk_code rc;

	execute(o, r);
	if (h->result.is_lost)
		return r->status;
	has_started = has_guard && h->result.error == 0;
	r->state = end_state(h, r->status, has_started);
	if (is_periodic(o) && !o->call.is_forced)
		memcpy(r->command, o->command, sizeof r->command);
	run_end(r, now_ms + (cmd_guard_boot_ms() - began_ms));
	cmd_hold_set_deadline(h, h->lease.state.renewed_ms + h->lease.ttl_ms);
	rc = put_last_record(o, r, &is_lost, &err);
	if (rc)
		cmd_warn(o->cmd,
			 "%s\n  the end of the command is not recorded, so "
			 "another host may run it again",
			 err.text);
	if (is_lost || (rc && h->lease.state.until_ms == 0))
		return CMD_STATUS_LOST;
	if (!rc && has_started)
		keep_output(o, r);
	if (!has_started) {
		*again = h->run_signal == 0 &&
			 ++o->failed_starts < o->call.tries;
		return r->status;
	}
	*again = r->state == RUN_FAILED && r->try < o->call.tries;
	if (*again ? WIFSIGNALED(h->result.status) : r->state == RUN_ABANDONED)
		cmd_note(o->cmd, "the command was interrupted; %s",
			 *again ? "trying again"
				: "a waiting host will run it again");
	/* The command could not say why it failed, and cron mails only text. */
	else if (WIFSIGNALED(h->result.status) &&
		 WTERMSIG(h->result.status) != SIGPIPE)
		cmd_note(o->cmd, RUN_KILLED "%d", WTERMSIG(h->result.status));
	/* Whoever tries a crontab's line by hand may cancel its next run. */
	if (!rc && isatty(STDERR_FILENO))
		jobs_note_next(o->cmd, r, &o->call);
	return r->status == 0 && h->run_signal != 0 ? 128 + h->run_signal
						    : r->status;
}

/* ---- whether a run is due ---- */

/* This host holds the lock. If the command is due, record that its run has
 * begun, and set `*is_due`. Otherwise `*status` is that of the last run. */
static enum rk_code
begin_period(struct once *o, struct run_record *r, uint64_t now_ms,
	     bool *is_due, int *status, struct rk_error *err)
{
	struct run_call call = o->call;
	bool is_lost;
	enum rk_code rc;

	*is_due = run_is_due(r, &call, status);
	if (!*is_due)
		return RK_OK;
	if (notice_is_watched(o->cmd) && run_is_early(r, &call))
		cmd_note(o->cmd, "this run replaces the next scheduled one; "
				 "with --force it would not");
	run_begin(r, &call, now_ms, o->hold.holder);
	if (call.is_forced)
		slot_make_up(r, now_ms);
	rc = put_record(o, r, &is_lost, err);
	if (!rc)
		o->call = call;
	return rc;
}

/* Like begin_period(), for a call with --cron. */
static enum rk_code
begin_slot(struct once *o, struct run_record *r, uint64_t now_ms, bool *is_due,
	   int *status, struct rk_error *err)
{
	const struct timetable *const t = o->timetable;
	const struct run_record before = *r;
	struct run_call call = o->call;
	/* A forced run takes no slot, and must not make one look missed. */
	const uint64_t from_ms =
		call.is_forced ? o->minute_ms + MINUTE_MS : call.slot_ms;
	const bool is_corrected =
		slot_plan(r, t, from_ms, now_ms) ||
		(!call.is_forced && slot_advance(r, t, call.slot_ms));
	const bool takes_slot = !call.is_forced && run_is_old(r, &call);
	uint64_t first_missed_ms;
	bool is_lost;
	enum rk_code rc;

	if (r->command[0] == '\0')
		memcpy(r->command, o->command, sizeof r->command);
	/* One delayed run serves all calls that are waiting. */
	if (takes_slot && clock_wall_ms() > call.slot_ms)
		call.slot_ms = slot_last_ms(t, clock_wall_ms());
	*is_due = run_is_due(r, &call, status);
	if (*is_due)
		run_begin(r, &call, now_ms, o->hold.holder);
	if (takes_slot)
		slot_take(r, t, call.slot_ms);
	if (call.is_forced) {
		slot_make_up(r, now_ms);
		slot_plan(r, t, from_ms, now_ms);
	}
	first_missed_ms = takes_slot ? slot_report(r, t, call.slot_ms) : 0;
	rc = run_record_is_same(&before, r) ? RK_OK
					    : put_record(o, r, &is_lost, err);
	if (rc)
		return rc;
	o->call = call;
	if (before.cron[0] != '\0' && strcmp(before.cron, r->cron) != 0)
		cmd_note(o->cmd,
			 "the schedule of %s was \"%s\", and is now \"%s\"",
			 o->name, before.cron, r->cron);
	if (is_corrected)
		jobs_warn_corrected(o->cmd, o->name, r);
	if (first_missed_ms != 0)
		jobs_warn_missed(o->cmd, o->name, first_missed_ms,
				 r->missed_ms);
	return RK_OK;
}

/* A host whose clock is far ahead would take a slot that is yet to come. */
static enum rk_code
check_clock(const struct once *o, uint64_t now_ms, struct rk_error *err)
{
	const uint64_t own_ms = clock_wall_ms();
	char age[AGE_TEXT_BYTES];

	if (o->timetable == nullptr ||
	    o->call.slot_ms <= now_ms + o->timetable->grace_ms)
		return RK_OK;
	return cmd_error(err, RK_FAILED, "nothing was run",
			 "this host's clock is %s ahead of the cluster's",
			 age_format(own_ms - now_ms, age));
}

/* This host holds the lock. Run the command if it is due; otherwise return the
 * status of the last run. */
static int
run(struct once *o, bool *again)
{
	struct run_record r;
	struct rk_error err;
	uint64_t now_ms;
	enum rk_code rc;
	bool is_due;
	int status;

	if (get_time(o, &now_ms, &err) || check_clock(o, now_ms, &err) ||
	    get_record(o, &r, &err) || check_readable(o, &r, &err) ||
	    check_forced(o, &r, &err))
		return fail(o, &err);
	if (o->call.made_ms == 0 && o->blocked_ms != 0)
		o->call.made_ms = now_ms - (o->asked_ms - o->blocked_ms);
	/* The clock may have been set back since the last try. */
	if (o->call.made_ms == 0 || o->call.made_ms > now_ms)
		o->call.made_ms = now_ms;
	if (run_drop_future(&r, &o->call, now_ms))
		cmd_warn(o->cmd,
			 "the record of %s is from the future, so a clock is "
			 "or was wrong; starting a new period",
			 o->name);
	do {
		rc = (o->timetable != nullptr ? begin_slot : begin_period)(
			o, &r, now_ms, &is_due, &status, &err);
	} while (rc == STORE_CHANGED);
	if (rc)
		return fail(o, &err);
	if (!is_due)
		return not_due(o, &r, o->no_wait ? 0 : status);
	return run_command(o, &r, now_ms, again);
}

static void
note_first(struct once *o, rk_index lock)
{
	if (o->call.first == 0)
		o->call.first = lock;
}

/* Request the lock. With a call's first request, the cluster may also decide
 * whether a run is due, and record that it has begun. `r` is then the record,
 * and the call is made at the cluster's time; otherwise `r` has RUN_NONE. */
static enum rk_code
acquire(struct once *o, struct run_record *r, struct rk_error *err)
{
	struct cmd_hold *h = &o->hold;
	char call[RUN_CALL_BYTES], answer[RK_JOB_ANSWER];
	struct run_call asked;
	uint64_t now_ms;
	enum rk_code rc;
	int ignored;

	r->state = RUN_NONE;
	if (o->call.first != 0 || o->call.is_forced ||
	    o->call.interval_ms != 0 || o->timetable != nullptr)
		return cmd_hold_acquire(h, true, err);
	run_call_format(&o->call, call);
	rk_client_set_job(h->lease.client, call, answer);
	rc = cmd_hold_acquire(h, true, err);
	rk_client_set_job(h->lease.client, nullptr, nullptr);
	if (run_answer_parse(answer, r, &now_ms) &&
	    run_call_parse(call, now_ms, &asked) &&
	    (rc ? rc == RK_REJECTED && !run_is_due(r, &asked, &ignored)
		: r->index == h->lease.entry + 1)) {
		o->call = asked;
		o->call.first = rc ? asked.first : h->lease.entry;
		return rc;
	}
	r->state = RUN_NONE;
	return rc;
}

/* Returns the exit status. */
static int
participate(struct once *o)
{
	struct cmd_hold *h = &o->hold;
	struct rk_key_value ignored;
	struct run_record r;
	struct rk_error err;
	bool again;
	int status;

	if (cmd_hold_check_outer(h, h->lease.key, o->name, &err))
		return fail(o, &err);
	for (;;) {
		cmd_hold_set_deadline(h, CMD_NEVER);
		o->asked_ms = cmd_guard_boot_ms();
		if (acquire(o, &r, &err) == RK_OK) {
			note_first(o, h->lease.entry);
			again = false;
			status = r.state != RUN_NONE
					 ? run_command(o, &r, o->call.made_ms,
						       &again)
					 : run(o, &again);
			if (!again)
				return status;
			cmd_hold_release(h);
			/* The command may succeed on another host. */
			(void)!rk_client_key_get(h->lease.client, h->lease.key,
						 RK_LINEARIZABLE, 0, OTHERS_MS,
						 &ignored, &err);
			continue;
		}
		if (r.state != RUN_NONE && !run_is_due(&r, &o->call, &status))
			return not_due(o, &r, o->no_wait ? 0 : status);
		if (h->lease.other == 0 || h->idle_signal != 0)
			return fail(o, &err);
		note_first(o, h->lease.other);
		if (o->no_wait)
			return not_waiting(o);
		if (o->blocked_ms == 0)
			o->blocked_ms = cmd_guard_boot_ms();
		if (wait_for_other(o, &status))
			return status;
	}
}

/* ---- the start ---- */

/* The arguments may hold a password. Only this host compares the hash, so it
 * can depend on the machine's id, which readers of the log do not know. */
static void
hash_command(char *const *words, char text[RUN_HASH_DIGITS + 1])
{
	uint64_t hash;

	host_hash_id(HOST_MACHINE_ID, &hash);
	for (; *words != nullptr; words++)
		hash = hash_fnv(hash, *words, strlen(*words) + 1);
	snprintf(text, RUN_HASH_DIGITS + 1, "%06x",
		 (unsigned)(hash_bytes(&hash, sizeof hash) & 0xffffff));
}

void
single_main(const struct cmd *c, const struct single_options *options)
{
	struct once o = {
		.cmd = c,
		.hold.lease.ttl_ms = options->ttl_ms,
		.capture = {.wish = options->wish, .passes_sigpipe = true},
		.name = options->name,
		.call = options->call,
		.minute_ms = clock_wall_ms() / MINUTE_MS * MINUTE_MS,
		.no_wait = options->no_wait};
	int status;

	if (!capture_open(&o.capture)) {
		cmd_warn(c, "cannot start a process: %s", strerror(errno));
		exit(CMD_STATUS_FAILED);
	}
	cmd_hold_open(&o.hold, c, KEY_RUNNING, o.name, options->command);
	snprintf(o.key, sizeof o.key, KEY_JOBS "%s", o.name);
	hash_command(options->command, o.command);
	/* The guard starts the command, and has kept the environment. */
	if (options->timetable.count > 0) {
		zone_enter(options->zone);
		o.timetable = &options->timetable;
		o.call.slot_ms = slot_last_ms(o.timetable, o.minute_ms);
	}
	status = participate(&o);
	cmd_hold_release(&o.hold);
	cmd_hold_exit(&o.hold, capture_finish(&o.capture, &o.hold, status));
}
