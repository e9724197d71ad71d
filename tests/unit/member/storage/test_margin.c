/* test_margin.c - the free space that requests of low priority leave. */

#include "unit.h"

#include "alone.h"
#include "records/disk_margin.h"

#define MIB (UINT64_C(1) << 20)

static void
margin_is_a_twentieth_within_its_limits(void **state)
{
	(void)state;
	assert_int_equal(disk_margin_bytes(100 * MIB), 50 * MIB);
	assert_int_equal(disk_margin_bytes(510 * MIB), 255 * MIB);
	assert_int_equal(disk_margin_bytes(514 * MIB), 256 * MIB);
	assert_int_equal(disk_margin_bytes(5120 * MIB), 256 * MIB);
	assert_int_equal(disk_margin_bytes(10240 * MIB), 512 * MIB);
	assert_int_equal(disk_margin_bytes(20480 * MIB), 1024 * MIB);
	assert_int_equal(disk_margin_bytes(MIB * MIB), 1024 * MIB);
}

static void
overdue_measurement_allows_for_new_entries(void **state)
{
	struct alone *f = *state;
	struct fullness *disk = &f->node->fullness;
	struct bytes data = {};
	unsigned i;

	alone_wait_ms(f, 1000);
	disk->is_busy = true; /* The janitor does not get to it. */
	disk->is_known = true;
	disk->disk_bytes = 1000 * MIB;
	disk->free_bytes = 260 * MIB;
	bytes_printf(&data, "%01000000u", 0U);
	bytes_append_char(&data, '\0');
	for (i = 0; i < 20; i++) {
		assert_false(f->node->self.is_at_margin && i < 16);
		assert_int_equal(
			alone_ask(f, "POST /v1/log", (char *)data.data), 200);
	}
	alone_wait_ms(f, 1000);
	assert_int_equal(alone_ask(f, "POST /v1/log\nRaft-Priority: low", "x"),
			 507);
	assert_int_equal(alone_ask(f, "POST /v1/log", "x"), 200);
	bytes_close(&data);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, alone_setup, alone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(margin_is_a_twentieth_within_its_limits),
		TEST(overdue_measurement_allows_for_new_entries),
	};

	return unit_run("margin", tests, LEN(tests));
}
