/* test_segment_forged.c - segments whose every checksum is right, and that no
 * writer of ours would have made.
 *
 * A log that was cut out of two, or a bug, may give such: it is refused by
 * place, like damage, and nothing of the kind reaches an assertion. */

#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "disk/store/segment.h"
#include "store.h"

/* A segment on the way. */
struct forged {
	struct store_fixture f;
	struct segment_head head;
	struct bytes text;
	uint64_t batch;   /* The one at hand; its records so far, */
	uint32_t records; /* and the checksum over theirs. */
	uint32_t crc32c;
};

static void
add(struct forged *s, struct segment_record r)
{
	uint8_t crc[4];

	r.batch = s->batch;
	bytes_put_u32(crc, record_append(&s->text, &r, segment_seed(s->head.id),
					 s->text.len));
	s->crc32c = crc32c(s->crc32c, crc, sizeof crc);
	s->records++;
}

/* A record that says `index` and holds `lines`. */
static void
add_lines(struct forged *s, rk_index index, const struct bytes *lines)
{
	add(s, (struct segment_record){.kind = RECORD_ENTRIES,
				       .type = RK_ENTRY_DATA,
				       .index = index,
				       .term = 3,
				       .payload = {lines->data, lines->len}});
}

static void
add_entry(struct forged *s, rk_index index, rk_term term)
{
	struct bytes line = {};

	store_line(&line, index, term, 1);
	add_lines(s, index, &line);
	bytes_close(&line);
}

static void
add_hard_state(struct forged *s, rk_term term)
{
	static const uint8_t nobody[8];

	add(s, (struct segment_record){.kind = RECORD_HARD_STATE,
				       .term = term,
				       .payload = {nobody, sizeof nobody}});
}

static void
end_batch(struct forged *s, uint32_t records)
{
	uint8_t payload[16] = {};

	bytes_put_u32(payload + 8, records);
	bytes_put_u32(payload + 12, s->crc32c);
	add(s, (struct segment_record){.kind = RECORD_BATCH_END,
				       .payload = {payload, sizeof payload}});
	s->batch++;
	s->records = 0;
	s->crc32c = 0;
}

/* Batch 1: term 3, entries 1 and 2. */
static void
begin(struct forged *s)
{
	s->head = (struct segment_head){.first_batch = 1, .node = 1};
	s->text.len = 0;
	segment_head_encode(&s->head,
			    bytes_reserve(&s->text, SEGMENT_HEAD_BYTES));
	s->text.len = SEGMENT_HEAD_BYTES;
	s->batch = 1;
	s->records = 0;
	s->crc32c = 0;
	add_hard_state(s, 3);
	add_entry(s, 1, 3);
	add_entry(s, 2, 3);
	end_batch(s, s->records);
}

static int
setup(void **state)
{
	struct forged *s = mem_alloc(1, sizeof *s);

	store_init(&s->f);
	begin(s);
	*state = s;
	return 0;
}

static int
teardown(void **state)
{
	struct forged *s = *state;

	store_close(&s->f);
	bytes_close(&s->text);
	mem_free(s);
	return 0;
}

static bool
count_line(void *context, struct slice line)
{
	(void)line;
	++*(uint64_t *)context;
	return true;
}

/* Read it: `count` entries are good before what `why` says. */
static void
expect(struct forged *s, enum rk_code code, uint64_t count, const char *why)
{
	struct log_recovered r = {};
	uint64_t visited = 0;
	char path[256];

	snprintf(path, sizeof path, "%s/1.seg", s->f.dir);
	store_write_file(path, &s->text);
	assert_int_equal(
		inspect_log_file(path, count_line, &visited, &r, &s->f.err),
		code);
	assert_int_equal(visited, count);
	if (code != RK_OK && strstr(s->f.err.text, why) == nullptr)
		fail_msg("%s\nshould have: %s", s->f.err.text, why);
	log_recovered_close(&r);
}

static void
what_is_made_here_is_sound(void **state)
{
	struct forged *s = *state;

	add_entry(s, 3, 3);
	end_batch(s, s->records);
	expect(s, RK_OK, 3, "");
}

static void
records_that_contradict_the_log_are_refused(void **state)
{
	static const struct segment_record odd[] = {
		{.kind = RECORD_TRUNCATE, .index = 0},
		{.kind = RECORD_TRUNCATE, .index = 4},
	};
	static const struct log_end entries[] = {{2, 3}, {4, 3}, {3, 2}};
	struct forged *s = *state;
	size_t i;

	for (i = 0; i < LEN(odd); i++) {
		begin(s);
		add(s, odd[i]);
		end_batch(s, s->records);
		expect(s, RK_CORRUPT, 2, "does not fit");
	}
	for (i = 0; i < LEN(entries); i++) {
		begin(s);
		add_entry(s, entries[i].index, entries[i].term);
		end_batch(s, s->records);
		expect(s, RK_CORRUPT, 2, "does not fit");
	}
	begin(s);
	add_hard_state(s, 2);
	end_batch(s, s->records);
	expect(s, RK_CORRUPT, 2, "does not fit");
}

static void
record_whose_lines_are_not_as_it_says_is_refused(void **state)
{
	/* Indexes of two lines, and what stands behind them. */
	static const struct {
		rk_index first;
		rk_index second;
		const char *rest;
		const char *said;
	} cases[] = {
		{3, 4, "{}\n", "(index 5)"}, {3, 4, "\n", "(index 5)"},
		{3, 4, "{", "(index 5)"},    {3, 5, "", "(index 4)"},
		{3, 3, "", "(index 4)"},     {4, 5, "", "(index 3)"},
	};
	struct forged *s = *state;
	struct bytes lines = {};
	size_t i;

	add_lines(s, 3, &lines); /* None at all. */
	end_batch(s, s->records);
	expect(s, RK_CORRUPT, 2, "does not fit");
	for (i = 0; i < LEN(cases); i++) {
		begin(s);
		lines.len = 0;
		store_line(&lines, cases[i].first, 3, 1);
		store_line(&lines, cases[i].second, 3, 1);
		bytes_append_text(&lines, cases[i].rest);
		add_lines(s, 3, &lines);
		end_batch(s, s->records);
		expect(s, RK_CORRUPT, 2, "does not fit");
		assert_non_null(strstr(s->f.err.text, cases[i].said));
	}
	bytes_close(&lines);
}

/* No writer of ours puts them together; a reader gives each once. */
static void
long_lines_may_share_a_record(void **state)
{
	struct forged *s = *state;
	struct bytes lines = {};
	rk_index i;

	for (i = 3; i < 7; i++)
		store_line(&lines, i, 3, 30000);
	add_lines(s, 3, &lines);
	end_batch(s, s->records);
	expect(s, RK_OK, 6, "");
	bytes_close(&lines);
}

static void
batch_that_is_not_whole_is_damage_if_another_follows(void **state)
{
	struct forged *s = *state;

	add_entry(s, 3, 3);
	end_batch(s, 2);
	expect(s, RK_OK, 2, ""); /* A torn end. */
	add_entry(s, 4, 3);
	end_batch(s, s->records);
	expect(s, RK_CORRUPT, 2, "1 valid batch follows");
}

static void
batch_that_is_missing_is_damage(void **state)
{
	struct forged *s = *state;

	s->batch++;
	add_entry(s, 3, 3);
	end_batch(s, s->records);
	expect(s, RK_CORRUPT, 2, "(index 3)");
}

/* It used to be looked at again and again, for a writer that might still finish
 * it. */
static void
seal_within_a_batch_is_damage(void **state)
{
	static const uint8_t id[SEGMENT_ID_BYTES];
	struct forged *s = *state;

	add_hard_state(s, 4);
	add(s, (struct segment_record){.kind = RECORD_SEAL,
				       .payload = {id, sizeof id}});
	s->batch++;
	add_hard_state(s, 5);
	expect(s, RK_CORRUPT, 2, "bad checksum");
}

/* Which entry is damaged depends on what its batch has done before. */
static void
damage_is_told_by_the_index_that_it_hit(void **state)
{
	static const char third[] = "{\"index\":3,\"term\":3,\"type\":\"noop\","
				    "\"time\":\"2026-11-23T07:12:13.794Z\"}\n";
	const struct {
		struct segment_record before;
		const char *said;
	} cases[] = {
		{{.kind = RECORD_RESET, .index = 100, .term = 3},
		 "(index 101)"},
		{{.kind = RECORD_TRUNCATE, .index = 2}, "(index 2)"},
		{{.kind = RECORD_ENTRIES,
		  .index = 3,
		  .term = 3,
		  .payload = {(const uint8_t *)third, sizeof third - 1}},
		 "(index 4)"},
	};
	struct forged *s = *state;
	size_t damaged;
	size_t i;

	for (i = 0; i < LEN(cases); i++) {
		begin(s);
		add_hard_state(s, 3);
		add(s, cases[i].before);
		damaged = s->text.len;
		add_hard_state(s, 3);
		end_batch(s, s->records);
		end_batch(s, 0);
		s->text.data[damaged] ^= 1;
		expect(s, RK_CORRUPT, 2, cases[i].said);
		assert_non_null(strstr(s->f.err.hint, "Good up to 2:"));
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(what_is_made_here_is_sound),
		TEST(records_that_contradict_the_log_are_refused),
		TEST(record_whose_lines_are_not_as_it_says_is_refused),
		TEST(long_lines_may_share_a_record),
		TEST(batch_that_is_not_whole_is_damage_if_another_follows),
		TEST(batch_that_is_missing_is_damage),
		TEST(seal_within_a_batch_is_damage),
		TEST(damage_is_told_by_the_index_that_it_hit),
	};

	return unit_run("segment forged", tests, LEN(tests));
}
