/* census.h - ask all members for their status at the same time.
 *
 * Clients and members do this in the same way, so both come to the same
 * verdict. Each answer names more members, which are then asked, too. */

#ifndef WIRE_CENSUS_H
#define WIRE_CENSUS_H

#include "wire/outbound.h"

/* The most members and endpoints to ask. */
#define CENSUS_MAX 128

/* A member that does not answer within this time counts as hung. */
#define CENSUS_MS 1000

struct census;

struct census_options {
	struct outbound *out;
	unsigned lane;            /* Not shared, as some calls may hang. */
	const char *cluster;      /* "": any. Not copied. */
	uint64_t timeout_ms;      /* At most CENSUS_MS, which 0 also means. */
	void (*done)(void *user); /* All have answered. May be NULL. */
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

/* Stop waiting: members that have not answered count as unreachable. */
void census_cancel(struct census *s);

/* Whether members have answered, but no leader. */
bool census_lacks_leader(const struct census *s);

/* Repeat the queries that were answered; the others would be silent again. */
void census_again(struct census *s);

/* Combine the answers. The caller frees `*out` with rk_cluster_status_free().
 * An error if no member has answered. */
RK_CHECKED enum rk_code census_result(struct census *s,
				      struct rk_cluster_status **out,
				      struct rk_error *err);

#endif /* WIRE_CENSUS_H */
