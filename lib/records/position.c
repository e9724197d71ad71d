/* position.c - how far a group of raft-each(1) has come. */

#include "records/position.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* JSON has no larger integers, and so no index is larger. */
#define NUMBER_MOST ((UINT64_C(1) << 53) - 1)

void
position_init(struct position *p, rk_index kept, rk_index selection)
{
	p->stated = p->next = selection < kept ? selection : kept;
	p->count = 0;
}

rk_index
position_first(const struct position *p)
{
	return p->count > 0 ? p->ranges[0].from : p->next;
}

rk_index
position_needed(const struct position *p)
{
	const rk_index first = position_first(p);

	return first < p->stated ? first : p->stated;
}

bool
position_add(struct position *p, struct position_range range)
{
	size_t i = p->count;

	if (p->count == POSITION_RANGES)
		return false;
	for (; i > 0 && p->ranges[i - 1].from > range.from; i--)
		p->ranges[i] = p->ranges[i - 1];
	p->ranges[i] = range;
	p->count++;
	return true;
}

void
position_remove(struct position *p, size_t i)
{
	p->count--;
	memmove(p->ranges + i, p->ranges + i + 1,
		(p->count - i) * sizeof p->ranges[0]);
}

enum position_loss
position_loss(const struct position *p, rk_index kept, bool has_workers)
{
	const struct position_range *r = p->ranges;
	bool is_possible = p->next < kept;

	for (; r < p->ranges + p->count && r->from < kept; r++) {
		if (r->worker > POSITION_UNSTARTED && has_workers)
			continue;
		if (r->to < kept)
			return POSITION_LOSS_CERTAIN;
		is_possible = true;
	}
	return is_possible ? POSITION_LOSS_POSSIBLE : POSITION_LOSS_NONE;
}

/* ---- as text ---- */

struct text {
	const char *at, *end;
};

/* Read `before`, and the number after it. */
static bool
take_number(struct text *t, const char *before, uint64_t *number)
{
	size_t len = strlen(before);
	uint64_t value = 0;

	if ((size_t)(t->end - t->at) <= len || memcmp(t->at, before, len) != 0)
		return false;
	t->at += len;
	for (len = 0; t->at < t->end && *t->at >= '0' && *t->at <= '9'; len++) {
		value = 10 * value + (uint64_t)(*t->at++ - '0');
		if (value > NUMBER_MOST)
			return false;
	}
	*number = value;
	return len > 0;
}

static bool
take_range(struct text *t, const char *before, struct position_range *r)
{
	return take_number(t, before, &r->from) &&
	       take_number(t, ":", &r->to) && take_number(t, "@", &r->worker) &&
	       r->from != 0 && r->from <= r->to;
}

static bool
take_all(struct text *t, struct position *p)
{
	struct position_range r;

	if (!take_number(t, "", &p->stated) ||
	    !take_number(t, " next=", &p->next) || p->next == 0)
		return false;
	while (t->at < t->end) {
		if (!take_range(t, " ", &r) || r.to >= p->next ||
		    !position_add(p, r))
			return false;
	}
	return true;
}

bool
position_parse(struct position *p, const void *text, size_t len)
{
	p->stated = p->count = 0;
	if (len > 0 &&
	    take_all(&(struct text){text, (const char *)text + len}, p))
		return true;
	p->stated = p->next = p->count = 0;
	return false;
}

bool
position_parse_ranges(const char *text, struct position_range *ranges,
		      size_t most, size_t *count)
{
	struct text t = {text, text != NULL ? text + strlen(text) : NULL};

	for (*count = 0; t.at != t.end; ++*count) {
		if (*count == most ||
		    !take_range(&t, *count > 0 ? "," : "", &ranges[*count]))
			return false;
	}
	return true;
}

size_t
position_format(const struct position *p, char text[POSITION_BYTES])
{
	const struct position_range *r = p->ranges;
	size_t len = (size_t)snprintf(text, POSITION_BYTES,
				      "%" PRIu64 " next=%" PRIu64,
				      position_first(p), p->next);

	for (; r < p->ranges + p->count; r++)
		len += (size_t)snprintf(text + len, POSITION_BYTES - len,
					" %" PRIu64 ":%" PRIu64 "@%" PRIu64,
					r->from, r->to, r->worker);
	return len;
}
