/* job_key.c - write and read the keys of a group. */

#include "member/queue/job_key.h"

#include <assert.h>

#include "entry/key.h"

/* ---- writing ---- */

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

/* ---- reading ---- */

/* If `*key` begins with `prefix`, remove that. */
static bool
cut_prefix(struct slice *key, const char *prefix)
{
	const size_t len = strlen(prefix);

	if (key->len <= len || memcmp(key->data, prefix, len) != 0)
		return false;
	*key = (struct slice){key->data + len, key->len - len};
	return true;
}

/* Remove the last part of `*key` with its slash, and return that part. */
static struct slice
cut_last_part(struct slice *key)
{
	const struct slice all = *key;
	const uint8_t *const slash = memrchr(all.data, '/', all.len);

	key->len = slash != nullptr ? (size_t)(slash - all.data) : 0;
	return (struct slice){all.data + key->len + 1, all.len - key->len - 1};
}

static enum job_key_kind
cut_to_group(struct slice *key)
{
	const struct slice all = *key;
	struct group_key k;

	if (key->data[0] != KEY_RESERVED) {
		if (!group_key_is_set_aside(key->data, key->len))
			return JOB_KEY_NONE;
		cut_last_part(key);
		cut_last_part(key);
		return JOB_KEY_FAILED;
	}
	if (cut_prefix(key, KEY_WORKERS))
		return cut_last_part(key).len > 0 ? JOB_KEY_LEASE
						  : JOB_KEY_NONE;
	if (cut_prefix(key, KEY_POSITIONS) || cut_prefix(key, KEY_SELECTIONS))
		return JOB_KEY_GROUP;
	if (group_key_parse(all.data, all.len, &k)) {
		*key = (struct slice){(const uint8_t *)k.group, k.group_len};
		return JOB_KEY_JOB;
	}
	if (!cut_prefix(key, KEY_ATTEMPTS))
		return JOB_KEY_NONE;
	cut_last_part(key);
	return JOB_KEY_SETTING;
}

enum job_key_kind
job_key_read(struct slice key, struct slice *group)
{
	const enum job_key_kind kind =
		key.len > 0 ? cut_to_group(&key) : JOB_KEY_NONE;

	*group = key;
	return key.len > 0 && key.data[0] != KEY_RESERVED ? kind : JOB_KEY_NONE;
}

struct slice
job_key_worker(struct slice lease)
{
	return cut_last_part(&lease);
}
