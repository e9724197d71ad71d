/* client_attempt.h - send a request to one endpoint, and wait for the end.
 *
 * Private to lib/client. */

#ifndef CLIENT_CLIENT_ATTEMPT_H
#define CLIENT_CLIENT_ATTEMPT_H

#include "client/client_scout.h"

/* The caller sets the first four fields and zeroes the others. */
struct attempt {
	struct rk_client *c;
	const struct client_request *request;
	/* The longest time until the reply, or the first data. */
	uint64_t limit_ms;
	unsigned left_count; /* Earlier attempts in which the scout found
				another. */
	uint64_t active_ms; /* When the attempt began, or the last data came. */
	bool is_done;
	bool had_data;
	/* The function that receives the data returned false. */
	bool was_stopped;
	enum outbound_outcome outcome;
	char why[128];
	/* Looks for another member while this one is silent. */
	struct scout scout;
};

/* Send the request to the endpoint at c->at and wait for its end. The reply is
 * in c->reply. */
void attempt_run(struct attempt *a);

#endif /* CLIENT_CLIENT_ATTEMPT_H */
