/* care.h - whoever replaces members whose disks are damaged or lost.
 *
 * As the manual says: remove the member, give it an empty directory, start it,
 * add it again. Until that is done its disk counts as none; and meanwhile
 * members come and go as they like, but for changes that would have a majority
 * depend on such disks. */

#ifndef SIM_CARE_H
#define SIM_CARE_H

#include "platter.h"
#include "world.h"

void care_begin(void);

/* Whether the disk of `h` may be damaged now, or lost. */
bool care_may_harm(const struct host *h);
/* The same for such damage alone, which members may repair. */
bool care_may_damage(void *host, const struct damage *d);
/* Whether it has lost both copies of something that only its disk knows. */
bool care_lacks_both_copies(const struct host *h);
/* Whether it has lost what it does not get from others. */
bool care_is_lost(const struct host *h);

/* It refuses to start, or forgot what it had said: it is to be replaced. */
void care_replace(struct host *h);
/* Its directory is lost: it comes back with an empty one before anybody knows.
 */
void care_lose(struct host *h);

/* Start those again whose disks are damaged, and who do not know yet. */
void care_find_damage(void);

/* Nobody waits to be replaced. */
bool care_is_done(void);

#endif /* SIM_CARE_H */
