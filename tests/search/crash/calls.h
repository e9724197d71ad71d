/* calls.h - which disk in memory the system calls of this process go to. */

#ifndef CRASH_CALLS_H
#define CRASH_CALLS_H

#include "ram.h"

/* Set it; returns the one before. */
struct ram *calls_use(struct ram *d);

/* From now on the same ids are drawn as after every call with this seed. */
void calls_seed(uint64_t seed);

#endif /* CRASH_CALLS_H */
