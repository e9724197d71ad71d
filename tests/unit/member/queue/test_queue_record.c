/* test_queue_record.c - the text of a job's record. */

#include "unit.h"

#include "member/queue/queue_record.h"

#define COUNTS " failed=2 lost=1 stopped=3 retry=0 time=17"

static struct queue_record
parsed(const char *text)
{
	struct queue_record r;

	queue_record_parse(&r, slice_of(text));
	return r;
}

static void
assert_slice(struct slice s, const char *text)
{
	assert_int_equal(s.len, strlen(text));
	assert_true(s.len == 0 || memcmp(s.data, text, s.len) == 0);
}

static void
assert_text(struct queue_record r, const char *text)
{
	struct bytes out = {};

	queue_record_format(&r, &out);
	bytes_append_char(&out, '\0');
	assert_string_equal((const char *)out.data, text);
	bytes_close(&out);
}

static void
record_round_trip(void **state)
{
	static const char *const texts[] = {
		"status 7" COUNTS " again\n\nweb1\nmail/out\nno: a=b c",
		"signal 9" COUNTS " wait=2000 waits\n\nweb1\n\n",
		"stopped 2147483647" COUNTS " aside\n\n\nmail\n",
		"lost -2147483648" COUNTS " cancelled\n\n\n\n",
		"returned 0" COUNTS
		" team=ffffffffa1b27c1e since=5 waits\n\n\n\n",
		"unstarted 0" COUNTS " again\n\nweb1\n\nno such file",
	};

	(void)state;
	for (size_t i = 0; i < LEN(texts); i++)
		assert_text(parsed(texts[i]), texts[i]);
}

static void
words_and_lines_reach_their_fields(void **state)
{
	const struct queue_record r =
		parsed("signal -9" COUNTS
		       " wait=2000 team=7c since=5 waits\n\nh\nk\nm");

	(void)state;
	assert_true(r.state == RECORD_WAITING && r.end == END_SIGNAL);
	assert_true(r.number == -9 && r.counts.team == 0x7c);
	assert_true(r.counts.failed == 2 && r.counts.lost == 1);
	assert_true(r.counts.stopped == 3 && r.time_ms == 17);
	assert_true(r.wait_ms == 2000 && r.first_ms == 5);
	assert_slice(r.host, "h");
	assert_slice(r.key, "k");
	assert_slice(r.message, "m");
}

static void
no_retry_is_stored_as_a_status(void **state)
{
	(void)state;
	assert_text((struct queue_record){.state = RECORD_FAILED,
					  .end = END_NO_RETRY,
					  .number = 65},
		    "status 65 failed=0 lost=0 stopped=0 retry=0 time=0 "
		    "aside\n\n\n\n");
}

static void
old_records_are_read(void **state)
{
	struct queue_record r = parsed(
		"running 0 failed=1 lost=0 stopped=0 retry=44 time=17 "
		"ran=5000 setback spared\n"
		"@each/@workers/a=b/web1-12-5f0c1e=991\nweb1\nmail\nbusy");

	(void)state;
	assert_true(r.state == RECORD_OLD && r.end == END_RUNNING);
	assert_true(r.old.retry == 44 && r.old.lease == 991);
	assert_true(r.old.ran_ms == 5000 && !r.old.is_held);
	assert_true(r.old.has_setback && r.old.is_spared);
	assert_slice(r.message, "busy");
	r = parsed("status 7" COUNTS
		   " wait=2000 team=00000000a1b27c1e\n\nh\n\n");
	assert_true(r.state == RECORD_OLD && r.old.lease == 0);
	assert_true(r.wait_ms == 2000 && r.counts.team == 0xa1b27c1e);
	assert_true(parsed("running 0" COUNTS " held\n\n\n\n").old.is_held);
	assert_true(parsed("none 0" COUNTS).end == END_RETURNED);
	assert_true(parsed("none 0" COUNTS " setback\n\nh\nk\nno file").end ==
		    END_UNSTARTED);
}

static void
malformed_record_is_unreadable_and_has_no_counts(void **state)
{
	static const char *const texts[] = {
		"",
		"\n\nweb1\nmail\nbusy",
		"status",
		"status 7",
		"status" COUNTS,
		"status -" COUNTS,
		"status 2147483648" COUNTS,
		"status -2147483649" COUNTS,
		"status 7 failed=2 lost=1 stopped=3 retry=0",
		"status 7 failed=65536 lost=1 stopped=3 retry=0 time=17",
		"status 7 failed=2 lost=256 stopped=3 retry=0 time=17",
		"status 7" COUNTS " wait=soon waits",
		"status 7" COUNTS " team=web1 waits",
		"status 7" COUNTS " waits=1",
		"status 7" COUNTS " sleeps",
	};

	(void)state;
	for (size_t i = 0; i < LEN(texts); i++) {
		const struct queue_record r = parsed(texts[i]);

		if (r.state != RECORD_UNREADABLE)
			fail_msg("accepted: %s", texts[i]);
		assert_true(r.counts.failed == 0 && r.message.len == 0);
	}
}

static void
take_may_name_each_end_but_running(void **state)
{
	enum run_end end;

	(void)state;
	for (enum run_end e = END_DONE; e < END_RUNNING; e++) {
		assert_true(
			queue_record_read_end(queue_record_end_name(e), &end));
		assert_int_equal(end, e);
	}
	assert_false(queue_record_read_end("running", &end));
	assert_false(queue_record_read_end("", &end));
	assert_false(queue_record_read_end("don", &end));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(record_round_trip),
		cmocka_unit_test(words_and_lines_reach_their_fields),
		cmocka_unit_test(no_retry_is_stored_as_a_status),
		cmocka_unit_test(old_records_are_read),
		cmocka_unit_test(
			malformed_record_is_unreadable_and_has_no_counts),
		cmocka_unit_test(take_may_name_each_end_but_running),
	};

	return unit_run("queue_record", tests, LEN(tests));
}
