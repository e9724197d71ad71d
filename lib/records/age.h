/* age.h - compare a stored time with the present.
 *
 * A time from the future was stored under a wrong clock, or is read under one.
 * So it says nothing about an age, and must not count as recent. All times are
 * Unix time. */

#ifndef RECORDS_AGE_H
#define RECORDS_AGE_H

#include <stdint.h>

/* How far the clock that stored a time may be ahead of the one that reads it.
 * The rules in alerts.yml allow the same. */
#define AGE_SLACK_MS (5 * 60 * 1000)

bool age_is_future(uint64_t then_ms, uint64_t now_ms);

/* The time since `then_ms`. A time from the future counts as time 0. */
uint64_t age_ms(uint64_t then_ms, uint64_t now_ms);

/* Write a duration for people, as in 4m12s or 26h00m. Returns `text`. */
#define AGE_TEXT_BYTES 32
const char *age_format(uint64_t ms, char text[AGE_TEXT_BYTES]);

/* The same, but always in hours and minutes, as in 0h04m. */
const char *age_format_hours(uint64_t minutes, char text[AGE_TEXT_BYTES]);

#endif /* RECORDS_AGE_H */
