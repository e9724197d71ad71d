/* history_read.c - find and read lines of the history. */

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/error.h"
#include "disk/history/history_parts.h"
#include "disk/history/linefile.h"

/* Within a range of this size, lines are counted. */
#define NEAR_BYTES 65536

/* The number of interpolation steps, and the most bytes that one reads. */
#define GUESSES     5
#define GUESS_BYTES 4096

/* ---- binary search ---- */

enum rk_code
history_line_at(const struct history_files *p, uint64_t at, uint64_t *start,
		rk_index *index, struct rk_error *err)
{
	uint64_t begin = p->begin.offset;
	uint64_t end = at;

	/* The line's index field must end before `at`. If it does not, go back
	 * to the previous line. */
	do {
		if (linefile_begin(p, end, start, err))
			return err->code;
		end = *start > begin ? *start - 1 : begin;
	} while (*start > begin && at - *start < LINEFILE_HEAD_BYTES);
	*index = parts_first(p);
	return *start > begin ? linefile_index(p, *start, at, index, err)
			      : RK_OK;
}

enum rk_code
history_line_before(const struct history *h, uint64_t at, uint64_t *start,
		    rk_index *index, struct rk_error *err)
{
	return history_line_at(&h->parts, at, start, index, err);
}

enum rk_code
history_next(const struct history_files *p, uint64_t from, uint64_t end,
	     uint64_t *offset, rk_index *index, struct rk_error *err)
{
	rk_index expected = parts_first(p);

	*index = 0;
	*offset = p->begin.offset;
	if (from > *offset && history_line_at(p, from, offset, &expected, err))
		return err->code;
	for (; *offset < from; expected++)
		if (linefile_next(p, *offset, end, offset, err))
			return err->code;
	if (*offset == end)
		return RK_OK;
	if (linefile_index(p, *offset, end, index, err))
		return err->code;
	/* Without this check, an entry after a corrupt newline would be
	 * skipped. */
	if (*index != expected)
		return error_set(err, RK_CORRUPT,
				 "entry %" PRIu64 " is not at byte %" PRIu64,
				 expected, *offset);
	return RK_OK;
}

enum rk_code
history_seek(const struct history_files *p, uint64_t end, rk_index index,
	     uint64_t *offset, struct rk_error *err)
{
	uint64_t low = p->begin.offset; /* The line begins here or later. */
	uint64_t high = end;
	rk_index at = 0;
	uint64_t middle;

	*offset = end;
	if (low == end)
		return RK_OK;
	if (linefile_index(p, low, end, &at, err))
		return err->code;
	while (high - low > NEAR_BYTES) {
		rk_index found;

		if (linefile_next(p, low + (high - low) / 2, high, &middle,
				  err))
			return err->code;
		if (middle == high) {
			/* There is only one line in this range. */
			high = low + (high - low) / 2;
			continue;
		}
		if (linefile_index(p, middle, end, &found, err))
			return err->code;
		if (found <= index) {
			low = middle;
			at = found;
		} else {
			high = middle;
		}
	}
	*offset = low;
	return linefile_walk(p, end, index, offset, &at, err);
}

/* ---- interpolation search ---- */

/* Whether the line of `mark` starts at its offset. */
static bool
is_at(struct history *h, const struct mark *mark)
{
	rk_index found;

	return mark->offset < history_written(h) &&
	       linefile_index(&h->parts, mark->offset, history_written(h),
			      &found, &h->checked.ignored) == RK_OK &&
	       found == mark->index;
}

/* The line after the first newline in [p, end). Null if there is none, or if
 * its index is not within the range. */
static const uint8_t *
next_line(const uint8_t *p, const uint8_t *end)
{
	const uint8_t *newline = memchr(p, '\n', (size_t)(end - p));

	if (newline == nullptr || end - newline <= LINEFILE_HEAD_BYTES)
		return nullptr;
	return newline + 1;
}

/* Look for `index` where it would be if all lines between `low` and `high` had
 * the same size. If it is not there, narrow the range. False if there are no
 * lines, or if their indexes are corrupt or not consecutive. The bytes may be
 * unverified, because the result is only a hint. The first guess reads only as
 * much as two lines, and so may find none. */
static bool
guess(struct history *h, struct mark *low, struct mark *high, rk_index index,
      bool is_first)
{
	uint64_t end = history_written(h);
	double each = (double)(high->offset - low->offset) /
		      (double)(high->index - low->index);
	uint64_t at = (uint64_t)(each * (double)(index - low->index));
	struct bytes *scratch = &h->checked.scratch;
	const uint8_t *piece, *line;
	rk_index found, number;
	size_t len = GUESS_BYTES, before = GUESS_BYTES / 2;

	if (is_first && each < GUESS_BYTES / 2) {
		before = (size_t)each / 2;
		len = 4 * before;
	}
	at = low->offset + (at > before ? at - before : 0);
	if (at >= end)
		return false;
	if (len > end - at)
		len = (size_t)(end - at);
	piece = checked_view(&h->checked, &h->parts, at, len);
	if (piece == nullptr) {
		if (linefile_peek(&h->parts, bytes_reserve(scratch, len), len,
				  at, &h->checked.ignored))
			return false;
		piece = scratch->data;
	}
	line = piece;
	if (at > low->offset)
		line = next_line(piece, piece + len);
	if (line == nullptr)
		return len < GUESS_BYTES && is_first;
	if (!linefile_parse(line, (size_t)(piece + len - line), &found))
		return false;
	if (found >= index) {
		*high = (struct mark){found, at + (uint64_t)(line - piece)};
		if (found == index)
			*low = *high;
		return true;
	}
	for (; line != nullptr && found <= index; found++) {
		if (!linefile_parse(line, (size_t)(piece + len - line),
				    &number) ||
		    number != found)
			return false;
		*low = (struct mark){found, at + (uint64_t)(line - piece)};
		line = next_line(line, piece + len);
	}
	return true;
}

/* Advance `*low`, a line before `index`, to the line `index`, which is before
 * `high`. This takes one or two short reads if lines have similar sizes. False
 * if it takes more, or if the wrong line is found. */
static bool
interpolate(struct history *h, struct mark *low, struct mark high,
	    rk_index index)
{
	struct mark at = *low;
	int i;

	if (high.index <= index) { /* The end of the last line. */
		*low = high;
		return true;
	}
	for (i = 0; i < GUESSES && at.index < index; i++) {
		if (!guess(h, &at, &high, index, i == 0))
			return false;
	}
	*low = at;
	return at.index == index && is_at(h, &at);
}

/* ---- the marks in memory ---- */

size_t
history_count_marks(const struct history *h, rk_index index)
{
	size_t from = 0;
	size_t to = h->mark_count;
	size_t middle;

	while (from < to) {
		middle = from + (to - from) / 2;
		if (h->marks[middle].index <= index)
			from = middle + 1;
		else
			to = middle;
	}
	return from;
}

/* The known positions around the line `index`, which exists or is the next:
 * `low` is at or before that line, and `high` after it. */
static void
find_around(const struct history *h, rk_index index, struct mark *low,
	    struct mark *high)
{
	const size_t from = history_count_marks(h, index);

	*low = (struct mark){h->first, h->parts.begin.offset};
	if (from > 0)
		*low = h->marks[from - 1];
	if (h->read.index <= index && h->read.index > low->index)
		*low = h->read;
	*high = (struct mark){history_first_held(h), history_written(h)};
	if (from < h->mark_count)
		*high = h->marks[from];
}

/* Search from `mark`, which is at or before the line. */
static enum rk_code
search(const struct history *h, const struct history_files *p, rk_index index,
       struct mark *mark, struct rk_error *err)
{
	struct mark low, high;

	find_around(h, index, &low, &high);
	if (index >= h->after_snapshot.index ||
	    high.offset - low.offset <= 2 * NEAR_BYTES)
		return linefile_walk(p, history_written(h), index,
				     &mark->offset, &mark->index, err);
	mark->index = index;
	return history_seek(p, h->after_snapshot.offset, index, &mark->offset,
			    err);
}

/* Find the start of the line `index`, which exists or is the next to be
 * appended. */
static enum rk_code
locate(struct history *h, rk_index index, struct mark *mark,
       struct rk_error *err)
{
	struct history_files unchecked;
	struct mark low, high;

	find_around(h, index, &low, &high);
	*mark = low;
	if (low.index == index || interpolate(h, mark, high, index))
		return RK_OK;
	/* Corruption elsewhere does not matter, unless it leads to a wrong
	 * offset. */
	*mark = low;
	unchecked = h->parts;
	unchecked.checked = nullptr;
	if (search(h, &unchecked, index, mark, &h->checked.ignored) == RK_OK &&
	    is_at(h, mark))
		return RK_OK;
	*mark = low;
	return search(h, &h->parts, index, mark, err);
}

enum rk_code
history_offset(struct history *h, rk_index index, uint64_t *offset,
	       struct rk_error *err)
{
	struct mark mark;

	/* Flush only if necessary: the disk may be full. */
	if ((index >= history_first_held(h) && history_flush(h, err)) ||
	    locate(h, index, &mark, err))
		return error_wrap(err, "%s", h->path);
	*offset = mark.offset;
	return RK_OK;
}

enum rk_code
history_index_at(const struct history *h, uint64_t offset, rk_index *index,
		 struct rk_error *err)
{
	uint64_t end = history_written(h);
	uint64_t found;

	if (offset <= h->parts.begin.offset) {
		*index = h->first;
		return RK_OK;
	}
	*index = 0;
	if (offset < end &&
	    history_next(&h->parts, offset, end, &found, index, err))
		return error_wrap(err, "%s", h->path);
	if (*index == 0)
		*index = history_first_held(h);
	return RK_OK;
}

/* ---- reading ---- */

/* Read complete lines into `out`, from `at` on, where a line begins: up to
 * `max` bytes, but at least one line. */
static enum rk_code
read_lines(const struct history *h, uint64_t at, size_t max, struct bytes *out,
	   struct rk_error *err)
{
	uint64_t stop = history_written(h);
	uint64_t boundary = sums_block_end(at);
	size_t before = out->len;
	const uint8_t *newline;
	uint64_t end;
	size_t len;

	/* The next block may be damaged. */
	if (boundary > stop)
		boundary = stop;
	len = boundary - at < max ? (size_t)(boundary - at) : max;
	if (linefile_read(&h->parts, bytes_reserve(out, len), len, at, err))
		return err->code;
	newline = memrchr(out->data + before, '\n', len);
	if (newline != nullptr) {
		out->len = (size_t)(newline + 1 - out->data);
		return RK_OK;
	}
	/* The first line is longer than `max`, or spans two blocks. Do not go
	 * back to its start: that would push the next block out of memory. */
	out->len += len;
	at += len;
	if (linefile_next(&h->parts, at, stop, &end, err))
		return err->code;
	if (linefile_read(&h->parts, bytes_reserve(out, (size_t)(end - at)),
			  (size_t)(end - at), at, err))
		return err->code;
	out->len += (size_t)(end - at);
	return RK_OK;
}

/* Of the lines that were appended to `out` after `before`, keep those up to to
 * - 1. */
static void
cut_lines(struct bytes *out, size_t before, rk_index from, rk_index to,
	  rk_index *end)
{
	const uint8_t *p = out->data + before;
	const uint8_t *stop = out->data + out->len;
	const uint8_t *last = memrchr(p, '\n', (size_t)(stop - p) - 1);
	rk_index index;

	/* Usually all lines are wanted, and the last one tells the end
	 * index. */
	last = last == nullptr ? p : last + 1;
	if (linefile_parse(last, (size_t)(stop - last), &index) && index < to) {
		*end = index + 1;
		return;
	}
	for (*end = from; *end < to && p < stop; ++*end)
		p = (const uint8_t *)memchr(p, '\n', (size_t)(stop - p)) + 1;
	out->len = (size_t)(p - out->data);
}

/* Find the entry `from`, if the times of its block are known. */
static bool
locate_timed(struct history *h, rk_index from, struct mark *at)
{
	struct rk_error ignored; /* A later read reports the same error. */

	return from >= h->first && from < history_first_held(h) &&
	       locate(h, from, at, &ignored) == RK_OK &&
	       at->offset >= h->untimed;
}

/* The first entry from `offset` on, which is not before the entry `from` at
 * `at`. */
static rk_index
skip_to(struct history *h, rk_index from, struct mark at, uint64_t offset)
{
	struct rk_error ignored;

	if (offset >= history_written(h))
		return history_first_held(h);
	if (offset == at.offset ||
	    history_next(&h->parts, offset, history_written(h), &at.offset,
			 &at.index, &ignored))
		return from;
	if (at.index == 0)
		return history_first_held(h);
	h->read = at;
	return at.index;
}

rk_index
history_find_times(struct history *h, rk_index from, struct sums_times wanted)
{
	struct mark at;

	if (wanted.first_ms == 0 && wanted.last_ms == UINT64_MAX)
		return from; /* The common case: no time filter. */
	if (!locate_timed(h, from, &at))
		return from;
	return skip_to(h, from, at,
		       sums_find_times(&h->sums, at.offset, wanted));
}

rk_index
history_find_latest(struct history *h, rk_index from, uint64_t before_ms)
{
	struct mark at;

	if (!locate_timed(h, from, &at))
		return from;
	return skip_to(h, from, at,
		       sums_find_latest(&h->sums, at.offset, before_ms));
}

/* Append the lines from `*end` on that are held in memory. */
static void
read_held(const struct history *h, rk_index to, size_t before, size_t max_bytes,
	  struct bytes *out, rk_index *end)
{
	const uint8_t *p = h->held.data, *stop = p + h->held.len, *next;
	rk_index at;

	for (at = h->held_from; at < to && p < stop; at++, p = next) {
		next = (const uint8_t *)memchr(p, '\n', (size_t)(stop - p)) + 1;
		if (at < *end)
			continue;
		if (out->len > before &&
		    out->len - before + (size_t)(next - p) > max_bytes)
			return;
		bytes_append(out, p, (size_t)(next - p));
		*end = at + 1;
	}
}

/* Check that the line found has the expected index. Lines are found by
 * counting, so the index differs if lines were lost. */
static enum rk_code
check_line(const struct bytes *text, size_t at, rk_index expected,
	   struct rk_error *err)
{
	rk_index index;

	if (linefile_parse(text->data + at, text->len - at, &index) &&
	    index == expected)
		return RK_OK;
	return error_set(err, RK_CORRUPT,
			 "entry %" PRIu64 " is not where it should be",
			 expected);
}

/* Estimate the size of `count` lines from the average line length. */
static uint64_t
estimate_bytes(const struct history *h, uint64_t count)
{
	uint64_t all = h->sums.bytes - h->parts.begin.offset;
	uint64_t each = all / (h->last + 1 - h->first) + 1;

	return count < all / each ? (count + count / 8 + 1) * each : all;
}

/* How many bytes to read for the lines from `mark` up to `to` - 1. */
static uint64_t
bytes_to_read(const struct history *h, struct mark mark, rk_index to)
{
	struct slice known = checked_buffered(&h->checked, mark.offset);
	const uint8_t *newline = nullptr;
	struct mark low, high;
	uint64_t bytes;

	/* The search for a line has usually read all of it. */
	if (to == mark.index + 1)
		newline = memchr(known.data, '\n', known.len);
	if (newline != nullptr)
		return (uint64_t)(newline + 1 - known.data);
	bytes = estimate_bytes(h, to - mark.index);
	find_around(h, to - 1, &low, &high);
	return bytes < high.offset - mark.offset ? bytes
						 : high.offset - mark.offset;
}

/* Read the lines that are in the file. */
static enum rk_code
read_written(struct history *h, rk_index from, rk_index to, size_t max_bytes,
	     struct bytes *out, rk_index *end, struct rk_error *err)
{
	size_t before = out->len;
	struct mark mark;
	uint64_t max;

	if (locate(h, from, &mark, err))
		return error_wrap(err, "%s", h->path);
	max = bytes_to_read(h, (struct mark){from, mark.offset}, to);
	if (max > max_bytes)
		max = max_bytes;
	if (read_lines(h, mark.offset, (size_t)max, out, err) ||
	    check_line(out, before, from, err)) {
		out->len = before;
		return error_wrap(err, "%s", h->path);
	}
	cut_lines(out, before, from, to, end);
	h->read = (struct mark){.index = *end,
				.offset = mark.offset + out->len - before};
	return RK_OK;
}

enum rk_code
history_read(struct history *h, rk_index from, rk_index to, size_t max_bytes,
	     struct bytes *out, rk_index *end, struct rk_error *err)
{
	rk_index held = history_first_held(h);
	size_t before = out->len;

	assert(from < to);
	if (from < h->first || from > h->last)
		return error_set(err, RK_ABSENT, "%s: no entry %" PRIu64,
				 h->path, from);
	*end = from;
	if (from < held && read_written(h, from, to < held ? to : held,
					max_bytes, out, end, err))
		return err->code;
	if (*end >= held)
		read_held(h, to, before, max_bytes, out, end);
	return RK_OK;
}

struct slice
history_hot_line(const struct history *h, rk_index index)
{
	return checked_hot_line(&h->checked, index);
}
