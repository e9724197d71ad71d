/* keep_groups.c - what forgetting does to the groups of raft-each(1). */

#include "member/retention/keep_groups.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "disk/history/backlog.h"
#include "member/node/key_table.h"
#include "member/queue/group_list.h"
#include "member/retention/forget_parts.h"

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
	struct position position; /* Of `group`. */
	/* The search for the first job of `group` goes on here in the next
	 * step; 0: that step begins with another group. */
	rk_index searched;
	/* What was found so far. */
	struct group_hold hold;
	bool must_wait;
};

static bool
can_resume(const struct groups_pass *p, const struct pass_purpose *purpose)
{
	return p != NULL && p->is_under_way &&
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
	p->is_requested = c->request != NULL;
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

	while (keys != NULL && !p->is_under_way) {
		if (p->searched != 0)
			return true;
		if (group_list_next(&p->list, keys, &p->group)) {
			p->step_groups++;
			/* Otherwise the next round gets it. */
			if (p->group.position.index <= p->applied)
				return true;
			continue;
		}
		if (!group_list_is_done(&p->list))
			p->is_under_way = (p->is_first_round ||
					   p->step_groups >= CHANGED_GROUPS) &&
					  portion_is_over(p->portion);
		else if (!next_round(p))
			break;
	}
	return false;
}

/* Keep the change `c` alive for the next pass of the reactor. */
static enum rk_code
postpone(const struct groups_pass *p, struct change *c, struct rk_error *err)
{
	if (c->request == NULL)
		c->until_ms = p->node->now_ms + FORGET_OWN_MS;
	error_set(err, RK_REJECTED, "still %s the positions of groups",
		  p->must_wait ? "writing" : "reading");
	return error_hint(err, FORGET_SOON);
}

/* Search for the group's first job that is not claimed. It has none among the
 * kept entries before `*job`; `*is_found`: that entry is one. If the pass
 * `is_under_way` afterwards, the search is unfinished. */
static enum rk_code
find_job(struct groups_pass *p, rk_index *job, bool *is_found,
	 struct rk_error *err)
{
	struct history *h = machine_history(p->node->machine);
	const rk_index from = p->searched != 0 ? p->searched : p->position.next;
	struct backlog b = {.oldest = from};
	struct selection selection;
	bool is_known, is_done = false, is_late = false;

	p->searched = 0;
	if (group_list_selection(p->node, &p->group, &selection, &is_known,
				 err))
		return err->code;
	while (is_known && !is_done && !is_late) {
		if (backlog_step(&b, h, &selection, from,
				 b.count > 0 ? b.to : p->horizon, &is_done,
				 err))
			return err->code;
		is_late = !is_done && b.count == 0 && b.oldest > from &&
			  portion_is_over(p->portion);
	}
	if (is_late && b.oldest < p->purpose.end) {
		p->searched = b.oldest;
		p->is_under_way = true;
	}
	*job = b.oldest;
	*is_found = b.has_oldest;
	return RK_OK;
}

/* Write the group's changed position, unless a worker has written a newer one,
 * which the next round reads. False: there is no room for it. Copies have the
 * first claim to the reserve of full disks, so only the last pass uses it. */
static bool
write_position(struct groups_pass *p)
{
	struct node *n = p->node;
	char why[256];
	const bool is_short = space_refuses(n, why);
	struct group now;

	if (!p->is_last && (p->is_dry_run || is_short))
		return true;
	if (!group_list_find(key_table(n), slice_of(p->group.name), &now) ||
	    now.position.index != p->group.position.index ||
	    now.selection.index != p->group.selection.index)
		return true;
	if (is_short &&
	    (!p->is_requested ||
	     !forgetting_use_reserve(n, strlen(p->group.name) + 256)))
		return false;
	group_list_write(n, &p->group, &p->position, is_short);
	p->must_wait |= p->is_last;
	return true;
}

/* Move the group past the entries that are not its jobs. If the cut is forced,
 * record its first job if that is to be forgotten. `*next` gets the new
 * position, if there is one. */
static enum rk_code
move(struct groups_pass *p, rk_index *next, struct rk_error *err)
{
	struct position *position = &p->position;
	const rk_index end = p->purpose.end;
	bool has_gap = position->next < p->purpose.begin, is_found = false;
	rk_index job = 0;

	if (position->next == 0 || position->next >= end ||
	    (has_gap && position->count > 0))
		return RK_OK;
	if (find_job(p, &job, &is_found, err))
		return err->code;
	if (p->is_under_way)
		return RK_OK;
	if (p->purpose.is_forced && is_found && job < end) {
		/* Workers with a backlog would claim it at once. */
		if (position->count > 0)
			return RK_OK;
		position_add(position,
			     (struct position_range){
				     has_gap ? position->next : job, job, 0});
		position->next = job + 1;
	} else if (!has_gap && job > position->next) {
		position->next = job;
	} else {
		return RK_OK;
	}
	if (write_position(p))
		*next = position->next;
	return RK_OK;
}

/* Entries that the group needs are forgotten already, and so hold nothing. Set
 * `*needed` to the first one that is left. */
static enum rk_code
pass_loss(struct groups_pass *p, rk_index *needed, struct rk_error *err)
{
	const struct position *position = &p->position;
	const rk_index begin = p->purpose.begin;
	bool is_found;

	*needed = begin;
	for (size_t i = 0; i < position->count; i++) {
		if (position->ranges[i].to < begin)
			continue;
		if (position->ranges[i].from > begin)
			*needed = position->ranges[i].from;
		return RK_OK;
	}
	if (position->next < begin)
		return find_job(p, needed, &is_found, err);
	*needed = position->next;
	return move(p, needed, err);
}

/* Note what the group needs, and move it if it has no job there. A group whose
 * entries cannot be searched needs them all. */
static enum rk_code
note_needs(struct groups_pass *p, struct rk_error *err)
{
	struct rk_error ignored;
	rk_index needed;

	if (p->searched == 0 &&
	    group_list_position(p->node, &p->group, &p->position, err))
		return p->purpose.is_forced ? RK_OK : err->code;
	needed = position_needed(&p->position);
	if (p->purpose.is_forced ||
	    (needed == p->position.next && needed >= p->purpose.begin))
		(void)!move(p, &needed, &ignored);
	else if (needed != 0 && needed < p->purpose.begin)
		(void)!pass_loss(p, &needed, &ignored);
	if (p->purpose.is_forced || p->is_under_way || needed >= p->purpose.end)
		return RK_OK;
	if (p->hold.why[0] != '\0' && needed >= p->hold.at)
		return RK_OK;
	p->hold.at = needed;
	if (needed == 0)
		snprintf(p->hold.why, sizeof p->hold.why,
			 "the position of the group %s is unreadable",
			 p->group.name);
	else
		snprintf(p->hold.why, sizeof p->hold.why,
			 "the group %s is at entry %" PRIu64, p->group.name,
			 needed);
	return RK_OK;
}

static enum rk_code
read_groups(struct groups_pass *p, struct change *c, struct rk_error *err)
{
	while (next_group(p)) {
		if (note_needs(p, err))
			return err->code;
	}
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
	    key_table_with_gap(n) == NULL)
		return error_set(err, RK_REJECTED,
				 "the leader is still reading its keys");
	if (!w->has_read_groups &&
	    read_groups(resume(n, c, w->wanted, false), c, err))
		return err->code;
	w->has_read_groups = key_table(n) != NULL;
	stop_at_hold(w, first);
	return RK_OK;
}

enum rk_code
keep_groups_prepare(struct node *n, struct change *c, rk_index *first,
		    struct rk_error *err)
{
	if (read_groups(resume(n, c, *first, true), c, err))
		return err->code;
	stop_at_hold(forget_spec_of(c), first);
	return RK_OK;
}
