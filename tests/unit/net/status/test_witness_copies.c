/* test_witness_copies.c - what the verdict and the page say with a witness. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "member/page/view.h"
#include "net/status/verdict.h"

/* Member 1 leads and has 9000 entries; member 3 is the witness. */
struct fixture {
	struct rk_member_status members[3];
	char json[160];
};

/* Member 2 has the entries up to `second`, and the witness from `first` on. */
static void
fill(struct fixture *f, rk_index second, rk_index first, unsigned mebibytes)
{
	static const char *const roles[] = {"leader", "follower", "witness"};
	size_t i;

	for (i = 0; i < 3; i++) {
		f->members[i] = (struct rk_member_status){
			.id = i + 1,
			.voter = true,
			.reachable = true,
			.leader = 1,
			.last = i == 1 ? second : 9000,
			.commit = 9000,
			.applied = i == 2 ? 0 : 9000,
			.disk = "ok",
			.has_stream = i != 0,
			.stream = {.state = "line-rate",
				   .match = i == 1 ? second : 9000},
			.witness = i == 2};
		strcpy(f->members[i].role, roles[i]);
	}
	snprintf(f->json, sizeof f->json,
		 "{\"witness_everywhere\":%u,\"witness_bytes\":%u,"
		 "\"witness_limit_bytes\":%u}",
		 (unsigned)second, mebibytes << 20, 64U << 20);
	f->members[2].json = f->json;
	f->members[2].first = first;
}

static void
stop(struct rk_member_status *m)
{
	m->reachable = false;
	m->last = 0;
	m->role[0] = '\0';
	m->stream.contact_ms_ago = 3 * 3600000;
}

/* The verdict must have `verdict`, and the page `on_page` unless it is null. */
static void
expect(struct fixture *f, const char *verdict, const char *tolerance,
       const char *on_page)
{
	struct rk_cluster_status s = {.members = f->members, .count = 3};
	struct bytes page = {};
	char text[1024];

	verdict_judge(&s);
	rk_cluster_status_text(&s, text, sizeof text);
	if (strstr(text, verdict) == nullptr)
		fail_msg("%s", text);
	rk_cluster_tolerance_text(&s, text, sizeof text);
	assert_string_equal(text, tolerance);
	view_write(&page, &(struct view){.status = &s, .self = f->members});
	bytes_append_char(&page, '\0');
	if (on_page != nullptr)
		assert_non_null(strstr((const char *)page.data, on_page));
	else
		assert_null(strstr((const char *)page.data, "<b>Copies"));
	bytes_close(&page);
}

#define NEXT "the next failure can stop the cluster"

static void
witness_is_not_behind_in_applying(void **state)
{
	struct fixture f;

	(void)state;
	fill(&f, 9000, 9001, 0);
	/* These replies are older than that of the witness. */
	f.members[1].last = f.members[1].stream.match = 8000;
	expect(&f,
	       "healthy: leader 1 in term 0, 3 of 3 members up; member 3 is a "
	       "witness",
	       "any one member may fail", nullptr);
}

static void
witness_is_the_second_copy_within_its_limit(void **state)
{
	struct fixture f;

	(void)state;
	fill(&f, 811, 812, 12);
	stop(&f.members[1]);
	expect(&f,
	       "degraded: member 2: not reachable; new entries are on member 1 "
	       "and witness 3 (12 MiB of 64 MiB); leader 1",
	       NEXT, "</b>: new entries are on member 1");
	fill(&f, 811, 812, 48);
	stop(&f.members[1]);
	expect(&f,
	       "member 2 has been away for 3 h, and in about 60 min only "
	       "member 1 will have all entries",
	       NEXT, "in about 60 min");
}

static void
only_copy_is_named_until_there_is_another(void **state)
{
	struct fixture f;

	(void)state;
	fill(&f, 811, 813, 64);
	stop(&f.members[1]);
	expect(&f, "only member 1 has the entries 812 to 812. If it fails",
	       NEXT, "Start member 2, or take a copy");
	/* All three are up, but member 2 has not caught up. */
	fill(&f, 811, 5000, 64);
	expect(&f,
	       "degraded: member 2: lacks entries; only member 1 has the "
	       "entries 812 to 4999",
	       NEXT, "lost. Take a copy");
	/* The witness is down, and member 2 is still catching up. */
	fill(&f, 811, 812, 12);
	stop(&f.members[2]);
	expect(&f, "only member 1 has the entries 812 to 9000", NEXT,
	       "to 9000");
	/* Member 2 has lost its disk, but had confirmed all entries. */
	fill(&f, 9000, 5000, 0);
	f.members[1].last = 0;
	strcpy(f.members[1].error, "replaced");
	expect(&f, "only member 1 has the entries 1 to 4999", NEXT,
	       "1 to 4999");
}

static void
witness_that_leads_is_no_leader(void **state)
{
	struct fixture f;

	(void)state;
	fill(&f, 811, 5000, 64);
	stop(&f.members[0]);
	f.members[1].leader = f.members[2].leader = 3;
	expect(&f,
	       "no-quorum: no leader: member 2 lacks entries 812 to 4999, "
	       "which only member 1 has: start member 1;",
	       "start member 1", "which only member 1 has");
	f.members[2].first = 812;
	expect(&f, "no-quorum: no leader;", "no leader has a majority",
	       nullptr);
}

static void
voters_that_are_apart_cost_the_tolerance(void **state)
{
	struct fixture f;

	(void)state;
	fill(&f, 9000, 9001, 0);
	strcpy(f.members[1].error, "cannot reach member 3: timed out");
	strcpy(f.members[2].error, "cannot reach member 2: timed out");
	f.members[1].json = f.members[2].json =
		(char[]){"{\"error_kind\":\"unreachable\"}"};
	expect(&f,
	       "degraded: member 2: cannot reach member 3: timed out; member "
	       "3: cannot reach member 2: timed out; l",
	       NEXT, nullptr);
	/* A cause comes before its effect. */
	strcpy(f.members[2].error, "its certificate has expired");
	f.members[2].json = (char[]){"{\"error_kind\":\"certificate\"}"};
	expect(&f,
	       "degraded: member 3: its certificate has expired; member 2: "
	       "cannot reach member 3: timed out; l",
	       NEXT, nullptr);
}

static void
leader_that_cannot_reach_a_running_member_is_named(void **state)
{
	struct fixture f;

	(void)state;
	fill(&f, 9000, 9001, 0);
	f.members[1].leader = 0;
	f.members[1].stream.contact_ms_ago = 60000;
	/* It has only just started. */
	expect(&f, "member 2: does not follow the leader; leader 1", NEXT,
	       nullptr);
	f.members[1].uptime_ms = 60000;
	expect(&f,
	       "follow the leader; member 1: cannot reach member 2; leader 1",
	       NEXT, nullptr);
}

static void
cluster_that_commits_nothing_has_no_quorum(void **state)
{
	struct fixture f;

	(void)state;
	fill(&f, 9000, 9001, 0);
	strcpy(f.members[0].error, "nothing was committed for 7 s");
	f.members[0].json = (char[]){"{\"error_kind\":\"no-commit\"}"};
	strcpy(f.members[1].error, "the disk hangs");
	expect(&f,
	       "no-quorum: nothing was committed for 7 s; member 2: the disk "
	       "hangs; l",
	       "no leader has a majority", nullptr);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(witness_is_not_behind_in_applying),
		cmocka_unit_test(witness_is_the_second_copy_within_its_limit),
		cmocka_unit_test(only_copy_is_named_until_there_is_another),
		cmocka_unit_test(witness_that_leads_is_no_leader),
		cmocka_unit_test(voters_that_are_apart_cost_the_tolerance),
		cmocka_unit_test(
			leader_that_cannot_reach_a_running_member_is_named),
		cmocka_unit_test(cluster_that_commits_nothing_has_no_quorum),
	};

	return unit_run("witness_copies", tests, LEN(tests));
}
