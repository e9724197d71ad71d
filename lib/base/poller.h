/* poller.h - wait for any of many descriptors. Only this file uses epoll.
 *
 * A poller is a descriptor itself. It is readable while it has events, so one
 * poller can watch another. Release it with close().
 *
 * io_uring would save system calls, but no time: that goes into TCP.
 *
 * Most other calls that only Linux has are in base/clock.c, base/file.c,
 * node/{writer,janitor}.c, history/history_sync.c, machine/program*.c,
 * server/{serve,reactor,embedded,notify}.c, tls/trust.c and
 * http/{conn,inbound_listen}.c. */

#ifndef BASE_POLLER_H
#define BASE_POLLER_H

#include <stdint.h>

#define POLLER_IN   0x01U /* Readable. */
#define POLLER_OUT  0x02U /* Writable. */
#define POLLER_SHUT 0x04U /* The peer has shut down its sending side. */
/* POLLER_HUNG and POLLER_ERROR are always reported. */
#define POLLER_HUNG  0x08U /* Both directions are closed. */
#define POLLER_ERROR 0x10U
/* Edge-triggered: report a state only when it begins. */
#define POLLER_EDGE 0x20U

/* The maximum number of events from one poller_wait(). */
#define POLLER_EVENTS 64

struct poller_event {
	uint64_t tag;
	unsigned what;
};

/* poller_open(), poller_add() and poller_change() set errno if they fail. */
int poller_open(void);
bool poller_add(int poller, int fd, unsigned what, uint64_t tag);
bool poller_change(int poller, int fd, unsigned what, uint64_t tag);

/* Call this before close(). A child process that is starting holds a copy of
 * the descriptor, and events would continue until it closes that copy. */
void poller_remove(int poller, int fd);

/* Returns the number of events, or -1 if interrupted by a signal. */
int poller_wait(int poller, struct poller_event *events, int most,
		uint64_t timeout_us);

#endif /* BASE_POLLER_H */
