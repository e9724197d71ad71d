/* job_record.c - what the cluster knows about a single job of a group.
 *
 * A record is five lines of text: the counts, the worker, the host, the job's
 * key and its last message.
 *
 *   status 7 failed=2 lost=0 stopped=0 retry=0 time=1795417933794
 *   @each/@workers/mailers/web1-12-5f0c1e=991
 *   web1
 *   mail/out
 *   curl: (7) Failed to connect
 *
 * The first line of a job that waits ends with ` wait=2000 team=ID`, which
 * released workers ignore. */

#include "worker/job_record.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"

#define TEXT_BYTES 2048

static const char *const ends[] = {
	[JOB_NONE] = "none",     [JOB_RUNNING] = "running",
	[JOB_STATUS] = "status", [JOB_SIGNAL] = "signal",
	[JOB_LOST] = "lost",     [JOB_STOPPED] = "stopped",
};

void
job_keys_init(struct job_keys *k, const char *group, rk_index job)
{
	snprintf(k->record, sizeof k->record, JOB_RECORD_TREE "%" PRIu64, group,
		 job);
	snprintf(k->failed, sizeof k->failed, JOB_FAILED_TREE "%" PRIu64, group,
		 job);
	snprintf(k->retry, sizeof k->retry, JOB_RETRY_TREE "%" PRIu64, group,
		 job);
}

static void
take_line(char **rest, char *to, size_t size)
{
	snprintf(to, size, "%s", *rest != NULL ? strsep(rest, "\n") : "");
}

void
job_record_parse(struct job_record *r, const struct rk_key_value *value)
{
	char text[TEXT_BYTES], end[16];
	char *rest = text;
	size_t i;

	*r = (struct job_record){.index = value->index,
				 .written_ms = value->time_ms};
	if (value->data == NULL)
		return;
	snprintf(text, sizeof text, "%.*s", (int)value->len,
		 (const char *)value->data);
	if (sscanf(strsep(&rest, "\n"),
		   "%15s %d failed=%u lost=%u stopped=%u retry=%" SCNu64
		   " time=%" SCNu64 " wait=%" SCNu64 " team=%16s",
		   end, &r->number, &r->failed, &r->lost, &r->stopped,
		   &r->retry, &r->time_ms, &r->wait_ms, r->team) < 7)
		return;
	if (r->wait_ms > 2 * RK_WORKER_BACKOFF_MOST_MS)
		r->wait_ms = 0;
	for (i = 0; i < LEN(ends); i++) {
		if (strcmp(end, ends[i]) == 0)
			r->end = (enum job_end)i;
	}
	take_line(&rest, r->worker, sizeof r->worker);
	take_line(&rest, r->host, sizeof r->host);
	take_line(&rest, r->key, sizeof r->key);
	take_line(&rest, r->message, sizeof r->message);
}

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
	       const struct job_record *r, struct rk_error *err)
{
	char text[TEXT_BYTES], wait[64] = "";

	if (r->wait_ms != 0)
		snprintf(wait, sizeof wait, " wait=%" PRIu64 " team=%s",
			 r->wait_ms, r->team);
	snprintf(text, sizeof text,
		 "%s %d failed=%u lost=%u stopped=%u retry=%" PRIu64
		 " time=%" PRIu64 "%s\n%s\n%s\n%s\n%s",
		 ends[r->end], r->number, r->failed, r->lost, r->stopped,
		 r->retry, r->time_ms, wait, r->worker, r->host, r->key,
		 r->message);
	return key_calls_put(client, key, only_if,
			     (struct rk_data){text, strlen(text)}, NULL, err);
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
job_origin_compare(struct job_origin *o, struct rk_data data,
		   const struct rk_entry *entry)
{
	const bool is_erased = entry->type == RK_ENTRY_GONE;

	*o = (struct job_origin){.kind = ORIGIN_OTHER};
	if (!is_erased && data.data != NULL &&
	    (entry->len != data.len ||
	     (data.len > 0 && memcmp(entry->data, data.data, data.len) != 0)))
		return;
	o->kind = is_erased ? ORIGIN_ERASED : ORIGIN_SAME;
	if (!rk_entry_key(entry, o->key))
		o->key[0] = '\0';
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
