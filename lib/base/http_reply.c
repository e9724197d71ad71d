/* http_reply.c - read a reply of HTTP/1, as its bytes arrive. */

#include "base/http_reply.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/limits.h"

/* The longest head, as in libcurl. */
#define HEAD_BYTES (300U << 10)

/* ---- single lines ---- */

static struct slice
trim_end(struct slice line)
{
	for (; line.len > 0; line.len--) {
		const uint8_t c = line.data[line.len - 1];

		if (c != '\n' && c != '\r' && c != ' ' && c != '\t')
			break;
	}
	return line;
}

int
http_line_status(struct slice line)
{
	const char *text = (const char *)line.data;
	const size_t len = trim_end(line).len, least = strlen("HTTP/1.1 200");
	uint64_t status;

	if (len < least || memcmp(text, "HTTP/1.", 7) != 0 || text[8] != ' ' ||
	    !bytes_parse_u64(text + 9, 3, 999, &status) ||
	    (len > least && text[least] != ' '))
		return 0;
	return (int)status;
}

static inline bool
is_header(struct slice line, const char *name, struct slice *value)
{
	size_t at = strlen(name);

	if (line.len <= at || line.data[at] != ':' ||
	    strncasecmp((const char *)line.data, name, at) != 0)
		return false;
	line = trim_end(line);
	for (at++; at < line.len; at++) {
		if (line.data[at] != ' ' && line.data[at] != '\t')
			break;
	}
	*value = (struct slice){line.data + at, line.len - at};
	return true;
}

bool
http_line_value(struct slice line, const char *name, struct slice *value)
{
	return is_header(line, name, value);
}

bool
http_line_number(struct slice line, const char *name, uint64_t *number)
{
	struct slice value;

	return is_header(line, name, &value) &&
	       bytes_parse_u64((const char *)value.data, value.len,
			       LIMIT_NUMBER, number);
}

bool
http_value_numbers(struct slice value, uint64_t *numbers, size_t count)
{
	size_t at = 0, end;

	for (size_t i = 0; i < count; i++, at = end + 1) {
		for (end = at; end < value.len && value.data[end] != ' ';)
			end++;
		if (at >= value.len ||
		    !bytes_parse_u64((const char *)value.data + at, end - at,
				     LIMIT_NUMBER, &numbers[i]))
			return false;
	}
	return true;
}

/* ---- the head ---- */

static void
keep(struct http_reply *r, struct slice line)
{
	bytes_append(&r->fields, line.data, trim_end(line).len);
	bytes_append_char(&r->fields, '\0');
}

bool
http_reply_keep_line(struct http_reply *r, struct slice line)
{
	/* An interim reply may have come before. */
	if (line.len >= 5 && memcmp(line.data, "HTTP/", 5) == 0)
		r->fields.len = 0;
	keep(r, line);
	return r->fields.len <= HEAD_BYTES;
}

const char *
http_reply_header(const struct http_reply *r, const char *name)
{
	struct slice line, value;
	size_t at;

	for (at = 0; at < r->fields.len; at += line.len + 1) {
		line = slice_of((const char *)r->fields.data + at);
		if (is_header(line, name, &value))
			return (const char *)value.data;
	}
	return nullptr;
}

static enum http_stage
read_status(struct http_reply *r, struct slice line)
{
	const int status = http_line_status(line);

	if (status == 0)
		return HTTP_BAD;
	http_reply_reset(r);
	r->status = status;
	r->length = HTTP_NO_LENGTH;
	r->closes = line.data[7] == '0';
	r->is_unusual = line.data[7] != '1';
	return HTTP_FIELDS;
}

/* `value` is within a line that has its end. */
static enum http_stage
read_length(struct http_reply *r, struct slice value)
{
	uint64_t length = HTTP_NO_LENGTH;

	(void)bytes_parse_u64((const char *)value.data, value.len, INT64_MAX,
			      &length);
	if (r->has_length && length != r->length)
		return HTTP_BAD;
	r->is_unusual |= r->has_length || value.data[value.len] != '\r';
	r->has_length = true;
	r->length = length;
	return HTTP_FIELDS;
}

/* Refuse a header that leaves in doubt where the body ends: a part of the body
 * could pass as the whole. */
static enum http_stage
read_field(struct http_reply *r, struct slice line)
{
	const size_t at = r->fields.len;
	struct slice value;

	keep(r, line);
	if (is_header(line, "Content-Length", &value))
		return read_length(r, value);
	if (is_header(line, "Transfer-Encoding", &value)) {
		if (value.len != strlen("chunked") ||
		    strncasecmp((const char *)value.data, "chunked",
				value.len) != 0)
			return HTTP_BAD;
		r->is_chunked = true;
	}
	if (is_header(line, "Connection", &value) &&
	    strcasestr((const char *)r->fields.data + at, "close") != nullptr)
		r->closes = true;
	return HTTP_FIELDS;
}

/* The head is complete: find out where the body ends (RFC 9112, 6.3). */
static enum http_stage
begin_body(struct http_reply *r)
{
	if (r->status < 200)
		return HTTP_STATUS;
	if (r->status == 204 || r->status == 304)
		return HTTP_WHOLE;
	if (r->is_chunked)
		return HTTP_CHUNK_SIZE;
	if (!r->has_length) {
		r->closes = true;
		r->left = UINT64_MAX;
		return HTTP_UNTIL_CLOSED;
	}
	if (r->length == HTTP_NO_LENGTH)
		return HTTP_BAD;
	r->left = r->length;
	return r->left > 0 ? HTTP_BODY : HTTP_WHOLE;
}

/* ---- the whole reply ---- */

static enum http_stage
read_chunk_size(struct http_reply *r, struct slice line)
{
	const char *text = (const char *)line.data;
	size_t digits = 0;

	while (isxdigit(line.data[digits]))
		digits++;
	if (digits == 0 || digits > 16 ||
	    (digits < trim_end(line).len &&
	     strchr("; \t", text[digits]) == nullptr))
		return HTTP_BAD;
	r->left = strtoull(text, nullptr, 16);
	return r->left > 0 ? HTTP_CHUNK : HTTP_TRAILER;
}

/* `line` ends with its line feed. */
static enum http_stage
read_line(struct http_reply *r, struct slice line)
{
	const bool is_empty =
		line.len == 1 || (line.len == 2 && line.data[0] == '\r');

	if (memchr(line.data, '\0', line.len) != nullptr ||
	    r->fields.len + trim_end(line).len > HEAD_BYTES)
		return HTTP_BAD;
	if (r->stage == HTTP_STATUS)
		return read_status(r, line);
	if (r->stage == HTTP_CHUNK_SIZE)
		return read_chunk_size(r, line);
	if (r->stage == HTTP_CHUNK_END)
		return is_empty ? HTTP_CHUNK_SIZE : HTTP_BAD;
	if (r->stage == HTTP_TRAILER)
		return is_empty ? HTTP_WHOLE : HTTP_TRAILER;
	return is_empty ? begin_body(r) : read_field(r, line);
}

/* Whether a line that begins with `start` may still be valid. Another protocol
 * may never send a line feed. */
static bool
may_go_on(const struct http_reply *r, struct slice start)
{
	return start.len <= HEAD_BYTES &&
	       (r->stage != HTTP_STATUS ||
		memcmp(start.data, "HTTP/", start.len < 5 ? start.len : 5) ==
			0);
}

/* Remove the first `len` bytes of `*in`, and return them. */
static struct slice
take(struct slice *in, size_t len)
{
	const struct slice first = {in->data, len};

	*in = (struct slice){in->data + len, in->len - len};
	return first;
}

void
http_reply_skip(struct http_reply *r, size_t len)
{
	assert(len <= r->left);
	r->left -= len;
	if (r->left == 0)
		r->stage = r->stage == HTTP_CHUNK ? HTTP_CHUNK_END : HTTP_WHOLE;
}

bool
http_reply_read(struct http_reply *r, struct slice *in, struct slice *piece)
{
	const uint8_t *end;

	while (in->len > 0 && r->stage != HTTP_WHOLE && r->stage != HTTP_BAD) {
		if (r->left > 0) {
			*piece = take(in, in->len < r->left ? in->len
							    : (size_t)r->left);
			http_reply_skip(r, piece->len);
			return true;
		}
		end = memchr(in->data, '\n', in->len);
		if (end == nullptr) {
			if (!may_go_on(r, *in))
				r->stage = HTTP_BAD;
			break;
		}
		r->stage = read_line(r, take(in, (size_t)(end + 1 - in->data)));
	}
	return false;
}

void
http_reply_reset(struct http_reply *r)
{
	*r = (struct http_reply){.fields = r->fields};
	r->fields.len = 0;
}

void
http_reply_close(struct http_reply *r)
{
	bytes_close(&r->fields);
}
