/* test_reads_searches.c - polls whose search of the log takes many passes. */

#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "alone.h"
#include "base/mem.h"
#include "member/api/waiter.h"
#include "net/wire/codec_members.h"

/* A control byte takes six in a line. So these are 40 steps of a search. */
#define ENTRY_BYTES 25000
#define ENTRY_COUNT 40

/* No summary says where deletions are, so this reads the whole log. */
#define SEARCH "GET /v1/log?type=delete&wait=30s"

/* A long log, whose last entry is its only deletion. */
static int
set_up(void **state)
{
	char *data = mem_alloc(ENTRY_BYTES + 1, 1);
	size_t i;

	alone_setup(state);
	memset(data, '\1', ENTRY_BYTES);
	for (i = 0; i < ENTRY_COUNT; i++)
		assert_int_equal(alone_ask(*state, "POST /v1/log", data), 200);
	mem_free(data);
	assert_int_equal(alone_ask(*state, "PUT /v1/keys/a", "1"), 200);
	assert_int_equal(alone_ask(*state, "DELETE /v1/keys/a", ""), 200);
	return 0;
}

static void
begin(struct alone *f, struct http_client *c, const char *what)
{
	alone_say(c, what, "");
	alone_take_in(f);
	alone_pass(f);
}

/* Each pass takes ALONE_STEP_MS. */
static void
hurry_until(struct alone *f, const struct http_client *c, const char *text)
{
	size_t i;

	for (i = 0; i < ALONE_PATIENCE_PASSES; i++) {
		if (c->got.len > 0 && strstr(http_text(c), text) != nullptr)
			return;
		alone_hurry(f);
	}
	fail_msg("no %s", text);
}

static void
other_reads_are_answered_during_a_search(void **state)
{
	struct alone *f = *state;

	begin(f, &f->clients[1], SEARCH);
	assert_int_equal(alone_ask(f, "GET /v1/keys/a", ""), 404);
	assert_int_equal(f->clients[1].got.len, 0);
	assert_int_equal(f->timeout_us, 0);
	hurry_until(f, &f->clients[1], "\"type\":\"delete\"");
	assert_int_equal(http_count(&f->clients[1], MORE_LINE), 0);
	assert_int_equal(f->node->schedule.waiter_count, 0);
}

static void
short_search_overtakes_a_long_one(void **state)
{
	struct alone *f = *state;

	begin(f, &f->clients[1], SEARCH);
	assert_int_equal(alone_ask(f, SEARCH "&from=38", ""), 200);
	assert_true(alone_has_said(f, "\"type\":\"delete\""));
	assert_int_equal(f->clients[1].got.len, 0);
}

static void
partial_search_continues_where_it_was(void **state)
{
	struct alone *f = *state;
	unsigned long next = 1, before;
	unsigned requests = 0;
	char what[80];

	do {
		snprintf(what, sizeof what, SEARCH "&partial=1&from=%lu", next);
		begin(f, &f->clients[0], what);
		hurry_until(f, &f->clients[0], "}\n");
		before = next;
		next = strtoul(strstr(http_text(&f->clients[0]), "Raft-Next:") +
				       strlen("Raft-Next:"),
			       nullptr, 10);
		assert_true(next > before);
		requests++;
	} while (alone_has_said(f, "\r\n\r\n" MORE_LINE));
	assert_true(alone_has_said(f, "\"type\":\"delete\""));
	assert_true(requests > 2);
}

static void
search_ends_when_its_client_has_left(void **state)
{
	struct alone *f = *state;
	struct http_client c;
	size_t i;

	http_connect(&f->http, &c);
	begin(f, &c, SEARCH);
	http_hang_up(&c);
	for (i = 0; i < ENTRY_COUNT / 2; i++) {
		alone_now_ms += ALONE_STEP_MS;
		alone_pass(f);
	}
	assert_int_equal(f->node->schedule.waiter_count, 0);
	assert_int_equal(inbound_counts(f->http.in).open, LEN(f->clients));
}

static void
search_is_finished_for_a_client_that_only_reads(void **state)
{
	struct alone *f = *state;

	begin(f, &f->clients[1], SEARCH);
	assert_int_equal(shutdown(f->clients[1].fd, SHUT_WR), 0);
	hurry_until(f, &f->clients[1], "\"type\":\"delete\"");
}

static void
idle_poll_ends_when_its_connection_is_reset(void **state)
{
	struct alone *f = *state;
	struct http_client c;

	http_connect(&f->http, &c);
	begin(f, &c, SEARCH "&from=1000");
	alone_wait_ms(f, 2000);
	assert_int_equal(f->node->schedule.waiter_count, 1);
	assert_in_range(alone_count_busy(f), 0, 10);
	http_reset(&c);
	alone_wait_ms(f, 2000);
	assert_int_equal(f->node->schedule.waiter_count, 0);
}

/* Otherwise its step would not count, and it would be first in each pass. */
static void
poll_that_has_read_in_vain_goes_behind_the_others(void **state)
{
	struct alone *f = *state;
	const struct waiter *first;
	struct http_client c;
	char what[80];

	snprintf(what, sizeof what, SEARCH "&from=%" PRIu64,
		 machine_applied(f->node->machine) + 1);
	http_connect(&f->http, &c);
	begin(f, &c, what);
	alone_wait_ms(f, 0);
	first = f->node->waiters->waiting.head;
	begin(f, &f->clients[1], SEARCH "&from=1000");
	assert_int_equal(alone_ask(f, "POST /v1/log", "x"), 200);
	alone_wait_ms(f, 0);
	assert_int_equal(f->node->schedule.waiter_count, 2);
	assert_ptr_equal(f->node->waiters->waiting.head->next, first);
	http_hang_up(&c);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, alone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(other_reads_are_answered_during_a_search),
		TEST(short_search_overtakes_a_long_one),
		TEST(poll_that_has_read_in_vain_goes_behind_the_others),
		TEST(partial_search_continues_where_it_was),
		TEST(search_ends_when_its_client_has_left),
		TEST(search_is_finished_for_a_client_that_only_reads),
		TEST(idle_poll_ends_when_its_connection_is_reset),
	};

	return unit_run("reads_searches", tests, LEN(tests));
}
