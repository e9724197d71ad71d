/* sim.c - run a simulated cluster from a seed, or many, and check it.
 *
 *   sim-run [--seed=N] [--steps=N] [--count=N] [--verbose]
 *           [--record=FILE] [--witness | --no-witness]
 *
 * Every third seed has a witness, unless an option says that all or none do.
 * Prints the seed before it begins, and at the end a hash of all that has
 * happened, which is the same for the same seed. TAP. */

#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "checks.h"
#include "clients.h"
#include "faults.h"
#include "record.h"
#include "world.h"

#define WITNESS    " --witness"
#define NO_WITNESS " --no-witness"

struct options {
	uint64_t seed;
	uint64_t steps;
	uint64_t count;
	const char *record;
	const char *witness; /* One of the two options, or "". */
	bool verbose;
};

struct totals {
	uint64_t us;
	uint64_t events;
	uint64_t faults[FAULT_COUNT];
	uint64_t checks[CHECK_COUNT];
	uint64_t deaths;
	uint64_t replaced;
	uint64_t refused;
	uint64_t repaired;
	uint64_t cut;
	uint64_t astray;
	uint64_t witnesses;
	uint64_t stopped;
	uint64_t given_up;
	uint64_t entries;
	uint64_t acknowledged;
};

static bool
read_options(int argc, char **argv, struct options *o)
{
	static const struct option names[] = {
		{"seed", required_argument, nullptr, 's'},
		{"steps", required_argument, nullptr, 'n'},
		{"count", required_argument, nullptr, 'c'},
		{"record", required_argument, nullptr, 'r'},
		{"witness", no_argument, nullptr, 'w'},
		{"no-witness", no_argument, nullptr, 'W'},
		{"verbose", no_argument, nullptr, 'v'},
		{nullptr, 0, nullptr, 0},
	};
	int c;

	while ((c = getopt_long(argc, argv, "", names, nullptr)) != -1) {
		switch (c) {
		case 's':
			o->seed = strtoull(optarg, nullptr, 10);
			break;
		case 'n':
			o->steps = strtoull(optarg, nullptr, 10);
			break;
		case 'c':
			o->count = strtoull(optarg, nullptr, 10);
			break;
		case 'r':
			o->record = optarg;
			break;
		case 'w':
			o->witness = WITNESS;
			break;
		case 'W':
			o->witness = NO_WITNESS;
			break;
		case 'v':
			o->verbose = true;
			break;
		default:
			return false;
		}
	}
	return optind == argc;
}

static void
run_one(const struct options *o, uint64_t seed, struct totals *sums)
{
	bool has_witness = o->witness[0] ? strcmp(o->witness, WITNESS) == 0
					 : seed % 3 == 2;
	struct world *w;
	size_t i;

	printf("# seed %" PRIu64 ": sim-run --seed=%" PRIu64 " --steps=%" PRIu64
	       "%s\n",
	       seed, seed, o->steps, o->witness);
	fflush(stdout);
	w = world_new(seed, has_witness, o->verbose);
	if (o->record)
		recording_begin(w, o->record);
	world_run(w, o->steps);
	recording_end(w);
	sums->us += w->now_us;
	sums->events += w->events;
	sums->deaths += w->deaths;
	sums->replaced += w->replaced;
	sums->astray += w->astray;
	sums->witnesses += has_witness;
	sums->stopped += w->stop == STOP_ONLY_COPY;
	sums->given_up += w->stop == STOP_LAST_WRITE;
	sums->refused += w->refused;
	sums->repaired += w->repaired;
	sums->cut += w->cut;
	sums->entries += checks_entries();
	sums->acknowledged += checks_acknowledgements();
	for (i = 0; i < FAULT_COUNT; i++)
		sums->faults[i] += w->faults[i];
	for (i = 0; i < CHECK_COUNT; i++)
		sums->checks[i] += check_count((enum check)i);
	printf("ok - seed %" PRIu64 ": %" PRIu64 " s, %zu members, %" PRIu64
	       " entries, hash %016" PRIx64 "\n",
	       seed, w->now_us / 1000000, w->plan.hosts, checks_entries(),
	       w->hash);
	world_free(w);
}

/* Lines that sum.awk adds up: a kind, a number, a name. */
static void
print_sums(const struct totals *sums, uint64_t seeds, double seconds)
{
	size_t i;

	printf("# %" PRIu64 " simulated seconds in %.1f s: %.0f times as fast; "
	       "%" PRIu64 " events\n",
	       sums->us / 1000000, seconds, (double)sums->us / 1e6 / seconds,
	       sums->events);
	printf("#count %" PRIu64 " seeds\n", seeds);
	printf("#count %" PRIu64 " cluster_ms\n", sums->us / 1000);
	printf("#count %.0f cpu_ms\n", seconds * 1000);
	printf("#count %" PRIu64 " events\n", sums->events);
	printf("#count %" PRIu64 " entries\n", sums->entries);
	printf("#count %" PRIu64 " acknowledged\n", sums->acknowledged);
	printf("#count 0 lost\n");
	printf("#count %" PRIu64 " ends\n", sums->deaths);
	printf("#count %" PRIu64 " refused_starts\n", sums->refused);
	printf("#count %" PRIu64 " repaired_logs\n", sums->repaired);
	printf("#count %" PRIu64 " cut_as_torn\n", sums->cut);
	printf("#count %" PRIu64 " replaced\n", sums->replaced);
	printf("#count %" PRIu64 " of_another_cluster\n", sums->astray);
	printf("#count %" PRIu64 " with_a_witness\n", sums->witnesses);
	printf("#count %" PRIu64 " only_copy_lost\n", sums->stopped);
	printf("#count %" PRIu64 " last_write_given_up\n", sums->given_up);
	for (i = 0; i < FAULT_COUNT; i++)
		printf("#fault %" PRIu64 " %s\n", sums->faults[i],
		       fault_name((enum fault)i));
	for (i = 0; i < CHECK_COUNT; i++)
		printf("#check %" PRIu64 " %s\n", sums->checks[i],
		       check_text((enum check)i));
}

static double
seconds_now(void)
{
	return (double)clock() / CLOCKS_PER_SEC;
}

int
main(int argc, char **argv)
{
	struct options o = {.seed = (uint64_t)time(nullptr),
			    .steps = 20000,
			    .count = 1,
			    .witness = ""};
	struct totals sums = {};
	double start = seconds_now();
	uint64_t i;

	if (!read_options(argc, argv, &o)) {
		fprintf(stderr, "usage: sim-run [--seed=N] [--steps=N] "
				"[--count=N] [--verbose] [--record=FILE] "
				"[--witness | --no-witness]\n");
		return 2;
	}
	for (i = 0; i < o.count; i++)
		run_one(&o, o.seed + i, &sums);
	print_sums(&sums, o.count, seconds_now() - start);
	printf("1..%" PRIu64 "\n", o.count);
	return 0;
}
