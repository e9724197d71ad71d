/* writeback.c - write the history to the disk while it grows.
 *
 * Without this, the kernel would keep gigabytes in the page cache and then
 * write them all at once, which delays the syncs of the log. Also, in a virtual
 * machine it may take longer to get new memory from the host than to fill it.
 * But the newest part is left to the kernel, so that a burst of entries is as
 * fast as memory. */

#include "node/writeback.h"
#include "base/error.h"
#include "base/mem.h"

#define KERNEL_BYTES (UINT64_C(256) << 20)
#define PIECE_BYTES  (UINT64_C(8) << 20)
/* Not more, as other jobs wait for this one. */
#define JOB_BYTES (UINT64_C(64) << 20)

struct writeback_job {
	struct node_job job;
	bool *is_lost;
	struct parts parts;
	uint64_t from;
	uint64_t to;
};

static void
run_writeback(struct job *job)
{
	struct writeback_job *w = (struct writeback_job *)job;

	w->job.rc = history_settle(&w->parts, w->from, w->to, &w->job.err);
	/* The kernel has dropped the data that it could not write. */
	if (w->job.rc)
		*w->is_lost = true;
}

static void
done_writeback(struct job *job)
{
	struct writeback_job *w = (struct writeback_job *)job;
	struct node *n = w->job.node;

	n->writeback.is_busy = false;
	if (w->job.rc && !n->ending.is_closing)
		node_fail(n, &w->job.err);
	parts_close(&w->parts);
	mem_free(w);
}

enum rk_code
writeback_finish(const bool *is_lost, const struct parts *p, uint64_t from,
		 struct rk_error *err)
{
	if (*is_lost)
		return error_set(err, RK_FAILED,
				 "the disk did not take all of the history");
	return history_sync(p, from, err);
}

void
writeback_tick(struct node *n)
{
	struct history *history = machine_history(n->machine);
	uint64_t bytes = history_bytes(history) - history_held(history).len;
	uint64_t begin = history_beginning(history)->offset;
	struct parts parts = {.count = 0};
	struct writeback_job *w;

	if (bytes < n->writeback.bytes)
		n->writeback.bytes = bytes; /* The history was replaced. */
	if (n->writeback.bytes < begin)
		n->writeback.bytes = begin;
	if (n->writeback.is_busy ||
	    bytes < n->writeback.bytes + KERNEL_BYTES + PIECE_BYTES)
		return;
	if (!history_copy_parts(history, n->writeback.bytes, bytes, &parts))
		/* Too many files are open: the next pass tries again. */
		return;
	w = mem_alloc(1, sizeof *w);
	w->is_lost = &n->writeback.is_lost;
	w->parts = parts;
	w->from = n->writeback.bytes;
	w->to = bytes - KERNEL_BYTES;
	if (w->to - w->from > JOB_BYTES)
		w->to = w->from + JOB_BYTES;
	n->writeback.bytes = w->to;
	n->writeback.is_busy = true;
	node_submit(n, &w->job, run_writeback, done_writeback);
}
