/* witness_snapshot.c - the snapshots of a witness, which are only headers. */

#include "member/snapshots/witness_snapshot.h"

#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "member/cluster/members.h"
#include "member/snapshots/erase.h"
#include "member/snapshots/erase_parts.h"
#include "member/snapshots/snapshots.h"
#include "member/storage/disk.h"

/* The most bytes to search for erasing entries in one pass. */
#define SLICE_BYTES (256U << 10)

#define RETRY_MS 1000

struct bare {
	/* A snapshot or a read failed: not before this time. */
	uint64_t retry_ms;
};

void
witness_snapshot_open(struct node *n)
{
	n->bare = mem_alloc(1, sizeof *n->bare);
}

void
witness_snapshot_close(struct node *n)
{
	mem_free(n->bare);
}

/* ---- headers of data members ---- */

bool
witness_snapshot_collect(struct bytes *head, struct slice data)
{
	const uint8_t *end =
		data.len != 0 ? memchr(data.data, '\n', data.len) : nullptr;

	bytes_append(head, data.data,
		     end != nullptr ? (size_t)(end + 1 - data.data) : data.len);
	return end != nullptr || head->len > LIMIT_SNAPSHOT_HEAD_BYTES;
}

static struct snapshot_header
new_header(const struct node *n)
{
	struct snapshot_header h = {.machine = SNAPSHOT_BARE,
				    .everywhere = n->witness.copied};

	memcpy(h.cluster, n->identity.cluster, sizeof h.cluster);
	return h;
}

enum rk_code
witness_snapshot_decode(struct node *n, const struct bytes *head,
			struct snapshot_header *h, struct rk_error *err)
{
	struct snapshot_header whole;

	if (snapshot_header_decode((struct slice){head->data, head->len},
				   &whole, err))
		return err->code;
	if (strcmp(whole.cluster, n->identity.cluster) != 0) {
		error_set(err, RK_CORRUPT, "the snapshot belongs to cluster %s",
			  whole.cluster);
		snapshot_header_close(&whole);
		return err->code;
	}
	*h = new_header(n);
	h->everywhere = witness_copied(
		n, &whole.meta.configuration.configuration.voters);
	/* It skips these entries, and has not passed its limit. */
	if (whole.everywhere > h->everywhere)
		h->everywhere = whole.everywhere;
	h->meta = whole.meta;
	h->time_ms = whole.time_ms;
	bytes_append(&h->addresses, whole.addresses.data, whole.addresses.len);
	/* Only a configuration erases data: there is none to skip if the newest
	 * one has been passed. A start that asks for a header has no machine
	 * yet. */
	if (whole.erased.len != 0 &&
	    (n->machine == nullptr ||
	     whole.meta.configuration.index > machine_applied(n->machine)))
		erase_segments(n);
	snapshot_header_close(&whole);
	return RK_OK;
}

/* ---- own snapshots ---- */

static enum rk_code
run_take(void *job, const char *dir, struct rk_error *err)
{
	const struct snapshot_header *h = job;
	struct rk_error ignored; /* The next snapshot removes them. */

	if (snapshot_take(dir, nullptr, h, err))
		return err->code;
	snapshot_copy_header(dir, h);
	(void)!snapshot_prune(dir, 1, 0, 0, &ignored);
	return RK_OK;
}

static void
done_take(struct node *n, void *job, struct rk_error *err)
{
	struct snapshot_header *h = job;
	struct event ev = {.type = EVENT_SNAPSHOT_TAKEN,
			   .as.snapshot_taken = h->meta};

	n->witness.is_dropping = false;
	if (n->ending.is_closing) {
		; /* The next start finds it. */
	} else if (err->code == RK_REJECTED) {
		n->bare->retry_ms = n->now_ms + RETRY_MS;
	} else if (err->code) {
		node_fail(n, err);
	} else {
		witness_note_snapshot(n, h);
		node_step(n, &ev, nullptr);
	}
	snapshot_header_close(h);
}

static void
take(struct node *n, rk_index to)
{
	struct event ev = {.type = EVENT_APPLIED, .as.applied = to};
	struct snapshot_header h = new_header(n);

	if (node_step(n, &ev, nullptr) != CORE_OK)
		return;
	core_snapshot_meta(n->core, &h.meta);
	h.time_ms = node_entry_time_ms(n, h.meta.last.index);
	members_encode(&h.addresses, &h.meta.configuration.configuration,
		       members_at(n, h.meta.configuration.index));
	n->witness.is_dropping = true;
	node_submit(n, run_take, done_take, &h, sizeof h);
}

/* Only a configuration can erase data, so other entries are not even read. */
static void
pass_over(struct node *n)
{
	rk_index from = machine_applied(n->machine) + 1, end = n->apply.to;
	struct bytes lines = {};
	struct rk_error err;

	if (end <= from)
		return;
	if (core_configuration(n->core)->index >= from) {
		if (node_read_lines(n, from, end, SLICE_BYTES, &lines, &end,
				    &err)) {
			bytes_close(&lines);
			node_retire(n, &err);
			n->bare->retry_ms = n->now_ms + RETRY_MS;
			return;
		}
		erase_applied(n, (struct slice){lines.data, lines.len}, from,
			      end);
		bytes_close(&lines);
	}
	history_skip(machine_history(n->machine), end - 1);
	disk_trim(n);
}

void
witness_snapshot_tick(struct node *n)
{
	struct witness *w = &n->witness;
	const struct erasing *e = n->erasing;
	rk_index passed, to;

	if (n->apply.is_paused || n->ending.fatal.code ||
	    n->now_ms < n->bare->retry_ms)
		return;
	n->bare->retry_ms = 0;
	pass_over(n);
	/* An erasing entry stays until the erasure is noted on disk. */
	if (w->is_dropping || n->erasures.is_in_log)
		return;
	passed = machine_applied(n->machine);
	to = witness_surplus(n, passed);
	/* Erased data must go, even with entries that a data member lacks. */
	if (e->stage == ERASING_SNAPSHOT && to < e->upto && e->upto <= passed)
		to = e->upto;
	if (to > w->base)
		take(n, to);
}

uint64_t
witness_snapshot_deadline_ms(const struct node *n)
{
	if (n->apply.is_paused)
		return 0;
	if (n->bare->retry_ms != 0)
		return n->bare->retry_ms;
	return n->apply.to > machine_applied(n->machine) + 1 ? n->now_ms : 0;
}
