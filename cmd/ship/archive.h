/* archive.h - read compressed files at any offset, and in turns.
 *
 * An archive can only be decompressed from its beginning, which may take
 * minutes, and each pass asks the same questions about it. So the answers about
 * a large archive are remembered, and its decoder is kept where it has stopped.
 * Then an archive is decompressed twice: to check it, and to ship it.
 *
 * A follower has only a short time for that in each turn. After it, a function
 * that would have to decompress more fails with ARCHIVE_PAUSED. The caller must
 * discard what it has concluded in this turn, and ask again in the next one. */

#ifndef SHIP_ARCHIVE_H
#define SHIP_ARCHIVE_H

#include <errno.h>
#include <stdint.h>

#include "ship/decoder.h"

#define ARCHIVE_PAUSED EINPROGRESS

/* So many bytes before the decoder's offset can be read again at no cost. */
#define ARCHIVE_HISTORY_BYTES (65U << 16)

/* The large archives of the process. Zeros are a valid beginning. */
struct archives {
	bool takes_turns;
	uint64_t spent_ms; /* On decompressing, in this turn. */
	/* How often a function has failed with ARCHIVE_PAUSED. */
	uint64_t pause_count;
	uint64_t swept_ms;
	struct archive **items;
	size_t count, cap;
};

struct file;

void archives_close(struct archives *all);
void archives_begin_turn(struct archives *all);

/* Forget the archives that nobody has read for a while. Call this only when all
 * logs have had a turn. */
void archives_sweep(struct archives *all);

/* In the remaining functions, `f` has one of the four compressions, and `fd` is
 * a descriptor of it. Those with `fd` return an errno, or 0. */

/* Set `nul_bytes`, `head` and `head_len` of `f`. */
int archive_load(struct file *f, int fd);

/* Check the whole file, and set `length` and `has_rest` of `f`. */
int archive_measure(struct file *f, int fd);

/* Read `*len` bytes at `at`, which counts the NULs before the content. `*len`
 * becomes less at the end of the data, and on failure. archive_peek() is for a
 * window or so; it remembers the bytes and those around them. */
int archive_read(const struct file *f, int fd, int64_t at, char *to,
		 size_t *len);
int archive_peek(const struct file *f, int fd, int64_t at, char *to,
		 size_t *len);

/* Free the decoder of `f`, which has been read to its end. */
void archive_finish(const struct file *f);

#endif /* SHIP_ARCHIVE_H */
