/* group.c - list, retry and drop the failed jobs of a group; pause and remove
 * it.
 *
 * To retry or drop jobs, the client lists a page of them, and then names them
 * in a change, with the index at which it began to list. So the change is safe
 * to repeat, and after a lost reply the client knows what it has changed. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "client/worker/choice.h"
#include "client/worker/delayed.h"
#include "client/worker/take.h"
#include "records/group_key.h"

#define KEY_BYTES (2 * RK_KEY_BYTES)

#define FAILED  (1U << RK_STATE_FAILED)
#define WAITING (1U << RK_STATE_WAITING)

/* ---- failed and waiting jobs ---- */

struct failed_call {
	struct choice of;
	const struct rk_failed_jobs *which;
	enum rk_waiting action;
	bool is_waiting; /* Only the jobs that wait for a try are meant. */
	uint64_t count;  /* Of the jobs that were changed. */
	/* The chosen jobs are as they must be, before this one. */
	size_t checked;
	bool next_waits;
};

static bool
deliver_failed(void *user, const struct rk_job_status *s)
{
	const struct rk_failed_jobs *const which =
		((const struct failed_call *)user)->which;
	const struct rk_failed_job job = {
		.index = s->index,
		.time_ms = s->due_ms != 0 ? s->due_ms : s->since_ms,
		.key = s->key,
		.data = s->data,
		.len = s->len,
		.end = s->end,
		.number = s->number,
		.host = s->host,
		.message = s->message};

	return which->job == nullptr || which->job(which->user, &job);
}

/* A script may drop what is listed as failed, so that list has no job that
 * waits. */
static bool
check_job(void *user, const struct rk_job_status *s)
{
	struct failed_call *const f = user;

	if (s->index != f->of.jobs[f->checked])
		return false;
	f->next_waits = f->action == RK_WAITING_LIST && !f->is_waiting &&
			s->state == RK_STATE_WAITING;
	f->checked += !f->next_waits;
	return !f->next_waits && f->checked < f->of.job_count;
}

/* Replace the indexes of delayed entries, from the job `f->checked` on, by
 * those of their deliveries. False: that job is no such entry. */
static bool
choose_deliveries(struct failed_call *f)
{
	struct delayed_job d = {.client = f->of.handle, .group = f->of.group};
	rk_index *const jobs = f->of.jobs;
	const size_t count = f->of.job_count;
	struct rk_error ignored;

	for (size_t i = f->checked; i < count; i++) {
		if (delayed_find(&d, jobs[i], &ignored) == RK_OK &&
		    d.state == DELAYED_DELIVERED)
			jobs[i] = d.delivery;
		else if (i == f->checked)
			return false;
	}
	f->checked = f->of.job_count = 0;
	(void)!choice_set(&f->of, jobs, count, &ignored);
	mem_free(jobs);
	return true;
}

/* RK_ABSENT: one of the chosen jobs is in another state. */
static enum rk_code
check_chosen(struct failed_call *f, struct rk_error *err)
{
	const char *const word = f->is_waiting ? "waiting" : "failed";
	uint64_t ignored = 0;

	do {
		if (choice_list(&f->of, check_job, f, &ignored, err))
			return err->code;
		if (f->checked == f->of.job_count)
			return RK_OK;
	} while (choose_deliveries(f));
	error_set(err, RK_ABSENT, "the group %s has no %s job %" PRIu64,
		  f->of.group, word, f->of.jobs[f->checked]);
	if (f->next_waits)
		return error_hint(err,
				  "it waits for its next try; see --waiting");
	return error_hint(err,
			  "nothing was changed; see --%s. --cancel withdraws a "
			  "job that is queued",
			  word);
}

/* Change the jobs of `part`, and count them. A request that is repeated does
 * not find those that it has changed before; `expected` is the count then. */
static enum rk_code
change_part(struct failed_call *f, const struct choice *part, rk_index seen,
	    uint64_t expected, struct rk_error *err)
{
	struct client *const c = part->client;
	struct bytes path = {};
	bool was_repeated = false;
	uint64_t count = 0;
	rk_index after = 0;
	enum rk_code rc;

	do {
		choice_put_path(&path, part, after);
		bytes_printf(&path, "&do=%s&seen=%" PRIu64,
			     f->action == RK_WAITING_RETRY ? "retry" : "cancel",
			     seen);
		rc = choice_post(c, &path, 0, err);
		if (rc)
			break;
		was_repeated |= c->reply.was_repeated;
		count += take_number(c->reply.json, "count");
		after = take_number(c->reply.json, "after");
	} while (after != 0);
	f->count += was_repeated && !rc ? expected : count;
	return rc;
}

/* `*goes_on` becomes false if the caller's function stops the call. */
static enum rk_code
change_page(struct failed_call *f, const struct page *p, bool *goes_on,
	    struct rk_error *err)
{
	rk_index jobs[CHOICE_PAGE_JOBS];
	struct choice part = f->of;

	part.jobs = jobs;
	part.job_count = 0;
	for (size_t i = 0; i < p->count && *goes_on; i++) {
		const struct listed_job *const j = &p->jobs[i];

		if (f->action == RK_WAITING_RETRY && j->is_erased &&
		    j->status.state == RK_STATE_FAILED)
			*goes_on = deliver_failed(f, &j->status);
		else
			jobs[part.job_count++] = j->status.index;
	}
	return part.job_count > 0
		       ? change_part(f, &part, p->seen, part.job_count, err)
		       : RK_OK;
}

static enum rk_code
change(struct failed_call *f, struct rk_error *err)
{
	struct page p = {};
	enum rk_code rc = RK_OK;
	bool goes_on = true;

	while (!rc && goes_on && !p.is_last) {
		rc = choice_turn_page(&f->of, &p, err);
		if (!rc)
			rc = change_page(f, &p, &goes_on, err);
	}
	choice_close_page(&p);
	return rc;
}

static bool
find_first(void *job, const struct rk_job_status *s)
{
	*(rk_index *)job = s->index;
	return false;
}

/* RK_REJECTED: a job that was to be dropped has been claimed meanwhile. */
static enum rk_code
check_dropped(struct failed_call *f, struct rk_error *err)
{
	uint64_t ignored = 0;
	rk_index job = 0;

	f->of.states = ((1U << CHOICE_STATES) - 1) &
		       ~(1U << RK_STATE_CANCELLED | 1U << RK_STATE_UNKNOWN);
	if (choice_list(&f->of, find_first, &job, &ignored, err))
		return err->code;
	if (job == 0)
		return RK_OK;
	return error_set(err, RK_REJECTED,
			 "job %" PRIu64 " has just begun a try", job);
}

static enum rk_code
act(struct failed_call *f, struct rk_error *err)
{
	const struct rk_failed_jobs *const which = f->which;
	uint64_t ignored = 0;

	if (error_check_spare(which->spare, "rk_failed_jobs", err) ||
	    choice_set(&f->of, which->indexes, which->count, err))
		return err->code;
	if (choice_is_empty(which->indexes, which->count))
		return RK_OK;
	f->of.is_brief = true;
	f->of.states = f->is_waiting           ? WAITING
		       : f->of.jobs != nullptr ? FAILED | WAITING
					       : FAILED;
	if (f->of.jobs != nullptr && check_chosen(f, err))
		return err->code;
	if (f->action == RK_WAITING_LIST) {
		f->of.is_brief = false;
		f->of.states = f->is_waiting ? WAITING : FAILED;
		return choice_list(&f->of, deliver_failed, f, &ignored, err);
	}
	if (change(f, err))
		return err->code;
	return f->action == RK_WAITING_DROP && f->count < f->of.job_count
		       ? check_dropped(f, err)
		       : RK_OK;
}

static enum rk_code
run(struct rk_client *client, const char *group, struct failed_call f,
    uint64_t *count, struct rk_error *err)
{
	static const struct rk_failed_jobs all;
	CLIENT_HELD struct client *c = client_begin(client, err);
	enum rk_code rc;

	f.of = (struct choice){.client = c, .handle = client, .group = group};
	if (f.which == nullptr)
		f.which = &all;
	rc = c != nullptr ? act(&f, err) : err->code;
	mem_free(f.of.jobs);
	if (count != nullptr)
		*count = f.count;
	return rc;
}

enum rk_code
rk_group_failed(struct rk_client *c, const char *group,
		const struct rk_failed_jobs *which, struct rk_error *err)
{
	const struct failed_call f = {.which = which,
				      .action = RK_WAITING_LIST};

	return run(c, group, f, nullptr, err);
}

enum rk_code
rk_group_retry(struct rk_client *c, const char *group,
	       const struct rk_failed_jobs *which, uint64_t *count,
	       struct rk_error *err)
{
	const struct failed_call f = {.which = which,
				      .action = RK_WAITING_RETRY};

	return run(c, group, f, count, err);
}

enum rk_code
rk_group_drop(struct rk_client *c, const char *group,
	      const struct rk_failed_jobs *which, uint64_t *count,
	      struct rk_error *err)
{
	const struct failed_call f = {.which = which,
				      .action = RK_WAITING_DROP};

	return run(c, group, f, count, err);
}

enum rk_code
rk_group_waiting(struct rk_client *c, const char *group, enum rk_waiting action,
		 const struct rk_failed_jobs *which, uint64_t *count,
		 struct rk_error *err)
{
	const struct failed_call f = {
		.which = which, .action = action, .is_waiting = true};

	if ((unsigned)action > RK_WAITING_DROP)
		return error_set(err, RK_USAGE,
				 "%d is no action for waiting jobs",
				 (int)action);
	return run(c, group, f, count, err);
}

/* ---- the group as a whole ---- */

static enum rk_code
find_group(struct rk_client *c, const char *group, bool *exists,
	   struct rk_error *err)
{
	static const char *const prefixes[] = {KEY_POSITIONS, KEY_SELECTIONS};

	*exists = false;
	for (size_t i = 0; i < LEN(prefixes) && !*exists; i++) {
		struct rk_key_value value;
		char key[KEY_BYTES];
		struct rk_error why;
		enum rk_code rc;

		snprintf(key, sizeof key, "%s%s", prefixes[i], group);
		rc = rk_client_key_get(c, key, RK_LINEARIZABLE, 0, 0, &value,
				       &why);
		if (rc && rc != RK_ABSENT)
			return (*err = why).code;
		*exists = value.index != 0;
	}
	return RK_OK;
}

static enum rk_code
check_group(struct rk_client *c, const char *group, struct rk_error *err)
{
	bool exists;

	if (find_group(c, group, &exists, err))
		return err->code;
	if (exists)
		return RK_OK;
	error_set(err, RK_ABSENT, "there is no group %s", group);
	return error_hint(err, "see raft-status --groups");
}

/* Write a reserved key. It is no error if the condition does not hold. */
static enum rk_code
put_own_key(struct rk_client *c, const char *key, const char *only_if,
	    const char *text, struct rk_error *err)
{
	const struct rk_keyed keyed = {
		.key = key, .only_if = only_if, .reserved = true};
	const struct rk_data data = {text, strlen(text)};
	char session[17];
	const struct rk_batch batch = {.entries = &data,
				       .count = 1,
				       .session = session,
				       .first_seq = 1};
	struct rk_error why;
	rk_index there;
	enum rk_code rc;

	rk_session_new(session);
	rc = rk_client_append_whole(c, &batch, &keyed, nullptr, &there, &why);
	if (!rc || (rc == RK_REJECTED && there != RK_KEY_NO_INDEX))
		return RK_OK;
	return (*err = why).code;
}

enum rk_code
rk_group_pause(struct rk_client *c, const char *group, struct rk_error *err)
{
	char key[KEY_BYTES];

	if (choice_check_name(group, err) || check_group(c, group, err))
		return err->code;
	snprintf(key, sizeof key, KEY_ATTEMPTS "%s" KEY_PAUSED, group);
	return put_own_key(c, key, "0", "paused", err);
}

enum rk_code
rk_group_resume(struct rk_client *c, const char *group, struct rk_error *err)
{
	char key[KEY_BYTES];
	const struct rk_keyed keyed = {.key = key, .reserved = true};
	struct rk_error why;
	enum rk_code rc;

	if (choice_check_name(group, err))
		return err->code;
	snprintf(key, sizeof key, KEY_ATTEMPTS "%s" KEY_PAUSED, group);
	rc = rk_client_key_delete(c, &keyed, nullptr, &why);
	if (rc == RK_ABSENT)
		return check_group(c, group, err);
	if (rc)
		return (*err = why).code;
	/* This note keeps the pause from counting as a time without a success.
	 * The group goes on even without it. */
	snprintf(key, sizeof key, KEY_ATTEMPTS "%s" KEY_SUCCEEDED, group);
	(void)!put_own_key(c, key, nullptr, NOTE_RESUMED, &why);
	return RK_OK;
}

/* If the group has gone since it was seen, an earlier attempt has removed it.
 */
static enum rk_code
remove_group(struct rk_client *client, const char *group, bool was_seen,
	     bool is_forced, struct rk_error *err)
{
	CLIENT_HELD struct client *c = client_begin(client, err);
	struct bytes path = {};
	struct rk_error why;

	if (c == nullptr)
		return err->code;
	choice_put_group(&path, group);
	bytes_printf(&path, "?do=remove&seen=%" PRIu64 "%s", c->reply.applied,
		     is_forced ? "&force" : "");
	if (choice_post(c, &path, 0, &why) == RK_OK ||
	    (was_seen && c->reply.status == 404 &&
	     (why.code == RK_ABSENT || why.code == RK_UNKNOWN)))
		return RK_OK;
	return (*err = why).code;
}

static enum rk_code
find_and_remove(struct rk_client *c, const char *group, bool is_forced,
		struct rk_error *err)
{
	bool exists;

	if (choice_check_name(group, err) || find_group(c, group, &exists, err))
		return err->code;
	return remove_group(c, group, exists, is_forced, err);
}

enum rk_code
rk_group_remove(struct rk_client *c, const char *group, struct rk_error *err)
{
	return find_and_remove(c, group, false, err);
}

enum rk_code
rk_group_discard(struct rk_client *c, const char *group, struct rk_error *err)
{
	return find_and_remove(c, group, true, err);
}
