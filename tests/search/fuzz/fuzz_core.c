/* fuzz_core.c - no sequence of messages and requests breaks a core.
 *
 * Each byte is a choice of what one of its peers, clients, its disk or its
 * machine does next; they lie. It is checked after every event. */

#include "../../unit/support/hostile.h"
#include "fuzz.h"

/* A sequence ends with its bytes, or after so many events. */
#define STEPS_MOST 2000

static uint64_t
draw(void *user, uint64_t below)
{
	struct slice *in = user;
	uint64_t n = fuzz_u8(in);

	if (below > 256)
		n = n << 8 | fuzz_u8(in);
	return n % below;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice in = {data, size};
	struct hostile *h = hostile_new(draw, &in);
	uint64_t accepted;
	uint64_t refused;
	int i;

	for (i = 0; i < STEPS_MOST && in.len > 0; i++)
		hostile_step(h);
	hostile_free(h, &accepted, &refused);
	return 0;
}
