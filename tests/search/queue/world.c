/* world.c - run worlds from seeds, and print TAP.
 *
 * $SEED is the first seed, by default a new one, and $COUNT the number of
 * worlds. A single world prints all that happens in it. */

#include "world.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"

#define WORLDS      2000
#define STORM_TICKS 250
#define END_TICKS   8000

/* The last lines of the output if an assertion fails, or the program crashes.
 */
static char last_words[128];

/* ---- for all parts ---- */

unsigned
world_pick(struct world *w, unsigned from, unsigned to)
{
	return (unsigned)prng_range(&w->prng, from, (uint64_t)to + 1);
}

bool
world_chance(struct world *w, unsigned percent)
{
	return world_pick(w, 0, 99) < percent;
}

uint64_t
world_now_ms(const struct world *w)
{
	return UINT64_C(1795000000000) + (uint64_t)w->now * TICK_MS;
}

bool
world_has_bad_network(const struct world *w)
{
	return !w->is_calm &&
	       (w->scene == SCENE_FAULTS || w->scene == SCENE_ALONE);
}

void
world_add_request(struct requests *list, struct request r)
{
	list->items =
		mem_grow(list->items, &list->cap, list->count + 1, sizeof r);
	list->items[list->count++] = r;
}

void
world_remove_request(struct requests *list, size_t i)
{
	memmove(list->items + i, list->items + i + 1,
		(--list->count - i) * sizeof *list->items);
}

void
world_tell(const struct world *w, const char *format, ...)
{
	struct bytes text = {};
	va_list args;

	if (!w->tells)
		return;
	va_start(args, format);
	bytes_vprintf(&text, format, args);
	va_end(args);
	printf("# %4u ", w->now);
	for (size_t i = 0; i < text.len; i++)
		putchar(text.data[i] == '\n' ? '|' : text.data[i]);
	putchar('\n');
	bytes_close(&text);
}

void
world_need(const struct world *w, bool holds, const struct job *job,
	   const char *rule)
{
	if (holds)
		return;
	printf("# broken at tick %u: %s", w->now, rule);
	if (job != nullptr)
		printf(" (job %" PRIu64 ")", job->index);
	printf("\n%s", last_words);
	_exit(1);
}

/* ---- one world ---- */

/* Requests get lost, and copies of them arrive much later. */
static void
deliver(struct world *w)
{
	for (size_t i = 0; i < w->network.count;) {
		struct request r;

		if (w->network.items[i].due > w->now) {
			i++;
			continue;
		}
		r = w->network.items[i];
		world_remove_request(&w->network, i);
		if (!world_has_bad_network(w) || !world_chance(w, 8))
			world_add_request(&w->leader.held, r);
		if (world_has_bad_network(w) && world_chance(w, 15)) {
			r.due = w->now + world_pick(w, 1, 80);
			r.is_copy = true;
			world_add_request(&w->network, r);
		}
	}
}

static void
disturb(struct world *w)
{
	if (world_chance(w, w->leader.flight_count > 1 ? w->weather.fall_percent
						       : 1))
		leader_fall(w);
	if (w->scene == SCENE_FAULTS) {
		workers_disturb(w);
		users_disturb(w);
		retention_disturb(w);
	}
}

static void
tick(struct world *w)
{
	const struct leader *const l = &w->leader;

	w->now++;
	if (!w->is_calm)
		users_append(w);
	workers_tick(w);
	deliver(w);
	group_read_row(w);
	retention_tick(w);
	leader_take_turn(w);
	if (world_has_bad_network(w))
		disturb(w);
	leader_commit(w, world_chance(w, 30)
				 ? world_pick(w, 0, (unsigned)l->flight_count)
				 : l->flight_count);
	checks_tick(w);
}

static void
choose_weather(struct world *w)
{
	static const unsigned fall_percents[] = {5, 10, 25, 50};
	struct weather *const has = &w->weather;

	has->fall_percent = fall_percents[world_pick(w, 0, 3)];
	has->has_other_keys = world_chance(w, 50);
	if (w->scene != SCENE_FAULTS)
		return;
	has->has_large_jobs = world_chance(w, 25);
	has->has_slow_reads = world_chance(w, 25);
	has->has_erasures = world_chance(w, 35);
	has->has_edits = world_chance(w, 35);
	has->has_pauses = world_chance(w, 20);
	has->has_forced_cuts = world_chance(w, 20);
}

static void
choose_options(struct world *w)
{
	struct queue_lease *const o = &w->options;

	o->tries = w->scene == SCENE_BROKEN ? 2 * world_pick(w, 0, 1)
					    : world_pick(w, 0, 3);
	if (w->scene != SCENE_ALONE && o->tries > 1 && world_chance(w, 50)) {
		o->backoff_ms = 5 * TICK_MS;
		o->backoff_most_ms = 20 * TICK_MS;
	}
	o->batch = w->scene == SCENE_FAULTS && world_chance(w, 33) ? BATCH_MOST
								   : 1;
	o->skips = w->weather.has_forced_cuts;
	world_tell(w, "scene %d, tries %" PRIu64 ", backoff %" PRIu64 " ms",
		   (int)w->scene, o->tries, o->backoff_ms);
}

static bool
is_over(const struct world *w)
{
	return w->leader.is_quiet && w->leader.flight_count == 0 &&
	       queue_view_is_drained(&w->group.view);
}

static void
run(struct world *w)
{
	static const enum scene scenes[10] = {SCENE_ALONE, SCENE_BROKEN,
					      SCENE_POISON};

	prng_init(&w->prng, w->seed);
	w->scene = scenes[w->seed % LEN(scenes)];
	choose_weather(w);
	choose_options(w);
	group_open(w);
	while (w->now < STORM_TICKS)
		tick(w);
	w->is_calm = true;
	leader_propose(
		w, (struct entry){.kind = ENTRY_PAUSE, .is_deletion = true});
	while (!is_over(w)) {
		tick(w);
		world_need(w, w->now < END_TICKS, nullptr, "the queue drains");
	}
	checks_end(w);
	group_close(w);
	leader_close(w);
	mem_free(w->network.items);
}

/* ---- all worlds ---- */

static void
on_crash(int number)
{
	const ssize_t ignored =
		write(STDOUT_FILENO, last_words, strlen(last_words));

	(void)ignored;
	raise(number);
}

static uint64_t
number_of(const char *name, uint64_t fallback)
{
	const char *const text = getenv(name);

	return text != nullptr && *text != '\0' ? strtoull(text, nullptr, 10)
						: fallback;
}

static void
print_tallies(const uint64_t *tallies, uint64_t count, uint64_t ms)
{
	static const char *const names[TALLY_KINDS] = {
		[TALLY_JOBS] = "jobs",
		[TALLY_RUNS] = "runs",
		[TALLY_LOSSES] = "losses",
		[TALLY_CANCELS] = "cancels",
		[TALLY_RETRIES] = "retries",
		[TALLY_TORN_BATCHES] = "torn_batches",
		[TALLY_RIDES] = "rides",
		[TALLY_CUTS] = "cuts",
		[TALLY_SKIPS] = "skips",
		[TALLY_ERASURES] = "erasures",
		[TALLY_EDITS] = "edits",
		[TALLY_FAILED_READS] = "failed_reads",
		[TALLY_LARGE_BATCHES] = "large_batches",
	};

	printf("# tally {\"kind\":\"queue\",\"seconds\":%" PRIu64
	       ",\"counts\":{\"worlds\":%" PRIu64,
	       ms / 1000, count);
	for (size_t i = 0; i < TALLY_KINDS; i++)
		printf(",\"%s\":%" PRIu64, names[i], tallies[i]);
	printf("}}\n");
}

int
main(void)
{
	const struct sigaction crash = {.sa_handler = on_crash,
					.sa_flags = (int)SA_RESETHAND};
	const uint64_t first = number_of("SEED", prng_entropy() % 1000000000);
	const uint64_t count = number_of("COUNT", WORLDS);
	const uint64_t began_ms = clock_now_ms();
	uint64_t tallies[TALLY_KINDS] = {};

	setvbuf(stdout, nullptr, _IOLBF, 0);
	sigaction(SIGABRT, &crash, nullptr);
	sigaction(SIGSEGV, &crash, nullptr);
	printf("1..1\n# SEED=%" PRIu64 " COUNT=%" PRIu64 "\n", first, count);
	for (uint64_t seed = first; seed < first + count; seed++) {
		struct world *const w = mem_alloc(1, sizeof *w);

		snprintf(last_words, sizeof last_words,
			 "not ok 1 - again: make check-queue SEED=%" PRIu64
			 " COUNT=1\n",
			 seed);
		w->seed = seed;
		w->tells = count == 1;
		w->tallies = tallies;
		run(w);
		mem_free(w);
	}
	print_tallies(tallies, count, clock_now_ms() - began_ms);
	printf("ok 1 - the queue keeps its promises\n");
	return 0;
}
