/* test_log_salvage.c - a damaged log is made whole again, and never gets an
 * entry that it did not have. */

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/prng.h"
#include "disk/store/log_salvage.h"
#include "disk/store/log_writer.h"
#include "entry/line.h"
#include "store.h"

#define ENTRIES 1024
#define STEPS   40
#define LIVES   150
#define PAGE    4096
#define SECTOR  512

/* A log as it must be. */
struct model {
	rk_index last;
	rk_index commit;
	struct hard_state hard_state;
	rk_term terms[ENTRIES]; /* By index. */
	/* By index: tells entries of one index and term apart. */
	uint8_t variants[ENTRIES];
};

struct life {
	struct store_fixture f;
	struct model now;
	struct snapshot_header snapshot;
	struct log_salvage *salvage;
	/* The segment with the last truncation within one term, and the offset
	 * of its batch; 0: there is none. */
	char cut_path[256];
	uint64_t cut_at;
};

/* The next read that reaches this byte of a segment fails from there on. */
static uint64_t unreadable_once = UINT64_MAX;

enum rk_code __real_file_read_lenient(int fd, void *data, size_t len,
				      uint64_t offset, size_t *got,
				      bool *is_damaged, struct rk_error *err);
enum rk_code __wrap_file_read_lenient(int fd, void *data, size_t len,
				      uint64_t offset, size_t *got,
				      bool *is_damaged, struct rk_error *err);

enum rk_code
__wrap_file_read_lenient(int fd, void *data, size_t len, uint64_t offset,
			 size_t *got, bool *is_damaged, struct rk_error *err)
{
	const enum rk_code rc = __real_file_read_lenient(fd, data, len, offset,
							 got, is_damaged, err);
	const size_t skip = (size_t)(unreadable_once - offset);

	if (rc || offset > unreadable_once || offset + *got <= unreadable_once)
		return rc;
	memset((char *)data + skip, 0, *got - skip);
	*is_damaged = true;
	unreadable_once = UINT64_MAX;
	return rc;
}

static int
setup(void **state)
{
	struct life *l = mem_alloc(1, sizeof *l);

	store_init(&l->f);
	l->f.options.segment_bytes = 16U << 10;
	*state = l;
	return store_open_log(&l->f) == RK_OK ? 0 : -1;
}

static int
teardown(void **state)
{
	struct life *l = *state;

	log_salvage_free(l->salvage);
	store_close(&l->f);
	mem_free(l);
	return 0;
}

static void
lines_of(const struct model *m, rk_index from, rk_index last, struct bytes *out)
{
	for (; from <= last; from++)
		store_line(out, from, m->terms[from],
			   100 + m->terms[from] + m->variants[from]);
}

/* One batch: `count` entries from `first` on, whose terms the model has. */
static void
write_known(struct life *l, rk_index first, uint64_t count)
{
	struct model *m = &l->now;
	struct log_placement placement = {};
	struct bytes lines = {};
	struct log_op op = {
		.commit = m->commit,
		.has_hard_state =
			m->hard_state.term != l->f.log->hard_state.term,
		.hard_state = m->hard_state,
		.truncate_from = first <= m->last ? first : 0,
		.first = first,
		.count = count,
	};

	m->last = first - 1 + count;
	lines_of(m, first, m->last, &lines);
	op.lines = (struct slice){lines.data, lines.len};
	assert_int_equal(log_write(l->f.log, &op, 1, &placement, &l->f.err),
			 RK_OK);
	log_placement_close(&placement);
	bytes_close(&lines);
}

/* One batch: `count` entries of the current term from `first` on. */
static void
write_from(struct life *l, rk_index first, uint64_t count)
{
	rk_index i;

	for (i = first; i < first + count; i++) {
		l->now.terms[i] = l->now.hard_state.term;
		l->now.variants[i] = 0;
	}
	write_known(l, first, count);
}

static void
vote(struct life *l, rk_id id)
{
	l->now.hard_state = (struct hard_state){l->now.hard_state.term + 1, id};
}

/* Batches of one entry, each committed before the next. */
static void
write_some(struct life *l, uint64_t count)
{
	for (; count > 0; count--) {
		l->now.commit = l->now.last;
		write_from(l, l->now.last + 1, 1);
	}
}

/* What follows the truncation of a leader that was reverted. */
enum sequel {
	SEQUEL_NEXT_BATCH,
	SEQUEL_SAME_BATCH,
	SEQUEL_RESTART,
	SEQUEL_COUNT,
};

/* This member leads, and finds that it was reverted. It drops its uncommitted
 * entries, and the next leader sends those up to `last`. From `fork` on they
 * differ from the dropped ones, but have the same term. */
static void
drop_fork(struct life *l, rk_index fork, rk_index last, enum sequel sequel)
{
	struct model *m = &l->now;
	const rk_term term = m->hard_state.term;
	const uint64_t at = l->f.log->at;
	const uint32_t seed = l->f.log->seed;
	rk_index i;

	for (i = fork; i <= last; i++) {
		m->terms[i] = term;
		m->variants[i] = 1;
	}
	if (sequel == SEQUEL_SAME_BATCH)
		vote(l, 0);
	write_known(l, m->commit + 1,
		    sequel == SEQUEL_SAME_BATCH ? fork - m->commit : 0);
	store_path(&l->f, l->cut_path, sizeof l->cut_path, l->f.log->name);
	l->cut_at = l->f.log->seed == seed ? at : SEGMENT_HEAD_BYTES;
	if (sequel == SEQUEL_RESTART)
		store_reopen(&l->f);
	if (sequel != SEQUEL_SAME_BATCH)
		vote(l, 0);
	while (m->last < last)
		write_known(l, m->last + 1, 1);
}

static void
clear(const char *path, uint64_t from, uint64_t to)
{
	struct bytes data = {};

	store_read_file(path, &data);
	if (to > data.len)
		to = data.len;
	if (from < to)
		memset(data.data + from, 0, to - from);
	store_write_file(path, &data);
	bytes_close(&data);
}

static void
clear_newest(struct life *l, uint64_t from, uint64_t to)
{
	char path[256];

	store_newest(&l->f, path, sizeof path);
	clear(path, from, to);
}

static struct log_salvaged
salvage(struct life *l)
{
	log_salvage_free(l->salvage);
	l->salvage = nullptr;
	assert_int_equal(log_salvage_open(l->f.dir, &l->f.id, &l->snapshot,
					  &l->salvage, &l->f.err),
			 RK_OK);
	return log_salvage_state(l->salvage);
}

/* Offer what a member with the log `m` has from `from` on. */
static uint64_t
offer(struct life *l, const struct model *m, rk_index from)
{
	struct bytes lines = {};
	uint64_t taken;

	lines_of(m, from, m->last, &lines);
	taken = log_salvage_offer(
		l->salvage, (struct slice){lines.data, lines.len}, m->commit);
	bytes_close(&lines);
	return taken;
}

/* The log is written, opens, and is the model's from `first` on. */
static void
expect_repaired(struct life *l, rk_index first)
{
	struct store_fixture *f = &l->f;
	struct bytes want = {};
	struct bytes got = {};
	rk_index at = first;

	assert_int_equal(log_salvage_state(l->salvage).missing_to, 0);
	assert_int_equal(log_salvage_write(l->salvage, false, &f->err), RK_OK);
	f->options.keeps_torn_end = true;
	store_reopen(f);
	assert_int_equal(f->last, l->now.last);
	assert_int_equal(f->recovered.compacted.index + 1, first);
	assert_int_equal(f->recovered.hard_state.term, l->now.hard_state.term);
	assert_int_equal(f->recovered.hard_state.vote, l->now.hard_state.vote);
	assert_true(f->recovered.commit_hint <= l->now.last);
	lines_of(&l->now, first, l->now.last, &want);
	while (at <= f->last)
		assert_int_equal(log_map_read(f->map, at, f->last + 1, want.len,
					      &got, &at, &f->err),
				 RK_OK);
	assert_int_equal(got.len, want.len);
	assert_memory_equal(got.data, want.data, want.len);
	bytes_close(&want);
	bytes_close(&got);
	write_some(l, 1);
}

static void
history_path_of(const struct life *l, char path[256])
{
	snprintf(path, 256, "%s/machine/history.ndjson", l->f.dir);
}

/* All entries are applied; the second one as a repeat. */
static void
write_history(struct life *l)
{
	struct bytes second = {};
	struct bytes lines = {};
	char path[256];
	int fd = -1;

	snprintf(path, sizeof path, "%s/machine", l->f.dir);
	assert_int_equal(mkdir(path, 0700), 0);
	lines_of(&l->now, 1, 1, &lines);
	lines_of(&l->now, 2, 2, &second);
	line_mark_repeat(&lines, (struct slice){second.data, second.len}, 1);
	lines_of(&l->now, 3, l->now.last, &lines);
	history_path_of(l, path);
	store_write_file(path, &lines);
	log_begun_checkpoint(
		l->f.dir, &fd,
		(struct log_checkpoint){lines.len,
					crc32c(0, lines.data, lines.len)},
		0);
	close(fd);
	bytes_close(&second);
	bytes_close(&lines);
}

/* ---- tests ---- */

static void
history_makes_up_for_any_byte(void **state)
{
	struct life *l = *state;
	struct log_salvaged s;
	char path[256];
	uint64_t end;
	uint64_t at;

	vote(l, 2);
	write_some(l, 3);
	vote(l, 3);
	write_some(l, 2);
	write_history(l);
	end = l->f.log->at;
	store_close_log(&l->f);
	store_newest(&l->f, path, sizeof path);
	for (at = 0; at < end; at += 7 * unit_stride()) {
		store_flip(path, at, 4);
		salvage(l);
		log_salvage_use_history(l->salvage);
		s = log_salvage_state(l->salvage);
		assert_int_equal(s.ending, LOG_ENDING_KNOWN);
		assert_int_equal(s.whole.index, 5);
		assert_int_equal(s.missing_to, 0);
		assert_true(s.has_vote);
		assert_int_equal(s.hard_state.vote, 3);
		store_flip(path, at, 4);
	}
	assert_int_equal(unlink(path), 0);
	assert_int_equal(salvage(l).missing_to, 5);
	assert_int_equal(log_salvage_use_history(l->salvage), 5);
	expect_repaired(l, 1);
}

static void
damaged_history_is_not_believed(void **state)
{
	struct life *l = *state;
	char path[256];

	vote(l, 2);
	write_some(l, 5);
	write_history(l);
	store_close_log(&l->f);
	clear_newest(l, 300, 301 + 400);
	history_path_of(l, path);
	store_flip(path, 150, 1); /* Another letter of the first data. */
	assert_true(salvage(l).missing_to > 0);
	assert_int_equal(log_salvage_use_history(l->salvage), 0);
}

static void
entries_behind_damage_are_seen_in_log_and_history(void **state)
{
	struct life *l = *state;
	char path[256];

	vote(l, 2);
	write_some(l, 5);
	write_history(l);
	store_close_log(&l->f);
	history_path_of(l, path);
	store_flip(path, 150, 1);
	clear_newest(l, 300, 301 + 400);
	assert_int_equal(salvage(l).seen, 5);
	clear_newest(l, 0, UINT64_MAX);
	assert_int_equal(salvage(l).seen, 5);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(salvage(l).seen, 0);
}

/* Replace the log from its last settled entry on by that of `m`. */
static bool
replace(struct life *l, const struct model *m)
{
	struct bytes lines = {};
	bool is_replaced;

	lines_of(m, log_salvage_settled(l->salvage) + 1, m->last, &lines);
	is_replaced = log_salvage_replace(
		l->salvage, (struct slice){lines.data, lines.len});
	bytes_close(&lines);
	return is_replaced;
}

/* The entries 1 to 3 are committed, 4 and 5 are not, and 2 is damaged. */
static void
newer_log_replaces_all_but_committed_entries(void **state)
{
	struct life *l = *state;
	struct model other;
	uint64_t at;

	vote(l, 2);
	write_some(l, 1);
	at = l->f.log->at;
	write_some(l, 3);
	write_from(l, 5, 1);
	store_close_log(&l->f);
	clear_newest(l, at + 64, at + 72);
	assert_int_equal(salvage(l).missing_to, 2);
	other = l->now;
	other.terms[3] = other.terms[4] = other.terms[5] = 2;
	assert_false(replace(l, &other));
	assert_int_equal(log_salvage_state(l->salvage).seen, 5);

	/* It may have voted in the term of the new entry. */
	vote(l, l->f.id.node);
	l->now.terms[l->now.last = 4] = 2;
	assert_true(replace(l, &l->now));
	expect_repaired(l, 1);
}

/* Entries 2 and 3 are replaced, and only that batch is lost. */
static void
lost_truncation_brings_no_entry_back(void **state)
{
	struct life *l = *state;
	struct model stale;
	struct log_salvaged s;
	uint64_t from, to;

	vote(l, 2);
	write_some(l, 2);
	write_from(l, 3, 1);
	stale = l->now;
	vote(l, 3);
	from = l->f.log->at;
	write_from(l, 2, 2);
	to = l->f.log->at;
	write_some(l, 1);
	store_close_log(&l->f);
	clear_newest(l, from, to);
	s = salvage(l);
	assert_int_equal(s.whole.index, 1);
	assert_int_equal(s.missing_to, 3);
	assert_int_equal(offer(l, &stale, 2), 0);
	assert_int_equal(offer(l, &l->now, 2), 2);
	expect_repaired(l, 1);
}

/* Where the line of this entry begins in `path`, for the last time. */
static uint64_t
find_line(const struct life *l, const char *path, rk_index index)
{
	struct bytes data = {}, line = {};
	size_t at;

	store_read_file(path, &data);
	lines_of(&l->now, index, index, &line);
	at = data.len - line.len;
	while (at > 0 && memcmp(data.data + at, line.data, line.len) != 0)
		at--;
	assert_true(at > 0);
	bytes_close(&data);
	bytes_close(&line);
	return at;
}

/* The entries 2 and 3 are replaced by others of their term. The damage begins
 * with the truncation, and ends before the entry 3, 4 or 5, or never. */
static void
lost_truncation_within_a_term_brings_no_entry_back(void **state)
{
	struct life *l = *state;
	enum sequel sequel;
	rk_index next;

	for (sequel = 0; sequel < SEQUEL_COUNT; sequel++) {
		for (next = 3; next <= 6; next++) {
			store_renew(&l->f);
			store_reopen(&l->f);
			l->now = (struct model){};
			vote(l, l->f.id.node);
			write_some(l, 2);
			write_from(l, 3, 1);
			drop_fork(l, 2, 5, sequel);
			store_close_log(&l->f);
			clear(l->cut_path, l->cut_at,
			      next == 6 ? UINT64_MAX
					: find_line(l, l->cut_path, next) -
						  RECORD_HEAD_BYTES);
			assert_int_equal(salvage(l).whole.index, 1);
			assert_int_equal(offer(l, &l->now, 2), next - 2);
			expect_repaired(l, 1);
		}
	}
}

/* Of all that follows the truncation, only two batch ends are left. The
 * history must not vouch for the dropped entries. */
static void
lost_end_within_a_term_brings_no_entry_back(void **state)
{
	struct life *l = *state;
	uint64_t end;

	vote(l, l->f.id.node);
	write_some(l, 2);
	write_from(l, 3, 1);
	drop_fork(l, 2, 5, SEQUEL_NEXT_BATCH);
	end = l->f.log->at;
	write_from(l, 6, 1);
	write_history(l);
	store_crash(&l->f);
	clear(l->cut_path, l->cut_at, end - RECORD_BATCH_END_BYTES);
	clear(l->cut_path, end, end + RECORD_HEAD_BYTES);
	assert_int_equal(salvage(l).ending, LOG_ENDING_LOST);
	assert_int_equal(log_salvage_use_history(l->salvage), 5);
	expect_repaired(l, 1);
}

/* The entry 2 was not committed when the entries 3 and 4 were written. Damage
 * the batch of 3, and return the last whole entry. */
static rk_index
whole_before_a_gap(struct life *l, rk_id leader, bool has_later_term,
		   bool is_only_batch_end)
{
	uint64_t from, to;

	store_renew(&l->f);
	store_reopen(&l->f);
	l->now = (struct model){};
	vote(l, leader);
	write_some(l, 2);
	from = l->f.log->at;
	write_from(l, 3, 1);
	to = l->f.log->at;
	write_from(l, 4, 1);
	if (has_later_term)
		vote(l, 0);
	write_from(l, 5, 1);
	store_close_log(&l->f);
	clear_newest(l, is_only_batch_end ? to - RECORD_BATCH_END_BYTES : from,
		     to);
	return salvage(l).whole.index;
}

static void
equal_term_confirms_entries_unless_a_revert_may_be_hidden(void **state)
{
	struct life *l = *state;
	const rk_id self = l->f.id.node;

	assert_int_equal(whole_before_a_gap(l, self, true, false), 1);
	assert_int_equal(whole_before_a_gap(l, self + 1, true, false), 2);
	assert_int_equal(whole_before_a_gap(l, self, false, false), 2);
	assert_int_equal(whole_before_a_gap(l, self, true, true), 5);
}

/* The entries 2 to 4 are committed, and only 4 is damaged. Entry 3 may have a
 * rival, but none of another term; entry 2 is of an earlier term. */
static void
entry_with_rivals_still_tells_its_term(void **state)
{
	struct life *l = *state;
	struct model other;
	uint64_t from, to;

	vote(l, l->f.id.node + 1);
	write_some(l, 2);
	vote(l, l->f.id.node);
	write_from(l, 3, 1);
	from = l->f.log->at;
	write_from(l, 4, 1);
	to = l->f.log->at;
	write_some(l, 1);
	vote(l, 0);
	write_from(l, 6, 0);
	store_close_log(&l->f);
	clear_newest(l, from, to);
	assert_int_equal(salvage(l).whole.index, 2);
	other = l->now;
	other.terms[3] = other.terms[4] = other.terms[5] = 3;
	assert_int_equal(offer(l, &other, 3), 0);
	assert_int_equal(offer(l, &l->now, 3), 2);
	expect_repaired(l, 1);
}

/* After a truncation without entries, the note lacks the last entry's term. */
static void
log_that_was_closed_after_a_truncation_is_whole(void **state)
{
	struct life *l = *state;
	struct log_salvaged s;

	vote(l, 2);
	write_some(l, 2);
	write_from(l, 3, 4);
	write_from(l, 5, 0);
	store_close_log(&l->f);
	s = salvage(l);
	assert_int_equal(s.ending, LOG_ENDING_KNOWN);
	assert_int_equal(s.whole.index, 4);
	assert_int_equal(s.had.index, 4);
	assert_int_equal(s.had.term, 1);
	expect_repaired(l, 1);
}

/* The entries 2 and 3 were not committed when 4 was written, which is lost. */
static void
unsure_entries_are_given_only_as_such(void **state)
{
	struct life *l = *state;
	struct bytes want = {}, got = {};
	uint64_t at;

	vote(l, 2);
	write_some(l, 2);
	write_from(l, 3, 1);
	vote(l, 3);
	at = l->f.log->at;
	write_from(l, 4, 1);
	clear_newest(l, at, l->f.log->at);
	write_some(l, 2);
	store_close_log(&l->f);
	assert_int_equal(salvage(l).whole.index, 1);
	assert_int_equal(log_salvage_read_across(l->salvage, 2, 1, SIZE_MAX,
						 &got, &l->f.err),
			 RK_OK);
	assert_int_equal(got.len, 0);
	assert_int_equal(log_salvage_read_unsure(l->salvage, 2, SIZE_MAX, &got,
						 &l->f.err),
			 RK_OK);
	lines_of(&l->now, 2, 3, &want);
	assert_int_equal(got.len, want.len);
	assert_memory_equal(got.data, want.data, want.len);
	assert_int_equal(log_salvage_next(l->salvage, 2), 2);
	assert_int_equal(log_salvage_next(l->salvage, 3), 3);
	assert_int_equal(log_salvage_next(l->salvage, 4), 5);
	assert_int_equal(log_salvage_next(l->salvage, 9), 9);
	bytes_close(&want);
	bytes_close(&got);
}

static void
hole_before_the_snapshot_is_left_out(void **state)
{
	struct life *l = *state;

	vote(l, 2);
	write_some(l, 10);
	store_close_log(&l->f);
	clear_newest(l, 600, 601); /* In entry 2. */
	l->f.snapshot = l->snapshot.meta.last = (struct log_end){8, 1};
	assert_int_equal(salvage(l).whole.index, 10);
	/* The term before the first entry is not known, so that one goes. */
	expect_repaired(l, 4);
}

/* The snapshot has the entries 1 and 2, of which the log says only that 1 is
 * committed. A new segment has the entries 3 to 5, of a later term. `older` is
 * the path of the first segment. */
static void
write_behind_a_snapshot(struct life *l, char older[256])
{
	struct log_placement placement = {};

	vote(l, 2);
	write_some(l, 2);
	store_newest(&l->f, older, 256);
	assert_int_equal(log_write(l->f.log,
				   &(struct log_op){.new_segment = true}, 1,
				   &placement, &l->f.err),
			 RK_OK);
	log_placement_close(&placement);
	vote(l, 3);
	write_from(l, 3, 3);
	store_close_log(&l->f);
	l->f.snapshot = l->snapshot.meta.last = (struct log_end){2, 1};
}

static void
log_that_begins_after_the_snapshot_keeps_a_later_term(void **state)
{
	struct life *l = *state;
	char older[256];

	write_behind_a_snapshot(l, older);
	assert_int_equal(unlink(older), 0);
	assert_int_equal(salvage(l).whole.index, 5);
	clear_newest(l, 0, 8); /* Now only its name says where it begins. */
	assert_int_equal(salvage(l).whole.index, 5);
	expect_repaired(l, 3);
}

static void
segment_header_shows_that_a_later_term_follows_the_snapshot(void **state)
{
	struct life *l = *state;
	char older[256];

	write_behind_a_snapshot(l, older);
	clear(older, SEGMENT_HEAD_BYTES, UINT64_MAX);
	assert_int_equal(salvage(l).whole.index, 5);
	expect_repaired(l, 3);
}

/* The end of the batch with the reset is lost, and with it the commit index. */
static void
reset_shows_that_a_later_term_follows_the_snapshot(void **state)
{
	struct life *l = *state;
	const struct log_op op = {.reset = true, .reset_to = {7, 1}};
	struct log_placement placement = {};
	uint64_t end;

	vote(l, 2);
	write_some(l, 2);
	assert_int_equal(log_write(l->f.log, &op, 1, &placement, &l->f.err),
			 RK_OK);
	log_placement_close(&placement);
	end = l->f.log->at;
	vote(l, 3);
	write_from(l, 8, 3);
	store_close_log(&l->f);
	clear_newest(l, end - RECORD_BATCH_END_BYTES, end);
	l->f.snapshot = l->snapshot.meta.last = op.reset_to;
	assert_int_equal(salvage(l).whole.index, 10);
	expect_repaired(l, 8);
}

/* A crash came before the log was emptied for the snapshot. */
static void
log_that_may_not_fit_the_snapshot_is_discarded(void **state)
{
	struct life *l = *state;
	char older[256], newest[256];

	write_behind_a_snapshot(l, older);
	store_newest(&l->f, newest, sizeof newest);
	l->snapshot.meta.last.term = 3;
	assert_int_equal(salvage(l).whole.index, 2);
	clear(older, SEGMENT_HEAD_BYTES, UINT64_MAX);
	assert_int_equal(salvage(l).whole.index, 2);
	/* Nothing says which term entry 2 had. */
	l->snapshot.meta.last.term = 1;
	store_flip(newest, 0, 1);
	assert_int_equal(salvage(l).whole.index, 2);
	store_flip(newest, 0, 1);
	l->snapshot.meta.last.term = 3;
	assert_int_equal(unlink(older), 0);
	assert_int_equal(salvage(l).whole.index, 2);
}

/* A released version rewrites only the number of the batch. */
static void
vote_is_lost_with_both_of_its_copies(void **state)
{
	struct life *l = *state;
	struct bytes note = {};
	char path[256];
	uint64_t at;

	vote(l, 2);
	write_some(l, 1);
	at = l->f.log->at;
	vote(l, 3);
	write_some(l, 2);
	store_crash(&l->f);
	clear_newest(l, at, at + 8);
	assert_true(salvage(l).has_vote);
	assert_int_equal(salvage(l).hard_state.vote, 3);

	snprintf(path, sizeof path, "%s/log.begun", l->f.dir);
	store_read_file(path, &note);
	bytes_put_u64(note.data, 3);
	bytes_put_u32(note.data + 8, crc32c(0, note.data, 8));
	store_write_file(path, &note);
	bytes_close(&note);
	assert_false(salvage(l).has_vote);
}

static void
short_log_without_a_note_gives_no_second_vote(void **state)
{
	struct life *l = *state;
	struct log_salvaged s;
	char path[256];
	uint64_t at;

	vote(l, 2);
	write_some(l, 1);
	at = l->f.log->at;
	vote(l, 3);
	write_some(l, 2);
	store_crash(&l->f);
	clear_newest(l, at + 8, UINT64_MAX);
	assert_int_equal(salvage(l).hard_state.vote, 3);
	assert_false(log_salvage_abstain(l->salvage, 5));

	snprintf(path, sizeof path, "%s/log.begun", l->f.dir);
	clear(path, 0, 8);
	s = salvage(l);
	assert_int_equal(s.ending, LOG_ENDING_TORN);
	assert_int_equal(s.hard_state.term, 1);
	assert_false(log_salvage_abstain(l->salvage, 1));
	assert_true(log_salvage_abstain(l->salvage, 2));
	assert_int_equal(log_salvage_write(l->salvage, false, &l->f.err),
			 RK_OK);
	s = salvage(l);
	assert_int_equal(s.hard_state.term, 2);
	assert_int_equal(s.hard_state.vote, l->f.id.node);
}

/* Otherwise a first member that has lost its log would begin again, alone. */
static void
change_of_the_members_is_noted_at_once(void **state)
{
	struct life *l = *state;
	struct log_op op = {.changes_members = true, .first = 2, .count = 1};
	struct log_placement placement = {};
	struct bytes lines = {};
	struct log_begun begun;

	vote(l, 1);
	write_some(l, 1);
	l->now.terms[2] = l->now.hard_state.term;
	lines_of(&l->now, 2, 2, &lines);
	op.lines = (struct slice){lines.data, lines.len};
	assert_int_equal(log_write(l->f.log, &op, 1, &placement, &l->f.err),
			 RK_OK);
	assert_int_equal(log_begun_read(l->f.dir, &begun, &l->f.err), RK_OK);
	assert_int_equal(begun.note.last.index, 2);
	log_placement_close(&placement);
	bytes_close(&lines);
}

/* Write the batch that notes the commit index, as an idle member does. */
static void
rest(struct life *l, bool is_alone)
{
	const struct log_op op = {.commit = l->now.last, .is_alone = is_alone};
	struct log_placement placement = {};

	assert_int_equal(log_write(l->f.log, &op, 1, &placement, &l->f.err),
			 RK_OK);
	log_placement_close(&placement);
}

static void
end_is_known_only_while_a_sole_voter_is_idle(void **state)
{
	struct life *l = *state;

	vote(l, 1);
	write_some(l, 2);
	rest(l, false);
	assert_int_equal(salvage(l).ending, LOG_ENDING_TORN);
	rest(l, true);
	assert_int_equal(salvage(l).ending, LOG_ENDING_KNOWN);
	write_some(l, 1);
	store_crash(&l->f);
	clear_newest(l, 0, UINT64_MAX);
	assert_int_equal(salvage(l).ending, LOG_ENDING_LOST);
}

/* The first released version does not touch the note. */
static void
note_of_a_closed_log_that_went_on_is_stale(void **state)
{
	struct life *l = *state;
	struct bytes note = {};
	char path[256];
	uint64_t at;

	snprintf(path, sizeof path, "%s/log.begun", l->f.dir);
	vote(l, 2);
	write_some(l, 1);
	store_close_log(&l->f);
	store_read_file(path, &note);
	store_reopen(&l->f);
	at = l->f.log->at;
	vote(l, 3);
	write_some(l, 2);
	store_crash(&l->f);
	store_write_file(path, &note);
	bytes_close(&note);
	clear_newest(l, at, at + 8);
	assert_false(salvage(l).has_vote);
}

static void
segment_of_a_newer_format_is_refused(void **state)
{
	struct life *l = *state;
	struct bytes data = {};
	char path[256];

	store_close_log(&l->f);
	store_newest(&l->f, path, sizeof path);
	store_read_file(path, &data);
	bytes_put_u32(data.data + 8, STORE_FORMAT + 1);
	bytes_put_u32(data.data + 124, crc32c(0, data.data, 124));
	store_write_file(path, &data);
	bytes_close(&data);
	assert_int_equal(log_salvage_open(l->f.dir, &l->f.id, &l->snapshot,
					  &l->salvage, &l->f.err),
			 RK_CORRUPT);
}

/* The records of that sector agree on a wrong start value of the checksums. */
static void
later_sector_over_the_header_hides_no_whole_entry(void **state)
{
	struct life *l = *state;
	struct bytes data = {};
	char path[256];
	uint64_t end, at;

	vote(l, 2);
	write_some(l, 20);
	end = l->f.log->at;
	write_some(l, 3); /* No sector that is copied has the last write. */
	store_close_log(&l->f);
	store_newest(&l->f, path, sizeof path);
	store_read_file(path, &data);
	for (at = SECTOR; at + SECTOR <= end; at += SECTOR) {
		memcpy(data.data, data.data + at, SECTOR);
		store_write_file(path, &data);
		/* The first sector had entry 1 and the start of entry 2. */
		assert_int_equal(salvage(l).missing_to, 2);
		assert_int_equal(offer(l, &l->now, 1), 2);
	}
	bytes_close(&data);
	expect_repaired(l, 1);
}

/* Here the newest records give a wrong start value, which hides all others. A
 * repair deletes the entries after `seen` without a copy. */
static void
entries_that_a_wrong_start_value_hides_count_as_seen(void **state)
{
	struct life *l = *state;
	struct bytes data = {};
	struct log_salvaged s;
	char path[256];
	uint64_t at;

	vote(l, 2);
	write_some(l, 20);
	at = (l->f.log->at / SECTOR + 1) * SECTOR;
	while (l->f.log->at < at + SECTOR) {
		vote(l, 2);
		write_from(l, 21, 0);
	}
	store_close_log(&l->f);
	store_newest(&l->f, path, sizeof path);
	store_read_file(path, &data);
	/* The last sector, which has only votes, lands on the header. */
	memcpy(data.data, data.data + at, SECTOR);
	store_write_file(path, &data);
	clear(path, at, UINT64_MAX);
	bytes_close(&data);
	s = salvage(l);
	assert_int_equal(s.whole.index, 0);
	assert_int_equal(s.seen, 20);
}

static void
read_error_that_passes_is_no_torn_write(void **state)
{
	struct life *l = *state;
	struct log_salvaged s;
	uint64_t at;

	vote(l, 2);
	write_some(l, 30);
	at = l->f.log->at;
	write_some(l, 3);
	store_crash(&l->f);
	assert_true(at > PAGE); /* Behind all that DIR/log.begun has. */
	unreadable_once = at;
	s = salvage(l);
	assert_true(s.is_unreadable);
	assert_int_equal(s.whole.index, 30);
	assert_int_equal(s.ending, LOG_ENDING_LOST);
	assert_true(s.seen > 33);
}

static void
last_write_is_lost_only_if_it_was_proven(void **state)
{
	struct life *l = *state;
	uint64_t from, to;

	vote(l, 2);
	write_some(l, 2);
	from = l->f.log->at;
	write_from(l, 3, 10);
	to = l->f.log->at;
	store_crash(&l->f);
	clear_newest(l, from + 100, from + 101);
	assert_int_equal(salvage(l).ending, LOG_ENDING_DOUBTFUL);
	assert_int_equal(salvage(l).had.index, 2);
	clear_newest(l, from + 100, to);
	assert_int_equal(salvage(l).ending, LOG_ENDING_TORN);
	assert_int_equal(salvage(l).had.index, 2);

	store_reopen(&l->f);
	l->now.last = 2;
	from = l->f.log->at;
	write_from(l, 3, 10);
	assert_int_equal(log_write(l->f.log, nullptr, 0,
				   &(struct log_placement){}, &l->f.err),
			 RK_OK);
	store_crash(&l->f);
	clear_newest(l, from + 100, UINT64_MAX);
	assert_int_equal(salvage(l).ending, LOG_ENDING_LOST);
	assert_int_equal(salvage(l).missing_to, 12);
}

/* The new segment has its name, and the old ones are still there. */
static void
repair_that_a_crash_ended_is_done_again(void **state)
{
	struct life *l = *state;
	struct bytes old = {};
	char path[256];

	vote(l, 2);
	write_some(l, 5);
	store_close_log(&l->f);
	clear_newest(l, 600, 601);
	store_newest(&l->f, path, sizeof path);
	store_read_file(path, &old);
	salvage(l);
	assert_int_equal(offer(l, &l->now, 2), 1);
	assert_int_equal(log_salvage_write(l->salvage, false, &l->f.err),
			 RK_OK);
	store_write_file(path, &old);
	bytes_close(&old);
	assert_int_equal(store_open_log(&l->f), RK_CORRUPT);
	salvage(l);
	expect_repaired(l, 1);
}

/* ---- random lives ---- */

static uint64_t
draw(struct prng *prng, uint64_t below)
{
	return prng_range(prng, 0, below);
}

static void
live_a_step(struct life *l, struct prng *prng)
{
	struct model *m = &l->now;
	rk_index first = m->last + 1;

	if (draw(prng, 2))
		m->commit += draw(prng, m->last - m->commit + 1);
	if (!m->last || !draw(prng, 4)) {
		vote(l, draw(prng, 4));
		first -= draw(prng, m->last - m->commit + 1);
	}
	write_from(l, first, 1 + draw(prng, 6));
}

/* Revert the member if it leads, and has uncommitted entries of its term. No
 * other member has the entries that it drops, so `states` lose them. */
static void
revert_leader(struct life *l, struct prng *prng, struct model *states,
	      size_t count)
{
	const struct model *m = &l->now;
	const rk_term term = m->hard_state.term;
	rk_index fork = m->last, last;
	size_t i;

	if (m->hard_state.vote != l->f.id.node || m->commit == m->last ||
	    m->terms[m->last] != term)
		return;
	while (fork > m->commit + 1 && m->terms[fork - 1] == term &&
	       draw(prng, 4))
		fork--;
	for (i = 0; i < count; i++) {
		if (states[i].hard_state.term == term && states[i].last >= fork)
			states[i].last = fork - 1;
	}
	last = fork + draw(prng, 8);
	drop_fork(l, fork, last, (enum sequel)draw(prng, SEQUEL_COUNT));
}

static void
damage_a_segment(struct life *l, struct prng *prng)
{
	struct log_files files;
	char path[256], *dir = file_path(l->f.dir, LOG_DIR_NAME);
	uint64_t at = draw(prng, 4) ? draw(prng, 16U << 10) : 0;

	assert_int_equal(log_files_load(&files, dir, &l->f.id,
					LOG_FILES_SALVAGE, &l->f.err),
			 RK_OK);
	if (files.count > 0) {
		store_path(&l->f, path, sizeof path,
			   files.files[draw(prng, files.count)].name);
		if (!draw(prng, 8))
			assert_int_equal(draw(prng, 2)
						 ? unlink(path)
						 : truncate(path, (off_t)at),
					 0);
		else if (draw(prng, 2))
			clear(path, at / PAGE * PAGE, at / PAGE * PAGE + PAGE);
		else
			clear(path, at, at + 8);
	}
	log_files_close(&files);
	mem_free(dir);
}

/* Every entry that is kept is the model's. */
static void
expect_no_other_entry(struct life *l)
{
	struct bytes want = {};
	struct bytes got = {};
	rk_index i;

	for (i = 1; i < l->now.last + 8; i++) {
		want.len = got.len = 0;
		assert_int_equal(
			log_salvage_read(l->salvage, i, 1, &got, &l->f.err),
			RK_OK);
		lines_of(&l->now, i, l->now.last, &want);
		assert_true(got.len <= want.len);
		if (got.len > 0)
			assert_memory_equal(got.data, want.data, got.len);
	}
	bytes_close(&want);
	bytes_close(&got);
}

/* Each earlier state of the log is what another member might offer. */
static void
random_damage_is_repaired_with_the_right_entries(void **state)
{
	struct model *states = mem_alloc(STEPS, sizeof *states);
	struct life *l = *state;
	struct log_salvaged s;
	struct prng prng;
	size_t life, i;

	prng_init(&prng, unit_seed());
	for (life = 0; life < unit_rounds(LIVES); life++) {
		store_renew(&l->f);
		store_reopen(&l->f);
		l->now = (struct model){};
		l->cut_at = 0;
		for (i = 0; i < STEPS; i++) {
			live_a_step(l, &prng);
			if (!draw(&prng, 4))
				revert_leader(l, &prng, states, i);
			states[i] = l->now;
		}
		store_close_log(&l->f);
		if (l->cut_at != 0 && draw(&prng, 2))
			clear(l->cut_path, l->cut_at,
			      l->cut_at + SECTOR * (1 + draw(&prng, 8)));
		for (i = draw(&prng, 3); i < 3; i++)
			damage_a_segment(l, &prng);
		s = salvage(l);
		assert_int_equal(s.ending, LOG_ENDING_KNOWN);
		assert_int_equal(s.had.index, l->now.last);
		assert_int_equal(s.had.term, l->now.terms[l->now.last]);
		expect_no_other_entry(l);
		for (i = 0; i < 4; i++)
			offer(l, &states[draw(&prng, STEPS)],
			      log_salvage_state(l->salvage).whole.index + 1);
		expect_no_other_entry(l);
		offer(l, &l->now, 1);
		expect_repaired(l, 1);
	}
	mem_free(states);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(history_makes_up_for_any_byte),
		TEST(damaged_history_is_not_believed),
		TEST(entries_behind_damage_are_seen_in_log_and_history),
		TEST(newer_log_replaces_all_but_committed_entries),
		TEST(lost_truncation_brings_no_entry_back),
		TEST(lost_truncation_within_a_term_brings_no_entry_back),
		TEST(lost_end_within_a_term_brings_no_entry_back),
		TEST(equal_term_confirms_entries_unless_a_revert_may_be_hidden),
		TEST(entry_with_rivals_still_tells_its_term),
		TEST(log_that_was_closed_after_a_truncation_is_whole),
		TEST(unsure_entries_are_given_only_as_such),
		TEST(hole_before_the_snapshot_is_left_out),
		TEST(log_that_begins_after_the_snapshot_keeps_a_later_term),
		TEST(segment_header_shows_that_a_later_term_follows_the_snapshot),
		TEST(reset_shows_that_a_later_term_follows_the_snapshot),
		TEST(log_that_may_not_fit_the_snapshot_is_discarded),
		TEST(vote_is_lost_with_both_of_its_copies),
		TEST(short_log_without_a_note_gives_no_second_vote),
		TEST(change_of_the_members_is_noted_at_once),
		TEST(end_is_known_only_while_a_sole_voter_is_idle),
		TEST(note_of_a_closed_log_that_went_on_is_stale),
		TEST(segment_of_a_newer_format_is_refused),
		TEST(later_sector_over_the_header_hides_no_whole_entry),
		TEST(entries_that_a_wrong_start_value_hides_count_as_seen),
		TEST(read_error_that_passes_is_no_torn_write),
		TEST(last_write_is_lost_only_if_it_was_proven),
		TEST(repair_that_a_crash_ended_is_done_again),
		TEST(random_damage_is_repaired_with_the_right_entries),
	};

	return unit_run("log salvage", tests, LEN(tests));
}
