/* slot.c - which runs of a job with a schedule are due, and which were missed.
 */

#include "once/slot.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "records/age.h"

#define HOUR_MS (60 * MINUTE_MS)

/* The most by which two time zones differ. */
#define ZONES_APART_MS (26 * HOUR_MS)

static uint64_t
later(uint64_t a_ms, uint64_t b_ms)
{
	return a_ms > b_ms ? a_ms : b_ms;
}

/* ---- the timetable ---- */

/* Append the fields, with one blank between them. */
static void
append_fields(struct bytes *all, const char *text)
{
	while (*(text += strspn(text, " \t")) != '\0') {
		const size_t len = strcspn(text, " \t");

		bytes_append(all, text, len);
		bytes_append_char(all, ' ');
		text += len;
	}
}

void
slot_set_text(struct timetable *t, const char *const *texts, size_t count)
{
	struct bytes all = {};

	t->text[0] = '\0';
	for (size_t i = 0; i < count; i++) {
		append_fields(&all, schedule_expand(texts[i]));
		all.data[all.len - 1] = i + 1 < count ? '|' : '\0';
	}
	if (all.len > sizeof t->text)
		snprintf(t->text, sizeof t->text, "#%016" PRIx64,
			 hash_bytes(all.data, all.len));
	else if (all.len > 0)
		memcpy(t->text, all.data, all.len);
	bytes_close(&all);
}

uint64_t
slot_next_ms(const struct timetable *t, uint64_t time_ms)
{
	uint64_t first_ms = 0;

	for (size_t i = 0; i < t->count; i++) {
		const uint64_t ms = schedule_next_ms(&t->schedules[i], time_ms);

		if (ms != 0 && (first_ms == 0 || ms < first_ms))
			first_ms = ms;
	}
	return first_ms;
}

uint64_t
slot_last_ms(const struct timetable *t, uint64_t time_ms)
{
	uint64_t last_ms = 0;

	for (size_t i = 0; i < t->count; i++)
		last_ms = later(last_ms,
				schedule_last_ms(&t->schedules[i], time_ms));
	return last_ms;
}

size_t
slot_count_calls(const struct timetable *t, uint64_t slot_ms)
{
	size_t count = 0;

	for (size_t i = 0; i < t->count; i++)
		count += schedule_last_ms(&t->schedules[i], slot_ms) == slot_ms;
	return count;
}

uint64_t
slot_end_ms(const struct timetable *t, uint64_t slot_ms)
{
	const uint64_t next_ms = slot_next_ms(t, slot_ms);
	const uint64_t late_ms = slot_ms + t->grace_ms;

	return next_ms != 0 && next_ms < late_ms ? next_ms : late_ms;
}

/* ---- the record ---- */

static void
set_due(struct run_record *r, const struct timetable *t, uint64_t due_ms)
{
	r->due_ms = due_ms;
	r->late_ms = due_ms != 0 ? due_ms + t->grace_ms : 0;
}

/* The slots from `due` to `last_ms` have passed without a run. */
static void
note_missed(struct run_record *r, uint64_t last_ms)
{
	if (last_ms <= r->missed_ms || last_ms < r->paused_ms)
		return;
	if (r->unreported_ms == 0)
		r->unreported_from_ms = r->due_ms;
	r->unreported_ms = later(r->unreported_ms, last_ms);
}

/* Forget the slots that were stored under a wrong clock. A host may be ahead of
 * the cluster by the grace. True: the last slot taken was one of them. */
static bool
drop_future(struct run_record *r, const struct timetable *t, uint64_t now_ms)
{
	const uint64_t latest_ms = now_ms + t->grace_ms;

	if (age_is_future(r->missed_ms, latest_ms))
		r->missed_ms = 0;
	if (age_is_future(r->unreported_ms, latest_ms))
		r->unreported_ms = r->unreported_from_ms = 0;
	if (!age_is_future(r->slot_ms, latest_ms))
		return false;
	r->slot_ms = 0;
	return true;
}

/* Whether no host in any zone would have written so late a `due`. */
static bool
is_due_too_far(const struct run_record *r, const struct timetable *t,
	       uint64_t now_ms)
{
	const uint64_t latest_ms = now_ms + t->grace_ms + ZONES_APART_MS;

	return r->due_ms > latest_ms && r->due_ms > slot_next_ms(t, latest_ms);
}

/* The time up to which runs were made. A job that had --every has no slot. */
static uint64_t
taken_ms(const struct run_record *r, uint64_t now_ms)
{
	const bool had_period = r->every_ms != 0 && r->since_ms != r->forced_ms;

	return had_period && !age_is_future(r->since_ms, now_ms) ? r->since_ms
								 : r->slot_ms;
}

bool
slot_plan(struct run_record *r, const struct timetable *t, uint64_t from_ms,
	  uint64_t now_ms)
{
	const bool is_same = strcmp(r->cron, t->text) == 0;
	const bool is_wrong = drop_future(r, t, now_ms) ||
			      (is_same && is_due_too_far(r, t, now_ms));
	uint64_t due_ms = r->due_ms;

	if (!is_same && r->cron[0] != '\0' && due_ms < from_ms)
		note_missed(r, due_ms);
	if (!is_same || is_wrong || due_ms == 0)
		due_ms = slot_next_ms(t,
				      later(taken_ms(r, now_ms), from_ms - 1));
	if (r->state == RUN_NONE) {
		r->state = RUN_NEW;
		snprintf(r->host, sizeof r->host, "-");
	}
	if (r->every_ms != 0)
		r->slot_ms = taken_ms(r, now_ms);
	r->every_ms = r->grace_ms = 0;
	memcpy(r->cron, t->text, sizeof r->cron);
	set_due(r, t, due_ms);
	return is_same && is_wrong;
}

static uint64_t
aligned_ms(const struct run_record *r, const struct timetable *t)
{
	uint64_t next_ms, last_ms;

	if (r->due_ms == 0)
		return 0;
	next_ms = slot_next_ms(t, r->due_ms - 1);
	if (next_ms == r->due_ms || next_ms == 0)
		return next_ms;
	last_ms = slot_last_ms(t, r->due_ms);
	return last_ms > r->slot_ms && r->due_ms - last_ms < next_ms - r->due_ms
		       ? last_ms
		       : next_ms;
}

bool
slot_align(struct run_record *r, const struct timetable *t)
{
	const uint64_t due_ms = aligned_ms(r, t);

	if (due_ms == r->due_ms)
		return false;
	set_due(r, t, due_ms);
	return true;
}

bool
slot_advance(struct run_record *r, const struct timetable *t, uint64_t slot_ms)
{
	return r->due_ms > slot_ms && aligned_ms(r, t) <= slot_ms &&
	       slot_align(r, t);
}

void
slot_take(struct run_record *r, const struct timetable *t, uint64_t slot_ms)
{
	const uint64_t previous_ms = slot_last_ms(t, slot_ms - 1);

	if (previous_ms >= r->due_ms)
		note_missed(r, previous_ms);
	if (slot_ms >= r->paused_ms)
		r->paused_ms = 0;
	r->slot_ms = slot_ms;
	set_due(r, t, slot_next_ms(t, slot_ms));
}

void
slot_make_up(struct run_record *r, uint64_t now_ms)
{
	struct schedule s;
	struct rk_error ignored;

	if (r->cron[0] == '\0' || r->due_ms > now_ms || r->late_ms == 0)
		return;
	/* A crontab has a round each minute. Any other job has a call at its
	 * next slot, in a zone that is not known here. */
	if (run_record_is_of_crontab(r) || schedule_read(&s, r->cron, &ignored))
		r->late_ms = now_ms + SLOT_GRACE_MS;
	else
		r->late_ms = schedule_next_ms(&s, now_ms + ZONES_APART_MS) +
			     ZONES_APART_MS;
	r->due_ms = r->unreported_ms = r->unreported_from_ms = 0;
}

/* The last slot from `due` on for which no call waits any more; or 0. */
static uint64_t
find_missed_ms(const struct run_record *r, const struct timetable *t,
	       uint64_t minute_ms)
{
	uint64_t slot_ms;

	if (r->due_ms == 0 || r->due_ms >= minute_ms)
		return 0;
	if (t->count == 0)
		return r->late_ms <= minute_ms ? r->due_ms : 0;
	slot_ms = slot_last_ms(t, minute_ms);
	if (slot_ms + t->grace_ms > minute_ms)
		slot_ms = slot_last_ms(t, slot_ms - 1);
	return slot_ms >= r->due_ms ? slot_ms : 0;
}

uint64_t
slot_report(struct run_record *r, const struct timetable *t, uint64_t minute_ms)
{
	uint64_t slot_ms = find_missed_ms(r, t, minute_ms), first_ms;

	/* A paused job misses nothing, even if no call has come. */
	if (slot_ms != 0 && slot_ms < r->paused_ms) {
		slot_take(r, t, slot_ms);
		slot_ms = 0;
	}
	slot_ms = later(slot_ms, r->unreported_ms);
	if (slot_ms <= r->missed_ms)
		return 0;
	/* The second condition ends the wait if no further run is missed. */
	if (slot_ms < r->missed_ms + HOUR_MS &&
	    minute_ms < r->missed_ms + HOUR_MS + SLOT_GRACE_MS)
		return 0;
	first_ms = r->unreported_ms != 0 ? r->unreported_from_ms : r->due_ms;
	r->missed_ms = slot_ms;
	r->unreported_ms = r->unreported_from_ms = 0;
	return first_ms != 0 && first_ms < slot_ms ? first_ms : slot_ms;
}
