/* test_inbound_still.c - connections on which nothing happens for long.
 *
 * The clock is the test's (-Wl,--wrap; see tests.mk), so that nobody waits. */

#include "unit.h"

#include "base/clock.h"
#include "http.h"

/* More than a connection may stand still for. */
#define LONG_MS 61000

/* Time that has passed at once; the wrapper has no other place for it. */
static uint64_t skipped_ms;

uint64_t __real_clock_now_ms(void);
uint64_t __wrap_clock_now_ms(void);

uint64_t
__wrap_clock_now_ms(void)
{
	return __real_clock_now_ms() + skipped_ms;
}

struct source {
	struct inbound_stream *stream;
	bool is_endless;
	unsigned asked;
	unsigned closed;
};

static bool
next(void *user, struct bytes *out)
{
	static const uint8_t block[32768];
	struct source *s = user;

	s->asked++;
	if (s->is_endless)
		bytes_append(out, block, sizeof block);
	return true;
}

static void
closed(void *user)
{
	struct source *s = user;

	s->closed++;
}

static void
start_stream(struct http *h, struct inbound_request *r)
{
	struct source *s = h->user;

	s->stream = inbound_stream(r, 200, "text/plain", s, next, closed);
}

/* A client that has asked for a stream, and has its head. */
static void
begin(struct http *h, struct http_client *c, struct source *s)
{
	h->handle = start_stream;
	h->user = s;
	http_connect(h, c);
	http_say(c, HTTP_GET("/follow"));
	http_wait(h, c, "\r\n\r\n");
}

static void
reader_that_stands_still_is_let_go(void **state)
{
	struct source s = {.is_endless = true};
	struct http *h = *state;
	struct http_client c;
	unsigned asked;

	begin(h, &c, &s);
	do {
		asked = s.asked;
		http_run_for(h, nullptr, 50);
	} while (s.asked > asked);
	assert_int_equal(s.closed, 0);
	skipped_ms += LONG_MS;
	http_run_for(h, nullptr, 50);
	assert_int_equal(s.closed, 1);
	assert_int_equal(inbound_counts(h->in).reaped, 1);
	http_hang_up(&c);
}

static void
reader_who_has_all_may_wait(void **state)
{
	struct source s = {};
	struct http *h = *state;
	struct http_client c;

	begin(h, &c, &s);
	skipped_ms += 10 * LONG_MS;
	http_run_for(h, &c, 50);
	assert_int_equal(s.closed, 0);
	assert_false(c.is_closed);
	http_close(h);
	assert_int_equal(s.closed, 1);
	http_hang_up(&c);
}

static void
client_with_nothing_more_to_say_is_let_go_quietly(void **state)
{
	struct http *h = *state;
	struct http_client c;

	http_connect(h, &c);
	http_say(&c, HTTP_GET("/a"));
	http_wait(h, &c, "GET /a");
	http_run_for(h, &c, 20);
	assert_false(c.is_closed);
	skipped_ms += LONG_MS;
	http_wait_closed(h, &c);
	assert_int_equal(inbound_counts(h->in).reaped, 0);
	http_hang_up(&c);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			reader_that_stands_still_is_let_go, http_setup,
			http_teardown),
		cmocka_unit_test_setup_teardown(reader_who_has_all_may_wait,
						http_setup, http_teardown),
		cmocka_unit_test_setup_teardown(
			client_with_nothing_more_to_say_is_let_go_quietly,
			http_setup, http_teardown),
	};

	return unit_run("inbound still", tests, LEN(tests));
}
