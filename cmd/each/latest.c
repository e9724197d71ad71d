/* latest.c - run the command for the newest entry of each key (--latest).
 *
 * The stream of changes only says which key to look at. Its entry may be
 * outdated by then, so the key is read again before each run. */

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "each/each.h"
#include "shared/progress.h"

struct latest {
	struct each *each;
	struct rk_client
		*client; /* For reading keys; the stream has its own. */
	enum rk_code rc; /* Of the last such read. */
	struct rk_error err;
	struct cmd_task task;      /* The environment points to it. */
	struct cmd_result failure; /* The last one that was not retried. */
	rk_index last;             /* The last change that was handled. */
	/* The entries after `last` for which the command has already run. */
	rk_index *ahead;
	size_t ahead_count;
};

/* Whether the command has run for this entry. Notes that it has from now on. */
static bool
check_in(struct latest *l, rk_index index)
{
	size_t kept = 0;
	bool has_run = false;
	size_t i;

	for (i = 0; i < l->ahead_count; i++) {
		has_run |= l->ahead[i] == index;
		if (l->ahead[i] > l->last && l->ahead[i] != index)
			l->ahead[kept++] = l->ahead[i];
	}
	l->ahead = reallocarray(l->ahead, kept + 1, sizeof *l->ahead);
	if (l->ahead == NULL)
		abort();
	l->ahead[kept] = index;
	l->ahead_count = kept + 1;
	return has_run;
}

struct cmd_result
each_run_alone(const struct each *e, struct cmd_task *task)
{
	struct cmd_result r;

	cmd_progress_end();
	if (!each_make_task(&e->queue, 0, 1, false, task))
		return (struct cmd_result){.error = errno};
	r = cmd_task_run(task, e->command);
	close(task->input);
	return r;
}

bool
each_pause_to_reconnect(const struct each *e, enum rk_code rc,
			const struct rk_error *err)
{
	if (rc != RK_UNREACHABLE && rc != RK_NO_LEADER)
		return false;
	cmd_warn(e->cmd, "%s; trying again", err->text);
	cmd_nap(EACH_RECONNECT_MS);
	return true;
}

/* Whether the key has another entry by now, or none. */
static bool
is_outdated(struct latest *l, const struct each_entry *entry)
{
	struct rk_key_value value;
	struct rk_error ignored;

	return record_get_key(l->client, entry->key, &value, &ignored) ==
		       RK_OK &&
	       value.index != entry->index;
}

/* Run the command for the entry in the queue. False: the entry became outdated
 * before its next try. */
static bool
run_tries(struct latest *l)
{
	struct each *e = l->each;
	const struct each_entry *entry = &e->queue.entries[0];
	char failure[EACH_FAILURE_BYTES];
	struct record record = {.index = 0};
	struct cmd_result r;
	unsigned try = 0;

	while ((r = each_run_alone(e, &l->task)).error == 0 && r.status != 0 &&
	       ++try < e->tries) {
		if (WIFSIGNALED(r.status))
			each_note_interrupted(e, "trying again");
		cmd_nap(each_backoff_ms(try));
		if (is_outdated(l, entry))
			return false;
	}
	if (cmd_result_status(&r) == 0)
		return true;
	l->failure = r;
	each_note_failure(&record, r.status);
	each_describe(&record, failure);
	if (r.error != 0)
		cmd_warn(e->cmd, "%s: %s; entry %" PRIu64 " of %s is not done",
			 e->command[0], strerror(r.error), entry->index,
			 entry->key);
	else
		cmd_warn(e->cmd, "entry %" PRIu64 " of %s %s; continuing",
			 entry->index, entry->key, failure);
	return true;
}

static bool
on_change(void *user, const struct rk_entry *entry)
{
	struct latest *l = user;
	struct each *e = l->each;
	char key[RK_KEY_BYTES + 1], author[RK_AUTHOR_BYTES + 1];
	struct rk_key_value value;

	if (entry->type != RK_ENTRY_DATA || entry->index <= l->last ||
	    !rk_entry_key(entry, key))
		return true;
	/* Without --drain, the stream brings the entry that outdates one. */
	do {
		l->rc = record_get_key(l->client, key, &value, &l->err);
		if (l->rc)
			return false;
		if (value.data == NULL || check_in(l, value.index))
			break;
		rk_client_key_author(l->client, author);
		each_queue_clear(&e->queue);
		each_queue_add(&e->queue, key, author, &value);
	} while (!run_tries(l) && e->is_draining);
	l->last = entry->index;
	return l->failure.error == 0;
}

static enum rk_code
read_changes(struct latest *l, struct rk_client *client, bool follows,
	     struct rk_error *err)
{
	const struct rk_key_read keys = {.key = l->each->key, .latest = true};
	const struct rk_read what = {.follow = follows};
	enum rk_code rc;

	l->rc = RK_OK;
	rc = rk_client_read_keys(client, &what, &keys, on_change, l, err);
	if (!l->rc)
		return rc;
	*err = l->err;
	return l->rc;
}

int
each_latest(struct each *e)
{
	struct latest l = {.each = e, .client = cmd_client(e->cmd)};
	struct rk_client *client = cmd_client(e->cmd);
	struct rk_error err;
	enum rk_code rc;

	rc = read_changes(&l, client, false, &err);
	while (!rc && !e->is_draining && l.failure.error == 0) {
		rc = read_changes(&l, client, true, &err);
		if (each_pause_to_reconnect(e, rc, &err))
			rc = RK_OK;
	}
	rk_client_close(client);
	rk_client_close(l.client);
	each_queue_close(&e->queue);
	free(l.ahead);
	return !rc ? cmd_result_status(&l.failure) : cmd_fail(e->cmd, &err);
}
