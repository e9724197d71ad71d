/* seed.c - the seed of a random test.
 *
 * This is a file of its own, so that only programs with random tests link it.
 * tests/search/random finds them that way. */

#include "unit.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/prng.h"

uint64_t
unit_seed(void)
{
	const char *text = getenv("SEED");
	uint64_t seed =
		text != nullptr ? strtoull(text, nullptr, 0) : prng_entropy();

	printf("# SEED=%" PRIu64 "\n", seed);
	fflush(stdout);
	return seed;
}
