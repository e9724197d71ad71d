/* changes_api.h - the requests that change the members or the leader. */

#ifndef MEMBER_API_CHANGES_API_H
#define MEMBER_API_CHANGES_API_H

#include "member/leader/changes.h"

/* A member that adds itself by POST /v1/members also sends `incarnation`,
 * `knows`, `witness` and `known_index`, the index of the last configuration
 * that it saw. It is refused if it was removed since, is too old, or would be a
 * second witness. */
void changes_handle_members(struct node *n, struct inbound_request *r);
void changes_handle_handover(struct node *n, struct inbound_request *r);

/* A change with the parameters that all requests for a change share. The caller
 * pushes or refuses it. */
struct change *change_for_request(const struct node *n,
				  struct inbound_request *r,
				  const struct change_owner *owner);

/* Answer the request of `c` with the error: a `refuse` for an owner. */
void change_reply_error(struct node *n, const struct change *c,
			enum problem_kind kind, const struct rk_error *err);

#endif /* MEMBER_API_CHANGES_API_H */
