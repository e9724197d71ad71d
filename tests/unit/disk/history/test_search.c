/* test_search.c - a search finds what a plain scan finds, and reads little. */

#include "unit.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/prng.h"
#include "disk/history/backlog.h"
#include "disk/history/history_parts.h"
#include "disk/history/search.h"
#include "entry/author_pattern.h"
#include "sample.h"

#define ENTRIES    24000
#define NAME_BYTES 48
/* One entry in SPARSE_EVERY has this key. */
#define SPARSE       "logs/7/nginx/1.log.old"
#define SPARSE_EVERY 3000

struct fixture {
	struct prng prng;
	char *dir;
	struct history *h;
	struct rk_error err;
};

static uint64_t bytes_read;

ssize_t __real_pread(int fd, void *data, size_t len, off_t at);
ssize_t __wrap_pread(int fd, void *data, size_t len, off_t at);

ssize_t
__wrap_pread(int fd, void *data, size_t len, off_t at)
{
	bytes_read += len;
	return __real_pread(fd, data, len, at);
}

static int
set_up(void **state)
{
	struct fixture *f = *state = mem_alloc(1, sizeof *f);

	f->dir = sample_dir();
	prng_init(&f->prng, unit_seed());
	return (int)sample_history_open(f->dir, nullptr, 0, 0, 0, &f->h,
					&f->err);
}

static int
tear_down(void **state)
{
	struct fixture *f = *state;

	history_free(f->h);
	sample_dir_remove(f->dir);
	mem_free(f);
	return 0;
}

static unsigned
pick(struct fixture *f, uint64_t count)
{
	return (unsigned)prng_range(&f->prng, 0, count);
}

static rk_index
pick_entry(struct fixture *f)
{
	return prng_range(&f->prng, history_first(f->h),
			  history_last(f->h) + 1);
}

/* ---- what happens to a history ---- */

/* Apply entries of `hosts` with 15 keys each, in short runs of one key. */
static void
append(struct fixture *f, unsigned count, unsigned hosts, size_t most_bytes)
{
	struct rk_entry e = {.index = history_last(f->h),
			     .type = RK_ENTRY_DATA};
	char *data = memset(mem_alloc(most_bytes, 1), 'x', most_bytes);
	char key[NAME_BYTES], by[NAME_BYTES];
	struct bytes lines = {};
	struct line line = {};
	size_t i;

	for (i = 0; i < count; i++) {
		if (i == 0 || pick(f, 2) == 0) {
			snprintf(key, sizeof key, "logs/%u/nginx/%u.log",
				 pick(f, hosts), pick(f, 15));
			snprintf(by, sizeof by, "u%u@host", pick(f, hosts));
		}
		e.index++;
		e.data = data;
		e.len = 1 + pick(f, most_bytes);
		line_encode_keyed(
			&lines, &e,
			&(struct line_keyed){
				.key = slice_of(e.index % SPARSE_EVERY == 0
							? SPARSE
							: key),
				.by = slice_of(by)});
	}
	for (i = 0; i < lines.len; i += line.len) {
		assert_true(line_step(lines.data + i, lines.len - i, &line));
		tally_note(history_tally(f->h), &line, false);
	}
	assert_int_equal(history_append(f->h,
					(struct slice){lines.data, lines.len},
					count, &f->err),
			 RK_OK);
	bytes_close(&lines);
	mem_free(data);
}

static void
restart(struct fixture *f)
{
	struct history *old = f->h;
	const char *path = sample_history(old);
	struct history_files parts = sample_all_parts(old);
	struct sums sums = {};

	history_sums(old, history_bytes(old), history_crc32c(old), &sums);
	sums.unread = sums.bytes;
	assert_int_equal(history_open(path, &parts, &sums, true,
				      history_last(old), &f->h, &f->err),
			 RK_OK);
	history_free(old);
}

/* Continue the scrub's first round. The bytes are passed on unverified. */
static void
scrub(struct fixture *f, unsigned blocks)
{
	while (blocks-- > 0 && history_to_read(f->h) != 0) {
		const struct piece p =
			history_piece(f->h, history_read_to(f->h));
		struct bytes text = {};

		history_salvage(f->h, p.from, p.to, &text);
		history_note_read(f->h, &p, SUMS_ANY_TIME);
		history_learn(f->h, p.from,
			      (struct slice){text.data, text.len});
		bytes_close(&text);
	}
}

static void
forget(struct fixture *f, rk_index first)
{
	struct beginning b;

	assert_int_equal(history_find_beginning(f->h, first, &b, &f->err),
			 RK_OK);
	history_forget(f->h, &b);
}

/* Read an entry's line, and return its offset. */
static uint64_t
read_line(struct fixture *f, rk_index index, struct bytes *line)
{
	uint64_t offset;
	rk_index end;

	assert_int_equal(history_offset(f->h, index, &offset, &f->err), RK_OK);
	assert_int_equal(
		history_read(f->h, index, index + 1, 1, line, &end, &f->err),
		RK_OK);
	return offset;
}

static void
erase(struct fixture *f, rk_index index)
{
	struct bytes line = {};
	const uint64_t offset = read_line(f, index, &line);
	struct erased e;

	if (erased_describe((struct slice){line.data, line.len}, offset, &e))
		assert_int_equal(history_erase(f->h, &e, &f->err), RK_OK);
	bytes_close(&line);
}

/* ---- questions ---- */

/* Append the indexes of the matching entries to `found`. */
static enum rk_code
find(struct fixture *f, struct search s, bool skips, struct bytes *found)
{
	rk_index at = history_first(f->h);
	char key[LIMIT_KEY_BYTES + 1];
	struct bytes text = {};
	enum rk_code rc = RK_OK;

	s.stop = s.to = history_last(f->h) + 1;
	while (!rc && at < s.to) {
		const rk_index from = at;
		struct line line = {};
		size_t i;

		text.len = 0;
		if (skips)
			at = search_skip(&s, f->h, from);
		if (at == from)
			rc = history_read(f->h, from, s.stop, 65536, &text, &at,
					  &f->err);
		for (i = 0; i < text.len; i += line.len) {
			assert_true(
				line_step(text.data + i, text.len - i, &line));
			if (author_pattern_has(s.by, line.by) &&
			    key_pattern_has(s.keys, key, line_key(&line, key)))
				bytes_append(found, &line.index,
					     sizeof line.index);
		}
	}
	bytes_close(&text);
	return rc;
}

/* Compare a search with a plain scan. Returns what the search has read, in
 * percent of the history. */
static uint64_t
compare(struct fixture *f, const char *key, const char *by)
{
	struct bytes found = {}, all = {};
	struct key_pattern pattern;
	const struct search s = {.keys = &pattern, .by = by};
	uint64_t percent;

	assert_int_equal(key_pattern_read_glob(&pattern, key, &f->err), RK_OK);
	bytes_read = 0;
	assert_int_equal(find(f, s, true, &found), RK_OK);
	percent = 100 * bytes_read / history_bytes(f->h);
	assert_int_equal(find(f, s, false, &all), RK_OK);
	assert_int_equal(found.len, all.len);
	assert_memory_equal(found.data, all.data, all.len);
	bytes_close(&found);
	bytes_close(&all);
	return percent;
}

/* An entry has a wrong key on disk during a start, its scrub and a search.
 * After the repair, it must be found by the right one. */
static void
damage(struct fixture *f, rk_index index)
{
	const int fd = open(sample_history(f->h), O_WRONLY | O_CLOEXEC);
	struct bytes text = {}, found = {};
	off_t at = (off_t)read_line(f, index, &text);
	struct key_pattern key = {};
	struct line line = {};

	assert_true(line_step(text.data, text.len, &line));
	key.len = line_key(&line, key.text);
	at += line.key.data - text.data;
	assert_int_equal(pwrite(fd, "X", 1, at), 1);
	restart(f);
	scrub(f, pick(f, 20));
	assert_int_equal(find(f, (struct search){.keys = &key}, true, &found),
			 RK_CORRUPT);
	assert_int_equal(pwrite(fd, key.text, 1, at), 1);
	compare(f, key.text, nullptr);
	close(fd);
	bytes_close(&text);
	bytes_close(&found);
}

static void
change(struct fixture *f)
{
	switch (pick(f, 8)) {
	case 0:
		append(f, 1 + pick(f, 9000), 1 + pick(f, 900), 300);
		break;
	case 1: /* From lines that stay in memory to those of several blocks. */
		append(f, 1, 20, 3U << 4 * pick(f, 6));
		break;
	case 2:
		erase(f, pick_entry(f));
		break;
	case 3:
		forget(f, (history_first(f->h) + pick_entry(f)) / 2);
		break;
	case 4:
		damage(f, pick_entry(f));
		break;
	case 5:
		restart(f);
		break;
	default:
		scrub(f, 1 + pick(f, 4));
	}
}

static void
search_finds_what_a_plain_scan_finds(void **state)
{
	static const char *const keys[] = {SPARSE, "logs/3/nginx/4.log",
					   "logs/17*", "logs/*/nginx/1.log.old",
					   "*/1*7/*/3*"};
	struct fixture *f = *state;
	unsigned round, i;

	append(f, ENTRIES, 200, 300);
	for (round = 0; round < unit_rounds(40); round++) {
		for (i = 0; i < LEN(keys); i++)
			compare(f, keys[i], nullptr);
		compare(f, "*", round % 2 == 0 ? "u13" : "u19*");
		for (i = 0; i < 4; i++)
			change(f);
	}
}

static void
sparse_key_is_cheap_after_writing_a_scrub_and_forgetting(void **state)
{
	struct fixture *f = *state;

	append(f, ENTRIES, 20, 300);
	assert_in_range(compare(f, SPARSE, nullptr), 1, 9);
	restart(f);
	scrub(f, UINT32_MAX);
	assert_in_range(compare(f, SPARSE, nullptr), 1, 9);
	assert_in_range(compare(f, "logs/*/nginx/*.old", nullptr), 1, 9);
	forget(f, SPARSE_EVERY + 1);
	assert_in_range(compare(f, SPARSE, nullptr), 1, 9);
}

static void
sparse_jobs_are_cheap(void **state)
{
	struct backlog_search b = {.at = 1};
	struct fixture *f = *state;
	struct selection s;

	append(f, ENTRIES, 20, 300);
	assert_true(selection_init(&s, "group", SPARSE));
	bytes_read = 0;
	while (b.at <= ENTRIES)
		assert_int_equal(backlog_search(&b, f->h, &s, ENTRIES + 1,
						ENTRIES, &f->err),
				 RK_OK);
	assert_int_equal(b.count, ENTRIES / SPARSE_EVERY);
	assert_in_range(bytes_read, 1, history_bytes(f->h) / 10);
}

static void
first_search_reads_each_block_once(void **state)
{
	struct fixture *f = *state;

	append(f, ENTRIES, 20, 300);
	restart(f);
	assert_in_range(compare(f, "quiet", nullptr), 100, 105);
}

/* To look for its first line could push the current block out of memory. */
static void
next_summary_begins_where_the_last_read_ended(void **state)
{
	struct fixture *f = *state;

	append(f, ENTRIES, 20, 300);
	restart(f);
	assert_int_equal(search_summarize(f->h, 100, ENTRIES, &f->err), RK_OK);
	assert_int_equal(f->h->read.index, history_tally(f->h)->chunks[0].to);
}

static void
summaries_of_20_gib_of_logs_fit(void **state)
{
	struct fixture *f = *state;
	const struct tally *t = history_tally(f->h);

	append(f, ENTRIES, 20, 300);
	assert_in_range(t->bytes / t->count *
				((UINT64_C(20) << 30) / SUMMARY_BYTES),
			1, LIMIT_TALLY_BYTES);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(search_finds_what_a_plain_scan_finds),
		TEST(sparse_key_is_cheap_after_writing_a_scrub_and_forgetting),
		TEST(sparse_jobs_are_cheap),
		TEST(first_search_reads_each_block_once),
		TEST(next_summary_begins_where_the_last_read_ended),
		TEST(summaries_of_20_gib_of_logs_fit),
	};

	return unit_run("search", tests, LEN(tests));
}
