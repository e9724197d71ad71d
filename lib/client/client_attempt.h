/* client_attempt.h - send a request to one endpoint, and wait for the end.
 *
 * Private to lib/client. A request may take long, or the member may hang. To
 * tell the two apart, a silent member gets a second, simple question. If that
 * is not answered either, a scout asks the other members. They answer as soon
 * as they have a leader. The questions read no entries and change nothing. */

#ifndef CLIENT_CLIENT_ATTEMPT_H
#define CLIENT_CLIENT_ATTEMPT_H

#include "client/client.h"

/* The value of scout.found if no other endpoint was found. */
#define SCOUT_NOBODY CLIENT_ENDPOINTS

struct scout;

/* A simple question to one endpoint. */
struct scout_question {
	struct scout *scout;
	size_t to;
	struct outbound_call *call; /* NULL: not asked, or answered. */
};

struct scout {
	struct rk_client *c;
	const struct client_request *request;
	/* When scout_step() has to act; CLIENT_NEVER: never. */
	uint64_t due_ms;
	uint64_t pause_ms;  /* Only a longer silence is unusual. */
	uint64_t answer_ms; /* Time for the answer to the question. */
	bool is_asked;      /* The silent endpoint was asked. */
	bool is_alive;      /* The silent endpoint has answered the question. */
	size_t under_way;   /* Number of open questions to other endpoints. */
	size_t found; /* Another endpoint that answers, or SCOUT_NOBODY. */
	struct scout_question questions[CLIENT_ENDPOINTS];
};

/* The caller sets the first four fields and zeroes the others. */
struct attempt {
	struct rk_client *c;
	const struct client_request *request;
	/* The longest time until the reply, or the first data. */
	uint64_t limit_ms;
	/* Earlier attempts in which the scout found another endpoint. */
	unsigned left_count;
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
