/* groups.h - what the entries of the log say about the jobs of groups.
 *
 * Retention may forget these entries, but the judge needs all of them. So they
 * come from the copy of the log. */

#ifndef WORK_GROUPS_H
#define WORK_GROUPS_H

#include "events.h"
#include "raftkit.h"
#include "works.h"

/* A zeroed structure has seen no entry. */
struct groups {
	struct events events; /* EVENT_ASIDE, EVENT_BACK and EVENT_DROPPED. */
	struct events jobs;   /* Each has its index in `fence`. */
};

/* A copy_observer, for a struct groups. */
void groups_observe(void *user, const struct rk_entry *entry);

#endif /* WORK_GROUPS_H */
