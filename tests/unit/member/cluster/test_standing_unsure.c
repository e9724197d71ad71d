/* test_standing_unsure.c - what a learner does that hears no leader.
 *
 * Its questions come here, and the test answers (-Wl,--wrap; see tests.mk). */

#include <string.h>

#include "unit.h"

#include "member/cluster/members_parts.h"
#include "member/cluster/standing.h"

#define OWN   "1111111111111111"
#define OTHER "2222222222222222"

/* The last question; the wrapper has no other place for it. */
static struct outbound_request asked;

struct outbound_call *
__wrap_outbound_start(struct outbound *out,
		      const struct outbound_request *request);

struct outbound_call *
__wrap_outbound_start(struct outbound *out,
		      const struct outbound_request *request)
{
	(void)out;
	asked = *request;
	return nullptr;
}

/* Member 1 is a learner, and 2 and 3 vote. */
static int
setup(void **state)
{
	struct node *n = mem_alloc(1, sizeof *n);
	struct core_start start = {
		.initial = {.voters = {.count = 2, .ids = {2, 3}},
			    .learners = {.count = 1, .ids = {1}}}};

	core_settings_init(&n->settings.core);
	n->settings.core.id = n->self.id = 1;
	n->self.incarnation = OWN;
	n->self.cluster = OTHER;
	n->core = core_new(&n->settings.core, &start);
	n->members = members_new();
	assert_true(addresses_set(&n->addresses, 1, "http://h1:1"));
	assert_true(addresses_set(&n->addresses, 2, "http://h2:1"));
	assert_true(addresses_set(&n->addresses, 3, "http://h3:1"));
	members_push(n, 0, &n->addresses);
	n->now_ms = 1000000;
	asked = (struct outbound_request){};
	*state = n;
	return 0;
}

static int
teardown(void **state)
{
	struct node *n = *state;

	members_free(n->members);
	core_free(n->core);
	mem_free(n);
	return 0;
}

static void
wait_and_ask(struct node *n)
{
	standing_tick_unsure(n);
	assert_null(asked.url); /* A leader may still come. */
	n->now_ms += 2 * n->settings.core.election_timeout_max_ms;
	standing_tick_unsure(n);
	assert_non_null(asked.url);
}

static void
answer(struct node *n, int status, const char *text)
{
	const struct outbound_reply reply = {
		.outcome = OUTBOUND_OK,
		.status = status,
		.body = {(const uint8_t *)text, strlen(text)}};

	asked.done(n, nullptr, &reply);
}

/* An answer about members 2 and 3, and perhaps more. */
#define MEMBERS(index, committed, learners, addresses, more)                   \
	"{\"index\":" index ",\"committed\":" committed                        \
	",\"voters\":[2,3],\"learners\":[" learners                            \
	"],\"addresses\":{" addresses                                          \
	"\"2\":\"http://h2:1\",\"3\":\"http://h3:1\"}" more "}"
#define WITHOUT_IT(index, committed) MEMBERS(index, committed, "", "", "")
#define WITH_IT(incarnation)                                                   \
	MEMBERS("9", "true", "1", "\"1\":\"http://h1:1\",",                    \
		",\"incarnations\":{\"1\":\"" incarnation "\"}")

static void
it_asks_all_others_in_turn(void **state)
{
	struct node *n = *state;
	const char *first;

	wait_and_ask(n);
	first = asked.url;
	asked.url = nullptr;
	n->now_ms += 60000;
	standing_tick_unsure(n);
	assert_null(asked.url); /* There was no answer yet. */
	answer(n, 503, "{}");
	standing_tick_unsure(n);
	assert_non_null(asked.url);
	assert_string_not_equal(asked.url, first);
	assert_string_not_equal(asked.url, "http://h1:1");
	asked.url = nullptr;
	answer(n, 503, "{}");
	standing_tick_unsure(n);
	assert_null(asked.url); /* It has asked a moment ago. */
	assert_int_equal(standing_of(n), STANDING_MEMBER);
}

static void
it_was_removed_if_a_leader_does_not_list_it(void **state)
{
	struct node *n = *state;

	wait_and_ask(n);
	answer(n, 200, WITHOUT_IT("9", "true"));
	assert_int_equal(standing_of(n), STANDING_REMOVED);
}

static void
it_was_replaced_if_another_directory_has_its_id(void **state)
{
	struct node *n = *state;

	wait_and_ask(n);
	answer(n, 200, WITH_IT(OTHER));
	assert_int_equal(standing_of(n), STANDING_REPLACED);
}

static void
other_answers_change_nothing(void **state)
{
	static const char *const answers[] = {
		"",
		"{\"index\":9,\"committed\":true}",
		WITHOUT_IT("9", "false"),
		WITHOUT_IT("0", "true"), /* Perhaps of another log. */
		WITH_IT(OWN),
	};
	struct node *n = *state;
	size_t i;

	for (i = 0; i < LEN(answers); i++) {
		asked.url = nullptr;
		n->members->unsure.next_ms = 0;
		wait_and_ask(n);
		answer(n, 200, answers[i]);
		assert_int_equal(standing_of(n), STANDING_MEMBER);
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(it_asks_all_others_in_turn),
		TEST(it_was_removed_if_a_leader_does_not_list_it),
		TEST(it_was_replaced_if_another_directory_has_its_id),
		TEST(other_answers_change_nothing),
	};

	return unit_run("standing_unsure", tests, LEN(tests));
}
