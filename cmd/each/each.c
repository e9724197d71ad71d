/* each.c - run the command for the entries that a worker has claimed.
 *
 * The command gets their data on standard input, and the other fields in its
 * environment. */

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "each/each.h"

/* How long a range should take: this work is repeated if a worker fails. Where
 * claims are slow, as among many workers, it is a multiple of their time. */
#define RANGE_MS      100
#define RANGE_MOST_MS 1000
#define RANGE_CLAIMS  200

/* The pause before the next try of a failed command; doubled each time. */
#define PAUSE_MS      100
#define PAUSE_MOST_MS 10000

/* How often to check whether a command that must run alone allows a start. */
#define SLOT_POLL_MS 50

/* For so long after a check for erased entries, jobs start without another.
 * One for each job would slow the short ones down. */
#define ERASED_MS 1000

/* ---- the queue ---- */

static void *
grow(void *p, size_t *cap, size_t need, size_t size)
{
	if (need > *cap) {
		*cap = need > 2 * *cap ? need : 2 * *cap;
		p = reallocarray(p, *cap, size);
		if (p == NULL)
			abort();
	}
	return p;
}

void
each_queue_add(struct each_queue *q, const char *key, const char *author,
	       const struct rk_key_value *value)
{
	struct each_entry *e;

	q->entries = grow(q->entries, &q->cap, q->count + 1, sizeof *e);
	q->data = grow(q->data, &q->data_cap, q->len + value->len + 1, 1);
	e = &q->entries[q->count++];
	*e = (struct each_entry){.index = value->index,
				 .time_ms = value->time_ms,
				 .at = q->len,
				 .len = value->len};
	memcpy(e->key, key, strlen(key) + 1);
	memcpy(e->author, author, strlen(author) + 1);
	memcpy(q->data + q->len, value->data, value->len);
	/* So that a batch of lines is contiguous. */
	q->data[q->len + value->len] = '\n';
	q->len += value->len + 1;
}

void
each_queue_clear(struct each_queue *q)
{
	q->count = q->len = 0;
}

void
each_queue_close(struct each_queue *q)
{
	free(q->entries);
	free(q->data);
	*q = (struct each_queue){.count = 0};
}

/* ---- a single run ---- */

/* The author of all `count` entries; "" if they have several. */
static const char *
common_author(const struct each_entry *e, size_t count)
{
	while (count > 1 && strcmp(e[count - 1].author, e->author) == 0)
		count--;
	return count == 1 ? e->author : "";
}

static void
set_variables(const struct each_entry *e, size_t count, struct cmd_task *t)
{
	const size_t size = sizeof t->variables[0];
	time_t seconds = (time_t)(e->time_ms / 1000);
	char time[32];
	struct tm tm;

	strftime(time, sizeof time, "%Y-%m-%dT%H:%M:%S",
		 gmtime_r(&seconds, &tm));
	snprintf(t->variables[0], size, "RAFT_INDEX=%" PRIu64, e->index);
	snprintf(t->variables[1], size, "RAFT_KEY=%s", e->key);
	snprintf(t->variables[2], size, "RAFT_TIME=%s.%03uZ", time,
		 (unsigned)(e->time_ms % 1000));
	snprintf(t->variables[3], size, "RAFT_AUTHOR=%s",
		 common_author(e, count));
}

void
each_reserve_variables(void)
{
	setenv("RAFT_INDEX", "", 0);
	setenv("RAFT_KEY", "", 0);
	setenv("RAFT_TIME", "", 0);
	setenv("RAFT_AUTHOR", "", 0);
}

bool
each_make_task(const struct each_queue *q, size_t from, size_t count,
	       bool as_lines, struct cmd_task *t)
{
	const struct each_entry *e = &q->entries[from];
	const struct each_entry *last = e + count - 1;
	size_t len = last->at + last->len - e->at + as_lines;
	size_t at = 0;
	ssize_t n;

	set_variables(e, count, t);
	t->input = memfd_create("entry", MFD_CLOEXEC);
	for (; t->input >= 0 && at < len; at += (size_t)n) {
		n = write(t->input, q->data + e->at + at, len - at);
		if (n < 0) {
			close(t->input);
			return false;
		}
	}
	return t->input >= 0 && lseek(t->input, 0, SEEK_SET) == 0;
}

void
each_note_failure(struct job_record *r, int status)
{
	r->end = WIFSIGNALED(status) ? RECORD_SIGNAL : RECORD_STATUS;
	r->number =
		WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status);
	r->failed++;
}

void
each_describe(const struct job_record *r, char text[EACH_FAILURE_BYTES])
{
	const size_t size = EACH_FAILURE_BYTES;

	if (r->end == RECORD_SIGNAL)
		snprintf(text, size, "was ended by signal %d", r->number);
	else if (r->end == RECORD_STATUS)
		snprintf(text, size, "failed with status %d", r->number);
	else if (r->end == RECORD_LOST)
		snprintf(text, size, "lost its worker %u times", r->lost);
	else
		snprintf(text, size, "was interrupted %u times", r->stopped);
}

uint64_t
each_backoff_ms(unsigned tries)
{
	uint64_t pause_ms = PAUSE_MS;

	while (--tries > 0 && pause_ms < PAUSE_MOST_MS)
		pause_ms *= 2;
	return pause_ms < PAUSE_MOST_MS ? pause_ms : PAUSE_MOST_MS;
}

void
each_note_interrupted(const struct each *e, const char *consequence)
{
	cmd_note(e->cmd, "entry %" PRIu64 " was interrupted; %s",
		 e->queue.entries[e->done].index, consequence);
}

/* ---- the entries of a range ---- */

/* Run the command once. Returns its exit status, or CMD_STATUS_LOST. If it
 * cannot be started, the entries are not at fault, and the worker exits. */
static int
run_once(struct each *e, size_t count)
{
	struct cmd_task task = {.errors = e->relay.errors};
	int status = CMD_STATUS_NOT_EXECUTABLE;
	int error;

	if (each_make_task(&e->queue, e->done, count, e->batch > 1, &task)) {
		status = cmd_hold_run(&e->hold, &task);
		cmd_hold_await_signal(&e->hold);
		relay_flush(&e->relay, &e->hold, e->record.message);
		error = e->hold.result.error;
		close(task.input);
	} else {
		error = errno;
	}
	if (error != 0) {
		cmd_warn(e->cmd, "%s: %s; entry %" PRIu64 " is not done",
			 e->command[0], strerror(error),
			 e->queue.entries[e->done].index);
		e->status = status;
	}
	return status;
}

static bool
may_continue(const struct each *e)
{
	return e->status == 0 && !e->hold.result.is_lost &&
	       e->hold.run_signal == 0 && e->hold.idle_signal == 0;
}

/* Whether a request has succeeded. If not, the worker joins its group again. */
static bool
check(const struct each *e, enum rk_code rc, const struct rk_error *err)
{
	if (rc && may_continue(e))
		cmd_warn(e->cmd, "%s; trying again", err->text);
	return !rc;
}

/* Pause before the next try, and keep renewing the worker's lease. False: there
 * must be no further try. */
static bool
wait_to_retry(struct each *e, uint64_t pause_ms)
{
	uint64_t until_ms = cmd_boot_ms() + pause_ms;
	struct cmd_hold *h = &e->hold;
	enum rk_code rc = RK_OK;
	struct rk_error err;
	uint64_t due_ms;

	h->is_ending = false; /* So that a signal ends the pause. */
	while (!rc && may_continue(e) && cmd_boot_ms() < until_ms) {
		due_ms = cmd_lease_due_ms(&h->lease);
		cmd_hold_wait(h, due_ms < until_ms ? due_ms : until_ms);
		cmd_hold_set_deadline(h, CMD_NEVER);
		rc = cmd_lease_renew_if_due(&h->lease, &err);
	}
	return check(e, rc, &err) && may_continue(e);
}

/* Whether none of the remaining entries was erased. Otherwise the worker joins
 * its group again, and fetches them anew. */
static bool
is_intact(struct each *e)
{
	struct rk_error err;
	rk_index erased;

	e->checked_ms = cmd_boot_ms();
	if (!check(e, cmd_lease_renew_if_due(&e->hold.lease, &err), &err) ||
	    !check(e, each_find_erased(e, &erased, &err), &err))
		return false;
	if (erased == 0)
		return true;
	cmd_note(e->cmd, "entry %" PRIu64 " was erased, and is skipped",
		 erased);
	e->has_succeeded = true; /* So that its keys are deleted. */
	return false;
}

/* Wait until the job may start, and record that it does. */
static bool
prepare_run(struct each *e)
{
	struct job_record *r = &e->record;
	struct rk_error err;

	while (!slots_enter(&e->slots, each_is_suspect(e))) {
		if (!wait_to_retry(e, SLOT_POLL_MS))
			return false;
	}
	if ((e->is_counted || cmd_boot_ms() >= e->checked_ms + ERASED_MS) &&
	    !is_intact(e))
		return false;
	memcpy(r->host, e->host, sizeof r->host);
	r->message[0] = '\0';
	r->end = RECORD_RUNNING;
	if (!e->is_counted || check(e, each_save(e, &err), &err))
		return true;
	r->end = RECORD_NONE;
	return false;
}

/* The worker cannot finish the current run. */
static void
note_abort(struct each *e)
{
	struct job_record *r = &e->record;

	if (e->hold.run_signal != 0)
		each_note_interrupted(e, "a worker will run it again");
	/* A run that has lost its guard stays "running", and counts as lost. */
	if (e->status != 0) {
		r->end = RECORD_NONE;
	} else if (e->hold.guard.fd >= 0) {
		r->end = RECORD_STOPPED;
		r->stopped++;
	}
}

/* Run the command once, and note how it ended. False: the worker must stop. */
static bool
try_job(struct each *e, size_t count)
{
	int status;

	if (!prepare_run(e))
		return false;
	status = run_once(e, count);
	/* The next requests have no deadline, but a signal cancels them. */
	cmd_hold_set_deadline(&e->hold, CMD_NEVER);
	e->hold.is_ending = false;
	/* A command that is told to stop may exit 0 before its work is done. */
	e->has_succeeded = status == 0 && e->hold.run_signal == 0;
	if (e->has_succeeded)
		return true;
	if (!may_continue(e)) {
		note_abort(e);
		return false;
	}
	each_note_failure(&e->record, e->hold.result.status);
	return true;
}

static void
advance(struct each *e, size_t count)
{
	const struct each_queue *q = &e->queue;

	e->done += count;
	e->rest = e->done < q->count ? q->entries[e->done].index : 0;
}

/* Record how the run has ended, unless the job is set aside next. */
static bool
end_try(struct each *e, size_t count)
{
	struct rk_error err;

	if (e->has_succeeded) {
		advance(e, count);
		return check(e, each_settle(e, &err), &err);
	}
	if (each_is_used_up(e))
		return true;
	if (e->record.end == RECORD_SIGNAL)
		each_note_interrupted(e, "trying again");
	return check(e, each_save(e, &err), &err);
}

/* Run the command for the next `count` entries until it succeeds or has used up
 * its tries. False: the worker must stop before that. */
static bool
run_job(struct each *e, size_t count)
{
	struct rk_error err;
	bool is_over, is_recorded;

	if (!check(e, each_drop_inherited(e, count, &err), &err) ||
	    !check(e, each_begin_job(e, &is_over, &err), &err))
		return false;
	if (is_over) {
		advance(e, 1);
		return true;
	}
	while (!each_is_used_up(e)) {
		is_recorded = try_job(e, count) && end_try(e, count);
		/* Not earlier: the next job may kill this worker, and a run
		 * whose end is not recorded counts as lost. */
		slots_leave(&e->slots);
		if (!is_recorded || e->has_succeeded)
			return is_recorded;
		if (!each_is_used_up(e) &&
		    !wait_to_retry(e, each_backoff_ms(e->record.failed)))
			return false;
	}
	if (!is_intact(e) || !check(e, each_set_aside(e, count, &err), &err))
		return false;
	advance(e, count);
	/* Otherwise a repetition of the range would undo --retry or --drop. */
	return e->rest == 0 || check(e, each_shrink(e, &err), &err);
}

/* Size the next range so that it takes about `e->range_ms`. */
static void
adapt_span(struct each *e, uint64_t took_ms)
{
	uint64_t span;

	e->range_ms = (3 * e->range_ms + e->claim_ms * RANGE_CLAIMS) / 4;
	if (e->range_ms < RANGE_MS)
		e->range_ms = RANGE_MS;
	if (e->range_ms > RANGE_MOST_MS)
		e->range_ms = RANGE_MOST_MS;
	span = e->queue.count * e->range_ms / (took_ms > 0 ? took_ms : 1);
	if (span > 2 * e->span)
		span = 2 * e->span;
	if (span > EACH_RANGE_ENTRIES)
		span = EACH_RANGE_ENTRIES;
	e->span = span > e->batch ? span - span % e->batch : e->batch;
}

bool
each_run(struct each *e)
{
	uint64_t began_ms = cmd_boot_ms();
	size_t count;

	while (e->done < e->queue.count) {
		count = e->queue.count - e->done;
		if (count > e->batch)
			count = (size_t)e->batch;
		if (!run_job(e, count) || !may_continue(e))
			return false;
	}
	if (e->origin == EACH_NEW)
		adapt_span(e, cmd_boot_ms() - began_ms);
	return true;
}
