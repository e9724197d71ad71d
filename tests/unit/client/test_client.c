/* test_client.c - the client of a cluster, against servers that misbehave. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "fake_server.h"
#include "raftkit.h"

#define APPENDED(index)                                                        \
	"{\"index\":" #index ",\"count\":1,\"term\":2,\"runs\":[[" #index      \
	",1]],\"replayed\":false}"

#define FULL                                                                   \
	"{\"type\":\"/v1/problems/disk-full\",\"title\":\"Disk full\","        \
	"\"status\":507,\"detail\":\"member 1: disk full\"}"

/* What a server is to do, request by request; the last goes on. */
struct script {
	enum fake_action action;
	int status;
	const char *headers;
	const char *body;
};

/* Whatever comes, it is appended. */
static const struct script taking[] = {{FAKE_REPLY, 200, "", APPENDED(7)}, {0}};

/* A server that follows a script, and a client of it. */
struct member {
	struct fake_server *server;
	const struct script *script;
	char seen[8][800]; /* The first requests: line, key, body. */
	unsigned seen_count;
	struct rk_client *client;
	struct rk_appended done; /* By the last append. */
	struct rk_error err;
};

static enum fake_action
play(void *user, const struct fake_request *r, struct bytes *out)
{
	struct member *m = user;
	const struct script *s;
	char key[128] = "-";

	if (strcmp(r->path, "/v1/status") == 0 || fake_is_probe(r)) {
		fake_reply(out, 503, "", "");
		return FAKE_REPLY;
	}
	s = m->script;
	if (m->seen_count < LEN(m->seen)) {
		fake_header(r, "Idempotency-Key", key, sizeof key);
		snprintf(m->seen[m->seen_count], sizeof m->seen[0],
			 "%s %s %s %.*s", r->method, r->path, key,
			 (int)r->body.len, (const char *)r->body.data);
		m->seen_count++;
	}
	if (s[1].status != 0 || s[1].action != FAKE_REPLY)
		m->script++;
	if (s->action == FAKE_REPLY)
		fake_reply(out, s->status, s->headers ? s->headers : "",
			   s->body);
	else if (s->action == FAKE_REPLY_CLOSE)
		bytes_append_text(out, s->body);
	return s->action;
}

static void
start(struct member *m, const struct script *script)
{
	*m = (struct member){.script = script};
	m->server = fake_server_start(play, m);
}

static struct rk_client *
open_client(const char *endpoints, uint64_t timeout_ms, const char *cluster)
{
	const struct rk_client_options options = {.endpoints = endpoints,
						  .timeout_ms = timeout_ms,
						  .cluster = cluster};
	struct rk_client *c;
	struct rk_error err;

	if (rk_client_open(&options, &c, &err) != RK_OK)
		fail_msg("%s", err.text);
	return c;
}

static void
meet(struct member *m, const struct script *script, uint64_t timeout_ms)
{
	start(m, script);
	m->client =
		open_client(fake_server_url(m->server), timeout_ms, nullptr);
}

static void
part(struct member *m)
{
	rk_client_close(m->client);
	fake_server_stop(m->server);
}

static enum rk_code
append(struct member *m, const char *session)
{
	const struct rk_data entry = {"set a 1", 7};
	const struct rk_batch batch = {.entries = &entry,
				       .count = 1,
				       .session = session,
				       .first_seq = 5};

	return rk_client_append(m->client, &batch, &m->done, &m->err);
}

static void
append_gives_the_index(void **state)
{
	struct member m;

	(void)state;
	meet(&m, taking, 1000);
	assert_int_equal(append(&m, "8f3a91"), RK_OK);
	assert_int_equal(m.done.count, 1);
	assert_int_equal(m.done.run_count, 1);
	assert_int_equal(m.done.runs[0].first, 7);
	assert_int_equal(m.done.term, 2);
	part(&m);
	assert_string_equal(m.seen[0], "POST /v1/log 8f3a91/5 set a 1");
}

static void
append_is_sent_again_after_a_cut_or_silence(void **state)
{
	struct script script[] = {
		{.action = FAKE_CUT}, {FAKE_REPLY, 200, "", APPENDED(7)}, {0}};
	struct member m;

	(void)state;
	for (; script[0].action <= FAKE_HANG; script[0].action++) {
		meet(&m, script, 5000);
		assert_int_equal(append(&m, "s"), RK_OK);
		part(&m);
		assert_int_equal(m.seen_count, 2);
		assert_string_equal(m.seen[0], m.seen[1]);
	}
}

static void
first_call_waits_for_a_member_that_is_silent(void **state)
{
	static const struct script script[] = {
		{.action = FAKE_HANG},
		{FAKE_REPLY, 200, "", "{\"last_seq\":7}"},
		{0}};
	struct member m;
	uint64_t seq;

	(void)state;
	meet(&m, script, 120000);
	assert_int_equal(rk_client_last_seq(m.client, "s", &seq, &m.err),
			 RK_OK);
	assert_int_equal(seq, 7);
	part(&m);
}

static void
append_is_unknown_when_cut_to_the_end(void **state)
{
	static const struct script script[] = {{.action = FAKE_CUT}, {0}};
	struct member m;

	(void)state;
	meet(&m, script, 1000);
	assert_int_equal(append(&m, "s"), RK_UNKNOWN);
	/* The end may come before the last of them is cut. */
	assert_true(strstr(m.err.text, "outcome unknown: lost connection") ||
		    strstr(m.err.text, "outcome unknown: no answer"));
	assert_int_equal(m.done.count, 0);
	part(&m);
	assert_true(m.seen_count > 1);
}

static void
hint_for_an_unknown_outcome_names_no_header(void **state)
{
	static const struct script script[] = {
		{FAKE_REPLY, 504, "",
		 "{\"type\":\"/v1/problems/outcome-unknown\","
		 "\"hint\":\"repeat with the same Idempotency-Key\"}"},
		{0}};
	struct member m;

	(void)state;
	meet(&m, script, 60000);
	assert_int_equal(append(&m, nullptr), RK_UNKNOWN);
	assert_string_equal(m.err.hint, "it may be committed");
	part(&m);
}

static void
reason_for_an_unknown_outcome_outlasts_a_silent_attempt(void **state)
{
	static const struct script script[] = {
		{FAKE_REPLY, 504, "",
		 "{\"type\":\"/v1/problems/outcome-unknown\","
		 "\"detail\":\"the machine fails\"}"},
		{.action = FAKE_HANG},
		{0}};
	struct member m;

	(void)state;
	meet(&m, script, 3000);
	assert_int_equal(append(&m, "s"), RK_UNKNOWN);
	assert_non_null(
		strstr(m.err.text, "the machine fails; then: no answer"));
	part(&m);
}

static void
session_is_expired_only_if_nothing_is_in_doubt(void **state)
{
#define EXPIRED "{\"type\":\"/v1/problems/session-expired\"}"
	static const struct script cut_first[] = {
		{.action = FAKE_CUT}, {FAKE_REPLY, 410, "", EXPIRED}, {0}};
	struct member m;

	(void)state;
	meet(&m, cut_first + 1, 2000);
	assert_int_equal(append(&m, "s"), RK_REJECTED);
	assert_true(m.done.expired);
	part(&m);
	meet(&m, cut_first, 2000);
	assert_int_equal(append(&m, "s"), RK_UNKNOWN);
	assert_false(m.done.expired);
	part(&m);
}

static void
append_without_session_is_not_sent_again(void **state)
{
	static const struct script script[] = {{.action = FAKE_CUT}, {0}};
	struct member m;

	(void)state;
	meet(&m, script, 2000);
	assert_int_equal(append(&m, nullptr), RK_UNKNOWN);
	part(&m);
	assert_int_equal(m.seen_count, 1);
}

/* Once in doubt, a later refusal does not make it certain. */
static void
append_stays_unknown_when_refused_after_a_cut(void **state)
{
	static const struct script script[] = {
		{.action = FAKE_CUT}, {FAKE_REPLY, 507, "", FULL}, {0}};
	struct member m;

	(void)state;
	meet(&m, script, 2000);
	assert_int_equal(append(&m, "s"), RK_UNKNOWN);
	assert_non_null(strstr(m.err.text, "outcome unknown: lost connection"));
	assert_non_null(strstr(m.err.text, "; then: member 1: disk full"));
	assert_string_equal(m.err.hint, "it may be committed");
	part(&m);
}

/* A connection that was used before: there libcurl would try once more. */
static void
append_is_sent_once_when_a_kept_connection_is_cut(void **state)
{
	static const struct script script[] = {
		{FAKE_REPLY, 200, "", APPENDED(7)},
		{.action = FAKE_CUT},
		{FAKE_REPLY, 200, "", APPENDED(9)},
		{0}};
	struct member m;

	(void)state;
	meet(&m, script, 2000);
	assert_int_equal(append(&m, nullptr), RK_OK);
	assert_int_equal(append(&m, nullptr), RK_UNKNOWN);
	assert_non_null(strstr(m.err.text, "lost connection"));
	part(&m);
	assert_int_equal(m.seen_count, 2);
}

static void
append_stays_unknown_when_a_kept_connection_is_cut(void **state)
{
	static const struct script script[] = {
		{FAKE_REPLY, 200, "", APPENDED(7)},
		{.action = FAKE_CUT},
		{FAKE_REPLY, 507, "", FULL},
		{0}};
	struct member m;

	(void)state;
	meet(&m, script, 2000);
	assert_int_equal(append(&m, "s"), RK_OK);
	assert_int_equal(append(&m, "t"), RK_UNKNOWN);
	part(&m);
	assert_int_equal(m.seen_count, 3);
}

static void
unreachable_when_nobody_listens(void **state)
{
	struct member m;
	char text[160];
	char url[64];

	(void)state;
	fake_dead_url(url);
	m.client = open_client(url, 2000, nullptr);
	assert_int_equal(append(&m, "s"), RK_UNREACHABLE);
	snprintf(text, sizeof text, "cannot reach %s: connection refused",
		 url + 7);
	assert_string_equal(m.err.text, text);
	assert_true(m.err.hint[0] != '\0');
	rk_client_close(m.client);
}

static void
dead_endpoint_is_passed_over(void **state)
{
	struct member m;
	char list[200];
	char url[64];

	(void)state;
	start(&m, taking);
	fake_dead_url(url);
	snprintf(list, sizeof list, "%s,%s", url + 7,
		 fake_server_url(m.server));
	m.client = open_client(list, 1000, nullptr);
	assert_int_equal(append(&m, "s"), RK_OK);
	part(&m);
}

#define NO_LEADER                                                              \
	"{\"type\":\"/v1/problems/no-leader\",\"title\":\"No leader\","        \
	"\"status\":503,\"detail\":\"an election is under way\","              \
	"\"outcome\":\"none\",\"retryable\":true%s%s%s}"

static void
no_leader_is_waited_out(void **state)
{
	struct script script[] = {{FAKE_REPLY, 503, "", nullptr},
				  {FAKE_REPLY, 503, "", nullptr},
				  {FAKE_REPLY, 200, "", APPENDED(9)},
				  {0}};
	struct member m;
	char body[512];

	(void)state;
	snprintf(body, sizeof body, NO_LEADER, "", "", "");
	script[0].body = script[1].body = body;
	meet(&m, script, 5000);
	assert_int_equal(append(&m, nullptr), RK_OK);
	assert_int_equal(m.done.runs[0].first, 9);
	part(&m);
}

/* It may come after the append was passed on. */
static void
append_is_unknown_when_a_gateway_answers_503(void **state)
{
	static const struct script script[] = {
		{FAKE_REPLY, 503, "", "upstream connect error"}, {0}};
	struct member m;

	(void)state;
	meet(&m, script, 1000);
	assert_int_equal(append(&m, nullptr), RK_UNKNOWN);
	assert_int_equal(m.seen_count, 1);
	assert_int_equal(append(&m, "s"), RK_UNKNOWN);
	assert_true(m.seen_count > 2); /* A session makes it safe to repeat. */
	part(&m);
}

static void
no_leader_at_the_deadline_proposed_nothing(void **state)
{
	struct script script[] = {{FAKE_REPLY, 503, "", nullptr}, {0}};
	struct member m;
	char body[512];

	(void)state;
	snprintf(body, sizeof body, NO_LEADER, "", "", "");
	script[0].body = body;
	meet(&m, script, 1000);
	assert_int_equal(append(&m, "s"), RK_NO_LEADER);
	assert_non_null(strstr(m.err.text, "no leader"));
	assert_non_null(strstr(m.err.hint, "nothing was appended"));
	part(&m);
}

static void
leader_that_a_refusal_names_is_asked(void **state)
{
	struct script follows[] = {{FAKE_REPLY, 503, "", nullptr}, {0}};
	struct member leader;
	struct member m;
	char body[512];

	(void)state;
	start(&leader, taking);
	snprintf(body, sizeof body, NO_LEADER, ",\"leader\":\"",
		 fake_server_url(leader.server), "\"");
	follows[0].body = body;
	meet(&m, follows, 2000);
	assert_int_equal(append(&m, "s"), RK_OK);
	assert_int_equal(append(&m, "s"), RK_OK);
	part(&m);
	fake_server_stop(leader.server);
	assert_int_equal(m.seen_count, 1);
	assert_int_equal(leader.seen_count, 2);
}

#define REMOVED                                                                \
	"{\"type\":\"/v1/problems/removed\",\"title\":\"Removed\","            \
	"\"status\":403,\"detail\":\"member 3 was removed\","                  \
	"\"outcome\":\"none\",\"retryable\":false}"

static void
removed_member_is_passed_over(void **state)
{
	static const struct script removed[] = {{FAKE_REPLY, 403, "", REMOVED},
						{0}};
	char both[128];
	struct member a, b;

	(void)state;
	start(&a, removed);
	start(&b, taking);
	snprintf(both, sizeof both, "%s,%s", fake_server_url(a.server),
		 fake_server_url(b.server));
	a.client = open_client(both, 5000, nullptr);
	assert_int_equal(append(&a, "s"), RK_OK);
	rk_client_close(a.client);
	assert_int_equal(a.seen_count, 1);
	/* With nobody else to ask there is nothing to wait for. */
	a.client = open_client(fake_server_url(a.server), 60000, nullptr);
	assert_int_equal(append(&a, "s"), RK_DENIED);
	assert_string_equal(a.err.text, "member 3 was removed");
	rk_client_close(a.client);
	assert_int_equal(a.seen_count, 2);
	fake_server_stop(a.server);
	fake_server_stop(b.server);
}

/* The first endpoint refuses, and names a leader that is down. The leader is
 * none of the endpoints, or the last. */
static void
pass_over_leader_that_is_down(int status, const char *type, const char *outcome,
			      bool is_given)
{
	char body[512], down[64], all[256];
	const struct script refusing[] = {{FAKE_REPLY, status, "", body}, {0}};
	struct member a, b, leader;

	start(&a, refusing);
	start(&b, taking);
	start(&leader, taking);
	snprintf(down, sizeof down, "%s", fake_server_url(leader.server));
	fake_server_stop(leader.server);
	snprintf(body, sizeof body,
		 "{\"type\":\"/v1/problems/%s\",\"title\":\"No\",\"status\":%d,"
		 "\"detail\":\"no\",\"outcome\":\"%s\",\"leader\":\"%s\"}",
		 type, status, outcome, down);
	snprintf(all, sizeof all, "%s,%s%s%s", fake_server_url(a.server),
		 fake_server_url(b.server), is_given ? "," : "",
		 is_given ? down : "");
	a.client = open_client(all, 5000, nullptr);
	assert_int_equal(append(&a, "s"), RK_OK);
	part(&a);
	fake_server_stop(b.server);
	assert_int_equal(a.seen_count, 1);
}

static void
each_endpoint_gets_its_turn_whomever_a_refusal_names(void **state)
{
	int is_given;

	(void)state;
	for (is_given = 0; is_given < 2; is_given++) {
		pass_over_leader_that_is_down(403, "removed", "none", is_given);
		pass_over_leader_that_is_down(503, "no-leader", "none",
					      is_given);
		pass_over_leader_that_is_down(504, "outcome-unknown", "unknown",
					      is_given);
	}
}

static void
busy_is_waited_out_and_disk_full_is_not(void **state)
{
	static const struct script script[] = {
		{FAKE_REPLY, 429, "", ""}, {FAKE_REPLY, 507, "", FULL}, {0}};
	struct member m;

	(void)state;
	meet(&m, script, 5000);
	assert_int_equal(append(&m, "s"), RK_REJECTED);
	part(&m);
	assert_int_equal(m.seen_count, 2);
}

static void
wrong_cluster_is_denied(void **state)
{
	static const struct script script[] = {{FAKE_REPLY, 403, "", ""}, {0}};
	struct member m;

	(void)state;
	start(&m, script);
	m.client = open_client(fake_server_url(m.server), 5000, "5c1e");
	assert_string_equal(rk_client_cluster(m.client), "5c1e");
	assert_int_equal(append(&m, "s"), RK_DENIED);
	part(&m);
}

static void
cluster_is_learned_from_the_first_reply(void **state)
{
	static const struct script script[] = {
		{FAKE_REPLY, 200, "Raft-Cluster: 0a1b\r\n", APPENDED(7)}, {0}};
	struct member m;

	(void)state;
	meet(&m, script, 5000);
	assert_string_equal(rk_client_cluster(m.client), "");
	assert_int_equal(append(&m, "s"), RK_OK);
	assert_string_equal(rk_client_cluster(m.client), "0a1b");
	part(&m);
}

static void
cluster_is_not_learned_when_it_is_no_name(void **state)
{
	static const struct script script[] = {
		{FAKE_REPLY, 200, "Raft-Cluster: 0a 1b\r\n", APPENDED(7)}, {0}};
	struct member m;

	(void)state;
	meet(&m, script, 5000);
	assert_int_equal(append(&m, "s"), RK_OK);
	assert_string_equal(rk_client_cluster(m.client), "");
	part(&m);
}

static void
form_of_the_body_keeps_every_byte(void **state)
{
	static const struct script script[] = {
		{FAKE_REPLY, 200, "",
		 "{\"index\":1,\"count\":2,\"term\":1,\"runs\":[[1,1],[3,1]],"
		 "\"replayed\":true}"},
		{0}};
	const struct rk_data plain[] = {{"a", 1}, {"", 0}};
	const struct rk_data lines[] = {{"a\nb", 3}, {"c", 1}};
	const struct rk_data both[] = {{"a\nb", 3}, {"\0", 1}};
	struct rk_batch batch = {.count = 2};
	struct member m;

	(void)state;
	meet(&m, script, 5000);
	batch.entries = plain;
	assert_int_equal(rk_client_append(m.client, &batch, &m.done, &m.err),
			 RK_OK);
	assert_true(m.done.replayed);
	assert_int_equal(m.done.run_count, 2);
	batch.entries = lines;
	assert_int_equal(rk_client_append(m.client, &batch, &m.done, &m.err),
			 RK_OK);
	batch.entries = both;
	assert_int_equal(rk_client_append(m.client, &batch, &m.done, &m.err),
			 RK_OK);
	part(&m);
	assert_string_equal(m.seen[0], "POST /v1/log?split=lines - a\n\n");
	assert_string_equal(m.seen[1], "POST /v1/log?split=null - a\nb");
	assert_string_equal(m.seen[2], "POST /v1/log - "
				       "{\"data_base64\":\"YQpi\"}\n"
				       "{\"data_base64\":\"AA==\"}\n");
}

static void
reply_that_makes_no_sense_leaves_it_unknown(void **state)
{
	static const char *const bodies[] = {
		"",
		"7\n",
		"{}",
		"{\"term\":1,\"replayed\":false,\"runs\":[]}",
		"{\"term\":1,\"replayed\":false,\"runs\":[[7,2]]}",
		"{\"term\":1,\"replayed\":false,\"runs\":[[0,1]]}",
		"{\"term\":1,\"replayed\":false,\"runs\":[7,1]}",
		"{\"term\":-1,\"replayed\":false,\"runs\":[[7,1]]}",
	};
	struct script script[] = {{FAKE_REPLY, 200, "", nullptr}, {0}};
	struct member m;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(bodies); i++) {
		script[0].body = bodies[i];
		meet(&m, script, 5000);
		assert_int_equal(append(&m, "s"), RK_UNKNOWN);
		assert_int_equal(m.done.count, 0);
		part(&m);
	}
}

static void
endpoints_are_checked(void **state)
{
	static const char *const refused[] = {"https://a:1", "a:1,,b:2",
					      "ftp://a:1", "7401:7402"};
	static const char *const accepted[] = {
		"a:1, b:2 , 7401,",
		"localhost,http://127.0.0.1:7401/,[::1]:7402", ""};
	struct rk_client_options options = {};
	struct rk_client *c;
	struct rk_error err;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(refused); i++) {
		options.endpoints = refused[i];
		assert_int_equal(rk_client_open(&options, &c, &err), RK_USAGE);
	}
	for (i = 0; i < LEN(accepted); i++)
		rk_client_close(open_client(accepted[i], 1, nullptr));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(append_gives_the_index),
		cmocka_unit_test(append_is_sent_again_after_a_cut_or_silence),
		cmocka_unit_test(first_call_waits_for_a_member_that_is_silent),
		cmocka_unit_test(append_is_unknown_when_cut_to_the_end),
		cmocka_unit_test(hint_for_an_unknown_outcome_names_no_header),
		cmocka_unit_test(
			reason_for_an_unknown_outcome_outlasts_a_silent_attempt),
		cmocka_unit_test(
			session_is_expired_only_if_nothing_is_in_doubt),
		cmocka_unit_test(append_without_session_is_not_sent_again),
		cmocka_unit_test(append_stays_unknown_when_refused_after_a_cut),
		cmocka_unit_test(
			append_is_sent_once_when_a_kept_connection_is_cut),
		cmocka_unit_test(
			append_stays_unknown_when_a_kept_connection_is_cut),
		cmocka_unit_test(unreachable_when_nobody_listens),
		cmocka_unit_test(dead_endpoint_is_passed_over),
		cmocka_unit_test(no_leader_is_waited_out),
		cmocka_unit_test(append_is_unknown_when_a_gateway_answers_503),
		cmocka_unit_test(no_leader_at_the_deadline_proposed_nothing),
		cmocka_unit_test(leader_that_a_refusal_names_is_asked),
		cmocka_unit_test(removed_member_is_passed_over),
		cmocka_unit_test(
			each_endpoint_gets_its_turn_whomever_a_refusal_names),
		cmocka_unit_test(busy_is_waited_out_and_disk_full_is_not),
		cmocka_unit_test(wrong_cluster_is_denied),
		cmocka_unit_test(cluster_is_learned_from_the_first_reply),
		cmocka_unit_test(cluster_is_not_learned_when_it_is_no_name),
		cmocka_unit_test(form_of_the_body_keeps_every_byte),
		cmocka_unit_test(reply_that_makes_no_sense_leaves_it_unknown),
		cmocka_unit_test(endpoints_are_checked),
	};

	return unit_run("client", tests, LEN(tests));
}
