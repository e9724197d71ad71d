/* archive.h - read the lines of a history or of a snapshot's payload from their
 * files, without a member.
 *
 * The file is only read, and only up to its size when it was opened: a running
 * member may append to it. When a member starts, it truncates its history file
 * and rewrites the same lines. A read then waits until the bytes are back, and
 * returns RK_ABSENT after a timeout. */

#ifndef DISK_OFFLINE_ARCHIVE_H
#define DISK_OFFLINE_ARCHIVE_H

#include "base/bytes.h"
#include "core/types.h"
#include "disk/history/parts.h"
#include "entry/line.h"

struct archive {
	struct history_files parts;
	char *path;
	uint64_t start; /* The lines are the bytes [start, end). */
	uint64_t end;
	uint64_t torn_bytes; /* Of an incomplete line after `end`. */
	uint64_t last_at;    /* The last line begins here. */
	rk_index first;      /* 1 if there are no lines. */
	rk_index last;       /* first - 1 if there are no lines. */
	/* The end is not known yet, so a read may go beyond it. Unreadable
	 * bytes are returned as zeros. */
	bool reads_ahead;
};

/* Open a file and find its first and last line. With `end` UINT64_MAX, all
 * complete lines are used, and an incomplete one at the end is ignored.
 * RK_ABSENT if there is no such file. RK_CORRUPT if it ends before `end`, or if
 * the bytes do not begin and end with a complete line. The caller closes
 * `*a`. */
[[nodiscard]] enum rk_code archive_open(const char *path, uint64_t start,
					uint64_t end, struct archive *a,
					struct rk_error *err);
/* Like archive_open(), for files that are open. `path` is for messages. */
[[nodiscard]] enum rk_code archive_open_parts(const char *path,
					      const struct history_files *parts,
					      uint64_t end, struct archive *a,
					      struct rk_error *err);
/* Like archive_open_parts(), but only with the lines up to the entry `last`.
 * All of them are checked, and damage after them is ignored. Takes ownership of
 * `parts`. */
[[nodiscard]] enum rk_code archive_open_until(const char *path,
					      struct history_files *parts,
					      rk_index last, struct archive *a,
					      struct rk_error *err);
void archive_close(struct archive *a);

/* Continue the checksum `*crc` over all lines. */
[[nodiscard]] enum rk_code archive_sum(const struct archive *a, uint32_t *crc,
				       struct rk_error *err);

/* RK_CORRUPT unless the checksum of all lines is `crc`. */
[[nodiscard]] enum rk_code archive_verify(const struct archive *a, uint32_t crc,
					  struct rk_error *err);

/* A position in an archive, for sequential reading. The caller closes it. */
struct archive_cursor {
	const struct archive *archive;
	struct bytes buffer;
	size_t at;       /* Where the next line begins in the buffer. */
	uint64_t offset; /* Where the buffer begins in the file. */
	rk_index next;
	uint64_t half_erased; /* Entries erased here, but not in the log. */
};

/* Seek to the line of the entry `index`, or to the first line if `index` is
 * before it, or to the end if it is after the last. */
[[nodiscard]] enum rk_code archive_seek(const struct archive *a, rk_index index,
					struct archive_cursor *c,
					struct rk_error *err);
/* Skip the lines that start before `offset`. */
[[nodiscard]] enum rk_code archive_skip(struct archive_cursor *c,
					uint64_t offset, struct rk_error *err);
void archive_cursor_close(struct archive_cursor *c);

/* Read the next line, which is valid until the next call; `*text` is empty at
 * the end. RK_CORRUPT if the line is not canonical or does not have the next
 * index; the message names byte and index. */
[[nodiscard]] enum rk_code archive_next(struct archive_cursor *c,
					struct slice *text, struct line *line,
					struct rk_error *err);

/* RK_CORRUPT if the archive has the entry `index` and it differs from `text`, a
 * line of the log. Call this for consecutive entries, with an initially zeroed
 * cursor. */
[[nodiscard]] enum rk_code archive_compare(const struct archive *a,
					   struct archive_cursor *c,
					   struct slice text, rk_index index,
					   struct rk_error *err);

#endif /* DISK_OFFLINE_ARCHIVE_H */
