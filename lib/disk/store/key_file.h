/* key_file.h - DIR/keys: a checkpoint of the table of keys.
 *
 * The table is derived from the history, so the file may be lost or damaged;
 * the next startup then reads the whole history. The file is text:
 *
 *   rk-keys FROM\n
 *   INDEX AT TTL_MS KEY\n       for each key
 *   end UPTO CRC32C\n           of all bytes before this line
 *
 * INDEX is the key's newest entry, and AT that entry or its copy. A hash of the
 * author and a slash may precede TTL_MS, the lease.
 *
 * The rows are written in pieces while entries are applied. So they are
 * consistent only after the entries from FROM to at least UPTO have been
 * replayed. */

#ifndef DISK_STORE_KEY_FILE_H
#define DISK_STORE_KEY_FILE_H

#include "base/bytes.h"
#include "raftkit.h"

/* All these functions are slow, and may be called on any thread. */

/* Writes a temporary file, which replaces the old one when it is finished. */
struct key_writer;
[[nodiscard]] enum rk_code key_writer_open(const char *dir, rk_index from,
					   struct key_writer **w,
					   struct rk_error *err);
/* Add some rows. RK_REJECTED: the disk is full. */
[[nodiscard]] enum rk_code
key_writer_add(struct key_writer *w, struct slice rows, struct rk_error *err);
[[nodiscard]] enum rk_code
key_writer_finish(struct key_writer *w, rk_index upto, struct rk_error *err);
/* Free the writer, and remove an unfinished file. `w` may be null. */
void key_writer_close(struct key_writer *w);

/* Reads the file. RK_ABSENT if it does not exist. */
struct key_reader;
[[nodiscard]] enum rk_code key_reader_open(const char *dir, rk_index *from,
					   struct key_reader **r,
					   struct rk_error *err);
/* Get the next rows, which are valid until the next call. `*upto` is 0 until
 * all rows have been returned. After RK_CORRUPT, discard all rows. */
[[nodiscard]] enum rk_code key_reader_next(struct key_reader *r,
					   struct slice *rows, rk_index *upto,
					   struct rk_error *err);
void key_reader_close(struct key_reader *r); /* `r` may be null. */

#endif /* DISK_STORE_KEY_FILE_H */
