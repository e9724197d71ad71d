/* each.c - run the command for the entries of a range. */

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

/* ---- the entries at hand ---- */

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
cmd_jobs_add(struct cmd_jobs *j, const struct rk_entry *entry)
{
	struct cmd_jobs_entry *e;

	j->entries = grow(j->entries, &j->cap, j->count + 1, sizeof *e);
	j->data = grow(j->data, &j->data_cap, j->len + entry->len + 1, 1);
	e = &j->entries[j->count++];
	*e = (struct cmd_jobs_entry){.index = entry->index,
				     .time_ms = entry->time_ms,
				     .at = j->len,
				     .len = entry->len};
	if (!rk_entry_key(entry, e->key))
		e->key[0] = '\0';
	memcpy(j->data + j->len, entry->data, entry->len);
	/* So lines are ready as they stand. */
	j->data[j->len + entry->len] = '\n';
	j->len += entry->len + 1;
}

void
cmd_jobs_clear(struct cmd_jobs *j)
{
	j->count = j->len = 0;
}

void
cmd_jobs_close(struct cmd_jobs *j)
{
	free(j->entries);
	free(j->data);
	*j = (struct cmd_jobs){.count = 0};
}

/* Set the variables RAFT_INDEX, RAFT_KEY and RAFT_TIME; of the first one. */
static void
name(const struct cmd_jobs_entry *e, struct cmd_task *t)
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

bool
cmd_jobs_task(const struct cmd_jobs *j, size_t from, size_t count,
	      bool as_lines, struct cmd_task *t)
{
	const struct cmd_jobs_entry *e = &j->entries[from];
	const struct cmd_jobs_entry *last = e + count - 1;
	size_t len = last->at + last->len - e->at + as_lines;
	size_t at = 0;
	ssize_t n;

	name(e, t);
	t->input = memfd_create("entry", MFD_CLOEXEC);
	for (; t->input >= 0 && at < len; at += (size_t)n) {
		n = write(t->input, j->data + e->at + at, len - at);
		if (n < 0) {
			close(t->input);
			return false;
		}
	}
	return t->input >= 0 && lseek(t->input, 0, SEEK_SET) == 0;
}

void
cmd_jobs_say_failure(int status, char text[CMD_JOBS_FAILURE])
{
	if (WIFSIGNALED(status))
		snprintf(text, CMD_JOBS_FAILURE, "was ended by signal %d",
			 WTERMSIG(status));
	else
		snprintf(text, CMD_JOBS_FAILURE, "failed with status %d",
			 WEXITSTATUS(status));
}

/* ---- running the command ---- */

/* A range should take about so long: what is done again if a worker is lost. */
#define RANGE_MS 100

/* The exit status of shells if a command cannot be run. */
#define NOT_EXECUTABLE 126

/* Before the next try of a command that failed; doubled each time. */
#define PAUSE_MS      100
#define PAUSE_MOST_MS 10000

enum rk_code
cmd_each_select(struct cmd_each *e, struct rk_error *err)
{
	struct rk_client *client = e->hold.lease.client;
	struct cmd_place *g = &e->group;
	bool is_first;
	enum rk_code rc;

	rc = cmd_place_select(client, g, e->key, &is_first, err);
	if (rc == RK_OK && is_first)
		rc = cmd_place_get(client, g, err);
	if (rc == RK_OK && is_first && g->index != 0)
		cmd_warn(e->cmd,
			 "the group %s is of an older version, which did not "
			 "remember its -k\n"
			 "  if that was another one, entries before %" PRIu64
			 " are left out: use a new group for them",
			 g->key + strlen(CMD_PLACE_TREE), cmd_place_first(g));
	return rc;
}

/* Run the command once. Returns its exit status, or CMD_STATUS_LOST. If it
 * cannot be started, that says nothing about the entries, and the worker ends.
 */
static int
run_once(struct cmd_each *e, size_t count)
{
	struct cmd_task task;
	int status = NOT_EXECUTABLE;
	int error;

	if (cmd_jobs_task(&e->jobs, e->done, count, e->batch > 1, &task)) {
		status = cmd_hold_run(&e->hold, &task);
		cmd_hold_await_signal(&e->hold);
		error = e->hold.ended.error;
		close(task.input);
	} else {
		error = errno;
	}
	if (error != 0) {
		cmd_warn(e->cmd, "%s: %s; entry %" PRIu64 " is not done",
			 e->hold.guarded.command[0], strerror(error),
			 e->jobs.entries[e->done].index);
		e->status = status;
	}
	return status;
}

/* Whether the worker goes on after this run. */
static bool
goes_on(const struct cmd_each *e)
{
	return e->status == 0 && !e->hold.ended.is_lost && e->hold.told == 0 &&
	       e->hold.number == 0;
}

/* Keep an entry that failed for good below a key of its own. False: the cluster
 * is away, or the worker has lost its key; so the entry has to come again. */
static bool
keep_failed(struct cmd_each *e, const struct cmd_jobs_entry *entry)
{
	char key[RK_KEY_BYTES + 32], fence[RK_KEY_BYTES + 32], session[17];
	char failure[CMD_JOBS_FAILURE];
	const struct rk_data data = {e->jobs.data + entry->at, entry->len};
	const struct rk_batch batch = {.entries = &data,
				       .count = 1,
				       .session = session,
				       .first_seq = 1};
	const struct rk_keyed keyed = {.key = key, .only_if = fence};
	struct rk_appended done;
	struct rk_error err;
	enum rk_code rc;
	rk_index there;

	rk_session_new(session);
	snprintf(key, sizeof key, "%s%" PRIu64, e->failed, entry->index);
	snprintf(fence, sizeof fence, "%s=%" PRIu64, e->hold.lease.key,
		 e->hold.lease.index);
	rc = rk_client_append_keyed(e->hold.lease.client, &batch, &keyed, &done,
				    &there, &err);
	cmd_jobs_say_failure(e->hold.ended.status, failure);
	if (rc == RK_OK)
		cmd_warn(e->cmd, "entry %" PRIu64 " %s; kept as %s",
			 entry->index, failure, key);
	else
		cmd_warn(e->cmd, "entry %" PRIu64 " %s, and is not kept: %s",
			 entry->index, failure, err.text);
	/* What is refused for another reason, such as its size, always is. */
	return rc == RK_OK || (rc == RK_REJECTED && there == RK_KEY_NO_INDEX);
}

/* Wait before the next try, and keep the worker's key meanwhile. False: there
 * must not be one. */
static bool
wait_to_try(struct cmd_each *e, uint64_t pause_ms)
{
	uint64_t until_ms = cmd_boot_ms() + pause_ms;
	struct cmd_hold *h = &e->hold;
	enum rk_code rc = RK_OK;
	struct rk_error err;
	uint64_t due_ms;

	h->is_ending = false; /* So a signal ends the pause. */
	while (rc == RK_OK && goes_on(e) && cmd_boot_ms() < until_ms) {
		due_ms = cmd_lease_due_ms(&h->lease);
		cmd_hold_wait(h, due_ms < until_ms ? due_ms : until_ms);
		cmd_hold_limit(h, CMD_NEVER);
		rc = cmd_hold_freshen(h, &err);
	}
	if (rc != RK_OK && goes_on(e))
		cmd_warn(e->cmd, "%s; trying again", err.text);
	return rc == RK_OK && goes_on(e);
}

/* What a signal has ended does not begin again without a message. */
static void
say_again(const struct cmd_each *e, const char *when)
{
	if (e->hold.told != 0 || WIFSIGNALED(e->hold.ended.status))
		cmd_note(e->cmd, "entry %" PRIu64 " was interrupted; %s",
			 e->jobs.entries[e->done].index, when);
}

/* Run the command for the next `count` entries until it succeeds or has used up
 * its tries. False: the worker must stop before that. */
static bool
run(struct cmd_each *e, size_t count)
{
	uint64_t pause_ms = PAUSE_MS;
	unsigned try = 0;
	size_t i;
	int status;

	while ((status = run_once(e, count)) != 0 && goes_on(e) &&
	       ++try < e->tries) {
		say_again(e, "trying again");
		if (!wait_to_try(e, pause_ms))
			return false;
		pause_ms *= 2;
		if (pause_ms > PAUSE_MOST_MS)
			pause_ms = PAUSE_MOST_MS;
	}
	/* No time limits what is asked of the cluster next; but a signal ends
	 * it. */
	cmd_hold_limit(&e->hold, CMD_NEVER);
	e->hold.is_ending = false;
	if (status != 0 && !goes_on(e)) {
		if (e->hold.told != 0)
			say_again(e, "a worker will begin it again");
		return false;
	}
	for (i = e->done; status != 0 && i < e->done + count; i++) {
		if (!keep_failed(e, &e->jobs.entries[i]))
			return false;
	}
	e->done += count;
	e->rest = e->done < e->jobs.count ? e->jobs.entries[e->done].index : 0;
	return goes_on(e);
}

/* Take more entries next time if these took less than RANGE_MS. */
static void
adapt(struct cmd_each *e, uint64_t took_ms)
{
	uint64_t span = e->jobs.count * RANGE_MS / (took_ms > 0 ? took_ms : 1);

	if (span > 2 * e->span)
		span = 2 * e->span;
	if (span > CMD_JOBS_MOST)
		span = CMD_JOBS_MOST;
	e->span = span > e->batch ? span - span % e->batch : e->batch;
}

bool
cmd_each_run(struct cmd_each *e)
{
	uint64_t began_ms = cmd_boot_ms();
	size_t count;

	while (e->done < e->jobs.count) {
		count = e->jobs.count - e->done;
		if (count > e->batch)
			count = e->batch;
		if (!run(e, count))
			return false;
	}
	adapt(e, cmd_boot_ms() - began_ms);
	return true;
}
