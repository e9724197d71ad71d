/* level.c - `level=`: how fresh a read must be. */

#include "member/api/level.h"

#include <string.h>

#include "base/mem.h"
#include "member/reply/reply.h"

static const char *const level_name[] = {
	[LEVEL_LINEARIZABLE] = "linearizable",
	[LEVEL_LEADER] = "leader",
	[LEVEL_STALE] = "stale",
};

bool
level_parse(struct node *n, struct inbound_request *r, enum level *level)
{
	const char *text = inbound_query(r, "level");

	*level = LEVEL_LINEARIZABLE;
	while (*level < LEN(level_name)) {
		if (text == nullptr || strcmp(text, level_name[*level]) == 0)
			return true;
		++*level;
	}
	reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr,
		      "level=%.40s: linearizable, leader or stale", text);
	return false;
}

void
level_add_headers(struct inbound_request *r, enum level level, uint64_t age_ms)
{
	inbound_add_header(r, "Raft-Level", level_name[level]);
	inbound_add_number(r, "Raft-Stale-Ms", age_ms);
}
