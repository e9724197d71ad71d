/* run_record.c - the record of the last run of a job of raft-once(1). */

#include "records/run_record.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* The largest number that JSON carries exactly. */
#define NUMBER_MAX ((UINT64_C(1) << 53) - 1)

static const char *const state_name[] = {
	[RUN_NONE] = "none",           [RUN_BEGAN] = "began",
	[RUN_DONE] = "done",           [RUN_FAILED] = "failed",
	[RUN_ABANDONED] = "abandoned",
};
#define STATES (sizeof state_name / sizeof state_name[0])

const char *
run_state_name(enum run_state state)
{
	return state_name[state];
}

/* The text after `name`; "" if there is no such field. */
static const char *
field(const char *text, const char *name)
{
	const char *at = strstr(text, name);

	return at != NULL ? at + strlen(name) : "";
}

static uint64_t
read_time(const char *text, const char *name)
{
	struct tm tm = {.tm_sec = 0};
	unsigned ms = 0;
	const char *rest = strptime(field(text, name), "%FT%T", &tm);

	if (rest == NULL || tm.tm_year < 70 || sscanf(rest, ".%3uZ", &ms) != 1)
		return 0;
	return (uint64_t)timegm(&tm) * 1000 + ms;
}

static uint64_t
read_duration(const char *text, const char *name)
{
	uint64_t ms = strtoull(field(text, name), NULL, 10);

	return ms <= NUMBER_MAX ? ms : 0;
}

/* Whether the field is only digits, and fits into an int. */
static bool
has_number(const char *text, const char *name)
{
	const char *word = field(text, name);
	const size_t len = strcspn(word, " \t\r\n");

	return len > 0 && strspn(word, "0123456789") == len &&
	       strtoull(word, NULL, 10) <= INT_MAX;
}

void
run_record_parse(struct run_record *r, rk_index index, uint64_t time_ms,
		 struct rk_data data)
{
	char text[RUN_RECORD_BYTES], state[16];
	const size_t len = data.len < sizeof text ? data.len : sizeof text - 1;

	*r = (struct run_record){.index = index, .changed_ms = time_ms};
	if (len == 0)
		return;
	snprintf(text, sizeof text, "%.*s", (int)len, (const char *)data.data);
	r->late_ms = read_time(text, " late=");
	r->since_ms = read_time(text, " since=");
	if (r->since_ms == 0 || sscanf(text, "%15s %63s", state, r->host) != 2)
		return;
	for (size_t i = 0; i < STATES; i++) {
		if (strcmp(state, state_name[i]) == 0)
			r->state = (enum run_state)i;
	}
	r->status = (int)strtol(field(text, " status="), NULL, 10);
	r->try = (unsigned)strtoul(field(text, " try="), NULL, 10);
	r->has_status = has_number(text, " status=");
	r->has_try = has_number(text, " try=");
	r->every_ms = read_duration(text, " every=");
	r->grace_ms = read_duration(text, " grace=");
	r->ok_ms = read_time(text, " ok=");
	r->due_ms = read_time(text, " due=");
	r->delayed_ms = read_time(text, " delayed=");
	r->forced_ms = read_time(text, " forced=");
	if (r->state == RUN_DONE && r->ok_ms == 0)
		r->ok_ms = r->changed_ms; /* An older program wrote it. */
}

static void
add_word(char text[RUN_RECORD_BYTES], const char *name, const char *value)
{
	size_t len = strlen(text);

	snprintf(text + len, RUN_RECORD_BYTES - len, " %s=%s", name, value);
}

static void
add_number(char text[RUN_RECORD_BYTES], const char *name, uint64_t number)
{
	char value[24];

	snprintf(value, sizeof value, "%" PRIu64, number);
	add_word(text, name, value);
}

static void
add_time(char text[RUN_RECORD_BYTES], const char *name, uint64_t time_ms)
{
	const time_t seconds = (time_t)(time_ms / 1000);
	char value[48];
	struct tm tm;
	size_t len;

	if (time_ms == 0 || gmtime_r(&seconds, &tm) == NULL)
		return;
	len = strftime(value, sizeof value, "%FT%T", &tm);
	snprintf(value + len, sizeof value - len, ".%03uZ",
		 (unsigned)(time_ms % 1000));
	add_word(text, name, value);
}

size_t
run_record_format(const struct run_record *r, char text[RUN_RECORD_BYTES])
{
	snprintf(text, RUN_RECORD_BYTES, "%s %s", state_name[r->state],
		 r->host);
	if (r->state != RUN_BEGAN)
		add_number(text, "status", (uint64_t)r->status);
	add_number(text, "try", r->try);
	add_time(text, "since", r->since_ms);
	if (r->every_ms != 0)
		add_number(text, "every", r->every_ms);
	add_time(text, "ok", r->ok_ms);
	add_time(text, "due", r->due_ms);
	add_time(text, "late", r->late_ms);
	if (r->grace_ms != 0)
		add_number(text, "grace", r->grace_ms);
	add_time(text, "delayed", r->delayed_ms);
	add_time(text, "forced", r->forced_ms);
	return strlen(text);
}

uint64_t
run_record_began_ms(const struct run_record *r)
{
	const uint64_t late_ms =
		r->delayed_ms > r->forced_ms ? r->delayed_ms : r->forced_ms;

	return late_ms > r->since_ms ? late_ms : r->since_ms;
}
