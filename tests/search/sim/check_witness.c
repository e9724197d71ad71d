/* check_witness.c - a witness keeps what a data member lacks. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "check.h"
#include "core/configuration.h"
#include "member/snapshots/erase_parts.h"
#include "member/witness/witness.h"
#include "platter.h"

#define LOG "/data/raft/log"

/* What it sets aside for the next segments and for small files. */
#define RESERVED_BYTES (128U << 10)

bool
checks_is_on_disk(const struct host *h, rk_index index)
{
	rk_term term = check_fact(world_now()->checks, index)->term;

	return index <= h->kept.base ||
	       (index <= h->kept.last && index < h->terms_cap &&
		h->terms_kept[index] == term);
}

static bool
surely_votes(const struct host *h)
{
	const struct configuration *c;
	size_t i;

	for (i = 0; (c = checks_may_decide(i)); i++) {
		if (!id_set_contains(&c->voters, h->id))
			return false;
	}
	return i > 0;
}

/* What leaders have said of all data members does not hold for one that came
 * later, or has lost something, until it has had all that is committed. */
void
check_data_members(struct checks *c)
{
	const struct world *w = world_now();
	const struct host *h;

	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (h->is_witness || host_is_hurt(h) || h->is_astray ||
		    h->had_damage || h->kept.last < h->confirmed ||
		    !surely_votes(h))
			c->is_counted[h->id - 1] = false;
		else if (checks_is_on_disk(h, c->known))
			c->is_counted[h->id - 1] = true;
	}
}

/* A data member that lacks this committed entry; 0: none does. */
static rk_id
find_lacking(const struct checks *c, rk_index index)
{
	const struct world *w = world_now();
	const struct host *h;

	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (c->is_counted[h->id - 1] && !checks_is_on_disk(h, index))
			return h->id;
	}
	return 0;
}

/* Whether a snapshot from the leader has taken the place of its log. */
static bool
has_installed(struct checks *c, const struct host *h, rk_index dropped)
{
	const struct log_seen *seen = &c->logs[h->id - 1];

	return dropped > seen->last ||
	       seen->terms[dropped] != check_fact(c, dropped)->term;
}

/* Whether its files take more than half of its space. */
static bool
is_crowded(const struct host *h)
{
	size_t bytes = RESERVED_BYTES, size, i;
	const char *name;
	char path[256];

	for (i = 0; (name = platter_entry(h->disk, LOG, i)); i++) {
		snprintf(path, sizeof path, LOG "/%s", name);
		if (platter_peek(h->disk, path, &size))
			bytes += size;
	}
	return bytes > world_now()->plan.witness_space / 2;
}

static bool
is_erasing(const struct host *h)
{
	return h->node->erasing->stage != ERASING_NOTHING;
}

/* Erased data may not stay on its disk, whoever lacks them. */
static bool
may_drop(struct checks *c, const struct host *h, const struct witness_state *s)
{
	return s->first > s->everywhere + 1 &&
	       (has_installed(c, h, s->first - 1) || h->was_erasing ||
		is_erasing(h) || is_crowded(h));
}

void
check_witness(struct checks *c, struct host *h)
{
	struct witness_state s;
	rk_id lacking;

	witness_state(h->node, &s);
	if (s.everywhere <= c->known)
		check_that(CHECK_EVERYWHERE_IS_TRUE,
			   !find_lacking(c, s.everywhere),
			   "member %" PRIu64 " lacks entry %" PRIu64,
			   find_lacking(c, s.everywhere), s.everywhere);
	if (h->seen_term && s.first - 1 > h->dropped) {
		lacking = find_lacking(c, s.first - 1);
		check_that(CHECK_WITNESS_KEEPS, !lacking || may_drop(c, h, &s),
			   "it drops entry %" PRIu64 ", which member %" PRIu64
			   " lacks; all have %" PRIu64,
			   s.first - 1, lacking, s.everywhere);
	}
	h->dropped = s.first - 1;
	h->was_erasing = is_erasing(h);
}

void
check_witness_sends(const struct parcel *p)
{
	check_that(CHECK_WITNESS_HAS_NO_LINES,
		   strcmp(p->url, "/v1/peer/snapshot") != 0,
		   "member %zu is sent one", p->to);
}

void
check_data_member_has(rk_index index)
{
	const struct world *w = world_now();
	const struct host *h;
	bool has = false;

	/* What a damaged disk had is no evidence. */
	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++)
		has |= !h->is_witness &&
		       (host_is_hurt(h) || index <= h->confirmed ||
			checks_is_on_disk(h, index));
	check_that(CHECK_DATA_MEMBER_HAS, has, "none has entry %" PRIu64,
		   index);
}
