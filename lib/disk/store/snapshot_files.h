/* snapshot_files.h - files in DIR/snapshot. */

#ifndef DISK_STORE_SNAPSHOT_FILES_H
#define DISK_STORE_SNAPSHOT_FILES_H

#include "disk/store/snapshot.h"

/* Payloads are read and copied in chunks of this size. */
#define SNAPSHOT_CHUNK (256U << 10)

/* The path DIR/snapshot. */
struct path snapshot_dir_path(const char *dir);
[[nodiscard]] enum rk_code snapshot_dir_make(const char *dir,
					     struct rk_error *err);

/* The path DIR/snapshot/<index>-<term><suffix>. */
struct path snapshot_path(const char *dir, struct log_end last,
			  const char *suffix);

/* Read and check one header. RK_CORRUPT if its index and term are not
 * `last`. */
[[nodiscard]] enum rk_code snapshot_read_header(const char *dir,
						struct log_end last,
						struct snapshot_header *h,
						struct rk_error *err);

/* Write a header; after that the snapshot exists. */
[[nodiscard]] enum rk_code
snapshot_write_header(const char *dir, const struct snapshot_header *h,
		      struct rk_error *err);

/* Write a header to the file `name` in DIR/snapshot. */
[[nodiscard]] enum rk_code snapshot_header_save(const char *dir,
						const char *name,
						const struct snapshot_header *h,
						struct rk_error *err);

/* Append the trailer that follows the header line `head` and the payload of
 * `h`. Returns the checksum of all three. */
uint32_t snapshot_trailer(const struct bytes *head,
			  const struct snapshot_header *h, struct bytes *out);

/* Read exactly the bytes [offset, offset + len) of the history. RK_CORRUPT if
 * the files are too short or unreadable. */
[[nodiscard]] enum rk_code snapshot_read(const struct history_files *p,
					 void *data, size_t len,
					 uint64_t offset, struct rk_error *err);

/* Sync the files. With `drops`, also drop them from the page cache, which may
 * hold data that are not on disk. */
[[nodiscard]] enum rk_code snapshot_sync(const struct history_files *p,
					 bool drops, struct rk_error *err);

/* Extend `sums` up to `end`. Errors as for snapshot_read(). */
[[nodiscard]] enum rk_code snapshot_sum(const struct history_files *p,
					uint64_t end, struct sums *sums,
					struct rk_error *err);

/* Extend the checksum `*crc` by `bytes` bytes from `offset` on. Errors as for
 * snapshot_read(). */
[[nodiscard]] enum rk_code snapshot_checksum(const struct history_files *p,
					     uint64_t offset, uint64_t bytes,
					     uint32_t *crc,
					     struct rk_error *err);

#endif /* DISK_STORE_SNAPSHOT_FILES_H */
