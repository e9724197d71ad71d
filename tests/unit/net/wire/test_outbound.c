/* test_outbound.c - HTTP out, against a small server. */

#include "unit.h"

#include <arpa/inet.h>
#include <poll.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "fake_server.h"
#include "net/wire/outbound_link.h"

/* What became of a call. */
struct result {
	unsigned done;
	enum outbound_outcome outcome;
	int status;
	struct bytes body;
	char why[128];
	char header[64];
	bool refuse_data;
};

static void
on_done(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	struct result *r = user;
	const char *header;

	r->done++;
	r->outcome = reply->outcome;
	r->status = reply->status;
	bytes_append(&r->body, reply->body.data, reply->body.len);
	if (reply->why != nullptr)
		snprintf(r->why, sizeof r->why, "%s", reply->why);
	header = outbound_reply_header(call, "raft-index");
	if (header != nullptr)
		snprintf(r->header, sizeof r->header, "%s", header);
}

static bool
on_data(void *user, struct outbound_call *call, struct slice piece)
{
	struct result *r = user;

	(void)call;
	bytes_append(&r->body, piece.data, piece.len);
	return !r->refuse_data;
}

/* A server, somebody who asks it, and what became of that. */
struct talk {
	struct fake_server *server; /* Null: none. */
	char url[64];
	bool is_peer;
	struct outbound *out;
	struct outbound_request q;
	struct result r;
};

/* The next request, as if none had been before. */
static void
renew(struct talk *t)
{
	bytes_close(&t->r.body);
	t->r = (struct result){};
	t->q = (struct outbound_request){.method = "GET",
					 .url = t->url,
					 .path = "/x",
					 .is_peer = t->is_peer,
					 .deadline_ms = 60000,
					 .max_reply_bytes = 1U << 20,
					 .user = &t->r,
					 .done = on_done};
}

static char of_a_client[] = "direct";

/* Most tests are run for calls to members and for the direct calls of a client,
 * too: `*state` is not null then. Nobody listens if `handle` is null. */
static void
begin(struct talk *t, void **state,
      enum fake_action (*handle)(void *user, const struct fake_request *r,
				 struct bytes *out))
{
	const bool is_direct = *state == of_a_client;
	struct rk_error err;

	*t = (struct talk){.is_peer = *state != nullptr && !is_direct};
	assert_int_equal(is_direct ? outbound_open_client(&t->out, &err)
				   : outbound_open(&t->out, &err),
			 RK_OK);
	fake_dead_url(t->url);
	if (handle != nullptr) {
		t->server = fake_server_start(handle, nullptr);
		snprintf(t->url, sizeof t->url, "%s",
			 fake_server_url(t->server));
	}
	renew(t);
}

static void
wait_for_it(struct talk *t)
{
	while (t->r.done == 0)
		outbound_wait(t->out, 1000);
	assert_int_equal(t->r.done, 1);
}

static void
ask(struct talk *t)
{
	outbound_start(t->out, &t->q);
	wait_for_it(t);
}

static void
end(struct talk *t)
{
	bytes_close(&t->r.body);
	outbound_close(t->out);
	if (t->server != nullptr)
		fake_server_stop(t->server);
}

/* Answers with what it was sent: head, then body. */
static enum fake_action
echo(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)user;
	bytes_printf(out,
		     "HTTP/1.1 200 OK\r\nRaft-Index: 7\r\n"
		     "Content-Length: %zu\r\n\r\n",
		     strlen(r->head) + r->body.len);
	bytes_append_text(out, r->head);
	bytes_append(out, r->body.data, r->body.len);
	return FAKE_REPLY;
}

static enum fake_action
cut(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)user;
	(void)r;
	(void)out;
	return FAKE_CUT;
}

static enum fake_action
hang(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)user;
	(void)r;
	(void)out;
	return FAKE_HANG;
}

static void
note_line(void *user, struct slice line)
{
	struct result *r = user;

	bytes_append(&r->body, line.data, line.len);
	bytes_append_char(&r->body, '|');
}

static void
head_of_the_reply_comes_line_by_line(void **state)
{
	static const char lines[] = "HTTP/1.1 200 OK\r\n|Raft-Index: 7\r\n|";
	struct talk t;

	begin(&t, state, echo);
	t.q.header = note_line;
	ask(&t);
	assert_int_equal(t.r.outcome, OUTBOUND_OK);
	assert_true(t.r.body.len > strlen(lines));
	assert_memory_equal(t.r.body.data, lines, strlen(lines));
	end(&t);
}

/* Answers with the body of the request, and then ends the head. */
static enum fake_action
head_as_asked(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)user;
	bytes_append(out, r->body.data, r->body.len);
	bytes_append_text(out, "Content-Length: 0\r\n\r\n");
	return FAKE_REPLY;
}

static void
headers_are_those_of_the_final_reply(void **state)
{
	static const char *const cases[][2] = {
		{"HTTP/1.1 200 OK\r\nRAFT-INDEX: \t7 \r\n", "7"},
		{"HTTP/1.1 200 OK\r\nRaft-Index-Of: 7\r\n", ""},
		{"HTTP/1.1 103 Early\r\nRaft-Index: 7\r\n\r\n"
		 "HTTP/1.1 200 OK\r\nRaft-Index: 8\r\n",
		 "8"},
		{"no HTTP\r\n", ""},
	};
	struct talk t;
	size_t i;

	begin(&t, state, head_as_asked);
	for (i = 0; i < LEN(cases); i++) {
		renew(&t);
		t.q.method = "POST";
		t.q.head = (struct slice){(const uint8_t *)cases[i][0],
					  strlen(cases[i][0])};
		ask(&t);
		assert_string_equal(t.r.header, cases[i][1]);
	}
	end(&t);
}

static void
reply_comes_with_status_headers_and_body(void **state)
{
	struct talk t;
	const char *headers[] = {"Raft-Cluster: 5c1e", nullptr};

	begin(&t, state, echo);
	t.q.headers = headers;
	outbound_start(t.out, &t.q);
	assert_int_equal(t.r.done, 0);
	wait_for_it(&t);
	assert_int_equal(t.r.outcome, OUTBOUND_OK);
	assert_int_equal(t.r.status, 200);
	assert_string_equal(t.r.header, "7");
	bytes_append_char(&t.r.body, '\0');
	assert_non_null(strstr((char *)t.r.body.data, "GET /x HTTP/1.1\r\n"));
	assert_non_null(
		strstr((char *)t.r.body.data, "Raft-Cluster: 5c1e\r\n"));
	assert_null(strstr((char *)t.r.body.data, "Content-Length"));
	end(&t);
}

static void
post_body_arrives(struct talk *t, size_t head_len, size_t rest_len)
{
	struct bytes head = {};
	struct bytes rest = {};
	struct payload *payload;
	size_t len = head_len + rest_len;

	memset(bytes_reserve(&head, head_len), 'h', head_len);
	memset(bytes_reserve(&rest, rest_len), 'r', rest_len);
	head.len = head_len;
	rest.len = rest_len;
	payload = payload_new_take(&rest);
	renew(t);
	t->q.method = "POST";
	t->q.head = (struct slice){head.data, head_len};
	t->q.payload = payload;
	t->q.max_reply_bytes = 8U << 20;
	outbound_start(t->out, &t->q);
	payload_unref(payload); /* The call has its own. */
	bytes_close(&head);     /* Copied. */
	wait_for_it(t);
	assert_int_equal(t->r.outcome, OUTBOUND_OK);
	assert_true(t->r.body.len > len);
	t->r.body.data[t->r.body.len - len - 1] = '\0';
	assert_null(strcasestr((char *)t->r.body.data, "Expect"));
	assert_null(strcasestr((char *)t->r.body.data, "Content-Type"));
	if (head_len > 0)
		assert_int_equal(t->r.body.data[t->r.body.len - len], 'h');
	if (rest_len > 0) {
		assert_int_equal(t->r.body.data[t->r.body.len - rest_len], 'r');
		assert_int_equal(t->r.body.data[t->r.body.len - 1], 'r');
	}
}

static void
body_of_any_size_is_head_then_payload(void **state)
{
	struct talk t;

	begin(&t, state, echo);
	post_body_arrives(&t, 0, 0);
	post_body_arrives(&t, 10, 0);
	post_body_arrives(&t, 10, 100);
	post_body_arrives(&t, 100, 2U << 20);
	post_body_arrives(&t, 2U << 20, 0);
	post_body_arrives(&t, 5, 5);
	assert_int_equal(fake_server_connections(t.server), 1);
	end(&t);
}

static void
fault_l11_lanes_keep_connections_of_their_own(void **state)
{
	struct talk t;
	unsigned i;

	begin(&t, state, echo);
	for (i = 0; i < 6; i++) {
		renew(&t);
		t.q.lane = i % 2;
		ask(&t);
	}
	assert_int_equal(fake_server_requests(t.server), 6);
	assert_int_equal(fake_server_connections(t.server), 2);
	end(&t);
}

static void
unreachable_when_nobody_listens(void **state)
{
	static const char *const urls[] = {"http://[::", "https://127.0.0.1:1"};
	struct talk t;
	size_t i;

	begin(&t, state, nullptr);
	ask(&t);
	assert_int_equal(t.r.outcome, OUTBOUND_UNREACHABLE);
	assert_string_equal(t.r.why, "connection refused");
	for (i = 0; i < LEN(urls); i++) {
		renew(&t);
		t.q.url = urls[i];
		ask(&t);
		assert_int_equal(t.r.outcome, OUTBOUND_UNREACHABLE);
	}
	end(&t);
}

static void
cut_when_the_server_closes_without_a_reply(void **state)
{
	struct talk t;

	begin(&t, state, cut);
	t.q.method = "POST";
	t.q.head = (struct slice){(const uint8_t *)"x", 1};
	ask(&t);
	assert_int_equal(t.r.outcome, OUTBOUND_CUT);
	assert_string_equal(t.r.why, "lost connection");
	end(&t);
}

static void
deadline_ends_a_call_that_hangs(void **state)
{
	struct talk t;

	begin(&t, state, hang);
	t.q.deadline_ms = 50;
	ask(&t);
	assert_int_equal(t.r.outcome, OUTBOUND_TIMEOUT);
	assert_string_equal(t.r.why, "no answer in time");
	end(&t);
}

static enum fake_action
move_and_hang(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)user;
	(void)out;
	fake_progress(r, 800);
	return FAKE_HANG;
}

/* On a busy machine the server may stall too early, but not each time. */
static void
transfer_stalls_only_after_its_last_byte(void **state)
{
	uint64_t began_ms, took_ms = 0;
	unsigned tries;
	struct talk t;

	for (tries = 0; tries < 10 && took_ms < 1000; tries++) {
		begin(&t, state, move_and_hang);
		t.q.stall_ms = 400;
		began_ms = clock_now_ms();
		ask(&t);
		took_ms = clock_now_ms() - began_ms;
		assert_int_not_equal(t.r.outcome, OUTBOUND_OK);
		end(&t);
	}
	assert_in_range(took_ms, 1000, 50000);
}

static void
cancel_ends_a_call_at_once(void **state)
{
	struct talk t;
	struct outbound_call *call;
	int wait_ms;

	begin(&t, state, hang);
	/* Before it is connected, and after. */
	for (wait_ms = 0; wait_ms <= 10; wait_ms += 10) {
		call = outbound_start(t.out, &t.q);
		outbound_wait(t.out, wait_ms);
		outbound_cancel(call);
		assert_int_equal(t.r.done, 1);
		assert_int_equal(t.r.outcome, OUTBOUND_CANCELLED);
		renew(&t);
	}
	outbound_start(t.out, &t.q);
	outbound_close(t.out); /* Cancels what is left. */
	assert_int_equal(t.r.done, 1);
	assert_int_equal(t.r.outcome, OUTBOUND_CANCELLED);
	fake_server_stop(t.server);
}

static void
reply_over_the_limit_is_cut_off(void **state)
{
	struct talk t;

	begin(&t, state, echo);
	t.q.max_reply_bytes = 10;
	ask(&t);
	assert_int_equal(t.r.outcome, OUTBOUND_CUT);
	assert_string_equal(t.r.why, "the reply is too long");
	end(&t);
}

static void
data_takes_the_body_in_pieces_and_may_stop_it(void **state)
{
	struct talk t;

	begin(&t, state, echo);
	t.q.data = on_data;
	t.q.max_reply_bytes = 0;
	ask(&t);
	assert_int_equal(t.r.outcome, OUTBOUND_OK);
	assert_true(t.r.body.len > 0);
	renew(&t);
	t.q.data = on_data;
	t.r.refuse_data = true;
	ask(&t);
	assert_int_equal(t.r.outcome, OUTBOUND_CANCELLED);
	end(&t);
}

/* The server closes after each reply, so that the kept connection is stale. */
static enum fake_action
reply_and_close(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)user;
	(void)r;
	fake_reply(out, 200, "", "ok");
	return FAKE_REPLY_CLOSE;
}

static void
stale_connection_is_replaced(void **state)
{
	struct talk t;
	unsigned i;

	begin(&t, state, reply_and_close);
	for (i = 0; i < 20; i++) {
		renew(&t);
		t.q.method = "POST";
		ask(&t);
		assert_int_equal(t.r.outcome, OUTBOUND_OK);
	}
	end(&t);
}

/* The first attempt, over the kept connection, may have been received. */
static void
cut_when_a_second_attempt_finds_nobody(void **state)
{
	struct talk t;

	begin(&t, state, echo);
	ask(&t);
	assert_int_equal(t.r.outcome, OUTBOUND_OK);
	fake_server_stop(t.server);
	t.server = nullptr;
	renew(&t);
	ask(&t);
	assert_int_equal(t.r.outcome, OUTBOUND_CUT);
	assert_string_equal(t.r.why, "connection refused");
	end(&t);
}

/* Each reply is cut off one byte later than the one before. */
static enum fake_action
answer_in_part(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)user;
	fake_reply(out, 200, "Raft-Index: 7\r\n", "body");
	if (r->number > out->len)
		return FAKE_REPLY;
	out->len = r->number - 1;
	return FAKE_REPLY_CLOSE;
}

static void
reply_cut_off_anywhere_is_none(void **state)
{
	struct talk t;
	unsigned i = 0;

	begin(&t, state, answer_in_part);
	do {
		renew(&t);
		ask(&t);
		i++;
	} while (t.r.outcome == OUTBOUND_CUT);
	assert_int_equal(t.r.outcome, OUTBOUND_OK);
	assert_int_equal(t.r.status, 200);
	assert_int_equal(i, sizeof "HTTP/1.1 200 X\r\nContent-Length: 4\r\n"
				   "Raft-Node: 1\r\nRaft-Index: 7\r\n\r\n"
				   "body");
	end(&t);
}

/* Read a little of what comes, refuse it and close. */
static void
refuse_early(int listen_fd)
{
	static const char refusal[] = "HTTP/1.1 403 X\r\nConnection: close\r\n"
				      "Content-Length: 2\r\n\r\nno";
	int fd = accept(listen_fd, nullptr, nullptr);
	char piece[1000];

	assert_true(fd >= 0);
	assert_true(read(fd, piece, sizeof piece) > 0);
	assert_int_equal(write(fd, refusal, sizeof refusal - 1),
			 sizeof refusal - 1);
	close(fd);
}

static void
refusal_is_heard_before_all_is_sent(void **state)
{
	struct sockaddr_in a = {.sin_family = AF_INET,
				.sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct bytes large = {};
	socklen_t len = sizeof a;
	struct talk t;
	int i;

	begin(&t, state, nullptr);
	assert_int_equal(bind(fd, (struct sockaddr *)&a, len), 0);
	assert_int_equal(getsockname(fd, (struct sockaddr *)&a, &len), 0);
	assert_int_equal(listen(fd, 1), 0);
	snprintf(t.url, sizeof t.url, "http://127.0.0.1:%u", ntohs(a.sin_port));
	memset(bytes_reserve(&large, 16U << 20), 'x', 16U << 20);
	large.len = 16U << 20;
	t.q.method = "POST";
	t.q.payload = payload_new_take(&large);
	outbound_start(t.out, &t.q);
	payload_unref(t.q.payload);
	for (i = 0; i < 20; i++)
		outbound_wait(t.out, 1); /* Until no more of it goes. */
	refuse_early(fd);
	wait_for_it(&t);
	assert_int_equal(t.r.outcome, OUTBOUND_OK);
	assert_int_equal(t.r.status, 403);
	end(&t);
	close(fd);
}

/* The connection is kept, and closed once the next request is on it. */
static enum fake_action
cut_every_second(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)user;
	if (r->number % 2 == 0)
		return FAKE_CUT;
	fake_reply(out, 200, "", "ok");
	return FAKE_REPLY;
}

/* Each call but the first meets a connection that is closed then. libcurl
 * allows a handle five of them in all its life. */
static void
request_that_may_be_repeated_is_sent_again(void **state)
{
	static const uint8_t body[100];
	struct talk t;
	unsigned i;

	begin(&t, state, cut_every_second);
	for (i = 0; i < 20; i++) {
		renew(&t);
		t.q.method = "POST";
		t.q.head = (struct slice){body, sizeof body};
		ask(&t);
		assert_int_equal(t.r.outcome, OUTBOUND_OK);
	}
	assert_int_equal(fake_server_requests(t.server), 1 + 2 * 19);
	end(&t);
}

static void
request_is_sent_once_where_that_is_asked(void **state)
{
	static const size_t sizes[] = {1, 100, 100000, 3000000};
	uint8_t *body = mem_alloc(sizes[LEN(sizes) - 1], 1);
	struct talk t;
	size_t i;

	begin(&t, state, cut_every_second);
	for (i = 0; i <= 2 * LEN(sizes); i++) {
		renew(&t);
		t.q.method = "POST";
		t.q.head = (struct slice){body, sizes[i / 2 % LEN(sizes)]};
		t.q.once = true;
		ask(&t);
		assert_int_equal(t.r.outcome,
				 i % 2 == 0 ? OUTBOUND_OK : OUTBOUND_CUT);
		if (i % 2 == 1)
			assert_string_equal(t.r.why, "lost connection");
	}
	assert_int_equal(fake_server_requests(t.server), i);
	mem_free(body);
	end(&t);
}

static sem_t given_up; /* Calls that have ended at their deadline. */

/* The first request is answered at once, the others only when their callers
 * have given them up. */
static enum fake_action
answer_late(void *user, const struct fake_request *r, struct bytes *out)
{
	char number[16];

	(void)user;
	if (r->number > 1)
		sem_wait(&given_up);
	snprintf(number, sizeof number, "%u", r->number);
	fake_reply(out, 200, "", number);
	return FAKE_REPLY;
}

/* Otherwise a slow member would get a connection a heartbeat, which makes it
 * slower still. */
static void
late_replies_cost_no_connections(void **state)
{
	struct pollfd p = {.events = POLLIN};
	struct talk t;
	unsigned i;

	sem_init(&given_up, 0, 0);
	begin(&t, state, answer_late);
	ask(&t);
	assert_int_equal(t.r.outcome, OUTBOUND_OK);
	for (i = 0; i < 10; i++) {
		renew(&t);
		t.q.deadline_ms = 5;
		ask(&t);
		assert_int_equal(t.r.outcome, OUTBOUND_TIMEOUT);
		sem_post(&given_up);
		/* The reply, not a timer. */
		p.fd = outbound_fd(t.out);
		assert_int_equal(poll(&p, 1, 10000), 1);
		outbound_run(t.out);
	}
	assert_int_equal(fake_server_connections(t.server), 1);
	/* None of the late replies is taken for another. */
	sem_post(&given_up);
	renew(&t);
	ask(&t);
	assert_int_equal(t.r.outcome, OUTBOUND_OK);
	assert_int_equal(t.r.body.len, 2);
	assert_memory_equal(t.r.body.data, "12", 2);
	end(&t);
	sem_destroy(&given_up);
}

static void
environment_does_not_choose_a_proxy(void **state)
{
	struct talk t;

	begin(&t, state, echo);
	setenv("http_proxy", "http://127.0.0.1:1", 1);
	ask(&t);
	unsetenv("http_proxy");
	assert_int_equal(t.r.outcome, OUTBOUND_OK);
	end(&t);
}

/* Replies as gateways send them. A server closes after each. */
static const struct {
	const char *text;
	int status; /* 0: OUTBOUND_CUT. */
	const char *body;
} forms[] = {
#define HEAD    "HTTP/1.1 200 OK\r\nRaft-Index: 7\r\n"
#define CHUNKED HEAD "Transfer-Encoding: chunked\r\n\r\n"
	{CHUNKED "2\r\nab\r\nA;x=y\r\n0123456789\r\n0\r\nA: b\r\n\r\n", 200,
	 "ab0123456789"},
	{HEAD "\r\nuntil the end", 200, "until the end"},
	{"HTTP/1.0 502\nraft-index:\t7 \ncontent-length:2\n\nno", 502, "no"},
	{"HTTP/1.1 103 Early Hints\r\nRaft-Index: 1\r\n\r\n" HEAD
	 "Content-Length: 0\r\n\r\n",
	 200, ""},
	{"HTTP/1.1 204 No Content\r\nRaft-Index: 7\r\n\r\n", 204, ""},
	{HEAD "Content-Length: 2\r\n\r\nabcd", 200, "ab"},
	{HEAD "Content-Length: 5\r\n\r\nabcd", 0, nullptr},
	{HEAD "Content-Length: -1\r\n\r\n", 0, nullptr},
	{CHUNKED "2\r\nab\r\n", 0, nullptr},
	{CHUNKED "x\r\nab\r\n0\r\n\r\n", 0, nullptr},
	{CHUNKED "10000000000000002\r\nab\r\n0\r\n\r\n", 0, nullptr},
	{"SSH-2.0-OpenSSH\r\n", 0, nullptr},
	{"\x15\x03\x03", 0, nullptr},
};

static enum fake_action
answer_in_form(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)user;
	bytes_append_text(out, forms[r->number - 1].text);
	return FAKE_REPLY_CLOSE;
}

static void
reply_may_have_any_form_of_http(void **state)
{
	struct talk t;
	size_t i;

	begin(&t, state, answer_in_form);
	for (i = 0; i < LEN(forms); i++) {
		renew(&t);
		t.q.lane = (unsigned)i; /* For a new connection. */
		ask(&t);
		assert_int_equal(t.r.status, forms[i].status);
		assert_int_equal(t.r.outcome, forms[i].status != 0
						      ? OUTBOUND_OK
						      : OUTBOUND_CUT);
		if (forms[i].status == 0)
			continue;
		assert_string_equal(t.r.header, "7");
		bytes_append_char(&t.r.body, '\0');
		assert_string_equal((char *)t.r.body.data, forms[i].body);
	}
	end(&t);
}

/* The server has closed the kept connection while the client was idle. */
static void
closed_connection_leaves_no_doubt(void **state)
{
	struct talk t;

	begin(&t, state, echo);
	ask(&t);
	fake_server_stop(t.server);
	t.server = nullptr;
	poll(&(struct pollfd){.fd = outbound_fd(t.out), .events = POLLIN}, 1,
	     -1);
	renew(&t);
	t.q.once = true;
	outbound_start(t.out, &t.q);
	outbound_links_run(t.out); /* Before the event is handled. */
	wait_for_it(&t);
	assert_int_equal(t.r.outcome, OUTBOUND_UNREACHABLE);
	end(&t);
}

#define DIRECT(test)                                                           \
	{.name = #test "_directly",                                            \
	 .test_func = test,                                                    \
	 .initial_state = of_a_client}

#define TO_MEMBER(test)                                                        \
	{.name = #test "_to_a_member",                                         \
	 .test_func = test,                                                    \
	 .initial_state = (void *)"yes"}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(transfer_stalls_only_after_its_last_byte),
		cmocka_unit_test(reply_comes_with_status_headers_and_body),
		DIRECT(reply_comes_with_status_headers_and_body),
		cmocka_unit_test(headers_are_those_of_the_final_reply),
		DIRECT(headers_are_those_of_the_final_reply),
		cmocka_unit_test(head_of_the_reply_comes_line_by_line),
		TO_MEMBER(head_of_the_reply_comes_line_by_line),
		cmocka_unit_test(body_of_any_size_is_head_then_payload),
		DIRECT(body_of_any_size_is_head_then_payload),
		TO_MEMBER(body_of_any_size_is_head_then_payload),
		cmocka_unit_test(fault_l11_lanes_keep_connections_of_their_own),
		DIRECT(fault_l11_lanes_keep_connections_of_their_own),
		TO_MEMBER(fault_l11_lanes_keep_connections_of_their_own),
		cmocka_unit_test(unreachable_when_nobody_listens),
		DIRECT(unreachable_when_nobody_listens),
		TO_MEMBER(unreachable_when_nobody_listens),
		cmocka_unit_test(cut_when_the_server_closes_without_a_reply),
		DIRECT(cut_when_the_server_closes_without_a_reply),
		TO_MEMBER(cut_when_the_server_closes_without_a_reply),
		cmocka_unit_test(deadline_ends_a_call_that_hangs),
		DIRECT(deadline_ends_a_call_that_hangs),
		TO_MEMBER(deadline_ends_a_call_that_hangs),
		cmocka_unit_test(cancel_ends_a_call_at_once),
		DIRECT(cancel_ends_a_call_at_once),
		TO_MEMBER(cancel_ends_a_call_at_once),
		cmocka_unit_test(reply_over_the_limit_is_cut_off),
		DIRECT(reply_over_the_limit_is_cut_off),
		TO_MEMBER(reply_over_the_limit_is_cut_off),
		cmocka_unit_test(data_takes_the_body_in_pieces_and_may_stop_it),
		DIRECT(data_takes_the_body_in_pieces_and_may_stop_it),
		cmocka_unit_test(stale_connection_is_replaced),
		DIRECT(stale_connection_is_replaced),
		TO_MEMBER(stale_connection_is_replaced),
		TO_MEMBER(cut_when_a_second_attempt_finds_nobody),
		TO_MEMBER(reply_cut_off_anywhere_is_none),
		cmocka_unit_test(refusal_is_heard_before_all_is_sent),
		DIRECT(refusal_is_heard_before_all_is_sent),
		TO_MEMBER(refusal_is_heard_before_all_is_sent),
		cmocka_unit_test(request_that_may_be_repeated_is_sent_again),
		DIRECT(request_that_may_be_repeated_is_sent_again),
		TO_MEMBER(request_that_may_be_repeated_is_sent_again),
		cmocka_unit_test(request_is_sent_once_where_that_is_asked),
		DIRECT(request_is_sent_once_where_that_is_asked),
		TO_MEMBER(request_is_sent_once_where_that_is_asked),
		TO_MEMBER(late_replies_cost_no_connections),
		cmocka_unit_test(reply_may_have_any_form_of_http),
		DIRECT(reply_may_have_any_form_of_http),
		DIRECT(reply_cut_off_anywhere_is_none),
		DIRECT(closed_connection_leaves_no_doubt),
		cmocka_unit_test(environment_does_not_choose_a_proxy),
		TO_MEMBER(environment_does_not_choose_a_proxy),
	};

	return unit_run("outbound", tests, LEN(tests));
}
