/* level.h - `level=`: how fresh a read must be. */

#ifndef MEMBER_API_LEVEL_H
#define MEMBER_API_LEVEL_H

#include "member/node/node.h"

enum level {
	LEVEL_LINEARIZABLE,
	LEVEL_LEADER,
	LEVEL_STALE,
};

/* Read `level=`. False: it is none of these, and the request was answered. */
bool level_parse(struct node *n, struct inbound_request *r, enum level *level);

/* Add headers with the reply's level and an upper bound of the state's age;
 * LIMIT_NUMBER: not known. */
void level_add_headers(struct inbound_request *r, enum level level,
		       uint64_t age_ms);

#endif /* MEMBER_API_LEVEL_H */
