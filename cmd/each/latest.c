/* latest.c - run the command for the newest entry of each key (--latest).
 *
 * The stream of changes only says which key to look at. Its entry may be
 * outdated by then, so the key is read again before each run. A version that
 * has failed its tries is run again between the changes, until it succeeds or
 * is outdated. */

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "each/each.h"
#include "raftkit_authors.h"
#include "raftkit_follow.h"
#include "shared/cmd_progress.h"

/* Waiting changes come first for this long, and then a failed version. */
#define TURN_MS 1000

/* A version for which the command has failed. */
struct version {
	char *key;
	rk_index index;
	unsigned failures;
	uint64_t due_ms; /* Of its next run. */
};

struct latest {
	const struct each *each;
	struct rk_job job; /* It points to the next three. */
	char key[RK_KEY_BYTES + 1], author[RK_AUTHOR_BYTES + 1];
	void *data;
	/* For reading keys; the stream has its own. */
	struct rk_client *client;
	enum rk_code rc; /* Of the last read of a key, or of the stream. */
	struct rk_error err;
	struct cmd_task task;      /* The environment points to it. */
	struct cmd_result failure; /* The last one after all tries. */
	rk_index last;             /* The last change that was handled. */
	/* The entries after `last` for which the command has already run. */
	rk_index *ahead;
	size_t ahead_count;
	struct version *failed;
	size_t failed_count;
};

/* ---- running the command ---- */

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
	if (l->ahead == nullptr)
		abort();
	l->ahead[kept] = index;
	l->ahead_count = kept + 1;
	return has_run;
}

/* Get a key. Without an error, `value->data` is null if it has no data. */
static enum rk_code
get_key(const struct latest *l, const char *key, struct rk_key_value *value,
	struct rk_error *err)
{
	const enum rk_code rc = rk_client_key_get(
		l->client, key, RK_LINEARIZABLE, 0, 0, value, err);

	if (rc == RK_ABSENT)
		value->data = nullptr;
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* Whether the key has another entry by now, or none. */
static bool
is_outdated(struct latest *l)
{
	struct rk_key_value value;
	struct rk_error ignored;

	return get_key(l, l->key, &value, &ignored) == RK_OK &&
	       value.index != l->job.index;
}

/* Make the newest entry of the key the job. False: it has no data, or see
 * `l->rc`. */
static bool
get_newest(struct latest *l, const char *key)
{
	struct rk_key_value value;

	l->rc = get_key(l, key, &value, &l->err);
	if (l->rc || value.data == nullptr)
		return false;
	rk_client_key_author(l->client, l->author);
	snprintf(l->key, sizeof l->key, "%s", key);
	l->data = realloc(l->data, value.len + 1);
	if (l->data == nullptr)
		abort();
	l->job = (struct rk_job){.index = value.index,
				 .time_ms = value.time_ms,
				 .key = l->key,
				 .author = l->author,
				 .data = memcpy(l->data, value.data, value.len),
				 .len = value.len};
	return true;
}

/* Schedule another run for the job. */
static void
postpone(struct latest *l, unsigned failures)
{
	const struct rk_job *entry = &l->job;
	char *key = strdup(entry->key);

	l->failed =
		reallocarray(l->failed, l->failed_count + 1, sizeof *l->failed);
	if (l->failed == nullptr || key == nullptr)
		abort();
	l->failed[l->failed_count++] = (struct version){
		.key = key,
		.index = entry->index,
		.failures = failures,
		.due_ms = clock_now_ms() + failure_pause_ms(failures)};
}

/* Leave the job after its run number `runs`, which ended with
 * `r`. */
static void
conclude(struct latest *l, struct cmd_result r, unsigned runs)
{
	const struct each *e = l->each;
	const struct rk_job *entry = &l->job;
	char failure[FAILURE_TEXT_BYTES];

	if (cmd_job_result_status(&r) == 0)
		return;
	l->failure = r;
	if (r.error != 0) {
		cmd_warn(e->cmd, "%s: %s; entry %" PRIu64 " of %s is not done",
			 e->command[0], strerror(r.error), entry->index,
			 entry->key);
		return;
	}
	each_describe(r.status, failure);
	cmd_warn(e->cmd, "entry %" PRIu64 " of %s %s; continuing%s",
		 entry->index, entry->key, failure,
		 e->options.drain ? "" : ", and trying it again later");
	if (!e->options.drain)
		postpone(l, runs);
}

/* Run the command for the job. False: the entry became outdated
 * before its next try. */
static bool
run_tries(struct latest *l)
{
	const struct each *e = l->each;
	struct cmd_result r;
	unsigned try = 0;

	while ((r = each_run_alone(e, &l->job, &l->task)).error == 0 &&
	       r.status != 0 && ++try < e->options.tries) {
		if (WIFSIGNALED(r.status))
			each_note_interrupted(e, l->job.index, "trying again");
		cmd_nap(failure_pause_ms(try));
		if (is_outdated(l))
			return false;
	}
	conclude(l, r, try);
	return true;
}

/* ---- failed versions ---- */

/* The one that is due first; null: there is none. */
static struct version *
first_due(const struct latest *l)
{
	struct version *first = nullptr;
	size_t i;

	for (i = 0; i < l->failed_count; i++) {
		if (first == nullptr || l->failed[i].due_ms < first->due_ms)
			first = &l->failed[i];
	}
	return first;
}

/* Run the command for a version that is due, if it is still the newest. */
static void
run_due(struct latest *l)
{
	struct version *first = first_due(l), v;
	bool is_newest;

	if (first == nullptr || first->due_ms > clock_now_ms())
		return;
	v = *first;
	is_newest = get_newest(l, v.key) && l->job.index == v.index;
	if (l->rc)
		return;
	*first = l->failed[--l->failed_count];
	free(v.key);
	if (is_newest)
		conclude(l, each_run_alone(l->each, &l->job, &l->task),
			 v.failures + 1);
}

/* ---- changes ---- */

static bool
may_continue(const struct latest *l)
{
	return !l->rc && l->failure.error == 0;
}

static bool
on_change(void *user, const struct rk_entry *entry)
{
	struct latest *l = user;
	const struct each *e = l->each;
	char key[RK_KEY_BYTES + 1];

	if (entry->type != RK_ENTRY_DATA || entry->index <= l->last ||
	    !rk_entry_key(entry, key))
		return true;
	/* Without --drain, the stream brings the entry that outdates one. */
	while (get_newest(l, key) && !check_in(l, l->job.index) &&
	       !run_tries(l) && e->options.drain)
		continue;
	if (!l->rc)
		l->last = entry->index;
	return may_continue(l);
}

static void
read_table(struct latest *l, struct rk_client *client)
{
	const struct rk_key_read keys = {.key = l->each->options.key,
					 .latest = true};
	const struct rk_read what = {};
	struct rk_error err;

	if (rk_client_read_keys(client, &what, &keys, on_change, l, &err) &&
	    !l->rc) {
		l->err = err;
		l->rc = err.code;
	}
}

/* Wait for a change, until a failed version is due. */
static void
wait_for_work(const struct latest *l, const struct rk_follower *f)
{
	struct pollfd p = {.fd = rk_follower_fd(f), .events = POLLIN};
	const struct version *first = first_due(l);
	uint64_t now_ms = clock_now_ms();

	if (first == nullptr || first->due_ms > now_ms)
		poll(&p, 1,
		     first != nullptr ? (int)(first->due_ms - now_ms) : -1);
}

static void
take_changes(struct latest *l, struct rk_follower *f)
{
	const uint64_t until_ms = clock_now_ms() + TURN_MS;
	struct rk_follow_event event;

	while (may_continue(l) && clock_now_ms() < until_ms &&
	       rk_follower_take(f, &event)) {
		if (event.type == RK_FOLLOW_ENTRY)
			on_change(l, event.entry);
		if (event.type == RK_FOLLOW_END) {
			l->err = *event.error;
			l->rc = l->err.code;
		}
	}
}

/* Follow until an error. If changes are forgotten before they are read, the
 * follower delivers the whole table again. */
static void
follow(struct latest *l, struct rk_client *client)
{
	const struct rk_follower_options options = {
		.keys = {.key = l->each->options.key, .latest = true}};
	struct rk_follower *f = nullptr;

	l->rc = rk_follower_open(client, &options, &f, &l->err);
	while (may_continue(l)) {
		wait_for_work(l, f);
		take_changes(l, f);
		if (may_continue(l))
			run_due(l);
	}
	rk_follower_close(f);
}

/* A deployment that installs one key must not succeed without it. */
static void
check_key_found(struct latest *l)
{
	const char *const key = l->each->options.key;

	if (!l->rc && l->job.index == 0 && key != nullptr &&
	    strchr(key, '*') == nullptr)
		l->rc = cmd_error(&l->err, RK_ABSENT, "the command was not run",
				  "no such key: %s", key);
}

int
latest_run(const struct each *e)
{
	struct latest l = {.each = e, .client = cmd_client(e->cmd)};
	struct rk_client *client = cmd_client(e->cmd);

	each_reserve_variables();
	read_table(&l, client);
	cmd_progress_end();
	if (e->options.drain)
		check_key_found(&l);
	while (may_continue(&l) && !e->options.drain) {
		follow(&l, client);
		if (each_pause_to_reconnect(e, l.rc, &l.err))
			l.rc = RK_OK;
	}
	rk_client_close(client);
	rk_client_close(l.client);
	free(l.data);
	free(l.ahead);
	while (l.failed_count > 0)
		free(l.failed[--l.failed_count].key);
	free(l.failed);
	return !l.rc ? cmd_job_result_status(&l.failure)
		     : cmd_fail(e->cmd, &l.err);
}
