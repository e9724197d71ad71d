/* revert.c - a snapshot of a running machine: its memory, disk and clock. */

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "check.h"
#include "faults.h"
#include "network.h"
#include "platter.h"
#include "record.h"

struct vm_snapshot {
	struct host *host;
	struct host then; /* With a disk of its own. */
	struct memory_image *memory;
	uint64_t taken_us;
};

bool
revert_may_save(const struct host *h)
{
	return h->node && writer_is_idle(h->node->writer) &&
	       janitor_is_idle(h->node->janitor) && !in_has_parcels(h) &&
	       !out_has_parcels(h);
}

struct vm_snapshot *
revert_save(struct host *h)
{
	struct vm_snapshot *s = malloc(sizeof *s);

	assert(s);
	assert(revert_may_save(h));
	world_say(h, "is saved with its memory");
	*s = (struct vm_snapshot){
		.host = h,
		.then = *h,
		.memory = memory_save(h),
		.taken_us = world_now()->now_us,
	};
	s->then.disk = platter_copy_open(h->disk);
	return s;
}

void
revert_host(struct vm_snapshot *s)
{
	struct world *w = world_now();
	struct host *h = s->host;
	struct host now;

	world_say(h, "is reverted to entry %" PRIu64, s->then.kept.last);
	fault_count(FAULT_REVERT);
	/* The recording ends here, as the rules of Raft undo no step. */
	recording_end(w);
	in_cut_all(h);
	out_drop_all(h);
	memory_restore(h, s->memory);
	platter_free(h->disk);
	now = *h;
	*h = s->then;
	/* The simulator's own state goes on. A new life ends the tasks and
	 * calls of the one that was undone. */
	h->life = now.life + 1;
	h->memory = now.memory;
	h->terms_kept = now.terms_kept;
	h->terms_cap = now.terms_cap;
	h->confirmed = now.kept.last;
	w->checks->logs[h->id - 1].last = h->kept.last;
	/* The monotonic clock goes back, and the wall clock does not. */
	h->clock_us -= (w->now_us - s->taken_us) * h->clock_percent / 100;
	h->pass_us = w->now_us;
	free(s);
}

void
revert_free(struct vm_snapshot *s)
{
	memory_image_free(s->host, s->memory);
	platter_free(s->then.disk);
	free(s);
}
