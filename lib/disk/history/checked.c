/* checked.c - read a history's files, and verify the checksum on every read. */

#include "disk/history/checked.h"

#include <inttypes.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/limits.h"
#include "base/mem.h"
#include "disk/history/linefile.h"

/* The pieces in a block. Single entries are read often, so a piece is small. */
#define PIECES      1024
#define PIECE_BYTES (LIMIT_SUMS_BLOCK_BYTES / PIECES)

/* The maximum number of cached blocks, at 4 KiB each. */
#define CACHED_BLOCKS_MAX 32768

/* Reads of more bytes than this do not go through c->bytes. */
#define BUFFERED_BYTES 4096

/* A block is hot if it has this many misses within one period. That pays for
 * reading it in full. Lookups that are spread over more blocks than there is
 * room for make none hot. */
#define HOT_MISSES    256
#define PERIOD_MISSES (HOT_MISSES * CHECKED_HOT_BLOCKS)

/* The first `count` pieces are known: `ends` has the checksums of all bytes of
 * the history up to the end of each. */
struct checked_block {
	size_t count;
	struct bytes bytes; /* All of a hot block; else empty. */
	uint64_t period;    /* The period of its last miss. */
	size_t misses;      /* Its misses in `period`. */
	uint32_t ends[PIECES];
};

void
checked_bypass(struct checked *c)
{
	c->window.len = 0;
}

static void
drop_bytes(struct checked *c)
{
	size_t i;

	for (i = 0; i < LEN(c->hot); i++) {
		if (c->hot[i].block != nullptr)
			bytes_close(&c->hot[i].block->bytes);
		mem_free(c->hot[i].starts);
		c->hot[i] = (struct checked_hot){};
	}
	c->next_hot = 0;
	checked_bypass(c);
}

void
checked_reset(struct checked *c)
{
	drop_bytes(c);
	while (c->count > 0)
		mem_free(c->blocks[--c->count]);
	c->known = 0;
}

/* Where the block that contains `offset` is in c->blocks. */
static size_t
position_of(const struct checked *c, uint64_t offset)
{
	return (size_t)((offset - sums_block(c->sums->begin.offset)) /
			LIMIT_SUMS_BLOCK_BYTES);
}

void
checked_forget(struct checked *c, uint64_t offset)
{
	const size_t first = position_of(c, offset);
	size_t i;

	if (first >= c->count) {
		checked_reset(c);
		return;
	}
	drop_bytes(c);
	/* The new first block goes, too: it is verified from a new checksum. */
	for (i = 0; i <= first; i++) {
		c->known -= c->blocks[i] != nullptr;
		mem_free(c->blocks[i]);
		c->blocks[i] = nullptr;
	}
	c->count -= first;
	memmove(c->blocks, c->blocks + first, c->count * sizeof(void *));
}

void
checked_close(struct checked *c)
{
	checked_reset(c);
	mem_free(c->blocks);
	bytes_close(&c->bytes);
	bytes_close(&c->scratch);
}

/* The cached checksums of the block that contains `offset`. */
static struct checked_block *
find_block(struct checked *c, uint64_t offset)
{
	const size_t i = position_of(c, offset);

	if (c->known == CACHED_BLOCKS_MAX)
		checked_reset(c);
	c->blocks = mem_grow(c->blocks, &c->cap, i + 1, sizeof(void *));
	while (c->count <= i)
		c->blocks[c->count++] = nullptr;
	if (c->blocks[i] == nullptr) {
		c->blocks[i] = mem_alloc(1, sizeof *c->blocks[i]);
		c->known++;
	}
	return c->blocks[i];
}

void
checked_append(struct checked *c, struct sums *sums, struct slice lines)
{
	size_t len;

	for (; lines.len > 0; lines.data += len, lines.len -= len) {
		const uint64_t at = sums->bytes;
		struct checked_block *b;

		len = PIECE_BYTES - (size_t)(at % PIECE_BYTES);
		if (len > lines.len) {
			sums_add(sums, lines.data, lines.len);
			return;
		}
		sums_add(sums, lines.data, len);
		b = find_block(c, at);
		/* Only if all earlier pieces of the block are known. */
		if (b->count == (at - sums_block(at)) / PIECE_BYTES)
			b->ends[b->count++] = sums->crc32c;
	}
}

/* Find the smallest range of pieces that contains the bytes [offset, to) of a
 * block and has a known checksum. */
static struct piece
find_range(const struct checked *c, const struct checked_block *b,
	   uint64_t offset, uint64_t to)
{
	uint64_t start = sums_block(offset);
	size_t first = (size_t)(offset - start) / PIECE_BYTES;
	size_t last = (size_t)(to - 1 - start) / PIECE_BYTES;
	struct piece r;

	/* The end of a known piece may not be written yet. */
	if (last < b->count && start + (last + 1) * PIECE_BYTES <= c->end) {
		r.to = start + (last + 1) * PIECE_BYTES;
		r.crc32c = b->ends[last];
	} else if (sums_block_end(offset) <= c->end) {
		r.to = sums_block_end(offset);
		r.crc32c = sums_at(c->sums, r.to);
	} else {
		r.to = c->end;
		r.crc32c = c->crc32c;
	}
	if (first > b->count)
		first = b->count;
	r.from = start + first * PIECE_BYTES;
	if (first == 0 || r.from <= c->sums->begin.offset)
		r.from = sums_before(c->sums, offset, &r.before);
	else
		r.before = b->ends[first - 1];
	return r;
}

static enum rk_code
damaged(const struct piece *r, struct rk_error *err)
{
	return error_set(err, RK_CORRUPT,
			 "damaged between bytes %" PRIu64 " and %" PRIu64,
			 r->from, r->to);
}

/* Verify `data`, the bytes of these pieces, and cache their checksums. */
static enum rk_code
verify(struct checked_block *b, const struct piece *r, const uint8_t *data,
       struct rk_error *err)
{
	uint64_t start = sums_block(r->from);
	uint32_t crc = r->before;
	uint64_t at, next;
	size_t i;

	for (at = r->from; at < r->to; at = next) {
		i = (size_t)(at - start) / PIECE_BYTES;
		next = start + (i + 1) * PIECE_BYTES;
		if (next > r->to)
			next = r->to;
		crc = crc32c(crc, data + (at - r->from), (size_t)(next - at));
		/* It counts only if the whole range is correct. */
		if (i >= b->count)
			b->ends[i] = crc;
	}
	if (crc != r->crc32c)
		return damaged(r, err);
	/* The last piece may be incomplete. */
	i = (size_t)(r->to - start) / PIECE_BYTES;
	if (b->count < i)
		b->count = i;
	return RK_OK;
}

bool
checked_learn(struct checked *c, const struct piece *r, const uint8_t *data)
{
	return verify(find_block(c, r->from), r, data, &c->ignored) == RK_OK;
}

/* Read and verify these pieces, and make them the window. */
static enum rk_code
load(struct checked *c, const struct history_files *p, struct checked_block *b,
     const struct piece *r, struct rk_error *err)
{
	const size_t len = (size_t)(r->to - r->from);

	c->bytes.len = c->window.len = 0;
	c->from = r->from;
	if (linefile_peek(p, bytes_reserve(&c->bytes, len), len, r->from,
			  err) ||
	    verify(b, r, c->bytes.data, err))
		return err->code;
	c->bytes.len = len;
	c->window = (struct slice){c->bytes.data, len};
	return RK_OK;
}

/* Read pieces with known checksums directly into the caller's buffer: copying
 * many bytes takes longer than verifying them. */
static enum rk_code
read_known(struct checked *c, const struct history_files *p,
	   const struct piece *r, uint8_t *data, size_t len, uint64_t offset,
	   struct rk_error *err)
{
	size_t head = (size_t)(offset - r->from);
	size_t tail = (size_t)(r->to - offset) - len;
	uint8_t *edge = bytes_reserve(&c->scratch, PIECE_BYTES);
	uint32_t crc = r->before;

	if (linefile_peek(p, edge, head, r->from, err))
		return err->code;
	crc = crc32c(crc, edge, head);
	if (linefile_peek(p, data, len, offset, err))
		return err->code;
	crc = crc32c(crc, data, len);
	if (linefile_peek(p, edge, tail, offset + len, err))
		return err->code;
	return crc32c(crc, edge, tail) == r->crc32c ? RK_OK : damaged(r, err);
}

/* Whether the checksums of all pieces with these bytes of a block are known. */
static bool
is_known(const struct checked_block *b, uint64_t offset, size_t len)
{
	return (offset + len - 1 - sums_block(offset)) / PIECE_BYTES < b->count;
}

static bool
is_buffered(const struct checked *c, uint64_t offset, size_t len)
{
	return offset >= c->from && offset + len <= c->from + c->window.len;
}

/* Read as many of these bytes as lie in one block, or in the window, and set
 * `*len` to their number. */
static enum rk_code
read_some(struct checked *c, const struct history_files *p, uint8_t *data,
	  size_t *len, uint64_t offset, struct rk_error *err)
{
	uint64_t boundary = sums_block_end(offset);
	struct checked_block *b;
	struct piece r;

	if (!is_buffered(c, offset, 1)) {
		if (*len > boundary - offset)
			*len = (size_t)(boundary - offset);
		b = find_block(c, offset);
		r = find_range(c, b, offset, offset + *len);
		if (*len > BUFFERED_BYTES && is_known(b, offset, *len))
			return read_known(c, p, &r, data, *len, offset, err);
		if (load(c, p, b, &r, err))
			return err->code;
	}
	if (*len > c->from + c->window.len - offset)
		*len = (size_t)(c->from + c->window.len - offset);
	memcpy(data, c->window.data + (offset - c->from), *len);
	return RK_OK;
}

struct slice
checked_buffered(const struct checked *c, uint64_t offset)
{
	if (!is_buffered(c, offset, 1))
		return (struct slice){(const uint8_t *)"", 0};
	return (struct slice){c->window.data + (offset - c->from),
			      (size_t)(c->from + c->window.len - offset)};
}

/* Make the table of lines. It ends at a line that has not the next index. */
static void
list_lines(struct checked_hot *hot)
{
	const struct bytes *text = &hot->block->bytes;
	const uint8_t *p = text->data, *end = p + text->len;
	size_t cap = 0, count = 0;
	rk_index index;

	while ((p = memchr(p, '\n', (size_t)(end - p))) != nullptr) {
		hot->starts = mem_grow(hot->starts, &cap, count + 1,
				       sizeof *hot->starts);
		hot->starts[count] = (uint32_t)(++p - text->data);
		hot->count = count;
		if (!linefile_parse(p, (size_t)(end - p), &index))
			break;
		if (count == 0)
			hot->first = index;
		if (index != hot->first + count++)
			break;
	}
}

/* Keep the block that begins at `start` in memory, in place of the oldest one.
 * Only if it is complete and intact. */
static void
make_hot(struct checked *c, const struct history_files *p,
	 struct checked_block *b, uint64_t start)
{
	struct checked_hot *slot = &c->hot[c->next_hot];
	const uint64_t end = sums_block_end(start);
	struct piece r;

	if (start < c->sums->begin.offset || end > c->end)
		return;
	r = find_range(c, b, start, end);
	if (load(c, p, b, &r, &c->ignored))
		return;
	bytes_take(&b->bytes, &c->bytes);
	if (slot->block != nullptr)
		bytes_take(&c->bytes, &slot->block->bytes);
	mem_free(slot->starts);
	*slot = (struct checked_hot){.block = b};
	list_lines(slot);
	c->next_hot = (c->next_hot + 1) % LEN(c->hot);
}

/* Count a miss in this block. True if that makes it hot. */
static bool
count_miss(struct checked *c, struct checked_block *b)
{
	const uint64_t period = c->misses++ / PERIOD_MISSES;

	if (b->period != period)
		b->misses = 0;
	b->period = period;
	return ++b->misses == HOT_MISSES;
}

/* Set the window to these bytes, or more; false as for checked_view(). */
static bool
move_window(struct checked *c, const struct history_files *p, uint64_t offset,
	    size_t len)
{
	struct checked_block *b = find_block(c, offset);
	struct piece r;

	if (sums_block_end(offset) < offset + len || !is_known(b, offset, len))
		return false;
	if (b->bytes.len == 0 && count_miss(c, b))
		make_hot(c, p, b, sums_block(offset));
	if (b->bytes.len == 0) {
		r = find_range(c, b, offset, offset + len);
		return load(c, p, b, &r, &c->ignored) == RK_OK;
	}
	c->from = sums_block(offset);
	c->window = (struct slice){b->bytes.data, b->bytes.len};
	return true;
}

const uint8_t *
checked_view(struct checked *c, const struct history_files *p, uint64_t offset,
	     size_t len)
{
	if (!is_buffered(c, offset, len) && !move_window(c, p, offset, len))
		return nullptr;
	return c->window.data + (offset - c->from);
}

struct slice
checked_hot_line(const struct checked *c, rk_index index)
{
	const struct checked_hot *hot = c->hot, *end = hot + LEN(c->hot);
	const uint32_t *start;

	for (; hot < end && hot->block != nullptr; hot++) {
		if (index - hot->first >= hot->count)
			continue;
		start = &hot->starts[index - hot->first];
		return (struct slice){hot->block->bytes.data + start[0],
				      start[1] - start[0]};
	}
	return (struct slice){nullptr, 0};
}

enum rk_code
checked_read(struct checked *c, const struct history_files *p, void *data,
	     size_t len, uint64_t offset, struct rk_error *err)
{
	uint8_t *out = data;
	size_t part;

	if (offset < c->sums->begin.offset || offset > c->end ||
	    len > c->end - offset)
		return error_set(err, RK_CORRUPT,
				 "bytes %" PRIu64 " to %" PRIu64
				 " are out of range",
				 offset, offset + len);
	for (; len > 0; len -= part, offset += part, out += part) {
		part = len;
		if (read_some(c, p, out, &part, offset, err)) {
			c->is_damaged = true;
			c->damaged = offset;
			/* Read errors count as corruption, too. */
			return err->code = RK_CORRUPT;
		}
	}
	return RK_OK;
}
