/* merge.c - rebuild lines from copies that are damaged at different places. */

#include "disk/history/merge.h"

#include <string.h>

#include "base/crc32c.h"
#include "base/mem.h"

/* All subsets of this many variants are tried. Each try has a chance of 2^-32
 * to accept wrong bytes, so there must be few. */
#define VARIANTS_MOST 8

/* A line in which one copy differs from the majority. */
struct variant {
	const uint8_t *copy;
	size_t from;
	size_t to;
	uint32_t difference; /* Its effect on the piece's checksum. */
};

struct merge {
	uint8_t *const *copies;
	size_t count;
	size_t len;
	uint8_t *out;
	uint8_t *scratch;
	struct variant variants[VARIANTS_MOST];
	size_t variant_count;
};

/* The byte that most copies have at `at`; NUL if none knows it. */
static uint8_t
vote(const struct merge *m, size_t at)
{
	size_t most = 0, votes, i, k;
	uint8_t best = 0;

	for (i = 0; i + most < m->count; i++) {
		votes = 0;
		for (k = i; k < m->count && m->copies[i][at] != 0; k++)
			votes += m->copies[k][at] == m->copies[i][at];
		if (votes > most) {
			most = votes;
			best = m->copies[i][at];
		}
	}
	return best;
}

/* Overwrite the bytes [from, to) of `text` with those that `copy` knows. */
static void
overlay(uint8_t *text, const uint8_t *copy, size_t from, size_t to)
{
	for (; from < to; from++) {
		if (copy[from] != 0)
			text[from] = copy[from];
	}
}

/* By how much the checksum differs if `copy` counts in [from, to). */
static uint32_t
difference(const struct merge *m, const uint8_t *copy, size_t from, size_t to)
{
	size_t len = to - from;

	if (memcmp(copy + from, m->out + from, len) == 0)
		return 0;
	memcpy(m->scratch + from, m->out + from, len);
	overlay(m->scratch, copy, from, to);
	if (memcmp(m->scratch + from, m->out + from, len) == 0)
		return 0;
	return crc32c_join(crc32c(0, m->scratch + from, len) ^
				   crc32c(0, m->out + from, len),
			   0, m->len - to);
}

/* Where the line at `from` ends: behind a newline that no copy disputes. */
static size_t
line_end(const struct merge *m, size_t from)
{
	size_t i;

	for (; from < m->len; from++) {
		if (m->out[from] != '\n')
			continue;
		for (i = 0; i < m->count; i++) {
			if (m->copies[i][from] != 0 &&
			    m->copies[i][from] != '\n')
				break;
		}
		if (i == m->count)
			return from + 1;
	}
	return m->len;
}

static void
find_variants(struct merge *m)
{
	struct variant v = {};
	size_t i;

	while (v.to < m->len) {
		v.from = v.to;
		v.to = line_end(m, v.from);
		for (i = 0; i < m->count; i++) {
			if (m->variant_count == VARIANTS_MOST)
				return;
			v.copy = m->copies[i];
			v.difference = difference(m, v.copy, v.from, v.to);
			if (v.difference != 0)
				m->variants[m->variant_count++] = v;
		}
	}
}

/* Whether the variants in the bit set `set` are of different lines, and change
 * the checksum by `wanted`. */
static bool
is_solution(const struct merge *m, unsigned set, uint32_t wanted)
{
	size_t end = 0, i;

	for (i = 0; i < m->variant_count; i++) {
		if ((set & 1U << i) == 0)
			continue;
		if (m->variants[i].from < end)
			return false;
		end = m->variants[i].to;
		wanted ^= m->variants[i].difference;
	}
	return wanted == 0;
}

/* Change `out` so that its checksum differs by `wanted`: to all of one copy, or
 * to single lines of several. */
static bool
correct(struct merge *m, uint32_t wanted)
{
	const struct variant *v;
	unsigned set = 1;
	size_t i;

	for (i = 0; i < m->count; i++) {
		if (difference(m, m->copies[i], 0, m->len) == wanted) {
			overlay(m->out, m->copies[i], 0, m->len);
			return true;
		}
	}
	find_variants(m);
	while (set < 1U << m->variant_count && !is_solution(m, set, wanted))
		set++;
	if (set == 1U << m->variant_count)
		return false;
	for (v = m->variants; set != 0; v++, set >>= 1) {
		if ((set & 1) != 0)
			overlay(m->out, v->copy, v->from, v->to);
	}
	return true;
}

bool
merge_copies(const struct piece *piece, uint8_t *const *copies, size_t count,
	     uint8_t *out)
{
	struct merge m = {.copies = copies,
			  .count = count,
			  .len = (size_t)(piece->to - piece->from),
			  .out = out};
	uint32_t wanted;
	bool is_found;
	size_t at;

	for (at = 0; at < m.len; at++)
		out[at] = vote(&m, at);
	if (memchr(out, 0, m.len) != nullptr)
		return false;
	wanted = crc32c(piece->before, out, m.len) ^ piece->crc32c;
	if (wanted == 0)
		return true;
	m.scratch = mem_resize(nullptr, m.len, 1);
	is_found = correct(&m, wanted);
	mem_free(m.scratch);
	return is_found;
}

bool
merge_is_one_bit_off(const struct piece *piece, const uint8_t *text)
{
	size_t len = (size_t)(piece->to - piece->from);
	uint32_t wanted = crc32c(piece->before, text, len) ^ piece->crc32c;
	uint32_t by = 1;
	size_t bit;

	/* What a flipped bit does to the checksum, from the last one back. */
	for (bit = 0; bit < 8 * len; bit++) {
		by = by >> 1 ^ (by & 1) * CRC32C_POLYNOMIAL;
		if (by == wanted)
			return true;
	}
	return false;
}
