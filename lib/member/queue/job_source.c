/* job_source.c - a group's view, with its jobs from the history. */

#include "member/queue/job_source.h"

#include "base/error.h"
#include "disk/history/backlog.h"

/* After so many entries that are no jobs, a search uses the summaries. */
#define NEAR_ENTRIES 64

/* ---- the entries that the group selects ---- */

/* Whether the entry that `s->entries` has read is a job, erased or not. */
static bool
is_job(struct job_source *s)
{
	const struct line *const line = &s->entries.line;

	if (s->judged != line->index &&
	    (!line->is_alike || s->judged + 1 != line->index)) {
		struct line intact = *line;

		if (intact.type == RK_ENTRY_GONE)
			intact.type = RK_ENTRY_DATA;
		s->has_its_key =
			s->group->selection != nullptr &&
			selection_has(s->group->selection, &intact, false);
	}
	s->judged = line->index;
	return s->has_its_key && !line_is_marked(s->entries.text, line);
}

/* The first erased entry of [from, to); or `to`. The summaries skip those. */
static rk_index
next_erased(const struct node *n, rk_index from, rk_index to)
{
	const struct erased_list *const list = &n->erasures.done;
	size_t low = 0, high = list->count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (list->items[middle].index < from)
			low = middle + 1;
		else
			high = middle;
	}
	return low < list->count && list->items[low].index < to
		       ? list->items[low].index
		       : to;
}

/* Move `*at` over the entries before `to` that are certainly no jobs. False:
 * that has failed, or if it `may_pause`, the portion is over. */
static bool
skip_far(struct job_source *s, rk_index *at, rk_index to, bool may_pause)
{
	struct history *const h = machine_history(s->node->machine);
	struct backlog_search search = {.at = *at};

	to = next_erased(s->node, *at, to);
	while (search.count == 0 && search.at < to) {
		if (may_pause && s->has_searched &&
		    budget_portion_is_over(s->portion))
			return false;
		s->has_searched |= may_pause;
		if (backlog_search(&search, h, s->group->selection, to, 1,
				   &s->error))
			return false;
		*at = search.count > 0 ? search.first : search.at;
	}
	return true;
}

/* Move `*at` to the first job before `to`, or as far as the search comes. */
static enum job_search
search(struct job_source *s, rk_index *at, rk_index to, bool may_pause)
{
	for (unsigned misses = 0; *at < to;) {
		if (entry_reader_step(&s->entries, *at, &s->error))
			return SEARCH_LATER;
		if (is_job(s))
			return SEARCH_FOUND;
		++*at;
		if (++misses % NEAR_ENTRIES == 0 &&
		    !skip_far(s, at, to, may_pause))
			return SEARCH_LATER;
	}
	return SEARCH_NONE;
}

static enum job_search
find(void *user, rk_index from, rk_index to, struct job_entry *e)
{
	struct job_source *const s = user;
	const rk_index last = machine_applied(s->node->machine);
	struct job_gap *const gap = s->gap;
	const bool is_in_gap = from >= gap->from && from <= gap->to;
	rk_index at = is_in_gap ? gap->to : from;
	enum job_search found;

	if (s->group->selection == nullptr)
		return SEARCH_NONE;
	found = search(s, &at, (to != 0 && to < last ? to : last) + 1, to == 0);
	if (to == 0 && is_in_gap)
		gap->to = at;
	else if (to == 0 && (at > from || found == SEARCH_NONE))
		*gap = (struct job_gap){from, at};
	if (found == SEARCH_FOUND)
		*e = (struct job_entry){at, s->entries.line.len,
					s->entries.line.type == RK_ENTRY_GONE};
	if (found != SEARCH_NONE || s->expected.index < from ||
	    (to != 0 && to < s->expected.index))
		return found;
	*e = s->expected;
	return SEARCH_FOUND;
}

/* ---- a job ---- */

static bool
has_entry(const struct job_source *s, rk_index job)
{
	return job >= s->view.log.first && job <= s->view.log.last;
}

bool
job_source_record(struct job_source *s, rk_index job, struct queue_record *r,
		  uint64_t *written_ms)
{
	const struct job_row *const row = job_rows_find(s->view.rows, job);
	struct line line;

	if (row == nullptr || row->record == 0 ||
	    entry_reader_key(&s->records, s->group->name, GROUP_KEY_RECORD, job,
			     &line, &s->error))
		return false;
	s->record_text.len = 0;
	if (line.type == RK_ENTRY_DATA)
		line_decode_data(&line, &s->record_text);
	queue_record_parse(
		r, (struct slice){s->record_text.data, s->record_text.len});
	*written_ms = line.time_ms;
	return true;
}

/* Whether the log has the entry `job`, and that is or was a job of the group.
 * A row is no proof, as a client can write a failed key with any index. A job
 * from before --new-key waits for a try, or its record has its time. */
static bool
has_own_entry(struct job_source *s, rk_index job)
{
	struct queue_record r;
	uint64_t ignored;

	if (!has_entry(s, job) ||
	    entry_reader_step(&s->entries, job, &s->error))
		return false;
	return is_job(s) || (job_source_record(s, job, &r, &ignored) &&
			     (r.state == RECORD_WAITING || r.time_ms != 0));
}

bool
job_source_data(struct job_source *s, rk_index job, bool is_failed,
		struct line *line)
{
	const struct job_row *const row = job_rows_find(s->view.rows, job);
	const bool has_key =
		row != nullptr && (is_failed ? row->failed : row->copy) != 0;
	enum rk_code rc;

	if (has_key)
		rc = entry_reader_key(&s->keys, s->group->name,
				      is_failed ? GROUP_KEY_FAILED
						: GROUP_KEY_RETRY,
				      job, line, &s->error);
	else if (!is_failed && has_own_entry(s, job))
		rc = entry_reader_scan(&s->entries, job, line, &s->error);
	else
		return false;
	if (!rc && (line->type != RK_ENTRY_DATA ||
		    erased_find(&s->node->erasures.done, job) != nullptr))
		line->type = RK_ENTRY_GONE;
	return !rc;
}

static enum job_search
find_data(void *user, rk_index job, bool is_failed, struct job_entry *e)
{
	struct job_source *const s = user;
	struct line line;

	if (!job_source_data(s, job, is_failed, &line))
		return s->error.code ? SEARCH_LATER : SEARCH_NONE;
	*e = (struct job_entry){job, line.len, line.type == RK_ENTRY_GONE};
	return SEARCH_FOUND;
}

/* Clients could write an old record, so its key counts only if the group
 * selects it. */
static void
recall_origin(struct job_source *s, rk_index job, struct job_beginning *o)
{
	const struct selection *const selection = s->group->selection;
	struct queue_record r;
	uint64_t ignored;

	if (!job_source_record(s, job, &r, &ignored))
		return;
	o->time_ms = r.time_ms;
	if (!key_is_valid(r.key.data, r.key.len))
		return;
	if (r.state == RECORD_OLD &&
	    (selection == nullptr ||
	     !key_pattern_has(&selection->keys, r.key.data, r.key.len)))
		return;
	memcpy(o->key, r.key.data, r.key.len);
	o->key[r.key.len] = '\0';
}

void
job_source_origin(struct job_source *s, rk_index job, struct job_beginning *o)
{
	const struct line *const line = &s->entries.line;

	o->key[0] = '\0';
	o->time_ms = 0;
	if (has_entry(s, job) && entry_reader_step(&s->entries, job, &s->error))
		return;
	if (!has_entry(s, job) || !is_job(s)) {
		recall_origin(s, job, o);
		return;
	}
	o->time_ms = line->time_ms;
	if (line->key.len != 0)
		line_key(line, o->key);
}

static bool
has_same_data(struct job_source *s, rk_index job, const struct line *copy)
{
	struct line entry;

	return has_entry(s, job) &&
	       !entry_reader_scan(&s->entries, job, &entry, &s->error) &&
	       is_job(s) && entry.base64 == copy->base64 &&
	       entry.data.len == copy->data.len &&
	       memcmp(entry.data.data, copy->data.data, copy->data.len) == 0;
}

static void
put_copy(struct job_source *s, rk_index job, const struct line *copy,
	 struct bytes *out)
{
	struct rk_entry entry = {.index = job, .type = RK_ENTRY_DATA};
	struct bytes data = {};
	struct job_beginning o;

	line_decode_data(copy, &data);
	job_source_origin(s, job, &o);
	entry.time_ms = o.time_ms != 0 ? o.time_ms : copy->time_ms;
	entry.data = data.data;
	entry.len = data.len;
	line_encode_keyed(out, &entry,
			  &(struct line_keyed){.key = slice_of(o.key)});
	bytes_close(&data);
}

bool
job_source_put_line(struct job_source *s, rk_index job, struct bytes *out)
{
	const struct job_row *const row = job_rows_find(s->view.rows, job);
	struct line copy;

	if (row != nullptr && row->kind == ROW_WAITING && row->copy != 0) {
		if (!job_source_data(s, job, false, &copy) ||
		    copy.type != RK_ENTRY_DATA)
			return false;
		if (!has_same_data(s, job, &copy)) {
			put_copy(s, job, &copy, out);
			return true;
		}
	}
	if (!has_own_entry(s, job) || s->entries.line.type != RK_ENTRY_DATA ||
	    line_is_marked(s->entries.text, &s->entries.line))
		return false;
	bytes_append(out, s->entries.text, s->entries.line.len);
	return true;
}

/* ---- the view ---- */

void
job_source_open(struct job_source *s, struct node *n, const struct job_group *g,
		struct job_gap *gap)
{
	const struct queue_log log = {
		.first = history_first(machine_history(n->machine)),
		.last = machine_applied(n->machine),
		.find = find,
		.find_data = find_data,
		.user = s};

	*s = (struct job_source){.view = {.head = &g->head,
					  .head_index = g->head_index,
					  .rows = &g->rows,
					  .leases = g->leases,
					  .lease_count = g->lease_count,
					  .ended = g->ended,
					  .ended_count = g->ended_count,
					  .log = log,
					  .is_paused = g->is_paused,
					  .is_full = job_table_is_full(n)},
				 .node = n,
				 .group = g,
				 .gap = gap != nullptr ? gap : &s->own_gap,
				 .portion = budget_portion(&n->budget)};
	s->entries.node = s->keys.node = s->records.node = n;
}

void
job_source_expect(struct job_source *s, struct job_entry job)
{
	s->expected = job;
	s->view.log.last = job.index;
}

void
job_source_close(struct job_source *s)
{
	entry_reader_close(&s->entries);
	entry_reader_close(&s->keys);
	entry_reader_close(&s->records);
	bytes_close(&s->record_text);
}
