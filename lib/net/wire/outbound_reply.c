/* outbound_reply.c - read the reply to a direct call.
 *
 * A gateway may stand before the member, so the reply may have any form of
 * HTTP/1. */

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "net/wire/outbound_parts.h"

/* The longest head, as in libcurl. */
#define HEAD_BYTES (300U << 10)

/* NULL if the line is another header. */
static const char *
value_of(const char *line, const char *name)
{
	const size_t len = strlen(name);

	if (strncasecmp(line, name, len) != 0 || line[len] != ':')
		return NULL;
	return line + len + 1 + strspn(line + len + 1, " \t");
}

const char *
direct_header(const struct direct_reply *r, const char *name)
{
	const char *line, *value;
	size_t at;

	for (at = 0; at < r->fields.len; at += strlen(line) + 1) {
		line = (const char *)r->fields.data + at;
		value = value_of(line, name);
		if (value != NULL)
			return value;
	}
	return NULL;
}

bool
direct_keep_line(struct direct_reply *r, struct slice line)
{
	while (line.len > 0 &&
	       memchr("\r\n \t", line.data[line.len - 1], 4) != NULL)
		line.len--;
	/* An interim reply may have come before. */
	if (line.len >= 5 && memcmp(line.data, "HTTP/", 5) == 0)
		r->fields.len = 0;
	bytes_append(&r->fields, line.data, line.len);
	bytes_append_char(&r->fields, '\0');
	return r->fields.len <= HEAD_BYTES;
}

static enum direct_stage
read_status(struct direct_reply *r, const char *line)
{
	uint64_t status;

	if (strlen(line) < strlen("HTTP/1.1 200") ||
	    strncmp(line, "HTTP/1.", 7) != 0 || line[8] != ' ' ||
	    !bytes_parse_u64(line + 9, 3, 999, &status) || status < 100 ||
	    (line[12] != ' ' && line[12] != '\0'))
		return DIRECT_BAD;
	r->status = (int)status;
	r->closes = line[7] == '0';
	r->fields.len = 0;
	return DIRECT_FIELDS;
}

/* Refuse a header that leaves in doubt where the body ends: a part of the body
 * could pass as the whole. */
static enum direct_stage
read_field(struct direct_reply *r, const char *line)
{
	const char *length = value_of(line, "Content-Length");
	const char *coding = value_of(line, "Transfer-Encoding");
	const char *connection = value_of(line, "Connection");
	const char *first =
		length != NULL ? direct_header(r, "Content-Length") : NULL;

	if ((first != NULL && strcmp(first, length) != 0) ||
	    (coding != NULL && strcasecmp(coding, "chunked") != 0))
		return DIRECT_BAD;
	if (connection != NULL && strcasestr(connection, "close") != NULL)
		r->closes = true;
	bytes_append(&r->fields, line, strlen(line) + 1);
	return DIRECT_FIELDS;
}

/* The head is complete: find out where the body ends (RFC 9112, 6.3). */
static enum direct_stage
begin_body(struct direct_reply *r)
{
	const char *length = direct_header(r, "Content-Length");

	if (r->status < 200)
		return DIRECT_STATUS;
	if (r->status == 204 || r->status == 304)
		return DIRECT_WHOLE;
	if (direct_header(r, "Transfer-Encoding") != NULL)
		return DIRECT_CHUNK_SIZE;
	if (length == NULL) {
		r->closes = true;
		r->left = UINT64_MAX;
		return DIRECT_UNTIL_CLOSED;
	}
	if (!bytes_parse_u64(length, strlen(length), INT64_MAX, &r->left))
		return DIRECT_BAD;
	return r->left > 0 ? DIRECT_BODY : DIRECT_WHOLE;
}

static enum direct_stage
read_chunk_size(struct direct_reply *r, const char *line)
{
	const size_t digits = strspn(line, "0123456789abcdefABCDEF");

	if (digits == 0 || digits > 16 || strchr("; \t", line[digits]) == NULL)
		return DIRECT_BAD;
	r->left = strtoull(line, NULL, 16);
	return r->left > 0 ? DIRECT_CHUNK : DIRECT_TRAILER;
}

/* `line` has `len` bytes before its line feed, and is overwritten. */
static enum direct_stage
read_line(struct direct_reply *r, char *line, size_t len)
{
	const bool is_empty = len == 0 || (len == 1 && line[0] == '\r');

	while (len > 0 && memchr("\r \t", line[len - 1], 3) != NULL)
		len--;
	line[len] = '\0';
	if (strlen(line) != len || r->fields.len + len > HEAD_BYTES)
		return DIRECT_BAD;
	if (r->stage == DIRECT_STATUS)
		return read_status(r, line);
	if (r->stage == DIRECT_CHUNK_SIZE)
		return read_chunk_size(r, line);
	if (r->stage == DIRECT_CHUNK_END)
		return is_empty ? DIRECT_CHUNK_SIZE : DIRECT_BAD;
	if (r->stage == DIRECT_TRAILER)
		return is_empty ? DIRECT_WHOLE : DIRECT_TRAILER;
	return is_empty ? begin_body(r) : read_field(r, line);
}

/* Returns how many of the bytes were used; 0: a line is not complete. */
static size_t
read_some(struct outbound_call *c, uint8_t *data, size_t len)
{
	struct direct_reply *r = &c->direct;
	const uint8_t *end;

	if (r->left > 0) {
		len = len < r->left ? len : (size_t)r->left;
		r->left -= len;
		if (!call_take(c, r->status, (struct slice){data, len}))
			r->stage = DIRECT_BAD;
		else if (r->left == 0)
			r->stage = r->stage == DIRECT_CHUNK ? DIRECT_CHUNK_END
							    : DIRECT_WHOLE;
		return len;
	}
	end = memchr(data, '\n', len);
	if (end != NULL) {
		r->stage = read_line(r, (char *)data, (size_t)(end - data));
		return (size_t)(end - data) + 1;
	}
	/* Another protocol may never send a line feed. */
	if (len > HEAD_BYTES || (r->stage == DIRECT_STATUS &&
				 memcmp(data, "HTTP/", len < 5 ? len : 5) != 0))
		r->stage = DIRECT_BAD;
	return 0;
}

void
direct_read(struct outbound_call *c, struct bytes *in)
{
	struct direct_reply *r = &c->direct;
	size_t at = 0, used = 1;

	r->has_begun = true;
	while (at < in->len && used > 0 && r->stage != DIRECT_WHOLE &&
	       r->stage != DIRECT_BAD) {
		used = read_some(c, in->data + at, in->len - at);
		at += used;
	}
	in->len -= at;
	memmove(in->data, in->data + at, in->len);
}
