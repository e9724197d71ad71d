/* line_cut.c - find and remove parts of lines, without decoding them. */

#include "entry/line.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"

/* Where the key and its attributes are in the line: `,"key":"..."` up to the
 * data. */
static struct slice
find_key_part(const struct line *line)
{
	size_t name = line->base64 ? strlen(",\"data_base64\":\"")
				   : strlen(",\"data\":\"");
	const uint8_t *begin = line->key.data - strlen(",\"key\":\"");

	return (struct slice){begin, (size_t)(line->data.data - name - begin)};
}

void
line_put_original(const uint8_t *text, const struct line *line,
		  struct bytes *out)
{
	struct slice key = find_key_part(line);
	const uint8_t *data = key.data + key.len;
	const uint8_t *was = line->key.data + line->key.len;

	was = memmem(was, (size_t)(data - was), ",\"was\":", 7);
	bytes_append_text(out, "{\"index\":");
	bytes_append_u64(out, line->was);
	text = memchr(text, ',', line->len);
	bytes_append(out, text, (size_t)(was - text));
	bytes_append(out, data,
		     (size_t)(line->data.data + line->data.len + 1 - data));
	bytes_append_text(out, "}\n");
}

void
line_put_without_key(const uint8_t *text, const struct line *line,
		     struct bytes *out)
{
	const struct slice part = find_key_part(line);
	const uint8_t *end = part.data + part.len;

	bytes_append(out, text, (size_t)(part.data - text));
	bytes_append(out, end, (size_t)(text + line->len - end));
}

/* The author precedes anything that a client sent. */
void
line_drop_author(struct bytes *out, size_t start, struct slice by)
{
	static const char name[] = ",\"by\":\"";
	size_t len = strlen(name) + by.len + 1;
	uint8_t *at =
		memmem(out->data + start, out->len - start, name, strlen(name));

	out->len -= len;
	memmove(at, at + len, (size_t)(out->data + out->len - at));
}

/* The time comes before anything that a client sent. */
bool
line_find_time(const uint8_t *text, size_t len, uint64_t *time_ms)
{
	static const char key[] = "\"time\":\"";
	const char *time = memmem(text, len, key, sizeof key - 1);

	if (time == nullptr)
		return false;
	time += sizeof key - 1;
	len -= (size_t)(time - (const char *)text);
	return timestamp_parse(time, len < 24 ? len : 24, time_ms);
}

bool
line_may_repeat(struct slice lines)
{
	static const char session[] = "\",\"session\":\"", was[] = ",\"was\":";

	return memmem(lines.data, lines.len, session, sizeof session - 1) !=
		       nullptr ||
	       memmem(lines.data, lines.len, was, sizeof was - 1) != nullptr;
}

uint64_t
line_digest(const struct line *line)
{
	return (uint64_t)line->data.len << 32 |
	       crc32c(line->base64, line->data.data, line->data.len);
}

struct slice
line_digest_text(const struct line *line, char text[LINE_DIGEST_BYTES])
{
	snprintf(text, LINE_DIGEST_BYTES, "%016" PRIx64, line_digest(line));
	return slice_of(text);
}

void
line_put_digest(const uint8_t *text, const struct line *line, struct bytes *out)
{
	const size_t begin = (size_t)(line->data.data - text);
	const size_t end = begin + line->data.len;
	char digest[LINE_DIGEST_BYTES];

	line_digest_text(line, digest);
	bytes_append(out, text,
		     begin - strlen(line->base64 ? "_base64\":\"" : "\":\""));
	bytes_printf(out, "\":\"%s", digest);
	bytes_append(out, text + end, line->len - end);
}
