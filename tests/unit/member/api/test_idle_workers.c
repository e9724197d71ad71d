/* test_idle_workers.c - which polls of a group's workers a member ends. */

#include "unit.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "alone.h"
#include "base/mem.h"

#define POLLS 8

/* A round of calls, and the delay of a call for retries. */
#define ROUND_MS   50
#define RETRIES_MS 100

struct fixture {
	struct alone *member;
	struct http_client polls[POLLS];
	bool has_ended[POLLS];
	const struct http_client *last; /* The last that was seen to end. */
	rk_index selection, from;
};

static rk_index
applied(const struct fixture *f)
{
	return machine_applied(f->member->node->machine);
}

/* Make the next passes without any time, so that no round ends unasked. */
static void
pass(struct fixture *f)
{
	alone_now_ms--;
	alone_pass(f->member);
}

static rk_index
put(struct fixture *f, const char *key, const char *data)
{
	struct http_client *c = &f->member->clients[0];
	const rk_index before = applied(f);
	char what[128];

	snprintf(what, sizeof what, "PUT /v1/keys/%s?reserved=1", key);
	alone_say(c, what, data);
	for (size_t i = 0; c->got.len == 0 && i < ALONE_PATIENCE_PASSES; i++)
		pass(f);
	assert_int_equal(http_status(c), 200);
	assert_int_equal(applied(f), before + 1);
	return before + 1;
}

/* Write a position in which `worker` has the entries of [from, to]. */
static void
claim(struct fixture *f, rk_index from, rk_index to, rk_index worker)
{
	char text[128];

	snprintf(text, sizeof text,
		 "%" PRIu64 " next=%" PRIu64 " %" PRIu64 ":%" PRIu64
		 "@%" PRIu64,
		 from, to + 1, from, to, worker);
	put(f, "@each/g", text);
}

/* How many more polls have ended after `ms`. */
static unsigned
ended_after(struct fixture *f, uint64_t ms)
{
	unsigned count = 0;

	alone_now_ms += ms;
	for (size_t i = 0; i < ALONE_SETTLE_PASSES; i++)
		pass(f);
	for (size_t i = 0; i < POLLS; i++) {
		http_step(&f->member->http, &f->polls[i]);
		if (f->has_ended[i] || f->polls[i].got.len == 0)
			continue;
		assert_int_equal(http_status(&f->polls[i]), 200);
		f->has_ended[i] = true;
		f->last = &f->polls[i];
		count++;
	}
	return count;
}

static void
begin_polls(struct fixture *f, rk_index selection, uint64_t wait_ms)
{
	char what[256];

	snprintf(what, sizeof what,
		 "GET /v1/log?key=jobs&limit=1&wait=%" PRIu64 "ms&from=%" PRIu64
		 "&group=g&selection=%" PRIu64 "&retries=%" PRIu64,
		 wait_ms, f->from, selection, f->from);
	for (size_t i = 0; i < POLLS; i++) {
		alone_say(&f->polls[i], what, "");
		alone_take_in(f->member);
	}
}

static void
wait_idle(struct fixture *f)
{
	begin_polls(f, f->selection, 30000);
	assert_int_equal(ended_after(f, 0), 0);
}

static bool
last_has(const struct fixture *f, const char *text)
{
	return strstr(http_text(f->last), text) != NULL;
}

static int
set_up(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);
	void *member;

	alone_setup(&member);
	f->member = member;
	for (size_t i = 0; i < POLLS; i++)
		http_connect(&f->member->http, &f->polls[i]);
	assert_int_equal(alone_ask(f->member, "PUT /v1/keys/a", "1"), 200);
	f->selection = put(f, "@each-selection/g", "-k jobs");
	f->from = put(f, "@each/g", "1 next=1");
	*state = f;
	return 0;
}

static int
tear_down(void **state)
{
	struct fixture *f = *state;
	void *member = f->member;

	for (size_t i = 0; i < POLLS; i++)
		http_hang_up(&f->polls[i]);
	alone_teardown(&member);
	mem_free(f);
	return 0;
}

static void
each_job_calls_one_worker(void **state)
{
	struct fixture *f = *state;
	rk_index job;

	wait_idle(f);
	put(f, "other", "no job");
	assert_int_equal(ended_after(f, 10 * ROUND_MS), 0);
	job = put(f, "jobs", "first");
	assert_int_equal(ended_after(f, 0), 1);
	assert_true(last_has(f, "first"));
	claim(f, job, job, 9);
	assert_int_equal(ended_after(f, 10 * ROUND_MS), 0);
	put(f, "jobs", "second");
	assert_int_equal(ended_after(f, 0), 1);
	assert_true(last_has(f, "second"));
}

/* A worker tells the leader that there is no job before the one that it got. */
static void
no_poll_skips_a_job_that_is_not_claimed(void **state)
{
	struct fixture *f = *state;

	wait_idle(f);
	for (size_t i = 0; i < 3; i++) {
		put(f, "jobs", i == 0 ? "first" : "later");
		assert_int_equal(ended_after(f, 0), 1);
		assert_true(last_has(f, "first"));
	}
}

static void
poll_that_expires_gets_a_job_that_is_not_claimed(void **state)
{
	struct fixture *f = *state;

	begin_polls(f, f->selection, ROUND_MS / 2);
	put(f, "jobs", "first");
	assert_int_equal(ended_after(f, 0), 1);
	assert_int_equal(ended_after(f, ROUND_MS / 2), POLLS - 1);
	assert_true(last_has(f, "first"));
}

static void
job_that_stays_unclaimed_calls_more_and_more(void **state)
{
	struct fixture *f = *state;

	wait_idle(f);
	put(f, "jobs", "first");
	assert_int_equal(ended_after(f, ROUND_MS - 1), 1);
	assert_in_range(f->member->timeout_us, 0, 1000);
	assert_int_equal(ended_after(f, 1), 4);
	assert_int_equal(ended_after(f, ROUND_MS), POLLS - 5);
	assert_true(last_has(f, "first"));
}

static void
worker_that_has_left_uses_up_no_call(void **state)
{
	struct fixture *f = *state;

	wait_idle(f);
	for (size_t i = 0; i < POLLS - 1; i++) {
		assert_int_equal(shutdown(f->polls[i].fd, SHUT_WR), 0);
		f->has_ended[i] = true;
	}
	put(f, "jobs", "first");
	assert_int_equal(ended_after(f, 0), 1);
}

static void
returned_jobs_call_as_many_workers(void **state)
{
	struct fixture *f = *state;
	const rk_index first = put(f, "jobs", "first");

	put(f, "jobs", "second");
	claim(f, first, first + 1, 9);
	wait_idle(f);
	claim(f, first, first + 1, 0);
	assert_int_equal(ended_after(f, 0), 2);
	assert_false(last_has(f, "first"));
}

static void
each_wait_for_a_retry_calls_one_worker(void **state)
{
	struct fixture *f = *state;

	put(f, "@each-retry/g/1", "before the polls, but unknown to them");
	wait_idle(f);
	assert_int_equal(ended_after(f, RETRIES_MS), 1);
	put(f, "@each-job/other/1", "of another group");
	assert_int_equal(ended_after(f, 10 * RETRIES_MS), 0);
	put(f, "@each-job/g/1", "it waits again");
	assert_int_equal(ended_after(f, RETRIES_MS), 1);
	assert_int_equal(ended_after(f, 10 * RETRIES_MS), 0);
}

static void
polls_for_another_selection_are_ordinary(void **state)
{
	struct fixture *f = *state;

	wait_idle(f);
	put(f, "@each-selection/g", "-k other");
	put(f, "jobs", "first");
	assert_int_equal(ended_after(f, 0), POLLS);
	assert_true(last_has(f, "first"));
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(each_job_calls_one_worker),
		TEST(no_poll_skips_a_job_that_is_not_claimed),
		TEST(poll_that_expires_gets_a_job_that_is_not_claimed),
		TEST(job_that_stays_unclaimed_calls_more_and_more),
		TEST(worker_that_has_left_uses_up_no_call),
		TEST(returned_jobs_call_as_many_workers),
		TEST(each_wait_for_a_retry_calls_one_worker),
		TEST(polls_for_another_selection_are_ordinary),
	};

	return unit_run("idle_workers", tests, LEN(tests));
}
