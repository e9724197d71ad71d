/* test_client_query.c - queries and sessions, at members that cannot serve
 * them; and calls that succeed after a member has refused. */

#include "unit.h"

#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "fake_server.h"
#include "raftkit_machine.h"

#define PROBLEM(type, detail, hint)                                            \
	"{\"type\":\"/v1/problems/" type "\",\"detail\":\"" detail             \
	"\",\"hint\":\"" hint "\",\"outcome\":\"none\",\"retryable\":false}"

struct answer {
	int status;
	const char *body;
};

static struct answer
	unknown = {404, PROBLEM("not-found", "session s is not known", "")},
	expired = {410, PROBLEM("session-expired", "it has expired", "")},
	no_machine = {404, PROBLEM("not-found", "no machine to ask", "")},
	halted = {500,
		  "{\"type\":\"/v1/problems/internal\",\"detail\":\"halted\","
		  "\"outcome\":\"none\",\"ask_another\":true}"},
	refused = {400, PROBLEM("bad-request", "type=x is wrong", "")},
	no_leader = {503, PROBLEM("no-leader", "not the leader", "")},
	seven = {200, "{\"last_seq\":7}"}, no_number = {200, "{}"};

struct pair {
	struct fake_server *first, *second;
	struct rk_client *client;
};

static enum fake_action
serve(void *user, const struct fake_request *r, struct bytes *out)
{
	const struct answer *a = user;

	(void)r;
	fake_reply(out, a->status, "", a->body);
	return FAKE_REPLY;
}

static struct rk_client *
client_at(const char *endpoints, uint64_t timeout_ms)
{
	const struct rk_client_options options = {.endpoints = endpoints,
						  .timeout_ms = timeout_ms};
	struct rk_client *c;
	struct rk_error err;

	assert_int_equal(rk_client_open(&options, &c, &err), RK_OK);
	return c;
}

static struct pair
pair_start(struct answer *first, struct answer *second)
{
	struct pair p = {.first = fake_server_start(serve, first),
			 .second = fake_server_start(serve, second)};
	char endpoints[256];

	snprintf(endpoints, sizeof endpoints, "%s,%s", fake_server_url(p.first),
		 fake_server_url(p.second));
	p.client = client_at(endpoints, 60000);
	return p;
}

static void
pair_stop(struct pair p)
{
	rk_client_close(p.client);
	fake_server_stop(p.first);
	fake_server_stop(p.second);
}

/* `text` is a part of the error; "" on success, which leaves that empty. */
static void
assert_error(enum rk_code rc, const struct rk_error *err, enum rk_code expected,
	     const char *text)
{
	assert_int_equal(rc, expected);
	assert_int_equal(err->code, expected);
	assert_non_null(strstr(err->text, text));
}

static void
ask_last(struct answer *first, struct answer *second, enum rk_code expected,
	 const char *text)
{
	struct pair p = pair_start(first, second);
	struct rk_error err = {.code = RK_OK};
	uint64_t seq = 99;

	assert_error(rk_client_last_seq(p.client, "s", &seq, &err), &err,
		     expected, text);
	assert_int_equal(seq, expected == RK_OK ? 7 : 99);
	pair_stop(p);
}

static void
last_number_is_given_only_if_a_member_knows_it(void **state)
{
	(void)state;
	ask_last(&seven, &seven, RK_OK, "");
	ask_last(&expired, &expired, RK_REJECTED, "has expired");
	ask_last(&unknown, &unknown, RK_ABSENT, "is not known");
	ask_last(&no_number, &no_number, RK_FAILED, "last_seq");
}

static void
ask_machine(struct answer *first, struct answer *second, enum rk_code expected,
	    const char *text)
{
	struct pair p = pair_start(first, second);
	struct rk_error err = {.code = RK_OK};
	struct rk_data answer;

	assert_error(rk_client_query(p.client, "?", 1, RK_STALE, &answer, &err),
		     &err, expected, text);
	if (expected == RK_OK)
		assert_string_equal(answer.data, second->body);
	pair_stop(p);
}

static void
query_goes_to_a_member_with_a_working_machine(void **state)
{
	(void)state;
	ask_machine(&no_machine, &seven, RK_OK, "");
	ask_machine(&halted, &seven, RK_OK, "");
	ask_machine(&halted, &halted, RK_FAILED, "halted");
	ask_machine(&no_machine, &no_machine, RK_ABSENT, "no machine");
	ask_machine(&no_machine, &refused, RK_USAGE, "type=x");
}

static void
follower_is_no_error(void **state)
{
	struct pair p = pair_start(&no_leader, &seven);
	struct rk_error err = {.code = RK_OK};
	bool leads;

	(void)state;
	assert_error(rk_client_first_leads(p.client, &leads, &err), &err, RK_OK,
		     "");
	assert_false(leads);
	pair_stop(p);
}

static enum fake_action
take_one_entry(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)user;
	if (r->body.len > 1)
		fake_reply(out, 413, "", PROBLEM("too-large", "too large", ""));
	else
		fake_reply(out, 200, "",
			   "{\"term\":1,\"replayed\":false,\"runs\":[[5,1]]}");
	return FAKE_REPLY;
}

static void
batch_that_is_accepted_in_halves_is_no_error(void **state)
{
	struct fake_server *s = fake_server_start(take_one_entry, nullptr);
	struct rk_client *c = client_at(fake_server_url(s), 60000);
	const struct rk_data entries[] = {{"a", 1}, {"b", 1}};
	const struct rk_batch batch = {
		.entries = entries, .count = 2, .session = "s", .first_seq = 1};
	struct rk_error err = {.code = RK_OK};
	struct rk_appended done;

	(void)state;
	assert_error(rk_client_append(c, &batch, &done, &err), &err, RK_OK, "");
	assert_int_equal(done.count, 2);
	rk_client_close(c);
	fake_server_stop(s);
}

/* Ask for a pause of an hour, and make the descriptor readable. */
static enum fake_action
ask_for_a_pause(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)r;
	fake_reply(out, 429, "Retry-After: 3600\r\n",
		   PROBLEM("busy", "busy", ""));
	eventfd_write(*(int *)user, 1);
	return FAKE_REPLY;
}

/* Let the reply arrive first, most likely; either order must give the same. */
static enum rk_watch
cancel_later(void *user)
{
	usleep(1000);
	return ++*(int *)user < 50 ? RK_WATCH_ON : RK_WATCH_CANCEL;
}

static void
call_that_is_cancelled_between_attempts_says_so(void **state)
{
	int fd = eventfd(0, EFD_CLOEXEC), count = 0;
	struct fake_server *s = fake_server_start(ask_for_a_pause, &fd);
	struct rk_client *c = client_at(fake_server_url(s), 0);
	struct rk_error err;
	uint64_t seq;

	(void)state;
	rk_client_watch(c, fd, cancel_later, &count);
	assert_error(rk_client_last_seq(c, "s", &seq, &err), &err, RK_FAILED,
		     "interrupted");
	assert_true(rk_client_cancelled(c));
	rk_client_close(c);
	fake_server_stop(s);
	close(fd);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			last_number_is_given_only_if_a_member_knows_it),
		cmocka_unit_test(query_goes_to_a_member_with_a_working_machine),
		cmocka_unit_test(follower_is_no_error),
		cmocka_unit_test(batch_that_is_accepted_in_halves_is_no_error),
		cmocka_unit_test(
			call_that_is_cancelled_between_attempts_says_so),
	};

	return unit_run("client_query", tests, LEN(tests));
}
