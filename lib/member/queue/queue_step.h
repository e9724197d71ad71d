/* queue_step.h - the rules of a queue: what the leader writes for its requests.
 *
 * Pure. The caller writes the step's entries in their order, as one batch, and
 * makes no further step for the group until that batch is applied or lost. It
 * gives each take to step after step, until the take is settled. So no decision
 * outlasts a step, and a batch that is lost, also in part, needs no handling.
 *
 * Three rules make a take safe to repeat at any time:
 *
 *   - An outcome counts only while the claim that it names has the job.
 *   - A worker that has a claim gets no other.
 *   - The reply shows the worker's claim in the applied head.
 *
 * A team that is failing would take and fail most jobs, so it has a brake.
 * Beside a sound team, it gets one run at a time, and no last try. It pauses
 * between its runs while that team has a worker that is ready for them. Beside
 * any team, it gets no last try after its own failure. */

#ifndef MEMBER_QUEUE_QUEUE_STEP_H
#define MEMBER_QUEUE_QUEUE_STEP_H

#include "member/queue/queue_view.h"
#include "records/failure.h"

/* The most new jobs in a claim. */
#define QUEUE_CLAIM_JOBS 10000

/* The most bytes of the lines in a claim, unless its first job has more. */
#define QUEUE_CLAIM_BYTES (4U << 20)

/* With so many ranges in the head, only free ones are granted. */
#define QUEUE_RANGES 4096

/* The most jobs that a change affects. */
#define QUEUE_CHANGE_JOBS 1000

/* How many cancelled jobs of a group keep their records. */
#define QUEUE_CANCELLED_KEPT 10000

/* How one run has ended; or what became of several jobs that did not fail. */
struct queue_outcome {
	uint64_t claim;
	rk_index first, last;
	enum run_end end;
	int number;
	struct slice message; /* One line. */
};

struct queue_take {
	rk_index lease;
	const struct queue_outcome *outcomes;
	size_t outcome_count;
	uint64_t most; /* How many jobs the worker wants. */
	bool leaves;
	/* Set by the step. */
	bool is_settled;  /* The view has all that it asks for. */
	bool is_idle;     /* If so: the worker has its lease, and no claim. */
	bool is_granted;  /* The writes give the worker a claim. */
	bool has_skipped; /* They pass jobs that were forgotten. */
};

struct queue_change {
	enum change_verb {
		VERB_CANCEL,
		/* Give failed jobs new tries, and make waiting ones due. */
		VERB_RETRY,
	} verb;
	/* It is for the jobs outside of the head whose rows are of these kinds,
	 * and whose keys are not newer than the entry `seen`. A cancel without
	 * kinds is for the listed jobs that are unfinished. */
	unsigned kinds;
	rk_index seen;
	const rk_index *jobs; /* Ascending; null: all. */
	size_t job_count;
	rk_index after, before; /* Only the jobs between these two. */
	/* Set by the step. They hold once its writes, if any, are applied. */
	struct change_result {
		rk_index after; /* All jobs up to this one were examined. */
		bool is_complete;
		uint64_t count; /* The jobs that were changed. */
		uint64_t
			erased; /* Those that a retry has left, without data. */
	} result;
};

/* What retention asks of a group before it forgets entries. A zeroed structure
 * asks for nothing. */
struct queue_cut {
	/* Move `next` over the entries [idle_from, idle_to), of which none is
	 * to run as a new job. */
	rk_index idle_from, idle_to;
	/* The job `idle_to` is to be forgotten by force. Make it a free range,
	 * which proves the loss when its entry is gone. */
	bool proves_loss;
	/* Copy the data of the waiting jobs among the entries [copy_from,
	 * copy_to), but of at most so many in a step. */
	rk_index copy_from, copy_to;
	size_t copy_most;
};

struct queue_input {
	struct queue_take *const *takes; /* The oldest first. */
	size_t take_count;
	struct queue_change *const *changes;
	size_t change_count;
	/* Erased entries, of any keys. The caller gives those that are new to
	 * step after step, until one has no writes. */
	const rk_index *erased;
	size_t erased_count;
	struct queue_cut cut;
	uint64_t claim; /* For new claims; no other head may have had it. */
	size_t cancelled_kept; /* QUEUE_CANCELLED_KEPT, except in tests. */
	uint64_t now_ms;
	uint64_t chance; /* Random. */
};

struct queue_write {
	enum write_kind {
		/* The caller adds the job's key and time to the record. */
		WRITE_RECORD,
		/* The same, and it takes the end, the number, the host and the
		 * message from the job's present record. */
		WRITE_SAME_RUN,
		WRITE_FAILED,      /* The failed key gets the job's data. */
		WRITE_COPY,        /* The copy gets the job's data. */
		WRITE_COPY_FAILED, /* The copy gets those of the failed key. */
		WRITE_HEAD,
		DELETE_RECORD,
		DELETE_FAILED,
		DELETE_COPY,
		DELETE_LEASE,
	} kind;
	rk_index index; /* Of the job, or of the lease. */
	/* Its slices point into the view or the input. */
	struct queue_record record;
};

struct queue_plan {
	struct queue_write *writes;
	size_t write_count, write_cap;
	struct queue_head head;
	/* When a take that got nothing could get a job; UINT64_MAX: never. */
	uint64_t wake_ms;
};

void queue_plan_close(struct queue_plan *p);

/* Decide on the input. The head of `v` is not old. The caller closes the
 * result. */
struct queue_plan queue_step(const struct queue_view *v,
			     const struct queue_input *in);

#endif /* MEMBER_QUEUE_QUEUE_STEP_H */
