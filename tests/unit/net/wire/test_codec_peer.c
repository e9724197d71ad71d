/* test_codec_peer.c - the members' messages, there and back. */

#include "unit.h"

#include <string.h>

#include "net/wire/codec_members.h"
#include "peers.h"

/* From member 1 to member 2, and decoded there. */
static void
pass_request(const struct message *m, struct slice lines, struct bytes *body,
	     struct peer_message *got)
{
	struct rk_error err = {.code = RK_OK};

	*body = peers_encode(&peers_one, m, lines);
	if (peer_decode_request(peers_slice(body), peer_path(m->type),
				&peers_two, got, &err))
		fail_msg("%s", err.text);
	assert_int_equal(got->message.type, m->type);
	assert_int_equal(got->message.from, 1);
	assert_int_equal(got->message.to, 2);
	assert_int_equal(got->message.term, m->term);
	assert_int_equal(got->message.stream, m->stream);
	assert_int_equal(got->message.request, m->request);
	assert_string_equal(got->incarnation, peers_one.incarnation);
}

static void
pass_reply(const struct message *m, struct peer_message *got)
{
	struct rk_error err = {.code = RK_OK};
	struct bytes body = peers_encode(&peers_one, m, peers_nothing);

	if (peer_decode_reply(peers_slice(&body),
			      (enum message_type)(m->type - 1), &peers_two, got,
			      &err))
		fail_msg("%s", err.text);
	assert_int_equal(got->message.type, m->type);
	assert_int_equal(got->message.term, m->term);
	assert_memory_equal(&got->message.as, &m->as, sizeof m->as);
	bytes_close(&body);
}

static void
vote_travels(void **state)
{
	struct message m = peers_message(MESSAGE_VOTE);
	struct peer_message got;
	struct bytes body;

	(void)state;
	m.as.vote.pre = true;
	m.as.vote.transfer = true;
	m.as.vote.last = (struct log_end){90, 6};
	pass_request(&m, peers_nothing, &body, &got);
	assert_memory_equal(&got.message.as.vote, &m.as.vote, sizeof m.as.vote);
	peer_message_close(&got);
	bytes_close(&body);
}

static void
vote_of_an_empty_log_travels(void **state)
{
	struct message m = peers_message(MESSAGE_VOTE);
	struct peer_message got;
	struct bytes body;

	(void)state;
	pass_request(&m, peers_nothing, &body, &got);
	assert_int_equal(got.message.as.vote.last.index, 0);
	peer_message_close(&got);
	bytes_close(&body);
}

static void
entry_that_should_be_held_travels(void **state)
{
	struct message m = peers_message(MESSAGE_HEARTBEAT);
	struct peer_message got;
	struct bytes body;

	(void)state;
	pass_request(&m, peers_nothing, &body, &got);
	assert_int_equal(got.message.held.time_ms, 0);
	peer_message_close(&got);
	bytes_close(&body);
	m.held.index = 99;
	m.held.time_ms = UINT64_C(1795417933794);
	pass_request(&m, peers_nothing, &body, &got);
	assert_int_equal(got.message.held.index, m.held.index);
	assert_int_equal(got.message.held.time_ms, m.held.time_ms);
	assert_int_equal(peers_decode_with(&body, MESSAGE_HEARTBEAT,
					   "held_time_ms", "-1"),
			 RK_USAGE);
	peer_message_close(&got);
	bytes_close(&body);
}

static void
heartbeat_and_timeout_now_travel(void **state)
{
	struct message m = peers_message(MESSAGE_HEARTBEAT);
	struct peer_message got;
	struct bytes body;

	(void)state;
	m.as.heartbeat.commit = 12;
	m.as.heartbeat.round = 13;
	pass_request(&m, peers_nothing, &body, &got);
	assert_int_equal(got.message.as.heartbeat.commit, 12);
	assert_int_equal(got.message.as.heartbeat.round, 13);
	peer_message_close(&got);
	bytes_close(&body);

	m = peers_message(MESSAGE_TIMEOUT_NOW);
	pass_request(&m, peers_nothing, &body, &got);
	peer_message_close(&got);
	bytes_close(&body);
}

static void
saved_states_travel_with_heartbeats(void **state)
{
	struct message m = peers_message(MESSAGE_HEARTBEAT);
	struct peer_identity from = peers_one;
	struct peer_message got;
	struct rk_error err;
	struct bytes body;

	(void)state;
	from.to_forget = 199;
	from.saved = 300;
	body = peers_encode(&from, &m, peers_nothing);
	assert_int_equal(peer_decode_request(peers_slice(&body),
					     peer_path(m.type), &peers_two,
					     &got, &err),
			 RK_OK);
	assert_int_equal(got.to_forget, 199);
	peer_message_close(&got);
	bytes_close(&body);

	m = peers_message(MESSAGE_HEARTBEAT_REPLY);
	body = peers_encode(&from, &m, peers_nothing);
	assert_int_equal(peer_decode_reply(peers_slice(&body),
					   MESSAGE_HEARTBEAT, &peers_two, &got,
					   &err),
			 RK_OK);
	assert_int_equal(got.saved, 300);
	peer_message_close(&got);
	bytes_close(&body);
}

static void
replies_travel(void **state)
{
	struct message m = peers_message(MESSAGE_VOTE_REPLY);
	struct peer_message got;

	(void)state;
	m.as.vote_reply = (struct message_vote_reply){true, true};
	m.term = 0; /* A member that has never heard of any term. */
	pass_reply(&m, &got);

	m = peers_message(MESSAGE_APPEND_REPLY);
	m.as.append_reply.success = true;
	m.as.append_reply.match = 5;
	m.as.append_reply.conflict = (struct log_end){6, 0};
	m.as.append_reply.last = 7;
	pass_reply(&m, &got);
	m.as.append_reply.is_watched = true;
	pass_reply(&m, &got);

	m = peers_message(MESSAGE_HEARTBEAT_REPLY);
	m.as.heartbeat_reply.round = 3;
	m.as.heartbeat_reply.last = 9;
	m.as.heartbeat_reply.is_of_term = true;
	m.as.heartbeat_reply.owes = true;
	pass_reply(&m, &got);

	m = peers_message(MESSAGE_SNAPSHOT_REPLY);
	m.as.snapshot_reply.installed = true;
	m.as.snapshot_reply.match = (struct log_end){100, 3};
	m.as.snapshot_reply.transfer = 77;
	m.as.snapshot_reply.offset = 4096;
	pass_reply(&m, &got);

	m = peers_message(MESSAGE_TIMEOUT_NOW_REPLY);
	pass_reply(&m, &got);
}

static void
heartbeat_has_lists_of_members(void **state)
{
	static const struct peer_contacts contacts = {
		.reaches = {2, {1, LIMIT_NUMBER}},
		.misses = {1, {3}},
		.is_receiving = true};
	static const char *const bad[] = {
		"[2,1]",
		"[1,1]",
		"[0]",
		"[-1]",
		"[[1,2]]",
		"[\"1\"]",
		"7",
		"[9007199254740992]",
		"[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17]"};
	const struct message m = peers_message(MESSAGE_HEARTBEAT);
	struct peer_identity from = peers_one;
	struct peer_message got;
	struct rk_error err;
	struct bytes body;
	size_t i;

	(void)state;
	from.contacts = &contacts;
	from.committed = 12;
	body = peers_encode(&from, &m, peers_nothing);
	assert_int_equal(peer_decode_request(peers_slice(&body),
					     peer_path(m.type), &peers_two,
					     &got, &err),
			 RK_OK);
	assert_true(got.tells_contacts);
	assert_memory_equal(&got.contacts, &contacts, sizeof contacts);
	assert_int_equal(got.committed, 12);
	peer_message_close(&got);
	assert_int_equal(peers_decode_with(&body, m.type, "reaches", "[]"),
			 RK_OK);
	for (i = 0; i < LEN(bad); i++)
		assert_int_equal(
			peers_decode_with(&body, m.type, "reaches", bad[i]),
			RK_USAGE);
	bytes_close(&body);
}

static void
append_travels_with_its_lines(void **state)
{
	struct bytes lines = {};
	struct message m = peers_append(&lines);
	const struct message_append *append;
	struct peer_message got;
	struct bytes body;
	uint32_t total = 0;
	size_t i;

	(void)state;
	/* It may be left out. */
	pass_request(&m, peers_slice(&lines), &body, &got);
	append = &got.message.as.append;
	assert_int_equal(append->prev.index, 7);
	assert_int_equal(append->prev.term, 5);
	assert_int_equal(append->commit, 1000);
	assert_int_equal(append->count, 4);
	assert_int_equal(append->run_count, 2);
	assert_memory_equal(append->runs, peers_runs, 2 * sizeof peers_runs[0]);
	for (i = 0; i < 4; i++)
		total += append->sizes[i];
	assert_int_equal(total, lines.len);
	assert_int_equal(append->configuration_count, 1);
	assert_int_equal(append->configurations[0].index, 10);
	assert_int_equal(append->configurations[0].configuration.voters.count,
			 3);
	assert_int_equal(
		append->configurations[0].configuration.learners.ids[0], 4);
	assert_int_equal(got.body.len, lines.len);
	assert_memory_equal(got.body.data, lines.data, lines.len);
	peer_message_close(&got);
	bytes_close(&body);
	bytes_close(&lines);
}

static void
append_without_entries_travels(void **state)
{
	struct message m = peers_message(MESSAGE_APPEND);
	struct peer_message got;
	struct bytes body;

	(void)state;
	m.as.append.prev = (struct log_end){7, 5};
	pass_request(&m, peers_nothing, &body, &got);
	assert_int_equal(got.message.as.append.count, 0);
	assert_int_equal(got.message.as.append.run_count, 0);
	assert_int_equal(got.body.len, 0);
	peer_message_close(&got);
	bytes_close(&body);
}

static void
snapshot_chunk_travels(void **state)
{
	const struct slice chunk = {(const uint8_t *)"a\nb\0c", 5};
	struct message m = peers_snapshot(chunk);
	struct peer_message got;
	struct bytes body;

	(void)state;
	pass_request(&m, chunk, &body, &got);
	assert_memory_equal(&got.message.as.snapshot, &m.as.snapshot,
			    sizeof m.as.snapshot);
	assert_int_equal(got.body.len, 5);
	assert_memory_equal(got.body.data, "a\nb\0c", 5);
	peer_message_close(&got);
	bytes_close(&body);
}

static void
full_disk_of_the_sender_travels(void **state)
{
	struct message m = peers_message(MESSAGE_HEARTBEAT_REPLY);
	struct peer_identity one = peers_one;
	struct peer_message got;
	struct rk_error err;
	struct bytes body;
	int is_full;

	(void)state;
	for (is_full = 0; is_full < 2; is_full++) {
		one.is_full = is_full;
		body = peers_encode(&one, &m, peers_nothing);
		assert_int_equal(peer_decode_reply(peers_slice(&body),
						   MESSAGE_HEARTBEAT,
						   &peers_two, &got, &err),
				 RK_OK);
		assert_int_equal(got.is_full, is_full);
		peer_message_close(&got);
		bytes_close(&body);
	}
}

static void
whom_the_sender_expects_travels(void **state)
{
	static const char key[] = "\"expects\":\"";
	struct message m = peers_message(MESSAGE_TIMEOUT_NOW);
	struct peer_identity one = peers_one;
	struct peer_message got;
	struct rk_error err;
	struct bytes body;
	uint8_t *at;

	(void)state;
	one.expects = peers_two.incarnation;
	body = peers_encode(&one, &m, peers_nothing);
	assert_int_equal(peer_decode_request(peers_slice(&body),
					     peer_path(m.type), &peers_two,
					     &got, &err),
			 RK_OK);
	assert_string_equal(got.expects, peers_two.incarnation);
	peer_message_close(&got);

	/* A number in its place. */
	at = memmem(body.data, body.len, key, strlen(key));
	assert_non_null(at);
	memset(at + strlen(key) - 1, ' ', 18);
	at[strlen(key)] = '7';
	assert_int_equal(peer_decode_request(peers_slice(&body),
					     peer_path(m.type), &peers_two,
					     &got, &err),
			 RK_USAGE);
	bytes_close(&body);
}

static void
request_of_no_term_is_refused(void **state)
{
	struct message m = peers_message(MESSAGE_TIMEOUT_NOW);
	struct peer_message got;
	struct rk_error err;
	struct bytes body;

	(void)state;
	m.term = 0;
	body = peers_encode(&peers_one, &m, peers_nothing);
	assert_int_equal(peer_decode_request(peers_slice(&body),
					     peer_path(m.type), &peers_two,
					     &got, &err),
			 RK_USAGE);
	assert_non_null(strstr(err.text, "term 0"));
	bytes_close(&body);
}

static void
who_does_not_say_what_it_knows_knows_version_1(void **state)
{
	static const char key[] = ",\"knows\":7";
	const struct message m = peers_message(MESSAGE_TIMEOUT_NOW);
	struct peer_message got;
	struct rk_error err;
	struct bytes body;
	char *at;

	(void)state;
	pass_request(&m, peers_nothing, &body, &got);
	assert_int_equal(got.knows, CLUSTER_VERSION);
	peer_message_close(&got);

	at = memmem(body.data, body.len, key, sizeof key - 1);
	assert_non_null(at);
	memset(at, ' ', sizeof key - 1);
	assert_int_equal(peer_decode_request(peers_slice(&body),
					     peer_path(m.type), &peers_two,
					     &got, &err),
			 RK_OK);
	assert_int_equal(got.knows, 1);
	peer_message_close(&got);
	bytes_close(&body);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(vote_travels),
		cmocka_unit_test(vote_of_an_empty_log_travels),
		cmocka_unit_test(entry_that_should_be_held_travels),
		cmocka_unit_test(heartbeat_and_timeout_now_travel),
		cmocka_unit_test(saved_states_travel_with_heartbeats),
		cmocka_unit_test(replies_travel),
		cmocka_unit_test(heartbeat_has_lists_of_members),
		cmocka_unit_test(append_travels_with_its_lines),
		cmocka_unit_test(append_without_entries_travels),
		cmocka_unit_test(snapshot_chunk_travels),
		cmocka_unit_test(full_disk_of_the_sender_travels),
		cmocka_unit_test(whom_the_sender_expects_travels),
		cmocka_unit_test(
			who_does_not_say_what_it_knows_knows_version_1),
		cmocka_unit_test(request_of_no_term_is_refused),
	};

	return unit_run("codec_peer", tests, LEN(tests));
}
