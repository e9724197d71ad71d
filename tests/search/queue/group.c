/* group.c - apply entries, and show the result as a group's view.
 *
 * Heads, records and leases arrive as text, as they do at a member. */

#include <inttypes.h>

#include "world.h"

/* ---- jobs ---- */

struct job *
group_next_job(struct world *w, rk_index from)
{
	size_t low = 0, high = w->job_count;

	while (low < high) {
		const size_t middle = (low + high) / 2;

		if (w->jobs[middle].index < from)
			low = middle + 1;
		else
			high = middle;
	}
	return low < w->job_count ? &w->jobs[low] : nullptr;
}

struct job *
group_job(struct world *w, rk_index index)
{
	struct job *const j = group_next_job(w, index);

	return j != nullptr && j->index == index ? j : nullptr;
}

struct job_row
group_row(const struct world *w, const struct job *j)
{
	const struct job_row *const row =
		job_rows_find(&w->group.rows, j->index);

	return row != nullptr
		       ? *row
		       : (struct job_row){.job = j->index, .kind = ROW_OTHER};
}

bool
group_data(const struct world *w, const struct job *j, bool is_failed,
	   unsigned *data)
{
	const struct job_row row = group_row(w, j);

	if (is_failed) {
		*data = j->failed_data;
		return row.failed != 0;
	}
	*data = row.copy != 0 ? j->copy_data : 0;
	return row.copy != 0 || j->index >= w->group.view.log.first;
}

/* ---- the log, as the step reads it ---- */

static bool
fails_to_read(struct world *w, unsigned percent)
{
	if (!w->group.is_reading_badly || !world_chance(w, percent))
		return false;
	w->group.has_failed_read = true;
	w->tallies[TALLY_FAILED_READS]++;
	return true;
}

static enum job_search
find(void *user, rk_index from, rk_index to, struct job_entry *e)
{
	struct world *const w = user;
	const struct job *const j = group_next_job(w, from);
	struct job_entry found = w->group.expected;

	world_need(w, from >= w->group.view.log.first, nullptr,
		   "no search begins among forgotten entries");
	if (fails_to_read(w, to == 0 ? 40 : 20))
		return SEARCH_LATER;
	if (j != nullptr)
		found = (struct job_entry){j->index, j->bytes, j->is_erased};
	if (found.index < from || (to != 0 && found.index > to))
		return SEARCH_NONE;
	*e = found;
	return SEARCH_FOUND;
}

static enum job_search
find_data(void *user, rk_index job, bool is_failed, struct job_entry *e)
{
	struct world *const w = user;
	const struct job *const j = group_job(w, job);
	unsigned ignored;

	if (fails_to_read(w, 20))
		return SEARCH_LATER;
	if (j == nullptr || !group_data(w, j, is_failed, &ignored))
		return SEARCH_NONE;
	*e = (struct job_entry){job, j->bytes, j->is_erased};
	return SEARCH_FOUND;
}

/* ---- the keys of a job ---- */

static struct slice
text_of(const struct bytes *b)
{
	return (struct slice){b->data, b->len};
}

static void
read_record(struct world *w, const struct job *j, struct job_row row)
{
	struct queue_record r;

	queue_record_parse(&r, text_of(&j->record));
	job_rows_take_record(&row, &r, j->record_ms, world_now_ms(w));
	job_rows_put(&w->group.rows, row);
}

static void
apply_record(struct world *w, const struct entry *e)
{
	struct job *const j = e->job;
	struct job_row row = group_row(w, j);

	j->record.len = 0;
	if (e->is_deletion) {
		job_rows_put(&w->group.rows,
			     (struct job_row){.job = row.job,
					      .failed = row.failed,
					      .copy = row.copy});
		return;
	}
	bytes_append(&j->record, e->text.data, e->text.len);
	j->record_ms = world_now_ms(w);
	row.record = w->group.view.log.last;
	read_record(w, j, row);
	if (e->puts_back) {
		j->data = j->copy_data;
		j->put_backs++;
		w->tallies[TALLY_RETRIES]++;
	}
}

static void
apply_data(struct world *w, const struct entry *e)
{
	struct job_row row = group_row(w, e->job);
	const rk_index index = e->is_deletion ? 0 : w->group.view.log.last;

	if (e->kind == ENTRY_COPY) {
		row.copy = index;
		e->job->copy_data = e->data;
	} else {
		row.failed = index;
		e->job->failed_data = e->data;
	}
	job_rows_put(&w->group.rows, row);
}

static void
apply_edit(struct world *w, const struct entry *e)
{
	const struct job_row row = group_row(w, e->job);

	if (row.kind != ROW_FAILED || (e->job->is_erased && !e->is_deletion))
		return;
	/* The next step writes this key again, from the job's entry. */
	if (e->is_deletion && row.copy == 0 &&
	    queue_view_has_left_head(&w->group.view, &row))
		e->job->data = 0;
	if (e->is_deletion)
		e->job->may_be_cancelled = true;
	else
		e->job->rewritten_data = e->data;
	w->tallies[TALLY_EDITS]++;
	apply_data(w, e);
}

void
group_unread(struct world *w)
{
	struct group *const g = &w->group;

	for (size_t i = 0; i < w->job_count; i++) {
		struct job_row row = group_row(w, &w->jobs[i]);

		if (row.record == 0 || row.record > g->view.head_index ||
		    row.job >= g->head.next ||
		    queue_head_find(&g->head, row.job) != nullptr)
			continue;
		row.state = RECORD_UNREAD;
		job_rows_put(&g->rows, row);
	}
}

void
group_read_row(struct world *w)
{
	const struct job_row *const row =
		job_rows_next(&w->group.rows, 0, 1U << ROW_UNREAD);

	if (row != nullptr)
		read_record(w, group_job(w, row->job), *row);
}

/* ---- erasing and forgetting ---- */

/* A record is erased only if it has a message. */
static void
erase_message(struct world *w, struct job *j)
{
	struct queue_record r;

	queue_record_parse(&r, text_of(&j->record));
	if (r.message.len == 0)
		return;
	j->record.len = 0;
	j->fresh_starts++;
	read_record(w, j, group_row(w, j));
}

static void
erase_job(struct world *w, struct job *j)
{
	unsigned ignored;

	if (!group_data(w, j, false, &ignored) &&
	    !group_data(w, j, true, &ignored))
		return;
	j->is_erased = j->may_be_cancelled = true;
	erase_message(w, j);
	w->leader.has_seen_erasures = false;
	w->tallies[TALLY_ERASURES]++;
}

static void
apply_cut(struct world *w, const struct entry *e)
{
	struct queue_log *const log = &w->group.view.log;

	if (e->before > log->first)
		log->first = e->before;
	w->tallies[TALLY_CUTS]++;
	if (e->kind != ENTRY_FORCED_CUT)
		return;
	w->group.has_forced_cut = true;
	for (struct job *j = w->jobs; j < w->jobs + w->job_count; j++) {
		j->may_be_skipped |= j->index < e->before;
		/* A range that begins before the cut has no last try. */
		j->fresh_starts++;
	}
}

/* ---- the head and the leases ---- */

static void
apply_head(struct world *w, const struct entry *e)
{
	struct group *const g = &w->group;

	world_need(w, queue_head_parse(&g->head, text_of(&e->text)), nullptr,
		   "each head can be read");
	g->view.head_index = g->view.log.last;
}

static void
add_lease(struct world *w, const struct entry *e)
{
	struct group *const g = &w->group;
	struct queue_lease *const l = &g->leases[g->view.lease_count++];

	l->index = e->worker->lease = g->view.log.last;
	queue_lease_parse(l, text_of(&e->text));
}

static void
remove_lease(struct world *w, rk_index lease)
{
	struct group *const g = &w->group;
	const struct queue_lease *const l = queue_view_lease(&g->view, lease);
	size_t i;

	if (l == nullptr)
		return;
	i = (size_t)(l - g->leases);
	memmove(g->leases + i, l + 1, (--g->view.lease_count - i) * sizeof *l);
	for (struct job *j = w->jobs; j < w->jobs + w->job_count; j++) {
		const struct job_range *const r =
			queue_head_find(&g->head, j->index);

		if (r != nullptr && r->worker == lease) {
			j->losses++;
			w->tallies[TALLY_LOSSES]++;
		}
	}
}

/* ---- entries ---- */

static void
add_job(struct world *w, enum job_kind kind)
{
	const bool is_large = w->weather.has_large_jobs && world_chance(w, 60);

	world_need(w, w->job_count < JOBS_MOST, nullptr, "the world has room");
	w->jobs[w->job_count++] = (struct job){
		.index = w->group.view.log.last,
		.kind = kind,
		.bytes = is_large ? world_pick(w, 1, 5) << 20 : 100};
	w->tallies[TALLY_JOBS]++;
}

static void
tell(const struct world *w, const struct entry *e)
{
	static const char *const names[] = {
		[ENTRY_OTHER] = "other",
		[ENTRY_JOB] = "job",
		[ENTRY_HEAD] = "head",
		[ENTRY_RECORD] = "record",
		[ENTRY_FAILED] = "failed key",
		[ENTRY_COPY] = "copy",
		[ENTRY_LEASE] = "lease",
		[ENTRY_PAUSE] = "pause",
		[ENTRY_EDIT] = "failed key, by a user",
		[ENTRY_ERASE_JOB] = "erasure of job",
		[ENTRY_ERASE_MESSAGE] = "erasure of record",
		[ENTRY_CUT] = "cut",
		[ENTRY_FORCED_CUT] = "forced cut",
	};
	const rk_index subject = e->job != nullptr      ? e->job->index
				 : e->worker != nullptr ? e->worker->lease
							: e->before;

	world_tell(w, "entry %" PRIu64 ": %s%s %.0" PRIu64 " %.*s",
		   w->group.view.log.last, e->is_deletion ? "delete " : "",
		   names[e->kind], subject, (int)e->text.len,
		   e->text.len > 0 ? (const char *)e->text.data : "");
}

void
group_apply(struct world *w, const struct entry *e)
{
	w->group.view.log.last++;
	tell(w, e);
	switch (e->kind) {
	case ENTRY_OTHER:
		break;
	case ENTRY_JOB:
		add_job(w, (enum job_kind)e->data);
		break;
	case ENTRY_HEAD:
		apply_head(w, e);
		break;
	case ENTRY_RECORD:
		apply_record(w, e);
		break;
	case ENTRY_FAILED:
	case ENTRY_COPY:
		apply_data(w, e);
		break;
	case ENTRY_LEASE:
		if (e->is_deletion)
			remove_lease(w, e->worker->lease);
		else
			add_lease(w, e);
		break;
	case ENTRY_PAUSE:
		w->group.view.is_paused = !e->is_deletion;
		break;
	case ENTRY_EDIT:
		apply_edit(w, e);
		break;
	case ENTRY_ERASE_JOB:
		erase_job(w, e->job);
		break;
	case ENTRY_ERASE_MESSAGE:
		if (group_row(w, e->job).state == RECORD_AGAIN ||
		    group_row(w, e->job).state == RECORD_WAITING)
			erase_message(w, e->job);
		break;
	case ENTRY_CUT:
	case ENTRY_FORCED_CUT:
		apply_cut(w, e);
		break;
	}
	if (e->job != nullptr)
		checks_state(w, e->job);
}

void
group_open(struct world *w)
{
	struct group *const g = &w->group;

	g->head.next = g->head.known = 2;
	g->view = (struct queue_view){.head = &g->head,
				      .head_index = 1,
				      .rows = &g->rows,
				      .leases = g->leases,
				      .log = {1, 1, find, find_data, w}};
}

void
group_close(struct world *w)
{
	queue_head_close(&w->group.head);
	job_rows_close(&w->group.rows);
	for (size_t i = 0; i < w->job_count; i++)
		bytes_close(&w->jobs[i].record);
}
