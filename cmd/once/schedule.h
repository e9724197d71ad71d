/* schedule.h - the five time fields of a crontab's line, as Debian's cron reads
 * them.
 *
 * - If either day field begins with `*`, a day must match both; otherwise
 * either.
 * - A backward range is empty. Text that cron ignores, as in `1#2`, is refused.
 * - If the minute or the hour begins with `*`, each real minute that matches
 *   counts. Otherwise the times that a clock change skips become one, at the
 * end of the gap, and a time that it repeats counts only the first time. cron
 * does neither after a shift of more than three hours.
 *
 * Times are Unix time in ms. The zone is that of localtime(3); see zone.h. */

#ifndef ONCE_SCHEDULE_H
#define ONCE_SCHEDULE_H

#include "raftkit.h"

#define MINUTE_MS UINT64_C(60000)

struct schedule {
	/* A bit for each value. Sunday is day 0 of the week. */
	uint64_t minutes, hours, days, months, weekdays;
	bool needs_both_days;
	bool is_wild; /* The minute or the hour begins with `*`. */
	/* Other crons read these two in their own ways. */
	bool has_backward_range;
	bool has_ambiguous_days;
};

/* The five fields for which a word such as `@daily` stands; otherwise `text`.
 */
const char *schedule_expand(const char *text);

/* Read five fields, or a word such as `@daily`. RK_USAGE names the bad field.
 */
[[nodiscard]] enum rk_code schedule_read(struct schedule *s, const char *text,
					 struct rk_error *err);

bool schedule_is_every_minute(const struct schedule *s);

/* Whether no time matches. */
bool schedule_is_empty(const struct schedule *s);

/* The first scheduled minute after `time_ms`, and the last one up to it. 0:
 * there is none. */
uint64_t schedule_next_ms(const struct schedule *s, uint64_t time_ms);
uint64_t schedule_last_ms(const struct schedule *s, uint64_t time_ms);

#endif /* ONCE_SCHEDULE_H */
