/* test_outbound_lost.c - connections that a firewall or libcurl may drop.
 *
 * The test is the server. A filter on its sockets drops all packets. */

#include "unit.h"

#include <arpa/inet.h>
#include <linux/filter.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "net/wire/outbound.h"

#define BURST 4

/* Of a call that is meant to time out, and of all others. */
#define SHORT_MS 500
#define LONG_MS  100000

/* libcurl keeps no connection that was idle for this long. */
#define OLD_MS 2100

/* More than the sockets of both sides take. */
#define LARGE_BYTES (32U << 20)

enum kind { KIND_TRANSFER, KIND_PEER, KIND_DIRECT };

struct result {
	bool has_ended;
	enum outbound_outcome outcome;
};

static struct {
	enum kind kind;
	struct outbound *out;
	char url[64];
	int listener;
	int fds[2 * BURST];
	size_t count;
	struct result results[BURST];
} t;

static void
begin(enum kind kind)
{
	struct sockaddr_in a = {.sin_family = AF_INET,
				.sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof a;
	struct rk_error err;

	memset(&t, 0, sizeof t);
	t.kind = kind;
	t.listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	assert_int_equal(bind(t.listener, (struct sockaddr *)&a, len), 0);
	assert_int_equal(listen(t.listener, 2 * BURST), 0);
	assert_int_equal(getsockname(t.listener, (struct sockaddr *)&a, &len),
			 0);
	snprintf(t.url, sizeof t.url, "http://127.0.0.1:%d", ntohs(a.sin_port));
	assert_int_equal(kind == KIND_DIRECT
				 ? outbound_open_client(&t.out, &err)
				 : outbound_open(&t.out, &err),
			 RK_OK);
}

static int
teardown(void **state)
{
	(void)state;
	outbound_close(t.out);
	while (t.count > 0)
		close(t.fds[--t.count]);
	close(t.listener);
	return 0;
}

static void
on_done(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	(void)call;
	*(struct result *)user = (struct result){true, reply->outcome};
}

static struct outbound_call *
start(size_t number, uint64_t deadline_ms, struct payload *body)
{
	t.results[number].has_ended = false;
	return outbound_start(t.out, &(struct outbound_request){
					     .method = "POST",
					     .url = t.url,
					     .path = "/",
					     .payload = body,
					     .once = true,
					     .is_peer = t.kind == KIND_PEER,
					     .deadline_ms = deadline_ms,
					     .user = &t.results[number],
					     .done = on_done});
}

static enum outbound_outcome
await_end(size_t number)
{
	while (!t.results[number].has_ended)
		outbound_wait(t.out, -1);
	return t.results[number].outcome;
}

/* Take the next request that arrives, and return its connection. */
static int
await_request(void)
{
	const uint64_t until_ms = clock_now_ms() + LONG_MS / 4;
	char text[1000];
	size_t i;
	int fd;

	for (;;) {
		assert_true(clock_now_ms() < until_ms);
		outbound_wait(t.out, 1);
		fd = accept(t.listener, nullptr, nullptr);
		assert_true(t.count < LEN(t.fds));
		if (fd >= 0)
			t.fds[t.count++] = fd;
		for (i = 0; i < t.count; i++) {
			if (recv(t.fds[i], text, sizeof text, MSG_DONTWAIT) > 0)
				return t.fds[i];
		}
	}
}

static void
reply(int fd)
{
	static const char text[] =
		"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";

	assert_int_equal(send(fd, text, strlen(text), 0), strlen(text));
}

static void
forget(int fd)
{
	struct sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
	const struct sock_fprog filter = {.len = 1, .filter = &drop};

	if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter,
		       sizeof filter) != 0)
		skip();
}

/* Leave BURST idle connections. */
static void
burst(void)
{
	size_t i;

	for (i = 0; i < BURST; i++) {
		start(i, LONG_MS, nullptr);
		await_request();
	}
	assert_int_equal(t.count, BURST);
	for (i = 0; i < BURST; i++)
		reply(t.fds[i]);
	for (i = 0; i < BURST; i++)
		assert_int_equal(await_end(i), OUTBOUND_OK);
}

static void
forget_all(void)
{
	size_t i;

	for (i = 0; i < t.count; i++)
		forget(t.fds[i]);
}

static void
expect_success(void)
{
	start(0, LONG_MS, nullptr);
	reply(await_request());
	assert_int_equal(await_end(0), OUTBOUND_OK);
}

static void
forgotten_links_cost_one_timeout(void **state)
{
	begin(*state != nullptr ? KIND_PEER : KIND_DIRECT);
	burst();
	forget_all();
	start(0, SHORT_MS, nullptr);
	assert_int_equal(await_end(0), OUTBOUND_TIMEOUT);
	expect_success();
}

/* Handshakes would add to its load. */
static void
busy_server_keeps_its_idle_links(void **state)
{
	begin(*state != nullptr ? KIND_PEER : KIND_DIRECT);
	burst();
	start(0, SHORT_MS, nullptr);
	await_request();
	assert_int_equal(await_end(0), OUTBOUND_TIMEOUT);
	expect_success();
	assert_int_equal(t.count, BURST);
}

static void
transfer_takes_no_connection_that_was_idle_for_long(void **state)
{
	(void)state;
	begin(KIND_TRANSFER);
	burst();
	forget_all();
	poll(nullptr, 0, OLD_MS);
	expect_success();
}

/* A transfer makes libcurl close the old connections that it takes for unused.
 * The link would then have the descriptor of another connection. */
static void
link_that_never_had_a_call_stays_open_beside_a_transfer(void **state)
{
	uint64_t until_ms;
	int fd;

	(void)state;
	begin(KIND_PEER);
	outbound_cancel(start(0, LONG_MS, nullptr));
	while ((fd = accept(t.listener, nullptr, nullptr)) < 0)
		outbound_wait(t.out, 1);
	t.fds[t.count++] = fd;
	/* Let libcurl finish connecting, so that the age counts from now. */
	outbound_wait(t.out, 1);
	until_ms = clock_now_ms() + OLD_MS;
	while (clock_now_ms() < until_ms)
		outbound_wait(t.out, 10);

	t.kind = KIND_TRANSFER;
	expect_success();
	assert_int_equal(poll(&(struct pollfd){fd, POLLIN, 0}, 1, 0), 0);

	t.kind = KIND_PEER;
	start(0, LONG_MS, nullptr);
	assert_int_equal(await_request(), fd);
}

static bool
has_keepalives(int server_fd)
{
	struct sockaddr_in peer, own;
	socklen_t len = sizeof peer;
	int fd = 0, idle_s = 0;

	assert_int_equal(getpeername(server_fd, (struct sockaddr *)&peer, &len),
			 0);
	while (getsockname(fd, (struct sockaddr *)&own, &len) != 0 ||
	       own.sin_family != AF_INET || own.sin_port != peer.sin_port) {
		assert_true(++fd < 1000);
		len = sizeof own;
	}
	len = sizeof idle_s;
	assert_int_equal(
		getsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, &len), 0);
	return idle_s < 5;
}

static void
transfer_with_pings_sends_no_early_keepalives(void **state)
{
	int watched, other;

	(void)state;
	begin(KIND_TRANSFER);
	outbound_start(t.out, &(struct outbound_request){.method = "GET",
							 .url = t.url,
							 .path = "/",
							 .has_pings = true,
							 .user = &t.results[0],
							 .done = on_done});
	watched = await_request();
	start(1, LONG_MS, nullptr);
	other = await_request();
	while (!has_keepalives(other) && !t.results[1].has_ended)
		outbound_wait(t.out, 10);
	assert_false(has_keepalives(watched));
}

/* The first two calls have a server that hangs: before its reply, and before it
 * reads. The others are cut off: after their request, and before it. */
static void
transfer_ends_soon_only_if_its_host_acknowledges_nothing(void **state)
{
	const uint64_t began_ms = clock_now_ms();
	struct bytes large = {};
	struct payload *body;
	int fds[2];

	(void)state;
	begin(KIND_TRANSFER);
	start(0, LONG_MS, nullptr);
	await_request();
	start(2, LONG_MS, nullptr);
	fds[0] = await_request();
	start(3, LONG_MS, nullptr);
	fds[1] = await_request();
	memset(bytes_reserve(&large, LARGE_BYTES), 'x', LARGE_BYTES);
	large.len = LARGE_BYTES;
	body = payload_new_take(&large);
	start(1, LONG_MS, body);
	payload_unref(body);
	await_request();
	reply(fds[1]);
	assert_int_equal(await_end(3), OUTBOUND_OK);
	/* So that the hung ones would fail first. */
	while (clock_now_ms() < began_ms + SHORT_MS)
		outbound_wait(t.out, 10);
	forget(fds[0]);
	forget(fds[1]);
	start(3, LONG_MS, nullptr);
	assert_int_equal(await_end(2), OUTBOUND_TIMEOUT);
	/* After a long pause, it has got a new connection. */
	if (poll(&(struct pollfd){t.listener, POLLIN, 0}, 1, 0) == 0)
		assert_int_equal(await_end(3), OUTBOUND_TIMEOUT);
	assert_true(clock_now_ms() - began_ms < LONG_MS / 2);
	assert_false(t.results[0].has_ended);
	assert_false(t.results[1].has_ended);
}

#define TEST(test) cmocka_unit_test_teardown(test, teardown)

#define TO_MEMBER(test)                                                        \
	{.name = #test "_to_a_member",                                         \
	 .test_func = test,                                                    \
	 .teardown_func = teardown,                                            \
	 .initial_state = (void *)"yes"}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(forgotten_links_cost_one_timeout),
		TO_MEMBER(forgotten_links_cost_one_timeout),
		TEST(busy_server_keeps_its_idle_links),
		TO_MEMBER(busy_server_keeps_its_idle_links),
		TEST(transfer_takes_no_connection_that_was_idle_for_long),
		TEST(link_that_never_had_a_call_stays_open_beside_a_transfer),
		TEST(transfer_with_pings_sends_no_early_keepalives),
		TEST(transfer_ends_soon_only_if_its_host_acknowledges_nothing),
	};

	return unit_run("outbound_lost", tests, LEN(tests));
}
