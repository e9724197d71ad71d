/* append_keyed.h - /v1/keys: entries that have keys or conditions, and leases.
 */

#ifndef MEMBER_API_APPEND_KEYED_H
#define MEMBER_API_APPEND_KEYED_H

#include "member/node/node.h"

/* POST /v1/keys and /v1/later; and all writes of /v1/keys/KEY. */
void keyed_handle(struct node *n, struct inbound_request *r);

/* Whether a request for keyed_handle() uses only the keys of `client`, which is
 * limited. If not, or if it is not valid, it is answered. A large request is
 * held, and the result is false, too. It goes to `restart` when its body is
 * decoded, and to `proceed` when all its keys are allowed. This works on any
 * member. */
bool keyed_check(struct node *n, struct inbound_request *r,
		 const struct who *client,
		 void (*restart)(struct node *n, struct inbound_request *r),
		 void (*proceed)(struct node *n, struct inbound_request *r));

void keyed_tick(struct node *n);
uint64_t keyed_deadline_ms(const struct node *n);

/* Time between attempts to raise the version of the cluster. */
#define KEYED_RAISE_MS 50

/* On the leader: whether the configuration allows a request that `writes`
 * keys, or else renews a lease. If not, ask again
 * within KEYED_RAISE_MS; unless `*is_answered`, as `r` was refused. */
bool keyed_may_use(struct node *n, struct inbound_request *r, bool writes,
		   bool *is_answered);

void keyed_open(struct node *n);
void keyed_close(struct node *n);

#endif /* MEMBER_API_APPEND_KEYED_H */
