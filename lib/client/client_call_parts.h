/* client_call_parts.h - what the three parts of client_call() share: one
 * attempt, the retries, and the messages. */

#ifndef CLIENT_CLIENT_CALL_PARTS_H
#define CLIENT_CLIENT_CALL_PARTS_H

#include "client/client.h"

/* The sum of SILENCE_MS and PROBE_MS is below the minimum election timeout, so
 * the old leader is already known to be silent when a new one is elected. */
#define SILENCE_MS 200
#define PROBE_MS   250

/* If one member after another is silent, they are probably all overloaded. Each
 * failover adds load, especially through TLS handshakes. So both times double
 * with each failover, up to this many times. */
#define DOUBLINGS_MAX 3

/* A followed log is silent for long periods while no entries arrive. */
#define SILENCE_MAX_MS 1000

/* The value of `found` if no other endpoint has replied. */
#define PROBE_NONE CLIENT_ENDPOINTS

#define OTHER_NAMES_HINT                                                       \
	"Use one of these names, or give the member a certificate from "       \
	"`raft-cert member DIR ID HOST' (rename any DIR/member-ID first), "    \
	"or repeat its `raft-setup' command with --address"

/* A probe to one endpoint. */
struct probe {
	struct attempt *attempt;
	struct outbound_call *call; /* Null: not in flight. */
};

struct attempt {
	struct client *c;
	const struct client_request *request;
	uint64_t limit_ms; /* The longest silence before the reply or data. */
	uint64_t total_ms; /* The limit even with progress; 0: none. */
	uint64_t began_ms;
	uint64_t active_ms; /* When it began, or last made progress. */
	uint64_t check_ms;  /* From then on, any event has it look for more. */
	bool is_done;
	bool had_data;
	bool was_stopped; /* The data callback returned false. */
	enum outbound_outcome outcome;
	char why[128];
	enum cause cause;

	uint64_t due_ms;     /* Of the next probe; CLIENT_NEVER: none. */
	uint64_t silence_ms; /* How long a silence may last without a probe. */
	uint64_t probe_ms;   /* Timeout for the probe after `silence_ms`. */
	bool is_probed;      /* The silent endpoint was probed. */
	bool is_alive;       /* The silent endpoint has replied to a probe. */
	bool is_overdue;     /* So any endpoint that replies is better. */
	bool has_turn;       /* See may_probe(). */
	size_t in_flight;    /* Probes in flight to other endpoints. */
	size_t found;        /* Another endpoint that replied, or PROBE_NONE. */
	struct probe probes[CLIENT_ENDPOINTS];
};

/* The attempts of one call. */
struct tries {
	unsigned count;
	unsigned failovers; /* After a probe; at most DOUBLINGS_MAX. */
	unsigned since_pause;
	unsigned reply_count;
	unsigned foreign_count; /* Replies from another cluster. */
	uint64_t pause_ms;
	uint64_t attempt_ms;
	uint64_t moving_ms;    /* The longest that an attempt made progress. */
	bool is_final;         /* All members would deny the request. */
	bool in_doubt;         /* The request may have been executed. */
	bool has_skipped;      /* See keep_identity(). */
	struct rk_error doubt; /* If in_doubt: the error to return. */
	/* The last unknown outcome that a member reported. */
	struct rk_error reported;
	struct rk_error last; /* The error of the last reply. */
	bool has_expired;     /* That error is PROBLEM_EXPIRED. */
};

/* ---- client_attempt.c ---- */

/* Whether the request may still be sent to this endpoint. */
bool attempt_is_eligible(const struct endpoint *e,
			 const struct client_request *q);

/* Send the request to the endpoint at c->at and wait for the result. The reply
 * is in c->reply. */
void attempt_run(struct attempt *a);

/* ---- client_call.c ---- */

/* Whether all usable endpoints replied RK_DENIED. */
bool call_all_deny(const struct client *c, const struct client_request *q);

/* Whether some endpoints replied RK_DENIED, and nothing runs at the others. */
bool call_is_blocked(const struct client *c, const struct tries *t);

/* ---- client_failure.c ---- */

const char *failure_nothing_done(const struct client_request *q);

void failure_set_in_doubt(struct tries *t, const struct client *c,
			  const struct attempt *a);

/* The last reply, whose error is t->last, leaves the outcome unknown. */
void failure_report_doubt(struct tries *t, const struct client_request *q);

/* Fill `err` with the reason why the call has failed. */
enum rk_code failure_explain(struct client *c, const struct client_request *q,
			     const struct tries *t,
			     const struct client_deadline *deadline,
			     struct rk_error *err);

#endif /* CLIENT_CLIENT_CALL_PARTS_H */
