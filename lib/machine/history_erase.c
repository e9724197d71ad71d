/* history_erase.c - erase the data of single entries. */

#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/mem.h"
#include "machine/history_parts.h"
#include "machine/linefile.h"

static enum rk_code
write_back(const struct history *h, struct slice text, uint64_t offset,
	   struct rk_error *err)
{
	uint64_t room;
	const struct part *part = parts_find(&h->parts, offset, &room);

	/* A line is in one file. */
	return linefile_write(part->fd, text, offset - part->from, err);
}

/* By how much the checksum differs if `len` bytes are others. */
static uint32_t
difference(const uint8_t *was, const uint8_t *is, size_t len)
{
	return crc32c(0, was, len) ^ crc32c(0, is, len);
}

/* The bytes `was` at `offset` are `is` by now. A difference may only be told
 * for one block at a time. */
static void
adapt_sums(struct history *h, const uint8_t *was, const uint8_t *is, size_t len,
	   uint64_t offset)
{
	uint64_t room;
	size_t part;

	for (; len > 0; len -= part, offset += part, was += part, is += part) {
		room = sums_block_end(offset) - offset;
		part = len < room ? len : (size_t)room;
		sums_differ(&h->sums, offset + part, difference(was, is, part));
	}
}

/* Read the line up to the end of the data. `*is_sure`: it is as it was
 * written. */
static enum rk_code
read_line(const struct history *h, const struct erased *e, uint8_t *line,
	  size_t len, bool *is_sure, struct rk_error *err)
{
	enum rk_code rc = linefile_read(&h->parts, line, len, e->offset, err);
	rk_index index;

	*is_sure = rc == RK_OK;
	if (rc == RK_CORRUPT) {
		memset(line, 0, len);
		parts_salvage(&h->parts, line, len, e->offset);
		return RK_OK;
	}
	if (rc == RK_OK &&
	    (!linefile_parse(line, len, &index) || index != e->index))
		return error_set(err, RK_CORRUPT, "no entry %llu at byte %llu",
				 (unsigned long long)e->index,
				 (unsigned long long)e->offset);
	return rc;
}

/* Erase what is in `was`; `is` is a copy of that. */
static enum rk_code
erase(struct history *h, const struct erased *e, const uint8_t *was,
      uint8_t *is, bool is_sure, struct rk_error *err)
{
	size_t len = e->data + e->len;

	erased_apply(e, is);
	if (memcmp(is, was, len) == 0)
		return RK_OK;
	/* Damage to the data themselves goes with them, and the member that
	 * described them knows the difference. */
	is_sure |= difference(was, is, len) == e->crc32c;
	if (!is_sure && sums_block_end(e->offset) < erased_end(e))
		return error_set(err, RK_CORRUPT,
				 "entry %llu is damaged, and cannot be erased",
				 (unsigned long long)e->index);
	if (write_back(h, (struct slice){is, len}, e->offset, err))
		return err->code;
	if (is_sure)
		adapt_sums(h, was, is, len, e->offset);
	else
		sums_differ(&h->sums, erased_end(e), e->crc32c);
	history_note_written(h);
	checked_reset(&h->checked);
	return RK_OK;
}

enum rk_code
history_erase(struct history *h, const struct erased *e, struct rk_error *err)
{
	size_t len = e->data + e->len;
	enum rk_code rc;
	uint8_t *was;
	uint8_t *is;
	bool is_sure;

	if (e->index < h->first || e->index > h->last)
		return RK_OK;
	if (history_flush(h, err))
		return err->code;
	if (erased_end(e) > h->sums.bytes)
		return error_set(err, RK_CORRUPT, "%s: ends before erased data",
				 h->path);
	was = mem_resize(NULL, len, 1);
	rc = read_line(h, e, was, len, &is_sure, err);
	is = mem_dup(was, len);
	if (rc == RK_OK)
		rc = erase(h, e, was, is, is_sure, err);
	mem_free(was);
	mem_free(is);
	return rc ? error_wrap(err, "%s", h->path) : RK_OK;
}
