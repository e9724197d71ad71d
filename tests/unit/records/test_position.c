/* test_position.c - the position of a group, and the keys of its jobs. */

#include "unit.h"

#include <string.h>

#include "records/group_key.h"
#include "records/position.h"

static struct position p;

static bool
parse(const char *text)
{
	return position_parse(&p, text, strlen(text));
}

static void
text_is_read_and_written_unchanged(void **state)
{
	static const char text[] = "12 next=50 12:19@9 30:49@0";
	char written[POSITION_BYTES];

	(void)state;
	assert_true(parse(text));
	assert_int_equal(position_format(&p, written), strlen(text));
	assert_string_equal(written, text);
}

static void
malformed_text_is_no_position(void **state)
{
	static const char *const texts[] = {"",
					    "5",
					    "5 next=",
					    "5 next=0",
					    "5 next=9 ",
					    "5 next=9 5:9@1",
					    "5 next=9 6:5@1",
					    "5 next=9 0:5@1",
					    "5 next=9007199254740992"};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(texts); i++) {
		assert_false(parse(texts[i]));
		assert_int_equal(position_first(&p), 0);
		assert_int_equal(position_needed(&p), 0);
	}
}

static void
retention_takes_the_lower_of_two_numbers(void **state)
{
	(void)state;
	assert_true(parse("5 next=99"));
	assert_int_equal(position_first(&p), 99);
	assert_int_equal(position_needed(&p), 5);
	assert_true(parse("99 next=5"));
	assert_int_equal(position_needed(&p), 5);
}

static void
loss_is_certain_only_for_a_whole_range_that_nobody_has(void **state)
{
	(void)state;
	assert_true(parse("10 next=30 10:19@7"));
	assert_int_equal(position_loss(&p, 10, false), POSITION_LOSS_NONE);
	assert_int_equal(position_loss(&p, 19, false), POSITION_LOSS_POSSIBLE);
	assert_int_equal(position_loss(&p, 20, false), POSITION_LOSS_CERTAIN);
	assert_int_equal(position_loss(&p, 30, true), POSITION_LOSS_NONE);
	assert_int_equal(position_loss(&p, 31, true), POSITION_LOSS_POSSIBLE);
	assert_true(parse("10 next=30 10:19@0"));
	assert_int_equal(position_loss(&p, 20, true), POSITION_LOSS_CERTAIN);
}

static void
key_of_a_job_names_its_group_and_entry(void **state)
{
	static const char *const keys[] = {
		[GROUP_KEY_RECORD] = "@each-job/a/failed/17",
		[GROUP_KEY_FAILED] = "a/failed/failed/17",
		[GROUP_KEY_RETRY] = "@each-retry/a/failed/17"};
	static const char *const others[] = {"17", "/failed/17", "a/failed/017",
					     "a/failed/", "@each-job/17"};
	struct group_key k;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(keys); i++) {
		assert_true(group_key_parse(keys[i], strlen(keys[i]), &k));
		assert_int_equal(k.kind, i);
		assert_int_equal(k.job, 17);
		assert_int_equal(k.group_len, strlen("a/failed"));
		assert_memory_equal(k.group, "a/failed", k.group_len);
	}
	for (i = 0; i < LEN(others); i++)
		assert_false(group_key_parse(others[i], strlen(others[i]), &k));
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(text_is_read_and_written_unchanged),
		cmocka_unit_test(malformed_text_is_no_position),
		cmocka_unit_test(retention_takes_the_lower_of_two_numbers),
		cmocka_unit_test(
			loss_is_certain_only_for_a_whole_range_that_nobody_has),
		cmocka_unit_test(key_of_a_job_names_its_group_and_entry),
	};

	return unit_run("position", tests, LEN(tests));
}
