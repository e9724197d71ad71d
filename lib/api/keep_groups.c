/* keep_groups.c - what forgetting does to the groups of raft-each(1). */

#include "api/keep_groups.h"

#include <stdio.h>

#include "api/append.h"
#include "api/append_parts.h"
#include "api/forget.h"
#include "api/group_list.h"
#include "base/error.h"
#include "base/mem.h"
#include "machine/backlog.h"
#include "node/key_table.h"

/* A pass over all groups. */
struct pass {
	struct node *node;
	rk_index begin;   /* The first entry that is kept now. */
	rk_index end;     /* The entries before it are to be forgotten. */
	rk_index horizon; /* No group is moved beyond it. */
	struct portion portion;
	struct group_list list;
	struct group group;
	struct position position; /* Of that group. */
};

static void
pass_init(struct pass *p, struct node *n, rk_index end, rk_index horizon)
{
	*p = (struct pass){.node = n,
			   .begin = history_first(machine_history(n->machine)),
			   .end = end,
			   .horizon = horizon,
			   .portion = budget_portion(&n->budget)};
}

static bool
next_group(struct pass *p)
{
	const struct keys *keys = key_table(p->node);

	return keys != NULL && group_list_next(&p->list, keys, &p->group);
}

/* Search for the group's first job that is not claimed. It has none among the
 * kept entries before `*job`; `*is_found`: that entry is one. */
static enum rk_code
find_job(const struct pass *p, rk_index *job, bool *is_found,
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

/* Write p->position, unless another one is on its way. Workers write a position
 * only if it is still the one that they have read. */
static void
append_position(const struct pass *p)
{
	char key[2 * LIMIT_KEY_BYTES], text[POSITION_BYTES];
	size_t len = (size_t)snprintf(key, sizeof key, KEY_POSITIONS "%s",
				      p->group.name);
	struct appends *appends = p->node->appends;
	struct append_wait *w;
	struct append_body *b;

	if (claims_has(&appends->claims, (struct slice){(uint8_t *)key, len}))
		return;
	w = append_wait_new(appends);
	b = &w->body;
	bytes_append(&b->decoded, text, position_format(&p->position, text));
	b->entries = mem_alloc(1, sizeof *b->entries);
	b->entries[0] = (struct slice){b->decoded.data, b->decoded.len};
	b->count = 1;
	bytes_append(&b->keys.all, key, len);
	b->keys.is_used = true;
	b->keys.type = RK_ENTRY_DATA;
	append_admit(p->node, w);
}

/* Move the group past the entries that are not its jobs. With `is_losing`,
 * record its first job if that is to be forgotten. `*is_moving`: a new position
 * is on its way, from here or from a worker. */
static enum rk_code
move(struct pass *p, bool is_losing, bool *is_moving, struct rk_error *err)
{
	struct position *position = &p->position;
	bool has_gap = position->next < p->begin, is_found = false;
	char why[256];
	rk_index job = 0;

	*is_moving = false;
	if (position->next == 0 || position->next >= p->end ||
	    (has_gap && position->count > 0) || space_refuses(p->node, why))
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
	append_position(p);
	*is_moving = true;
	return RK_OK;
}

enum rk_code
keep_groups(struct node *n, rk_index *first, char why[KEEP_GROUPS_WHY_BYTES],
	    struct rk_error *err)
{
	rk_index held = *first, needed;
	bool is_idle, is_moving;
	struct pass p;

	why[0] = '\0';
	pass_init(&p, n, *first, *first);
	while (next_group(&p)) {
		if (group_list_position(n, &p.group, &p.position, err))
			return err->code;
		needed = position_needed(&p.position);
		if (needed >= p.end)
			continue;
		is_idle = needed == p.position.next && needed >= p.begin;
		if (is_idle && move(&p, false, &is_moving, err))
			return err->code;
		if (needed < *first)
			*first = needed;
		if (is_idle && is_moving) {
			n->forgetting.next_ms = n->now_ms + FORGET_OWN_MS;
		} else if (needed < held) {
			held = needed;
			snprintf(why, KEEP_GROUPS_WHY_BYTES,
				 "the group %s is at entry %" PRIu64,
				 p.group.name, needed);
		}
	}
	return RK_OK;
}

enum rk_code
keep_groups_prepare(struct node *n, struct change *c, rk_index first,
		    struct rk_error *err)
{
	bool is_moving, must_wait = false;
	struct rk_error ignored;
	struct pass p;

	/* To the end of the log, so that the next steps need no write. */
	pass_init(&p, n, first, machine_applied(n->machine) + 1);
	while (next_group(&p)) {
		if (!group_list_position(n, &p.group, &p.position, &ignored) &&
		    !move(&p, true, &is_moving, &ignored))
			must_wait |= is_moving;
	}
	if (!must_wait)
		return RK_OK;
	/* A limit such as a size could advance faster than the groups. */
	c->forget.by = FORGET_BEFORE_INDEX;
	c->forget.limit = first;
	if (c->request == NULL)
		c->until_ms = n->now_ms + FORGET_OWN_MS;
	error_set(err, RK_REJECTED, "still writing the positions of groups");
	return error_hint(err, "try again soon");
}

void
keep_groups_warn(struct node *n, rk_index first)
{
	struct rk_error ignored;
	struct pass p;

	pass_init(&p, n, first, first);
	while (next_group(&p)) {
		if (!group_list_position(n, &p.group, &p.position, &ignored) &&
		    position_needed(&p.position) < first)
			trace_line(
				n->trace, TRACE_WARNING,
				"--keep has forgotten entries that the group "
				"%s has not done",
				p.group.name);
	}
}
