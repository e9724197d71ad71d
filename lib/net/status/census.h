/* census.h - ask all members for their status at the same time.
 *
 * Clients and members do this in the same way, so both come to the same
 * verdict. Each answer names more members, which are then asked, too.
 *
 * A client may reach only one member, as through a forwarded port. So it also
 * requests a survey, GET /v1/cluster: that member then asks the others, and
 * passes on their answers. These are as fresh as direct ones. */

#ifndef NET_STATUS_CENSUS_H
#define NET_STATUS_CENSUS_H

#include "net/wire/outbound.h"

/* The most members and endpoints to ask. */
#define CENSUS_MAX 128

/* A member that does not answer within this time counts as hung. */
#define CENSUS_MS 1000

struct census;

struct census_options {
	struct outbound *out;
	unsigned lane;       /* Not shared, as some calls may hang. */
	const char *cluster; /* "": any. Not copied. */
	uint64_t timeout_ms; /* Of each call; 0: CENSUS_MS. */
	/* If the best answer is from a repairing member, the result also has
	 * those repairing members that it does not list; they are no voters. */
	bool adds_repairing;
	/* Ask no member that an answer names, but request a survey. */
	bool asks_only_given;
	void (*done)(void *user); /* All have answered. May be null. */
	void *user;
};

struct census *census_new(const struct census_options *options);
/* Call this only when census_is_complete(). */
void census_free(struct census *s);

/* Ask the member at `url`, if it was not asked yet. `is_given`: it belongs to
 * the result even if it belongs to another cluster. */
void census_ask(struct census *s, const char *url, bool is_given);

/* Supply the status of the member at `url` instead of asking for it. Call this
 * before census_ask(). */
void census_supply(struct census *s, const char *url, struct slice status);

/* Whether no answer is missing. */
bool census_is_complete(const struct census *s);

/* Request a survey if one is due. Returns when to call this again at the
 * latest; 0 if the round is over. Calls that are overdue then stay in flight,
 * and their answers count in a later round. */
uint64_t census_step(struct census *s);

/* Whether the round still waits for more than a survey. */
bool census_awaits_direct(const struct census *s);

/* Cancel all calls. */
void census_cancel(struct census *s);

bool census_has_answer(const struct census *s);

/* Whether a member has neither answered nor refused the connection. */
bool census_has_silent(const struct census *s);

/* Whether an address is unknown because its lookup has not ended. That says
 * nothing about the member. */
bool census_lacks_address(const struct census *s);

/* Whether every endpoint has shown a certificate that this client refuses. */
bool census_trusts_none(const struct census *s);

/* End the round, and discard its answers. */
void census_reset(struct census *s);

/* Begin the next round. */
void census_again(struct census *s);

/* RK_UNREACHABLE: `status` has no quorum only for lack of answers, or a member
 * is absent only because its name is still being resolved. RK_DENIED: only a
 * removed member has answered. */
[[nodiscard]] enum rk_code census_check(const struct census *s,
					const struct rk_cluster_status *status,
					struct rk_error *err);

/* Combine the answers. The caller frees `*out` with rk_cluster_status_free().
 * An error if no member has answered. */
[[nodiscard]] enum rk_code census_result(struct census *s,
					 struct rk_cluster_status **out,
					 struct rk_error *err);

/* Why the member `m` is not reachable. `status` must be from census_result().
 */
enum cause census_cause(const struct rk_cluster_status *status,
			const struct rk_member_status *m);

/* Whether census_result() or census_check() has failed for lack of time. */
bool census_has_timed_out(const struct census *s);

#endif /* NET_STATUS_CENSUS_H */
