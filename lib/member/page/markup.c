/* markup.c - write text of users, members and numbers into HTML. */

#include "member/page/markup.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "raftkit.h"

/* Characters that are not seen, or change how others are seen. Those that join
 * letters (U+200C, U+200D) belong to the text of some languages. */
static const struct {
	uint32_t first;
	uint32_t last;
} hidden[] = {
	{0x7f, 0x9f},     {0xad, 0xad},       {0x61c, 0x61c},
	{0x180e, 0x180e}, {0x200b, 0x200b},   {0x200e, 0x200f},
	{0x2028, 0x202e}, {0x2060, 0x206f},   {0xfeff, 0xfeff},
	{0xfff9, 0xfffb}, {0xe0000, 0xe0fff},
};

static bool
is_hidden(uint32_t code)
{
	size_t i;

	for (i = 0; i < LEN(hidden); i++) {
		if (code >= hidden[i].first && code <= hidden[i].last)
			return true;
	}
	return false;
}

static void
put(struct bytes *out, const uint8_t *p, size_t len)
{
	uint32_t code = bytes_utf8_code(p, len);

	if (code == '&')
		bytes_append_text(out, "&amp;");
	else if (code == '<')
		bytes_append_text(out, "&lt;");
	else if (code == '>')
		bytes_append_text(out, "&gt;");
	else if (code == '"')
		bytes_append_text(out, "&quot;");
	else if (code == '\'')
		bytes_append_text(out, "&#39;");
	else if (code == '\\')
		bytes_append_text(out, "\\\\");
	else if (code == '\n')
		bytes_append_text(out, "\\n");
	else if (code == '\t')
		bytes_append_text(out, "\\t");
	else if (code < 0x20 || code == 0x7f)
		bytes_printf(out, "\\x%02" PRIx32, code);
	else if (is_hidden(code))
		bytes_printf(out, "\\u%04" PRIx32, code);
	else
		bytes_append(out, p, len);
}

void
markup_string(struct bytes *out, const char *text)
{
	const uint8_t *p = (const uint8_t *)text;
	size_t left, len;

	for (left = strlen(text); left > 0; p += len, left -= len) {
		len = bytes_utf8_length(p, left);
		if (len > 0) {
			put(out, p, len);
		} else {
			bytes_printf(out, "\\x%02x", p[0]);
			len = 1;
		}
	}
}

void
markup_shell(struct bytes *out, const char *text)
{
	char word[4 * LIMIT_URL_BYTES];
	const char *p;

	for (p = rk_shell_word(text, word, sizeof word); *p != '\0'; p++) {
		if (*p == '\'')
			bytes_append_text(out, "&#39;");
		else if (*p == '&')
			bytes_append_text(out, "&amp;");
		else if (*p == '<')
			bytes_append_text(out, "&lt;");
		else if ((uint8_t)*p >= 0x20 && (uint8_t)*p < 0x7f)
			bytes_append_char(out, *p);
		/* No address has another byte, and none must end the line. */
	}
}

void
markup_number(struct bytes *out, uint64_t n)
{
	char digits[24];
	int len = snprintf(digits, sizeof digits, "%" PRIu64, n);
	int i;

	for (i = 0; i < len; i++) {
		if (i > 0 && (len - i) % 3 == 0)
			bytes_append_char(out, ',');
		bytes_append_char(out, digits[i]);
	}
}
