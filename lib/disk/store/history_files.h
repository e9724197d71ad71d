/* history_files.h - the files of the history.
 *
 * The history is a list of files (history/parts.h). Initially there is only
 * DIR/machine/history.ndjson. Each snapshot has a hard link to it, so no space
 * could ever be freed. Therefore, when the first entries are forgotten, the
 * file moves to DIR/history/INDEX-OFFSET.ndjson and new files follow it. Each
 * is named after the index and the offset of its first entry.
 *
 * From then on snapshots have no files of their own: a snapshot is the lines up
 * to its last entry. Only a received snapshot has a file, until this member has
 * taken a newer one itself. So these files are as important as the log, and a
 * file is removed only when all snapshots begin after it. */

#ifndef DISK_STORE_HISTORY_FILES_H
#define DISK_STORE_HISTORY_FILES_H

#include "base/file.h"
#include "disk/history/parts.h"
#include "raftkit.h"

/* The path of the single file that is used until entries are forgotten. */
struct path history_first_path(const char *dir);

/* The path DIR/history. */
struct path history_dir_path(const char *dir);

/* Open the files with the lines from `begin` up to the offset `end`
 * (UINT64_MAX: all). RK_ABSENT if the first lines are missing, RK_CORRUPT if
 * others are. `parts` must be empty; the caller closes it. */
[[nodiscard]] enum rk_code history_files_open(const char *dir,
					      const struct beginning *begin,
					      uint64_t end, enum file_mode mode,
					      struct history_files *parts,
					      struct rk_error *err);

/* Open the whole history for reading: DIR/history from `begin` on, or else the
 * single file. `*where` is its path, for messages. */
[[nodiscard]] enum rk_code history_files_find(const char *dir,
					      const struct beginning *begin,
					      struct history_files *parts,
					      struct path *where,
					      struct rk_error *err);

/* Like history_files_find(), but `begin` also applies to the single file. */
[[nodiscard]] enum rk_code history_files_read(const char *dir,
					      const struct beginning *begin,
					      struct history_files *parts,
					      struct rk_error *err);

/* At startup, if nothing is forgotten: recreate the single file as a hard link
 * to `payload`, or empty if that is null. The old file is unlinked, never
 * overwritten. */
[[nodiscard]] enum rk_code history_files_renew(const char *dir,
					       const char *payload,
					       struct history_files *parts,
					       struct rk_error *err);

/* At startup, if entries are forgotten: like history_files_open(), but for
 * appending at `end`. Removes the files after `end`, and the single file. */
[[nodiscard]] enum rk_code history_files_resume(const char *dir,
						const struct beginning *begin,
						uint64_t end,
						struct history_files *parts,
						struct rk_error *err);

/* Extend the file `path` with zeros if it is shorter than `bytes`. */
[[nodiscard]] enum rk_code history_files_grow(const char *path,
					      enum file_mode mode,
					      uint64_t bytes,
					      struct rk_error *err);

/* Make sure that files cover the range from `begin` to the offset `end`,
 * filling missing data with zeros. The range of a lost file is added to the
 * previous file. */
[[nodiscard]] enum rk_code history_files_complete(const char *dir,
						  const struct beginning *begin,
						  uint64_t end,
						  struct rk_error *err);

/* The size of the history, including forgotten lines. RK_ABSENT if there are no
 * files in either location. */
[[nodiscard]] enum rk_code history_files_end(const char *dir, uint64_t *end,
					     struct rk_error *err);

/* The last entry of the history, or of the file `payload` if that has more.
 * It is not verified. 0: there is none. */
[[nodiscard]] enum rk_code history_files_last_index(const char *dir,
						    const char *payload,
						    rk_index *index,
						    struct rk_error *err);

/* Replace the history with a hard link to the file `path`, which starts at
 * `begin`. */
[[nodiscard]] enum rk_code history_files_adopt(const char *dir,
					       const char *path,
					       const struct beginning *begin,
					       struct rk_error *err);

/* Move the single file from `path` to DIR/history, so that other files can
 * follow it. */
[[nodiscard]] enum rk_code
history_files_split(const char *dir, const char *path, struct rk_error *err);

/* Create the next file, empty. */
[[nodiscard]] enum rk_code history_files_add(const char *dir, rk_index index,
					     uint64_t offset, int *fd,
					     struct rk_error *err);

/* Whether one of the open files `parts` was deleted or replaced, so that the
 * next start would not find it. `is_split`: they belong into DIR/history. */
bool history_files_are_displaced(const char *dir,
				 const struct history_files *parts,
				 bool is_split);

/* Sync DIR/history and DIR. */
[[nodiscard]] enum rk_code history_files_sync(const char *dir,
					      struct rk_error *err);

/* What to do with forgotten lines in a file that has later lines, too. */
enum history_hole {
	/* A process that has the files open can still read every line. */
	HOLE_NEVER,
	HOLE_IF_WORTH_IT, /* A few lines may stay. */
	HOLE_ALWAYS,
};

/* Remove the files that end at or before `offset`, and perhaps punch a hole
 * into the next one. */
[[nodiscard]] enum rk_code history_files_free(const char *dir, uint64_t offset,
					      enum history_hole hole,
					      struct rk_error *err);

/* Like history_files_free(), with HOLE_IF_WORTH_IT, but free nothing after
 * `begin`, where the member's history starts: its next snapshot needs the
 * entries from there on. */
[[nodiscard]] enum rk_code history_files_prune(const char *dir, uint64_t offset,
					       uint64_t begin,
					       struct rk_error *err);

#endif /* DISK_STORE_HISTORY_FILES_H */
