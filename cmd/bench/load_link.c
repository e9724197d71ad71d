/* load_link.c - one connection of a load: sends a request, reads its reply, and
 * so on. */

#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "bench/load.h"

/* ---- replies ---- */

/* Whether what comes next is only counted. Only TCP can drop data without
 * copying them. */
static bool
can_drop(const struct load *l, const struct link *k)
{
	return k->reply.stage == HTTP_BODY && k->body_len == LINK_BODY_BYTES &&
	       k->session == nullptr &&
	       l->targets[k->target].address.ss_family != AF_UNIX;
}

/* Receive more of the reply, as recv(2). */
static ssize_t
link_receive(const struct load *l, struct link *k)
{
	const size_t room = LINK_BUFFER - k->in_len;
	const uint64_t left = k->reply.left;

	if (can_drop(l, k))
		return recv(k->fd, nullptr,
			    (size_t)(left < INT_MAX ? left : INT_MAX),
			    MSG_TRUNC);
	return k->session != nullptr
		       ? load_session_receive(k->session, k->in + k->in_len,
					      room)
		       : recv(k->fd, k->in + k->in_len, room, 0);
}

static bool
is_following(const struct load *l, const struct link *k)
{
	return k->reply.is_chunked && l->settings.what == LOAD_FOLLOW &&
	       k->state == LINK_BUSY;
}

static void
keep_body(struct link *k, struct slice piece)
{
	const size_t room = LINK_BODY_BYTES - k->body_len;
	const size_t len = piece.len < room ? piece.len : room;

	memcpy(k->body + k->body_len, piece.data, len);
	k->body_len += len;
	k->body[k->body_len] = '\0';
}

/* Continue the reply with the `len` bytes that were added to k->in. */
static void
link_parse(struct load *l, struct link *k, size_t len)
{
	const uint64_t now_ns =
		l->settings.what == LOAD_FOLLOW ? histogram_now_ns() : 0;
	struct slice rest = {(const uint8_t *)k->in, k->in_len + len}, piece;

	while (http_reply_read(&k->reply, &rest, &piece)) {
		if (is_following(l, k))
			load_follow_read(l, k, piece, now_ns);
		else
			keep_body(k, piece);
	}
	k->in_len = rest.len;
	memmove(k->in, rest.data, rest.len);
}

/* Count an error reply by its problem, such as `no-leader`, or as `status
 * 503`. */
static void
link_count_refusal(struct load *l, const struct link *k)
{
	static const char type[] = "/v1/problems/";
	const char *slug = strstr(k->body, type);
	char class[48];

	if (slug != nullptr) {
		slug += strlen(type);
		snprintf(class, sizeof class, "%.*s",
			 (int)strspn(slug, "abcdefghijklmnopqrstuvwxyz-"),
			 slug);
	} else {
		snprintf(class, sizeof class, "status %d", k->reply.status);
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
	load_session_free(k->session);
	k->session = nullptr;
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
	k->resume_ns = histogram_now_ns() + BACKOFF_NS;
}

static void
rest(struct load *l, struct link *k, bool idle)
{
	k->state = idle ? LINK_IDLE : LINK_BACKOFF;
	k->resume_ns = idle ? 0 : histogram_now_ns() + BACKOFF_NS;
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
		sent = k->session != nullptr
			       ? load_session_send(k->session, &message)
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
	http_reply_reset(&k->reply);
	k->reply_bytes = k->in_len = k->body_len = 0;
	k->body[0] = '\0';
	k->line_len = 0;
	k->index = 0;
	send_more(l, k);
}

static void
handshake(struct load *l, struct link *k)
{
	switch (load_session_handshake(k->session)) {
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
	if (l->settings.tls != nullptr && t->address.ss_family != AF_UNIX) {
		k->session = load_session_new(l->settings.tls, t, k->fd);
		k->state = LINK_HANDSHAKING;
		k->began_ns = histogram_now_ns();
		handshake(l, k);
		return;
	}
	watch(l, k, EPOLL_CTL_MOD, false);
	rest(l, k, true);
}

void
link_start(struct load *l, struct link *k, uint64_t due_ns)
{
	k->began_ns = histogram_now_ns();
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
	const char *value = http_reply_header(&k->reply, "Raft-Leader");
	rk_id leader = value != nullptr ? strtoull(value, nullptr, 10) : 0;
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
	bool done = k->reply.status / 100 == 2;
	uint64_t now_ns = histogram_now_ns();

	if (k->state == LINK_PROBING) {
		if (!done)
			link_count_refusal(l, k);
		rest(l, k, done);
		return;
	}
	l->busy--;
	k->state = LINK_IDLE;
	if (done && l->settings.acks != nullptr)
		/* The body is the index and a newline. */
		load_follow_ack(l->settings.acks,
				strtoull(k->body, nullptr, 10), now_ns);
	if (done) {
		histogram_add(&l->result.latency, now_ns - k->due_ns);
		l->result.requests++;
		l->result.bytes += k->reply_bytes;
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
	const ssize_t n = link_receive(l, k);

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
	k->reply_bytes += (size_t)n;
	if (can_drop(l, k))
		http_reply_skip(&k->reply, (size_t)n);
	else
		link_parse(l, k, (size_t)n);
	if (k->reply.stage == HTTP_WHOLE && is_following(l, k))
		link_fail(l, k, "ended"); /* Continue at the next member. */
	else if (k->reply.stage == HTTP_WHOLE)
		finish(l, k);
	else if (k->reply.stage == HTTP_BAD || k->in_len == LINK_BUFFER)
		link_fail(l, k, "no HTTP");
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
	while (k->session != nullptr && load_session_has_more(k->session))
		receive(l, k);
}
