/* leaders.c - whether every term had one leader at most. */

#include "leaders.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"

/* More than any history has. */
#define TERMS_MOST 100000

/* `raft-node: follower in term 3; leader is 2` */
static bool
read_leader(const char *line, rk_term *term, rk_id *leader)
{
	const char *at = strstr(line, " in term ");

	return at != nullptr &&
	       sscanf(at, " in term %" SCNu64 "; leader is %" SCNu64, term,
		      leader) == 2 &&
	       *term < TERMS_MOST;
}

static void
read_trace(struct cluster *c, FILE *from, rk_id *leaders)
{
	char line[512];
	rk_term term;
	rk_id leader;

	while (fgets(line, sizeof line, from) != nullptr) {
		if (!read_leader(line, &term, &leader))
			continue;
		if (leaders[term] != 0 && leaders[term] != leader)
			cluster_fail(c,
				     "%" PRIu64 " and %" PRIu64
				     " both led in term %" PRIu64,
				     leaders[term], leader, term);
		leaders[term] = leader;
	}
}

/* The leader of each term; the caller frees the array. */
static rk_id *
read_traces(struct cluster *c)
{
	rk_id *leaders = mem_alloc(TERMS_MOST, sizeof leaders[0]);
	char path[192];
	rk_id id;
	FILE *f;

	for (id = 1; id <= c->count; id++) {
		snprintf(path, sizeof path, "%s/%" PRIu64 ".trace", c->dir, id);
		f = fopen(path, "re");
		if (f == nullptr)
			continue;
		read_trace(c, f, leaders);
		fclose(f);
	}
	return leaders;
}

rk_term
leaders_last(struct cluster *c, rk_id id)
{
	rk_id *leaders = read_traces(c);
	rk_term term = TERMS_MOST - 1;

	while (term > 0 && (id != 0 ? leaders[term] != id : leaders[term] == 0))
		term--;
	mem_free(leaders);
	return term;
}

rk_term
leaders_check(struct cluster *c, uint64_t *terms)
{
	rk_id *leaders = read_traces(c);
	rk_term last = 0;
	rk_term term;

	*terms = 0;
	for (term = 0; term < TERMS_MOST; term++) {
		if (leaders[term] != 0) {
			last = term;
			++*terms;
		}
	}
	mem_free(leaders);
	return last;
}
