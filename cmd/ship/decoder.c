/* decoder.c - decompress a file of gzip, zstd, xz or bzip2 from its beginning.
 */

#include "ship/decoder.h"

#include <bzlib.h>
#include <errno.h>
#include <lzma.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>
#include <zstd.h>

#include "base/mem.h"

#define INPUT_BYTES 65536

/* The part of a buffer that is left to read, or to fill. */
struct span {
	char *at;
	size_t len;
};

struct decoder {
	enum packing packing;
	int fd;
	gzFile gzip; /* It reads and closes `fd` by itself. */
	ZSTD_DCtx *zstd;
	lzma_stream xz;
	bz_stream bzip2;
	bool is_in_stream;     /* The file must not end here. */
	bool has_whole_stream; /* Of bzip2. */
	bool is_at_eof;        /* No input is left. */
	bool is_over;          /* All data have been returned. */
	struct span in;
	char input[INPUT_BYTES];
};

enum packing
decoder_packing(const char magic[DECODER_MAGIC_BYTES])
{
	if (memcmp(magic, "\x1f\x8b\x08", 3) == 0)
		return PACKING_GZIP;
	/* pzstd begins with a skippable frame. */
	if (memcmp(magic, "\x28\xb5\x2f\xfd", 4) == 0 ||
	    memcmp(magic, "\x50\x2a\x4d\x18", 4) == 0)
		return PACKING_ZSTD;
	if (memcmp(magic, "\3757zXZ", 5) == 0)
		return PACKING_XZ;
	/* A line could begin with BZh. A block follows, or the stream's end. */
	if (memcmp(magic, "BZh", 3) == 0 &&
	    (memcmp(magic + 4, "1AY&SY", 6) == 0 ||
	     memcmp(magic + 4, "\x17rE8P\x90", 6) == 0))
		return PACKING_BZIP2;
	return PACKING_NONE;
}

static ZSTD_DCtx *
open_zstd(void)
{
	ZSTD_DCtx *const z = ZSTD_createDCtx();

	if (z == NULL)
		abort();
	/* By default, libzstd refuses the larger windows of zstd --long. */
	ZSTD_DCtx_setParameter(
		z, ZSTD_d_windowLogMax,
		ZSTD_dParam_getBounds(ZSTD_d_windowLogMax).upperBound);
	return z;
}

struct decoder *
decoder_new(enum packing packing, int fd)
{
	struct decoder *const d = mem_alloc(1, sizeof *d);

	d->packing = packing;
	d->fd = fd;
	if (packing == PACKING_GZIP && (d->gzip = gzdopen(fd, "r")) == NULL)
		abort();
	if (packing == PACKING_ZSTD)
		d->zstd = open_zstd();
	if (packing == PACKING_XZ &&
	    lzma_stream_decoder(&d->xz, UINT64_MAX, LZMA_CONCATENATED) !=
		    LZMA_OK)
		abort();
	return d;
}

void
decoder_free(struct decoder *d)
{
	if (d->gzip != NULL)
		gzclose(d->gzip);
	else
		close(d->fd);
	ZSTD_freeDCtx(d->zstd);
	lzma_end(&d->xz);
	if (d->packing == PACKING_BZIP2 && d->is_in_stream)
		BZ2_bzDecompressEnd(&d->bzip2);
	mem_free(d);
}

static size_t
read_gzip(const struct decoder *d, char *to, size_t len, int *error)
{
	const int n = gzread(d->gzip, to, (unsigned)len);
	int code;

	gzerror(d->gzip, &code);
	if (n < (int)len && code != Z_OK)
		*error = code == Z_ERRNO ? EIO : EBADMSG;
	return n > 0 ? (size_t)n : 0;
}

static void
leave(struct span *s, size_t len)
{
	s->at += s->len - len;
	s->len = len;
}

/* The next three functions decompress some of `d->in` to `out`. False: the data
 * are damaged. */

static bool
step_zstd(struct decoder *d, struct span *out)
{
	ZSTD_inBuffer from = {d->in.at, d->in.len, 0};
	ZSTD_outBuffer to = {out->at, out->len, 0};
	const size_t rc = ZSTD_decompressStream(d->zstd, &to, &from);

	leave(&d->in, from.size - from.pos);
	leave(out, to.size - to.pos);
	d->is_in_stream = rc != 0;
	return !ZSTD_isError(rc);
}

/* liblzma takes all streams for one, which ends only with the file. */
static bool
step_xz(struct decoder *d, struct span *out)
{
	lzma_stream *const z = &d->xz;
	lzma_ret rc;

	z->next_in = (const uint8_t *)d->in.at;
	z->avail_in = d->in.len;
	z->next_out = (uint8_t *)out->at;
	z->avail_out = out->len;
	rc = lzma_code(z, d->is_at_eof ? LZMA_FINISH : LZMA_RUN);
	leave(&d->in, z->avail_in);
	leave(out, z->avail_out);
	d->is_in_stream = rc != LZMA_STREAM_END;
	return rc == LZMA_OK || rc == LZMA_STREAM_END;
}

/* Like zlib and bzip2(1), this ignores bytes that follow a stream and begin no
 * other. */
static bool
step_bzip2(struct decoder *d, struct span *out)
{
	bz_stream *const z = &d->bzip2;
	int rc;

	if (!d->is_in_stream && BZ2_bzDecompressInit(z, 0, 0) != BZ_OK)
		abort();
	z->next_in = d->in.at;
	z->avail_in = (unsigned)d->in.len;
	z->next_out = out->at;
	z->avail_out = (unsigned)out->len;
	rc = BZ2_bzDecompress(z);
	leave(&d->in, z->avail_in);
	leave(out, z->avail_out);
	d->is_in_stream = rc != BZ_STREAM_END;
	if (rc == BZ_STREAM_END) {
		BZ2_bzDecompressEnd(z);
		d->has_whole_stream = true;
	}
	d->is_over = rc == BZ_DATA_ERROR_MAGIC && d->has_whole_stream;
	return rc == BZ_OK || rc == BZ_STREAM_END || d->is_over;
}

static bool
step(struct decoder *d, struct span *out)
{
	if (d->packing == PACKING_ZSTD)
		return step_zstd(d, out);
	return d->packing == PACKING_XZ ? step_xz(d, out) : step_bzip2(d, out);
}

/* Returns an errno, or 0. */
static int
advance(struct decoder *d, struct span *out)
{
	const size_t room = out->len;

	if (d->in.len == 0 && !d->is_at_eof) {
		const ssize_t n = read(d->fd, d->input, sizeof d->input);

		if (n < 0)
			return errno;
		d->in = (struct span){d->input, (size_t)n};
		d->is_at_eof = n == 0;
	}
	if (d->is_at_eof && !d->is_in_stream) {
		d->is_over = true;
		return 0;
	}
	if (!step(d, out))
		return EBADMSG;
	/* After the file's end, a library may still have data to return. */
	return d->is_at_eof && d->is_in_stream && out->len == room ? EBADMSG
								   : 0;
}

size_t
decoder_read(struct decoder *d, char *to, size_t len, int *error)
{
	struct span out = {to, len};

	*error = 0;
	if (d->gzip != NULL)
		return read_gzip(d, to, len, error);
	while (out.len > 0 && !d->is_over && *error == 0)
		*error = advance(d, &out);
	return len - out.len;
}
