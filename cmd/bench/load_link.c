/* load_link.c - one connection of a load: sends a request, reads its reply, and
 * so on. */

#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "bench/load.h"

/* ---- chunked bodies ---- */

static unsigned
hex_digit(char c)
{
	return c <= '9' ? (unsigned)(c - '0') : ((unsigned)c | 32U) - 'a' + 10;
}

/* The line that began with the size of a chunk, or only ended the chunk before,
 * is complete. */
static void
end_line(struct chunks *c)
{
	if (c->digits > 0) {
		c->left = c->size;
		c->is_last = c->size == 0;
	} else {
		c->ended = c->is_last;
	}
	c->size = c->digits = 0;
}

/* Decode chunks in place; returns the length of their data. */
static size_t
chunks_decode(struct chunks *c, char *data, size_t len)
{
	size_t i = 0, kept = 0, n;

	while (i < len) {
		if (c->left > 0) {
			n = c->left < len - i ? c->left : len - i;
			memmove(data + kept, data + i, n);
			kept += n;
			i += n;
			c->left -= n;
			continue;
		}
		if (data[i] == '\n') {
			end_line(c);
		} else if (data[i] != '\r') {
			c->size = c->size * 16 + hex_digit(data[i]);
			c->digits++;
		}
		i++;
	}
	return kept;
}

/* ---- replies ---- */

/* This parser understands only the HTTP that members send: each reply has a
 * Content-Length or chunks. */

/* The value of a header in a complete head, up to a CR; NULL: not there. */
static const char *
link_header(const struct link *k, const char *name)
{
	const char *line = k->in;
	const char *end = k->in + k->head_len - 2;
	size_t len = strlen(name);

	while ((line = memchr(line, '\n', (size_t)(end - line))) != NULL) {
		line++;
		if ((size_t)(end - line) > len && line[len] == ':' &&
		    strncasecmp(line, name, len) == 0)
			return line + len + 1;
	}
	return NULL;
}

/* Receive more of the reply, as recv(2). `*data` is where it is; what does not
 * fit is only counted. */
static ssize_t
link_receive(struct load *l, struct link *k, char **data)
{
	size_t room = LINK_BUFFER - k->got;
	char *to;

	*data = k->in + k->got;
	if (k->head_len > 0 && k->is_chunked) {
		*data = k->in + k->head_len;
		room = LINK_BUFFER - k->head_len;
	}
	/* Only TCP can drop data without copying them. */
	if (room == 0 && k->session == NULL &&
	    l->targets[k->target].address.ss_family != AF_UNIX)
		return recv(k->fd, NULL,
			    (size_t)(k->body_bytes < INT_MAX ? k->body_bytes
							     : INT_MAX),
			    MSG_TRUNC);
	to = room > 0 ? *data : l->skipped;
	room = room > 0 ? room : sizeof l->skipped;
	return k->session != NULL ? session_receive(k->session, to, room)
				  : recv(k->fd, to, room, 0);
}

/* Count `len` more bytes of the body, and decode chunks in place. Returns
 * the length of the data. */
static size_t
link_read_body(struct link *k, char *data, size_t len)
{
	if (k->is_chunked) {
		k->reply_bytes += len;
		len = chunks_decode(&k->chunks, data, len);
		k->body_bytes = !k->chunks.ended;
	} else {
		k->body_bytes -= len < k->body_bytes ? len : k->body_bytes;
	}
	return len;
}

/* Whether the reply's head is complete; if so, sets head_len and body_bytes. */
static bool
link_read_head(struct link *k)
{
	const char *end = memmem(k->in, k->got, "\r\n\r\n", 4);
	const char *length;

	if (end == NULL)
		return false;
	k->head_len = (size_t)(end - k->in) + 4;
	length = link_header(k, "Content-Length");
	k->is_chunked =
		length == NULL && link_header(k, "Transfer-Encoding") != NULL;
	k->chunks = (struct chunks){.left = 0};
	k->reply_bytes = length != NULL ? strtoull(length, NULL, 10) : 0;
	k->body_bytes = k->is_chunked ? 1 : k->reply_bytes;
	k->got = k->head_len +
		 link_read_body(k, k->in + k->head_len, k->got - k->head_len);
	return true;
}

/* Count an error reply by its problem, such as `no-leader`, or as `status
 * 503`. */
static void
link_count_refusal(struct load *l, const struct link *k)
{
	static const char type[] = "/v1/problems/";
	const char *body = k->in + k->head_len;
	const char *slug = memmem(body, (size_t)(k->in + k->got - body), type,
				  strlen(type));
	char class[48];

	if (slug != NULL) {
		slug += strlen(type);
		snprintf(class, sizeof class, "%.*s",
			 (int)strspn(slug, "abcdefghijklmnopqrstuvwxyz-"),
			 slug);
	} else {
		snprintf(class, sizeof class, "status %.3s", k->in + 9);
	}
	load_count_error(l, class, 1);
}

/* ---- the connection ---- */

/* The pause after an error. */
#define BACKOFF_NS UINT64_C(20000000)

static void
watch(struct load *l, struct link *k, int how, bool out)
{
	struct epoll_event ev = {.events = EPOLLIN | (out ? EPOLLOUT : 0U),
				 .data.ptr = k};

	k->wants_out = out;
	if (epoll_ctl(l->epoll, how, k->fd, &ev) < 0)
		abort(); /* Fails only if there is no memory. */
}

void
link_close(struct load *l, struct link *k)
{
	size_t i;

	for (i = 0; k->state == LINK_IDLE && i < l->idle_count; i++) {
		if (l->idle[i] == k)
			l->idle[i--] = l->idle[--l->idle_count];
	}
	session_free(k->session);
	k->session = NULL;
	if (k->fd >= 0)
		close(k->fd);
	l->busy -= k->state == LINK_BUSY;
	k->fd = -1;
	k->state = LINK_DOWN;
	k->resume_ns = 0;
}

void
link_fail(struct load *l, struct link *k, const char *class)
{
	load_count_error(l, class, 1);
	link_close(l, k);
	k->target = (k->target + 1) % l->target_count;
	k->checks_leader = true;
	k->resume_ns = bench_now_ns() + BACKOFF_NS;
}

static void
rest(struct load *l, struct link *k, bool idle)
{
	k->state = idle ? LINK_IDLE : LINK_BACKOFF;
	k->resume_ns = idle ? 0 : bench_now_ns() + BACKOFF_NS;
	if (idle)
		l->idle[l->idle_count++] = k;
}

void
link_connect(struct load *l, struct link *k)
{
	const struct target *t = &l->targets[k->target];
	int on = 1;

	k->fd = socket(t->address.ss_family,
		       SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (k->fd < 0) {
		link_fail(l, k, strerror(errno));
		return;
	}
	setsockopt(k->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	k->state = LINK_CONNECTING;
	if (connect(k->fd, (const struct sockaddr *)&t->address,
		    t->address_len) < 0 &&
	    errno != EINPROGRESS) {
		link_fail(l, k, strerror(errno));
		return;
	}
	watch(l, k, EPOLL_CTL_ADD, true);
}

bool
link_is_opening(const struct link *k)
{
	return k->state == LINK_CONNECTING || k->state == LINK_HANDSHAKING ||
	       k->state == LINK_PROBING;
}

static bool
awaits_reply(const struct link *k)
{
	return k->state == LINK_BUSY || k->state == LINK_PROBING;
}

static void
send_more(struct load *l, struct link *k)
{
	const struct target *t = &l->targets[k->target];
	const bool probes = k->state == LINK_PROBING;
	const size_t body_len = probes ? 0 : l->body_len;
	size_t head_len, all, n;
	const char *head =
		load_head(probes ? &t->probe : &t->head, k->number, &head_len);
	struct iovec part[2];
	struct msghdr message = {.msg_iov = part};
	ssize_t sent;

	all = head_len + body_len;
	while (k->sent < all) {
		message.msg_iovlen = 0;
		if (k->sent < head_len)
			part[message.msg_iovlen++] = (struct iovec){
				(char *)(uintptr_t)head + k->sent,
				head_len - k->sent};
		n = k->sent < head_len ? 0 : k->sent - head_len;
		part[message.msg_iovlen++] =
			(struct iovec){l->body + n, body_len - n};
		sent = k->session != NULL
			       ? session_send(k->session, &message)
			       : sendmsg(k->fd, &message, MSG_NOSIGNAL);
		if (sent < 0 && errno == EAGAIN)
			break;
		if (sent < 0) {
			link_fail(l, k, "cut off");
			return;
		}
		k->sent += (size_t)sent;
	}
	if (k->wants_out != (k->sent < all))
		watch(l, k, EPOLL_CTL_MOD, k->sent < all);
}

static void
send_request(struct load *l, struct link *k)
{
	k->sent = 0;
	k->got = 0;
	k->head_len = 0;
	k->line_len = 0;
	k->index = 0;
	send_more(l, k);
}

static void
handshake(struct load *l, struct link *k)
{
	switch (session_handshake(k->session)) {
	case HANDSHAKE_DONE:
		k->state = LINK_PROBING;
		send_request(l, k);
		break;
	case HANDSHAKE_READS:
		watch(l, k, EPOLL_CTL_MOD, false);
		break;
	case HANDSHAKE_WRITES:
		watch(l, k, EPOLL_CTL_MOD, true);
		break;
	case HANDSHAKE_CUT_OFF:
		link_fail(l, k, "cut off in the TLS handshake");
		break;
	case HANDSHAKE_DENIED:
		link_close(l, k);
		k->resume_ns = UINT64_MAX;
		break;
	}
}

static void
connected(struct load *l, struct link *k)
{
	const struct target *t = &l->targets[k->target];
	int error = 0;
	socklen_t len = sizeof error;

	if (getsockopt(k->fd, SOL_SOCKET, SO_ERROR, &error, &len) < 0)
		error = errno;
	if (error != 0) {
		link_fail(l, k, strerror(error));
		return;
	}
	if (l->settings.tls != NULL && t->address.ss_family != AF_UNIX) {
		k->session = session_new(l->settings.tls, t, k->fd);
		k->state = LINK_HANDSHAKING;
		k->began_ns = bench_now_ns();
		handshake(l, k);
		return;
	}
	watch(l, k, EPOLL_CTL_MOD, false);
	rest(l, k, true);
}

void
link_start(struct load *l, struct link *k, uint64_t due_ns)
{
	k->began_ns = bench_now_ns();
	k->due_ns = due_ns != 0 ? due_ns : k->began_ns;
	k->state = LINK_BUSY;
	k->number = load_next_number(l);
	l->busy++;
	send_request(l, k);
}

/* Connect to the leader, if the reply names another member as that. */
static bool
follow_leader(struct load *l, struct link *k)
{
	const char *value = link_header(k, "Raft-Leader");
	rk_id leader = value != NULL ? strtoull(value, NULL, 10) : 0;
	size_t i;

	if (leader == 0)
		return false;
	k->checks_leader = false;
	for (i = 0; i < l->target_count && l->targets[i].id != leader; i++)
		continue;
	if (i == l->target_count || i == k->target)
		return false;
	link_close(l, k);
	k->target = i;
	return true;
}

static void
finish(struct load *l, struct link *k)
{
	bool done = k->in[9] == '2';
	uint64_t now_ns = bench_now_ns();

	if (k->state == LINK_PROBING) {
		if (!done)
			link_count_refusal(l, k);
		rest(l, k, done);
		return;
	}
	l->busy--;
	k->state = LINK_IDLE;
	if (done && l->settings.acks != NULL)
		/* The body is the index and a newline. */
		follow_ack(l->settings.acks,
			   strtoull(k->in + k->head_len, NULL, 10), now_ns);
	if (done) {
		histogram_add(&l->result.latency, now_ns - k->due_ns);
		l->result.requests++;
		l->result.bytes += k->head_len + k->reply_bytes;
	} else {
		link_count_refusal(l, k);
		k->checks_leader = true;
	}
	if (k->checks_leader && follow_leader(l, k))
		return;
	/* After a part of a request, the connection cannot be reused. */
	if (k->wants_out)
		link_close(l, k);
	else
		rest(l, k, done);
}

static void
receive(struct load *l, struct link *k)
{
	char *data;
	ssize_t n = link_receive(l, k, &data);
	size_t len;

	if (n < 0 && errno == EAGAIN)
		return;
	if (!awaits_reply(k)) {
		/* Closed while no request was sent: not an error. */
		link_close(l, k);
		return;
	}
	if (n <= 0) {
		link_fail(l, k, "cut off");
		return;
	}
	if (k->head_len > 0) {
		len = link_read_body(k, data, (size_t)n);
		if (!k->is_chunked && k->got < LINK_BUFFER)
			k->got += (size_t)n;
	} else {
		k->got += (size_t)n;
		if (!link_read_head(k)) {
			if (k->got == LINK_BUFFER)
				link_fail(l, k, "no HTTP");
			return;
		}
		data = k->in + k->head_len;
		len = k->got - k->head_len;
	}
	if (k->is_chunked && l->settings.what == LOAD_FOLLOW &&
	    k->state == LINK_BUSY)
		follow_read(l, k, data, len);
	else if (k->body_bytes == 0)
		finish(l, k);
}

void
link_step(struct load *l, struct link *k, uint32_t events)
{
	if (k->state == LINK_CONNECTING) {
		connected(l, k);
		return;
	}
	if (k->state == LINK_HANDSHAKING) {
		handshake(l, k);
		return;
	}
	if (awaits_reply(k) && (events & EPOLLOUT) != 0)
		send_more(l, k);
	if (k->fd >= 0 && (events & ~(uint32_t)EPOLLOUT) != 0)
		receive(l, k);
	while (k->session != NULL && session_has_more(k->session))
		receive(l, k);
}
