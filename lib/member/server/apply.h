/* apply.h - apply committed entries to the history, some at a time. */

#ifndef MEMBER_SERVER_APPLY_H
#define MEMBER_SERVER_APPLY_H

#include "member/node/node.h"

void apply_open(struct node *n);

/* Apply entries for a portion of the budget. */
void apply_some(struct node *n);
uint64_t apply_deadline_ms(const struct node *n); /* 0: none. */

/* Write the lines held in memory to the history, and free the state. */
void apply_close(struct node *n);

#endif /* MEMBER_SERVER_APPLY_H */
