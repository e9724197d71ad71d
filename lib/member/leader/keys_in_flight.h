/* keys_in_flight.h - which keys are being written.
 *
 * A key is claimed from the moment its entry is queued for proposal until the
 * entry is applied. While it is not claimed, the table of keys shows its newest
 * entry, and a condition on it can be decided. Keys share claims by their hash;
 * that only makes a request wait longer. The keys of delayed entries that wait
 * have as many claims of their own, so that no busy key holds them up. */

#ifndef MEMBER_LEADER_KEYS_IN_FLIGHT_H
#define MEMBER_LEADER_KEYS_IN_FLIGHT_H

#include "member/leader/append_body.h"

#define CLAIMS (1U << 16)

/* Initialize with zeros. */
struct claims {
	uint32_t *counts; /* Entries in flight, by hash. */
	/* Keys on which an earlier request waits have the number of this
	 * round. */
	uint32_t *wanted;
	uint32_t round;
	uint64_t entries; /* All entries in flight. */
	uint64_t leases;  /* Entries in flight that have a lease. */
};

void keys_in_flight_close(struct claims *c);

/* The claims of one request; all fields 0: none. */
struct claim {
	uint32_t *slots;
	uint64_t count;
	uint64_t leases;
};

/* Claim the keys of these entries; and release them, which works even after the
 * entries were freed. */
void keys_in_flight_take(struct claims *c, const struct append_body *b,
			 struct claim *claim);
void keys_in_flight_release(struct claims *c, struct claim *claim);
bool keys_in_flight_has(const struct claims *c, struct slice key);

/* Requests are examined in order, in rounds. A request that has to wait marks
 * its keys as wanted, so that later ones cannot starve it. */
void keys_in_flight_begin_round(struct claims *c);
void keys_in_flight_want(struct claims *c, struct slice key);
bool keys_in_flight_is_wanted(const struct claims *c, struct slice key);

#endif /* MEMBER_LEADER_KEYS_IN_FLIGHT_H */
