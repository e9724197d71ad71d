/* test_inbound_walk.c - a random walk of many clients that send good, half and
 * malformed requests, and go away at any time.
 *
 * What a client has got must always be the beginning of what it should get, and
 * all of that must come: in clear text, through TLS, and with a kernel that
 * takes one byte at a time. */

#include "unit.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "base/poller.h"
#include "base/prng.h"
#include "certs.h"
#include "http.h"

#define CLIENTS 24
#define HELD    64
#define TALES   4
#define LARGE   9000

#define PATIENCE_MS 120000

#define HOST    HTTP_HOST
#define CHUNKED "Transfer-Encoding: chunked\r\n"
#define PUT     "PUT /a HTTP/1.1\r\n" HOST

/* What is malformed: `piece` comes `times` times after `start`. The server
 * closes the connection, in some cases without an answer. */
static const struct {
	const char *start;
	const char *piece;
	unsigned times;
	const char *end;
	int status; /* 0: none. */
} errors[] = {
	{"GET /a HTTP/1.1\r\n" HOST, "foo\r\n", 1, "\r\n", 400},
	{"GET /a HTTP/9.9\r\n" HOST, "", 0, "\r\n", 505},
	{"GET /a HTTP/0.9\r\n" HOST, "", 0, "\r\n", 505},
	{"GET /a\r\n", "", 0, "\r\n", 400},
	{"GARBAGE\r\n", "", 0, "\r\n", 0},
	{"GET /", "aaaaaaaaaa", 1000, "", 414},
	{"GET /a HTTP/1.1\r\n" HOST, "X: aaaaaa\r\n", 1000, "", 431},
	{PUT "Content-Length: x\r\n", "", 0, "\r\nabc", 400},
	{PUT "Content-Length: ", "9", 40, "\r\n\r\nabc", 400},
	{PUT CHUNKED "\r\n", "3\r\nabc\r\n", 5, "no number\r\n", 400},
	{PUT CHUNKED "\r\n", "3\r\nabc\r\n", 5, "3\r\nabcdef", 400},
	{PUT CHUNKED "\r\n3\r\nabc\r\n", "f", 40, "\r\n", 413},
	{PUT CHUNKED "\r\n3\r\nabc\r\n0\r\n", "foo\r\n", 1, "\r\n", 400},
};

struct walker {
	struct http_client c;
	struct bytes text; /* What it sends. */
	size_t sent;
	struct bytes wanted; /* Status and body of each reply. */
	bool is_last;        /* The server must close after that. */
	uint64_t since_ms;
};

struct tale {
	struct inbound_stream *stream;
	struct bytes text;
	bool may_go_on;
};

struct walk {
	struct prng prng;
	struct http *http;
	struct walker walkers[CLIENTS];
	unsigned sessions;
	struct inbound_request *held[HELD];
	size_t held_count;
	struct tale tales[TALES];
};

static uint64_t
below(struct walk *w, uint64_t limit)
{
	return prng_range(&w->prng, 0, limit);
}

/* ---- the kernel (-Wl,--wrap; see tests.mk) ---- */

static bool takes_single_bytes;

/* The sockets of the server, by their descriptors. */
static struct watched {
	int poller; /* 0: it is none. */
	unsigned what;
	uint64_t tag;
	bool is_full;
} watched[1024];

bool __real_poller_add(int poller, int fd, unsigned what, uint64_t tag);
bool __wrap_poller_add(int poller, int fd, unsigned what, uint64_t tag);
bool __real_poller_change(int poller, int fd, unsigned what, uint64_t tag);
bool __wrap_poller_change(int poller, int fd, unsigned what, uint64_t tag);
void __real_poller_remove(int poller, int fd);
void __wrap_poller_remove(int poller, int fd);
ssize_t __real_send(int fd, const void *data, size_t len, int flags);
ssize_t __wrap_send(int fd, const void *data, size_t len, int flags);
ssize_t __real_recv(int fd, void *data, size_t len, int flags);
ssize_t __wrap_recv(int fd, void *data, size_t len, int flags);

bool
__wrap_poller_add(int poller, int fd, unsigned what, uint64_t tag)
{
	assert_in_range(fd, 0, LEN(watched) - 1);
	watched[fd] = (struct watched){poller, what, tag, false};
	return __real_poller_add(poller, fd, what, tag);
}

bool
__wrap_poller_change(int poller, int fd, unsigned what, uint64_t tag)
{
	watched[fd].what = what;
	return __real_poller_change(poller, fd, what, tag);
}

void
__wrap_poller_remove(int poller, int fd)
{
	watched[fd].poller = 0;
	__real_poller_remove(poller, fd);
}

/* Have the poller report what the socket still has, as if it were new. */
static void
make_edge(int fd)
{
	const struct watched *w = &watched[fd];

	assert_true(__real_poller_change(w->poller, fd, w->what, w->tag));
}

ssize_t
__wrap_send(int fd, const void *data, size_t len, int flags)
{
	if (!takes_single_bytes || watched[fd].poller == 0)
		return __real_send(fd, data, len, flags);
	watched[fd].is_full ^= true;
	if (watched[fd].is_full)
		return __real_send(fd, data, 1, flags);
	make_edge(fd);
	errno = EAGAIN;
	return -1;
}

ssize_t
__wrap_recv(int fd, void *data, size_t len, int flags)
{
	ssize_t n;

	if (!takes_single_bytes || watched[fd].poller == 0)
		return __real_recv(fd, data, len, flags);
	n = __real_recv(fd, data, 1, flags);
	if (n > 0)
		make_edge(fd);
	return n;
}

/* ---- the server ---- */

static void
on_request(struct http *h, struct inbound_request *r)
{
	struct walk *w = h->user;

	if (below(w, 2) == 0 || w->held_count == HELD) {
		http_echo(r);
		return;
	}
	w->held[w->held_count++] = r;
}

static bool
tell(void *user, struct bytes *out)
{
	struct tale *t = user;

	if (!t->may_go_on)
		return true;
	bytes_append(out, t->text.data, t->text.len);
	return false;
}

static void
tale_ended(void *user)
{
	struct tale *t = user;

	bytes_close(&t->text);
	*t = (struct tale){};
}

/* Answer as http_echo() does, but later. */
static void
begin_tale(struct tale *t, struct inbound_request *r)
{
	struct slice body = inbound_body(r);

	bytes_printf(&t->text, "%s %s ",
		     inbound_method(r) == INBOUND_PUT ? "PUT" : "GET",
		     inbound_url(r));
	bytes_append(&t->text, body.data, body.len);
	bytes_append_char(&t->text, '\n');
	inbound_set_length(r, t->text.len);
	t->stream = inbound_stream(r, 200, "text/plain", t, tell, tale_ended);
}

static void
answer_some(struct walk *w)
{
	struct tale *t = &w->tales[below(w, TALES)];
	struct inbound_request *r;
	size_t i;

	if (t->stream != nullptr) {
		t->may_go_on = true;
		inbound_wake(t->stream);
	}
	if (w->held_count == 0 || below(w, 2) == 0)
		return;
	i = below(w, w->held_count);
	r = w->held[i];
	w->held[i] = w->held[--w->held_count];
	if (t->stream == nullptr && below(w, 2) == 0)
		begin_tale(t, r);
	else
		http_echo(r);
}

/* ---- the clients ---- */

static void
add_request(struct walk *w, struct walker *c, unsigned number)
{
	bool is_put = below(w, 2) == 0;
	size_t len = is_put ? below(w, 4) == 0 ? LARGE : 3 : 0;
	struct bytes body = {};
	char path[32];

	snprintf(path, sizeof path, "/%u.%u", w->sessions, number);
	while (body.len < len)
		bytes_append_char(&body, 'a');
	bytes_append_char(&body, '\0');
	bytes_printf(&c->text, "%s %s HTTP/1.1\r\n" HOST,
		     is_put ? "PUT" : "GET", path);
	if (is_put && below(w, 2) == 0)
		bytes_printf(&c->text, CHUNKED "\r\n%zx\r\n%s\r\n0\r\n\r\n",
			     len, (char *)body.data);
	else if (is_put)
		bytes_printf(&c->text, "%sContent-Length: %zu\r\n\r\n%s",
			     below(w, 2) == 0 ? "Expect: 100-continue\r\n" : "",
			     len, (char *)body.data);
	else
		bytes_append_text(&c->text, "\r\n");
	bytes_printf(&c->wanted, "200 %s %s %s\n", is_put ? "PUT" : "GET", path,
		     (char *)body.data);
	bytes_close(&body);
}

static void
add_error(struct walk *w, struct walker *c)
{
	const size_t kind = below(w, LEN(errors));
	size_t i;

	bytes_append_text(&c->text, errors[kind].start);
	for (i = 0; i < errors[kind].times; i++)
		bytes_append_text(&c->text, errors[kind].piece);
	bytes_append_text(&c->text, errors[kind].end);
	if (errors[kind].status != 0)
		bytes_printf(&c->wanted, "%d problem\n", errors[kind].status);
	c->is_last = true;
}

static void
begin(struct walk *w, struct walker *c)
{
	uint64_t count = below(w, 4), i;

	w->sessions++;
	c->text.len = c->wanted.len = c->sent = 0;
	c->is_last = false;
	c->since_ms = clock_now_ms();
	for (i = 0; i < count; i++)
		add_request(w, c, (unsigned)i);
	if (below(w, 2) == 0)
		add_error(w, c);
	else if (below(w, 2) == 0)
		bytes_append_text(&c->text, "GET /half HTTP/1.1\r\nHo");
	http_connect(w->http, &c->c);
	if (w->http->settings.trust != nullptr)
		c->c.tls = tls_client_new(c->c.fd);
}

static void
say_more(struct walk *w, struct walker *c)
{
	size_t left = c->text.len - c->sent;
	ssize_t n;

	if (left == 0 || c->c.is_closed)
		return;
	if (below(w, 3) == 0)
		left = 1 + below(w, left);
	n = c->c.tls != nullptr
		    ? tls_client_send(c->c.tls, c->text.data + c->sent, left)
		    : send(c->c.fd, c->text.data + c->sent, left,
			   MSG_NOSIGNAL | MSG_DONTWAIT);
	if (n > 0)
		c->sent += (size_t)n;
}

/* Write the complete replies that have come as they stand in `wanted`. */
static void
read_replies(const struct http_client *c, struct bytes *out)
{
	const char *at = http_text(c), *end, *length;
	size_t left, len;
	int status;

	while ((end = strstr(at, "\r\n\r\n")) != nullptr) {
		end += 4;
		status = atoi(at + strlen("HTTP/1.1 "));
		length = strstr(at, "Content-Length: ");
		left = c->got.len - (size_t)(end - http_text(c));
		len = 0;
		if (status != 100 && length != nullptr && length < end)
			len = strtoul(length + 16, nullptr, 10);
		if (len > left)
			return;
		if (status >= 400 && memmem(at, (size_t)(end - at),
					    "problem+json", 12) != nullptr)
			bytes_printf(out, "%d problem\n", status);
		else if (status != 100)
			bytes_printf(out, "%d %.*s", status, (int)len, end);
		at = end + len;
	}
}

/* Whether the client has got all that it should. */
static bool
check(const struct walker *c)
{
	struct bytes got = {};
	bool is_all;

	read_replies(&c->c, &got);
	is_all = got.len == c->wanted.len && (!c->is_last || c->c.is_closed);
	if (got.len > c->wanted.len ||
	    (got.len > 0 && memcmp(got.data, c->wanted.data, got.len) != 0) ||
	    (c->c.is_closed && !is_all) ||
	    clock_now_ms() > c->since_ms + PATIENCE_MS)
		fail_msg("sent %zu of %zu:\n%.300s\nwanted %zu:\n%.300s\n"
			 "got %zu%s:\n%.300s",
			 c->sent, c->text.len, (char *)c->text.data,
			 c->wanted.len, (char *)c->wanted.data, got.len,
			 c->c.is_closed ? " to the end" : "",
			 got.len > 0 ? (char *)got.data : "");
	bytes_close(&got);
	return is_all;
}

/* Some client; if possible, one to whom something has come. */
static struct walker *
choose(struct walk *w)
{
	size_t first = below(w, CLIENTS), i;
	struct walker *c;
	char byte;

	for (i = 0; i < CLIENTS; i++) {
		c = &w->walkers[(first + i) % CLIENTS];
		if (recv(c->c.fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) >= 0)
			return c;
	}
	return &w->walkers[first];
}

static void
step(struct walk *w)
{
	struct walker *c = choose(w);
	size_t i;

	for (i = 0; i < CLIENTS; i++) {
		if (below(w, 4) == 0)
			say_more(w, &w->walkers[i]);
	}
	http_step(w->http, &c->c);
	answer_some(w);
	if (!check(c) && below(w, takes_single_bytes ? 2000 : 200) > 0)
		return;
	if (below(w, 4) == 0)
		http_reset(&c->c);
	else
		http_hang_up(&c->c);
	begin(w, c);
}

/* Also while the server ends. */
static void
walk(struct http *h, unsigned sessions)
{
	static struct walk w; /* A test that fails does not come back. */
	uint64_t end_ms;
	size_t i;

	w = (struct walk){.http = h};
	prng_init(&w.prng, unit_seed());
	h->handle = on_request;
	h->user = &w;
	h->settings.max_connections = 512;
	h->settings.header_deadline_ms = PATIENCE_MS;
	h->settings.body_deadline_ms = PATIENCE_MS;
	http_open(h);
	for (i = 0; i < CLIENTS; i++)
		begin(&w, &w.walkers[i]);
	while (w.sessions < CLIENTS + unit_rounds(sessions - CLIENTS))
		step(&w);
	for (i = 0; i < CLIENTS; i++)
		http_hang_up(&w.walkers[i].c);
	end_ms = clock_now_ms() + PATIENCE_MS;
	while (inbound_counts(h->in).open > 0 || w.held_count > 0) {
		assert_true(clock_now_ms() < end_ms);
		http_step(h, nullptr);
		answer_some(&w);
	}
	for (i = 0; i < CLIENTS; i++)
		begin(&w, &w.walkers[i]);
	for (i = 0; i < CLIENTS; i++)
		step(&w);
	http_close(h);
	memset(watched, 0, sizeof watched);
	for (i = 0; i < CLIENTS; i++) {
		http_hang_up(&w.walkers[i].c);
		bytes_close(&w.walkers[i].text);
		bytes_close(&w.walkers[i].wanted);
	}
}

static enum who_scope
open_to_all(void *context, enum inbound_method method, const char *path)
{
	(void)context;
	(void)method;
	(void)path;
	return SCOPE_NONE;
}

static void
walk_through_tls(struct http *h, unsigned sessions)
{
	struct certs certs;

	certs_make(&certs);
	h->settings.trust = certs_trust(&certs, "");
	h->scope = open_to_all;
	certs_remove(&certs);
	walk(h, sessions);
	trust_unref(h->settings.trust);
}

static void
everybody_gets_the_right_answers(void **state)
{
	walk(*state, 1500);
}

static void
answers_are_right_through_tls(void **state)
{
	walk_through_tls(*state, 200);
}

static void
answers_are_right_byte_by_byte(void **state)
{
	takes_single_bytes = true;
	walk(*state, 80);
}

static void
answers_are_right_through_tls_byte_by_byte(void **state)
{
	takes_single_bytes = true;
	walk_through_tls(*state, 50);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, http_setup_closed, http_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(everybody_gets_the_right_answers),
		TEST(answers_are_right_through_tls),
		TEST(answers_are_right_byte_by_byte),
		TEST(answers_are_right_through_tls_byte_by_byte),
	};

	return unit_run("inbound_walk", tests, LEN(tests));
}
