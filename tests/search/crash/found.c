/* found.c - what a start has found, compared with a model. */

#include "base/error.h"
#include "care.h"

/* The log goes on behind the history, and where both have an entry it is the
 * same. */
static enum rk_code
find_lines(struct work *w, struct found *found)
{
	rk_index applied = machine_applied(w->machine);
	struct bytes log = {};
	struct history *history = machine_history(w->machine);
	rk_index from = w->found.compacted.index + 1;
	enum rk_code rc = RK_OK;
	size_t same;
	rk_index at, end;

	if (from < found->first)
		from = found->first; /* The log may have forgotten ones. */
	for (end = found->first; end <= applied && rc == RK_OK;)
		rc = history_read(history, end, applied + 1, 1U << 20,
				  &found->lines, &end, &w->err);
	for (at = from; at <= found->last && rc == RK_OK; at = end)
		rc = log_map_read(w->map, at, found->last + 1, 1U << 20, &log,
				  &end, &w->err);
	for (same = 0, at = from - 1; at < applied; same++)
		at += log.len > 0 && same < log.len && log.data[same] == '\n';
	if (rc == RK_OK &&
	    (same > log.len || same > found->lines.len ||
	     !care_like(
		     (struct slice){found->lines.data + found->lines.len - same,
				    same},
		     (struct slice){log.data, same})))
		rc = error_set(&w->err, RK_CORRUPT,
			       "the history is not as the log");
	if (rc == RK_OK)
		bytes_append(&found->lines, log.data + same, log.len - same);
	bytes_close(&log);
	return rc;
}

enum rk_code
work_find(struct work *w, struct found *found)
{
	found->hard_state = w->found.hard_state;
	found->last = w->found.compacted.index + w->found.count;
	found->snapshot = w->snapshot.meta.last.index;
	found->is_damaged = w->is_damaged;
	found->first = history_first(machine_history(w->machine));
	found->lines.len = 0;
	return find_lines(w, found);
}

bool
found_is(const struct found *found, const struct model *m)
{
	rk_index first = m->first ? m->first : 1;

	/* Without the snapshot, the log says once more what to forget. */
	if (found->is_damaged && found->first < first)
		first = found->first;
	return found->hard_state.term == m->hard_state.term &&
	       found->hard_state.vote == m->hard_state.vote &&
	       found->last == m->last && found->first == first &&
	       (found->is_damaged || found->snapshot >= m->snapshot) &&
	       care_same(m, &found->lines, m->ends[first - 1],
			 found->snapshot >= m->gone.since, false);
}
