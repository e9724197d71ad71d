/* look.h - what an offline reader sees in a member's directory. */

#ifndef CRASH_LOOK_H
#define CRASH_LOOK_H

#include "work.h"

/* Read the directory as raft-dump does. It has `now`, or a part of what makes
 * `next` of that. False and `err` unless all entries are there from the first
 * that is kept, without a gap, and who asks for an earlier one is told which is
 * the first. */
bool look(const char *dir, const struct model *now, const struct model *next,
	  struct rk_error *err);

#endif /* CRASH_LOOK_H */
