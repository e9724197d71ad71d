/* test_expired.c - the session that continues an expired one. */

#include "unit.h"

#include "shared/expired.h"

/* A newer program must find the session that an older one has begun. */
static void
name_of_a_successor_never_changes(void **state)
{
	char id[17];

	(void)state;
	expired_name_successor("nightly", 300, 70000, id);
	assert_string_equal(id, "de2756e850e2cce1");
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(name_of_a_successor_never_changes),
	};

	return unit_run("expired", tests, LEN(tests));
}
