/* test_inbound_slow.c - clients that take longer than they may. */

#include "unit.h"

#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "http.h"

/* Send `text`, then `piece` over and over until the server closes. */
static void
drip(struct http *h, struct http_client *c, const char *text, const char *piece)
{
	uint64_t start_ms;

	http_say(c, text);
	start_ms = clock_now_ms();
	while (!c->is_closed) {
		http_say(c, piece);
		http_run_for(h, c, 20);
		assert_true(clock_now_ms() < start_ms + 20000);
	}
	assert_true(clock_now_ms() >= start_ms + 150);
	assert_int_equal(inbound_counts(h->in).reaped, 1);
	assert_int_equal(h->handled <= 1, 1);
	http_hang_up(c);
}

static int
open_impatient(void **state)
{
	struct http *h;

	http_setup_closed(state);
	h = *state;
	h->settings.header_deadline_ms = 200;
	h->settings.body_deadline_ms = 200;
	http_open(h);
	return 0;
}

static void
dripping_request_line_is_closed(void **state)
{
	struct http_client c;

	http_connect(*state, &c);
	drip(*state, &c, "GET /", "a");
}

static void
dripping_header_is_closed(void **state)
{
	struct http_client c;

	http_connect(*state, &c);
	drip(*state, &c, "GET / HTTP/1.1\r\n" HTTP_HOST "X: ", "a");
}

static void
dripping_header_of_a_later_request_is_closed(void **state)
{
	struct http *h = *state;
	struct http_client c;

	http_connect(h, &c);
	http_say(&c, HTTP_GET("/a"));
	http_wait(h, &c, "GET /a");
	drip(h, &c, "GET / HTTP/1.1\r\n" HTTP_HOST "X: ", "a");
}

static void
dripping_body_is_closed(void **state)
{
	struct http_client c;

	http_connect(*state, &c);
	drip(*state, &c,
	     "POST / HTTP/1.1\r\n" HTTP_HOST "Content-Length: 999\r\n\r\n",
	     "a");
}

static void
dripping_chunks_are_closed(void **state)
{
	struct http *h = *state;
	struct http_client c;

	h->body_limit = 1000;
	http_connect(h, &c);
	drip(h, &c,
	     "POST / HTTP/1.1\r\n" HTTP_HOST
	     "Transfer-Encoding: chunked\r\n\r\n",
	     "1\r\na\r\n");
}

static void
silent_connection_is_closed(void **state)
{
	struct http *h = *state;
	struct http_client c;

	http_connect(h, &c);
	http_wait_closed(h, &c);
	assert_int_equal(inbound_counts(h->in).reaped, 1);
	http_hang_up(&c);
}

static void
waiting_and_idle_clients_are_not_hurried(void **state)
{
	struct http *h = *state;
	struct http_client c;

	h->holds = true;
	http_connect(h, &c);
	http_say(&c, HTTP_GET("/1"));
	http_wait_handled(h, &c, 1);
	http_run_for(h, &c, 400);
	http_answer(h, 0);
	http_wait(h, &c, "GET /1");
	http_run_for(h, &c, 400);
	assert_false(c.is_closed);
	http_say(&c, HTTP_GET("/2"));
	http_wait_handled(h, &c, 2);
	http_answer(h, 1);
	http_wait(h, &c, "GET /2");
	assert_int_equal(inbound_counts(h->in).reaped, 0);
	http_hang_up(&c);
}

/* All that it said, and that it has gone, is there before the server looks. */
static void
client_that_left_before_it_was_heard_is_let_go(void **state)
{
	static const char *const texts[] = {"", "GET /a HT", HTTP_GET("/a"),
					    "POST /a HTTP/1.1\r\n" HTTP_HOST
					    "Content-Length: 9\r\n\r\nabc"};
	struct http *h = *state;
	struct http_client c;
	size_t i;

	h->settings.header_deadline_ms = 60000;
	h->settings.body_deadline_ms = 60000;
	http_open(h);
	for (i = 0; i < LEN(texts); i++) {
		http_connect(h, &c);
		http_say(&c, texts[i]);
		shutdown(c.fd, SHUT_WR);
		http_wait_closed(h, &c);
		assert_int_equal(http_count(&c, "GET /a"), i == 2);
		http_hang_up(&c);
	}
	http_run_for(h, nullptr, 20);
	assert_int_equal(inbound_counts(h->in).open, 0);
	assert_int_equal(inbound_counts(h->in).reaped, 0);
}

/* The server runs only after a piece was sent, so delays do not matter. */
static void
body_that_keeps_coming_outlasts_its_deadline(void **state)
{
	static const char piece[10000];
	struct http *h = *state;
	struct http_client c;
	int i;

	h->settings.body_deadline_ms = 1000;
	h->body_limit = 1U << 20;
	http_open(h);
	http_connect(h, &c);
	http_say(&c, "POST / HTTP/1.1\r\n" HTTP_HOST
		     "Content-Length: 150000\r\n\r\n");
	for (i = 0; i < 15; i++) {
		usleep(100000);
		http_send(&c, piece, sizeof piece);
		http_step(h, &c);
	}
	http_wait_handled(h, &c, 1);
	assert_int_equal(inbound_counts(h->in).reaped, 0);
	http_hang_up(&c);
}

static void
progress_is_reported_only_to_clients_that_ask(void **state)
{
	static const char *const texts[] = {
		"GET /a HTTP/1.1\r\n" HTTP_HOST
		"Connection: Raft-Progress\r\n\r\n",
		"GET /a HTTP/1.0\r\nConnection: Raft-Progress\r\n\r\n",
		HTTP_GET("/a")};
	struct http *h = *state;
	struct http_client c;
	unsigned i;

	h->holds = true;
	http_open(h);
	for (i = 0; i < LEN(texts); i++) {
		http_connect(h, &c);
		http_say(&c, texts[i]);
		http_wait_handled(h, &c, i + 1);
		inbound_report_progress(h->held[i]);
		if (i == 0)
			http_wait(h, &c, "102 Processing");
		http_answer(h, i);
		http_wait(h, &c, "GET /a");
		assert_int_equal(http_status(&c), i == 0 ? 102 : 200);
		http_hang_up(&c);
	}
}

#define IN(setup, test)                                                        \
	cmocka_unit_test_setup_teardown(test, setup, http_teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		IN(http_setup_closed,
		   body_that_keeps_coming_outlasts_its_deadline),
		IN(http_setup_closed,
		   progress_is_reported_only_to_clients_that_ask),
		IN(open_impatient, dripping_request_line_is_closed),
		IN(open_impatient, dripping_header_is_closed),
		IN(open_impatient,
		   dripping_header_of_a_later_request_is_closed),
		IN(open_impatient, dripping_body_is_closed),
		IN(open_impatient, dripping_chunks_are_closed),
		IN(open_impatient, silent_connection_is_closed),
		IN(open_impatient, waiting_and_idle_clients_are_not_hurried),
		IN(http_setup_closed,
		   client_that_left_before_it_was_heard_is_let_go),
	};

	return unit_run("inbound_slow", tests, LEN(tests));
}
