/* history.h - the applied entries, one line each.
 *
 * The history is a list of files, which the store names and opens
 * (store/history_files.h). It has all entries that are not forgotten, without
 * gaps, also no-ops and configurations. Each line is the canonical line of the
 * entry; only a line that repeats a sequence number of its session gets the
 * mark `repeat`. The files are only synced for a snapshot, because what is
 * behind that can be lost: each start builds it again from the log. A checksum
 * of all bytes is updated with each line, so a snapshot takes the same time at
 * any size.
 *
 * Up to 64 KiB of lines are held in memory until more come or history_flush()
 * is called. If the file grew with each entry, the log's syncs would take
 * longer: the file's inode would change each time, and may be in the same disk
 * block as the inode of the log.
 *
 * Snapshots share these files, and each needs the lines up to its own end. So
 * these bytes must never change: while there are snapshots, lines are only
 * appended. Only history_open() cuts a file, at the end of the newest snapshot
 * that is not damaged. It must be the newest, as a longer one would lose its
 * end. A snapshot that was received into the last file may be ahead of the
 * history, which will later have the same bytes. */

#ifndef MACHINE_HISTORY_H
#define MACHINE_HISTORY_H

#include "base/bytes.h"
#include "base/erased.h"
#include "base/parts.h"
#include "base/sums.h"
#include "core/types.h"

struct history;

/* Open a history that ends like a snapshot. Takes over `parts`, its open files,
 * and `sums`. The newest file is cut to sums->bytes (see above). If not
 * `has_sums`, `sums` only has size and checksum, and all is read. The last line
 * must be that of the entry `last`; if not, RK_CORRUPT, and nothing is cut.
 * `path` names the files. The caller frees `*h`. */
RK_CHECKED enum rk_code history_open(const char *path, struct parts *parts,
				     struct sums *sums, bool has_sums,
				     rk_index last, struct history **h,
				     struct rk_error *err);
void history_free(struct history *h); /* Does not sync. `h` may be NULL. */

/* Append the lines of the next entries. After a failure nothing was appended,
 * and the caller may try again with the same lines. RK_REJECTED: the disk is
 * full, for these lines or for those held in memory; RK_FAILED: another
 * error. */
RK_CHECKED enum rk_code history_append(struct history *h, struct slice lines,
				       uint64_t count, struct rk_error *err);

/* The lines behind the byte `from` have these times. */
void history_note_times(struct history *h, uint64_t from,
			struct sums_times times);

/* While the disk is full, hold up to `bytes` in memory before lines are
 * refused. They are not lost in a crash, as the log has them on disk. */
void history_hold(struct history *h, size_t bytes);

/* Write the lines that are held in memory; after a failure, none of them was
 * written. */
RK_CHECKED enum rk_code history_flush(struct history *h, struct rk_error *err);

/* Entries before this one are forgotten. */
rk_index history_first(const struct history *h);
rk_index history_last(const struct history *h);
uint64_t history_bytes(const struct history *h);
/* How many of these are in the files. */
uint64_t history_written(const struct history *h);
/* Lines in memory, not in the file. */
struct slice history_held(const struct history *h);
uint32_t history_crc32c(const struct history *h);
/* Call history_flush() first. */
const char *history_path(const struct history *h);
/* Copy the files that have the bytes [from, end): see parts_copy(). */
bool history_copy_parts(const struct history *h, uint64_t from, uint64_t end,
			struct parts *parts);

/* Append the lines of the entries [from, to) to `out`: as many as fit into
 * `max_bytes`, but at least one. `*end` is the index after the last of them.
 * RK_ABSENT if `from` is after the last entry. RK_CORRUPT if the disk does not
 * give what was written, here and in all functions that find or read lines:
 * each byte is compared with its checksum whenever it is read (checked.h). */
RK_CHECKED enum rk_code history_read(struct history *h, rk_index from,
				     rk_index to, size_t max_bytes,
				     struct bytes *out, rk_index *end,
				     struct rk_error *err);

/* Write the bytes [from, to) to `out`, which is empty, compared with nothing:
 * for a repair. NUL stands for each that is forgotten, not there yet, or
 * unreadable. */
void history_salvage(const struct history *h, uint64_t from, uint64_t to,
		     struct bytes *out);

/* Write the newest lines to `out`, which is empty: as many whole ones as fit
 * into `max_bytes`; perhaps none. */
RK_CHECKED enum rk_code history_newest(struct history *h, size_t max_bytes,
				       struct bytes *out, struct rk_error *err);

/* The first entry from `from` on that may be of these times, or the one after
 * the last. */
rk_index history_find_times(struct history *h, rk_index from,
			    struct sums_times wanted);

/* Find what it takes to forget all entries before `index`. RK_ABSENT: there is
 * no such entry. RK_CORRUPT: the block where it begins must be mended first. */
RK_CHECKED enum rk_code history_find_beginning(struct history *h,
					       rk_index index,
					       struct beginning *b,
					       struct rk_error *err);

/* The same for what another member has found: `*b` is what is right here.
 * RK_CORRUPT also if `told` agrees with neither part of a damaged block. */
RK_CHECKED enum rk_code history_confirm_beginning(struct history *h,
						  const struct beginning *told,
						  struct beginning *b,
						  struct rk_error *err);

/* Where the line of an existing entry begins. */
RK_CHECKED enum rk_code history_place(struct history *h, rk_index index,
				      uint64_t *offset, struct rk_error *err);

/* The index of the first line that begins at this byte or behind it. */
RK_CHECKED enum rk_code history_index_at(const struct history *h,
					 uint64_t offset, rk_index *index,
					 struct rk_error *err);

/* Forget all entries before `b`, which is further back than what was forgotten
 * earlier, or this has no effect. */
void history_forget(struct history *h, const struct beginning *b);
const struct beginning *history_beginning(const struct history *h);

/* Erase data in the files, and adapt the checksums. What is erased already, or
 * forgotten, stays as it is. If its block is damaged, what `e` says counts.
 * RK_REJECTED: the disk is full; try again. RK_CORRUPT: a damaged line is in
 * several blocks. Nothing is synced. */
RK_CHECKED enum rk_code history_erase(struct history *h, const struct erased *e,
				      struct rk_error *err);

/* The history's file is in the directory `path` by now, and may get
 * successors. */
void history_split(struct history *h, const char *path);
bool history_is_split(const struct history *h);
/* Whether it is time for the next file, if the last one has `least_bytes`;
 * which line will be the first there, and where that begins. Add the file,
 * which is empty and is taken over, before more lines. */
bool history_wants_part(const struct history *h, uint64_t least_bytes,
			rk_index *index, uint64_t *offset);
void history_add_part(struct history *h, int fd);

/* Sync the files; the first `from` bytes are synced already. Slow; may be
 * called on any thread. */
RK_CHECKED enum rk_code history_sync(const struct parts *p, uint64_t from,
				     struct rk_error *err);

/* Write the bytes [from, to) of the history to the disk, then drop them
 * from the page cache. RK_FAILED if they cannot be written. Slow; may be called
 * on any thread. */
RK_CHECKED enum rk_code history_settle(const struct parts *p, uint64_t from,
				       uint64_t to, struct rk_error *err);

/* So much of what was taken over is to be read back, as it may be damaged or
 * its times are not known; 0: none. And how far that has come. */
uint64_t history_to_read(const struct history *h);
uint64_t history_read_to(const struct history *h);
bool history_has_times(const struct history *h);
/* It may be damaged, as it was not read since it was opened. */
bool history_is_unread(const struct history *h);
/* So many of the first bytes were read, or written since; their checksum. */
uint64_t history_sound(const struct history *h, uint32_t *crc32c);
/* The block that has the byte at `offset`, as far as it is kept and in the
 * files. */
struct piece history_piece(const struct history *h, uint64_t offset);
/* The piece was read back, and its entries have these times. No effect unless
 * it is the next one. */
void history_note_read(struct history *h, const struct piece *piece,
		       struct sums_times times);
/* The piece is damaged: times that are read in it or beside it may be wrong. */
void history_doubt_times(struct history *h, const struct piece *piece);
/* Drop these bytes from the page cache: what is read next comes from the disk.
 * Only after a sync: before, the cache may have the only good copy. */
void history_drop(const struct parts *p, uint64_t from, uint64_t to);

/* Whether the piece can be read and has its checksum; with `drops` from the
 * disk, not from the cache. If the lines have `bytes` bytes, `*times` are those
 * of its entries; 0: they are not needed. Any thread; slow. */
bool history_read_back(const struct parts *p, const struct piece *piece,
		       uint64_t bytes, bool drops, struct sums_times *times);

/* The line that has the byte `at` of the file, which is not in the first line:
 * where it begins, and its index. */
RK_CHECKED enum rk_code history_line_at(const struct parts *p, uint64_t at,
					uint64_t *start, rk_index *index,
					struct rk_error *err);

/* The same in an open history. Only bytes before `at` are read. */
RK_CHECKED enum rk_code history_line_before(const struct history *h,
					    uint64_t at, uint64_t *start,
					    rk_index *index,
					    struct rk_error *err);

/* Replace bytes that the disk has lost by the same ones. RK_REJECTED: the disk
 * does not take them, but nothing else is lost. RK_FAILED: the member must end,
 * as after any failed sync. Any thread; slow. */
RK_CHECKED enum rk_code history_mend(const struct parts *p, struct slice text,
				     uint64_t offset, struct rk_error *err);

/* Make `sums`, which is empty, that of the first `bytes`, whose checksum is
 * `crc32c`. */
void history_sums(const struct history *h, uint64_t bytes, uint32_t crc32c,
		  struct sums *sums);

/* Whether a reader has met damage in the block that has this byte, since
 * history_look_again() was called. */
bool history_is_damaged(const struct history *h, uint64_t *offset);
void history_look_again(struct history *h);
/* Let others know of damage there, which was found in another way. */
void history_note_damage(struct history *h, uint64_t offset);

/* The checksum of what was forgotten is this one. */
void history_correct_beginning(struct history *h, uint32_t crc32c);

/* RK_CORRUPT if some of the bytes [from, to) are damaged. Those that are
 * forgotten, or not there yet, do not count. */
RK_CHECKED enum rk_code history_check(struct history *h, uint64_t from,
				      uint64_t to, struct rk_error *err);

/* Find a line without an open history. The lines end at `end`. `*offset` is set
 * to the beginning of the first line whose index is at least `index`, or to
 * `end` if there is none. RK_CORRUPT if there is something else than lines. */
RK_CHECKED enum rk_code history_seek(const struct parts *p, uint64_t end,
				     rk_index index, uint64_t *offset,
				     struct rk_error *err);

/* The same for the first line that begins at the byte `from` or behind it. */
RK_CHECKED enum rk_code history_next(const struct parts *p, uint64_t from,
				     uint64_t end, uint64_t *offset,
				     rk_index *index, struct rk_error *err);

#endif /* MACHINE_HISTORY_H */
