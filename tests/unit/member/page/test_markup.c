/* test_markup.c - text stays text in HTML, and a word stays one in a shell. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "base/prng.h"
#include "member/page/markup.h"
#include "raftkit.h"

static void
is_text(struct bytes *out, const char *wanted)
{
	bytes_append_char(out, '\0');
	assert_string_equal((const char *)out->data, wanted);
	out->len = 0;
}

static void
what_html_means_is_escaped(void **state)
{
	struct bytes out = {};

	(void)state;
	markup_string(&out, "</script><b a='\"'>&amp;");
	is_text(&out, "&lt;/script&gt;&lt;b a=&#39;&quot;&#39;&gt;&amp;amp;");
	bytes_close(&out);
}

static void
what_is_not_seen_is_spelt_out(void **state)
{
	static const char text[] = "a\n\t\\\x1b\x7f\xff \xe2\x80\xae \xc2\x85 "
				   "\xf3\xa0\x80\xa0 \xd7\xa2\xe2\x80\x8d";
	struct bytes out = {};

	(void)state;
	markup_string(&out, text);
	is_text(&out, "a\\n\\t\\\\\\x1b\\x7f\\xff \\u202e \\u0085 \\ue0020 "
		      "\xd7\xa2\xe2\x80\x8d");
	bytes_close(&out);
}

static void
random_bytes_end_nothing(void **state)
{
	struct prng prng;
	struct bytes out = {};
	char text[65] = "";
	int i;
	size_t j;

	(void)state;
	prng_init(&prng, unit_seed());
	for (i = 0; i < 20000; i++) {
		for (j = 0; j < sizeof text - 1; j++)
			text[j] = (char)(1 + prng_next(&prng) % 255);
		out.len = 0;
		markup_string(&out, text);
		assert_true(bytes_is_utf8(out.data, out.len));
		for (j = 0; j < out.len; j++) {
			assert_null(strchr("<>\"'", out.data[j]));
			assert_true(out.data[j] >= 0x20);
		}
	}
	bytes_close(&out);
}

/* What a browser shows of HTML without elements. */
static void
read_html(char *text)
{
	static const struct {
		const char *name;
		char c;
	} names[] = {{"&amp;", '&'}, {"&lt;", '<'}, {"&#39;", '\''}};
	char *to = text;
	size_t i;

	while (*text != '\0') {
		for (i = 0; i < LEN(names); i++) {
			if (strncmp(text, names[i].name,
				    strlen(names[i].name)) == 0)
				break;
		}
		*to++ = i < LEN(names) ? names[i].c : *text;
		text += i < LEN(names) ? strlen(names[i].name) : 1;
	}
	*to = '\0';
}

#define WORDS 300

/* As the commands on the page are, which people copy. */
static void
word_is_one_word_for_a_shell(void **state)
{
	struct bytes out = {}, script = {};
	char texts[WORDS][20] = {""}, line[32];
	struct prng prng;
	FILE *shell;
	size_t i, j;

	(void)state;
	markup_shell(&out, "host-1:7400,host_2:7400");
	is_text(&out, "host-1:7400,host_2:7400");
	prng_init(&prng, unit_seed());
	bytes_append_text(&script, "printf '%s\\n'");
	for (i = 0; i < WORDS; i++) {
		for (j = 0; j < i % sizeof texts[i]; j++)
			texts[i][j] = (char)prng_range(&prng, 0x20, 0x7f);
		markup_shell(&out, texts[i]);
		bytes_append_char(&out, '\0');
		read_html((char *)out.data);
		bytes_printf(&script, " %s", (const char *)out.data);
		out.len = 0;
	}
	bytes_append_char(&script, '\0');
	shell = popen((const char *)script.data, "r");
	assert_non_null(shell);
	for (i = 0; i < WORDS; i++) {
		assert_non_null(fgets(line, sizeof line, shell));
		line[strlen(line) - 1] = '\0';
		assert_string_equal(line, texts[i]);
	}
	assert_int_equal(pclose(shell), 0);
	bytes_close(&out);
	bytes_close(&script);
}

static void
digits_are_grouped(void **state)
{
	struct bytes out = {};

	(void)state;
	markup_number(&out, 999);
	is_text(&out, "999");
	markup_number(&out, 1234567);
	is_text(&out, "1,234,567");
	bytes_close(&out);
}

static void
word_that_does_not_fit_is_left_out(void **state)
{
	char word[8];

	(void)state;
	assert_string_equal(rk_shell_word("a b c", word, sizeof word),
			    "'a b c'");
	assert_string_equal(rk_shell_word("a b cd", word, sizeof word), "...");
	assert_string_equal(rk_shell_word("", word, sizeof word), "''");
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_html_means_is_escaped),
		cmocka_unit_test(what_is_not_seen_is_spelt_out),
		cmocka_unit_test(random_bytes_end_nothing),
		cmocka_unit_test(word_is_one_word_for_a_shell),
		cmocka_unit_test(word_that_does_not_fit_is_left_out),
		cmocka_unit_test(digits_are_grouped),
	};

	return unit_run("markup", tests, LEN(tests));
}
