/* succession.h - which members work, and which could lead in this one's place.
 *
 * A member works if it can be reached and stores entries. That it answers
 * heartbeats is not enough. A leader gives way in two cases:
 *
 *   - A majority cannot reach it, or it cannot reach them: it hands over,
 *     or resigns if that fails.
 *   - Its entries do not arrive: it resigns, as no other member has them all.
 *
 * It does so only if the probes (cluster/reach.h) show that another member
 * would do better. That changes who leads, but never what is safe. */

#ifndef MEMBER_LEADER_SUCCESSION_H
#define MEMBER_LEADER_SUCCESSION_H

#include "member/node/node.h"

void succession_open(struct node *n);
void succession_close(struct node *n);
void succession_tick(struct node *n);

/* For a leader: whether the target of `s` answers, and has space. */
bool succession_is_available(const struct node *n,
			     const struct core_stream_status *s);

/* Whether it is available, and would get a new entry at once. */
bool succession_works(const struct node *n, const struct core_stream_status *s);

/* For how long this leader has had entries that make no progress toward a
 * majority; 0: not for several seconds. */
uint64_t succession_stalled_ms(const struct node *n);

#endif /* MEMBER_LEADER_SUCCESSION_H */
