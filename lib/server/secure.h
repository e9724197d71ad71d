/* secure.h - the certificates of a member. */

#ifndef SERVER_SECURE_H
#define SERVER_SECURE_H

#include "node/node.h"

/* Read the files that the settings name, if any, and encrypt all calls to other
 * members. Members without TLS get clear text, if it is allowed. */
RK_CHECKED enum rk_code secure_open(struct node *n,
				    const struct rk_member *member,
				    struct rk_error *err);

/* Read the files again. If one of them is wrong or cannot be read, the previous
 * files stay in effect, including their revocations, and the member reports the
 * error. */
enum rk_code secure_reload(struct node *n, struct rk_error *err);

/* Use these verified lists without any file. They outlast a reload, until the
 * files have them. */
void secure_use_lists(struct node *n, const struct lists *lists);

/* When it is time for a new certificate: sign one, if this member has the
 * authority's key, or ask the others in turn. */
void renew_tick(struct node *n);

#endif /* SERVER_SECURE_H */
