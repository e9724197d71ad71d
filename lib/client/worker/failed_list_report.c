/* failed_list_report.c - list jobs that are set aside or wait, and why. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "client/worker/failed_list.h"
#include "records/selection_text.h"

/* The entries of jobs are read with one request unless they are further apart.
 * The entries between them then cost about as much as another request. */
#define GAP_ENTRIES 10000

struct failed_report {
	struct failed_choice *of;
	char pattern[RK_KEY_BYTES + 2]; /* Its keys; "": all, or not known. */
	char **keys;                    /* Of each job; NULL: not known. */
};

/* ---- the keys of the jobs ---- */

static const char *
pattern_of(const struct failed_report *p)
{
	return p->pattern[0] != '\0' ? p->pattern : NULL;
}

/* Fill `p->pattern`, if the client may know it. */
static enum rk_code
find_pattern(struct failed_report *p, struct rk_error *err)
{
	struct rk_key_value selection;
	struct rk_data pattern;
	const enum rk_code rc = key_calls_get(
		p->of->client, p->of->group.selection_key, &selection, err);

	if (!rc &&
	    selection_text_parse(
		    (struct rk_data){selection.data, selection.len},
		    &pattern) &&
	    pattern.data != NULL)
		snprintf(p->pattern, sizeof p->pattern, "%.*s",
			 (int)pattern.len, (const char *)pattern.data);
	return rc == RK_DENIED ? RK_OK : rc;
}

static bool
on_origin(void *user, const struct rk_entry *entry)
{
	const struct failed_report *p = user;
	const struct failed_row *row =
		failed_list_find(&p->of->jobs, entry->index);
	struct job_origin o;

	if (row == NULL || !row->is_read)
		return true;
	job_origin_take(&o, entry, false);
	if (o.kind != ORIGIN_ERASED || row->value.data == NULL) {
		mem_free(p->keys[row - p->of->jobs.rows]);
		p->keys[row - p->of->jobs.rows] = mem_strdup(o.key);
	}
	return true;
}

/* The jobs from `from` on whose entries are before `first` have only their
 * records. Returns the next one in `*to`. */
static enum rk_code
recall_keys(struct failed_report *p, size_t from, rk_index first, size_t *to,
	    struct rk_error *err)
{
	struct job_origin o;
	struct job_record r;

	for (*to = from;
	     *to < p->of->jobs.count && p->of->jobs.rows[*to].job < first;
	     ++*to) {
		if (failed_list_record(p->of, p->of->jobs.rows[*to].job, &r,
				       err))
			return err->code;
		job_origin_recall(&o, pattern_of(p), &r);
		mem_free(p->keys[*to]);
		p->keys[*to] = mem_strdup(o.key);
	}
	return RK_OK;
}

/* Find the keys of the jobs [from, *to). The first one has its data. */
static enum rk_code
find_keys(struct failed_report *p, size_t from, size_t *to,
	  struct rk_error *err)
{
	const struct rk_read now = {.level = RK_LINEARIZABLE};
	const struct failed_row *rows = p->of->jobs.rows;
	enum rk_code rc;
	rk_index first;

	*to = from + 1;
	while (*to < p->of->jobs.count && rows[*to].is_read &&
	       rows[*to].job - rows[*to - 1].job <= GAP_ENTRIES)
		++*to;
	rc = job_origin_read(p->of->client, pattern_of(p), rows[from].job,
			     rows[*to - 1].job, on_origin, p, err);
	/* A client that lacks the group's keys cannot tell. */
	if (rc == RK_DENIED)
		*to = p->of->jobs.count;
	if (rc != RK_ABSENT)
		return rc == RK_DENIED ? RK_OK : rc;
	if (rk_client_first(p->of->client, &now, &first, err))
		return err->code;
	return recall_keys(p, from,
			   first > rows[from].job ? first : rows[from].job + 1,
			   to, err);
}

/* ---- the list ---- */

static enum rk_job_end
end_of(const struct job_record *r)
{
	static const enum rk_job_end ends[] = {
		[JOB_NONE] = RK_JOB_UNSTARTED, [JOB_RUNNING] = RK_JOB_UNSTARTED,
		[JOB_STATUS] = RK_JOB_STATUS,  [JOB_SIGNAL] = RK_JOB_SIGNAL,
		[JOB_LOST] = RK_JOB_LOST,      [JOB_STOPPED] = RK_JOB_STOPPED};

	return ends[r->end];
}

static bool
deliver(const struct failed_report *p, size_t i, const struct job_record *r)
{
	const struct failed_row *row = &p->of->jobs.rows[i];
	const bool has_key = p->keys[i] != NULL && r->key[0] != '\0';
	const struct rk_failed_job job = {.index = row->job,
					  .time_ms = row->value.time_ms,
					  .key = has_key ? p->keys[i] : "",
					  .data = row->value.data,
					  .len = row->value.len,
					  .end = end_of(r),
					  .number = r->number,
					  .host = r->host,
					  .message = r->message};

	return p->of->which->job == NULL ||
	       p->of->which->job(p->of->which->user, &job);
}

static enum rk_code
deliver_all(struct failed_report *p, struct rk_error *err)
{
	size_t known = p->of->which->with_keys ? 0 : p->of->jobs.count, i;
	struct job_record r;
	struct job_keys k;

	for (i = 0; i < p->of->jobs.count; i++) {
		struct failed_row *row = &p->of->jobs.rows[i];

		job_keys_init(&k, p->of->group.name, row->job);
		if (failed_list_read(p->of->client,
				     row->record != 0 ? k.retry : k.failed, row,
				     err) ||
		    (i >= known && find_keys(p, i, &known, err)) ||
		    failed_list_record(p->of, row->job, &r, err))
			return err->code;
		if (row->value.index != 0 && !deliver(p, i, &r))
			break;
		failed_list_forget(row);
	}
	return RK_OK;
}

/* A script may drop what is listed as failed. */
static enum rk_code
check_set_aside(const struct failed_choice *c, struct rk_error *err)
{
	size_t i = 0;

	while (i < c->jobs.count && c->jobs.rows[i].record == 0)
		i++;
	if (i == c->jobs.count || c->is_waiting)
		return RK_OK;
	error_set(err, RK_ABSENT, "the group %s has no failed job %" PRIu64,
		  c->group.name, c->jobs.rows[i].job);
	return error_hint(err, "it waits for its next try; see --waiting");
}

enum rk_code
failed_list_report(struct failed_choice *c, struct rk_error *err)
{
	struct failed_report p = {.of = c};
	enum rk_code rc;
	size_t i;

	if (failed_list_select(c, true, err) || check_set_aside(c, err))
		return err->code;
	if (c->jobs.count == 0)
		return RK_OK;
	if (failed_list_records(c, err) ||
	    (c->which->with_keys && find_pattern(&p, err)))
		return err->code;
	p.keys = mem_alloc(c->jobs.count, sizeof *p.keys);
	rc = deliver_all(&p, err);
	for (i = 0; i < c->jobs.count; i++)
		mem_free(p.keys[i]);
	mem_free(p.keys);
	return rc;
}
