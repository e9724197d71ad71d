/* test_old_group.c - the conversion of groups of 0.10.0, on a real member. */

#include "unit.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "alone.h"
#include "member/history/cursor.h"
#include "member/history/key_table.h"
#include "member/leader/service.h"
#include "member/queue/old_group.h"

/* No lease has this index. */
#define DEAD 2

#define OLD_LEASE "old1 77 ok team=00000000000000aa notes=-"

/* The group of the test, which is also the key of its jobs. */
static char group[16];

/* So many more entries of the leader's batches get into the log. With 0, a test
 * can write a whole group before its conversion begins. */
static size_t entries_left;

void __real_service_append_take(struct node *n, struct append_body *b);
void __wrap_service_append_take(struct node *n, struct append_body *b);

void
__wrap_service_append_take(struct node *n, struct append_body *b)
{
	if (b->count > entries_left)
		b->count = entries_left;
	entries_left -= b->count;
	if (b->count > 0)
		__real_service_append_take(n, b);
}

static int
setup(void **state)
{
	snprintf(group, sizeof group, "g");
	entries_left = 0;
	return alone_setup(state);
}

/* ---- writing as an old worker does ---- */

/* The result is valid for the next few calls. */
__attribute__((format(printf, 1, 2))) static const char *
text(const char *format, ...)
{
	static char texts[8][1024];
	static size_t next;
	char *const t = texts[next++ % LEN(texts)];
	va_list args;

	va_start(args, format);
	vsnprintf(t, sizeof texts[0], format, args);
	va_end(args);
	return t;
}

static rk_index
index_of(const struct alone *f, const char *key)
{
	struct key_entry entry = {};

	keys_find(key_table(f->node), slice_of(key), &entry);
	return entry.index;
}

static rk_index
put(struct alone *f, const char *key, const char *data)
{
	assert_int_equal(
		alone_ask(f, text("PUT /v1/keys/%s?reserved=1", key), data),
		200);
	return index_of(f, key);
}

static const char *
record_key(rk_index job)
{
	return text("@each-job/%s/%" PRIu64, group, job);
}

static const char *
copy_key(rk_index job)
{
	return text("@each-retry/%s/%" PRIu64, group, job);
}

static const char *
failed_key(rk_index job)
{
	return text("%s/failed/%" PRIu64, group, job);
}

/* Append jobs, and return the first. */
static rk_index
add_jobs(struct alone *f, unsigned count)
{
	const rk_index first = put(f, group, "job");

	while (--count > 0)
		put(f, group, "job");
	return first;
}

static void
put_selection(struct alone *f)
{
	put(f, text("@each-selection/%s", group), text("-k %s", group));
}

/* `ranges` begin with a space. All jobs so far have been claimed. */
static rk_index
put_position(struct alone *f, const char *ranges)
{
	const rk_index next = machine_applied(f->node->machine) + 1;

	put(f, text("@each/%s", group),
	    text("1 next=%" PRIu64 "%s", next, ranges));
	return next;
}

static void
put_record(struct alone *f, rk_index job, const char *counts, rk_index retry,
	   const char *wait, rk_index lease)
{
	put(f, record_key(job),
	    text("%s retry=%" PRIu64 " time=1%s\n%s\nold1\n%s\nbusy", counts,
		 retry, wait,
		 lease != 0 ? text("@each/@workers/%s/w=%" PRIu64, group, lease)
			    : "",
		 group));
}

static const char *
lease_key(const char *name)
{
	return text("@each/@workers/%s/%s", group, name);
}

/* ---- the conversion ---- */

static struct job_group *
read_group(struct alone *f)
{
	struct job_group *g;
	struct rk_error err;

	while (job_table_version(f->node) == 0)
		alone_pass(f);
	g = job_table_find(f->node, group);
	while (job_table_read(f->node, g, budget_portion(&f->node->budget),
			      &err) ||
	       g->rows.counts[ROW_UNREAD] > 0)
		alone_pass(f);
	return g;
}

static bool
is_converted(struct alone *f)
{
	return job_table_is_converted(read_group(f));
}

static void
await_conversion(struct alone *f)
{
	entries_left = SIZE_MAX;
	for (unsigned i = 0; i < ALONE_PATIENCE_PASSES && !is_converted(f); i++)
		alone_hurry(f);
	entries_left = 0;
	assert_true(is_converted(f));
}

/* ---- a job in each state that old workers leave ---- */

#define FRESH "failed=0 lost=0 stopped=0"

enum place { DONE, OF_DEAD, RETURNED, UNSTARTED };

/* The keys are written in the order of their letters: r for the record, c for
 * the copy, f for the failed key, and R for a record that counts from the copy,
 * or from one that is gone. u is an unreadable record. */
static const struct old_job {
	enum place place;
	const char *keys, *counts, *wait;
	const char *expected; /* The state, the counts, and the keys. */
} old_jobs[] = {
	{DONE, "", "", "", "unknown"},
	{OF_DEAD, "", "", "", "queued 0 1 0"},
	{RETURNED, "", "", "", "queued 0 0 1"},
	{UNSTARTED, "", "", "", "queued 0 0 0"},
	/* Its worker died in a run, or between two. */
	{OF_DEAD, "r", "running 0 " FRESH, " ran=5000", "queued 0 1 0 r"},
	{OF_DEAD, "r", "running 7 failed=2 lost=1 stopped=4", " held",
	 "queued 2 2 4 r"},
	{OF_DEAD, "r", "status 7 failed=1 lost=0 stopped=0",
	 " wait=100 team=aa", "queued 1 0 0 r"},
	{OF_DEAD, "r", "status 7 failed=5 lost=0 stopped=0",
	 " wait=100 team=aa", "queued 5 0 0 r"},
	{OF_DEAD, "R", "running 0 failed=2 lost=2 stopped=0", "",
	 "queued 0 1 0"},
	{OF_DEAD, "u", "", "", "queued 0 1 0"},
	/* Its tries are used up. */
	{OF_DEAD, "r", "signal 9 failed=3 lost=0 stopped=0", "",
	 "failed 3 0 0 r f"},
	{DONE, "cR", "status 7 failed=3 lost=0 stopped=0", "",
	 "failed 3 0 0 r f"},
	{OF_DEAD, "r", "running 0 failed=0 lost=2 stopped=0", "",
	 "failed 0 3 0 r f"},
	{RETURNED, "r", "stopped 0 failed=0 lost=0 stopped=10", "",
	 "failed 0 0 10 r f"},
	{DONE, "cR", "running 0 failed=1 lost=2 stopped=0", "",
	 "failed 1 3 0 r f"},
	/* It has left its range, but the position was not written. */
	{OF_DEAD, "rf", "status 7 failed=3 lost=0 stopped=0", "",
	 "failed 3 0 0 r f"},
	{OF_DEAD, "f", "", "", "failed 0 0 0 f"},
	{OF_DEAD, "rc", "status 7 failed=1 lost=0 stopped=0",
	 " wait=60000 team=aa", "waiting 1 0 0 r c"},
	/* It has a copy. */
	{DONE, "cR", "running 0 failed=1 lost=0 stopped=0", "",
	 "waiting 1 1 0 r c"},
	{DONE, "cR", "status 7 failed=2 lost=0 stopped=0",
	 " wait=60000 team=aa", "waiting 2 0 0 r c"},
	{DONE, "rc", "running 0 failed=0 lost=2 stopped=0", "",
	 "waiting 0 0 0 r c"},
	{DONE, "rc", "status 7 " FRESH, " wait=1 team=aa spared",
	 "waiting 1 0 0 r c"},
	{DONE, "cu", "", "", "waiting 0 0 0 r c"},
	/* Its data were being moved. */
	{DONE, "rfc", "status 7 failed=3 lost=0 stopped=0", "",
	 "waiting 0 0 0 r c"},
	{DONE, "cRf", "status 7 failed=3 lost=0 stopped=0", "",
	 "failed 3 0 0 r f"},
	/* It has succeeded, and its record is left. */
	{DONE, "R", "running 0 failed=1 lost=0 stopped=0", "", "unknown"},
	{DONE, "u", "", "", "unknown"},
	/* A group of the same name was removed in part. */
	{DONE, "r", "status 7 failed=1 lost=0 stopped=0", " wait=1 waits",
	 "unknown"},
	{DONE, "rc", "status 7 failed=3 lost=0 stopped=0", " aside",
	 "waiting 0 0 0 c"},
	{OF_DEAD, "", "", "", "queued 0 1 0"},
};

static void
put_keys(struct alone *f, rk_index job, const struct old_job *o)
{
	rk_index copy = 1;

	for (const char *k = o->keys; *k != '\0'; k++) {
		if (*k == 'c')
			copy = put(f, copy_key(job), "job");
		else if (*k == 'f')
			put(f, failed_key(job), "job");
		else if (*k == 'u')
			put(f, record_key(job), "?");
		else
			put_record(f, job, o->counts, *k == 'R' ? copy : 0,
				   o->wait,
				   strstr(o->wait, "wait") != nullptr ? 0
								      : DEAD);
	}
}

/* Neighbours with the same place share a range. Returns the first job. */
static rk_index
put_old_jobs(struct alone *f)
{
	static const unsigned workers[] = {
		[OF_DEAD] = DEAD, [RETURNED] = 0, [UNSTARTED] = 1};
	struct bytes ranges = {};
	rk_index first;

	put_selection(f);
	first = add_jobs(f, LEN(old_jobs));
	for (size_t i = 0, from = 0; i < LEN(old_jobs); i++) {
		const enum place place = old_jobs[i].place;

		put_keys(f, first + i, &old_jobs[i]);
		if (i + 1 < LEN(old_jobs) && old_jobs[i + 1].place == place)
			continue;
		if (place != DONE)
			bytes_printf(&ranges, " %" PRIu64 ":%" PRIu64 "@%u",
				     first + from, first + i, workers[place]);
		from = i + 1;
	}
	bytes_append_char(&ranges, '\0');
	put_position(f, (const char *)ranges.data);
	bytes_close(&ranges);
	return first;
}

static const char *
describe(struct alone *f, rk_index job)
{
	const struct job_group *const g = read_group(f);
	const struct job_range *const r = queue_head_find(&g->head, job);
	const struct job_row *const row = job_rows_find(&g->rows, job);
	struct job_counts c;
	struct job_source s;
	const char *state;

	job_source_open(&s, f->node, g, nullptr);
	state = queue_view_state_name(queue_view_state(&s.view, job));
	job_source_close(&s);
	if (r == nullptr && row == nullptr)
		return state;
	c = r != nullptr ? r->counts : row->counts;
	return text("%s %u %u %u%s%s%s", state, c.failed, c.lost, c.stopped,
		    row != nullptr && row->record != 0 ? " r" : "",
		    row != nullptr && row->copy != 0 ? " c" : "",
		    row != nullptr && row->failed != 0 ? " f" : "");
}

static void
check_old_jobs(struct alone *f, rk_index first)
{
	for (size_t i = 0; i < LEN(old_jobs); i++) {
		const char *const found = describe(f, first + i);

		if (strcmp(found, old_jobs[i].expected) != 0)
			fail_msg("group %s, job %zu: %s, not %s", group, i,
				 found, old_jobs[i].expected);
	}
}

static void
each_old_state_is_converted(void **state)
{
	struct alone *const f = *state;
	const rk_index first = put_old_jobs(f);

	await_conversion(f);
	check_old_jobs(f, first);
}

static void
leader_may_fall_after_any_entry(void **state)
{
	struct alone *const f = *state;
	bool was_whole = false;
	size_t count;

	for (count = 0; !was_whole; count++) {
		rk_index first;

		snprintf(group, sizeof group, "g%zu", count);
		first = put_old_jobs(f);
		entries_left = count;
		while (entries_left > 0 && !is_converted(f))
			alone_hurry(f);
		alone_wait_ms(f, 100);
		was_whole = is_converted(f);
		alone_stop(f);
		alone_start(f);
		await_conversion(f);
		check_old_jobs(f, first);
	}
	assert_true(count > 15);
}

static void
many_stale_records_go_in_portions(void **state)
{
	struct alone *const f = *state;
	struct bytes lines = {};

	put_selection(f);
	put_position(f, "");
	for (unsigned i = 0; i < 10000; i++) {
		bytes_printf(&lines, "%s=?\n", record_key(100 + i));
		if (i % 1000 != 999)
			continue;
		bytes_append_char(&lines, '\0');
		assert_int_equal(alone_ask(f,
					   "POST /v1/keys?split=lines&separator"
					   "==&reserved=1",
					   (const char *)lines.data),
				 200);
		lines.len = 0;
	}
	bytes_close(&lines);
	await_conversion(f);
	assert_int_equal(keys_of_jobs(key_table(f->node)).count, 0);
}

/* ---- the head ---- */

static void
range_begins_with_a_job_or_goes(void **state)
{
	struct alone *const f = *state;
	const struct queue_head *h;
	rk_index other, job, next;

	put_selection(f);
	other = put(f, "other", "");
	put(f, "other", "");
	job = add_jobs(f, 1);
	next = put_position(f, text(" %" PRIu64 ":%" PRIu64 "@0 %" PRIu64
				    ":%" PRIu64 "@1",
				    other, other, other + 1, job));
	await_conversion(f);
	h = &read_group(f)->head;
	assert_int_equal(h->range_count, 1);
	assert_int_equal(h->ranges[0].first, job);
	assert_int_equal(h->next, next);
	assert_int_equal(h->known, next);
}

static void
failed_key_of_a_removed_group_takes_no_job_from_its_range(void **state)
{
	struct alone *const f = *state;
	const rk_index job = add_jobs(f, 1);

	put_selection(f);
	put(f, failed_key(job), "job");
	put_selection(f);
	put_position(f, text(" %" PRIu64 ":%" PRIu64 "@%d", job, job, DEAD));
	await_conversion(f);
	assert_string_equal(describe(f, job), "queued 0 1 0 f");
}

static void
copy_beyond_the_log_is_set_aside(void **state)
{
	struct alone *const f = *state;

	put_selection(f);
	put(f, copy_key(5000), "imported");
	await_conversion(f);
	assert_string_equal(describe(f, 5000), "failed 0 0 0 f");
}

static void
last_failure_and_success_carry_over(void **state)
{
	struct alone *const f = *state;
	const struct queue_head *h;
	rk_index job, failed;

	put_selection(f);
	job = add_jobs(f, 2);
	put(f, failed_key(job + 1), "job");
	failed = put(f, failed_key(job), "job");
	put(f, "@each-job/g/succeeded", "1500");
	put_position(f, "");
	await_conversion(f);
	h = &read_group(f)->head;
	assert_int_equal(h->failed_after, failed - 1);
	assert_int_not_equal(h->ok_ms, 0);
	assert_int_equal(h->ok_ms - h->ok_began_ms, 1500);
}

static void
end_of_a_pause_is_no_success(void **state)
{
	struct alone *const f = *state;

	put_selection(f);
	put(f, "@each-job/g/succeeded", "resumed");
	await_conversion(f);
	assert_int_equal(read_group(f)->head.ok_ms, 0);
}

/* ---- old workers ---- */

static void
group_waits_until_an_old_lease_has_run_out(void **state)
{
	struct alone *const f = *state;
	rk_index job;

	put_selection(f);
	job = add_jobs(f, 1);
	assert_int_equal(alone_ask(f,
				   text("PUT /v1/keys/%s?reserved&ttl=10s",
					lease_key("w")),
				   OLD_LEASE),
			 200);
	/* A leader of 0.11.0 has let this worker wait for the conversion. */
	assert_int_equal(alone_ask(f,
				   text("PUT /v1/keys/%s?reserved&ttl=1h",
					lease_key("new")),
				   "new1 7 batch=1 tries=3"),
			 200);
	put_position(f, text(" %" PRIu64 ":%" PRIu64 "@%" PRIu64, job, job,
			     index_of(f, lease_key("w"))));
	entries_left = SIZE_MAX;
	alone_wait_ms(f, 5000);
	assert_int_equal(
		alone_ask(f,
			  text("POST /v1/keys/%s?reserved&renew\nIf-Match: *",
			       lease_key("new")),
			  ""),
		200);
	assert_int_equal(
		alone_ask(f,
			  text("POST /v1/keys/%s?reserved&renew\nIf-Match: *",
			       lease_key("w")),
			  ""),
		403);
	assert_int_equal(alone_ask(f, "POST /v1/workers/g?key=g", ""), 409);
	assert_true(alone_has_said(f, "an older release on old1"));
	assert_int_equal(alone_ask(f, "GET /v1/jobs/g\nRaft-Wait-Ms: 50", ""),
			 503);
	assert_true(alone_has_said(f, "an older release on old1"));
	assert_int_equal(
		alone_ask(f, "POST /v1/forget",
			  text("{\"before_index\":%" PRIu64 "}", job + 1)),
		409);
	assert_true(alone_has_said(f, "the group g is at entry"));
	assert_int_equal(alone_ask(f, text("GET /v1/log/%" PRIu64, job), ""),
			 200);
	assert_false(is_converted(f));

	await_conversion(f);
	assert_int_equal(index_of(f, lease_key("w")), 0);
	assert_string_equal(describe(f, job), "queued 0 1 0");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, alone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(each_old_state_is_converted),
		TEST(leader_may_fall_after_any_entry),
		TEST(many_stale_records_go_in_portions),
		TEST(range_begins_with_a_job_or_goes),
		TEST(failed_key_of_a_removed_group_takes_no_job_from_its_range),
		TEST(copy_beyond_the_log_is_set_aside),
		TEST(last_failure_and_success_carry_over),
		TEST(end_of_a_pause_is_no_success),
		TEST(group_waits_until_an_old_lease_has_run_out),
	};

	return unit_run("old_group", tests, LEN(tests));
}
