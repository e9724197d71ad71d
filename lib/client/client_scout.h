/* client_scout.h - while an endpoint is silent, look for another one that
 * answers.
 *
 * Private to lib/client. A request may take long, or the member may hang. To
 * tell the two apart, a silent member gets a second, simple question. If that
 * is not answered either, the scout asks the other members. They answer as soon
 * as they have a leader. The questions read no entries and change nothing. */

#ifndef CLIENT_CLIENT_SCOUT_H
#define CLIENT_CLIENT_SCOUT_H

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

/* Begin when `request` is sent to the endpoint at c->at. The call has already
 * left `left_count` silent endpoints. */
void scout_begin(struct scout *s, struct rk_client *c,
		 const struct client_request *request, unsigned left_count);

/* The endpoint has sent data, so it does not hang. */
void scout_heard(struct scout *s);

/* Ask what is due. Then s->found is the endpoint that was found, and s->due_ms
 * the time of the next call. */
void scout_step(struct scout *s);

void scout_end(struct scout *s);

#endif /* CLIENT_CLIENT_SCOUT_H */
