/* group_key.c - the keys of the groups of raft-each(1). */

#include "records/group_key.h"

#include <string.h>

/* The most digits of an index. */
#define DIGITS_MOST 16

/* The length of the key without the digits at its end. */
static size_t
without_digits(const char *key, size_t len)
{
	while (len > 0 && key[len - 1] >= '0' && key[len - 1] <= '9')
		len--;
	return len;
}

bool
group_key_is_set_aside(const void *key, size_t len)
{
	const char *text = key;
	size_t end = without_digits(text, len), middle = strlen(KEY_FAILED);

	return end < len && end > middle &&
	       memcmp(text + end - middle, KEY_FAILED, middle) == 0;
}

/* Take the group from between `before` and `after`, if the text has them. */
static bool
take_group(const char *text, size_t len, const char *before, const char *after,
	   struct group_key *k)
{
	size_t head = strlen(before), tail = strlen(after);

	if (len <= head + tail || memcmp(text, before, head) != 0 ||
	    memcmp(text + len - tail, after, tail) != 0)
		return false;
	k->group = text + head;
	k->group_len = len - head - tail;
	return true;
}

bool
group_key_parse_derived(const void *key, size_t len, struct group_key *k)
{
	const char *text = key;
	size_t end = without_digits(text, len), i;

	if (end == len || len - end > DIGITS_MOST || text[end] == '0')
		return false;
	if (take_group(text, end, KEY_QUEUE_RUNS, "/", k))
		k->kind = GROUP_KEY_RUN;
	else if (take_group(text, end, KEY_ATTEMPTS, "/", k))
		k->kind = GROUP_KEY_RECORD;
	else if (take_group(text, end, KEY_RETRIES, "/", k))
		k->kind = GROUP_KEY_RETRY;
	else if (take_group(text, end, "", KEY_FAILED, k))
		k->kind = GROUP_KEY_FAILED;
	else
		return false;
	k->job = 0;
	for (i = end; i < len; i++)
		k->job = 10 * k->job + (rk_index)(text[i] - '0');
	return true;
}

bool
group_key_parse(const void *key, size_t len, struct group_key *k)
{
	return group_key_parse_derived(key, len, k) && k->kind != GROUP_KEY_RUN;
}

bool
group_key_is_of_job(const void *key, size_t len)
{
	struct group_key k;

	return group_key_parse(key, len, &k) && k.group[0] != '@';
}
