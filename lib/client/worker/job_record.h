/* job_record.h - what the cluster knows about a single job of a group.
 *
 * records/group_key.h has its keys: a record, and two for its data.
 * The data move between these two by a write and then a deletion. If both
 * keys exist, the newer one counts, and anybody may delete the other.
 *
 * A job that waits for its next try has the retry key, and its record says for
 * how long. So members need to know nothing about that. */

#ifndef CLIENT_WORKER_JOB_RECORD_H
#define CLIENT_WORKER_JOB_RECORD_H

#include "client/worker/key_calls.h"
#include "raftkit_authors.h"
#include "raftkit_worker.h"
#include "records/failure.h"
#include "records/group_key.h"

/* Formats of key prefixes, for the name of a group. */
#define JOB_RECORD_TREE KEY_ATTEMPTS "%s/"
#define JOB_FAILED_TREE "%s" KEY_FAILED
#define JOB_RETRY_TREE  KEY_RETRIES "%s/"

/* The condition that a lease is still held, `KEY=INDEX`, fits in this size. */
#define JOB_FENCE_BYTES (RK_KEY_BYTES + 32)

#define JOB_TEAM_BYTES   17
#define JOB_RECORD_BYTES 2048

/* A job is set aside after this many runs whose worker died, or was stopped.
 * These are not tries, as the job is rarely the cause. */
#define JOB_LOST_MOST    3
#define JOB_STOPPED_MOST 10

struct job_keys {
	char record[KEY_CALLS_BYTES];
	char failed[KEY_CALLS_BYTES];
	char retry[KEY_CALLS_BYTES];
};

void job_keys_init(struct job_keys *k, const char *group, rk_index job);

/* A run that has taken this long is shown by the members. So by then the job
 * has a record, even in its first run. */
#define JOB_LONG_MS 5000

/* How the last run ended. */
enum job_end {
	JOB_NONE, /* With a message: its command could not be started. */
	JOB_RUNNING,
	JOB_STATUS,
	JOB_SIGNAL,
	JOB_LOST,    /* Its worker died. */
	JOB_STOPPED, /* Its worker was told to exit, or was cut off. */
};

struct job_record {
	/* Of the record's entry, when it was read; 0: there is none. */
	rk_index index;
	uint64_t written_ms;
	bool is_unreadable; /* That entry is erased or malformed. */
	enum job_end end;
	int number;                     /* The status or signal. */
	unsigned failed, lost, stopped; /* How many runs ended so. */
	/* The entry of the retry key since which they count; 0: they count
	 * since the job's first run. */
	rk_index retry;
	/* The next try is due this long after `written_ms`, and the last one
	 * was made by this team. 0: the job does not wait. */
	uint64_t wait_ms;
	char team[JOB_TEAM_BYTES];
	bool is_spared; /* A failing host has not used up its last try. */
	/* A worker that notes its successes has seen a run of the job fail, end
	 * early, or not start. */
	bool has_setback;
	/* Of a running job: the run began this long before `written_ms`; and
	 * its worker has held the job since the previous try. */
	uint64_t ran_ms;
	bool is_held;
	char worker[JOB_FENCE_BYTES]; /* The lease of the job's last worker. */
	char host[64];                /* Of the last run. */
	/* Of the last run that has ended. */
	char message[RK_JOB_MESSAGE_BYTES + 1];
	/* Of the job's entry, which may be forgotten before it is retried. */
	char key[RK_KEY_BYTES + 1];
	uint64_t time_ms;
};

/* A record that is missing, erased or malformed is empty. */
void job_record_parse(struct job_record *r, const struct rk_key_value *value);
RK_CHECKED enum rk_code job_record_get(struct rk_client *client,
				       const char *key, struct job_record *r,
				       struct rk_error *err);

struct rk_data job_record_format(const struct job_record *r,
				 char text[JOB_RECORD_BYTES]);

/* This sets `r->index`. RK_ABSENT: a condition does not hold. */
RK_CHECKED enum rk_code job_record_put(struct rk_client *client,
				       const char *key, const char *only_if,
				       struct job_record *r,
				       struct rk_error *err);

/* Say how the last run ended, as in `failed with status 1`. False: the record
 * does not tell, and the text is only `failed`. */
bool job_record_describe(const struct job_record *r,
			 char text[FAILURE_TEXT_BYTES]);

/* Whether the job is to be set aside. A try that was promised is made, even by
 * a worker with fewer `tries`. */
bool job_record_is_used_up(const struct job_record *r, uint64_t tries);

/* How long a job waits after so many failed tries; never 0. `chance` is random.
 */
uint64_t job_backoff_ms(const struct rk_worker_options *options,
			unsigned failed, uint64_t chance);

/* ---- the job's own entry ---- */

/* Whether `pattern`, as for -k, selects an entry; `key` is "" for none. */
bool job_is_selected(const char *pattern, const char *key);

/* What is known of the entry from which the data of a job were copied. */
struct job_origin {
	enum {
		ORIGIN_SAME,    /* It has these data. */
		ORIGIN_CHANGED, /* It has others; their author is not known. */
		ORIGIN_OTHER,   /* It is no job of the group. */
		ORIGIN_ERASED,  /* It is a job, but has no data. */
		ORIGIN_FORGOTTEN, /* The key and the time are the record's. */
	} kind;
	char key[RK_KEY_BYTES + 1];       /* "": none, or not known. */
	char author[RK_AUTHOR_BYTES + 1]; /* "": none, or not known. */
	uint64_t time_ms;                 /* 0: not known. */
};

/* Describe the job's `entry`, which the group selects. Clients can write the
 * keys of a job, so the author counts only if the job `has_its_data`. */
void job_origin_take(struct job_origin *o, const struct rk_entry *entry,
		     bool has_its_data);

/* The job's entry was forgotten. */
void job_origin_recall(struct job_origin *o, const char *pattern,
		       const struct job_record *r);

/* Read the entries [from, to] that `pattern` selects, also erased ones. */
RK_CHECKED enum rk_code
job_origin_read(struct rk_client *client, const char *pattern, rk_index from,
		rk_index to,
		bool (*entry)(void *user, const struct rk_entry *entry),
		void *user, struct rk_error *err);

#endif /* CLIENT_WORKER_JOB_RECORD_H */
