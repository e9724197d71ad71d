/* test_erased.c - the data of single entries are erased in the history, and all
 * checksums stay right. */

#include "unit.h"

#include <string.h>

#include "base/crc32c.h"
#include "base/limits.h"
#include "base/prng.h"
#include "disk/history/history.h"
#include "entry/erased.h"
#include "entry/line.h"
#include "sample.h"

#define HISTORIES 12
#define CHANGES   200

static struct slice
slice_of_bytes(const struct bytes *b)
{
	return (struct slice){b->data, b->len};
}

/* A line whose data have `len` random bytes: text with many escapes, or binary
 * data. */
static void
random_line(struct prng *p, struct bytes *out, rk_index index, size_t len)
{
	static const char text[] = "ab\"\\\n\x01\x7f -";
	bool binary = prng_range(p, 0, 3) == 0;
	uint8_t *data = mem_alloc(len + 1, 1);
	struct rk_entry entry = {
		.index = index,
		.term = 1 + index / 100,
		.time_ms = 1000 * index,
		.session = index % 2 ? "data" : nullptr,
		.seq = index % 2 ? index : 0,
		.data = data,
		.len = len,
		.repeat = index % 2 && prng_range(p, 0, 4) == 0 ? 1 : 0,
	};
	size_t i;

	for (i = 0; i < len; i++)
		data[i] = binary ? (uint8_t)prng_next(p)
				 : (uint8_t)text[prng_range(p, 0, 9)];
	if (binary && len > 0)
		data[0] = 0xff;
	line_encode(out, &entry);
	mem_free(data);
}

static void
only_type_and_data_of_a_line_change(void **state)
{
	struct bytes whole = {}, gone = {};
	struct line was, is;
	struct erased e;
	struct prng p;
	size_t len;

	(void)state;
	prng_init(&p, unit_seed());
	for (len = 1; len < 300; len++) {
		whole.len = gone.len = 0;
		random_line(&p, &whole, 1000 - len, len);
		bytes_append(&gone, whole.data, whole.len);
		assert_true(erased_describe(slice_of_bytes(&whole), 77, &e));
		erased_apply(&e, gone.data);
		assert_true(line_scan(whole.data, whole.len, true, &was));
		assert_true(line_scan(gone.data, gone.len, true, &is));
		assert_int_equal(is.type, RK_ENTRY_GONE);
		assert_true(is.len == was.len && is.index == was.index &&
			    is.term == was.term && is.seq == was.seq &&
			    is.time_ms == was.time_ms &&
			    is.repeat == was.repeat &&
			    is.data.len == was.data.len);
		assert_int_equal(strspn((const char *)is.data.data,
					is.base64 ? "A=" : "-"),
				 is.data.len);
		assert_int_equal(erased_end(&e), 77 + e.data + e.len);
		assert_int_equal(e.crc32c,
				 crc32c(0, whole.data, e.data + e.len) ^
					 crc32c(0, gone.data, e.data + e.len));
		assert_true(erased_is_of(slice_of_bytes(&gone),
					 slice_of_bytes(&whole)));
		assert_false(erased_is_of(slice_of_bytes(&whole),
					  slice_of_bytes(&whole)));
		/* Once is enough. */
		assert_false(erased_describe(slice_of_bytes(&gone), 77, &e));
	}
	bytes_close(&whole);
	bytes_close(&gone);
}

static void
what_is_no_data_is_not_erased(void **state)
{
	static const struct rk_entry entries[] = {
		{.index = 1, .type = RK_ENTRY_NOOP},
		{.index = 2, .type = RK_ENTRY_CONFIGURATION, .data = "{}", 2},
		{.index = 3, .type = RK_ENTRY_DATA},
	};
	struct bytes line = {};
	struct erased e;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(entries); i++) {
		line.len = 0;
		line_encode(&line, &entries[i]);
		assert_false(erased_describe(slice_of_bytes(&line), 0, &e));
	}
	assert_false(erased_describe((struct slice){line.data, 9}, 0, &e));
	bytes_close(&line);
}

static void
recode(const char *text, const char *record, const char *note)
{
	struct erased_list list = {};
	struct bytes out = {};
	struct rk_error err;
	json_t *root;

	assert_int_equal(json_read(slice_of(text), 1 << 20, &root, &err),
			 RK_OK);
	assert_int_equal(erased_decode(root, &list, &err), RK_OK);
	erased_encode(&list, &out);
	assert_int_equal(erased_has_private(&out), strcmp(record, note) != 0);
	assert_int_equal(out.len, strlen(record));
	assert_memory_equal(out.data, record, out.len);
	out.len = 0;
	erased_encode_private(&list, &out);
	assert_int_equal(out.len, strlen(note));
	assert_memory_equal(out.data, note, out.len);
	json_decref(root);
	erased_close(&list);
	bytes_close(&out);
}

static void
only_an_old_record_has_the_checksum(void **state)
{
	static const char old[] = "[[1,0,20,90,4,0,5,9]]";
	static const char both[] =
		"[[1,0,20,90,4,0,5,9],[2,99,20,90,4,0,null,9,6]]";

	(void)state;
	recode(old, old, old);
	recode(both, "[[1,0,20,90,4,0,5,9],[2,99,20,90,4,0,null,9]]", both);
}

static void
a_list_comes_back_as_it_was(void **state)
{
	static const char *const wrong[] = {
		"[7]",
		"[[1,2,3]]",
		"[[1,0,20,90,4,0,5,-1]]",
		"[[1,0,20,90,4,0,4294967296,9]]",
		"[[1,0,90,20,4,0,5,9]]",
		"[[1,0,20,90,99999999999,0,5,9]]",
		"[[1,0,20,\"90\",4,0,5,9]]",
		"[[1,0,20,90,4,0,5,9,5]]",
		"[[1,0,20,90,4,0,null,null]]",
		"[[1,0,20,90,4,0,null,9,4294967296]]",
	};
	struct erased_list list = {}, back = {};
	struct bytes text = {}, again = {};
	struct rk_error err;
	json_t *root;
	uint32_t i;

	(void)state;
	for (i = 1; i <= 50; i++)
		erased_add(&list,
			   &(struct erased){i, (uint64_t)i << 20, 25,
					    90 + i % 9, i * i, i % 2,
					    UINT32_MAX - i, i + 9, true, true});
	erased_encode(&list, &text);
	assert_int_equal(json_read(slice_of_bytes(&text), 1 << 20, &root, &err),
			 RK_OK);
	assert_int_equal(erased_decode(root, &back, &err), RK_OK);
	json_decref(root);
	assert_int_equal(back.count, 50);
	erased_encode(&back, &again);
	assert_int_equal(again.len, text.len);
	assert_memory_equal(again.data, text.data, text.len);
	bytes_close(&again);
	assert_ptr_equal(erased_find(&back, 7), &back.items[6]);
	assert_null(erased_find(&back, 51));
	for (i = 0; i < LEN(wrong); i++) {
		assert_int_equal(
			json_read((struct slice){(const void *)wrong[i],
						 strlen(wrong[i])},
				  1 << 20, &root, &err),
			RK_OK);
		assert_int_equal(erased_decode(root, &back, &err), RK_CORRUPT);
		json_decref(root);
	}
	erased_close(&list);
	erased_close(&back);
	bytes_close(&text);
}

/* `sums` are those of `text`, which begins at the begin of `sums`. */
static void
sums_are_of(const struct sums *sums, struct slice text)
{
	struct sums anew = {};

	sums_begin(&anew, &sums->begin);
	sums_add(&anew, text.data, text.len);
	assert_int_equal(anew.bytes, sums->bytes);
	assert_int_equal(anew.crc32c, sums->crc32c);
	assert_int_equal(anew.count, sums->count);
	assert_memory_equal(anew.ends, sums->ends,
			    anew.count * sizeof *anew.ends);
	sums_close(&anew);
}

static void
sums_follow_a_change_anywhere(void **state)
{
	static const uint64_t begins[] = {0, 5, LIMIT_SUMS_BLOCK_BYTES - 1,
					  3 * LIMIT_SUMS_BLOCK_BYTES};
	size_t size = 3 * LIMIT_SUMS_BLOCK_BYTES + 12345;
	uint8_t *text = mem_alloc(size, 1);
	uint64_t from, room;
	uint32_t was, len;
	struct prng p;
	size_t i, k;

	(void)state;
	prng_init(&p, unit_seed());
	for (i = 0; i < LEN(begins); i++) {
		struct beginning begin = {.index = begins[i] ? 2 : 0,
					  .offset = begins[i],
					  .crc32c = begins[i] ? 99 : 0};
		struct sums sums = {};

		sums_begin(&sums, &begin);
		sums_add(&sums, text, size);
		for (k = 0; k < unit_rounds(CHANGES); k++) {
			from = prng_range(&p, 0, size);
			room = sums_block_end(begin.offset + from) -
			       (begin.offset + from);
			if (room > size - from)
				room = size - from;
			/* Often right up to the end of a block. */
			len = (uint32_t)(k % 2 ? room
					       : prng_range(&p, 1, room + 1));
			was = crc32c(0, text + from, len);
			text[from] ^= (uint8_t)prng_range(&p, 1, 256);
			text[from + len - 1] ^= (uint8_t)prng_range(&p, 1, 9);
			sums_patch(&sums, begin.offset + from + len,
				   was ^ crc32c(0, text + from, len));
		}
		sums_are_of(&sums, (struct slice){text, size});
		sums_close(&sums);
	}
	mem_free(text);
}

/* Some lines are longer than a block. */
static size_t
random_length(struct prng *p)
{
	static const size_t most[] = {1, 40, 3000, LIMIT_SUMS_BLOCK_BYTES / 2,
				      2 * LIMIT_SUMS_BLOCK_BYTES};
	uint64_t kind = prng_range(p, 0, 100);

	return prng_range(p, 0,
			  most[kind < 97    ? kind % 3
			       : kind == 99 ? 4
					    : 3] +
				  1);
}

/* The history has these lines, and its checksums are right. */
static void
history_is(struct history *h, const struct bytes *lines)
{
	struct bytes file = sample_read(sample_history(h));
	struct sums sums = {};

	assert_int_equal(file.len, lines->len);
	assert_memory_equal(file.data, lines->data, lines->len);
	assert_int_equal(history_crc32c(h), crc32c(0, file.data, file.len));
	history_sums(h, history_bytes(h), history_crc32c(h), &sums);
	sums_are_of(&sums, slice_of_bytes(&file));
	sums_close(&sums);
	bytes_close(&file);
}

static void
erase_some(struct prng *p, rk_index count)
{
	char *dir = sample_dir();
	struct bytes lines = {}, text = {};
	uint64_t *places = mem_alloc(count + 2, sizeof *places);
	struct rk_error err;
	struct history *h;
	struct erased e;
	rk_index i, k;

	assert_int_equal(sample_history_open(dir, nullptr, 0, 0, 0, &h, &err),
			 RK_OK);
	for (i = 1; i <= count; i++) {
		text.len = 0;
		random_line(p, &text, i, random_length(p));
		places[i] = lines.len;
		bytes_append(&lines, text.data, text.len);
		assert_int_equal(
			history_append(h, slice_of_bytes(&text), 1, &err),
			RK_OK);
	}
	places[i] = lines.len;
	for (k = 0; k < count / 3; k++) {
		i = prng_range(p, 1, count + 1);
		if (!erased_describe(
			    (struct slice){lines.data + places[i],
					   (size_t)(places[i + 1] - places[i])},
			    places[i], &e))
			continue;
		erased_apply(&e, lines.data + places[i]);
		assert_int_equal(history_erase(h, &e, &err), RK_OK);
		/* Twice does no harm. */
		if (k % 5 == 0)
			assert_int_equal(history_erase(h, &e, &err), RK_OK);
	}
	history_is(h, &lines);
	/* What is described wrongly changes nothing. */
	e.index = count;
	e.offset = places[count] + 1;
	e.data = 20;
	e.len = 1;
	assert_int_equal(history_erase(h, &e, &err), RK_CORRUPT);
	e.offset = lines.len;
	assert_int_equal(history_erase(h, &e, &err), RK_CORRUPT);
	e.index = count + 1;
	assert_int_equal(history_erase(h, &e, &err), RK_OK);
	history_is(h, &lines);
	history_free(h);
	mem_free(places);
	bytes_close(&text);
	bytes_close(&lines);
	sample_dir_remove(dir);
}

static void
a_history_has_the_same_lines_but_for_the_data(void **state)
{
	struct prng p;
	unsigned i;

	(void)state;
	prng_init(&p, unit_seed());
	for (i = 0; i < unit_rounds(HISTORIES); i++)
		erase_some(&p, prng_range(&p, 3, 300));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_type_and_data_of_a_line_change),
		cmocka_unit_test(what_is_no_data_is_not_erased),
		cmocka_unit_test(a_list_comes_back_as_it_was),
		cmocka_unit_test(only_an_old_record_has_the_checksum),
		cmocka_unit_test(sums_follow_a_change_anywhere),
		cmocka_unit_test(a_history_has_the_same_lines_but_for_the_data),
	};

	return unit_run("erased", tests, LEN(tests));
}
