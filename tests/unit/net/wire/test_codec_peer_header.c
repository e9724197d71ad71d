/* test_codec_peer_header.c - a header gives what a parser of JSON finds in it,
 * however it is written. */

#include "unit.h"

#include <string.h>

#include "base/limits.h"
#include "base/prng.h"
#include "net/wire/codec_peer_header.h"

static const char good[] =
	"{\"cluster\":\"0123456789abcdef\",\"from\":1,\"pre\":true,"
	"\"runs\":[[3,2],[4,1]],\"none\":[],\"success\":false,\"zero\":0,"
	"\"long\":\"abcdefghijklmnopqrstuvwxyz\",\"match\":9007199254740991}\n";

static const char *const names[] = {"cluster", "from",    "pre",    "runs",
				    "none",    "success", "zero",   "long",
				    "match",   "absent",  "cluste", "fro"};

/* Whether the two found the same, by code and words or by value. */
static void
compare(enum rk_code a, enum rk_code b, const struct rk_error *err_a,
	const struct rk_error *err_b)
{
	assert_int_equal(a, b);
	if (a)
		assert_string_equal(err_a->text, err_b->text);
}

static void
check_field(struct header *h, const json_t *json, const char *name)
{
	struct rk_error a, b;
	char text[HEADER_TEXT_BYTES];
	const char *want_text;
	json_t *array, *want_array;
	uint64_t n = 0, want_n = 0;
	bool value = false, want = false;
	enum rk_code rc;

	assert_int_equal(header_has(h, name),
			 json_object_get(json, name) != nullptr);
	rc = json_get_u64(json, name, LIMIT_NUMBER, &want_n, &b);
	compare(header_u64(h, name, LIMIT_NUMBER, &n, &a), rc, &a, &b);
	assert_int_equal(n, want_n);
	rc = json_get_bool(json, name, &want, &b);
	compare(header_bool(h, name, &value, &a), rc, &a, &b);
	assert_int_equal(value, want);
	rc = json_get_text(json, name, &want_text, &b);
	compare(header_text(h, name, text, &a), rc, &a, &b);
	if (!rc)
		assert_int_equal(
			strncmp(text, want_text, HEADER_TEXT_BYTES - 1), 0);
	rc = json_get_array(json, name, &want_array, &b);
	compare(header_array(h, name, &array, &a), rc, &a, &b);
	if (!rc)
		assert_true(json_equal(array, want_array));
	rc = json_get_object(json, name, &array, &b);
	compare(header_object(h, name, &array, &a), rc, &a, &b);
}

/* Each field is asked for first, as the parser may be called on the way. */
static void
check(struct slice text)
{
	struct header h;
	struct rk_error a, b;
	json_t *json;
	size_t i;

	if (json_read(text, LIMIT_JSON_BYTES, &json, &b)) {
		compare(header_read(&h, text, &a), b.code, &a, &b);
		return;
	}
	for (i = 0; i < LEN(names); i++) {
		if (header_read(&h, text, &a)) {
			assert_false(json_is_object(json));
			break;
		}
		assert_true(json_is_object(json));
		check_field(&h, json, names[i]);
		header_close(&h);
	}
	json_decref(json);
}

static void
check_text(const char *text)
{
	check((struct slice){(const uint8_t *)text, strlen(text)});
}

static void
fields_are_those_that_a_parser_finds(void **state)
{
	(void)state;
	check_text(good);
	check_text("{\"from\":1}");
	check_text("{}\n");
	check_text("[]");
	check_text("7");
	check_text("");
	check_text("{ \"from\" : 1 }\n");
	check_text("{\"from\":1,\"from\":2}\n");
	check_text("{\"from\":{\"a\":1},\"pre\":null}\n");
	check_text("{\"cluster\":\"a\\u0062\",\"fro\\u006d\":1}\n");
	check_text("{\"cluster\":\"\xc3\xa9\",\"from\":-1,\"match\":1.5}\n");
	check_text("{\"from\":01}\n");
	check_text("{\"from\":99999999999999999999}\n");
	check_text("{\"runs\":[[1,2],[3]]}\n");
	check_text("{\"from\":1}\n\n");
	check_text("{\"from\":1} x");
}

static void
header_of_many_fields_is_read(void **state)
{
	struct bytes text = {};
	int i;

	(void)state;
	bytes_append_char(&text, '{');
	for (i = 0; i < HEADER_FIELDS_MAX + 1; i++)
		bytes_printf(&text, "\"x%d\":%d,", i, i);
	bytes_append_text(&text, "\"from\":7}\n");
	check((struct slice){text.data, text.len});
	bytes_close(&text);
}

static void
damaged_headers_are_read_as_a_parser_does(void **state)
{
	static const char bytes[] = "{}[]\",:\\ 019tfx\n";
	char text[sizeof good];
	struct prng prng;
	size_t len;
	int i, hits;

	(void)state;
	prng_init(&prng, unit_seed());
	for (i = 0; i < 30000; i++) {
		memcpy(text, good, sizeof good);
		len = sizeof good - 1;
		for (hits = (int)prng_range(&prng, 1, 4); hits > 0; hits--)
			text[prng_range(&prng, 0, len)] =
				bytes[prng_range(&prng, 0, sizeof bytes - 1)];
		if (prng_range(&prng, 0, 4) == 0)
			len = prng_range(&prng, 0, len);
		check((struct slice){(const uint8_t *)text, len});
	}
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(fields_are_those_that_a_parser_finds),
		cmocka_unit_test(header_of_many_fields_is_read),
		cmocka_unit_test(damaged_headers_are_read_as_a_parser_does),
	};

	return unit_run("codec peer header", tests, LEN(tests));
}
