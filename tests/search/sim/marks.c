/* marks.c - data that can be found again, wherever they are. */

#include "marks.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* A multiple of three, so that it is whole in base64. */
#define MARK_BYTES   12
#define BASE64_BYTES 16
#define MARKS_MOST   8

/* Differs if one digit does, so a flipped bit cannot turn a mark into another.
 */
static char
check_letter(size_t client, uint64_t number)
{
	return (char)('a' + (client * 10000000 + number) % 23);
}

void
mark_write(struct bytes *out, size_t client, uint64_t number)
{
	size_t from = out->len;
	uint64_t i;

	bytes_printf(out, "%zu.%" PRIu64 " ", client, number);
	while ((out->len - from) % 3)
		bytes_append_char(out, ' ');
	if (number % 3 == 2)
		bytes_append_text(out, "\xff\xff\xff");
	for (i = 0; i <= number % MARKS_MOST; i++)
		bytes_printf(out, "<%02zu%c%07" PRIu64 ">", client,
			     check_letter(client, number), number);
}

static bool
parse(const uint8_t *at, size_t *client, uint64_t *number)
{
	char text[MARK_BYTES + 1] = "";
	char *end;

	memcpy(text, at, MARK_BYTES);
	if (text[0] != '<' || text[MARK_BYTES - 1] != '>')
		return false;
	*client = strtoul(text + 1, &end, 10);
	if (end != text + 3)
		return false;
	*number = strtoull(text + 4, &end, 10);
	return end == text + MARK_BYTES - 1 &&
	       text[3] == check_letter(*client, *number);
}

static bool
parse_base64(const uint8_t *at, size_t *client, uint64_t *number)
{
	struct bytes mark = {};
	bool is_mark;

	is_mark = bytes_decode_base64(&mark, (const char *)at, BASE64_BYTES) &&
		  mark.len == MARK_BYTES && parse(mark.data, client, number);
	bytes_close(&mark);
	return is_mark;
}

bool
mark_find(const uint8_t *data, size_t size, size_t *at, size_t *client,
	  uint64_t *number)
{
	size_t i = *at;

	for (; i + MARK_BYTES <= size; i++) {
		if (data[i] == '<' && parse(data + i, client, number)) {
			*at = i + MARK_BYTES;
			return true;
		}
		/* "<0" and "<1". */
		if (data[i] == 'P' && data[i + 1] == 'D' &&
		    i + BASE64_BYTES <= size &&
		    parse_base64(data + i, client, number)) {
			*at = i + BASE64_BYTES;
			return true;
		}
	}
	return false;
}
