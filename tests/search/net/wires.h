/* wires.h - a network of its own for each member, and a switchboard.
 *
 * Every member has a network namespace with one address, 10.9.0.ID, and a cable
 * to a bridge in the namespace that this process is in, which has 10.9.0.254
 * and must be nobody else's. The bridge drops what the switchboard says; a
 * change of all that a slot holds is one transaction, so that no packet slips
 * through between one partition and the next. Two slots, so that two faults
 * do not know of each other. */

#ifndef NET_WIRES_H
#define NET_WIRES_H

#include <stddef.h>

#include "raftkit.h"

#define MEMBERS_MOST 8
#define SLOTS        2

/* What becomes of a packet from one member to another. */
enum wire {
	WIRE_WHOLE,
	WIRE_CUT,     /* Dropped. */
	WIRE_LOSSY,   /* Dropped three times in ten. */
	WIRE_REFUSED, /* Answered by a reset of the connection. */
};

/* [from][to], by id. */
struct wires {
	enum wire wire[MEMBERS_MOST + 1][MEMBERS_MOST + 1];
};

/* A network from which only 10.9.0.254 can be reached, and no member. */
#define WIRES_OUTSIDE 0

/* Make that, and the networks of members 1 to `count`; for `is_far` see
 * distance.h. False, with a message on stderr, if that cannot be done here. */
bool wires_open(size_t count, bool is_far);

/* To run in a child: move to that member's network, or to WIRES_OUTSIDE. */
bool wires_enter(rk_id id);

/* Make a slot's faults, which are `*now`, exactly those of `next`. */
void wires_set(size_t slot, struct wires *now, const struct wires *next);

/* Pull the member's plug, also for clients; or have its cable carry so few
 * bytes a second, with a queue that is soon full (0: as many as it can). */
void wires_plug(rk_id id, bool is_in);
void wires_slow(rk_id id, uint64_t bytes_a_second);

/* The address of a member; `10.9.0.ID:7400`. */
void wires_address(rk_id id, char to[32]);

#endif /* NET_WIRES_H */
