/* test_append.c - what a member says to an append before it has caught up.
 *
 * A real node, alone, on a directory that was written as a member writes it.
 * The test lets it run pass by pass. */

#include "unit.h"

#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "http.h"
#include "member.h"
#include "member/api/api.h"
#include "member/node/node.h"
#include "member/server/server.h"
#include "sample.h"

#define PATIENCE_MS 10000

/* So many that some have been forgotten. */
#define SESSIONS (LIMIT_SESSIONS + LIMIT_EXPIRED_SESSIONS + 1)

#define AT_ONCE 1000

struct fixture {
	struct member m;
	struct http http;
	struct http_client client;
	struct node *node;
	int event_fd;
};

/* What a follower may have committed; this member has none. */
static rk_index offered;

rk_index __wrap_core_stored(const struct core *c);

rk_index
__wrap_core_stored(const struct core *)
{
	return offered;
}

/* A member that has entries of term 1 has seen that term. */
static void
note_term(struct member *m)
{
	struct log_op op = {.has_hard_state = true, .hard_state.term = 1};
	struct log_placement placement = {};
	struct rk_error err;

	assert_int_equal(log_write(m->log, &op, 1, &placement, &err), RK_OK);
	log_map_note(m->map, &placement);
	log_placement_close(&placement);
}

/* Entries of SESSIONS sessions, which a snapshot covers, and behind it the
 * first one of session `s`. */
static void
write_directory(struct member *m)
{
	struct bytes lines = {};
	char session[24];
	rk_index i;

	member_init(m);
	note_term(m);
	for (i = 1; i <= SESSIONS; i++) {
		snprintf(session, sizeof session, "many-%llu",
			 (unsigned long long)i);
		sample_line(&lines, i, session, 1, "x");
		if (i % AT_ONCE != 0 && i < SESSIONS)
			continue;
		member_append(m, &lines, i - m->last, i);
		lines.len = 0;
	}
	member_apply(m, SESSIONS);
	member_snapshot(m, 1);
	sample_line(&lines, SESSIONS + 1, "s", 1, "one");
	member_append(m, &lines, 1, SESSIONS);
	bytes_close(&lines);
	member_close_files(m);
}

static int
setup(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);
	struct rk_member member = {.id = 1, .join = "http://127.0.0.1:7401"};
	struct server_start start = {.member = &member};
	struct rk_error err = {.text = ""};

	offered = 0;
	write_directory(&f->m);
	f->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	member.dir = f->m.dir;
	start.event_fd = f->event_fd;
	if (server_open(&start, &f->node, &err))
		fail_msg("%s", err.text);
	http_init(&f->http);
	f->http.settings.context = f->node;
	f->http.settings.handle = api_handle;
	f->http.settings.route = api_route;
	http_open(&f->http);
	f->node->in = f->http.in;
	http_connect(&f->http, &f->client);
	*state = f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	http_hang_up(&f->client);
	server_close(f->node);
	close(f->event_fd);
	member_close(&f->m);
	mem_free(f);
	return 0;
}

static void
pass(struct fixture *f)
{
	server_begin(f->node);
	server_collect(f->node);
	http_step(&f->http, &f->client);
	server_end(f->node);
	assert_int_equal(f->node->ending.fatal.code, RK_OK);
}

/* Send entry `seq` of session `s`, and let it be taken in, but nothing else
 * happen meanwhile. */
static void
ask(struct fixture *f, unsigned seq)
{
	uint64_t before = inbound_counts(f->http.in).requests;
	char text[128];

	snprintf(text, sizeof text,
		 "POST /v1/log HTTP/1.1\r\nHost: localhost\r\n"
		 "Idempotency-Key: s/%u\r\nContent-Length: 3\r\n\r\none",
		 seq);
	http_say(&f->client, text);
	while (inbound_counts(f->http.in).requests == before)
		http_step(&f->http, &f->client);
}

static int
reply(struct fixture *f)
{
	uint64_t end_ms = clock_now_ms() + PATIENCE_MS;

	while (http_status(&f->client) == 0 && clock_now_ms() < end_ms)
		pass(f);
	return http_status(&f->client);
}

static void
new_leader_calls_no_session_expired_that_it_has_yet_to_apply(void **state)
{
	struct fixture *f = *state;

	while (!node_is_leader(f->node))
		pass(f);
	assert_int_equal(machine_applied(f->node->machine), SESSIONS);
	ask(f, 2);
	assert_int_equal(reply(f), 200);
}

static void
leader_calls_a_session_expired_that_it_does_not_know(void **state)
{
	struct fixture *f = *state;

	while (machine_applied(f->node->machine) < SESSIONS + 2)
		pass(f);
	http_say(&f->client, "POST /v1/log HTTP/1.1\r\nHost: localhost\r\n"
			     "Idempotency-Key: other/2\r\n"
			     "Content-Length: 3\r\n\r\ntwo");
	assert_int_equal(reply(f), 410);
	/* And without an entry that says so. */
	assert_int_equal(core_last(f->node->core).index, SESSIONS + 2);
}

/* A follower may have acknowledged the session's first entry. So the machine
 * must decide, when it has applied that one. */
static void
leader_calls_no_session_expired_before_it_has_applied_its_offers(void **state)
{
	struct fixture *f = *state;

	while (machine_applied(f->node->machine) < SESSIONS + 2)
		pass(f);
	offered = SESSIONS + 3;
	http_say(&f->client, "POST /v1/log HTTP/1.1\r\nHost: localhost\r\n"
			     "Idempotency-Key: other/2\r\n"
			     "Content-Length: 3\r\n\r\ntwo");
	assert_int_equal(reply(f), 410);
	assert_int_equal(core_last(f->node->core).index, SESSIONS + 3);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(new_leader_calls_no_session_expired_that_it_has_yet_to_apply),
		TEST(leader_calls_a_session_expired_that_it_does_not_know),
		TEST(leader_calls_no_session_expired_before_it_has_applied_its_offers),
	};

	return unit_run("append", tests, LEN(tests));
}
