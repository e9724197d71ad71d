/* test_past.c - the runs that a series of records tells of. */

#include "unit.h"

#include <stdio.h>

#include "base/bytes.h"
#include "base/timestamp.h"
#include "once/past.h"

/* A time of one day, as `12:00`. */
#define T(time) "2027-02-01T" time ":00.000Z"

#define CRON                    " cron=*_*_*_*_*"
#define BEGAN(host, try, since) "began " host " try=" #try " since=" T(since)
#define ENDED(state, status, since)                                            \
	state " a status=" #status " try=1 since=" T(since)

static const struct series {
	const char *name;
	/* The minute after 12:00 of each record, and its text; "": deleted. */
	struct {
		unsigned minute;
		const char *text;
	} records[5];
	const char *expected; /* Times are in minutes after 12:00. */
} cases[] = {
	{"a start and an end",
	 {{0, BEGAN("a", 1, "12:00")},
	  {9, ENDED("failed", 1, "12:00") " took=60000"}},
	 "0 failed 1;"},
	{"0.11.0 has no duration",
	 {{0, BEGAN("a", 1, "12:00")}, {9, ENDED("failed", 1, "12:00")}},
	 "0 failed 9;"},
	{"only the end is kept",
	 {{9, ENDED("done", 0, "12:00") CRON " slot=" T("12:00")}},
	 "0 done 0;"},
	{"a second try",
	 {{0, BEGAN("a", 1, "12:00")},
	  {1, ENDED("failed", 1, "12:00")},
	  {2, BEGAN("b", 2, "12:00")}},
	 "0 failed 1;2 running 0;"},
	{"the same host repeats a lost run",
	 {{0, BEGAN("a", 1, "12:00")}, {5, BEGAN("a", 1, "12:00")}},
	 "0 lost 0;5 running 0;"},
	{"a new period rewrites a start",
	 {{0, BEGAN("a", 1, "12:00") " every=5"},
	  {5, BEGAN("a", 1, "12:00") " every=6"}},
	 "0 running 0;"},
	{"a pause rewrites a start, and then an end",
	 {{0, BEGAN("a", 1, "12:00") CRON},
	  {1, BEGAN("a", 1, "12:00") CRON " paused=" T("13:00")},
	  {2, ENDED("done", 0, "12:00") CRON},
	  {3, ENDED("done", 0, "12:00") CRON " paused=" T("13:00")}},
	 "0 done 2;"},
	{"a round reports a lost run",
	 {{0, BEGAN("a", 1, "12:00") CRON},
	  {2, ENDED("abandoned", 123, "12:00") CRON}},
	 "0 lost 0;"},
	{"its host stops it",
	 {{0, BEGAN("a", 1, "12:00")},
	  {2, ENDED("abandoned", 123, "12:00") " took=120000"}},
	 "0 abandoned 2;"},
	{"the record is deleted during a run, and comes back",
	 {{0, BEGAN("a", 1, "12:00")}, {1, ""}, {2, BEGAN("a", 1, "12:02")}},
	 "0 lost 0;2 running 0;"},
	{"two reports of one gap",
	 {{0, "new - due=" T("12:01") CRON},
	  {7, "new - due=" T("12:01") CRON " missed=" T("12:02")},
	  {59, "new - due=" T("12:01") CRON " missed=" T("12:54")}},
	 "1 missed to 54;"},
	{"the first record that is read has a report",
	 {{7, "new - due=" T("12:01") CRON " missed=" T("12:02")}},
	 "1 missed to 2;"},
	{"a new job in a pause",
	 {{1, "new -" CRON " slot=" T("12:01") " paused=" T("13:00")}},
	 "1 skipped 0;"},
	{"a period becomes a schedule",
	 {{0, ENDED("done", 0, "12:00") " every=60000"},
	  {1, ENDED("done", 0, "12:00") CRON " slot=" T("12:00")}},
	 "0 done 0;"},
};

static void
describe(const struct past_runs *runs, uint64_t noon_ms, struct bytes *out)
{
	for (size_t i = 0; i < runs->count; i++) {
		const struct past_run *const r = &runs->rows[i];
		const bool is_missed = r->state == PAST_MISSED;
		const uint64_t last_ms =
			is_missed ? r->until_ms - noon_ms : r->took_ms;

		bytes_printf(out, "%d %s %s%d;",
			     (int)((r->began_ms - noon_ms) / 60000),
			     past_state_name(r->state), is_missed ? "to " : "",
			     (int)(last_ms / 60000));
	}
	bytes_append_char(out, '\0');
}

static void
check(const struct series *s, uint64_t noon_ms)
{
	struct past_runs runs = {};
	struct past_job job = {};
	struct bytes out = {};

	for (size_t i = 0; i < LEN(s->records) && s->records[i].text != nullptr;
	     i++) {
		const char *const text = s->records[i].text;
		struct run_record r;

		run_record_parse(&r, i + 1,
				 noon_ms +
					 s->records[i].minute * UINT64_C(60000),
				 (struct rk_data){text, strlen(text)});
		past_add(&runs, &job, &r);
	}
	describe(&runs, noon_ms, &out);
	if (strcmp((const char *)out.data, s->expected) != 0)
		fail_msg("%s: %s", s->name, (const char *)out.data);
	bytes_close(&out);
	mem_free(runs.rows);
}

static void
records_give_the_runs(void **state)
{
	uint64_t noon_ms;

	(void)state;
	assert_true(timestamp_parse(T("12:00"), TIMESTAMP_LEN, &noon_ms));
	for (size_t i = 0; i < LEN(cases); i++)
		check(&cases[i], noon_ms);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(records_give_the_runs),
	};

	return unit_run("past", tests, LEN(tests));
}
