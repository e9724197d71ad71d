/* quick_clock.c - a clock by which all work takes almost no time. */

#include "quick_clock.h"

#include <stdatomic.h>
#include <stdint.h>

/* Atomic, as the janitor's thread also reads the clock. */
static atomic_bool is_quick;
static _Atomic uint64_t quick_us;

uint64_t __real_clock_now_us(void);
uint64_t __wrap_clock_now_us(void);

uint64_t
__wrap_clock_now_us(void)
{
	return is_quick ? ++quick_us : __real_clock_now_us();
}

void
quick_clock_begin(void)
{
	quick_us = __real_clock_now_us();
	is_quick = true;
}

void
quick_clock_end(void)
{
	is_quick = false;
}
