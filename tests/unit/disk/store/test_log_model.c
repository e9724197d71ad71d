/* test_log_model.c - random writes to a log and reads from it, beside a model:
 * one text of all lines.
 *
 * Records hold many lines or one; what cuts the log, compacts it or reads it
 * does so at any line. */

#include <string.h>

#include "base/file.h"
#include "base/prng.h"
#include "store.h"

#define LIVES   8
#define DAYS    250
#define OPS     3 /* Of a batch, at most. */
#define ENTRIES 65536

struct life {
	struct store_fixture f;
	struct prng prng;
	struct log_end base; /* What a snapshot covers. */
	rk_index last;
	rk_term term;
	struct bytes text;
	size_t starts[ENTRIES]; /* Of each line in `text`; the next one's. */
	rk_term terms[ENTRIES];
	rk_index next; /* Where a reader came to; or 0. */
};

static bool
one_in(struct life *l, uint64_t n)
{
	return prng_range(&l->prng, 0, n) == 0;
}

static struct slice
lines_of(const struct life *l, rk_index from, rk_index to)
{
	return (struct slice){l->text.data + l->starts[from],
			      l->starts[to] - l->starts[from]};
}

static bool
is_configuration(const struct life *l, rk_index index)
{
	struct slice line = lines_of(l, index, index + 1);

	return memmem(line.data, line.len, "\"configuration\"", 15) != nullptr;
}

/* ---- writing ---- */

/* The log ends at `last` now. */
static void
cut(struct life *l, rk_index last)
{
	l->last = last;
	l->text.len = l->starts[last + 1];
	l->next = 0;
}

static void
add_line(struct life *l, size_t size)
{
	rk_index i = ++l->last;

	assert_true(i + 1 < ENTRIES);
	l->term += one_in(l, 50);
	l->terms[i] = l->term;
	if (one_in(l, 50))
		bytes_printf(&l->text,
			     "{\"index\":%d,\"term\":%d,\"type\":"
			     "\"configuration\",\"time\":"
			     "\"2026-11-23T07:12:13.794Z\",\"data\":\"{}\"}\n",
			     (int)i, (int)l->term);
	else
		store_line(&l->text, i, l->term, size);
	l->starts[i + 1] = l->text.len;
}

/* Of sizes that fill a record in many ways, some of them to the byte. */
static void
add_lines(struct life *l, struct log_op *op, struct bytes *lines)
{
	static const struct {
		size_t size;
		uint64_t most;
	} kinds[] = {{0, 200},  {20, 200}, {100, 200}, {940, 30},
		     {4010, 6}, {8106, 4}, {30000, 3}};
	size_t kind = prng_range(&l->prng, 0, LEN(kinds));
	struct slice added;

	op->first = l->last + 1;
	op->count = prng_range(&l->prng, 1, kinds[kind].most + 1);
	while (l->last < op->first + op->count - 1)
		add_line(l, one_in(l, 9) ? prng_range(&l->prng, 0, 9000)
					 : kinds[kind].size +
						   prng_range(&l->prng, 0, 8));
	added = lines_of(l, op->first, l->last + 1);
	bytes_append(lines, added.data, added.len);
	op->lines = (struct slice){lines->data, lines->len};
}

static void
write_batch(struct life *l)
{
	struct log_op ops[OPS] = {{.first = 0}};
	struct bytes lines[OPS] = {{.len = 0}};
	size_t count = prng_range(&l->prng, 1, OPS + 1);
	struct log_placement placement = {};
	struct store_fixture *f = &l->f;
	size_t i;

	for (i = 0; i < count; i++) {
		ops[i].commit = l->base.index;
		ops[i].has_hard_state = one_in(l, 4);
		ops[i].hard_state.term = l->term;
		if (one_in(l, 4)) {
			cut(l,
			    prng_range(&l->prng, l->base.index, l->last + 1));
			l->term++;
			ops[i].truncate_from = l->last + 1;
		}
		/* Nobody cuts without having other entries. */
		if (ops[i].truncate_from != 0 || !one_in(l, 5))
			add_lines(l, &ops[i], &lines[i]);
	}
	assert_int_equal(log_write(f->log, ops, count, &placement, &f->err),
			 RK_OK);
	log_map_note(f->map, &placement);
	log_placement_close(&placement);
	for (i = 0; i < count; i++)
		bytes_close(&lines[i]);
}

/* A snapshot replaces the log: it ends in it, in another term, or behind. */
static void
install(struct life *l)
{
	struct log_op op = {.reset = true};

	l->base.index = prng_range(&l->prng, l->base.index + 1, l->last + 9);
	l->base.term = ++l->term;
	l->starts[l->base.index + 1] = 0;
	cut(l, l->base.index);
	op.reset_to = l->base;
	assert_int_equal(store_write(&l->f, &op), RK_OK);
}

static void
compact(struct life *l)
{
	struct store_fixture *f = &l->f;
	char **names;
	size_t count;
	size_t i;

	if (l->last == l->base.index)
		return;
	l->base.index = prng_range(&l->prng, l->base.index, l->last) + 1;
	l->base.term = l->terms[l->base.index];
	log_map_compact(f->map, l->base.index, &names, &count);
	for (i = 0; i < count; i++)
		assert_int_equal(log_discard(f->dir, names[i], &f->err), RK_OK);
	file_list_free(names, count);
}

/* ---- reading ---- */

static void
read_some(struct life *l)
{
	bool goes_on = l->next > l->base.index && l->next <= l->last;
	struct store_fixture *f = &l->f;
	struct bytes got = {};
	struct slice want;
	rk_index from, to, stop, end;
	size_t room;

	if (l->last == l->base.index)
		return;
	from = goes_on && !one_in(l, 3)
		       ? l->next
		       : prng_range(&l->prng, l->base.index, l->last) + 1;
	to = prng_range(&l->prng, from + 1, l->last + 9);
	stop = prng_range(&l->prng, from, l->last + 1) + 1;
	room = lines_of(l, from, stop).len + prng_range(&l->prng, 0, 3) - 1;
	assert_int_equal(
		log_map_read(f->map, from, to, room, &got, &end, &f->err),
		RK_OK);
	for (stop = from + 1; stop < to && stop <= l->last; stop++)
		if (lines_of(l, from, stop + 1).len > room)
			break;
	assert_int_equal(end, stop);
	want = lines_of(l, from, end);
	assert_int_equal(got.len, want.len);
	assert_memory_equal(got.data, want.data, want.len);
	l->next = end;
	bytes_close(&got);
}

static void
reopen(struct life *l)
{
	const struct log_recovered *r = &l->f.recovered;
	uint64_t left = 0; /* Of the run. */
	size_t configurations = 0;
	size_t run = 0;
	uint64_t i;
	rk_index at;

	l->f.snapshot = l->base;
	store_reopen(&l->f);
	assert_int_equal(l->f.last, l->last);
	for (i = 0; i < r->count; i++) {
		at = r->compacted.index + 1 + i;
		assert_int_equal(r->sizes[i], lines_of(l, at, at + 1).len);
		if (left == 0)
			left = r->runs[run++].count;
		left--;
		assert_int_equal(r->runs[run - 1].term, l->terms[at]);
		if (is_configuration(l, at))
			assert_int_equal(r->configurations[configurations++],
					 at);
	}
	assert_int_equal(r->configuration_count, configurations);
}

static void
live_a_day(struct life *l)
{
	switch (prng_range(&l->prng, 0, 24)) {
	case 0:
		install(l);
		break;
	case 1:
	case 2:
		compact(l);
		break;
	case 3:
		reopen(l);
		break;
	case 4:
	case 5:
	case 6:
	case 7:
	case 8:
		write_batch(l);
		break;
	default:
		read_some(l);
		break;
	}
}

static void
log_reads_as_it_was_written(void **state)
{
	struct life *l = mem_alloc(1, sizeof *l);
	unsigned life;
	int day;

	(void)state;
	prng_init(&l->prng, unit_seed());
	for (life = 0; life < unit_rounds(LIVES); life++) {
		store_init(&l->f);
		l->f.options.sync = false;
		l->f.options.segment_bytes = 4096ULL
					     << prng_range(&l->prng, 0, 9);
		l->base = (struct log_end){};
		l->term = 1;
		cut(l, 0);
		assert_int_equal(store_open_log(&l->f), RK_OK);
		for (day = 0; day < DAYS; day++)
			live_a_day(l);
		reopen(l);
		store_close(&l->f);
	}
	bytes_close(&l->text);
	mem_free(l);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(log_reads_as_it_was_written),
	};

	return unit_run("log model", tests, LEN(tests));
}
