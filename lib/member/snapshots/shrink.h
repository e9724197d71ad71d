/* shrink.h - give back the space that a quiet member no longer needs.
 *
 * Forgetting removes only whole segments of the log, and keeps some of them for
 * reuse. That suits a busy member, but on a small one they are most of its
 * space. So when much was forgotten and no entries come, the log starts a new
 * segment, the others are removed, and the reserve is cut to size. That is done
 * again only after as much more was forgotten.
 *
 * It takes 8 MiB forgotten, a second without entries, and a log that is 32
 * MiB larger than twice what is kept. The member first verifies its history,
 * and waits for repairs and for members that are catching up. */

#ifndef MEMBER_SNAPSHOTS_SHRINK_H
#define MEMBER_SNAPSHOTS_SHRINK_H

#include "member/node/node.h"

/* Whether shrinking is under way, or no entry has come since it became due. */
bool shrink_is_pending(const struct node *n);

void shrink_open(struct node *n);
void shrink_close(struct node *n);
void shrink_tick(struct node *n);
uint64_t shrink_deadline_ms(const struct node *n);

#endif /* MEMBER_SNAPSHOTS_SHRINK_H */
