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

/* The most groups of which the trace warns by name at one time. */
#define WARNINGS 100

/* The pause between two searches for a group that the setting endangers. */
#define RISK_MS 10000

/* A later round is not interrupted before it has read this many groups. */
#define CHANGED_GROUPS 1024

/* A pass over all groups. With many of them it takes several steps, between
 * which entries are applied. Then further rounds read the groups that were
 * written meanwhile, until one round is not interrupted. */
struct groups_pass {
	struct node *node;
	bool is_for_rules;
	bool is_requested; /* By a client, so full disks may use their reserve.
			    */
	rk_index begin;    /* The first entry that is kept now. */
	rk_index end;      /* The entries before it are to be forgotten. */
	rk_index horizon;  /* No group is moved beyond it. */
	struct portion portion;
	struct group_list list;
	rk_index applied; /* When this round began. */
	bool is_first_round;
	size_t step_groups; /* Of this round, in this step. */
	bool is_under_way;
	uint64_t step_ms; /* When its last step began. */
	struct group group;
	struct position position; /* Of `group`. */
	/* What was found so far. */
	rk_index needed; /* The first entry that a group needs, or `end`. */
	rk_index held; /* Like `needed`, without groups that are being moved. */
	char why[KEEP_GROUPS_WHY_BYTES];
	bool must_wait;
	size_t behind; /* The number of groups that are before `end`. */
	/* Of the first groups that are `behind`; each ends with a 0. */
	struct bytes names;
};

/* Continue the pass, or begin one. A request may end before its pass does, and
 * is then repeated. */
static struct groups_pass *
resume(struct node *n, bool is_for_rules, rk_index end)
{
	struct groups_pass *p = n->forgetting->groups;

	if (p == NULL || !p->is_under_way || p->is_for_rules != is_for_rules ||
	    p->end != end || n->now_ms >= p->step_ms + FORGET_REPEAT_MS) {
		keep_groups_close(n);
		p = n->forgetting->groups = mem_alloc(1, sizeof *p);
		p->node = n;
		p->is_for_rules = is_for_rules;
		p->end = p->needed = p->held = end;
		p->list = group_list_new(0);
		p->applied = machine_applied(n->machine);
		p->is_first_round = true;
	}
	p->begin = history_first(machine_history(n->machine));
	/* To the end of the log, so that the next steps need no write. */
	p->horizon = is_for_rules ? end : machine_applied(n->machine) + 1;
	p->portion = budget_portion(&n->budget);
	p->step_ms = n->now_ms;
	p->step_groups = 0;
	p->is_under_way = false;
	return p;
}

void
keep_groups_close(struct node *n)
{
	if (n->forgetting->groups != NULL)
		bytes_close(&n->forgetting->groups->names);
	mem_free(n->forgetting->groups);
	n->forgetting->groups = NULL;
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
 * kept entries before `*job`; `*is_found`: that entry is one. */
static enum rk_code
find_job(const struct groups_pass *p, rk_index *job, bool *is_found,
	 struct rk_error *err)
{
	struct history *h = machine_history(p->node->machine);
	rk_index from = p->position.next;
	struct backlog b = {.oldest = from};
	struct selection selection;
	bool is_known, is_done = false;

	if (group_list_selection(p->node, &p->group, &selection, &is_known,
				 err))
		return err->code;
	while (is_known && !is_done) {
		if (backlog_step(&b, h, &selection, from,
				 b.count > 0 ? b.to : p->horizon, &is_done,
				 err))
			return err->code;
		is_done |= b.count == 0 && b.oldest > from &&
			   portion_is_over(p->portion);
	}
	*job = b.oldest;
	*is_found = b.has_oldest;
	return RK_OK;
}

/* Move the group past the entries that are not its jobs. With `is_losing`,
 * record its first job if that is to be forgotten. `*is_moving`: a new position
 * is on its way, from here or from a worker. */
static enum rk_code
move(struct groups_pass *p, bool is_losing, bool *is_moving,
     struct rk_error *err)
{
	struct position *position = &p->position;
	bool has_gap = position->next < p->begin, is_found = false;
	char why[256];
	const bool is_short = space_refuses(p->node, why);
	rk_index job = 0;

	*is_moving = false;
	if (position->next == 0 || position->next >= p->end ||
	    (has_gap && position->count > 0) || (is_short && !p->is_requested))
		return RK_OK;
	if (find_job(p, &job, &is_found, err))
		return err->code;
	if (is_losing && is_found && job < p->end) {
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
	if (is_short &&
	    !forgetting_use_reserve(p->node, strlen(p->group.name) + 256))
		return RK_OK;
	group_list_write(p->node, &p->group, position, is_short);
	*is_moving = true;
	return RK_OK;
}

/* For rules: note what the group needs, and move it if it has no job there. */
static enum rk_code
note_needs(struct groups_pass *p, struct rk_error *err)
{
	struct node *n = p->node;
	bool is_moving = false;
	rk_index needed;

	if (group_list_position(n, &p->group, &p->position, err))
		return err->code;
	needed = position_needed(&p->position);
	if (needed >= p->end)
		return RK_OK;
	if (needed == p->position.next && needed >= p->begin &&
	    move(p, false, &is_moving, err))
		return err->code;
	if (needed < p->needed)
		p->needed = needed;
	if (is_moving) {
		n->forgetting->next_ms = n->now_ms + FORGET_OWN_MS;
	} else if (needed < p->held) {
		p->held = needed;
		snprintf(p->why, sizeof p->why,
			 "the group %s is at entry %" PRIu64, p->group.name,
			 needed);
	}
	return RK_OK;
}

enum rk_code
keep_groups(struct node *n, struct change *c, rk_index *first,
	    char why[KEEP_GROUPS_WHY_BYTES], struct rk_error *err)
{
	struct groups_pass *p = resume(n, true, *first);

	while (next_group(p)) {
		if (note_needs(p, err))
			return err->code;
	}
	if (p->is_under_way)
		return postpone(p, c, err);
	*first = p->needed;
	memcpy(why, p->why, sizeof p->why);
	return RK_OK;
}

enum rk_code
keep_groups_prepare(struct node *n, struct change *c, rk_index first,
		    struct rk_error *err)
{
	struct groups_pass *p = resume(n, false, first);
	struct rk_error ignored;
	bool is_moving;

	p->is_requested = c->request != NULL;
	while (next_group(p)) {
		if (group_list_position(n, &p->group, &p->position, &ignored))
			continue;
		if (position_needed(&p->position) < first &&
		    p->behind++ < WARNINGS)
			bytes_append(&p->names, p->group.name,
				     strlen(p->group.name) + 1);
		if (!move(p, true, &is_moving, &ignored))
			p->must_wait |= is_moving;
	}
	if (!p->is_under_way && !p->must_wait)
		return RK_OK;
	/* A limit such as a size could advance faster than the groups. */
	forget_spec_of(c)->by = FORGET_BEFORE_INDEX;
	forget_spec_of(c)->limit = first;
	return postpone(p, c, err);
}

void
keep_groups_tick(struct node *n)
{
	struct forgetting *f = n->forgetting;
	struct group group;

	if (n->now_ms < f->risk_ms || !node_is_leader(n) ||
	    (n->settings.keep_bytes == 0 && n->settings.keep_ms == 0) ||
	    keep_limits_have_rules(n) || key_table(n) == NULL)
		return;
	if (group_list_next(&f->risk_list, key_table(n), &group)) {
		trace_line(n->trace, TRACE_WARNING,
			   "--keep has no rule, so it may forget unfinished "
			   "jobs, as of the group %s; see Retention and queues "
			   "in raft-node(1)",
			   group.name);
		f->risk_ms = UINT64_MAX;
	} else if (group_list_is_done(&f->risk_list)) {
		f->risk_list = group_list_new(0);
		f->risk_ms = n->now_ms + RISK_MS;
	}
}

void
keep_groups_warn(struct node *n)
{
	const struct groups_pass *p = n->forgetting->groups;
	const char *name;
	size_t at;

	for (at = 0; p != NULL && at < p->names.len; at += strlen(name) + 1) {
		name = (const char *)p->names.data + at;
		trace_line(n->trace, TRACE_WARNING,
			   "--keep has forgotten entries that the group %s has "
			   "not done",
			   name);
	}
	if (p != NULL && p->behind > WARNINGS)
		trace_line(n->trace, TRACE_WARNING,
			   "the same holds for %zu more groups",
			   p->behind - WARNINGS);
}
