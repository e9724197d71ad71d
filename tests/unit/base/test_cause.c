/* test_cause.c - causes of failed calls on the wire. */

#include "unit.h"

#include "base/cause.h"

static void
names_round_trip(void **state)
{
	enum cause c;

	(void)state;
	for (c = CAUSE_OTHER; c <= CAUSE_OTHER_NAMES; c++)
		assert_int_equal(cause_read(cause_name(c)), c);
	assert_int_equal(cause_read("newer"), CAUSE_OTHER);
	assert_int_equal(cause_read(nullptr), CAUSE_OTHER);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(names_round_trip),
	};

	return unit_run("cause", tests, LEN(tests));
}
