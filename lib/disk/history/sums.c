/* sums.c - checksums and times of a file of entries, block by block. */

#include "disk/history/sums.h"

#include <assert.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/limits.h"
#include "base/mem.h"

void
sums_close(struct sums *s)
{
	mem_free(s->ends);
	mem_free(s->times);
	*s = (struct sums){};
}

uint64_t
sums_block(uint64_t offset)
{
	return offset - offset % LIMIT_SUMS_BLOCK_BYTES;
}

uint64_t
sums_block_end(uint64_t offset)
{
	return sums_block(offset) + LIMIT_SUMS_BLOCK_BYTES;
}

size_t
sums_blocks(uint64_t bytes)
{
	return (size_t)(bytes / LIMIT_SUMS_BLOCK_BYTES +
			(bytes % LIMIT_SUMS_BLOCK_BYTES > 0));
}

void
sums_add(struct sums *s, const void *data, size_t len)
{
	const uint8_t *p = data;
	uint64_t room;
	size_t part;

	for (; len > 0; p += part, len -= part) {
		room = sums_block_end(s->bytes) - s->bytes;
		part = len < room ? len : (size_t)room;
		s->crc32c = crc32c(s->crc32c, p, part);
		s->bytes += part;
		if (part < room)
			return;
		s->ends = mem_grow(s->ends, &s->cap, s->count + 1,
				   sizeof *s->ends);
		s->ends[s->count++] = s->crc32c;
	}
}

/* The array index of the block that contains `offset`. */
static size_t
position_of(const struct sums *s, uint64_t offset)
{
	return (size_t)(offset / LIMIT_SUMS_BLOCK_BYTES -
			s->begin.offset / LIMIT_SUMS_BLOCK_BYTES);
}

/* The number of blocks described for a file of this size, including a partial
 * last one. */
static size_t
blocks_of(const struct sums *s, uint64_t bytes)
{
	return bytes > s->begin.offset ? position_of(s, bytes - 1) + 1 : 0;
}

/* The number of blocks with times, for a file of this size. */
static size_t
times_of(const struct sums *s, uint64_t bytes)
{
	size_t blocks = blocks_of(s, bytes);

	return s->time_count < blocks ? s->time_count : blocks;
}

void
sums_begin(struct sums *s, const struct beginning *begin)
{
	assert(s->count == 0);
	*s = (struct sums){.begin = *begin,
			   .bytes = begin->offset,
			   .crc32c = begin->crc32c};
}

void
sums_forget(struct sums *s, const struct beginning *begin)
{
	size_t gone = position_of(s, begin->offset);

	assert(begin->offset >= s->begin.offset);
	if (begin->offset >= s->bytes) {
		sums_close(s);
		sums_begin(s, begin);
		return;
	}
	s->begin = *begin;
	if (gone == 0)
		return;
	s->count -= gone;
	memmove(s->ends, s->ends + gone, s->count * sizeof *s->ends);
	if (gone > s->time_count)
		gone = s->time_count;
	s->time_count -= gone;
	if (s->time_count > 0)
		memmove(s->times, s->times + gone,
			s->time_count * sizeof *s->times);
}

void
sums_skip(struct sums *s, uint64_t bytes, uint32_t crc32c)
{
	size_t count = position_of(s, bytes);

	assert(s->bytes == s->begin.offset);
	assert(bytes >= s->bytes);
	*s = (struct sums){.begin = s->begin,
			   .bytes = bytes,
			   .crc32c = crc32c,
			   .ends = mem_alloc(count, sizeof *s->ends),
			   .count = count,
			   .cap = count};
}

void
sums_copy(struct sums *to, const struct sums *from, uint64_t bytes,
	  uint32_t crc32c)
{
	assert(bytes <= from->bytes);
	sums_begin(to, &from->begin);
	sums_skip(to, bytes, crc32c);
	if (to->count > 0)
		memcpy(to->ends, from->ends, to->count * sizeof *to->ends);
	to->time_count = times_of(from, bytes);
	to->time_cap = to->time_count;
	to->times = mem_dup(from->times, to->time_count * sizeof *to->times);
}

void
sums_cut(struct sums *s, uint64_t bytes)
{
	/* The file is longer, so the times of the last block are incomplete. */
	if (bytes > s->bytes)
		bytes = sums_block(s->bytes);
	s->time_count = times_of(s, bytes);
	s->bytes = sums_before(s, bytes, &s->crc32c);
	s->count = position_of(s, s->bytes);
}

uint32_t
sums_at(const struct sums *s, uint64_t end)
{
	size_t blocks = position_of(s, end);

	if (end == s->begin.offset)
		return s->begin.crc32c;
	assert(end > s->begin.offset);
	assert(end % LIMIT_SUMS_BLOCK_BYTES == 0);
	assert(blocks <= s->count);
	return s->ends[blocks - 1];
}

uint64_t
sums_before(const struct sums *s, uint64_t offset, uint32_t *crc32c)
{
	uint64_t from = sums_block(offset);

	if (from < s->begin.offset)
		from = s->begin.offset;
	*crc32c = sums_at(s, from);
	return from;
}

uint32_t
sums_without(uint32_t crc, const void *data, size_t len)
{
	/* A difference repeats with this period in bytes: each byte multiplies
	 * it by x^8, and x^(2^31 - 1) is 1 for this polynomial. */
	const uint64_t period = (UINT64_C(1) << 31) - 1;

	return crc32c_join(crc ^ crc32c(0, data, len), 0,
			   period - len % period);
}

void
sums_patch(struct sums *s, uint64_t end, uint32_t difference)
{
	uint32_t power = crc32c_power(LIMIT_SUMS_BLOCK_BYTES);
	uint64_t at = sums_block_end(end - 1);
	size_t i;

	assert(end > s->begin.offset);
	assert(end <= s->bytes);
	s->crc32c ^= crc32c_join(difference, 0, s->bytes - end);
	difference = crc32c_join(difference, 0, at - end);
	for (i = position_of(s, end - 1); i < s->count; i++) {
		s->ends[i] ^= difference;
		difference = crc32c_shift(difference, power);
	}
}

void
sums_note_times(struct sums *s, uint64_t from, uint64_t to,
		struct sums_times times)
{
	size_t end = blocks_of(s, to);
	size_t i;

	assert(from < to);
	s->times = mem_grow(s->times, &s->time_cap, end, sizeof *s->times);
	while (s->time_count < end)
		s->times[s->time_count++] =
			(struct sums_times){UINT64_MAX, 0}; /* No entry. */
	for (i = position_of(s, from); i < end; i++) {
		if (s->times[i].first_ms > times.first_ms)
			s->times[i].first_ms = times.first_ms;
		if (s->times[i].last_ms < times.last_ms)
			s->times[i].last_ms = times.last_ms;
	}
}

bool
sums_has_times(const struct sums *s)
{
	return s->time_count >= blocks_of(s, s->bytes);
}

uint64_t
sums_find_times(const struct sums *s, uint64_t offset, struct sums_times wanted)
{
	uint64_t begin = sums_block(s->begin.offset);
	size_t i = position_of(s, offset);
	size_t first = i;

	while (i < s->time_count && (s->times[i].last_ms < wanted.first_ms ||
				     s->times[i].first_ms > wanted.last_ms))
		i++;
	return i > first ? begin + i * LIMIT_SUMS_BLOCK_BYTES : offset;
}

uint64_t
sums_find_latest(const struct sums *s, uint64_t offset, uint64_t before_ms)
{
	uint64_t begin = sums_block(s->begin.offset);
	size_t first = position_of(s, offset);
	size_t best = first, i;

	for (i = first; i < s->time_count && s->times[i].last_ms < before_ms;
	     i++) {
		if (s->times[i].last_ms > s->times[best].last_ms)
			best = i;
	}
	return best > first ? begin + best * LIMIT_SUMS_BLOCK_BYTES : offset;
}
