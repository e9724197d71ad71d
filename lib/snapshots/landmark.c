/* landmark.c - tell a snapshot of another log from one of this log. */

#include "snapshots/landmark.h"

#include <string.h>

#include "members/incarnations.h"
#include "offline/archive.h"

struct landmark
landmark_find(struct node *n)
{
	rk_index commit = core_commit(n->core);
	struct landmark l = {.at = {commit, core_term_at(n->core, commit)}};

	if (commit)
		l.time_ms = node_entry_time_ms(n, commit);
	l.is_disputed = n->diverged.last > 0;
	memcpy(l.leader, members_leader(n), sizeof l.leader);
	return l;
}

bool
landmark_is_missing(const struct landmark *l, const struct snapshot_sink *sink)
{
	struct archive_cursor c = {.archive = NULL};
	struct archive a;
	struct slice text = {0};
	struct rk_error ignored;
	struct line line;
	bool is_another = l->is_disputed;

	if (!l->time_ms ||
	    archive_open_parts("the snapshot", snapshot_sink_parts(sink),
			       snapshot_sink_end(sink), &a, &ignored))
		return is_another;
	if (!archive_seek(&a, l->at.index, &c, &ignored) &&
	    !archive_next(&c, &text, &line, &ignored) && text.len &&
	    line.index == l->at.index)
		is_another =
			line.term != l->at.term || line.time_ms != l->time_ms;
	archive_cursor_close(&c);
	archive_close(&a);
	return is_another;
}
