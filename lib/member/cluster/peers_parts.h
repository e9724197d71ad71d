/* peers_parts.h - what the files behind peers.h share. */

#ifndef MEMBER_CLUSTER_PEERS_PARTS_H
#define MEMBER_CLUSTER_PEERS_PARTS_H

#include "member/cluster/peers.h"
#include "member/cluster/peers_held.h"

/* An append that came before the one that precedes it. */
struct early_append {
	struct inbound_request *request;
	struct peer_message message;
	rk_index last; /* Of the log, when `until_ms` was set. */
	uint64_t until_ms;
};

struct peers {
	/* peers.c */
	struct effect_send *gated; /* Ascending by gate. */
	size_t gated_count;
	size_t gated_cap;
	size_t watcher_count; /* Clients that follow the log here. */
	/* peers_call.c */
	struct peer_call *appends;    /* Those in flight, oldest first. */
	struct peer_call *heartbeats; /* The same. */
	uint64_t checked_ms;          /* When the appends were checked. */
	struct id_set failed_once, failed_twice; /* See note_outcome(). */
	/* Failures during a step; the core is notified later. */
	struct event_peer_unreachable *failed;
	size_t failed_count;
	size_t failed_cap;
	/* The last body. The next stream probably needs the same. */
	struct payload *body;
	rk_index body_from;
	rk_index body_to;
	rk_term body_term; /* The term of its last entry. */
	/* peers_receive.c */
	struct held_list held;
	struct early_append *early;
	size_t early_count;
	size_t early_cap;
};

/* ---- peers.c ---- */

/* Drop the reply to `h`, if it still waits for the disk. */
void peers_drop_reply(struct node *n, const struct held_request *h);
void peers_report_far_term(struct node *n, const struct message *m);

/* ---- peers_call.c ---- */

void peer_call(struct node *n, const struct effect_send *send);
void peer_calls_tick(struct node *n);
uint64_t peer_calls_deadline_ms(const struct node *n); /* 0: none. */

/* ---- peers_receive.c ---- */

void peer_requests_tick(struct node *n);
uint64_t peer_requests_deadline_ms(const struct node *n); /* 0: none. */

#endif /* MEMBER_CLUSTER_PEERS_PARTS_H */
