/* record.h - what the cluster knows about a single job of a group.
 *
 * records/group_key.h has its keys: a record, and two for its data.
 * The data move between these two by a write and then a deletion. If both
 * keys exist, the newer one counts, and anybody may delete the other. */

#ifndef EACH_RECORD_H
#define EACH_RECORD_H

#include "raftkit_authors.h"
#include "records/group_key.h"
#include "shared/guard.h"

/* Formats of key prefixes, for the name of a group. */
#define RECORD_TREE        KEY_ATTEMPTS "%s/"
#define RECORD_FAILED_TREE "%s" KEY_FAILED
#define RECORD_RETRY_TREE  KEY_RETRIES "%s/"

/* These have room for names that are too long, which the library refuses. */
#define RECORD_KEY_BYTES        (2 * RK_KEY_BYTES)
#define RECORD_CONDITIONS_BYTES (4 * RECORD_KEY_BYTES)

#define RECORD_MESSAGE_BYTES 200

struct record_keys {
	char record[RECORD_KEY_BYTES];
	char failed[RECORD_KEY_BYTES];
	char retry[RECORD_KEY_BYTES];
};

void record_keys(struct record_keys *k, const char *group, rk_index job);

/* How the last run ended. */
enum record_end {
	RECORD_NONE,
	RECORD_RUNNING,
	RECORD_STATUS,
	RECORD_SIGNAL,
	RECORD_LOST,    /* Its worker died. */
	RECORD_STOPPED, /* Its worker was told to exit, or was cut off. */
};

struct job_record {
	rk_index index; /* Of its entry, when it was read; 0: there is none. */
	enum record_end end;
	int number;                     /* The status or signal. */
	unsigned failed, lost, stopped; /* How many runs ended so. */
	rk_index retry; /* The entry of --retry since which they count; or 0. */
	char worker[CMD_FENCE_BYTES]; /* The lease of the job's last worker. */
	char host[64];                /* Of the last run. */
	char message[RECORD_MESSAGE_BYTES + 1];
	/* Of the job's entry, which may be forgotten before it is retried. */
	char key[RK_KEY_BYTES + 1];
	uint64_t time_ms;
};

/* A record that is missing or erased is empty. */
RK_CHECKED enum rk_code record_get(struct rk_client *client, const char *key,
				   struct job_record *r, struct rk_error *err);

/* RK_ABSENT: a condition does not hold. */
RK_CHECKED enum rk_code record_put(struct rk_client *client, const char *key,
				   const char *only_if,
				   const struct job_record *r,
				   struct rk_error *err);

/* ---- the job's own entry ---- */

/* Whether `pattern`, as for -k, selects an entry; `key` is "" for none. */
bool record_is_selected(const char *pattern, const char *key);

/* What is known of the entry from which the data of a job were copied. */
struct record_origin {
	enum {
		RECORD_SAME,   /* It has these data. */
		RECORD_OTHER,  /* It has others, or is no job of the group. */
		RECORD_ERASED, /* It is a job, but has no data. */
		RECORD_FORGOTTEN, /* The key and the time are the record's. */
	} kind;
	char key[RK_KEY_BYTES + 1];       /* "": none, or not known. */
	char author[RK_AUTHOR_BYTES + 1]; /* "": none, or not known. */
	uint64_t time_ms;                 /* 0: not known. */
};

/* Clients can write the keys of a job, so these prove nothing. Compare `job`
 * with the entry `job->index`, if the group's `pattern` selects that. The data
 * must not be those of the client's last call; NULL: they were erased. */
RK_CHECKED enum rk_code
record_find_origin(struct rk_client *client, const char *pattern,
		   const struct job_record *r, const struct rk_key_value *job,
		   struct record_origin *origin, struct rk_error *err);

/* ---- any of the keys ---- */

/* Get a key. `value->index` is 0 if it does not exist, and `value->data` is
 * NULL then, or if it was erased. */
RK_CHECKED enum rk_code record_get_key(struct rk_client *client,
				       const char *key,
				       struct rk_key_value *value,
				       struct rk_error *err);

/* Delete a key if its newest entry is still `index`. It is no error if not. */
RK_CHECKED enum rk_code record_delete_key(struct rk_client *client,
					  const char *key, rk_index index,
					  struct rk_error *err);

struct record_list {
	struct record_row {
		rk_index job;
		rk_index index; /* Of the key's newest entry. */
	} * rows;               /* By job. */
	size_t count;
};

/* Replace `list` by up to `most` of the keys that are `tree` and a number. The
 * caller frees `list->rows`. */
RK_CHECKED enum rk_code record_list(struct rk_client *client, const char *tree,
				    size_t most, struct record_list *list,
				    struct rk_error *err);

#endif /* EACH_RECORD_H */
