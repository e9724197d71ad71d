/* linefile.h - read and write files of canonical lines, and find lines in them.
 *
 * Offsets are relative to the whole history: see parts.h. Messages do not name
 * the file; the caller adds its name. */

#ifndef DISK_HISTORY_LINEFILE_H
#define DISK_HISTORY_LINEFILE_H

#include "base/bytes.h"
#include "core/types.h"
#include "disk/history/parts.h"
#include "disk/history/sums.h"

/* Read exactly [offset, offset + len), without verification. RK_CORRUPT if the
 * files are too short. */
[[nodiscard]] enum rk_code linefile_peek(const struct history_files *p,
					 void *data, size_t len,
					 uint64_t offset, struct rk_error *err);

/* Like linefile_peek(), but also RK_CORRUPT if p->checked finds a wrong
 * checksum. The functions below read in this way. */
[[nodiscard]] enum rk_code linefile_read(const struct history_files *p,
					 void *data, size_t len,
					 uint64_t offset, struct rk_error *err);

/* Extend `sums` up to `end`. */
[[nodiscard]] enum rk_code linefile_sum(const struct history_files *p,
					struct sums *sums, uint64_t end,
					struct rk_error *err);

/* Extend the checksum `*crc` by the bytes [from, to). */
[[nodiscard]] enum rk_code linefile_crc(const struct history_files *p,
					uint64_t from, uint64_t to,
					uint32_t *crc, struct rk_error *err);

/* Find the time range of the lines that start in [from, end), in a history of
 * size `bytes`. After a failure `*found` is unchanged. */
[[nodiscard]] enum rk_code
linefile_times(const struct history_files *p, uint64_t from, uint64_t end,
	       uint64_t bytes, struct sums_times *found, struct rk_error *err);

/* To write part of a page, the kernel must read the rest. So if a call failed
 * with EIO and the page at `offset` of this file is unreadable, fill it with
 * zeros, which are repaired like any corruption. Returns whether to retry the
 * call; preserves errno. */
bool linefile_clear_page(int fd, uint64_t offset);

/* Write all of `data` to one file, at an offset within that file. RK_REJECTED
 * if the disk or the quota is full, RK_FAILED after other errors. */
[[nodiscard]] enum rk_code linefile_write(int fd, struct slice data,
					  uint64_t offset,
					  struct rk_error *err);

/* Find the offset after the first newline in [from, end); `end` if there is
 * none. */
[[nodiscard]] enum rk_code linefile_next(const struct history_files *p,
					 uint64_t from, uint64_t end,
					 uint64_t *offset,
					 struct rk_error *err);

/* Find the offset after the last newline before `end`; the beginning if there
 * is none. */
[[nodiscard]] enum rk_code linefile_begin(const struct history_files *p,
					  uint64_t end, uint64_t *offset,
					  struct rk_error *err);

/* The index ends within this many bytes of a line's start. */
#define LINEFILE_HEAD_BYTES 32

/* Read the index of the line that begins at `text`; false if no line begins
 * there. */
bool linefile_parse(const void *text, size_t len, rk_index *index);

/* Read the index of the line that begins at `offset`. RK_CORRUPT if no line
 * begins there; the message names the offset. */
[[nodiscard]] enum rk_code linefile_index(const struct history_files *p,
					  uint64_t offset, uint64_t end,
					  rk_index *index,
					  struct rk_error *err);

/* The line with the index `*index` begins at `*offset`. Advance to the line
 * `wanted` by counting lines, or to `end` if there is no such line, and update
 * both. */
[[nodiscard]] enum rk_code linefile_walk(const struct history_files *p,
					 uint64_t end, rk_index wanted,
					 uint64_t *offset, rk_index *index,
					 struct rk_error *err);

#endif /* DISK_HISTORY_LINEFILE_H */
