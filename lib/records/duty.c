/* duty.c - the keys of a crontab that raft-once(1) runs for the whole cluster.
 */

#include "records/duty.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

void
duty_format(const struct duty *d, char value[HOLDER_BYTES])
{
	snprintf(value, HOLDER_BYTES,
		 "%s crontab boot=%016" PRIx64 " source=%016" PRIx64
		 " file=%016" PRIx64,
		 d->host, d->boot, d->source, d->file);
}

bool
duty_parse(struct duty *d, struct rk_data value)
{
	char text[HOLDER_BYTES];

	if (value.len == 0 || value.len >= sizeof text)
		return false;
	memcpy(text, value.data, value.len);
	text[value.len] = '\0';
	return sscanf(text,
		      "%64s crontab boot=%" SCNx64 " source=%" SCNx64
		      " file=%" SCNx64,
		      d->host, &d->boot, &d->source, &d->file) == 4;
}

/* The part `NAME/` of a key that consists of `begin`, NAME and `end`. */
static struct rk_data
folder_between(struct rk_data key, const char *begin, const char *end)
{
	const char *const text = key.data;
	const size_t from = strlen(begin), end_len = strlen(end);

	if (key.len <= from + end_len || memcmp(text, begin, from) != 0 ||
	    memchr(text + from, '/', key.len - from) !=
		    text + key.len - end_len ||
	    memcmp(text + key.len - end_len, end, end_len) != 0)
		return (struct rk_data){};
	return (struct rk_data){text + from, key.len - from - end_len + 1};
}

struct rk_data
duty_folder_of(struct rk_data key)
{
	const struct rk_data folder =
		folder_between(key, KEY_LOCKS, KEY_DUTY_END);

	return folder.len != 0
		       ? folder
		       : folder_between(key, KEY_CRONTABS, KEY_PAUSE_END);
}
