/* output.h - write a snapshot to a file, compressed or as it is.
 *
 * A compressed file is a series of zstd frames. Each but the first follows a
 * skippable frame that holds its compressed size, as in the files of pzstd(1).
 * So lib/disk/offline/unpack.c reaches any offset without decompressing all
 * that precedes it, and raft-backup compares its files in little time. */

#ifndef SNAPSHOT_OUTPUT_H
#define SNAPSHOT_OUTPUT_H

#include "shared/cmd.h"

/* The caller sets the first three fields, and zeroes the others. */
struct output {
	int fd;
	bool compresses;
	/* The file is on a member's disk, and must leave it its margin. */
	bool spares_margin;
	uint64_t bytes; /* Written to `fd`. */
	char *pending;  /* The contents of the next frame. */
	size_t pending_len;
};

/* Write `len` bytes, or keep them for the next frame. `name` is for messages.
 * RK_REJECTED: they would take the margin. RK_FAILED: any other error. */
enum rk_code output_write(struct output *o, const void *data, size_t len,
			  const char *name, struct rk_error *err);

/* Write the bytes that were kept. It fails as output_write() does. */
enum rk_code output_flush(struct output *o, const char *name,
			  struct rk_error *err);

/* Forget all bytes, so that `o` can write the file again. `fd` stays open. */
void output_reset(struct output *o);

/* Report that `verb` has failed on the file `name`, with `errno` as the cause.
 * RK_REJECTED: the disk is full. */
enum rk_code output_fail(const char *verb, const char *name,
			 struct rk_error *err);

#endif /* SNAPSHOT_OUTPUT_H */
