/* test_inbound_scope.c - what a member may ask for its clients. */

#include "unit.h"

#include <stdio.h>

#include "talk.h"

static int
ask(struct talk *t, const char *path, const char *scope)
{
	char header[64];
	int status;

	snprintf(header, sizeof header, INBOUND_SCOPE ": %s",
		 scope != nullptr ? scope : "");
	t->headers[0] = scope != nullptr ? header : nullptr;
	status = talk_ask(t, path);
	t->headers[0] = nullptr;
	return status;
}

static void
member_asks_with_the_rights_of_its_client(void **state)
{
	static const struct {
		const char *scope;
		int open, read, append, admin, member;
	} all[] = {
		{nullptr, 200, 200, 200, 200, 200},
		{"member", 200, 200, 200, 200, 200},
		{"admin", 200, 200, 200, 200, 403},
		{"append", 200, 200, 200, 403, 403},
		{"read", 200, 200, 403, 403, 403},
		{"none", 200, 403, 403, 403, 403},
		/* Whatever is not known gives no rights. */
		{"Member", 200, 403, 403, 403, 403},
		{"member, read", 200, 403, 403, 403, 403},
		{"append:jobs/*", 200, 403, 403, 403, 403},
	};
	struct talk t;
	size_t i;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	talk_be(&t, "member-2");
	for (i = 0; i < LEN(all); i++) {
		assert_int_equal(ask(&t, "/open", all[i].scope), all[i].open);
		assert_int_equal(ask(&t, "/read", all[i].scope), all[i].read);
		assert_int_equal(ask(&t, "/append", all[i].scope),
				 all[i].append);
		assert_int_equal(ask(&t, "/admin", all[i].scope), all[i].admin);
		assert_int_equal(ask(&t, "/member", all[i].scope),
				 all[i].member);
	}
	assert_int_equal(ask(&t, "/append", "read"), 403);
	assert_true(talk_says(&t, "a client of member 2 has the scope read, "
				  "and this needs append"));
	talk_end(&t);
}

/* As when a proxy adds one to that of its client. */
static void
least_of_several_scopes_counts(void **state)
{
	struct talk t;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	talk_be(&t, "member-2");
	t.headers[1] = "raft-scope: read";
	assert_int_equal(ask(&t, "/append", "member"), 403);
	assert_int_equal(ask(&t, "/read", "member"), 200);
	assert_int_equal(ask(&t, "/read", "none"), 403);
	talk_end(&t);
}

static void
answer_if_from_a_member(struct http *h, struct inbound_request *r)
{
	struct bytes body = {};

	(void)h;
	inbound_reply(r, inbound_member(r) == 2 ? 200 : 409, nullptr, &body);
}

static void
client_of_a_member_is_no_member(void **state)
{
	struct talk t;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	t.http.handle = answer_if_from_a_member;
	talk_be(&t, "member-2");
	assert_int_equal(ask(&t, "/admin", nullptr), 200);
	assert_int_equal(ask(&t, "/admin", "admin"), 409);
	talk_end(&t);
}

static void
others_gain_nothing_by_naming_a_scope(void **state)
{
	struct talk t;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_LOOPBACK);
	talk_be(&t, "alice");
	assert_int_equal(ask(&t, "/append", "member"), 200);
	assert_int_equal(ask(&t, "/admin", "member"), 403);
	talk_be(&t, "bob");
	assert_int_equal(ask(&t, "/append", "append"), 403);
	talk_be(&t, nullptr);
	assert_int_equal(ask(&t, "/member", "member"), 403);
	talk_end(&t);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(member_asks_with_the_rights_of_its_client),
		cmocka_unit_test(least_of_several_scopes_counts),
		cmocka_unit_test(client_of_a_member_is_no_member),
		cmocka_unit_test(others_gain_nothing_by_naming_a_scope),
	};

	return unit_run("inbound_scope", tests, LEN(tests));
}
