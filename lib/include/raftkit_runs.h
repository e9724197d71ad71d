/* raftkit_runs.h - keep the runs of jobs with their output, and read them.
 *
 * A kept run is one entry of the log. It says where and when a job ran and how
 * that ended, and it has the end of what the job printed. The standard output
 * of a successful run is the job's result. Whoever may read the job can read
 * its runs, until retention removes them. raft-http(5) has the format.
 *
 * A call may also return the codes that are listed for rk_client_open(). */

#ifndef RAFTKIT_RUNS_H
#define RAFTKIT_RUNS_H

#include "raftkit_worker.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The most bytes that are kept of each output. */
#define RK_OUTPUT_BYTES (256 * 1024)

/* The end of an output. */
struct rk_output {
	const void *data; /* NULL: it is not kept, which differs from empty. */
	size_t len;
	uint64_t cut; /* The bytes before `data` that were dropped. */
	uint64_t spare[8];
};

struct rk_kept_run {
	rk_index index; /* Of its own entry. */
	/* The index of the job. For a job of raft-once(1), that of the record
	 * with which the run began. */
	rk_index job;
	char host[65];
	uint64_t began_ms; /* Unix time. */
	uint64_t took_ms;
	uint64_t attempt; /* From 1. */
	bool is_done; /* It has succeeded; otherwise the next two say how. */
	enum rk_job_end end;
	int number;
	struct rk_output out, errors;
	uint64_t spare[8];
};

/* Keep the run of the worker's current job, which has ended just now. Call this
 * before rk_worker_done() or rk_worker_failed(), and set only the fields
 * `took_ms` and from `is_done` on. This costs a commit, and keeps trying while
 * the worker has its lease.
 *
 * After an error the run may not be kept; report the job's end all the same.
 * RK_REJECTED: the lease is lost, the job is erased, or a disk is almost full.
 * RK_USAGE: the job has several entries, or an output is too long. */
RK_CALL rk_worker_keep(struct rk_client *c, struct rk_worker *worker,
		       const struct rk_kept_run *run, struct rk_error *err);

/* Which runs are meant. */
struct rk_runs {
	/* The indexes of jobs, also of delayed ones; NULL: all jobs. */
	const rk_index *indexes;
	size_t count;
	uint64_t since_ms; /* Only runs that ended since this Unix time. */
	/* It returns false to stop, which counts as RK_OK. */
	bool (*run)(void *user, const struct rk_kept_run *run);
	void *user;
	/* With `indexes`: only runs since the job was last put back from the
	 * failed jobs, and since its group was last created. */
	bool is_current;
	uint64_t spare[8];
};

/* Call `which->run` for each kept run of a group, the oldest first; with
 * `indexes`, job by job. A run is valid during that call. It is no error if the
 * group or a job does not exist. */
RK_CALL rk_group_runs(struct rk_client *c, const char *group,
		      const struct rk_runs *which, struct rk_error *err);

/* Keep a run that is not a worker's: append it under `key`, which begins with
 * `@run/`, and delete that key. The request has low priority, and `only_if` is
 * as in struct rk_keyed. An empty `host` stands for this host. After
 * RK_UNKNOWN, the call can be repeated. */
RK_CALL rk_client_keep_run(struct rk_client *c, const char *key,
			   const char *only_if, const struct rk_kept_run *run,
			   struct rk_error *err);

/* Read an entry that has such a key. The outputs point into its data. False: it
 * is no valid run. */
RK_API bool rk_entry_run(const struct rk_entry *entry, struct rk_kept_run *run);

#ifdef __cplusplus
}
#endif

#endif /* RAFTKIT_RUNS_H */
