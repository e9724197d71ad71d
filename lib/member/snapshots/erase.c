/* erase.c - erase the data of individual entries, in all files of this member.
 *
 *   NOTHING --data were overwritten--> FILES    remove the log's spare files
 *   FILES   --removed---------------> SEGMENT   start a new segment
 *   SEGMENT --done------------------> SNAPSHOT  snapshot all older entries
 *   SNAPSHOT --taken----------------> LOG       remove the older segments
 *   LOG     --removed---------------> NOTE      remove forgotten lines
 *   NOTE    --removed---------------> NOTHING   older snapshots, DIR/erasing */

#include "member/snapshots/erase.h"

#include "base/error.h"
#include "base/mem.h"
#include "disk/store/erasing.h"
#include "disk/store/log_begun.h"
#include "entry/line.h"
#include "member/history/scrub.h"
#include "member/snapshots/erase_parts.h"
#include "member/snapshots/snapshots.h"
#include "member/snapshots/transfers.h"
#include "member/storage/disk.h"
#include "member/storage/overwritten.h"

/* The interval for retries and polling. */
#define RETRY_MS 100

/* A larger erasure takes several steps. The first one notes all of it on disk;
 * otherwise each is like a small erasure, and leads to ERASING_FILES. */
#define STEP_ENTRIES 256
#define STEP_BYTES   (2U << 20)

/* ---- the list of erased entries ---- */

/* Schedule the erasure, unless it is already done or scheduled. */
static void
schedule(struct node *n, const struct erased *one)
{
	struct erasing *e = n->erasing;

	if (erased_find(&n->erasures.done, one->index) != nullptr ||
	    erased_find(&e->todo, one->index) != nullptr)
		return;
	erased_add(&e->todo, one);
	e->is_noted = false;
}

void
erase_encode(const struct node *n, struct bytes *out)
{
	const struct erased_list *done = &n->erasures.done;
	rk_index first = history_first(machine_history(n->machine));
	struct erased_list list = {};
	size_t i;

	for (i = 0; i < done->count; i++) {
		if (done->items[i].index >= first)
			erased_add(&list, &done->items[i]);
	}
	/* An empty list means that data were erased in entries that have since
	 * been forgotten. */
	if (n->erasing->is_used)
		erased_encode(&list, out);
	erased_close(&list);
}

static void
set_stage(struct node *n, enum erasing_stage stage)
{
	n->erasing->stage = stage;
	n->erasures.awaits_segment =
		stage == ERASING_FILES || stage == ERASING_SEGMENT;
}

/* ---- erasing ---- */

/* A member takes the leader's snapshot only after it has erased what that
 * lacks. If its disk is too full for that, the leader must not count on it. */
static enum rk_code
report_space(struct node *n, enum rk_code rc, const struct rk_error *err)
{
	space_note(n, &n->erasures.is_unnoted,
		   rc == RK_REJECTED &&
			   n->erasing->learnt > machine_applied(n->machine),
		   rc ? err->text : nullptr);
	return rc;
}

static bool
has_other_data_member(const struct node *n)
{
	for (size_t i = 0; i < n->addresses.count; i++) {
		const struct member_address *a = &n->addresses.members[i];

		if (a->id != n->self.id && !a->witness)
			return true;
	}
	return false;
}

/* Whether the repair of the line has failed, and another member may have a
 * snapshot to replace it. */
static bool
is_beyond_repair(const struct node *n, const struct erased *e)
{
	size_t count;
	const struct lost *lost = scrub_lost(n, &count);

	for (size_t i = 0; i < count; i++) {
		if (lost[i].from < erased_end(e) && e->offset < lost[i].to)
			return !scrub_lacks_space(n) &&
			       has_other_data_member(n);
	}
	return false;
}

/* Find out how erasing `e` changes the checksums. Only the intact line shows
 * that, so wait for the repair of a damaged one: RK_REJECTED. RK_CORRUPT if
 * that has failed. */
static enum rk_code
measure_one(struct node *n, struct erased *e, struct rk_error *err)
{
	const struct erased *noted = erased_find(&n->erasing->noted, e->index);
	enum rk_code rc;

	/* Its line may be overwritten already, perhaps in part. */
	if (noted != nullptr) {
		*e = *noted;
		return RK_OK;
	}
	rc = history_measure(machine_history(n->machine), e, err);
	if (rc != RK_CORRUPT)
		return rc ? report_space(n, rc, err) : RK_OK;
	if (erased_end(e) <= history_written(machine_history(n->machine)) &&
	    !is_beyond_repair(n, e))
		return RK_REJECTED;
	if (snapshot_sums_remove(n->dir, err))
		return err->code;
	return error_set(err, RK_CORRUPT,
			 "entry %" PRIu64 " is damaged, and cannot be erased",
			 e->index);
}

/* Measure the entries of `todo` that are not forgotten, for a portion of the
 * budget. */
static enum rk_code
measure(struct node *n, bool *is_done, struct rk_error *err)
{
	const rk_index first = history_first(machine_history(n->machine));
	const struct portion portion = budget_portion(&n->budget);
	const struct erased_list *todo = &n->erasing->todo;
	enum rk_code rc = RK_OK;
	bool is_over = false;

	*is_done = false;
	for (struct erased *e = todo->items;
	     e < todo->items + todo->count && !rc; e++) {
		if (e->has_crc32c || e->index < first)
			continue;
		if (is_over)
			return RK_OK;
		rc = measure_one(n, e, err);
		is_over = budget_portion_is_over(portion);
	}
	*is_done = !rc;
	return rc;
}

/* How many entries at the start of `todo` the next step erases. */
static size_t
count_step(const struct erased_list *todo)
{
	uint64_t bytes = todo->items[0].len;
	size_t count = 1;

	while (count < todo->count && count < STEP_ENTRIES &&
	       (bytes += todo->items[count].len) <= STEP_BYTES)
		count++;
	return count;
}

/* Record the whole erasure on disk, then overwrite the data of its next `count`
 * entries. RK_REJECTED: the disk is full. */
static enum rk_code
overwrite(struct node *n, size_t count, struct rk_error *err)
{
	struct history *h = machine_history(n->machine);
	struct erasing *e = n->erasing;
	size_t i;

	for (i = 0; i < e->todo.count; i++) {
		if (e->todo.items[i].has_crc32c &&
		    erased_find(&e->noted, e->todo.items[i].index) == nullptr)
			erased_add(&e->noted, &e->todo.items[i]);
	}
	/* Only once, as the disk may be full by the next step. */
	if (!e->is_noted && erasing_write(n->dir, &e->noted, err))
		return err->code;
	e->is_noted = true;
	if (snapshot_sums_remove(n->dir, err))
		return err->code;
	scrub_restart(n);
	for (i = 0; i < count; i++) {
		if (history_erase(h, &e->todo.items[i], err))
			return err->code;
	}
	return RK_OK;
}

/* The janitor may be removing DIR/erasing for the previous erasure, or writing
 * lines that contain the data. */
static bool
must_wait(const struct node *n)
{
	return (n->erasing->is_busy && n->erasing->stage == ERASING_NOTE) ||
	       scrub_is_writing(n);
}

/* Handle `rc`, the result of recording the erasure and overwriting the data.
 * After success, the log's files are next. */
static bool
handle_result(struct node *n, enum rk_code rc, struct rk_error *err)
{
	struct erasing *e = n->erasing;

	/* Without the record a witness cannot take the leader's snapshot, nor
	 * the entries after it. The leader must not count on it. */
	if (n->settings.witness != 0)
		space_note(n, &n->erasures.is_unnoted, rc == RK_REJECTED,
			   rc ? err->text : nullptr);
	if (rc == RK_REJECTED) {
		e->retry_ms = n->now_ms + RETRY_MS;
	} else if (rc == RK_CORRUPT) {
		/* The other members have erased the data that could repair the
		 * line. The next startup has no checksums, and discards the
		 * corrupt part. */
		node_retire(n, err);
	} else if (rc) {
		node_fail(n, err);
	} else {
		n->erasures.is_in_log = false;
		e->seq = n->disk.seq;
		set_stage(n, ERASING_FILES);
		e->retry_ms = 0;
	}
	return !rc;
}

/* There is nothing to overwrite, but the log's files must be removed. */
static void
purge_log(struct node *n)
{
	struct rk_error err;

	if (!must_wait(n))
		handle_result(n,
			      erasing_write(n->dir, &n->erasing->noted, &err),
			      &err);
}

/* If a line spans several blocks, the checksums can be updated only if it is
 * intact. So wait for its repair, unless that has failed. */
static bool
awaits_repair(struct node *n, size_t count)
{
	const struct erased_list *todo = &n->erasing->todo;
	const struct erased *e;
	struct rk_error ignored;

	for (e = todo->items; e < todo->items + count; e++) {
		if (sums_block_end(e->offset) < erased_end(e) &&
		    history_check(machine_history(n->machine), e->offset,
				  erased_end(e), &ignored))
			return scrub_trouble(n) == nullptr;
	}
	return false;
}

static void
erase_pending(struct node *n)
{
	struct erasing *e = n->erasing;
	struct rk_error err;
	size_t count, i;
	bool is_measured;
	enum rk_code rc;

	if (n->settings.witness != 0) { /* It has only the log. */
		e->todo.count = 0;
		erase_segments(n);
		return;
	}
	if (must_wait(n))
		return;
	rc = measure(n, &is_measured, &err);
	if (!rc && !is_measured) {
		e->is_under_way = true;
		e->retry_ms = 0;
		node_wake(n);
		return;
	}
	count = count_step(&e->todo);
	if (!rc)
		rc = awaits_repair(n, count)
			     ? RK_REJECTED
			     : report_space(n, overwrite(n, count, &err), &err);
	if (!handle_result(n, rc, &err)) {
		/* That may take long, and reads must go on. */
		e->is_under_way = false;
		return;
	}
	for (i = 0; i < count; i++)
		erased_add(&n->erasures.done, &e->todo.items[i]);
	erased_drop_first(&e->todo, count);
	e->stepped += count;
	e->is_under_way = e->todo.count != 0;
	if (!e->is_under_way) {
		trace_line(n->trace, TRACE_INFO,
			   "erased the data of %zu entries", e->stepped);
		e->stepped = 0;
	}
	node_wake(n);
	e->is_used = true;
	snapshot_renew(n);
	transfers_restart(n);
}

/* Schedule the erasures that a configuration entry lists, if any. */
static enum rk_code
schedule_listed(struct node *n, const struct line *line, struct rk_error *err)
{
	struct erased_list list = {};
	struct bytes data = {};
	json_t *root = nullptr;
	enum rk_code rc;
	size_t i;

	line_decode_data(line, &data);
	rc = json_read((struct slice){data.data, data.len}, LIMIT_JSON_BYTES,
		       &root, err);
	if (!rc && json_object_get(root, ERASED_KEY) != nullptr)
		rc = erased_decode(json_object_get(root, ERASED_KEY), &list,
				   err);
	for (i = 0; i < list.count && !rc; i++) {
		list.items[i].since = line->index;
		schedule(n, &list.items[i]);
	}
	erased_close(&list);
	json_decref(root);
	bytes_close(&data);
	return rc;
}

void
erase_applied(struct node *n, struct slice lines, rk_index from, rk_index end)
{
	struct line line = {};
	enum rk_code rc = RK_OK;
	struct rk_error err;
	size_t at;

	/* Usually none of the entries is a configuration. */
	if (n->addresses.version < VERSION_FORGETS ||
	    core_configuration(n->core)->index < from)
		return;
	for (at = 0; at < lines.len && !rc; at += line.len) {
		if (!line_step(lines.data + at, lines.len - at, &line) ||
		    line.index >= end)
			break;
		if (line.type == RK_ENTRY_CONFIGURATION &&
		    line_scan(lines.data + at, lines.len - at, false, &line))
			rc = schedule_listed(n, &line, &err);
	}
	if (rc)
		node_fail(n, &err);
	else if (n->erasing->todo.count != 0)
		erase_pending(n);
}

/* Whether the log's files may contain data that were erased while this member
 * was offline: in entries that it has not applied, that it truncated from its
 * log, or that have since been forgotten. */
static bool
may_be_in_log(const struct node *n, const struct snapshot_header *h,
	      const struct erased_list *list)
{
	bool found =
		h->begin.index > history_first(machine_history(n->machine));
	size_t i;

	/* Entries that a rule has let expire must go from the files, too. */
	if (found && keep_rules_have_age(&n->settings.keep_rules))
		return true;
	for (i = 0; i < list->count && !found; i++)
		found = erased_find(&n->erasures.done, list->items[i].index) ==
			nullptr;
	return found && h->erased.len > 0;
}

bool
erase_from_snapshot(struct node *n, const struct snapshot_header *h)
{
	rk_index applied = machine_applied(n->machine);
	struct erased_list list = {};
	struct erasing *e = n->erasing;
	struct rk_error ignored; /* The header is checked again later. */
	bool is_due;
	size_t i;

	if (snapshot_header_erased(h, &list, &ignored))
		list.count = 0;
	if (h->meta.last.index != e->learnt)
		n->erasures.is_in_log |= may_be_in_log(n, h, &list);
	e->learnt = h->meta.last.index;
	for (i = 0; i < list.count; i++) {
		if (list.items[i].index <= applied)
			schedule(n, &list.items[i]);
	}
	erased_close(&list);
	is_due = e->todo.count != 0;
	if (is_due)
		erase_pending(n);
	/* Do this also if the erasure waits for a repair. The snapshot may be
	 * stored meanwhile, and then only the note tells a start that older
	 * files have the data. */
	if (n->erasures.is_in_log)
		purge_log(n);
	return is_due;
}

void
erase_install(struct node *n, const struct snapshot_header *h)
{
	struct erased_list list = {};
	struct rk_error err;

	if (snapshot_header_erased(h, &list, &err)) {
		node_fail(n, &err);
		return;
	}
	erased_close(&n->erasures.done);
	n->erasures.done = list;
	n->erasing->todo.count = n->erasing->stepped = 0;
	if (n->settings.witness == 0)
		space_note(n, &n->erasures.is_unnoted, false, nullptr);
	n->erasing->is_under_way = false;
	n->erasing->is_used = h->erased.len > 0;
}

enum rk_code
erase_resume(struct node *n, const struct snapshot_header *h,
	     struct rk_error *err)
{
	struct erasing *e = n->erasing;
	struct rk_error ignored;
	bool is_unfinished;

	/* An identity that was restored from its copy has its first format. */
	(void)!erasing_admit(n->dir, h, &ignored);
	if (snapshot_header_erased(h, &n->erasures.done, err) ||
	    erasing_find(n->dir, &e->noted, &is_unfinished, err))
		return err->code;
	e->is_used = h->erased.len > 0;
	if (is_unfinished)
		set_stage(n, ERASING_FILES);
	return RK_OK;
}

void
erase_open(struct node *n)
{
	n->erasing = mem_alloc(1, sizeof *n->erasing);
}

void
erase_close(struct node *n)
{
	erased_close(&n->erasures.done);
	erased_close(&n->erasing->todo);
	erased_close(&n->erasing->noted);
	mem_free(n->erasing);
}

void
erase_segments(struct node *n)
{
	n->erasures.is_in_log = true;
	node_wake(n);
}

bool
erase_has_entry(const struct node *n, rk_index index)
{
	return erased_find(&n->erasures.done, index) != nullptr ||
	       erased_find(&n->erasing->todo, index) != nullptr;
}

bool
erase_is_due(const struct node *n)
{
	return n->erasing->todo.count > 0;
}

bool
erase_is_under_way(const struct node *n)
{
	return n->erasing->is_under_way;
}

bool
erase_is_unfinished(const struct node *n, rk_index *since)
{
	const struct erased_list *noted = &n->erasing->noted;
	size_t i;

	*since = 0;
	for (i = 0; i < noted->count; i++) {
		if (*since < noted->items[i].since)
			*since = noted->items[i].since;
	}
	return n->erasing->stage != ERASING_NOTHING;
}

/* ---- the other files ---- */

struct remove_job {
	enum erasing_stage stage;
	rk_index base; /* The log continues no snapshot before it; or 0. */
};

/* A checksum of the history from before the erasure, together with the history
 * after it, would reveal short data. The newest snapshot covers all of those,
 * so they are not needed. */
static enum rk_code
drop_checkpoints(const char *dir, struct rk_error *err)
{
	struct snapshot_header *headers;
	enum rk_code rc = RK_OK;
	size_t count;

	if (snapshot_list(dir, &headers, &count, err))
		return err->code;
	if (count != 0)
		rc = log_begun_drop_checkpoints(dir, snapshot_end(headers),
						err);
	snapshot_list_free(headers, count);
	return rc;
}

/* An older snapshot may have a history of its own, in which nothing was
 * overwritten. DIR/erasing goes last, so that a start resumes this. */
static enum rk_code
run_remove(void *job, const char *dir, struct rk_error *err)
{
	const struct remove_job *r = job;

	if (r->stage == ERASING_FILES)
		return log_remove_old(dir, err);
	if (r->base != 0 &&
	    (snapshot_remove_older(dir, (struct log_end){.index = r->base},
				   err) ||
	     drop_checkpoints(dir, err)))
		return err->code;
	return erasing_remove(dir, err);
}

/* Entries that a leader has replaced are in a file that only the operator
 * removes. A client may have sent the same data again. */
static void
report_done(struct node *n)
{
	overwritten_open(n);
	if (n->overwritten.name[0] == '\0')
		trace_line(n->trace, TRACE_INFO,
			   "no file has the erased data any more");
	else
		trace_line(n->trace, TRACE_WARNING,
			   "the erased data may still be in %s/overwritten-*: "
			   "check and remove these files",
			   n->dir);
}

static void
done_remove(struct node *n, void *job, struct rk_error *err)
{
	const struct remove_job *r = job;
	struct erasing *e = n->erasing;

	e->is_busy = false;
	if (n->ending.is_closing) {
		; /* The next startup resumes. */
	} else if (err->code == RK_REJECTED) {
		; /* The disk is full: the next tick tries again. */
	} else if (err->code) {
		node_fail(n, err);
	} else if (e->stage != r->stage) {
		; /* More was erased meanwhile. */
	} else if (r->stage == ERASING_FILES) {
		e->segment = 0;
		set_stage(n, ERASING_SEGMENT);
	} else {
		e->noted.count = 0;
		set_stage(n, ERASING_NOTHING);
		report_done(n);
	}
}

static void
submit_remove(struct node *n)
{
	struct erasing *e = n->erasing;
	const struct remove_job r = {e->stage, e->is_used ? e->upto : 0};

	e->is_busy = true;
	node_submit(n, run_remove, done_remove, &r, sizeof r);
}

/* All existing segments must be removed, even the newest: it may be a recycled
 * file with old bytes after its end. */
static void
leave_segment(struct node *n)
{
	struct erasing *e = n->erasing;

	/* Writes still queued for a slow disk would end up in the new
	 * segment. */
	if (n->disk.durable < e->seq)
		return;
	if (e->segment == 0)
		e->segment = log_map_newest(n->map);
	if (log_map_newest(n->map) > e->segment) {
		/* This member needs a snapshot that is not older than the
		 * erasure: the header of an older one has a different
		 * checksum. */
		erase_is_unfinished(n, &e->upto);
		if (e->upto < core_last(n->core).index)
			e->upto = core_last(n->core).index;
		set_stage(n, ERASING_SNAPSHOT);
	} else {
		disk_new_segment(n);
	}
}

static void
drop_log(struct node *n)
{
	struct erasing *e = n->erasing;
	struct log_end to = {.index = e->upto};
	struct core_status status;

	core_status(n->core, &status);
	if (status.snapshot.last.index < e->upto) {
		if (machine_applied(n->machine) >= e->upto)
			snapshot_wanted(n);
		return;
	}
	/* Do this even if the log starts later: a snapshot from the leader may
	 * have emptied it while its newest segment was still an old one. */
	to.term = core_term_at(n->core, to.index);
	snapshot_compact(n, to);
	set_stage(n, ERASING_LOG);
}

/* A forgotten line may be the original of an erased copy. False: a download
 * still holds such lines, so the erasure is not over. */
static bool
clear_forgotten(struct node *n)
{
	if (!n->erasing->is_used || n->settings.witness != 0)
		return true;
	if (snapshot_first_read(n) <
	    history_beginning(machine_history(n->machine))->offset)
		return false;
	snapshot_clear_forgotten(n);
	return true;
}

void
erase_tick(struct node *n)
{
	struct erasing *e = n->erasing;

	if (n->now_ms < e->retry_ms || e->is_busy || n->apply.is_paused ||
	    n->ending.fatal.code)
		return;
	if (e->todo.count != 0) {
		erase_pending(n);
		return;
	}
	if (n->erasures.is_in_log) {
		purge_log(n);
		return;
	}
	e->retry_ms = n->now_ms + RETRY_MS;
	switch (e->stage) {
	case ERASING_NOTHING:
		e->retry_ms = 0;
		break;
	case ERASING_FILES:
	case ERASING_NOTE:
		submit_remove(n);
		break;
	case ERASING_SEGMENT:
		leave_segment(n);
		break;
	case ERASING_SNAPSHOT:
		drop_log(n);
		break;
	case ERASING_LOG:
		if (snapshot_has_compacted(n) && clear_forgotten(n))
			set_stage(n, ERASING_NOTE);
		break;
	}
}

uint64_t
erase_deadline_ms(const struct node *n)
{
	const struct erasing *e = n->erasing;

	/* The janitor wakes the reactor when any of these ends. */
	if (e->is_busy || scrub_is_writing(n) || n->apply.is_paused ||
	    (e->todo.count == 0 && !n->erasures.is_in_log &&
	     e->stage == ERASING_NOTHING))
		return 0;
	return e->retry_ms > n->now_ms ? e->retry_ms : n->now_ms;
}
