/* file.h - the file system, as the store and tls use it.
 *
 * The functions are thin, so that tests can link another file.c that loses
 * unsynced writes, tears writes, fails the nth call or flips bits. Each
 * function fills `err` itself, with errno and the file name. Files are opened
 * with O_CLOEXEC and O_NOFOLLOW, and get O_NOATIME if that is permitted. New
 * files have mode 0600, new directories 0700.
 *
 * Only the history uses its descriptors directly, in history/history*.c,
 * history/linefile.c and history/parts.c. */

#ifndef BASE_FILE_H
#define BASE_FILE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#include "base/bytes.h"
#include "base/path.h"
#include "raftkit.h"

enum file_mode {
	FILE_READ,
	FILE_WRITE,      /* Read and write; must exist. */
	FILE_CREATE,     /* Read and write; created if it is missing. */
	FILE_CREATE_NEW, /* Read and write; must not exist. */
};

/* RK_ABSENT if the file does not exist, RK_FAILED after other errors. The
 * caller closes `*fd` with file_close(). */
[[nodiscard]] enum rk_code file_open(const char *path, enum file_mode mode,
				     int *fd, struct rk_error *err);
void file_close(int fd);

/* Read `len` bytes at `offset`; fewer only at the end of the file. After a
 * failure, errno says why. */
[[nodiscard]] enum rk_code file_read_at(int fd, void *data, size_t len,
					uint64_t offset, size_t *got,
					struct rk_error *err);

/* Like file_read_at(), but each 4 KiB page that the disk cannot read (EIO) is
 * returned as zeros. `*is_damaged` tells whether there was such a page. */
[[nodiscard]] enum rk_code file_read_lenient(int fd, void *data, size_t len,
					     uint64_t offset, size_t *got,
					     bool *is_damaged,
					     struct rk_error *err);

/* Write all parts. RK_REJECTED if the disk or the quota is full (ENOSPC,
 * EDQUOT), RK_FAILED after other errors. After a failure some of the data may
 * have been written. */
[[nodiscard]] enum rk_code file_write_at(int fd, const struct iovec *parts,
					 int count, uint64_t offset,
					 struct rk_error *err);

/* With direct I/O, addresses, offsets and lengths are multiples of this. */
#define FILE_BLOCK_BYTES 4096U

/* Turn direct I/O on or off: it bypasses the page cache, but still needs a
 * sync. False if the file system does not support it. */
bool file_set_direct(int fd, bool is_direct);

/* Reserve disk blocks for the bytes [from, to), which then read as zeros. The
 * file grows to `to` bytes if it is shorter. `*done` is false if the file
 * system does not support this. RK_REJECTED if there is no space, RK_FAILED
 * after other errors. */
[[nodiscard]] enum rk_code file_allocate(int fd, uint64_t from, uint64_t to,
					 bool *done, struct rk_error *err);

/* Like file_allocate(), but the size of the file does not change. */
[[nodiscard]] enum rk_code file_set_aside(int fd, uint64_t from, uint64_t to,
					  bool *done, struct rk_error *err);

/* btrfs is copy-on-write: an overwrite needs new blocks, which a full disk
 * lacks even if the file was preallocated. Disable that for new files in this
 * directory. btrfs then neither checksums nor compresses them (btrfs(5),
 * chattr(1)). */
void file_disable_cow(const char *dir);
/* Whether this file is copy-on-write although new files in `dir` are not. That
 * cannot be changed once a file has data. */
bool file_is_cow(const char *dir, const char *path);

/* Punch a hole: free the disk space of the first `bytes`, which then read as
 * zeros. Does nothing if the file system does not support this. */
void file_punch_hole(int fd, uint64_t bytes);

/* Start writeback of the bytes [from, to), so that a later sync has less to do.
 * Only that sync tells whether the data are on disk. */
void file_start_writeback(int fd, uint64_t from, uint64_t to);

/* Ask the kernel to drop the file's clean pages from the page cache. */
void file_drop(int fd);

/* fdatasync, fsync. Never retry after a failure: the kernel may have dropped
 * the data that it could not write, and then reports success. */
[[nodiscard]] enum rk_code file_sync_data(int fd, struct rk_error *err);
[[nodiscard]] enum rk_code file_sync(int fd, struct rk_error *err);
[[nodiscard]] enum rk_code file_sync_dir(const char *path,
					 struct rk_error *err);

/* fsync, then drop the file from the page cache, which may hold data that never
 * reached the disk. Later reads come from the disk. */
[[nodiscard]] enum rk_code file_sync_and_drop(int fd, struct rk_error *err);

/* Whether the open file `fd` is known to be gone from `path`, which is below
 * the data directory `dir`: it was deleted, replaced, moved, or hidden by a
 * mount. A rename of `dir` as a whole does not count while nothing else has
 * that name, as no start could open an outdated copy. */
bool file_is_displaced(int fd, const char *dir, const char *path);

/* Whether anything is known to exist at `path`, following links. */
bool file_exists(const char *path);

/* `path` with the working directory before it; unchanged if it is absolute, or
 * if this user cannot reach that directory by its name. The caller frees the
 * result with mem_free(). */
char *file_absolute_path(const char *path);

[[nodiscard]] enum rk_code file_size(int fd, uint64_t *size,
				     struct rk_error *err);
[[nodiscard]] enum rk_code file_truncate(int fd, uint64_t size,
					 struct rk_error *err);
[[nodiscard]] enum rk_code file_rename(const char *from, const char *to,
				       struct rk_error *err);
[[nodiscard]] enum rk_code file_link(const char *from, const char *to,
				     struct rk_error *err);
[[nodiscard]] enum rk_code file_unlink(const char *path, struct rk_error *err);

/* RK_OK also if the directory exists; `*made` is true if it is new. */
[[nodiscard]] enum rk_code file_make_dir(const char *path, bool *made,
					 struct rk_error *err);

/* The names in a directory, sorted, without "." and "..". The caller frees them
 * with file_list_free(); after an error there are none. */
[[nodiscard]] enum rk_code file_list(const char *path, char ***names,
				     size_t *count, struct rk_error *err);
void file_list_free(char **names, size_t count);

/* Lock the file. RK_REJECTED if it is locked through another descriptor, even
 * in this process; `*holder` is the pid of its owner, or 0 if not known. */
[[nodiscard]] enum rk_code file_lock(int fd, int64_t *holder,
				     struct rk_error *err);

/* Release the lock and close `fd`, which may be -1. */
void file_unlock(int fd);

/* Whether another descriptor holds the lock of file_lock(). If so, `*holder` is
 * the pid of its owner, or 0 if not known. */
bool file_is_locked(int fd, int64_t *holder);

/* The bytes available to this user on the file system of `path`, and its total
 * size for users, as df(1) counts them. False if unknown. Like
 * file_disk_usage(), this blocks on a slow disk. */
bool file_space(const char *path, uint64_t *free_bytes, uint64_t *disk_bytes);
/* Both are 0 if the file system has no limit, or does not say. */
void file_inodes(const char *path, uint64_t *free_count, uint64_t *count);

/* Whether the file system of the file `path` refuses to give it a second name.
 */
bool file_lacks_links(const char *path);

/* Whether the file system of `path` may compress files, so that they fit in
 * less space than their size. */
bool file_may_compress(const char *path);

/* The disk usage of the files in the directory, as du(1) counts it, without
 * subdirectories. */
uint64_t file_disk_usage(const char *dir);

/* Like path_join(), but on the heap. The caller frees the result with
 * mem_free(). */
char *file_path(const char *dir, const char *name);

/* Whether `name` is <first>-<second><suffix>, with two decimal numbers. */
bool file_name_parse(const char *name, const char *suffix, uint64_t *first,
		     uint64_t *second);

/* RK_OK if the file can be read, RK_ABSENT if it does not exist. */
[[nodiscard]] enum rk_code file_find(const char *path, struct rk_error *err);

/* file_unlink(), but RK_OK also if the file does not exist. */
[[nodiscard]] enum rk_code file_remove(const char *path, struct rk_error *err);

/* Open the file for writing: create it, or truncate it if it exists. */
[[nodiscard]] enum rk_code file_open_empty(const char *path, int *fd,
					   struct rk_error *err);

/* file_open() and file_size(). After a failure the file is not open. */
[[nodiscard]] enum rk_code file_open_sized(const char *path,
					   enum file_mode mode, int *fd,
					   uint64_t *size,
					   struct rk_error *err);

/* file_write_at() for one part. */
[[nodiscard]] enum rk_code file_write(int fd, const void *data, size_t len,
				      uint64_t offset, struct rk_error *err);

/* Rename the file `from` in `dir` to `to`, and sync the directory. */
[[nodiscard]] enum rk_code file_publish(const char *dir, const char *from,
					const char *to, struct rk_error *err);

/* Replace the file `name` in `dir` atomically: after a crash it has either the
 * old or the new content. A temporary file is written, synced and renamed, then
 * the directory is synced. */
[[nodiscard]] enum rk_code file_replace(const char *dir, const char *name,
					struct slice data,
					struct rk_error *err);

/* Append the content of a file to `out`. RK_CORRUPT if it has more than `max`
 * bytes, or if the disk cannot read some of them. */
[[nodiscard]] enum rk_code file_read_whole(const char *path, size_t max,
					   struct bytes *out,
					   struct rk_error *err);

#endif /* BASE_FILE_H */
