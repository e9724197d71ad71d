/* test_queue_head.c - the text of a group's head, and its ranges. */

#include "unit.h"

#include "member/queue/queue_head.h"

#define WHOLE                                                                  \
	"1130 next=1300 known=800 ok=17 ok_began=16 failed_after=9 "           \
	"prefers_due\n"                                                        \
	"900:1000 worker=991 claim=1507 since=15 failed=1000 due\n"            \
	"1130:1140 failed=1 lost=2 stopped=255 team=ffffffffa1b27c1e\n"        \
	"1201:1201 worker=991 claim=1507 since=15 cancelled\n"                 \
	"team id=0000000000000007 succeeded\n"                                 \
	"team id=ffffffffa1b27c1e failures=65535 tried=14"

static struct queue_head
parsed(const char *text)
{
	struct queue_head h = {};

	assert_true(queue_head_parse(&h, slice_of(text)));
	return h;
}

static void
assert_text(const struct queue_head *h, const char *text)
{
	struct bytes out = {};

	queue_head_format(h, &out);
	bytes_append_char(&out, '\0');
	assert_string_equal((const char *)out.data, text);
	bytes_close(&out);
}

static void
head_round_trip(void **state)
{
	static const char *const texts[] = {
		WHOLE,
		"1 next=1 known=0",
		"9007199254740991 next=9007199254740991 known=1",
	};

	(void)state;
	for (size_t i = 0; i < LEN(texts); i++) {
		struct queue_head h = parsed(texts[i]);
		struct queue_head copy = queue_head_copy(&h);

		queue_head_close(&h);
		assert_text(&copy, texts[i]);
		queue_head_close(&copy);
	}
}

static void
words_reach_their_fields(void **state)
{
	struct queue_head h = parsed(WHOLE);
	const struct job_range *const r = h.ranges;

	(void)state;
	assert_true(h.next == 1300 && h.known == 800 && h.failed_after == 9);
	assert_true(h.ok_ms == 17 && h.ok_began_ms == 16);
	assert_true(h.prefers_due && !h.is_old && h.range_count == 3);
	assert_true(r[0].worker == 991 && r[0].claim == 1507);
	assert_true(r[0].since_ms == 15 && r[0].is_due && !r[0].is_cancelled);
	assert_true(r[1].counts.failed == 1 && r[1].counts.lost == 2);
	assert_true(r[1].counts.stopped == 255 && r[2].is_cancelled);
	assert_true(queue_head_team(&h, r[1].counts.team).tried_ms == 14);
	assert_true(queue_head_team(&h, 7).has_succeeded);
	assert_true(queue_head_team(&h, 8).failures == 0);
	queue_head_close(&h);
}

static void
old_free_range_counts_a_stop_if_its_jobs_may_have_run(void **state)
{
	struct queue_head h = parsed("1 next=9 1:2@991 3:4@0 5:6@1");
	const struct job_range *const r = h.ranges;

	(void)state;
	assert_true(h.is_old && h.known == 9 && h.range_count == 3);
	assert_true(r[0].worker == 991 && r[0].counts.stopped == 0);
	assert_true(r[1].worker == 0 && r[1].counts.stopped == 1);
	assert_true(r[2].worker == 0 && r[2].counts.stopped == 0);
	queue_head_close(&h);
}

static void
assert_refused(const char *text)
{
	struct queue_head h = parsed(WHOLE);

	if (queue_head_parse(&h, slice_of(text)))
		fail_msg("accepted: %s", text);
	assert_true(h.next == 0 && h.range_count == 0 && h.team_count == 0);
}

static void
malformed_head_is_refused(void **state)
{
	static const char *const texts[] = {
		"",
		"5",
		"next=5 known=1",
		"5 known=1",
		"0 next=0 known=0",
		"5 next=05 known=1",
		"5 next=-5 known=1",
		"5 next=9007199254740992 known=1",
		"5 next=5 known=1 colour=1",
		"5 next=5 known=1 prefers_due=1",
		"5 next=5  known=1",
		"5 next=5 known=1\n\n1:1",
		"1 next=5 known=1\n1",
		"1 next=5 known=1\n0:1",
		"1 next=5 known=1\n2:1",
		"1 next=5 known=1\n1:5",
		"1 next=5 known=1\n1:2\n2:3",
		"1 next=5 known=1\n2:2\n1:3",
		"1 next=5 known=1\n1:2 lost=256",
		"1 next=5 known=1\n1:2 failed=65536",
		"1 next=5 known=1\n1:2 team=A",
		"1 next=5 known=1\nteam id=10000000000000000",
		"1 next=5 known=1\nteams id=1",
		"1 next=5 1:2",
		"1 next=5 1:2@",
		"1 next=5 1:2@x",
		"1 next=5 1:5@9",
		"1 next=5 1:2@9 2:3@9",
		"1 next=5 1:2@9\n3:3",
		"1 next=5 known=1 1:2@9",
	};

	(void)state;
	for (size_t i = 0; i < LEN(texts); i++)
		assert_refused(texts[i]);
}

static void
range_that_no_step_writes_is_refused(void **state)
{
	struct queue_head h = parsed("1 next=999 known=1\n1:256 worker=9 due");

	(void)state;
	queue_head_close(&h);
	assert_refused("1 next=999 known=1\n1:257 worker=9 due");
	assert_refused("1 next=999 known=1\n1:2 worker=9 cancelled");
	assert_refused("1 next=999 known=1\n1:1 due");
	assert_refused("1 next=999 known=1\n1:1 cancelled");
}

static void
ranges_are_found_and_stay_sorted(void **state)
{
	struct queue_head h = parsed("1 next=20 known=1\n10:12");

	(void)state;
	queue_head_add(&h, (struct job_range){.first = 13, .last = 13});
	queue_head_add(&h, (struct job_range){.first = 2, .last = 4});
	assert_text(&h, "2 next=20 known=1\n2:4\n10:12\n13:13");
	assert_null(queue_head_find(&h, 9));
	assert_null(queue_head_find(&h, 14));
	assert_ptr_equal(queue_head_find(&h, 12), &h.ranges[1]);
	queue_head_remove(&h, queue_head_find(&h, 2));
	assert_text(&h, "10 next=20 known=1\n10:12\n13:13");
	queue_head_close(&h);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(head_round_trip),
		cmocka_unit_test(words_reach_their_fields),
		cmocka_unit_test(
			old_free_range_counts_a_stop_if_its_jobs_may_have_run),
		cmocka_unit_test(malformed_head_is_refused),
		cmocka_unit_test(range_that_no_step_writes_is_refused),
		cmocka_unit_test(ranges_are_found_and_stay_sorted),
	};

	return unit_run("queue_head", tests, LEN(tests));
}
