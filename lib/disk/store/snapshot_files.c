/* snapshot_files.c - files in DIR/snapshot. */

#include "disk/store/snapshot_files.h"

#include <inttypes.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/file.h"
#include "base/mem.h"
#include "disk/store/erasing.h"

/* Index, term and suffix. */
#define NAME "%" PRIu64 "-%" PRIu64 "%s"

struct path
snapshot_dir_path(const char *dir)
{
	return path_join(dir, "snapshot");
}

enum rk_code
snapshot_dir_make(const char *dir, struct rk_error *err)
{
	bool made;

	/* Sync even if the directory exists: an earlier sync may have
	 * failed. */
	if (file_make_dir(snapshot_dir_path(dir).text, &made, err))
		return err->code;
	return file_sync_dir(dir, err);
}

struct path
snapshot_path(const char *dir, struct log_end last, const char *suffix)
{
	return path_printf("%s/" NAME, snapshot_dir_path(dir).text, last.index,
			   last.term, suffix);
}

struct path
snapshot_data_path(const char *dir, struct log_end last)
{
	return snapshot_path(dir, last, ".data");
}

enum rk_code
snapshot_header_load(const char *path, struct snapshot_header *h,
		     struct rk_error *err)
{
	struct bytes line = {};
	enum rk_code rc;

	rc = file_read_whole(path, LIMIT_SNAPSHOT_HEAD_BYTES, &line, err);
	if (!rc &&
	    snapshot_header_decode((struct slice){line.data, line.len}, h, err))
		rc = error_wrap(err, "%s", path);
	bytes_close(&line);
	return rc;
}

enum rk_code
snapshot_header_save(const char *dir, const char *name,
		     const struct snapshot_header *h, struct rk_error *err)
{
	struct bytes line = {};
	enum rk_code rc;

	snapshot_header_encode(h, &line);
	rc = file_replace(snapshot_dir_path(dir).text, name,
			  (struct slice){line.data, line.len}, err);
	bytes_close(&line);
	return rc;
}

enum rk_code
snapshot_read_header(const char *dir, struct log_end last,
		     struct snapshot_header *h, struct rk_error *err)
{
	struct path path = snapshot_path(dir, last, ".json");
	enum rk_code rc;

	if (snapshot_header_load(path.text, h, err))
		return err->code;
	if (h->meta.last.index != last.index || h->meta.last.term != last.term)
		rc = error_set(err, RK_CORRUPT,
			       "%s: the header of another snapshot", path.text);
	else
		rc = erasing_adapt(dir, h, err);
	if (rc)
		snapshot_header_close(h);
	return rc;
}

enum rk_code
snapshot_write_header(const char *dir, const struct snapshot_header *h,
		      struct rk_error *err)
{
	struct path name = path_printf(NAME, h->meta.last.index,
				       h->meta.last.term, ".json");

	return snapshot_header_save(dir, name.text, h, err);
}

uint32_t
snapshot_trailer(const struct bytes *head, const struct snapshot_header *h,
		 struct bytes *out)
{
	uint32_t crc =
		crc32c_join(crc32c(0, head->data, head->len),
			    snapshot_body_crc32c(h), h->bytes + h->state_bytes);
	size_t start = out->len;

	bytes_printf(out, "{\"trailer\":{\"crc32c\":%" PRIu32 "}}\n", crc);
	return crc32c(crc, out->data + start, out->len - start);
}

enum rk_code
snapshot_read(const struct history_files *p, void *data, size_t len,
	      uint64_t offset, struct rk_error *err)
{
	const struct part *part;
	uint8_t *to = data;
	uint64_t avail;
	size_t want;
	size_t got;
	bool is_damaged;

	for (; len > 0; to += want, len -= want, offset += want) {
		part = parts_find(p, offset, &avail);
		want = len < avail ? len : (size_t)avail;
		if (file_read_lenient(part->fd, to, want, offset - part->from,
				      &got, &is_damaged, err))
			return err->code;
		if (is_damaged)
			return error_set(err, RK_CORRUPT,
					 "cannot be read between bytes %" PRIu64
					 " and %" PRIu64,
					 offset, offset + want);
		if (got < want)
			return error_set(err, RK_CORRUPT,
					 "cut short at byte %" PRIu64,
					 offset + got);
	}
	return RK_OK;
}

enum rk_code
snapshot_sync(const struct history_files *p, bool drops, struct rk_error *err)
{
	enum rk_code rc = RK_OK;
	size_t i;

	for (i = 0; i < p->count && !rc; i++)
		rc = drops ? file_sync_and_drop(p->items[i].fd, err)
			   : file_sync(p->items[i].fd, err);
	return rc;
}

enum rk_code
snapshot_sum(const struct history_files *p, uint64_t end, struct sums *sums,
	     struct rk_error *err)
{
	uint8_t *data = mem_alloc(SNAPSHOT_CHUNK, 1);
	enum rk_code rc = RK_OK;
	uint64_t left;
	size_t want;

	while (sums->bytes < end && !rc) {
		left = end - sums->bytes;
		want = left < SNAPSHOT_CHUNK ? (size_t)left : SNAPSHOT_CHUNK;
		rc = snapshot_read(p, data, want, sums->bytes, err);
		if (!rc)
			sums_add(sums, data, want);
	}
	mem_free(data);
	return rc;
}

enum rk_code
snapshot_checksum(const struct history_files *p, uint64_t offset,
		  uint64_t bytes, uint32_t *crc, struct rk_error *err)
{
	struct sums sums = {.bytes = offset, .crc32c = *crc};
	enum rk_code rc = snapshot_sum(p, offset + bytes, &sums, err);

	*crc = sums.crc32c;
	sums_close(&sums);
	return rc;
}

struct snapshot_source {
	struct snapshot_header header;
	struct bytes head;          /* The header line. */
	struct bytes trailer;       /* The trailer line. */
	uint32_t crc32c;            /* Of the whole stream. */
	struct history_files parts; /* The payload. */
	struct history_files state; /* One file, or none. */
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

struct snapshot_source *
snapshot_source_take(struct snapshot_header *h)
{
	struct snapshot_source *s = mem_alloc(1, sizeof *s);

	s->header = *h;
	*h = (struct snapshot_header){};
	snapshot_header_encode(&s->header, &s->head);
	s->crc32c = snapshot_trailer(&s->head, &s->header, &s->trailer);
	return s;
}

void
snapshot_source_add_state(struct snapshot_source *s, int fd, uint64_t bytes,
			  uint32_t crc)
{
	parts_add(&s->state, fd, 0);
	s->header.state_bytes = bytes;
	s->header.both_crc32c = crc32c_join(s->header.crc32c, crc, bytes);
	s->head.len = s->trailer.len = 0;
	snapshot_header_encode(&s->header, &s->head);
	s->crc32c = snapshot_trailer(&s->head, &s->header, &s->trailer);
}

void
snapshot_source_free(struct snapshot_source *source)
{
	if (source == nullptr)
		return;
	parts_close(&source->parts);
	parts_close(&source->state);
	bytes_close(&source->head);
	bytes_close(&source->trailer);
	snapshot_header_close(&source->header);
	mem_free(source);
}

uint64_t
snapshot_source_bytes(const struct snapshot_source *source)
{
	return source->head.len + source->header.bytes +
	       source->header.state_bytes + source->trailer.len;
}

uint32_t
snapshot_source_crc32c(const struct snapshot_source *source)
{
	return source->crc32c;
}

const struct snapshot_header *
snapshot_source_header(const struct snapshot_source *source)
{
	return &source->header;
}

uint64_t
snapshot_source_payload_offset(const struct snapshot_source *source)
{
	return source->head.len;
}

uint64_t
snapshot_source_history_offset(const struct snapshot_source *source,
			       uint64_t offset)
{
	uint64_t at = offset < source->head.len ? 0 : offset - source->head.len;

	if (at > source->header.bytes)
		at = source->header.bytes;
	return source->header.begin.offset + at;
}

/* Append the bytes of `piece` that are in the range [from, to) of the stream.
 * It starts at `start` there. */
static void
copy_piece(const struct bytes *piece, uint64_t start, uint64_t from,
	   uint64_t to, struct bytes *out)
{
	if (from < start)
		from = start;
	if (to > start + piece->len)
		to = start + piece->len;
	if (from < to)
		bytes_append(out, piece->data + (from - start),
			     (size_t)(to - from));
}

/* Append the bytes [offset, offset + len) of the history. */
static enum rk_code
copy_payload(struct snapshot_source *s, uint64_t offset, size_t len,
	     struct bytes *out, struct rk_error *err)
{
	rk_index index = s->header.meta.last.index;
	uint8_t *data = bytes_reserve(out, len);

	if (snapshot_read(&s->parts, data, len, offset, err))
		return error_wrap(err, "the payload of snapshot %" PRIu64,
				  index);
	/* Lines never contain NUL. Fail here, rather than in the receiver's
	 * final check. */
	if (memchr(data, '\0', len) != nullptr)
		return error_set(
			err, RK_CORRUPT,
			"the payload of snapshot %" PRIu64
			" has a hole: it is damaged, or entries were forgotten",
			index);
	out->len += len;
	return RK_OK;
}

/* Like copy_piece(), for the state. */
static enum rk_code
copy_state(const struct snapshot_source *s, uint64_t start, uint64_t from,
	   uint64_t to, struct bytes *out, struct rk_error *err)
{
	size_t len;

	if (from < start)
		from = start;
	if (to > start + s->header.state_bytes)
		to = start + s->header.state_bytes;
	if (from >= to)
		return RK_OK;
	len = (size_t)(to - from);
	if (snapshot_read(&s->state, bytes_reserve(out, len), len, from - start,
			  err))
		return error_wrap(err, "the machine's state");
	out->len += len;
	return RK_OK;
}

enum rk_code
snapshot_source_read(struct snapshot_source *source, uint64_t offset,
		     size_t max, struct bytes *out, struct rk_error *err)
{
	uint64_t state_at = source->head.len + source->header.bytes;
	uint64_t trailer_at = state_at + source->header.state_bytes;
	uint64_t end = max < UINT64_MAX - offset ? offset + max : UINT64_MAX;
	uint64_t from = snapshot_source_history_offset(source, offset);
	size_t len =
		(size_t)(snapshot_source_history_offset(source, end) - from);

	copy_piece(&source->head, 0, offset, end, out);
	if (len > 0 && copy_payload(source, from, len, out, err))
		return err->code;
	if (copy_state(source, state_at, offset, end, out, err))
		return err->code;
	copy_piece(&source->trailer, trailer_at, offset, end, out);
	return RK_OK;
}
