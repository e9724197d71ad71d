/* unpack.c - read a file that is compressed with zstd. */

#include "disk/offline/unpack.h"

#include <errno.h>
#include <unistd.h>
#include <zstd.h>
#include <zstd_errors.h>

#include "base/error.h"
#include "base/lazy.h"
#include "base/mem.h"

#define ZSTD(name) LAZY(LAZY_ZSTD, ZSTD_##name)

#define PIECE 131072 /* Bytes to read at a time. */

/* A skippable frame with the size of the next frame: a magic number, the length
 * 4, and the size. */
#define MARK_BYTES 12

#define FRAME_HEADER_BYTES_MAX 18 /* RFC 8878, 3.1.1. */

struct unpack {
	int fd;
	/* Read at `offset`, and leave the position of `fd` alone. */
	bool has_offset;
	uint64_t offset;
	ZSTD_DCtx *z;
	struct bytes input;
	size_t used; /* Of `input`. */
	bool is_in_frame;
};

bool
unpack_is_zstd(struct slice start)
{
	uint32_t magic;

	if (start.len < UNPACK_MAGIC_BYTES)
		return false;
	magic = bytes_get_u32(start.data);
	return magic == ZSTD_MAGICNUMBER || magic == ZSTD_MAGIC_SKIPPABLE_START;
}

enum rk_code
unpack_new(int fd, struct slice start, struct unpack **unpack,
	   struct rk_error *err)
{
	struct unpack *u;
	ZSTD_bounds window;
	ZSTD_DCtx *z;

	if (lazy_load(LAZY_ZSTD, err))
		return err->code;
	z = ZSTD(createDCtx)();
	if (z == nullptr)
		return error_set(err, RK_FAILED, "no memory to decompress it");
	/* By default, libzstd refuses a window above 128 MiB. */
	window = ZSTD(dParam_getBounds)(ZSTD_d_windowLogMax);
	ZSTD(DCtx_setParameter)(z, ZSTD_d_windowLogMax, window.upperBound);
	u = mem_alloc(1, sizeof *u);
	*u = (struct unpack){.fd = fd, .z = z};
	bytes_append(&u->input, start.data, start.len);
	*unpack = u;
	return RK_OK;
}

void
unpack_free(struct unpack *u)
{
	if (u == nullptr)
		return;
	ZSTD(freeDCtx)(u->z);
	bytes_close(&u->input);
	mem_free(u);
}

/* Replace the input with the next bytes; it is empty at the end of the file. */
static enum rk_code
refill(struct unpack *u, struct rk_error *err)
{
	uint8_t *to;
	ssize_t got;

	u->input.len = u->used = 0;
	to = bytes_reserve(&u->input, PIECE);
	do
		got = u->has_offset ? pread(u->fd, to, PIECE, (off_t)u->offset)
				    : read(u->fd, to, PIECE);
	while (got < 0 && errno == EINTR);
	if (got < 0)
		return error_set(err, RK_FAILED, "read: %s", strerror(errno));
	u->input.len = (size_t)got;
	u->offset += (uint64_t)got;
	return RK_OK;
}

/* Decompress until `out` is full, the input is used up, or a frame ends. At the
 * end of the file, libzstd may still hold contents that had no room before. */
static enum rk_code
step(struct unpack *u, ZSTD_outBuffer *out, struct rk_error *err)
{
	ZSTD_inBuffer in;
	size_t left;

	if (u->used == u->input.len && refill(u, err))
		return err->code;
	if (u->input.len == 0 && !u->is_in_frame)
		return RK_OK;
	in = (ZSTD_inBuffer){u->input.data, u->input.len, u->used};
	left = ZSTD(decompressStream)(u->z, out, &in);
	if (ZSTD(getErrorCode)(left) == ZSTD_error_memory_allocation)
		return error_set(err, RK_FAILED, "no memory to decompress it");
	if (ZSTD(isError)(left))
		return error_set(err, RK_CORRUPT, "cannot be decompressed: %s",
				 ZSTD(getErrorName)(left));
	u->used = in.pos;
	u->is_in_frame = left != 0;
	if (u->input.len == 0 && out->pos == 0 && u->is_in_frame)
		return error_set(err, RK_CORRUPT, "ends too early");
	return RK_OK;
}

enum rk_code
unpack_read(struct unpack *u, void *to, size_t len, size_t *got,
	    struct rk_error *err)
{
	ZSTD_outBuffer out = {to, len, 0};

	*got = 0;
	do {
		if (step(u, &out, err))
			return err->code;
	} while (out.pos == 0 && u->input.len > 0);
	*got = out.pos;
	return RK_OK;
}

/* Between two frames: skip those with a mark that lie within the next `*left`
 * bytes of the contents, and deduct them. */
static void
skip_frames(struct unpack *u, uint64_t *left)
{
	uint8_t head[MARK_BYTES + FRAME_HEADER_BYTES_MAX];
	unsigned long long size;

	u->offset -= u->input.len - u->used;
	u->used = u->input.len;
	while (pread(u->fd, head, sizeof head, (off_t)u->offset) ==
		       (ssize_t)sizeof head &&
	       bytes_get_u32(head) == ZSTD_MAGIC_SKIPPABLE_START &&
	       bytes_get_u32(head + 4) == 4) {
		size = ZSTD(getFrameContentSize)(head + MARK_BYTES,
						 FRAME_HEADER_BYTES_MAX);
		if (size >= ZSTD_CONTENTSIZE_ERROR || size > *left)
			return;
		*left -= size;
		u->offset += MARK_BYTES + (uint64_t)bytes_get_u32(head + 8);
	}
}

/* Pass over `left` bytes of the contents, or go to their end. */
static enum rk_code
skip(struct unpack *u, uint64_t left, struct rk_error *err)
{
	void *scratch = mem_resize(nullptr, PIECE, 1);
	enum rk_code rc = RK_OK;
	ZSTD_outBuffer out;

	while (left > 0) {
		out = (ZSTD_outBuffer){scratch,
				       left < PIECE ? (size_t)left : PIECE, 0};
		rc = step(u, &out, err);
		if (rc || (out.pos == 0 && u->input.len == 0))
			break;
		left -= out.pos;
		if (!u->is_in_frame)
			skip_frames(u, &left);
	}
	mem_free(scratch);
	return rc;
}

enum rk_code
unpack_read_at(int fd, void *to, size_t len, uint64_t offset, size_t *got,
	       struct rk_error *err)
{
	struct unpack *u = nullptr;
	size_t more = 1;
	enum rk_code rc;

	if (unpack_new(fd, (struct slice){nullptr, 0}, &u, err))
		return err->code;
	u->has_offset = true;
	rc = skip(u, offset, err);
	for (*got = 0; !rc && *got < len && more > 0; *got += more)
		rc = unpack_read(u, (char *)to + *got, len - *got, &more, err);
	unpack_free(u);
	return rc;
}
