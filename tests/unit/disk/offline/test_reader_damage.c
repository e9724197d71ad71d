/* test_reader_damage.c - who reads a directory gets all entries, although one
 * of their two copies is damaged. */

#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "member.h"
#include "sample.h"

#define SNAPSHOT 6
#define APPLIED  10
#define ENTRIES  12

static bool
see(void *user, const struct rk_entry *entry)
{
	bytes_append(user, entry->line, entry->line_len);
	bytes_append_text(user, entry->committed ? "" : "uncommitted\n");
	return true;
}

static enum rk_code
dump(const struct member *m, struct bytes *out)
{
	const struct rk_read all = {.repeats = true};
	struct rk_reader *r;
	struct rk_error err;
	enum rk_code rc = rk_reader_open(m->dir, &r, &err);

	out->len = 0;
	if (rc != RK_OK)
		return rc;
	rc = rk_reader_read(r, &all, see, out, &err);
	rk_reader_close(r);
	return rc;
}

static void
gives(const struct member *m, const struct bytes *wanted, size_t damaged_at)
{
	struct bytes got = {};
	enum rk_code rc = dump(m, &got);

	if (rc != RK_OK || got.len != wanted->len ||
	    memcmp(got.data, wanted->data, got.len) != 0)
		fail_msg("byte %zu: code %d, and\n%.*s", damaged_at, (int)rc,
			 (int)got.len, (const char *)got.data);
	bytes_close(&got);
}

/* Entries on both sides of a snapshot, each in a batch of its own. Every third
 * is a repeat. */
static void
make(struct member *m, struct bytes *wanted)
{
	struct bytes line = {};
	rk_index i;

	member_init(m);
	for (i = 1; i <= ENTRIES; i++) {
		line.len = 0;
		sample_line(&line, i, "s", i - i / 3, "some data");
		member_append(m, &line, 1, i < APPLIED ? i : APPLIED);
	}
	member_apply(m, SNAPSHOT);
	member_snapshot(m, 1);
	member_apply(m, APPLIED);
	member_close_files(m);
	assert_int_equal(dump(m, wanted), RK_OK);
	assert_non_null(memmem(wanted->data, wanted->len, "\"repeat\":2", 10));
	bytes_close(&line);
}

/* The log does not have the marks of repeats, so it cannot show that one is
 * wrong. */
static bool
is_in_mark(const struct bytes *file, size_t at)
{
	const uint8_t *end = memchr(file->data + at, '\n', file->len - at);
	const uint8_t *comma =
		memrchr(file->data, ',', (size_t)(end - file->data));

	return memcmp(comma, ",\"repeat\":", 10) == 0 &&
	       file->data + at >= comma + 10 && file->data + at < end - 1;
}

static void
any_bit_of_the_history_may_be_flipped(void **state)
{
	struct bytes wanted = {}, file;
	struct member m;
	uint8_t bit;
	char *path;
	size_t at;

	(void)state;
	make(&m, &wanted);
	path = sample_path(m.dir, "machine/history.ndjson");
	file = sample_read(path);
	for (at = 0; at < file.len; at += unit_stride()) {
		if (is_in_mark(&file, at))
			continue;
		bit = (uint8_t)(1U << at % 3);
		file.data[at] ^= bit;
		sample_write(path, file.data, file.len);
		gives(&m, &wanted, at);
		file.data[at] ^= bit;
	}
	bytes_close(&file);
	bytes_close(&wanted);
	mem_free(path);
	member_close(&m);
}

static void
history_may_be_zeros_or_short_or_missing(void **state)
{
	struct bytes wanted = {}, file;
	char *path, *payload;
	struct member m;

	(void)state;
	make(&m, &wanted);
	path = sample_path(m.dir, "machine/history.ndjson");
	payload = sample_path(m.dir, "snapshot/6-1.data");
	file = sample_read(path);
	/* As after a power cut; then in the snapshot, too. */
	memset(file.data + file.len - 250, 0, 150);
	sample_write(path, file.data, file.len);
	gives(&m, &wanted, file.len - 250);
	memset(file.data + 100, 0, 150);
	sample_write(path, file.data, file.len);
	gives(&m, &wanted, 100);
	sample_write(path, file.data, 50);
	gives(&m, &wanted, 50);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(unlink(payload), 0);
	gives(&m, &wanted, 0);
	bytes_close(&file);
	bytes_close(&wanted);
	mem_free(payload);
	mem_free(path);
	member_close(&m);
}

static void
log_may_be_damaged_where_the_history_has_the_entries(void **state)
{
	struct bytes wanted = {}, got = {}, file;
	const uint8_t *last;
	struct member m;
	size_t at, end;
	char *path;

	(void)state;
	make(&m, &wanted);
	path = sample_path(m.dir, "log/00000000000000000001.seg");
	file = sample_read(path);
	last = memmem(file.data, file.len, "{\"index\":10,", 12);
	end = (size_t)(last - file.data) + 20;
	file.len = end + 4096;
	for (at = 0; at < end; at += 7 * unit_stride()) {
		file.data[at] ^= 1;
		sample_write(path, file.data, file.len);
		gives(&m, &wanted, at);
		file.data[at] ^= 1;
	}
	/* The next entry has no other copy. */
	last = memmem(file.data, file.len, "{\"index\":11,", 12);
	file.data[last - file.data] ^= 1;
	sample_write(path, file.data, file.len);
	assert_int_equal(dump(&m, &got), RK_CORRUPT);
	assert_true(got.len > 0 && got.len < wanted.len);
	assert_memory_equal(got.data, wanted.data, got.len);
	bytes_close(&got);
	bytes_close(&file);
	bytes_close(&wanted);
	mem_free(path);
	member_close(&m);
}

/* A member has ended after it received a snapshot, and before it emptied its
 * log, which has entries of a leader that was deposed. */
static void
log_that_a_snapshot_has_replaced_is_no_copy(void **state)
{
	struct bytes lines = {};
	struct rk_error err;
	struct member m;
	size_t i;

	(void)state;
	member_init(&m);
	member_append_some(&m, SNAPSHOT, 0);
	sample_lines(&lines, 1, SNAPSHOT + 1);
	for (i = 0; i + 8 < lines.len; i++) {
		if (memcmp(lines.data + i, "\"term\":1", 8) == 0)
			lines.data[i + 7] = '2';
	}
	m.lines.len = 0;
	bytes_append(&m.lines, lines.data, lines.len);
	member_apply(&m, SNAPSHOT);
	member_snapshot(&m, 2);
	assert_int_equal(history_flush(machine_history(m.machine), &err),
			 RK_OK);
	gives(&m, &lines, 0);
	bytes_close(&lines);
	member_close(&m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_bit_of_the_history_may_be_flipped),
		cmocka_unit_test(history_may_be_zeros_or_short_or_missing),
		cmocka_unit_test(
			log_may_be_damaged_where_the_history_has_the_entries),
		cmocka_unit_test(log_that_a_snapshot_has_replaced_is_no_copy),
	};

	return unit_run("reader_damage", tests, LEN(tests));
}
