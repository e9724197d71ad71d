/* job_mirror.h - a worker's copy of the retry keys and records of its group.
 *
 * It has what is needed to tell when a job is due, and to claim it with one
 * request. It lacks the data of the jobs. */

#ifndef CLIENT_WORKER_JOB_MIRROR_H
#define CLIENT_WORKER_JOB_MIRROR_H

#include "client/worker/job_record.h"

/* The newest entry of a key. */
struct mirror_row {
	rk_index job, index;
	bool is_gone;
	/* A retry key. */
	bool is_erased;
	bool is_tried; /* Since the last update. */
	uint64_t digest;
	/* A record. */
	bool waits, is_spared, is_unreadable;
	bool is_own; /* This worker's team has made the last try. */
	unsigned failed, lost, stopped;
	rk_index retry, lease;
	uint64_t due_ms;
	uint64_t since_ms; /* The same, but also if that time has passed. */
};

/* The keys below a prefix, sorted by job. A zeroed structure is valid. */
struct job_mirror {
	struct mirror_row *rows;
	size_t count, cap;
	rk_index next; /* Changes from here on are missing; 0: all is. */
};

/* Who reads the records, and when. */
struct mirror_reader {
	const char *team;
	uint64_t now_ms;  /* By the clock of `due_ms`. */
	uint64_t time_ms; /* By the cluster's. */
};

/* Read what has changed among the keys of `group`: its records, or without a
 * `reader`, its retry keys. */
RK_CHECKED enum rk_code job_mirror_update(struct job_mirror *m,
					  struct rk_client *client,
					  const char *group,
					  const struct mirror_reader *reader,
					  struct rk_error *err);

/* Whether `group` has so many retry keys that reading them takes a while. */
bool job_mirror_is_large(struct rk_client *client, const char *group);

/* The number of rows before this job. */
size_t job_mirror_seek(const struct job_mirror *m, rk_index job);

/* NULL: the mirror lacks this job. */
const struct mirror_row *job_mirror_find(const struct job_mirror *m,
					 rk_index job);

/* ---- rules ---- */

struct mirror_row job_mirror_row(const struct mirror_reader *reader,
				 rk_index job, const struct job_record *r);

/* Whether the counts and the wait of `record`, which may be NULL, hold for the
 * job of this retry key. Otherwise it was put back, and has new tries. */
bool job_mirror_continues(const struct mirror_row *key,
			  const struct mirror_row *record);

/* Whether the retry key has the data of this entry. */
bool job_mirror_has_data(const struct mirror_row *key,
			 const struct rk_entry *entry);

#endif /* CLIENT_WORKER_JOB_MIRROR_H */
