/* history.h - the applied entries, one line each.
 *
 * The history is a list of files, which the store names and opens
 * (store/history_files.h). It has all entries that are not forgotten, without
 * gaps, including no-ops and configurations. Each line is the canonical line of
 * the entry; only a line that repeats a sequence number of its session gets the
 * mark `repeat`. The files are synced only for a snapshot. Later lines may be
 * lost, because every startup replays them from the log. A checksum of all
 * bytes is updated with each line, so a snapshot takes the same time at any
 * size.
 *
 * Up to 64 KiB of lines are held in memory until more arrive or history_flush()
 * is called. If the file grew with each entry, the log's syncs would take
 * longer: the file's inode would change each time, and may be in the same disk
 * block as the inode of the log.
 *
 * Snapshots share these files, and each needs the lines up to its own end. So
 * these bytes must never change: while there are snapshots, lines are only
 * appended. Only history_open() truncates a file, at the end of the newest
 * snapshot that is not damaged. It must be the newest, as a longer one would
 * lose its end. A snapshot received into the last file may be ahead of the
 * history, which will later have the same bytes. */

#ifndef DISK_HISTORY_HISTORY_H
#define DISK_HISTORY_HISTORY_H

#include "base/bytes.h"
#include "core/types.h"
#include "disk/history/parts.h"
#include "disk/history/sums.h"
#include "entry/erased.h"

struct history;

/* Open a history that ends where a snapshot does. Takes ownership of `parts`,
 * its open files, and of `sums`. The newest file is truncated to sums->bytes
 * (see above). Without `has_sums`, `sums` has only the size and total checksum,
 * and the whole history is read. The last line must be the entry `last`;
 * otherwise the result is RK_CORRUPT and nothing is truncated. `path` is the
 * location of the files. The caller frees `*h`. */
[[nodiscard]] enum rk_code history_open(const char *path,
					struct history_files *parts,
					struct sums *sums, bool has_sums,
					rk_index last, struct history **h,
					struct rk_error *err);
/* The history of a witness has no files: entries are forgotten as they come.
 * history_skip() does that for those up to `last`. */
struct history *history_new_empty(const char *path, rk_index last);
void history_skip(struct history *h, rk_index last);
void history_free(struct history *h); /* Does not sync. `h` may be null. */

/* Append the lines of the next entries. After a failure nothing was appended,
 * and the caller may retry with the same lines. RK_REJECTED: the disk is full,
 * for these lines or for those held in memory; RK_FAILED: another error. */
[[nodiscard]] enum rk_code history_append(struct history *h, struct slice lines,
					  uint64_t count, struct rk_error *err);

/* Record the time range of the lines after the offset `from`. */
void history_note_times(struct history *h, uint64_t from,
			struct sums_times times);

/* While the disk is full, hold up to `bytes` in memory before lines are
 * refused. They are not lost in a crash, as the log has them on disk. */
void history_hold(struct history *h, size_t bytes);

/* Write the buffered lines. After a failure, none of them was written. */
[[nodiscard]] enum rk_code history_flush(struct history *h,
					 struct rk_error *err);

/* Entries before this one are forgotten. */
rk_index history_first(const struct history *h);
rk_index history_last(const struct history *h);
uint64_t history_bytes(const struct history *h);
/* How many of history_bytes() are in the files. */
uint64_t history_written(const struct history *h);
/* The lines that are buffered in memory. */
struct slice history_held(const struct history *h);
uint32_t history_crc32c(const struct history *h);
/* The summaries of the entries (tally.h). */
struct tally *history_tally(struct history *h);
/* The location of the files. Call history_flush() first. */
const char *history_path(const struct history *h);
/* Duplicate the descriptors for the bytes [from, end): see parts_copy(). */
bool history_copy_parts(const struct history *h, uint64_t from, uint64_t end,
			struct history_files *parts);

/* Append the lines of the entries [from, to) to `out`: as many as fit into
 * `max_bytes`, but at least one. `*end` is the index after the last of them.
 * RK_ABSENT if `from` is after the last entry. RK_CORRUPT if the disk returns
 * other data than were written. That holds for all functions that find or read
 * lines: every read verifies the checksum (checked.h). */
[[nodiscard]] enum rk_code history_read(struct history *h, rk_index from,
					rk_index to, size_t max_bytes,
					struct bytes *out, rk_index *end,
					struct rk_error *err);

/* The verified line of an entry, if it is read so often that it is in memory;
 * else empty. It is valid until the next call of another function here. */
struct slice history_hot_line(const struct history *h, rk_index index);

/* For a repair: copy the bytes [from, to) to the empty `out` without verifying
 * them. Bytes that are forgotten, not yet appended or unreadable become NUL. */
void history_salvage(const struct history *h, uint64_t from, uint64_t to,
		     struct bytes *out);

/* The first entry from `from` on that may be in this time range, or the index
 * after the last entry. */
rk_index history_find_times(struct history *h, rk_index from,
			    struct sums_times wanted);

/* Skip entries from `from` on that are older than `before_ms`, as long as an
 * entry from the result on is that, too, and is newer than all of them. */
rk_index history_find_latest(struct history *h, rk_index from,
			     uint64_t before_ms);

/* Compute the beginning that the history has if all entries before `index` are
 * forgotten. RK_ABSENT: there is no such entry. RK_CORRUPT: the block in which
 * it starts must be repaired first. */
[[nodiscard]] enum rk_code history_find_beginning(struct history *h,
						  rk_index index,
						  struct beginning *b,
						  struct rk_error *err);

/* Like history_find_beginning(), for a beginning that another member computed;
 * `*b` is the correct one for this history. If the block is corrupt, `remote`
 * is accepted if it matches the part before or after it; otherwise RK_CORRUPT.
 */
[[nodiscard]] enum rk_code
history_confirm_beginning(struct history *h, const struct beginning *remote,
			  struct beginning *b, struct rk_error *err);

/* The offset of an existing entry's line. */
[[nodiscard]] enum rk_code history_offset(struct history *h, rk_index index,
					  uint64_t *offset,
					  struct rk_error *err);

/* The index of the first line that starts at or after this offset. */
[[nodiscard]] enum rk_code history_index_at(const struct history *h,
					    uint64_t offset, rk_index *index,
					    struct rk_error *err);

/* Forget all entries before `b`. Does nothing unless `b` is after the current
 * beginning. */
void history_forget(struct history *h, const struct beginning *b);
const struct beginning *history_beginning(const struct history *h);

/* Set the checksum in `e` from its line, which must not be forgotten.
 * RK_REJECTED: the disk is full; retry. RK_CORRUPT: the line is damaged. */
[[nodiscard]] enum rk_code history_measure(struct history *h, struct erased *e,
					   struct rk_error *err);

/* Erase data in the files, and update the checksums. Data that are already
 * erased or forgotten are left alone. If the block is corrupt, the checksum in
 * `e` is trusted. RK_REJECTED: the disk is full; retry. RK_CORRUPT: a corrupt
 * line spans several blocks. Nothing is synced. */
[[nodiscard]] enum rk_code
history_erase(struct history *h, const struct erased *e, struct rk_error *err);

/* The history's file has moved to the directory `path`, and more files may
 * follow it. */
void history_split(struct history *h, const char *path);
bool history_is_split(const struct history *h);
/* Whether it is time for a new file, which requires `min_bytes` in the last
 * one; and the index and offset of its first line. Add the empty file before
 * appending more lines; the history takes ownership of `fd`. */
bool history_wants_part(const struct history *h, uint64_t min_bytes,
			rk_index *index, uint64_t *offset);
void history_add_part(struct history *h, int fd);

/* Sync the files; the first `from` bytes are synced already. Slow; may be
 * called on any thread. */
[[nodiscard]] enum rk_code history_sync(const struct history_files *p,
					uint64_t from, struct rk_error *err);

/* Write the bytes [from, to) of the history to the disk, then drop them
 * from the page cache. RK_FAILED if they cannot be written. Slow; may be called
 * on any thread. */
[[nodiscard]] enum rk_code history_write_back(const struct history_files *p,
					      uint64_t from, uint64_t to,
					      struct rk_error *err);

/* The offset up to which the history found at startup must be read back,
 * because it is unverified or its times are unknown (0: nothing to read); and
 * the offset that has been reached. */
uint64_t history_to_read(const struct history *h);
uint64_t history_read_to(const struct history *h);
bool history_has_times(const struct history *h);
/* Whether part of the history has not been verified since it was opened. */
bool history_is_unread(const struct history *h);
/* The length and checksum of the prefix that was verified or newly written. */
uint64_t history_verified(const struct history *h, uint32_t *crc32c);
/* The block that contains `offset`, without forgotten and unwritten bytes. */
struct piece history_piece(const struct history *h, uint64_t offset);
/* Record that the piece was verified, and the time range of its entries. Does
 * nothing unless it is the next piece. */
void history_note_read(struct history *h, const struct piece *piece,
		       struct sums_times times);
/* The piece is corrupt, so times read in or next to it may be wrong. */
void history_invalidate_times(struct history *h, const struct piece *piece);
/* Drop these bytes from the page cache, so that the next read hits the disk.
 * Call this only after a sync: until then the cache may have the only valid
 * copy. */
void history_drop(const struct history_files *p, uint64_t from, uint64_t to);

/* Whether the piece is readable and matches its checksum. With `drops`, it is
 * read from the disk, not from the cache. `*times` gets the time range of its
 * entries; `bytes` is the size of the history, or 0 if the times are not
 * needed. The empty `text` gets the bytes of an intact piece; it may be null.
 * Slow; any thread. */
bool history_read_back(const struct history_files *p, const struct piece *piece,
		       uint64_t bytes, bool drops, struct sums_times *times,
		       struct bytes *text);

/* Derive what makes reads cheap from a block that was read back: summaries,
 * marks and the checksums of its pieces. Does nothing if the block has changed
 * since. Reads no file, and takes about a millisecond. */
void history_learn(struct history *h, uint64_t offset, struct slice text);

/* Find the offset and index of the line that contains the byte `at`, which must
 * not be in the first line. */
[[nodiscard]] enum rk_code history_line_at(const struct history_files *p,
					   uint64_t at, uint64_t *start,
					   rk_index *index,
					   struct rk_error *err);

/* Like history_line_at(), in an open history. Only bytes before `at` are read.
 */
[[nodiscard]] enum rk_code history_line_before(const struct history *h,
					       uint64_t at, uint64_t *start,
					       rk_index *index,
					       struct rk_error *err);

/* Rewrite lost bytes with their original content. RK_REJECTED: the write
 * failed, but nothing else is lost. RK_FAILED: the member must exit, as after
 * any failed sync. Slow; any thread. */
[[nodiscard]] enum rk_code history_repair(const struct history_files *p,
					  struct slice text, uint64_t offset,
					  struct rk_error *err);

/* Fill the empty `sums` with the checksums of the first `bytes`, whose total
 * checksum is `crc32c`. */
void history_sums(const struct history *h, uint64_t bytes, uint32_t crc32c,
		  struct sums *sums);

/* Whether a read has found corruption since the last history_clear_damage().
 * `*offset` is in the corrupt block. */
bool history_is_damaged(const struct history *h, uint64_t *offset);
void history_clear_damage(struct history *h);
/* Record corruption that was detected by other means. */
void history_note_damage(struct history *h, uint64_t offset);

/* Correct the checksum of the forgotten prefix. */
void history_correct_beginning(struct history *h, uint32_t crc32c);

/* RK_CORRUPT if any of the bytes [from, to) are corrupt. Forgotten and
 * unwritten bytes are ignored. */
[[nodiscard]] enum rk_code history_check(struct history *h, uint64_t from,
					 uint64_t to, struct rk_error *err);

/* Find a line without an open history. The lines end at `end`. `*offset` is set
 * to the beginning of the first line whose index is at least `index`, or to
 * `end` if there is none. RK_CORRUPT if the files contain anything but
 * lines. */
[[nodiscard]] enum rk_code history_seek(const struct history_files *p,
					uint64_t end, rk_index index,
					uint64_t *offset, struct rk_error *err);

/* Like history_seek(), for the first line that starts at or after the offset
 * `from`. */
[[nodiscard]] enum rk_code history_next(const struct history_files *p,
					uint64_t from, uint64_t end,
					uint64_t *offset, rk_index *index,
					struct rk_error *err);

#endif /* DISK_HISTORY_HISTORY_H */
