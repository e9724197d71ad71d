/* append_reply.h - the indexes that the entries of a request have got. */

#ifndef MEMBER_LEADER_APPEND_REPLY_H
#define MEMBER_LEADER_APPEND_REPLY_H

#include <stddef.h>

#include "raftkit.h"

/* Consecutive indexes: index, index + 1, ... */
struct reply_run {
	rk_index index;
	uint64_t count;
};

struct append_reply {
	struct reply_run *runs; /* In the order of the entries. */
	size_t run_count;
	size_t run_cap;
	rk_term term;
	uint64_t repeats; /* How many of them had been applied before. */
};

void append_reply_close(struct append_reply *r);

/* The next `count` entries have the indexes from `index` on. */
void append_reply_add(struct append_reply *r, rk_index index, uint64_t count);

/* The highest index. */
rk_index append_reply_last(const struct append_reply *r);

#endif /* MEMBER_LEADER_APPEND_REPLY_H */
