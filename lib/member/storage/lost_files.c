/* lost_files.c - notice that files with entries were deleted or replaced. */

#include "member/storage/lost_files.h"

#include <stdio.h>

#include "member/node/node.h"

#define CHECK_MS 5000

/* A file counts as lost when two checks in a row have missed it. One check can
 * miss a file that the member itself has just moved or removed. */
#define MISSES 2

struct check_job {
	struct history_files parts;
	bool is_split;
	struct log_end snapshot; /* Index 0: there is none. */
	char **segments;         /* Of the log after the snapshot. */
	size_t segment_count;
	bool misses_history;
	bool misses_snapshot;
};

bool
lost_files_include_snapshot(const struct node *n)
{
	return n->lost_files.snapshot_misses == MISSES;
}

/* raft-status shows only 255 bytes of a warning, so the texts are short. */
const char *
lost_files_warning(const struct node *n, char *text, size_t size)
{
	const struct shown_url url = node_show_url(n, n->url);

	if (n->lost_files.history_misses == MISSES)
		snprintf(text, size,
			 "history files are lost (see "
			 "raftkit-troubleshooting(7)); "
			 "before you stop this member, run: raft-dump -J -y "
			 "data,delete -e %s >saved.ndjson && raft-dump -J "
			 "--latest -e %s >>saved.ndjson",
			 url.text, url.text);
	else if (lost_files_include_snapshot(n))
		snprintf(
			text, size,
			"files of the snapshot or the log are lost; before you "
			"stop this member, run: raft-snapshot take -e %s",
			url.text);
	else
		return nullptr;
	return text;
}

static enum rk_code
run_check(void *job, const char *dir, struct rk_error *err)
{
	struct check_job *c = job;
	size_t i;

	(void)err;
	c->misses_history =
		history_files_are_displaced(dir, &c->parts, c->is_split);
	/* Once the history is split, it is the payload of all snapshots. */
	c->misses_snapshot =
		c->snapshot.index != 0 &&
		snapshot_is_missing(dir, c->snapshot, !c->is_split);
	for (i = 0; i < c->segment_count && !c->misses_snapshot; i++)
		c->misses_snapshot =
			log_segment_is_missing(dir, c->segments[i]);
	return RK_OK;
}

/* Count the result of a check. Returns whether the file is newly lost. */
static bool
count(unsigned *misses, bool is_missed)
{
	if (!is_missed)
		*misses = 0;
	else if (*misses < MISSES)
		return ++*misses == MISSES;
	return false;
}

static void
done_check(struct node *n, void *job, struct rk_error *err)
{
	struct check_job *c = job;
	struct lost_files *l = &n->lost_files;
	bool is_news = count(&l->history_misses, c->misses_history);
	char text[2 * LIMIT_URL_BYTES + 512];

	(void)err;
	is_news |= count(&l->snapshot_misses, c->misses_snapshot);
	l->is_busy = false;
	parts_close(&c->parts);
	file_list_free(c->segments, c->segment_count);
	if (is_news && !n->ending.is_closing)
		trace_line(n->trace, TRACE_ERROR, "%s",
			   lost_files_warning(n, text, sizeof text));
}

void
lost_files_tick(struct node *n)
{
	const struct history *history = machine_history(n->machine);
	struct lost_files *l = &n->lost_files;
	struct check_job c = {.is_split = history_is_split(history)};
	struct core_status status;

	/* While a snapshot is installed, the files are being replaced. */
	if (l->is_busy || n->now_ms < l->next_ms || n->apply.is_paused)
		return;
	l->next_ms = n->now_ms + CHECK_MS;
	if (!history_copy_parts(history, 0, UINT64_MAX, &c.parts))
		return; /* Too many files are open. */
	core_status(n->core, &status);
	c.snapshot = status.snapshot.last;
	log_map_names_after(n->map, c.snapshot.index, &c.segments,
			    &c.segment_count);
	l->is_busy = true;
	node_submit(n, run_check, done_check, &c, sizeof c);
}
