/* budget.c - the time for work in one pass of the reactor. */

#include "base/budget.h"

#include "base/clock.h"

/* A tenth of the usual time between heartbeats. */
#define BUDGET_US 10000

/* With a shorter portion, the pass itself would cost more than the work. */
#define PORTION_LEAST_US 1000

struct budget
budget_new(void)
{
	return (struct budget){clock_now_us() + BUDGET_US};
}

struct portion
budget_portion(const struct budget *b)
{
	const uint64_t now_us = clock_now_us();

	if (b->until_us < now_us + 2 * PORTION_LEAST_US)
		return (struct portion){now_us + PORTION_LEAST_US};
	return (struct portion){now_us + (b->until_us - now_us) / 2};
}

bool
budget_portion_is_over(struct portion s)
{
	return clock_now_us() >= s.until_us;
}
