/* look.c - what an offline reader sees in a member's directory. */

#include "look.h"
#include "care.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"

static bool
take_entry(void *user, const struct rk_entry *entry)
{
	bytes_append(user, entry->line, entry->line_len);
	return true;
}

/* Put right what the disk has lost, and is being mended. */
static void
mend(const struct model *m, rk_index first, struct bytes *lines)
{
	size_t at = m->lost - m->ends[first - 1];

	if (m->lost >= m->ends[first - 1] && at < lines->len &&
	    lines->data[at] == (m->lines.data[m->lost] ^ 1))
		lines->data[at] ^= 1;
}

static rk_index
first_of(const struct model *m)
{
	return m->first ? m->first : 1;
}

static bool
is_of(const struct model *m, const struct rk_reader_info *info,
      const struct bytes *lines)
{
	return info->last == m->last && info->first <= m->last + 1 &&
	       care_same(m, lines, m->ends[info->first - 1], !care_is_due(m),
			 true);
}

/* Who asks for the entry before the first one is told which that is. */
static bool
says_first(struct rk_reader *r, rk_index first, struct bytes *lines,
	   struct rk_error *err)
{
	struct rk_read before = {.from = (int64_t)first - 1};
	char told[64];

	if (first <= 1)
		return true;
	snprintf(told, sizeof told, "the first held is %" PRIu64, first);
	return rk_reader_read(r, &before, take_entry, lines, err) ==
		       RK_ABSENT &&
	       strstr(err->text, told) != nullptr;
}

bool
look(const char *dir, const struct model *now, const struct model *next,
     struct rk_error *err)
{
	const struct rk_read all = {.types = ~0U, .repeats = true};
	struct bytes lines = {};
	struct rk_reader_info info;
	struct rk_reader *r = nullptr;
	enum rk_code rc;
	bool right;

	rc = rk_reader_open(dir, &r, err);
	if (rc == RK_ABSENT && now->last == 0 && next->last == 0)
		return true; /* The first start is not over. */
	if (rc == RK_OK)
		rc = rk_reader_read(r, &all, take_entry, &lines, err);
	if (rc == RK_OK) {
		rk_reader_info(r, &info);
		if (next->lost && info.first <= next->last)
			mend(next, info.first, &lines);
		right = (is_of(now, &info, &lines) ||
			 is_of(next, &info, &lines)) &&
			(info.first == first_of(now) ||
			 info.first == first_of(next) ||
			 (next->lost && info.first < first_of(next)));
		if (!right)
			rc = error_set(err, RK_CORRUPT,
				       "a reader sees %" PRIu64 " to %" PRIu64
				       " in %zu bytes",
				       info.first, info.last, lines.len);
		else if (!says_first(r, info.first, &lines, err))
			rc = error_set(err, RK_CORRUPT,
				       "a reader is not told that %" PRIu64
				       " is the first",
				       info.first);
	}
	rk_reader_close(r);
	bytes_close(&lines);
	return rc == RK_OK || (rc == RK_CORRUPT && next->lost);
}
