/* group_list.c - the groups of raft-each(1) in a member's table of keys. */

#include "member/queue/group_list.h"

#include <stdio.h>
#include <string.h>

#include "member/history/cursor.h"

/* The most groups in a step. Each may need a search in the log. */
#define STEP_GROUPS 32

bool
group_list_find(const struct keys *keys, struct slice name, struct group *g)
{
	bool has_position;

	snprintf(g->name, sizeof g->name, "%.*s", (int)name.len,
		 (const char *)name.data);
	if (g->name[0] == KEY_RESERVED)
		return false;
	g->position = g->selection = (struct key_entry){};
	has_position = keys_find_in(keys, KEY_POSITIONS, g->name, &g->position);
	return keys_find_in(keys, KEY_SELECTIONS, g->name, &g->selection) ||
	       has_position;
}

struct group_list
group_list_new(rk_index since)
{
	const struct folder_walk w = {.step_keys = STEP_GROUPS, .since = since};

	return (struct group_list){w, w};
}

static bool
next_in(const char *folder, struct folder_walk *w, const struct keys *keys,
	struct group *g)
{
	size_t skip = strlen(folder);
	struct key_entry ignored;
	struct slice key;

	while (keys_walk(keys, folder, w, &key, &ignored)) {
		if (group_list_find(
			    keys,
			    (struct slice){key.data + skip, key.len - skip}, g))
			return true;
	}
	return false;
}

bool
group_list_next(struct group_list *list, const struct keys *keys,
		struct group *g)
{
	if (!list->positions.is_done &&
	    next_in(KEY_POSITIONS, &list->positions, keys, g))
		return true;
	while (list->positions.is_done &&
	       next_in(KEY_SELECTIONS, &list->selections, keys, g)) {
		if (g->position.index == 0)
			return true;
	}
	return false;
}

bool
group_list_is_done(const struct group_list *list)
{
	return list->selections.is_done;
}

enum rk_code
group_list_selection(struct node *n, const struct group *g, struct selection *s,
		     bool *is_known, struct rk_error *err)
{
	struct bytes text = {};
	enum rk_code rc = RK_OK;

	if (g->selection.index != 0)
		rc = cursor_read_data(n, g->selection.at, &text, err);
	bytes_append_char(&text, '\0');
	*is_known = selection_read(s, g->name, (char *)text.data);
	bytes_close(&text);
	return rc;
}

bool
group_list_is_paused(const struct keys *keys, const char *name)
{
	char key[2 * LIMIT_KEY_BYTES];
	struct key_entry ignored;

	snprintf(key, sizeof key, KEY_ATTEMPTS "%s" KEY_PAUSED, name);
	return keys_find(keys, slice_of(key), &ignored);
}
