/* http_reply.h - read a reply of HTTP/1, as its bytes arrive.
 *
 * A gateway may stand before a member, so the reply may have any form. Interim
 * replies are skipped. This file does no I/O. */

#ifndef BASE_HTTP_REPLY_H
#define BASE_HTTP_REPLY_H

#include "base/bytes.h"

#define HTTP_NO_LENGTH UINT64_MAX

/* What comes next in a reply. */
enum http_stage {
	HTTP_STATUS,
	HTTP_FIELDS,
	HTTP_BODY,
	HTTP_UNTIL_CLOSED, /* A body that ends with the connection. */
	HTTP_CHUNK_SIZE,
	HTTP_CHUNK,
	HTTP_CHUNK_END,
	HTTP_TRAILER,
	HTTP_WHOLE,
	HTTP_BAD,
};

/* A zeroed structure is at the beginning of a reply. */
struct http_reply {
	enum http_stage stage;
	int status;  /* 0: the status line has not come, and what follows is
			zero. */
	bool closes; /* The server closes the connection after the reply. */
	bool is_chunked;
	bool has_length; /* It has a Content-Length. */
	uint64_t length; /* Its value; HTTP_NO_LENGTH: none that is valid. */
	/* The head has a form that no member sends: HTTP/1.0, or a length that
	 * is repeated or has blanks after it. */
	bool is_unusual;
	uint64_t left;       /* Bytes of the body, or of the chunk. */
	struct bytes fields; /* The lines of the head, each with a NUL. */
};

/* Prepare `r` for another reply. It keeps its memory. */
void http_reply_reset(struct http_reply *r);
void http_reply_close(struct http_reply *r);

static inline bool
http_reply_has_head(const struct http_reply *r)
{
	return r->stage != HTTP_STATUS && r->stage != HTTP_FIELDS;
}

/* Read from `*in`, which advances, until `*piece` has the next part of the
 * body. False if there is none: the reply is whole or bad, or it needs more
 * bytes. In the last case `*in` may keep an incomplete line, with which the
 * next call must begin. */
bool http_reply_read(struct http_reply *r, struct slice *in,
		     struct slice *piece);

/* Count bytes of the body that the caller has dropped; at most r->left. */
void http_reply_skip(struct http_reply *r, size_t len);

/* The value of the first header with this name; null if there is none. */
const char *http_reply_header(const struct http_reply *r, const char *name);

/* ---- single lines of a head, with or without their ends ---- */

/* Keep a line that libcurl has read, for http_reply_header(). False: the head
 * is too long. */
bool http_reply_keep_line(struct http_reply *r, struct slice line);

/* The status code; 0 if `line` is no status line. */
int http_line_status(struct slice line);

/* Whether `line` is the header `name`; if so, `*value` gets its value. */
bool http_line_value(struct slice line, const char *name, struct slice *value);

/* Like http_line_value(), if the value is a number up to LIMIT_NUMBER. */
bool http_line_number(struct slice line, const char *name, uint64_t *number);

/* Read `count` such numbers with blanks between them. Any text may follow. */
bool http_value_numbers(struct slice value, uint64_t *numbers, size_t count);

#endif /* BASE_HTTP_REPLY_H */
