/* test_cluster_id.c - members of all versions must compute the same ids. */

#include "unit.h"

#include "disk/offline/cluster_id.h"

static void
id_of_a_cluster_never_changes(void **state)
{
	char id[STORE_ID_TEXT];
	struct configuration c;
	struct rk_error err;
	struct addresses a;

	(void)state;
	assert_int_equal(members_parse("1=127.0.0.1:7401,2=127.0.0.1:7402", &c,
				       &a, &err),
			 RK_OK);
	cluster_id_derive("shop", &c, &a, "", id);
	assert_string_equal(id, "e5125dd3ab07e3ad");
}

static void
origin_of_a_snapshot_never_changes(void **state)
{
	const struct snapshot_header h = {
		.cluster = "0123456789abcdef",
		.meta.last = {.index = 300, .term = 2},
		.bytes = 70000,
		.crc32c = 5,
	};
	char origin[STORE_ID_TEXT];

	(void)state;
	cluster_id_origin(&h, origin);
	assert_string_equal(origin, "b54505572e37ef78");
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(id_of_a_cluster_never_changes),
		cmocka_unit_test(origin_of_a_snapshot_never_changes),
	};

	return unit_run("cluster_id", tests, LEN(tests));
}
