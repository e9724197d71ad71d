/* test_cause.c - causes of failed calls on the wire. */

#include "unit.h"

#include "base/cause.h"

static void
name_decides_whatever_the_message_says(void **state)
{
	enum cause c;

	(void)state;
	for (c = CAUSE_OTHER; c <= CAUSE_OTHER_NAMES; c++)
		assert_int_equal(
			cause_read(cause_name(c), "connection refused"), c);
	assert_int_equal(cause_read("newer", "connection refused"),
			 CAUSE_OTHER);
}

static void
message_of_an_older_member_is_understood(void **state)
{
	(void)state;
	assert_true(cause_is_absence(cause_read(NULL, "Connection refused")));
	assert_true(cause_is_absence(cause_read(NULL, "host is unreachable")));
	assert_true(cause_is_silence(cause_read(NULL, "no answer in time")));
	assert_int_equal(cause_read(NULL, "connection lost"), CAUSE_OTHER);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(name_decides_whatever_the_message_says),
		cmocka_unit_test(message_of_an_older_member_is_understood),
	};

	return unit_run("cause", tests, LEN(tests));
}
