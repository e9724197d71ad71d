/* unpack.h - read a file that is compressed with zstd.
 *
 * The memory that this takes depends on the window of the file's frames, not on
 * its size. That window is at most 2 GiB, as with zstd --long=31. */

#ifndef DISK_OFFLINE_UNPACK_H
#define DISK_OFFLINE_UNPACK_H

#include "base/bytes.h"
#include "raftkit.h"

#define UNPACK_MAGIC_BYTES 4

struct unpack;

/* Whether a file that begins with `start` is compressed with zstd. */
bool unpack_is_zstd(struct slice start);

/* Begin to read the file or pipe `fd`, from which the caller has read `start`.
 * That is copied. RK_FAILED: libzstd cannot be loaded. */
[[nodiscard]] enum rk_code unpack_new(int fd, struct slice start,
				      struct unpack **unpack,
				      struct rk_error *err);
void unpack_free(struct unpack *u); /* Accepts null. */

/* Get up to `len` bytes of the contents; `*got` is 0 only at their end.
 * RK_CORRUPT: the file is damaged, or ends within a frame. RK_FAILED: it cannot
 * be read, or there is no memory for its window. */
[[nodiscard]] enum rk_code unpack_read(struct unpack *u, void *to, size_t len,
				       size_t *got, struct rk_error *err);

/* As file_read_at(), for the contents of the regular file `fd`. Frames whose
 * sizes are known are skipped unverified; see cmd/snapshot/output.h. In other
 * files, all that precedes `offset` is decompressed. */
[[nodiscard]] enum rk_code unpack_read_at(int fd, void *to, size_t len,
					  uint64_t offset, size_t *got,
					  struct rk_error *err);

#endif /* DISK_OFFLINE_UNPACK_H */
