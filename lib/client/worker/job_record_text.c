/* job_record_text.c - the keys and the text of a record; members read it, too.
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
 * The first line of a job that waits ends with ` wait=2000 team=ID`. That of a
 * running job may have ` ran=5000` or ` held` there. The last words may be
 * ` setback` and ` spared`. */

#include "client/worker/job_record.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

#define SPARED  " spared"
#define SETBACK " setback"
#define RAN     " ran="
#define HELD    " held"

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
	char text[JOB_RECORD_BYTES], end[16];
	const struct job_record empty = {.index = value->index,
					 .written_ms = value->time_ms,
					 .is_unreadable = value->index != 0};
	char *rest = text;
	const char *ran;
	size_t i;

	*r = empty;
	if (value->data == NULL)
		return;
	snprintf(text, sizeof text, "%.*s", (int)value->len,
		 (const char *)value->data);
	if (sscanf(strsep(&rest, "\n"),
		   "%15s %d failed=%u lost=%u stopped=%u retry=%" SCNu64
		   " time=%" SCNu64 " wait=%" SCNu64 " team=%16s",
		   end, &r->number, &r->failed, &r->lost, &r->stopped,
		   &r->retry, &r->time_ms, &r->wait_ms, r->team) < 7) {
		*r = empty;
		return;
	}
	r->is_unreadable = false;
	r->is_spared = strstr(text, SPARED) != NULL;
	r->has_setback = strstr(text, SETBACK) != NULL;
	r->is_held = strstr(text, HELD) != NULL;
	ran = strstr(text, RAN);
	if (ran != NULL)
		r->ran_ms = strtoull(ran + strlen(RAN), NULL, 10);
	if (r->ran_ms > r->written_ms)
		r->ran_ms = 0;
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

struct rk_data
job_record_format(const struct job_record *r, char text[JOB_RECORD_BYTES])
{
	char more[64] = "";

	if (r->wait_ms != 0)
		snprintf(more, sizeof more, " wait=%" PRIu64 " team=%s",
			 r->wait_ms, r->team);
	else if (r->end == JOB_RUNNING && r->ran_ms != 0)
		snprintf(more, sizeof more, RAN "%" PRIu64, r->ran_ms);
	else if (r->end == JOB_RUNNING && r->is_held)
		snprintf(more, sizeof more, HELD);
	snprintf(text, JOB_RECORD_BYTES,
		 "%s %d failed=%u lost=%u stopped=%u retry=%" PRIu64
		 " time=%" PRIu64 "%s%s%s\n%s\n%s\n%s\n%s",
		 ends[r->end], r->number, r->failed, r->lost, r->stopped,
		 r->retry, r->time_ms, more, r->has_setback ? SETBACK : "",
		 r->is_spared ? SPARED : "", r->worker, r->host, r->key,
		 r->message);
	return (struct rk_data){text, strlen(text)};
}

bool
job_record_describe(const struct job_record *r, char text[FAILURE_TEXT_BYTES])
{
	switch (r->end) {
	case JOB_STATUS:
	case JOB_SIGNAL:
		failure_describe(r->end == JOB_SIGNAL, r->number, text);
		return true;
	case JOB_LOST:
		snprintf(text, FAILURE_TEXT_BYTES, "lost its worker %u times",
			 r->lost);
		return true;
	case JOB_STOPPED:
		snprintf(text, FAILURE_TEXT_BYTES, "was interrupted %u times",
			 r->stopped);
		return true;
	case JOB_NONE:
	case JOB_RUNNING:
		break;
	}
	snprintf(text, FAILURE_TEXT_BYTES, "failed");
	return false;
}
