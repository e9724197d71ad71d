/* writeback.c - write the history to the disk while it grows.
 *
 * Without this, the kernel would keep gigabytes in the page cache and then
 * write them all at once, which delays the syncs of the log. Also, in a virtual
 * machine it may take longer to get new memory from the host than to fill it.
 * But the newest part is left to the kernel, so that a burst of entries is as
 * fast as memory. */

#include "member/history/writeback.h"
#include "base/error.h"
#include "base/mem.h"

#define KERNEL_BYTES (UINT64_C(256) << 20)
#define PIECE_BYTES  (UINT64_C(8) << 20)
/* The most bytes that one job writes back, as other jobs wait for it. */
#define JOB_BYTES (UINT64_C(64) << 20)

struct writeback_job {
	bool *is_lost;
	struct history_files parts;
	uint64_t from;
	uint64_t to;
};

static enum rk_code
run_writeback(void *job, const char *dir, struct rk_error *err)
{
	struct writeback_job *w = job;
	enum rk_code rc = history_write_back(&w->parts, w->from, w->to, err);

	(void)dir;
	/* The kernel has dropped the data that it could not write. */
	if (rc)
		*w->is_lost = true;
	return rc;
}

static void
done_writeback(struct node *n, void *job, struct rk_error *err)
{
	struct writeback_job *w = job;

	n->writeback.is_busy = false;
	if (err->code && !n->ending.is_closing)
		node_fail(n, err);
	parts_close(&w->parts);
}

enum rk_code
writeback_finish(const bool *is_lost, const struct history_files *p,
		 uint64_t from, struct rk_error *err)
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
	struct writeback_job w = {.is_lost = &n->writeback.is_lost};

	if (bytes < n->writeback.bytes)
		n->writeback.bytes = bytes; /* The history was replaced. */
	if (n->writeback.bytes < begin)
		n->writeback.bytes = begin;
	if (n->writeback.is_busy ||
	    bytes < n->writeback.bytes + KERNEL_BYTES + PIECE_BYTES)
		return;
	if (!history_copy_parts(history, n->writeback.bytes, bytes, &w.parts))
		/* Too many files are open: the next pass tries again. */
		return;
	w.from = n->writeback.bytes;
	w.to = bytes - KERNEL_BYTES;
	if (w.to - w.from > JOB_BYTES)
		w.to = w.from + JOB_BYTES;
	n->writeback.bytes = w.to;
	n->writeback.is_busy = true;
	node_submit(n, run_writeback, done_writeback, &w, sizeof w);
}
