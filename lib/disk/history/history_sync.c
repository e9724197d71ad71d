/* history_sync.c - write the history to the disk without delaying the log. */

#include "disk/history/history.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "disk/history/linefile.h"

#define SYNC_PIECE 1048576 /* Before a sync, write pieces of this size. */
/* Once a round writes no more than this, the sync writes the rest at once. */
#define SYNC_AT_ONCE (4 * SYNC_PIECE)

/* The pause after each piece is as long as the piece took, but at most
 * PAUSE_MAX_US. There is none if it took less than PAUSE_MIN_US. */
#define PAUSE_MIN_US 500
#define PAUSE_MAX_US 20000

/* The largest page size of any platform. */
#define PAGE_BYTES 65536

/* Pause for as long as the last piece took, so that others can use the disk. */
static void
throttle(uint64_t since_us)
{
	uint64_t pause_us = clock_now_us() - since_us;
	struct timespec t = {.tv_nsec = 1000L * PAUSE_MAX_US};

	if (pause_us < PAUSE_MIN_US)
		return; /* There was nothing to write. */
	if (pause_us < PAUSE_MAX_US)
		t.tv_nsec = 1000L * (long)pause_us;
	nanosleep(&t, nullptr);
}

/* Whether the file system does not support sync_file_range(). All other errors
 * come from the disk, such as ENODATA for a bad sector. They are reported only
 * once: a later fdatasync() would succeed. */
static bool
is_unsupported(int error)
{
	return error == ENOSYS || error == EINVAL || error == ESPIPE ||
	       error == EOPNOTSUPP;
}

/* Write one piece at a time, wait for it, and pause. Writing everything at once
 * would stall the log's syncs for tens of milliseconds, and on all members at
 * the same time, as they take snapshots at the same entry. */
static int
write_throttled(int fd, off_t from, off_t to)
{
	const unsigned how = SYNC_FILE_RANGE_WAIT_BEFORE |
			     SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
	uint64_t start_us;
	off_t at;

	for (at = from; at < to; at += SYNC_PIECE) {
		start_us = clock_now_us();
		if (sync_file_range(fd, at, SYNC_PIECE, how) < 0)
			return -1;
		throttle(start_us);
	}
	return 0;
}

/* Lines are appended during writeback, and fdatasync() would write them all at
 * once. So repeat until few are added, or no fewer than last time. */
static int
write_growing(int fd, off_t from)
{
	off_t added = INT64_MAX;
	off_t before;
	struct stat st;

	do {
		if (fstat(fd, &st) < 0 ||
		    write_throttled(fd, from, st.st_size) < 0)
			return -1;
		before = added;
		added = st.st_size - from;
		from = st.st_size;
	} while (added > SYNC_AT_ONCE && added < before);
	return 0;
}

enum rk_code
history_sync(const struct history_files *p, uint64_t from, struct rk_error *err)
{
	const struct part *part;
	uint64_t at = from;
	uint64_t avail;

	/* Files may have been removed before they were synced. */
	if (at < p->items[0].from)
		at = p->items[0].from;
	do {
		part = parts_find(p, at, &avail);
		if ((write_growing(part->fd, (off_t)(at - part->from)) < 0 &&
		     !is_unsupported(errno)) ||
		    fdatasync(part->fd) < 0)
			return error_set(err, RK_FAILED, "sync the history: %s",
					 strerror(errno));
		at += avail;
	} while (avail != UINT64_MAX);
	return RK_OK;
}

void
history_drop(const struct history_files *p, uint64_t from, uint64_t to)
{
	const struct part *part;
	uint64_t avail, before;

	for (; from < to; from += avail) {
		part = parts_find(p, from, &avail);
		if (avail > to - from)
			avail = to - from;
		/* The kernel keeps a page that is only partly in the range.
		 * Forgotten bytes may be dropped, too. */
		before = from == p->begin.offset
				 ? (from - part->from) % PAGE_BYTES
				 : 0;
		(void)posix_fadvise(
			part->fd, (off_t)(from - before - part->from),
			(off_t)(before + avail), POSIX_FADV_DONTNEED);
	}
}

enum rk_code
history_write_back(const struct history_files *p, uint64_t from, uint64_t to,
		   struct rk_error *err)
{
	const struct part *part;
	uint64_t avail;
	uint64_t at;
	off_t start;

	for (at = from; at < to; at += avail) {
		part = parts_find(p, at, &avail);
		start = (off_t)(at - part->from);
		if (avail > to - at)
			avail = to - at;
		if (write_throttled(part->fd, start, start + (off_t)avail) == 0)
			continue;
		return is_unsupported(errno)
			       ? RK_OK
			       : error_set(err, RK_FAILED,
					   "write the history: %s",
					   strerror(errno));
	}
	history_drop(p, from, to);
	return RK_OK;
}

enum rk_code
history_repair(const struct history_files *p, struct slice text,
	       uint64_t offset, struct rk_error *err)
{
	const struct part *part;
	struct slice piece;
	uint64_t avail;

	while (text.len > 0) {
		part = parts_find(p, offset, &avail);
		piece = text;
		if (piece.len > avail)
			piece.len = (size_t)avail;
		if (linefile_write(part->fd, piece, offset - part->from, err)) {
			err->code = RK_REJECTED;
			return error_wrap(err, "repair the history");
		}
		if (fdatasync(part->fd) < 0)
			return error_set(err, RK_FAILED,
					 "repair the history: %s",
					 strerror(errno));
		text.data += piece.len;
		text.len -= piece.len;
		offset += piece.len;
	}
	return RK_OK;
}

/* The page cache may hold data that the disk lacks, and this read should not
 * pollute it. */
bool
history_read_back(const struct history_files *p, const struct piece *piece,
		  uint64_t bytes, bool drops, struct sums_times *times,
		  struct bytes *text)
{
	const size_t len = (size_t)(piece->to - piece->from);
	struct bytes read = {};
	struct rk_error ignored;
	bool is_valid;

	if (drops)
		history_drop(p, piece->from, piece->to);
	is_valid = linefile_read(p, bytes_reserve(&read, len), len, piece->from,
				 &ignored) == RK_OK &&
		   crc32c(piece->before, read.data, len) == piece->crc32c;
	read.len = len;
	if (is_valid && text != nullptr)
		bytes_take(text, &read);
	bytes_close(&read);
	if (!is_valid || bytes == 0 ||
	    linefile_times(p, piece->from, piece->to, bytes, times, &ignored))
		*times = SUMS_ANY_TIME;
	if (drops)
		history_drop(p, piece->from, piece->to);
	return is_valid;
}
