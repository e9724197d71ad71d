/* conn.c - an accepted connection.
 *
 * The poller reports edges, so a socket is registered once, and `can_read` and
 * `is_blocked` remember its state. */

#include "net/http/conn.h"

#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/poller.h"

#define WATCHED (POLLER_IN | POLLER_SHUT | POLLER_EDGE)

/* The pool does not keep more memory after a large reply. */
#define KEPT_BYTES (1U << 20)

#define SPARE_BYTES 1024

static void
set_option(const struct conn *c, int option)
{
	const int on = 1;

	/* This fails on a unix socket, which needs no options. */
	(void)setsockopt(c->fd, IPPROTO_TCP, option, &on, sizeof on);
}

void
conn_pool_close(struct conn_pool *pool)
{
	if (pool->poller >= 0)
		close(pool->poller);
	bytes_close(&pool->input);
	bytes_close(&pool->cipher);
	bytes_close(&pool->clear);
	while (pool->spare_count > 0)
		bytes_close(&pool->spares[--pool->spare_count]);
}

void
conn_pool_lend(struct conn_pool *pool, struct bytes *b)
{
	if (b->data != nullptr)
		return;
	if (pool->spare_count > 0)
		*b = pool->spares[--pool->spare_count];
	else
		bytes_reserve(b, SPARE_BYTES);
}

void
conn_pool_reclaim(struct conn_pool *pool, struct bytes *b)
{
	if (b->cap != SPARE_BYTES || pool->spare_count == CONN_SPARES) {
		bytes_close(b);
		return;
	}
	b->len = 0;
	pool->spares[pool->spare_count++] = *b;
	*b = (struct bytes){};
}

void
conn_init(struct conn *c, struct conn_pool *pool, int fd, uint64_t tag)
{
	*c = (struct conn){.pool = pool, .fd = fd, .tag = tag};
	c->is_broken = !poller_add(pool->poller, fd, WATCHED, tag);
}

/* Do what closing does, which has no effect while a child of fork() has a copy
 * of the socket. Connecting to AF_UNSPEC resets a TCP connection. A unix socket
 * has no reset, and fails with EINVAL. */
static void
disconnect(const struct conn *c)
{
	const struct sockaddr none = {.sa_family = AF_UNSPEC};

	if (!c->must_reset ||
	    (connect(c->fd, &none, sizeof none) < 0 && errno == EINVAL))
		shutdown(c->fd, SHUT_RDWR);
}

void
conn_close(struct conn *c)
{
	if (c->fd < 0)
		return;
	poller_remove(c->pool->poller, c->fd);
	disconnect(c);
	close(c->fd);
	c->used = c->in.len;
	conn_release_input(c);
	bytes_close(&c->out);
	tls_session_free(c->tls);
	*c = (struct conn){.pool = c->pool, .fd = -1, .is_broken = true};
}

void
conn_note_event(struct conn *c, unsigned what)
{
	c->can_read |= (what & ~POLLER_OUT) != 0;
	c->is_shut |= (what & (POLLER_SHUT | POLLER_HUNG)) != 0;
	c->is_broken |= (what & POLLER_ERROR) != 0;
	if ((what & (POLLER_OUT | POLLER_HUNG)) != 0)
		c->is_blocked = false;
}

/* ---- in ---- */

/* The number of bytes that were read; 0 also if there will be no more. */
static size_t
read_socket(struct conn *c, void *to, size_t most, int flags)
{
	ssize_t n;

	if (!c->can_read || c->has_ended || c->is_broken)
		return 0;
	n = recv(c->fd, to, most, flags | MSG_DONTWAIT);
	if (n < 0 && errno != EAGAIN)
		c->is_broken = true;
	if (n == 0)
		c->has_ended = c->is_shut = true;
	/* After a short read the socket is empty, and more data are a new edge.
	 * But its end may have come with these data, and is no new edge. */
	c->can_read = n > 0 && ((size_t)n == most || c->is_shut);
	if (n <= 0)
		return 0;
	c->moved_bytes += (size_t)n;
	return (size_t)n;
}

bool
conn_peek(struct conn *c, uint8_t *byte)
{
	return read_socket(c, byte, 1, MSG_PEEK) == 1;
}

void
conn_start_tls(struct conn *c, struct trust *trust)
{
	c->tls = tls_session_new(trust);
	c->is_in_handshake = true;
	c->is_broken |= c->tls == nullptr;
}

/* Move the rest of the input to the start of the pool's memory. */
static void
borrow(struct conn *c)
{
	struct bytes own = c->in;

	if (c->has_borrowed) {
		bytes_consume(&c->in, c->used);
	} else {
		c->in = (struct bytes){};
		bytes_take(&c->in, &c->pool->input);
		if (own.len > c->used)
			bytes_append(&c->in, own.data + c->used,
				     own.len - c->used);
		bytes_close(&own);
	}
	c->used = 0;
	c->has_borrowed = true;
}

static void
decrypt(struct conn *c, struct slice cipher)
{
	const enum tls_result result = tls_session_receive(
		c->tls, cipher, &c->in, &c->out, &c->tls_fault);

	if (result == TLS_END)
		c->has_ended = c->is_shut = true;
	if (result == TLS_BAD)
		c->used = c->in.len;
	if (!c->is_in_handshake || result == TLS_HANDSHAKE || result == TLS_BAD)
		return;
	c->is_in_handshake = false;
	/* Otherwise a client that waits for the last acknowledgement would send
	 * its request 40 ms later. */
	set_option(c, TCP_QUICKACK);
}

bool
conn_receive(struct conn *c, size_t most)
{
	const bool is_cipher = c->tls != nullptr && !c->is_finished;
	uint8_t *to;
	size_t len;

	if (!c->can_read)
		return false;
	borrow(c);
	to = bytes_reserve(is_cipher ? &c->pool->cipher : &c->in, most);
	len = read_socket(c, to, most, 0);
	if (!is_cipher)
		c->in.len += len;
	else if (len > 0)
		decrypt(c, (struct slice){to, len});
	return len > 0;
}

size_t
conn_receive_into(struct conn *c, void *to, size_t most)
{
	assert(c->tls == nullptr);
	assert(c->used == c->in.len);
	return read_socket(c, to, most, 0);
}

struct slice
conn_input(const struct conn *c)
{
	if (c->used == c->in.len)
		return (struct slice){(const uint8_t *)"", 0};
	return (struct slice){c->in.data + c->used, c->in.len - c->used};
}

void
conn_consume(struct conn *c, size_t len)
{
	c->used += len;
}

void
conn_release_input(struct conn *c)
{
	const struct slice rest = conn_input(c);

	if (c->has_borrowed) {
		bytes_take(&c->pool->input, &c->in);
		bytes_append(&c->in, rest.data, rest.len);
		c->pool->input.len = 0;
	} else if (rest.len == 0) {
		bytes_close(&c->in);
	} else {
		return;
	}
	c->used = 0;
	c->has_borrowed = false;
}

/* ---- out ---- */

struct bytes *
conn_output(struct conn *c)
{
	conn_pool_lend(c->pool, &c->out);
	return c->tls != nullptr ? &c->pool->clear : &c->out;
}

void
conn_commit(struct conn *c)
{
	struct bytes *clear = &c->pool->clear;

	if (c->tls == nullptr)
		return;
	if (!tls_session_send(c->tls, (struct slice){clear->data, clear->len},
			      &c->out))
		c->is_broken = true;
	clear->len = 0;
	if (clear->cap > KEPT_BYTES)
		bytes_close(clear);
}

/* What the socket holds that the client has not taken. */
static int
queued_bytes(const struct conn *c)
{
	int bytes = 0;

	(void)ioctl(c->fd, TIOCOUTQ, &bytes);
	return bytes;
}

/* A socket becomes writable only when much of its buffer is free. A slow client
 * may need minutes for that. */
bool
conn_is_stalled(struct conn *c, uint64_t for_ms)
{
	const uint64_t now_ms = clock_now_ms();
	const int before = c->queued;

	if (c->is_held)
		return now_ms >= c->taken_ms + for_ms;
	if (!c->is_blocked || now_ms < c->taken_ms + for_ms)
		return false;
	c->queued = queued_bytes(c);
	if (c->queued != before)
		c->taken_ms = now_ms;
	return c->queued == before;
}

/* Most sockets never block, and a unix socket would report each time that the
 * client has read something. So output is watched only after the socket has
 * blocked once. */
static void
block(struct conn *c)
{
	c->is_blocked = true;
	c->taken_ms = clock_now_ms();
	c->queued = queued_bytes(c);
	if (!c->watches_output && !poller_change(c->pool->poller, c->fd,
						 WATCHED | POLLER_OUT, c->tag))
		c->is_broken = true;
	c->watches_output = true;
}

/* How much of the output may be sent now. */
static size_t
find_room(struct conn *c)
{
	const size_t left = c->out.len - c->sent;
	const size_t room =
		c->is_paced ? flow_room(&c->flow, c->fd, left) : left;

	if (room == 0 && !c->is_held)
		c->taken_ms = clock_now_ms();
	c->is_held = room == 0;
	return room;
}

static void
note_sent(struct conn *c, size_t bytes)
{
	c->sent += bytes;
	c->moved_bytes += bytes;
	if (c->is_paced)
		flow_wrote(&c->flow, bytes);
}

bool
conn_flush(struct conn *c)
{
	size_t room;
	ssize_t n;

	if (c->out.len == 0)
		return true;
	while (c->sent < c->out.len) {
		if (c->is_blocked || c->is_broken || (room = find_room(c)) == 0)
			return false;
		n = send(c->fd, c->out.data + c->sent, room,
			 MSG_NOSIGNAL | MSG_DONTWAIT);
		if (n >= 0)
			note_sent(c, (size_t)n);
		else if (errno == EAGAIN)
			block(c);
		else
			c->is_broken = true;
	}
	conn_pool_reclaim(c->pool, &c->out);
	c->sent = 0;
	if (c->is_finished)
		shutdown(c->fd, SHUT_WR);
	return true;
}

void
conn_reset_on_close(struct conn *c, bool is_on)
{
	const struct linger linger = {.l_onoff = is_on};

	if (c->must_reset == is_on)
		return;
	c->must_reset = is_on;
	(void)setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &linger, sizeof linger);
}

void
conn_finish(struct conn *c)
{
	if (c->tls != nullptr && c->tls_fault == nullptr)
		tls_session_end(c->tls, &c->out);
	c->is_finished = true;
	c->is_paced = false;
	if (c->out.len == 0)
		shutdown(c->fd, SHUT_WR);
	(void)conn_flush(c);
}
