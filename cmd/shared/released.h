/* released.h - which release added an option.
 *
 * An abbreviation keeps the meaning that it had in a release, whatever options
 * are added later. A new option needs no entry here until it is released. */

#ifndef SHARED_RELEASED_H
#define SHARED_RELEASED_H

#include <stddef.h>

/* The number of releases of `program` before the one that added the long option
 * `name`; so the lower, the older. Highest if it is not released. */
size_t released_rank(const char *program, const char *name);

#endif /* SHARED_RELEASED_H */
