/* snapshot_source.c - read a snapshot as one range of bytes, to send it. */

#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "store/snapshot_files.h"

struct snapshot_source {
	struct snapshot_header header;
	struct bytes head;    /* The header line. */
	struct bytes trailer; /* The trailer line. */
	uint32_t crc32c;      /* Of all. */
	struct parts parts;   /* The payload. */
};

enum rk_code
snapshot_source_open(const char *dir, struct log_end last,
		     struct snapshot_source **source, struct rk_error *err)
{
	struct snapshot_source *s = mem_alloc(1, sizeof *s);

	if (snapshot_read_header(dir, last, &s->header, err) ||
	    snapshot_open(dir, &s->header, FILE_READ, &s->parts, err)) {
		snapshot_source_free(s);
		return err->code;
	}
	snapshot_header_encode(&s->header, &s->head);
	s->crc32c = snapshot_trailer(&s->head, &s->header, &s->trailer);
	*source = s;
	return RK_OK;
}

void
snapshot_source_free(struct snapshot_source *source)
{
	if (source == NULL)
		return;
	parts_close(&source->parts);
	bytes_close(&source->head);
	bytes_close(&source->trailer);
	snapshot_header_close(&source->header);
	mem_free(source);
}

uint64_t
snapshot_source_bytes(const struct snapshot_source *source)
{
	return source->head.len + source->header.bytes + source->trailer.len;
}

uint32_t
snapshot_source_crc32c(const struct snapshot_source *source)
{
	return source->crc32c;
}

uint64_t
snapshot_source_place(const struct snapshot_source *source, uint64_t offset)
{
	uint64_t at = offset < source->head.len ? 0 : offset - source->head.len;

	if (at > source->header.bytes)
		at = source->header.bytes;
	return source->header.begin.offset + at;
}

/* `piece` is in the snapshot from `start` on. If `*offset` is in it, append its
 * bytes from there on to `out`, at most `*max`. */
static void
take_piece(const struct bytes *piece, uint64_t start, uint64_t *offset,
	   size_t *max, struct bytes *out)
{
	size_t skip;
	size_t len;

	if (*offset < start || *offset >= start + piece->len)
		return;
	skip = (size_t)(*offset - start);
	len = piece->len - skip < *max ? piece->len - skip : *max;
	bytes_append(out, piece->data + skip, len);
	*offset += len;
	*max -= len;
}

static enum rk_code
take_payload(struct snapshot_source *s, uint64_t *offset, size_t *max,
	     struct bytes *out, struct rk_error *err)
{
	uint64_t end = s->head.len + s->header.bytes;
	size_t want;

	if (*offset < s->head.len || *offset >= end || *max == 0)
		return RK_OK;
	want = end - *offset < *max ? (size_t)(end - *offset) : *max;
	if (snapshot_read(&s->parts, bytes_reserve(out, want), want,
			  s->header.begin.offset + *offset - s->head.len, err))
		return error_wrap(
			err, "the payload of snapshot %llu",
			(unsigned long long)s->header.meta.last.index);
	/* Lines have no NUL. So the receiver need not find this at the end. */
	if (memchr(out->data + out->len, '\0', want) != NULL)
		return error_set(err, RK_CORRUPT,
				 "the payload of snapshot %llu has a hole: it "
				 "is damaged, or entries were forgotten",
				 (unsigned long long)s->header.meta.last.index);
	out->len += want;
	*offset += want;
	*max -= want;
	return RK_OK;
}

enum rk_code
snapshot_source_read(struct snapshot_source *source, uint64_t offset,
		     size_t max, struct bytes *out, struct rk_error *err)
{
	uint64_t trailer_at = source->head.len + source->header.bytes;
	enum rk_code rc;

	take_piece(&source->head, 0, &offset, &max, out);
	rc = take_payload(source, &offset, &max, out, err);
	if (rc == RK_OK)
		take_piece(&source->trailer, trailer_at, &offset, &max, out);
	return rc;
}
