/* test_inbound.c - requests in and replies out. */

#include "unit.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "http.h"

static void
check_query(struct http *h, struct inbound_request *r)
{
	(void)h;
	assert_string_equal(inbound_path(r), "/v1/log");
	assert_string_equal(inbound_url(r), "/v1/log?raw&from=7&t=a%20b+c&e=");
	assert_string_equal(inbound_query(r, "raw"), "");
	assert_string_equal(inbound_query(r, "from"), "7");
	assert_string_equal(inbound_query(r, "t"), "a b c");
	assert_string_equal(inbound_query(r, "e"), "");
	assert_null(inbound_query(r, "to"));
	assert_string_equal(inbound_header(r, "idempotency-key"), "s/1");
	assert_string_equal(inbound_header(r, "If-Match"), "1,2");
	assert_null(inbound_header(r, "Accept"));
	assert_int_equal(inbound_body(r).len, 0);
	http_echo(r);
}

static void
request_tells_its_query_and_headers(void **state)
{
	struct http *h = *state;
	struct http_client c;

	h->handle = check_query;
	http_connect(h, &c);
	http_say(&c,
		 "GET /v1/log?raw&from=7&t=a%20b+c&e= HTTP/1.1\r\n" HTTP_HOST
		 "If-Match: 1\r\nIdempotency-Key: \t s/1 \r\n"
		 "if-match: 2\r\n\r\n");
	http_wait(h, &c, "GET /v1/log");
	http_hang_up(&c);
}

static void
add_headers(struct http *h, struct inbound_request *r)
{
	(void)h;
	inbound_add_header(r, "Raft-Node", "1");
	inbound_add_header(r, "Raft-Index", "77");
	http_echo(r);
}

static void
reply_carries_its_headers(void **state)
{
	struct http *h = *state;
	struct http_client c;
	const uint64_t before = clock_wall_ms() / 1000;
	const char *date;
	struct tm tm;

	h->handle = add_headers;
	http_connect(h, &c);
	http_say(&c, HTTP_GET("/"));
	http_wait(h, &c, "GET / ");
	assert_int_equal(http_count(&c, "Raft-Node: 1\r\n"), 1);
	assert_int_equal(http_count(&c, "Raft-Index: 77\r\n"), 1);
	assert_int_equal(http_count(&c, "Content-Type: text/plain\r\n"), 1);
	assert_int_equal(http_count(&c, "Cache-Control: no-store\r\n"), 1);
	assert_int_equal(http_count(&c, "X-Content-Type-Options: nosniff\r\n"),
			 1);
	assert_int_equal(http_count(&c, "Date: "), 1);
	date = strstr(http_text(&c), "Date: ");
	assert_non_null(strptime(date, "Date: %a, %d %b %Y %H:%M:%S GMT", &tm));
	/* Not time(), which lags behind this clock by up to a tick. */
	assert_in_range(timegm(&tm), before, clock_wall_ms() / 1000);
	http_hang_up(&c);
}

#define CROWD 4

/* Each request takes a millisecond. The last one must find that another client
 * has its reply. */
static void
answer_slowly(struct http *h, struct inbound_request *r)
{
	const struct http_client *clients = h->user;
	struct pollfd fds[CROWD];
	size_t i;

	for (i = 0; i < CROWD; i++)
		fds[i] = (struct pollfd){.fd = clients[i].fd, .events = POLLIN};
	if (h->handled == CROWD)
		assert_true(poll(fds, CROWD, 10000) > 0);
	poll(nullptr, 0, 1);
	http_echo(r);
}

static void
replies_do_not_wait_for_all_other_requests(void **state)
{
	struct http *h = *state;
	struct http_client clients[CROWD];
	size_t i;

	h->handle = answer_slowly;
	h->user = clients;
	for (i = 0; i < CROWD; i++) {
		http_connect(h, &clients[i]);
		http_say(&clients[i], HTTP_GET("/"));
	}
	http_wait_handled(h, nullptr, CROWD);
	for (i = 0; i < CROWD; i++) {
		http_wait(h, &clients[i], "GET / ");
		http_hang_up(&clients[i]);
	}
}

static void
reply_empty(struct http *h, struct inbound_request *r)
{
	struct bytes nothing = {};

	(void)h;
	inbound_reply(r, 204, nullptr, &nothing);
}

static void
reply_may_be_empty(void **state)
{
	struct http *h = *state;
	struct http_client c;

	h->handle = reply_empty;
	http_connect(h, &c);
	http_say(&c, HTTP_GET("/"));
	http_wait(h, &c, "\r\n\r\n");
	assert_int_equal(http_status(&c), 204);
	assert_int_equal(http_count(&c, "\r\nContent-Type"), 0);
	http_hang_up(&c);
}

static void
head_gets_the_length_without_the_body(void **state)
{
	struct http *h = *state;
	struct http_client c;

	http_connect(h, &c);
	http_say(&c, "HEAD /a HTTP/1.1\r\n" HTTP_HOST "\r\n");
	http_wait(h, &c, "\r\n\r\n");
	http_say(&c, HTTP_GET("/b"));
	http_wait(h, &c, "GET /b");
	assert_int_equal(http_count(&c, "Content-Length: 9\r\n"), 1);
	assert_int_equal(http_count(&c, "HEAD /a"), 0);
	http_hang_up(&c);
}

static void
keep_length(struct http *h, struct inbound_request *r)
{
	struct slice body = inbound_body(r);
	size_t i;

	h->user = (void *)(uintptr_t)body.len;
	for (i = 0; i < body.len; i++)
		assert_int_equal(body.data[i], (uint8_t)(i % 251));
	http_echo(r);
}

static void
large_bodies_come_whole(void **state)
{
	struct http *h = *state;
	struct http_client c;

	h->handle = keep_length;
	http_connect(h, &c);
	http_put_large(h, &c, h->body_limit, false);
	http_wait_handled(h, &c, 1);
	assert_int_equal((uintptr_t)h->user, h->body_limit);
	http_put_large(h, &c, h->body_limit, true);
	http_wait_handled(h, &c, 2);
	assert_int_equal((uintptr_t)h->user, h->body_limit);
	http_hang_up(&c);
}

/* The middle of such a body bypasses the connection's buffer. */
static void
large_body_ends_where_the_next_request_begins(void **state)
{
	struct http *h = *state;
	struct bytes all = {};
	struct http_client c;
	size_t len, i;

	h->handle = keep_length;
	for (len = 20000; len <= 36000; len += 16000) {
		bytes_printf(&all,
			     "PUT /a HTTP/1.1\r\n" HTTP_HOST
			     "Content-Length: %zu\r\n\r\n",
			     len);
		for (i = 0; i < len; i++)
			bytes_append_char(&all, (char)(i % 251));
	}
	bytes_append_text(&all, HTTP_GET("/b"));
	http_connect(h, &c);
	http_send(&c, all.data, all.len);
	http_wait_handled(h, &c, 3);
	http_hang_up(&c);
	bytes_close(&all);
}

/* It says better than we do what is wrong with the request. */
static void
body_that_nobody_wants_is_dropped_and_the_request_handled(void **state)
{
	struct http *h = *state;
	struct http_client c;

	http_connect(h, &c);
	http_say(&c, "POST /unknown HTTP/1.1\r\n" HTTP_HOST
		     "Content-Length: 3\r\n\r\nabc" HTTP_GET("/next"));
	http_wait(h, &c, "GET /next");
	assert_int_equal(http_count(&c, "POST /unknown \n"), 1);
	http_hang_up(&c);
}

/* As many clients do: they look for an answer when they have sent all. It is
 * much more than the sockets hold. */
static void
client_that_sends_all_before_it_reads_sees_why_it_was_refused(void **state)
{
	static const struct {
		int status;
		const char *head;
	} cases[] = {
		{413, "POST /a HTTP/1.1\r\n" HTTP_HOST
		      "Content-Length: 33554432\r\n\r\n"},
		{413, "POST /a HTTP/1.1\r\n" HTTP_HOST
		      "Transfer-Encoding: chunked\r\n\r\n2000000\r\n"},
		{403, "POST /a HTTP/1.1\r\nHost: rebound.example\r\n"
		      "Content-Length: 33554432\r\n\r\n"},
	};
	static const uint8_t piece[65536];
	struct http *h = *state;
	struct http_client c;
	size_t i, sent;
	ssize_t len;

	for (i = 0; i < LEN(cases); i++) {
		http_connect(h, &c);
		http_say(&c, cases[i].head);
		for (sent = 0; sent < 33554432; sent += (size_t)len) {
			len = send(c.fd, piece, sizeof piece,
				   MSG_NOSIGNAL | MSG_DONTWAIT);
			if (len < 0 && errno != EAGAIN)
				fail_msg("cut off after %zu bytes", sent);
			if (len < 0)
				len = 0;
			http_step(h, nullptr);
		}
		http_wait_closed(h, &c);
		assert_int_equal(http_status(&c), cases[i].status);
		http_hang_up(&c);
	}
}

static void
http_1_0_is_answered_and_closed(void **state)
{
	struct http *h = *state;
	struct http_client c;

	http_connect(h, &c);
	http_say(&c, "GET /old HTTP/1.0\r\n\r\n");
	http_wait_closed(h, &c);
	assert_int_equal(http_status(&c), 200);
	assert_int_equal(http_count(&c, "Connection: close\r\n"), 1);
	assert_int_equal(http_count(&c, "GET /old "), 1);
	http_hang_up(&c);
}

static void
chunked_body_that_outgrows_the_limit_gets_413(void **state)
{
	struct http *h = *state;
	struct http_client c;

	h->body_limit = 100000;
	http_connect(h, &c);
	http_put_large(h, &c, 200000, true);
	http_wait_closed(h, &c);
	assert_int_equal(http_status(&c), 413);
	assert_int_equal(http_count(&c, "/v1/problems/too-large"), 1);
	assert_int_equal(h->handled, 0);
	http_hang_up(&c);
}

static void
endless_body_is_cut_off_after_its_413(void **state)
{
	struct http *h = *state;
	struct http_client c;
	uint64_t start_ms = clock_now_ms();

	h->body_limit = 1000;
	http_connect(h, &c);
	http_say(&c, "PUT /large HTTP/1.1\r\n" HTTP_HOST
		     "Transfer-Encoding: chunked\r\n\r\n"
		     "fffffff\r\n");
	while (!c.is_closed) {
		http_say(&c, "twenty bytes of body");
		http_step(h, &c);
		assert_true(clock_now_ms() < start_ms + 20000);
	}
	assert_int_equal(http_status(&c), 413);
	assert_int_equal(http_count(&c, "/v1/problems/too-large"), 1);
	assert_int_equal(h->handled, 0);
	http_hang_up(&c);
}

static void
empty_line_may_come_in_two_packets(void **state)
{
	struct http *h = *state;
	struct http_client c;

	http_connect(h, &c);
	http_say(&c, HTTP_GET("/a") "\r");
	http_wait(h, &c, "GET /a");
	http_run_for(h, &c, 20);
	http_say(&c, "\n" HTTP_GET("/b"));
	http_wait(h, &c, "GET /b");
	http_hang_up(&c);
}

static void
expectant_client_is_told_to_go_on(void **state)
{
	struct http *h = *state;
	struct http_client c;

	http_connect(h, &c);
	http_say(&c, "POST /a HTTP/1.1\r\n" HTTP_HOST "Expect: 100-continue\r\n"
		     "Content-Length: 3\r\n\r\n");
	http_wait(h, &c, "HTTP/1.1 100 ");
	assert_int_equal(h->handled, 0);
	http_say(&c, "abc");
	http_wait(h, &c, "POST /a abc\n");
	http_hang_up(&c);
}

static void
idle_connection_gives_way_when_there_are_no_descriptors(void **state)
{
	struct http *h = *state;
	struct http_client a, b;
	struct rlimit before, none;

	http_connect(h, &a);
	http_say(&a, HTTP_GET("/a"));
	http_wait(h, &a, "GET /a");
	http_connect(h, &b);
	http_say(&b, HTTP_GET("/b"));
	getrlimit(RLIMIT_NOFILE, &before);
	none = before;
	none.rlim_cur = (rlim_t)dup(STDIN_FILENO);
	close((int)none.rlim_cur);
	setrlimit(RLIMIT_NOFILE, &none);
	http_wait(h, &b, "GET /b");
	setrlimit(RLIMIT_NOFILE, &before);
	http_hang_up(&a);
	http_hang_up(&b);
}

static void
taken_port_is_an_error(void **state)
{
	struct http *h = *state;
	struct http other;
	struct rk_error err = {.code = RK_OK};

	http_init(&other);
	other.settings.port = inbound_port(h->in);
	assert_int_equal(inbound_open(&other.settings, &other.in, &err),
			 RK_FAILED);
	assert_non_null(strstr(err.text, "in use"));
}

static void
name_is_no_address_to_listen_on(void **state)
{
	struct http *h = *state;
	struct rk_error err = {.code = RK_OK};

	h->settings.host = "node.example";
	assert_int_equal(inbound_open(&h->settings, &h->in, &err), RK_USAGE);
	assert_non_null(strstr(err.text, "not a numeric address"));
}

static void
descriptors_are_given_back(void **state)
{
	struct http *h = *state;
	int before = dup(0);
	int after;

	close(before);
	http_open(h);
	http_close(h);
	after = dup(0);
	close(after);
	assert_int_equal(before, after);
}

static void
mark_as_seven(struct http *h, struct inbound_request *r)
{
	(void)h;
	inbound_mark(r, 7);
	http_echo(r);
}

static void
note_gone(void *context, uint64_t mark)
{
	struct http *h = context;

	assert_int_equal(mark, 7);
	h->user = h;
}

static void
mark_is_gone_with_the_last_connection_that_has_it(void **state)
{
	struct http *h = *state;
	struct http_client a, b, other;

	h->settings.gone = note_gone;
	http_open(h);
	http_connect(h, &other);
	http_say(&other, HTTP_GET("/"));
	http_wait(h, &other, "GET / ");
	h->handle = mark_as_seven;
	http_connect(h, &a);
	http_connect(h, &b);
	http_say(&a, HTTP_GET("/a"));
	http_wait(h, &a, "GET /a");
	http_say(&b, HTTP_GET("/b"));
	http_wait(h, &b, "GET /b");
	http_hang_up(&other);
	http_hang_up(&a);
	http_run_for(h, nullptr, 50);
	assert_null(h->user);
	http_hang_up(&b);
	http_run_for(h, nullptr, 50);
	assert_non_null(h->user);
}

#define IN(setup, test)                                                        \
	cmocka_unit_test_setup_teardown(test, setup, http_teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		IN(http_setup, request_tells_its_query_and_headers),
		IN(http_setup, reply_carries_its_headers),
		IN(http_setup, replies_do_not_wait_for_all_other_requests),
		IN(http_setup, reply_may_be_empty),
		IN(http_setup, head_gets_the_length_without_the_body),
		IN(http_setup, large_bodies_come_whole),
		IN(http_setup, large_body_ends_where_the_next_request_begins),
		IN(http_setup,
		   body_that_nobody_wants_is_dropped_and_the_request_handled),
		IN(http_setup,
		   client_that_sends_all_before_it_reads_sees_why_it_was_refused),
		IN(http_setup, http_1_0_is_answered_and_closed),
		IN(http_setup, chunked_body_that_outgrows_the_limit_gets_413),
		IN(http_setup, endless_body_is_cut_off_after_its_413),
		IN(http_setup, expectant_client_is_told_to_go_on),
		IN(http_setup,
		   idle_connection_gives_way_when_there_are_no_descriptors),
		IN(http_setup_closed,
		   mark_is_gone_with_the_last_connection_that_has_it),
		IN(http_setup, taken_port_is_an_error),
		IN(http_setup_closed, name_is_no_address_to_listen_on),
		IN(http_setup_closed, descriptors_are_given_back),
		IN(http_setup, empty_line_may_come_in_two_packets),
	};

	return unit_run("inbound", tests, LEN(tests));
}
