/* output.c - write a snapshot to a file, compressed or as it is. */

#include "snapshot/output.h"

#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>
#include <zstd.h>

#include "base/mem.h"
#include "records/disk_margin.h"

#define MIB (UINT64_C(1) << 20)

/* The contents of a frame. Larger ones hardly compress better. */
#define FRAME_BYTES (8U << 20)

/* This looks before each write, as the member uses the disk meanwhile. The size
 * in the header would not do: a file system may compress the file. */
static enum rk_code
check_margin(int fd, size_t len, struct rk_error *err)
{
	uint64_t margin;

	if (disk_margin_allows(fd, len, &margin))
		return RK_OK;
	return cmd_error(err, RK_REJECTED,
			 "nothing was saved. Delete old backups, or save to "
			 "another disk. If they are not compressed, set "
			 "BACKUP_OPTIONS=-z",
			 "the backup would leave less than %" PRIu64
			 " MiB free on a member's disk",
			 margin / MIB);
}

enum rk_code
output_fail(const char *verb, const char *name, struct rk_error *err)
{
	const bool is_full = errno == ENOSPC || errno == EDQUOT;

	return cmd_error(err, is_full ? RK_REJECTED : RK_FAILED, nullptr,
			 "%s %s: %s", verb, name, strerror(errno));
}

static enum rk_code
put(struct output *o, const void *data, size_t len, const char *name,
    struct rk_error *err)
{
	if (o->spares_margin && check_margin(o->fd, len, err))
		return err->code;
	/* All programs exit 1 if they cannot write their standard output. */
	if (cmd_write_all(o->fd, data, len) < len)
		return o->fd != STDOUT_FILENO
			       ? output_fail("write", name, err)
			       : cmd_error(err, RK_FAILED, nullptr,
					   "write %s: %s", name,
					   strerror(errno));
	o->bytes += len;
	return RK_OK;
}

/* Compress the pending bytes into `frame`, and return its size. */
static size_t
compress(const struct output *o, void *frame, size_t most)
{
	ZSTD_CCtx *z = ZSTD_createCCtx();
	size_t len;

	if (z == nullptr)
		return (size_t)-1; /* An error for ZSTD_isError(). */
	len = ZSTD_CCtx_setParameter(z, ZSTD_c_checksumFlag, 1);
	if (!ZSTD_isError(len))
		len = ZSTD_compress2(z, frame, most, o->pending,
				     o->pending_len);
	ZSTD_freeCCtx(z);
	return len;
}

static enum rk_code
put_frame(struct output *o, const void *frame, size_t len, const char *name,
	  struct rk_error *err)
{
	const uint32_t mark[] = {htole32(ZSTD_MAGIC_SKIPPABLE_START),
				 htole32(sizeof(uint32_t)),
				 htole32((uint32_t)len)};

	/* Some programs know a zstd file only by an ordinary first frame. */
	if (o->bytes > 0 && put(o, mark, sizeof mark, name, err))
		return err->code;
	return put(o, frame, len, name, err);
}

enum rk_code
output_flush(struct output *o, const char *name, struct rk_error *err)
{
	const size_t most = ZSTD_compressBound(o->pending_len);
	enum rk_code rc;
	void *frame;
	size_t len;

	if (o->pending_len == 0)
		return RK_OK;
	frame = mem_resize(nullptr, most, 1);
	len = compress(o, frame, most);
	o->pending_len = 0;
	if (ZSTD_isError(len))
		rc = cmd_error(err, RK_FAILED, nullptr, "compress %s: %s", name,
			       ZSTD_getErrorName(len));
	else
		rc = put_frame(o, frame, len, name, err);
	mem_free(frame);
	return rc;
}

enum rk_code
output_write(struct output *o, const void *data, size_t len, const char *name,
	     struct rk_error *err)
{
	size_t at, part;

	if (!o->compresses)
		return put(o, data, len, name, err);
	if (o->pending == nullptr)
		o->pending = mem_resize(nullptr, FRAME_BYTES, 1);
	for (at = 0; at < len; at += part) {
		part = FRAME_BYTES - o->pending_len;
		if (part > len - at)
			part = len - at;
		memcpy(o->pending + o->pending_len, (const char *)data + at,
		       part);
		o->pending_len += part;
		if (o->pending_len == FRAME_BYTES && output_flush(o, name, err))
			return err->code;
	}
	return RK_OK;
}

void
output_reset(struct output *o)
{
	mem_free(o->pending);
	o->pending = nullptr;
	o->pending_len = 0;
	o->bytes = 0;
}
