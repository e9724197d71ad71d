/* segment_record.c - write and check the records of a segment. */

#include "disk/store/segment.h"

#include <assert.h>
#include <string.h>

#include "base/crc32c.h"

/* The payload's size for each kind of record; ANY: up to LIMIT_LINE_BYTES. */
#define ANY UINT32_MAX
static const uint32_t payload_bytes[] = {
	[RECORD_ENTRIES] = ANY, [RECORD_HARD_STATE] = 8,
	[RECORD_TRUNCATE] = 0,  [RECORD_BATCH_END] = 16,
	[RECORD_RESET] = 0,     [RECORD_SEAL] = SEGMENT_ID_BYTES,
};

static uint32_t
checksum(const uint8_t *data, uint64_t size, uint32_t seed, uint64_t offset)
{
	uint8_t offset_bytes[8];

	bytes_put_u64(offset_bytes, offset);
	return crc32c(crc32c(seed, offset_bytes, sizeof offset_bytes), data + 4,
		      (size_t)size - 4);
}

uint32_t
record_add_checksum(uint32_t batch_crc32c, uint32_t record_crc32c)
{
	uint8_t data[4];

	bytes_put_u32(data, record_crc32c);
	return crc32c(batch_crc32c, data, sizeof data);
}

uint64_t
record_size(uint64_t payload)
{
	return (RECORD_HEAD_BYTES + payload + RECORD_ALIGN - 1) / RECORD_ALIGN *
	       RECORD_ALIGN;
}

uint32_t
record_append(struct bytes *out, const struct segment_record *r, uint32_t seed,
	      uint64_t offset)
{
	uint64_t size = record_size(r->payload.len);
	uint8_t *p = bytes_reserve(out, (size_t)size);
	uint32_t crc;

	assert(offset % RECORD_ALIGN == 0);
	assert(r->payload.len <= LIMIT_LINE_BYTES);
	bytes_put_u32(p + 4, (uint32_t)r->payload.len);
	bytes_put_u64(p + 8, (uint64_t)r->kind | (uint64_t)r->type << 8);
	bytes_put_u64(p + 16, r->index);
	bytes_put_u64(p + 24, r->term);
	bytes_put_u64(p + 32, r->batch);
	if (r->payload.len > 0) {
		/* Zero the last 8 bytes as padding; the payload then overwrites
		 * as many as it needs. */
		bytes_put_u64(p + size - RECORD_ALIGN, 0);
		memcpy(p + RECORD_HEAD_BYTES, r->payload.data, r->payload.len);
	}
	crc = checksum(p, size, seed, offset);
	bytes_put_u32(p, crc);
	out->len += (size_t)size;
	return crc;
}

uint64_t
record_claimed_size(const uint8_t *data)
{
	uint64_t kind_and_type = bytes_get_u64(data + 8);
	uint64_t kind = kind_and_type & 0xff;
	uint64_t type = kind_and_type >> 8;
	uint32_t payload = bytes_get_u32(data + 4);

	if (kind < RECORD_ENTRIES || kind > RECORD_SEAL)
		return 0;
	if (payload_bytes[kind] == ANY) {
		if (payload > LIMIT_LINE_BYTES || type > RK_ENTRY_CONFIGURATION)
			return 0;
	} else if (payload != payload_bytes[kind] || type != 0) {
		return 0;
	}
	if (bytes_get_u64(data + 16) > LIMIT_NUMBER ||
	    bytes_get_u64(data + 24) > LIMIT_NUMBER)
		return 0;
	return record_size(payload);
}

bool
record_check(const uint8_t *data, size_t len, uint32_t seed, uint64_t offset,
	     struct segment_record *r)
{
	uint64_t size;
	const uint8_t *payload = data + RECORD_HEAD_BYTES;

	assert(offset % RECORD_ALIGN == 0);
	if (len < RECORD_HEAD_BYTES)
		return false;
	size = record_claimed_size(data);
	if (size == 0 || size > len)
		return false;
	*r = (struct segment_record){
		.kind = (enum record_kind)data[8],
		.type = (enum rk_entry_type)data[9],
		.index = bytes_get_u64(data + 16),
		.term = bytes_get_u64(data + 24),
		.batch = bytes_get_u64(data + 32),
		.size = size,
		.crc32c = bytes_get_u32(data),
		.payload = {payload, bytes_get_u32(data + 4)},
	};
	if (r->crc32c != checksum(data, size, seed, offset))
		return false;
	if (r->kind == RECORD_HARD_STATE)
		r->vote = bytes_get_u64(payload);
	if (r->kind == RECORD_BATCH_END) {
		r->commit = bytes_get_u64(payload);
		r->records = bytes_get_u32(payload + 8);
		r->batch_crc32c = bytes_get_u32(payload + 12);
	}
	return true;
}
