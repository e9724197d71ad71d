/* reclaim.c - reclaim the space of forgotten entries, even on a full disk.
 *
 *   NOTHING  --entries were forgotten--> SNAPSHOT  take one without them
 *   SNAPSHOT --taken-------------------> MEMBERS   others may need the log
 *   MEMBERS  --they have the entries---> LOG       remove its old segments
 *   LOG      --removed-----------------> RESERVE   recreate DIR/reserve
 *   RESERVE  --done--------------------> NOTHING */

#include "member/snapshots/reclaim.h"

#include "base/mem.h"
#include "core/configuration.h"
#include "disk/store/log_writer.h"
#include "member/snapshots/shrink.h"
#include "member/snapshots/snapshots.h"

#define RESERVE "reserve"

/* The delay before a snapshot is retried, and the interval for polling the
 * log. */
#define RETRY_MS 200
#define POLL_MS  20

/* The longest wait for other members, and for the log's files to be removed. */
#define WAIT_MAX_MS 3000

/* The delay after the disk had no space for the full reserve. */
#define REFILL_MS 10000

/* A reserve with this many steps too many is made anew. */
#define EXCESS_STEPS 8

/* With the setting `keep`, forgotten entries may occupy this fraction of the
 * space of the retained ones. */
#define FORGOTTEN_FRACTION 8

/* ---- the reserve ---- */

enum reclaim_stage {
	RECLAIM_NOTHING,
	RECLAIM_SNAPSHOT,
	RECLAIM_MEMBERS,
	RECLAIM_LOG,
	RECLAIM_RESERVE,
};

struct reclaiming {
	rk_index taken_first; /* Where the newest own snapshot begins. */
	enum reclaim_stage stage;
	rk_index first;      /* The entries before this one are dropped now. */
	bool is_behind;      /* Every snapshot still has forgotten entries. */
	uint64_t in_history; /* Bytes forgotten since a snapshot was wanted. */
	/* Bytes forgotten since the log was compacted for forgotten entries. */
	uint64_t in_log;
	uint64_t retry_ms; /* When to try the snapshot again; or 0. */
	uint64_t until_ms; /* When this stage stops waiting. */
	/* About the size of the last snapshot's header. */
	uint64_t header_bytes;
	uint64_t reserved; /* Bytes that DIR/reserve is known to have. */
	/* DIR/reserve gets more, but not before this time. */
	uint64_t refill_ms;
	bool is_busy; /* The janitor is at work. */
};

void
reclaim_open(struct node *n)
{
	n->reclaim = mem_alloc(1, sizeof *n->reclaim);
}

void
reclaim_close(struct node *n)
{
	mem_free(n->reclaim);
}

struct reserve_job {
	uint64_t step;
	uint64_t wanted;
	uint64_t bytes; /* Reserved so far. */
	bool shrinks;   /* The file may have far more than is wanted. */
};

/* The reserve grows in steps of 1 MiB at the default segment size. */
static uint64_t
step_bytes(const struct node *n)
{
	return n->segment_bytes / 64;
}

/* 24 steps cover the backlog when a disk fills up: the lines in flight that are
 * not in the history yet, and as much again for the log, which takes the first
 * free blocks for its own reserve. A member that fills up before the others
 * buffers up to 64 MiB of lines; a longer history justifies reserving that. Add
 * two headers, as the older one is rewritten, and the checksums at 20 bytes per
 * MiB. */
static uint64_t
wanted_bytes(const struct node *n)
{
	const struct history *h = machine_history(n->machine);
	uint64_t kept = history_bytes(h) - history_beginning(h)->offset;
	uint64_t step = step_bytes(n);
	uint64_t more = kept / 4 < 56 * step ? kept / 4 : 56 * step;

	if (kept < step)
		return 0; /* There is almost nothing to reclaim. */
	more += 2 * n->reclaim->header_bytes + (kept >> 15);
	return (24 + more / step) * step;
}

/* If space is short, reserve in steps, to get at least a part. */
static enum rk_code
run_reserve(void *job, const char *dir, struct rk_error *err)
{
	struct reserve_job *j = job;
	struct rk_error ignored;
	uint64_t size = 0;
	bool is_done;
	int fd;

	if (j->shrinks && file_remove(path_join(dir, RESERVE).text, err))
		return err->code;
	if (j->wanted == 0)
		return RK_OK;
	if (file_open(path_join(dir, RESERVE).text, FILE_CREATE, &fd, err))
		return err->code;
	if (file_set_aside(fd, 0, j->wanted, &is_done, &ignored) == RK_OK &&
	    is_done)
		j->bytes = j->wanted;
	while (j->bytes < j->wanted && file_size(fd, &size, err) == RK_OK &&
	       log_reserve_blocks(fd, size > j->bytes ? size : j->bytes,
				  j->bytes + j->step, err) == RK_OK)
		j->bytes += j->step;
	file_close(fd);
	return j->bytes < j->wanted ? err->code : RK_OK;
}

static void
done_reserve(struct node *n, void *job, struct rk_error *err)
{
	const struct reserve_job *j = job;

	n->reclaim->is_busy = false;
	n->reclaim->reserved = j->bytes;
	if (err->code)
		n->reclaim->refill_ms = n->now_ms + REFILL_MS;
}

static void
submit_reserve(struct node *n, bool shrinks)
{
	struct reserve_job j = {step_bytes(n), wanted_bytes(n), 0, shrinks};

	n->reclaim->is_busy = true;
	node_submit(n, run_reserve, done_reserve, &j, sizeof j);
}

static void
refill(struct node *n)
{
	const struct reclaiming *r = n->reclaim;

	if (!r->is_busy && n->now_ms >= r->refill_ms &&
	    r->reserved < wanted_bytes(n))
		submit_reserve(n, false);
}

void
reclaim_shrink_reserve(struct node *n)
{
	if (n->reclaim->reserved >=
	    wanted_bytes(n) + EXCESS_STEPS * step_bytes(n))
		submit_reserve(n, true);
}

void
reclaim_make_room(struct node *n)
{
	struct rk_error ignored; /* The snapshot fails, and is retried. */

	if (n->is_reserve_spent)
		(void)!file_unlink(path_join(n->dir, RESERVE).text, &ignored);
}

/* ---- the stages ---- */

static void
become(struct node *n, enum reclaim_stage stage)
{
	n->reclaim->stage = stage;
	n->reclaim->retry_ms = 0;
	n->reclaim->until_ms = n->now_ms + WAIT_MAX_MS;
}

void
reclaim_begin(struct node *n, uint64_t bytes)
{
	const struct history *h = machine_history(n->machine);
	const struct node_settings *s = &n->settings;
	const bool is_in_steps =
		keep_rules_size_bytes(&s->keep_rules, s->keep_bytes) != 0 ||
		s->keep_ms != 0;
	struct reclaiming *r = n->reclaim;

	if (r->stage == RECLAIM_NOTHING) {
		become(n, RECLAIM_SNAPSHOT);
		r->first = history_first(h);
	}
	if (r->stage == RECLAIM_SNAPSHOT)
		n->is_reserve_spent = space_is_out(n);
	r->is_behind = true;
	r->in_history += bytes;
	r->in_log += bytes;
	/* The setting `keep` forgets a little every second. While entries keep
	 * coming, a snapshot that is merely due may be deferred for a long
	 * time. */
	if (is_in_steps && !n->is_reserve_spent &&
	    s->core.snapshot_logs_since_last != 0 &&
	    r->in_history < (history_bytes(h) - history_beginning(h)->offset) /
				    FORGOTTEN_FRACTION) {
		snapshot_due(n);
		return;
	}
	r->in_history = 0;
	snapshot_wanted(n);
}

bool
reclaim_needs_snapshot(const struct node *n)
{
	return n->reclaim->stage == RECLAIM_SNAPSHOT;
}

bool
reclaim_repeats_snapshot(const struct node *n)
{
	return reclaim_needs_snapshot(n) &&
	       n->reclaim->taken_first ==
		       history_first(machine_history(n->machine));
}

void
reclaim_taken(struct node *n, const struct snapshot_header *h,
	      const struct rk_error *err)
{
	struct reclaiming *r = n->reclaim;

	r->header_bytes = h->addresses.len + h->sessions.len + h->erased.len;
	if (!err->code)
		r->is_behind = h->begin.index <
			       history_first(machine_history(n->machine));
	if (!reclaim_needs_snapshot(n))
		return;
	if (err->code) {
		r->retry_ms = n->now_ms + (n->is_reserve_spent ? RETRY_MS : 0);
		if (err->code == RK_REJECTED)
			space_note(n, &n->is_reserve_spent, true, err->text);
		else
			r->retry_ms = n->now_ms + REFILL_MS;
	} else if (h->begin.index >= r->first) {
		r->first = h->begin.index;
		become(n, RECLAIM_MEMBERS);
	}
}

void
reclaim_replaced(struct node *n)
{
	n->reclaim->is_behind = false;
	n->reclaim->taken_first = 0;
	if (n->reclaim->stage != RECLAIM_NOTHING)
		become(n, RECLAIM_LOG);
}

/* The log retains entries before a snapshot's index for lagging members, but
 * not forgotten entries. Wait for members that are about to receive them: their
 * disks may be too full for a snapshot. */
static void
drop_log(struct node *n)
{
	struct reclaiming *r = n->reclaim;
	struct log_end to = {.index = r->first - 1};
	struct core_status s;
	size_t i;

	/* Only whole segments can be removed. */
	if (n->is_reserve_spent || r->in_log >= n->segment_bytes / 2) {
		core_status(n->core, &s);
		for (i = 0; i < s.stream_count && n->now_ms < r->until_ms; i++)
			if (s.streams[i].match < to.index &&
			    !witness_is_self(n, s.streams[i].peer) &&
			    !id_set_contains(&n->down, s.streams[i].peer))
				return;
		to.term = core_term_at(n->core, to.index);
		if (to.index >= s.first)
			snapshot_compact(n, to);
		r->in_log = 0;
	}
	become(n, RECLAIM_LOG);
}

void
reclaim_tick(struct node *n)
{
	struct reclaiming *r = n->reclaim;

	if (n->ending.fatal.code)
		return;
	if (r->stage == RECLAIM_SNAPSHOT && r->retry_ms != 0 &&
	    n->now_ms >= r->retry_ms) {
		r->retry_ms = 0;
		snapshot_wanted(n);
	}
	if (r->stage == RECLAIM_MEMBERS)
		drop_log(n);
	if (r->stage == RECLAIM_LOG && !r->is_busy &&
	    (snapshot_has_compacted(n) || n->now_ms >= r->until_ms)) {
		become(n, RECLAIM_RESERVE);
		if (n->is_reserve_spent)
			r->reserved = r->refill_ms = 0;
	}
	if (r->stage == RECLAIM_RESERVE || !n->is_reserve_spent)
		refill(n);
	if (r->stage == RECLAIM_RESERVE && !r->is_busy) {
		become(n, RECLAIM_NOTHING);
		space_note(n, &n->is_reserve_spent, false, nullptr);
		if (r->is_behind)
			reclaim_begin(n, 0);
	}
	shrink_tick(n);
}

uint64_t
reclaim_deadline_ms(const struct node *n)
{
	const struct reclaiming *r = n->reclaim;

	if (r->stage == RECLAIM_MEMBERS || r->stage == RECLAIM_LOG)
		return n->now_ms + POLL_MS;
	return deadline_min(r->retry_ms, shrink_deadline_ms(n));
}

const char *
reclaim_waits_for(const struct node *n)
{
	if (n->reclaim->stage == RECLAIM_NOTHING)
		return shrink_is_pending(n) ? "old files to be removed"
					    : nullptr;
	if (!reclaim_needs_snapshot(n))
		return "old files to be removed";
	if (history_is_unread(machine_history(n->machine)))
		return "its history to be verified after startup";
	return n->is_reserve_spent && n->reclaim->retry_ms != 0
		       ? "free space for a snapshot"
		       : "its next snapshot";
}

bool
reclaim_is_under_way(const struct node *n)
{
	return n->reclaim->stage != RECLAIM_NOTHING;
}

bool
reclaim_has_job(const struct node *n)
{
	return n->reclaim->is_busy;
}

void
reclaim_note_first(struct node *n, rk_index first)
{
	n->reclaim->taken_first = first;
}
