/* job_record.c - what the cluster knows about a single job of a group. */

#include "client/worker/job_record.h"

#include <string.h>

/* Jobs that fail together must not all be due together: each waits up to this
 * part longer. */
#define JITTER_PART 4

enum rk_code
job_record_get(struct rk_client *client, const char *key, struct job_record *r,
	       struct rk_error *err)
{
	struct rk_key_value value;

	if (key_calls_get(client, key, &value, err))
		return err->code;
	job_record_parse(r, &value);
	return RK_OK;
}

enum rk_code
job_record_put(struct rk_client *client, const char *key, const char *only_if,
	       struct job_record *r, struct rk_error *err)
{
	char text[JOB_RECORD_BYTES];

	return key_calls_put(client, key, only_if, job_record_format(r, text),
			     &r->index, err);
}

/* ---- tries ---- */

bool
job_record_is_used_up(const struct job_record *r, uint64_t tries)
{
	const bool has_failed = r->end == JOB_STATUS || r->end == JOB_SIGNAL;

	return (has_failed && r->wait_ms == 0 && r->failed >= tries) ||
	       r->lost >= JOB_LOST_MOST || r->stopped >= JOB_STOPPED_MOST;
}

uint64_t
job_backoff_ms(const struct rk_worker_options *options, unsigned failed,
	       uint64_t chance)
{
	const uint64_t most_ms = options->backoff_most_ms;
	uint64_t wait_ms = options->backoff_ms;
	unsigned i;

	if (wait_ms == 0)
		return 1;
	for (i = 1; i < failed && wait_ms < most_ms; i++)
		wait_ms *= 2;
	wait_ms += chance % (wait_ms / JITTER_PART + 1);
	return wait_ms < most_ms ? wait_ms : most_ms;
}

/* ---- the job's own entry ---- */

bool
job_is_selected(const char *pattern, const char *key)
{
	const size_t len = pattern != NULL ? strcspn(pattern, "*") : 0;

	if (len == 0)
		return key[0] != '@' && (pattern == NULL || key[0] != '\0');
	return pattern[len] == '*' ? strncmp(key, pattern, len) == 0
				   : strcmp(key, pattern) == 0;
}

void
job_origin_take(struct job_origin *o, const struct rk_entry *entry,
		bool has_its_data)
{
	*o = (struct job_origin){.kind = entry->type == RK_ENTRY_GONE
						 ? ORIGIN_ERASED
					 : has_its_data ? ORIGIN_SAME
							: ORIGIN_CHANGED};
	if (!rk_entry_key(entry, o->key))
		o->key[0] = '\0';
	if (has_its_data)
		rk_entry_author(entry, o->author);
	o->time_ms = entry->time_ms;
}

void
job_origin_recall(struct job_origin *o, const char *pattern,
		  const struct job_record *r)
{
	*o = (struct job_origin){.kind = ORIGIN_FORGOTTEN};
	if (!job_is_selected(pattern, r->key))
		return;
	memcpy(o->key, r->key, sizeof o->key);
	o->time_ms = r->time_ms;
}

enum rk_code
job_origin_read(struct rk_client *client, const char *pattern, rk_index from,
		rk_index to,
		bool (*entry)(void *user, const struct rk_entry *entry),
		void *user, struct rk_error *err)
{
	const struct rk_read what = {.from = (int64_t)from,
				     .to = to,
				     .types = 1U << RK_ENTRY_DATA |
					      1U << RK_ENTRY_GONE};
	const struct rk_key_read keys = {.key = pattern};

	return rk_client_read_keys(client, &what, &keys, entry, user, err);
}
