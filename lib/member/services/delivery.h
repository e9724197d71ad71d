/* delivery.h - as the leader, deliver delayed entries when they are due.
 *
 * The leader's clock decides, unless a majority contradicts it. */

#ifndef MEMBER_SERVICES_DELIVERY_H
#define MEMBER_SERVICES_DELIVERY_H

#include "member/node/node.h"

void delivery_open(struct node *n);
void delivery_close(struct node *n);
void delivery_tick(struct node *n);
uint64_t delivery_deadline_ms(const struct node *n);

#endif /* MEMBER_SERVICES_DELIVERY_H */
