/* queue_step_parts.h - one call of queue_step(), for queue_step*.c.
 *
 * old_group.c drafts its batches with the same functions. */

#ifndef MEMBER_QUEUE_QUEUE_STEP_PARTS_H
#define MEMBER_QUEUE_QUEUE_STEP_PARTS_H

#include "base/prng.h"
#include "member/queue/queue_step.h"

/* A worker within a step. */
struct draft_worker {
	size_t range_count;
	bool has_left;
	bool is_unsettled; /* Its takes are to be given to the next step. */
};

/* The step reads rows from the view, so it changes the keys of a job once at
 * most. Whatever else concerns that job waits for the next step. */
struct draft {
	const struct queue_view *view;
	const struct queue_input *in;
	struct queue_plan plan;
	struct draft_worker *workers; /* One for each lease of the view. */
	rk_index *touched;            /* The jobs with writes; ascending. */
	size_t touched_count, touched_cap;
	size_t data_bytes; /* Of the jobs whose data it copies. */
	bool has_changed;  /* The head must be written. */
	bool is_void;      /* The log could not be read: nothing is decided. */
	struct prng prng;
};

/* ---- queue_step_draft.c ---- */

/* Null: the lease is gone. */
struct draft_worker *draft_worker(const struct draft *d, rk_index lease);

/* Whether the batch is large enough, so that no further work should begin. */
bool draft_is_spent(const struct draft *d);

bool draft_has_touched(const struct draft *d, rk_index job);

/* Find the first job of [from, to], which is not forgotten; or a job's data.
 * False: there is none, or the draft is void. */
bool draft_find(struct draft *d, rk_index from, rk_index to,
		struct job_entry *e);
bool draft_find_data(struct draft *d, rk_index job, bool is_failed,
		     struct job_entry *e);

/* The first job of `r` from `from` on; 0: there is none. A forgotten entry may
 * have been one. */
rk_index draft_next_job(struct draft *d, const struct job_range *r,
			rk_index from);

void draft_add_range(struct draft *d, struct job_range r);

/* Take the jobs within [first, last] out of the range `r` of the draft's head,
 * and return them; `first` is 0 if there are none. */
struct job_range draft_cut_out(struct draft *d, const struct job_range *r,
			       rk_index first, rk_index last);

void draft_write(struct draft *d, enum write_kind kind, rk_index index);

/* Write a job's record, and then make its other keys agree with that. */
void draft_record(struct draft *d, enum write_kind kind, rk_index job,
		  struct queue_record record);

/* Make a job's other keys agree with the state of its record. */
void draft_align_keys(struct draft *d, rk_index job, enum record_state state);

void draft_delete_keys(struct draft *d, const struct job_row *row);

/* Cancel a job that has not ended, and that the draft has not touched. False:
 * that was done before. */
bool draft_cancel(struct draft *d, rk_index job);

/* ---- queue_step_cut.c ---- */

/* Call this before anything else changes the head. */
void step_move(struct draft *d);

/* Copy the data of a waiting job, if it has no copy, and the cut asks for one.
 */
void step_copy(struct draft *d, rk_index job);
void step_copy_waiting(struct draft *d);

/* ---- queue_step_end.c ---- */

void step_free_lost_claims(struct draft *d);
void step_report(struct draft *d, const struct queue_take *take);

/* ---- queue_step_grant.c ---- */

void step_grant(struct draft *d);

#endif /* MEMBER_QUEUE_QUEUE_STEP_PARTS_H */
