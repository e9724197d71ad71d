/* history_blocks.c - checksums and times of the history, block by block. */

#include <string.h>

#include "base/error.h"
#include "machine/history_parts.h"
#include "machine/linefile.h"

void
history_note_times(struct history *h, uint64_t from, struct sums_times times)
{
	sums_note_times(&h->sums, from, h->sums.bytes, times);
}

uint64_t
history_to_read(const struct history *h)
{
	uint64_t end = h->untimed > 0 ? h->untimed : h->sums.unread;

	return h->sound < end ? end : 0;
}

uint64_t
history_read_to(const struct history *h)
{
	return h->sound;
}

bool
history_has_times(const struct history *h)
{
	return h->untimed == 0;
}

bool
history_is_unread(const struct history *h)
{
	return h->sound < h->sums.unread;
}

uint64_t
history_sound(const struct history *h, uint32_t *crc32c)
{
	bool is_unread = history_is_unread(h);

	*crc32c = is_unread ? sums_at(&h->sums, h->sound) : h->sums.crc32c;
	return is_unread ? h->sound : h->sums.bytes;
}

void
history_note_read(struct history *h, const struct piece *piece,
		  struct sums_times times)
{
	if (h->sound < piece->from || h->sound >= piece->to)
		return;
	h->sound = piece->to;
	if (h->untimed > 0)
		sums_note_times(&h->sums, piece->from, piece->to, times);
	if (h->sound >= h->untimed)
		h->untimed = 0;
}

void
history_doubt_times(struct history *h, const struct piece *piece)
{
	if (h->untimed > 0)
		sums_note_times(
			&h->sums,
			piece->from - (piece->from > h->parts.begin.offset),
			piece->to + (piece->to < h->sums.bytes), SUMS_ANY_TIME);
}

void
history_sums(const struct history *h, uint64_t bytes, uint32_t crc32c,
	     struct sums *sums)
{
	sums_copy(sums, &h->sums, bytes, crc32c);
	if (h->untimed > 0)
		sums->time_count = 0;
}

struct piece
history_piece(const struct history *h, uint64_t offset)
{
	struct piece p = {.to = h->checked.end, .crc32c = h->checked.crc32c};

	p.from = sums_before(&h->sums, offset, &p.before);
	if (sums_block_end(offset) <= p.to) {
		p.to = sums_block_end(offset);
		p.crc32c = sums_at(&h->sums, p.to);
	}
	return p;
}

bool
history_is_damaged(const struct history *h, uint64_t *offset)
{
	*offset = h->checked.damaged;
	return h->checked.is_damaged;
}

void
history_look_again(struct history *h)
{
	h->checked.is_damaged = false;
}

void
history_note_damage(struct history *h, uint64_t offset)
{
	h->checked.is_damaged = true;
	h->checked.damaged = offset;
}

void
history_correct_beginning(struct history *h, uint32_t crc32c)
{
	h->sums.begin.crc32c = h->parts.begin.crc32c = crc32c;
	checked_reset(&h->checked);
}

void
history_salvage(const struct history *h, uint64_t from, uint64_t to,
		struct bytes *out)
{
	uint8_t *data = bytes_reserve(out, (size_t)(to - from));
	uint64_t end = h->checked.end, at = from > end ? from : end;

	out->len = (size_t)(to - from);
	memset(data, 0, out->len);
	if (from < end)
		parts_salvage(&h->parts, data,
			      (size_t)((to < end ? to : end) - from), from);
	if (to > h->sums.bytes)
		to = h->sums.bytes;
	if (at < to)
		memcpy(data + (at - from), h->held.data + (at - end),
		       (size_t)(to - at));
}

enum rk_code
history_line_before(const struct history *h, uint64_t at, uint64_t *start,
		    rk_index *index, struct rk_error *err)
{
	return history_line_at(&h->parts, at, start, index, err);
}

enum rk_code
history_check(struct history *h, uint64_t from, uint64_t to,
	      struct rk_error *err)
{
	struct sums ignored = {.bytes = from};
	enum rk_code rc;

	if (from < h->parts.begin.offset)
		ignored.bytes = h->parts.begin.offset;
	if (to > h->checked.end)
		to = h->checked.end;
	/* The caller asks about the disk, not about what is kept in memory. */
	h->checked.bytes.len = 0;
	rc = linefile_sum(&h->parts, &ignored, to, err);
	sums_close(&ignored);
	return rc ? error_wrap(err, "%s", h->path) : RK_OK;
}
