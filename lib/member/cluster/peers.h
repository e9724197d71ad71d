/* peers.h - exchange messages with other members. */

#ifndef MEMBER_CLUSTER_PEERS_H
#define MEMBER_CLUSTER_PEERS_H

#include "core/message.h"
#include "member/cluster/member_change.h"
#include "member/node/node.h"

struct peers *peers_new(void);
void peers_free(struct peers *p);
void peers_send(struct node *n, const struct effect_send *send);
/* Send messages that waited for the disk. */
void peers_release(struct node *n);
void peers_handle(struct node *n, struct inbound_request *r);
/* All connections of `peer` are closed. */
void peers_gone(void *node, uint64_t peer);
void peers_tick(struct node *n);
uint64_t peers_deadline_ms(const struct node *n); /* 0: none. */
/* Answer all waiting requests. */
void peers_stop(struct node *n);

/* Answer a peer's request with `reply`, or with a problem; then `reply` only
 * identifies the request. Nothing happens if the request is gone. */
void peers_reply(struct node *n, const struct message *reply);
void peers_refuse(struct node *n, const struct message *reply,
		  enum problem_kind kind, const char *why);

/* Count the clients that follow the log at this member. While there are any,
 * the leader reports the commit index promptly. */
void peers_watcher_came(struct node *n);
void peers_watcher_left(struct node *n);

#endif /* MEMBER_CLUSTER_PEERS_H */
