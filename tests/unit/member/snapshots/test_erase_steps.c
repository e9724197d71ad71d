/* test_erase_steps.c - a large erasure is planned and done in steps. */

#include "unit.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "alone.h"
#include "base/error.h"
#include "member/snapshots/erase.h"
#include "member/snapshots/erase_parts.h"

/* More than one step erases. */
#define ENTRIES 1000

/* Each pass does only one step of each kind of work; otherwise all steps. */
static bool is_slow;

bool __wrap_budget_portion_is_over(struct portion p);

bool
__wrap_budget_portion_is_over(struct portion p)
{
	(void)p;
	return is_slow;
}

static bool is_full;

enum rk_code __real_erasing_write(const char *dir,
				  const struct erased_list *list,
				  struct rk_error *err);
enum rk_code __wrap_erasing_write(const char *dir,
				  const struct erased_list *list,
				  struct rk_error *err);

enum rk_code
__wrap_erasing_write(const char *dir, const struct erased_list *list,
		     struct rk_error *err)
{
	return is_full ? error_set(err, RK_REJECTED, "disk full")
		       : __real_erasing_write(dir, list, err);
}

/* Append `count` secret entries. Returns the last index, and writes the request
 * that erases them to `body`. */
static rk_index
append_secrets(struct alone *f, unsigned count, struct bytes *body)
{
	struct bytes lines = {};
	rk_index last;
	unsigned i;

	for (i = 0; i < count; i++)
		bytes_append_text(&lines, "secret\n");
	bytes_append_char(&lines, '\0');
	assert_int_equal(alone_ask(f, "POST /v1/log?split=lines",
				   (const char *)lines.data),
			 200);
	bytes_close(&lines);
	last = machine_applied(f->node->machine);
	for (i = 0; i < count; i++)
		bytes_printf(body, "%s%" PRIu64, i == 0 ? "{\"erase\":[" : ",",
			     last - i);
	bytes_printf(body, "]}%c", '\0');
	return last;
}

static bool
shows_secret(struct alone *f, rk_index index, const char *level)
{
	char what[80];

	snprintf(what, sizeof what,
		 "GET /v1/log?from=%" PRIu64 "&limit=1&level=%s", index, level);
	assert_int_equal(alone_ask(f, what, ""), 200);
	return alone_has_said(f, "secret");
}

/* Returns the index of the entry that is erased last. */
static rk_index
begin_erasure(struct alone *f)
{
	struct bytes body = {};
	const rk_index last = append_secrets(f, ENTRIES, &body);

	alone_say(&f->clients[1], "POST /v1/forget", (const char *)body.data);
	bytes_close(&body);
	while (!erase_is_under_way(f->node))
		alone_pass(f);
	return last;
}

static void
read_waits_for_the_last_step(void **state)
{
	struct alone *f = *state;

	assert_false(shows_secret(f, begin_erasure(f), "leader"));
	assert_int_equal(alone_hear(f, &f->clients[1]), 200);
}

static void
restart_between_steps_leaves_no_data(void **state)
{
	struct alone *f = *state;
	const rk_index last = begin_erasure(f);

	alone_stop(f);
	alone_start(f);
	assert_false(shows_secret(f, last, "linearizable"));
	assert_false(shows_secret(f, last - ENTRIES + 1, "linearizable"));
}

/* The member has not noted the erasure yet, and so reads the lines again. */
static void
restart_while_the_lines_are_read_leaves_no_data(void **state)
{
	struct alone *f = *state;
	struct bytes body = {};
	const rk_index last = append_secrets(f, 20, &body);

	is_slow = true;
	alone_say(&f->clients[1], "POST /v1/forget", (const char *)body.data);
	bytes_close(&body);
	while (!erase_is_under_way(f->node))
		alone_pass(f);
	assert_int_equal(f->node->erasing->noted.count, 0);
	alone_stop(f);
	is_slow = false;
	alone_start(f);
	assert_false(shows_secret(f, last, "linearizable"));
	assert_false(shows_secret(f, last - 19, "linearizable"));
}

/* Otherwise the leader would count on it, and neither commit nor refuse
 * entries.
 */
static void
member_that_cannot_take_a_snapshot_says_that_its_disk_is_full(void **state)
{
	struct alone *f = *state;
	struct snapshot_header offered = {};
	struct bytes body = {};

	offered.meta.last.index = append_secrets(f, 1, &body) + 100;
	is_full = true;
	alone_say(&f->clients[1], "POST /v1/forget", (const char *)body.data);
	bytes_close(&body);
	while (f->node->erasing->todo.count == 0)
		alone_pass(f);
	assert_false(space_is_out(f->node));
	assert_true(erase_from_snapshot(f->node, &offered));
	is_full = false;
	assert_true(space_is_out(f->node));
	alone_wait_ms(f, 5000);
	assert_false(space_is_out(f->node));
}

/* No attempt has the time for more than one entry. */
static void
repeated_request_finishes_with_a_job_set_aside_meanwhile(void **state)
{
	struct alone *f = *state;
	struct bytes body = {};
	const rk_index last = append_secrets(f, 20, &body);
	unsigned attempts = 0;
	rk_index copy = 0;
	char what[80];

	assert_int_equal(
		alone_ask(f, "PUT /v1/keys/@each/g?reserved", "1 next=1"), 200);
	snprintf(what, sizeof what, "PUT /v1/keys/g/failed/%" PRIu64,
		 last - 19);
	is_slow = true;
	while (alone_ask(f, "POST /v1/forget\nRaft-Wait-Ms: 0",
			 (const char *)body.data) != 200) {
		assert_true(++attempts < 100);
		if (attempts == 5) {
			assert_int_equal(alone_ask(f, what, "secret"), 200);
			copy = machine_applied(f->node->machine);
		}
	}
	is_slow = false;
	bytes_close(&body);
	assert_true(copy > last);
	assert_true(alone_has_said(f, "\"entries\":20,"));
	assert_false(shows_secret(f, copy, "linearizable"));
	assert_false(shows_secret(f, last, "linearizable"));
}

static void
stream_waits_for_the_last_step(void **state)
{
	struct alone *f = *state;
	struct http_client *c = &f->clients[0];
	const rk_index last = begin_erasure(f);
	char what[80];

	snprintf(what, sizeof what, "GET /v1/log?follow&gone&from=%" PRIu64,
		 last);
	alone_say(c, what, "");
	while (!alone_has_said(f, "\"index\""))
		alone_pass(f);
	assert_false(alone_has_said(f, "secret"));
}

static void
stream_from_the_end_skips_nothing_while_it_waits(void **state)
{
	struct alone *f = *state;
	struct erasing *e = f->node->erasing;

	begin_erasure(f);
	e->retry_ms = UINT64_MAX; /* No next step. */
	assert_int_equal(alone_hear(f, &f->clients[1]), 200);
	assert_true(erase_is_under_way(f->node));
	assert_int_equal(
		alone_ask(f, "GET /v1/log?follow&level=stale&from=-1", ""),
		200);
	alone_say(&f->clients[1], "POST /v1/log?split=lines", "first\nsecond");
	assert_int_equal(alone_hear(f, &f->clients[1]), 200);
	e->retry_ms = 0;
	while (!alone_has_said(f, "second"))
		alone_pass(f);
	assert_true(alone_has_said(f, "first"));
}

static void
full_disk_does_not_stop_the_next_step(void **state)
{
	struct alone *f = *state;
	const rk_index last = begin_erasure(f);

	is_full = true;
	assert_false(shows_secret(f, last, "leader"));
	is_full = false;
}

/* The first attempt is refused, as one of its entries does not exist yet. */
static void
job_that_is_put_back_after_an_attempt_is_erased(void **state)
{
	struct alone *f = *state;
	rk_index job, retry;
	char text[80], body[80];

	assert_int_equal(
		alone_ask(f, "PUT /v1/keys/@each/g?reserved", "1 next=1"), 200);
	assert_int_equal(alone_ask(f, "PUT /v1/keys/jobs", "secret"), 200);
	job = machine_applied(f->node->machine);
	snprintf(text, sizeof text, "PUT /v1/keys/g/failed/%" PRIu64, job);
	assert_int_equal(alone_ask(f, text, "secret"), 200);
	snprintf(body, sizeof body, "{\"erase\":[%" PRIu64 ",%" PRIu64 "]}",
		 job + 1, job + 3);
	assert_int_equal(alone_ask(f, "POST /v1/forget", body), 404);
	snprintf(text, sizeof text,
		 "PUT /v1/keys/@each-retry/g/%" PRIu64 "?reserved", job);
	assert_int_equal(alone_ask(f, text, "secret"), 200);
	retry = machine_applied(f->node->machine);
	assert_int_equal(alone_ask(f, "POST /v1/log", "other"), 200);
	assert_int_equal(alone_ask(f, "POST /v1/forget", body), 200);
	snprintf(text, sizeof text, "\"derived\":[%" PRIu64 "]", retry);
	assert_true(alone_has_said(f, text));
}

static void
two_long_plans_do_not_replace_each_other(void **state)
{
	static const char what[] = "POST /v1/forget?dry_run\nRaft-Wait-Ms: 0";
	struct bytes first = {}, second = {};
	struct alone *f = *state;
	unsigned attempts = 0;

	append_secrets(f, 10, &first);
	append_secrets(f, 10, &second);
	is_slow = true;
	while (alone_ask(f, what, (const char *)first.data) != 200 &&
	       ++attempts < 20)
		assert_int_equal(alone_ask(f, what, (const char *)second.data),
				 429);
	is_slow = false;
	assert_in_range(attempts, 1, 19);
	bytes_close(&first);
	bytes_close(&second);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, alone_setup, alone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(read_waits_for_the_last_step),
		TEST(stream_waits_for_the_last_step),
		TEST(stream_from_the_end_skips_nothing_while_it_waits),
		TEST(member_that_cannot_take_a_snapshot_says_that_its_disk_is_full),
		TEST(full_disk_does_not_stop_the_next_step),
		TEST(job_that_is_put_back_after_an_attempt_is_erased),
		TEST(two_long_plans_do_not_replace_each_other),
		TEST(restart_while_the_lines_are_read_leaves_no_data),
		TEST(restart_between_steps_leaves_no_data),
		TEST(repeated_request_finishes_with_a_job_set_aside_meanwhile),
	};

	return unit_run("erase_steps", tests, LEN(tests));
}
