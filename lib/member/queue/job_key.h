/* job_key.h - write the keys of a group, which records/group_key.h describes.
 *
 * Each function writes into `key`, and returns that text. */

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

#endif /* MEMBER_QUEUE_JOB_KEY_H */
