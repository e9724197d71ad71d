/* group_state.c - a worker's view of its group: position, keys and workers. */

#include "client/worker/group_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "records/holder.h"

enum rk_code
group_state_init(struct group_state *g, const char *name, struct rk_error *err)
{
	if (name == NULL)
		return error_set(err, RK_USAGE, "the group's name is missing");
	/* A name with * would select the keys of other groups. */
	if (rk_key_check(name, err))
		return err->code;
	memcpy(g->name, name, strlen(name) + 1);
	snprintf(g->key, sizeof g->key, KEY_POSITIONS "%s", name);
	snprintf(g->selection_key, sizeof g->selection_key, KEY_SELECTIONS "%s",
		 name);
	snprintf(g->pause_key, sizeof g->pause_key,
		 KEY_ATTEMPTS "%s" KEY_PAUSED, name);
	return RK_OK;
}

enum rk_code
group_state_advise_removal(const struct group_state *g, const char *before,
			   struct rk_error *err)
{
	char word[RK_KEY_BYTES + 3];

	return error_hint(err,
			  "%sto start over at the first kept entry, drop the "
			  "jobs of --waiting and repeat finished jobs, delete "
			  "its position: raft-each --remove -g %s",
			  before, rk_shell_word(g->name, word, sizeof word));
}

enum rk_code
group_state_get(struct rk_client *client, struct group_state *g,
		struct rk_error *err)
{
	return group_state_await(client, g, 0, err);
}

enum rk_code
group_state_await(struct rk_client *client, struct group_state *g,
		  uint64_t wait_ms, struct rk_error *err)
{
	struct rk_key_value value;
	const enum rk_code rc =
		rk_client_key_get(client, g->key, RK_LINEARIZABLE, g->index,
				  wait_ms, &value, err);

	if (!rc && wait_ms > 0 && value.index == g->index)
		return RK_OK;
	g->is_current = false;
	if (rc && rc != RK_ABSENT)
		return rc;
	if (rc && value.index != 0) {
		error_set(err, RK_FAILED,
			  "the position of the group %s was erased (key %s, "
			  "entry %" PRIu64 ")",
			  g->name, g->key, value.index);
		return group_state_advise_removal(g, "", err);
	}
	g->index = value.index;
	g->is_current = position_parse(&g->position, value.data, value.len) ||
			value.index == 0;
	if (g->is_current)
		return RK_OK;
	error_set(err, RK_CORRUPT, "%s: not the position of a group", g->key);
	return group_state_advise_removal(
		g, "a newer version or another program may have written it; ",
		err);
}

enum rk_code
group_state_put(struct rk_client *client, struct group_state *g,
		const char *conditions, struct rk_error *err)
{
	char only_if[KEY_CALLS_CONDITIONS_BYTES], text[POSITION_BYTES];
	const struct rk_data data = {text, position_format(&g->position, text)};
	const rk_index known = g->index;
	struct rk_key_value selection;
	enum rk_code rc;

	snprintf(only_if, sizeof only_if, "%" PRIu64 "\n%s=%" PRIu64 "\n%s",
		 g->index, g->selection_key, g->selection, conditions);
	rc = key_calls_put(client, g->key, only_if, data, &g->index, err);
	g->is_current = !rc;
	if (rc != RK_ABSENT)
		return rc;
	if (group_state_get(client, g, err))
		return err->code;
	if (g->index != known)
		return RK_ABSENT;
	if (key_calls_get(client, g->selection_key, &selection, err))
		return err->code;
	if (selection.index == g->selection)
		return RK_ABSENT;
	return error_set(err, RK_REJECTED, "the group %s %s", g->name,
			 selection.index == 0 ? "was removed"
					      : "has changed its keys");
}

/* ---- workers ---- */

struct listing {
	const struct group_state *group;
	struct group_workers *workers;
	bool is_live[POSITION_RANGES];
};

static bool
note_worker(void *user, const struct rk_entry *entry)
{
	struct listing *l = user;
	const struct position *p = &l->group->position;
	const struct position_range *range = NULL;
	const size_t skip = strlen(KEY_WORKERS) + strlen(l->group->name) + 1;
	struct group_workers *w = l->workers;
	char key[RK_KEY_BYTES + 1];
	struct group_worker *row;
	struct holder h;
	size_t i;

	for (i = 0; i < p->count; i++) {
		if (p->ranges[i].worker != entry->index)
			continue;
		l->is_live[i] = true;
		range = &p->ranges[i];
	}
	/* Other keys belong to a group whose name begins with this one's. */
	if (!rk_entry_key(entry, key) || strlen(key) <= skip ||
	    strchr(key + skip, '/') != NULL)
		return true;
	holder_parse(&h, (struct rk_data){entry->data, entry->len});
	w->rows = mem_grow(w->rows, &w->cap, w->count + 1, sizeof *w->rows);
	row = &w->rows[w->count++];
	*row = (struct group_worker){.lease = entry->index,
				     .is_failing = h.is_failing};
	if (range != NULL)
		row->busy_with = range->from;
	if (h.team.len == 0)
		w->teamless++;
	else
		snprintf(row->team, sizeof row->team, "%.*s", (int)h.team.len,
			 (const char *)h.team.data);
	return true;
}

enum rk_code
group_state_workers(struct rk_client *client, const struct group_state *g,
		    struct group_workers *workers, struct rk_error *err)
{
	struct group_workers found = {.count = 0};
	struct listing l = {.group = g, .workers = &found};
	char tree[KEY_CALLS_BYTES];
	size_t i;

	snprintf(tree, sizeof tree, KEY_WORKERS "%s/", g->name);
	if (key_calls_list(client, tree, note_worker, &l, err)) {
		mem_free(found.rows);
		return err->code;
	}
	for (i = g->position.count; i-- > 0;) {
		found.is_busy |= l.is_live[i];
		if (!l.is_live[i] &&
		    g->position.ranges[i].worker > POSITION_UNSTARTED)
			found.lost = g->position.ranges[i].worker;
	}
	mem_free(workers->rows);
	*workers = found;
	return RK_OK;
}

bool
group_workers_have(const struct group_workers *workers, rk_index lease)
{
	size_t i;

	for (i = 0; lease != 0 && i < workers->count; i++) {
		if (workers->rows[i].lease == lease)
			return true;
	}
	return false;
}
