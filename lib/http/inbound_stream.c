/* inbound_stream.c - replies that are sent in pieces, when the client can take
 * more.
 *
 * The source is asked for a piece when the socket has taken the one before. If
 * it has none, it is not asked until it wakes the stream. So a thousand clients
 * that follow a quiet log need no time, and no buffers. */

#include <inttypes.h>

#include "base/mem.h"
#include "http/inbound_parts.h"

/* The client must read a piece within this time. */
#define PIECE_MS 60000

enum stream_end {
	ENDS_WITH_CHUNK,
	ENDS_AT_LENGTH,
	ENDS_WITH_CONNECTION,
};

struct inbound_stream {
	struct link *link;
	void *user;
	bool (*next)(void *user, struct bytes *out);
	void (*closed)(void *user);
	enum stream_end end;
	uint64_t left; /* With ENDS_AT_LENGTH: bytes that are still to send. */
	bool is_woken;
	bool is_probed; /* See probe(). */
	bool has_ended;
	bool has_failed; /* The client must see that the reply was cut off. */
};

void
inbound_set_length(struct inbound_request *r, uint64_t bytes)
{
	r->stream_size = bytes;
}

struct inbound_stream *
inbound_stream(struct inbound_request *r, int status, const char *type,
	       void *user, bool (*next)(void *user, struct bytes *out),
	       void (*closed)(void *user))
{
	struct inbound_stream *s = mem_alloc(1, sizeof *s);
	const bool is_empty = r->method == INBOUND_HEAD || status == 304;
	struct link *l = r->link;
	struct bytes *out;

	*s = (struct inbound_stream){
		.link = l,
		.user = user,
		.next = next,
		.closed = closed,
		.end = r->stream_size > 0      ? ENDS_AT_LENGTH
		       : r->is_old || is_empty ? ENDS_WITH_CONNECTION
					       : ENDS_WITH_CHUNK,
		.left = is_empty ? 0 : r->stream_size,
		.is_woken = true,
		.has_ended = is_empty,
	};
	l->stream = s;
	l->is_last |= s->end == ENDS_WITH_CONNECTION;
	out = reply_begin(r, status, type);
	if (out != NULL) {
		if (s->end == ENDS_AT_LENGTH)
			bytes_printf(out, "Content-Length: %" PRIu64 "\r\n",
				     r->stream_size);
		if (s->end == ENDS_WITH_CHUNK)
			bytes_append_text(out,
					  "Transfer-Encoding: chunked\r\n");
		bytes_append_text(out, "\r\n");
		conn_commit(&l->conn);
		link_become(l, LINK_STREAMING);
		link_set_deadline(l, PIECE_MS);
	}
	request_free(l);
	link_schedule(l);
	return s;
}

void
inbound_wake(struct inbound_stream *stream)
{
	stream->is_woken = true;
	if (!stream->link->conn.is_blocked)
		link_schedule(stream->link);
}

void
inbound_stream_fail(struct inbound_stream *stream)
{
	stream->has_failed = true;
	stream->has_ended = true;
}

void
streams_free(struct link *l)
{
	struct inbound_stream *s = l->stream;

	if (s == NULL)
		return;
	s->closed(s->user);
	l->stream = NULL;
	mem_free(s);
}

static void
send_piece(struct inbound_stream *s, struct slice piece)
{
	struct bytes *out = conn_output(&s->link->conn);

	if (s->end == ENDS_AT_LENGTH) {
		piece.len = piece.len < s->left ? piece.len : s->left;
		s->left -= piece.len;
		s->has_ended |= s->left == 0;
	}
	if (s->end == ENDS_WITH_CHUNK)
		bytes_printf(out, "%zx\r\n", piece.len);
	bytes_reserve(out, piece.len + 2);
	bytes_append(out, piece.data, piece.len);
	if (s->end == ENDS_WITH_CHUNK)
		bytes_append_text(out, "\r\n");
	conn_commit(&s->link->conn);
	link_set_deadline(s->link, PIECE_MS);
}

/* The client has closed its side. It may have gone, or still read, like `nc
 * -N`. TCP tells which only after a byte was sent. So send one that changes
 * nothing: a leading zero for the size of the next chunk. */
static bool
probe(struct inbound_stream *s)
{
	struct conn *c = &s->link->conn;

	if (!c->is_shut || s->is_probed || s->end != ENDS_WITH_CHUNK)
		return false;
	s->is_probed = true;
	bytes_append_char(conn_output(c), '0');
	conn_commit(c);
	link_set_deadline(s->link, PIECE_MS);
	return true;
}

static void
finish(struct inbound_stream *s)
{
	struct link *l = s->link;

	if (s->end == ENDS_AT_LENGTH ? s->left > 0 : s->has_failed) {
		l->is_last = l->lingers = true;
	} else if (s->end == ENDS_WITH_CHUNK) {
		bytes_append_text(conn_output(&l->conn), "0\r\n\r\n");
		conn_commit(&l->conn);
	}
	link_become(l, LINK_SENDING);
	link_set_deadline(l, PIECE_MS);
	streams_free(l);
}

bool
streams_step(struct link *l)
{
	struct inbound_stream *s = l->stream;
	struct bytes *piece = &l->in->piece;

	if (s->has_ended) {
		finish(s);
		return true;
	}
	if (!s->is_woken && !l->in->is_closing) {
		l->deadline_ms = NEVER;
		return probe(s);
	}
	s->is_woken = false;
	piece->len = 0;
	if (!s->next(s->user, piece))
		s->has_ended = true;
	else if (l->in->is_closing)
		inbound_stream_fail(s);
	if (piece->len > 0) {
		s->is_woken = true;
		send_piece(s, (struct slice){piece->data, piece->len});
	}
	return true;
}
