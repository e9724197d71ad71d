/* shrink.c - give back the space that a quiet member no longer needs.
 *
 *   NOTHING  --due and quiet--> MEASURE   is the log large? else NOTHING
 *   MEASURE  --it is----------> SEGMENT   start a new segment
 *   SEGMENT  --started--------> SNAPSHOT  snapshot all older entries
 *   SNAPSHOT --taken----------> VERIFY    read the history back
 *   VERIFY   --intact---------> LOG       discard the older segments
 *   LOG      --discarded------> SPARES    remove those that wait for reuse
 *   SPARES   --removed--------> NOTHING
 *
 * Before LOG, it gives up as soon as somebody may need the log. */

#include "member/snapshots/shrink.h"

#include "base/mem.h"
#include "core/configuration.h"
#include "disk/store/log_files.h"
#include "member/cluster/diverged.h"
#include "member/history/scrub.h"
#include "member/snapshots/erase_parts.h"
#include "member/snapshots/reclaim.h"
#include "member/snapshots/snapshots.h"
#include "member/storage/disk.h"

/* A member is quiet if its log has not grown for this long. */
#define QUIET_MS 1000

/* The interval for polling, and the longest wait for the new segment. */
#define POLL_MS    20
#define SEGMENT_MS 60000

/* Shrinking is due when this fraction of a segment, 8 MiB, was forgotten. */
#define DUE_PART 8

/* ---- whether to do it ---- */

enum shrink_stage {
	SHRINK_NOTHING,
	SHRINK_MEASURE,
	SHRINK_SEGMENT,
	SHRINK_SNAPSHOT,
	SHRINK_VERIFY,
	SHRINK_LOG,
	SHRINK_SPARES,
};

struct shrinking {
	enum shrink_stage stage;
	uint64_t offset;     /* Where the history began when it ran last. */
	rk_index last;       /* The end of the log. */
	uint64_t last_ms;    /* When `last` changed. */
	uint64_t forgotten;  /* Where the history began in the last tick. */
	bool is_interrupted; /* Entries have come since `forgotten` changed. */
	uint64_t until_ms;   /* It waits for a new segment until then. */
	uint64_t segment;    /* The newest segment that is to be removed. */
	rk_index upto;       /* The last entry that may be in `segment`. */
	uint64_t verified;   /* The history is intact up to this offset. */
};

void
shrink_open(struct node *n)
{
	n->shrink = mem_alloc(1, sizeof *n->shrink);
}

void
shrink_close(struct node *n)
{
	mem_free(n->shrink);
}

static uint64_t
forgotten_bytes(const struct node *n)
{
	return history_beginning(machine_history(n->machine))->offset;
}

static bool
is_due(const struct node *n)
{
	return forgotten_bytes(n) >=
	       n->shrink->offset + n->segment_bytes / DUE_PART;
}

/* Whether this leader has a member that is up and lacks entries. */
static bool
has_lagging_member(const struct node *n)
{
	const struct core_stream_status *p;
	struct core_status s;

	core_status(n->core, &s);
	for (p = s.streams; p < s.streams + s.stream_count; p++) {
		if (p->match < n->shrink->upto &&
		    !witness_is_self(n, p->peer) &&
		    !id_set_contains(&n->down, p->peer))
			return true;
	}
	return false;
}

/* Whether a repair or another member may need the log, or other code is at work
 * on it. */
static bool
must_wait(const struct node *n)
{
	return scrub_trouble(n) != nullptr || n->owed.index != 0 ||
	       diverged_last(n) != 0 || n->apply.is_paused ||
	       n->erasing->stage != ERASING_NOTHING || space_is_out(n) ||
	       has_lagging_member(n);
}

static void
follow_log(struct node *n)
{
	struct shrinking *s = n->shrink;
	rk_index last = core_last(n->core).index;
	bool is_start = s->last == 0;

	if (s->last != last) {
		s->last = last;
		s->last_ms = n->now_ms;
		s->is_interrupted = true;
	}
	if (s->forgotten != forgotten_bytes(n)) {
		s->forgotten = forgotten_bytes(n);
		s->is_interrupted = is_start;
	}
}

/* ---- the janitor's part ---- */

static enum rk_code
run_spares(void *job, const char *dir, struct rk_error *err)
{
	(void)job;
	if (log_remove(dir, LOG_NEXT_NAME, err))
		return err->code;
	return log_remove(dir, LOG_SPARE_NAME, err);
}

struct measure_job {
	uint64_t least_bytes;
	bool is_large;
};

/* The new segment must not be a prepared file, which has its full size. */
static enum rk_code
run_measure(void *job, const char *dir, struct rk_error *err)
{
	struct measure_job *m = job;

	m->is_large = file_disk_usage(path_join(dir, LOG_DIR_NAME).text) >=
		      m->least_bytes;
	return m->is_large ? run_spares(nullptr, dir, err) : RK_OK;
}

static void
done_spares(struct node *n, void *job, struct rk_error *err)
{
	(void)job;
	n->shrink->stage = SHRINK_NOTHING;
	/* A failed sync must never be retried. */
	if (err->code == RK_FAILED && !n->ending.is_closing)
		node_fail(n, err);
}

static void
done_measure(struct node *n, void *job, struct rk_error *err)
{
	const struct measure_job *m = job;

	done_spares(n, nullptr, err);
	if (err->code || !m->is_large || n->ending.is_closing)
		return;
	n->shrink->segment = log_map_newest(n->map);
	n->shrink->stage = SHRINK_SEGMENT;
	n->shrink->until_ms = n->now_ms + SEGMENT_MS;
	disk_new_segment(n);
}

/* ---- the stages ---- */

/* The log has the second copy of the entries that are kept. That is given up
 * only if it frees more than they take. */
static void
begin(struct node *n)
{
	uint64_t kept =
		history_bytes(machine_history(n->machine)) - forgotten_bytes(n);
	struct measure_job m = {.least_bytes = 2 * kept + n->segment_bytes / 2};
	struct shrinking *s = n->shrink;

	if (!is_due(n) || n->now_ms < s->last_ms + QUIET_MS ||
	    reclaim_is_under_way(n) || reclaim_has_job(n))
		return;
	s->upto = s->last;
	if (machine_applied(n->machine) < s->last || must_wait(n)) {
		s->is_interrupted = true;
		return;
	}
	s->offset = forgotten_bytes(n);
	s->stage = SHRINK_MEASURE;
	reclaim_shrink_reserve(n);
	node_submit(n, run_measure, done_measure, &m, sizeof m);
}

static void
await_segment(struct node *n)
{
	struct shrinking *s = n->shrink;

	if (log_map_newest(n->map) > s->segment) {
		s->upto = s->last;
		s->stage = SHRINK_SNAPSHOT;
	} else if (n->now_ms >= s->until_ms) {
		s->stage = SHRINK_NOTHING; /* The disk has no room for one. */
	}
}

static void
await_snapshot(struct node *n)
{
	struct shrinking *s = n->shrink;
	struct core_status status;

	core_status(n->core, &status);
	if (status.snapshot.last.index >= s->upto) {
		s->verified = forgotten_bytes(n);
		s->stage = SHRINK_VERIFY;
	} else if (machine_applied(n->machine) >= s->upto) {
		snapshot_wanted(n);
	}
}

/* Verify one block of the history, and after the last one compact the log. A
 * damaged block is repaired from the log, and then read again. */
static void
verify(struct node *n)
{
	struct history *h = machine_history(n->machine);
	struct shrinking *s = n->shrink;
	uint64_t to = sums_block_end(s->verified);
	struct rk_error ignored;

	if (history_check(h, s->verified, to, &ignored))
		return;
	s->verified = to;
	if (to < history_written(h))
		return;
	snapshot_compact(
		n, (struct log_end){s->upto, core_term_at(n->core, s->upto)});
	s->stage = SHRINK_LOG;
}

/* ---- the interface ---- */

bool
shrink_is_pending(const struct node *n)
{
	return n->shrink->stage != SHRINK_NOTHING ||
	       (is_due(n) && !n->shrink->is_interrupted);
}

static bool
may_give_up(enum shrink_stage stage)
{
	return stage == SHRINK_SEGMENT || stage == SHRINK_SNAPSHOT ||
	       stage == SHRINK_VERIFY;
}

void
shrink_tick(struct node *n)
{
	struct shrinking *s = n->shrink;

	follow_log(n);
	/* A new leader may have cut the log. */
	if (may_give_up(s->stage) && (s->last < s->upto || must_wait(n)))
		s->stage = SHRINK_NOTHING;
	switch (s->stage) {
	case SHRINK_NOTHING:
		begin(n);
		break;
	case SHRINK_SEGMENT:
		await_segment(n);
		break;
	case SHRINK_SNAPSHOT:
		await_snapshot(n);
		break;
	case SHRINK_VERIFY:
		verify(n);
		break;
	case SHRINK_LOG:
		if (!snapshot_has_compacted(n))
			break;
		s->stage = SHRINK_SPARES;
		node_submit(n, run_spares, done_spares, s, 0);
		break;
	case SHRINK_MEASURE:
	case SHRINK_SPARES:
		break; /* The janitor is at work. */
	}
}

uint64_t
shrink_deadline_ms(const struct node *n)
{
	const struct shrinking *s = n->shrink;
	uint64_t quiet_ms = s->last_ms + QUIET_MS;

	if (s->stage != SHRINK_NOTHING)
		return n->now_ms + POLL_MS;
	return is_due(n) && quiet_ms > n->now_ms ? quiet_ms : 0;
}
