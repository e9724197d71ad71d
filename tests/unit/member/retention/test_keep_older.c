/* test_keep_older.c - the rules for keys in the setting `keep`. */

#include "unit.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "alone.h"
#include "member/retention/forget_parts.h"
#include "member/retention/keep_warning.h"

#define DAY_MS UINT64_C(86400000)

static uint64_t wall_ms = UINT64_C(1795417933000);

uint64_t __wrap_clock_wall_ms(void);

uint64_t
__wrap_clock_wall_ms(void)
{
	return wall_ms;
}

/* The disk is full at the moment at which copies are to be proposed. */
static bool fills_under_copies;

bool __real_space_refuses(const struct node *n, char why[256]);
bool __wrap_space_refuses(const struct node *n, char why[256]);

bool
__wrap_space_refuses(const struct node *n, char why[256])
{
	if (!fills_under_copies || !n->forgetting->older.is_copying)
		return __real_space_refuses(n, why);
	snprintf(why, 256, "disk full");
	return true;
}

/* Each pass does only one step of each kind of work; otherwise all steps. So
 * the speed of the machine does not matter. */
static bool is_slow;

bool __wrap_budget_portion_is_over(struct portion p);

bool
__wrap_budget_portion_is_over(struct portion p)
{
	(void)p;
	return is_slow;
}

/* Set `keep` to each of the words. */
static void
keep(struct alone *f, const char *words)
{
	struct rk_settings *settings = rk_settings_new();
	struct node_settings *s = &f->node->settings, read;
	char text[200], *rest = text, *word;
	struct rk_error err;

	snprintf(text, sizeof text, "%s", words);
	while ((word = strsep(&rest, " ")) != nullptr)
		assert_int_equal(
			rk_settings_set(settings, "keep", word, "test", &err),
			RK_OK);
	assert_int_equal(settings_read_all(settings, &read, &err), RK_OK);
	s->keep_ms = read.keep_ms;
	s->keep_bytes = read.keep_bytes;
	s->keep_rules = read.keep_rules;
	rk_settings_free(settings);
	alone_wait_ms(f, 2 * s->core.election_timeout_max_ms);
}

static void
put(struct alone *f, const char *key, const char *data)
{
	char what[100];

	snprintf(what, sizeof what, "PUT /v1/keys/%s?reserved", key);
	assert_int_equal(
		alone_ask(f, key[0] != '\0' ? what : "POST /v1/log", data),
		200);
}

static rk_index
first(const struct alone *f)
{
	return history_first(machine_history(f->node->machine));
}

static rk_index
last(const struct alone *f)
{
	return core_last(f->node->core).index;
}

/* Let the time pass, and the setting do all that it then has to. */
static void
after(struct alone *f, uint64_t ms)
{
	rk_index was;

	wall_ms += ms;
	do {
		was = last(f);
		f->node->forgetting->next_ms = 0;
		alone_wait_ms(f, 1000);
		while (f->node->schedule.waiter_count != 0 ||
		       machine_applied(f->node->machine) < last(f))
			alone_pass(f);
	} while (last(f) != was);
}

/* How often the history has the text. */
static size_t
count(struct alone *f, const char *text)
{
	struct bytes all = {};
	struct rk_error err;
	const char *p;
	size_t found = 0;
	rk_index at = first(f);

	while (at <= last(f))
		assert_int_equal(history_read(machine_history(f->node->machine),
					      at, last(f) + 1, 1U << 20, &all,
					      &at, &err),
				 RK_OK);
	bytes_append_char(&all, '\0');
	for (p = (char *)all.data; (p = strstr(p, text)) != nullptr; p++)
		found++;
	bytes_close(&all);
	return found;
}

/* A client writes between the attempts, and none of them may wait. */
static void
repeated_request_for_a_size_finishes_beside_a_rule(void **state)
{
	struct alone *f = *state;
	unsigned i, attempts = 0;

	keep(f, "a=forever");
	for (i = 0; i < 30; i++)
		put(f, "a", "ruled");
	put(f, "", "plain");
	while (alone_ask(f, "POST /v1/forget\nRaft-Wait-Ms: 0",
			 "{\"keep_bytes\":200}") != 200) {
		assert_true(++attempts < 10);
		put(f, "a", "ruled");
		alone_wait_ms(f, 1000);
	}
	assert_true(attempts > 0);
	assert_in_range(first(f), 25, 35);
	assert_int_equal(count(f, "plain"), 1);
}

/* The copies of one attempt have passed the age by the next one. */
static void
repeated_request_for_an_age_finishes_beside_a_rule(void **state)
{
	struct alone *f = *state;
	unsigned i, attempts = 0;

	keep(f, "a=forever");
	for (i = 0; i < 30; i++)
		put(f, "a", "ruled");
	do {
		assert_true(++attempts < 10);
		wall_ms += 2000;
		alone_wait_ms(f, 2000);
		put(f, "a", "ruled");
	} while (alone_ask(f, "POST /v1/forget\nRaft-Wait-Ms: 0",
			   "{\"keep_ms\":1000}") != 200);
	assert_true(attempts > 1);
	assert_in_range(first(f), 30, 35);
}

static void
most_specific_rule_wins(void **state)
{
	static const char *const keys[] = {"a/b/c", "a/b/d", "a/e", "f", ""};
	struct alone *f = *state;
	char data[20];
	size_t i;

	keep(f, "a/b/c=4d 1d a/*=2d a/b/*=3d *=5d");
	for (i = 0; i < LEN(keys); i++) {
		snprintf(data, sizeof data, "old:%s;", keys[i]);
		put(f, keys[i], data);
		put(f, keys[i], "new");
	}
	after(f, DAY_MS);
	assert_int_equal(first(f), 1);
	/* Each day has a write, as the last entry is never forgotten. */
	put(f, "", "today");
	after(f, 1);
	assert_int_equal(count(f, "old:;"), 0);
	assert_int_equal(count(f, "old:"), 4);
	after(f, DAY_MS + 1);
	assert_int_equal(count(f, "old:a/e;"), 0);
	assert_int_equal(count(f, "old:"), 3);
	after(f, DAY_MS + 1);
	assert_int_equal(count(f, "old:a/b/d;"), 0);
	assert_int_equal(count(f, "old:"), 2);
	after(f, DAY_MS + 1);
	assert_int_equal(count(f, "old:f;"), 1);
	assert_int_equal(count(f, "old:"), 1);
	after(f, DAY_MS + 1);
	assert_int_equal(count(f, "old:"), 0);
	assert_int_equal(count(f, "\"new\""), 4);
}

static void
nothing_is_copied_until_an_entry_has_expired(void **state)
{
	struct alone *f = *state;
	rk_index value;

	keep(f, "audit=30d");
	put(f, "", "plain");
	put(f, "a", "older");
	put(f, "audit", "secret");
	put(f, "a", "newer");
	value = alone_find(f);
	after(f, 31 * DAY_MS);
	assert_int_equal(last(f), value);
	put(f, "audit", "recent");
	after(f, 30 * DAY_MS + 1);
	assert_int_equal(count(f, "secret"), 0);
	assert_int_equal(count(f, "plain"), 1);
	assert_int_equal(count(f, "older"), 1);
	assert_int_equal(alone_find(f), value);
	value = last(f);
	after(f, 400 * DAY_MS);
	assert_int_equal(last(f), value);
}

static void
malformed_position_keeps_all_jobs_in_place(void **state)
{
	struct alone *const f = *state;

	keep(f, "1d a=forever");
	put(f, "@each/g", "999 bottles");
	put(f, "", "job");
	after(f, 2 * DAY_MS);
	assert_int_equal(count(f, "job"), 1);
	assert_int_equal(first(f), 1);
}

static void
entry_stays_in_place_until_its_group_has_done_it(void **state)
{
	struct alone *f = *state;
	rk_index place;
	char text[40];

	keep(f, "1d a=forever");
	put(f, "@each/@workers/busy/w", "1");
	put(f, "", "before");
	place = last(f) + 1;
	snprintf(text, sizeof text, "%" PRIu64 " next=%" PRIu64, place, place);
	put(f, "@each/busy", text);
	put(f, "@each/ahead", "99 next=99");
	put(f, "a", "job");
	put(f, "", "behind");
	put(f, "a", "job");
	after(f, 2 * DAY_MS);
	assert_int_equal(first(f), place);
	assert_int_equal(alone_ask(f, "GET /v1/status", ""), 200);
	assert_true(alone_has_said(f, "the group busy is at entry"));
	assert_true(alone_has_said(f, "\"keep_cause\":\"group\""));
	put(f, "@each/busy", "99 next=99");
	after(f, 1);
	assert_int_equal(count(f, "behind"), 0);
	assert_int_equal(alone_ask(f, "GET /v1/status", ""), 200);
	assert_true(alone_has_said(f, "\"keep_warning\":null"));
}

static bool
is_at(struct alone *f, const char *group, rk_index place)
{
	char text[60];

	snprintf(text, sizeof text, "GET /v1/keys/@each/%s", group);
	assert_int_equal(alone_ask(f, text, ""), 200);
	snprintf(text, sizeof text, "%" PRIu64 " next=%" PRIu64, place, place);
	return alone_has_said(f, text);
}

static void
group_holds_back_only_from_its_first_job(void **state)
{
	struct alone *f = *state;
	rk_index job;

	keep(f, "1d a=forever");
	put(f, "@each-selection/idle", "-k other");
	put(f, "@each/idle", "1 next=1");
	put(f, "@each-selection/new", "-k jobs"); /* It has no position. */
	put(f, "", "before");
	put(f, "jobs", "first");
	job = last(f);
	put(f, "", "behind");
	put(f, "jobs", "second");
	after(f, 2 * DAY_MS);
	assert_int_equal(first(f), job);
	assert_true(is_at(f, "new", job));
	assert_int_equal(alone_ask(f, "GET /v1/status", ""), 200);
	assert_true(alone_has_said(f, "the group new is at entry"));
}

#define MANY_GROUPS 150

/* Groups with the same position. Only the last one has jobs. */
static void
put_groups(struct alone *f, const char *position)
{
	struct bytes lines = {};
	unsigned i;

	for (i = 1; i <= MANY_GROUPS; i++)
		bytes_printf(&lines,
			     "@each-selection/g%u:-k %s\n@each/g%u:%s\n", i,
			     i == MANY_GROUPS ? "jobs" : "other", i, position);
	bytes_append_char(&lines, '\0');
	assert_int_equal(
		alone_ask(f, "POST /v1/keys?reserved&split=lines&separator=:",
			  (const char *)lines.data),
		200);
	bytes_close(&lines);
}

static void
last_of_many_groups_holds_back(void **state)
{
	struct alone *f = *state;
	rk_index job;

	keep(f, "1d a=forever");
	put(f, "", "expired");
	put(f, "jobs", "waits");
	job = last(f);
	put_groups(f, "1 next=1");
	is_slow = true;
	after(f, 2 * DAY_MS);
	is_slow = false;
	assert_int_equal(first(f), job);
	assert_true(is_at(f, "g150", job));
}

static void
group_that_begins_while_the_others_are_read_holds_back(void **state)
{
	struct alone *f = *state;
	rk_index job;
	char text[60];

	keep(f, "1d a=forever");
	put(f, "free/row", "");
	put(f, "", "waits");
	job = last(f);
	put(f, "", "expired");
	wall_ms += 2 * DAY_MS;
	f->node->forgetting->age_wall_ms = 0; /* The step begins below. */
	snprintf(text, sizeof text, "%" PRIu64 " next=%" PRIu64, job + 2,
		 job + 2);
	put_groups(f, text);
	assert_int_equal(alone_ask(f, "DELETE /v1/keys/free/row", ""), 200);
	is_slow = true;
	f->node->forgetting->next_ms = 0;
	/* The groups are read again after the search for entries to copy. */
	while (f->node->forgetting->older.next < job + 2)
		alone_pass(f);
	alone_pass(f);
	/* It gets the row that the pass has left behind. */
	snprintf(text, sizeof text, "%" PRIu64 " next=%" PRIu64, job, job);
	put(f, "@each/late", text);
	assert_int_equal(first(f), 1);
	after(f, 0);
	is_slow = false;
	assert_int_equal(first(f), job);
}

/* No attempt has the time for more than a few of the groups. */
static void
repeated_request_records_the_loss_of_the_last_group(void **state)
{
	struct alone *f = *state;
	unsigned attempts = 0;
	char body[64];

	put(f, "jobs", "is lost");
	put(f, "", "stays");
	snprintf(body, sizeof body,
		 "{\"before_index\":%" PRIu64 ",\"force\":true}", last(f));
	put_groups(f, "1 next=1");
	is_slow = true;
	while (alone_ask(f, "POST /v1/forget\nRaft-Wait-Ms: 0", body) != 200) {
		assert_true(++attempts < 100);
		alone_pass(f);
	}
	is_slow = false;
	assert_true(attempts > 4);
	assert_int_equal(alone_ask(f, "GET /v1/work", ""), 200);
	assert_true(alone_has_said(f, "\"g150\",\"state\":\"lost\""));
	assert_true(alone_has_said(f, "\"g149\",\"state\":\"ok\""));
	assert_false(alone_has_said(f, "maybe-lost"));
}

static void
idle_group_is_moved_only_if_an_entry_has_expired(void **state)
{
	struct alone *f = *state;
	rk_index end;
	int day;

	keep(f, "1d a=forever");
	put(f, "@each-selection/idle", "-k jobs");
	put(f, "@each/idle", "1 next=1");
	put(f, "", "expired");
	wall_ms += DAY_MS / 2;
	put(f, "a", "stays");
	after(f, DAY_MS / 2 + 1);
	assert_int_equal(count(f, "expired"), 0);
	assert_true(is_at(f, "idle", first(f)));
	assert_int_equal(alone_ask(f, "GET /v1/status", ""), 200);
	assert_true(alone_has_said(f, "\"keep_warning\":null"));
	put(f, "", "expired");
	put(f, "b", "stays");
	after(f, DAY_MS + 1);
	assert_int_equal(count(f, "expired"), 0);
	end = last(f);
	for (day = 0; day < 3; day++)
		after(f, DAY_MS + 1);
	assert_int_equal(last(f), end);
}

static void
entry_is_not_forgotten_if_its_copy_was_refused(void **state)
{
	struct alone *f = *state;

	keep(f, "1d a=forever");
	put(f, "", "expired");
	put(f, "a", "older");
	put(f, "a", "newer");
	put(f, "", "expired");
	wall_ms += 2 * DAY_MS;
	f->node->forgetting->next_ms = 0;
	fills_under_copies = true;
	while (!f->node->forgetting->is_told)
		alone_pass(f);
	assert_int_equal(first(f), 1);
	fills_under_copies = false;
	after(f, 0);
	assert_int_equal(count(f, "expired"), 0);
	assert_int_equal(count(f, "older"), 1);
}

static void
restart_while_copying_loses_nothing(void **state)
{
	static const char many[] = "POST /v1/keys?split=lines&key=a";
	struct alone *f = *state;
	struct bytes lines = {};
	unsigned i;

	for (i = 0; i < 2500; i++)
		bytes_printf(&lines, "<%u>\n", i);
	bytes_append_char(&lines, '\0');
	assert_int_equal(alone_ask(f, many, (char *)lines.data), 200);
	put(f, "", "expired");
	put(f, "a", "newest");
	keep(f, "1d a=forever");
	wall_ms += 2 * DAY_MS;
	f->node->forgetting->next_ms = 0;
	while (f->node->forgetting->older.next < 1500)
		alone_pass(f);
	alone_stop(f);
	alone_start(f);
	keep(f, "1d a=forever");
	after(f, 0);
	assert_int_equal(count(f, "expired"), 0);
	for (i = 0; i < 2500; i += 49) {
		lines.len = 0;
		bytes_printf(&lines, "<%u>%c", i, '\0');
		assert_in_range(count(f, (char *)lines.data), 1, 2);
	}
	bytes_close(&lines);
}

static void
change_of_the_members_does_not_wait_for_all_copies(void **state)
{
	static const char many[] = "POST /v1/keys?split=lines&key=a";
	struct alone *f = *state;
	struct bytes lines = {};
	unsigned i;

	for (i = 0; i < 9000; i++)
		bytes_printf(&lines, "<%u>\n", i);
	bytes_append_char(&lines, '\0');
	assert_int_equal(alone_ask(f, many, (char *)lines.data), 200);
	bytes_close(&lines);
	put(f, "", "expired");
	put(f, "a", "newest");
	keep(f, "1d a=forever");
	wall_ms += 2 * DAY_MS;
	f->node->forgetting->next_ms = 0;
	while (f->node->forgetting->older.next < 1000)
		alone_pass(f);
	assert_int_equal(alone_ask(f, "POST /v1/members?dry_run",
				   "{\"id\":2,\"url\":\"http://127.0.0.1:1\"}"),
			 200);
	assert_in_range(first(f), 1000, 8000);
	after(f, 0);
	assert_int_equal(count(f, "expired"), 0);
	assert_int_equal(count(f, "<"), 9000);
}

static void
change_of_the_members_does_not_wait_for_all_keys(void **state)
{
	struct alone *f = *state;
	struct bytes lines = {};
	rk_index written;
	unsigned i;

	for (i = 0; i < 3 * 3500; i++)
		bytes_printf(&lines, "k%u=%s\n", i % 3500,
			     i < 2 * 3500 ? "expired" : "<value>");
	bytes_append_char(&lines, '\0');
	assert_int_equal(alone_ask(f, "POST /v1/keys?split=lines&separator==",
				   (char *)lines.data),
			 200);
	bytes_close(&lines);
	put(f, "", "last");
	keep(f, "1d a=forever");
	written = last(f);
	wall_ms += 2 * DAY_MS;
	f->node->forgetting->next_ms = 0;
	for (i = 0; i < 1000 && last(f) == written; i++)
		alone_pass(f);
	assert_int_equal(alone_ask(f, "POST /v1/members?dry_run",
				   "{\"id\":2,\"url\":\"http://127.0.0.1:1\"}"),
			 200);
	assert_int_equal(first(f), 1);
	assert_in_range(last(f) - written, 1, 3499);
	after(f, 0);
	assert_int_equal(count(f, "expired"), 0);
	assert_int_equal(count(f, "<value>"), 3500);
}

static void
request_does_not_stop_where_the_setting_was_going_to(void **state)
{
	struct alone *f = *state;
	struct bytes lines = {};
	rk_index written;
	unsigned i;

	for (i = 0; i < 3 * 3500; i++)
		bytes_printf(&lines, "k%u=x\n", i % 3500);
	for (i = 0; i < 200; i++)
		bytes_printf(&lines, "late=<%01000u\n", i);
	bytes_append_char(&lines, '\0');
	keep(f, "1GiB");
	assert_int_equal(alone_ask(f, "POST /v1/keys?split=lines&separator==",
				   (char *)lines.data),
			 200);
	bytes_close(&lines);
	written = last(f);
	f->node->settings.keep_bytes = 200000;
	f->node->forgetting->next_ms = 0;
	for (i = 0; i < 1000 && last(f) == written; i++)
		alone_pass(f);
	assert_int_equal(first(f), 1);
	assert_int_equal(
		alone_ask(f, "POST /v1/forget", "{\"keep_bytes\":10000}"), 200);
	assert_in_range(first(f), written - 10, last(f));
	assert_int_equal(count(f, "\"data\":\"x\""), 3500);
}

/* Append `count` entries of 10 kB, whose data begin with KEY:NUMBER; */
static void
put_large(struct alone *f, const char *key, unsigned count)
{
	struct bytes data = {};
	unsigned i;

	for (i = 0; i < count; i++) {
		data.len = 0;
		bytes_printf(&data, "%s:%u;%010000u", key, i, 0U);
		bytes_append_char(&data, '\0');
		put(f, key, (char *)data.data);
	}
	bytes_close(&data);
}

static void
size_of_a_rule_removes_only_its_oldest_entries(void **state)
{
	static const char *const others[] = {"", "plain", "audit", "logs/kept"};
	struct alone *f = *state;
	size_t i;

	keep(f, "logs/*=30d,1MiB audit=30d logs/kept=forever");
	for (i = 0; i < LEN(others); i++) {
		put(f, others[i], "other;");
		put(f, others[i], "newest");
	}
	put_large(f, "logs/web", 100);
	after(f, 1);
	assert_int_equal(first(f), 1);
	put_large(f, "logs/db", 50);
	after(f, 1);
	assert_in_range(keep_limits_used_bytes(f->node), 900000, 1U << 20);
	assert_int_equal(count(f, "other;"), LEN(others));
	assert_int_equal(count(f, "logs/db:"), 50);
	assert_int_equal(count(f, "logs/web:40;"), 0);
	assert_int_equal(count(f, "logs/web:60;"), 1);
}

static void
age_of_a_rule_with_a_size_applies_to_a_small_log(void **state)
{
	struct alone *f = *state;

	keep(f, "logs/*=1d,1GiB");
	put(f, "", "other;");
	put(f, "logs/web", "old;");
	put(f, "logs/web", "newest;");
	after(f, DAY_MS - 1000);
	assert_int_equal(count(f, "old;"), 1);
	put(f, "", "today");
	after(f, 2000);
	assert_int_equal(count(f, "old;"), 0);
	assert_int_equal(count(f, "other;"), 1);
}

static void
request_removes_the_entries_of_a_rule_with_a_size(void **state)
{
	struct alone *f = *state;

	keep(f, "logs/*=30d,1GiB audit=30d");
	put(f, "audit", "audit;");
	put(f, "audit", "newest");
	put_large(f, "logs/web", 10);
	while (alone_ask(f, "POST /v1/forget", "{\"keep_bytes\":15000}") != 200)
		alone_pass(f);
	assert_in_range(count(f, "logs/web:"), 1, 2);
	assert_int_equal(count(f, "audit;"), 1);
}

static void
request_spares_what_no_setting_limits(void **state)
{
	struct alone *f = *state;

	keep(f, "logs/*=30d,1GiB");
	put(f, "", "plain;");
	put(f, "orders", "order;");
	put(f, "orders", "newest");
	put_large(f, "logs/web", 10);
	while (alone_ask(f, "POST /v1/forget",
			 "{\"keep_bytes\":15000,\"force\":true}") != 200)
		alone_pass(f);
	assert_in_range(count(f, "logs/web:"), 1, 2);
	assert_int_equal(count(f, "plain;"), 1);
	assert_int_equal(count(f, "order;"), 1);
}

static void
only_the_deleted_failed_jobs_of_a_group_go(void **state)
{
	struct alone *f = *state;

	keep(f, "logs/*=1d");
	put(f, "@each/g", "1000 next=1000");
	put(f, "@each/other", "1000 next=1000");
	put(f, "g/failed/1", "dropped;");
	put(f, "g/failed/2", "waiting;");
	put(f, "other/failed/1", "own;");
	assert_int_equal(alone_ask(f, "DELETE /v1/keys/g/failed/1", ""), 200);
	assert_int_equal(alone_ask(f, "DELETE /v1/keys/other/failed/1", ""),
			 200);
	put(f, "logs/web", "old;");
	put(f, "logs/web", "newest");
	assert_int_equal(
		alone_ask(f, "DELETE /v1/keys/@each/other?reserved", ""), 200);
	after(f, DAY_MS + 1);
	assert_int_equal(count(f, "old;"), 0);
	assert_int_equal(count(f, "dropped;"), 0);
	assert_true(count(f, "waiting;") > 0);
	assert_int_equal(count(f, "own;"), 1);
}

/* How often the log's beginning moves in a minute, with a line each second. */
static unsigned
count_steps(struct alone *f)
{
	unsigned steps = 0, i;

	for (i = 0; i < 60; i++) {
		const rk_index was = first(f);

		put(f, "logs/web", "line");
		wall_ms += 1000;
		alone_wait_ms(f, 1000);
		steps += first(f) != was;
	}
	return steps;
}

static void
size_that_is_not_reached_adds_no_steps(void **state)
{
	struct alone *f = *state;

	keep(f, "logs/*=5s,1GiB");
	assert_in_range(count_steps(f), 3, 6);
	keep(f, "5s,1GiB");
	assert_in_range(count_steps(f), 3, 7);
}

static void
size_does_not_wait_for_the_next_step_of_the_age(void **state)
{
	static const char *const settings[] = {"logs/*=30d,1MiB", "30d,1MiB"};
	struct alone *f = *state;
	size_t i, k;

	for (i = 0; i < LEN(settings); i++) {
		keep(f, settings[i]);
		put_large(f, "logs/web", 150);
		for (k = 0; k < 30; k++)
			alone_wait_ms(f, 100);
		assert_in_range(keep_limits_used_bytes(f->node), 900000,
				1U << 20);
	}
}

/* Unlike after(), this leaves the time of the next step to the member. */
static void
wait_seconds(struct alone *f, unsigned seconds)
{
	unsigned i;

	for (i = 0; i < 10 * seconds; i++)
		alone_wait_ms(f, 100);
}

static void
step_of_the_age_is_due_when_the_clocks_have_advanced(void **state)
{
	struct alone *f = *state;

	keep(f, "logs/*=30d,1GiB");
	put(f, "logs/web", "old;");
	put(f, "logs/web", "newest");
	wait_seconds(f, 2);
	wall_ms += 31 * DAY_MS;
	wait_seconds(f, 12);
	assert_int_equal(count(f, "old;"), 0);
}

static void
warning_ends_soon_after_the_group_has_moved_on(void **state)
{
	struct alone *f = *state;
	char text[KEEP_WARNING_BYTES];

	keep(f, "logs/*=30d,1GiB");
	put(f, "@each-selection/g", "-k logs/*");
	put(f, "@each/g", "1 next=1");
	put(f, "logs/web", "old;");
	put(f, "logs/web", "newest");
	after(f, 31 * DAY_MS);
	wait_seconds(f, 12);
	assert_true(keep_waits(f->node, text));
	put(f, "@each/g", "1000 next=1000");
	wait_seconds(f, 12);
	assert_false(keep_waits(f->node, text));
	assert_int_equal(count(f, "old;"), 0);
}

static void
age_and_size_without_a_key_both_apply(void **state)
{
	struct alone *f = *state;

	keep(f, "1d,1MiB");
	put_large(f, "a", 150);
	after(f, 1);
	assert_in_range(count(f, "a:"), 90, 104);
	wall_ms += DAY_MS + 1;
	put(f, "a", "today");
	after(f, 1);
	assert_int_equal(count(f, "a:"), 0);
}

static void
status_says_why_the_log_stays_above_its_size(void **state)
{
	struct alone *f = *state;
	char text[KEEP_WARNING_BYTES];

	keep(f, "logs/*=30d,1MiB");
	put_large(f, "logs/web", 200);
	after(f, 1);
	alone_wait_ms(f, 6000);
	assert_false(keep_waits(f->node, text));
	put_large(f, "other", 200);
	after(f, 1);
	alone_wait_ms(f, 6000);
	assert_true(keep_waits(f->node, text));
	assert_non_null(strstr(text, "line of keep has no size"));
}

static void
log_comes_to_rest_if_kept_entries_exceed_the_size(void **state)
{
	struct alone *f = *state;
	struct bytes large = {};
	unsigned i;

	bytes_printf(&large, "%0200000d%c", 0, '\0');
	put(f, "", "dropped");
	memcpy(large.data, "kept;", 5);
	for (i = 0; i < 8; i++)
		put(f, "a", (char *)large.data);
	keep(f, "1MiB a=forever");
	after(f, 0);
	assert_int_equal(count(f, "dropped"), 0);
	assert_int_equal(count(f, "kept;"), 8);
	bytes_close(&large);
}

/* ---- entries with wrong times ---- */

/* Append an entry while the clock is wrong by so many days. */
static void
put_skewed(struct alone *f, int days, const char *key, const char *data)
{
	uint64_t right_ms = wall_ms;

	f->node->forgetting->next_ms = UINT64_MAX;
	wall_ms += (uint64_t)days * DAY_MS;
	put(f, key, data);
	wall_ms = right_ms;
}

static bool
warns(struct alone *f, const char *text)
{
	assert_int_equal(alone_ask(f, "GET /v1/status", ""), 200);
	return alone_has_said(f, text);
}

static void
entry_from_the_future_goes_with_the_next_one(void **state)
{
	struct alone *f = *state;

	keep(f, "30d");
	put(f, "", "first;");
	after(f, 10 * DAY_MS);
	put_skewed(f, 400, "", "future;");
	put_skewed(f, 400, "", "future;");
	after(f, 20 * DAY_MS + 1);
	assert_int_equal(count(f, "first;"), 0);
	assert_int_equal(count(f, "future;"), 2);
	put(f, "", "next;");
	put(f, "", "last;");
	after(f, 30 * DAY_MS);
	assert_int_equal(count(f, "future;"), 2);
	after(f, 1);
	assert_int_equal(count(f, "future;"), 0);
	assert_int_equal(count(f, "next;"), 0);
}

static void
entry_from_the_future_is_kept_for_the_age_of_its_rule(void **state)
{
	struct alone *f = *state;

	keep(f, "brief=1d audit=30d");
	put_skewed(f, 400, "audit", "future audit;");
	put_skewed(f, 400, "brief", "future brief;");
	put(f, "audit", "newest");
	put(f, "brief", "newest");
	after(f, DAY_MS);
	assert_int_equal(count(f, "future"), 2);
	after(f, 1);
	assert_int_equal(count(f, "future brief;"), 0);
	after(f, 28 * DAY_MS);
	assert_int_equal(count(f, "future audit;"), 1);
}

static void
noop_with_a_later_time_holds_nothing_up(void **state)
{
	struct alone *f = *state;

	alone_stop(f);
	wall_ms += 20 * DAY_MS;
	alone_start(f);
	wall_ms -= 20 * DAY_MS;
	keep(f, "30d");
	put(f, "", "expired;");
	put(f, "", "last;");
	after(f, 30 * DAY_MS + 1);
	assert_int_equal(count(f, "expired;"), 0);
}

static void
backdated_entry_stays_until_a_later_one_is_old(void **state)
{
	struct alone *f = *state;

	keep(f, "30d");
	put(f, "", "first;");
	put(f, "", "second;");
	after(f, 29 * DAY_MS);
	put_skewed(f, -400, "", "backdated;");
	put_skewed(f, -400, "", "backdated;");
	assert_int_equal(
		alone_ask(f, "POST /v1/forget", "{\"keep_ms\":86400000}"), 200);
	assert_int_equal(count(f, "first;"), 0);
	after(f, 30 * DAY_MS);
	assert_int_equal(count(f, "backdated;"), 2);
	after(f, 1); /* The configuration that has forgotten the first. */
	assert_int_equal(count(f, "backdated;"), 0);
}

static void
status_names_an_entry_whose_age_is_unknown(void **state)
{
	struct alone *f = *state;

	keep(f, "30d");
	put_skewed(f, 400, "", "future;");
	after(f, 0);
	assert_true(warns(f, "has a wrong time"));
	put(f, "", "next;");
	after(f, 0);
	assert_true(warns(f, "\"keep_warning\":null"));
}

static void
backdated_entry_is_kept_for_the_age_of_its_rule(void **state)
{
	struct alone *f = *state;
	rk_index end;

	keep(f, "brief=1d audit=30d");
	put(f, "brief", "expired;");
	put(f, "", "right;");
	put_skewed(f, -400, "audit", "backdated;");
	put(f, "audit", "newest");
	put(f, "brief", "newest");
	after(f, 2 * DAY_MS);
	assert_int_equal(count(f, "expired;"), 0);
	assert_true(warns(f, "has an earlier time than entry"));
	end = last(f);
	after(f, DAY_MS);
	assert_int_equal(last(f), end);
	alone_stop(f);
	alone_start(f);
	keep(f, "brief=1d audit=30d");
	after(f, 27 * DAY_MS);
	assert_int_equal(count(f, "backdated;"), 1);
	after(f, 1);
	assert_int_equal(count(f, "backdated;"), 0);
	assert_true(warns(f, "\"keep_warning\":null"));
}

/* Each series fills several blocks of the history, which the search skips. */
static void
long_series_of_wrong_times_are_passed(void **state)
{
	static const int days[] = {-2, -1, 400, -1, 0, -400};
	struct alone *f = *state;
	struct bytes large = {};
	rk_index backdated = 0;
	size_t i, j;

	wall_ms += 2 * DAY_MS;
	bytes_printf(&large, "%0400000d%c", 0, '\0');
	for (i = 0; i < LEN(days); i++) {
		backdated = last(f) + 1;
		for (j = 0; j < 8; j++)
			put_skewed(f, days[i], "", (char *)large.data);
	}
	keep(f, "30d");
	after(f, 30 * DAY_MS - 1);
	assert_int_equal(first(f), backdated - 8);
	after(f, 2);
	assert_int_equal(first(f), backdated - 1);
	after(f, 30 * DAY_MS + 1);
	assert_true(first(f) >= backdated + 8);
	bytes_close(&large);
}

/* ---- an idle cluster ---- */

/* Fail unless the log comes to rest, however much time passes. */
static void
assert_comes_to_rest(struct alone *f)
{
	rk_index end = 0;
	int round;

	for (round = 0; round < 6; round++) {
		if (round == 2)
			end = last(f);
		wall_ms += 2 * DAY_MS;
		f->node->forgetting->next_ms = 0;
		alone_wait_ms(f, 1000);
		while (f->node->schedule.waiter_count != 0 ||
		       machine_applied(f->node->machine) < last(f))
			alone_pass(f);
	}
	assert_int_equal(last(f), end);
}

static void
put_large_keys(struct alone *f, unsigned count)
{
	struct bytes large = {};
	char key[20];

	bytes_printf(&large, "%0600000d%c", 0, '\0');
	while (count-- > 0) {
		snprintf(key, sizeof key, "key%u", count);
		put(f, key, (char *)large.data);
	}
	bytes_close(&large);
}

static void
idle_log_rests_if_keys_exceed_the_size_beside_a_rule(void **state)
{
	put_large_keys(*state, 4);
	keep(*state, "1MiB audit=30d");
	assert_comes_to_rest(*state);
}

static void
idle_log_rests_if_keys_exceed_the_size(void **state)
{
	put_large_keys(*state, 2);
	keep(*state, "1MiB");
	assert_comes_to_rest(*state);
}

static void
idle_log_rests_if_a_key_outlives_the_age(void **state)
{
	put(*state, "", "expired");
	put(*state, "a", "stays");
	put(*state, "", "expired");
	keep(*state, "1d");
	assert_comes_to_rest(*state);
}

static void
idle_log_rests_if_small_kept_entries_exceed_the_size(void **state)
{
	struct alone *f = *state;
	struct bytes lines = {};
	unsigned i;

	for (i = 0; i < 12000; i++)
		bytes_append_text(&lines, "x\n");
	bytes_append_char(&lines, '\0');
	assert_int_equal(alone_ask(f, "POST /v1/keys?split=lines&key=a",
				   (char *)lines.data),
			 200);
	keep(f, "1MiB a=forever");
	assert_comes_to_rest(f);
	assert_true(first(f) > 1);
	bytes_close(&lines);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, alone_setup, alone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(most_specific_rule_wins),
		TEST(nothing_is_copied_until_an_entry_has_expired),
		TEST(malformed_position_keeps_all_jobs_in_place),
		TEST(entry_stays_in_place_until_its_group_has_done_it),
		TEST(group_holds_back_only_from_its_first_job),
		TEST(last_of_many_groups_holds_back),
		TEST(group_that_begins_while_the_others_are_read_holds_back),
		TEST(repeated_request_records_the_loss_of_the_last_group),
		TEST(idle_group_is_moved_only_if_an_entry_has_expired),
		TEST(entry_is_not_forgotten_if_its_copy_was_refused),
		TEST(restart_while_copying_loses_nothing),
		TEST(change_of_the_members_does_not_wait_for_all_copies),
		TEST(change_of_the_members_does_not_wait_for_all_keys),
		TEST(request_does_not_stop_where_the_setting_was_going_to),
		TEST(size_of_a_rule_removes_only_its_oldest_entries),
		TEST(age_of_a_rule_with_a_size_applies_to_a_small_log),
		TEST(request_removes_the_entries_of_a_rule_with_a_size),
		TEST(request_spares_what_no_setting_limits),
		TEST(only_the_deleted_failed_jobs_of_a_group_go),
		TEST(size_that_is_not_reached_adds_no_steps),
		TEST(size_does_not_wait_for_the_next_step_of_the_age),
		TEST(step_of_the_age_is_due_when_the_clocks_have_advanced),
		TEST(warning_ends_soon_after_the_group_has_moved_on),
		TEST(age_and_size_without_a_key_both_apply),
		TEST(status_says_why_the_log_stays_above_its_size),
		TEST(log_comes_to_rest_if_kept_entries_exceed_the_size),
		TEST(entry_from_the_future_goes_with_the_next_one),
		TEST(entry_from_the_future_is_kept_for_the_age_of_its_rule),
		TEST(noop_with_a_later_time_holds_nothing_up),
		TEST(backdated_entry_stays_until_a_later_one_is_old),
		TEST(status_names_an_entry_whose_age_is_unknown),
		TEST(backdated_entry_is_kept_for_the_age_of_its_rule),
		TEST(long_series_of_wrong_times_are_passed),
		TEST(repeated_request_for_an_age_finishes_beside_a_rule),
		TEST(repeated_request_for_a_size_finishes_beside_a_rule),
		TEST(idle_log_rests_if_keys_exceed_the_size_beside_a_rule),
		TEST(idle_log_rests_if_keys_exceed_the_size),
		TEST(idle_log_rests_if_a_key_outlives_the_age),
		TEST(idle_log_rests_if_small_kept_entries_exceed_the_size),
	};

	return unit_run("keep_older", tests, LEN(tests));
}
