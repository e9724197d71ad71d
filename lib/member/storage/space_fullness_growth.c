/* space_fullness_growth.c - how full the disk is, and how fast it fills. */

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "member/node/node.h"
#include "member/storage/space.h"
#include "records/age.h"

#define MEASURE_MS    5000
#define MEASURE_BYTES (UINT64_C(8) << 20)

/* Warn this long before the disk is full, so that an operator can act. */
#define LOW_MS (UINT64_C(24) * 3600000)
/* Space is low below this part of the disk: 5 %, as much as ext4 keeps for
 * root. */
#define LOW_PART 20
/* The log takes its space by whole segments, and makes two ahead of time. */
#define LOW_SEGMENTS 4

/* The same part of the inodes, and as many as a snapshot and a few segments
 * need. */
#define LOW_INODES 20

/* To end a warning, the disk must be better by a quarter: otherwise each entry
 * could toggle the warning. */
#define BETTER(limit) ((limit) + (limit) / 4)

struct measure_job {
	uint64_t history_end;
	uint64_t log_bytes;
	uint64_t history_bytes;
	uint64_t free_bytes;
	uint64_t disk_bytes;
	uint64_t free_inodes, inodes; /* 0, 0: there is no limit. */
};

#define DAY_MS  (GROWTH_DAY * GROWTH_SPAN_MS)
#define MOST_MS (3650 * DAY_MS)

void
growth_note(struct growth *g, uint64_t now_ms, uint64_t log_bytes,
	    uint64_t history_bytes)
{
	if (log_bytes > g->log_most)
		g->log_most = log_bytes;
	if (g->next_ms == 0)
		g->next_ms = now_ms + GROWTH_SPAN_MS;
	/* Usually one span ends; more if the process did not run. */
	for (; now_ms >= g->next_ms; g->next_ms += GROWTH_SPAN_MS) {
		memmove(g->bytes + 1, g->bytes,
			sizeof g->bytes - sizeof g->bytes[0]);
		g->bytes[0] = g->log_most + history_bytes;
		if (g->count < LEN(g->bytes))
			g->count++;
	}
}

/* The growth from the span `from` to the newer span `to`. None if a snapshot
 * has replaced the history by a shorter one. */
static uint64_t
grown(const struct growth *g, size_t from, size_t to)
{
	return g->bytes[to] > g->bytes[from] ? g->bytes[to] - g->bytes[from]
					     : 0;
}

static uint64_t
bytes_per_day(const struct growth *g)
{
	uint64_t least = UINT64_MAX, day;
	size_t i;

	if (g->count <= GROWTH_HOUR)
		return 0;
	day = grown(g, g->count - 1, 0);
	for (i = 0; i < GROWTH_HOUR; i++) {
		if (grown(g, i + 1, i) < least)
			least = grown(g, i + 1, i);
	}
	return least * GROWTH_DAY > day ? least * GROWTH_DAY : day;
}

uint64_t
growth_lasts_ms(const struct growth *g, uint64_t free_bytes)
{
	uint64_t rate = bytes_per_day(g);
	double ms;

	if (rate == 0)
		return GROWTH_NO_TIME;
	/* As a double, as the product may have more than 64 bits. */
	ms = (double)free_bytes * (double)DAY_MS / (double)rate;
	return ms < (double)MOST_MS ? (uint64_t)ms : GROWTH_NO_TIME;
}

static enum rk_code
run_measure(void *job, const char *dir, struct rk_error *err)
{
	struct measure_job *m = job;

	if (!file_space(dir, &m->free_bytes, &m->disk_bytes))
		return error_set(err, RK_FAILED, "the free space is not known");
	file_inodes(dir, &m->free_inodes, &m->inodes);
	m->log_bytes = file_disk_usage(path_join(dir, "log").text);
	m->history_bytes = file_disk_usage(path_join(dir, "machine").text) +
			   file_disk_usage(path_join(dir, "history").text);
	return RK_OK;
}

static void
done_measure(struct node *n, void *job, struct rk_error *err)
{
	const struct measure_job *m = job;

	n->fullness.is_busy = false;
	n->fullness.is_known = !err->code;
	n->fullness.history_end = m->history_end;
	n->fullness.free_inodes = m->free_inodes;
	n->fullness.lacks_inodes =
		m->inodes != 0 &&
		m->free_inodes < LOW_INODES + m->inodes / LOW_PART;
	if (!err->code && !n->ending.is_closing)
		fullness_note(n, m->log_bytes, m->history_bytes, m->free_bytes,
			      m->disk_bytes);
}

/* The bytes of entries that were applied since the last measurement. */
static uint64_t
unmeasured_bytes(const struct node *n)
{
	const uint64_t end = history_bytes(machine_history(n->machine));

	return end > n->fullness.history_end ? end - n->fullness.history_end
					     : 0;
}

void
fullness_tick(struct node *n)
{
	struct fullness *f = &n->fullness;
	struct measure_job m = {};

	if (f->is_busy ||
	    (n->now_ms < f->next_ms && unmeasured_bytes(n) < MEASURE_BYTES))
		return;
	f->is_busy = true;
	f->next_ms = n->now_ms + MEASURE_MS;
	m.history_end = history_bytes(machine_history(n->machine));
	node_submit(n, run_measure, done_measure, &m, sizeof m);
}

uint64_t
fullness_free_bytes(const struct node *n)
{
	const uint64_t bytes = unmeasured_bytes(n), usual = 2 * MEASURE_BYTES;
	/* An entry is stored twice: in the log, and in the history. */
	const uint64_t taken = bytes > usual ? 2 * (bytes - usual) : 0;

	return n->fullness.free_bytes > taken ? n->fullness.free_bytes - taken
					      : 0;
}

static uint64_t
low_bytes(const struct node *n)
{
	uint64_t part = n->fullness.disk_bytes / LOW_PART;
	uint64_t segments = LOW_SEGMENTS * n->segment_bytes;

	return part > segments ? part : segments;
}

void
fullness_note(struct node *n, uint64_t log_bytes, uint64_t history_bytes,
	      uint64_t free_bytes, uint64_t disk_bytes)
{
	struct fullness *f = &n->fullness;
	char text[FULLNESS_TEXT_BYTES];
	bool was_low = f->is_low;

	growth_note(&f->growth, n->now_ms, log_bytes, history_bytes);
	f->used_bytes = log_bytes + history_bytes;
	f->free_bytes = free_bytes;
	f->disk_bytes = disk_bytes;
	f->lasts_ms = growth_lasts_ms(&f->growth, free_bytes);
	if (space_is_out(n))
		return; /* The trace has said so. */
	f->is_low =
		f->lasts_ms < (was_low ? BETTER(LOW_MS) : LOW_MS) ||
		free_bytes < (was_low ? BETTER(low_bytes(n)) : low_bytes(n));
	if (f->is_low && !was_low && fullness_warns(n, text))
		trace_line(n->trace, TRACE_WARNING, "%s", text);
	if (was_low && !f->is_low)
		trace_line(n->trace, TRACE_INFO,
			   "the disk has enough free space again");
}

bool
fullness_warns(const struct node *n, char text[FULLNESS_TEXT_BYTES])
{
	const struct fullness *f = &n->fullness;
	char lasts[AGE_TEXT_BYTES];

	if (!f->is_known || !f->is_low || space_is_out(n))
		return false;
	if (f->lasts_ms >= BETTER(LOW_MS))
		snprintf(text, FULLNESS_TEXT_BYTES,
			 "disk almost full: %" PRIu64 " MiB free",
			 f->free_bytes >> 20);
	else
		snprintf(text, FULLNESS_TEXT_BYTES,
			 "disk full in %s at the present rate",
			 age_format_hours(f->lasts_ms / 60000, lasts));
	return true;
}
