/* zone.h - the time zone in which cron reads schedules, and times for people.
 */

#ifndef ONCE_ZONE_H
#define ONCE_ZONE_H

#include "raftkit.h"

/* RK_USAGE unless the host knows a zone of this name. */
[[nodiscard]] enum rk_code zone_check(const char *name, struct rk_error *err);

/* Make local time that of this zone, or with null that of /etc/localtime: cron
 * ignores the TZ of a crontab. This changes the environment, so call
 * zone_leave() before starting a command. */
void zone_enter(const char *name);
void zone_leave(void);

/* A hash that differs between zones, unless their clocks agree all year. */
uint64_t zone_hash(void);

/* Write the local date and time, as 2026-11-23 03:00. Returns `text`. */
#define ZONE_TEXT_BYTES 32
const char *zone_date(char text[ZONE_TEXT_BYTES], uint64_t time_ms);

/* Like zone_date(), without today's date. Returns a part of `text`. */
const char *zone_time(char text[ZONE_TEXT_BYTES], uint64_t time_ms);

#endif /* ONCE_ZONE_H */
