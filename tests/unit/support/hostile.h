/* hostile.h - one core among peers that lie.
 *
 * Messages with plausible and with absurd numbers, in any order, mixed with
 * honest confirmations of its own disk. The core is checked after each. Shared
 * by the unit tests and the fuzzer. */

#ifndef UNIT_HOSTILE_H
#define UNIT_HOSTILE_H

#include <stdint.h>

struct hostile;

/* Every choice is made by `draw`: a number from 0 on below the one given. */
struct hostile *hostile_new(uint64_t (*draw)(void *user, uint64_t below),
			    void *user);
void hostile_step(struct hostile *h);

/* How many events the core took, and how many it refused. */
void hostile_free(struct hostile *h, uint64_t *accepted, uint64_t *refused);

#endif /* UNIT_HOSTILE_H */
