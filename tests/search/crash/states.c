/* states.c - every state that a power cut may leave: recover, and compare.
 *
 * A member works on a disk in memory. After each change that it makes there,
 * and at each acknowledgement, all choices of what was not synced are made (or,
 * if they are too many, some of them), and each is recovered from by the code
 * of the product: the acknowledged must be there, the rest wholly or not. Some
 * recoveries are cut off by another power cut, and some members go on living
 * on what they found. */

#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/error.h"
#include "calls.h"
#include "care.h"
#include "look.h"
#include "work.h"

/* Choices are all made if they are at most so many, else so many are drawn. */
#define EXHAUSTIVE 4096
#define DRAWN      256
#define ITEMS_MOST 512

/* One recovery in so many is followed by more life; one is cut off, too. */
#define LIVE_ON_EVERY 97
#define CUT_OFF_EVERY 61

#define STEPS 24

/* Steps in which all changes are tried, of this life. */
#define KILL_STEPS 20
#define KILL_SEED  7

/* How long the log goes on without the janitor. */
#define SLOW_STEPS 8

struct tally {
	uint64_t states;
	uint64_t changes;
	uint64_t steps;
	uint64_t lives;
	uint64_t kills;
	uint64_t exhaustive; /* Moments of which all states were tried. */
	uint64_t drawn;
	uint64_t nested;
	uint64_t lived_on;
};

struct run {
	const char *test;
	uint64_t seed;
	struct prng prng;
	struct work w;
	struct model next;
	struct model after; /* Of one that lives on. */
	struct ram *disk;
	struct ram *trial;
	struct ram *inner;
	struct work tried;
	struct found found;
	const struct ram *cut; /* The last that was, and how. */
	unsigned choice[ITEMS_MOST];
	uint64_t nested_at;
	uint64_t tried_count; /* In this life. */
	bool acknowledged;
	struct tally tally;
};

static void
fail(struct run *r, const char *what)
{
	printf("not ok - %s\n# %s: %s\n", r->test, work_names[r->w.kind], what);
	printf("# found: term %" PRIu64 " vote %" PRIu64 " last %" PRIu64
	       " snapshot %" PRIu64 "\n",
	       r->found.hard_state.term, r->found.hard_state.vote,
	       r->found.last, r->found.snapshot);
	printf("# acknowledged: term %" PRIu64 " vote %" PRIu64 " last %" PRIu64
	       " snapshot %" PRIu64 "; under way: term %" PRIu64
	       " vote %" PRIu64 " last %" PRIu64 "\n",
	       r->w.now.hard_state.term, r->w.now.hard_state.vote,
	       r->w.now.last, r->w.now.snapshot, r->next.hard_state.term,
	       r->next.hard_state.vote, r->next.last);
	ram_print(r->cut, r->choice);
	printf("# change %" PRIu64 ", state %" PRIu64 "; again: SEED=%" PRIu64
	       " make check-crash-states\n",
	       ram_faults(r->disk)->changes, r->tally.states, r->seed);
	exit(1);
}

static bool
is_allowed(const struct run *r)
{
	return found_is(&r->found, &r->w.now) || found_is(&r->found, &r->next);
}

/* ---- one state ---- */

/* Recover from what is on the disk in use, and look; who only reads does so
 * before. */
static void
recover(struct run *r, struct work *w)
{
	w->options = r->w.options;
	w->kind = r->w.kind;
	if (!look(w->dir, &r->w.now, &r->next, &w->err))
		fail(r, w->err.text);
	if (work_open(w) != RK_OK || work_find(w, &r->found) != RK_OK)
		fail(r, w->err.text);
	if (!is_allowed(r))
		fail(r, "neither what was acknowledged nor what was under way");
	if (w->is_damaged && !r->next.lost)
		fail(r, "a snapshot is damaged");
}

/* It works, and what it writes is found again. */
static void
live_on(struct run *r)
{
	struct work *w = &r->tried;
	struct step s = {.kind = STEP_APPEND, .count = 2};

	model_copy(&w->now,
		   found_is(&r->found, &r->next) ? &r->next : &r->w.now);
	s.hard_state = (struct hard_state){w->now.hard_state.term + 1, 1};
	s.commit = w->now.commit;
	w->entry_bytes = r->w.entry_bytes;
	work_expect(w, &s, &r->after);
	if (work_do(w, &s, &r->after) != RK_OK)
		fail(r, w->err.text);
	work_close(w);
	if (work_open(w) != RK_OK || work_find(w, &r->found) != RK_OK)
		fail(r, w->err.text);
	if (!found_is(&r->found, &r->after))
		fail(r, "what was written after the recovery is not found");
	r->tally.lived_on++;
}

static void
draw_choice(struct run *r, const struct ram *d, size_t items)
{
	uint64_t bits = prng_next(&r->prng);
	size_t i;

	for (i = 0; i < items; i++)
		r->choice[i] =
			(unsigned)prng_range(&r->prng, 0, ram_versions(d, i));
	/* Often nearly all, or nearly nothing. */
	for (i = 0; (bits & 3) == 0 && i < items; i++)
		if (prng_range(&r->prng, 0, 5) != 0)
			r->choice[i] = (unsigned)ram_versions(d, i) - 1;
	for (i = 0; (bits & 3) == 1 && i < items; i++)
		if (prng_range(&r->prng, 0, 5) != 0)
			r->choice[i] = 0;
}

/* A power cut in the middle of the recovery from another. */
static void
cut_off(struct ram *d, void *context)
{
	struct run *r = context;
	struct work w;
	size_t items;

	if (ram_faults(d)->changes != r->nested_at)
		return;
	items = ram_items(d);
	do
		draw_choice(r, d, items);
	while (!ram_is_state(d, r->choice, true));
	ram_cut(d, r->choice, r->inner);
	r->cut = d;
	calls_use(r->inner);
	work_init(&w, r->w.kind, "/d/raft", 0);
	w.other = &r->w.now;
	recover(r, &w);
	work_free(&w);
	calls_use(d);
	r->tally.nested++;
	r->tally.states++;
}

/* Data that were erased everywhere come back in no file. */
static void
look_for_erased(struct run *r)
{
	const struct model *m = &r->w.now;
	const uint8_t *bytes;
	const char *path;
	size_t size;
	size_t i;

	if (m->gone.index == 0 || care_is_due(m))
		return;
	for (i = 0; (path = ram_entry(r->trial, nullptr, i)) != nullptr; i++) {
		bytes = ram_bytes(r->trial, path, &size);
		if (bytes && memmem(bytes, size, m->secret, m->secret_len)) {
			printf("# erased data are in %s\n", path);
			fail(r, "erased data are back");
		}
	}
}

static void
try(struct run *r, const struct ram *d)
{
	bool nested = r->tried_count % CUT_OFF_EVERY == 0;
	unsigned keep[ITEMS_MOST];
	struct ram *before;

	ram_be_forgetful(r->trial, !nested);
	ram_cut(d, r->choice, r->trial);
	r->cut = d;
	look_for_erased(r);
	ram_watch(r->trial, nested ? cut_off : nullptr, r);
	if (nested) {
		r->nested_at = prng_range(&r->prng, 1, 12);
		memcpy(keep, r->choice, sizeof keep);
	}
	before = calls_use(r->trial);
	r->tally.states++;
	r->tried_count++;
	recover(r, &r->tried);
	ram_watch(r->trial, nullptr, nullptr);
	if (r->tried_count % LIVE_ON_EVERY == 0)
		live_on(r);
	work_close(&r->tried);
	calls_use(before);
	if (nested)
		memcpy(r->choice, keep, sizeof keep);
}

/* ---- all states of a moment ---- */

/* Count on; false behind the last choice. */
static bool
next_choice(struct run *r, const struct ram *d, size_t items)
{
	size_t i;

	for (i = 0; i < items; i++) {
		if (++r->choice[i] < ram_versions(d, i))
			return true;
		r->choice[i] = 0;
	}
	return false;
}

static void
try_all(struct run *r, const struct ram *d, size_t items)
{
	memset(r->choice, 0, sizeof r->choice);
	do {
		if (ram_is_state(d, r->choice, r->acknowledged))
			try(r, d);
	} while (next_choice(r, d, items));
	r->tally.exhaustive++;
}

/* All, none, all but one, one alone, the first so many; then what the dice
 * say. */
static void
try_some(struct run *r, const struct ram *d, size_t items)
{
	unsigned shape;
	unsigned last;
	size_t one;
	size_t i;

	for (shape = 0; shape < 3; shape++) {
		for (one = 0; one <= items; one++) {
			for (i = 0; i < items; i++) {
				last = (unsigned)ram_versions(d, i) - 1;
				if (shape == 0   ? i != one
				    : shape == 1 ? i == one
						 : i < one)
					r->choice[i] = last;
				else
					r->choice[i] = 0;
			}
			if (ram_is_state(d, r->choice, r->acknowledged))
				try(r, d);
		}
	}
	for (one = 0; one < DRAWN; one++) {
		draw_choice(r, d, items);
		if (ram_is_state(d, r->choice, r->acknowledged))
			try(r, d);
	}
	r->tally.drawn++;
}

static void
try_moment(struct ram *d, void *context)
{
	struct run *r = context;
	uint64_t choices = 1;
	size_t items = ram_items(d);
	size_t i;

	if (items > ITEMS_MOST)
		fail(r, "too much is pending");
	/* While the member goes on, somebody reads. */
	r->cut = d;
	if (!look(r->w.dir, &r->w.now, &r->next, &r->tried.err))
		fail(r, r->tried.err.text);
	for (i = 0; i < items && choices <= EXHAUSTIVE; i++)
		choices *= ram_versions(d, i);
	if (choices <= EXHAUSTIVE)
		try_all(r, d, items);
	else
		try_some(r, d, items);
}

/* ---- a life ---- */

static void
acknowledge(struct run *r)
{
	r->acknowledged = true;
	ram_mark(r->disk);
	r->acknowledged = false;
}

/* Killed in the middle of a step: what it wrote is in the page cache. What the
 * next start finds may be told to others, so it counts from then on. */
static void
begin_again(struct run *r)
{
	struct ram_faults *faults = ram_faults(r->disk);
	size_t lost;

	work_close(&r->w);
	ram_end_process(r->disk);
	faults->dead_from = 0;
	if (work_open(&r->w) != RK_OK || work_find(&r->w, &r->found) != RK_OK)
		fail(r, r->w.err.text);
	if (!is_allowed(r))
		fail(r, "killed: neither what was acknowledged nor more");
	lost = r->next.lost;
	if (!found_is(&r->found, &r->w.now))
		model_copy(&r->w.now, &r->next);
	else
		model_copy(&r->next, &r->w.now);
	r->next.lost = r->w.now.lost = lost;
	acknowledge(r);
	r->tally.kills++;
}

static void
live(struct run *r)
{
	struct ram_faults *faults = ram_faults(r->disk);
	bool killed = prng_range(&r->prng, 0, 6) == 0;
	struct step s = work_plan(&r->w);

	work_expect(&r->w, &s, &r->next);
	if (killed)
		faults->dead_from =
			faults->changes + prng_range(&r->prng, 1, 12);
	if (work_do(&r->w, &s, &r->next) != RK_OK && !killed)
		fail(r, r->w.err.text);
	r->tally.steps++;
	if (killed) {
		begin_again(r);
		return;
	}
	if (s.kind == STEP_MEND)
		r->next.lost = 0;
	model_copy(&r->w.now, &r->next);
	acknowledge(r);
}

static void
begin_life(struct run *r, uint64_t seed, enum work_kind kind)
{
	r->seed = seed;
	r->tried_count = 0;
	prng_init(&r->prng, seed);
	calls_seed(seed);
	r->disk = ram_new();
	calls_use(r->disk);
	work_init(&r->w, kind, "/d/raft", seed);
	model_copy(&r->next, &r->w.now);
}

static void
end_life(struct run *r)
{
	ram_watch(r->disk, nullptr, nullptr);
	work_free(&r->w);
	r->tally.changes += ram_faults(r->disk)->changes;
	r->tally.lives++;
	ram_free(r->disk);
}

static void
live_whole_life(struct run *r, uint64_t seed)
{
	int i;

	begin_life(r, seed, (enum work_kind)(seed % WORK_KINDS));
	r->w.entry_bytes = prng_range(&r->prng, 0, 3) == 0 ? 900 : 200;
	r->w.options.segment_bytes = prng_range(&r->prng, 0, 2) ? 4096 : 8192;
	ram_watch(r->disk, try_moment, r);
	if (work_open(&r->w) != RK_OK)
		fail(r, r->w.err.text);
	acknowledge(r);
	for (i = 0; i < STEPS; i++)
		live(r);
	end_life(r);
}

/* Live until the `step`th step, be killed at its `change`th change, and have
 * the power cut at any moment of the next start. False if the step has fewer
 * changes. */
static bool
kill_then_cut(struct run *r, enum work_kind kind, int step, uint64_t change)
{
	struct ram_faults *faults;
	struct step s;
	bool killed;
	int i;

	begin_life(r, KILL_SEED, kind);
	faults = ram_faults(r->disk);
	if (work_open(&r->w) != RK_OK)
		fail(r, r->w.err.text);
	for (i = 0; i <= step; i++) {
		s = work_plan(&r->w);
		work_expect(&r->w, &s, &r->next);
		if (i == step)
			faults->dead_from = faults->changes + change;
		if (work_do(&r->w, &s, &r->next) != RK_OK && i < step)
			fail(r, r->w.err.text);
		if (i == step)
			break;
		if (s.kind == STEP_MEND)
			r->next.lost = 0;
		model_copy(&r->w.now, &r->next);
	}
	killed = faults->changes >= faults->dead_from;
	ram_watch(r->disk, try_moment, r);
	if (killed)
		begin_again(r);
	end_life(r);
	return killed;
}

/* The janitor stops at the `change`th change of the `step`th step, which is
 * its; the log goes on, and the power is cut at any moment. False if the step
 * has fewer changes, or is not the janitor's. */
static bool
janitor_is_slow(struct run *r, enum work_kind kind, int step, uint64_t change)
{
	struct ram_faults *faults;
	bool stopped = false;
	struct step s;
	int i;

	begin_life(r, KILL_SEED + 1, kind);
	faults = ram_faults(r->disk);
	if (work_open(&r->w) != RK_OK)
		fail(r, r->w.err.text);
	for (i = 0; i < step + SLOW_STEPS; i++) {
		do
			s = work_plan(&r->w);
		while (i > step && s.kind != STEP_APPEND);
		if (i == step && s.kind != STEP_PREPARE &&
		    s.kind != STEP_SNAPSHOT)
			break;
		work_expect(&r->w, &s, &r->next);
		if (i == step) {
			faults->dead_from = faults->changes + change;
			ram_watch(r->disk, try_moment, r);
		}
		if (work_do(&r->w, &s, &r->next) != RK_OK && i != step)
			fail(r, r->w.err.text);
		if (i != step)
			model_copy(&r->w.now, &r->next);
		else
			stopped = faults->changes >= faults->dead_from;
		faults->dead_from = 0;
		if (i == step && !stopped)
			break;
	}
	end_life(r);
	return stopped;
}

static void
be_slow_everywhere(struct run *r)
{
	static const enum work_kind kinds[] = {WORK_ROTATE, WORK_SNAPSHOT};
	uint64_t change;
	size_t kind;
	int step;

	for (kind = 0; kind < 2; kind++) {
		for (step = 0; step < KILL_STEPS; step++) {
			change = 1;
			while (janitor_is_slow(r, kinds[kind], step, change))
				change++;
		}
	}
}

/* What the killed one had not synced, the next start builds on. */
static void
kill_everywhere(struct run *r)
{
	uint64_t change;
	int kind;
	int step;

	for (kind = 0; kind < WORK_KINDS; kind++) {
		for (step = 0; step < KILL_STEPS; step++) {
			change = 1;
			while (kill_then_cut(r, (enum work_kind)kind, step,
					     change))
				change++;
		}
	}
}

static uint64_t
number(const char *name, uint64_t otherwise)
{
	const char *text = getenv(name);

	return text && *text ? strtoull(text, nullptr, 0) : otherwise;
}

static void
report(const struct tally *t, time_t seconds)
{
	printf("# tally {\"kind\":\"crash-states\",\"seconds\":%lld,"
	       "\"failures\":0,\"counts\":{\"states\":%" PRIu64
	       ",\"changes\":%" PRIu64 ",\"steps\":%" PRIu64
	       ",\"lives\":%" PRIu64 ",\"moments_exhaustive\":%" PRIu64
	       ",\"moments_drawn\":%" PRIu64 ",\"lived_on\":%" PRIu64
	       "},\"faults\":{\"power_cut\":%" PRIu64
	       ",\"power_cut_in_recovery\":%" PRIu64 ",\"kill\":%" PRIu64
	       "}}\n",
	       (long long)seconds, t->states, t->changes, t->steps, t->lives,
	       t->exhaustive, t->drawn, t->lived_on, t->states, t->nested,
	       t->kills);
}

int
main(void)
{
	uint64_t seed = number("SEED", 1);
	uint64_t states = number("STATES", getenv("SEED") ? 1 : 1000000);
	time_t until = time(nullptr) + (time_t)number("LIMIT", 100);
	struct run *r = calloc(1, sizeof *r);
	time_t began = time(nullptr);

	if (!r)
		return 1;
	mallopt(M_MMAP_THRESHOLD, 512 << 10);
	mallopt(M_TRIM_THRESHOLD, 256 << 20);
	printf("1..3\n# SEED=%" PRIu64 "\n", seed);
	fflush(stdout);
	r->trial = ram_new();
	r->inner = ram_new();
	ram_be_forgetful(r->inner, true);
	work_init(&r->tried, WORK_MIXED, "/d/raft", 0);
	r->tried.other = &r->w.now;
	r->test = "killed, then a power cut in the next start: nothing "
		  "acknowledged is lost";
	if (!getenv("SEED"))
		kill_everywhere(r);
	printf("ok 1 - %s\n", r->test);
	fflush(stdout);
	r->test = "the janitor is slow, the log goes on, then a power cut: a "
		  "recycled segment has its old name no more";
	if (!getenv("SEED"))
		be_slow_everywhere(r);
	printf("ok 2 - %s\n", r->test);
	fflush(stdout);
	r->test = "a power cut at any moment: the acknowledged is there, and "
		  "the rest wholly or not";
	while (r->tally.states < states && time(nullptr) < until)
		live_whole_life(r, seed++);
	printf("ok 3 - %s\n", r->test);
	report(&r->tally, time(nullptr) - began);
	return 0;
}
