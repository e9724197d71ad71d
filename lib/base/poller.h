/* poller.h - wait for any of many descriptors. Only this part uses epoll.
 *
 * A poller is a descriptor itself. It is readable while it has events, so one
 * poller can watch another. close() ends it. */

#ifndef BASE_POLLER_H
#define BASE_POLLER_H

#include <stdbool.h>
#include <stdint.h>

#define POLLER_IN   0x01U /* It is readable. */
#define POLLER_OUT  0x02U /* It is writable. */
#define POLLER_SHUT 0x04U /* The other end sends no more. */
/* These two are reported without being asked for. */
#define POLLER_HUNG  0x08U /* Both directions are closed. */
#define POLLER_ERROR 0x10U
/* Report a state once when it begins, not for as long as it lasts. */
#define POLLER_EDGE 0x20U

/* The most events of one poller_wait(). */
#define POLLER_EVENTS 64

struct poller_event {
	uint64_t tag;
	unsigned what;
};

/* These three set errno if they fail. */
int poller_open(void);
bool poller_add(int poller, int fd, unsigned what, uint64_t tag);
bool poller_change(int poller, int fd, unsigned what, uint64_t tag);

/* Call this before close(). A child process that is being started has a copy of
 * the descriptor, and until it closes that, the events would go on. */
void poller_remove(int poller, int fd);

/* Returns the number of events, or -1 if a signal has come. */
int poller_wait(int poller, struct poller_event *events, int most,
		uint64_t timeout_us);

#endif /* BASE_POLLER_H */
