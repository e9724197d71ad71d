/* keep_groups.c - what forgetting does to the groups of raft-each(1). */

#include "member/retention/keep_groups.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "disk/history/backlog.h"
#include "member/history/key_table.h"
#include "member/history/scrub.h"
#include "member/leader/service.h"
#include "member/queue/group_list.h"
#include "member/retention/forget_parts.h"
#include "member/services/queues.h"

/* A later round is not interrupted before it has read this many groups. */
#define CHANGED_GROUPS 1024

/* A pass over all groups. With many of them it takes several steps, between
 * which entries are applied. Then further rounds read the groups that were
 * written meanwhile, until one round is not interrupted. */
struct groups_pass {
	struct node *node;
	struct pass_purpose {
		rk_index begin; /* The first entry that is kept now. */
		rk_index end;   /* The entries before it are to be forgotten. */
		bool is_forced;
	} purpose;
	bool is_last;      /* The cut follows. */
	bool is_requested; /* By a client, so full disks may use their reserve.
			    */
	bool is_dry_run;
	rk_index horizon; /* No group is moved beyond it. */
	struct portion portion;
	struct group_list list;
	rk_index applied; /* When this round began. */
	bool is_first_round;
	size_t step_groups; /* Of this round, in this step. */
	bool is_under_way;
	uint64_t step_ms; /* When its last step began. */
	struct group group;
	bool is_in_group; /* The next step goes on with `group`. */
	/* The search for the first job of `group` has come here; or 0. */
	rk_index searched;
	/* What was found so far. */
	struct group_hold hold;
	bool must_wait;
	bool is_copying; /* It waits for the copies of jobs. */
};

/* The group that a step of the pass has read. */
struct visit {
	struct groups_pass *pass;
	struct job_group *group;
	struct job_source source;
	struct queue_cut cut;
	rk_index needed;  /* The first entry that it needs after the move. */
	bool moves;       /* The move changes its head. */
	rk_index waiting; /* The first job that needs a copy; or 0. */
};

/* ---- the rounds of a pass ---- */

static bool
can_resume(const struct groups_pass *p, const struct pass_purpose *purpose)
{
	return p != nullptr && p->is_under_way &&
	       p->node->now_ms < p->step_ms + FORGET_REPEAT_MS &&
	       p->purpose.begin == purpose->begin &&
	       p->purpose.end == purpose->end &&
	       p->purpose.is_forced == purpose->is_forced;
}

/* Continue the pass, or begin one. A request may end before its pass does, and
 * is then repeated. */
static struct groups_pass *
resume(struct node *n, const struct change *c, rk_index end, bool is_last)
{
	const struct pass_purpose purpose = {
		history_first(machine_history(n->machine)), end,
		forget_spec_of(c)->is_forced};
	struct groups_pass *p = n->forgetting->groups[is_last];

	if (!can_resume(p, &purpose)) {
		mem_free(p);
		p = n->forgetting->groups[is_last] = mem_alloc(1, sizeof *p);
		p->node = n;
		p->purpose = purpose;
		p->is_last = is_last;
		p->list = group_list_new(0);
		p->applied = machine_applied(n->machine);
		p->is_first_round = true;
	}
	p->is_requested = c->request != nullptr;
	p->is_dry_run = c->dry_run;
	/* Without rules, steps are frequent. A move to the end of the log saves
	 * the next ones a write. */
	p->horizon = keep_limits_have_rules(n) || c->dry_run
			     ? end
			     : machine_applied(n->machine) + 1;
	p->portion = budget_portion(&n->budget);
	p->step_ms = n->now_ms;
	p->step_groups = 0;
	p->is_under_way = false;
	return p;
}

void
keep_groups_close(struct node *n)
{
	mem_free(n->forgetting->groups[false]);
	mem_free(n->forgetting->groups[true]);
}

/* Begin another round; false: none is needed. */
static bool
next_round(struct groups_pass *p)
{
	const rk_index applied = machine_applied(p->node->machine);

	if (p->applied == applied)
		return false;
	p->list = group_list_new(p->applied);
	p->applied = applied;
	p->is_first_round = false;
	p->step_groups = 0;
	return true;
}

/* Read the next group into p->group. False: there is no more, or the pass
 * `is_under_way`. */
static bool
next_group(struct groups_pass *p)
{
	const struct keys *keys = key_table(p->node);

	while (keys != nullptr && !p->is_under_way) {
		if (job_table_version(p->node) == 0) {
			p->is_under_way = true;
			break;
		}
		if (p->is_in_group)
			return true;
		if (group_list_next(&p->list, keys, &p->group)) {
			p->step_groups++;
			p->searched = 0;
			/* Otherwise the next round gets it. */
			if (p->group.position.index <= p->applied)
				return true;
			continue;
		}
		if (!group_list_is_done(&p->list))
			p->is_under_way = (p->is_first_round ||
					   p->step_groups >= CHANGED_GROUPS) &&
					  budget_portion_is_over(p->portion);
		else if (!next_round(p))
			break;
	}
	return false;
}

/* Keep the change `c` alive for the next pass of the reactor. */
static enum rk_code
postpone(const struct groups_pass *p, struct change *c, struct rk_error *err)
{
	if (c->request == nullptr)
		c->until_ms = p->node->now_ms + FORGET_OWN_MS;
	if (p->is_copying)
		error_set(err, RK_REJECTED,
			  "still copying jobs that wait for another try");
	else
		error_set(err, RK_REJECTED, "still %s the positions of groups",
			  p->must_wait ? "writing" : "reading");
	return forget_defer(c, err);
}

/* Go on with the same group in the next step. */
static void
pause_in_group(struct groups_pass *p)
{
	p->is_in_group = p->is_under_way = true;
}

/* ---- the jobs of the head ---- */

static bool
has_own_ranges(const struct queue_head *h)
{
	return queue_head_first(h) != h->next;
}

/* Whether the entry is a job that will not run as a new one. */
static bool
is_passed(const struct visit *v, rk_index job)
{
	return queue_view_is_held_back(job_rows_find(&v->group->rows, job));
}

/* Search for the group's first new job. It has none among the kept entries
 * before `*job`; `*is_found`: that entry is one. If the pass `is_under_way`
 * afterwards, the search is unfinished. */
static enum rk_code
find_job(const struct visit *v, rk_index *job, bool *is_found,
	 struct rk_error *err)
{
	struct groups_pass *const p = v->pass;
	struct history *const h = machine_history(p->node->machine);
	const struct selection *const selection = v->group->selection;
	const rk_index began =
		p->searched != 0 ? p->searched : v->group->head.next;
	struct backlog b = {.oldest = began};
	bool is_done = selection == nullptr, is_late = false;
	rk_index from = began;

	while (!is_done && !is_late) {
		if (backlog_step(&b, h, selection, from,
				 b.count > 0 ? b.to : p->horizon, &is_done,
				 err))
			return err->code;
		if (is_done && b.has_oldest && is_passed(v, b.oldest)) {
			from = b.oldest + 1;
			b = (struct backlog){.oldest = from};
			is_done = from >= p->horizon;
		}
		is_late = !is_done && b.count == 0 && b.oldest > began &&
			  budget_portion_is_over(p->portion);
	}
	if (is_late && b.oldest < p->purpose.end) {
		p->searched = b.oldest;
		pause_in_group(p);
	}
	*job = b.oldest;
	*is_found = b.has_oldest;
	return RK_OK;
}

/* Plan to move the group past the entries that are not its jobs; and if the cut
 * is forced, to record its first job if that is to be forgotten. */
static void
plan_move(struct visit *v)
{
	const struct groups_pass *const p = v->pass;
	const struct queue_head *const h = &v->group->head;
	const bool has_gap = h->next < p->purpose.begin;
	struct rk_error ignored;
	bool is_found, is_lost;
	rk_index job;

	if (h->next == 0 || h->next >= p->purpose.end ||
	    (has_gap && has_own_ranges(h)) ||
	    find_job(v, &job, &is_found, &ignored) || p->is_under_way)
		return;
	is_lost = p->purpose.is_forced && is_found && job < p->purpose.end;
	/* Workers with a backlog would claim the proof at once. */
	v->moves = is_lost ? !has_own_ranges(h) : !has_gap && job > h->next;
	if (!v->moves)
		return;
	v->cut.idle_from = h->next;
	v->cut.idle_to = job;
	v->cut.proves_loss = is_lost;
}

/* Entries that the group needs are forgotten already, and so hold nothing. Find
 * the first one that is left. False: it is `next`. */
static bool
pass_loss(struct visit *v)
{
	const struct queue_head *const h = &v->group->head;
	const rk_index begin = v->pass->purpose.begin;
	struct rk_error ignored;
	bool is_found;

	v->needed = begin;
	for (size_t i = queue_head_seek(h, begin); i < h->range_count; i++) {
		if (h->ranges[i].is_due)
			continue;
		if (h->ranges[i].first > begin)
			v->needed = h->ranges[i].first;
		return true;
	}
	if (h->next < begin)
		(void)!find_job(v, &v->needed, &is_found, &ignored);
	else
		v->needed = h->next;
	return h->next < begin;
}

/* A group whose entries cannot be searched needs them all. */
static void
plan_head(struct visit *v)
{
	const struct pass_purpose *const purpose = &v->pass->purpose;
	const struct queue_head *const h = &v->group->head;

	v->needed = queue_head_first(h);
	if (purpose->is_forced)
		plan_move(v);
	else if (v->needed < purpose->begin ? v->needed != 0 && !pass_loss(v)
					    : !has_own_ranges(h))
		plan_move(v);
}

/* ---- waiting jobs ---- */

/* Plan the copies from the job `from` on, up to the next damaged entry: a step
 * that meets one writes nothing. */
static void
plan_copies_from(struct visit *v, rk_index from)
{
	const struct node *const n = v->pass->node;
	const rk_index end = v->pass->purpose.end;
	size_t count;
	const struct lost *const lost = scrub_lost(n, &count);

	v->cut.copy_from = from;
	v->cut.copy_to = end;
	v->cut.copy_most = QUEUE_CHANGE_JOBS;
	for (size_t i = 0; i < count; i++) {
		if (lost[i].last >= from && lost[i].first < v->cut.copy_to)
			v->cut.copy_to = lost[i].first;
	}
}

/* A forced cut gives up the jobs whose entries are damaged beyond repair. */
static void
plan_copies(struct visit *v)
{
	const struct groups_pass *const p = v->pass;
	rk_index from = p->purpose.begin;
	const struct job_row *row;

	while ((row = queue_view_uncopied(&v->source.view, from,
					  p->purpose.end)) != nullptr) {
		const struct lost *const lost =
			scrub_lost_at(p->node, row->job);

		v->waiting = row->job;
		if (lost == nullptr && v->group->selection != nullptr)
			plan_copies_from(v, from);
		if (lost == nullptr || !p->purpose.is_forced)
			return;
		from = lost->last + 1;
	}
}

static bool
copies(const struct visit *v)
{
	return v->cut.copy_most > 0;
}

/* Whether the table has yet to read a record that may be a waiting job's. A
 * forced cut does not wait for one that is damaged. */
static bool
awaits_records(struct visit *v)
{
	const struct job_row *const row =
		job_rows_next(&v->group->rows, 0, 1U << ROW_UNREAD);

	return row != nullptr && row->job < v->pass->purpose.end &&
	       !(v->pass->purpose.is_forced &&
		 scrub_trouble(v->pass->node) != nullptr);
}

/* ---- writing ---- */

/* Fill `b` with what a group that has no batch in flight writes for the cut. */
static void
make_batch(struct visit *v, struct queue_batch *b)
{
	const struct queue_input in = {.cut = v->cut,
				       .cancelled_kept = SIZE_MAX,
				       .now_ms = clocks_now_ms(v->pass->node)};
	struct queue_plan plan = queue_step(&v->source.view, &in);

	queue_batch_add_plan(b, &v->source, &plan);
	queue_plan_close(&plan);
	if (v->source.error.code)
		queue_batch_close(b);
}

/* Count the batch against the reserve of full disks; false: there is no room.
 * The copies of jobs leave half of it, so that other groups can be moved. */
static bool
use_reserve(const struct visit *v, const struct queue_batch *b)
{
	struct node *const n = v->pass->node;
	/* Quotes double. */
	const size_t bytes = 2 * b->body.decoded.len +
			     b->body.keys.decoded.len +
			     b->body.count * FORGET_COPY_MORE_BYTES_MOST;

	return (!copies(v) || n->forgetting->reserve_bytes + bytes <=
				      forgetting_reserve_bytes(n) / 2) &&
	       forgetting_use_reserve(n, bytes);
}

/* Write the group's batch here and now; on full disks, with as many copies as
 * fit. False: nothing was written. */
static bool
write_batch(struct visit *v, bool is_short)
{
	struct queue_batch b = {};

	for (; v->moves || copies(v); v->cut.copy_most /= 2) {
		make_batch(v, &b);
		if (b.body.count > 0 && (!is_short || use_reserve(v, &b))) {
			b.uses_reserve = is_short;
			queue_batch_send(v->pass->node, &b);
			return true;
		}
		queue_batch_close(&b);
		if (!copies(v))
			break;
	}
	return false;
}

/* Have the planned entries written. False: there is no room for them. Copies of
 * keys have the first claim to the reserve of full disks, so only the last pass
 * uses it. The group's own steps never do. */
static bool
write_plan(struct visit *v)
{
	struct groups_pass *const p = v->pass;
	struct node *const n = p->node;
	char why[256];
	const bool is_short = space_refuses(n, why);

	if (!p->is_last && (p->is_dry_run || is_short))
		return true;
	if (is_short && !p->is_requested)
		return false;
	if (!is_short)
		queues_prepare_cut(n, v->group, &v->cut);
	else if (!queues_is_writing(n, v->group) && !write_batch(v, is_short))
		return false;
	p->must_wait |= p->is_last;
	p->is_copying |= copies(v);
	return true;
}

/* ---- what a group needs ---- */

static void
hold(const struct visit *v, rk_index at, const char *why)
{
	struct groups_pass *const p = v->pass;

	if (p->purpose.is_forced || at >= p->purpose.end ||
	    (p->hold.why[0] != '\0' && at >= p->hold.at))
		return;
	p->hold.at = at;
	if (at == 0)
		snprintf(p->hold.why, sizeof p->hold.why,
			 "the position of the group %s is unreadable",
			 v->group->name);
	else
		snprintf(p->hold.why, sizeof p->hold.why,
			 "the group %s %s entry %" PRIu64, v->group->name, why,
			 at);
}

/* Note what the group needs, and prepare it for the cut. Waiting jobs are
 * copied only in the last pass, when the cut is certain. */
static void
note_needs(struct visit *v)
{
	struct groups_pass *const p = v->pass;

	/* Until its conversion, a group needs all entries from its position on.
	 * Its waiting jobs have copies. */
	if (v->group->head.is_old) {
		hold(v, queue_head_first(&v->group->head), "is at");
		return;
	}
	if (p->is_last && awaits_records(v)) {
		p->must_wait = p->is_copying = true;
		return;
	}
	plan_head(v);
	if (p->is_under_way)
		return;
	if (p->is_last)
		plan_copies(v);
	if ((v->moves || copies(v)) && write_plan(v)) {
		if (v->moves)
			v->needed = v->cut.idle_to;
		if (copies(v))
			v->waiting = 0;
	}
	hold(v, v->needed, "is at");
	if (v->waiting != 0)
		hold(v, v->waiting, "cannot copy its waiting job, which is");
}

/* The next round reads a group whose head has changed since it was listed. */
static enum rk_code
visit_group(struct groups_pass *p, struct rk_error *err)
{
	struct visit v = {.pass = p,
			  .group = job_table_find(p->node, p->group.name)};
	enum rk_code rc;

	p->is_in_group = false;
	if (v.group == nullptr)
		return RK_OK;
	rc = job_table_read(p->node, v.group, p->portion, err);
	if (rc == RK_REJECTED) {
		pause_in_group(p);
		return RK_OK;
	}
	if (rc)
		return p->purpose.is_forced ? RK_OK : rc;
	if (!job_table_exists(v.group) || v.group->head_index > p->applied)
		return RK_OK;
	if (v.group->head_index != p->group.position.index ||
	    v.group->selection_index != p->group.selection.index)
		p->searched = 0;
	p->group.position.index = v.group->head_index;
	p->group.selection.index = v.group->selection_index;
	job_source_open(&v.source, p->node, v.group, nullptr);
	note_needs(&v);
	job_source_close(&v.source);
	return RK_OK;
}

static bool
is_selection(const struct node *n, struct slice key, const void *user)
{
	(void)n;
	(void)user;
	return key.len > strlen(KEY_SELECTIONS) &&
	       memcmp(key.data, KEY_SELECTIONS, strlen(KEY_SELECTIONS)) == 0;
}

static enum rk_code
read_groups(struct groups_pass *p, struct change *c, struct rk_error *err)
{
	while (next_group(p)) {
		if (visit_group(p, err))
			return err->code;
	}
	/* A group that is being created begins at the present first entry. */
	p->must_wait |= p->is_last && !p->is_under_way &&
			service_is_writing_any(p->node, is_selection, nullptr);
	if (p->is_under_way || p->must_wait)
		return postpone(p, c, err);
	if (p->hold.why[0] != '\0')
		forget_spec_of(c)->hold = p->hold;
	return RK_OK;
}

static void
stop_at_hold(const struct forget_spec *w, rk_index *first)
{
	if (w->hold.why[0] != '\0' && w->hold.at < *first)
		*first = w->hold.at;
}

enum rk_code
keep_groups(struct node *n, struct change *c, rk_index *first,
	    struct rk_error *err)
{
	struct forget_spec *w = forget_spec_of(c);

	/* A limit such as a size could advance faster than the groups. */
	if (w->wanted == 0)
		w->wanted = *first;
	if (*first > w->wanted)
		*first = w->wanted;
	if (w->is_forced)
		return RK_OK;
	/* Without a table, keep_keys() holds up the cut itself. */
	if (c->dry_run && n->addresses.version >= VERSION_KEYS &&
	    key_table_with_gap(n) == nullptr)
		return error_set(err, RK_REJECTED,
				 "the leader is still reading its keys");
	if (!w->has_read_groups &&
	    read_groups(resume(n, c, w->wanted, false), c, err))
		return err->code;
	w->has_read_groups = key_table(n) != nullptr;
	stop_at_hold(w, first);
	return RK_OK;
}

enum rk_code
keep_groups_prepare(struct node *n, struct change *c, rk_index *first,
		    struct rk_error *err)
{
	struct groups_pass *const p = resume(n, c, *first, true);
	const enum rk_code rc = read_groups(p, c, err);

	/* Another change waits. The next step waits for the remaining copies.
	 */
	if (rc == RK_REJECTED && p->is_copying && c->request == nullptr &&
	    c->next != nullptr) {
		*first = p->purpose.begin;
		n->forgetting->next_ms = n->now_ms + FORGET_OWN_MS;
		return RK_OK;
	}
	if (rc)
		return rc;
	stop_at_hold(forget_spec_of(c), first);
	return RK_OK;
}
