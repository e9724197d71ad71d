/* fuzz_text.c - the small parsers that all others stand on, each against its
 * own reverse, or against another parser of the same. */

#include <assert.h>
#include <string.h>

#include "base/json.h"
#include "entry/line.h"
#include "fuzz.h"

static void
check_base64(struct slice in)
{
	struct bytes plain = {};
	struct bytes back = {};

	if (bytes_decode_base64(&plain, (const char *)in.data, in.len)) {
		bytes_append_base64(&back, plain.data, plain.len);
		assert(fuzz_equal(fuzz_slice(&back), in));
	} else {
		assert(plain.len == 0);
	}
	plain.len = 0;
	back.len = 0;
	bytes_append_base64(&back, in.data, in.len);
	assert(bytes_decode_base64(&plain, (const char *)back.data, back.len));
	assert(fuzz_equal(fuzz_slice(&plain), in));
	bytes_close(&plain);
	bytes_close(&back);
}

static void
check_number(struct slice in)
{
	struct bytes text = {};
	uint64_t n;

	if (!bytes_parse_u64((const char *)in.data, in.len, UINT64_MAX, &n))
		return;
	bytes_append_u64(&text, n);
	assert(fuzz_equal(fuzz_slice(&text), in));
	bytes_close(&text);
}

static void
check_time(struct slice in)
{
	char text[25];
	uint64_t again;
	uint64_t ms;

	if (timestamp_parse((const char *)in.data, in.len, &ms)) {
		timestamp_format(ms, text);
		assert(fuzz_equal((struct slice){(uint8_t *)text, 24}, in));
	}
	ms = fuzz_u64(&in) % UINT64_C(253402300800000);
	timestamp_format(ms, text);
	assert(timestamp_parse(text, strlen(text), &again));
	assert(again == ms);
}

static void
check_utf8(struct slice in)
{
	json_t *other = json_stringn((const char *)in.data, in.len);

	assert(bytes_is_utf8(in.data, in.len) == (other != nullptr));
	json_decref(other);
}

/* What is JSON to us is JSON to anybody, and is it again once written. */
static void
check_json(struct slice in)
{
	struct bytes text = {};
	struct bytes twice = {};
	struct rk_error err;
	enum rk_code rc;
	json_t *root;

	if (json_read(in, in.len, &root, &err) != RK_OK) {
		(void)json_is_valid(in);
		return;
	}
	/* jansson overlooks a NUL after a number or a word. */
	assert(json_is_valid(in) || memchr(in.data, 0, in.len) != nullptr);
	json_write_steal(&text, root);
	rc = json_read(fuzz_slice(&text), text.len, &root, &err);
	assert(rc == RK_OK);
	json_write_steal(&twice, root);
	assert(fuzz_equal(fuzz_slice(&text), fuzz_slice(&twice)));
	bytes_close(&text);
	bytes_close(&twice);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice in = {data, size};

	check_base64(in);
	check_number(in);
	check_time(in);
	check_utf8(in);
	check_json(in);
	return 0;
}
