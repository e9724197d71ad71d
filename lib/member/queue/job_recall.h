/* job_recall.h - find out how a job has ended, after its group has forgotten.
 *
 * A success leaves no key. So the group's view cannot tell it from other ends
 * once the job's entry is forgotten, or the head's `known` has passed the job.
 * The history of the job's keys often can. */

#ifndef MEMBER_QUEUE_JOB_RECALL_H
#define MEMBER_QUEUE_JOB_RECALL_H

#include "member/queue/job_source.h"

/* What the history has of the record and the copy of a job. */
struct job_trace {
	enum record_state state; /* Of its last record. */
	/* The entry that has deleted each key; 0: that is not its last entry.
	 */
	rk_index record_gone, copy_gone;
};

/* What is known of a job that is in no range, has no keys, and is not erased.
 */
struct job_evidence {
	struct job_trace trace;
	rk_index selection_index;
	bool is_forgotten; /* Its entry. */
	bool is_passed;    /* By the head's `known`. */
	/* It was a job of the group, and neither `failed` nor `unknown`. The
	 * group has had the same selection ever since. */
	bool was_seen;
};

/* Pure. Returns JOB_STATE_DONE, JOB_STATE_CANCELLED or JOB_STATE_UNKNOWN. */
enum job_state job_recall_judge(const struct job_evidence *e);

/* One walk through the history serves all jobs of a request. Set the first
 * three fields, and zero the rest. */
struct job_recall {
	const rk_index *jobs; /* Ascending. */
	size_t job_count;
	/* When the member had applied this entry, each was a job of the group,
	 * and neither `failed` nor `unknown`. 0: that is not known. */
	rk_index seen;
	/* The rest is private. */
	struct job_trace *traces;
	rk_index at;
};

void job_recall_close(struct job_recall *r);

/* Improve `*state`, which the view has for one of the jobs. False: call this
 * again in a later pass, as the portion is over, or `s->error` is set. */
bool job_recall_state(struct job_recall *r, struct job_source *s, rk_index job,
		      enum job_state *state);

#endif /* MEMBER_QUEUE_JOB_RECALL_H */
