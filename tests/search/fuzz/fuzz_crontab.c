/* fuzz_crontab.c - any text is a crontab, with jobs or with faults.
 *
 * Each sound line of a job is found by its own command, and has a valid key.
 * Its slots follow one another without a gap, and its record can be read again.
 */

#include <assert.h>
#include <string.h>

#include "fuzz.h"
#include "once/crontab.h"
#include "once/zone.h"

/* 2027-03-28 00:59 UTC: a minute before Berlin's clocks change. */
#define NOW_MS UINT64_C(1806195540000)

/* Each line is compared with all others. */
#define LINES_MOST 20

static void
check_job(const struct timetable *t)
{
	const uint64_t next_ms = slot_next_ms(t, NOW_MS);
	struct run_record r = {.state = RUN_NONE}, again;
	char text[RUN_RECORD_BYTES];

	slot_plan(&r, t, NOW_MS + MINUTE_MS, NOW_MS);
	assert(r.due_ms == next_ms);
	run_record_parse(&again, 1, NOW_MS,
			 (struct rk_data){text, run_record_format(&r, text)});
	assert(again.state == RUN_NEW);
	assert(strcmp(again.cron, t->text) == 0);
	if (next_ms == 0)
		return;
	assert(next_ms > NOW_MS);
	assert(slot_count_calls(t, next_ms) > 0);
	assert(slot_last_ms(t, next_ms - 1) == slot_last_ms(t, NOW_MS));
}

static void
check_line(const struct crontab *t, const struct crontab_line *line)
{
	const struct crontab_job *job;
	struct rk_error err;

	if (line->kind != LINE_JOB || crontab_refusal(t, line) != nullptr)
		return;
	assert(rk_key_check(line->name, &err) == RK_OK);
	assert(crontab_find_line(t, line->user, line->command, NOW_MS) !=
	       nullptr);
	job = crontab_find_job(t, line->name);
	assert(job != nullptr && job->timetable.count > 0);
	check_job(&job->timetable);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct crontab t;

	zone_enter("Europe/Berlin");
	crontab_parse(&t, "FILE", size % 2 == 0 ? "ann" : nullptr,
		      fuzz_text((struct slice){data, size}), size);
	for (size_t i = 0; i < t.line_count && i < LINES_MOST; i++)
		check_line(&t, &t.lines[i]);
	crontab_close(&t);
	return 0;
}
