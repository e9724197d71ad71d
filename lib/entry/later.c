/* later.c - write and read the keys and sessions of delayed entries. */

#include "entry/later.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PREFIX_BYTES  (sizeof LATER_PREFIX - 1)
#define SESSION_BYTES (sizeof LATER_SESSION - 1)
#define TIME_BYTES    24

bool
later_has_prefix(struct slice key)
{
	return key.len >= PREFIX_BYTES &&
	       memcmp(key.data, LATER_PREFIX, PREFIX_BYTES) == 0;
}

bool
later_is_session(const char *id, size_t len)
{
	return len > SESSION_BYTES &&
	       memcmp(id, LATER_SESSION, SESSION_BYTES) == 0;
}

struct slice
later_key(const struct later *l, char text[LIMIT_KEY_BYTES + 1])
{
	char time[TIME_BYTES + 1];
	size_t len;

	assert(l->key.len <= LIMIT_LATER_KEY_BYTES);
	timestamp_format(l->due_ms, time);
	len = (size_t)snprintf(text, LIMIT_KEY_BYTES + 1,
			       LATER_PREFIX "%" PRIu64 "/%s", l->index, time);
	if (l->key.len != 0) {
		text[len++] = '/';
		memcpy(text + len, l->key.data, l->key.len);
	}
	return (struct slice){(uint8_t *)text, len + l->key.len};
}

bool
later_parse(struct slice key, struct later *l)
{
	const char *p = (const char *)key.data, *end, *slash;

	if (!later_has_prefix(key))
		return false;
	end = p + key.len;
	p += PREFIX_BYTES;
	slash = memchr(p, '/', (size_t)(end - p));
	if (slash == nullptr || *p == '0' || end - slash <= TIME_BYTES ||
	    !bytes_parse_u64(p, (size_t)(slash - p), LIMIT_NUMBER, &l->index) ||
	    !timestamp_parse(slash + 1, TIME_BYTES, &l->due_ms))
		return false;
	p = slash + 1 + TIME_BYTES;
	if (p < end && *p++ != '/')
		return false;
	l->key = (struct slice){(const uint8_t *)p, (size_t)(end - p)};
	return l->key.len <= LIMIT_LATER_KEY_BYTES;
}

void
later_session(const struct later *l, char id[LIMIT_SESSION_ID + 1])
{
	snprintf(id, LIMIT_SESSION_ID + 1, LATER_SESSION "%" PRIu64, l->due_ms);
}

bool
later_is_delivery(const struct line *line, struct slice key, struct later *l)
{
	*l = (struct later){.index = line->seq, .key = key};
	return later_is_session(line->session, line->session_len) &&
	       key.len <= LIMIT_LATER_KEY_BYTES &&
	       bytes_parse_u64(line->session + SESSION_BYTES,
			       line->session_len - SESSION_BYTES, LIMIT_NUMBER,
			       &l->due_ms);
}
