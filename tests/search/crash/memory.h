/* memory.h - the nth allocation of the product ends its process.
 *
 * As mem_alloc() does when there is no memory; what the process had is freed
 * then, for here it is only a function that is left. */

#ifndef CRASH_MEMORY_H
#define CRASH_MEMORY_H

#include <stdint.h>

/* Count from 1 again; the nth ends it. 0: none does. */
void memory_arm(uint64_t n);
uint64_t memory_count(void);

/* Call it; false if it was ended. All that one was ended in is freed: what
 * calls before it have allocated and not freed since memory_arm(), too. */
bool memory_run(void (*work)(void *arg), void *arg);

#endif /* CRASH_MEMORY_H */
