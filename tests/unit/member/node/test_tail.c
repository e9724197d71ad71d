/* test_tail.c - the newest lines of the log, in memory. */

#include "member/node/tail.h"

#include <string.h>

#include "unit.h"

static const uint32_t sizes[] = {2, 3, 4};

/* The lines "a\n" "bb\n" "ccc\n" from `first` on. */
static struct chunk *
append(struct tail *t, rk_index first)
{
	return tail_append(t, &(struct step_lines){
				      .first = first,
				      .count = 3,
				      .lines = (const uint8_t *)"a\nbb\nccc\n",
				      .sizes = sizes});
}

static void
assert_read(const struct tail *t, rk_index from, rk_index to, size_t max,
	    const char *expected, rk_index end)
{
	struct bytes out = {};

	assert_int_equal(tail_read(t, from, to, max, &out), end);
	assert_int_equal(out.len, strlen(expected));
	assert_memory_equal(out.data, expected, out.len);
	bytes_close(&out);
}

static void
reads_across_chunks(void **state)
{
	struct tail t = {};

	(void)state;
	append(&t, 5);
	append(&t, 8);
	assert_int_equal(tail_first(&t), 5);
	assert_int_equal(tail_last(&t), 10);
	assert_read(&t, 6, 10, 100, "bb\nccc\na\nbb\n", 10);
	assert_read(&t, 10, 11, 100, "ccc\n", 11);
	tail_close(&t);
}

static void
reads_at_least_one_line_and_no_more_than_fit(void **state)
{
	struct tail t = {};

	(void)state;
	append(&t, 1);
	assert_read(&t, 3, 4, 1, "ccc\n", 4);
	assert_read(&t, 1, 4, 5, "a\nbb\n", 3);
	assert_read(&t, 1, 4, 4, "a\n", 2);
	tail_close(&t);
}

static void
finds_every_line_of_tails_of_any_length(void **state)
{
	static const char *const lines[] = {"a\n", "bb\n", "ccc\n"};
	struct tail t = {};
	rk_index last, i;

	(void)state;
	for (last = 3; last <= 99; last += 3) {
		append(&t, last - 2);
		for (i = 1; i <= last; i++)
			assert_read(&t, i, i + 1, 100, lines[(i - 1) % 3],
				    i + 1);
	}
	tail_close(&t);
}

static void
r8_truncates_within_a_chunk_and_leaves_its_bytes(void **state)
{
	struct tail t = {};
	struct chunk *c;

	(void)state;
	append(&t, 1);
	c = append(&t, 4);
	c->refs++; /* As the writer's queue does. */
	tail_truncate(&t, 5);
	assert_int_equal(tail_last(&t), 4);
	assert_int_equal(c->lines.len, 9);
	append(&t, 5);
	assert_read(&t, 4, 7, 100, "a\na\nbb\n", 7);
	tail_truncate(&t, 1);
	assert_int_equal(tail_first(&t), 0);
	assert_memory_equal(c->lines.data, "a\nbb\n", 5);
	tail_chunk_unref(c);
	tail_close(&t);
}

static void
looks_at_one_chunk_without_a_copy(void **state)
{
	struct tail t = {};
	struct slice lines;
	struct chunk *c;
	rk_index end;

	(void)state;
	append(&t, 1);
	c = append(&t, 4);
	lines = tail_look(&t, 5, 7, 100, &end);
	assert_ptr_equal(lines.data, c->lines.data + 2);
	assert_int_equal(lines.len, 7);
	assert_int_equal(end, 7);
	lines = tail_look(&t, 2, 7, 100, &end);
	assert_int_equal(lines.len, 7);
	assert_int_equal(end, 4);
	lines = tail_look(&t, 4, 7, 0, &end); /* At least one line. */
	assert_int_equal(lines.len, 2);
	assert_int_equal(end, 5);
	tail_close(&t);
}

static void
shares_what_one_chunk_has_for_longer_than_it_is_held(void **state)
{
	struct payload *payload;
	struct tail t = {};

	(void)state;
	assert_null(tail_share(&t, 1, 2));
	append(&t, 1);
	append(&t, 4);
	assert_null(tail_share(&t, 3, 5));
	payload = tail_share(&t, 2, 4);
	tail_trim(&t, 3, 0);
	assert_null(tail_share(&t, 2, 4));
	tail_close(&t);
	assert_int_equal(payload_slice(payload).len, 7);
	assert_memory_equal(payload_slice(payload).data, "bb\nccc\n", 7);
	payload_unref(payload);
}

/* Lines that came in a buffer of their own stay there. */
static void
keeps_lines_in_the_payload_that_they_came_in(void **state)
{
	struct bytes bytes = {};
	struct payload *payload;
	struct tail t = {};
	struct chunk *c;

	(void)state;
	bytes_append_text(&bytes, "head\na\nbb\nccc\n");
	payload = payload_new_take(&bytes);
	c = tail_append(&t, &(struct step_lines){
				    .first = 1,
				    .count = 3,
				    .lines = payload_slice(payload).data + 5,
				    .sizes = sizes,
				    .payload = payload});
	assert_ptr_equal(c->lines.data, payload_slice(payload).data + 5);
	payload_unref(payload);
	assert_read(&t, 1, 4, 100, "a\nbb\nccc\n", 4);
	tail_close(&t);
}

static void
trims_only_what_is_safe(void **state)
{
	struct tail t = {};
	rk_index i;

	(void)state;
	for (i = 0; i < 100; i++)
		append(&t, 1 + 3 * i);
	tail_trim(&t, 150, 0);
	assert_int_equal(tail_first(&t), 151);
	tail_trim(&t, 152, 0);
	assert_int_equal(tail_first(&t), 151);
	tail_trim(&t, 300, 18);
	assert_int_equal(tail_first(&t), 295);
	/* It goes on from there, whatever was dropped. */
	for (i = 100; i < 400; i++) {
		append(&t, 1 + 3 * i);
		tail_trim(&t, 3 * i, 18);
	}
	assert_read(&t, 1200, 1201, 100, "ccc\n", 1201);
	tail_close(&t);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reads_across_chunks),
		cmocka_unit_test(reads_at_least_one_line_and_no_more_than_fit),
		cmocka_unit_test(finds_every_line_of_tails_of_any_length),
		cmocka_unit_test(
			r8_truncates_within_a_chunk_and_leaves_its_bytes),
		cmocka_unit_test(looks_at_one_chunk_without_a_copy),
		cmocka_unit_test(
			shares_what_one_chunk_has_for_longer_than_it_is_held),
		cmocka_unit_test(keeps_lines_in_the_payload_that_they_came_in),
		cmocka_unit_test(trims_only_what_is_safe),
	};

	return unit_run("tail", tests, LEN(tests));
}
