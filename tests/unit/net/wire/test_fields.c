/* test_fields.c - header values as clients write them. */

#include "unit.h"

#include <string.h>

#include "base/mem.h"
#include "net/wire/fields.h"

static void
json_lines_have_several_names(void **state)
{
	static const char *const are[] = {
		"application/x-ndjson",
		"Application/X-NDJSON",
		"application/ndjson",
		"application/x-ndjson; charset=utf-8",
		"application/ndjson ;charset=utf-8",
		"application/jsonl",
		"application/jsonlines",
		"application/x-jsonlines",
		"application/x-jsonl",
		"application/json-lines",
		"text/x-ndjson",
		"text/jsonl",
	};
	static const char *const are_not[] = {
		"",
		"application/json",
		"application/octet-stream",
		"application/x-www-form-urlencoded",
		"text/plain; note=application/x-ndjson",
		"application/x-ndjsons",
		"application/x-x-ndjson",
		"image/ndjson",
		"ndjson",
	};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(are); i++)
		assert_true(field_is_json_lines(are[i]));
	for (i = 0; i < LEN(are_not); i++)
		assert_false(field_is_json_lines(are_not[i]));
	assert_false(field_is_json_lines(nullptr));
}

static void
accept_chooses_what_the_client_likes_best(void **state)
{
	static const char *const types[] = {"text/plain", "application/json",
					    "application/x-ndjson"};
	static const struct {
		const char *accept;
		size_t type;
	} cases[] = {
		{nullptr, 0},
		{"", 0},
		{"*/*", 0},
		{"text/html", 0},
		{"text/html, image/*;q=0.5", 0},
		{"application/json", 1},
		{"Application/JSON", 1},
		{"application/json; charset=utf-8", 1},
		{"application/json, */*", 1},
		{"application/json, text/plain, */*", 1},
		{"text/plain, application/json", 0},
		{"text/html, application/json;q=0.9, */*;q=0.8", 1},
		{"text/*;q=0.3, application/json;q=0.25", 0},
		{"text/*;q=0.3, application/json;q=0.35", 1},
		{"application/x-ndjson", 2},
		{"application/json;q=0.1,application/x-ndjson; q=1.000", 2},
		{"application/*", 1},
		{"text/plain;q=0, */*", 1},
		{"application/json;q=0", 0},
		{"*/*;q=0", 0},
		{",,", 0},
		{";q=", 0},
	};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(cases); i++)
		assert_int_equal(
			field_choose_type(cases[i].accept, types, LEN(types)),
			cases[i].type);
}

static void
tag_is_found_in_a_list(void **state)
{
	static const char tag[] = "\"7-1\"";

	(void)state;
	assert_true(field_has_tag("\"7-1\"", tag, FIELD_WEAK));
	assert_true(field_has_tag("W/\"7-1\"", tag, FIELD_WEAK));
	assert_true(field_has_tag("\"6-1\", W/\"7-1\"", tag, FIELD_WEAK));
	assert_true(field_has_tag("*", tag, FIELD_WEAK));
	assert_false(field_has_tag(nullptr, tag, FIELD_WEAK));
	assert_false(field_has_tag("", tag, FIELD_WEAK));
	assert_false(field_has_tag("7-1", tag, FIELD_WEAK));
	assert_false(field_has_tag("\"7-11\", \"17-1\"", tag, FIELD_WEAK));
	assert_false(field_has_tag("W/", tag, FIELD_WEAK));
	assert_false(field_has_tag("\"a,*,b\"", tag, FIELD_WEAK));
	assert_true(field_has_tag(",\"a,b\" ,,\t\"7-1\" ", tag, FIELD_WEAK));
}

static void
weak_tag_never_matches_strongly(void **state)
{
	(void)state;
	assert_false(field_has_tag("W/\"7\"", "\"7\"", FIELD_STRONG));
	assert_true(field_has_tag("W/\"7\", \"7\"", "\"7\"", FIELD_STRONG));
	assert_true(field_has_tag("*", "\"7\"", FIELD_STRONG));
}

static void
tag_list_has_only_quoted_tags(void **state)
{
	static const char *const good[] = {
		"\"\"",          "W/\"a\"",
		"\"a,b\",\"*\"", ", \"1\" ,,\tW/\"2\",",
		"\"\\\"",        "\"\xc3\xa9\""};
	static const char *const bad[] = {
		"",        " , ",     "*",          "\"1\", *",    "1, 2",
		"\"",      "\"1",     "\"1\", \"2", "\"1\" \"2\"", "\"1\"\"2\"",
		"\"1\"x",  "w/\"1\"", "W/",         "W/ \"1\"",    "W/W/\"1\"",
		"\"a b\"", "\"\x7f\""};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(good); i++)
		assert_true(field_is_tag_list(good[i]));
	for (i = 0; i < LEN(bad); i++)
		assert_false(field_is_tag_list(bad[i]));
}

static uint64_t
date_ms(const char *value)
{
	return field_date_ms(value, strlen(value));
}

static void
date_is_read_only_in_its_usual_form(void **state)
{
	(void)state;
	assert_int_equal(date_ms("Sun, 06 Nov 1994 08:49:37 GMT"),
			 UINT64_C(784111777000));
	assert_int_equal(date_ms("Thu, 01 Jan 1970 00:00:01 GMT"), 1000);
	assert_int_equal(date_ms("Sun, 06 Now 1994 08:49:37 GMT"), 0);
	assert_int_equal(date_ms("Sun, 06 Nov 1994 08:49:37 CET"), 0);
	assert_int_equal(date_ms("Sun, 06 Nov 1994 08:49:3x GMT"), 0);
	assert_int_equal(date_ms("Sun Nov  6 08:49:37 1994"), 0);
	assert_int_equal(date_ms(""), 0);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(json_lines_have_several_names),
		cmocka_unit_test(accept_chooses_what_the_client_likes_best),
		cmocka_unit_test(tag_is_found_in_a_list),
		cmocka_unit_test(weak_tag_never_matches_strongly),
		cmocka_unit_test(tag_list_has_only_quoted_tags),
		cmocka_unit_test(date_is_read_only_in_its_usual_form),
	};

	return unit_run("fields", tests, LEN(tests));
}
