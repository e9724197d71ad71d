/* test_writer.c - the thread that writes the log: what makes a batch. */

#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "disk/store/segment.h"
#include "member/storage/writer.h"
#include "store.h"
#include "unit.h"

#define OPS 40

/* A segment of 64 KiB: so batches of 4 KiB. */
#define ENTRY_BYTES 900 /* Four in each. */

/* Operations with an entry each, numbered from 11 on. */
static void
make_ops(struct log_op ops[OPS], struct bytes lines[OPS])
{
	size_t i;

	for (i = 0; i < OPS; i++) {
		lines[i] = (struct bytes){};
		store_line(&lines[i], i + 1, 1, ENTRY_BYTES);
		ops[i] = (struct log_op){
			.seq = i + 11,
			.commit = i,
			.first = i + 1,
			.count = 1,
			.lines = {lines[i].data, lines[i].len},
		};
	}
}

static void
free_lines(struct bytes lines[OPS])
{
	size_t i;

	for (i = 0; i < OPS; i++)
		bytes_close(&lines[i]);
}

static void
batch_has_one_operation_or_what_fits(void **state)
{
	struct store_fixture *f = *state;
	uint64_t most = f->options.segment_bytes / 16;
	struct log_op ops[3] = {{.lines.len = most + 1},
				{.lines.len = most - 1},
				{.lines.len = 1}};

	assert_int_equal(log_batch_count(f->log, ops, 3), 1);
	assert_int_equal(log_batch_count(f->log, ops + 1, 2), 2);
	ops[2].lines.len = 2;
	assert_int_equal(log_batch_count(f->log, ops + 1, 2), 1);
	ops[1].lines.len = ops[2].lines.len = 0;
	assert_int_equal(log_batch_count(f->log, ops, 3), 3);
}

static void
what_has_gathered_is_reported_piece_by_piece(void **state)
{
	struct store_fixture *f = *state;
	struct bytes lines[OPS];
	struct log_op ops[OPS];
	struct writer_done done;
	struct writer *w;
	struct pollfd ready = {.fd = eventfd(0, EFD_NONBLOCK),
			       .events = POLLIN};
	uint64_t entries = 0;
	uint64_t seq = 10;
	size_t batches = 0;
	uint64_t count;

	make_ops(ops, lines);
	assert_int_equal(writer_open(f->log, ready.fd, &w, &f->err), RK_OK);
	f->log = nullptr; /* It has taken it. */
	writer_submit(w, ops, OPS);
	while (seq < ops[OPS - 1].seq) {
		assert_int_equal(poll(&ready, 1, 60000), 1);
		assert_true(read(ready.fd, &count, sizeof count) > 0);
		for (; seq < ops[OPS - 1].seq && writer_poll(w, &done);
		     batches++) {
			assert_int_equal(done.rc, RK_OK);
			assert_int_equal(done.seq, seq + done.entries);
			assert_in_range(done.bytes, 1,
					f->options.segment_bytes / 16);
			seq = done.seq;
			entries += done.entries;
			log_map_note(f->map, &done.placement);
			log_placement_close(&done.placement);
		}
	}
	assert_int_equal(entries, OPS);
	assert_int_equal(batches, OPS / 4);
	writer_close(w);
	close(ready.fd);
	free_lines(lines);
	store_reopen(f);
	assert_int_equal(f->recovered.commit_hint, OPS - 1);
	store_expect(f, 1, OPS + 1, 1, ENTRY_BYTES);
}

/* The next batch that `w` reports, and where it went noted. */
static struct writer_done
next_done(struct store_fixture *f, struct writer *w, struct pollfd *ready)
{
	struct writer_done done;
	uint64_t count;

	while (!writer_poll(w, &done)) {
		assert_int_equal(poll(ready, 1, 60000), 1);
		assert_true(read(ready->fd, &count, sizeof count) > 0);
	}
	assert_int_equal(done.rc, RK_OK);
	log_map_note(f->map, &done.placement);
	log_placement_close(&done.placement);
	return done;
}

/* F10: damage to an idle log's last batch is none of a crash. */
static void
f10_last_batch_is_proven_once_when_nothing_follows(void **state)
{
	struct store_fixture *f = *state;
	struct log_op vote = {
		.seq = 7, .has_hard_state = true, .hard_state = {3, 1}};
	struct pollfd ready = {.fd = eventfd(0, EFD_NONBLOCK),
			       .events = POLLIN};
	struct log_recovered found;
	struct writer_done done;
	struct writer *w;
	char path[256];
	uint64_t since = clock_now_us();

	store_newest(f, path, sizeof path);
	assert_int_equal(writer_open(f->log, ready.fd, &w, &f->err), RK_OK);
	f->log = nullptr; /* It has taken it. */
	writer_submit(w, &vote, 1);
	assert_int_equal(next_done(f, w, &ready).seq, 7);
	done = next_done(f, w, &ready);
	assert_int_equal(done.seq, 7);
	assert_int_equal(done.entries, 0);
	assert_true(clock_now_us() - since >= WRITER_IDLE_MS * 1000);
	store_flip(path, SEGMENT_HEAD_BYTES + 10, 1);
	assert_int_equal(
		inspect_log_dir(f->dir, nullptr, nullptr, &found, &f->err),
		RK_CORRUPT);
	store_flip(path, SEGMENT_HEAD_BYTES + 10, 1);
	/* What proves it needs no proof. */
	while (read(ready.fd, &since, sizeof since) > 0)
		;
	assert_int_equal(poll(&ready, 1, 4 * WRITER_IDLE_MS), 0);
	writer_close(w);
	close(ready.fd);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, store_setup_log, store_teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(batch_has_one_operation_or_what_fits),
		TEST(what_has_gathered_is_reported_piece_by_piece),
		TEST(f10_last_batch_is_proven_once_when_nothing_follows),
	};

	return unit_run("writer", tests, LEN(tests));
}
