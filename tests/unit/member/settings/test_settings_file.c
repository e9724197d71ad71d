/* test_settings_file.c - a file of settings, as people and editors write it. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "raftkit.h"
#include "unit.h"

/* What the file said of the one name that is the program's. */
struct found {
	char dir[80];
};

static bool
take_dir(void *user, const char *name, const char *value)
{
	struct found *f = user;

	if (strcmp(name, "data-dir") != 0)
		return false;
	snprintf(f->dir, sizeof f->dir, "%s", value);
	return true;
}

static enum rk_code
load(struct rk_settings *s, const void *data, size_t len, struct found *f,
     struct rk_error *err)
{
	char path[] = "/tmp/raftkit-settings.XXXXXX";
	int fd = mkstemp(path);
	enum rk_code rc;

	assert_true(fd >= 0);
	assert_int_equal(write(fd, data, len), len);
	close(fd);
	rc = rk_settings_load(s, path, take_dir, f, err);
	unlink(path);
	return rc;
}

static const char *
heartbeat(const struct rk_settings *s)
{
	struct rk_setting setting;
	size_t i;

	for (i = 0; rk_settings_get(s, i, &setting); i++) {
		if (strcmp(setting.name, "heartbeat-interval") == 0)
			return setting.value;
	}
	return nullptr;
}

static void
assert_same(const void *data, size_t len)
{
	struct rk_settings *s = rk_settings_new();
	struct found f = {.dir = ""};
	struct rk_error err;

	assert_int_equal(load(s, data, len, &f, &err), RK_OK);
	assert_string_equal(f.dir, "d\u00e4\U0001f4be");
	assert_string_equal(heartbeat(s), "50ms");
	rk_settings_free(s);
}

/* `text` begins with a mark. */
static void
assert_same_in_utf16(const uint16_t *text, size_t count, bool big_endian)
{
	struct bytes b = {};
	size_t i;

	for (i = 0; i < count; i++) {
		bytes_append_char(&b, (char)(text[i] >> (big_endian ? 8 : 0)));
		bytes_append_char(&b, (char)(text[i] >> (big_endian ? 0 : 8)));
	}
	assert_same(b.data, b.len);
	assert_same(b.data + 2, b.len - 2); /* Without the mark. */
	bytes_close(&b);
}

static void
the_same_is_read_however_an_editor_saved_it(void **state)
{
	static const char *const texts[] = {
		"data-dir = d\u00e4\U0001f4be\nheartbeat-interval = 50ms\n",
		"data-dir = d\u00e4\U0001f4be\r\nheartbeat-interval = 50ms\r\n",
		"data-dir = d\u00e4\U0001f4be\rheartbeat-interval = 50ms\r",
		("\ufeff"
		 "data-dir=d\u00e4\U0001f4be\n\nheartbeat-interval=50ms"),
	};
	static const uint16_t wide[] =
		u"\ufeff"
		u"data-dir = d\u00e4\U0001f4be\r\nheartbeat-interval = 50ms";
	size_t i;

	(void)state;
	for (i = 0; i < LEN(texts); i++)
		assert_same(texts[i], strlen(texts[i]));
	assert_same_in_utf16(wide, LEN(wide) - 1, false);
	assert_same_in_utf16(wide, LEN(wide) - 1, true);
}

static void
a_value_ends_before_its_comment_and_its_quotes(void **state)
{
	static const char *const rows[][2] = {
		{"data-dir = d1  # the big disk", "d1"},
		{"data-dir = \"d1\"", "d1"},
		{"data-dir = 'd1' # the big disk", "d1"},
		{"--data-dir=d1", "d1"},
		{"data-dir = d#1", "d#1"},
		{"data-dir = my disk", "my disk"},
		{"data-dir = \" d #1 \"", " d #1 "},
		{"data-dir = \"my \"\"disk\"\"\"", "my \"disk\""},
		{"data-dir = # none", ""},
	};
	struct rk_settings *s = rk_settings_new();
	struct rk_error err;
	struct found f;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(rows); i++) {
		assert_int_equal(
			load(s, rows[i][0], strlen(rows[i][0]), &f, &err),
			RK_OK);
		assert_string_equal(f.dir, rows[i][1]);
	}
	rk_settings_free(s);
}

static void
what_is_not_understood_is_named_with_its_line(void **state)
{
	static const char *const rows[][2] = {
		{"\r\n\r\ninsecure", "line 3: 'insecure' is not `key = value'"},
		{"\ndata-dir = \"d1", "line 2: the closing \" is missing"},
		{"data-dir = 'd1' d2", "line 1: 'd2' follows the closing '"},
		{"data-dir = \u201cd1\u201d", "line 1: '\u201cd1\u201d' has"},
		{"heartbeat = 5ms", "line 1: no setting `heartbeat = 5ms'"},
		{"heartbeat-interval = 5", "line 1: heartbeat-interval: '5'"},
	};
	struct rk_settings *s = rk_settings_new();
	struct rk_error err;
	struct found f;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(rows); i++) {
		assert_int_equal(
			load(s, rows[i][0], strlen(rows[i][0]), &f, &err),
			RK_USAGE);
		assert_non_null(strstr(err.text, rows[i][1]));
	}
	assert_int_equal(load(s, "data-dir = d\0", 13, &f, &err), RK_USAGE);
	assert_non_null(strstr(err.text, "not a text file"));
	/* Half a character of UTF-16. */
	assert_int_equal(load(s, "\xff\xfe#\0\x3d\xd8", 6, &f, &err), RK_USAGE);
	rk_settings_free(s);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_same_is_read_however_an_editor_saved_it),
		cmocka_unit_test(
			a_value_ends_before_its_comment_and_its_quotes),
		cmocka_unit_test(what_is_not_understood_is_named_with_its_line),
	};

	return unit_run("settings_file", tests, LEN(tests));
}
