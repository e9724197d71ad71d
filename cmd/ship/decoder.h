/* decoder.h - decompress a file of gzip, zstd, xz or bzip2 from its beginning.
 *
 * A file may consist of several streams, as after `gzip -c more >>file`. */

#ifndef SHIP_DECODER_H
#define SHIP_DECODER_H

#include <stddef.h>

enum packing {
	PACKING_NONE,
	PACKING_GZIP,
	PACKING_ZSTD,
	PACKING_XZ,
	PACKING_BZIP2,
	PACKING_OTHER, /* It is named like an archive, but is none of these. */
};

#define DECODER_MAGIC_BYTES 10

/* What the first bytes of a file say; never PACKING_OTHER. */
enum packing decoder_packing(const char magic[DECODER_MAGIC_BYTES]);

struct decoder;

enum decoder_status {
	DECODER_MORE, /* The file has not ended yet. */
	DECODER_END,  /* Nothing follows the last stream, or only NULs. */
	DECODER_REST, /* Bytes follow that do not continue the streams. */
	DECODER_FAILED,
};

/* `packing` is one of the four compressions. */
struct decoder *decoder_new(enum packing packing);
void decoder_free(struct decoder *d);

/* Decompress up to `*len` bytes, and set `*len` to their number. That may be 0
 * even before the end, as one call does only a small amount of work. `fd` is
 * any descriptor of the file. Call this only until the status is final.
 *
 * DECODER_FAILED sets errno. EBADMSG: the data are damaged or incomplete. */
enum decoder_status decoder_read(struct decoder *d, int fd, char *to,
				 size_t *len);

#endif /* SHIP_DECODER_H */
