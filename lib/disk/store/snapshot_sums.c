/* snapshot_sums.c - DIR/snapshot/checksums: the checksums of a payload's
 * blocks, and the times of their entries.
 *
 *     0   8  magic "rk-sum2\n"
 *     8   8  size of the payload, which is synced
 *    16   4  crc32c of the payload
 *    20      crc32c of the first block, of the first two, ...
 *            lowest and highest time (8 each) in the first block, in the next,
 *            ..., also in an incomplete last one; or none of them
 *        4  crc32c of all bytes before this
 *
 * Once entries have been forgotten, the magic is "rk-sum3\n". Size and
 * checksums then cover the whole history, and the total crc32c is followed by
 * the index (8), offset (8) and crc32c (4) of the beginning. Blocks that end
 * before it are omitted.
 *
 * If the file is missing or belongs to another snapshot, the next startup reads
 * the whole payload. */

#include <string.h>

#include "base/crc32c.h"
#include "disk/store/snapshot_files.h"

#define NAME        "checksums"
#define MAGIC       "rk-sum2\n"
#define MAGIC_BEGIN "rk-sum3\n"
#define MAGIC_BYTES (sizeof MAGIC - 1)
#define HEAD_BYTES  (MAGIC_BYTES + 12)
#define BEGIN_BYTES 20

/* An upper bound for the size of the file. */
#define FILE_BYTES_MAX (256U << 20)

#define TIMES_BYTES 16

static void
append_u32(struct bytes *out, uint32_t n)
{
	bytes_put_u32(bytes_reserve(out, sizeof n), n);
	out->len += sizeof n;
}

static void
append_u64(struct bytes *out, uint64_t n)
{
	bytes_put_u64(bytes_reserve(out, sizeof n), n);
	out->len += sizeof n;
}

enum rk_code
snapshot_sums_save(const char *dir, const struct sums *sums,
		   struct rk_error *err)
{
	struct bytes text = {};
	enum rk_code rc;
	size_t i;

	bytes_append_text(&text, sums->begin.index > 1 ? MAGIC_BEGIN : MAGIC);
	append_u64(&text, sums->bytes);
	append_u32(&text, sums->crc32c);
	if (sums->begin.index > 1) {
		append_u64(&text, sums->begin.index);
		append_u64(&text, sums->begin.offset);
		append_u32(&text, sums->begin.crc32c);
	}
	for (i = 0; i < sums->count; i++)
		append_u32(&text, sums->ends[i]);
	for (i = 0; sums_has_times(sums) && i < sums->time_count; i++) {
		append_u64(&text, sums->times[i].first_ms);
		append_u64(&text, sums->times[i].last_ms);
	}
	append_u32(&text, crc32c(0, text.data, text.len));
	rc = snapshot_dir_make(dir, err);
	if (!rc)
		rc = file_replace(snapshot_dir_path(dir).text, NAME,
				  (struct slice){text.data, text.len}, err);
	bytes_close(&text);
	return rc;
}

static bool
decode(const struct bytes *text, struct sums *sums)
{
	const uint8_t *at = text->data;
	struct beginning begin;
	const uint8_t *end;
	struct sums_times times;
	uint64_t offset;
	uint64_t bytes;
	uint32_t crc;
	size_t left;
	size_t i;

	if (text->len < HEAD_BYTES + sizeof(uint32_t))
		return false;
	end = at + text->len - sizeof(uint32_t);
	if (crc32c(0, at, (size_t)(end - at)) != bytes_get_u32(end))
		return false;
	bytes = bytes_get_u64(at + MAGIC_BYTES);
	crc = bytes_get_u32(at + MAGIC_BYTES + 8);
	at += HEAD_BYTES;
	if (memcmp(text->data, MAGIC_BEGIN, MAGIC_BYTES) == 0 &&
	    end - at >= BEGIN_BYTES) {
		begin = (struct beginning){bytes_get_u64(at),
					   bytes_get_u64(at + 8),
					   bytes_get_u32(at + 16)};
		sums_begin(sums, &begin);
		at += BEGIN_BYTES;
	} else if (memcmp(text->data, MAGIC, MAGIC_BYTES) != 0) {
		return false;
	}
	left = (size_t)(end - at);
	if (bytes < sums->begin.offset ||
	    (bytes - sums->begin.offset) / sums_block_end(0) >
		    left / sizeof(uint32_t))
		return false;
	sums_skip(sums, bytes, crc);
	if (sums->count > left / sizeof(uint32_t))
		return false;
	for (i = 0; i < sums->count; i++, at += sizeof(uint32_t))
		sums->ends[i] = bytes_get_u32(at);
	if (at == end)
		return true; /* The times are not known. */
	for (offset = sums->begin.offset; offset < bytes && end - at > 0;
	     offset = sums_block_end(offset), at += TIMES_BYTES) {
		if (end - at < TIMES_BYTES)
			return false;
		times = (struct sums_times){bytes_get_u64(at),
					    bytes_get_u64(at + 8)};
		sums_note_times(sums, offset, offset + 1, times);
	}
	return at == end && sums_has_times(sums);
}

void
snapshot_sums_load(const char *dir, struct sums *sums)
{
	struct path path = path_join(snapshot_dir_path(dir).text, NAME);
	struct bytes text = {};
	struct rk_error ignored;

	if (file_read_whole(path.text, FILE_BYTES_MAX, &text, &ignored) ||
	    !decode(&text, sums))
		sums_close(sums);
	bytes_close(&text);
}

enum rk_code
snapshot_sums_remove(const char *dir, struct rk_error *err)
{
	if (file_remove(path_join(snapshot_dir_path(dir).text, NAME).text, err))
		return err->code;
	return snapshot_sync_names(dir, err);
}
