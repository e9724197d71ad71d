/* test_feed.c - a machine of the user's own, and what it skips.
 *
 * Its state is the number of its entries. It fails at "bad", replies and then
 * fails at "late", replies twice to "twice", and not at all to "mute". */

#include "unit.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "alone.h"
#include "base/mem.h"
#include "member/feed/feed_parts.h"
#include "member/history/key_table.h"
#include "member/leader/proposals_parts.h"

/* More than a member reads for its table of keys in one pass. */
#define PIECES      6
#define PIECE_BYTES (1U << 20)

struct counter {
	uint64_t count;
	unsigned begins;
	atomic_bool holds; /* Entries, until it is over. */
	atomic_bool is_held;
	atomic_bool is_over;
	unsigned late; /* Calls after that. */
};

static struct counter counter;

static enum rk_code
begin(void *user, struct rk_error *err)
{
	struct counter *c = user;

	(void)err;
	c->count = 0;
	c->begins++;
	return RK_OK;
}

static enum rk_code
apply(void *user, const struct rk_entry *entries, size_t count,
      struct rk_replies *replies, struct rk_error *err)
{
	struct counter *c = user;
	char text[24];
	size_t i;

	(void)err;
	atomic_store(&c->is_held, atomic_load(&c->holds));
	while (atomic_load(&c->holds) && !atomic_load(&c->is_over))
		usleep(1000);
	for (i = 0; i < count; i++) {
		if (strcmp(entries[i].data, "bad") == 0)
			return RK_FAILED;
		snprintf(text, sizeof text, "%" PRIu64, ++c->count);
		if (strcmp(entries[i].data, "mute") != 0)
			rk_reply(replies, text, strlen(text));
		if (strcmp(entries[i].data, "twice") == 0)
			rk_reply(replies, text, strlen(text));
		if (strcmp(entries[i].data, "late") == 0)
			return RK_FAILED;
	}
	return RK_OK;
}

static enum rk_code
save(void *user, int fd, struct rk_error *err)
{
	struct counter *c = user;

	(void)err;
	c->late += atomic_load(&c->is_over);
	return write(fd, &c->count, sizeof c->count) == sizeof c->count
		       ? RK_OK
		       : RK_FAILED;
}

static enum rk_code
load(void *user, int fd, struct rk_error *err)
{
	struct counter *c = user;

	(void)err;
	return read(fd, &c->count, sizeof c->count) == sizeof c->count
		       ? RK_OK
		       : RK_FAILED;
}

static void
stop(void *user)
{
	struct counter *c = user;

	atomic_store(&c->is_over, true);
}

static const struct rk_machine machine = {.user = &counter,
					  .begin = begin,
					  .apply = apply,
					  .save = save,
					  .load = load,
					  .stop = stop};

static int
setup(void **state)
{
	struct alone *f;

	alone_setup(state);
	f = *state;
	alone_stop(f);
	counter = (struct counter){};
	f->machine = &machine;
	alone_start(f);
	return 0;
}

/* Let the machine's thread work until the state of `index` is saved. */
static void
wait_for_state(struct alone *f, rk_index index)
{
	unsigned i;

	f->node->settings.core.snapshot_logs_since_last = 1;
	for (i = 0; i < 5000 && f->node->feed->saved.index < index; i++) {
		usleep(1000);
		alone_pass(f);
	}
	assert_true(f->node->feed->saved.index >= index);
}

static void
wait_until_done(struct alone *f)
{
	unsigned i;

	for (i = 0; i < 5000 &&
		    f->node->feed->done < machine_applied(f->node->machine);
	     i++) {
		usleep(1000);
		alone_pass(f);
	}
	assert_int_equal(f->node->feed->done,
			 machine_applied(f->node->machine));
}

static void
wait_for_halt(struct alone *f)
{
	unsigned i;

	for (i = 0; i < 5000 && f->node->feed->stage != FEED_HALTED; i++) {
		usleep(1000);
		alone_hurry(f);
	}
	assert_int_equal(f->node->feed->stage, FEED_HALTED);
}

/* Append an entry at which the machine fails, and skip that. */
static void
skip_bad(struct alone *f)
{
	char what[80];

	alone_say(&f->clients[0], "POST /v1/log", "bad");
	wait_for_halt(f);
	assert_int_not_equal(alone_hear(f, &f->clients[0]), 200);
	assert_non_null(strstr(feed_error(f->node), "no reason given"));
	snprintf(what, sizeof what,
		 "PUT /v1/keys/%%40machine%%2Fskip%%2F%" PRIu64 "?reserved=1",
		 machine_applied(f->node->machine));
	assert_int_equal(alone_ask(f, what, ""), 200);
	wait_until_done(f);
}

static void
saved_state_without_a_skipped_entry_is_used_at_the_next_start(void **state)
{
	struct alone *f = *state;
	char *large = mem_alloc(1, PIECE_BYTES + 1);
	unsigned i;

	memset(large, 'x', PIECE_BYTES);
	skip_bad(f);
	for (i = 0; i < PIECES; i++)
		assert_int_equal(alone_ask(f, "POST /v1/log", large), 200);
	mem_free(large);
	wait_for_state(f, machine_applied(f->node->machine));
	assert_int_equal(alone_ask(f, "POST /v1/snapshots", ""), 200);
	alone_stop(f);
	counter.is_over = false;
	counter.begins = 0;
	alone_start(f);
	while (!key_table(f->node))
		alone_pass(f);
	alone_pass(f);
	wait_until_done(f);
	assert_int_equal(counter.begins, 1);
	assert_int_equal(counter.count, PIECES);
	assert_int_not_equal(f->node->feed->saved.index, 0);
}

/* The replies do not show which entry of a batch is at fault. */
static void
machine_halts_at_the_entry_that_it_cannot_apply(void **state)
{
	static const char *const lines[] = {"a", "late",  "b", "bad",
					    "c", "twice", "d", "mute",
					    "e", "late"};
	struct alone *f = *state;
	rk_index indexes[LEN(lines)];
	char what[80];
	size_t i;

	/* Without a machine at first, so that it gets them in one batch. */
	alone_stop(f);
	f->machine = nullptr;
	alone_start(f);
	for (i = 0; i < LEN(lines); i++) {
		assert_int_equal(alone_ask(f, "POST /v1/log", lines[i]), 200);
		indexes[i] = machine_applied(f->node->machine);
	}
	alone_stop(f);
	f->machine = &machine;
	alone_start(f);
	for (i = 1; i < LEN(lines); i += 2) {
		wait_for_halt(f);
		assert_int_equal(f->node->feed->failed, indexes[i]);
		snprintf(what, sizeof what,
			 "PUT /v1/keys/%%40machine%%2Fskip%%2F%" PRIu64
			 "?reserved=1",
			 indexes[i]);
		/* The answer waits for the machine, which may halt again. */
		alone_say(&f->clients[0], what, "");
		while (f->clients[0].got.len == 0)
			alone_hurry(f);
		assert_int_equal(alone_hear(f, &f->clients[0]),
				 i + 1 < LEN(lines) ? 504 : 200);
	}
	wait_until_done(f);
	assert_int_equal(counter.count, LEN(lines) / 2);
}

/* A leader says so with its heartbeats. */
static void
state_is_saved_when_entries_are_to_be_forgotten(void **state)
{
	struct alone *f = *state;
	unsigned i;

	assert_int_equal(alone_ask(f, "POST /v1/log", "one"), 200);
	wait_until_done(f);
	for (i = 0; i < ALONE_SETTLE_PASSES; i++)
		alone_pass(f);
	assert_int_equal(f->node->self.saved, 0);
	f->node->self.to_forget = f->node->feed->done;
	for (i = 0; i < 5000 && !f->node->self.saved; i++) {
		usleep(1000);
		alone_pass(f);
	}
	assert_int_equal(f->node->self.saved, f->node->feed->done);
}

/* Else the member's end would wait for all that is queued. */
static void
machine_that_was_told_to_stop_gets_no_more_work(void **state)
{
	struct alone *f = *state;

	atomic_store(&counter.holds, true);
	f->node->settings.core.snapshot_logs_since_last = 1;
	alone_say(&f->clients[0], "POST /v1/log", "one");
	while (!atomic_load(&counter.is_held) || !f->node->feed->is_saving)
		alone_pass(f);
	alone_stop(f);
	assert_int_equal(counter.late, 0);
	counter.holds = counter.is_over = false;
	alone_start(f);
}

/* A machine without a limit may hang for ever. */
static void
request_ends_when_its_client_has_not_waited_for_the_machine(void **state)
{
	struct alone *f = *state;
	unsigned i;

	atomic_store(&counter.holds, true);
	alone_say(&f->clients[0], "POST /v1/log", "one");
	while (!atomic_load(&counter.is_held) || !f->node->proposals->fed.head)
		alone_pass(f);
	alone_wait_ms(f, 3000);
	assert_non_null(f->node->proposals->fed.head);
	http_hang_up(&f->clients[0]);
	http_connect(&f->http, &f->clients[0]);
	for (i = 0; i < 30; i++) {
		alone_now_ms += ALONE_STEP_MS;
		alone_pass(f);
	}
	assert_null(f->node->proposals->fed.head);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, alone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(saved_state_without_a_skipped_entry_is_used_at_the_next_start),
		TEST(machine_halts_at_the_entry_that_it_cannot_apply),
		TEST(state_is_saved_when_entries_are_to_be_forgotten),
		TEST(machine_that_was_told_to_stop_gets_no_more_work),
		TEST(request_ends_when_its_client_has_not_waited_for_the_machine),
	};

	return unit_run("feed", tests, LEN(tests));
}
