/* test_incarnations.c - what a member takes itself for.
 *
 * Whether it leads, and when its entries were made, is the test's to say
 * (-Wl,--wrap; see tests.mk). */

#include <stdio.h>
#include <string.h>

#include "unit.h"

#include "member/cluster/diverged.h"
#include "member/cluster/incarnations.h"
#include "member/cluster/members_parts.h"
#include "member/cluster/peers.h"
#include "member/cluster/standing.h"
#include "member/node/node.h"

/* The wrappers have no other place for it. */
static bool leads;

bool __wrap_node_is_leader(const struct node *n);
uint64_t __wrap_node_entry_time_ms(struct node *n, rk_index index);

bool
__wrap_node_is_leader(const struct node *n)
{
	(void)n;
	return leads;
}

/* Entry 1 was made at 1001, and so on. */
uint64_t
__wrap_node_entry_time_ms(struct node *n, rk_index index)
{
	(void)n;
	return 1000 + index;
}

#define OWN   "1111111111111111"
#define OTHER "2222222222222222"

/* Member 1 of so many, with so many entries of term 7. */
static struct node *
node_with(size_t count, struct hard_state hard_state, uint64_t entries)
{
	struct term_run run = {.term = 7, .count = entries};
	struct node *n = mem_alloc(1, sizeof *n);
	struct core_settings settings;
	struct core_start start = {.hard_state = hard_state,
				   .runs = &run,
				   .run_count = entries > 0,
				   .commit = entries / 2 + entries % 2};
	struct addresses a = {};

	while (start.initial.voters.count < count) {
		rk_id id = ++start.initial.voters.count;

		start.initial.voters.ids[id - 1] = id;
		assert_true(addresses_set(&a, id, "http://127.0.0.1:1"));
	}
	core_settings_init(&settings);
	settings.id = n->self.id = 1;
	n->core = core_new(&settings, &start);
	n->members = members_new();
	addresses_set_incarnation(&a, 1, OWN);
	members_push(n, 0, &a);
	n->self.incarnation = OWN;
	leads = false;
	return n;
}

static struct node *
node_of(size_t count)
{
	return node_with(count, (struct hard_state){7, 1}, 5);
}

static void
node_end_of(struct node *n)
{
	members_free(n->members);
	core_free(n->core);
	mem_free(n);
}

static bool
refuses(struct node *n, const struct peer_message *pm)
{
	enum problem_kind kind;
	char why[256];

	return !incarnations_accept_request(n, pm, &kind, why);
}

static const char *
trouble(const struct node *n)
{
	static char text[MEMBERS_TROUBLE_BYTES];

	return standing_trouble(n, text);
}

static void
refuse(struct node *n)
{
	static const char text[] = "{\"type\":\"/v1/problems/replaced\"}";

	incarnations_note_refusal(
		n, 1, (struct slice){(const uint8_t *)text, strlen(text)}, "");
}

static void
who_is_elected_all_the_same_is_no_other(void **state)
{
	struct node *n = node_of(3);

	(void)state;
	refuse(n);
	assert_int_equal(standing_of(n), STANDING_REPLACED);
	leads = true;
	incarnations_elected(n);
	assert_int_equal(standing_of(n), STANDING_MEMBER);
	refuse(n); /* That of another, which comes late. */
	assert_int_equal(standing_of(n), STANDING_MEMBER);
	node_end_of(n);
}

static void
who_elects_itself_may_be_another(void **state)
{
	struct node *n = node_of(1);

	(void)state;
	refuse(n);
	leads = true;
	incarnations_elected(n);
	assert_int_equal(standing_of(n), STANDING_REPLACED);
	node_end_of(n);
}

/* Else one that lost its disk would give the vote of the one that did not. */
static void
empty_log_votes_for_entries_only_if_it_voted_before(void **state)
{
	static const struct {
		rk_term term;
		bool has_voted;
		bool refuses;
	} rows[] = {
		{0, false, true},
		{7, false, true}, /* It heard a leader. */
		{7, true, false}, /* In an earlier term. */
	};
	struct peer_message pm = {
		.message = {.type = MESSAGE_VOTE,
			    .from = 2,
			    .term = 8,
			    .as.vote = {.last = {1, 1}}},
	};
	struct node *n;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(rows); i++) {
		n = node_with(3, (struct hard_state){rows[i].term, 0}, 0);
		n->members->has_voted = rows[i].has_voted;
		pm.expects[0] = '\0';
		assert_int_equal(refuses(n, &pm), rows[i].refuses);
		memcpy(pm.expects, OWN, sizeof OWN);
		assert_false(refuses(n, &pm));
		node_end_of(n);
	}
}

static void
empty_log_of_an_unlisted_member_gives_no_vote_for_entries(void **state)
{
	const struct peer_message pm = {
		.message = {.type = MESSAGE_VOTE,
			    .from = 2,
			    .term = 8,
			    .as.vote = {.last = {1, 1}}},
	};
	struct node *n = node_with(3, (struct hard_state){7, 2}, 0);

	(void)state;
	incarnations_note_vote(n);
	n->self.id = 4;
	assert_true(refuses(n, &pm));
	node_end_of(n);
}

static void
blank_directory_takes_no_term_from_a_refusal(void **state)
{
	const struct message refusal = {.type = MESSAGE_VOTE_REPLY, .term = 8};
	struct node *n = node_with(3, (struct hard_state){0, 0}, 0);

	(void)state;
	assert_false(incarnations_may_step_reply(n, &refusal));
	incarnations_note_vote(n);
	assert_true(incarnations_may_step_reply(n, &refusal));
	node_end_of(n);
}

/* A member whose removal is not committed may have the longest log, and must
 * then stand for election (thesis, 4.2.2). */
static void
only_a_listed_id_can_mean_another_directory(void **state)
{
	struct node *n = node_of(3);

	(void)state;
	n->identity.joined = true;
	n->self.id = 3; /* It is listed without an incarnation. */
	assert_true(incarnations_lists_other_directory(n));
	n->self.id = 4;
	assert_false(incarnations_lists_other_directory(n));
	node_end_of(n);
}

/* A member that has joined stands for election only if it is named. */
static void
each_configuration_names_the_directories_that_have_replied(void **state)
{
	const struct peer_message pm = {
		.incarnation = OTHER,
		.message = {.type = MESSAGE_APPEND_REPLY, .from = 2}};
	const struct configuration only_2 = {
		.voters = {.count = 1, .ids = {2}}};
	struct node *n = node_of(3);
	struct bytes text = {};

	(void)state;
	assert_true(incarnations_accept_reply(n, &pm));
	members_encode_own(n, &only_2, nullptr, &text);
	assert_non_null(memmem(text.data, text.len, OTHER, strlen(OTHER)));
	bytes_close(&text);
	node_end_of(n);
}

/* That of an earlier leader, which expects another directory. */
static void
hear(struct node *n, struct log_end prev, rk_index commit)
{
	struct peer_message pm = {
		.message = {.type = MESSAGE_APPEND,
			    .from = 2,
			    .term = 5,
			    .as.append = {.prev = prev, .commit = commit}},
		.expects = OTHER,
	};

	assert_true(refuses(n, &pm));
}

static void
sole_leader_is_another_if_it_lacks_what_is_committed(void **state)
{
	static const struct {
		struct log_end prev;
		rk_index commit;
		enum standing standing;
	} rows[] = {
		{{5, 7}, 5, STANDING_MEMBER}, /* Late. */
		{{4, 5}, 3, STANDING_MEMBER}, /* It was overwritten. */
		{{4, 5}, 4, STANDING_REPLACED},
		{{9, 5}, 6, STANDING_REPLACED},
	};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(rows); i++) {
		struct node *n = node_of(1);

		leads = true;
		hear(n, rows[i].prev, rows[i].commit);
		assert_int_equal(standing_of(n), rows[i].standing);
		node_end_of(n);
	}
}

/* That of another leader, which does not know what directory this is. */
static bool
is_refused(struct node *n)
{
	struct peer_message pm = {
		.message = {.type = MESSAGE_HEARTBEAT, .from = 2, .term = 9}};

	return refuses(n, &pm);
}

static void
only_voter_hears_no_other_leader(void **state)
{
	struct node *n = node_of(1);

	(void)state;
	assert_true(is_refused(n));
	assert_int_equal(standing_of(n), STANDING_REPLACED);
	node_end_of(n);
	n = node_of(3);
	assert_false(is_refused(n));
	assert_int_equal(standing_of(n), STANDING_MEMBER);
	node_end_of(n);
}

/* It voted for itself, too, when that one was elected. */
static void
only_voter_hears_who_led_before_the_others_left(void **state)
{
	struct peer_message pm = {
		.message = {.type = MESSAGE_HEARTBEAT, .from = 2, .term = 7}};
	struct node *n = node_of(1);

	(void)state;
	n->members->led_term = 7;
	assert_false(refuses(n, &pm));
	assert_int_equal(standing_of(n), STANDING_MEMBER);
	node_end_of(n);
}

/* An append of member `from`, who leads in term 9. */
static bool
refuses_append(struct node *n, rk_id from, struct log_end prev,
	       uint64_t time_ms)
{
	struct peer_message pm = {.message = {.type = MESSAGE_APPEND,
					      .from = from,
					      .term = 9,
					      .held = {prev.index, time_ms},
					      .as.append = {.prev = prev}}};

	snprintf(pm.incarnation, sizeof pm.incarnation, "%016" PRIu64, from);
	return refuses(n, &pm);
}

static void
entry_of_another_log_is_told_by_its_time(void **state)
{
	static const struct {
		struct log_end prev;
		uint64_t time_ms;
		bool refused;
	} rows[] = {
		{{5, 7}, 1005, false}, {{5, 7}, 1004, true},
		{{5, 7}, 0, false},    /* Not said. */
		{{6, 7}, 1, false},    /* There is none here. */
		{{5, 8}, 1005, false}, /* Another, but not committed. */
		{{0, 0}, 0, false},
	};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(rows); i++) {
		struct node *n = node_of(3);

		assert_int_equal(
			refuses_append(n, 2, rows[i].prev, rows[i].time_ms),
			rows[i].refused);
		/* It may be the leader that is wrong. */
		assert_int_equal(standing_of(n), STANDING_MEMBER);
		assert_true(incarnations_try_campaign(n));
		assert_int_equal(trouble(n) != nullptr, rows[i].refused);
		assert_int_equal(diverged_take_misled(n), rows[i].refused);
		assert_false(diverged_take_misled(n));
		node_end_of(n);
	}
}

/* A majority that was put back has elected another for the term of the entries
 * that this member has. */
static void
entry_of_another_log_is_told_where_it_is_sent(void **state)
{
	static const char *const lines[] = {
		"{\"index\":5,\"term\":7,\"type\":\"noop\","
		"\"time\":\"1970-01-01T00:00:01.005Z\",\"data\":\"\"}\n",
		"{\"index\":5,\"term\":7,\"type\":\"noop\","
		"\"time\":\"1970-01-01T00:00:01.006Z\",\"data\":\"\"}\n",
	};
	struct term_run run = {.term = 7, .count = 1};
	struct peer_message pm = {.incarnation = "0000000000000002",
				  .message = {.type = MESSAGE_APPEND,
					      .from = 2,
					      .term = 8,
					      .held = {4, 1004},
					      .as.append = {.prev = {4, 7},
							    .count = 1,
							    .runs = &run,
							    .run_count = 1}}};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(lines); i++) {
		struct node *n = node_of(3);

		pm.body = (struct slice){(const uint8_t *)lines[i],
					 strlen(lines[i])};
		assert_int_equal(refuses(n, &pm), i == 1);
		node_end_of(n);
	}
}

/* Entries up to 3 are committed here. Member 2 sends two entries of term 9. */
static bool
refuses_entries(struct node *n, struct log_end prev)
{
	struct term_run run = {.term = 9, .count = 2};
	struct peer_message pm = {.incarnation = "0000000000000002",
				  .message = {.type = MESSAGE_APPEND,
					      .from = 2,
					      .term = 9,
					      .as.append = {.prev = prev,
							    .count = 2,
							    .runs = &run,
							    .run_count = 1}}};

	return refuses(n, &pm);
}

static void
committed_entries_that_the_leader_lacks_are_named(void **state)
{
	static const struct {
		struct log_end prev;
		const char *named;
	} rows[] = {
		{{0, 0}, "entries 1 to 3;"},
		{{2, 7}, "entries 3 to 3;"},
		{{3, 8}, "entries up to 3;"},
		{{3, 7}, nullptr}, /* The rest is not committed. */
		{{4, 8}, nullptr},
	};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(rows); i++) {
		struct node *n = node_of(3);

		assert_int_equal(refuses_entries(n, rows[i].prev),
				 rows[i].named != nullptr);
		if (rows[i].named)
			assert_non_null(strstr(trouble(n), rows[i].named));
		else
			assert_null(trouble(n));
		node_end_of(n);
	}
}

static void
entries_are_named_until_a_leader_has_them(void **state)
{
	struct peer_message pm = {
		.incarnation = OTHER,
		.message = {.type = MESSAGE_HEARTBEAT, .from = 3, .term = 10}};
	struct node *n = node_of(3);

	(void)state;
	assert_true(refuses_entries(n, (struct log_end){1, 7}));
	pm.message.as.heartbeat.commit = 2;
	assert_false(refuses(n, &pm));
	assert_int_equal(diverged_last(n), 3);
	pm.message.as.heartbeat.commit = 3;
	assert_false(refuses(n, &pm));
	assert_int_equal(diverged_last(n), 0);
	node_end_of(n);
}

static void
who_alone_has_entries_is_told_to_keep_them(void **state)
{
	static const char text[] = "{\"type\":\"/v1/problems/conflict\"}";
	struct slice conflict = {(const uint8_t *)text, strlen(text)};
	struct peer_message pm = {
		.incarnation = OTHER,
		.message = {.type = MESSAGE_VOTE_REPLY, .from = 3}};
	struct node *n = node_of(3);

	(void)state;
	incarnations_note_refusal(n, 2, conflict, "");
	assert_null(trouble(n));
	incarnations_note_refusal(n, 3, conflict, "");
	assert_int_equal(strncmp(trouble(n), "keep this directory", 19), 0);
	assert_true(incarnations_accept_reply(n, &pm));
	assert_null(trouble(n));
	node_end_of(n);
}

/* By a heartbeat, or the first piece of a snapshot: until an append comes that
 * tells, the stranger would lead. */
static void
leader_of_another_log_is_told_by_any_entry(void **state)
{
	static const struct {
		enum message_type type;
		rk_index held;
		uint64_t time_ms;
		bool refused;
	} rows[] = {
		{MESSAGE_SNAPSHOT, 3, 1003, false},
		{MESSAGE_SNAPSHOT, 3, 1004, true},
		{MESSAGE_SNAPSHOT, 3, 0, false},
		{MESSAGE_SNAPSHOT, 4, 1005, false}, /* Not committed. */
		{MESSAGE_HEARTBEAT, 3, 1003, false},
		{MESSAGE_HEARTBEAT, 3, 1004, true},
		{MESSAGE_HEARTBEAT, 4, 1005, false},
	};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(rows); i++) {
		struct node *n = node_of(3);
		struct peer_message pm = {
			.message = {.type = rows[i].type,
				    .from = 2,
				    .term = 9,
				    .held = {rows[i].held, rows[i].time_ms}},
			.incarnation = OTHER};

		assert_int_equal(refuses(n, &pm), rows[i].refused);
		assert_int_equal(diverged_take_misled(n), rows[i].refused);
		node_end_of(n);
	}
}

static void
leader_with_another_log_stays_a_stranger(void **state)
{
	struct node *n = node_of(3);

	(void)state;
	assert_true(refuses_append(n, 2, (struct log_end){5, 7}, 1));
	/* What does not tell them apart is refused as well. */
	assert_true(refuses_append(n, 2, (struct log_end){9, 9}, 0));
	assert_false(refuses_append(n, 3, (struct log_end){5, 7}, 1005));
	assert_int_equal(standing_of(n), STANDING_MEMBER);
	assert_true(refuses_append(n, 2, (struct log_end){9, 9}, 0));
	node_end_of(n);
}

static void
who_was_elected_is_not_replaced_by_a_stranger(void **state)
{
	struct node *n = node_of(3);

	(void)state;
	leads = true;
	assert_true(refuses_append(n, 2, (struct log_end){5, 7}, 1));
	assert_int_equal(standing_of(n), STANDING_MEMBER);
	node_end_of(n);
}

/* Member 2 leads in term 9, by this directory, and that is all it says. */
static void
follow(struct node *n, const char *incarnation)
{
	struct peer_message pm = {.message = {.type = MESSAGE_HEARTBEAT,
					      .from = 2,
					      .to = 1,
					      .term = 9}};
	struct event ev = {.type = EVENT_RECEIVE, .as.receive = &pm.message};
	struct effects fx;

	memcpy(pm.incarnation, incarnation, sizeof pm.incarnation);
	assert_false(refuses(n, &pm));
	assert_int_equal(core_step(n->core, &ev, &fx), CORE_OK);
	assert_int_equal(core_leader(n->core), 2);
}

static void
stranger_is_not_followed_any_longer(void **state)
{
	struct node *n = node_of(3);

	(void)state;
	n->peers = peers_new();
	n->now_ms = 1;
	follow(n, "0000000000000002");
	assert_int_equal(peers_deadline_ms(n), 0);
	assert_true(refuses_append(n, 2, (struct log_end){5, 7}, 1));
	/* The core is to hear that its leader has gone. */
	assert_int_equal(peers_deadline_ms(n), n->now_ms);
	peers_free(n->peers);
	node_end_of(n);
}

/* The leader has taken the place of a member that was lost, and began anew. */
static void
stranger_by_the_leaders_id_does_not_end_its_time(void **state)
{
	struct node *n = node_of(3);

	(void)state;
	n->peers = peers_new();
	n->now_ms = 1;
	follow(n, OTHER);
	assert_true(refuses_append(n, 2, (struct log_end){5, 7}, 1));
	assert_int_equal(peers_deadline_ms(n), 0);
	peers_free(n->peers);
	node_end_of(n);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(who_is_elected_all_the_same_is_no_other),
		cmocka_unit_test(who_elects_itself_may_be_another),
		cmocka_unit_test(
			empty_log_votes_for_entries_only_if_it_voted_before),
		cmocka_unit_test(
			empty_log_of_an_unlisted_member_gives_no_vote_for_entries),
		cmocka_unit_test(blank_directory_takes_no_term_from_a_refusal),
		cmocka_unit_test(only_a_listed_id_can_mean_another_directory),
		cmocka_unit_test(
			each_configuration_names_the_directories_that_have_replied),
		cmocka_unit_test(
			sole_leader_is_another_if_it_lacks_what_is_committed),
		cmocka_unit_test(only_voter_hears_no_other_leader),
		cmocka_unit_test(
			only_voter_hears_who_led_before_the_others_left),
		cmocka_unit_test(entry_of_another_log_is_told_by_its_time),
		cmocka_unit_test(entry_of_another_log_is_told_where_it_is_sent),
		cmocka_unit_test(
			committed_entries_that_the_leader_lacks_are_named),
		cmocka_unit_test(entries_are_named_until_a_leader_has_them),
		cmocka_unit_test(who_alone_has_entries_is_told_to_keep_them),
		cmocka_unit_test(leader_of_another_log_is_told_by_any_entry),
		cmocka_unit_test(leader_with_another_log_stays_a_stranger),
		cmocka_unit_test(who_was_elected_is_not_replaced_by_a_stranger),
		cmocka_unit_test(stranger_is_not_followed_any_longer),
		cmocka_unit_test(
			stranger_by_the_leaders_id_does_not_end_its_time),
	};

	return unit_run("incarnations", tests, LEN(tests));
}
