/* test_installs.c - a snapshot from the leader, chunk by chunk, into a node. */

#include <string.h>

#include "base/clock.h"
#include "member/cluster/diverged.h"
#include "member/cluster/members.h"
#include "member/cluster/members_parts.h"
#include "quick_clock.h"
#include "taker.h"

static void
s4_chunk_late_or_ahead_is_told_where_to_go_on(void **state)
{
	struct taker *f = *state;
	const struct sent *s = &f->first;

	taker_chunk(f, s, 2, 1, 0, 100);
	taker_answered(100);
	taker_chunk(f, s, 2, 1, 0, 100); /* S4: its answer was lost. */
	taker_answered(100);
	taker_chunk(f, s, 2, 1, 500, 100);
	taker_answered(100);
	taker_chunk(f, s, 2, 1, 100, 0);
	taker_answered(100);
	taker_finish(f, s, 2, 1, 100);
}

static void
s4_last_chunk_repeated_is_answered_when_installed(void **state)
{
	struct taker *f = *state;
	const struct sent *s = &f->first;

	taker_chunk(f, s, 2, 1, 0, s->bytes.len);
	assert_int_equal(taker_said.count, 0); /* Held. */
	/* The leader gave up waiting, and asks again. */
	taker_chunk(f, s, 2, 1, 500, s->bytes.len - 500);
	assert_int_equal(taker_said.count, 1); /* Of the first one. */
	assert_int_equal(taker_said.last.request, f->request - 1);
	assert_false(taker_said.last.as.snapshot_reply.installed);
	assert_int_equal(taker_said.last.as.snapshot_reply.offset,
			 s->bytes.len);
	taker_wait(f, 2);
	taker_installed(f, s);
	assert_int_equal(taker_said.last.request, f->request);
}

static void
fault_s19_installed_is_said_once_the_log_is_reset_on_disk(void **state)
{
	struct taker *f = *state;

	taker_chunk(f, &f->first, 2, 1, 0, f->first.bytes.len);
	taker_wait_for_switch(f, &f->first);
	/* The reset has not even been handed to the writer. */
	install_tick(f->node);
	assert_int_equal(taker_said.count, 0);
	taker_wait(f, 1);
	taker_installed(f, &f->first);
}

static void
s9_newer_snapshot_waits_while_one_is_finished(void **state)
{
	struct taker *f = *state;

	taker_chunk(f, &f->first, 2, 1, 0, f->first.bytes.len);
	taker_chunk(f, &f->second, 2, 1, 0, 100);
	assert_int_equal(taker_said.count, 1);
	assert_true(taker_said.refused);
	assert_int_equal(taker_said.kind, PROBLEM_BUSY);
	taker_wait(f, 2);
	taker_installed(f, &f->first);
	taker_finish(f, &f->second, 2, 1, 0);
}

static void
s9_newer_snapshot_waits_until_one_is_answered(void **state)
{
	struct taker *f = *state;

	taker_chunk(f, &f->first, 2, 1, 0, f->first.bytes.len);
	taker_wait_for_switch(f, &f->first);
	/* The switch has begun, and nothing of it is on disk. */
	taker_chunk(f, &f->second, 2, 1, 0, f->second.bytes.len);
	assert_true(taker_said.refused);
	assert_int_equal(taker_said.kind, PROBLEM_BUSY);
	taker_wait(f, 2);
	taker_installed(f, &f->first);
	taker_finish(f, &f->second, 2, 1, 0);
}

/* The first one's machine may still be opened when the second is whole. */
static void
s9_two_switches_end_with_the_newer_one(void **state)
{
	uint64_t until_ms = clock_now_ms() + TAKER_PATIENCE_MS;
	struct taker *f = *state;

	taker_chunk(f, &f->first, 2, 1, 0, f->first.bytes.len);
	while (!taker_said.count) {
		taker_pass(f);
		taker_rest(until_ms);
	}
	taker_finish(f, &f->second, 2, 1, 0);
}

/* What was there before a restart is read back with rests between, in which the
 * member does other work. It rests however quickly a piece is read. */
static void
long_part_is_checked_in_pieces(void **state)
{
	uint64_t until_ms = clock_now_ms() + TAKER_PATIENCE_MS;
	struct taker *f = *state;
	struct sent s = {};
	bool rested = false;
	size_t most;

	member_append_some(&f->source, 30000, 30200);
	member_apply(&f->source, 30200);
	member_snapshot(&f->source, 1);
	taker_save(f, &s);
	assert_true(s.bytes.len > 2U << 20);
	most = s.bytes.len - 1000;
	taker_chunk(f, &s, 2, 1, 0, most);
	server_close(f->node);
	taker_start(f);
	taker_chunk(f, &s, 2, 1, 0, 1000); /* With the header. */
	taker_answered(most);
	taker_said.count = 0;
	quick_clock_begin();
	taker_chunk(f, &s, 2, 1, most, 1000);
	while (!rested) {
		taker_pass(f);
		assert_int_equal(taker_said.count, 0);
		rested = install_deadline_ms(f->node) > 0;
		taker_rest(until_ms);
	}
	quick_clock_end();
	taker_wait(f, 1);
	taker_installed(f, &s);
	bytes_close(&s.bytes);
}

/* S6: a leader that hears nothing for long gives up and begins anew. */
static void
s6_leader_hears_that_all_is_here_while_it_is_checked(void **state)
{
	struct taker *f = *state;
	const struct sent *s = &f->first;
	size_t i;

	taker_chunk(f, s, 2, 1, 0, s->bytes.len);
	for (i = 1; i <= 20; i++) {
		install_tick(f->node);
		assert_int_equal(taker_said.count, i - 1);
		f->node->now_ms += 6000;
		install_tick(f->node);
		install_tick(f->node);
		assert_int_equal(taker_said.count, i);
		taker_answered(s->bytes.len);
		taker_chunk(f, s, 2, 1, s->bytes.len, 0);
	}
	taker_wait(f, 21);
	taker_installed(f, s);
}

static void
header_that_is_not_sound_begins_again(void **state)
{
	struct taker *f = *state;
	const struct sent *s = &f->first;
	struct sent bad = taker_spoil(s, 20);

	taker_chunk(f, &bad, 2, 1, 0, 1000);
	taker_answered(0);
	assert_int_equal(f->node->ending.fatal.code, RK_OK);
	taker_finish(f, s, 2, 1, 0);
	bytes_close(&bad.bytes);
}

static void
damaged_one_begins_again(void **state)
{
	struct taker *f = *state;
	const struct sent *s = &f->first;
	struct sent bad = taker_spoil(s, s->bytes.len / 2);

	taker_chunk(f, &bad, 2, 1, 0, s->bytes.len);
	taker_wait(f, 1);
	taker_answered(0);
	taker_finish(f, s, 2, 1, 0);
	bytes_close(&bad.bytes);
}

static void
one_overtaken_by_entries_is_not_installed(void **state)
{
	struct taker *f = *state;

	taker_chunk(f, &f->first, 2, 1, 0, f->first.bytes.len);
	taker_append(f, 2, 1, f->source.last, f->source.last);
	taker_wait(f, 1);
	taker_answered(0);
	while (machine_applied(f->node->machine) < f->source.last)
		taker_pass(f);
	assert_int_equal(core_commit(f->node->core), f->source.last);
	/* Whoever asks again is told by the core what is here. */
	taker_chunk(f, &f->first, 2, 1, 0, 100);
	taker_wait(f, 2);
	assert_true(taker_said.last.as.snapshot_reply.installed);
	assert_int_equal(taker_said.last.as.snapshot_reply.match.index,
			 f->source.last);
}

static void
witness_refuses_only_the_leader_with_another_log(void **state)
{
	struct taker *f = *state;
	struct node *n = f->node;
	struct sent skip = {.last = 100, .meta = f->first.meta};
	struct snapshot_header h = {
		.meta = skip.meta, .machine = SNAPSHOT_BARE, .everywhere = 100};

	memcpy(h.cluster, n->identity.cluster, sizeof h.cluster);
	members_encode(&h.addresses, &h.meta.configuration.configuration,
		       &n->addresses);
	snapshot_header_encode(&h, &skip.bytes);
	snapshot_header_close(&h);

	n->settings.witness = 1;
	n->members->diverged.last = 5;
	strcpy(n->witness.leader, "earlier");
	taker_chunk(f, &skip, 2, 1, 0, skip.bytes.len);
	assert_true(taker_said.refused);
	assert_int_equal(n->witness.everywhere, 0);

	diverged_reject_leader(n, "0123456789abcdef");
	taker_chunk(f, &skip, 3, 2, 0, skip.bytes.len);
	assert_int_equal(taker_said.count, 1); /* The reply awaits the disk. */
	bytes_close(&skip.bytes);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, taker_setup, taker_teardown)

/* A leader that compares them would be taken for one of another log. */
static void
replaced_entries_tell_no_time_while_the_log_is_reset(void **state)
{
	struct taker *f = *state;
	struct sent s = {};

	/* Never committed: the snapshot is of a later term. */
	taker_change_times(&f->source.lines, 0);
	taker_append(f, 2, 1, 200, 0);
	while (!f->node->disk.durable)
		taker_pass(f);
	assert_int_equal(node_entry_time_ms(f->node, 200), 200001);
	member_snapshot(&f->source, 2);
	taker_save(f, &s);
	s.meta.last.term = 2;
	taker_chunk(f, &s, 3, 2, 0, s.bytes.len);
	taker_wait_for_switch(f, &s);
	assert_int_not_equal(node_entry_time_ms(f->node, 200), 200001);
	taker_wait(f, 1);
	taker_installed(f, &s);
	assert_int_equal(node_entry_time_ms(f->node, 200), 200000);
	bytes_close(&s.bytes);
}

/* Take `count` entries that the snapshot has, too, but of another log. */
static void
take_others(struct taker *f, rk_index count)
{
	taker_change_times(&f->source.lines, 0);
	taker_append(f, 2, 1, count, count);
	while (machine_applied(f->node->machine) < count)
		taker_pass(f);
}

static void
snapshot_is_refused_at(struct taker *f, rk_index last)
{
	assert_true(taker_said.refused);
	assert_int_equal(taker_said.kind, PROBLEM_CONFLICT);
	assert_int_equal(core_commit(f->node->core), last);
	/* Nor does it exist, to be started from. */
	server_close(f->node);
	taker_start(f);
	assert_int_equal(core_last(f->node->core).index, last);
}

/* It is whole, and at its end is an index and a term like any other. */
static void
snapshot_of_another_log_is_refused(void **state)
{
	struct taker *f = *state;

	take_others(f, 5);
	taker_chunk(f, &f->first, 2, 1, 0, f->first.bytes.len);
	taker_wait(f, 1);
	snapshot_is_refused_at(f, 5);
}

/* With so much of its own the member takes that for the beginning at first. */
static void
snapshot_that_the_history_does_not_begin_is_refused(void **state)
{
	struct taker *f = *state;

	take_others(f, 50);
	taker_chunk(f, &f->first, 2, 1, 0, f->first.bytes.len);
	taker_wait(f, 1);
	taker_answered(0);
	taker_chunk(f, &f->first, 2, 1, 0, f->first.bytes.len);
	taker_wait(f, 2);
	snapshot_is_refused_at(f, 50);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(s4_chunk_late_or_ahead_is_told_where_to_go_on),
		TEST(s4_last_chunk_repeated_is_answered_when_installed),
		TEST(fault_s19_installed_is_said_once_the_log_is_reset_on_disk),
		TEST(s9_newer_snapshot_waits_while_one_is_finished),
		TEST(s9_newer_snapshot_waits_until_one_is_answered),
		TEST(s9_two_switches_end_with_the_newer_one),
		TEST(long_part_is_checked_in_pieces),
		TEST(s6_leader_hears_that_all_is_here_while_it_is_checked),
		TEST(header_that_is_not_sound_begins_again),
		TEST(damaged_one_begins_again),
		TEST(one_overtaken_by_entries_is_not_installed),
		TEST(replaced_entries_tell_no_time_while_the_log_is_reset),
		TEST(snapshot_of_another_log_is_refused),
		TEST(snapshot_that_the_history_does_not_begin_is_refused),
		TEST(witness_refuses_only_the_leader_with_another_log),
	};

	return unit_run("installs", tests, LEN(tests));
}
