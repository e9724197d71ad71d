/* record.c - the record of a job's last run, and when the next one is due. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "once/record.h"
#include "records/age.h"

#define HOUR_MS UINT64_C(3600000)
#define DAY_MS  (24 * HOUR_MS)

/* An hour for the end of summer time, two for `-t 2h`, and one to spare. */
#define GRACE_MOST_MS (4 * HOUR_MS)

/* The shortest month, and how much longer others are. */
#define MONTH_MS       (28 * DAY_MS)
#define MONTH_GRACE_MS (3 * DAY_MS)

static const char *const state_name[] = {
	[RECORD_NONE] = "none",           [RECORD_BEGAN] = "began",
	[RECORD_DONE] = "done",           [RECORD_FAILED] = "failed",
	[RECORD_ABANDONED] = "abandoned",
};
#define STATES (sizeof state_name / sizeof state_name[0])

/* ---- as text ---- */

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

	return ms <= CMD_NUMBER_MAX ? ms : 0;
}

void
record_parse(struct record *r, const struct rk_key_value *entry)
{
	char text[RECORD_BYTES], state[16];
	size_t len = entry->len < sizeof text ? entry->len : sizeof text - 1;

	*r = (struct record){.index = entry->index,
			     .changed_ms = entry->time_ms};
	if (len == 0)
		return;
	snprintf(text, sizeof text, "%.*s", (int)len,
		 (const char *)entry->data);
	r->since_ms = read_time(text, " since=");
	if (r->since_ms == 0 || sscanf(text, "%15s %63s", state, r->host) != 2)
		return;
	for (size_t i = 0; i < STATES; i++) {
		if (strcmp(state, state_name[i]) == 0)
			r->state = (enum record_state)i;
	}
	r->status = (int)strtol(field(text, " status="), NULL, 10);
	r->try = (unsigned)strtoul(field(text, " try="), NULL, 10);
	r->every_ms = read_duration(text, " every=");
	r->grace_ms = read_duration(text, " grace=");
	r->ok_ms = read_time(text, " ok=");
	r->due_ms = read_time(text, " due=");
	r->late_ms = read_time(text, " late=");
	r->delayed_ms = read_time(text, " delayed=");
	r->forced_ms = read_time(text, " forced=");
	if (r->state == RECORD_DONE && r->ok_ms == 0)
		r->ok_ms = r->changed_ms; /* An older program wrote it. */
}

static void
add_word(char text[RECORD_BYTES], const char *name, const char *value)
{
	size_t len = strlen(text);

	snprintf(text + len, RECORD_BYTES - len, " %s=%s", name, value);
}

static void
add_number(char text[RECORD_BYTES], const char *name, uint64_t number)
{
	char value[24];

	snprintf(value, sizeof value, "%" PRIu64, number);
	add_word(text, name, value);
}

static void
add_time(char text[RECORD_BYTES], const char *name, uint64_t time_ms)
{
	char value[CMD_TIME_BYTES];

	if (time_ms == 0)
		return;
	cmd_format_time(value, time_ms);
	add_word(text, name, value);
}

size_t
record_format(const struct record *r, char text[RECORD_BYTES])
{
	snprintf(text, RECORD_BYTES, "%s %s", state_name[r->state], r->host);
	if (r->state != RECORD_BEGAN)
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

/* ---- the schedule ---- */

static uint64_t
later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* The last time up to `now_ms` that is a whole number of periods after
 * `from_ms`. */
static uint64_t
period_start(uint64_t from_ms, uint64_t every_ms, uint64_t now_ms)
{
	if (every_ms == 0 || now_ms < from_ms)
		return from_ms;
	return now_ms - (now_ms - from_ms) % every_ms;
}

/* How late a run may begin before the job is overdue. */
static uint64_t
grace_ms(const struct record *r)
{
	if (r->grace_ms != 0)
		return r->grace_ms;
	if (r->every_ms >= MONTH_MS)
		return MONTH_GRACE_MS + GRACE_MOST_MS;
	return r->every_ms / 2 < GRACE_MOST_MS ? r->every_ms / 2
					       : GRACE_MOST_MS;
}

static bool
was_scheduled(const struct record *r)
{
	return r->state != RECORD_NONE && r->forced_ms != r->since_ms;
}

uint64_t
record_began_ms(const struct record *r)
{
	return later(r->since_ms, later(r->delayed_ms, r->forced_ms));
}

bool
record_drop_future(struct record *r, const struct record_call *call,
		   uint64_t now_ms)
{
	uint64_t every_ms = call->every_ms != 0 ? call->every_ms : r->every_ms;
	/* With a smaller margin, a new leader whose clock is a little behind
	 * would repeat the run. */
	uint64_t latest_ms =
		now_ms + (every_ms != 0 ? every_ms / 2 : AGE_SLACK_MS);

	if (r->delayed_ms > latest_ms)
		r->delayed_ms = 0;
	if (r->forced_ms > latest_ms)
		r->forced_ms = 0;
	if (r->since_ms <= latest_ms)
		return false;
	r->since_ms = now_ms;
	if (every_ms == 0)
		return false;
	r->forced_ms = now_ms; /* See was_scheduled(). */
	return true;
}

bool
record_is_ahead(const struct record *r, const struct record_call *call,
		uint64_t now_ms)
{
	return call->every_ms != 0 && later(r->changed_ms, record_began_ms(r)) >
					      now_ms + call->every_ms / 2;
}

bool
record_is_old(const struct record *r, const struct record_call *call)
{
	/* Without a period a success is permanent. A failure counts only for
	 * the programs that took part in it. */
	if (call->every_ms == 0)
		return r->state == RECORD_NONE ||
		       (r->state == RECORD_FAILED && r->index < call->first);
	if (!was_scheduled(r))
		return true;
	/* One delayed run serves all calls that were waiting when it began. */
	if (call->made_ms < r->delayed_ms)
		return false;
	/* Clocks may differ, and a run may begin late, both by less than half
	 * of a period. */
	return call->made_ms >= r->since_ms + call->every_ms / 2;
}

bool
record_is_due(const struct record *r, const struct record_call *call,
	      int *status)
{
	bool is_final = r->state == RECORD_DONE ||
			(r->state == RECORD_FAILED && r->try >= call->tries);

	*status = 0;
	if (call->is_forced)
		return true;
	/* A forced run that fails does not undo a permanent success. */
	if (call->every_ms == 0 && r->every_ms == 0 && r->ok_ms != 0)
		return false;
	*status = r->status;
	return record_is_old(r, call) || !is_final;
}

bool
record_is_early(const struct record *r, const struct record_call *call)
{
	return !call->is_forced && call->every_ms == r->every_ms &&
	       was_scheduled(r) && record_is_old(r, call) &&
	       call->made_ms + grace_ms(r) / 2 < r->due_ms;
}

static void
begin_forced(struct record *r, struct record_call *call, uint64_t now_ms)
{
	if (!was_scheduled(r))
		r->since_ms = now_ms;
	else if (now_ms == r->since_ms)
		now_ms++; /* See was_scheduled(). */
	r->forced_ms = now_ms;
	r->try = ++call->forced_tries;
}

/* A run that had to wait keeps its place in the schedule. Otherwise the next
 * call could come too soon after it. */
static void
begin_period(struct record *r, const struct record_call *call, uint64_t now_ms)
{
	r->since_ms = period_start(call->made_ms, call->every_ms, now_ms);
	r->delayed_ms = now_ms > call->made_ms ? now_ms : 0;
	r->forced_ms = 0;
	r->try = 1;
}

void
record_begin(struct record *r, struct record_call *call, uint64_t now_ms,
	     const char *host)
{
	uint64_t from_ms;

	if (call->is_forced)
		begin_forced(r, call, now_ms);
	else if (record_is_old(r, call))
		begin_period(r, call, now_ms);
	else if (r->state == RECORD_FAILED)
		r->try++;
	r->state = RECORD_BEGAN;
	snprintf(r->host, sizeof r->host, "%.*s", (int)strcspn(host, " "),
		 host);
	if (call->every_ms != 0)
		r->every_ms = call->every_ms;
	/* A run by hand need not repeat the options of the crontab. */
	if (call->grace_ms != 0 || !call->is_forced)
		r->grace_ms = call->grace_ms;
	from_ms = period_start(r->since_ms, r->every_ms, record_began_ms(r));
	r->due_ms = r->every_ms != 0 ? from_ms + r->every_ms : 0;
	/* A run may take a whole period. */
	r->late_ms = r->every_ms != 0 || r->grace_ms != 0
			     ? now_ms + r->every_ms + grace_ms(r)
			     : 0;
}

void
record_end(struct record *r, uint64_t now_ms)
{
	/* A delayed run may have served a call of the next period. */
	uint64_t next_ms = later(r->due_ms, r->delayed_ms + r->every_ms);

	if (r->state == RECORD_DONE)
		r->ok_ms = now_ms;
	/* After a long run, the call that has waited needs time to begin. */
	r->late_ms =
		r->every_ms != 0 ? later(next_ms, now_ms) + grace_ms(r) : 0;
}
