/* diverged.h - committed entries that this member has, and its leader lacks.
 *
 * That only happens if a majority has lost them, as when their directories were
 * put back. This member may have the last copy, so it keeps them until a person
 * decides. same_log.h finds out; the functions here remember it, also for the
 * next start: once the others have forgotten the entries at these indexes,
 * nothing is left to compare. */

#ifndef MEMBERS_DIVERGED_H
#define MEMBERS_DIVERGED_H

#include "members/standing.h"

void diverged_read(struct node *n); /* Call this at the start. */

/* The leader lacks what is committed here from `first` on; 0: it is not known
 * from where. */
void diverged_note(struct node *n, rk_index first);

/* A leader, or this member, has found that a majority has the same log up to
 * `index`. */
void diverged_agreed(struct node *n, rk_index index);

/* Which entries these are, and how to go on; NULL if there are none. */
const char *diverged_trouble(const struct node *n,
			     char text[MEMBERS_TROUBLE_BYTES]);

void diverged_tick(struct node *n);

#endif /* MEMBERS_DIVERGED_H */
