/* http.c - an inbound on loopback and raw clients of it, in one thread. */

#include "unit.h"

#include "http.h"

#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"

#define PATIENCE_MS 20000
#define READ_BYTES  65536

static const char *const method_name[] = {"GET",    "HEAD", "POST",  "PUT",
					  "DELETE", "LOCK", "UNLOCK"};

void
http_echo(struct inbound_request *r)
{
	struct slice body = inbound_body(r);
	struct bytes out = {};

	bytes_append_text(&out, method_name[inbound_method(r)]);
	bytes_append_char(&out, ' ');
	bytes_append_text(&out, inbound_url(r));
	bytes_append_char(&out, ' ');
	bytes_append(&out, body.data, body.len);
	bytes_append_char(&out, '\n');
	inbound_reply(r, 200, "text/plain", &out);
	assert_null(out.data);
}

void
http_answer(struct http *h, size_t i)
{
	http_echo(h->held[i]);
	h->held[i] = nullptr;
}

static void
on_request(void *context, struct inbound_request *r)
{
	struct http *h = context;

	h->handled++;
	if (h->handle != nullptr) {
		h->handle(h, r);
	} else if (h->holds) {
		assert_true(h->held_count < HTTP_HELD_MAX);
		h->held[h->held_count++] = r;
	} else {
		http_echo(r);
	}
}

static struct inbound_route
route(void *context, enum inbound_method method, const char *path)
{
	const struct http *h = context;

	return (struct inbound_route){
		.scope = h->scope ? h->scope(context, method, path)
				  : SCOPE_MEMBER,
		.body_limit = strcmp(path, "/unknown") == 0 ? 0 : h->body_limit,
	};
}

void
http_init(struct http *h)
{
	*h = (struct http){
		.settings = {.host = "127.0.0.1",
			     .max_connections = 64,
			     .max_held_bytes = 64U << 20,
			     .header_deadline_ms = PATIENCE_MS,
			     .body_deadline_ms = PATIENCE_MS,
			     .clear_text = CLEAR_TEXT_ALL,
			     .handle = on_request,
			     .route = route},
		.body_limit = 4U << 20,
		.step_ms = HTTP_STEP_MS,
	};
	h->settings.context = h;
}

void
http_open(struct http *h)
{
	struct rk_error err = {.code = RK_OK};

	if (inbound_open(&h->settings, &h->in, &err))
		fail_msg("%s", err.text);
}

void
http_close(struct http *h)
{
	inbound_close(h->in);
	h->in = nullptr;
}

int
http_setup_closed(void **state)
{
	*state = mem_alloc(1, sizeof(struct http));
	http_init(*state);
	return 0;
}

int
http_setup(void **state)
{
	http_setup_closed(state);
	http_open(*state);
	return 0;
}

int
http_teardown(void **state)
{
	http_close(*state);
	mem_free(*state);
	return 0;
}

void
http_connect(struct http *h, struct http_client *c)
{
	http_connect_from(h, c, INADDR_ANY);
}

void
http_connect_from(struct http *h, struct http_client *c, uint32_t from)
{
	const struct sockaddr_in own = {.sin_family = AF_INET,
					.sin_addr.s_addr = htonl(from)};
	const struct sockaddr_in address = {
		.sin_family = AF_INET,
		.sin_port = htons(inbound_port(h->in)),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK),
	};

	*c = (struct http_client){.fd = -1};
	c->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_true(c->fd >= 0);
	if (from != INADDR_ANY)
		assert_int_equal(
			bind(c->fd, (const struct sockaddr *)&own, sizeof own),
			0);
	assert_int_equal(connect(c->fd, (const struct sockaddr *)&address,
				 sizeof address),
			 0);
}

void
http_hang_up(struct http_client *c)
{
	if (c->fd >= 0)
		close(c->fd);
	c->fd = -1;
	tls_client_free(c->tls);
	c->tls = nullptr;
	bytes_close(&c->got);
}

void
http_reset(struct http_client *c)
{
	const struct linger now = {.l_onoff = 1, .l_linger = 0};

	assert_int_equal(
		setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &now, sizeof now), 0);
	http_hang_up(c);
}

void
http_send(struct http_client *c, const void *data, size_t len)
{
	/* The server may have closed: that is what is tested. */
	(void)!send(c->fd, data, len, MSG_NOSIGNAL);
}

void
http_say(struct http_client *c, const char *text)
{
	http_send(c, text, strlen(text));
}

void
http_read(struct http_client *c)
{
	uint8_t *to = bytes_reserve(&c->got, READ_BYTES + 1);
	ssize_t len = c->tls != nullptr
			      ? tls_client_recv(c->tls, to, READ_BYTES)
			      : recv(c->fd, to, READ_BYTES, MSG_DONTWAIT);

	c->is_reset |= len < 0 && errno == ECONNRESET;
	if (len > 0)
		c->got.len += (size_t)len;
	else if (len == 0 || errno != EAGAIN)
		c->is_closed = true;
	c->got.data[c->got.len] = '\0';
}

void
http_step(struct http *h, struct http_client *c)
{
	struct pollfd fds[2] = {
		{.fd = inbound_fd(h->in), .events = POLLIN},
		{.fd = c != nullptr && !c->is_closed ? c->fd : -1,
		 .events = POLLIN},
	};
	int wait_ms = inbound_timeout_ms(h->in);

	if (wait_ms < 0 || wait_ms > h->step_ms)
		wait_ms = h->step_ms;
	(void)poll(fds, LEN(fds), wait_ms);
	/* No more often than a member does. */
	if (fds[0].revents != 0 || inbound_timeout_ms(h->in) == 0)
		inbound_run(h->in);
	if (c != nullptr && !c->is_closed)
		http_read(c);
}

void
http_run_for(struct http *h, struct http_client *c, uint64_t ms)
{
	uint64_t end_ms = clock_now_ms() + ms;

	while (clock_now_ms() < end_ms)
		http_step(h, c);
}

void
http_put_large(struct http *h, struct http_client *c, size_t len, bool chunked)
{
	struct bytes text = {};
	uint8_t piece[10000];
	size_t at, n, i;

	bytes_printf(&text, "PUT /large HTTP/1.1\r\n" HTTP_HOST);
	if (chunked)
		bytes_printf(&text, "Transfer-Encoding: chunked\r\n\r\n");
	else
		bytes_printf(&text, "Content-Length: %zu\r\n\r\n", len);
	for (at = 0; at < len; at += n) {
		n = len - at < sizeof piece ? len - at : sizeof piece;
		for (i = 0; i < n; i++)
			piece[i] = (uint8_t)((at + i) % 251);
		if (chunked)
			bytes_printf(&text, "%zx\r\n", n);
		bytes_append(&text, piece, n);
		if (chunked)
			bytes_printf(&text, "\r\n");
		http_send(c, text.data, text.len);
		text.len = 0;
		http_step(h, c);
	}
	if (chunked)
		http_say(c, "0\r\n\r\n");
	bytes_close(&text);
}

void
http_wait(struct http *h, struct http_client *c, const char *text)
{
	uint64_t end_ms = clock_now_ms() + PATIENCE_MS;

	while (http_count(c, text) == 0) {
		if (clock_now_ms() > end_ms)
			fail_msg("\"%s\" has not come, but:\n%s", text,
				 http_text(c));
		http_step(h, c);
	}
}

void
http_wait_handled(struct http *h, struct http_client *c, unsigned count)
{
	uint64_t end_ms = clock_now_ms() + PATIENCE_MS;

	while (h->handled < count) {
		if (clock_now_ms() > end_ms)
			fail_msg("only %u requests came", h->handled);
		http_step(h, c);
	}
}

void
http_wait_closed(struct http *h, struct http_client *c)
{
	uint64_t end_ms = clock_now_ms() + PATIENCE_MS;

	while (!c->is_closed) {
		if (clock_now_ms() > end_ms)
			fail_msg("still open; came:\n%s", http_text(c));
		http_step(h, c);
	}
}

unsigned
http_count(const struct http_client *c, const char *text)
{
	const uint8_t *p = c->got.data;
	size_t left = c->got.len;
	size_t len = strlen(text);
	const uint8_t *hit;
	unsigned count = 0;

	while (left > 0 && (hit = memmem(p, left, text, len)) != nullptr) {
		count++;
		left -= (size_t)(hit - p) + len;
		p = hit + len;
	}
	return count;
}

const char *
http_text(const struct http_client *c)
{
	return c->got.data != nullptr ? (const char *)c->got.data : "";
}

int
http_status(const struct http_client *c)
{
	const char *text = http_text(c);

	if (strncmp(text, "HTTP/1.1 ", 9) != 0)
		return 0;
	return (int)strtol(text + 9, nullptr, 10);
}
