/* side_call.h - single requests that leave the client's last reply alone. */

#ifndef CLIENT_SIDE_CALL_H
#define CLIENT_SIDE_CALL_H

#include "client/client.h"

/* A zeroed structure is valid. */
struct side_call {
	struct outbound_call *call; /* Null: it has ended. */
	int status;                 /* 0: no reply. */
	bool is_refused;            /* The status is 4xx. */
	rk_id node;                 /* Who has replied; 0: no member. */
	char cluster[LIMIT_SESSION_ID + 1];
	struct bytes body;
	struct rk_error why; /* Unless the status is 200. */
	enum cause cause;    /* Of `why`. */
};

void side_call_start(struct client *c, struct side_call *s,
		     struct outbound_request request);
void side_call_await(struct client *c, const struct side_call *s);
/* Cancels the call, if it has not ended. */
void side_call_close(struct side_call *s);

#endif /* CLIENT_SIDE_CALL_H */
