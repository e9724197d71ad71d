/* plan.h - what is to become of one history: drawn from its seed, or given. */

#ifndef NET_PLAN_H
#define NET_PLAN_H

#include "nemesis.h"

/* What a round may have, besides its nemeses. */
enum with {
	WITH_WITNESS,
	WITH_CERTIFICATES, /* And a client that has only some keys. */
	WITH_RULES,        /* See rules.h. */
	WITH_DELAYS,
	WITH_MACHINE,
	WITH_CLOCK, /* One is a year off during the faults. */
	WITH_NGINX,
	WITH_DISTANCE,
	WITH_RELEASED, /* Some members run the last release. */
	WITH_NARROW,   /* The link to one member, for the whole round. */
};
#define WITH_COUNT (WITH_NARROW + 1)

struct plan {
	uint64_t seed;
	uint64_t members;
	const struct nemesis *nemeses[SLOTS]; /* Null: none. */
	bool with[WITH_COUNT];
	uint64_t released; /* So many members, the first ones. */
	bool upgrades;     /* They run this version after the last restart. */
	rk_id wrong_clock; /* Whose is off, */
	int64_t wrong_clock_s; /* and how far. */
	uint64_t run_ms;
	uint64_t snapshot_logs;
	uint64_t trailing;
	uint64_t size_bytes;
	uint64_t appenders;
	uint64_t readers;
	/* What the members have: nothing, kv.pl or counter.awk. */
	uint64_t machine;
	bool is_tidy;    /* In the end members are stopped, not killed. */
	const char *dir; /* Something is mounted there meanwhile. */
	const char *keep;
	bool is_verbose;
};

/* By the arguments of net-run; ends the program if they make no sense. */
void plan_parse(struct plan *p, int argc, char **argv);

bool plan_has_nemesis(const struct plan *p, const char *name);

/* Set up `c` for cluster_open(). `words` is for its options. */
void plan_cluster(const struct plan *p, struct cluster *c, char words[512]);

/* The names of what it has, separated by commas. */
void plan_with(const struct plan *p, char to[128]);

#endif /* NET_PLAN_H */
