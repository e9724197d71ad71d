/* test_inbound_tls.c - encrypted requests, from our client to our server. */

#include "unit.h"

#include <string.h>
#include <sys/socket.h>

#include "base/file.h"
#include "base/mem.h"
#include "raftkit_tls.h"
#include "talk.h"

#define LARGE_BYTES (3U << 20)

static void
each_may_do_what_its_certificate_says(void **state)
{
	static const struct {
		const char *name;
		int read, append, admin, member;
	} all[] = {
		{"", 200, 200, 200, 200},
		{"member-2", 200, 200, 200, 200},
		{"alice", 200, 200, 403, 403},
		{"bob", 200, 403, 403, 403},
	};
	struct talk t;
	size_t i;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	for (i = 0; i < LEN(all); i++) {
		talk_be(&t, all[i].name);
		assert_int_equal(talk_ask(&t, "/open"), 200);
		assert_int_equal(talk_ask(&t, "/read"), all[i].read);
		assert_int_equal(talk_ask(&t, "/append"), all[i].append);
		assert_int_equal(talk_ask(&t, "/admin"), all[i].admin);
		assert_int_equal(talk_ask(&t, "/member"), all[i].member);
	}
	assert_true(
		talk_says(&t, "bob has the scope read, and this needs member"));
	talk_end(&t);
}

static void
strangers_are_told_why(void **state)
{
	struct tls_files files, ours;
	struct talk t;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	/* The client does not trust the server. */
	talk_be(&t, "other");
	assert_int_equal(talk_ask(&t, "/read"), 0);
	assert_int_equal(t.reply.outcome, OUTBOUND_DISTRUSTED);
	assert_string_equal(t.why, "its certificate is of another authority");
	/* The server does not trust the client. */
	talk_be(&t, "other");
	files = certs_files(&t.certs, "other");
	ours = certs_files(&t.certs, "");
	mem_free(files.authority);
	files.authority = mem_strdup(ours.authority);
	trust_files_free(&ours);
	outbound_use_tls(t.out, &files, false);
	assert_int_equal(talk_ask(&t, "/open"), 200);
	assert_int_equal(talk_ask(&t, "/read"), 403);
	assert_true(talk_says(&t, "the certificate is of another authority"));
	talk_be(&t, nullptr);
	assert_int_equal(talk_ask(&t, "/open"), 403);
	assert_true(talk_says(&t, "only encrypted requests are answered here"));
	talk_end(&t);
}

static void
clear_text_is_for_neighbours_but_not_as_members(void **state)
{
	struct talk t;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_LOOPBACK);
	talk_be(&t, nullptr);
	assert_int_equal(talk_ask(&t, "/admin"), 200);
	assert_int_equal(talk_ask(&t, "/member"), 403);
	talk_end(&t);
	talk_begin(&t, CLEAR_TEXT_ALL);
	talk_be(&t, nullptr);
	assert_int_equal(talk_ask(&t, "/member"), 200);
	talk_end(&t);
}

static void
large_bodies_go_both_ways(void **state)
{
	struct bytes body = {};
	struct talk t;
	size_t i;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	talk_be(&t, "alice");
	for (i = 0; i < LARGE_BYTES; i++)
		bytes_append_char(&body, (char)(' ' + i % 91));
	for (i = 0; i < 3; i++) {
		assert_int_equal(
			talk_ask_with(&t, "/append",
				      (struct slice){body.data, body.len},
				      i == 1),
			200);
		assert_memory_equal(t.body.data, "POST /append ", 13);
		assert_memory_equal(t.body.data + 13, body.data, body.len);
	}
	bytes_close(&body);
	talk_end(&t);
}

static void
one_handshake_is_enough_for_many_requests(void **state)
{
	struct talk t;
	int i;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	talk_be(&t, "alice");
	for (i = 0; i < 50; i++)
		assert_int_equal(talk_ask(&t, "/read"), 200);
	assert_int_equal(inbound_counts(t.http.in).connections, 1);
	talk_end(&t);
}

static void
who_is_revoked_loses_a_kept_connection(void **state)
{
	struct trust *later;
	struct rk_error err;
	struct talk t;
	size_t count;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	talk_be(&t, "alice");
	assert_int_equal(talk_ask(&t, "/read"), 200);
	assert_int_equal(rk_cert_revoke(t.certs.dir, "alice", &count, &err),
			 RK_OK);
	assert_int_equal(talk_ask(&t, "/read"), 200);
	later = certs_trust(&t.certs, "");
	inbound_set_trust(t.http.in, later);
	trust_unref(later);
	assert_int_equal(talk_ask(&t, "/read"), 403);
	assert_true(talk_says(&t, "the certificate was revoked"));
	talk_be(&t, "bob");
	assert_int_equal(talk_ask(&t, "/read"), 200);
	talk_end(&t);
}

/* Requests that begin in clear text, before it is known that TLS is wanted.
 * One thread does both sides of all handshakes, and an emulator on a busy host
 * needs longer for that than a connection may take. Such calls are repeated,
 * unless the thread has had time to wait. */
static void
start_some(struct talk *t, bool is_peer)
{
	unsigned i;

	t->ended = t->good = t->late = t->steps = 0;
	for (i = 0; i < 5; i++)
		talk_start(t, "/member", (struct slice){nullptr, 0}, is_peer);
	while (t->ended < 5)
		talk_await(t);
	assert_int_equal(t->good + t->late, 5);
	if (t->late > 0)
		assert_in_range(t->steps, 1, 100);
	while (t->good < 5)
		assert_int_equal(talk_ask_with(t, "/member",
					       (struct slice){nullptr, 0},
					       is_peer),
				 200);
}

/* While a cluster moves to encryption, some of its members do not speak TLS
 * yet, and some speak nothing else. */
static void
who_may_speaks_clear_text_until_tls_is_wanted(void **state)
{
	struct tls_files files;
	struct talk t;
	int is_peer, is_safe;

	(void)state;
	for (is_peer = 0; is_peer < 2; is_peer++) {
		talk_begin(&t, CLEAR_TEXT_NONE);
		talk_be(&t, nullptr);
		files = certs_files(&t.certs, "member-2");
		outbound_use_tls(t.out, &files, true);
		start_some(&t, is_peer);
		for (is_safe = 1; is_safe >= 0; is_safe--) {
			assert_int_equal(
				talk_ask_with(&t, "/member",
					      (struct slice){nullptr, 0},
					      is_peer),
				200);
			if (!is_safe)
				break;
			http_close(&t.http);
			t.http.settings.clear_text = CLEAR_TEXT_ALL;
			talk_serve(&t, nullptr);
		}
		talk_be(&t, "member-2");
		assert_int_equal(talk_ask_with(&t, "/x",
					       (struct slice){nullptr, 0},
					       is_peer),
				 0);
		talk_end(&t);
	}
}

static void
revoked_server_is_refused(void **state)
{
	struct trust *trust;
	struct tls_files files;
	struct rk_error err;
	struct talk t;
	size_t count;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	assert_int_equal(rk_cert_revoke(t.certs.dir, "member 1", &count, &err),
			 RK_OK);
	talk_be(&t, nullptr);
	files = certs_files(&t.certs, "member-2");
	mem_free(files.revoked);
	files.revoked = file_path(t.certs.dir, "revoked.pem");
	assert_int_equal(trust_open(&files, &trust, &err), RK_OK);
	outbound_use_trust(t.out, trust);
	outbound_use_tls(t.out, &files, false);
	assert_int_equal(talk_ask(&t, "/read"), 0);
	assert_int_equal(t.reply.outcome, OUTBOUND_DISTRUSTED);
	assert_string_equal(t.why, "its certificate was revoked");
	talk_end(&t);
}

/* Certificates change while a member runs. */
static void
new_files_count_for_the_next_call(void **state)
{
	struct trust *trust;
	struct tls_files files;
	struct talk t;
	int is_peer;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	for (is_peer = 0; is_peer < 2; is_peer++) {
		talk_be(&t, "bob");
		assert_int_equal(talk_ask_with(&t, "/member",
					       (struct slice){nullptr, 0},
					       is_peer),
				 403);
		files = certs_files(&t.certs, "member-2");
		trust = certs_trust(&t.certs, "member-2");
		trust_hold(trust, &files);
		trust_unref(trust);
		outbound_renew_tls(t.out, &files);
		assert_int_equal(talk_ask_with(&t, "/member",
					       (struct slice){nullptr, 0},
					       is_peer),
				 200);
	}
	talk_end(&t);
}

/* Or each reload of the leader could start an election. */
static void
new_files_leave_a_member_no_moment_without_a_connection(void **state)
{
	const struct slice none = {nullptr, 0};
	struct tls_files files;
	struct talk t;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	talk_be(&t, "member-2");
	assert_int_equal(talk_ask_with(&t, "/member", none, true), 200);
	files = certs_files(&t.certs, "member-2");
	outbound_renew_tls(t.out, &files);
	assert_int_equal(talk_ask_with(&t, "/member", none, true), 200);
	assert_int_equal(inbound_counts(t.http.in).open, 2);
	talk_end(&t);
}

static void
request_that_nobody_can_read_gets_a_reason(void **state)
{
	char path[30000];
	struct talk t;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	talk_be(&t, "alice");
	memset(path, '/', sizeof path);
	path[sizeof path - 1] = '\0';
	assert_int_equal(talk_ask(&t, path), 414);
	assert_true(talk_says(&t, "\"status\":414"));
	talk_end(&t);
}

/* As talk_be(); "nobody" speaks TLS without a certificate. */
static void
be(struct talk *t, const char *name)
{
	struct tls_files files;

	if (name == nullptr || strcmp(name, "nobody") != 0) {
		talk_be(t, name);
		return;
	}
	talk_be(t, nullptr);
	files = certs_files(&t->certs, "");
	mem_free(files.cert);
	mem_free(files.key);
	files.cert = files.key = nullptr;
	outbound_use_tls(t->out, &files, false);
}

static void
client_without_a_certificate_is_asked_for_a_token(void **state)
{
	struct talk t;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_ALL);
	be(&t, "nobody");
	assert_int_equal(talk_ask(&t, "/open"), 200);
	assert_int_equal(talk_ask(&t, "/read"), 401);
	assert_true(talk_says(&t, "this needs a certificate or a token"));
	assert_int_equal(talk_ask(&t, "/admin"), 401);
	assert_int_equal(talk_ask(&t, "/member"), 403);
	talk_end(&t);
}

/* Answer 200 if the client may speak as the member that the URL ends with. */
static void
answer_if_it_speaks(struct http *h, struct inbound_request *r)
{
	rk_id member = (rk_id)(strchr(inbound_url(r), '?')[1] - '0');
	struct bytes body = {};

	(void)h;
	inbound_reply(r, inbound_speaks_for(r, member) ? 200 : 409, nullptr,
		      &body);
}

static void
member_speaks_only_for_itself(void **state)
{
	static const struct {
		const char *name; /* Null: in clear text. */
		int as_1, as_2;
	} all[] = {
		{"", 200, 409},      {"member-2", 409, 200},
		{"alice", 409, 409}, {"nobody", 409, 409},
		{nullptr, 200, 200},
	};
	struct talk t;
	size_t i;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_ALL);
	t.http.handle = answer_if_it_speaks;
	for (i = 0; i < LEN(all); i++) {
		be(&t, all[i].name);
		assert_int_equal(talk_ask(&t, "/open?1"), all[i].as_1);
		assert_int_equal(talk_ask(&t, "/open?2"), all[i].as_2);
	}
	talk_end(&t);
}

static void
revoked_client_gets_no_reply_that_was_waiting(void **state)
{
	struct trust *later;
	struct rk_error err;
	struct talk t;
	size_t count;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	t.http.holds = true;
	talk_be(&t, "alice");
	talk_start(&t, "/read", (struct slice){nullptr, 0}, false);
	while (t.http.handled == 0) {
		http_step(&t.http, nullptr);
		outbound_run(t.out);
	}
	assert_int_equal(rk_cert_revoke(t.certs.dir, "alice", &count, &err),
			 RK_OK);
	later = certs_trust(&t.certs, "");
	inbound_set_trust(t.http.in, later);
	trust_unref(later);
	http_answer(&t.http, 0);
	talk_await(&t);
	assert_int_equal(t.reply.outcome, OUTBOUND_CUT);
	talk_end(&t);
}

/* The scope of the path says nothing about who asks. */
static void
client_gets_no_place_of_a_member(void **state)
{
	struct http_client other;
	struct talk t;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_ALL);
	http_close(&t.http);
	t.http.settings.max_connections = 1;
	talk_serve(&t, certs_trust(&t.certs, ""));
	talk_be(&t, "bob");
	assert_int_equal(talk_ask(&t, "/v1/peer/"), 200);
	http_connect(&t.http, &other);
	http_say(&other, HTTP_GET("/read"));
	http_wait(&t.http, &other, "GET /read");
	http_hang_up(&other);
	talk_end(&t);
}

/* The server's answer to a hello is most of the cost of a handshake. */
static void
hello_of_a_client_that_has_left_gets_no_answer(void **state)
{
	struct tls_client *tls;
	struct http_client c;
	struct talk t;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	http_connect(&t.http, &c);
	tls = tls_client_new(c.fd);
	assert_int_equal(tls_client_send(tls, "x", 1), -1);
	assert_int_equal(shutdown(c.fd, SHUT_WR), 0);
	while (!c.is_closed)
		http_step(&t.http, &c);
	assert_int_equal(c.got.len, 0);
	tls_client_free(tls);
	http_hang_up(&c);
	talk_end(&t);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_may_do_what_its_certificate_says),
		cmocka_unit_test(client_gets_no_place_of_a_member),
		cmocka_unit_test(strangers_are_told_why),
		cmocka_unit_test(
			hello_of_a_client_that_has_left_gets_no_answer),
		cmocka_unit_test(
			clear_text_is_for_neighbours_but_not_as_members),
		cmocka_unit_test(large_bodies_go_both_ways),
		cmocka_unit_test(one_handshake_is_enough_for_many_requests),
		cmocka_unit_test(who_is_revoked_loses_a_kept_connection),
		cmocka_unit_test(who_may_speaks_clear_text_until_tls_is_wanted),
		cmocka_unit_test(revoked_server_is_refused),
		cmocka_unit_test(new_files_count_for_the_next_call),
		cmocka_unit_test(
			new_files_leave_a_member_no_moment_without_a_connection),
		cmocka_unit_test(request_that_nobody_can_read_gets_a_reason),
		cmocka_unit_test(
			client_without_a_certificate_is_asked_for_a_token),
		cmocka_unit_test(member_speaks_only_for_itself),
		cmocka_unit_test(revoked_client_gets_no_reply_that_was_waiting),
	};

	return unit_run("inbound_tls", tests, LEN(tests));
}
