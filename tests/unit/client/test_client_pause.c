/* test_client_pause.c - a slow receiver is not taken for a silent member. */

#include "unit.h"

#include <string.h>

#include "client/client.h"
#include "fake_server.h"

/* Enough for several pieces. */
#define BODY_BYTES (4U << 20)

static _Atomic uint64_t now_ms = 1000000;

uint64_t __wrap_clock_now_ms(void);

uint64_t
__wrap_clock_now_ms(void)
{
	return now_ms;
}

static enum fake_action
serve(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)user;
	(void)r;
	bytes_printf(
		out,
		"HTTP/1.1 200 OK\r\nRaft-Node: 7\r\nContent-Length: %u\r\n\r\n",
		BODY_BYTES);
	memset(bytes_reserve(out, BODY_BYTES), 'x', BODY_BYTES);
	out->len += BODY_BYTES;
	return FAKE_REPLY;
}

/* Take ten minutes for each piece. */
static bool
count_slowly(void *user, struct slice piece)
{
	*(size_t *)user += piece.len;
	now_ms += 600000;
	return true;
}

static void
reply_is_whole_though_the_receiver_pauses(void **state)
{
	struct fake_server *server = fake_server_start(serve, nullptr);
	const struct rk_client_options options = {
		.endpoints = fake_server_url(server)};
	size_t got = 0;
	const struct client_request request = {.path = "/v1/snapshots/latest",
					       .data = count_slowly,
					       .user = &got};
	struct rk_client *client;
	struct rk_error err;

	(void)state;
	assert_int_equal(rk_client_open(&options, &client, &err), RK_OK);
	assert_int_equal(
		client_call(client_of(client), &request, nullptr, &err), RK_OK);
	assert_int_equal(got, BODY_BYTES);
	rk_client_close(client);
	fake_server_stop(server);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reply_is_whole_though_the_receiver_pauses),
	};

	return unit_run("client_pause", tests, LEN(tests));
}
