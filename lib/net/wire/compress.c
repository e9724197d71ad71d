/* compress.c - bodies with "Content-Encoding: zstd". */

#include "net/wire/compress.h"

#include <zstd.h>

#include "base/error.h"
#include "base/lazy.h"
#include "base/mem.h"

#define ZSTD(name) LAZY(LAZY_ZSTD, ZSTD_##name)

/* The fastest level that also shortens base64. */
#define LEVEL 1

enum rk_code
compress_load(struct rk_error *err)
{
	return lazy_load(LAZY_ZSTD, err);
}

/* False: `to` is full, or libzstd has failed. */
static bool
add(ZSTD_CCtx *z, struct slice part, ZSTD_outBuffer *to, ZSTD_EndDirective end)
{
	ZSTD_inBuffer from = {part.data, part.len, 0};
	const size_t left = ZSTD(compressStream2)(z, to, &from, end);

	return left == 0 && from.pos == from.size;
}

bool
compress_body(struct slice head, struct slice rest, struct bytes *out)
{
	const size_t len = head.len + rest.len;
	ZSTD_outBuffer to = {mem_resize(nullptr, len, 1), len, 0};
	ZSTD_CCtx *z = ZSTD(createCCtx)();
	const bool fits =
		z != nullptr &&
		!ZSTD(isError)(ZSTD(CCtx_setParameter)(
			z, ZSTD_c_compressionLevel, LEVEL)) &&
		!ZSTD(isError)(
			ZSTD(CCtx_setParameter)(z, ZSTD_c_checksumFlag, 1)) &&
		!ZSTD(isError)(ZSTD(CCtx_setPledgedSrcSize)(z, len)) &&
		add(z, head, &to, ZSTD_e_continue) &&
		add(z, rest, &to, ZSTD_e_end);

	ZSTD(freeCCtx)(z);
	if (fits)
		bytes_append(out, to.dst, to.pos);
	mem_free(to.dst);
	return fits;
}

enum rk_code
compress_expand(struct slice frame, size_t most, struct bytes *out,
		struct rk_error *err)
{
	unsigned long long size;
	size_t len;

	if (compress_load(err))
		return err->code;
	size = ZSTD(getFrameContentSize)(frame.data, frame.len);
	if (size == 0 || size == ZSTD_CONTENTSIZE_UNKNOWN ||
	    size == ZSTD_CONTENTSIZE_ERROR ||
	    ZSTD(findFrameCompressedSize)(frame.data, frame.len) != frame.len)
		return error_set(err, RK_USAGE,
				 "the body is not one zstd frame with a size");
	if (size > most)
		return error_set(err, RK_REJECTED,
				 "the body expands to more than %zu bytes",
				 most);
	out->len = out->cap = (size_t)size;
	out->data = mem_resize(nullptr, out->cap, 1);
	len = ZSTD(decompress)(out->data, out->cap, frame.data, frame.len);
	if (len == size)
		return RK_OK;
	bytes_close(out);
	return error_set(err, RK_USAGE, "the compressed body is corrupt: %s",
			 ZSTD(getErrorName)(len));
}
