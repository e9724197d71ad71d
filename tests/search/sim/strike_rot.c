/* strike_rot.c - histories that rot under running members.
 *
 * What members do next reads the damaged place, or goes just beside it: they
 * forget or erase entries, take a snapshot, end, or only read it back. Nobody
 * may get it, nor any checksum that is computed from it; and the members repair
 * it by themselves. */

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "care.h"
#include "check.h"
#include "disk/history/history_parts.h"
#include "faults.h"
#include "member/snapshots/erase_parts.h"
#include "operator.h"
#include "platter.h"

#define SNAPSHOTS "/data/raft/snapshot"

/* Mostly one of the last ones, as these are forgotten and sent next. */
#define LAST 100

/* From one damage to the next, in tenths of election timeouts, at most. */
#define EVERY_MOST 60

/* To see all of a history read, and what is damaged mended: rounds of reading,
 * and the time to try again once another member is back. */
#define ROUNDS   3
#define AGAIN_US UINT64_C(60000000)

/* How often a place is looked for that may rot. */
#define TRIES 20

/* What of a file belongs to the history, and is in it. */
struct stretch {
	int fd;
	uint64_t from; /* In the file. */
	uint64_t to;
};

/* The bytes [from, to) of the history, as far as its `i`th file has them. */
static bool
find_stretch(const struct history *h, size_t i, uint64_t from, uint64_t to,
	     struct stretch *s)
{
	const struct history_files *p = &h->parts;
	uint64_t begin, end;

	if (i >= p->count)
		return false;
	begin = p->items[i].from;
	end = i + 1 < p->count ? p->items[i + 1].from : to;
	if (end > to)
		end = to;
	if (from < begin)
		from = begin;
	s->fd = p->items[i].fd;
	s->from = from - begin;
	s->to = end > from ? end - begin : s->from;
	return true;
}

static const struct history *
history_of(const struct host *h)
{
	return h->node && !h->is_witness && !h->is_astray &&
			       !h->node->apply.is_paused
		       ? machine_history(h->node->machine)
		       : nullptr;
}

/* Whether its disk has lost some of [from, to) of its history. */
static bool
has_rot(const struct host *h, uint64_t from, uint64_t to)
{
	const struct history *history = history_of(h);
	const uint8_t *gone = world_now()->checks->gone.data;
	struct stretch s;
	size_t i;

	for (i = 0; find_stretch(history, i, from, to, &s); i++) {
		if (s.from < s.to &&
		    platter_has_rot(h->disk, s.fd, s.from, s.to,
				    gone + history->parts.items[i].from))
			return true;
	}
	return false;
}

/* Whether another member has all of the block in which this byte is, and can
 * give it: the last whole copy is spared. */
static bool
has_copy(const struct host *owner, uint64_t at)
{
	const struct world *w = world_now();
	const struct history *own = history_of(owner);
	uint64_t begin = history_beginning(own)->offset;
	uint64_t from = sums_block(at) > begin ? sums_block(at) : begin;
	uint64_t to = sums_block_end(at);
	size_t i;

	if (to > history_written(own))
		to = history_written(own);
	for (i = 0; i < w->plan.hosts; i++) {
		const struct host *h = &w->hosts[i];
		const struct history *history = history_of(h);

		if (h != owner && history && !h->care &&
		    history_beginning(history)->offset <= from &&
		    history_written(history) >= to && !has_rot(h, from, to))
			return true;
	}
	return false;
}

/* A member alone does not repair the mark of a repeat in the part with which
 * its history begins: the log, which has the rest of the line, lacks that. */
static bool
is_in_mark(const struct fact *fact, uint64_t at)
{
	const uint8_t *line = world_now()->checks->history.data + fact->from;
	const uint8_t *mark =
		memmem(line, fact->to - fact->from, ",\"repeat\":", 10);

	return mark && at >= fact->from + (size_t)(mark - line);
}

/* Some byte of this entry; `is_twice`: the member itself has it once more. */
static bool
rot_entry(struct host *h, rk_index index, bool is_twice)
{
	const struct fact *fact = &world_now()->checks->facts[index];
	const struct history *history = history_of(h);
	uint64_t at = world_draw(fact->from, fact->to);
	struct stretch s;
	size_t i;

	if (at < history_beginning(history)->offset ||
	    at >= history_written(history) ||
	    (is_twice ? is_in_mark(fact, at) : !has_copy(h, at)))
		return false;
	for (i = 0; find_stretch(history, i, at, at + 1, &s); i++) {
		if (s.from < s.to)
			return platter_rot(h->disk, s.fd, s.from);
	}
	return false;
}

static rk_index
rot_somewhere(struct host *h)
{
	const struct history *history = history_of(h);
	rk_index first, last, index;
	size_t i;

	if (!history)
		return 0;
	first = history_first(history);
	last = history_last(history);
	for (i = 0; i < TRIES && first <= last; i++) {
		if (last > first + LAST && world_chance(2, 3))
			first = last - LAST;
		index = world_draw(first, last + 1);
		if (rot_entry(h, index, false))
			return index;
	}
	return 0;
}

/* `what`: before_index or erase. */
static void
ask(const char *what, rk_index index)
{
	bool is_list = strcmp(what, "erase") == 0;
	char body[100];

	snprintf(body, sizeof body, "{\"%s\":%s%" PRIu64 "%s}", what,
		 is_list ? "[" : "", index, is_list ? "]" : "");
	operator_ask("POST", "/v1/forget", body);
}

/* The newest snapshot on its disk that ends before `index`; 0: none. */
static rk_index
find_snapshot(const struct host *h, rk_index index)
{
	rk_index found = 0, last;
	const char *name;
	size_t i;

	for (i = 0; (name = platter_entry(h->disk, SNAPSHOTS, i)); i++) {
		last = strtoull(name, nullptr, 10);
		if (strstr(name, ".json") && !strstr(name, ".tmp") &&
		    last < index && last > found)
			found = last;
	}
	return found;
}

/* A member alone has nobody to help it. But it keeps two snapshots, and its log
 * may reach back to the older one: then it has the entries between them twice,
 * and starts without the newer one. If it did so, that one may still be there,
 * and none before the older one. */
static void
rot_alone(struct host *h)
{
	const struct checks *c = world_now()->checks;
	const struct history *history = history_of(h);
	struct core_status s;
	rk_index older, index;

	if (!history || host_is_hurt(h) || platter_is_ill(h->disk))
		return;
	core_status(h->node->core, &s);
	older = find_snapshot(h, s.snapshot.last.index);
	if (!older || s.first > older + 1 || h->node->erasing->is_used ||
	    c->facts[older].to <= history_beginning(history)->offset)
		return;
	/* In the part with which the history begins, it even uses the newer
	 * one: mostly the damage is behind that. */
	index = world_draw(older, s.snapshot.last.index) + 1;
	if (world_chance(3, 4))
		index = s.snapshot.last.index;
	if (!rot_entry(h, index, true))
		return;
	fault_count(FAULT_ROT);
	host_kill(h, world_chance(1, 2));
}

static void
rot_one(void)
{
	struct host *leader = faults_leader();
	struct host *h = leader && world_chance(1, 2) ? leader : faults_any();
	const struct plan *p = &world_now()->plan;
	rk_index index;

	if (world_now()->plan.hosts == 1)
		rot_alone(h);
	else if (world_chance(1, 4))
		strike_flip_logs();
	else if (p->rots_states && world_chance(1, 2))
		strike_flip_states();
	if (!care_may_harm(h))
		return;
	index = rot_somewhere(h);
	if (!index)
		return;
	fault_count(FAULT_ROT);
	switch (world_draw(0, 6)) {
	case 0:
	case 1:
		if (p->forgets)
			ask("before_index", index + world_draw(0, 4));
		break;
	case 2:
		if (p->erases)
			ask("erase", index);
		break;
	case 3:
		operator_snapshot();
		break;
	case 4:
		host_kill(h, world_chance(1, 2));
		break;
	}
}

static void
go_on(void *arg)
{
	if (world_now()->calm)
		return;
	rot_one();
	world_after(faults_while_us(1, EVERY_MOST), nullptr, go_on, nullptr,
		    arg);
}

void
rot_begin(void)
{
	if (world_now()->plan.rots)
		go_on(nullptr);
}

static bool
all_are_whole(const struct world *w)
{
	const struct history *history;
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		if (w->hosts[i].is_witness)
			continue;
		history = history_of(&w->hosts[i]);
		if (!history ||
		    has_rot(&w->hosts[i], history_beginning(history)->offset,
			    history_written(history)))
			return false;
	}
	return true;
}

static bool
have_no_holes(const struct world *w)
{
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		if (history_of(&w->hosts[i]) && w->hosts[i].has_holes)
			return false;
	}
	return true;
}

static void
see(bool (*is_so)(const struct world *w), const char *what)
{
	struct world *w = world_now();
	uint64_t until =
		w->now_us + ROUNDS * w->plan.scrub_ms * 1000 + AGAIN_US;

	while (!is_so(w)) {
		world_step();
		if (w->now_us > until)
			world_fail("members do not %s their histories", what);
	}
}

void
rot_end(void)
{
	struct world *w = world_now();
	size_t i;

	see(have_no_holes, "complete");
	if (!w->plan.rots)
		return;
	for (i = 0; i < w->plan.hosts; i++)
		rot_somewhere(&w->hosts[i]);
	see(all_are_whole, "mend");
}
