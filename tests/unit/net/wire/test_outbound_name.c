/* test_outbound_name.c - HTTP out to hosts that have names.
 *
 * Names are looked up on threads, by getaddrinfo(): the one below stands before
 * that of the system, and knows a name server that never answers, one that is
 * slow, and hosts that have several addresses, or another one. */

#include "unit.h"

#include <dlfcn.h>
#include <netdb.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/thread.h"
#include "fake_server.h"
#include "net/wire/outbound.h"

#define SILENT_MS 20000

/* As a heartbeat does, which is often. */
#define DEADLINE_MS 50
#define STEP_MS     20

/* Two election timeouts. */
#define FOUND_MS 20000

/* For the resolver, which gets nothing else from the test. */
static struct {
	atomic_uint asked;      /* So often in all, */
	atomic_uint under_way;  /* and now. */
	atomic_bool is_over;    /* No more waiting for the silent server. */
	atomic_bool is_dead;    /* The server is silent for any name. */
	atomic_bool is_moved;   /* moving.test has its second address. */
	atomic_bool is_known;   /* new.test is. */
	atomic_bool is_held;    /* The answer for slow.test must wait. */
	atomic_bool is_misused; /* libcurl has asked. */
	atomic_bool is_direct;  /* The calls are those of a client. */
} names;

typedef int resolver(const char *node, const char *service,
		     const struct addrinfo *hints, struct addrinfo **result);

static int
look_up(const char *name, const char *service, const struct addrinfo *hints,
	struct addrinfo **result)
{
	resolver *real = (resolver *)(uintptr_t)dlsym(RTLD_NEXT, "getaddrinfo");
	int rc, ms;

	if (name == nullptr)
		return real(nullptr, service, hints, result);
	if (strcmp(name, "silent.test") == 0 || names.is_dead) {
		for (ms = 0; ms < SILENT_MS && !names.is_over; ms += 10)
			poll(nullptr, 0, 10);
		return EAI_AGAIN;
	}
	if (strcmp(name, "new.test") == 0 && !names.is_known)
		return EAI_NONAME;
	while (strcmp(name, "slow.test") == 0 && names.is_held)
		poll(nullptr, 0, 10);
	if (strcmp(name, "moving.test") == 0 && !names.is_moved)
		return real("127.0.0.2", service, hints, result);
	if (strcmp(name, "several.test") != 0)
		return real("127.0.0.1", service, hints, result);
	rc = real("127.0.0.2", service, hints, result);
	return rc ? rc : real("127.0.0.1", service, hints, &(*result)->ai_next);
}

__attribute__((visibility("default"))) int
getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
	    struct addrinfo **result)
{
	if (hints->ai_flags != AI_NUMERICSERV)
		names.is_misused = true;
	return look_up(name, service, hints, result);
}

static void *(*_Atomic lookup_thread)(void *);

static void *
run_counted(void *arg)
{
	lookup_thread(arg);
	names.under_way--;
	return nullptr;
}

typeof(thread_start) __real_thread_start, __wrap_thread_start;

/* Count a lookup before its thread runs, which may be late. */
enum rk_code
__wrap_thread_start(pthread_t *thread, void *(*run)(void *), void *arg,
		    struct rk_error *err)
{
	names.asked++;
	names.under_way++;
	lookup_thread = run;
	return __real_thread_start(thread, run_counted, arg, err);
}

static void
await_lookups(void)
{
	while (names.under_way > 0)
		poll(nullptr, 0, 1);
}

/* Of all calls of a test. */
struct results {
	uint64_t deadline_ms; /* What each waits at most. */
	unsigned begun;
	unsigned ended;
	unsigned answered;
	enum outbound_outcome last;
	char why[64];
	unsigned lane;
};

static void
on_done(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	struct results *r = user;

	(void)call;
	r->ended++;
	r->answered += reply->outcome == OUTBOUND_OK;
	r->last = reply->outcome;
	snprintf(r->why, sizeof r->why, "%s", reply->why ? reply->why : "");
}

static void
begin(struct outbound *out, const char *url, bool is_peer, struct results *r)
{
	struct outbound_request q = {.method = "POST",
				     .url = url,
				     .path = "/x",
				     .lane = r->lane,
				     .is_peer = is_peer,
				     .deadline_ms = r->deadline_ms,
				     .max_reply_bytes = 1000,
				     .user = r,
				     .done = on_done};

	r->begun++;
	outbound_start(out, &q);
}

static struct outbound *
open_outbound(void)
{
	struct outbound *out;
	struct rk_error err;

	names.asked = 0;
	names.is_over = false;
	names.is_dead = false;
	names.is_moved = false;
	names.is_known = false;
	assert_int_equal(names.is_direct ? outbound_open_client(&out, &err)
					 : outbound_open(&out, &err),
			 RK_OK);
	return out;
}

/* Its threads end before the test does. */
static void
close_outbound(struct outbound *out)
{
	outbound_close(out);
	names.is_over = true;
	await_lookups();
	assert_false(names.is_misused);
}

/* The server's URL, with a name for its address. */
static void
name_url(struct fake_server *s, const char *name, char url[64])
{
	snprintf(url, 64, "http://%s%s", name,
		 strrchr(fake_server_url(s), ':'));
}

static enum fake_action
answer(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)user;
	(void)r;
	fake_reply(out, 200, "", "ok");
	return FAKE_REPLY;
}

/* `*state` is not null if the calls are to a member. */
static void
silent_name_server_holds_nobody_up(void **state)
{
	struct outbound *out = open_outbound();
	struct results r = {.deadline_ms = DEADLINE_MS};
	uint64_t began_ms = clock_now_ms();

	begin(out, "http://silent.test:1", *state != nullptr, &r);
	assert_true(clock_now_ms() - began_ms < SILENT_MS / 2);
	while (r.ended < 1)
		outbound_wait(out, 1000);
	assert_int_equal(r.last, OUTBOUND_UNREACHABLE);
	assert_string_equal(r.why, "timed out while resolving the host's name");
	begin(out, "http://silent.test:1", *state != nullptr, &r);
	outbound_wait(out, 0);
	close_outbound(out);
	assert_int_equal(r.ended, 2);
	assert_true(clock_now_ms() - began_ms < SILENT_MS / 2);
}

/* Heartbeats and appends, several at a time, each given up before long. */
static void
begin_many(struct outbound *out, const char *url, uint64_t for_ms,
	   struct results *r)
{
	uint64_t until_ms = clock_now_ms() + for_ms;

	while (clock_now_ms() < until_ms) {
		begin(out, url, true, r);
		begin(out, url, true, r);
		outbound_wait(out, STEP_MS);
		poll(nullptr, 0, STEP_MS);
	}
	while (r->ended < r->begun)
		outbound_wait(out, 1000);
}

/* One call after the other, until one is answered. */
static void
call_until_answered(struct outbound *out, const char *url, bool is_peer,
		    struct results *r)
{
	unsigned answered = r->answered;
	uint64_t until_ms = clock_now_ms() + FOUND_MS;

	while (r->answered == answered && clock_now_ms() < until_ms) {
		begin(out, url, is_peer, r);
		while (r->ended < r->begun)
			outbound_wait(out, 1000);
		poll(nullptr, 0, STEP_MS);
	}
	assert_int_equal(r->last, OUTBOUND_OK);
}

static void
name_is_looked_up_once_for_all_who_ask_meanwhile(void **state)
{
	struct outbound *out = open_outbound();
	struct results r = {.deadline_ms = DEADLINE_MS};

	(void)state;
	begin_many(out, "http://silent.test:1", 500, &r);
	assert_true(r.begun > 10);
	assert_int_equal(r.answered, 0);
	assert_int_equal(names.asked, 1);
	close_outbound(out);
}

/* The last call has ample time, because a call that runs out of time while it
 * connects causes another lookup. */
static void
name_found_after_the_deadline_serves_the_next(void **state)
{
	struct fake_server *s = fake_server_start(answer, nullptr);
	struct outbound *out = open_outbound();
	struct results r = {.deadline_ms = DEADLINE_MS};
	char url[64];

	(void)state;
	name_url(s, "slow.test", url);
	names.is_held = true;
	begin_many(out, url, 300, &r);
	names.is_held = false;
	assert_string_equal(r.why, "timed out while resolving the host's name");
	await_lookups();
	r.deadline_ms = 60000;
	call_until_answered(out, url, true, &r);
	assert_int_equal(names.asked, 1);
	close_outbound(out);
	fake_server_stop(s);
}

static void
calls_that_waited_for_a_name_do_not_wait_for_one_another(void **state)
{
	struct fake_server *s = fake_server_start(answer, nullptr);
	struct outbound *out = open_outbound();
	struct results r = {.deadline_ms = 60000};
	char url[64];
	int i;

	(void)state;
	name_url(s, "known.test", url);
	for (i = 0; i < 5; i++)
		begin(out, url, true, &r);
	while (r.ended < r.begun)
		outbound_wait(out, 1000);
	assert_int_equal(r.answered, 5);
	assert_int_equal(names.asked, 1);
	close_outbound(out);
	fake_server_stop(s);
}

static void
next_address_is_tried_when_nobody_listens_at_the_first(void **state)
{
	struct fake_server *s = fake_server_start(answer, nullptr);
	struct outbound *out = open_outbound();
	struct results r = {.deadline_ms = 60000};
	char url[64];

	name_url(s, "several.test", url);
	begin(out, url, *state != nullptr, &r);
	while (r.ended < 1)
		outbound_wait(out, 1000);
	assert_int_equal(r.last, OUTBOUND_OK);
	close_outbound(out);
	fake_server_stop(s);
}

/* What drops every packet to its port at 127.0.0.2: a socket that listens and
 * has its queue full. */
struct silence {
	int fds[4]; /* The first listens. */
};

static void
silence_begin(struct silence *s, const char *url)
{
	struct sockaddr_in a = {.sin_family = AF_INET,
				.sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1)};
	size_t i;

	a.sin_port = htons((uint16_t)atoi(strrchr(url, ':') + 1));
	for (i = 0; i < LEN(s->fds); i++)
		s->fds[i] = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	assert_int_equal(bind(s->fds[0], (struct sockaddr *)&a, sizeof a), 0);
	assert_int_equal(listen(s->fds[0], 0), 0);
	for (i = 1; i < LEN(s->fds); i++)
		connect(s->fds[i], (struct sockaddr *)&a, sizeof a);
}

static void
silence_end(struct silence *s)
{
	size_t i;

	for (i = 0; i < LEN(s->fds); i++)
		close(s->fds[i]);
}

/* A client's call has the time for both addresses: libcurl 8.14 divides it if
 * it is longer than 600 ms. Those to a member are shorter, and one of the next
 * finds a connection. */
static void
next_address_is_tried_when_the_first_is_silent(void **state)
{
	struct fake_server *s = fake_server_start(answer, nullptr);
	struct outbound *out = open_outbound();
	struct results r = {.deadline_ms = *state != nullptr ? 500 : 2000};
	unsigned most = *state != nullptr ? 10 : 1;
	struct silence silence;
	char url[64];

	silence_begin(&silence, fake_server_url(s));
	name_url(s, "several.test", url);
	while (r.answered == 0 && r.begun < most) {
		begin(out, url, *state != nullptr, &r);
		while (r.ended < r.begun)
			outbound_wait(out, 1000);
	}
	assert_int_equal(r.last, OUTBOUND_OK);
	close_outbound(out);
	silence_end(&silence);
	fake_server_stop(s);
}

/* Whoever is at the old address refuses connections, or keeps silent. */
static void
host_that_has_moved_is_found(void **state)
{
	struct fake_server *s = fake_server_start(answer, nullptr);
	struct results r = {.deadline_ms = 4UL * DEADLINE_MS};
	struct silence silence;
	struct outbound *out;
	char url[64];
	int i;

	name_url(s, "moving.test", url);
	for (i = 0; i < 2; i++) {
		out = open_outbound();
		if (i == 1)
			silence_begin(&silence, fake_server_url(s));
		begin(out, url, *state != nullptr, &r);
		while (r.ended < r.begun)
			outbound_wait(out, 1000);
		assert_int_equal(r.last, OUTBOUND_UNREACHABLE);
		names.is_moved = true;
		call_until_answered(out, url, *state != nullptr, &r);
		close_outbound(out);
	}
	silence_end(&silence);
	fake_server_stop(s);
}

/* Members often start before the network has all names. */
static void
name_that_was_not_found_is_looked_up_again(void **state)
{
	struct fake_server *s = fake_server_start(answer, nullptr);
	struct outbound *out = open_outbound();
	struct results r = {.deadline_ms = 60000};
	char url[64];
	int i;

	name_url(s, "new.test", url);
	for (i = 0; i < 3; i++) {
		begin(out, url, *state != nullptr, &r);
		while (r.ended < r.begun)
			outbound_wait(out, 1000);
		assert_int_equal(r.last, OUTBOUND_UNREACHABLE);
		assert_string_equal(r.why, "cannot resolve the host's name");
	}
	names.is_known = true;
	begin(out, url, *state != nullptr, &r);
	while (r.ended < r.begun)
		outbound_wait(out, 1000);
	assert_int_equal(r.last, OUTBOUND_OK);
	assert_int_equal(names.asked, 4);
	close_outbound(out);
	fake_server_stop(s);
}

static void
name_of_a_host_that_is_down_is_looked_up_now_and_then(void **state)
{
	struct outbound *out = open_outbound();
	struct results r = {.deadline_ms = DEADLINE_MS};
	char dead[64], url[64];

	(void)state;
	fake_dead_url(dead);
	snprintf(url, sizeof url, "http://known.test%s", strrchr(dead, ':'));
	begin_many(out, url, 1000, &r);
	assert_true(r.begun > 20);
	assert_true(names.asked > 1);
	assert_true(names.asked < 6);
	close_outbound(out);
}

static enum fake_action
refuse(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)user;
	(void)r;
	fake_reply(out, 503, "", "");
	return FAKE_REPLY_CLOSE;
}

/* Each refusal lets it be looked up again, and the next call needs another
 * connection. */
static void
known_address_is_used_while_the_name_server_is_dead(void **state)
{
	struct fake_server *s = fake_server_start(refuse, nullptr);
	struct outbound *out = open_outbound();
	struct results r = {.deadline_ms = 500};
	char url[64];
	unsigned i;

	name_url(s, "known.test", url);
	(void)state;
	for (i = 0; i < 20 || names.asked < 2; i++) {
		call_until_answered(out, url, true, &r);
		names.is_dead = true;
	}
	assert_int_equal(r.answered, i);
	assert_int_equal(names.asked, 2);
	close_outbound(out);
	fake_server_stop(s);
}

static void
call_once(struct outbound *out, const char *url, struct results *r)
{
	begin(out, url, false, r);
	while (r->ended < r->begun)
		outbound_wait(out, 1000);
}

/* Neither another lane nor another client needs the name server. */
static void
name_that_was_resolved_ahead_serves_the_whole_process(void **state)
{
	struct fake_server *s = fake_server_start(answer, nullptr);
	struct outbound *out = open_outbound(), *other;
	struct results r = {.deadline_ms = 60000};
	struct rk_error err;
	char url[64];

	(void)state;
	name_url(s, "known.test", url);
	outbound_resolve(out, url, false);
	await_lookups();
	names.is_dead = true;
	for (r.lane = 0; r.lane < 2; r.lane++)
		begin(out, url, r.lane == 0, &r);
	while (r.ended < r.begun)
		outbound_wait(out, 1000);
	assert_int_equal(outbound_open_client(&other, &err), RK_OK);
	call_once(other, url, &r);
	assert_int_equal(r.answered, 3);
	outbound_close(other);
	close_outbound(out);
	fake_server_stop(s);
}

static void
failed_lookup_leaves_the_last_address(void **state)
{
	struct fake_server *s = fake_server_start(answer, nullptr);
	struct outbound *out = open_outbound();
	struct results r = {.deadline_ms = 60000};
	char url[64];

	(void)state;
	name_url(s, "new.test", url);
	names.is_known = true;
	outbound_resolve(out, url, true);
	await_lookups();
	names.is_known = false;
	for (; names.asked < 2; poll(nullptr, 0, STEP_MS))
		outbound_resolve(out, url, true);
	await_lookups();
	call_once(out, url, &r);
	assert_int_equal(r.last, OUTBOUND_OK);
	close_outbound(out);
	fake_server_stop(s);
}

/* The server at the old address still answers, but not at the new one. */
static void
connection_to_an_abandoned_address_is_not_used(void **state)
{
	struct fake_server *s = fake_server_start(answer, nullptr);
	struct outbound *out = open_outbound();
	struct results r = {.deadline_ms = 60000};
	char url[64];

	name_url(s, "moving.test", url);
	names.is_moved = true;
	call_until_answered(out, url, *state != nullptr, &r);
	names.is_moved = false;
	for (; names.asked < 2; poll(nullptr, 0, STEP_MS))
		outbound_resolve(out, url, true);
	await_lookups();
	begin(out, url, *state != nullptr, &r);
	while (r.ended < r.begun)
		outbound_wait(out, 1000);
	assert_string_equal(r.why, "connection refused");
	assert_int_equal(fake_server_requests(s), 1);
	close_outbound(out);
	fake_server_stop(s);
}

/* The child has the parent's addresses, but not the thread of its lookup. */
static void
child_keeps_addresses_and_looks_up_by_itself(void **state)
{
	struct fake_server *s = fake_server_start(answer, nullptr);
	struct outbound *out = open_outbound();
	struct results r = {.deadline_ms = 60000};
	char known[64], other[64];
	struct rk_error err;
	int status;
	pid_t pid;

	(void)state;
	if (dlsym(RTLD_DEFAULT, "__tsan_init") != nullptr)
		goto end; /* It allows no threads in such a child. */
	name_url(s, "known.test", known);
	name_url(s, "other.test", other);
	call_once(out, known, &r);
	names.is_dead = true;
	outbound_resolve(out, other, false);
	pid = fork();
	if (pid == 0) {
		if (outbound_open_client(&out, &err))
			_exit(1);
		call_once(out, known, &r);
		names.is_dead = false;
		call_once(out, other, &r);
		_exit(r.answered != 3);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
end:
	close_outbound(out);
	fake_server_stop(s);
}

/* The silent address may only be far away. */
static void
refusal_at_one_address_does_not_end_the_wait_for_another(void **state)
{
	struct outbound *out = open_outbound();
	struct results r = {.deadline_ms = 1000};
	struct silence silence;
	char dead[64], url[64];

	(void)state;
	fake_dead_url(dead);
	silence_begin(&silence, dead);
	snprintf(url, sizeof url, "http://several.test%s", strrchr(dead, ':'));
	call_once(out, url, &r);
	assert_string_equal(r.why, "timed out while connecting");
	silence_end(&silence);
	r.deadline_ms = 60000;
	call_once(out, url, &r);
	assert_string_equal(r.why, "connection refused");
	close_outbound(out);
}

static void
dead_name_server_is_not_waited_for(void **state)
{
	struct fake_server *s = fake_server_start(refuse, nullptr);
	struct outbound *out = open_outbound();
	struct results r = {.deadline_ms = 60000};
	char url[64], local[64];

	(void)state;
	name_url(s, "known.test", url);
	name_url(s, "LocalHost", local);
	call_once(out, url, &r);
	names.is_dead = true;
	call_once(out, url, &r);
	call_once(out, local, &r);
	assert_int_equal(r.answered, 3);
	assert_int_equal(names.asked, 2);
	fake_server_stop(s);
	while (names.asked == 2) {
		call_once(out, url, &r);
		poll(nullptr, 0, STEP_MS);
	}
	call_once(out, url, &r);
	assert_string_equal(r.why, "connection refused");
	close_outbound(out);
}

static int
begin_direct(void **state)
{
	(void)state;
	names.is_direct = true;
	return 0;
}

/* These must come last, as the flag stays set. */
#define DIRECT(test)                                                           \
	{.name = #test "_directly",                                            \
	 .test_func = test,                                                    \
	 .setup_func = begin_direct}

#define TO_MEMBER(test)                                                        \
	{.name = #test "_to_a_member",                                         \
	 .test_func = test,                                                    \
	 .initial_state = (void *)"yes"}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(silent_name_server_holds_nobody_up),
		TO_MEMBER(silent_name_server_holds_nobody_up),
		TO_MEMBER(name_is_looked_up_once_for_all_who_ask_meanwhile),
		TO_MEMBER(name_found_after_the_deadline_serves_the_next),
		TO_MEMBER(
			calls_that_waited_for_a_name_do_not_wait_for_one_another),
		cmocka_unit_test(
			next_address_is_tried_when_nobody_listens_at_the_first),
		TO_MEMBER(
			next_address_is_tried_when_nobody_listens_at_the_first),
		cmocka_unit_test(
			next_address_is_tried_when_the_first_is_silent),
		TO_MEMBER(next_address_is_tried_when_the_first_is_silent),
		cmocka_unit_test(host_that_has_moved_is_found),
		TO_MEMBER(host_that_has_moved_is_found),
		cmocka_unit_test(name_that_was_not_found_is_looked_up_again),
		TO_MEMBER(name_that_was_not_found_is_looked_up_again),
		TO_MEMBER(
			name_of_a_host_that_is_down_is_looked_up_now_and_then),
		TO_MEMBER(known_address_is_used_while_the_name_server_is_dead),
		cmocka_unit_test(
			name_that_was_resolved_ahead_serves_the_whole_process),
		cmocka_unit_test(failed_lookup_leaves_the_last_address),
		cmocka_unit_test(
			connection_to_an_abandoned_address_is_not_used),
		TO_MEMBER(connection_to_an_abandoned_address_is_not_used),
		DIRECT(connection_to_an_abandoned_address_is_not_used),
		DIRECT(child_keeps_addresses_and_looks_up_by_itself),
		DIRECT(silent_name_server_holds_nobody_up),
		DIRECT(name_is_looked_up_once_for_all_who_ask_meanwhile),
		DIRECT(name_found_after_the_deadline_serves_the_next),
		DIRECT(calls_that_waited_for_a_name_do_not_wait_for_one_another),
		DIRECT(next_address_is_tried_when_nobody_listens_at_the_first),
		DIRECT(next_address_is_tried_when_the_first_is_silent),
		DIRECT(host_that_has_moved_is_found),
		DIRECT(name_that_was_not_found_is_looked_up_again),
		DIRECT(refusal_at_one_address_does_not_end_the_wait_for_another),
		DIRECT(dead_name_server_is_not_waited_for),
	};

	return unit_run("outbound_name", tests, LEN(tests));
}
