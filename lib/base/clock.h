/* clock.h - the current time. The core never reads a clock: each event carries
 * the time. */

#ifndef BASE_CLOCK_H
#define BASE_CLOCK_H

#include <stdint.h>

/* Monotonic time. All decisions use only these two clocks. */
uint64_t clock_now_ms(void);
uint64_t clock_now_us(void);

/* Monotonic time that also counts while the machine is suspended. Use it to
 * know how much time has passed on other machines. */
uint64_t clock_boot_ms(void);

/* Unix time, for display. A member decides by it only which entries and
 * leftover files are too old to keep, and which delayed entries are due. */
uint64_t clock_wall_ms(void);

/* A duration in milliseconds, rounded up: a short pause must not vanish. */
static inline uint64_t
clock_ms_up(uint64_t us)
{
	return (us + 999) / 1000;
}

#endif /* BASE_CLOCK_H */
