/* inbound_reply.c - the head of a reply, and replies in one piece. */

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/line.h"
#include "base/mem.h"
#include "http/inbound_parts.h"

/* The client must read a reply within this time, plus a second for each
 * piece. */
#define REPLY_DEADLINE_MS   30000
#define REPLY_PIECE_BYTES   65536
#define REPLY_PIECE_TIME_MS 1000

/* Enough for the headers of most replies. */
#define HEADERS_BYTES 320

#define DAY_S 86400U

/* The reason may be empty (RFC 9112, 4). */
static const char *
reason_of(int status)
{
	static const char *const reasons[] = {
		"200 OK",
		"201 Created",
		"202 Accepted",
		"204 No Content",
		"206 Partial Content",
		"304 Not Modified",
		"307 Temporary Redirect",
		"400 Bad Request",
		"401 Unauthorized",
		"403 Forbidden",
		"404 Not Found",
		"405 Method Not Allowed",
		"409 Conflict",
		"410 Gone",
		"412 Precondition Failed",
		"413 Content Too Large",
		"414 URI Too Long",
		"415 Unsupported Media Type",
		"416 Range Not Satisfiable",
		"422 Unprocessable Content",
		"429 Too Many Requests",
		"431 Request Header Fields Too Large",
		"500 Internal Server Error",
		"503 Service Unavailable",
		"504 Gateway Timeout",
		"505 HTTP Version Not Supported",
		"507 Insufficient Storage",
	};
	const char *r;
	size_t i;

	for (i = 0; i < LEN(reasons); i++) {
		r = reasons[i];
		if ((r[0] - '0') * 100 + (r[1] - '0') * 10 + r[2] - '0' ==
		    status)
			return r + 3;
	}
	return " ";
}

/* The line of the header Date, which is made once a second. */
static const char *
date_line(struct inbound *in)
{
	/* 1970 began with a Thursday. */
	static const char days[] = "ThuFriSatSunMonTueWed";
	static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
	const uint64_t wall_ms = clock_wall_ms();
	char t[25]; /* 2026-11-23T07:12:13.794Z */
	int month;

	if (wall_ms / 1000 == in->date_s)
		return in->date;
	in->date_s = wall_ms / 1000;
	line_format_time(wall_ms, t);
	month = (t[5] - '0') * 10 + t[6] - '0';
	snprintf(in->date, sizeof in->date,
		 "Date: %.3s, %.2s %.3s %.4s %.8s GMT\r\n",
		 days + in->date_s / DAY_S % 7 * 3, t + 8,
		 months + (month - 1) * 3, t, t + 11);
	return in->date;
}

static void
begin_header(struct inbound_request *r, const char *name)
{
	if (r->headers.data == NULL)
		bytes_reserve(&r->headers, HEADERS_BYTES);
	bytes_append_text(&r->headers, name);
	bytes_append(&r->headers, ": ", 2);
}

/* Leave out a header without a value, or with a CR or LF in it. */
void
inbound_add_header(struct inbound_request *r, const char *name,
		   const char *value)
{
	const size_t len = strcspn(value, "\r\n");

	if (len == 0 || value[len] != '\0')
		return;
	begin_header(r, name);
	bytes_append(&r->headers, value, len);
	bytes_append(&r->headers, "\r\n", 2);
}

void
inbound_add_number(struct inbound_request *r, const char *name, uint64_t value)
{
	begin_header(r, name);
	bytes_append_u64(&r->headers, value);
	bytes_append(&r->headers, "\r\n", 2);
}

void
inbound_add_lines(struct inbound_request *r, const struct bytes *lines)
{
	bytes_append(&r->headers, lines->data, lines->len);
}

struct bytes *
reply_begin(struct inbound_request *r, int status, const char *type)
{
	struct link *l = r->link;
	struct inbound *in = l->in;
	struct bytes *out;

	if (r->is_handled && in->settings.answered != NULL)
		in->settings.answered(in->settings.context, r, status);
	if (l->state == LINK_CLOSED)
		return NULL;
	/* See inbound_room.c. */
	if (!l->is_last && in->is_crowded && !l->is_member)
		l->is_last = l->lingers = true;
	if (type != NULL)
		inbound_add_header(r, "Content-Type", type);
	out = conn_output(&l->conn);
	bytes_reserve(out, r->headers.len + HEADERS_BYTES);
	bytes_append_text(out, "HTTP/1.1 ");
	bytes_append_u64(out, (uint64_t)status);
	bytes_append_text(out, reason_of(status));
	bytes_append_text(out, l->is_last  ? "\r\nConnection: close\r\n"
			       : r->is_old ? "\r\nConnection: Keep-Alive\r\n"
					   : "\r\n");
	bytes_append_text(out, date_line(in));
	bytes_append(out, r->headers.data, r->headers.len);
	bytes_append_text(out, "Cache-Control: no-store\r\n"
			       "X-Content-Type-Options: nosniff\r\n");
	return out;
}

void
inbound_reply(struct inbound_request *r, int status, const char *type,
	      struct bytes *body)
{
	const bool has_body = status != 204 && status != 304;
	struct bytes *out = reply_begin(r, status, type);
	struct link *l = r->link;

	if (out != NULL) {
		if (has_body) {
			bytes_append_text(out, "Content-Length: ");
			bytes_append_u64(out, body->len);
			bytes_append_text(out, "\r\n");
		}
		bytes_append_text(out, "\r\n");
		if (has_body && r->method != INBOUND_HEAD)
			bytes_append(out, body->data, body->len);
		conn_commit(&l->conn);
		link_become(l, LINK_SENDING);
		link_set_deadline(l, REPLY_DEADLINE_MS +
					     body->len / REPLY_PIECE_BYTES *
						     REPLY_PIECE_TIME_MS);
	}
	bytes_close(body);
	request_free(l);
	list_move(&l->turn, &l->in->answered);
}
