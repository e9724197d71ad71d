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

/* Take `fd`, whose file has one of the four compressions. */
struct decoder *decoder_new(enum packing packing, int fd);

/* Also close the descriptor. */
void decoder_free(struct decoder *d);

/* Get the next bytes. There are fewer than `len` only at the end, or if
 * `*error` is set to an errno. EBADMSG: the data are damaged or incomplete. */
size_t decoder_read(struct decoder *d, char *to, size_t len, int *error);

#endif /* SHIP_DECODER_H */
