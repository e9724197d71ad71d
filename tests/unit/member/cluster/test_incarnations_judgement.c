/* test_incarnations_judgement.c - each rule by which a member's request is let
 * in or not. */

#include "unit.h"

#include "member/cluster/incarnations.h"

#define LATE_LEADER FACT_OF_LEADER
#define LEADER      (FACT_OF_LEADER | FACT_LEADS)
#define NEW_LEADER  (LEADER | FACT_NEWER_TERM)
#define VOTE        FACT_OF_VOTE

/* One for each judgement, in their order, and more where a fact must not
 * matter. */
static const struct {
	const char *what;
	unsigned int facts;
	size_t judgement;
	enum verdict verdict;
	unsigned int findings;
} rows[] = {
	{"a new leader means another directory",
	 FACT_FOR_ANOTHER | NEW_LEADER | FACT_RECORDED, 0, VERDICT_MISDIRECTED,
	 FINDING_REPLACED},
	{"the leader does, and the log does not name this one",
	 FACT_FOR_ANOTHER | LEADER, 1, VERDICT_MISDIRECTED, FINDING_REPLACED},
	{"a late leader does, and this one began anew alone",
	 FACT_FOR_ANOTHER | LATE_LEADER | FACT_LEADS_ALONE, 2,
	 VERDICT_MISDIRECTED, FINDING_REPLACED},
	{"it took in others, but lacks what is committed",
	 FACT_FOR_ANOTHER | LATE_LEADER | FACT_LEADS_ALONE |
		 FACT_HAS_MORE_COMMITTED | FACT_RECORDED,
	 3, VERDICT_MISDIRECTED, FINDING_REPLACED},
	{"the leader is of before this one came in",
	 FACT_FOR_ANOTHER | LEADER | FACT_RECORDED, 4, VERDICT_MISDIRECTED, 0},
	{"a late leader is", FACT_FOR_ANOTHER | LATE_LEADER, 4,
	 VERDICT_MISDIRECTED, 0},
	{"a candidate knows no better", FACT_FOR_ANOTHER | VOTE, 4,
	 VERDICT_MISDIRECTED, 0},

	{"another entry, and this member could lead alone",
	 LEADER | FACT_OTHER_ENTRY | FACT_SOLE_VOTER, 5, VERDICT_OTHER_LOG,
	 FINDING_FOREIGN_LOG | FINDING_REPLACED},
	{"another entry", LEADER | FACT_OTHER_ENTRY, 6, VERDICT_OTHER_LOG,
	 FINDING_FOREIGN_LOG},
	{"another leads where only this member can", LEADER | FACT_SOLE_VOTER,
	 7, VERDICT_OTHER_LOG, FINDING_REPLACED},
	{"a late one did, and has more committed",
	 LATE_LEADER | FACT_SOLE_VOTER | FACT_HAS_MORE_COMMITTED, 8,
	 VERDICT_OTHER_LOG, FINDING_REPLACED},
	{"a late one did", LATE_LEADER | FACT_SOLE_VOTER, 9, VERDICT_OTHER_LOG,
	 0},
	{"a stranger comes again", LEADER | FACT_HAS_FOREIGN_LOG, 10,
	 VERDICT_OTHER_LOG, 0},

	{"the leader", LEADER | FACT_FOR_THIS, 11, VERDICT_ACCEPT,
	 FINDING_LEADER},
	{"a leader who says not whom it means", NEW_LEADER, 11, VERDICT_ACCEPT,
	 FINDING_LEADER},

	{"a vote of a disk that was lost", VOTE | FACT_BLANK | FACT_IS_LONGER,
	 12, VERDICT_BLANK, 0},
	{"this member was replaced by a known one",
	 VOTE | FACT_REPLACED | FACT_KNOWS_SUCCESSOR | FACT_IS_AHEAD, 13,
	 VERDICT_NO_VOTE, 0},
	{"this member was replaced, and has nothing",
	 VOTE | FACT_REPLACED | FACT_BLANK, 14, VERDICT_NO_VOTE, 0},
	{"the candidate may know more of the members",
	 VOTE | FACT_IS_AHEAD | FACT_WAS_REPLACED | FACT_WAS_REMOVED, 15,
	 VERDICT_ACCEPT, 0},
	{"this very directory is asked",
	 VOTE | FACT_FOR_THIS | FACT_BLANK | FACT_IS_LONGER | FACT_IS_AHEAD |
		 FACT_REPLACED | FACT_KNOWS_SUCCESSOR,
	 15, VERDICT_ACCEPT, 0},
	{"the candidate was replaced",
	 VOTE | FACT_WAS_REPLACED | FACT_WAS_REMOVED, 16, VERDICT_REPLACED, 0},
	{"the candidate was removed", VOTE | FACT_WAS_REMOVED, 17,
	 VERDICT_REMOVED, 0},

	{"a candidate", VOTE, 18, VERDICT_ACCEPT, 0},
	{"a blank one votes for another", VOTE | FACT_BLANK, 18, VERDICT_ACCEPT,
	 0},
	{"the core sees to a late leader", LATE_LEADER, 18, VERDICT_ACCEPT, 0},
};

static void
each_judgement_holds_where_it_should(void **state)
{
	const struct request_rule *j;
	size_t i, next = 0;

	(void)state;
	for (i = 0; i < LEN(rows); i++) {
		j = incarnations_rule_for(rows[i].facts);
		if ((size_t)(j - incarnations_rules) != rows[i].judgement ||
		    j->verdict != rows[i].verdict ||
		    j->findings != rows[i].findings)
			fail_msg("%s: judged by %zu", rows[i].what,
				 (size_t)(j - incarnations_rules));
		assert_true(rows[i].judgement <= next);
		next += rows[i].judgement == next;
	}
	assert_int_equal(next, incarnations_rule_count);
}

/* What a request may tell is all that a member goes by. */
static void
some_judgement_holds_for_any_facts(void **state)
{
	unsigned int facts;

	(void)state;
	for (facts = 0; facts < 1U << FACT_COUNT; facts++)
		assert_true(incarnations_rule_for(facts) <
			    incarnations_rules + incarnations_rule_count);
}

/* A vote that was given is not given again, whatever else is known. */
static void
lost_disk_never_votes_for_more_entries(void **state)
{
	const unsigned int lost = VOTE | FACT_BLANK | FACT_IS_LONGER;
	unsigned int facts;

	(void)state;
	for (facts = 0; facts < 1U << FACT_COUNT; facts++) {
		if ((facts & lost) == lost && !(facts & FACT_FOR_THIS) &&
		    !(facts & FACT_OF_LEADER) && !(facts & FACT_LEADS))
			assert_int_not_equal(
				incarnations_rule_for(facts)->verdict,
				VERDICT_ACCEPT);
	}
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_judgement_holds_where_it_should),
		cmocka_unit_test(some_judgement_holds_for_any_facts),
		cmocka_unit_test(lost_disk_never_votes_for_more_entries),
	};

	return unit_run("incarnations_judgement", tests, LEN(tests));
}
