/* slot.h - which runs of a job with a schedule are due, and which were missed.
 *
 * A slot is a scheduled minute. A call belongs to the latest slot by its host's
 * clock, which is also cron's; so a late cron or a wrong clock is harmless. The
 * call is due if that slot is at or after the record's `due`. The host that
 * takes the slot writes the next `due`, and `late`, which is `due` plus the
 * grace. Members only compare these times, and need no zone.
 *
 * These functions change nothing but the record. */

#ifndef ONCE_SLOT_H
#define ONCE_SLOT_H

#include "once/schedule.h"
#include "records/run_record.h"

#define SLOT_GRACE_MS (5 * MINUTE_MS)

/* All schedules of a job. */
struct timetable {
	const struct schedule *schedules;
	size_t count;
	char text[RUN_CRON_BYTES + 1]; /* For the record. */
	uint64_t grace_ms;
};

/* Set `t->text` from the schedules as they were written. */
void slot_set_text(struct timetable *t, const char *const *texts, size_t count);

/* The first slot after `time_ms`, and the last one up to it. 0: there is none.
 */
uint64_t slot_next_ms(const struct timetable *t, uint64_t time_ms);
uint64_t slot_last_ms(const struct timetable *t, uint64_t time_ms);

/* How many of the schedules have this slot. cron calls the job for each. */
size_t slot_count_calls(const struct timetable *t, uint64_t slot_ms);

/* Give the record this timetable, and a `due` if it needs a new one: the first
 * slot from the minute `from_ms` on that no call has taken. A record that is
 * absent or unreadable gets the state RUN_NEW. `now_ms` is the cluster's time.
 *
 * True: the record had this timetable, but its `due` was too far in the future,
 * and is corrected. */
bool slot_plan(struct run_record *r, const struct timetable *t,
	       uint64_t from_ms, uint64_t now_ms);

/* Move a `due` that is no slot, as from another zone, to the nearest slot after
 * the last one taken. So no run is repeated or dropped. False: `due` is a slot.
 */
bool slot_align(struct run_record *r, const struct timetable *t);

/* Like slot_align(), but only if that makes the call for `slot_ms` due. */
bool slot_advance(struct run_record *r, const struct timetable *t,
		  uint64_t slot_ms);

/* Take a slot that is due. */
void slot_take(struct run_record *r, const struct timetable *t,
	       uint64_t slot_ms);

/* A forced run begins, and makes up for the runs that were missed. The next
 * call or round sets a new `due`; the job becomes overdue again if none comes.
 */
void slot_make_up(struct run_record *r, uint64_t now_ms);

/* When a call stops waiting for its run: after the grace, or at the next slot.
 */
uint64_t slot_end_ms(const struct timetable *t, uint64_t slot_ms);

/* The first of the missed slots that are to be reported in the minute
 * `minute_ms`; or 0. The record's `missed` is then the last of them. After a
 * report, the next one waits for an hour. `t` may have no schedules, if the
 * job's lines are faulty. */
uint64_t slot_report(struct run_record *r, const struct timetable *t,
		     uint64_t minute_ms);

#endif /* ONCE_SLOT_H */
