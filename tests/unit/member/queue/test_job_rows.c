/* test_job_rows.c - the rows of jobs, against a plain array. */

#include "unit.h"

#include "base/prng.h"
#include "member/queue/job_rows.h"

/* Enough for a dozen blocks. */
#define JOBS 3000

#define TIMES_MS 5000

struct model {
	struct prng prng;
	struct job_rows rows;
	struct job_row all[JOBS + 1]; /* `job` is 0 if there is none. */
	rk_index newest_record;
};

static void
keys_and_record_give_the_kind(void **state)
{
	static const struct {
		enum record_state state;
		rk_index record, failed, copy;
		enum row_kind kind;
	} cases[] = {
		{RECORD_UNREAD, 5, 6, 0, ROW_UNREAD},
		{RECORD_AGAIN, 5, 0, 0, ROW_OTHER},
		{RECORD_AGAIN, 5, 4, 0, ROW_FAILED},
		{RECORD_WAITING, 5, 3, 4, ROW_WAITING},
		{RECORD_FAILED, 5, 6, 7, ROW_FAILED},
		{RECORD_FAILED, 5, 0, 4, ROW_CANCELLED},
		{RECORD_CANCELLED, 5, 4, 0, ROW_CANCELLED},
		{RECORD_CANCELLED, 5, 6, 0, ROW_FAILED},
		{RECORD_UNREADABLE, 5, 0, 0, ROW_WAITING},
		{RECORD_UNREADABLE, 5, 6, 0, ROW_FAILED},
		{RECORD_OLD, 5, 0, 0, ROW_OTHER},
		{RECORD_OLD, 5, 6, 7, ROW_WAITING},
		{RECORD_OLD, 5, 7, 6, ROW_FAILED},
		{RECORD_NONE, 0, 6, 0, ROW_FAILED},
		{RECORD_NONE, 0, 0, 6, ROW_WAITING},
	};
	struct job_rows t = {};

	(void)state;
	for (size_t i = 0; i < LEN(cases); i++) {
		job_rows_put(
			&t, (struct job_row){.job = 1,
					     .record = cases[i].record,
					     .failed = cases[i].failed,
					     .copy = cases[i].copy,
					     .state = (uint8_t)cases[i].state});
		assert_int_equal(job_rows_find(&t, 1)->kind, cases[i].kind);
	}
	job_rows_close(&t);
}

static void
record_from_the_future_waits_no_longer_than_it_says(void **state)
{
	const struct queue_record r = {.state = RECORD_WAITING, .wait_ms = 30};
	struct job_row row = {.job = 1, .record = 2};

	(void)state;
	job_rows_take_record(&row, &r, 100, 120);
	assert_int_equal(row.due_ms, 130);
	job_rows_take_record(&row, &r, 9000, 120);
	assert_int_equal(row.due_ms, 150);
}

static unsigned
failures_of_old(rk_index retry, uint64_t wait_ms)
{
	const struct queue_record r = {.state = RECORD_OLD,
				       .counts = {.failed = 2},
				       .wait_ms = wait_ms,
				       .old = {.retry = retry}};
	struct job_row row = {.job = 1, .record = 5, .copy = 7};

	job_rows_take_record(&row, &r, 0, 0);
	return row.counts.failed;
}

static void
old_counts_hold_unless_the_job_was_put_back_since(void **state)
{
	(void)state;
	assert_int_equal(failures_of_old(7, 0), 2);
	assert_int_equal(failures_of_old(0, 100), 2);
	assert_int_equal(failures_of_old(0, 0), 0);
	assert_int_equal(failures_of_old(3, 100), 0);
}

/* ---- random changes ---- */

static uint64_t
below(struct model *m, uint64_t count)
{
	return prng_range(&m->prng, 0, count);
}

static void
put(struct model *m, rk_index job)
{
	static const uint8_t states[ROW_KINDS] = {
		[ROW_UNREAD] = RECORD_UNREAD,
		[ROW_OTHER] = RECORD_AGAIN,
		[ROW_WAITING] = RECORD_WAITING,
		[ROW_FAILED] = RECORD_FAILED,
		[ROW_CANCELLED] = RECORD_CANCELLED,
	};
	/* Most blocks lack some kinds. */
	const uint8_t kind = (uint8_t)(below(m, 100) == 0 ? below(m, ROW_KINDS)
				       : job / 700 % 2 == 0 ? ROW_WAITING
							    : ROW_FAILED);
	struct job_row row = {.job = job,
			      .record = ++m->newest_record,
			      .failed = kind == ROW_FAILED,
			      .copy = job / 300 % 2 == 0 || below(m, 2) == 0,
			      .due_ms = below(m, TIMES_MS),
			      .state = states[kind]};

	job_rows_put(&m->rows, row);
	row.kind = kind;
	m->all[job] = row;
}

static void
drop(struct model *m, rk_index job)
{
	job_rows_put(&m->rows, (struct job_row){.job = job});
	m->all[job].job = 0;
}

static void
assert_row(const struct model *m, const struct job_row *row, rk_index job)
{
	if (job > JOBS || m->all[job].job == 0) {
		assert_null(row);
		return;
	}
	assert_non_null(row);
	assert_int_equal(row->job, job);
	assert_int_equal(row->record, m->all[job].record);
	assert_int_equal(row->kind, m->all[job].kind);
}

static bool
is_of(const struct job_row *row, unsigned kinds)
{
	return row->job != 0 && (kinds >> row->kind & 1) != 0;
}

static void
compare_next(struct model *m, rk_index from)
{
	const unsigned kinds = (unsigned)below(m, ROW_ANY + 1);
	rk_index job = from;

	while (job <= JOBS && !is_of(&m->all[job], kinds))
		job++;
	assert_row(m, job_rows_next(&m->rows, from, kinds), job);
}

static void
compare_uncopied(struct model *m, rk_index from)
{
	const rk_index to = from + below(m, JOBS + 2 - from);
	rk_index job = from;

	while (job < to && (!is_of(&m->all[job], 1U << ROW_WAITING) ||
			    m->all[job].copy != 0))
		job++;
	assert_row(m, job_rows_next_uncopied(&m->rows, from, to),
		   job < to ? job : JOBS + 1);
}

static void
compare_recorded(struct model *m, rk_index from)
{
	rk_index job = from;

	while (job <= JOBS && (m->all[job].job == 0 ||
			       (m->all[job].record | m->all[job].copy) == 0))
		job++;
	assert_row(m, job_rows_next_recorded(&m->rows, from), job);
}

/* A block that is skipped may give the time of a row before `from`. */
static void
compare_due(struct model *m, rk_index from)
{
	const uint64_t now_ms = below(m, below(m, 2) == 0 ? 10 : TIMES_MS);
	uint64_t soonest_ms = UINT64_MAX, passed_ms = UINT64_MAX;
	rk_index job = from;

	for (; job <= JOBS; job++) {
		const struct job_row *const row = &m->all[job];

		if (!is_of(row, 1U << ROW_WAITING))
			continue;
		if (row->due_ms <= now_ms)
			break;
		if (row->due_ms < passed_ms)
			passed_ms = row->due_ms;
	}
	assert_row(m, job_rows_next_due(&m->rows, from, now_ms, &soonest_ms),
		   job);
	assert_true(soonest_ms > now_ms);
	assert_true(from > 1 ? soonest_ms <= passed_ms
			     : soonest_ms == passed_ms);
}

static void
compare(struct model *m)
{
	size_t counts[ROW_KINDS] = {};

	for (rk_index job = 1; job <= JOBS; job++) {
		assert_row(m, job_rows_find(&m->rows, job), job);
		counts[m->all[job].kind] += m->all[job].job != 0;
	}
	assert_memory_equal(m->rows.counts, counts, sizeof counts);
	assert_int_equal(m->rows.newest_record, m->newest_record);
	compare_due(m, 1);
	for (unsigned i = 0; i < 10; i++) {
		compare_next(m, 1 + below(m, JOBS));
		compare_uncopied(m, 1 + below(m, JOBS));
		compare_recorded(m, 1 + below(m, JOBS));
		compare_due(m, 1 + below(m, JOBS));
	}
}

/* Each round puts or drops a run of jobs: upwards, downwards or scattered. */
static void
random_changes_agree_with_an_array(void **state)
{
	static const uint64_t strides[] = {1, 1, 2, JOBS - 1, 1237};
	struct model *const m = mem_alloc(1, sizeof *m);

	(void)state;
	prng_init(&m->prng, unit_seed());
	for (unsigned round = unit_rounds(400); round > 0; round--) {
		const uint64_t stride = strides[below(m, LEN(strides))];
		const bool drops = below(m, 2) == 0;
		uint64_t at = below(m, JOBS);

		for (uint64_t count = below(m, 1000); count > 0; count--) {
			(drops ? drop : put)(m, 1 + at);
			at = (at + stride) % JOBS;
		}
		compare(m);
	}
	for (rk_index job = 1; job <= JOBS; job++)
		drop(m, job);
	assert_int_equal(m->rows.block_count, 0);
	job_rows_close(&m->rows);
	mem_free(m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keys_and_record_give_the_kind),
		cmocka_unit_test(
			record_from_the_future_waits_no_longer_than_it_says),
		cmocka_unit_test(
			old_counts_hold_unless_the_job_was_put_back_since),
		cmocka_unit_test(random_changes_agree_with_an_array),
	};

	return unit_run("job_rows", tests, LEN(tests));
}
