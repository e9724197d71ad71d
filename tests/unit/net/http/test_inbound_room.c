/* test_inbound_room.c - who gives way when all places for connections, or all
 * memory for requests, are taken.
 *
 * The clock stands still unless the test moves it (-Wl,--wrap; see tests.mk).
 */

#include "unit.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#include "base/clock.h"
#include "certs.h"
#include "http.h"

#define PLACES 16

/* More than any connection gets before it has to give way. */
#define MOMENT_MS 600

#define BODY_BYTES 20000

#define PATIENCE_S 40

static uint64_t now_ms = 1000;
static time_t began; /* Of the present test. */

uint64_t __wrap_clock_now_ms(void);

uint64_t
__wrap_clock_now_ms(void)
{
	/* A wait for something that never comes would not end otherwise. */
	assert_true(time(nullptr) < began + PATIENCE_S);
	return now_ms;
}

struct crowd {
	struct http http;
	struct http_client clients[10 * PLACES];
	size_t count;
};

/* A request for /hold... is never answered. */
static void
answer_or_hold(struct http *h, struct inbound_request *r)
{
	(void)h;
	if (strstr(inbound_path(r), "/hold") == nullptr)
		http_echo(r);
}

static int
setup(void **state)
{
	struct crowd *w = mem_alloc(1, sizeof *w);

	began = time(nullptr);
	http_init(&w->http);
	w->http.handle = answer_or_hold;
	w->http.settings.max_connections = PLACES;
	w->http.settings.max_held_bytes = 6 * BODY_BYTES - 1000;
	http_open(&w->http);
	*state = w;
	return 0;
}

static int
teardown(void **state)
{
	struct crowd *w = *state;

	began = time(nullptr);
	http_close(&w->http);
	while (w->count > 0)
		http_hang_up(&w->clients[--w->count]);
	mem_free(w);
	return 0;
}

/* Let the server do what it can, and all clients read. */
static void
settle(struct crowd *w)
{
	size_t i, round;

	for (round = 0; round < 3; round++) {
		now_ms++;
		http_step(&w->http, nullptr);
		for (i = 0; i < w->count; i++)
			http_read(&w->clients[i]);
	}
}

/* A client at 127.0.0.`host` connects and sends `text`. */
static struct http_client *
arrive(struct crowd *w, unsigned host, const char *text)
{
	struct http_client *c = &w->clients[w->count++];

	http_connect_from(&w->http, c, INADDR_LOOPBACK - 1 + host);
	http_say(c, text);
	http_step(&w->http, nullptr);
	http_step(&w->http, nullptr);
	return c;
}

static void
fill(struct crowd *w, unsigned host, const char *text)
{
	while (w->count < PLACES)
		arrive(w, host, text);
	settle(w);
}

/* A new client is served, for which exactly this one loses its connection. */
static void
assert_gives_way(struct crowd *w, struct http_client *victim)
{
	struct http_client *c;
	size_t closed = 0, i;

	for (i = 0; i < w->count; i++)
		closed += w->clients[i].is_closed;
	now_ms += MOMENT_MS;
	c = arrive(w, 9, HTTP_GET("/new") HTTP_GET("/hold"));
	http_wait(&w->http, c, "GET /new");
	http_wait_closed(&w->http, victim);
	settle(w);
	for (i = 0; i < w->count; i++)
		closed -= w->clients[i].is_closed;
	assert_int_equal(closed + 1, 0);
}

static void
connections_give_way_in_order(void **state)
{
	struct crowd *w = *state;
	struct http_client *member = arrive(w, 1, HTTP_GET("/v1/peer/x"));
	struct http_client *modest = arrive(w, 2, HTTP_GET("/hold"));
	struct http_client *greedy = arrive(w, 1, HTTP_GET("/hold"));
	struct http_client *idle = arrive(w, 1, HTTP_GET("/a"));
	struct http_client *slow = arrive(w, 1, "GET /a HT");
	struct http_client *silent = arrive(w, 1, "");
	struct http_client *gone = arrive(w, 1, HTTP_GET("/hold"));

	shutdown(gone->fd, SHUT_WR);
	fill(w, 1, HTTP_GET("/hold"));
	assert_gives_way(w, gone);
	assert_gives_way(w, silent);
	assert_gives_way(w, slow);
	assert_gives_way(w, idle);
	assert_gives_way(w, greedy);
	assert_false(modest->is_closed);
	assert_false(member->is_closed);
	assert_int_equal(inbound_counts(w->http.in).reaped, 4);
}

static void
member_keeps_its_connection(void **state)
{
	struct crowd *w = *state;
	struct http_client *c;

	fill(w, 1, HTTP_GET("/v1/peer/x"));
	now_ms += MOMENT_MS;
	c = arrive(w, 1, HTTP_GET("/new"));
	settle(w);
	assert_int_equal(c->got.len, 0);
	assert_int_equal(inbound_counts(w->http.in).reaped, 0);
}

static void
silent_clients_take_only_their_share_from_others(void **state)
{
	struct crowd *w = *state;
	size_t closed = 0, i;

	fill(w, 1, HTTP_GET("/a"));
	now_ms += MOMENT_MS;
	for (i = 0; i < 2 * PLACES; i++) {
		arrive(w, 2, "");
		now_ms += 10;
	}
	settle(w);
	for (i = 0; i < PLACES; i++)
		closed += w->clients[i].is_closed;
	assert_in_range(closed, 1, PLACES / 8 + 1);
}

static void
busy_clients_take_turns_and_lose_no_request(void **state)
{
	struct crowd *w = *state;
	struct http_client *c, *first = &w->clients[0];

	fill(w, 1, HTTP_GET("/a"));
	c = arrive(w, 1, HTTP_GET("/new"));
	settle(w);
	assert_int_equal(c->got.len, 0);
	http_say(first, HTTP_GET("/b"));
	http_wait(&w->http, first, "GET /b");
	assert_int_equal(http_count(first, "Connection: close"), 1);
	now_ms += 20;
	http_wait(&w->http, c, "GET /new");
	assert_int_equal(inbound_counts(w->http.in).reaped, 0);
}

/* Nine times as many clients wait as there are places, and more keep coming. */
static void
member_does_not_wait_long_behind_a_crowd(void **state)
{
	struct crowd *w = *state;
	struct http_client member;
	size_t next = 0;
	uint64_t began_ms;

	while (w->count < LEN(w->clients))
		arrive(w, 1, HTTP_GET("/hold"));
	http_connect(&w->http, &member);
	http_say(&member, HTTP_GET("/v1/peer/x"));
	for (began_ms = now_ms; member.got.len == 0; now_ms += 2) {
		assert_in_range(now_ms - began_ms, 0, 1000);
		settle(w);
		for (; w->clients[next].is_closed;
		     next = (next + 1) % w->count) {
			http_hang_up(&w->clients[next]);
			http_connect(&w->http, &w->clients[next]);
			http_say(&w->clients[next], HTTP_GET("/hold"));
		}
		http_read(&member);
	}
	http_hang_up(&member);
}

/* Send all of a body but its last byte. */
static struct http_client *
begin_body(struct crowd *w, unsigned host, const char *path)
{
	static const char body[BODY_BYTES];
	struct http_client *c;
	char head[128];

	snprintf(head, sizeof head,
		 "POST %s HTTP/1.1\r\n" HTTP_HOST "Content-Length: %d\r\n\r\n",
		 path, BODY_BYTES + 1);
	c = arrive(w, host, head);
	http_send(c, body, sizeof body);
	settle(w);
	return c;
}

static void
assert_is_served(struct crowd *w, struct http_client *c)
{
	http_say(c, "x");
	http_wait(&w->http, c, "\r\n\r\n");
	assert_int_equal(http_status(c), 200);
}

static void
newest_body_of_the_greediest_client_is_refused(void **state)
{
	struct http_client *greedy[5], *other[2], *member;
	struct crowd *w = *state;
	size_t i;

	/* Four bodies fit into three quarters, and five into all of it. */
	for (i = 0; i < LEN(greedy); i++)
		greedy[i] = begin_body(w, 1, "/a");
	member = begin_body(w, 1, "/v1/peer/x");
	for (i = 0; i < LEN(other); i++)
		other[i] = begin_body(w, 2, "/a");
	for (i = 3; i < LEN(greedy); i++) {
		http_wait_closed(&w->http, greedy[i]);
		assert_int_equal(http_status(greedy[i]), 429);
		assert_int_equal(http_count(greedy[i], "Retry-After: 1"), 1);
	}
	for (i = 0; i < LEN(other); i++)
		assert_is_served(w, other[i]);
	assert_is_served(w, member);
	for (i = 0; i < 3; i++)
		assert_is_served(w, greedy[i]);
	/* All of the memory is free again. */
	for (i = 0; i < 4; i++)
		greedy[i] = begin_body(w, 1, "/a");
	assert_is_served(w, greedy[3]);
}

/* More than the sockets take. */
#define LARGE_BYTES (8U << 20)

static bool
next_piece(void *user, struct bytes *out)
{
	const size_t len = user != nullptr ? LARGE_BYTES : 1;

	memset(bytes_reserve(out, len), '#', len);
	out->len += len;
	return user != nullptr;
}

static void
on_closed(void *user)
{
	(void)user;
}

/* /endless is a stream of large pieces, and any other path one of a byte. */
static void
answer_with_stream(struct http *h, struct inbound_request *r)
{
	inbound_stream(r, 200, nullptr,
		       strcmp(inbound_path(r), "/endless") == 0 ? h : nullptr,
		       next_piece, on_closed);
}

static void
stream_waits_for_memory_until_an_unread_one_is_evicted(void **state)
{
	struct http_client *unread[2], *small;
	struct crowd *w = *state;
	uint64_t held;
	size_t i;

	w->http.handle = answer_with_stream;
	for (i = 0; i < LEN(unread); i++)
		unread[i] = arrive(w, 1, HTTP_GET("/endless"));
	small = arrive(w, 1, HTTP_GET("/small"));
	held = inbound_counts(w->http.in).held_bytes;
	assert_in_range(held, LARGE_BYTES, 2 * LARGE_BYTES - 1);
	for (i = 0; i < 10; i++) {
		now_ms += 100;
		http_step(&w->http, small);
	}
	assert_int_equal(http_status(small), 200);
	assert_int_equal(http_count(small, "#"), 0);
	assert_int_equal(inbound_counts(w->http.in).held_bytes, held);
	while (http_count(small, "#") == 0) {
		now_ms += 10;
		http_step(&w->http, small);
	}
	assert_in_range(inbound_counts(w->http.in).reaped, 1, LEN(unread));
	for (i = 0; i < LEN(unread); i++)
		http_reset(unread[i]);
	while (inbound_counts(w->http.in).open > 1)
		http_step(&w->http, nullptr);
	assert_int_equal(inbound_counts(w->http.in).held_bytes, 0);
}

static void
note_first(struct http *h, struct inbound_request *r)
{
	char *first = h->user;

	if (first[0] == '\0')
		snprintf(first, 32, "%s", inbound_path(r));
	http_echo(r);
}

static void
message_of_a_member_comes_before_all_requests(void **state)
{
	struct crowd *w = *state;
	char first[32] = "";
	size_t i;

	http_close(&w->http);
	w->http.settings.max_connections = LEN(w->clients);
	http_open(&w->http);
	while (w->count < LEN(w->clients) - 1)
		arrive(w, 1, HTTP_GET("/a"));
	arrive(w, 1, HTTP_GET("/v1/peer/x"));
	settle(w);
	w->http.handle = note_first;
	w->http.user = first;
	for (i = 0; i < w->count - 1; i++)
		http_say(&w->clients[i], HTTP_GET("/a"));
	http_say(&w->clients[i], HTTP_GET("/v1/peer/x"));
	settle(w);
	assert_string_equal(first, "/v1/peer/x");
}

static void
time_behind_other_handshakes_does_not_count(void **state)
{
	struct crowd *w = *state;
	struct http_client *c = nullptr;
	struct certs certs;

	http_close(&w->http);
	certs_make(&certs);
	w->http.settings.trust = certs_trust(&certs, "");
	w->http.settings.max_connections = LEN(w->clients);
	http_open(&w->http);
	trust_unref(w->http.settings.trust);
	while (w->count < 4 * PLACES) {
		c = &w->clients[w->count++];
		http_connect(&w->http, c);
		c->tls = tls_client_new(c->fd);
		http_read(c); /* Sends the first message. */
	}
	while (inbound_counts(w->http.in).open < w->count)
		inbound_run(w->http.in);
	inbound_run(w->http.in);
	inbound_run(w->http.in);
	now_ms += 2 * w->http.settings.header_deadline_ms;
	while (recv(c->fd, &(char){}, 1, MSG_PEEK | MSG_DONTWAIT) < 0 &&
	       errno == EAGAIN)
		http_step(&w->http, nullptr);
	assert_int_equal(recv(c->fd, &(char){}, 1, MSG_PEEK), 1);
	/* The client's own silence counts. */
	assert_true(inbound_counts(w->http.in).open > 0);
	now_ms += 2 * w->http.settings.header_deadline_ms;
	while (inbound_counts(w->http.in).open > 0)
		http_step(&w->http, nullptr);
	certs_remove(&certs);
}

/* More requests wait than one run takes, and the server has stood still. */
static void
request_that_waits_unread_is_not_too_slow(void **state)
{
	struct crowd *w = *state;
	struct http_client *slow = &w->clients[0];
	size_t i;

	http_close(&w->http);
	w->http.settings.max_connections = LEN(w->clients);
	http_open(&w->http);
	while (w->count < LEN(w->clients))
		arrive(w, 1, "GET /hold HTTP/1.1\r\n");
	for (i = 1; i < w->count; i++)
		http_say(&w->clients[i], HTTP_HOST "\r\n");
	http_say(slow, HTTP_HOST);
	now_ms += 2 * w->http.settings.header_deadline_ms;
	while (w->http.handled + inbound_counts(w->http.in).reaped < w->count)
		settle(w);
	assert_int_equal(w->http.handled, w->count - 1);
	http_wait_closed(&w->http, slow);
}

/* Empty lines before a head have no limit. */
static void
client_that_keeps_sending_is_too_slow_all_the_same(void **state)
{
	struct crowd *w = *state;
	struct http_client *c = arrive(w, 1, "\r\n");
	static char lines[1 << 20];
	size_t i;

	for (i = 0; i < sizeof lines; i++)
		lines[i] = "\r\n"[i % 2];
	now_ms += 2 * w->http.settings.header_deadline_ms;
	while (inbound_counts(w->http.in).open > 0) {
		(void)send(c->fd, lines, sizeof lines,
			   MSG_DONTWAIT | MSG_NOSIGNAL);
		settle(w);
	}
	assert_int_equal(inbound_counts(w->http.in).reaped, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(connections_give_way_in_order),
		TEST(member_keeps_its_connection),
		TEST(silent_clients_take_only_their_share_from_others),
		TEST(busy_clients_take_turns_and_lose_no_request),
		TEST(member_does_not_wait_long_behind_a_crowd),
		TEST(time_behind_other_handshakes_does_not_count),
		TEST(request_that_waits_unread_is_not_too_slow),
		TEST(client_that_keeps_sending_is_too_slow_all_the_same),
		TEST(newest_body_of_the_greediest_client_is_refused),
		TEST(stream_waits_for_memory_until_an_unread_one_is_evicted),
		TEST(message_of_a_member_comes_before_all_requests),
	};

	return unit_run("inbound_room", tests, LEN(tests));
}
