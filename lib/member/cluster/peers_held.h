/* peers_held.h - requests of other members that wait for the core's reply. */

#ifndef MEMBER_CLUSTER_PEERS_HELD_H
#define MEMBER_CLUSTER_PEERS_HELD_H

#include "core/message.h"

struct inbound_request;

struct held_request {
	struct inbound_request *request;
	enum message_type reply; /* The type that answers it. */
	rk_id from;
	uint64_t stream;
	uint64_t number;
	rk_index committed;    /* See rollback_recall(). */
	uint64_t reply_digest; /* See wire/codec_brief.h. */
	uint64_t until_ms;     /* Answer at this time at the latest. */
};

struct held_list {
	struct held_request *items;
	size_t count;
	size_t cap;
};

void held_close(struct held_list *list);
void held_add(struct held_list *list, const struct held_request *h);

/* Whether `reply` is the reply to `h`. */
bool held_is_answered(const struct held_request *h,
		      const struct message *reply);

/* Take a request out of the list: the one that `reply` answers, or one that has
 * expired. False if there is none. */
bool held_take(struct held_list *list, const struct message *reply,
	       struct held_request *h);
bool held_take_expired(struct held_list *list, uint64_t now_ms,
		       struct held_request *h);
/* Take out the oldest request of `from`, if there are too many of that
 * member. */
bool held_take_crowded(struct held_list *list, rk_id from,
		       struct held_request *h);

#endif /* MEMBER_CLUSTER_PEERS_HELD_H */
