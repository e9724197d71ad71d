/* client_attempt.h - send a request to one endpoint, and wait for the result.
 *
 * Private to lib/client. A request may be slow, or the member may hang. To tell
 * the two apart, a silent member is sent a cheap probe. If that gets no reply
 * either, the other members are probed; they reply as soon as they have a
 * leader. Probes read no entries and change nothing. */

#ifndef CLIENT_CLIENT_ATTEMPT_H
#define CLIENT_CLIENT_ATTEMPT_H

#include "client/client.h"

/* The value of prober.found if no other endpoint has replied. */
#define PROBE_NONE CLIENT_ENDPOINTS

struct prober;

/* A probe to one endpoint. */
struct probe {
	struct prober *prober;
	size_t to;
	struct outbound_call *call; /* NULL: not in flight. */
};

struct prober {
	struct rk_client *c;
	const struct client_request *request;
	/* When prober_step() is due; CLIENT_NEVER: never. */
	uint64_t due_ms;
	uint64_t pause_ms;  /* How long a silence may last without a probe. */
	uint64_t answer_ms; /* Timeout for that probe. */
	bool is_probed;     /* The silent endpoint was probed, */
	bool is_alive;      /* and has replied. */
	size_t in_flight;   /* Probes in flight to other endpoints. */
	size_t found;       /* Another endpoint that replied, or PROBE_NONE. */
	struct probe probes[CLIENT_ENDPOINTS];
};

/* The caller sets the first four fields and zeroes the others. */
struct attempt {
	struct rk_client *c;
	const struct client_request *request;
	/* The timeout for the reply, or for the first data. */
	uint64_t limit_ms;
	/* How often this call has already failed over after a probe. */
	unsigned failovers;
	/* When the attempt started, or data last arrived. */
	uint64_t active_ms;
	bool is_done;
	bool had_data;
	/* The data callback returned false. */
	bool was_stopped;
	enum outbound_outcome outcome;
	char why[128];
	/* Looks for another member while this one is silent. */
	struct prober prober;
};

/* Send the request to the endpoint at c->at and wait for the result. The reply
 * is in c->reply. */
void attempt_run(struct attempt *a);

#endif /* CLIENT_CLIENT_ATTEMPT_H */
