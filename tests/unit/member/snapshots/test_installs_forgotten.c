/* test_installs_forgotten.c - a member that forgets entries, and has its
 * history in several files for that.
 *
 * It is sent entries and snapshots in any order, takes snapshots itself, and is
 * started again. Whatever comes: what it has not forgotten is the true log. A
 * seed gives the same steps again; how far the member's threads are by then is
 * chance. */

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "base/prng.h"
#include "disk/offline/archive.h"
#include "disk/store/history_files.h"
#include "member/history/key_table.h"
#include "sample.h"
#include "taker.h"

#define WALKS      10
#define STEPS      150
#define SNAPSHOTS  12
#define APART      40 /* Entries from one to the next. */
#define ENTRIES    (SNAPSHOTS * APART)
#define TOLD_BYTES 900 /* Of the steps, when one fails. */

/* Small files: so many bytes are enough for one. */
#define SEGMENT_BYTES (64U << 14)

struct walk {
	struct taker *f;
	/* Where each entry begins, and from where on entries are kept once it
	 * is applied. */
	struct beginning at[ENTRIES + 2];
	rk_index kept[ENTRIES + 1];
	struct sent sent[SNAPSHOTS];
	size_t now; /* That of them which is being sent. */
	rk_term term;
	uint64_t seed;
	struct prng prng;
	struct bytes steps; /* In words. */
};

static size_t
any(struct walk *w, size_t from, size_t to)
{
	return (size_t)prng_range(&w->prng, from, to);
}

static void
check(const struct walk *w, const char *complaint)
{
	size_t from = w->steps.len > TOLD_BYTES ? w->steps.len - TOLD_BYTES : 0;

	if (complaint != nullptr)
		fail_msg("SEED=%" PRIu64 ": %s after ...%.*s", w->seed,
			 complaint, (int)(w->steps.len - from),
			 (const char *)w->steps.data + from);
}

/* ---- the true log ---- */

/* Most entries are small, and some longer than a block. */
static void
make_log(struct walk *w)
{
	static const size_t sizes[] = {100, 5000, 50000,
				       LIMIT_SUMS_BLOCK_BYTES};
	struct member *source = &w->f->source;
	struct bytes line = {};
	const uint8_t *from;
	const uint8_t *next;
	rk_index i;
	size_t len;
	char *data;

	while (source->last < ENTRIES) {
		len = any(w, 1, sizes[any(w, 0, any(w, 0, 8) ? 3 : 4)]);
		data = mem_alloc(len + 1, 1);
		memset(data, 'x', len);
		line.len = 0;
		sample_line(&line, source->last + 1, nullptr, 0, data);
		member_append(source, &line, 1, 0);
		mem_free(data);
	}
	bytes_close(&line);
	from = source->lines.data;
	w->at[1].index = 1;
	for (i = 1; i <= ENTRIES; i++, from = next) {
		next = (const uint8_t *)rawmemchr(from, '\n') + 1;
		len = (size_t)(next - from);
		w->at[i + 1] = (struct beginning){
			.index = i + 1,
			.offset = w->at[i].offset + len,
			.crc32c = crc32c(w->at[i].crc32c, from, len)};
		w->kept[i] = w->kept[i - 1];
		if (i > 2 * APART && any(w, 0, APART) == 0)
			w->kept[i] = any(w, w->kept[i - 1], i) + 1;
	}
}

/* The snapshot that each member takes at `last`. */
static void
make_snapshot(struct walk *w, struct sent *s, rk_index last)
{
	const uint8_t *log = w->f->source.lines.data;
	struct snapshot_header h = {
		.meta = w->f->first.meta,
		.machine = "log",
		.time_ms = 1000 * last,
	};

	memcpy(h.cluster, w->f->source.identity.cluster, sizeof h.cluster);
	h.meta.last.index = last;
	if (w->kept[last] > 1)
		h.begin = w->at[w->kept[last]];
	h.bytes = w->at[last + 1].offset - h.begin.offset;
	h.crc32c = crc32c(0, log + h.begin.offset, (size_t)h.bytes);
	bytes_close(&s->bytes);
	*s = (struct sent){.last = last, .meta = h.meta};
	snapshot_header_encode(&h, &s->bytes);
	bytes_append(&s->bytes, log + h.begin.offset, (size_t)h.bytes);
	s->crc = crc32c(0, s->bytes.data, s->bytes.len);
	bytes_printf(&s->bytes, "{\"trailer\":{\"crc32c\":%" PRIu32 "}}\n",
		     s->crc);
	s->crc = crc32c(0, s->bytes.data, s->bytes.len);
}

/* Those of the last walk are replaced. */
static void
make_entries(struct walk *w)
{
	struct member *source = &w->f->source;
	int i;

	member_close(source);
	member_init(source);
	memcpy(source->identity.cluster, w->f->node->identity.cluster,
	       sizeof source->identity.cluster);
	make_log(w);
	for (i = 0; i < SNAPSHOTS; i++)
		make_snapshot(w, &w->sent[i], (rk_index)(i + 1) * APART);
}

/* ---- what the member has ---- */

static const char *
sums_complaint(const struct walk *w, const struct history *h)
{
	const uint8_t *log = w->f->source.lines.data;
	const struct beginning *begin = history_beginning(h);
	uint64_t at = begin->offset;
	uint32_t crc = begin->crc32c;
	struct sums sums = {};
	bool is_right = true;
	uint64_t end;

	history_sums(h, history_bytes(h), history_crc32c(h), &sums);
	for (; sums_block_end(at) <= history_bytes(h); at = end) {
		end = sums_block_end(at);
		crc = crc32c(crc, log + at, (size_t)(end - at));
		is_right &= sums_at(&sums, end) == crc;
	}
	sums_close(&sums);
	return is_right ? nullptr : "a block has a wrong checksum";
}

static const char *
read_complaint(struct walk *w, struct history *h)
{
	const uint8_t *log = w->f->source.lines.data;
	rk_index first = history_first(h), last = history_last(h);
	rk_index from = any(w, first, last + 1);
	rk_index to = any(w, from, last + 1) + 1;
	struct sums_times times = {1000 * from, 1000 * to};
	struct bytes text = {};
	const char *complaint = nullptr;
	struct rk_error err;
	rk_index end;

	if (history_read(h, from, to, any(w, 1, 3U << 20), &text, &end, &err))
		check(w, err.text);
	else if (text.len != w->at[end].offset - w->at[from].offset ||
		 memcmp(text.data, log + w->at[from].offset, text.len) != 0)
		complaint = "other entries are read";
	else if (history_find_times(h, any(w, first, from + 1), times) > from)
		complaint = "an entry of that time is not found";
	bytes_close(&text);
	return complaint;
}

static const char *
beginning_complaint(struct walk *w, struct history *h)
{
	rk_index index = any(w, history_first(h), history_last(h) + 1);
	struct beginning b;
	struct rk_error err;
	enum rk_code rc;

	if (w->f->node->apply.is_paused)
		return nullptr; /* The history may be written to. */
	rc = history_find_beginning(h, index, &b, &err);
	if (rc == RK_REJECTED)
		return nullptr;
	if (rc)
		return "a beginning is not found";
	if (index > 1 && (b.offset != w->at[index].offset ||
			  b.crc32c != w->at[index].crc32c))
		return "a beginning is wrong";
	return nullptr;
}

static const char *
complaint_of(struct walk *w)
{
	struct history *h = machine_history(w->f->node->machine);
	rk_index last = history_last(h);
	const char *complaint = nullptr;

	if (w->f->node->ending.fatal.code)
		return w->f->node->ending.fatal.text;
	if (w->f->node->ending.retired.code)
		return w->f->node->ending.retired.text;
	if (last == 0)
		return nullptr;
	if (history_bytes(h) != w->at[last + 1].offset ||
	    history_crc32c(h) != w->at[last + 1].crc32c)
		return "the history has another size or checksum";
	complaint = read_complaint(w, h);
	if (complaint == nullptr)
		complaint = sums_complaint(w, h);
	return complaint ? complaint : beginning_complaint(w, h);
}

/* ---- steps ---- */

static void
forget(struct walk *w)
{
	struct history *h = machine_history(w->f->node->machine);
	rk_index kept = w->kept[history_last(h)];

	if (kept <= history_first(h) || w->f->node->apply.is_paused)
		return;
	bytes_printf(&w->steps, ", forget before %" PRIu64, kept);
	history_forget(h, &w->at[kept]);
	snapshot_due(w->f->node);
}

static void
pass(struct walk *w)
{
	bytes_append_text(&w->steps, ", pass");
	taker_rest(UINT64_MAX);
	w->f->node->now_ms += any(w, 0, 300);
	taker_pass(w->f);
	forget(w);
	while (w->now + 1 < SNAPSHOTS &&
	       w->sent[w->now].last <= core_commit(w->f->node->core))
		w->now++;
}

static void
send_entries(struct walk *w)
{
	rk_index commit = core_commit(w->f->node->core);
	rk_index to = commit + any(w, 1, APART);

	if (to > ENTRIES)
		to = ENTRIES;
	bytes_printf(&w->steps, ", entries to %" PRIu64, to);
	taker_append(w->f, 2 + w->term % 2, w->term, to, to);
	pass(w);
}

static void
send_chunk(struct walk *w)
{
	size_t from = (size_t)taker_said.last.as.snapshot_reply.offset;
	struct sent *s = &w->sent[w->now];
	size_t to = s->bytes.len;

	if (from > to)
		from = 0;
	if (any(w, 0, 3) == 0)
		to = any(w, from, to + 1);
	bytes_printf(&w->steps, ", %zu-%zu of snapshot %" PRIu64, from, to,
		     s->last);
	taker_chunk(w->f, s, 2 + w->term % 2, w->term, from, to - from);
}

static void
take_snapshot(struct walk *w)
{
	bytes_append_text(&w->steps, ", take a snapshot");
	snapshot_wanted(w->f->node);
	pass(w);
}

static void
start(struct walk *w)
{
	taker_start(w->f);
	w->f->node->segment_bytes = SEGMENT_BYTES;
}

static void
restart(struct walk *w)
{
	struct rk_checked checked;
	struct rk_error err = {.text = ""};

	bytes_append_text(&w->steps, ", restart");
	server_close(w->f->node);
	w->f->node = nullptr; /* The teardown closes it. */
	check(w, rk_check(w->f->dir, &checked, &err) ? err.text : nullptr);
	start(w);
}

static void
change_leader(struct walk *w)
{
	w->term++;
	if (any(w, 0, 2) == 0)
		restart(w);
}

/* ---- walks ---- */

static void
get_level(struct walk *w)
{
	void (*send)(struct walk *) = any(w, 0, 3) ? send_entries : send_chunk;
	uint64_t until_ms = clock_now_ms() + TAKER_PATIENCE_MS;
	size_t told = w->steps.len;

	while (machine_applied(w->f->node->machine) < ENTRIES) {
		w->steps.len = told;
		send(w);
		pass(w);
		check(w, complaint_of(w));
		if (clock_now_ms() > until_ms)
			check(w, "still not level");
	}
}

static void
walk(struct walk *w)
{
	static void (*const steps[])(struct walk *) = {
		change_leader, take_snapshot, take_snapshot, send_entries,
		send_entries,  send_entries,  pass,          pass,
		pass,          send_chunk,    send_chunk,
	};
	int i;

	printf("# walk SEED=%" PRIu64 "\n", w->seed);
	fflush(stdout);
	prng_init(&w->prng, w->seed);
	make_entries(w);
	w->steps.len = 0;
	w->term = 1;
	w->now = 0;
	server_close(w->f->node);
	sample_dir_remove(w->f->dir);
	w->f->dir = sample_dir();
	start(w);
	for (i = 0; i < STEPS; i++) {
		steps[any(w, 0, LEN(steps))](w);
		check(w, complaint_of(w));
	}
	get_level(w);
	restart(w);
	check(w, complaint_of(w));
}

static int
setup(void **state)
{
	struct walk *w = mem_alloc(1, sizeof *w);
	void *f;

	taker_setup(&f);
	w->f = f;
	w->seed = unit_seed();
	*state = w;
	return 0;
}

static int
teardown(void **state)
{
	struct walk *w = *state;
	void *f = w->f;
	int i;

	for (i = 0; i < SNAPSHOTS; i++)
		bytes_close(&w->sent[i].bytes);
	bytes_close(&w->steps);
	mem_free(w);
	return taker_teardown(&f);
}

static void
member_has_the_log_that_it_keeps_whatever_comes(void **state)
{
	struct walk *w = *state;
	unsigned i;

	for (i = 0; i < unit_rounds(WALKS); i++, w->seed++)
		walk(w);
}

/* Install a snapshot of the entries from `first` to `last`. */
static const struct keys *
keys_after_snapshot(struct walk *w, rk_index first, rk_index last)
{
	const uint64_t until_ms = clock_now_ms() + TAKER_PATIENCE_MS;

	w->kept[last] = first;
	make_snapshot(w, &w->sent[0], last);
	taker_finish(w->f, &w->sent[0], 2, 1, 0);
	while (w->f->node->table.upto < last) {
		taker_pass(w->f);
		taker_rest(until_ms);
	}
	return key_table(w->f->node);
}

/* The second snapshot lacks the forgotten entries, but ends before the
 * configuration that forgets them, and so perhaps before their copies. */
static void
keys_are_unknown_without_the_copies_of_forgotten_ones(void **state)
{
	struct walk *w = *state;

	w->f->node->addresses.version = VERSION_KEYS;
	prng_init(&w->prng, w->seed);
	make_log(w);
	assert_non_null(keys_after_snapshot(w, 1, 10));
	assert_null(keys_after_snapshot(w, 20, 30));
}

/* A member that starts has removed its newest file, which is still open here,
 * and cut the one before: what is behind the gap cannot be reached yet. */
static void
reader_stops_at_a_gap_between_the_files(void **state)
{
	struct bytes lines = {};
	char *dir = sample_dir();
	char *one = sample_path(dir, "1");
	char *other = sample_path(dir, "2");
	struct history_files parts, newer;
	struct archive a;
	struct rk_error err;
	size_t len;

	(void)state;
	sample_lines(&lines, 1, 6);
	sample_write(one, lines.data, lines.len);
	len = lines.len;
	sample_lines(&lines, 6, 21);
	sample_write(other, lines.data + len, lines.len - len);
	parts = sample_parts(one);
	newer = sample_parts(other);
	parts_add(&parts, newer.items[0].fd, len + 100);
	newer.count = 0;
	parts_close(&newer);
	assert_int_equal(archive_open_parts(dir, &parts, UINT64_MAX, &a, &err),
			 RK_OK);
	assert_int_equal(a.end, len);
	assert_int_equal(a.last, 5);
	archive_close(&a);
	parts_close(&parts);
	bytes_close(&lines);
	mem_free(one);
	mem_free(other);
	sample_dir_remove(dir);
}

/* The index of a line that has only begun is that after the line before, which
 * may be all that its file has. */
static void
line_is_found_without_the_files_before(void **state)
{
	struct bytes lines = {};
	struct history_files parts = {}, some = {}, file;
	char *dir = sample_dir();
	char *path = sample_path(dir, "part");
	struct rk_error err;
	uint64_t start, from = 0;
	rk_index i, index;

	(void)state;
	for (i = 1; i <= 3; i++) {
		lines.len = 0;
		sample_lines(&lines, i, i + 1);
		sample_write(path, lines.data, lines.len);
		file = sample_parts(path);
		parts_add(&parts, file.items[0].fd, from);
		file.count = 0;
		parts_close(&file);
		assert_int_equal(unlink(path), 0);
		from += lines.len;
	}
	from -= lines.len;
	assert_true(parts_copy(&some, &parts, from + 10, from + 11));
	assert_int_equal(some.count, 2);
	assert_int_equal(
		history_line_at(&some, from + 10, &start, &index, &err), RK_OK);
	assert_int_equal(index, 2);
	assert_int_equal(start, parts.items[1].from);
	parts_close(&some);
	parts_close(&parts);
	bytes_close(&lines);
	mem_free(path);
	sample_dir_remove(dir);
}

/* A snapshot that was received may begin later than the history of the member,
 * which then takes one of its own. */
static void
files_of_the_history_in_use_stay(void **state)
{
	const struct beginning used = {.index = 5, .offset = 500};
	char *dir = sample_dir();
	char *files = mem_strdup(history_dir_path(dir).text);
	struct history_files parts = {};
	struct rk_error err;
	uint64_t i;
	int fd;

	(void)state;
	assert_int_equal(mkdir(files, 0700), 0);
	for (i = 0; i < 3; i++) {
		assert_int_equal(
			history_files_add(dir, 10 * i + 1, 1000 * i, &fd, &err),
			RK_OK);
		assert_int_equal(ftruncate(fd, 1000), 0);
		close(fd);
	}
	assert_int_equal(history_files_prune(dir, 2000, 500, &err), RK_OK);
	assert_int_equal(
		history_files_open(dir, &used, 3000, FILE_READ, &parts, &err),
		RK_OK);
	parts_close(&parts);
	assert_int_equal(history_files_prune(dir, 2000, 2000, &err), RK_OK);
	assert_int_equal(
		history_files_open(dir, &used, 3000, FILE_READ, &parts, &err),
		RK_ABSENT);
	mem_free(files);
	sample_dir_remove(dir);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(line_is_found_without_the_files_before),
		cmocka_unit_test(reader_stops_at_a_gap_between_the_files),
		cmocka_unit_test(files_of_the_history_in_use_stay),
		cmocka_unit_test_setup_teardown(
			member_has_the_log_that_it_keeps_whatever_comes, setup,
			teardown),
		cmocka_unit_test_setup_teardown(
			keys_are_unknown_without_the_copies_of_forgotten_ones,
			setup, teardown),
	};

	return unit_run("installs_forgotten", tests, LEN(tests));
}
