/* test_backlog.c - counts and searches by summaries agree with the entries. */

#include "unit.h"

#include <inttypes.h>
#include <regex.h>
#include <stdio.h>
#include <string.h>

#include "base/prng.h"
#include "disk/history/backlog.h"
#include "disk/history/search.h"
#include "entry/author_pattern.h"
#include "entry/older_copy.h"
#include "sample.h"

#define ENTRIES     30000
#define KEY_BYTES   48
#define DATA_BYTES  300
#define WALK_ROUNDS 40

/* A history, and what the test knows of each entry. */
struct fixture {
	struct prng prng;
	char *dir;
	struct machine *machine;
	struct history *history;
	struct known {
		char key[KEY_BYTES]; /* "": none. */
		char by[KEY_BYTES];  /* Likewise. */
		/* Of the copy of a forgotten entry: its original. */
		rk_index was;
		uint64_t original_ms;
		char original_key[KEY_BYTES];
		bool is_set_aside;
		bool is_job; /* It has data, and is no repeat or copy. */
	} known[ENTRIES + 1];
	rk_index last;
	uint64_t seq;
	bool has_copies; /* Some of the new lines are such copies. */
	regex_t set_aside;
};

static const struct group {
	const char *name, *key;
} groups[] = {
	{"m", nullptr},      {"m", "*"},           {"m", "mail"},
	{"m", "mail*"},      {"m", "mail/*"},      {"m", "mail/1*"},
	{"m", "mail/17"},    {"m", "m*"},          {"m", "m/failed/*"},
	{"x", "m/failed/*"}, {"m/failed", "m/*"},  {"m", "@each/*"},
	{"m", "say \"\\*"},  {"m", "nothing"},     {"m/failed/a", "m/failed/*"},
	{"mail", nullptr},   {"m", "m/failed/1*"},
};

static int
set_up(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);
	struct sample_start start = {.dir = f->dir = sample_dir()};
	struct rk_error err;

	prng_init(&f->prng, unit_seed());
	assert_int_equal(sample_machine_open(&start, &f->machine, &err), RK_OK);
	f->history = machine_history(f->machine);
	assert_int_equal(regcomp(&f->set_aside, "./failed/[0-9]+$",
				 REG_EXTENDED | REG_NOSUB),
			 0);
	*state = f;
	return 0;
}

static int
tear_down(void **state)
{
	struct fixture *f = *state;

	regfree(&f->set_aside);
	machine_free(f->machine);
	sample_dir_remove(f->dir);
	mem_free(f);
	return 0;
}

/* A number from 0 to `count` - 1. */
static uint64_t
pick(struct fixture *f, uint64_t count)
{
	return prng_range(&f->prng, 0, count);
}

/* Make `k` the copy of an entry with its key. Most originals are in order.
 * Their clock goes back now and then. */
static void
add_copy(struct fixture *f, struct known *k, struct bytes *lines)
{
	struct rk_entry entry = {
		.term = 1, .type = RK_ENTRY_DATA, .data = "x", .len = 1};
	struct bytes text = {}, data = {};
	struct line original;

	k->was = entry.index = pick(f, 200) == 0 ? 1 + pick(f, f->last - 1)
						 : (f->last + 1) / 2;
	k->original_ms = entry.time_ms =
		pick(f, 100) == 0 ? 1 + pick(f, k->was) : 1 + k->was % 5000;
	memcpy(k->original_key, k->key, KEY_BYTES);
	snprintf(k->key, sizeof k->key, RK_KEPT_KEY);
	line_encode_keyed(
		&text, &entry,
		&(struct line_keyed){.key = slice_of(k->original_key)});
	assert_true(line_scan(text.data, text.len, false, &original));
	older_copy_encode(&original, &data);
	entry.index = entry.time_ms = f->last;
	entry.data = data.data;
	entry.len = data.len;
	line_encode_keyed(
		lines, &entry,
		&(struct line_keyed){.key = slice_of(k->key), .was = k->was});
	bytes_close(&text);
	bytes_close(&data);
}

/* Append a random line. Keys end with a number below `numbers`. */
static void
add_line(struct fixture *f, uint64_t numbers, struct bytes *lines)
{
	static const char *const starts[] = {
		"",          "mail",         "mail/",
		"mailer",    "m/failed/",    "m/failed/x",
		"x/failed/", "mail/failed/", "mail/failed/x",
		"@each/",    "say \"\\",     "m/failed/a/failed/"};
	static const uint8_t data[DATA_BYTES] = {};
	struct known *k = &f->known[++f->last];
	struct rk_entry entry = {.index = f->last,
				 .term = 1,
				 .type = RK_ENTRY_DATA,
				 .time_ms = f->last,
				 .session = "s",
				 .data = data,
				 .len = pick(f, DATA_BYTES)};
	struct line_keyed keyed = {.key.data = (uint8_t *)k->key};
	uint64_t start = pick(f, LEN(starts)), kind = pick(f, 20);

	snprintf(k->key, sizeof k->key, start < 2 ? "%s" : "%s%" PRIu64,
		 starts[start], pick(f, numbers));
	if (f->has_copies && f->last > 1 && pick(f, 4) == 0) {
		add_copy(f, k, lines);
		return;
	}
	keyed.key.len = strlen(k->key);
	k->is_set_aside = regexec(&f->set_aside, k->key, 0, nullptr, 0) == 0;
	k->is_job = kind > 2 || f->last == 1;
	entry.seq = !k->is_job && kind == 0 ? f->seq : ++f->seq;
	if (!k->is_job && kind == 1 && start != 0) {
		keyed.was = f->last - 1;
	} else if (!k->is_job && kind != 0) {
		entry.type = start != 0 ? RK_ENTRY_DELETE : RK_ENTRY_NOOP;
		entry.len = 0;
	}
	if (entry.type != RK_ENTRY_NOOP && pick(f, 4) != 0)
		snprintf(k->by, sizeof k->by, "u%" PRIu64 "%s",
			 pick(f, numbers), pick(f, 2) == 0 ? "@host" : "");
	keyed.by = (struct slice){(uint8_t *)k->by, strlen(k->by)};
	line_encode_keyed(lines, &entry, &keyed);
}

static void
append(struct fixture *f, uint64_t count, uint64_t numbers)
{
	struct bytes lines = {};
	struct rk_error err;
	uint64_t i;

	for (i = 0; i < count; i++)
		add_line(f, numbers, &lines);
	assert_int_equal(machine_apply(f->machine,
				       (struct slice){lines.data, lines.len},
				       count, nullptr, &err),
			 RK_OK);
	bytes_close(&lines);
}

static void
erase(struct fixture *f, rk_index index)
{
	struct bytes line = {};
	struct rk_error err;
	struct erased e;
	uint64_t offset;
	rk_index end;

	assert_int_equal(history_offset(f->history, index, &offset, &err),
			 RK_OK);
	assert_int_equal(history_read(f->history, index, index + 1, 1, &line,
				      &end, &err),
			 RK_OK);
	if (erased_describe((struct slice){line.data, line.len}, offset, &e)) {
		assert_int_equal(history_erase(f->history, &e, &err), RK_OK);
		f->known[index].is_job = false;
		f->known[index].was = 0;
	}
	bytes_close(&line);
}

static void
forget(struct fixture *f, rk_index first)
{
	struct beginning b;
	struct rk_error err;

	assert_int_equal(history_find_beginning(f->history, first, &b, &err),
			 RK_OK);
	history_forget(f->history, &b);
}

/* As after a start. */
static void
lose_summaries(struct fixture *f)
{
	tally_close(history_tally(f->history));
	tally_open(history_tally(f->history));
}

static bool
is_selected(const struct known *k, const struct group *g)
{
	const char *key = g->key != nullptr ? g->key : "*";
	size_t len = strcspn(key, "*"), name = strlen(g->name);

	if (!k->is_job || k->key[0] == '\0')
		return k->is_job && g->key == nullptr;
	if (strncmp(k->key, g->name, name) == 0 &&
	    strncmp(k->key + name, "/failed/", 8) == 0)
		return false;
	if (k->is_set_aside && strstr(key, "/failed/") == nullptr)
		return false;
	if (len == 0)
		return k->key[0] != '@';
	return strncmp(k->key, key, key[len] == '*' ? len : KEY_BYTES) == 0;
}

/* Count [from, to) both ways. Returns the number of steps. */
static unsigned
check(struct fixture *f, struct backlog *b, const struct group *g,
      rk_index from, rk_index to)
{
	uint64_t count = 0, oldest = 0;
	bool is_done = false;
	struct selection s;
	struct rk_error err;
	unsigned steps;
	rk_index i;

	assert_true(selection_init(&s, g->name, g->key));
	for (steps = 0; !is_done; steps++)
		assert_int_equal(backlog_step(b, f->history, &s, from, to,
					      &is_done, &err),
				 RK_OK);
	for (i = from; i < to && i <= f->last; i++) {
		if (i >= history_first(f->history) &&
		    is_selected(&f->known[i], g) && count++ == 0)
			oldest = i;
	}
	if (b->count != count || (count > 0 && b->oldest_ms != oldest))
		fail_msg("-g %s -k %s in [%" PRIu64 ", %" PRIu64 "): %" PRIu64
			 " from %" PRIu64 ", not %" PRIu64 " from %" PRIu64,
			 g->name, g->key != nullptr ? g->key : "(none)", from,
			 to, b->count, b->oldest_ms, count, oldest);
	return steps;
}

static void
summaries_of_few_and_of_many_keys_count_right(void **state)
{
	struct fixture *f = *state;
	size_t i;
	int start;

	append(f, ENTRIES / 3, 20);
	append(f, ENTRIES / 3, 300);
	append(f, ENTRIES / 3, 1000000);
	for (start = 0; start < 2; start++) {
		for (i = 0; i < LEN(groups); i++)
			check(f, &(struct backlog){}, &groups[i], 1,
			      ENTRIES + 1);
		lose_summaries(f);
	}
}

static void
count_follows_appends_erasures_and_forgetting(void **state)
{
	struct backlog backlogs[LEN(groups)] = {{0}};
	rk_index from[LEN(groups)] = {}, first;
	struct fixture *f = *state;
	size_t round, i;

	append(f, ENTRIES / 3, 20);
	for (round = 0; round < WALK_ROUNDS; round++) {
		append(f, 1 + pick(f, ENTRIES / 2 / WALK_ROUNDS),
		       1 + pick(f, 2000));
		first = history_first(f->history);
		for (i = 0; round % 8 == 3 && i < 5; i++)
			erase(f, first + pick(f, f->last + 1 - first));
		if (round % 8 == 5)
			forget(f, first + 1 + pick(f, 1500));
		if (round == WALK_ROUNDS / 2)
			lose_summaries(f);
		for (i = 0; i < LEN(groups); i++) {
			from[i] = pick(f, 20) == 0 ? pick(f, f->last + 10)
						   : from[i] + pick(f, 300);
			check(f, &backlogs[i], &groups[i], from[i],
			      f->last + 1);
		}
		check(f, &(struct backlog){}, &groups[round % LEN(groups)],
		      pick(f, f->last), pick(f, f->last + 10));
	}
}

static void
count_takes_a_step_for_each_chunk_and_none_if_repeated(void **state)
{
	static const struct group mail = {"m", "mail/*"};
	struct fixture *f = *state;
	struct backlog b = {};

	append(f, ENTRIES, 1000000);
	assert_in_range(check(f, &b, &mail, 1, ENTRIES + 1), 2,
			history_tally(f->history)->count + 3);
	assert_int_equal(check(f, &b, &mail, 1, ENTRIES + 1), 1);
}

static void
count_is_right_without_memory_for_summaries(void **state)
{
	struct fixture *f = *state;

	append(f, ENTRIES / 3, 1000);
	lose_summaries(f);
	history_tally(f->history)->bytes = LIMIT_TALLY_BYTES;
	check(f, &(struct backlog){}, &groups[0], 1, ENTRIES);
	assert_int_equal(history_tally(f->history)->count, 0);
}

/* Search the whole history; either pattern may be null. No entry that matches
 * may be skipped. Returns how many entries would have to be read. */
static uint64_t
search(struct fixture *f, const char *key, const char *by, size_t *bytes)
{
	struct search s = {.by = by, .to = f->last + 1};
	rk_index at = history_first(f->history), next;
	struct key_pattern pattern;
	const struct known *k;
	struct rk_error err;
	uint64_t read = 0;

	if (key != nullptr) {
		assert_int_equal(key_pattern_read(&pattern, key, &err), RK_OK);
		s.keys = &pattern;
	}
	while (at < s.to) {
		next = search_skip(&s, f->history, at);
		assert_in_range(next, at, s.to);
		read += next == at;
		for (at += next == at; at < next; at++) {
			k = &f->known[at];
			if ((key == nullptr ||
			     (k->key[0] != '\0' &&
			      key_pattern_has(&pattern, k->key,
					      strlen(k->key)))) &&
			    author_pattern_has(
				    by, (struct slice){(const uint8_t *)k->by,
						       strlen(k->by)}))
				fail_msg("%" PRIu64 " was skipped", at);
		}
	}
	*bytes = s.bytes;
	return read;
}

/* See struct wanted_copies. Only the key `user` is wanted. */
static bool
may_be_key(void *user, struct slice key, bool is_prefix)
{
	return (is_prefix || key.len == strlen(user)) &&
	       strncmp(user, (const char *)key.data, key.len) == 0;
}

static bool
is_wanted_copy(const struct known *k, const struct wanted_copies *w)
{
	return k->was >= w->from && k->was <= w->to &&
	       (k->was <= w->unfiltered_to ||
		(k->original_ms >= w->times.first_ms &&
		 k->original_ms <= w->times.last_ms &&
		 (w->may_want == nullptr ||
		  strcmp(w->user, k->original_key) == 0)));
}

/* Likewise for the `wanted` copies. */
static uint64_t
search_copies(struct fixture *f, const char *key, struct wanted_copies wanted)
{
	struct search s = {.copies = &wanted, .to = f->last + 1};
	rk_index at = history_first(f->history), next;
	struct key_pattern pattern;
	struct rk_error err;
	uint64_t read = 0;

	if (key != nullptr) {
		assert_int_equal(key_pattern_read(&pattern, key, &err), RK_OK);
		s.keys = &pattern;
	}
	while (at < s.to) {
		next = search_skip(&s, f->history, at);
		read += next == at;
		for (at += next == at; at < next; at++) {
			const struct known *const k = &f->known[at];
			const size_t len = strlen(k->original_key);

			if (is_wanted_copy(k, &wanted) &&
			    (key == nullptr ||
			     (len > 0 &&
			      key_pattern_has(&pattern, k->original_key, len))))
				fail_msg("the copy %" PRIu64 " was skipped",
					 at);
		}
	}
	return read;
}

/* Cut a name to a prefix, or to the user, or leave it. Null if it is empty. */
static const char *
pick_pattern(struct fixture *f, const char *name, char text[KEY_BYTES + 1])
{
	const uint64_t how = pick(f, 3);

	if (name[0] == '\0')
		return nullptr;
	if (how == 0)
		snprintf(text, KEY_BYTES + 1, "%.*s*",
			 (int)pick(f, strlen(name) + 1), name);
	else
		snprintf(text, KEY_BYTES + 1, "%.*s",
			 how == 1 ? KEY_BYTES : 1 + (int)strcspn(name + 1, "@"),
			 name);
	return text;
}

/* A selection of copies near that of `k`: by index, time or key, or by several.
 */
static struct wanted_copies
pick_copies(struct fixture *f, const struct known *k)
{
	struct wanted_copies w = {
		.from = 1, .to = ENTRIES, .times = {0, UINT64_MAX}};

	if (pick(f, 2) == 0) {
		w.from = k->was;
		w.to = k->was + pick(f, 3) * pick(f, 500);
	}
	if (pick(f, 3) == 0)
		w.unfiltered_to = k->was;
	if (pick(f, 3) != 0)
		w.times.first_ms = k->original_ms + pick(f, 2);
	if (pick(f, 3) != 0)
		w.times.last_ms = k->original_ms + pick(f, 2) * pick(f, 100);
	if (pick(f, 3) == 0) {
		w.may_want = may_be_key;
		w.user = f->known[k - f->known].original_key;
	}
	return w;
}

static void
search_skips_no_entry_of_any_type(void **state)
{
	struct wanted_copies all = {
		.from = 1, .to = ENTRIES, .times = {0, UINT64_MAX}};
	char key[KEY_BYTES + 1], by[KEY_BYTES + 1];
	struct fixture *f = *state;
	const struct known *k;
	size_t round, bytes;

	/* Names are rare, and have few neighbours or many. */
	f->has_copies = true;
	while (f->last < ENTRIES - 100) {
		append(f, 97, f->last < ENTRIES / 2 ? 3 : 1000000);
		append(f, 1, 1000000);
	}
	for (round = 0; round < unit_rounds(5 * WALK_ROUNDS); round++) {
		k = &f->known[98 * (1 + pick(f, f->last / 98))];
		if (round % 50 == 20)
			lose_summaries(f);
		if (round % 50 == 30)
			forget(f, history_first(f->history) + 1 + pick(f, 999));
		if (round % 10 == 1 &&
		    k >= f->known + history_first(f->history))
			erase(f, (rk_index)(k - f->known));
		search(f,
		       round % 3 != 0 ? pick_pattern(f, k->key, key) : nullptr,
		       round % 3 != 1 ? pick_pattern(f, k->by, by) : nullptr,
		       &bytes);
		while (k->was == 0 && k < f->known + f->last)
			k++;
		if (k->was != 0)
			search_copies(
				f,
				round % 2 != 0
					? pick_pattern(f, k->original_key, key)
					: nullptr,
				pick_copies(f, k));
	}
	assert_in_range(search_copies(f, "nothing", all), 0, 63);
	all.times.first_ms = ENTRIES;
	assert_in_range(search_copies(f, nullptr, all), 0, 63);
}

static void
search_for_no_repeats_skips_only_those(void **state)
{
	struct fixture *f = *state;
	struct search s = {.skips_repeats = true};
	struct bytes lines = {};
	struct rk_error err;
	uint64_t read = 0;

	append(f, 1000, 10);
	while (f->last < ENTRIES) {
		if (f->last % 5000 == 0)
			add_line(f, 10, &lines);
		else
			add_copy(f, &f->known[++f->last], &lines);
	}
	assert_int_equal(machine_apply(f->machine,
				       (struct slice){lines.data, lines.len},
				       ENTRIES - 1000, nullptr, &err),
			 RK_OK);
	bytes_close(&lines);
	s.to = f->last + 1;
	for (rk_index at = 1; at < s.to;) {
		const rk_index next = search_skip(&s, f->history, at);

		read += next == at;
		for (at += next == at; at < next; at++)
			assert_false(f->known[at].is_job);
	}
	assert_in_range(read, 1000, ENTRIES / 10);
}

static void
search_reads_nothing_twice_after_a_start(void **state)
{
	struct fixture *f = *state;
	size_t bytes;

	append(f, ENTRIES, 10);
	assert_int_equal(search(f, "mail/rare", nullptr, &bytes), 0);
	assert_int_equal(bytes, 0);
	lose_summaries(f);
	/* A short end gets no summary. */
	assert_in_range(search(f, nullptr, "u", &bytes), 0, 63);
	assert_true(bytes > 0);
	assert_in_range(search(f, "rare*", nullptr, &bytes), 0, 63);
	assert_int_equal(bytes, 0);
	assert_true(search(f, "mail/*", "u3", &bytes) > ENTRIES / 2);
}

/* Runs of one key, each longer than two chunks. */
static void
append_runs(struct fixture *f)
{
	static const uint8_t data[DATA_BYTES] = {};
	struct rk_entry entry = {.data = data, .len = sizeof data};
	struct bytes lines = {};
	struct rk_error err;

	for (entry.index = 1; entry.index <= ENTRIES; entry.index++) {
		struct known *k = &f->known[++f->last];
		const char *key =
			lines.len / (3 * SUMMARY_BYTES) == 1 ? "other" : "mail";

		snprintf(k->key, sizeof k->key, "%s", key);
		k->is_job = true;
		line_encode_keyed(&lines, &entry,
				  &(struct line_keyed){.key = slice_of(key)});
	}
	assert_true(lines.len > 7 * SUMMARY_BYTES);
	assert_int_equal(machine_apply(f->machine,
				       (struct slice){lines.data, lines.len},
				       ENTRIES, nullptr, &err),
			 RK_OK);
	bytes_close(&lines);
}

static void
jobs_are_found_exactly_in_long_runs_of_one_key(void **state)
{
	static const struct group mail = {"m", "mail"};
	struct fixture *f = *state;
	struct selection s;
	struct rk_error err;
	int round;

	append_runs(f);
	erase(f, 1 + pick(f, ENTRIES));
	assert_true(selection_init(&s, mail.name, mail.key));
	for (round = 0; round < 100; round++) {
		struct backlog_search found = {.at = 1 + pick(f, ENTRIES)};
		struct backlog_search want = found;
		const rk_index to = found.at + pick(f, ENTRIES + 2 - found.at);
		const uint64_t most = 1 + pick(f, round % 2 ? ENTRIES : 3);

		for (; want.at < to && want.count < most; want.at++) {
			if (!is_selected(&f->known[want.at], &mail))
				continue;
			want.first = want.count++ == 0 ? want.at : want.first;
			want.last = want.at;
		}
		while (found.at < to && found.count < most)
			assert_int_equal(backlog_search(&found, f->history, &s,
							to, most, &err),
					 RK_OK);
		assert_memory_equal(&found, &want, sizeof want);
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(summaries_of_few_and_of_many_keys_count_right),
		TEST(count_follows_appends_erasures_and_forgetting),
		TEST(count_takes_a_step_for_each_chunk_and_none_if_repeated),
		TEST(count_is_right_without_memory_for_summaries),
		TEST(jobs_are_found_exactly_in_long_runs_of_one_key),
		TEST(search_skips_no_entry_of_any_type),
		TEST(search_for_no_repeats_skips_only_those),
		TEST(search_reads_nothing_twice_after_a_start),
	};

	return unit_run("backlog", tests, LEN(tests));
}
