/* test_json.c - the one strict way in which JSON is read. */

#include "unit.h"

#include <string.h>

#include "base/json.h"
#include "base/limits.h"
#include "base/mem.h"

static enum rk_code
read_text(const char *text, size_t len, json_t **root, struct rk_error *err)
{
	struct slice slice = {(const uint8_t *)text, len};

	return json_read(slice, LIMIT_JSON_BYTES, root, err);
}

static json_t *
must_read(const char *text)
{
	struct rk_error err;
	json_t *root;

	if (read_text(text, strlen(text), &root, &err))
		fail_msg("%s: %s", text, err.text);
	return root;
}

static void
must_refuse(const char *text, size_t len)
{
	struct rk_error err = {.code = RK_OK};
	json_t *root = nullptr;

	if (read_text(text, len, &root, &err) != RK_USAGE)
		fail_msg("took %s", text);
	assert_null(root);
	assert_int_equal(err.code, RK_USAGE);
	assert_true(strlen(err.text) > 0);
}

static void
read_few_takes_what_others_write(void **state)
{
	static const char text[] = "\xef\xbb\xbf{\"n\":18446744073709551616,"
				   "\"data\":\"a\\u0000b\"}\r";
	struct slice slice = {(const uint8_t *)text, sizeof text - 1};
	struct rk_error err;
	struct slice data;
	const char *string;
	json_t *root;

	(void)state;
	assert_int_equal(json_read_few(slice, 100, 9, &root, &err), RK_OK);
	assert_int_equal(json_get_data(root, "data", &data, &err), RK_OK);
	assert_int_equal(data.len, 3);
	assert_memory_equal(data.data, "a\0b", 3);
	assert_int_equal(json_get_text(root, "data", &string, &err), RK_USAGE);
	json_decref(root);
}

static void
read_few_names_utf16(void **state)
{
	static const char *const texts[] = {"\xff\xfe{", "\xfe\xff\0{", "{\0}",
					    "\0{\0}"};
	struct rk_error err;
	json_t *root;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(texts); i++) {
		struct slice slice = {(const uint8_t *)texts[i], 3};

		assert_int_equal(json_read_few(slice, 100, 9, &root, &err),
				 RK_USAGE);
		assert_non_null(strstr(err.text, "iconv -f UTF-16"));
	}
}

static void
read_few_names_old_line_ends(void **state)
{
	static const char text[] = "{\"a\":1}\r{\"a\":2}\r";
	struct slice slice = {(const uint8_t *)text, sizeof text - 1};
	struct rk_error err;
	json_t *root;

	(void)state;
	assert_int_equal(json_read_few(slice, 100, 9, &root, &err), RK_USAGE);
	assert_non_null(strstr(err.text, "tr '\\r' '\\n'"));
}

static void
read_refuses_what_is_not_strict(void **state)
{
	static const char *const bad[] = {
		"",
		" ",
		"{",
		"7",
		"\"a\"",
		"{}x",
		"{}{}",
		"{}\xef\xbb\xbf",
		"\xef\xbb\xbf{}",
		"{\"a\":1,\"a\":2}",
		"{\"a\":{\"b\":1,\"b\":1}}",
		"{'a':1}",
		"{\"a\":01}",
		"{\"a\":+1}",
		"{\"a\":NaN}",
		"{\"a\":1e400}",
		"{\"a\":18446744073709551615}",
		"{\"a\":\"\xff\"}",
		"{\"a\":\"\xc0\x80\"}",
		"{\"a\":\"\xed\xa0\x80\"}",
		"{\"a\":\"\\ud800\"}",
		"{\"a\":\"\\u0000\"}",
		"{\"a\":\"\n\"}",
		"{\"a\":1,}",
		"[1,]",
		"{\"a\" 1}",
	};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(bad); i++)
		must_refuse(bad[i], strlen(bad[i]));
	must_refuse("{}\0", 3);
	must_refuse("{\"a\0b\":1}", 9);
	must_refuse(nullptr, 0);
}

static void
refusal_names_the_position_on_one_line(void **state)
{
	const char *text = "{\n  \"a\": tr\nue}";
	struct rk_error err;
	json_t *root;

	(void)state;
	assert_int_equal(read_text(text, strlen(text), &root, &err), RK_USAGE);
	assert_non_null(strstr(err.text, "line 2, column 9"));
	assert_null(strchr(err.text, '\n'));
}

static void
read_takes_white_space_around(void **state)
{
	(void)state;
	json_decref(must_read(" \t\r\n{ \"a\" : [ 1 , {} ] }\n"));
	json_decref(must_read("[]"));
}

static void
read_refuses_more_than_the_most_bytes(void **state)
{
	struct slice text = {(const uint8_t *)"{\"a\":1}", 7};
	struct rk_error err;
	json_t *root;

	(void)state;
	assert_int_equal(json_read(text, 6, &root, &err), RK_USAGE);
	assert_string_equal(err.text, "JSON of 7 bytes; at most 6");
	assert_int_equal(json_read(text, 7, &root, &err), RK_OK);
	json_decref(root);
}

static void
read_bounds_the_depth(void **state)
{
	char text[2 * (LIMIT_JSON_DEPTH + 1) + 1];
	size_t depth;

	(void)state;
	for (depth = LIMIT_JSON_DEPTH; depth <= LIMIT_JSON_DEPTH + 1; depth++) {
		memset(text, '[', depth);
		memset(text + depth, ']', depth);
		text[2 * depth] = '\0';
		if (depth <= LIMIT_JSON_DEPTH)
			json_decref(must_read(text));
		else
			must_refuse(text, 2 * depth);
	}
}

static void
brackets_within_strings_are_no_depth(void **state)
{
	char text[128];

	(void)state;
	/* Ends in an escaped backslash and the quote that closes. */
	memset(text, '[', sizeof text);
	memcpy(text, "[\"\\\"", 4);
	memcpy(text + 100, "\\\\\",1]", 7);
	json_decref(must_read(text));
	/* One level open at a time, however many there are. */
	json_decref(must_read("[[],[],[],[],[],[],[],[],[],[],[],[],[],[],[],"
			      "[],[],[],[],[],[],[],[],[],[],[],[],[],[],[],"
			      "[],[],[],[],[],[],[],[],[],[],[],[],[],[],[]]"));
}

static void
u64_takes_integers_in_range_alone(void **state)
{
	json_t *root = must_read("{\"zero\":0,\"most\":9007199254740991,"
				 "\"over\":9007199254740992,\"minus\":-1,"
				 "\"real\":1.0,\"exp\":1e3,\"text\":\"1\","
				 "\"null\":null,\"big\":9223372036854775807}");
	static const char *const bad[] = {"over", "minus", "real",   "exp",
					  "text", "null",  "absent", "big"};
	struct rk_error err;
	uint64_t n = 7;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(bad); i++) {
		assert_int_equal(
			json_get_u64(root, bad[i], LIMIT_NUMBER, &n, &err),
			RK_USAGE);
		assert_non_null(strstr(err.text, bad[i]));
		assert_true(n == 7);
	}
	assert_int_equal(json_get_u64(root, "most", LIMIT_NUMBER, &n, &err),
			 RK_OK);
	assert_true(n == LIMIT_NUMBER);
	assert_int_equal(json_get_u64(root, "zero", 0, &n, &err), RK_OK);
	assert_true(n == 0);
	assert_int_equal(json_get_u64(root, "most", 100, &n, &err), RK_USAGE);
	assert_string_equal(err.text,
			    "field \"most\": not an integer from 0 to 100");
	json_decref(root);
}

static void
members_have_the_type_asked_for(void **state)
{
	json_t *root = must_read("{\"b\":true,\"t\":\"x\",\"a\":[],\"o\":{}}");
	struct rk_error err;
	const char *text;
	json_t *value;
	bool b = false;

	(void)state;
	assert_int_equal(json_get_bool(root, "b", &b, &err), RK_OK);
	assert_true(b);
	assert_int_equal(json_get_text(root, "t", &text, &err), RK_OK);
	assert_string_equal(text, "x");
	assert_int_equal(json_get_array(root, "a", &value, &err), RK_OK);
	assert_int_equal(json_get_object(root, "o", &value, &err), RK_OK);

	assert_int_equal(json_get_bool(root, "t", &b, &err), RK_USAGE);
	assert_int_equal(json_get_text(root, "a", &text, &err), RK_USAGE);
	assert_int_equal(json_get_array(root, "o", &value, &err), RK_USAGE);
	assert_int_equal(json_get_object(root, "b", &value, &err), RK_USAGE);
	assert_string_equal(err.text, "field \"b\": not an object");
	assert_int_equal(json_get_object(root, "c", &value, &err), RK_USAGE);
	assert_string_equal(err.text, "field \"c\": missing");
	assert_int_equal(
		json_get_array(json_object_get(root, "a"), "c", &value, &err),
		RK_USAGE);
	assert_string_equal(err.text, "field \"c\": not in an object");
	json_decref(root);
}

static void
text_with_nul_is_refused(void **state)
{
	json_t *root = json_object();
	struct rk_error err;
	const char *text;

	(void)state;
	json_object_set_new(root, "t", json_stringn("a\0b", 3));
	assert_int_equal(json_get_text(root, "t", &text, &err), RK_USAGE);
	json_decref(root);
}

/* At each position, in and between the words that are checked at once. */
static void
written_text_ends_before_a_byte_that_is_no_text(void **state)
{
	static const char good[] = "plain for more than sixteen bytes, \"\t"
				   "and as long after what is escaped";
	static const char bad[] = {'\0', '\x80', '\xc3', '\xff'};
	struct bytes out = {};
	char text[sizeof good];
	struct rk_error err;
	json_t *root, *value;
	size_t at, i;

	(void)state;
	for (at = 0; at < sizeof good - 1; at++) {
		for (i = 0; i < sizeof bad; i++) {
			memcpy(text, good, sizeof good);
			text[at] = bad[i];
			out.len = 0;
			bytes_append_char(&out, '{');
			json_put_text(&out, "t", text, sizeof good - 1);
			bytes_append_char(&out, '}');
			assert_int_equal(read_text((const char *)out.data,
						   out.len, &root, &err),
					 RK_OK);
			value = json_object_get(root, "t");
			assert_int_equal(json_string_length(value), at);
			assert_memory_equal(json_string_value(value), good, at);
			json_decref(root);
		}
	}
	bytes_close(&out);
}

static void
write_keeps_the_order_and_adds_no_space(void **state)
{
	const char *text =
		"{\"z\":1,\"a\":[true,null,\"\xc3\xa9\\n\"],\"m\":{}}";
	struct bytes out = {};

	(void)state;
	bytes_append_text(&out, ">");
	json_write_steal(&out, must_read(text));
	bytes_append_char(&out, '\0');
	assert_string_equal((const char *)out.data + 1, text);
	bytes_close(&out);
}

/* Those of objects and arrays count, commas within strings do not. */
static void
more_values_than_allowed_are_refused(void **state)
{
	static const char three[] = "{\"a,b\":\",,\\\",\",\"b\":[1,2]}";
	struct slice text = {(const uint8_t *)three, sizeof three - 1};
	struct rk_error err;
	json_t *root;

	(void)state;
	assert_int_equal(json_read_few(text, text.len, 2, &root, &err),
			 RK_USAGE);
	assert_string_equal(err.text, "JSON of more than 2 values");
	assert_int_equal(json_read_few(text, text.len, 3, &root, &err), RK_OK);
	json_decref(root);
}

static bool
is_valid(const char *text)
{
	return json_is_valid(
		(struct slice){(const uint8_t *)text, strlen(text)});
}

static void
valid_is_what_the_grammar_allows(void **state)
{
	static const char *const good[] = {
		"0",
		"-0.5E+10",
		"1e999",
		"true",
		"false",
		" null\r\n",
		"[]",
		"{ }",
		"[[],{},[{}]]",
		"{\"a\" : [1, 2] ,\"a\":{\"\":null}}",
		"\"\\u0000\\uD83d\\\\\\/\\\"\xc3\xa4\"",
	};
	static const char *const bad[] = {
		"",
		" ",
		"01",
		"-",
		"1.",
		".5",
		"1e",
		"+1",
		"NaN",
		"tru",
		"nulll",
		"1 2",
		"[",
		"]",
		"[}",
		"[]]",
		"[1,]",
		"[,1]",
		"[1 2]",
		"[],[]",
		"{1}",
		"{\"a\"}",
		"{\"a\":}",
		"{\"a\":1,}",
		"{\"a\":1,2}",
		"\"",
		"\"\\",
		"\"\\x\"",
		"\"\\u12\"",
		"\"\n\"",
		"\"\xe4\"",
		"\xef\xbb\xbf{}",
		"{}\n{}",
		"<html>",
	};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(good); i++) {
		if (!is_valid(good[i]))
			fail_msg("refused: %s", good[i]);
	}
	for (i = 0; i < LEN(bad); i++) {
		if (is_valid(bad[i]))
			fail_msg("accepted: %s", bad[i]);
	}
	assert_false(json_is_valid((struct slice){(const uint8_t *)"1", 2}));
}

static void
valid_bounds_the_depth(void **state)
{
	uint8_t text[2 * (LIMIT_VALUE_DEPTH + 1)];

	(void)state;
	memset(text, '[', sizeof text / 2);
	memset(text + sizeof text / 2, ']', sizeof text / 2);
	assert_true(json_is_valid((struct slice){text + 1, sizeof text - 2}));
	assert_false(json_is_valid((struct slice){text, sizeof text}));
}

static void
text_replaces_only_the_bytes_that_are_not_utf8(void **state)
{
	static const char *const rows[][2] = {
		{"", ""},
		{"\xd0\x9e\xd1", "\xd0\x9e?"},
		{"\xff-\xe2\x82\xac", "?-\xe2\x82\xac"},
		{"\xed\xa0\x80", "???"},
	};
	json_t *value;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(rows); i++) {
		value = json_text(rows[i][0]);
		assert_string_equal(json_string_value(value), rows[i][1]);
		json_decref(value);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(read_few_takes_what_others_write),
		cmocka_unit_test(read_few_names_utf16),
		cmocka_unit_test(read_few_names_old_line_ends),
		cmocka_unit_test(read_refuses_what_is_not_strict),
		cmocka_unit_test(refusal_names_the_position_on_one_line),
		cmocka_unit_test(read_takes_white_space_around),
		cmocka_unit_test(read_refuses_more_than_the_most_bytes),
		cmocka_unit_test(read_bounds_the_depth),
		cmocka_unit_test(valid_is_what_the_grammar_allows),
		cmocka_unit_test(valid_bounds_the_depth),
		cmocka_unit_test(brackets_within_strings_are_no_depth),
		cmocka_unit_test(more_values_than_allowed_are_refused),
		cmocka_unit_test(u64_takes_integers_in_range_alone),
		cmocka_unit_test(members_have_the_type_asked_for),
		cmocka_unit_test(text_with_nul_is_refused),
		cmocka_unit_test(
			text_replaces_only_the_bytes_that_are_not_utf8),
		cmocka_unit_test(
			written_text_ends_before_a_byte_that_is_no_text),
		cmocka_unit_test(write_keeps_the_order_and_adds_no_space),
	};

	return unit_run("json", tests, LEN(tests));
}
