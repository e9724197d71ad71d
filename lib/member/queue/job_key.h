/* job_key.h - write and read the keys of a group.
 *
 * records/group_key.h describes them. A function that has a buffer `key` writes
 * into it, and returns that text. */

#ifndef MEMBER_QUEUE_JOB_KEY_H
#define MEMBER_QUEUE_JOB_KEY_H

#include "base/bytes.h"
#include "base/limits.h"
#include "records/group_key.h"

/* This has room for keys that are too long to be valid. */
#define JOB_KEY_BYTES (2 * LIMIT_KEY_BYTES + 32)

/* With a longer name, a job's key might be too long. */
#define JOB_KEY_GROUP_BYTES                                                    \
	(LIMIT_KEY_BYTES + 1 - sizeof KEY_RETRIES "/9007199254740991")

/* The key that consists of these three. */
struct slice job_key_join(char key[JOB_KEY_BYTES], const char *prefix,
			  const char *group, const char *suffix);

struct slice job_key_of(char key[JOB_KEY_BYTES], const char *group,
			enum group_key_kind kind, rk_index job);

struct slice job_key_of_lease(char key[JOB_KEY_BYTES], const char *group,
			      const char *worker);

enum job_key_kind {
	JOB_KEY_NONE,  /* It belongs to no group. */
	JOB_KEY_GROUP, /* The head or the selection. */
	JOB_KEY_LEASE,
	JOB_KEY_JOB,     /* A record or a copy. */
	JOB_KEY_FAILED,  /* Its number need not be an index. */
	JOB_KEY_SETTING, /* Such as KEY_PAUSED. */
};

/* Tell what `key` is, and the name of its group. */
enum job_key_kind job_key_read(struct slice key, struct slice *group);

/* The last part of the key of a lease. */
struct slice job_key_worker(struct slice lease);

#endif /* MEMBER_QUEUE_JOB_KEY_H */
