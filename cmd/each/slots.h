/* slots.h - run several commands at a time (-j).
 *
 * Each slot is a process that works as a worker of its own, with its own lease
 * and guard. The first process only starts the slots and forwards signals. */

#ifndef EACH_SLOTS_H
#define EACH_SLOTS_H

#include <sys/types.h>

#include "shared/cmd.h"

#define SLOTS_MOST 256

/* Zeroed: there is only one. */
struct slots {
	int locks;     /* A file that all slots share; 0: none. */
	size_t number; /* Of this slot, from 0. */
};

/* Start `count` slots, and return in each of them. The calling process exits
 * when they have. If one fails, it stops the others and ends in the same way.
 */
void slots_start(struct slots *s, const struct cmd *c, size_t count);

/* Ask to run a command, beside others or alone. False: ask again later. In any
 * case call slots_leave() in the end. */
bool slots_enter(const struct slots *s, bool is_alone);
void slots_leave(const struct slots *s);

#endif /* EACH_SLOTS_H */
