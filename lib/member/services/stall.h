/* stall.h - notice that this member lacks committed entries, and makes no
 * progress. Its clients must then read at another member. */

#ifndef MEMBER_SERVICES_STALL_H
#define MEMBER_SERVICES_STALL_H

#include "member/node/node.h"

void stall_open(struct node *n);
void stall_close(struct node *n);
void stall_tick(struct node *n);

bool stall_is_found(const struct node *n);

/* What this member waits for; null unless stall_is_found(). */
#define STALL_TEXT_BYTES 128
const char *stall_trouble(const struct node *n, char text[STALL_TEXT_BYTES]);

#endif /* MEMBER_SERVICES_STALL_H */
