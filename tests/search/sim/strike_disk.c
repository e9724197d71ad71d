/* strike_disk.c - disks that are slow, full, or fail. */

#include <string.h>

#include "faults.h"
#include "platter.h"

static void
heal(void *host)
{
	strike_heal_disk(host);
}

static bool
is_always_slow(const struct host *h)
{
	const struct plan *p = &world_now()->plan;

	return p->slow_us && (!p->slow_host || p->slow_host == h->id);
}

uint64_t
strike_usual_sync_us(const struct host *h)
{
	uint64_t us = world_draw(100, 5000);

	return is_always_slow(h) ? world_now()->plan.slow_us : us;
}

void
strike_note_sync(const struct host *h)
{
	if (is_always_slow(h))
		fault_count(world_now()->plan.slow_host ? FAULT_SLOW_DISK
							: FAULT_SLOW_DISKS);
}

void
strike_heal_disk(struct host *h)
{
	h->illnesses += platter_is_ill(h->disk);
	memset(platter_faults(h->disk), 0, sizeof(struct platter_faults));
	h->sync_us = strike_usual_sync_us(h);
}

static struct host *
ill(void)
{
	struct host *h = faults_any();

	world_after(faults_while_us(1, 60), nullptr, heal, nullptr, h);
	return h;
}

void
strike_slow_sync(void)
{
	struct host *h = ill();

	fault_count(FAULT_SLOW_SYNC);
	h->sync_us = faults_while_us(1, 20);
}

/* Longer than any timeout. */
void
strike_hung_sync(void)
{
	struct host *h = ill();

	fault_count(FAULT_HUNG_SYNC);
	h->sync_us = faults_while_us(50, 500);
}

/* Those are counted where a call fails. */

void
strike_failing_writes(void)
{
	struct host *h = ill();

	platter_faults(h->disk)->write_fails = (unsigned)world_draw(1, 3000);
}

void
strike_failing_syncs(void)
{
	struct host *h = ill();

	platter_faults(h->disk)->sync_fails = (unsigned)world_draw(1, 4000);
}

void
strike_failing_reads(void)
{
	struct host *h = ill();

	platter_faults(h->disk)->read_fails = (unsigned)world_draw(1, 2000);
}

void
strike_failing_opens(void)
{
	struct host *h = ill();

	platter_faults(h->disk)->open_fails = (unsigned)world_draw(1, 2000);
}

void
strike_failing_names(void)
{
	struct host *h = ill();

	platter_faults(h->disk)->name_fails = (unsigned)world_draw(1, 10000);
}

void
strike_full(void)
{
	struct host *h = ill();

	fault_count(FAULT_FULL);
	platter_faults(h->disk)->is_limited = true;
	platter_faults(h->disk)->space = world_draw(0, 20000);
}

static void
fill_again(void *host)
{
	struct host *h = host;
	struct platter_faults *f = platter_faults(h->disk);

	if (world_now()->calm || !f->is_limited)
		return;
	f->space = world_chance(1, 2) ? 0 : world_draw(0, 40000);
	world_after(faults_while_us(1, 10), nullptr, fill_again, nullptr, h);
}

/* Somebody else makes space and takes it again. */
void
strike_full_often(void)
{
	struct host *h = ill();

	fault_count(FAULT_FULL_OFTEN);
	platter_faults(h->disk)->is_limited = true;
	fill_again(h);
}
