/* strike.c - whom a nemesis strikes. */

#include "strike.h"

uint64_t
strike_draw(struct strike *s, uint64_t from, uint64_t to)
{
	return prng_range(&s->prng, from, to);
}

void
strike_all(struct strike *s)
{
	struct cluster *c = s->cluster;
	size_t i;
	size_t at;
	rk_id id;

	s->victim_count = 0;
	for (i = 0; i < c->count; i++) {
		if (c->members[i].is_in)
			s->victims[s->victim_count++] = c->members[i].id;
	}
	for (i = s->victim_count; i > 1; i--) {
		at = strike_draw(s, 0, i);
		id = s->victims[at];
		s->victims[at] = s->victims[i - 1];
		s->victims[i - 1] = id;
	}
}

void
strike_any(struct strike *s)
{
	strike_all(s);
	s->victim_count = 1;
}

void
strike_leader_first(struct strike *s)
{
	rk_id leader = cluster_leader(s->cluster);
	size_t i;

	strike_all(s);
	for (i = 0; i < s->victim_count; i++) {
		if (s->victims[i] == leader) {
			s->victims[i] = s->victims[0];
			s->victims[0] = leader;
		}
	}
}

void
strike_leader(struct strike *s)
{
	strike_leader_first(s);
	s->victim_count = 1;
}

void
strike_leader_or_any(struct strike *s)
{
	if (strike_draw(s, 0, 2) == 0)
		strike_leader(s);
	else
		strike_any(s);
}

struct member *
strike_victim(struct strike *s, size_t i)
{
	return cluster_member(s->cluster, s->victims[i]);
}
