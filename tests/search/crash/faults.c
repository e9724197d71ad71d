/* faults.c - every call that fails, and every allocation.
 *
 * A member works on a disk in memory on which the nth call fails, once or from
 * then on for ever, with EIO or ENOSPC; a sync that fails has lost what it was
 * to write, though it still shows. Or the nth allocation ends the process, as
 * mem_alloc() does. Then the power is cut, or not, and the next start must
 * find what was acknowledged. Every n, until a life has fewer calls. */

#include <errno.h>
#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "calls.h"
#include "memory.h"
#include "work.h"

#define STEPS 8

struct fault {
	const char *name;
	bool for_ever;
	int error; /* 0: of an allocation. */
};

static const struct fault faults[] = {
	{"EIO once", false, EIO},       {"EIO for ever", true, EIO},
	{"ENOSPC once", false, ENOSPC}, {"ENOSPC for ever", true, ENOSPC},
	{"no memory", false, 0},
};

struct run {
	uint64_t seed;
	struct prng prng;
	const struct fault *fault;
	uint64_t n;
	struct ram *disk;
	struct ram *left;
	struct work w;
	struct model next;
	struct found found;
	uint64_t lives;
	uint64_t failed[sizeof faults / sizeof faults[0]];
};

static void
fail(const struct run *r, const char *what)
{
	printf("not ok - %s: %s at %" PRIu64 ": %s\n", work_names[r->w.kind],
	       r->fault->name, r->n, what);
	printf("# found: term %" PRIu64 " last %" PRIu64
	       "; acknowledged: term %" PRIu64 " last %" PRIu64 "\n",
	       r->found.hard_state.term, r->found.last,
	       r->w.now.hard_state.term, r->w.now.last);
	printf("# again: SEED=%" PRIu64 " make check-crash-faults\n", r->seed);
	exit(1);
}

/* ---- a life ---- */

struct working {
	struct run *run;
	const struct step *step; /* Null: start. */
	enum rk_code rc;
};

static void
work(void *arg)
{
	struct working *g = arg;
	struct run *r = g->run;

	g->rc = g->step ? work_do(&r->w, g->step, &r->next) : work_open(&r->w);
}

/* False if the process is no more. */
static bool
do_work(struct run *r, const struct step *step, enum rk_code *rc)
{
	struct working g = {.run = r, .step = step};
	bool lives = true;

	if (r->fault->error != 0)
		work(&g);
	else
		lives = memory_run(work, &g);
	*rc = lives ? g.rc : RK_FAILED;
	return lives;
}

/* Nobody closes what a process that was ended had open. */
static void
forget(struct work *w)
{
	w->log = nullptr;
	w->map = nullptr;
	w->machine = nullptr;
	w->snapshot = (struct snapshot_header){};
	w->sums = (struct sums){};
	w->found = (struct log_recovered){};
	w->erasing = (struct erased_list){};
	w->lock_fd = -1;
}

/* Work until something fails; true if nothing does. */
static bool
live(struct run *r)
{
	bool lives;
	struct step s;
	enum rk_code rc;
	int i;

	model_copy(&r->next, &r->w.now);
	lives = do_work(r, nullptr, &rc);
	for (i = 0; i < STEPS && rc == RK_OK; i++) {
		s = work_plan(&r->w);
		work_expect(&r->w, &s, &r->next);
		lives = do_work(r, &s, &rc);
		if (rc == RK_OK)
			model_copy(&r->w.now, &r->next);
	}
	if (!lives)
		forget(&r->w);
	return rc == RK_OK;
}

static void
expect(struct run *r)
{
	if (work_open(&r->w) != RK_OK || work_find(&r->w, &r->found) != RK_OK)
		fail(r, r->w.err.text);
	if (!found_is(&r->found, &r->w.now) && !found_is(&r->found, &r->next))
		fail(r, "neither what was acknowledged nor what was under way");
	work_close(&r->w);
}

/* All that is pending stays, or none, or some. */
static void
cut(struct run *r)
{
	unsigned choice[512];
	uint64_t how = prng_range(&r->prng, 0, 3);
	size_t items = ram_items(r->disk);
	size_t i;

	if (items > sizeof choice / sizeof choice[0])
		fail(r, "too much is pending");
	do {
		for (i = 0; i < items; i++)
			choice[i] = how == 0
					    ? 0
					    : (unsigned)prng_range(
						      &r->prng, 0,
						      ram_versions(r->disk, i));
	} while (!ram_is_state(r->disk, choice, true) && (how = 0) == 0);
	ram_cut(r->disk, choice, r->left);
}

/* The nth call or allocation fails. False if there are fewer. */
static bool
fail_at(struct run *r, enum work_kind kind, uint64_t n)
{
	struct ram_faults *f;
	bool reached;

	r->n = n;
	calls_seed(r->seed);
	r->disk = ram_new();
	calls_use(r->disk);
	work_init(&r->w, kind, "/d/raft", r->seed);
	f = ram_faults(r->disk);
	f->for_ever = r->fault->for_ever;
	f->error = r->fault->error;
	f->fail_at = r->fault->error ? n : 0;
	memory_arm(r->fault->error ? 0 : n);
	if (!live(r) || prng_range(&r->prng, 0, 2))
		work_close(&r->w);
	reached = r->fault->error ? f->calls >= n : memory_count() >= n;
	memory_arm(0);
	ram_end_process(r->disk);
	*f = (struct ram_faults){.error = EIO};
	cut(r);
	calls_use(r->left);
	expect(r);
	calls_use(r->disk);
	expect(r);
	work_free(&r->w);
	ram_free(r->disk);
	r->lives++;
	return reached;
}

static void
fail_everywhere(struct run *r, size_t number)
{
	uint64_t n;
	int kind;

	r->fault = &faults[number];
	for (kind = 0; kind < WORK_KINDS; kind++) {
		for (n = 1; fail_at(r, (enum work_kind)kind, n); n++)
			r->failed[number]++;
	}
	printf("ok %zu - %s at each of %" PRIu64 " %s: nothing acknowledged "
	       "is lost\n",
	       number + 1, r->fault->name, r->failed[number],
	       r->fault->error ? "calls" : "allocations");
	fflush(stdout);
}

int
main(void)
{
	const char *seed = getenv("SEED");
	struct run *r = calloc(1, sizeof *r);
	size_t count = sizeof faults / sizeof faults[0];
	time_t began = time(nullptr);
	size_t i;

	if (!r)
		return 1;
	mallopt(M_MMAP_THRESHOLD, 512 << 10);
	mallopt(M_TRIM_THRESHOLD, 256 << 20);
	r->seed = seed && *seed ? strtoull(seed, nullptr, 0) : 4;
	printf("1..%zu\n# SEED=%" PRIu64 "\n", count, r->seed);
	prng_init(&r->prng, r->seed);
	r->left = ram_new();
	ram_be_forgetful(r->left, true);
	for (i = 0; i < count; i++)
		fail_everywhere(r, i);
	printf("# tally {\"kind\":\"crash-faults\",\"seconds\":%lld,"
	       "\"failures\":0,\"counts\":{\"lives\":%" PRIu64
	       "},\"faults\":{\"eio_once\":%" PRIu64
	       ",\"eio_for_ever\":%" PRIu64 ",\"enospc_once\":%" PRIu64
	       ",\"enospc_for_ever\":%" PRIu64 ",\"no_memory\":%" PRIu64 "}}\n",
	       (long long)(time(nullptr) - began), r->lives, r->failed[0],
	       r->failed[1], r->failed[2], r->failed[3], r->failed[4]);
	return 0;
}
