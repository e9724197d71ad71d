/* queue_lease.h - a worker, as the value of its lease describes it.
 *
 * The key is @each/@workers/GROUP/NAME. Its value begins as that of a lock does
 * (records/holder.h), and has the worker's options:
 *
 *   web1 4711 team=00000000a1b27c1e batch=1 tries=3 backoff=60000
 *
 * The process is ? if it is not known. The words (words.h) are team=, batch=,
 * tries=, backoff= and backoff_max=, the last two in ms, and the flag skip.
 *
 * Workers of release 0.10.0 and older have written other words after the
 * process. */

#ifndef MEMBER_QUEUE_QUEUE_LEASE_H
#define MEMBER_QUEUE_QUEUE_LEASE_H

#include "base/bytes.h"
#include "records/holder.h"

struct queue_lease {
	rk_index index; /* Of its entry; it stands for the worker. */
	char host[HOLDER_HOST_BYTES + 1];
	uint64_t pid; /* 0: not known. */
	uint64_t team;
	/* As in struct rk_worker_options, but `batch` is at least 1. */
	uint64_t batch, tries, backoff_ms, backoff_most_ms;
	bool skips;
	bool is_old; /* It has no options, and takes no jobs. */
};

/* Any text is valid. This leaves `l->index` alone. */
void queue_lease_parse(struct queue_lease *l, struct slice text);
void queue_lease_format(const struct queue_lease *l, struct bytes *out);

#endif /* MEMBER_QUEUE_QUEUE_LEASE_H */
