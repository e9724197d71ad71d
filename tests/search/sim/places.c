/* places.c - where a committed entry is on a host's disk.
 *
 * This does not use the store's code. Lines have no NUL, and the head of each
 * record has some. */

#include "places.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "platter.h"

#define DATA "/data/raft/"
#define HEAD "{\"index\":"

static bool
find_in(const struct host *h, const char *dir, const char *suffix,
	rk_index index, struct place_on_disk *p)
{
	const uint8_t *data, *line;
	char text[64], path[sizeof p->path];
	const char *name;
	bool is_found = false;
	size_t size, i;

	snprintf(text, sizeof text, HEAD "%" PRIu64 ",\"term\":%" PRIu64 ",",
		 index, check_fact(world_now()->checks, index)->term);
	for (i = 0; (name = platter_entry(h->disk, dir, i)); i++) {
		if (strlen(name) < strlen(suffix) ||
		    strcmp(name + strlen(name) - strlen(suffix), suffix) != 0)
			continue;
		snprintf(path, sizeof path, "%s/%s", dir, name);
		data = platter_peek(h->disk, path, &size);
		line = data ? memmem(data, size, text, strlen(text)) : nullptr;
		if (!line || (is_found && strcmp(path, p->path) < 0))
			continue;
		memcpy(p->path, path, sizeof path);
		p->at = (size_t)(line - data);
		is_found = true;
	}
	return is_found;
}

static void
find_record(const struct host *h, struct place_on_disk *p)
{
	size_t size, at;
	const uint8_t *data = platter_peek(h->disk, p->path, &size);

	p->from = p->to = p->at;
	while (p->from > 0 && data[p->from - 1] != 0)
		p->from--;
	while (p->to < size && data[p->to] != 0)
		p->to++;
	p->first = 0;
	for (at = p->from; at + sizeof HEAD + 20 < p->to; at++) {
		if (memcmp(data + at, HEAD, sizeof HEAD - 1) != 0)
			continue;
		p->last = strtoull((const char *)data + at + sizeof HEAD - 1,
				   nullptr, 10);
		if (!p->first)
			p->first = p->last;
	}
	p->from -= p->from < RECORD_HEAD_BYTES ? p->from : RECORD_HEAD_BYTES;
	p->to += RECORD_BATCH_END_BYTES;
}

bool
places_in_log(const struct host *h, rk_index index, struct place_on_disk *p)
{
	if (!find_in(h, DATA "log", ".seg", index, p))
		return false;
	find_record(h, p);
	return true;
}

bool
places_in_history(const struct host *h, rk_index index, struct place_on_disk *p)
{
	return find_in(h, DATA "machine", ".ndjson", index, p) ||
	       find_in(h, DATA "history", ".ndjson", index, p);
}

bool
places_of_truncation(const struct host *h, rk_index index,
		     struct place_on_disk *p)
{
	/* The head from its byte 4 on: no payload, the kind, index and term. */
	uint8_t head[28] = {[4] = RECORD_TRUNCATE};
	const uint8_t *data, *found;
	const char *name;
	size_t size, i;

	bytes_put_u64(head + 12, index);
	for (i = 0; (name = platter_entry(h->disk, DATA "log", i)); i++) {
		snprintf(p->path, sizeof p->path, DATA "log/%s", name);
		data = platter_peek(h->disk, p->path, &size);
		found = data ? memmem(data, size, head, sizeof head) : nullptr;
		if (!found)
			continue;
		p->from = (size_t)(found - data) - 4;
		p->to = p->from + RECORD_HEAD_BYTES;
		return true;
	}
	return false;
}

rk_index
places_last_intact(const struct host *h)
{
	rk_index index = h->proven.last;
	struct place_on_disk p;

	if (h->is_astray)
		return 0;
	if (index > world_now()->checks->known)
		index = world_now()->checks->known;
	for (; index > h->kept.base; index--) {
		if (checks_is_on_disk(h, index) &&
		    places_in_log(h, index, &p) &&
		    platter_is_sound(h->disk, p.path, p.from, p.to) &&
		    /* The end of its batch may be cut off. */
		    !(h->is_short && platter_is_last(h->disk, p.path, p.at)))
			return index;
	}
	return 0;
}
