/* linefile.c - read and write files of canonical lines, and find lines in
 * them. */

#include "disk/history/linefile.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/limits.h"
#include "disk/history/checked.h"
#include "entry/line.h"

/* How often a page must fail to be read before it is given up. */
#define UNREADABLE_TRIES 8

/* To find the end of a line, read pieces of this size. */
#define PIECE 16384

/* The size of the reads that checksum a block. */
#define SUM_PIECE 65536

/* A line's time follows two numbers and a type, within this many bytes. */
#define TIME_BYTES 128

#define HEAD_BYTES (sizeof LINE_BEGIN - 1)
/* Enough for an index with as many digits as LIMIT_NUMBER, and one more
 * byte. */
#define HEAD_DIGITS_BYTES (HEAD_BYTES + 17)

static enum rk_code
no_line(struct rk_error *err, uint64_t offset)
{
	return error_set(err, RK_CORRUPT, "no entry starts at byte %" PRIu64,
			 offset);
}

enum rk_code
linefile_peek(const struct history_files *p, void *data, size_t len,
	      uint64_t offset, struct rk_error *err)
{
	const struct part *part;
	uint8_t *to = data;
	uint64_t avail;
	ssize_t got;

	while (len > 0) {
		part = parts_find(p, offset, &avail);
		got = pread(part->fd, to, len < avail ? len : (size_t)avail,
			    (off_t)(offset - part->from));
		if (got < 0 && errno == EINTR)
			continue;
		if (got < 0)
			return error_set(err, RK_FAILED, "read: %s",
					 strerror(errno));
		if (got == 0)
			return error_set(err, RK_CORRUPT,
					 "ends at byte %" PRIu64
					 ", %zu bytes too early",
					 offset, len);
		to += got;
		len -= (size_t)got;
		offset += (uint64_t)got;
	}
	return RK_OK;
}

enum rk_code
linefile_read(const struct history_files *p, void *data, size_t len,
	      uint64_t offset, struct rk_error *err)
{
	return p->checked != nullptr
		       ? checked_read(p->checked, p, data, len, offset, err)
		       : linefile_peek(p, data, len, offset, err);
}

enum rk_code
linefile_sum(const struct history_files *p, struct sums *sums, uint64_t end,
	     struct rk_error *err)
{
	uint8_t piece[SUM_PIECE];
	uint64_t left;
	size_t len;

	while (sums->bytes < end) {
		left = end - sums->bytes;
		len = left < sizeof piece ? (size_t)left : sizeof piece;
		if (linefile_read(p, piece, len, sums->bytes, err))
			return err->code;
		sums_add(sums, piece, len);
	}
	return RK_OK;
}

enum rk_code
linefile_crc(const struct history_files *p, uint64_t from, uint64_t to,
	     uint32_t *crc, struct rk_error *err)
{
	struct sums sums = {.bytes = from, .crc32c = *crc};
	enum rk_code rc = linefile_sum(p, &sums, to, err);

	*crc = sums.crc32c;
	sums_close(&sums);
	return rc;
}

enum rk_code
linefile_times(const struct history_files *p, uint64_t from, uint64_t end,
	       uint64_t bytes, struct sums_times *found, struct rk_error *err)
{
	struct sums_times times = {UINT64_MAX, 0};
	const uint8_t *newline;
	uint8_t piece[SUM_PIECE];
	uint64_t offset = from;
	uint64_t time_ms;
	size_t len = 0;
	size_t at = 0;

	if (from > p->begin.offset &&
	    linefile_next(p, from - 1, bytes, &offset, err))
		return err->code;
	while (offset + at < end) {
		/* The start of the line, up to its time, must be in the
		 * buffer. */
		if (at + TIME_BYTES > len && offset + len < bytes) {
			offset += at;
			at = 0;
			len = bytes - offset < sizeof piece
				      ? (size_t)(bytes - offset)
				      : sizeof piece;
			if (linefile_read(p, piece, len, offset, err))
				return err->code;
		}
		if (!line_find_time(piece + at,
				    len - at < TIME_BYTES ? len - at
							  : TIME_BYTES,
				    &time_ms))
			return no_line(err, offset + at);
		if (times.first_ms > time_ms)
			times.first_ms = time_ms;
		if (times.last_ms < time_ms)
			times.last_ms = time_ms;
		newline = memchr(piece + at, '\n', len - at);
		if (newline != nullptr) {
			at = (size_t)(newline - piece) + 1;
			continue;
		}
		if (linefile_next(p, offset + len, bytes, &offset, err))
			return err->code;
		at = len = 0;
	}
	*found = times;
	return RK_OK;
}

/* A disk or its path may fail for a moment, so one failure proves little. */
static bool
is_unreadable(int fd, off_t at)
{
	uint8_t page[PARTS_PAGE_BYTES];
	unsigned i;

	for (i = 0; i < UNREADABLE_TRIES; i++) {
		if (pread(fd, page, sizeof page, at) >= 0 || errno != EIO)
			return false;
	}
	return true;
}

bool
linefile_clear_page(int fd, uint64_t offset)
{
	uint8_t page[PARTS_PAGE_BYTES];
	off_t at = (off_t)(offset - offset % sizeof page);
	size_t len = sizeof page;
	int error = errno;
	bool is_cleared = false;
	struct stat st;

	if (error == EIO && is_unreadable(fd, at) && fstat(fd, &st) == 0 &&
	    st.st_size > at) {
		if (st.st_size - at < (off_t)len)
			len = (size_t)(st.st_size - at);
		memset(page, 0, len);
		is_cleared = pwrite(fd, page, len, at) == (ssize_t)len;
	}
	errno = error;
	return is_cleared;
}

enum rk_code
linefile_write(int fd, struct slice data, uint64_t offset, struct rk_error *err)
{
	uint64_t cleared = UINT64_MAX;
	ssize_t put;

	while (data.len > 0) {
		put = pwrite(fd, data.data, data.len, (off_t)offset);
		if (put < 0 && errno == EINTR)
			continue;
		/* A whole page is not read first, so zeros would not help. They
		 * would destroy it if the disk has only failed for a moment. */
		if (put < 0 && cleared != offset &&
		    (offset % PARTS_PAGE_BYTES != 0 ||
		     data.len < PARTS_PAGE_BYTES) &&
		    linefile_clear_page(fd, offset)) {
			cleared = offset;
			continue;
		}
		if (put < 0)
			return error_set(err,
					 errno == ENOSPC || errno == EDQUOT
						 ? RK_REJECTED
						 : RK_FAILED,
					 "write: %s", strerror(errno));
		data.data += put;
		data.len -= (size_t)put;
		offset += (uint64_t)put;
	}
	return RK_OK;
}

enum rk_code
linefile_next(const struct history_files *p, uint64_t from, uint64_t end,
	      uint64_t *offset, struct rk_error *err)
{
	const uint8_t *newline;
	uint8_t piece[PIECE];
	size_t len;

	for (; from < end; from += len) {
		len = end - from < PIECE ? (size_t)(end - from) : PIECE;
		if (linefile_read(p, piece, len, from, err))
			return err->code;
		newline = memchr(piece, '\n', len);
		if (newline != nullptr) {
			*offset = from + (uint64_t)(newline - piece) + 1;
			return RK_OK;
		}
		/* Do not search through all the zeros of a lost file. */
		if (len == PIECE && piece[0] == 0)
			return no_line(err, from);
	}
	*offset = end;
	return RK_OK;
}

enum rk_code
linefile_begin(const struct history_files *p, uint64_t end, uint64_t *offset,
	       struct rk_error *err)
{
	uint64_t begin = p->begin.offset;
	const uint8_t *newline;
	uint8_t piece[PIECE];
	uint64_t avail;
	size_t len;

	*offset = begin;
	if (end <= begin)
		return RK_OK;
	/* A file starts with a line, and the previous file may not be open. */
	*offset = parts_find(p, end - 1, &avail)->from;
	if (*offset < begin)
		*offset = begin;
	for (begin = *offset; end > begin; end -= len) {
		len = end - begin < PIECE ? (size_t)(end - begin) : PIECE;
		if (linefile_read(p, piece, len, end - len, err))
			return err->code;
		newline = memrchr(piece, '\n', len);
		if (newline != nullptr) {
			*offset = end - len + (uint64_t)(newline - piece) + 1;
			return RK_OK;
		}
	}
	return RK_OK;
}

bool
linefile_parse(const void *text, size_t len, rk_index *index)
{
	const char *head = text;
	size_t at = HEAD_BYTES;
	uint64_t value = 0; /* So few digits cannot overflow it. */

	if (len > HEAD_DIGITS_BYTES)
		len = HEAD_DIGITS_BYTES;
	if (len <= HEAD_BYTES || memcmp(head, LINE_BEGIN, HEAD_BYTES) != 0)
		return false;
	while (at < len && head[at] >= '0' && head[at] <= '9')
		value = value * 10 + (uint64_t)(head[at++] - '0');
	if (at == HEAD_BYTES || value > LIMIT_NUMBER ||
	    (head[HEAD_BYTES] == '0' && at > HEAD_BYTES + 1))
		return false;
	*index = value;
	return true;
}

enum rk_code
linefile_index(const struct history_files *p, uint64_t offset, uint64_t end,
	       rk_index *index, struct rk_error *err)
{
	char head[HEAD_DIGITS_BYTES];
	size_t len = sizeof head;

	assert(offset <= end);
	if (end - offset < len)
		len = (size_t)(end - offset);
	if (linefile_read(p, head, len, offset, err))
		return err->code;
	if (linefile_parse(head, len, index))
		return RK_OK;
	return no_line(err, offset);
}

enum rk_code
linefile_walk(const struct history_files *p, uint64_t end, rk_index wanted,
	      uint64_t *offset, rk_index *index, struct rk_error *err)
{
	const uint8_t *newline;
	uint8_t piece[PIECE];
	uint64_t at = *offset;
	const uint8_t *next;
	size_t len;

	while (*index < wanted && at < end) {
		len = end - at < PIECE ? (size_t)(end - at) : PIECE;
		if (linefile_read(p, piece, len, at, err))
			return err->code;
		next = piece;
		while (*index < wanted) {
			newline = memchr(next, '\n',
					 len - (size_t)(next - piece));
			if (newline == nullptr)
				break;
			next = newline + 1;
			*offset = at + (uint64_t)(next - piece);
			++*index;
		}
		if (len == PIECE && next == piece && piece[0] == 0)
			return no_line(err, at);
		at += len;
	}
	if (*index < wanted)
		*offset = end;
	return RK_OK;
}
