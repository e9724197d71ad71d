/* group_list.h - the groups of raft-each(1) in a member's table of keys. */

#ifndef API_GROUP_LIST_H
#define API_GROUP_LIST_H

#include "machine/keys.h"
#include "machine/tally.h"
#include "node/node.h"
#include "records/position.h"

/* A group has a position, a selection, or both. An index of 0: it has none. */
struct group {
	char name[LIMIT_KEY_BYTES + 1];
	struct key_entry position, selection;
};

/* Initialize with zeros. */
struct group_list {
	size_t row;
	bool has_passed_positions;
};

/* Get the next group, in no particular order; false: there is no more. */
bool group_list_next(struct group_list *list, const struct keys *keys,
		     struct group *g);

/* Get the group with this name; false: there is none. */
bool group_list_find(const struct keys *keys, struct slice name,
		     struct group *g);

/* Read the position of a group, or the one that applies if it has none.
 * `p->next` is 0 if it is erased or malformed. */
RK_CHECKED enum rk_code group_list_position(struct node *n,
					    const struct group *g,
					    struct position *p,
					    struct rk_error *err);

/* Read which entries are the group's jobs. `*is_known` is false if that is not
 * recorded, erased or malformed. */
RK_CHECKED enum rk_code
group_list_selection(struct node *n, const struct group *g, struct selection *s,
		     bool *is_known, struct rk_error *err);

#endif /* API_GROUP_LIST_H */
