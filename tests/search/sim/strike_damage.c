/* strike_damage.c - disks that lose or change what they were given.
 *
 * The last whole copy is spared; see care.h. What must come of it: the member
 * refuses to start, or has all it had. */

#include <string.h>

#include "care.h"
#include "faults.h"
#include "platter.h"

#define LOG       "/data/raft/log"
#define SNAPSHOTS "/data/raft/snapshot"
#define HISTORY   "/data/raft/history"
#define OTHERS    "/data/raft"

/* How often a place in a log is looked for that may be damaged. */
#define FLIP_TRIES 10

/* One that may be harmed; null: none. */
static struct host *
victim(void)
{
	struct world *w = world_now();
	size_t from = (size_t)world_draw(0, w->plan.hosts);
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		struct host *h = &w->hosts[(from + i) % w->plan.hosts];

		if (care_may_harm(h))
			return h;
	}
	return nullptr;
}

/* Damage on the platter is seen by the next start, or never: so there is one
 * before long. */
static void
end_soon(struct host *h)
{
	if (h->node && world_chance(2, 3))
		host_kill(h, world_chance(1, 2));
}

/* If the log is damaged, DIR/log.begun has the last copy of term and vote. It
 * is whole while the member runs, but a power cut could spoil it. */
static bool
flip_at(struct host *h, const char *dir,
	bool (*may)(void *host, const struct damage *d))
{
	bool is_log = strcmp(dir, LOG) == 0;

	if ((is_log && !h->node) || !platter_flip(h->disk, dir, may, h))
		return false;
	if (is_log)
		platter_spare(h->disk, OTHERS "/log.begun");
	return true;
}

static void
flip(const char *dir, enum fault kind)
{
	struct host *h = world_now()->plan.rots ? faults_any() : victim();

	if (!h || !flip_at(h, dir, care_may_damage))
		return;
	fault_count(kind);
	end_soon(h);
}

void
strike_flip_log(void)
{
	flip(LOG, FAULT_FLIP_LOG);
}

static bool
may_damage_older(void *host, const struct damage *d)
{
	return !d->is_last && care_may_damage(host, d);
}

static bool
may_damage_state(void *host, const struct damage *d)
{
	return damage_is_at(d, OTHERS "/state") && care_may_damage(host, d);
}

static void
flip_everywhere(const char *dir, enum fault kind,
		bool (*may)(void *host, const struct damage *d))
{
	struct world *w = world_now();
	size_t from = (size_t)world_draw(0, w->plan.hosts);
	struct host *h;
	size_t i, tries;

	for (i = 0; i < w->plan.hosts; i++) {
		h = &w->hosts[(from + i) % w->plan.hosts];
		tries = 0;
		while (tries < FLIP_TRIES && !flip_at(h, dir, may))
			tries++;
		if (tries == FLIP_TRIES)
			continue;
		fault_count(kind);
		end_soon(h);
	}
}

void
strike_flip_logs(void)
{
	flip_everywhere(LOG, FAULT_FLIP_LOG, may_damage_older);
}

void
strike_flip_states(void)
{
	flip_everywhere(OTHERS, FAULT_FLIP_OTHER, may_damage_state);
}

/* Once entries are forgotten, snapshots have their lines in the history. */
static const char *
snapshots(void)
{
	return world_now()->plan.forgets && world_chance(1, 2) ? HISTORY
							       : SNAPSHOTS;
}

void
strike_flip_snapshot(void)
{
	flip(snapshots(), FAULT_FLIP_SNAPSHOT);
}

void
strike_flip_other(void)
{
	flip(OTHERS, FAULT_FLIP_OTHER);
}

/* Counted where it happens. */
static void
mishap(enum mishap mishap)
{
	struct host *h = victim();

	if (!h)
		return;
	platter_faults(h->disk)->mishap = mishap;
	platter_spare(h->disk, OTHERS "/log.begun"); /* As in flip_at(). */
}

void
strike_misdirected(void)
{
	mishap(MISHAP_ELSEWHERE);
}

void
strike_lost_write(void)
{
	mishap(MISHAP_LOST);
}

static void
harm_file(bool (*harm)(struct platter *d, const char *dir), enum fault kind)
{
	struct host *h = victim();
	bool is_log = world_chance(1, 2);

	if (!h || !care_may_damage(h, &(struct damage){.path = HISTORY "/"}))
		return;
	if (h->node)
		host_kill(h, true);
	if (!harm(h->disk, is_log ? LOG : snapshots()))
		return;
	h->has_holes |= !is_log && !h->is_witness;
	fault_count(kind);
	h->is_damaged = true;
	h->is_short = kind == FAULT_SHORT_FILE;
}

void
strike_lost_file(void)
{
	harm_file(platter_lose_file, FAULT_LOST_FILE);
}

void
strike_short_file(void)
{
	harm_file(platter_shorten_file, FAULT_SHORT_FILE);
}

/* The whole directory. */
void
strike_wipe(void)
{
	struct world *w = world_now();
	struct host *h = victim();
	size_t i;

	if (!h)
		return;
	/* That of the first one tells more, and so does what it does alone. */
	if (w->plan.grows && care_may_harm(&w->hosts[0]))
		h = &w->hosts[0];
	for (i = 0; w->plan.grows && i < w->plan.hosts; i++) {
		if (w->hosts[i].node && world_chance(1, 2))
			host_kill(&w->hosts[i], world_chance(1, 2));
	}
	/* The others must keep the note of where their logs end. */
	for (i = 0; i < w->plan.hosts; i++)
		platter_spare(w->hosts[i].disk, OTHERS "/log.begun");
	fault_count(FAULT_WIPE);
	care_lose(h);
}
