/* slots.h - a lock with several holders.
 *
 * Each slot is a lock of its own. The first has the key of the plain lock, and
 * the others have that key with `/@2`, `/@3` and so on. */

#ifndef LOCK_SLOTS_H
#define LOCK_SLOTS_H

#include "records/holder.h"
#include "shared/hold.h"

/* A program that finds all slots taken has sent a request for each. */
#define SLOTS_MOST 100

/* The size of a slot's key, or of the pattern for all, for any name that
 * cmd_hold_open() accepts. */
#define SLOTS_KEY_BYTES (RK_KEY_BYTES + 32)

void slots_key(char key[SLOTS_KEY_BYTES], const char *name, unsigned slot);

/* A pattern that matches the keys of all slots, and some of other locks. */
void slots_pattern(char pattern[SLOTS_KEY_BYTES], const char *name);

/* The slot that this entry belongs to, from 1; 0: none of this lock. */
unsigned slots_find(const char *name, const struct rk_entry *entry);

/* Like cmd_hold_acquire(), for any of the first `count` slots. */
[[nodiscard]] enum rk_code slots_acquire(struct cmd_hold *h, const char *name,
					 unsigned count, bool no_wait,
					 struct rk_error *err);

#endif /* LOCK_SLOTS_H */
