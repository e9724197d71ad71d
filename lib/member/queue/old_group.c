/* old_group.c - convert a group that workers of release 0.10.0 have written. */

#include "member/queue/old_group.h"

#include "base/error.h"
#include "base/mem.h"
#include "member/history/cursor.h"
#include "member/history/key_table.h"
#include "member/queue/job_key.h"
#include "member/queue/queue_step_parts.h"

struct conversion {
	struct job_source *source;
	struct draft draft;
	rk_index newest_failed; /* The entry of a failed key; or 0. */
};

bool
old_group_is_pending(const struct job_group *g)
{
	return g->head.is_old && g->selection != nullptr;
}

enum rk_code
old_group_check_leases(const struct job_group *g, struct rk_error *err)
{
	for (size_t i = 0; i < g->lease_count; i++) {
		if (!g->leases[i].is_old)
			continue;
		error_set(err, RK_REJECTED,
			  "the group %s waits for the lease of a worker of an "
			  "older release on %s",
			  g->name, g->leases[i].host);
		return error_hint(err, "that takes at most the worker's --ttl");
	}
	return RK_OK;
}

static bool
read_old_record(struct conversion *c, const struct job_row *row,
		struct queue_record *r)
{
	uint64_t ignored;

	return row->state == RECORD_OLD &&
	       job_source_record(c->source, row->job, r, &ignored);
}

/* ---- the keys of jobs ---- */

/* Whether the row's job is in a range, and has not moved to one of its keys. A
 * failed key from before the selection is that of a group that was removed. */
static bool
is_in_range(struct conversion *c, const struct job_row *row)
{
	const struct job_range *r;

	if (row->copy != 0 || row->failed > c->source->group->selection_index)
		return false;
	r = queue_head_find(c->draft.view->head, row->job);
	return r != nullptr &&
	       draft_next_job(&c->draft, r, row->job) == row->job;
}

/* A job without data stays where it is; the step cancels it, or shows its loss.
 */
static void
set_aside(struct draft *d, rk_index job)
{
	struct job_entry data;

	if (!draft_find_data(d, job, false, &data) || data.is_erased)
		return;
	d->data_bytes += data.bytes;
	draft_write(d, WRITE_FAILED, job);
}

static bool
was_interrupted_too_often(struct job_counts c)
{
	return c.lost >= QUEUE_LOST_MOST || c.stopped >= QUEUE_STOPPED_MOST;
}

/* A group does not store the --tries of its workers. So a failure counts as the
 * last one, unless its record promises another try with a wait. */
static bool
is_used_up(const struct queue_record *r)
{
	const bool has_failed = r->end == END_STATUS || r->end == END_SIGNAL;

	return (has_failed && r->wait_ms == 0) ||
	       was_interrupted_too_often(r->counts);
}

/* Take an unfinished job over from its last worker. */
static void
adopt(struct conversion *c, rk_index job, struct queue_record r)
{
	if (r.end == END_RUNNING) {
		r.counts.lost++;
		r.old.has_setback = true;
		r.old.is_held = false;
		r.old.ran_ms = 0;
		draft_record(&c->draft, WRITE_SAME_RUN, job, r);
	} else if (is_used_up(&r)) {
		set_aside(&c->draft, job);
	}
}

/* A copy beyond the end of the log would replace a job that is yet to come. */
static void
tidy_waiting(struct conversion *c, const struct job_row *row)
{
	struct queue_record r;

	if (row->job > c->draft.view->log.last)
		set_aside(&c->draft, row->job);
	else if ((row->has_old_worker ||
		  was_interrupted_too_often(row->counts)) &&
		 read_old_record(c, row, &r))
		adopt(c, row->job, r);
}

/* A record that counts from a copy is stale, as that copy is gone. */
static void
tidy_in_range(struct conversion *c, const struct job_row *row)
{
	struct queue_record r;

	if (read_old_record(c, row, &r) && r.old.retry == 0)
		adopt(c, row->job, r);
	else if (row->record != 0)
		draft_write(&c->draft, DELETE_RECORD, row->job);
}

/* Make the next write that the job needs. A record of the new format is from a
 * group that was removed. */
static void
tidy(void *conversion, const struct job_row *row)
{
	struct conversion *const c = conversion;
	struct draft *const d = &c->draft;

	if (row->failed > c->newest_failed)
		c->newest_failed = row->failed;
	if (draft_is_spent(d))
		return;
	if (row->state > RECORD_OLD)
		draft_write(d, DELETE_RECORD, row->job);
	else if (row->copy != 0 && row->failed != 0)
		draft_write(d,
			    row->copy < row->failed ? DELETE_COPY
						    : DELETE_FAILED,
			    row->job);
	else if (row->copy != 0)
		tidy_waiting(c, row);
	else if (is_in_range(c, row))
		tidy_in_range(c, row);
	else if (row->failed == 0)
		draft_write(d, DELETE_RECORD, row->job);
}

/* ---- the head ---- */

/* Add the jobs of the old range `r` that it still has. A job with a record has
 * the counts of that. */
static void
add_range(struct conversion *c, struct job_range r)
{
	struct draft *const d = &c->draft;
	const struct queue_view *const v = d->view;
	struct job_entry e;

	r.counts.lost = r.worker != 0;
	r.worker = 0;
	if (r.first >= v->log.first) {
		if (!draft_find(d, r.first, r.last, &e))
			return;
		r.first = e.index;
	}
	draft_add_range(d, r);
	for (const struct job_row *row =
		     job_rows_next(v->rows, r.first, ROW_ANY);
	     row != nullptr && row->job <= r.last;
	     row = job_rows_next(v->rows, row->job + 1, ROW_ANY)) {
		const struct job_range *const rest =
			queue_head_find(&d->plan.head, row->job);
		const bool stays = is_in_range(c, row);
		struct job_range job;

		if (rest == nullptr || (stays && row->record == 0))
			continue;
		job = draft_cut_out(d, rest, row->job, row->job);
		job.counts = row->counts;
		if (stays && job.first != 0)
			draft_add_range(d, job);
	}
}

/* Take the last success from the workers' note; see KEY_SUCCEEDED. */
static void
read_success(struct job_source *s, struct queue_head *h)
{
	struct line_cursor cursor = {};
	struct bytes text = {};
	char key[JOB_KEY_BYTES];
	const uint8_t *ignored;
	struct key_entry note;
	struct line line;
	uint64_t ago_ms;

	if (!keys_find(key_table(s->node),
		       job_key_join(key, KEY_ATTEMPTS, s->group->name,
				    KEY_SUCCEEDED),
		       &note) ||
	    note.index < s->group->selection_index)
		return;
	if (!cursor_read(&cursor, s->node, note.at, false, &line, &ignored,
			 &s->error) &&
	    line.type == RK_ENTRY_DATA)
		line_decode_data(&line, &text);
	if (text.len > 0 && bytes_parse_u64((const char *)text.data, text.len,
					    line.time_ms, &ago_ms)) {
		h->ok_ms = line.time_ms;
		h->ok_began_ms = line.time_ms - ago_ms;
	}
	bytes_close(&text);
	cursor_close(&cursor);
}

static void
write_head(struct conversion *c)
{
	const struct queue_head *const old = c->draft.view->head;
	struct queue_head *const h = &c->draft.plan.head;

	h->next = h->known = old->next;
	h->failed_after = c->newest_failed > 0 ? c->newest_failed - 1 : 0;
	for (size_t i = 0; i < old->range_count; i++)
		add_range(c, old->ranges[i]);
	read_success(c->source, h);
	draft_write(&c->draft, WRITE_HEAD, 0);
}

/* ---- the conversion ---- */

void
old_group_convert(struct job_source *s, struct queue_batch *b)
{
	struct conversion c = {.source = s, .draft = {.view = &s->view}};
	struct draft *const d = &c.draft;

	d->workers = mem_alloc(s->view.lease_count, sizeof *d->workers);
	job_rows_visit(s->view.rows, tidy, &c);
	if (d->plan.write_count == 0)
		write_head(&c);
	queue_batch_add_plan(b, s, &d->plan);
	queue_plan_close(&d->plan);
	mem_free(d->workers);
	mem_free(d->touched);
}
