/* job_key.c - write the keys of a group, which records/group_key.h describes.
 */

#include "member/queue/job_key.h"

#include <assert.h>

/* Append `text`, which is not longer than a key. */
static char *
put(char *to, const char *text)
{
	const size_t len = strlen(text);

	assert(len <= LIMIT_KEY_BYTES);
	memcpy(to, text, len + 1);
	return to + len;
}

static struct slice
slice_until(const char *key, const void *end)
{
	return (struct slice){(const uint8_t *)key,
			      (size_t)((const char *)end - key)};
}

struct slice
job_key_join(char key[JOB_KEY_BYTES], const char *prefix, const char *group,
	     const char *suffix)
{
	return slice_until(key, put(put(put(key, prefix), group), suffix));
}

struct slice
job_key_of(char key[JOB_KEY_BYTES], const char *group, enum group_key_kind kind,
	   rk_index job)
{
	static const char *const prefixes[] = {[GROUP_KEY_RECORD] =
						       KEY_ATTEMPTS,
					       [GROUP_KEY_FAILED] = "",
					       [GROUP_KEY_RETRY] = KEY_RETRIES};
	const struct slice folder =
		job_key_join(key, prefixes[kind], group,
			     kind == GROUP_KEY_FAILED ? KEY_FAILED : "/");
	uint8_t *const end =
		bytes_put_decimal((uint8_t *)key + folder.len, job);

	*end = '\0';
	return slice_until(key, end);
}

struct slice
job_key_of_lease(char key[JOB_KEY_BYTES], const char *group, const char *worker)
{
	const struct slice folder = job_key_join(key, KEY_WORKERS, group, "/");

	return slice_until(key, put(key + folder.len, worker));
}
