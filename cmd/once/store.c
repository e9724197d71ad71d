/* store.c - read and write the keys of jobs and crontabs. */

#include "once/store.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/mem.h"

/* The limits for one of the repeated requests. */
#define ATTEMPT_LEAST_MS 1000
#define ATTEMPT_MOST_MS  10000

#define CONDITIONS_BYTES                                                       \
	((STORE_CONDITIONS + 1) * (sizeof(struct store_key) + 24))

struct store_key
store_key(const char *begin, const char *name, const char *end)
{
	struct store_key key;

	snprintf(key.text, sizeof key.text, "%s%s%s", begin, name, end);
	return key;
}

enum rk_code
store_open(struct store *s, struct cmd *c, uint64_t end_ms,
	   struct rk_error *err)
{
	*s = (struct store){.end_ms = end_ms};
	if (cmd_try_configure(c, err))
		return err->code;
	return cmd_open_client(&c->client, &c->tls, &s->client, err);
}

/* ---- outages ---- */

bool
store_is_outage(enum rk_code rc)
{
	return rc == RK_UNREACHABLE || rc == RK_NO_LEADER || rc == RK_UNKNOWN;
}

/* The client, with the time limit for the next request. */
static struct rk_client *
attempt(const struct store *s)
{
	const uint64_t now_ms = clock_wall_ms();
	uint64_t ms = ATTEMPT_MOST_MS;

	if (s->end_ms > now_ms && s->end_ms - now_ms < ms)
		ms = s->end_ms - now_ms;
	if (s->end_ms != 0)
		rk_client_set_timeout(s->client, ms > ATTEMPT_LEAST_MS
							 ? ms
							 : ATTEMPT_LEAST_MS);
	return s->client;
}

static bool
is_repeated(const struct store *s, enum rk_code rc)
{
	return store_is_outage(rc) && clock_wall_ms() < s->end_ms;
}

/* ---- reading ---- */

enum rk_code
store_get(struct store *s, const char *key, struct rk_key_value *value,
	  struct rk_error *err)
{
	enum rk_code rc;

	do {
		rc = rk_client_key_get(attempt(s), key, RK_LINEARIZABLE, 0, 0,
				       value, err);
	} while (is_repeated(s, rc));
	if (rc && rc != RK_ABSENT)
		return rc;
	s->now_ms = rk_client_key_now_ms(s->client);
	return RK_OK;
}

enum rk_code
store_get_record(struct store *s, const char *name, struct run_record *r,
		 struct rk_error *err)
{
	struct rk_key_value value;

	if (store_get(s, store_key(KEY_JOBS, name, "").text, &value, err))
		return err->code;
	run_record_parse(r, value.index, value.time_ms,
			 (struct rk_data){value.data, value.len});
	return RK_OK;
}

enum rk_code
store_get_pause(struct store *s, const char *pause, struct run_record *r,
		rk_index *index, struct rk_error *err)
{
	struct rk_key_value value;
	uint64_t until_ms;

	if (store_get(s, pause, &value, err))
		return err->code;
	*index = value.index;
	if (bytes_parse_u64(value.data, value.len, CMD_NUMBER_MAX, &until_ms) &&
	    until_ms > s->now_ms)
		r->paused_ms = until_ms;
	return RK_OK;
}

void
store_wait(struct store *s, const char *key, rk_index index, uint64_t wait_ms)
{
	struct rk_key_value value;
	struct rk_error ignored;

	(void)!rk_client_key_get(attempt(s), key, RK_LINEARIZABLE, index,
				 wait_ms, &value, &ignored);
}

/* ---- writing ---- */

/* Write the conditions of a request that replaces the entry `index`. */
static void
format_terms(char text[CONDITIONS_BYTES], rk_index index,
	     const struct store_terms *terms)
{
	int len = snprintf(text, CONDITIONS_BYTES, "%" PRIu64, index);

	for (size_t i = 0; terms != nullptr && i < STORE_CONDITIONS; i++) {
		if (terms->of[i].key != nullptr)
			len += snprintf(text + len,
					CONDITIONS_BYTES - (size_t)len,
					"\n%s=%" PRIu64, terms->of[i].key,
					terms->of[i].index);
	}
}

static enum rk_code
changed_or(enum rk_code rc, rk_index there, struct rk_error *err)
{
	if (rc == RK_REJECTED && there != RK_KEY_NO_INDEX)
		return err->code = STORE_CHANGED;
	return rc;
}

/* An attempt had no reply, and its repetition was refused. Find out whether
 * that attempt has written `text`. */
static enum rk_code
find_own_write(struct store *s, const char *key, const char *text,
	       rk_index *index, struct rk_error *err)
{
	struct rk_key_value value;
	struct rk_error why;

	if (store_get(s, key, &value, &why)) {
		*err = why;
		return why.code;
	}
	if (value.index == *index || value.len != strlen(text) ||
	    memcmp(value.data, text, value.len) != 0)
		return STORE_CHANGED;
	*index = value.index;
	return RK_OK;
}

enum rk_code
store_put(struct store *s, const char *key, const char *text, uint64_t ttl_ms,
	  const struct store_terms *terms, rk_index *index,
	  struct rk_error *err)
{
	char conditions[CONDITIONS_BYTES];
	const struct rk_data data = {text, strlen(text)};
	const struct rk_batch batch = {.entries = &data, .count = 1};
	const struct rk_keyed keyed = {.key = key,
				       .only_if = conditions,
				       .ttl_ms = ttl_ms,
				       .reserved = true};
	unsigned unanswered = 0;
	struct rk_appended done;
	rk_index there;
	enum rk_code rc;

	format_terms(conditions, *index, terms);
	do {
		rc = rk_client_append_keyed(attempt(s), &batch, &keyed, &done,
					    &there, err);
	} while ((rc == RK_UNKNOWN && unanswered++ == 0) || is_repeated(s, rc));
	if (!rc)
		*index = done.runs[0].first;
	/* Callers repeat after STORE_CHANGED, so it must mean nothing else. */
	if (rc == RK_ABSENT)
		rc = err->code = RK_FAILED;
	rc = changed_or(rc, there, err);
	if (rc == STORE_CHANGED && unanswered > 0)
		return find_own_write(s, key, text, index, err);
	return rc;
}

enum rk_code
store_put_record(struct store *s, const char *name, struct run_record *r,
		 const struct store_terms *terms, struct rk_error *err)
{
	char text[RUN_RECORD_BYTES];

	run_record_format(r, text);
	return store_put(s, store_key(KEY_JOBS, name, "").text, text, 0, terms,
			 &r->index, err);
}

enum rk_code
store_renew(struct store *s, const char *key, rk_index index,
	    struct rk_error *err)
{
	rk_index there;
	enum rk_code rc;

	do {
		rc = rk_client_key_renew(attempt(s), key, index, &there, err);
	} while (is_repeated(s, rc));
	return changed_or(rc, there, err);
}

enum rk_code
store_delete(struct store *s, const char *key, rk_index index,
	     const struct store_terms *terms, struct rk_error *err)
{
	char conditions[CONDITIONS_BYTES];
	const struct rk_keyed keyed = {
		.key = key, .only_if = conditions, .reserved = true};
	rk_index there;
	enum rk_code rc;

	format_terms(conditions, index, terms);
	do {
		rc = rk_client_key_delete(attempt(s), &keyed, &there, err);
	} while (is_repeated(s, rc));
	return changed_or(rc, there, err);
}

void
store_keep_output(struct store *s, const struct cmd *c, const char *name,
		  const struct run_record *r, rk_index start,
		  const struct capture *capture)
{
	struct rk_kept_run run = {
		.job = start,
		.began_ms = clock_wall_ms() - r->took_ms,
		.took_ms = r->took_ms,
		.attempt = r->try,
		.is_done = r->state == RUN_DONE,
		.end = r->state == RUN_FAILED ? RK_JOB_STATUS : RK_JOB_STOPPED,
		.number = r->status};
	struct rk_error err;
	enum rk_code rc;

	if (capture->wish.keep_bytes == 0)
		return;
	capture_get_outputs(capture, &run);
	do {
		rc = rk_client_keep_run(attempt(s),
					store_key(KEY_JOB_RUNS, name, "").text,
					nullptr, &run, &err);
	} while (is_repeated(s, rc));
	if (rc)
		cmd_warn(c, "the output of %s is not kept: %s", name, err.text);
}

/* ---- many jobs ---- */

/* What a listing has delivered. */
struct listing {
	struct store_jobs *jobs;
	struct bytes locked; /* Names of jobs, each with a NUL. */
};

static bool
on_entry(void *user, const struct rk_entry *entry)
{
	struct listing *const l = user;
	struct store_jobs *const j = l->jobs;
	char key[RK_KEY_BYTES + 1];
	struct store_job *job;

	if (!rk_entry_key(entry, key))
		return true;
	if (strncmp(key, KEY_RUNNING, strlen(KEY_RUNNING)) == 0) {
		bytes_printf(&l->locked, "%s%c", key + strlen(KEY_RUNNING),
			     '\0');
		return true;
	}
	j->rows = mem_grow(j->rows, &j->cap, j->count + 1, sizeof *job);
	job = &j->rows[j->count++];
	job->is_locked = false;
	snprintf(job->name, sizeof job->name, "%s", key + strlen(KEY_JOBS));
	run_record_parse(&job->record, entry->index, entry->time_ms,
			 (struct rk_data){entry->data, entry->len});
	return true;
}

static enum rk_code
list_keys(struct store *s, const char *pattern, struct listing *l,
	  struct rk_error *err)
{
	const struct rk_read what = {.types = 1U << RK_ENTRY_DATA |
					      1U << RK_ENTRY_GONE};
	const struct rk_key_read keys = {.key = pattern, .latest = true};
	const size_t count = l->jobs->count;
	enum rk_code rc;

	do {
		l->jobs->count = count;
		rc = rk_client_read_keys(attempt(s), &what, &keys, on_entry, l,
					 err);
	} while (is_repeated(s, rc));
	return rc;
}

static bool
has_begun_run(const struct store_jobs *jobs)
{
	for (size_t i = 0; i < jobs->count; i++) {
		if (jobs->rows[i].record.state == RUN_BEGAN)
			return true;
	}
	return false;
}

/* A job begins with its name, so `a` may be either. */
static int
compare_names(const void *a, const void *b)
{
	return strcmp(a, ((const struct store_job *)b)->name);
}

struct store_job *
store_find(const struct store_jobs *jobs, const char *name)
{
	return jobs->count > 0 ? bsearch(name, jobs->rows, jobs->count,
					 sizeof *jobs->rows, compare_names)
			       : nullptr;
}

enum rk_code
store_list(struct store *s, const char *prefix, struct store_jobs *jobs,
	   struct rk_error *err)
{
	struct listing l = {.jobs = jobs};
	enum rk_code rc;

	*jobs = (struct store_jobs){};
	rc = list_keys(s, store_key(KEY_JOBS, prefix, "*").text, &l, err);
	if (!rc && prefix[0] != '\0' && has_begun_run(jobs))
		rc = list_keys(s, store_key(KEY_RUNNING, prefix, "*").text, &l,
			       err);
	if (jobs->count > 0)
		qsort(jobs->rows, jobs->count, sizeof *jobs->rows,
		      compare_names);
	for (size_t at = 0; at < l.locked.len;) {
		const char *const name = (const char *)l.locked.data + at;
		struct store_job *const job = store_find(jobs, name);

		if (job != nullptr)
			job->is_locked = true;
		at += strlen(name) + 1;
	}
	bytes_close(&l.locked);
	return rc;
}
