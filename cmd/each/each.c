/* each.c - run the command for entries: those of a range, or the latest ones.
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
#include "shared/progress.h"

/* How long a range should take: this work is repeated if a worker fails. */
#define RANGE_MS 100

/* The pause before the next try of a failed command; doubled each time. */
#define PAUSE_MS      100
#define PAUSE_MOST_MS 10000

#define FAILURE_BYTES 64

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
each_queue_add(struct each_queue *q, const struct rk_entry *entry)
{
	struct each_entry *e;

	q->entries = grow(q->entries, &q->cap, q->count + 1, sizeof *e);
	q->data = grow(q->data, &q->data_cap, q->len + entry->len + 1, 1);
	e = &q->entries[q->count++];
	*e = (struct each_entry){.index = entry->index,
				 .time_ms = entry->time_ms,
				 .at = q->len,
				 .len = entry->len};
	if (!rk_entry_key(entry, e->key))
		e->key[0] = '\0';
	memcpy(q->data + q->len, entry->data, entry->len);
	/* So that a batch of lines is contiguous. */
	q->data[q->len + entry->len] = '\n';
	q->len += entry->len + 1;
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

static void
set_variables(const struct each_entry *e, struct cmd_task *t)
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
}

/* Make the command's input from the entries [from, from + count): as lines, or
 * a single entry unchanged. The caller closes `t->input`. False: see errno. */
static bool
make_task(const struct each_queue *q, size_t from, size_t count, bool as_lines,
	  struct cmd_task *t)
{
	const struct each_entry *e = &q->entries[from];
	const struct each_entry *last = e + count - 1;
	size_t len = last->at + last->len - e->at + as_lines;
	size_t at = 0;
	ssize_t n;

	set_variables(e, t);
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

static void
describe_failure(const struct cmd_result *r, char text[FAILURE_BYTES])
{
	if (WIFSIGNALED(r->status))
		snprintf(text, FAILURE_BYTES, "was ended by signal %d",
			 WTERMSIG(r->status));
	else
		snprintf(text, FAILURE_BYTES, "failed with status %d",
			 WEXITSTATUS(r->status));
}

/* The pause after `tries` failures. */
static uint64_t
backoff_ms(unsigned tries)
{
	uint64_t pause_ms = PAUSE_MS;

	while (--tries > 0 && pause_ms < PAUSE_MOST_MS)
		pause_ms *= 2;
	return pause_ms < PAUSE_MOST_MS ? pause_ms : PAUSE_MOST_MS;
}

/* An entry whose command a signal has ended is never repeated silently. */
static void
note_interrupted(const struct each *e, const char *consequence)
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
	struct cmd_task task;
	int status = CMD_STATUS_NOT_EXECUTABLE;
	int error;

	if (make_task(&e->queue, e->done, count, e->batch > 1, &task)) {
		status = cmd_hold_run(&e->hold, &task);
		cmd_hold_await_signal(&e->hold);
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

/* Keep an entry that has failed every try under a key of its own. False: the
 * cluster is unreachable or the worker has lost its key, so the entry must be
 * processed again. */
static bool
keep_failed(struct each *e, const struct each_entry *entry)
{
	char key[RK_KEY_BYTES + 32], session[17], failure[FAILURE_BYTES];
	const struct rk_data data = {e->queue.data + entry->at, entry->len};
	struct rk_error err;
	enum rk_code rc;
	rk_index there;

	rk_session_new(session);
	snprintf(key, sizeof key, "%s%" PRIu64, e->failed, entry->index);
	rc = cmd_lease_put(&e->hold.lease, key, data, session, &there, &err);
	describe_failure(&e->hold.result, failure);
	if (!rc)
		cmd_warn(e->cmd, "entry %" PRIu64 " %s; kept as %s",
			 entry->index, failure, key);
	else
		cmd_warn(e->cmd, "entry %" PRIu64 " %s, and is not kept: %s",
			 entry->index, failure, err.text);
	/* A refusal for another reason, such as the size, is permanent. */
	return !rc || (rc == RK_REJECTED && there == RK_KEY_NO_INDEX);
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
	if (rc && may_continue(e))
		cmd_warn(e->cmd, "%s; trying again", err.text);
	return !rc && may_continue(e);
}

/* Run the command for the next `count` entries until it succeeds or has used up
 * its tries. False: the worker must stop before that. */
static bool
run_batch(struct each *e, size_t count)
{
	const struct each_queue *q = &e->queue;
	unsigned try = 0;
	size_t i;
	int status;

	while ((status = run_once(e, count)) != 0 && may_continue(e) &&
	       ++try < e->tries) {
		if (WIFSIGNALED(e->hold.result.status))
			note_interrupted(e, "trying again");
		if (!wait_to_retry(e, backoff_ms(try)))
			return false;
	}
	/* The next requests have no deadline, but a signal cancels them. */
	cmd_hold_set_deadline(&e->hold, CMD_NEVER);
	e->hold.is_ending = false;
	if (status != 0 && !may_continue(e)) {
		if (e->hold.run_signal != 0)
			note_interrupted(e, "a worker will run it again");
		return false;
	}
	for (i = e->done; status != 0 && i < e->done + count; i++) {
		if (!keep_failed(e, &q->entries[i]))
			return false;
	}
	e->done += count;
	e->rest = e->done < q->count ? q->entries[e->done].index : 0;
	return may_continue(e);
}

/* Size the next range so that it takes about RANGE_MS. */
static void
adapt_span(struct each *e, uint64_t took_ms)
{
	uint64_t span = e->queue.count * RANGE_MS / (took_ms > 0 ? took_ms : 1);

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
			count = e->batch;
		if (!run_batch(e, count))
			return false;
	}
	adapt_span(e, cmd_boot_ms() - began_ms);
	return true;
}

/* ---- --latest ---- */

struct latest {
	struct each *each;
	struct cmd_task task;      /* The environment points to it. */
	struct cmd_result failure; /* The last one that was not retried. */
	rk_index last;             /* The last entry that was processed. */
};

static struct cmd_result
run_latest_once(struct latest *l)
{
	struct cmd_result r;

	if (!make_task(&l->each->queue, 0, 1, false, &l->task))
		return (struct cmd_result){.error = errno};
	r = cmd_task_run(&l->task, l->each->command);
	close(l->task.input);
	return r;
}

static bool
on_latest(void *user, const struct rk_entry *entry)
{
	struct latest *l = user;
	struct each *e = l->each;
	char failure[FAILURE_BYTES];
	struct cmd_result r;
	unsigned try = 0;

	if (entry->type != RK_ENTRY_DATA || entry->index <= l->last)
		return true;
	l->last = entry->index;
	cmd_progress_end();
	each_queue_clear(&e->queue);
	each_queue_add(&e->queue, entry);
	while ((r = run_latest_once(l)).error == 0 && r.status != 0 &&
	       ++try < e->tries) {
		if (WIFSIGNALED(r.status))
			note_interrupted(e, "trying again");
		cmd_nap(backoff_ms(try));
	}
	if (cmd_result_status(&r) == 0)
		return true;
	l->failure = r;
	if (r.error != 0) {
		cmd_warn(e->cmd, "%s: %s; entry %" PRIu64 " of %s is not done",
			 e->command[0], strerror(r.error), entry->index,
			 e->queue.entries[0].key);
		return false;
	}
	describe_failure(&r, failure);
	cmd_warn(e->cmd, "entry %" PRIu64 " of %s %s; continuing", entry->index,
		 e->queue.entries[0].key, failure);
	return true;
}

int
each_latest(struct each *e)
{
	struct latest l = {.each = e};
	struct rk_read all = {.follow = false};
	const struct rk_key_read keys = {.key = e->key, .latest = true};
	struct rk_client *client = cmd_client(e->cmd);
	struct rk_error err;
	enum rk_code rc;

	rc = rk_client_read_keys(client, &all, &keys, on_latest, &l, &err);
	all.follow = true;
	while (!rc && !e->is_draining && l.failure.error == 0) {
		rc = rk_client_read_keys(client, &all, &keys, on_latest, &l,
					 &err);
		if (rc != RK_UNREACHABLE && rc != RK_NO_LEADER)
			continue;
		/* The cluster may be back soon. */
		cmd_warn(e->cmd, "%s; trying again", err.text);
		cmd_nap(EACH_RECONNECT_MS);
		rc = RK_OK;
	}
	rk_client_close(client);
	each_queue_close(&e->queue);
	return !rc ? cmd_result_status(&l.failure) : cmd_fail(e->cmd, &err);
}
