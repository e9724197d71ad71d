/* queue_call.h - a client's request for a group, on its way through the leader.
 *
 * It waits until the cluster's version allows it, is decided by
 * services/queues.h, and waits for proof that this member still led after it
 * had arrived. Then its route writes the reply, from the applied entries. */

#ifndef MEMBER_API_QUEUE_CALL_H
#define MEMBER_API_QUEUE_CALL_H

#include "member/services/queues.h"

struct queue_call;

struct queue_route {
	/* The route's handler, for a request that is passed on. */
	void (*handle)(struct node *n, struct inbound_request *r);
	/* Answer `c->http`. False: not yet; this is then called in each pass,
	 * and at `c->answer_ms`. */
	bool (*answer)(struct node *n, struct queue_call *c);
	/* Free what the call points to; may be null. */
	void (*close)(struct queue_call *c);
	/* A request that has written may still be passed to the next leader. */
	bool is_repeatable;
};

/* A route's own structure begins with this, and is from mem_alloc(). */
struct queue_call {
	struct queue_request request;
	const struct queue_route *route;
	struct inbound_request *http;
	char group[LIMIT_KEY_BYTES + 1];
	uint64_t answer_ms;
	/* The rest is private. */
	uint64_t came_ms;
	rk_index came_after; /* The last entry of the log then. */
	rk_term term;
	uint64_t round;
	bool is_refused;
};

/* Copy the group's name from the path. If no group can have it, answer `r` and
 * return false. */
bool queue_call_read_group(struct node *n, struct inbound_request *r,
			   char group[LIMIT_KEY_BYTES + 1]);

/* Whether the client has the group's name, and all keys below it. If not,
 * answer `r`. */
bool queue_call_check_name(struct node *n, struct inbound_request *r,
			   const char *group);

/* Whether the client has all keys that the group selects. If not, answer `r`.
 */
bool queue_call_check_selection(struct node *n, struct inbound_request *r,
				const char *group);

/* Read a parameter that is a count or a duration of at most `most`. If it is
 * missing, `*value` stays. */
[[nodiscard]] enum rk_code queue_call_read(const struct inbound_request *r,
					   const char *name,
					   enum rk_quantity what, uint64_t most,
					   uint64_t *value,
					   struct rk_error *err);

/* Begin a call whose public fields are set, except for the request's `client`
 * and `until_ms`. This member leads. It frees the call in the end. */
void queue_call_begin(struct node *n, struct queue_call *c);
void queue_call_free(struct queue_call *c);

/* Answer with an error of queues_open_source(), or of a job_source. */
void queue_call_refuse(struct node *n, struct inbound_request *r,
		       const struct rk_error *err);

#endif /* MEMBER_API_QUEUE_CALL_H */
