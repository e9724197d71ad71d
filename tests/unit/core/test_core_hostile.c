/* test_core_hostile.c - whatever a peer or a client sends, a core stays whole.
 */

#include "unit.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/prng.h"
#include "hostile.h"

static uint64_t
draw(void *user, uint64_t below)
{
	return prng_range(user, 0, below);
}

static void
torment(uint64_t seed, uint64_t steps)
{
	struct hostile *h;
	struct prng prng;
	uint64_t accepted;
	uint64_t refused;
	uint64_t i;

	prng_init(&prng, seed);
	h = hostile_new(draw, &prng);
	for (i = 0; i < steps; i++)
		hostile_step(h);
	hostile_free(h, &accepted, &refused);
	assert_true(accepted > 0);
	assert_true(refused > 0);
}

static void
lies_are_answered_or_refused_and_nothing_breaks(void **state)
{
	const char *text = getenv("STEPS");
	uint64_t steps = text != nullptr ? strtoull(text, nullptr, 0) : 3000;
	uint64_t seed = unit_seed();
	uint64_t i;

	(void)state;
	for (i = 0; i < 100; i++) {
		printf("# walk SEED=%" PRIu64 "\n", seed + i);
		fflush(stdout);
		torment(seed + i, steps);
	}
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			lies_are_answered_or_refused_and_nothing_breaks),
	};

	return unit_run("core_hostile", tests, LEN(tests));
}
