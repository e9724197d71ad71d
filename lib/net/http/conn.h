/* conn.h - an accepted connection: its socket, its TLS session and its buffers.
 * It knows nothing of requests.
 *
 * No call waits. An idle connection holds no buffer: all of them read into the
 * memory of their pool, and keep only what they could not use yet. */

#ifndef NET_HTTP_CONN_H
#define NET_HTTP_CONN_H

#include "base/bytes.h"
#include "base/flow.h"
#include "net/tls/tls_session.h"

/* The most small buffers that a pool keeps. */
#define CONN_SPARES 128

/* Resources that the connections of one thread share. */
struct conn_pool {
	int poller;
	struct bytes input;  /* Lent to one connection at a time. */
	struct bytes cipher; /* Input, before it is decrypted. */
	struct bytes clear;  /* Output, before it is encrypted. */
	/* Empty buffers for replies. Dozens are in use at once, which is more
	 * than malloc() keeps for its fast path. */
	struct bytes spares[CONN_SPARES];
	size_t spare_count;
};

struct conn {
	struct conn_pool *pool;
	uint64_t tag; /* Of its events. */
	int fd;       /* -1: closed. */
	bool can_read;
	bool is_blocked;     /* The socket's buffer is full. */
	bool is_paced;       /* Output keeps to the window of `flow`. */
	bool is_held;        /* That is full: flush again at flow.due_ms. */
	bool watches_output; /* It has been blocked before. */
	bool has_borrowed;   /* `in` is the pool's memory. */
	bool is_shut;        /* The client sends no more; some may be unread. */
	bool has_ended;      /* `is_shut`, and all input was read. */
	bool is_broken;      /* Nothing can be read or sent any more. */
	bool is_finished;    /* See conn_finish(). */
	bool must_reset;     /* See conn_reset_on_close(). */
	bool is_in_handshake;
	const char *tls_fault;   /* Why TLS has failed; null: it has not. */
	struct tls_session *tls; /* Null: clear text. */
	struct bytes in;
	size_t used; /* Of `in`. */
	struct bytes out;
	size_t sent; /* Of `out`. */
	/* While output waits: when the client was last seen to take data,
	 * and what the socket held then. */
	uint64_t taken_ms;
	int queued;
	size_t moved_bytes; /* Read or sent; the owner may reset it. */
	struct flow flow;
};

void conn_pool_close(struct conn_pool *pool); /* Also its poller. */

/* If `b` has no memory, give it enough for most replies. */
void conn_pool_lend(struct conn_pool *pool, struct bytes *b);
/* Like bytes_close(), but the pool may keep the memory. */
void conn_pool_reclaim(struct conn_pool *pool, struct bytes *b);

/* Take ownership of the socket `fd`. The connection is broken if the poller
 * cannot watch it. */
void conn_init(struct conn *c, struct conn_pool *pool, int fd, uint64_t tag);
void conn_close(struct conn *c); /* Fine if it is closed already. */

/* Note an event of the pool's poller. */
void conn_note_event(struct conn *c, unsigned what);

/* Look at the first byte without reading it; false if there is none. */
bool conn_peek(struct conn *c, uint8_t *byte);

/* All that follows is TLS, from the handshake on. */
void conn_start_tls(struct conn *c, struct trust *trust);

/* Read at most `max` bytes from the socket; false if there were none. Call
 * conn_release_input() before another connection reads. */
bool conn_receive(struct conn *c, size_t max);

/* Read at most `max` bytes from the socket straight to `to`, and return how
 * many. Only for clear text, and when all input is consumed. */
size_t conn_receive_into(struct conn *c, void *to, size_t max);

/* The decrypted input that is not consumed yet. */
struct slice conn_input(const struct conn *c);
void conn_consume(struct conn *c, size_t len);
void conn_release_input(struct conn *c);

/* Where to append clear text for the client. Call conn_commit() before anything
 * else is done with any connection. */
struct bytes *conn_output(struct conn *c);
void conn_commit(struct conn *c);

/* Send as much as socket and window accept; true if nothing is left. */
bool conn_flush(struct conn *c);

/* Whether output waits, and the client has taken none for this long. */
bool conn_is_stalled(struct conn *c, uint64_t for_ms);

/* Whether closing the socket resets the connection, also if the process is
 * killed. A reset drops what the client has not received yet. */
void conn_reset_on_close(struct conn *c, bool is_on);

/* Shut down the output once the rest is sent. Further input is not
 * decrypted. */
void conn_finish(struct conn *c);

#endif /* NET_HTTP_CONN_H */
