/* saved.h - the internals of struct rk_saved, which reads a saved snapshot.
 *
 * The source may also be the data directory of a cluster whose majority is
 * lost, which is only read. All entries that it holds count, even those that
 * the old cluster may not have committed: one of them may have been
 * acknowledged by a member that is lost. */

#ifndef DISK_OFFLINE_SAVED_H
#define DISK_OFFLINE_SAVED_H

#include "disk/offline/remains.h"
#include "disk/offline/unpack.h"
#include "net/wire/codec_members.h"

struct saved {
	/* A directory has no payload: the log entries after its snapshot would
	 * have to be applied first. `header` describes its last entry and its
	 * newest configuration, which has no voters if the initial members
	 * never changed. */
	bool is_directory;
	struct source source;       /* Of a directory. */
	struct addresses addresses; /* The newest members of a directory. */
	/* In place of a directory's log; or null. */
	struct log_salvage *salvage;
	int fd;
	struct unpack *unpack; /* If `fd` is compressed; else null. */
	bool is_scratch; /* restore_take_saved() frees what it has read of `fd`.
			  */
	char *name;
	struct snapshot_header header;
	struct rk_saved_info info;
	struct bytes line;   /* The header line as it was read. */
	struct bytes buffer; /* Bytes read, but not consumed yet. */
	uint32_t body_crc;   /* Of the payload and the state, so far. */
	const int
		*state_fd; /* rk_saved_read() writes the state here; or null. */
	bool ended;        /* The end of the file was read. */
};

/* The public struct rk_saved is a handle for this, and has no definition. */
static inline struct saved *
saved_of(const struct rk_saved *handle)
{
	return (struct saved *)handle;
}

/* Store the payload as a snapshot in the data directory `dir`, with the header
 * `h`. The checksums are verified before the snapshot exists. */
[[nodiscard]] enum rk_code restore_take_saved(struct saved *s, const char *dir,
					      const struct snapshot_header *h,
					      struct rk_error *err);

/* RK_CORRUPT if a file that begins with `start` is compressed. Backups often
 * are, and must not be reported as damaged. Only rk_saved_open() reads zstd. */
[[nodiscard]] enum rk_code saved_refuse_compressed(const char *name,
						   struct slice start,
						   struct rk_error *err);

#endif /* DISK_OFFLINE_SAVED_H */
