/* fuzz_segment.c - no bytes in a segment make the store wrong.
 *
 * The bytes are scanned as they are; then once more with a good header before
 * them and good checksums wherever a record might be, for else nothing behind
 * the checksums would ever be reached. What is accepted must be read again to
 * the same length. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "disk/store/log_files.h"
#include "entry/line.h"
#include "fuzz.h"

struct sum {
	uint64_t count;
	uint64_t bytes;
};

static bool
add_line(void *context, struct slice line)
{
	struct sum *sum = context;

	sum->count++;
	sum->bytes += line.len;
	return true;
}

static void
scan(const struct bytes *data)
{
	struct log_recovered r;
	struct sum sum = {};
	struct rk_error err;
	const char *path = fuzz_file("1.seg", fuzz_slice(data));
	uint64_t bytes = 0;
	uint64_t i;

	if (inspect_log_file(path, add_line, &sum, &r, &err) != RK_OK)
		return;
	for (i = 0; i < r.count; i++)
		bytes += r.sizes[i];
	if (sum.bytes != bytes || sum.count != r.count)
		abort();
	log_recovered_close(&r);
}

/* Lines in place of the payload, as many as have room there. */
static void
put_lines(uint8_t *record)
{
	struct rk_entry entry = {.type = (enum rk_entry_type)record[9],
				 .index = bytes_get_u64(record + 16),
				 .term = bytes_get_u64(record + 24)};
	uint32_t room = bytes_get_u32(record + 4);
	struct bytes lines = {};
	size_t len;

	if (entry.index == 0)
		return; /* No line says so. */
	for (len = 0;; entry.index++) {
		line_encode(&lines, &entry);
		if (lines.len > room)
			break;
		len = lines.len;
	}
	if (len > 0) {
		memcpy(record + RECORD_HEAD_BYTES, lines.data, len);
		bytes_put_u32(record + 4, (uint32_t)len);
	}
	bytes_close(&lines);
}

/* Make each record whose head could be one right in its sums: its own, its
 * batch number, and the two of a batch's end. */
static void
put_right(struct bytes *data, const struct segment_head *head)
{
	uint32_t seed = segment_seed(head->id);
	uint64_t batch = head->first_batch;
	uint32_t records = 0;
	uint32_t sum = 0;
	uint64_t at = SEGMENT_HEAD_BYTES;
	uint8_t place[8];
	uint8_t *p;
	uint64_t size;

	while (at + RECORD_HEAD_BYTES <= data->len) {
		p = data->data + at;
		p[8] = (uint8_t)(1 + (p[8] + RECORD_SEAL - 1) % RECORD_SEAL);
		p[9] %= 3;
		memset(p + 10, 0, 6);
		bytes_put_u32(p + 4, bytes_get_u32(p + 4) % 256);
		if (p[8] != RECORD_ENTRIES) {
			p[9] = 0;
			bytes_put_u32(p + 4, p[8] == RECORD_HARD_STATE ? 8
					     : p[8] == RECORD_BATCH_END ||
							     p[8] == RECORD_SEAL
						     ? 16
						     : 0);
		}
		bytes_put_u64(p + 16, bytes_get_u64(p + 16) % 16);
		bytes_put_u64(p + 24, bytes_get_u64(p + 24) % 16);
		size = record_claimed_size(p);
		if (size == 0 || at + size > data->len)
			return;
		if (p[8] == RECORD_ENTRIES) {
			put_lines(p);
			size = record_claimed_size(p);
		}
		bytes_put_u64(p + 32, batch);
		if (p[8] == RECORD_BATCH_END) {
			bytes_put_u32(p + RECORD_HEAD_BYTES + 8, records);
			bytes_put_u32(p + RECORD_HEAD_BYTES + 12, sum);
			batch++;
		}
		bytes_put_u64(place, at);
		bytes_put_u32(p, crc32c(crc32c(seed, place, 8), p + 4,
					(size_t)size - 4));
		sum = p[8] == RECORD_BATCH_END ? 0 : crc32c(sum, p, 4);
		records = p[8] == RECORD_BATCH_END ? 0 : records + 1;
		at += size;
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct segment_head head = {.first_batch = 1, .node = 1};
	struct bytes file = {};

	bytes_append(&file, data, size);
	if (size > 0)
		scan(&file);
	file.len = 0;
	segment_head_encode(&head, bytes_reserve(&file, SEGMENT_HEAD_BYTES));
	file.len += SEGMENT_HEAD_BYTES;
	bytes_append(&file, data, size);
	put_right(&file, &head);
	scan(&file);
	bytes_close(&file);
	return 0;
}
