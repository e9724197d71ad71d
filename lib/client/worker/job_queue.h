/* job_queue.h - copies of the entries that a worker is to hand out. */

#ifndef CLIENT_WORKER_JOB_QUEUE_H
#define CLIENT_WORKER_JOB_QUEUE_H

#include "base/bytes.h"
#include "entry/line.h"
#include "raftkit_authors.h"
#include "raftkit_worker.h"

/* How the earlier runs of a job have ended. */
struct run_counts {
	uint64_t failed, lost, stopped;
};

struct queued_entry {
	rk_index index;
	uint64_t time_ms;
	char key[RK_KEY_BYTES + 1];       /* "": none. */
	char author[RK_AUTHOR_BYTES + 1]; /* "": none. */
	size_t at, len;                   /* Of its data in the queue. */
	struct run_counts counts;
	bool begins_range; /* No run has it and the entry before it. */
	bool is_cancelled;
};

/* A zeroed structure is valid. */
struct job_queue {
	struct queued_entry *entries;
	size_t count, cap;
	struct bytes data;    /* Of all entries, each with a newline. */
	struct rk_data *list; /* For job_queue_describe(). */
	size_t list_cap;
	struct bytes line; /* For job_queue_entry(). */
};

/* Add a copy of an entry, and return that. */
struct queued_entry *job_queue_add(struct job_queue *q,
				   const struct line *line);
void job_queue_clear(struct job_queue *q);
void job_queue_close(struct job_queue *q);

struct rk_data job_queue_data(const struct job_queue *q, size_t i);

/* Entry `i`, with term 0. Its line is valid until the next call. */
struct rk_entry job_queue_entry(struct job_queue *q, size_t i);

/* The job of the entries [from, from + count); it points into `q`. */
struct rk_job job_queue_describe(struct job_queue *q, size_t from, size_t count,
				 bool as_lines);

#endif /* CLIENT_WORKER_JOB_QUEUE_H */
