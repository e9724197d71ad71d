/* strike.h - whom a nemesis strikes. */

#ifndef NET_STRIKE_H
#define NET_STRIKE_H

#include "nemesis.h"

/* From its own numbers, in [from, to). */
uint64_t strike_draw(struct strike *s, uint64_t from, uint64_t to);

/* These say who the victims are: all members, in random order; */
void strike_all(struct strike *s);

/* the leader first, then the others in random order; just a random order, if
 * nobody leads; */
void strike_leader_first(struct strike *s);

/* or one alone. */
void strike_any(struct strike *s);
void strike_leader(struct strike *s);
void strike_leader_or_any(struct strike *s);

struct member *strike_victim(struct strike *s, size_t i);

#endif /* NET_STRIKE_H */
