/* lists_send.h - send the authority's lists to all members.
 *
 * The lists go to the address of each member. If one does not answer there,
 * they also go to the endpoints. Members pass them on, and the status of each
 * tells which lists it uses. */

#ifndef CLIENT_LISTS_SEND_H
#define CLIENT_LISTS_SEND_H

#include "client/side_call.h"
#include "net/tls/lists.h"
#include "raftkit_config.h"

#define SENDING_POLL_MS 200

/* What became of the lists at one member. */
struct delivery {
	struct side_call call; /* To its address. */
	int status;            /* Of its reply, by any route; 0: none. */
	bool is_up;            /* It is in the latest status. */
	bool is_open;          /* Waiting may change the effect. */
	enum rk_cert_effect effect;
	struct rk_error why; /* Unless the effect is RK_CERT_STORED. */
};

struct sending {
	const char *dir;
	const struct rk_client_options *options;
	const struct rk_client_config *config; /* May be null. */
	unsigned flags;
	/* One of these is set, or none. */
	void (*on_fault)(void *user, rk_id member, const char *fault);
	void (*on_effect)(void *user, rk_id member, enum rk_cert_effect effect,
			  const char *why);
	void *user;
	struct client *c;
	bool is_by_gateway; /* `c` has the user's credentials. */
	/* Why the user's credentials have not helped. */
	bool is_gateway_late; /* Its error is a timeout. */
	struct rk_error gateway_error;
	bool is_unused; /* The endpoints lead to members of no or another
			   authority. */
	struct side_call endpoints[CLIENT_ENDPOINTS];
	struct rk_cluster_status *status;
	struct delivery *to; /* One for each member in `status`. */
	bool had_calls;      /* Some were open when the latest status began. */
	struct lists lists;
	char digest[LISTS_DIGEST];
};

/* ---- lists_targets.c ---- */

/* Open `s->c`. */
[[nodiscard]] enum rk_code targets_open(struct sending *s,
					struct rk_error *err);

/* Get `s->status`. This may replace `s->c`. */
[[nodiscard]] enum rk_code targets_find_members(struct sending *s,
						struct rk_error *err);

/* After targets_find_members() has failed, tell whether there may be members
 * all the same. */
void targets_report_endpoints(const struct sending *s);

/* Whether members use this authority, by their own word. */
enum use { USE_UNKNOWN, USE_NONE, USE_SOME };
enum use targets_use(const struct sending *s,
		     const struct rk_cluster_status *status);

#endif /* CLIENT_LISTS_SEND_H */
