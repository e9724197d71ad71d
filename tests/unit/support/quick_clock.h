/* quick_clock.h - a clock by which all work takes almost no time.
 *
 * The linker puts it in place of clock_now_us() (see wrap.mk). */

#ifndef UNIT_QUICK_CLOCK_H
#define UNIT_QUICK_CLOCK_H

/* Until quick_clock_end(), the clock advances only when it is read, by one
 * microsecond. */
void quick_clock_begin(void);
void quick_clock_end(void);

#endif /* UNIT_QUICK_CLOCK_H */
