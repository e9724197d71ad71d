/* history_files.h - the files of the history.
 *
 * The history is a list of files (base/parts.h). At first the list has one,
 * DIR/machine/history.ndjson. Each snapshot has a hard link to it, so nothing
 * could ever be removed. So when the first entries are forgotten, the file
 * moves to DIR/history/INDEX-OFFSET.ndjson and gets a successor, and later
 * others; each is named after its first entry, and after the number of bytes
 * that the lines before it had.
 *
 * Snapshots have no files of their own then: a snapshot is the lines up to its
 * last entry. Only a snapshot that was received has one, until this member has
 * taken a newer one itself. So these files are as precious as the log, and one
 * is removed only when all snapshots begin behind it. */

#ifndef STORE_HISTORY_FILES_H
#define STORE_HISTORY_FILES_H

#include "base/parts.h"
#include "raftkit.h"
#include "store/file.h"

/* The path of the only file, until entries are forgotten. */
struct path history_first_path(const char *dir);

/* The path DIR/history. */
struct path history_dir_path(const char *dir);

/* Open the files that have the lines from `begin` up to the byte `end`;
 * UINT64_MAX: all. RK_ABSENT if the first are missing, RK_CORRUPT if others
 * are. The caller closes `parts`, which must be empty. */
RK_CHECKED enum rk_code history_files_open(const char *dir,
					   const struct beginning *begin,
					   uint64_t end, enum file_mode mode,
					   struct parts *parts,
					   struct rk_error *err);

/* Open all lines for reading, wherever they are: in DIR/history from `begin`
 * on, or else in the only file. `*where` names them for messages. */
RK_CHECKED enum rk_code history_files_find(const char *dir,
					   const struct beginning *begin,
					   struct parts *parts,
					   struct path *where,
					   struct rk_error *err);

/* The same, but the only file is read from `begin` on, too. */
RK_CHECKED enum rk_code history_files_read(const char *dir,
					   const struct beginning *begin,
					   struct parts *parts,
					   struct rk_error *err);

/* For a start if nothing is forgotten: make the only file anew, as a hard link
 * to `payload`, or empty if that is NULL. The old one is unlinked, never
 * overwritten. */
RK_CHECKED enum rk_code history_files_renew(const char *dir,
					    const char *payload,
					    struct parts *parts,
					    struct rk_error *err);

/* For any other start: as history_files_open(), to go on after `end`. Removes
 * what is behind, and the only file. */
RK_CHECKED enum rk_code history_files_resume(const char *dir,
					     const struct beginning *begin,
					     uint64_t end, struct parts *parts,
					     struct rk_error *err);

/* Add zeros to the file `path` if it has fewer than `bytes`. */
RK_CHECKED enum rk_code history_files_grow(const char *path,
					   enum file_mode mode, uint64_t bytes,
					   struct rk_error *err);

/* Let there be files for all lines from `begin` up to the byte `end`, with
 * zeros for what is missing. A lost file becomes a part of the one before. */
RK_CHECKED enum rk_code history_files_complete(const char *dir,
					       const struct beginning *begin,
					       uint64_t end,
					       struct rk_error *err);

/* How many bytes there are, with those that were forgotten. RK_ABSENT: there
 * are no files, in either place. */
RK_CHECKED enum rk_code history_files_end(const char *dir, uint64_t *end,
					  struct rk_error *err);

/* Let the file `path`, which begins there, be all of the history. It gets
 * another name, and keeps its own. */
RK_CHECKED enum rk_code history_files_adopt(const char *dir, const char *path,
					    const struct beginning *begin,
					    struct rk_error *err);

/* Move the only file to DIR/history from its name `path`, so that it can get
 * successors. */
RK_CHECKED enum rk_code history_files_split(const char *dir, const char *path,
					    struct rk_error *err);

/* Make the next file, which is empty. */
RK_CHECKED enum rk_code history_files_add(const char *dir, rk_index index,
					  uint64_t offset, int *fd,
					  struct rk_error *err);

/* Sync the names of the files. */
RK_CHECKED enum rk_code history_files_sync(const char *dir,
					   struct rk_error *err);

/* Remove all before the byte `offset`, but nothing behind `begin`, where the
 * member's history begins: its next snapshot names entries from there on. */
RK_CHECKED enum rk_code history_files_prune(const char *dir, uint64_t offset,
					    uint64_t begin,
					    struct rk_error *err);

/* Remove the files that have nothing from `offset` on, and change no other. So
 * whoever has them open still reads all lines. */
RK_CHECKED enum rk_code history_files_drop(const char *dir, uint64_t offset,
					   struct rk_error *err);

/* Remove all of them. */
RK_CHECKED enum rk_code history_files_remove(const char *dir,
					     struct rk_error *err);

#endif /* STORE_HISTORY_FILES_H */
