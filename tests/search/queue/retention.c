/* retention.c - forget entries, as retention/keep_groups.c does.
 *
 * It reads the view whether or not a batch is in flight, and leaves all writes
 * to the steps. */

#include "world.h"

/* The first job that will run as a new one; or the end of the log. */
static rk_index
first_new_job(struct world *w)
{
	const struct group *const g = &w->group;
	const struct job *j = group_next_job(w, g->head.next);

	while (j != nullptr &&
	       (j->is_erased ||
		queue_view_is_held_back(job_rows_find(&g->rows, j->index))))
		j = group_next_job(w, j->index + 1);
	return j != nullptr ? j->index : g->view.log.last + 1;
}

/* Ask to move an idle group, or to mark the loss of its first job. */
static bool
plan_move(struct world *w, struct queue_cut *cut)
{
	const struct leader *const l = &w->leader;
	const struct queue_head *const h = &w->group.head;
	const rk_index job = first_new_job(w);
	const bool is_lost = l->is_cut_forced && job < l->cut_before;

	if (h->next >= l->cut_before || h->next < w->group.view.log.first ||
	    queue_head_first(h) != h->next || (job == h->next && !is_lost))
		return false;
	cut->idle_from = h->next;
	cut->idle_to = job;
	cut->proves_loss = is_lost;
	return true;
}

static bool
plan_copies(struct world *w, struct queue_cut *cut)
{
	const struct queue_view *const v = &w->group.view;

	if (queue_view_uncopied(v, v->log.first, w->leader.cut_before) ==
	    nullptr)
		return false;
	cut->copy_from = v->log.first;
	cut->copy_to = w->leader.cut_before;
	cut->copy_most = world_pick(w, 1, 4);
	return true;
}

/* A cut that is not forced stops at the first entry that the group needs. */
static void
propose_cut(struct world *w)
{
	struct leader *const l = &w->leader;
	const rk_index needed = queue_head_first(&w->group.head);
	struct entry e = {.kind = ENTRY_FORCED_CUT, .before = l->cut_before};

	if (!l->is_cut_forced) {
		e.kind = ENTRY_CUT;
		e.before = needed < e.before ? needed : e.before;
	}
	leader_propose(w, e);
	l->cut_before = 0;
}

void
retention_tick(struct world *w)
{
	struct queue_cut cut = {};
	bool moves;

	if (w->leader.cut_before == 0 || w->group.rows.counts[ROW_UNREAD] > 0 ||
	    world_chance(w, 30))
		return;
	moves = plan_move(w, &cut);
	if (plan_copies(w, &cut) || moves)
		w->leader.cut = cut;
	else
		propose_cut(w);
}

void
retention_disturb(struct world *w)
{
	struct leader *const l = &w->leader;
	const unsigned end = (unsigned)w->group.view.log.last + 1;

	/* A new leader may have to make room at once. */
	if (l->cut_before != 0 ||
	    !world_chance(w, w->now < l->stalled_until ? 20 : 3))
		return;
	l->cut_before = world_chance(w, 50) ? end : world_pick(w, 1, end);
	l->is_cut_forced = w->weather.has_forced_cuts && world_chance(w, 50);
	/* Damaged entries are given up without a copy. */
	if (l->is_cut_forced && world_chance(w, 50))
		propose_cut(w);
}
