/* test_wait_order.c - the order of the clients that wait for a key.
 *
 * A request here is only a flag that says whether its client has left
 * (-Wl,--wrap; see tests.mk). */

#include "unit.h"

#include "base/mem.h"
#include "member/api/wait_order.h"

#define WAITERS 8

static const struct slice key = {(const uint8_t *)"k", 1};

struct fixture {
	struct node node;
	struct ticket_holder places[WAITERS]; /* The lowest ticket is last. */
	bool has_left[WAITERS];
};

bool __wrap_inbound_has_left(const struct inbound_request *r);

bool
__wrap_inbound_has_left(const struct inbound_request *r)
{
	return *(const bool *)r;
}

static int
setup(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);
	size_t i;

	f->node.now_ms = 1000;
	wait_order_open(&f->node);
	next_waiter_open(&f->node);
	for (i = 0; i < WAITERS; i++) {
		f->places[i].ticket = WAITERS - i;
		f->places[i].request = (const void *)&f->has_left[i];
		wait_order_enter(&f->node, &f->places[i], "k");
	}
	*state = f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;
	size_t i;

	for (i = 0; i < WAITERS; i++)
		wait_order_leave(&f->places[i]);
	wait_order_close(&f->node);
	next_waiter_close(&f->node);
	mem_free(f);
	return 0;
}

/* Let all that still wait look at the key. Returns the tickets that are called,
 * as decimal digits. */
static uint64_t
look(struct fixture *f, bool is_free)
{
	uint64_t called = 0;
	size_t i;

	for (i = 0; i < WAITERS; i++) {
		if (f->places[i].line == nullptr || f->has_left[i] ||
		    !wait_order_is_called(&f->node, &f->places[i], is_free))
			continue;
		called = 10 * called + f->places[i].ticket;
		wait_order_leave(&f->places[i]);
	}
	return called;
}

static void
each_release_calls_the_lowest_that_is_there(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(look(f, false), 0);
	assert_int_equal(look(f, true), 1);
	assert_int_equal(look(f, true), 0);
	assert_int_equal(look(f, false), 0);
	f->has_left[WAITERS - 2] = true;
	assert_int_equal(look(f, true), 3);
	assert_int_equal(wait_order_line_length(&f->places[0]), WAITERS - 2);
}

static void
key_that_stays_free_calls_more_and_more(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(look(f, true), 1);
	f->node.now_ms += TICKET_CALL_MS;
	assert_int_equal(look(f, true), 32);
	f->node.now_ms += TICKET_CALL_MS;
	assert_int_equal(look(f, true), 7654);
}

/* The leader keeps the key for that ticket, so each would wait for the other.
 */
static void
lower_ticket_that_comes_late_is_called_at_once(void **state)
{
	struct fixture *f = *state;

	wait_order_leave(&f->places[WAITERS - 1]);
	assert_int_equal(look(f, true), 2);
	wait_order_enter(&f->node, &f->places[WAITERS - 1], "k");
	assert_int_equal(look(f, true), 1);
	assert_int_equal(look(f, true), 0);
}

static void
lowest_loser_wins_the_next_race(void **state)
{
	struct node *n = &((struct fixture *)*state)->node;

	next_waiter_note_loss(n, key, 5);
	next_waiter_note_loss(n, key, 6);
	n->now_ms += 100 * TICKET_CALL_MS;
	next_waiter_note_deletion(n, key);
	assert_int_equal(next_waiter_defer_ms(n, key, 6),
			 n->now_ms + TICKET_CALL_MS);
	assert_int_not_equal(next_waiter_defer_ms(n, key, TICKET_NEW), 0);
	assert_int_equal(next_waiter_defer_ms(n, key, 5), 0);
	next_waiter_note_deletion(n, key);
	assert_int_equal(next_waiter_defer_ms(n, key, 6), 0);
}

static void
loser_that_does_not_come_is_forgotten(void **state)
{
	struct node *n = &((struct fixture *)*state)->node;

	next_waiter_note_loss(n, key, 5);
	next_waiter_note_deletion(n, key);
	n->now_ms += TICKET_CALL_MS;
	assert_int_equal(next_waiter_defer_ms(n, key, TICKET_NEW), 0);
	next_waiter_note_deletion(n, key);
	assert_int_equal(next_waiter_defer_ms(n, key, TICKET_NEW), 0);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(each_release_calls_the_lowest_that_is_there),
		TEST(key_that_stays_free_calls_more_and_more),
		TEST(lower_ticket_that_comes_late_is_called_at_once),
		TEST(lowest_loser_wins_the_next_race),
		TEST(loser_that_does_not_come_is_forgotten),
	};

	return unit_run("wait_order", tests, LEN(tests));
}
