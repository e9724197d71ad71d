/* dispatch.c - the leader gives the workers of groups their next jobs. */

#include "member/queue/dispatch.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "disk/history/backlog.h"
#include "member/leader/service.h"
#include "member/node/cursor.h"
#include "member/node/key_table.h"
#include "member/queue/group_list.h"

/* The most groups in a tick. The others have their turn in the next one. */
#define DRAFTS_MOST 64

struct draft {
	struct group group;
	struct selection selection;
	struct position position;
	bool is_paused, has_changed;
};

static bool
is_writing(const struct node *n, const char *prefix, const char *group,
	   const char *suffix)
{
	char key[2 * LIMIT_KEY_BYTES];

	snprintf(key, sizeof key, "%s%s%s", prefix, group, suffix);
	return leader_is_writing(n, slice_of(key));
}

/* Whether the table has the newest entries of all keys that decide `o`. */
static bool
can_decide(const struct node *n, const struct dispatch_order *o)
{
	return key_table(n) != NULL && leader_is_up_to_date(n) &&
	       !is_writing(n, KEY_POSITIONS, o->group, "") &&
	       !is_writing(n, KEY_SELECTIONS, o->group, "") &&
	       !is_writing(n, KEY_ATTEMPTS, o->group, KEY_PAUSED) &&
	       !leader_is_writing(n, slice_of(o->lease));
}

static enum rk_code
read_draft(struct node *n, const char *name, struct draft *draft,
	   struct rk_error *err)
{
	struct group *g = &draft->group;
	char why[256];
	bool is_known;

	if (space_refuses(n, why))
		return error_set(err, RK_REJECTED, "%s", why);
	if (!group_list_find(key_table(n), slice_of(name), g) ||
	    g->position.index == 0)
		return error_set(err, RK_REJECTED, "the group has no position");
	if (group_list_position(n, g, &draft->position, err) ||
	    group_list_selection(n, g, &draft->selection, &is_known, err))
		return err->code;
	if (!is_known || draft->position.next == 0)
		return error_set(err, RK_REJECTED,
				 "the records of the group cannot be read");
	draft->is_paused = group_list_is_paused(key_table(n), name);
	draft->has_changed = false;
	return RK_OK;
}

static struct draft *
find_draft(const struct dispatch *d, const char *name)
{
	size_t i;

	for (i = 0; i < d->count; i++) {
		if (strcmp(d->drafts[i].group.name, name) == 0)
			return &d->drafts[i];
	}
	return NULL;
}

/* NULL: see `err`. */
static struct draft *
add_draft(struct node *n, struct dispatch *d, const char *name,
	  struct rk_error *err)
{
	d->drafts =
		mem_grow(d->drafts, &d->cap, d->count + 1, sizeof *d->drafts);
	return read_draft(n, name, &d->drafts[d->count], err)
		       ? NULL
		       : &d->drafts[d->count++];
}

static enum rk_code
check_order(const struct node *n, const struct draft *draft,
	    const struct dispatch_order *o, struct rk_error *err)
{
	const struct position_step *s = &o->step;
	struct key_entry lease = {.index = 0};

	if (draft->group.selection.index != o->selection)
		return error_set(err, RK_REJECTED,
				 "the group has another selection");
	/* Such a step could undo itself, and would be applied without end. */
	if (s->take > 0 && s->part_count > 0 &&
	    s->parts[0].from == s->old.from && s->parts[0].worker != s->worker)
		return error_set(
			err, RK_REJECTED,
			"the worker returns its first job, and takes jobs");
	keys_find(key_table(n), slice_of(o->lease), &lease);
	return s->take == 0 || lease.index == s->worker
		       ? RK_OK
		       : error_set(err, RK_REJECTED,
				   "the worker has lost its key");
}

/* Search for a portion of the budget. Fewer jobs than it wants will do for a
 * step. `*is_done`: it has found one, or reached the end. */
static enum rk_code
search(struct node *n, const struct draft *draft, uint64_t most,
       struct position_range where, struct position_jobs *jobs, bool *is_done,
       struct rk_error *err)
{
	const struct portion portion = budget_portion(&n->budget);
	struct history *h = machine_history(n->machine);
	const rk_index end = history_last(h) + 1;
	const rk_index to = where.to != 0 ? where.to + 1 : end;
	struct backlog_search s = {.at = where.from};

	if (where.from < history_first(h) || where.from > end || to > end)
		return error_set(err, RK_REJECTED,
				 "the next entries of the group are not here");
	do {
		if (backlog_search(&s, h, &draft->selection, to, most, err))
			return err->code;
	} while (s.at < to && s.count < most && !portion_is_over(portion));
	*jobs = (struct position_jobs){s.first, s.last, s.at};
	*is_done = s.count > 0 || s.at == to;
	return RK_OK;
}

/* `*has_changed` is as for position_step_take(). */
static enum dispatch_result
take(struct node *n, struct draft *draft, struct position_step *step,
     bool *has_changed, struct rk_error *why)
{
	struct position_range where;
	struct position_jobs jobs;
	bool is_done = false;

	if (draft->is_paused ||
	    !position_step_wants(&draft->position, step, &where))
		return DISPATCH_DONE;
	if (search(n, draft, step->take, where, &jobs, &is_done, why))
		return DISPATCH_REFUSED;
	if (!is_done && where.to == 0) {
		step->seen = jobs.searched;
		return DISPATCH_SEARCHES;
	}
	if (is_done && position_step_take(&draft->position, step, where, jobs,
					  has_changed))
		return DISPATCH_DONE;
	error_set(why, RK_REJECTED, "%s",
		  is_done ? "the group has too many ranges"
			  : "the jobs of a range are too far apart");
	return DISPATCH_REFUSED;
}

enum dispatch_result
dispatch_apply(struct node *n, struct dispatch *d, struct dispatch_order *o,
	       struct rk_error *why)
{
	struct draft *draft = find_draft(d, o->group);
	enum dispatch_result result;
	bool has_changed;

	if (!can_decide(n, o))
		return DISPATCH_WAITS;
	if (draft == NULL && d->count == DRAFTS_MOST)
		return DISPATCH_SEARCHES;
	if (draft == NULL)
		draft = add_draft(n, d, o->group, why);
	if (draft == NULL || check_order(n, draft, o, why))
		return DISPATCH_REFUSED;
	has_changed = position_step_release(&draft->position, &o->step);
	result = take(n, draft, &o->step, &has_changed, why);
	if (!has_changed)
		return result;
	draft->has_changed = true;
	o->changed = draft->group.position.index;
	return DISPATCH_WAITS;
}

void
dispatch_write(struct node *n, struct dispatch *d)
{
	size_t i;

	for (i = 0; i < d->count; i++) {
		if (d->drafts[i].has_changed)
			group_list_write(n, &d->drafts[i].group,
					 &d->drafts[i].position, false);
	}
	mem_free(d->drafts);
	*d = (struct dispatch){.count = 0};
}

bool
dispatch_is_proven(const struct node *n, const struct dispatch_order *o)
{
	struct key_entry position;

	return o->changed != 0 && key_table(n) != NULL &&
	       keys_find_in(key_table(n), KEY_POSITIONS, o->group, &position) &&
	       position.index > o->changed;
}

enum rk_code
dispatch_report(struct node *n, const struct dispatch_order *o,
		struct bytes *out, struct rk_error *err)
{
	const struct keys *keys = key_table(n);
	struct bytes text = {.data = NULL};
	struct key_entry position;
	enum rk_code rc;

	if (keys == NULL ||
	    !keys_find_in(keys, KEY_POSITIONS, o->group, &position))
		return error_set(err, RK_REJECTED, "the group has no position");
	rc = line_read_data(n, position.at, &text, err);
	if (!rc) {
		bytes_append_char(out, '{');
		json_put_u64(out, "index", position.index);
		json_put_text(out, "position", (const char *)text.data,
			      text.len);
		json_put_bool(out, "paused",
			      group_list_is_paused(keys, o->group));
		bytes_append_text(out, "}\n");
	}
	bytes_close(&text);
	return rc;
}
