/* test_query.c - questions to a machine of the user's own, beside the log.
 *
 * A real node, which the test lets run pass by pass, and a machine that works
 * only as far as the test lets it. */

#include "unit.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "http.h"
#include "member/api/api.h"
#include "member/server/server.h"
#include "raftkit_machine.h"
#include "sample.h"

#define PATIENCE_MS 20000
#define PLACES      8

/* Longer than the member takes to see that a client has left. */
#define LEFT_MS 1500

/* Its state is the last entry. */
struct machine {
	pthread_mutex_t lock; /* For all below. */
	pthread_cond_t change;
	char last[64];
	bool holds_entries;
	bool fails;      /* At the next entry, once. */
	unsigned held;   /* Questions "hold" that are under way... */
	unsigned let_go; /* ...and how many may end. */
	bool is_over;
};

struct fixture {
	char *dir;
	struct machine m;
	struct rk_machine machine;
	struct http http;
	struct http_client clients[PLACES + 2];
	struct node *node;
	int event_fd;
};

/* ---- the machine ---- */

static enum rk_code
begin(void *user, struct rk_error *err)
{
	struct machine *m = user;

	(void)err;
	pthread_mutex_lock(&m->lock);
	snprintf(m->last, sizeof m->last, "nothing");
	pthread_mutex_unlock(&m->lock);
	return RK_OK;
}

static enum rk_code
apply(void *user, const struct rk_entry *entries, size_t count,
      struct rk_replies *replies, struct rk_error *err)
{
	struct machine *m = user;
	enum rk_code rc = RK_OK;
	size_t i;

	pthread_mutex_lock(&m->lock);
	while (m->holds_entries && !m->is_over)
		pthread_cond_wait(&m->change, &m->lock);
	if (m->fails) {
		m->fails = false;
		err->code = rc = RK_FAILED;
		snprintf(err->text, sizeof err->text, "it fails once");
	}
	for (i = 0; i < count && !rc; i++) {
		snprintf(m->last, sizeof m->last, "%.*s", (int)entries[i].len,
			 (const char *)entries[i].data);
		rk_reply(replies, "", 0);
	}
	pthread_mutex_unlock(&m->lock);
	return rc;
}

static void
hold(struct machine *m)
{
	m->held++;
	while (!m->let_go && !m->is_over)
		pthread_cond_wait(&m->change, &m->lock);
	m->held--;
	if (m->let_go)
		m->let_go--;
}

static void
reply_large(struct rk_replies *reply, size_t len)
{
	char *data = mem_alloc(len, 1);

	rk_reply(reply, data, len);
	mem_free(data);
}

/* The answer is the question and the state, unless it is one of these. */
static enum rk_code
query(void *user, const void *question, size_t len, struct rk_replies *reply,
      struct rk_error *err)
{
	struct machine *m = user;
	struct bytes out = {};
	const char *text = question;

	if (len == 5 && memcmp(text, "wrong", 5) == 0) {
		snprintf(err->text, sizeof err->text, "no such table");
		return err->code = RK_USAGE;
	}
	if (len == 4 && memcmp(text, "fail", 4) == 0) {
		snprintf(err->text, sizeof err->text, "it is broken");
		return err->code = RK_FAILED;
	}
	if (len == 4 && memcmp(text, "none", 4) == 0)
		return RK_OK;
	if (len == 4 && memcmp(text, "most", 4) == 0) {
		reply_large(reply, LIMIT_ANSWER_BYTES);
		return RK_OK;
	}
	if (len == 4 && memcmp(text, "more", 4) == 0) {
		reply_large(reply, LIMIT_ANSWER_BYTES + 1);
		return RK_OK;
	}
	pthread_mutex_lock(&m->lock);
	if (len == 4 && memcmp(text, "hold", 4) == 0)
		hold(m);
	bytes_printf(&out, "%zu ", len);
	bytes_append(&out, text, len < 64 ? len : 64);
	bytes_printf(&out, " %s.", m->last);
	pthread_mutex_unlock(&m->lock);
	rk_reply(reply, out.data, out.len);
	bytes_close(&out);
	return RK_OK;
}

static void
stop(void *user)
{
	struct machine *m = user;

	pthread_mutex_lock(&m->lock);
	m->is_over = true;
	pthread_cond_broadcast(&m->change);
	pthread_mutex_unlock(&m->lock);
}

static void
hold_entries(struct fixture *f, bool holds)
{
	pthread_mutex_lock(&f->m.lock);
	f->m.holds_entries = holds;
	pthread_cond_broadcast(&f->m.change);
	pthread_mutex_unlock(&f->m.lock);
}

static void
let_go(struct fixture *f, unsigned count)
{
	pthread_mutex_lock(&f->m.lock);
	f->m.let_go += count;
	pthread_cond_broadcast(&f->m.change);
	pthread_mutex_unlock(&f->m.lock);
}

static unsigned
count_held(struct fixture *f)
{
	unsigned held;

	pthread_mutex_lock(&f->m.lock);
	held = f->m.held;
	pthread_mutex_unlock(&f->m.lock);
	return held;
}

/* ---- the member ---- */

static void
pass(struct fixture *f, struct http_client *c)
{
	server_begin(f->node);
	server_collect(f->node);
	http_step(&f->http, c);
	server_end(f->node);
	if (f->node->ending.fatal.code)
		fail_msg("%s", f->node->ending.fatal.text);
}

static void
start(struct fixture *f, const struct rk_machine *machine)
{
	struct rk_member member = {
		.id = 1, .dir = f->dir, .cluster = "1=http://127.0.0.1:7401"};
	struct server_start how = {
		.member = &member, .machine = machine, .event_fd = f->event_fd};
	struct rk_error err = {.text = ""};
	size_t i;

	f->m.is_over = false;
	if (server_open(&how, &f->node, &err))
		fail_msg("%s", err.text);
	http_init(&f->http);
	f->http.settings.context = f->node;
	f->http.settings.handle = api_handle;
	f->http.settings.route = api_route;
	http_open(&f->http);
	f->node->in = f->http.in;
	for (i = 0; i < LEN(f->clients); i++)
		http_connect(&f->http, &f->clients[i]);
	while (!node_is_leader(f->node))
		pass(f, nullptr);
}

static void
end(struct fixture *f)
{
	size_t i;

	server_close(f->node);
	for (i = 0; i < LEN(f->clients); i++)
		http_hang_up(&f->clients[i]);
}

static int
setup(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);

	f->dir = sample_dir();
	f->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	pthread_mutex_init(&f->m.lock, nullptr);
	pthread_cond_init(&f->m.change, nullptr);
	f->machine = (struct rk_machine){.user = &f->m,
					 .begin = begin,
					 .apply = apply,
					 .query = query,
					 .stop = stop};
	start(f, &f->machine);
	*state = f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	end(f);
	pthread_cond_destroy(&f->m.change);
	pthread_mutex_destroy(&f->m.lock);
	close(f->event_fd);
	sample_dir_remove(f->dir);
	mem_free(f);
	return 0;
}

/* ---- its clients ---- */

/* `what` is a method, a URL, and perhaps headers, each behind a newline. */
static void
say(struct fixture *f, size_t i, const char *what, struct slice body)
{
	struct bytes text = {};
	size_t len = strcspn(what, "\n");

	f->clients[i].got.len = 0;
	bytes_printf(&text, "%.*s HTTP/1.1\r\n" HTTP_HOST, (int)len, what);
	if (what[len])
		bytes_printf(&text, "%s\r\n", what + len + 1);
	bytes_printf(&text, "Content-Length: %zu\r\n\r\n", body.len);
	bytes_append(&text, body.data, body.len);
	http_send(&f->clients[i], text.data, text.len);
	bytes_close(&text);
}

/* The status of the reply, which has come as a whole if it is short. */
static int
hear(struct fixture *f, size_t i)
{
	uint64_t until_ms = clock_now_ms() + PATIENCE_MS;

	while (!f->clients[i].got.len) {
		assert_true(clock_now_ms() < until_ms);
		pass(f, &f->clients[i]);
	}
	return http_status(&f->clients[i]);
}

static int
ask(struct fixture *f, size_t i, const char *what)
{
	say(f, i, what, (struct slice){});
	return hear(f, i);
}

static int
post(struct fixture *f, size_t i, const char *what, const char *body)
{
	say(f, i, what, (struct slice){(const uint8_t *)body, strlen(body)});
	return hear(f, i);
}

static void
assert_said(const struct fixture *f, size_t i, const char *text)
{
	if (!http_count(&f->clients[i], text))
		fail_msg("no \"%s\" in:\n%s", text, http_text(&f->clients[i]));
}

static void
wait_for_held(struct fixture *f, unsigned count)
{
	uint64_t until_ms = clock_now_ms() + PATIENCE_MS;

	while (count_held(f) != count) {
		assert_true(clock_now_ms() < until_ms);
		pass(f, nullptr);
	}
}

static void
run_for(struct fixture *f, uint64_t ms)
{
	uint64_t until_ms = clock_now_ms() + ms;

	while (clock_now_ms() < until_ms)
		pass(f, nullptr);
}

/* Have as many clients ask as there are places; the machine holds them. */
static void
fill_places(struct fixture *f)
{
	size_t i;

	for (i = 0; i < PLACES; i++)
		say(f, i, "GET /v1/query?q=hold", (struct slice){});
	wait_for_held(f, PLACES);
}

/* ---- questions and answers ---- */

static void
answer_knows_of_all_that_was_acknowledged(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(post(f, 0, "POST /v1/log", "one"), 200);
	assert_int_equal(ask(f, 1, "GET /v1/query?q=a%20b%0a%ff"), 200);
	assert_said(f, 1, "\r\n\r\n5 a b\n\xff one.");
	assert_said(f, 1, "Content-Type: application/octet-stream\r\n");
	assert_said(f, 1, "Raft-Level: linearizable\r\n");
	assert_said(f, 1, "Raft-Stale-Ms: 0\r\n");
	assert_said(f, 1, "Raft-Index: 2\r\n");
	assert_int_equal(ask(f, 1, "GET /v1/query?q=&level=leader"), 200);
	assert_said(f, 1, "\r\n\r\n0  one.");
	assert_said(f, 1, "Raft-Level: leader\r\n");
}

static void
question_may_be_a_body_of_any_bytes(void **state)
{
	struct bytes most = {};
	struct fixture *f = *state;

	say(f, 0, "POST /v1/query",
	    (struct slice){(const uint8_t *)"a\0b\n", 4});
	assert_int_equal(hear(f, 0), 200);
	assert_non_null(memmem(f->clients[0].got.data, f->clients[0].got.len,
			       "\r\n\r\n4 a\0b\n ", 11));
	bytes_reserve(&most, LIMIT_QUESTION_BYTES + 1);
	memset(most.data, 'x', LIMIT_QUESTION_BYTES + 1);
	say(f, 0, "POST /v1/query",
	    (struct slice){most.data, LIMIT_QUESTION_BYTES + 1});
	assert_int_equal(hear(f, 0), 413);
	bytes_close(&most);
	assert_int_equal(post(f, 1, "POST /v1/query?q=a", "b"), 400);
	assert_int_equal(ask(f, 1, "GET /v1/query"), 400);
	assert_int_equal(ask(f, 1, "GET /v1/query?q=a&level=new"), 400);
	assert_int_equal(ask(f, 1, "DELETE /v1/query"), 405);
}

static void
error_of_the_machine_is_told(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(ask(f, 0, "GET /v1/query?q=wrong"), 400);
	assert_said(f, 0, "no such table");
	assert_int_equal(ask(f, 0, "GET /v1/query?q=fail"), 500);
	assert_said(f, 0, "it is broken");
	assert_int_equal(ask(f, 0, "GET /v1/query?q=none"), 500);
	assert_said(f, 0, "0 answers");
	assert_int_equal(ask(f, 0, "GET /v1/query?q=more"), 413);
	assert_said(f, 0, "8388609 bytes; at most 8388608");
	assert_int_equal(ask(f, 0, "GET /v1/query?q=most"), 200);
}

static void
member_without_such_a_machine_says_how_to_start_it(void **state)
{
	struct fixture *f = *state;
	struct rk_machine mute = f->machine;

	mute.query = nullptr;
	end(f);
	start(f, &mute);
	assert_int_equal(ask(f, 0, "GET /v1/query?q=a"), 404);
	assert_said(f, 0, "takes no questions");
	assert_said(f, 0, "--query=COMMAND");
	end(f);
	start(f, nullptr);
	assert_int_equal(ask(f, 0, "GET /v1/query?q=a"), 404);
	assert_said(f, 0, "no machine");
}

static void
who_may_read_may_ask(void **state)
{
	(void)state;
	assert_int_equal(api_route(nullptr, INBOUND_GET, "/v1/query").scope,
			 SCOPE_READ);
	assert_int_equal(api_route(nullptr, INBOUND_POST, "/v1/query").scope,
			 SCOPE_READ);
}

/* ---- a slow machine ---- */

static void
question_waits_until_the_machine_has_done_all_entries(void **state)
{
	static const char impatient[] = "GET /v1/query?q=a\nRaft-Wait-Ms: 100";
	struct fixture *f = *state;

	assert_int_equal(post(f, 0, "POST /v1/log", "one"), 200);
	hold_entries(f, true);
	say(f, 0, "POST /v1/log", (struct slice){(const uint8_t *)"two", 3});
	while (machine_applied(f->node->machine) < 3)
		pass(f, nullptr);
	assert_int_equal(ask(f, 1, impatient), 503);
	assert_said(f, 1, "the machine has not done all entries yet");
	assert_int_equal(ask(f, 1, "GET /v1/query?q=a&level=stale"), 200);
	assert_said(f, 1, "\r\n\r\n1 a one.");
	assert_said(f, 1, "Raft-Level: stale\r\n");
	assert_int_equal(http_count(&f->clients[1], "Raft-Stale-Ms: 0\r\n"), 0);
	assert_said(f, 1, "Raft-Index: 2\r\n");
	say(f, 1, "GET /v1/query?q=a", (struct slice){});
	run_for(f, 50);
	hold_entries(f, false);
	assert_int_equal(hear(f, 1), 200);
	assert_said(f, 1, "\r\n\r\n1 a two.");
	assert_int_equal(hear(f, 0), 200);
}

static void
slow_questions_delay_nothing_but_further_ones(void **state)
{
	struct fixture *f = *state;

	fill_places(f);
	say(f, PLACES, "GET /v1/query?q=a", (struct slice){});
	assert_int_equal(post(f, PLACES + 1, "POST /v1/log", "one"), 200);
	assert_int_equal(ask(f, PLACES + 1, "GET /v1/log"), 200);
	run_for(f, LEFT_MS);
	pass(f, &f->clients[PLACES]);
	assert_int_equal(f->clients[PLACES].got.len, 0);
	let_go(f, 1);
	assert_int_equal(hear(f, PLACES), 200);
	assert_said(f, PLACES, "\r\n\r\n1 a one.");
	let_go(f, PLACES - 1);
	wait_for_held(f, 0);
}

static void
client_that_leaves_makes_its_place_free(void **state)
{
	struct fixture *f = *state;
	size_t i;

	fill_places(f);
	for (i = 0; i < PLACES; i++)
		http_hang_up(&f->clients[i]);
	assert_int_equal(ask(f, PLACES, "GET /v1/query?q=a"), 200);
	assert_int_equal(count_held(f), PLACES);
	let_go(f, PLACES);
	wait_for_held(f, 0);
	assert_int_equal(ask(f, PLACES, "GET /v1/query?q=a"), 200);
}

/* It might answer from a state that lacks what it had done before. */
static void
answer_is_void_if_the_machine_began_anew(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(post(f, 0, "POST /v1/log", "one"), 200);
	say(f, 0, "GET /v1/query?q=hold", (struct slice){});
	wait_for_held(f, 1);
	pthread_mutex_lock(&f->m.lock);
	f->m.fails = true;
	pthread_mutex_unlock(&f->m.lock);
	assert_int_equal(post(f, 1, "POST /v1/log", "two"), 200);
	let_go(f, 1);
	assert_int_equal(hear(f, 0), 503);
	assert_said(f, 0, "the machine began anew");
	assert_int_equal(ask(f, 0, "GET /v1/query?q=a"), 200);
	assert_said(f, 0, "\r\n\r\n1 a two.");
}

static void
member_ends_while_questions_are_under_way(void **state)
{
	struct fixture *f = *state;
	char text[64] = "";
	size_t i;

	fill_places(f);
	say(f, PLACES, "GET /v1/query?q=a", (struct slice){});
	run_for(f, 50);
	server_close(f->node);
	for (i = 0; i <= PLACES; i++) {
		assert_true(recv(f->clients[i].fd, text, sizeof text - 1, 0) >
			    0);
		assert_non_null(strstr(text, " 503 "));
		http_hang_up(&f->clients[i]);
	}
	http_hang_up(&f->clients[PLACES + 1]);
	start(f, &f->machine);
	assert_int_equal(ask(f, 0, "GET /v1/query?q=a"), 200);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(answer_knows_of_all_that_was_acknowledged),
		TEST(question_may_be_a_body_of_any_bytes),
		TEST(error_of_the_machine_is_told),
		TEST(member_without_such_a_machine_says_how_to_start_it),
		cmocka_unit_test(who_may_read_may_ask),
		TEST(question_waits_until_the_machine_has_done_all_entries),
		TEST(slow_questions_delay_nothing_but_further_ones),
		TEST(client_that_leaves_makes_its_place_free),
		TEST(answer_is_void_if_the_machine_began_anew),
		TEST(member_ends_while_questions_are_under_way),
	};

	return unit_run("query", tests, LEN(tests));
}
