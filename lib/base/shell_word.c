/* shell_word.c - quote text for a command that a user may paste. */

#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "raftkit.h"

const char *
rk_shell_word(const char *text, char *word, size_t size)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyz0123456789"
				    "ABCDEFGHIJKLMNOPQRSTUVWXYZ%+,-./:=@_";
	const bool is_plain =
		text[0] != '\0' && text[strspn(text, plain)] == '\0';
	struct bytes out = {};
	const char *too_long = size >= sizeof "..." ? "..." : "";

	if (size == 0)
		return "";
	if (!is_plain)
		bytes_append_char(&out, '\'');
	for (; *text != '\0'; text++) {
		if (*text == '\'')
			bytes_append_text(&out, "'\\''");
		else
			bytes_append_char(&out, *text);
	}
	if (!is_plain)
		bytes_append_char(&out, '\'');
	bytes_append_char(&out, '\0');
	/* A part of a name would be another name. */
	snprintf(word, size, "%s",
		 out.len <= size ? (const char *)out.data : too_long);
	bytes_close(&out);
	return word;
}
