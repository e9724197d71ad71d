/* test_outbound_fault.c - HTTP out, when the system refuses to watch a socket,
 * or takes nothing at first.
 *
 * epoll_ctl() below stands before that of the system. It fails once, at the
 * first call, then at the second, and so on until it is not called so often.
 * So does send(), which can have a request wait. */

#include "unit.h"

#include <dlfcn.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "fake_server.h"
#include "net/wire/outbound.h"

#define CALLS 3

/* More than any of them needs; who hangs takes all of it. */
#define DEADLINE_MS 60000

static unsigned fails_in; /* 0: not any more. */

typedef int control(int epoll, int how, int fd, struct epoll_event *ev);

__attribute__((visibility("default"))) int
epoll_ctl(int epoll, int how, int fd, struct epoll_event *ev)
{
	control *real = (control *)(uintptr_t)dlsym(RTLD_NEXT, "epoll_ctl");

	if (how != EPOLL_CTL_DEL && fails_in > 0 && --fails_in == 0) {
		errno = ENOSPC;
		return -1;
	}
	return real(epoll, how, fd, ev);
}

static bool is_full; /* Until a request has been refused. */

typedef ssize_t sending(int fd, const void *data, size_t len, int flags);

__attribute__((visibility("default"))) ssize_t
send(int fd, const void *data, size_t len, int flags)
{
	sending *real = (sending *)(uintptr_t)dlsym(RTLD_NEXT, "send");

	if (is_full && len > 5 && memcmp(data, "POST ", 5) == 0) {
		is_full = false;
		errno = EAGAIN;
		return -1;
	}
	return real(fd, data, len, flags);
}

struct result {
	unsigned ended;
	enum outbound_outcome outcome;
};

/* Replies wait for this. libcurl watches no socket whose reply is there. */
static atomic_bool has_run;

/* What a server has seen: a bit a path. */
static enum fake_action
serve(void *user, const struct fake_request *r, struct bytes *out)
{
	atomic_uint *seen = user;

	*seen |= 1U << atoi(r->path + 1);
	while (!has_run)
		usleep(100);
	fake_reply(out, 200, "", "ok");
	return FAKE_REPLY;
}

static void
on_done(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	struct result *r = user;

	(void)call;
	r->ended++;
	r->outcome = reply->outcome;
}

/* Make `count` calls at once, from number `from` on, and wait for them. */
static void
call(struct outbound *out, const char *url, bool is_peer, unsigned from,
     unsigned count, struct result *results)
{
	uint64_t began_ms = clock_now_ms();
	char path[8];
	unsigned i;

	has_run = false;
	for (i = 0; i < count; i++) {
		results[i] = (struct result){};
		snprintf(path, sizeof path, "/%u", from + i);
		outbound_start(out, &(struct outbound_request){
					    .method = "POST",
					    .url = url,
					    .path = path,
					    .once = true,
					    .is_peer = is_peer,
					    .deadline_ms = DEADLINE_MS,
					    .max_reply_bytes = 100,
					    .user = &results[i],
					    .done = on_done});
	}
	outbound_wait(out, 0);
	has_run = true;
	for (i = 0; i < count; i++) {
		while (results[i].ended == 0)
			outbound_wait(out, DEADLINE_MS);
	}
	assert_true(clock_now_ms() - began_ms < DEADLINE_MS / 2);
}

/* `*state` is not null if the calls are to a member. */
static void
failure_costs_one_call_and_tells_its_outcome(void **state)
{
	bool is_peer = *state != nullptr;
	struct result results[CALLS];
	struct fake_server *s;
	struct outbound *out;
	struct rk_error err;
	atomic_uint seen;
	bool has_failed = true;
	unsigned nth;
	unsigned lost;
	unsigned i;

	for (nth = 1; has_failed; nth++) {
		seen = 0;
		s = fake_server_start(serve, &seen);
		assert_int_equal(outbound_open(&out, &err), RK_OK);
		fails_in = nth;
		call(out, fake_server_url(s), is_peer, 0, CALLS, results);
		has_failed = fails_in == 0;
		fails_in = 0;
		for (lost = 0, i = 0; i < CALLS; i++) {
			lost += results[i].outcome != OUTBOUND_OK;
			if (results[i].outcome == OUTBOUND_UNREACHABLE)
				assert_false(seen >> i & 1);
		}
		assert_true(lost <= has_failed);
		call(out, fake_server_url(s), is_peer, CALLS, 1, results);
		assert_int_equal(results[0].outcome, OUTBOUND_OK);
		outbound_close(out);
		fake_server_stop(s);
	}
	assert_true(nth > CALLS);
}

static enum fake_action
take_and_cut(void *user, const struct fake_request *r, struct bytes *out)
{
	atomic_uint *seen = user;

	(void)r;
	(void)out;
	(*seen)++;
	return FAKE_CUT;
}

/* Whoever takes it for unsent sends it again. */
static void
request_that_had_to_wait_counts_as_sent(void **state)
{
	struct result result;
	struct fake_server *s;
	struct outbound *out;
	struct rk_error err;
	atomic_uint seen = 0;

	(void)state;
	s = fake_server_start(take_and_cut, &seen);
	assert_int_equal(outbound_open(&out, &err), RK_OK);
	is_full = true;
	call(out, fake_server_url(s), false, 0, 1, &result);
	assert_false(is_full);
	assert_int_equal(seen, 1);
	assert_int_equal(result.outcome, OUTBOUND_CUT);
	outbound_close(out);
	fake_server_stop(s);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(request_that_had_to_wait_counts_as_sent),
		cmocka_unit_test(failure_costs_one_call_and_tells_its_outcome),
		{.name = "failure_costs_one_call_to_a_member",
		 .test_func = failure_costs_one_call_and_tells_its_outcome,
		 .initial_state = (void *)"yes"},
	};

	return unit_run("outbound_fault", tests, LEN(tests));
}
