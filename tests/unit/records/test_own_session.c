/* test_own_session.c - a session for the single writes of programs. */

#include "unit.h"

#include <stdio.h>

#include "base/limits.h"
#include "records/own_session.h"

static unsigned made;

static void
make_id(char id[17])
{
	snprintf(id, 17, "%u", ++made);
}

static void
assert_next(struct own_session *s, const char *id, uint64_t seq)
{
	own_session_next(s, make_id);
	assert_string_equal(s->id, id);
	assert_int_equal(s->seq, seq);
}

static void
session_is_reused_only_once_the_cluster_knows_it(void **state)
{
	struct own_session s = {};

	(void)state;
	made = 0;
	assert_next(&s, "1", 1);
	assert_false(own_session_note(&s, RK_UNKNOWN, false));
	assert_next(&s, "2", 1);
	assert_false(own_session_note(&s, RK_OK, false));
	assert_next(&s, "2", 2);
	assert_false(own_session_note(&s, RK_UNKNOWN, false));
	assert_next(&s, "2", 3);
	assert_true(own_session_note(&s, RK_REJECTED, true));
	assert_next(&s, "3", 1);
	assert_false(own_session_note(&s, RK_REJECTED, true));
}

static void
session_ends_with_its_runs_its_minute_or_its_process(void **state)
{
	struct own_session s = {};
	uint64_t seq;

	(void)state;
	made = 0;
	for (seq = 1; seq <= LIMIT_SESSION_RUNS_SURE; seq++) {
		assert_next(&s, "1", seq);
		own_session_note(&s, RK_OK, false);
	}
	assert_next(&s, "2", 1);
	own_session_note(&s, RK_OK, false);
	s.begun_s -= 60;
	assert_next(&s, "3", 1);
	own_session_note(&s, RK_OK, false);
	s.process++;
	assert_next(&s, "4", 1);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			session_is_reused_only_once_the_cluster_knows_it),
		cmocka_unit_test(
			session_ends_with_its_runs_its_minute_or_its_process),
	};

	return unit_run("own_session", tests, LEN(tests));
}
