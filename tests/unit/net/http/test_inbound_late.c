/* test_inbound_late.c - requests that are answered later, and those who do not
 * wait for it. */

#include "unit.h"

#include <string.h>
#include <sys/socket.h>

#include "http.h"

/* Such as `nc -N`. */
static void
client_that_closes_its_side_gets_its_answer(void **state)
{
	struct http *h = *state;
	struct http_client c;

	http_connect(h, &c);
	http_say(&c, HTTP_GET("/at-once"));
	shutdown(c.fd, SHUT_WR);
	http_wait(h, &c, "GET /at-once");
	http_hang_up(&c);

	h->holds = true;
	http_connect(h, &c);
	http_say(&c, HTTP_GET("/late"));
	shutdown(c.fd, SHUT_WR);
	http_wait_handled(h, &c, 2);
	http_run_for(h, &c, 20);
	assert_true(inbound_has_left(h->held[0]));
	http_answer(h, 0);
	http_wait_closed(h, &c);
	assert_int_equal(http_count(&c, "GET /late"), 1);
	http_hang_up(&c);
}

static void
pipelined_requests_are_answered_in_order(void **state)
{
	struct http *h = *state;
	struct http_client c;
	const char *first, *second, *third;
	size_t i;

	h->holds = true;
	http_connect(h, &c);
	http_say(&c,
		 HTTP_GET("/1") "POST /2 HTTP/1.1\r\n" HTTP_HOST
				"Content-Length: 1\r\n\r\nx" HTTP_GET("/3"));
	for (i = 0; i < 3; i++) {
		http_wait_handled(h, &c, (unsigned)i + 1);
		/* The next one waits for this one. */
		http_run_for(h, &c, 20);
		assert_int_equal(h->handled, i + 1);
		http_answer(h, i);
	}
	http_wait(h, &c, "GET /3");
	first = strstr(http_text(&c), "GET /1 ");
	second = strstr(http_text(&c), "POST /2 x");
	third = strstr(http_text(&c), "GET /3 ");
	assert_non_null(first);
	assert_true(first < second);
	assert_true(second < third);
	http_hang_up(&c);
}

static void
late_answers_leave_when_they_are_flushed(void **state)
{
	struct http *h = *state;
	struct http_client c;

	h->holds = true;
	http_connect(h, &c);
	http_say(&c, HTTP_GET("/"));
	http_wait_handled(h, &c, 1);
	http_run_for(h, &c, 20);
	http_answer(h, 0);
	assert_int_equal(inbound_timeout_ms(h->in), 0);
	http_read(&c);
	assert_int_equal(c.got.len, 0);
	inbound_flush(h->in);
	assert_int_not_equal(inbound_timeout_ms(h->in), 0);
	assert_true(recv(c.fd, &(char){}, 1, 0) == 1);
	http_hang_up(&c);
}

#define WRITE(path) "DELETE " path " HTTP/1.1\r\n" HTTP_HOST "\r\n"

/* Says the same again, on another connection, while it is being handled. */
static void
handle_and_say_again(struct http *h, struct inbound_request *r)
{
	http_say(h->user, WRITE("/again"));
	http_echo(r);
}

/* A turn may also end early: when the machine was busy with something else. */
static void
writes_that_come_meanwhile_are_taken_in_the_same_turn(void **state)
{
	struct http *h = *state;
	struct http_client c, other;
	unsigned before, tries, most = 0;

	http_connect(h, &other);
	http_run_for(h, &other, 20);
	http_connect(h, &c);
	http_run_for(h, &c, 20);
	h->user = &other;
	for (tries = 0; tries < 100 && most < 2; tries++) {
		h->handle = handle_and_say_again;
		before = h->handled;
		http_say(&c, WRITE("/"));
		inbound_run(h->in);
		if (most < h->handled - before)
			most = h->handled - before;
		h->handle = nullptr;
		http_run_for(h, &c, 5);
	}
	assert_true(most > 1);
	assert_non_null(strstr(http_text(&c), "DELETE / "));
	http_hang_up(&c);
	http_hang_up(&other);
}

/* Else the run would not end. */
static void
client_that_never_rests_has_its_turn_like_others(void **state)
{
	struct http *h = *state;
	struct http_client c;

	http_connect(h, &c);
	h->user = &c;
	h->handle = handle_and_say_again;
	http_say(&c, HTTP_GET("/"));
	http_wait_handled(h, &c, 1);
	inbound_run(h->in);
	http_wait_handled(h, &c, h->handled + 1);
	h->handle = nullptr;
	http_run_for(h, &c, 20);
	http_hang_up(&c);
}

/* What the server said as it closed. */
static void
assert_told_503(struct http_client *c)
{
	uint8_t *to = bytes_reserve(&c->got, 4096);

	assert_true(recv(c->fd, to, 4095, 0) > 0);
	assert_int_equal(http_status(c), 503);
}

static void
client_may_vanish_while_its_request_waits(void **state)
{
	struct http *h = *state;
	struct http_client c;
	int i;

	h->holds = true;
	for (i = 0; i < 4; i++) {
		http_connect(h, &c);
		http_say(&c, "POST /a HTTP/1.1\r\n" HTTP_HOST
			     "Content-Length: 3\r\nX: y\r\n\r\nabc");
		http_wait_handled(h, &c, (unsigned)i + 1);
		http_hang_up(&c);
	}
	http_run_for(h, nullptr, 50);
	for (i = 0; i < 4; i++) {
		assert_int_equal(inbound_body(h->held[i]).len, 3);
		assert_string_equal(inbound_path(h->held[i]), "/a");
		assert_string_equal(inbound_header(h->held[i], "X"), "y");
		http_answer(h, (size_t)i);
	}
	http_run_for(h, nullptr, 20);
	h->holds = false;
	http_connect(h, &c);
	http_say(&c, HTTP_GET("/b"));
	http_wait(h, &c, "GET /b");
	http_hang_up(&c);
}

static void
client_may_reset_while_its_request_waits(void **state)
{
	struct http *h = *state;
	struct http_client c;

	h->holds = true;
	http_connect(h, &c);
	http_say(&c, HTTP_GET("/"));
	http_wait_handled(h, &c, 1);
	http_reset(&c);
	while (!inbound_is_gone(h->held[0]))
		http_step(h, nullptr);
	http_run_for(h, nullptr, 20);
	assert_int_equal(inbound_counts(h->in).open, 0);
	assert_string_equal(inbound_header(h->held[0], "Host"), "localhost");
	assert_int_equal(inbound_scope(h->held[0]), SCOPE_NONE);
	http_answer(h, 0);
	http_run_for(h, nullptr, 20);
}

static void
close_answers_those_that_wait(void **state)
{
	struct http *h = *state;
	struct http_client a, b;

	h->holds = true;
	http_connect(h, &a);
	http_say(&a, HTTP_GET("/a") HTTP_GET("/after"));
	http_wait_handled(h, &a, 1);
	http_connect(h, &b);
	http_say(&b, HTTP_GET("/b"));
	http_wait_handled(h, &b, 2);
	http_close(h);
	assert_told_503(&a);
	assert_told_503(&b);
	http_hang_up(&a);
	http_hang_up(&b);
}

static void
close_ends_what_has_only_begun(void **state)
{
	struct http *h = *state;
	struct http_client a, b;

	http_connect(h, &a);
	http_say(&a, "GET /a HT");
	http_connect(h, &b);
	http_say(&b, "POST /a HTTP/1.1\r\n" HTTP_HOST
		     "Content-Length: 9\r\n\r\nab");
	http_run_for(h, nullptr, 20);
	http_close(h);
	http_hang_up(&a);
	http_hang_up(&b);
}

static void
close_refuses_what_becomes_whole_meanwhile(void **state)
{
	struct http *h = *state;
	struct http_client c;

	h->holds = true;
	http_connect(h, &c);
	http_say(&c,
		 "POST /a HTTP/1.1\r\n" HTTP_HOST "Content-Length: 3\r\n\r\na");
	http_run_for(h, nullptr, 20);
	http_say(&c, "bc");
	http_close(h);
	assert_int_equal(h->handled, 0);
	assert_told_503(&c);
	http_hang_up(&c);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, http_setup, http_teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(client_that_closes_its_side_gets_its_answer),
		TEST(pipelined_requests_are_answered_in_order),
		TEST(late_answers_leave_when_they_are_flushed),
		TEST(writes_that_come_meanwhile_are_taken_in_the_same_turn),
		TEST(client_that_never_rests_has_its_turn_like_others),
		TEST(client_may_vanish_while_its_request_waits),
		TEST(client_may_reset_while_its_request_waits),
		TEST(close_answers_those_that_wait),
		TEST(close_ends_what_has_only_begun),
		TEST(close_refuses_what_becomes_whole_meanwhile),
	};

	return unit_run("inbound_late", tests, LEN(tests));
}
