/* test_segment.c - the bytes of headers and records. */

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "disk/store/segment.h"
#include "unit.h"

static const uint8_t id[SEGMENT_ID_BYTES + 1] = "sixteen bytes id";

static struct segment_head
make_head(void)
{
	struct segment_head head = {
		.recycled = true,
		.cluster = UINT64_C(0xfedcba9876543210),
		.node = 3,
		.last = {90111, 7},
		.hard_state = {8, 2},
		.first_batch = 1234,
		.commit = 90100,
	};

	memcpy(head.id, id, sizeof head.id);
	return head;
}

static void
head_comes_back_as_it_was(void **state)
{
	struct segment_head head = make_head();
	struct segment_head back;
	struct rk_error err;
	uint8_t data[SEGMENT_HEAD_BYTES];

	(void)state;
	segment_head_encode(&head, data);
	assert_int_equal(segment_head_decode(data, &back, &err), RK_OK);
	assert_true(back.recycled);
	assert_memory_equal(back.id, id, sizeof back.id);
	assert_int_equal(back.cluster, head.cluster);
	assert_int_equal(back.node, 3);
	assert_int_equal(back.last.index, 90111);
	assert_int_equal(back.last.term, 7);
	assert_int_equal(back.hard_state.term, 8);
	assert_int_equal(back.hard_state.vote, 2);
	assert_int_equal(back.first_batch, 1234);
	assert_int_equal(back.commit, 90100);
}

static void
f11_every_flipped_bit_of_a_head_is_refused(void **state)
{
	struct segment_head head = make_head();
	struct rk_error err;
	uint8_t data[SEGMENT_HEAD_BYTES];
	size_t bit;

	(void)state;
	segment_head_encode(&head, data);
	for (bit = 0; bit < 8 * sizeof data; bit++) {
		data[bit / 8] ^= (uint8_t)(1U << bit % 8);
		assert_int_equal(segment_head_decode(data, &head, &err),
				 RK_CORRUPT);
		data[bit / 8] ^= (uint8_t)(1U << bit % 8);
	}
}

/* By its checksum nobody has damaged it, but no writer of ours made it. */
static void
forged_head_is_refused(void **state)
{
	static const struct {
		size_t at;
		uint64_t value;
	} field[] = {
		{8, UINT64_C(2) << 32 | 1}, /* An unknown flag. */
		{40, LIMIT_NUMBER + 1},
		{48, LIMIT_NUMBER + 1},
		{56, LIMIT_NUMBER + 1},
		{64, LIMIT_NUMBER + 1},
		{72, LIMIT_NUMBER + 1},
		{80, 0},
		{88, LIMIT_NUMBER + 1},
		{96, 1},
		{112, 1},
	};
	struct segment_head head = make_head();
	struct rk_error err;
	uint8_t data[SEGMENT_HEAD_BYTES];
	size_t i;

	(void)state;
	for (i = 0; i < LEN(field); i++) {
		segment_head_encode(&head, data);
		bytes_put_u64(data + field[i].at, field[i].value);
		bytes_put_u32(data + 124, crc32c(0, data, 124));
		assert_int_equal(segment_head_decode(data, &head, &err),
				 RK_CORRUPT);
		assert_string_equal(err.text, "impossible header");
		head = make_head();
	}
}

static void
newer_format_is_named(void **state)
{
	struct segment_head head = make_head();
	struct rk_error err;
	uint8_t data[SEGMENT_HEAD_BYTES];

	(void)state;
	segment_head_encode(&head, data);
	bytes_put_u32(data + 8, 2);
	assert_int_equal(segment_head_decode(data, &head, &err), RK_CORRUPT);
	assert_string_equal(err.text, "format 2; this program reads format 1");
}

static uint32_t
append_sample(struct bytes *out, enum record_kind kind, uint64_t offset)
{
	static const char line[] = "{\"index\":7}\n";
	struct segment_record r = {
		.kind = kind, .index = 7, .term = 2, .batch = 9};

	if (kind == RECORD_ENTRIES)
		r.payload =
			(struct slice){(const uint8_t *)line, sizeof line - 1};
	if (kind == RECORD_HARD_STATE)
		r.payload.len = 8;
	if (kind == RECORD_BATCH_END || kind == RECORD_SEAL)
		r.payload.len = 16;
	if (r.payload.data == nullptr)
		r.payload.data = id;
	return record_append(out, &r, segment_seed(id), offset);
}

static void
record_comes_back_as_it_was(void **state)
{
	struct bytes data = {};
	struct segment_record r;
	uint32_t crc;
	int kind;

	(void)state;
	for (kind = RECORD_ENTRIES; kind <= RECORD_SEAL; kind++) {
		data.len = 0;
		crc = append_sample(&data, (enum record_kind)kind, 128);
		assert_true(record_check(data.data, data.len, segment_seed(id),
					 128, &r));
		assert_int_equal(r.kind, kind);
		assert_int_equal(r.index, 7);
		assert_int_equal(r.term, 2);
		assert_int_equal(r.batch, 9);
		assert_int_equal(r.size, data.len);
		assert_int_equal(r.crc32c, crc);
	}
	bytes_close(&data);
}

static void
f9_every_flipped_bit_of_every_kind_is_noticed(void **state)
{
	struct bytes data = {};
	struct segment_record r;
	size_t bit;
	int kind;

	(void)state;
	for (kind = RECORD_ENTRIES; kind <= RECORD_SEAL; kind++) {
		data.len = 0;
		append_sample(&data, (enum record_kind)kind, 128);
		for (bit = 0; bit < 8 * data.len; bit++) {
			data.data[bit / 8] ^= (uint8_t)(1U << bit % 8);
			assert_false(record_check(data.data, data.len,
						  segment_seed(id), 128, &r));
			data.data[bit / 8] ^= (uint8_t)(1U << bit % 8);
		}
	}
	bytes_close(&data);
}

static void
f17_record_at_another_place_is_none(void **state)
{
	uint8_t other[SEGMENT_ID_BYTES] = {1};
	struct bytes data = {};
	struct segment_record r;

	(void)state;
	append_sample(&data, RECORD_ENTRIES, 128);
	assert_false(
		record_check(data.data, data.len, segment_seed(id), 136, &r));
	assert_false(record_check(data.data, data.len, segment_seed(other), 128,
				  &r));
	bytes_close(&data);
}

static void
record_cut_short_is_none(void **state)
{
	struct bytes data = {};
	struct segment_record r;
	size_t len;

	(void)state;
	append_sample(&data, RECORD_ENTRIES, 128);
	for (len = 0; len < data.len; len++)
		assert_false(record_check(data.data, len, segment_seed(id), 128,
					  &r));
	bytes_close(&data);
}

static void
zeros_are_no_record(void **state)
{
	uint8_t zeros[256] = {};
	struct segment_record r;

	(void)state;
	assert_int_equal(record_claimed_size(zeros), 0);
	assert_false(record_check(zeros, sizeof zeros, 0, 128, &r));
}

/* Zeros are read in blocks, and a record may begin anywhere behind them. */
static void
record_behind_any_zeros_is_found(void **state)
{
	const struct segment_record r = {
		.kind = RECORD_BATCH_END,
		.batch = 9,
		.payload = {(const uint8_t *)"sixteen bytes in", 16}};
	int fd = memfd_create("segment", MFD_CLOEXEC);
	struct segment_found found;
	struct segment_reader reader;
	struct bytes data = {};
	struct rk_error err;
	uint64_t at;

	(void)state;
	for (at = 0; at < 10000; at += RECORD_ALIGN) {
		data.len = 0;
		record_append(&data, &r, 5, at);
		assert_int_equal(ftruncate(fd, 0), 0);
		assert_int_equal(pwrite(fd, data.data, data.len, (off_t)at),
				 data.len);
		assert_int_equal(ftruncate(fd, 20000), 0);
		segment_reader_init(&reader, fd, 6000);
		assert_int_equal(segment_search(&reader, 0, 5, 8, &found, &err),
				 RK_OK);
		assert_int_equal(found.later_batches, 1);
		assert_int_equal(found.zeros_from, at + data.len);
		segment_reader_close(&reader);
	}
	bytes_close(&data);
	close(fd);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(head_comes_back_as_it_was),
		cmocka_unit_test(f11_every_flipped_bit_of_a_head_is_refused),
		cmocka_unit_test(forged_head_is_refused),
		cmocka_unit_test(newer_format_is_named),
		cmocka_unit_test(record_comes_back_as_it_was),
		cmocka_unit_test(f9_every_flipped_bit_of_every_kind_is_noticed),
		cmocka_unit_test(f17_record_at_another_place_is_none),
		cmocka_unit_test(record_cut_short_is_none),
		cmocka_unit_test(zeros_are_no_record),
		cmocka_unit_test(record_behind_any_zeros_is_found),
	};

	return unit_run("segment", tests, LEN(tests));
}
