/* group_guard.c - which keys of groups a client may write. */

#include "member/api/group_guard.h"

#include "base/error.h"
#include "member/history/key_table.h"
#include "member/leader/service.h"
#include "member/queue/group_list.h"
#include "member/queue/job_key.h"
#include "member/queue/job_table.h"

struct guard {
	struct node *node;
	struct guard_verdict *verdict;
	/* The entry that is judged. */
	struct slice key;
	bool deletes;
	char name[LIMIT_KEY_BYTES + 1]; /* Of its group. */
	struct job_group *group; /* The last one that was read; or null. */
};

static void
refuse_leaders_key(const struct guard *g)
{
	struct guard_verdict *const v = g->verdict;

	v->what = GUARD_REFUSES;
	v->problem = PROBLEM_FORBIDDEN;
	error_set(&v->why, RK_DENIED, "only the leader writes %.*s",
		  (int)g->key.len, (const char *)g->key.data);
	error_hint(&v->why, "use raft-each; a worker older than 0.11.0 must be "
			    "upgraded, see raftkit-upgrade(7)");
}

static void
refuse_failed_key(const struct guard *g, const char *reason)
{
	struct guard_verdict *const v = g->verdict;

	v->what = GUARD_REFUSES;
	v->problem = PROBLEM_BAD_REQUEST;
	error_set(&v->why, RK_USAGE,
		  "%.*s is the key of a failed job, but %s %s", (int)g->key.len,
		  (const char *)g->key.data, reason, g->name);
	error_hint(&v->why, "workers skip keys that end in /failed/NUMBER; use "
			    "another, such as one that ends in /failed-NUMBER");
}

/* Read the group into `g->group`. False: it has no keys, or there is a verdict.
 */
static bool
read_group(struct guard *g)
{
	struct node *const n = g->node;
	struct rk_error ignored;

	if (g->group != nullptr && strcmp(g->group->name, g->name) == 0)
		return true;
	if (job_table_version(n) == 0) {
		g->verdict->what = GUARD_LOADS;
		return false;
	}
	g->group = job_table_find(n, g->name);
	if (g->group == nullptr)
		return false;
	if (job_table_read(n, g->group, budget_portion(&n->budget), &ignored))
		g->verdict->what = GUARD_LOADS;
	return g->verdict->what == GUARD_ALLOWS;
}

static bool
is_being_created(const struct guard *g)
{
	char key[JOB_KEY_BYTES];

	return service_is_writing(g->node, job_key_join(key, KEY_POSITIONS,
							g->name, "")) ||
	       service_is_writing(
		       g->node, job_key_join(key, KEY_SELECTIONS, g->name, ""));
}

/* Whether the failed key names an entry of the log. */
static bool
has_index(const struct guard *g)
{
	struct group_key k;

	return group_key_parse(g->key.data, g->key.len, &k) &&
	       k.job <= machine_applied(g->node->machine);
}

static void
judge_failed_key(struct guard *g)
{
	const struct keys *const keys = key_table(g->node);
	const bool is_converted =
		read_group(g) && job_table_is_converted(g->group);
	struct key_entry entry;
	struct group group;

	if (g->verdict->what != GUARD_ALLOWS || g->deletes ||
	    keys_find(keys, g->key, &entry))
		return;
	if (is_converted && !has_index(g))
		refuse_failed_key(g, "its number is no index for the group");
	else if (group_list_find(keys, slice_of(g->name), &group))
		return;
	else if (is_being_created(g))
		g->verdict->what = GUARD_WAITS;
	else
		refuse_failed_key(g, "there is no group");
}

/* Find the kind of the entry's key, and the name of its group. */
static enum job_key_kind
read_key(struct guard *g)
{
	struct slice name;
	const enum job_key_kind kind = job_key_read(g->key, &name);

	if (kind != JOB_KEY_NONE) {
		memcpy(g->name, name.data, name.len);
		g->name[name.len] = '\0';
	}
	return kind;
}

static void
judge(struct guard *g)
{
	const enum job_key_kind kind = read_key(g);

	if (kind == JOB_KEY_FAILED)
		judge_failed_key(g);
	else if (kind == JOB_KEY_GROUP || kind == JOB_KEY_JOB ||
		 (kind == JOB_KEY_LEASE && !g->deletes))
		refuse_leaders_key(g);
}

void
group_guard_judge(struct node *n, const struct append_body *b,
		  struct guard_verdict *v)
{
	const size_t count = b->keys.each != nullptr ? b->count : 1;
	struct guard g = {.node = n, .verdict = v};

	v->what = GUARD_ALLOWS;
	for (size_t i = 0; i < count && v->what == GUARD_ALLOWS; i++) {
		g.key = append_body_key(b, i);
		g.deletes = append_body_type(b, i) == RK_ENTRY_DELETE;
		judge(&g);
	}
}

/* Whether the entry's key is the lease of a worker that has written it itself.
 */
static bool
is_old_lease(struct guard *g)
{
	struct key_entry entry;

	if (read_key(g) != JOB_KEY_LEASE || !read_group(g) ||
	    !g->group->head.is_old ||
	    !keys_find(key_table(g->node), g->key, &entry))
		return false;
	for (size_t i = 0; i < g->group->lease_count; i++) {
		if (g->group->leases[i].index == entry.index)
			return g->group->leases[i].is_old;
	}
	return false;
}

void
group_guard_judge_renewal(struct node *n, struct slice key,
			  struct guard_verdict *v)
{
	struct guard g = {.node = n, .verdict = v, .key = key};

	v->what = GUARD_ALLOWS;
	if (is_old_lease(&g))
		refuse_leaders_key(&g);
}
