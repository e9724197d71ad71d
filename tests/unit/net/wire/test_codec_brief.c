/* test_codec_brief.c - heartbeats that only say what has changed. */

#include "unit.h"

#include <string.h>

#include "net/wire/codec_brief.h"
#include "peers.h"

/* Member 1 leads member 2. */
static struct {
	struct briefs leader, follower;
	struct message heartbeat, reply;
	struct peer_identity two;
	struct brief_sent sent;
	struct bytes request_body, reply_body;
	struct peer_message got;
} t;

static int
setup(void **state)
{
	(void)state;
	memset(&t, 0, sizeof t);
	t.heartbeat = peers_message(MESSAGE_HEARTBEAT);
	t.heartbeat.request = 0;
	t.heartbeat.as.heartbeat.commit = 5;
	t.reply = peers_message(MESSAGE_HEARTBEAT_REPLY);
	t.reply.from = 2;
	t.reply.to = 1;
	t.reply.as.heartbeat_reply.last = 6;
	t.two = peers_two;
	return 0;
}

static int
teardown(void **state)
{
	(void)state;
	bytes_close(&t.request_body);
	bytes_close(&t.reply_body);
	return 0;
}

static bool
is_brief(const struct bytes *body)
{
	return brief_is_brief(peers_slice(body));
}

static void
send_heartbeat(void)
{
	t.reply.request = ++t.heartbeat.request;
	t.reply.as.heartbeat_reply.round = t.heartbeat.as.heartbeat.round += 2;
	t.request_body.len = 0;
	t.sent = brief_encode(&t.leader, &t.request_body, &peers_one,
			      &t.heartbeat);
}

static void
assert_got(const struct message *m)
{
	assert_int_equal(t.got.message.type, m->type);
	assert_int_equal(t.got.message.from, m->from);
	assert_int_equal(t.got.message.term, m->term);
	assert_int_equal(t.got.message.stream, m->stream);
	assert_int_equal(t.got.message.request, m->request);
	assert_memory_equal(&t.got.message.as, &m->as, sizeof m->as);
}

static void
send_reply(void)
{
	const struct slice body = peers_slice(&t.request_body);
	struct rk_error err;

	if (!brief_decode(&t.follower, body, &t.got))
		assert_int_equal(peer_decode_request(body, "/v1/peer/append",
						     &t.two, &t.got, &err),
				 RK_OK);
	assert_got(&t.heartbeat);
	brief_note(&t.follower, &t.got);
	t.reply_body.len = 0;
	brief_encode_reply(&t.reply_body, &t.two, &t.reply, t.got.reply_digest);
}

static void
take_reply(void)
{
	const struct slice body = peers_slice(&t.reply_body);
	struct rk_error err;

	if (!brief_decode_reply(&t.leader, 2, &t.sent, body, &t.got)) {
		assert_int_equal(peer_decode_reply(body, MESSAGE_HEARTBEAT,
						   &peers_one, &t.got, &err),
				 RK_OK);
		brief_note_reply(&t.leader, &t.sent, &t.got);
	}
	assert_got(&t.reply);
}

static void
exchange(bool is_request_brief, bool is_reply_brief)
{
	send_heartbeat();
	send_reply();
	take_reply();
	assert_int_equal(is_brief(&t.request_body), is_request_brief);
	assert_int_equal(is_brief(&t.reply_body), is_reply_brief);
}

static void
heartbeat_and_reply_are_brief_until_one_changes(void **state)
{
	(void)state;
	exchange(false, false);
	exchange(true, true);
	t.two.is_full = true;
	exchange(true, false);
	exchange(true, true);
	assert_true(t.got.is_full);
	t.heartbeat.as.heartbeat.commit++;
	exchange(false, false);
	t.reply.term++;
	exchange(true, false);
}

static void
follower_that_has_restarted_refuses_a_brief_heartbeat(void **state)
{
	(void)state;
	exchange(false, false);
	t.follower = (struct briefs){};
	send_heartbeat();
	assert_false(brief_decode(&t.follower, peers_slice(&t.request_body),
				  &t.got));
	brief_forget(&t.leader, 2);
	exchange(false, false);
}

static void
follower_that_sends_no_digest_gets_full_heartbeats(void **state)
{
	(void)state;
	exchange(false, false);
	t.got.digest = 0;
	brief_note_reply(&t.leader, &t.sent, &t.got);
	send_heartbeat();
	assert_false(is_brief(&t.request_body));
}

static void
brief_reply_that_a_newer_one_has_overtaken_is_refused(void **state)
{
	struct brief_sent late;

	(void)state;
	exchange(false, false);
	send_heartbeat();
	late = t.sent;
	t.reply.as.heartbeat_reply.last++;
	exchange(true, false);
	assert_false(brief_decode_reply(
		&t.leader, 2, &late, (struct slice){(const uint8_t *)"[4]", 3},
		&t.got));
}

static void
brief_heartbeat_that_is_cut_or_longer_is_refused(void **state)
{
	struct slice body;

	(void)state;
	exchange(false, false);
	send_heartbeat();
	bytes_append_char(&t.request_body, ']');
	body = peers_slice(&t.request_body);
	for (body.len = 0; body.len <= t.request_body.len; body.len++)
		assert_int_equal(brief_decode(&t.follower, body, &t.got),
				 body.len == t.request_body.len - 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(heartbeat_and_reply_are_brief_until_one_changes),
		TEST(follower_that_has_restarted_refuses_a_brief_heartbeat),
		TEST(follower_that_sends_no_digest_gets_full_heartbeats),
		TEST(brief_reply_that_a_newer_one_has_overtaken_is_refused),
		TEST(brief_heartbeat_that_is_cut_or_longer_is_refused),
	};

	return unit_run("codec_brief", tests, LEN(tests));
}
