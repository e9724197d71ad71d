/* strike_entry.c - damage to chosen entries, on several disks at once.
 *
 * Each entry stays whole somewhere, but no member may have them all. Members
 * then start in any order, some of them very late. */

#include "check.h"
#include "faults.h"
#include "member/snapshots/erase_parts.h"
#include "places.h"
#include "platter.h"

#define BEGUN "/data/raft/log.begun"

/* How often an entry is looked for that may be damaged. */
#define TRIES 20

/* Every line is longer. */
#define LINE_LEAST_BYTES 70

/* The latest start after damage everywhere, in election timeouts. */
#define LATE_MOST 30

/* Whether all hosts run, vote, and have what they have confirmed. */
static bool
all_are_sound(void)
{
	const struct world *w = world_now();
	const struct configuration *c;
	const struct host *h;
	size_t i;

	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (!h->node || host_is_hurt(h) || h->is_astray ||
		    h->kept.last < h->confirmed)
			return false;
	}
	for (i = 0; (c = checks_may_decide(i)); i++) {
		if (c->voters.count != w->plan.hosts || c->old.count)
			return false;
	}
	return i > 0 && w->plan.hosts > 1;
}

static size_t
some_byte(void)
{
	return (size_t)world_draw(0, LINE_LEAST_BYTES);
}

/* Spoil the entry in the log at `p`, and in the history. */
static void
spoil(struct host *h, rk_index index, const struct place_on_disk *p)
{
	struct place_on_disk twin;

	platter_spare(h->disk, BEGUN);
	platter_spoil(h->disk, p->path, p->at + some_byte());
	if (places_in_history(h, index, &twin))
		platter_spoil(h->disk, twin.path, twin.at + some_byte());
}

static void
start_late(struct host *h, uint64_t most_timeouts)
{
	h->boot_us =
		world_now()->now_us + faults_while_us(0, 10 * most_timeouts);
}

/* ---- another entry on each data member ---- */

struct choice {
	rk_index index;
	struct place_on_disk place;
};

static bool
is_on_all_data_members(rk_index index)
{
	const struct world *w = world_now();
	const struct host *h;

	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (!h->is_witness && !checks_is_on_disk(h, index))
			return false;
	}
	return true;
}

/* The last entry that is spared. While data are erased, a start cannot use a
 * damaged snapshot, and needs that of another member. */
static rk_index
last_spared(const struct host *h)
{
	struct core_status s;

	core_status(h->node->core, &s);
	return h->node->erasing->noted.count != 0 ? s.snapshot.last.index
						  : h->kept.base;
}

/* An entry whose record shares none with those before. */
static bool
choose(const struct host *h, struct choice *choices, size_t count)
{
	const rk_index known = world_now()->checks->known;
	const rk_index spared = last_spared(h);
	struct place_on_disk *p = &choices[count].place;
	size_t tries, i;

	for (tries = 0; tries < TRIES && spared < known; tries++) {
		choices[count].index = world_draw(spared, known) + 1;
		if (!places_in_log(h, choices[count].index, p) ||
		    p->last > known || !is_on_all_data_members(p->last) ||
		    platter_is_last(h->disk, p->path, p->to))
			continue;
		for (i = 0; i < count && (p->last < choices[i].place.first ||
					  p->first > choices[i].place.last);)
			i++;
		if (i == count)
			return true;
	}
	return false;
}

void
strike_spoiled_apart(void)
{
	struct world *w = world_now();
	struct choice choices[HOSTS_MOST];
	struct host *h;
	size_t count = 0;

	if (!all_are_sound())
		return;
	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (!h->is_witness && !choose(h, choices, count++))
			return;
	}
	fault_count(FAULT_SPOILED_APART);
	for (h = w->hosts, count = 0; h < w->hosts + w->plan.hosts; h++) {
		if (h->is_witness)
			continue;
		spoil(h, choices[count].index, &choices[count].place);
		count++;
		if (world_chance(1, 3))
			continue;
		start_late(h, LATE_MOST);
		host_kill(h, world_chance(1, 2));
	}
}

/* ---- the last write, on all disks but one ---- */

static void
cut_power(rk_index index)
{
	struct world *w = world_now();
	size_t from = (size_t)world_draw(0, w->plan.hosts), i;
	bool is_spared = false;
	struct place_on_disk p;
	struct host *h;

	for (i = 0; i < w->plan.hosts; i++) {
		h = &w->hosts[(from + i) % w->plan.hosts];
		host_kill(h, true);
		if (!checks_is_on_disk(h, index))
			continue;
		if (!is_spared && !h->is_witness) {
			is_spared = true;
			start_late(h, world_chance(1, 8) ? 2 * SIM_TORN_WAIT
							 : LATE_MOST);
		} else if (h->proven.last < index && h->kept.base < index &&
			   places_in_log(h, index, &p)) {
			fault_count(FAULT_SPOILED_LAST);
			spoil(h, index, &p);
			/* Without its end, the write looks unfinished. */
			if (world_chance(3, 4))
				platter_spoil(h->disk, p.path,
					      p.to - RECORD_BATCH_END_BYTES /
							      2);
		}
	}
}

/* Whether the newest committed entry is in the last write of several logs. */
static bool
is_just_committed(void)
{
	const struct world *w = world_now();
	rk_index index = w->checks->known;
	const struct host *h;
	size_t count = 0;

	for (h = w->hosts; h < w->hosts + w->plan.hosts; h++) {
		if (h->is_writing)
			return false;
		count += h->proven.last < index && h->kept.last >= index;
	}
	return count > 1;
}

static void
await_commit(void *arg)
{
	const struct world *w = world_now();

	if (w->calm || !all_are_sound())
		return;
	if (is_just_committed())
		cut_power(w->checks->known);
	else if (world_chance(TRIES - 1, TRIES))
		world_after(w->plan.think_us / 10, nullptr, await_commit,
			    nullptr, arg);
}

void
strike_spoiled_last(void)
{
	await_commit(nullptr);
}
