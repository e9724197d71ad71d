/* past.h - the past runs of a job, as its records tell them.
 *
 * Pure. Each record is compared with the job's previous one. A pause or an
 * overlapping run rewrites a record, so not every record is news. */

#ifndef ONCE_PAST_H
#define ONCE_PAST_H

#include "records/run_record.h"

enum past_state : uint8_t {
	PAST_RUNNING, /* No end was seen. */
	PAST_DONE,
	PAST_FAILED,
	PAST_ABANDONED,
	PAST_LOST,
	PAST_MISSED,     /* All slots from `began_ms` to `until_ms`. */
	PAST_SKIPPED,    /* In a pause. */
	PAST_OVERLAPPED, /* It ran beside an earlier run, and has no record. */
};

/* Such as "missed". */
const char *past_state_name(enum past_state state);

struct past_run {
	rk_index run; /* The record that first tells of it. */
	size_t job;   /* The `number` of its job. */
	uint64_t began_ms, until_ms;
	uint64_t took_ms; /* 0: not known. */
	char host[64];    /* "": none. */
	int status;       /* Of a run that is done, failed or abandoned. */
	unsigned attempt; /* 0: it was no recorded run. */
	bool is_forced;
	enum past_state state;
};

/* In the order of their records. The caller frees `rows`. */
struct past_runs {
	struct past_run *rows;
	size_t count, cap;
};

/* Set `number`, and zero the rest. */
struct past_job {
	size_t number;
	struct run_record last;
	/* The rows of the run without an end, and of the last missed runs,
	 * plus 1; 0: there is none. */
	size_t open, missed;
};

/* Add what the job's next record says. Give a deleted or erased record the
 * state RUN_NONE. */
void past_add(struct past_runs *runs, struct past_job *job,
	      const struct run_record *r);

#endif /* ONCE_PAST_H */
