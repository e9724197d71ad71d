/* test_compress.c - compressed bodies, sound and damaged. */

#include "unit.h"

#include "base/prng.h"
#include "net/wire/compress.h"
#include "peers.h"

#define HEAD_BYTES 10

/* Lines, and the frame that they become. */
static void
make(size_t count, struct bytes *text, struct bytes *frame)
{
	size_t i;

	for (i = 1; i <= count; i++)
		peers_append_line(text, i, 1, RK_ENTRY_DATA, "some data");
	assert_true(compress_body(
		(struct slice){text->data, HEAD_BYTES},
		(struct slice){text->data + HEAD_BYTES, text->len - HEAD_BYTES},
		frame));
}

/* Fails if the frame is accepted with another content than `text`. */
static enum rk_code
expand(struct slice frame, size_t most, const struct bytes *text)
{
	struct bytes out = {};
	struct rk_error err;
	const enum rk_code rc = compress_expand(frame, most, &out, &err);

	assert_int_equal(out.len, rc ? 0 : text->len);
	if (!rc)
		assert_memory_equal(out.data, text->data, text->len);
	bytes_close(&out);
	return rc;
}

static void
body_expands_to_itself_only_within_the_limit(void **state)
{
	struct bytes text = {}, frame = {};

	(void)state;
	make(20000, &text, &frame);
	assert_true(frame.len < text.len / 5);
	assert_int_equal(expand(peers_slice(&frame), text.len, &text), RK_OK);
	assert_int_equal(expand(peers_slice(&frame), text.len - 1, &text),
			 RK_REJECTED);
	bytes_close(&text);
	bytes_close(&frame);
}

static void
damaged_frame_never_gives_other_bytes(void **state)
{
	struct bytes text = {}, frame = {};
	size_t i;

	(void)state;
	make(30, &text, &frame);
	for (i = 0; i < frame.len; i++)
		assert_int_equal(
			expand((struct slice){frame.data, i}, text.len, &text),
			RK_USAGE);
	for (i = 0; i < 8 * frame.len; i++) {
		frame.data[i / 8] ^= (uint8_t)(1U << i % 8);
		expand(peers_slice(&frame), 2 * text.len, &text);
		frame.data[i / 8] ^= (uint8_t)(1U << i % 8);
	}
	bytes_append_char(&frame, 'x');
	assert_int_equal(expand(peers_slice(&frame), text.len, &text),
			 RK_USAGE);
	bytes_close(&text);
	bytes_close(&frame);
}

static void
random_bytes_are_not_compressed(void **state)
{
	struct bytes text = {}, frame = {};
	struct prng prng;

	(void)state;
	prng_init(&prng, unit_seed());
	while (text.len < 300000)
		bytes_append_char(&text, (char)prng_range(&prng, 0, 256));
	assert_false(compress_body((struct slice){text.data, 0},
				   peers_slice(&text), &frame));
	assert_null(frame.data);
	bytes_close(&text);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(body_expands_to_itself_only_within_the_limit),
		cmocka_unit_test(damaged_frame_never_gives_other_bytes),
		cmocka_unit_test(random_bytes_are_not_compressed),
	};

	return unit_run("compress", tests, LEN(tests));
}
