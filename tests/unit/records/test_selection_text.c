/* test_selection_text.c - which entries are the jobs of a group. */

#include "unit.h"

#include <string.h>

#include "records/selection_text.h"

static struct rk_data
text(const char *s)
{
	return (struct rk_data){s, strlen(s)};
}

static void
text_has_a_pattern_or_stands_for_all(void **state)
{
	struct rk_data pattern;
	char written[32];

	(void)state;
	selection_text_format(written, sizeof written, "jobs/a");
	assert_string_equal(written, "-k jobs/a");
	assert_true(selection_text_parse(text(written), &pattern));
	assert_ptr_equal(pattern.data, written + 3);
	assert_int_equal(pattern.len, 6);
	selection_text_format(written, sizeof written, nullptr);
	assert_string_equal(written, "all entries");
	assert_true(selection_text_parse(text(written), &pattern));
	assert_null(pattern.data);
}

static void
other_texts_are_malformed(void **state)
{
	static const char *const texts[] = {"", "-k ", "-kjobs", "all",
					    "all entries\n"};
	struct rk_data pattern;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(texts); i++)
		assert_false(selection_text_parse(text(texts[i]), &pattern));
}

static void
only_a_pattern_that_names_them_takes_failed_jobs(void **state)
{
	(void)state;
	assert_true(selection_takes_set_aside("mail/failed/7"));
	assert_false(selection_takes_set_aside("mail"));
	assert_false(selection_takes_set_aside(nullptr));
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(text_has_a_pattern_or_stands_for_all),
		cmocka_unit_test(other_texts_are_malformed),
		cmocka_unit_test(
			only_a_pattern_that_names_them_takes_failed_jobs),
	};

	return unit_run("selection_text", tests, LEN(tests));
}
