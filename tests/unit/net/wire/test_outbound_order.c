/* test_outbound_order.c - pipelined messages, and calls that stall.
 *
 * The test is the server, and can set the clock ahead. */

#include "unit.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "net/wire/outbound.h"

#define STALL_MS 600000

#define REPLY(headers, body)                                                   \
	"HTTP/1.1 200 OK\r\n" headers "Content-Length: 1\r\n\r\n" body

static struct {
	int listener;
	int fd; /* The last connection. */
	char url[64];
	struct outbound *out;
	/* For each call that has ended, its name and then the body of its
	 * reply, or - if it was cut, ? if it was late, ! otherwise. */
	char ended[32];
	uint64_t ahead_ms;
} t;

uint64_t __real_clock_now_ms(void);
uint64_t __wrap_clock_now_ms(void);

uint64_t
__wrap_clock_now_ms(void)
{
	return __real_clock_now_ms() + t.ahead_ms;
}

static int
setup(void **state)
{
	struct sockaddr_in a = {.sin_family = AF_INET,
				.sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof a;
	struct rk_error err;

	(void)state;
	memset(&t, 0, sizeof t);
	t.listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	assert_int_equal(bind(t.listener, (struct sockaddr *)&a, len), 0);
	assert_int_equal(listen(t.listener, 8), 0);
	assert_int_equal(getsockname(t.listener, (struct sockaddr *)&a, &len),
			 0);
	snprintf(t.url, sizeof t.url, "http://127.0.0.1:%d", ntohs(a.sin_port));
	assert_int_equal(outbound_open(&t.out, &err), RK_OK);
	return 0;
}

static int
teardown(void **state)
{
	(void)state;
	outbound_close(t.out);
	close(t.fd);
	close(t.listener);
	return 0;
}

static void
on_done(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	char *end = strchr(t.ended, '\0');

	(void)call;
	end[0] = (char)(uintptr_t)user;
	end[1] = reply->outcome == OUTBOUND_OK    ? (char)reply->body.data[0]
		 : reply->outcome == OUTBOUND_CUT ? '-'
		 : reply->outcome == OUTBOUND_TIMEOUT ? '?'
						      : '!';
}

/* Start a call whose body is @ and its name. */
static struct outbound_call *
start(char name, enum outbound_order order)
{
	const uint8_t body[] = {'@', (uint8_t)name};

	return outbound_start(t.out, &(struct outbound_request){
					     .method = "POST",
					     .url = t.url,
					     .path = "/",
					     .head = {body, sizeof body},
					     .is_peer = true,
					     .order = order,
					     .stall_ms = STALL_MS,
					     .max_reply_bytes = 1,
					     .user = (void *)(uintptr_t)name,
					     .done = on_done});
}

static void
expect_requests(const char *names)
{
	char c, before = '\0';

	while (*names != '\0') {
		while (recv(t.fd, &c, 1, MSG_DONTWAIT) != 1)
			outbound_wait(t.out, 10);
		if (before == '@')
			assert_int_equal(c, *names++);
		before = c;
	}
}

static void
expect_connection(const char *names)
{
	while ((t.fd = accept(t.listener, nullptr, nullptr)) < 0)
		outbound_wait(t.out, 10);
	expect_requests(names);
}

static void
say(const char *text)
{
	assert_int_equal(write(t.fd, text, strlen(text)), strlen(text));
}

static void
expect_ends(const char *ends)
{
	while (strlen(t.ended) < strlen(ends))
		outbound_wait(t.out, 10);
	assert_string_equal(t.ended, ends);
}

/* Have the calls a, b and c arrive on one connection. Returns b. */
static struct outbound_call *
start_three(void)
{
	struct outbound_call *b;

	start('a', OUTBOUND_ANY_ORDER);
	b = start('b', OUTBOUND_SHOULD_FOLLOW);
	expect_connection("ab");
	start('c', OUTBOUND_MUST_FOLLOW);
	expect_requests("c");
	return b;
}

static void
pipelined_calls_get_their_own_replies_in_order(void **state)
{
	(void)state;
	start_three();
	say(REPLY("", "1") REPLY("", "2") REPLY("", ""));
	expect_ends("a1b2");
	say("3");
	expect_ends("a1b2c3");
}

static void
append_is_not_pipelined_on_a_fast_link(void **state)
{
	int first;

	(void)state;
	start('a', OUTBOUND_ANY_ORDER);
	expect_connection("a");
	first = t.fd;
	start('b', OUTBOUND_SHOULD_FOLLOW);
	expect_connection("b");
	assert_false(outbound_is_narrow(t.out, t.url));
	close(first);
}

static void
pipelined_calls_move_on_if_the_server_closes_after_a_reply(void **state)
{
	(void)state;
	start_three();
	say(REPLY("Connection: close\r\n", "1"));
	close(t.fd);
	expect_connection("bc");
	say(REPLY("", "2") REPLY("", "3"));
	expect_ends("a1b2c3");
}

static void
pipelined_calls_all_fail_with_their_connection(void **state)
{
	(void)state;
	start_three();
	shutdown(t.fd, SHUT_RDWR);
	expect_ends("a-b-c-");
}

static void
reply_to_a_cancelled_call_goes_to_no_other(void **state)
{
	struct outbound_call *b = start_three();

	(void)state;
	say(REPLY("", "1") REPLY("", "2") REPLY("", "3"));
	outbound_cancel(b);
	expect_ends("b!a-c-");
}

static void
call_times_out_only_when_nothing_has_moved(void **state)
{
	int i;

	(void)state;
	start_three();
	for (i = 0; i < 5; i++) {
		t.ahead_ms += STALL_MS / 2;
		say("H");
		outbound_wait(t.out, 1000);
	}
	assert_string_equal(t.ended, "");
	/* The kernel's clock was not set, so its bytes seem new once more. */
	for (i = 0; i < 2; i++) {
		t.ahead_ms += 2 * STALL_MS;
		outbound_run(t.out);
	}
	assert_string_equal(t.ended, "a?b-c-");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(pipelined_calls_get_their_own_replies_in_order),
		TEST(append_is_not_pipelined_on_a_fast_link),
		TEST(pipelined_calls_move_on_if_the_server_closes_after_a_reply),
		TEST(pipelined_calls_all_fail_with_their_connection),
		TEST(reply_to_a_cancelled_call_goes_to_no_other),
		TEST(call_times_out_only_when_nothing_has_moved),
	};

	return unit_run("outbound_order", tests, LEN(tests));
}
