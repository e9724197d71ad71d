/* work_show.c - show the jobs, queues and locks of a cluster. */

#include "status/work_show.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "shared/groups.h"
#include "shared/table.h"
#include "status/causes.h"
#include "status/fields.h"
#include "status/metrics.h"
#include "status/table.h"

/* ---- asking the cluster ---- */

/* The time for a first try, if the timeout leaves enough for the others. */
#define SOON_MS 600

/* If no member replies in time, the read that follows waits longer, or says why
 * it cannot. */
static enum rk_level
choose_level(const struct cmd *c, struct rk_client *client)
{
	struct rk_cluster_status *s;
	struct rk_error ignored;
	enum rk_level level;

	if (rk_client_status(client, &s, &ignored))
		return RK_LINEARIZABLE;
	level = work_level(s);
	rk_cluster_status_free(s);
	/* Only if silent members are needed for a majority, wait for them. */
	if (level == RK_STALE && c->has_timeout &&
	    cmd_status(c, client, &s, &ignored) == RK_OK) {
		level = work_level(s);
		rk_cluster_status_free(s);
	}
	return level;
}

/* A sound cluster answers at once, on one connection. Only if it does not are
 * all members asked whether a majority is up. */
static enum rk_code
get_soon(const struct cmd *c, struct work *w, struct rk_client *client,
	 struct rk_error *err)
{
	const uint64_t timeout_ms = c->client.timeout_ms;
	enum rk_code rc;

	if (timeout_ms == 0 || timeout_ms >= 4 * SOON_MS) {
		rk_client_set_timeout(client, SOON_MS);
		rc = work_get(w, client, RK_LINEARIZABLE, err);
		rk_client_set_timeout(client, timeout_ms);
		if (!rc)
			return RK_OK;
	}
	return work_get(w, client, choose_level(c, client), err);
}

static int
fail_stale(const struct cmd *c, bool was_printed)
{
	struct rk_error err;

	cmd_error(&err, RK_NO_LEADER,
		  "raft-status shows which members are down", "no majority: %s",
		  was_printed ? "these are the last known values, and may be "
				"out of date"
			      : "the metrics were not updated");
	return cmd_fail(c, &err);
}

/* ---- the table ---- */

static bool
needs_attention(const struct work_row *row)
{
	return row->problems != 0 || row->has_failed || row->is.overdue ||
	       row->stuck > 0 || work_has_failed_entries(&row->is);
}

static size_t
count_troubles(const struct work *w)
{
	size_t count = 0, i;

	for (i = 0; i < w->count; i++)
		count += needs_attention(&w->rows[i]);
	return count;
}

/* Since when the row's state holds; for a queue, since when an entry waits. */
static uint64_t
since_ms(const struct rk_work_row *r)
{
	return r->kind == RK_WORK_JOB     ? r->changed_ms
	       : r->kind == RK_WORK_QUEUE ? r->oldest_ms
					  : r->since_ms;
}

static const char *const kinds[] = {[RK_WORK_JOB] = "job",
				    [RK_WORK_QUEUE] = "queue",
				    [RK_WORK_LOCK] = "lock"};

static bool
has_delayed(const struct work *w)
{
	return w->summary.delayed != 0 && w->summary.delayed != RK_WORK_NONE;
}

static void
add_row(struct table *t, const struct work *w, const char *kind,
	const struct work_row *row)
{
	char since[WORK_CELL_BYTES];

	if (needs_attention(row))
		table_highlight(t);
	table_text(t, nullptr, "KIND", -1, kind);
	table_text(t, nullptr, "NAME", -1, row->name);
	table_text(t, nullptr, w->is_stale ? "LAST KNOWN STATE" : "STATE", -1,
		   row->state);
	table_text(t, nullptr, "WHERE", -1, row->where);
	table_text(t, nullptr, "SINCE", -1,
		   work_format_since(since, since_ms(&row->is),
				     w->summary.time_ms));
	table_end_row(t);
}

static void
add_delayed(struct table *t, const struct work *w)
{
	char state[WORK_CELL_BYTES];
	const struct work_row row = {.is.since_ms = RK_WORK_NONE,
				     .state = state};

	snprintf(state, sizeof state, "%" PRIu64 " delayed",
		 w->summary.delayed);
	add_row(t, w, "later", &row);
}

size_t
work_print(const struct cmd *c, const struct work *w, size_t most)
{
	struct table t = {.has_colour = c->has_colour};
	size_t room = most > 0 ? most - 1 : 0, troubles = count_troubles(w);
	size_t others = room > troubles ? room - troubles : 0, lines, i;
	const struct work_row *row;

	for (i = 0; i < w->count && t.row_count < room; i++) {
		row = &w->rows[i];
		if (!needs_attention(row) && others == 0)
			continue;
		others -= !needs_attention(row);
		add_row(&t, w, kinds[row->is.kind], row);
	}
	if (others > 0 && has_delayed(w))
		add_delayed(&t, w);
	lines = t.row_count > 0 ? t.row_count + 1 : 0;
	table_flush(&t);
	return lines;
}

static void
print_object(const struct work *w, const char *kind, const struct work_row *row,
	     const char *fields)
{
	struct fields_row out;

	fields_begin_row(&out);
	/* The member's fields follow, without the opening brace. */
	fprintf(out.to, "{\"kind\":\"%s\",\"ok\":%s,\"stale\":%s,%s", kind,
		needs_attention(row) ? "false" : "true",
		w->is_stale ? "true" : "false", row->json + 1);
	fields_end_row(&out, fields);
}

static void
print_objects(const struct work *w, const char *fields)
{
	char json[WORK_CELL_BYTES];
	const struct work_row delayed = {.json = json};
	size_t i;

	for (i = 0; i < w->count; i++)
		print_object(w, kinds[w->rows[i].is.kind], &w->rows[i], fields);
	snprintf(json, sizeof json, "{\"delayed\":%" PRIu64 "}",
		 w->summary.delayed);
	if (has_delayed(w))
		print_object(w, "later", &delayed, fields);
}

/* Returns the exit status. */
static int
print_all(const struct cmd *c, const struct work *w, const char *fields)
{
	const bool is_table = !c->json && fields == nullptr;

	if (!is_table)
		print_objects(w, fields);
	else if (work_print(c, w, SIZE_MAX) == 0 && !w->is_stale)
		cmd_note(c, "there are no jobs, queues or locks");
	if (is_table)
		causes_note(c, w);
	if (w->is_partial)
		cmd_warn(c, "there are too many rows to check all; some that "
			    "need attention may be missing");
	else if (w->summary.truncated && is_table)
		cmd_warn(c, "there are too many rows to show all; those that "
			    "need attention were preferred");
	return w->is_partial || count_troubles(w) > 0 ? RK_FAILED : RK_OK;
}

int
work_show(const struct cmd *c, struct rk_client *client, bool prints,
	  const char *fields, const char *metrics_dir)
{
	struct work w = {};
	struct rk_error err;
	int status = RK_OK;
	enum rk_code rc = get_soon(c, &w, client, &err);

	if (rc == RK_NO_LEADER && !w.is_stale)
		rc = work_get(&w, client, RK_STALE, &err);
	if (rc)
		status = cmd_fail(c, &err);
	else if (prints)
		status = print_all(c, &w, fields);
	if (!rc && w.is_stale)
		status = fail_stale(c, prints);
	if (metrics_dir != nullptr &&
	    metrics_write(metrics_dir, rk_client_cluster(client),
			  rc || w.is_stale ? nullptr : &w, &err))
		status = cmd_fail(c, &err);
	work_clear(&w);
	return status;
}

/* ---- groups ---- */

/* RK_WORK_NONE: the member has not counted it. */
static uint64_t
left_of(const struct work *w, const char *group)
{
	size_t i;

	for (i = 0; i < w->count; i++) {
		if (w->rows[i].is.kind == RK_WORK_QUEUE &&
		    strcmp(w->rows[i].name, group) == 0)
			return w->rows[i].is.left;
	}
	return RK_WORK_NONE;
}

/* `last` is the end of the log, for a group that was not counted. */
static void
print_group(const struct cmd *c, const struct cmd_groups_row *g,
	    const struct work *w, rk_index last, const char *fields)
{
	uint64_t left = left_of(w, g->name);
	bool is_exact = left != RK_WORK_NONE;
	struct fields_row row;
	size_t width;

	if (!is_exact)
		left = last >= g->position ? last + 1 - g->position : 0;
	if (!c->json && fields == nullptr) {
		width = cmd_print_escaped(stdout, g->name, strlen(g->name));
		printf("%*s %10" PRIu64 " %10" PRIu64 " %7zu\n",
		       width < 20 ? 20 - (int)width : 0, "", g->position, left,
		       g->workers);
		return;
	}
	fields_begin_row(&row);
	fputs("{\"group\":", row.to);
	cmd_print_json_text(row.to, g->name);
	fprintf(row.to,
		",\"place\":%" PRIu64 ",\"left\":%" PRIu64
		",\"workers\":%zu,\"exact\":%s,\"stale\":%s}",
		g->position, left, g->workers, is_exact ? "true" : "false",
		w->is_stale ? "true" : "false");
	fields_end_row(&row, fields);
}

static enum rk_code
print_groups(const struct cmd *c, struct rk_client *client,
	     const struct cmd_groups *groups, const struct work *w,
	     const char *fields, struct rk_error *err)
{
	const bool is_table = !c->json && fields == nullptr;
	struct rk_cluster_status *s;
	size_t inexact = 0, i;
	rk_index last = 0;

	for (i = 0; i < groups->count; i++)
		inexact += left_of(w, groups->rows[i].name) == RK_WORK_NONE;
	if (inexact > 0) {
		if (rk_client_status(client, &s, err))
			return err->code;
		last = table_highest_commit(s, 0);
		rk_cluster_status_free(s);
	}
	if (is_table)
		printf("%-20s %10s %10s %7s\n", "GROUP", "PLACE", "LEFT",
		       "WORKERS");
	for (i = 0; i < groups->count; i++)
		print_group(c, &groups->rows[i], w, last, fields);
	if (inexact > 0 && is_table)
		cmd_note(c,
			 "LEFT is only an upper bound for %zu of %zu groups: "
			 "%s",
			 inexact, groups->count,
			 w->summary.member == 0
				 ? "the member is too busy to count"
				 : "their -k or position is not known");
	return RK_OK;
}

int
work_show_groups(const struct cmd *c, struct rk_client *client,
		 const char *fields)
{
	enum rk_level level = choose_level(c, client);
	struct work w = {};
	struct cmd_groups groups;
	struct rk_error err;
	enum rk_code rc = cmd_groups_read(client, level, &groups, &err);

	if (rc == RK_NO_LEADER && level != RK_STALE) {
		level = RK_STALE;
		rc = cmd_groups_read(client, level, &groups, &err);
	}
	if (rc)
		return cmd_fail(c, &err);
	rc = work_get(&w, client, level, &err);
	/* A busy member refuses to count; the positions still give a bound. */
	if (!rc || rc == RK_REJECTED)
		rc = print_groups(c, client, &groups, &w, fields, &err);
	cmd_groups_free(&groups);
	work_clear(&w);
	if (rc)
		return cmd_fail(c, &err);
	return level == RK_STALE ? fail_stale(c, true) : RK_OK;
}
