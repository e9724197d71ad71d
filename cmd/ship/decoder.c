/* decoder.c - decompress a file of gzip, zstd, xz or bzip2 from its beginning.
 */

#include "ship/decoder.h"

#include <bzlib.h>
#include <errno.h>
#include <lzma.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include "base/mem.h"

#define INPUT_BYTES 65536

/* The longest beginning of a stream that begins_stream() compares. */
#define START_BYTES 6

/* For inflateInit2(): the largest window, and the header of gzip. */
#define GZIP_WINDOW_BITS (MAX_WBITS + 16)

/* The part of a buffer that is left to read, or to fill. */
struct span {
	char *at;
	size_t len;
};

struct decoder {
	enum packing packing;
	z_stream gzip;
	ZSTD_DCtx *zstd;
	lzma_stream xz;
	bz_stream bzip2;
	bool is_in_stream;  /* The file must not end here. */
	uint64_t nul_count; /* Since the end of the last stream. */
	off_t read_bytes;   /* The offset in the file at which `in` ends. */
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

struct decoder *
decoder_new(enum packing packing)
{
	struct decoder *const d = mem_alloc(1, sizeof *d);

	d->packing = packing;
	return d;
}

/* Each library accepts a stream that is zeroed, or was ended before. */
void
decoder_free(struct decoder *d)
{
	if (d == nullptr)
		return;
	inflateEnd(&d->gzip);
	ZSTD_freeDCtx(d->zstd);
	lzma_end(&d->xz);
	BZ2_bzDecompressEnd(&d->bzip2);
	mem_free(d);
}

/* ---- within a stream ---- */

static void
leave(struct span *s, size_t len)
{
	s->at += s->len - len;
	s->len = len;
}

/* The next four functions decompress some of `d->in` to `out`, after they have
 * begun a stream if none is under way. They return an errno, or 0. */

static int
step_gzip(struct decoder *d, struct span *out)
{
	z_stream *const z = &d->gzip;
	int rc;

	if (!d->is_in_stream && inflateInit2(z, GZIP_WINDOW_BITS) != Z_OK)
		return ENOMEM;
	z->next_in = (Bytef *)d->in.at;
	z->avail_in = (unsigned)d->in.len;
	z->next_out = (Bytef *)out->at;
	z->avail_out = (unsigned)out->len;
	rc = inflate(z, Z_NO_FLUSH);
	leave(&d->in, z->avail_in);
	leave(out, z->avail_out);
	d->is_in_stream = rc != Z_STREAM_END;
	if (rc == Z_STREAM_END)
		inflateEnd(z);
	if (rc == Z_OK || rc == Z_STREAM_END)
		return 0;
	return rc == Z_MEM_ERROR ? ENOMEM : EBADMSG;
}

static int
step_zstd(struct decoder *d, struct span *out)
{
	ZSTD_inBuffer from = {d->in.at, d->in.len, 0};
	ZSTD_outBuffer to = {out->at, out->len, 0};
	size_t rc;

	if (d->zstd == nullptr) {
		d->zstd = ZSTD_createDCtx();
		if (d->zstd == nullptr)
			return ENOMEM;
		/* By default, libzstd refuses the windows of zstd --long. */
		ZSTD_DCtx_setParameter(
			d->zstd, ZSTD_d_windowLogMax,
			ZSTD_dParam_getBounds(ZSTD_d_windowLogMax).upperBound);
	}
	rc = ZSTD_decompressStream(d->zstd, &to, &from);
	leave(&d->in, from.size - from.pos);
	leave(out, to.size - to.pos);
	d->is_in_stream = rc != 0;
	if (!ZSTD_isError(rc))
		return 0;
	return ZSTD_getErrorCode(rc) == ZSTD_error_memory_allocation ? ENOMEM
								     : EBADMSG;
}

static int
step_xz(struct decoder *d, struct span *out)
{
	lzma_stream *const z = &d->xz;
	lzma_ret rc;

	if (!d->is_in_stream &&
	    lzma_stream_decoder(z, UINT64_MAX, 0) != LZMA_OK)
		return ENOMEM;
	z->next_in = (const uint8_t *)d->in.at;
	z->avail_in = d->in.len;
	z->next_out = (uint8_t *)out->at;
	z->avail_out = out->len;
	rc = lzma_code(z, LZMA_RUN);
	leave(&d->in, z->avail_in);
	leave(out, z->avail_out);
	d->is_in_stream = rc != LZMA_STREAM_END;
	if (rc == LZMA_OK || rc == LZMA_STREAM_END)
		return 0;
	return rc == LZMA_MEM_ERROR ? ENOMEM : EBADMSG;
}

static int
step_bzip2(struct decoder *d, struct span *out)
{
	bz_stream *const z = &d->bzip2;
	int rc;

	if (!d->is_in_stream && BZ2_bzDecompressInit(z, 0, 0) != BZ_OK)
		return ENOMEM;
	z->next_in = d->in.at;
	z->avail_in = (unsigned)d->in.len;
	z->next_out = out->at;
	z->avail_out = (unsigned)out->len;
	rc = BZ2_bzDecompress(z);
	leave(&d->in, z->avail_in);
	leave(out, z->avail_out);
	d->is_in_stream = rc != BZ_STREAM_END;
	if (rc == BZ_STREAM_END)
		BZ2_bzDecompressEnd(z);
	if (rc == BZ_OK || rc == BZ_STREAM_END)
		return 0;
	return rc == BZ_MEM_ERROR ? ENOMEM : EBADMSG;
}

static int (*const steps[])(struct decoder *, struct span *) = {
	[PACKING_GZIP] = step_gzip,
	[PACKING_ZSTD] = step_zstd,
	[PACKING_XZ] = step_xz,
	[PACKING_BZIP2] = step_bzip2,
};

/* ---- between streams ---- */

/* Whether `in` begins with `magic`, or is a beginning of it. */
static bool
agrees(struct span in, const char *magic, size_t len)
{
	return memcmp(in.at, magic, in.len < len ? in.len : len) == 0;
}

/* Whether another stream of the same kind follows. NULs before it are a hole,
 * in which a crash may have lost lines; only xz allows them, as padding. */
static bool
begins_stream(const struct decoder *d)
{
	const struct span after_first = {d->in.at + 1, d->in.len - 1};

	if (d->packing == PACKING_XZ)
		return d->nul_count % 4 == 0 && agrees(d->in, "\3757zXZ", 6);
	if (d->nul_count > 0)
		return false;
	if (d->packing == PACKING_GZIP)
		return agrees(d->in, "\x1f\x8b", 2);
	if (d->packing == PACKING_BZIP2)
		return agrees(d->in, "BZh", 3);
	/* A skippable frame of zstd has one of 16 numbers. */
	return agrees(d->in, "\x28\xb5\x2f\xfd", 4) ||
	       ((d->in.at[0] & 0xf0) == 0x50 &&
		agrees(after_first, "\x2a\x4d\x18", 3));
}

/* Returns whether there were any. */
static bool
skip_nuls(struct decoder *d)
{
	size_t count = 0;

	while (count < d->in.len && d->in.at[count] == '\0')
		count++;
	leave(&d->in, d->in.len - count);
	d->nul_count += count;
	return count > 0;
}

/* Fill the input, beginning with the bytes that are left of it. */
static bool
refill(struct decoder *d, int fd)
{
	const off_t from = d->read_bytes - (off_t)d->in.len;
	const ssize_t n = pread(fd, d->input, sizeof d->input, from);

	if (n < 0)
		return false;
	d->in = (struct span){d->input, (size_t)n};
	d->read_bytes = from + n;
	return true;
}

enum decoder_status
decoder_read(struct decoder *d, int fd, char *to, size_t *len)
{
	const size_t room = *len;
	struct span out = {to, room};
	bool is_at_eof;
	int error;

	*len = 0;
	if (d->in.len < (d->is_in_stream ? 1 : START_BYTES) && !refill(d, fd))
		return DECODER_FAILED;
	is_at_eof = d->in.len == 0;
	if (!d->is_in_stream) {
		if (is_at_eof)
			return DECODER_END;
		if (skip_nuls(d))
			return DECODER_MORE;
		if (!begins_stream(d))
			return DECODER_REST;
		d->nul_count = 0;
	}
	error = steps[d->packing](d, &out);
	*len = room - out.len;
	/* After the file's end, a library may still have data to return. */
	if (error == 0 && is_at_eof && d->is_in_stream && *len == 0)
		error = EBADMSG;
	errno = error;
	return error != 0 ? DECODER_FAILED : DECODER_MORE;
}
