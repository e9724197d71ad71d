/* history_forget.c - remove entries from the history: forget a prefix, which
 * requires several files, or erase the data of individual entries. */

#include <assert.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/mem.h"
#include "disk/history/history_parts.h"
#include "disk/history/linefile.h"

/* A new file is started only once the last one has this fraction of all bytes.
 * So there are few files, and each is small relative to the history. */
#define PART_FRACTION 8

/* ---- forgetting ---- */

/* Compute the beginning at a line that is buffered in memory. Do not flush it:
 * the disk may be full, and forgetting frees space. */
static void
find_held(const struct history *h, struct beginning *b)
{
	const uint8_t *begin = h->held.data, *end = begin + h->held.len;
	const uint8_t *p = begin;
	rk_index at;

	for (at = h->held_from; at < b->index; at++)
		p = (const uint8_t *)memchr(p, '\n', (size_t)(end - p)) + 1;
	b->offset = h->checked.end + (uint64_t)(p - begin);
	b->crc32c = crc32c(h->checked.crc32c, begin, (size_t)(p - begin));
}

enum rk_code
history_find_beginning(struct history *h, rk_index index, struct beginning *b,
		       struct rk_error *err)
{
	uint64_t from;

	*b = h->parts.begin;
	if (index < h->first || index > h->last)
		return error_set(err, RK_ABSENT, "there is no entry %" PRIu64,
				 index);
	if (index == h->first)
		return RK_OK;
	b->index = index;
	if (index >= history_first_held(h)) {
		find_held(h, b);
		return RK_OK;
	}
	if (history_offset(h, index, &b->offset, err))
		return err->code;
	from = sums_before(&h->sums, b->offset, &b->crc32c);
	if (linefile_crc(&h->parts, from, b->offset, &b->crc32c, err))
		return error_wrap(err, "%s", h->path);
	return RK_OK;
}

/* For a partly corrupt block: whether the checksum in `remote` matches the
 * bytes before its offset, or is consistent with the rest of the block. */
static bool
is_consistent(const struct history *h, const struct beginning *remote)
{
	struct history_files unchecked = h->parts;
	uint32_t after = remote->crc32c;
	uint64_t at = remote->offset;
	struct rk_error ignored;
	struct piece p;

	if (at < h->parts.begin.offset || at >= h->checked.end)
		return false;
	p = history_piece(h, at);
	unchecked.checked = nullptr;
	return (linefile_crc(&unchecked, p.from, at, &p.before, &ignored) ==
			RK_OK &&
		p.before == remote->crc32c) ||
	       (linefile_crc(&unchecked, at, p.to, &after, &ignored) == RK_OK &&
		after == p.crc32c);
}

enum rk_code
history_confirm_beginning(struct history *h, const struct beginning *remote,
			  struct beginning *b, struct rk_error *err)
{
	enum rk_code rc = history_find_beginning(h, remote->index, b, err);

	if (rc != RK_CORRUPT || !is_consistent(h, remote))
		return rc;
	*b = *remote;
	return RK_OK;
}

/* Drop the marks before the beginning. */
static void
forget_marks(struct history *h)
{
	size_t dropped = 0;

	while (dropped < h->mark_count && h->marks[dropped].index < h->first)
		dropped++;
	h->mark_count -= dropped;
	if (h->mark_count > 0)
		memmove(h->marks, h->marks + dropped,
			h->mark_count * sizeof *h->marks);
	if (h->read.index < h->first)
		h->read = (struct mark){};
}

void
history_forget(struct history *h, const struct beginning *b)
{
	if (b->index <= h->first)
		return;
	assert(b->index <= h->last);
	parts_forget(&h->parts, b);
	checked_forget(&h->checked, b->offset);
	sums_forget(&h->sums, b);
	h->first = b->index;
	forget_marks(h);
	tally_forget(&h->tally, h->first);
	if (h->verified < b->offset)
		h->verified = b->offset;
	/* Nothing is left of the history that was found at startup. */
	if (h->after_snapshot.offset <= b->offset)
		h->untimed = 0;
}

const struct beginning *
history_beginning(const struct history *h)
{
	return &h->parts.begin;
}

void
history_split(struct history *h, const char *path)
{
	mem_free(h->path);
	h->path = mem_strdup(path);
	h->is_split = true;
}

bool
history_is_split(const struct history *h)
{
	return h->is_split;
}

/* Whether the last file is longer than the history's `bytes` in it. The excess
 * belongs to a received snapshot, which depends on it. */
static bool
is_ahead(const struct history *h, uint64_t bytes)
{
	struct stat st;

	return fstat(parts_last(&h->parts)->fd, &st) < 0 ||
	       (uint64_t)st.st_size > bytes;
}

bool
history_wants_part(const struct history *h, uint64_t min_bytes, rk_index *index,
		   uint64_t *offset)
{
	uint64_t all = history_written(h) - h->parts.begin.offset;
	uint64_t last = history_written(h) - parts_last(&h->parts)->from;

	*index = history_first_held(h);
	*offset = history_written(h);
	return h->is_split && last >= min_bytes &&
	       last >= all / PART_FRACTION && !is_ahead(h, last);
}

void
history_add_part(struct history *h, int fd)
{
	parts_add(&h->parts, fd, history_written(h));
}

/* ---- erasing ---- */

/* The XOR of the checksums of two versions of `len` bytes. */
static uint32_t
difference(const uint8_t *old, const uint8_t *new, size_t len)
{
	return crc32c(0, old, len) ^ crc32c(0, new, len);
}

/* The bytes at `offset` have changed from `old` to `new`. The checksums must be
 * updated one block at a time. */
static void
adapt_sums(struct history *h, const uint8_t *old, const uint8_t *new,
	   size_t len, uint64_t offset)
{
	uint64_t avail;
	size_t part;

	for (; len > 0; len -= part, offset += part, old += part, new += part) {
		avail = sums_block_end(offset) - offset;
		part = len < avail ? len : (size_t)avail;
		sums_patch(&h->sums, offset + part, difference(old, new, part));
	}
}

/* Read the line up to the end of the data. `*is_verified` tells whether its
 * checksum was correct. */
static enum rk_code
read_line(const struct history *h, const struct erased *e, uint8_t *line,
	  size_t len, bool *is_verified, struct rk_error *err)
{
	enum rk_code rc = linefile_read(&h->parts, line, len, e->offset, err);
	rk_index index;

	*is_verified = !rc;
	if (rc == RK_CORRUPT) {
		memset(line, 0, len);
		parts_salvage(&h->parts, line, len, e->offset);
		return RK_OK;
	}
	if (!rc && (!linefile_parse(line, len, &index) || index != e->index))
		return error_set(err, RK_CORRUPT, "no entry %llu at byte %llu",
				 (unsigned long long)e->index,
				 (unsigned long long)e->offset);
	return rc;
}

/* Erase the data in the line `old`; `new` is a copy of it. */
static enum rk_code
erase(struct history *h, const struct erased *e, const uint8_t *old,
      uint8_t *new, bool is_verified, struct rk_error *err)
{
	size_t len = e->data + e->len, at, run;
	uint64_t avail;
	/* A line never spans files. */
	const struct part *part = parts_find(&h->parts, e->offset, &avail);

	erased_apply(e, new);
	if (memcmp(new, old, len) == 0)
		return RK_OK;
	/* Corruption within the data is erased with them, and `e` has the
	 * correct difference of the checksums. */
	is_verified |= difference(old, new, len) == e->crc32c;
	if (!is_verified && sums_block_end(e->offset) < erased_end(e))
		return error_set(err, RK_CORRUPT,
				 "entry %llu is damaged, and cannot be erased",
				 (unsigned long long)e->index);
	/* Bytes that could not be read may still be intact: skip them. */
	for (at = 0; at < len; at += run + 1) {
		run = strnlen((const char *)new + at, len - at);
		if (linefile_write(part->fd, (struct slice){new + at, run},
				   e->offset - part->from + at, err))
			return err->code;
	}
	if (is_verified)
		adapt_sums(h, old, new, len, e->offset);
	else
		sums_patch(&h->sums, erased_end(e), e->crc32c);
	history_note_written(h);
	checked_reset(&h->checked);
	return RK_OK;
}

/* Bring the line into the files. */
static enum rk_code
flush_line(struct history *h, const struct erased *e, struct rk_error *err)
{
	if (history_flush(h, err))
		return err->code;
	if (erased_end(e) > h->sums.bytes)
		return error_set(err, RK_CORRUPT, "%s: ends before erased data",
				 h->path);
	return RK_OK;
}

enum rk_code
history_measure(struct history *h, struct erased *e, struct rk_error *err)
{
	const size_t len = e->data + e->len;
	enum rk_code rc;
	uint8_t *line;

	if (flush_line(h, e, err))
		return err->code;
	line = mem_resize(nullptr, len, 1);
	rc = linefile_read(&h->parts, line, len, e->offset, err);
	if (!rc)
		erased_measure(e, line);
	mem_free(line);
	return rc ? error_wrap(err, "%s", h->path) : RK_OK;
}

enum rk_code
history_erase(struct history *h, const struct erased *e, struct rk_error *err)
{
	size_t len = e->data + e->len;
	enum rk_code rc;
	uint8_t *old;
	uint8_t *new;
	bool is_verified;

	if (e->index < h->first || e->index > h->last)
		return RK_OK;
	assert(e->has_crc32c);
	if (flush_line(h, e, err))
		return err->code;
	tally_erase(&h->tally, e->index);
	bytes_close(&h->partial); /* It may be of this line. */
	old = mem_resize(nullptr, len, 1);
	rc = read_line(h, e, old, len, &is_verified, err);
	new = mem_dup(old, len);
	if (!rc)
		rc = erase(h, e, old, new, is_verified, err);
	mem_free(old);
	mem_free(new);
	return rc ? error_wrap(err, "%s", h->path) : RK_OK;
}
