/* plan.c - what is to become of one history: drawn from its seed, or given. */

#include "plan.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/prng.h"
#include "rules.h"

#define RUN_MS 5500

/* Less, for the time that expiry takes. */
#define RULES_RUN_MS 3500

#define YEAR_S (366 * 86400)

#define RECIPES "cmd/files/share/doc/raftkit/examples/machine/"

static const struct {
	const char *name;
	uint64_t percent; /* Its chance, if nothing conflicts. */
} circumstances[] = {
	[WITH_WITNESS] = {"witness", 35},
	[WITH_CERTIFICATES] = {"certificates", 55},
	[WITH_RULES] = {"rules", 55},
	[WITH_DELAYS] = {"delays", 55},
	[WITH_MACHINE] = {"machine", 50},
	[WITH_CLOCK] = {"clock", 55},
	[WITH_NGINX] = {"nginx", 35},
	[WITH_DISTANCE] = {"distance", 25},
	[WITH_RELEASED] = {"released", 90},
	[WITH_NARROW] = {"narrow", 20},
};
static_assert(LEN(circumstances) == WITH_COUNT, "name every circumstance");

/* Circumstances and nemeses that no round has together. */
static const char *const conflicts[][2] = {
	/* Certificates would expire, and nginx has none. */
	{"certificates", "clock"},
	{"certificates", "clocks"},
	{"certificates", "nginx"},
	/* That nemesis sets all clocks, and a majority may agree. */
	{"clock", "clocks"},
	{"rules", "clocks"},
	/* A program needs the data of the entries at each start. */
	{"machine", "erase"},
	/* That nemesis ends by removing all limits. */
	{"narrow", "slow-network"},
	/* Expiry needs megabytes, which would take too long. */
	{"narrow", "rules"},
};

static void
pick_nemeses(struct plan *p, struct prng *prng)
{
	size_t count = nemesis_count();

	/* The first by turns, so that so many seeds have each. */
	p->nemeses[0] = nemesis_at(p->seed % count);
	do
		p->nemeses[1] = nemesis_at(prng_range(prng, 0, count));
	while (p->nemeses[1] == p->nemeses[0]);
	/* Some strike alone. */
	if (prng_range(prng, 0, 5) == 0)
		p->nemeses[1] = nullptr;
}

bool
plan_has_nemesis(const struct plan *p, const char *name)
{
	return p->nemeses[0] == nemesis_find(name) ||
	       p->nemeses[1] == nemesis_find(name);
}

static bool
has(const struct plan *p, const char *name)
{
	size_t i;

	for (i = 0; i < WITH_COUNT; i++) {
		if (strcmp(circumstances[i].name, name) == 0)
			return p->with[i];
	}
	return plan_has_nemesis(p, name);
}

/* Two that it has, although they conflict; or null. */
static const char *const *
find_conflict(const struct plan *p)
{
	size_t i;

	for (i = 0; i < LEN(conflicts); i++) {
		if (has(p, conflicts[i][0]) && has(p, conflicts[i][1]))
			return conflicts[i];
	}
	return nullptr;
}

static void
pick_circumstance(struct plan *p, size_t i, struct prng *prng)
{
	p->with[i] = prng_range(prng, 0, 100) < circumstances[i].percent;
	if (find_conflict(p) != nullptr)
		p->with[i] = false;
}

static void
pick_circumstances(struct plan *p, struct prng *prng)
{
	/* Of two that conflict, either may come first. */
	const size_t first = prng_range(prng, 0, WITH_COUNT);
	size_t i;

	for (i = 0; i < WITH_COUNT; i++)
		pick_circumstance(p, (first + i) % WITH_COUNT, prng);
}

/* All but the nemeses and the circumstances. */
static void
decide(struct plan *p, struct prng *prng)
{
	static const uint64_t snapshots[] = {0, 40, 150, 1000};
	static const uint64_t trailing[] = {0, 10, 100};
	/* The largest fill a segment, and the log rolls over. */
	static const uint64_t sizes[] = {40,  40,  200,  200,
					 200, 200, 8000, 30000};
	size_t i;

	p->members = prng_range(prng, 0, 2) == 0 ? 3 : 5;
	for (i = 0; i < SLOTS; i++) {
		if (p->nemeses[i] != nullptr &&
		    p->nemeses[i]->least_members > p->members)
			p->members = p->nemeses[i]->least_members;
	}
	p->snapshot_logs = snapshots[prng_range(prng, 0, LEN(snapshots))];
	p->trailing = trailing[prng_range(prng, 0, LEN(trailing))];
	p->size_bytes = sizes[prng_range(prng, 0, LEN(sizes))];
	/* All that has no key is copied when others expire. */
	if (p->with[WITH_RULES] && p->size_bytes > 200)
		p->size_bytes = 200;
	if (p->with[WITH_NARROW])
		p->size_bytes = sizes[0];
	p->appenders = prng_range(prng, 2, 8);
	p->readers = prng_range(prng, 1, 5);
	p->machine = prng_range(prng, 1, 3);
	/* counter.awk needs all entries at each start. */
	if (p->with[WITH_RULES] || plan_has_nemesis(p, "forget"))
		p->machine = 1;
	if (!p->with[WITH_MACHINE])
		p->machine = 0;
	p->run_ms = p->with[WITH_RULES] ? RULES_RUN_MS : RUN_MS;
	p->wrong_clock_s = prng_range(prng, 0, 3) == 0 ? -YEAR_S : YEAR_S;
	p->is_tidy = prng_range(prng, 0, 2) == 0;
}

[[noreturn]] static void
usage(void)
{
	size_t i;

	fprintf(stderr, "usage: net-run --dir=DIR [--seed=N] [--members=N] "
			"[--nemesis=NAME[,NAME]] [--ms=N] [--keep=DIR] "
			"[--with=NAME,...] [--verbose]\nwith: nothing");
	for (i = 0; i < WITH_COUNT; i++)
		fprintf(stderr, " %s", circumstances[i].name);
	fprintf(stderr, "\nnemeses:");
	for (i = 0; i < nemesis_count(); i++)
		fprintf(stderr, " %s", nemesis_at(i)->name);
	fprintf(stderr, "\n");
	exit(2);
}

static void
name_nemeses(struct plan *p, const char *names)
{
	char name[32];
	size_t len;
	size_t i;

	for (i = 0; i < SLOTS; i++) {
		p->nemeses[i] = nullptr;
		len = strcspn(names, ",");
		if (len == 0 || len >= sizeof name)
			continue;
		memcpy(name, names, len);
		name[len] = '\0';
		p->nemeses[i] = nemesis_find(name);
		if (p->nemeses[i] == nullptr)
			usage();
		names += len + (names[len] == ',');
	}
}

static void
name_circumstances(struct plan *p, char *names)
{
	const char *const *conflict;
	const char *name;
	size_t i;

	memset(p->with, 0, sizeof p->with);
	while ((name = strsep(&names, ",")) != nullptr &&
	       strcmp(name, "nothing") != 0) {
		for (i = 0; strcmp(circumstances[i].name, name) != 0; i++) {
			if (i + 1 == WITH_COUNT)
				usage();
		}
		p->with[i] = true;
	}
	conflict = find_conflict(p);
	if (conflict != nullptr) {
		fprintf(stderr, "net-run: %s and %s conflict\n", conflict[0],
			conflict[1]);
		exit(2);
	}
}

void
plan_parse(struct plan *p, int argc, char **argv)
{
	static const struct option names[] = {
		{"seed", required_argument, nullptr, 's'},
		{"members", required_argument, nullptr, 'm'},
		{"nemesis", required_argument, nullptr, 'n'},
		{"ms", required_argument, nullptr, 't'},
		{"dir", required_argument, nullptr, 'd'},
		{"keep", required_argument, nullptr, 'k'},
		{"with", required_argument, nullptr, 'w'},
		{"verbose", no_argument, nullptr, 'v'},
		{nullptr, 0, nullptr, 0},
	};
	char *nemesis = nullptr, *with = nullptr;
	uint64_t members = 0, run_ms = 0;
	struct prng prng;
	int c;

	*p = (struct plan){.seed = prng_entropy() % 1000000};
	while ((c = getopt_long(argc, argv, "", names, nullptr)) != -1) {
		if (c == 's')
			p->seed = strtoull(optarg, nullptr, 10);
		else if (c == 'm')
			members = strtoull(optarg, nullptr, 10);
		else if (c == 'n')
			nemesis = optarg;
		else if (c == 't')
			run_ms = strtoull(optarg, nullptr, 10);
		else if (c == 'd')
			p->dir = optarg;
		else if (c == 'k')
			p->keep = optarg;
		else if (c == 'w')
			with = optarg;
		else if (c == 'v')
			p->is_verbose = true;
		else
			usage();
	}
	prng_init(&prng, p->seed);
	pick_nemeses(p, &prng);
	if (nemesis != nullptr)
		name_nemeses(p, nemesis);
	pick_circumstances(p, &prng);
	if (with != nullptr)
		name_circumstances(p, with);
	decide(p, &prng);
	if (run_ms != 0)
		p->run_ms = run_ms;
	if (members != 0)
		p->members = members;
	/* At least one member with data runs this version. */
	if (p->dir == nullptr || p->members > MEMBERS_MOST - 3 ||
	    p->members <=
		    (uint64_t)p->with[WITH_RELEASED] + p->with[WITH_WITNESS])
		usage();
	p->wrong_clock = prng_range(&prng, 0, p->members) + 1;
	if (p->with[WITH_RELEASED]) {
		p->released = prng_range(&prng, 1,
					 p->members - p->with[WITH_WITNESS]);
		p->upgrades = prng_range(&prng, 0, 2) == 0;
	}
}

void
plan_cluster(const struct plan *p, struct cluster *c, char words[512])
{
	char *here = getcwd(nullptr, 0);
	size_t len, i;

	c->first_count = p->members;
	c->snapshot_logs = p->snapshot_logs;
	c->trailing = p->trailing;
	c->is_safe = p->with[WITH_CERTIFICATES];
	c->has_nginx = p->with[WITH_NGINX];
	c->is_far = p->with[WITH_DISTANCE];
	c->is_narrow = p->with[WITH_NARROW];
	c->is_verbose = p->is_verbose;
	c->members[p->members - 1].is_witness = p->with[WITH_WITNESS];
	for (i = 0; i < p->released; i++)
		c->members[i].is_released = true;
	c->machine = words;
	len = (size_t)snprintf(words, 512, "%s",
			       p->with[WITH_RULES] ? RULES_OPTIONS : "");
	/* The tests run in the directory of the sources. */
	if (p->machine == 1)
		snprintf(words + len, 512 - len,
			 "--save=hush save %%f\n--load=hush load %%f\n--\n"
			 "perl\n%s/" RECIPES "kv.pl\nhush",
			 here);
	if (p->machine == 2)
		snprintf(words + len, 512 - len,
			 "--\nawk\n-W\ninteractive\n-f\n%s/" RECIPES
			 "counter.awk",
			 here);
	free(here);
}

void
plan_with(const struct plan *p, char to[128])
{
	size_t len = 0, i;

	snprintf(to, 128, "nothing");
	for (i = 0; i < WITH_COUNT; i++) {
		if (p->with[i])
			len += (size_t)snprintf(to + len, 128 - len, "%s%s",
						len > 0 ? "," : "",
						circumstances[i].name);
	}
}
