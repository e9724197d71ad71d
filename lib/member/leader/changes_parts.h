/* changes_parts.h - what changes.c and changes_own.c share. */

#ifndef MEMBER_LEADER_CHANGES_PARTS_H
#define MEMBER_LEADER_CHANGES_PARTS_H

#include "member/leader/changes.h"

struct changes {
	struct change *head;
	struct change **tail;
	uint64_t last_token;
	/* The leader makes no own changes before this time. */
	uint64_t pause_ms;
	rk_term led_term; /* This member became the leader in this term. */
	uint64_t led_ms;  /* When it became the leader in `led_term`. */
	uint64_t pass_ms; /* The time of the last pass. */
	/* Since then this member has led without a long pause of its
	 * process. */
	uint64_t awake_ms;
};

/* Whether the leader has heard from the member of this stream recently. */
bool changes_is_reachable(const struct node *n,
			  const struct core_stream_status *s);

/* Whether another change must be completed first. */
bool changes_is_busy(const struct node *n);

#endif /* MEMBER_LEADER_CHANGES_PARTS_H */
