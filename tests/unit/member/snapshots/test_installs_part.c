/* test_installs_part.c - the part of a snapshot that a member holds when the
 * rest does not come, and what comes instead. */

#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "sample.h"
#include "taker.h"

static void
s7_next_leader_goes_on_where_the_last_one_was(void **state)
{
	struct taker *f = *state;
	const struct sent *s = &f->first;

	taker_chunk(f, s, 2, 1, 0, 1000);
	taker_answered(1000);
	taker_chunk(f, s, 3, 2, 0, 100);
	taker_answered(1000);
	taker_finish(f, s, 3, 2, 1000);
}

static void
s3_restarted_member_goes_on_where_it_was(void **state)
{
	struct taker *f = *state;
	const struct sent *s = &f->first;

	taker_chunk(f, s, 2, 1, 0, 3000);
	server_close(f->node);
	taker_start(f);
	taker_chunk(f, s, 2, 1, 0, 1000); /* With the header. */
	taker_answered(3000);
	taker_finish(f, s, 2, 1, 3000);
	/* And what is installed is what it starts from. */
	server_close(f->node);
	taker_start(f);
	assert_int_equal(machine_applied(f->node->machine), s->last);
}

static size_t
head_of(const struct sent *s)
{
	const uint8_t *end = memchr(s->bytes.data, '\n', s->bytes.len);

	return (size_t)(end + 1 - s->bytes.data);
}

/* The payload of a newer one begins with that of an older one. */
static void
s7_next_snapshot_goes_on_where_the_last_one_was(void **state)
{
	struct taker *f = *state;
	const struct sent *s = &f->second;
	size_t held = 3000 - head_of(&f->first) + head_of(s);

	taker_chunk(f, &f->first, 2, 1, 0, 3000);
	taker_chunk(f, s, 3, 2, 0, 1000);
	taker_answered(held);
	taker_finish(f, s, 3, 2, held);
}

/* So does that of an older one, which is all in the part of a newer one. */
static void
older_snapshot_is_cut_from_the_part_of_a_newer_one(void **state)
{
	struct taker *f = *state;
	const struct sent *s = &f->first;
	size_t held;

	taker_chunk(f, &f->second, 2, 1, 0, f->second.bytes.len - 100);
	taker_chunk(f, s, 3, 2, 0, 1000);
	held = (size_t)taker_said.last.as.snapshot_reply.offset;
	assert_true(held > s->bytes.len - 64); /* All but the trailer. */
	assert_true(held < s->bytes.len);
	taker_finish(f, s, 3, 2, held);
}

/* What was held may be another's, or spoiled by a power cut. */
static void
part_that_does_not_fit_is_found_out_and_dropped(void **state)
{
	struct taker *f = *state;
	const struct sent *s = &f->second;
	struct sent bad = taker_spoil(&f->first, 2000);

	taker_chunk(f, &bad, 2, 1, 0, 3000);
	taker_chunk(f, s, 3, 2, 0, s->bytes.len);
	taker_wait(f, 2);
	taker_answered(0);
	taker_finish(f, s, 3, 2, 0);
	bytes_close(&bad.bytes);
}

/* Hand in the first `count` entries, until they are applied. */
static void
apply(struct taker *f, uint64_t count)
{
	uint64_t until_ms = clock_now_ms() + TAKER_PATIENCE_MS;

	taker_append(f, 2, 1, count, count);
	while (machine_applied(f->node->machine) < count) {
		taker_pass(f);
		taker_rest(until_ms);
	}
}

/* What is committed here is not in the part, but it is in the snapshot. */
static void
part_of_another_log_does_not_make_the_leader_a_stranger(void **state)
{
	struct taker *f = *state;
	const struct sent *s = &f->second;

	apply(f, 5);
	taker_change_times(&f->first.bytes, head_of(&f->first));
	taker_chunk(f, &f->first, 2, 1, 0, 5000);
	taker_chunk(f, s, 3, 2, 0, s->bytes.len);
	taker_wait(f, 2);
	taker_answered(0);
	taker_chunk(f, s, 3, 2, 0, s->bytes.len);
	taker_wait(f, 3);
	taker_installed(f, s);
}

/* A member that has most of the history gets the rest, and no more. What it
 * applies meanwhile goes before. */
static void
only_what_was_missed_is_sent(void **state)
{
	struct taker *f = *state;
	const struct sent *s = &f->second;
	size_t held;

	apply(f, 150);
	held = head_of(s) +
	       (size_t)history_bytes(machine_history(f->node->machine));
	taker_chunk(f, s, 2, 1, 0, 1000);
	taker_answered(held);
	taker_chunk(f, s, 2, 1, held, 1000);
	taker_answered(held + 1000);
	apply(f, 155);
	taker_chunk(f, s, 2, 1, held + 1000, 1000);
	taker_answered(0);
	held = head_of(s) +
	       (size_t)history_bytes(machine_history(f->node->machine));
	taker_chunk(f, s, 2, 1, 0, 1000);
	taker_answered(held);
	taker_chunk(f, s, 2, 1, held, s->bytes.len - held);
	taker_wait(f, 5);
	taker_installed(f, s);
}

/* Nothing of it is left in the history, which goes on at once. */
static void
member_follows_by_entries_after_a_bad_rest(void **state)
{
	struct taker *f = *state;
	const struct sent *s = &f->second;
	struct sent bad = taker_spoil(s, s->bytes.len - 2000);
	uint64_t until_ms = clock_now_ms() + TAKER_PATIENCE_MS;
	struct history *h = machine_history(f->node->machine);
	struct bytes file;

	apply(f, 150);
	taker_chunk(f, &bad, 2, 1, 0, s->bytes.len);
	while (taker_said.count == 0) {
		taker_pass(f);
		taker_rest(until_ms);
	}
	taker_answered(0);
	assert_false(f->node->apply.is_paused);
	file = sample_read(sample_history(h));
	assert_int_equal(file.len, history_bytes(h));
	apply(f, 200);
	bytes_close(&file);
	bytes_close(&bad.bytes);
}

static void
part_goes_when_the_member_follows_by_entries(void **state)
{
	struct taker *f = *state;
	char *part = sample_path(f->dir, "snapshot/payload.part");
	struct core_status status = {};
	const struct sent *s = &f->second;

	taker_chunk(f, s, 2, 1, 0, 3000);
	apply(f, 100);
	install_forget(f->node); /* It is ahead, and so it stays. */
	taker_chunk(f, s, 2, 1, 3000, 100);
	taker_answered(3100);
	apply(f, 200);
	assert_int_equal(access(part, F_OK), 0);
	snapshot_wanted(f->node);
	while (status.snapshot.last.index < 200) {
		taker_pass(f);
		core_status(f->node->core, &status);
	}
	assert_int_equal(access(part, F_OK), -1);
	mem_free(part);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, taker_setup, taker_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(s7_next_leader_goes_on_where_the_last_one_was),
		TEST(s3_restarted_member_goes_on_where_it_was),
		TEST(s7_next_snapshot_goes_on_where_the_last_one_was),
		TEST(older_snapshot_is_cut_from_the_part_of_a_newer_one),
		TEST(part_that_does_not_fit_is_found_out_and_dropped),
		TEST(part_of_another_log_does_not_make_the_leader_a_stranger),
		TEST(only_what_was_missed_is_sent),
		TEST(member_follows_by_entries_after_a_bad_rest),
		TEST(part_goes_when_the_member_follows_by_entries),
	};

	return unit_run("installs_part", tests, LEN(tests));
}
