/* snapshots.c - take snapshots, and remove the entries that they cover from the
 * log.
 *
 * The reactor fills in the header of a snapshot after some entries were
 * applied. The janitor then syncs the history and writes the header to the
 * disk. After that the core is notified, and decides which entries the log no
 * longer needs.
 *
 * The content of a snapshot depends only on the entries up to its index, not on
 * the time or the member. So a snapshot at the same index has the same bytes on
 * each member. */

#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/mem.h"
#include "disk/store/history_files.h"
#include "member/cluster/members.h"
#include "member/history/scrub.h"
#include "member/history/writeback.h"
#include "member/reply/reply.h"
#include "member/snapshots/downloads.h"
#include "member/snapshots/erase.h"
#include "member/snapshots/fetch.h"
#include "member/snapshots/installs.h"
#include "member/snapshots/reclaim.h"
#include "member/snapshots/snapshots.h"

/* A snapshot that is due waits until no entries have arrived for QUIET_MS: its
 * sync of the history would delay the syncs of the log. But it does not wait
 * when its index passes a multiple of WAIT_TIMES the usual distance, or its
 * size a multiple of WAIT_BYTES. As these are the same on all members, most
 * take the same snapshots. */
#define WAIT_TIMES 10
#define WAIT_BYTES (UINT64_C(256) << 20)
#define QUIET_MS   100

/* A new history file is started when the last one reaches this fraction of a
 * log segment, or later if the history is large. */
#define PART_FRACTION 64

struct snapshots {
	bool wanted; /* A snapshot of the applied entries is wanted. */
	/* The snapshot was requested, so it must not be deferred. */
	bool urgent;
	bool taking; /* The janitor is taking a snapshot. */
	/* The header of the pending snapshot; none if last.index is 0. */
	struct snapshot_header due;
	/* Bytes of the history in the last snapshot, which are synced. */
	uint64_t synced;
	uint64_t applied_ms; /* When entries were last applied. */
	/* Requests that wait for the next snapshot. */
	struct inbound_request **waiting;
	size_t waiting_count;
	size_t waiting_cap;
	/* The log may drop entries up to here (index 0: none), but only once it
	 * is on disk up to `compact_seq`. */
	struct log_end compact;
	uint64_t compact_seq;
	/* Obsolete files of the log, oldest first. */
	char **obsolete;
	size_t obsolete_count;
	size_t obsolete_cap;
	bool discarding; /* The janitor is removing `obsolete`. */
	struct downloads downloads;
	/* Downloads hold forgotten lines before this offset, which are freed
	 * afterwards; 0: none. */
	uint64_t unfreed;
	bool clears; /* Not even a few lines before `unfreed` may stay. */
};

void
snapshots_open(struct node *n)
{
	n->snapshots = mem_alloc(1, sizeof *n->snapshots);
}

void
snapshots_close(struct node *n)
{
	struct snapshots *s = n->snapshots;

	snapshot_header_close(&s->due);
	file_list_free(s->obsolete, s->obsolete_count);
	mem_free(s->waiting);
	mem_free(s);
}

/* ---- the files of the history ---- */

/* Before the first snapshot that does not start with entry 1: close off the
 * single history file, which would retain the forgotten entries. Later calls do
 * nothing. RK_REJECTED: the disk is full. */
static enum rk_code
split(struct node *n, struct rk_error *err)
{
	struct history *history = machine_history(n->machine);
	struct path files = history_dir_path(n->dir);

	if (history_is_split(history))
		return RK_OK;
	install_yield(n);
	/* Perhaps too many files are open: retry later. */
	if (history_files_split(n->dir, history_path(history), err))
		return err->code = RK_REJECTED;
	trace_line(
		n->trace, TRACE_WARNING,
		"entries were forgotten: the history has moved from %s to %s",
		history_path(history), files.text);
	history_split(history, files.text);
	return RK_OK;
}

void
snapshot_next_part(struct node *n)
{
	struct history *history = machine_history(n->machine);
	struct rk_error err;
	uint64_t offset;
	rk_index index;
	int fd;

	if (!history_wants_part(history, n->segment_bytes / PART_FRACTION,
				&index, &offset))
		return;
	/* If the disk is full or too many files are open, keep using the last
	 * file. */
	if (history_files_add(n->dir, index, offset, &fd, &err) == RK_OK)
		history_add_part(history, fd);
}

/* ---- the space of forgotten entries ---- */

struct freeing {
	uint64_t begin; /* Of the snapshot. */
	uint64_t held;  /* Downloads read from here on; at most `begin`. */
	enum history_hole hole;
};

uint64_t
snapshot_first_read(const struct node *n)
{
	uint64_t begin = history_beginning(machine_history(n->machine))->offset;
	uint64_t held = downloads_held(&n->snapshots->downloads);

	return held < begin ? held : begin;
}

static struct freeing
plan_freeing(const struct node *n, uint64_t begin)
{
	uint64_t held = snapshot_first_read(n);

	/* With an age, no forgotten line may stay in the files. */
	return (struct freeing){
		.begin = begin,
		.held = held < begin ? held : begin,
		.hole = keep_rules_have_age(&n->settings.keep_rules)
				? HOLE_ALWAYS
				: HOLE_IF_WORTH_IT};
}

static enum rk_code
run_free(void *job, const char *dir, struct rk_error *err)
{
	const struct freeing *f = job;

	if (f->held < f->begin &&
	    snapshot_free_trimmed(dir, f->begin, HOLE_NEVER, err))
		return err->code;
	return f->held > 0 ? snapshot_free_trimmed(dir, f->held, f->hole, err)
			   : RK_OK;
}

static void
done_free(struct node *n, void *job, struct rk_error *err)
{
	(void)job;
	if (err->code) /* The next snapshot retries. */
		trace_line(n->trace, TRACE_WARNING, "%s", err->text);
}

/* Free the lines that downloads have held, once these are past them. */
static void
free_after_downloads(struct node *n)
{
	struct snapshots *s = n->snapshots;
	struct freeing f;

	if (s->unfreed == 0 || snapshot_first_read(n) < s->unfreed)
		return;
	f = plan_freeing(n, s->unfreed);
	if (s->clears)
		f.hole = HOLE_ALWAYS;
	s->unfreed = 0;
	s->clears = false;
	node_submit(n, run_free, done_free, &f, sizeof f);
}

void
snapshot_clear_forgotten(struct node *n)
{
	struct snapshots *s = n->snapshots;

	s->unfreed = history_beginning(machine_history(n->machine))->offset;
	s->clears = s->unfreed != 0;
	free_after_downloads(n);
}

/* ---- taking a snapshot ---- */

struct take_job {
	struct snapshot_header header;
	struct history_files parts; /* The files that are not synced yet. */
	bool is_split;              /* They are in DIR/history. */
	const bool *is_lost; /* Some of the history could not be written. */
	uint64_t synced_before;
	struct sums sums;
	bool keeps_all; /* A repair may need the older snapshots. */
	rk_index least; /* Older snapshots contain erased data. */
	struct freeing freeing;
	struct inbound_request **requests;
	size_t request_count;
	bool synced;
	struct rk_error flush_err; /* The history was not written; or RK_OK. */
	struct rk_error prune_err; /* Older files remain; or RK_OK. */
};

static enum rk_code
run_take(void *job, const char *dir, struct rk_error *err)
{
	struct take_job *t = job;
	struct rk_error ignored;

	*err = t->flush_err;
	if (err->code)
		return err->code;
	if (writeback_finish(t->is_lost, &t->parts, t->synced_before, err))
		return err->code;
	t->synced = true;
	/* A snapshot lets the log drop its entries. So none is taken of lines
	 * that the next start would not find. */
	if (history_files_are_displaced(dir, &t->parts, t->is_split))
		return error_set(err, RK_FAILED,
				 "take a snapshot: history files were deleted "
				 "or replaced; see raft-status");
	/* Save the checksums first: they are valid for the previous snapshot,
	 * too. Without them the next startup reads the history. */
	(void)!snapshot_sums_save(dir, &t->sums, &ignored);
	if (snapshot_take(dir, nullptr, &t->header, err))
		return err->code;
	if (!t->keeps_all)
		t->prune_err.code =
			snapshot_prune(dir, SNAPSHOTS_KEPT, t->least,
				       t->freeing.held, &t->prune_err);
	if (!t->keeps_all && !t->prune_err.code &&
	    (t->freeing.held < t->freeing.begin ||
	     t->freeing.hole == HOLE_ALWAYS))
		t->prune_err.code = run_free(&t->freeing, dir, &t->prune_err);
	snapshot_copy_header(dir, &t->header);
	return RK_OK;
}

static void
answer(struct node *n, struct inbound_request *r,
       const struct snapshot_header *h, const struct rk_error *err)
{
	struct bytes body = {};

	if (err->code) {
		reply_problem(n, r,
			      err->code == RK_REJECTED ? PROBLEM_DISK_FULL
						       : PROBLEM_INTERNAL,
			      nullptr, "%s", err->text);
		return;
	}
	fetch_encode(&body, h);
	bytes_append_char(&body, '\n');
	reply_send(n, r, 200, "application/json", &body);
}

static void
note_taken(struct node *n, const struct take_job *t)
{
	struct event ev = {.type = EVENT_SNAPSHOT_TAKEN,
			   .as.snapshot_taken = t->header.meta};

	reclaim_note_first(n, t->header.begin.index);
	if (!t->keeps_all && !t->prune_err.code &&
	    t->freeing.held < t->freeing.begin)
		n->snapshots->unfreed = t->freeing.begin;
	trace_line(n->trace, TRACE_INFO,
		   "took a snapshot at %" PRIu64 ", %" PRIu64 " bytes",
		   t->header.meta.last.index, t->header.bytes);
	if (t->prune_err.code)
		trace_line(n->trace, TRACE_WARNING, "%s", t->prune_err.text);
	/* The core ignores it if a newer snapshot was installed meanwhile. */
	node_step(n, &ev, nullptr);
}

static void
done_take(struct node *n, void *job, struct rk_error *err)
{
	struct take_job *t = job;
	size_t i;

	n->snapshots->taking = false;
	if (!n->ending.is_closing) {
		/* A sync failed. The kernel may have dropped the data, and a
		 * later sync would report success: this member must exit. */
		if (!t->synced && err->code != RK_REJECTED)
			node_fail(n, err);
		else if (!err->code)
			note_taken(n, t);
		else if (!n->is_reserve_spent) /* Else it is retried often. */
			trace_line(n->trace, TRACE_ERROR, "%s", err->text);
		reclaim_taken(n, &t->header, err->code ? err : &t->prune_err);
		for (i = 0; i < t->request_count; i++)
			answer(n, t->requests[i], &t->header, err);
	}
	snapshot_header_close(&t->header);
	sums_close(&t->sums);
	parts_close(&t->parts);
	mem_free(t->requests);
}

static void
describe(struct node *n, struct snapshot_header *h)
{
	struct history *history = machine_history(n->machine);
	const struct addresses *a;

	core_snapshot_meta(n->core, &h->meta);
	a = members_at(n, h->meta.configuration.index);
	memcpy(h->cluster, n->identity.cluster, sizeof h->cluster);
	memcpy(h->machine, "log", sizeof "log");
	h->begin = *history_beginning(history);
	h->bytes = history_bytes(history) - h->begin.offset;
	h->crc32c =
		crc32c_join(h->begin.crc32c, history_crc32c(history), h->bytes);
	h->time_ms = machine_time_ms(n->machine);
	members_encode(&h->addresses, &h->meta.configuration.configuration, a);
	sessions_encode(machine_sessions(n->machine), &h->sessions);
	erase_encode(n, &h->erased);
}

/* Nothing was applied since the newest snapshot: answer all waiting requests
 * with that snapshot. */
static void
answer_at_once(struct node *n)
{
	struct snapshots *s = n->snapshots;

	s->wanted = s->urgent = false;
	snapshot_header_close(&s->due);
	while (s->waiting_count != 0) {
		struct inbound_request *r = s->waiting[--s->waiting_count];

		if (machine_applied(n->machine) != 0)
			fetch_list(n, r, false);
		else
			reply_problem(n, r, PROBLEM_CONFLICT, nullptr,
				      "nothing has been applied yet");
	}
}

/* Refuse the requests that wait for a snapshot: the repair of the history may
 * take a minute if another member hangs. */
static void
refuse_for_damage(struct node *n)
{
	struct snapshots *s = n->snapshots;

	while (s->waiting_count != 0)
		reply_problem(n, s->waiting[--s->waiting_count],
			      PROBLEM_NO_LEADER,
			      "try again, or ask another member",
			      "this member is repairing its damaged history");
}

/* Fill in the header for the entries that are applied now, if that is possible
 * at this moment. */
static void
describe_wanted(struct node *n)
{
	struct snapshots *s = n->snapshots;
	struct core_status status;

	core_status(n->core, &status);
	if (machine_is_pending(n->machine) || erase_is_due(n) ||
	    machine_applied(n->machine) != status.applied)
		return;
	/* The same snapshot is retaken only if its files are lost, or older
	 * files could not be removed. A snapshot with a later beginning must
	 * wait for the next entry. */
	if (status.applied == status.snapshot.last.index &&
	    !lost_files_include_snapshot(n) && !reclaim_repeats_snapshot(n)) {
		answer_at_once(n);
		s->wanted = s->urgent = reclaim_needs_snapshot(n);
		return;
	}
	/* Damage delays forgetting. A snapshot taken now would include the
	 * damage, and would be the newest one until the next entry. */
	if (members_kept(n).index >
	    history_first(machine_history(n->machine))) {
		refuse_for_damage(n);
		return;
	}
	s->wanted = false;
	snapshot_header_close(&s->due); /* The new one replaces it. */
	describe(n, &s->due);
}

static bool
may_wait(const struct node *n)
{
	const struct snapshots *s = n->snapshots;
	uint64_t interval =
		n->settings.core.snapshot_logs_since_last * WAIT_TIMES;
	struct core_status status;

	if (s->urgent || interval == 0 || n->now_ms >= s->applied_ms + QUIET_MS)
		return false;
	core_status(n->core, &status);
	return s->due.meta.last.index / interval ==
		       status.snapshot.last.index / interval &&
	       snapshot_end(&s->due) / WAIT_BYTES == s->synced / WAIT_BYTES;
}

static void
take(struct node *n)
{
	struct history *history = machine_history(n->machine);
	struct snapshots *s = n->snapshots;
	struct take_job t = {.header = s->due,
			     .is_lost = &n->writeback.is_lost,
			     .synced_before = s->synced};

	if (!history_copy_parts(history, s->synced, UINT64_MAX, &t.parts))
		return; /* Too many files are open: retry later. */
	reclaim_make_room(n);
	t.flush_err.code = history_flush(history, &t.flush_err);
	if (!t.flush_err.code && t.header.begin.index > 1)
		t.flush_err.code = split(n, &t.flush_err);
	t.is_split = history_is_split(history);
	history_sums(history, snapshot_end(&s->due),
		     snapshot_end_crc32c(&s->due), &t.sums);
	t.keeps_all = history_is_unread(history) || scrub_lacks_space(n);
	erase_is_unfinished(n, &t.least);
	t.freeing = plan_freeing(n, t.header.begin.offset);
	/* If another snapshot is wanted, the requests wait for that one. */
	if (!s->wanted) {
		t.requests = s->waiting;
		t.request_count = s->waiting_count;
		s->waiting = nullptr;
		s->waiting_count = s->waiting_cap = 0;
		s->urgent = false;
	}
	/* The job either syncs these bytes or stops the member. */
	if (!t.flush_err.code)
		s->synced = snapshot_end(&s->due);
	s->due = (struct snapshot_header){};
	s->taking = true;
	install_forget(n);
	node_submit(n, run_take, done_take, &t, sizeof t);
}

void
snapshot_due(struct node *n)
{
	n->snapshots->wanted = true;
}

void
snapshot_wanted(struct node *n)
{
	n->snapshots->wanted = n->snapshots->urgent = true;
	node_wake(n);
}

void
snapshot_applied(struct node *n)
{
	n->snapshots->applied_ms = n->now_ms;
	if (n->snapshots->wanted)
		describe_wanted(n);
}

void
snapshot_replaced(struct node *n)
{
	struct snapshots *s = n->snapshots;

	/* The header was for the old history. */
	snapshot_header_close(&s->due);
	s->synced = 0;
	s->wanted = s->urgent = s->waiting_count > 0;
	reclaim_replaced(n);
}

void
snapshot_renew(struct node *n)
{
	snapshot_header_close(&n->snapshots->due);
	/* Synced bytes have changed, perhaps in an older file. */
	n->snapshots->synced = 0;
	snapshot_wanted(n);
}

/* ---- compaction ---- */

struct discard_job {
	char **files; /* Oldest first. */
	size_t count;
	size_t removed; /* How many of `files` are removed. */
	bool removes;   /* Files must not be recycled. */
};

/* Remove the files in order, each only after the previous one is durably gone:
 * a gap between two files makes the log corrupt. */
static enum rk_code
run_discard(void *job, const char *dir, struct rk_error *err)
{
	struct discard_job *d = job;

	for (; d->removed < d->count; d->removed++) {
		if ((d->removes ? log_remove(dir, d->files[d->removed], err)
				: log_discard(dir, d->files[d->removed],
					      err)) != 0)
			return err->code;
	}
	return RK_OK;
}

static void discard(struct node *n);

static void
done_discard(struct node *n, void *job, struct rk_error *err)
{
	struct discard_job *d = job;
	struct snapshots *s = n->snapshots;
	size_t i;

	s->discarding = false;
	for (i = 0; i < d->removed; i++)
		mem_free(s->obsolete[i]);
	n->disk.obsolete_bytes -=
		n->disk.obsolete_bytes / s->obsolete_count * d->removed;
	s->obsolete_count -= d->removed;
	if (s->obsolete_count == 0 || err->code)
		n->disk.obsolete_bytes = 0; /* Nothing to wait for. */
	memmove(s->obsolete, s->obsolete + d->removed,
		s->obsolete_count * sizeof *s->obsolete);
	/* After a failed sync it is not known whether the name is gone, and a
	 * sync must never be retried, so this member exits. After other errors,
	 * such as a full disk, the next compaction retries. */
	if (err->code == RK_FAILED && !n->ending.is_closing)
		node_fail(n, err);
	else if (err->code)
		trace_line(n->trace, TRACE_WARNING, "%s", err->text);
	else if (!n->ending.is_closing)
		discard(n);
	mem_free(d->files);
}

/* Start only one job at a time, so that no file is removed after the removal of
 * an earlier one failed. */
static void
discard(struct node *n)
{
	struct snapshots *s = n->snapshots;
	struct discard_job d = {.count = s->obsolete_count};
	rk_index ignored;

	if (s->discarding || s->obsolete_count == 0)
		return;
	s->discarding = true;
	d.removes = erase_is_unfinished(n, &ignored) || space_is_out(n) ||
		    n->witness.has_long_file;
	d.files = mem_dup(s->obsolete, d.count * sizeof *d.files);
	node_submit(n, run_discard, done_discard, &d, sizeof d);
}

void
snapshot_compact(struct node *n, struct log_end to)
{
	struct snapshots *s = n->snapshots;

	if (to.index <= s->compact.index)
		return;
	s->compact = to;
	s->compact_seq = n->disk.seq;
}

bool
snapshot_has_compacted(const struct node *n)
{
	const struct snapshots *s = n->snapshots;

	return s->compact.index == 0 && s->obsolete_count == 0 &&
	       !s->discarding;
}

static void
compact(struct node *n)
{
	struct snapshots *s = n->snapshots;
	struct event ev = {.type = EVENT_COMPACTED, .as.compacted = s->compact};
	char **files;
	size_t count;

	s->compact = (struct log_end){};
	if (node_step(n, &ev, nullptr))
		return; /* The log was replaced by a snapshot meanwhile. */
	log_map_compact(n->map, ev.as.compacted.index, &files, &count);
	trace_line(n->trace, TRACE_DEBUG,
		   "compacted the log up to %" PRIu64 ": %zu files to remove",
		   ev.as.compacted.index, count);
	s->obsolete = mem_grow(s->obsolete, &s->obsolete_cap,
			       s->obsolete_count + count, sizeof *s->obsolete);
	if (count != 0)
		memcpy(s->obsolete + s->obsolete_count, files,
		       count * sizeof *files);
	s->obsolete_count += count;
	n->disk.obsolete_bytes += count * n->segment_bytes;
	mem_free(files); /* Now `obsolete` owns the names. */
	discard(n);
}

/* ---- requests and ticks ---- */

void
snapshot_handle(struct node *n, struct inbound_request *r)
{
	const char *id = reply_request_parameter(r);

	if (id != nullptr)
		fetch_one(n, &n->snapshots->downloads, r, id);
	else
		fetch_list(n, r, true);
}

void
snapshot_take_for(struct node *n, struct inbound_request *r)
{
	struct snapshots *s = n->snapshots;

	s->waiting = mem_grow(s->waiting, &s->waiting_cap, s->waiting_count + 1,
			      sizeof(void *));
	s->waiting[s->waiting_count++] = r;
	snapshot_wanted(n);
}

/* While the history is unverified, a snapshot removes no older one. So a
 * snapshot that is meant to remove forgotten or erased data must wait. */
static bool
awaits_reading(struct node *n)
{
	rk_index ignored;

	if (!history_is_unread(machine_history(n->machine)) ||
	    !(reclaim_needs_snapshot(n) || erase_is_unfinished(n, &ignored)))
		return false;
	return !scrub_release_log(n); /* This also speeds up the scrub. */
}

void
snapshot_compact_tick(struct node *n)
{
	struct snapshots *s = n->snapshots;

	if (!n->ending.fatal.code && s->compact.index != 0 &&
	    n->disk.durable >= s->compact_seq && scrub_release_log(n))
		compact(n);
}

void
snapshot_tick(struct node *n)
{
	struct snapshots *s = n->snapshots;

	snapshot_compact_tick(n);
	downloads_tick(&s->downloads);
	if (n->ending.fatal.code || s->taking || n->apply.is_paused)
		return;
	free_after_downloads(n);
	if (s->wanted)
		describe_wanted(n);
	if (s->due.meta.last.index != 0 && !may_wait(n) && !awaits_reading(n))
		take(n);
}
