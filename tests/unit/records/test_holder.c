/* test_holder.c - the value of a lock. */

#include "unit.h"

#include <string.h>

#include "records/holder.h"

static struct rk_data
text(const char *s)
{
	return (struct rk_data){s, strlen(s)};
}

static bool
is(struct rk_data d, const char *s)
{
	return d.len == strlen(s) &&
	       (d.len == 0 || memcmp(d.data, s, d.len) == 0);
}

static void
process_has_a_host_and_a_pid(void **state)
{
	char value[HOLDER_BYTES];
	struct holder h;

	(void)state;
	holder_format_process(value, "web1", 42);
	assert_string_equal(value, "web1 42");
	holder_parse(&h, text(value));
	assert_true(is(h.host, "web1"));
	assert_true(is(h.pid, "42"));
	assert_false(h.is_until_back);
	assert_true(is(h.info, ""));
}

static void
boot_is_of_one_host_only(void **state)
{
	char value[HOLDER_BYTES];
	struct holder h;

	(void)state;
	assert_int_equal(holder_format_boot(value, "web1", 0xa, 0xb), 43);
	assert_string_equal(
		value,
		"web1 until-back host=000000000000000a boot=000000000000000b");
	holder_parse(&h, text(value));
	assert_true(h.is_until_back);
	assert_true(holder_is_boot_of(text(value), "web1"));
	assert_false(holder_is_boot_of(text(value), "web"));
	assert_false(holder_is_boot_of(text("web1 42"), "web1"));
}

static void
info_is_all_that_follows_the_host(void **state)
{
	char value[HOLDER_BYTES];
	struct holder h;

	(void)state;
	holder_format_before_info(value, "web1");
	assert_string_equal(value, "web1 - ");
	holder_parse(&h, text("web1 - {\"ID\":\"a - b\"}"));
	assert_true(is(h.info, "{\"ID\":\"a - b\"}"));
}

static void
value_is_read_no_further_than_its_end(void **state)
{
	struct holder h;

	(void)state;
	holder_parse(&h, (struct rk_data){"web1 42 - x", 3});
	assert_true(is(h.host, "web"));
	assert_true(is(h.pid, ""));
	assert_true(is(h.info, ""));
	holder_parse(&h, (struct rk_data){nullptr, 0});
	assert_true(is(h.host, ""));
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(process_has_a_host_and_a_pid),
		cmocka_unit_test(boot_is_of_one_host_only),
		cmocka_unit_test(info_is_all_that_follows_the_host),
		cmocka_unit_test(value_is_read_no_further_than_its_end),
	};

	return unit_run("holder", tests, LEN(tests));
}
