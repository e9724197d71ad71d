/* knock.h - a raft-node, and raw connections to it. */

#ifndef HTTP_KNOCK_H
#define HTTP_KNOCK_H

#include <sys/types.h>

#include "base/bytes.h"

/* A member that was started. */
struct host {
	pid_t pid;
	uint16_t port;
	char dir[64];
};

/* Start $RAFTKIT_BIN/raft-node as member 1, alone or one of three whose others
 * are not there. With `descriptors` not 0 it may have no more than these. */
void host_start(struct host *h, bool of_three, unsigned descriptors);
void host_stop(struct host *h); /* And remove what it had. */

/* The processor time that it has used: what it does, however busy the machine
 * is. */
uint64_t host_cpu_ms(const struct host *h);

/* How long to wait for a reply on a busy machine. Below the time after which a
 * member gives up a reader that holds up others. */
#define KNOCK_PATIENCE_MS 20000

/* What came of a connection. */
struct knock {
	int fd;
	struct bytes got; /* All that came, and a NUL behind it. */
	bool is_closed;   /* By the other side. */
};

void knock_open(struct knock *k, const struct host *h);
void knock_close(struct knock *k);

/* The other side may have closed: that is no failure. */
void knock_send(const struct knock *k, const void *data, size_t len);

/* Take what comes, until the other side closes, a whole reply is there and
 * nothing follows it, or `ms` have passed. */
void knock_wait(struct knock *k, uint64_t ms);

/* Take what comes, until the other side closes or `ms` have passed. */
void knock_wait_closed(struct knock *k, uint64_t ms);

/* Of the first final reply; 0 if there is none. */
int knock_status(const struct knock *k);

/* The body of a GET on a connection of its own; the caller closes it. */
struct bytes knock_get(const struct host *h, const char *target);

uint64_t knock_now_ms(void);

#endif /* HTTP_KNOCK_H */
