/* group_list.h - the groups of raft-each(1) in a member's table of keys. */

#ifndef MEMBER_QUEUE_GROUP_LIST_H
#define MEMBER_QUEUE_GROUP_LIST_H

#include "disk/history/tally.h"
#include "disk/machine/keys.h"
#include "member/node/node.h"

/* A group has a position, a selection, or both. An index of 0: it has none. */
struct group {
	char name[LIMIT_KEY_BYTES + 1];
	struct key_entry position, selection;
};

/* A walk through the groups, in steps (see keys_walk()). It may miss a group
 * whose records are written meanwhile. */
struct group_list {
	struct folder_walk positions, selections;
};

/* Begin a walk. It skips groups that have not changed after the entry `since`.
 */
struct group_list group_list_new(rk_index since);

/* Get the next group, in no particular order. False: the step is over, or the
 * list is done. */
bool group_list_next(struct group_list *list, const struct keys *keys,
		     struct group *g);
bool group_list_is_done(const struct group_list *list);

/* Get the group with this name; false: there is none. */
bool group_list_find(const struct keys *keys, struct slice name,
		     struct group *g);

/* Read which entries are the group's jobs. `*is_known` is false if that is not
 * recorded, erased or malformed. */
[[nodiscard]] enum rk_code
group_list_selection(struct node *n, const struct group *g, struct selection *s,
		     bool *is_known, struct rk_error *err);

bool group_list_is_paused(const struct keys *keys, const char *name);

#endif /* MEMBER_QUEUE_GROUP_LIST_H */
