/* text_file.c - the encodings in which editors save a small text file. */

#include "base/text_file.h"

/* UTF-16 without a mark is recognized by its first character, which is always
 * ASCII. */
bool
text_file_decode(struct bytes *text)
{
	struct bytes utf8 = {};
	const uint8_t *p = text->data;
	size_t mark = 0;
	bool ok;

	if (text->len >= 3 && memcmp(p, "\xef\xbb\xbf", 3) == 0)
		bytes_consume(text, 3);
	if (text->len < 2)
		return true;
	if (memcmp(p, "\xff\xfe", 2) == 0 || memcmp(p, "\xfe\xff", 2) == 0)
		mark = 2;
	else if ((p[0] == 0) == (p[1] == 0))
		return true;
	ok = bytes_append_utf16(&utf8, p + mark, text->len - mark,
				mark != 0 ? p[0] == 0xfe : p[0] == 0);
	bytes_close(text);
	*text = utf8;
	return ok;
}
