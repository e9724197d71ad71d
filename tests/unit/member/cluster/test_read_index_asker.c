/* test_read_index_asker.c - a follower's question that needs no round. */

#include "unit.h"

#include "lone.h"
#include "member/cluster/read_index.h"
#include "member/reply/reply.h"

static const char *asker; /* The question's Raft-Asker. */
static rk_id speaker;     /* Whose connection it came on. */

uint64_t __wrap_node_entry_time_ms(struct node *n, rk_index index);
const char *__wrap_inbound_header(const struct inbound_request *r,
				  const char *name);
bool __wrap_inbound_speaks_for(const struct inbound_request *r, rk_id id);
void __wrap_inbound_add_number(struct inbound_request *r, const char *name,
			       uint64_t value);
void __wrap_reply_send(struct node *n, struct inbound_request *r, int status,
		       const char *type, struct bytes *body);

uint64_t
__wrap_node_entry_time_ms(struct node *, rk_index)
{
	return 1000;
}

const char *
__wrap_inbound_header(const struct inbound_request *, const char *)
{
	return asker;
}

bool
__wrap_inbound_speaks_for(const struct inbound_request *, rk_id id)
{
	return id == speaker;
}

void
__wrap_inbound_add_number(struct inbound_request *, const char *, uint64_t)
{
}

void
__wrap_reply_send(struct node *, struct inbound_request *, int, const char *,
		  struct bytes *)
{
}

/* `text` has the id, the term, the last index, its time, the commit index and
 * the round. */
static bool
is_answered(struct lone *l, const char *text)
{
	static struct node node;

	node = (struct node){.core = l->core};
	asker = text;
	return read_index_answer(&node, nullptr);
}

/* Lead in term 2, with entry 1 of term 1 and entry 2 of term 2. */
static int
setup(void **state)
{
	struct lone *l;

	lone_setup(state);
	l = *state;
	lone_append(l, 2, 1, (struct log_end){}, "1", 0);
	lone_persist(l);
	lone_lead(l);
	lone_persist(l);
	speaker = 2;
	return 0;
}

static void
leader_answers_once_it_has_committed_an_entry_of_its_term(void **state)
{
	assert_false(is_answered(*state, "2 2 2 1000 0 0"));
	lone_ack(*state, 2);
	assert_true(is_answered(*state, "2 2 2 1000 0 0"));
}

static void
asker_of_another_term_confirms_nothing(void **state)
{
	lone_ack(*state, 2);
	assert_false(is_answered(*state, "2 1 1 1000 0 0"));
	assert_false(is_answered(*state, "2 3 2 1000 0 0"));
}

static void
asker_that_knows_more_than_the_leader_confirms_nothing(void **state)
{
	lone_ack(*state, 2);
	assert_true(is_answered(*state, "2 2 2 1000 2 0"));
	assert_false(is_answered(*state, "2 2 2 1000 3 0"));
	assert_false(is_answered(*state, "2 2 2 1000 2 1"));
	assert_false(is_answered(*state, "2 2 2 1001 2 0"));
	assert_false(is_answered(*state, "2 2 3 1000 2 0"));
}

static void
asker_must_be_that_member_and_a_quorum_with_the_leader(void **state)
{
	lone_ack(*state, 2);
	assert_false(is_answered(*state, "3 2 2 1000 0 0"));
	assert_false(is_answered(*state, "2 2 2 1000 0"));
	assert_false(is_answered(*state, "2 2 2 x 0 0"));
	lone_configure(*state, 12345, 0);
	assert_false(is_answered(*state, "2 2 2 1000 0 0"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, lone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(leader_answers_once_it_has_committed_an_entry_of_its_term),
		TEST(asker_of_another_term_confirms_nothing),
		TEST(asker_that_knows_more_than_the_leader_confirms_nothing),
		TEST(asker_must_be_that_member_and_a_quorum_with_the_leader),
	};

	return unit_run("read_index_asker", tests, LEN(tests));
}
