/* group_guard.h - which keys of groups a client may write.
 *
 * Only the leader writes the head, the selection, the leases, the records and
 * the copies of a group. Clients may renew and delete its leases, and change
 * its other keys.
 *
 * Workers get no entry whose key looks like that of a failed job. So a client
 * may add such a key only to a group that exists. */

#ifndef MEMBER_API_GROUP_GUARD_H
#define MEMBER_API_GROUP_GUARD_H

#include "member/leader/append_body.h"
#include "member/node/node.h"
#include "net/wire/problem.h"

struct guard_verdict {
	enum {
		GUARD_ALLOWS,
		GUARD_WAITS,   /* Ask again when entries were applied. */
		GUARD_LOADS,   /* Ask again soon. */
		GUARD_REFUSES, /* See the other fields. */
	} what;
	enum problem_kind problem;
	struct rk_error why;
};

/* Judge a client's entries. This member leads, is up to date, and has its table
 * of keys. */
void group_guard_judge(struct node *n, const struct append_body *b,
		       struct guard_verdict *v);

/* Judge the renewal of a lease likewise. The old leases of a group that is not
 * yet converted must run out; see queue/old_group.h. */
void group_guard_judge_renewal(struct node *n, struct slice key,
			       struct guard_verdict *v);

#endif /* MEMBER_API_GROUP_GUARD_H */
