/* life.h - the proof that a worker has died on this host.
 *
 * A worker keeps a FIFO in /dev/shm open for writing, which is named after its
 * cluster and its lease. It removes the name before it closes the FIFO. So a
 * FIFO that has its name, but no writer, proves that the worker was here, and
 * that all processes with its descriptor are dead. Another worker then deletes
 * the lease. A closed connection or a missing process id would prove nothing: a
 * proxy can close the one, and a child can outlive the other.
 *
 * The FIFOs of a group form a ring, in the order of their names. Each worker
 * watches those that follow its own, and so has few descriptors however large
 * the group is. A worker that comes or goes writes a byte to those before its
 * own, whose workers then look at the ring again. The FIFOs of a process are
 * neighbours, and need no watching by that process.
 *
 * A job that has lost a worker before waits for the lease all the same.
 * Otherwise it could follow the workers of a host as they are restarted, and
 * use up its losses within a moment. The FIFO's mode says so.
 *
 * Nothing here reports a failure: without a proof, the lease runs out.
 *
 * Locks get no such proof. If a holder and its guard are killed, the rest of
 * its command would overlap the next holder at once. */

#ifndef CLIENT_WORKER_LIFE_H
#define CLIENT_WORKER_LIFE_H

#include <poll.h>

#include "client/client.h"

/* A worker's own FIFO, and two others, as one of their workers may be stopped.
 */
#define LIFE_POLLS 3

#define LIFE_PATH_BYTES 160

struct life {
	/* The first is the worker's own FIFO. Unused ones have the fd -1. */
	struct pollfd polls[LIFE_POLLS];
	char paths[LIFE_POLLS][LIFE_PATH_BYTES];
	char folder[RK_KEY_BYTES + 1]; /* Of the group's leases. */
	bool keeps_lease;              /* See life_keep_lease(). */
	/* A reader of the worker's deleted FIFO, while that has writers; or -1.
	 */
	_Atomic int old_fd;
};

void life_init(struct life *l);

/* Make the FIFO of a new lease, and remove those that no lease can have. */
void life_begin(struct life *l, const char *cluster,
		const struct lock_grant *lease);

/* Call this when one of `polls` has an event. It makes at most one request. */
void life_serve(struct life *l, struct rk_client *client);

/* Keep others from taking the FIFO for a leftover as soon as the worker dies,
 * and have life_serve() replace a FIFO that was deleted. Any thread may call
 * this. */
void life_touch(const struct life *l);

/* Set whether the lease is to run out even if the worker is proven dead. */
void life_keep_lease(struct life *l, bool keeps_lease);

/* The worker's own FIFO; or -1. */
int life_fd(const struct life *l);

/* In a forked child, `is_own` is false. */
void life_end(struct life *l, bool is_own);

#endif /* CLIENT_WORKER_LIFE_H */
