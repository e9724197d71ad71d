/* unit.c - what every unit test uses. */

#include "unit.h"

#include <stdlib.h>

#include "base/prng.h"

#define SAMPLE_ONE_IN 8U

static bool is_sampled;
static struct prng sampling;

int
unit_run(const char *group, const struct CMUnitTest *tests, size_t count)
{
	const char *sample = getenv("SAMPLE");

	is_sampled = sample != nullptr && sample[0] != '\0';
	if (is_sampled)
		prng_init(&sampling, strtoull(sample, nullptr, 10));
	cmocka_set_message_output(CM_OUTPUT_TAP);
	cmocka_set_test_filter(getenv("ONLY"));
	cmocka_set_skip_filter(getenv("EXCEPT"));
	/* The macro counts an array, and here is a pointer. */
	return _cmocka_run_group_tests(group, tests, count, nullptr, nullptr);
}

size_t
unit_stride(void)
{
	return is_sampled ? (size_t)prng_range(&sampling, 1, 2 * SAMPLE_ONE_IN)
			  : 1;
}

unsigned
unit_rounds(unsigned all)
{
	return is_sampled ? (all + SAMPLE_ONE_IN - 1) / SAMPLE_ONE_IN : all;
}
