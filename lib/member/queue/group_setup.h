/* group_setup.h - create a group, change its keys, and remove it.
 *
 * The leader calls each function when the group is read (job_table_read()), and
 * none of its keys is being written. If the function adds entries to `b`, call
 * it again when those are applied or lost; otherwise its work is done. */

#ifndef MEMBER_QUEUE_GROUP_SETUP_H
#define MEMBER_QUEUE_GROUP_SETUP_H

#include "member/queue/kept_jobs.h"

/* `from` of a group that begins with the next entry. */
#define GROUP_FROM_NOW UINT64_MAX

struct group_wish {
	char selection[2 * LIMIT_KEY_BYTES]; /* records/selection_text.h */
	rk_index from; /* For a new group; 0: its oldest job, if only a copy. */
	bool new_key;
	/* Keep this from call to call, for all wishes of the group. */
	struct kept_jobs *kept;
	/* Set if this wish has done that. */
	bool has_created, has_changed_keys;
};

/* Make the group work on the keys of the wish. RK_USAGE: it has others.
 * RK_ABSENT: `from` is not in the log. RK_FAILED: see group_setup_check(); or
 * it would have too many kept jobs. RK_NO_LEADER: those are still searched for;
 * call it again soon. */
[[nodiscard]] enum rk_code group_setup_join(struct node *n,
					    const struct job_group *g,
					    struct group_wish *wish,
					    struct queue_batch *b,
					    struct rk_error *err);

/* RK_ABSENT: the group does not exist. RK_FAILED: its head or its selection is
 * unreadable. RK_REJECTED: it has no selection until a worker joins. */
[[nodiscard]] enum rk_code group_setup_check(const struct job_group *g,
					     struct rk_error *err);

/* Delete the keys of the source's group, except its failed keys. RK_REJECTED:
 * it has workers; or, unless `is_forced`, it has unfinished jobs, or may have.
 * RK_NO_LEADER: those are still searched for; call it again soon. */
[[nodiscard]] enum rk_code
group_setup_remove(struct node *n, struct job_source *s, bool is_forced,
		   struct queue_batch *b, struct rk_error *err);

/* Delete the failed keys that a cancel selects, of a group that does not exist,
 * and set its result. */
void group_setup_drop(const struct job_group *g, struct queue_change *c,
		      struct queue_batch *b);

#endif /* MEMBER_QUEUE_GROUP_SETUP_H */
