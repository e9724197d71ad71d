/* segment.c - read and write the header and the records of a log file. */

#include "disk/store/segment.h"

#include <assert.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/file.h"

#define FLAG_RECYCLED 1U
#define HEAD_CRC_AT   (SEGMENT_HEAD_BYTES - 4)
#define HEAD_ZEROS_AT 96

static_assert(SEGMENT_HEAD_BYTES % RECORD_ALIGN == 0, "records are aligned");
static_assert(RECORD_HEAD_BYTES % RECORD_ALIGN == 0, "payloads are aligned");

static const char magic[8] = {'r', 'k', '-', 's', 'e', 'g', 'm', '\n'};

static bool
all_zero(const uint8_t *data, size_t len)
{
	size_t i;

	for (i = 0; i < len; i++)
		if (data[i] != 0)
			return false;
	return true;
}

void
segment_head_encode(const struct segment_head *head,
		    uint8_t out[SEGMENT_HEAD_BYTES])
{
	memset(out, 0, SEGMENT_HEAD_BYTES);
	memcpy(out, magic, sizeof magic);
	bytes_put_u32(out + 8, STORE_FORMAT);
	bytes_put_u32(out + 12, head->recycled ? FLAG_RECYCLED : 0);
	memcpy(out + 16, head->id, SEGMENT_ID_BYTES);
	bytes_put_u64(out + 32, head->cluster);
	bytes_put_u64(out + 40, head->node);
	bytes_put_u64(out + 48, head->last.index);
	bytes_put_u64(out + 56, head->last.term);
	bytes_put_u64(out + 64, head->hard_state.term);
	bytes_put_u64(out + 72, head->hard_state.vote);
	bytes_put_u64(out + 80, head->first_batch);
	bytes_put_u64(out + 88, head->commit);
	bytes_put_u32(out + HEAD_CRC_AT, crc32c(0, out, HEAD_CRC_AT));
}

static bool
numbers_are_in_range(const struct segment_head *head)
{
	return head->node <= LIMIT_NUMBER && head->last.index <= LIMIT_NUMBER &&
	       head->last.term <= LIMIT_NUMBER &&
	       head->hard_state.term <= LIMIT_NUMBER &&
	       head->hard_state.vote <= LIMIT_NUMBER &&
	       head->commit <= LIMIT_NUMBER && head->first_batch != 0;
}

enum rk_code
segment_head_decode(const uint8_t data[SEGMENT_HEAD_BYTES],
		    struct segment_head *head, struct rk_error *err)
{
	uint32_t flags = bytes_get_u32(data + 12);
	uint32_t format = bytes_get_u32(data + 8);

	if (memcmp(data, magic, sizeof magic) != 0)
		return error_set(err, RK_CORRUPT, "not a log segment (byte 0)");
	/* Check this first: another format may store its checksum elsewhere. */
	if (format != STORE_FORMAT)
		return error_set(err, RK_CORRUPT,
				 "format %u; this program reads format %u",
				 format, STORE_FORMAT);
	if (bytes_get_u32(data + HEAD_CRC_AT) != crc32c(0, data, HEAD_CRC_AT))
		return error_set(err, RK_CORRUPT,
				 "bad checksum in the header (byte 0)");
	*head = (struct segment_head){
		.recycled = (flags & FLAG_RECYCLED) != 0,
		.cluster = bytes_get_u64(data + 32),
		.node = bytes_get_u64(data + 40),
		.last.index = bytes_get_u64(data + 48),
		.last.term = bytes_get_u64(data + 56),
		.hard_state.term = bytes_get_u64(data + 64),
		.hard_state.vote = bytes_get_u64(data + 72),
		.first_batch = bytes_get_u64(data + 80),
		.commit = bytes_get_u64(data + 88),
	};
	memcpy(head->id, data + 16, SEGMENT_ID_BYTES);
	if ((flags & ~FLAG_RECYCLED) != 0 ||
	    !all_zero(data + HEAD_ZEROS_AT, HEAD_CRC_AT - HEAD_ZEROS_AT) ||
	    !numbers_are_in_range(head))
		return error_set(err, RK_CORRUPT, "impossible header");
	return RK_OK;
}

uint32_t
segment_seed(const uint8_t id[SEGMENT_ID_BYTES])
{
	return crc32c(0, id, SEGMENT_ID_BYTES);
}

void
segment_reader_init(struct segment_reader *r, int fd, size_t chunk)
{
	*r = (struct segment_reader){.fd = fd, .chunk = chunk};
}

void
segment_reader_close(struct segment_reader *r)
{
	bytes_close(&r->window);
}

void
segment_reader_forget(struct segment_reader *r)
{
	r->window.len = 0;
	r->at_end = false;
}

enum rk_code
segment_reader_get(struct segment_reader *r, uint64_t offset, size_t need,
		   const uint8_t **data, size_t *got, struct rk_error *err)
{
	size_t want = need > r->chunk ? need : r->chunk;
	uint64_t end = r->start + r->window.len;
	bool is_unreadable;
	size_t skip;

	if (offset < r->start || offset > end ||
	    (offset + need > end && !r->at_end)) {
		r->window.len = 0;
		r->start = offset;
		if (file_read_lenient(r->fd, bytes_reserve(&r->window, want),
				      want, offset, &r->window.len,
				      &is_unreadable, err))
			return err->code;
		r->is_unreadable |= is_unreadable;
		r->at_end = r->window.len < want;
	}
	skip = (size_t)(offset - r->start);
	*data = r->window.data + skip;
	*got = r->window.len - skip;
	return RK_OK;
}

enum rk_code
segment_reader_record(struct segment_reader *r, uint64_t offset, uint32_t seed,
		      struct segment_record *record, bool *valid,
		      struct rk_error *err)
{
	const uint8_t *data;
	uint64_t size;
	size_t got;

	*valid = false;
	if (segment_reader_get(r, offset, RECORD_HEAD_BYTES, &data, &got, err))
		return err->code;
	size = got < RECORD_HEAD_BYTES ? 0 : record_claimed_size(data);
	if (size > got &&
	    segment_reader_get(r, offset, (size_t)size, &data, &got, err))
		return err->code;
	*valid = size > 0 && record_check(data, got, seed, offset, record);
	return RK_OK;
}

static bool
may_begin_record(const uint8_t *data, size_t len, uint64_t batch)
{
	return len >= RECORD_HEAD_BYTES && record_claimed_size(data) != 0 &&
	       bytes_get_u64(data + 32) >= batch;
}

/* The number of leading zero bytes at which no record can start, in whole
 * blocks. Most of a segment is empty, and all of it is read at startup. */
static size_t
skip_zeros(const uint8_t *data, size_t len)
{
	static const uint8_t zeros[4096 + RECORD_HEAD_BYTES];
	size_t skipped = 0;

	while (len - skipped >= sizeof zeros &&
	       memcmp(data + skipped, zeros, sizeof zeros) == 0)
		skipped += 4096;
	return skipped;
}

enum rk_code
segment_search(struct segment_reader *r, uint64_t from, uint32_t seed,
	       uint64_t batch, struct segment_found *found,
	       struct rk_error *err)
{
	const uint8_t *data;
	struct segment_record record;
	uint64_t at = from;
	size_t got;
	size_t step;
	bool valid;
	enum rk_code rc;

	assert(from % RECORD_ALIGN == 0);
	*found = (struct segment_found){.zeros_from = from};
	for (;;) {
		rc = segment_reader_get(r, at, RECORD_HEAD_BYTES, &data, &got,
					err);
		if (rc || got == 0)
			return rc;
		step = skip_zeros(data, got);
		at += step;
		if (step > 0)
			continue;
		step = got < RECORD_ALIGN ? got : RECORD_ALIGN;
		if (memcmp(data, "\0\0\0\0\0\0\0", step) != 0)
			found->zeros_from = at + step;
		valid = false;
		if (may_begin_record(data, got, batch) &&
		    segment_reader_record(r, at, seed, &record, &valid, err))
			return err->code;
		if (valid) {
			step = (size_t)record.size;
			found->zeros_from = at + step;
			found->later |= record.batch != batch;
			if (record.batch == batch)
				found->same_end = at + step;
			else if (record.kind == RECORD_BATCH_END)
				found->later_batches++;
		}
		at += step;
	}
}
